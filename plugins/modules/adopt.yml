# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: adopt
  short_description: (internal) Write an inventory for running clusters
  version_added: 1.1.0
  description:
    - Writes an inventory that describes the clusters that M(quorum.etcd.server_info) has observed on the hosts of the
      play. With this inventory, the role keeps the clusters as they are.
    - An existing file is never overwritten.
    - This module is part of the entry point C(adopt) of the role P(quorum.etcd.etcd#role), and is not meant to be used
      without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: full
    diff_mode:
      support: full
    idempotent:
      support: full
  options:
    path:
      description: The file to write on the controller. Defaults to C(inventory.yml) next to the current inventory.
      type: str
    user:
      description: The etcd user with which the servers were observed, if they require authentication.
      type: str
      default: ""
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.server_info
EXAMPLES: |
  - name: Write the inventory
    quorum.etcd.adopt:
RETURN:
  msg:
    description: A summary of what was written, and the command to run next.
    returned: success
    type: str
    sample: "inventory.yml: written"
  path:
    description: The path of the inventory file.
    returned: success
    type: str
    sample: /srv/etcd/inventory.yml
  inventory:
    description: The content of the inventory file.
    returned: success
    type: str
    sample: "etcd:\n  hosts:\n    etcd1: {ansible_host: 192.0.2.11}\n"
