# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the inventory
  quorum.etcd.adopt:
    path: "{{ etcd_inventory_file | quorum.etcd.typed('text') | default(omit, true) }}"
    user: "{{ __etcd_user }}"
