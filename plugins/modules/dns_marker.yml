# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: dns_marker
  short_description: (internal) Remember whether a host has DNS records
  version_added: 1.2.0
  description:
    - Creates or removes a file in C(.etcd/dns) next to the inventory. With that file, the lookup
      P(quorum.etcd.dns_hosts#lookup) still returns the host after the last cluster that needs DNS records has left the
      inventory, so that a run can remove the records.
    - Also removes the files of hosts that are no longer in the inventory, if the run has a single inventory source.
    - This module is part of the playbook C(quorum.etcd.site), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: full
    diff_mode:
      support: none
    idempotent:
      support: full
  options:
    has_records:
      description: Whether the host serves DNS records of this inventory.
      type: bool
      required: true
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Remember that the host has records
    quorum.etcd.dns_marker:
      has_records: true
RETURN:
  warnings:
    description: Why the file could not be created or removed.
    returned: if the directory cannot be changed
    type: list
    elements: str
    sample: ["/srv/.etcd/dns/inventory.yml cannot be changed (Permission denied)."]
