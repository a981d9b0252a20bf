# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Not all distributions have a restic package, and sudo's PATH may omit /usr/local/bin.
- name: Look for restic
  ansible.builtin.find:
    paths: [/usr/local/bin, /usr/bin]
    patterns: restic
    file_type: any
  register: __etcd_found_restic

- name: Install restic
  when: __etcd_found_restic.matched == 0
  block:
    - name: Install the restic package
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/packages.yml"
      vars:
        __etcd_packages_for: restic
        __etcd_family_packages: {restic: "{{ ['restic'] + __etcd_trust_store }}"}
        # For repositories behind HTTPS. Only Debian's minimal installations lack the package.
        __etcd_trust_store: "{{ ['ca-certificates'] if __etcd_observed.server.system.os_family == 'Debian' else [] }}"
  rescue:
    - name: Explain how to install restic
      ansible.builtin.fail:
        msg: >-
          restic could not be installed: {{ ansible_failed_result.msg | default('see above') }}.
          {{ 'Enable the repository EPEL on the host (on Amazon Linux 2023, SPAL)'
          if __etcd_observed.server.system.os_family == 'RedHat' else 'Fix this error' }},
          or put the binary into /usr/local/bin. Then run again.
      register: __etcd_task
