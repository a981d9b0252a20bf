# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the port in ufw
  community.general.ufw:
    rule: allow
    port: "{{ dnsmasq_port }}"
    comment: DNS for etcd
  register: __dnsmasq_task
