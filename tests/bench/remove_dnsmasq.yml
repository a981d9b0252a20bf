# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove dnsmasq, so that the next cluster starts on blank hosts
  hosts: dns
  gather_facts: false
  roles:
    - role: quorum.etcd.dnsmasq
      dnsmasq_state: absent
