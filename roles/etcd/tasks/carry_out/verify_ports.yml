# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs before anything is installed. In check mode, the ports that this run would open are still closed.
- name: Verify that the members reach each other, and test the disk
  quorum.etcd.peer_ports:
    host: "{{ inventory_hostname }}"
    peers: "{{ __etcd_reached }}"
    log_dir: "{{ __etcd_plan.new_log_dir | default(omit, true) }}"
  vars:
    __etcd_rehearses: "{{ ansible_check_mode and __etcd_plan.spec.firewall }}"
    __etcd_reached: "{{ __etcd_plan.new_peers if __etcd_plan.spec.verify_ports and not __etcd_rehearses else {} }}"
  when: __etcd_reached | length + __etcd_plan.new_log_dir | length > 0
