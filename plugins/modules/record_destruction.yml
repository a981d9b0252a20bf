# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: record_destruction
  short_description: (internal) Record on the controller which clusters were destroyed completely
  version_added: 2.0.0
  description:
    - A cluster that the controller has recorded is only created again without a consent if it was destroyed.
    - This module is part of the entry point C(destroy) of the role P(quorum.etcd.etcd#role), and is not meant to be
      used without it. The task needs C(run_once).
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
    hosts:
      description: The inventory hosts of all clusters.
      type: list
      elements: str
      required: true
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Record the destroyed clusters on the controller
    quorum.etcd.record_destruction:
      hosts: "{{ __etcd_hosts }}"
    run_once: true
RETURN:
  clusters:
    description: The names of the clusters whose records now allow a new bootstrap. Empty in check mode.
    returned: success
    type: list
    elements: str
    sample: [etcd]
