# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the ports in ufw
  community.general.ufw:
    rule: allow
    port: "{{ __etcd_plan.closed_ports.ports | join(',') }}"
    proto: tcp
    comment: etcd
  register: __etcd_opened_ports
