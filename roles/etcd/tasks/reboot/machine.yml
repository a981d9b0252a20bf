# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Reboot the machine
  vars:
    __etcd_rebooted: >-
      {{ 'rebooted' if hostvars[__etcd_together | first].__etcd_machine.rebooted | default(false)
      or hostvars[__etcd_together | first].__etcd_machine_unscheduled.rebooted | default(false) else 'not rebooted' }}
    __etcd_cannot_schedule: >-
      {{ __etcd_machine.msg | default('') is search('Failed to (schedule shutdown|connect to (system scope )?bus)') }}
  block:
    - name: Stop the member
      quorum.etcd.server_state:
        state: away
      register: __etcd_left

    - name: Verify that the other members on the machine have stopped, too
      ansible.builtin.assert:
        that: __etcd_together | map('extract', hostvars, '__etcd_left') | rejectattr('actions', 'defined') | length == 0
        fail_msg: The member of another cluster on this machine could not be stopped safely.
        quiet: true
      register: __etcd_task
      when: __etcd_together | length > 1

    - name: Run etcd_reboot_tasks
      ansible.builtin.include_tasks: "{{ etcd_reboot_tasks | expanduser | realpath }}"
      when:
        - etcd_reboot_tasks | default('', true) | length > 0
        - __etcd_reboots_it

    # The user's tasks may have started the member, or may have outlasted the drain that keeps it from starting.
    - name: Verify that the member is still stopped
      quorum.etcd.server_state:
        state: away
      register: __etcd_task
      when: etcd_reboot_tasks | default('', true) | length > 0

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: "{{ etcd_reboot_timeout | default(600, true) }}"
      register: __etcd_machine
      failed_when: __etcd_machine is failed and not __etcd_cannot_schedule | bool
      when:
        - __etcd_reboots_it
        - not __etcd_reboot.step.stays

    # The module's default command asks systemd-logind to schedule the reboot. That fails on a host without D-Bus, and
    # with Debian's SELinux policy.
    - name: Reboot without scheduling the shutdown
      ansible.builtin.reboot:
        reboot_command: systemctl reboot
        search_paths: [/usr/bin, /bin]
        reboot_timeout: "{{ etcd_reboot_timeout | default(600, true) }}"
      register: __etcd_machine_unscheduled
      when: __etcd_cannot_schedule | bool

    - name: Wait until the member is healthy
      quorum.etcd.server_state:
        state: back
        former_boot: "{{ omit if __etcd_reboot.step.stays else __etcd_reboot.step.boot_id }}"
        member_id: "{{ __etcd_left.member_id | default(omit, true) }}"
      register: __etcd_back
  rescue:
    # If the result has a log, the member was already started and did not become healthy within the timeout.
    - name: End the run for this cluster, because the member is not healthy
      ansible.builtin.fail:
        msg: "{{ inventory_hostname }} was {{ __etcd_rebooted }}. {{ ansible_failed_result.msg }}"
      register: __etcd_task
      when: (__etcd_back | default({})).log is defined

    - name: Start the member again
      quorum.etcd.server_state:
        state: back
        peer_check: none
      register: __etcd_restarted

    - name: End the run for this cluster, because the host has refused to stop its member
      quorum.etcd.reboots:
        refused: __etcd_left
      register: __etcd_task
      when:
        - __etcd_left.refusals | default([]) | length > 0
        - __etcd_restarted is not changed

    - name: End the run for this cluster
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} was {{ __etcd_rebooted }}, and its member runs again. What failed:
          {{ ansible_failed_task.name }}: {{ ansible_failed_result.msg | default('see above') }}
      register: __etcd_task
