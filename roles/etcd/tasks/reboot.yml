# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Reboot the machines
  vars:
    __etcd_operation: reboot
  block:
    - name: Observe the host
      ansible.builtin.import_tasks: observe.yml

    # Parses the user's task file without running it. An unreadable file ends the whole run, which must not happen
    # later, while members are stopped.
    - name: Check that etcd_reboot_tasks can be read
      ansible.builtin.include_tasks:
        file: "{{ etcd_reboot_tasks | expanduser | realpath }}"
        apply:
          when: false
          tags: never
      run_once: true
      when: etcd_reboot_tasks | default('', true) | length > 0

    # See status.yml for why this is a separate file.
    - name: Plan the reboots
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/reboot/plan.yml"

    - name: Fail if the reboots of the host's cluster were refused
      quorum.etcd.reboots:
        plan: __etcd_reboots
      register: __etcd_task

    - name: Take the turns
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/reboot/turn.yml"
      loop: "{{ range(1, 1 + __etcd_reboots.turns) | list }}"
      loop_control:
        loop_var: __etcd_turn
      when: not ansible_check_mode
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: summarize.yml
