# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: history
  short_description: (internal) Select the hosts that read the change history, and print the history
  version_added: 1.1.0
  description:
    - Without O(history), selects for each cluster the host that reads its WAL archive.
    - With O(history), prints the changes that M(quorum.etcd.history_info) has found on this host. The time of each
      change is corrected with the WAL archives of the other members.
    - This module is part of the entry point C(history) of the role P(quorum.etcd.etcd#role), and is not meant to be
      used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    logs:
      description:
        - The name of the variable in which each host has registered how much of the time range its WAL archive covers,
          see RV(quorum.etcd.history_info#module:log).
      type: str
      required: true
    history:
      description: The name of the variable that contains the changes. The variable may contain the values of keys.
      type: str
    times:
      description:
        - The name of the variable in which the other hosts have registered when their WAL archives received these
          changes, see RV(quorum.etcd.history_info#module:times).
      type: str
      default: ""
    cluster:
      description: The name of the cluster.
      type: str
      default: etcd
    keys:
      description: The key prefixes for which the history was requested.
      type: list
      elements: str
      default: []
    values:
      description:
        - Whether to also show the values of keys. The values are only printed on the screen, and never logged by
          Ansible.
      type: bool
      default: false
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.history_info
EXAMPLES: |
  - name: Show the history
    quorum.etcd.history:
      logs: __etcd_log
      history: __etcd_history
      times: __etcd_times
      cluster: etcd
RETURN:
  readers:
    description: A mapping of each host to the host that reads the WAL archive of its cluster.
    returned: without O(history)
    type: dict
    sample: {"etcd1": "etcd2", "etcd2": "etcd2"}
  msg:
    description: The printed table, without values.
    returned: with O(history)
    type: str
    sample: "cluster etcd: 1 change below /app/ from 2026-12-21 02:00:00 to 14:10:03 CET, from the WAL archive on etcd2"
  changes:
    description: The changes with the corrected times, in the format of RV(quorum.etcd.history_info#module:changes).
    returned: with O(history), without O(values)
    type: list
    elements: dict
    sample: []
