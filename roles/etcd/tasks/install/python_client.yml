# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather distribution facts
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution]
  register: __etcd_task
  when: ansible_facts['os_family'] is not defined

- name: Refuse distributions without the packages
  ansible.builtin.fail:
    msg: >-
      etcd_python_client only works on Debian and Ubuntu, but this host runs {{ ansible_facts['distribution'] }}.
      Install the Python library etcd3 on the host, and unset etcd_python_client.
  register: __etcd_task
  when: ansible_facts['os_family'] != 'Debian'

- name: Install Debian packages for the gRPC client
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/apt.yml"
  vars:
    __etcd_apt_packages: "{{ __etcd_python_packages[__etcd_observed.spec.python_client] }}"

- name: Create a virtual environment with the gRPC client
  ansible.builtin.pip:
    name: "{{ __etcd_observed.spec.python_requirements }}"
    virtualenv: "{{ __etcd_python_dir }}"
    virtualenv_command: python3 -m venv
  register: __etcd_task
  when:
    - __etcd_observed.spec.python_client == 'venv'
    - not ansible_check_mode

# Written last, because a later run compares this file to decide whether the environment is up to date.
- name: Record the requirements of the virtual environment
  ansible.builtin.copy:
    content: "{{ __etcd_observed.spec.python_requirements | join('\n') }}\n"
    dest: "{{ __etcd_python_dir }}/requirements.txt"
    mode: "0644"
  register: __etcd_task
  when:
    - __etcd_observed.spec.python_client == 'venv'
    - not ansible_check_mode

# No server has to answer: the module fails if the library cannot be imported.
- name: Verify that the gRPC client can be imported
  quorum.etcd.cluster_info:
    endpoints: http://127.0.0.1:{{ __etcd_observed.spec.client_port }}
    transport: grpc
    timeout: 1
  register: __etcd_task
  when: not ansible_check_mode

- name: Observe the host with the gRPC client
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/observe.yml"
  when: not ansible_check_mode
