# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# quorum.etcd.reboot runs these tasks on each machine before its reboot. If a task fails, the machine does not reboot.
- name: Keep PostgreSQL available during the reboot
  when: "'postgresql' in group_names"
  block:
    - name: Wait until all replicas follow the primary
      ansible.builtin.uri:
        url: http://{{ ansible_host }}:8008/cluster
      register: patroni_cluster
      until: >-
        patroni_cluster.json.members | default([]) | selectattr('state', 'eq', 'streaming') | list | length
        == groups['postgresql'] | length - 1
      retries: 60

    - name: Switch over to a replica
      ansible.builtin.command: >-
        patronictl -c /etc/patroni/config.yml switchover --leader {{ inventory_hostname }} --force
      changed_when: true
      when: >-
        inventory_hostname in patroni_cluster.json.members | selectattr('role', 'eq', 'leader') | map(attribute='name')

    # patronictl exits with 0 even if the switchover has failed.
    - name: Wait until this server follows another primary
      ansible.builtin.uri:
        url: http://{{ ansible_host }}:8008/patroni
      register: patroni_server
      until: patroni_server.json.replication_state | default('') == 'streaming'
      retries: 60
