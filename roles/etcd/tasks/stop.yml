# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop the servers
  vars:
    __etcd_operation: stop
  block:
    - name: Observe the host
      ansible.builtin.import_tasks: observe.yml

    # See status.yml for why this is a separate file.
    - name: Ask for confirmation
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/stop/confirm.yml"

    - name: Name the hosts that have no server
      quorum.etcd.show:
        text: >-
          {{ inventory_hostname }}: nothing to stop, because there is no service {{ __etcd_observed.spec.service }}.
          If the server has another name, set etcd_service.
      when:
        - not __etcd_observed.server.service.exists
        - not __etcd_observed.server.service.main_pid

    # Leaders stop last: a stopping leader waits to transfer leadership, even to a member that is also stopping. The
    # last running server stops immediately.
    - name: Stop the followers
      quorum.etcd.server_state:
        state: stopped
      register: __etcd_stopped_follower
      when: inventory_hostname not in __etcd_stop.leaders

    - name: Stop the leaders
      quorum.etcd.server_state:
        state: stopped
      register: __etcd_stopped_leader
      when: inventory_hostname in __etcd_stop.leaders
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: summarize.yml
