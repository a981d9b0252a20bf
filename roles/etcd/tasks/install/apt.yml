# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Parameters:
# - __etcd_apt_packages: the packages to install.
# - __etcd_policy_rc_d: 101 keeps the packages' services from starting.
# - __etcd_throttle: 1 runs the installation on one host at a time.
- name: Install missing packages
  ansible.builtin.apt:
    name: "{{ __etcd_apt_packages }}"
    policy_rc_d: "{{ __etcd_policy_rc_d | default(omit) }}"
    install_recommends: false
    fail_on_autoremove: true
    lock_timeout: 300
  throttle: "{{ __etcd_throttle | default(0) }}"
  register: __etcd_apt
  failed_when: false

# Retries in case the package cache is outdated or empty. Other hosts would not wait for a rescue block.
# Together, the tasks wait ten minutes for the dpkg lock, which unattended-upgrades holds for minutes on a new machine.
- name: Update the package cache and install
  ansible.builtin.apt:
    name: "{{ __etcd_apt_packages }}"
    policy_rc_d: "{{ __etcd_policy_rc_d | default(omit) }}"
    install_recommends: false
    fail_on_autoremove: true
    lock_timeout: 300
    update_cache: true
  register: __etcd_apt_retry
  failed_when: false
  throttle: "{{ __etcd_throttle | default(0) }}"
  when:
    - __etcd_apt.msg is defined
    - not ansible_check_mode

# apt's own message may not name the packages.
- name: Fail if packages are still missing
  ansible.builtin.fail:
    msg: "Cannot install {{ __etcd_apt_packages | join(', ') }} with apt: {{ __etcd_apt_retry.msg }}"
  register: __etcd_task
  when: __etcd_apt_retry.msg is defined
