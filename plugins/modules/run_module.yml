# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: run_module
  short_description: (internal) Run a module of this collection and filter its result
  version_added: 1.2.0
  description:
    - Ansible uses this action plugin for each module of the collection that has no action plugin of its own. It drops
      the keys of the result that the module does not document.
    - A task names the module, such as M(quorum.etcd.kv), and never this action plugin.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: N/A
      details: The module decides.
    diff_mode:
      support: N/A
      details: The module decides.
    idempotent:
      support: N/A
      details: The module decides.
  options: {}
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Read a key, which runs this action plugin
    quorum.etcd.kv_info:
      key: /apps/shop/color
RETURN:
  warnings:
    description: The module's warnings, and the names of the keys that were dropped.
    returned: if there are warnings
    type: list
    elements: str
    sample: ["Ignored undocumented keys in the answer of a host: add_host"]
