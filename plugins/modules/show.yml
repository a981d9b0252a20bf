# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: show
  short_description: (internal) Print a message
  version_added: 0.1.0
  description:
    - Prints a message without formatting it, unless the run's output is machine-readable, such as JSON.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    text:
      description: The message to print.
      type: str
      required: true
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Name the hosts that have no server
    quorum.etcd.show:
      text: "{{ inventory_hostname }}: nothing to stop"
RETURN:
  msg:
    description: The message.
    returned: success
    type: str
    sample: "etcd1: nothing to stop"
