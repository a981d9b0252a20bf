# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather distribution facts
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, pkg_mgr]
  register: __dnsmasq_task
  when: ansible_facts['os_family'] is not defined or ansible_facts['pkg_mgr'] is not defined

- name: Install missing packages with apt
  ansible.builtin.apt:
    name: "{{ __dnsmasq_packages }}"
    install_recommends: false
    fail_on_autoremove: true
    lock_timeout: 300
  register: __dnsmasq_apt
  failed_when: false
  when: ansible_facts['os_family'] == 'Debian'

# Retries in case the package cache is outdated or empty. Other hosts would not wait for a rescue block.
# Together, the tasks wait ten minutes for the dpkg lock, which unattended-upgrades holds for minutes on a new machine.
- name: Update the package cache and install
  ansible.builtin.apt:
    name: "{{ __dnsmasq_packages }}"
    install_recommends: false
    fail_on_autoremove: true
    lock_timeout: 300
    update_cache: true
  register: __dnsmasq_apt_retry
  failed_when: false
  when:
    - ansible_facts['os_family'] == 'Debian'
    - __dnsmasq_apt.msg is defined
    - not ansible_check_mode

# apt's own message may not name the packages.
- name: Fail if packages are still missing
  ansible.builtin.fail:
    msg: "Cannot install {{ __dnsmasq_packages | join(', ') }} with apt: {{ __dnsmasq_apt_retry.msg }}"
  register: __dnsmasq_task
  when: __dnsmasq_apt_retry.msg is defined

- name: Install missing packages
  ansible.builtin.package:
    name: "{{ __dnsmasq_packages }}"
  register: __dnsmasq_task
  when: ansible_facts['os_family'] != 'Debian'
