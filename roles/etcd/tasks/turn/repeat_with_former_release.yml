# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Restoring a point in time from before a downgrade needs the release that ran at that time. The plan cannot know that
# release, which only the reading host or the restic repository has recorded.
- name: Install the release that ran at the point in time
  ansible.builtin.include_tasks: >-
    {{ role_path }}/tasks/install/{{ 'release' if __etcd_result.needs.release is match('/') else 'image' }}.yml
  vars:
    __etcd_installed: "{{ __etcd_result.needs }}"

- name: Repeat the turn with the installed release
  quorum.etcd.turn:
  register: __etcd_result
  when: not ansible_check_mode
