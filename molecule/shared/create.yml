# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The hosts run the image in the environment variable MOLECULE_IMAGE, or by default Debian 12.
- name: Create
  hosts: localhost
  gather_facts: false
  vars:
    lab_scenario: "{{ lookup('env', 'MOLECULE_SCENARIO_NAME') }}"
    lab_tools: "{{ lookup('env', 'MOLECULE_PROJECT_DIRECTORY') }}/tests/lab"
    lab_hosts: "{{ groups['all'] }}"
  tasks:
    - name: Prepare this machine, unless "make molecule" has prepared it
      when: not lookup('env', 'QUORUM_ETCD_LAB_PREPARED')
      block:
        - name: Find the user and the distribution
          ansible.builtin.setup:
            gather_subset: ["!all", "!min", distribution, user]

        - name: Check for root and Debian
          ansible.builtin.assert:
            that:
              - ansible_facts.effective_user_id == 0
              - ansible_facts.distribution == 'Debian'
            fail_msg: >-
              The scenario {{ lab_scenario }} needs root on Debian, because it starts test hosts with Podman. You are
              {{ ansible_facts.user_id }} on {{ ansible_facts.distribution }}. Run it as root on Debian, or run
              "molecule test -s local", which needs neither.
            quiet: true

        - name: Install Podman, and build the image of the test hosts (minutes, the first time)
          ansible.builtin.command:
            argv: ["{{ lab_tools }}/up"]
          changed_when: true

        - name: Link the collection into .cache, and build etcd (minutes, the first time)
          ansible.builtin.command:
            argv: "{{ [ansible_playbook_python, lab_tools ~ '/build-release'] + lab_etcd_versions }}"
          vars:
            lab_etcd_versions: "{{ lab_hosts | map('extract', hostvars, 'etcd_version') | unique }}"
          changed_when: true

    - name: Start the test hosts and wait for them
      ansible.builtin.command:
        argv: "{{ [ansible_playbook_python, lab_tools ~ '/hosts', 'up'] + lab_options + lab_arguments }}"
      vars:
        lab_options:
          - --unless-in-use
          - --image={{ lookup('env', 'MOLECULE_IMAGE') }}
        lab_arguments: "{{ [lab_scenario, hostvars[lab_hosts | first].lab_subnet] + lab_pairs }}"
        lab_addresses: "{{ lab_hosts | map('extract', hostvars, 'ansible_host') }}"
        lab_pairs: "{{ lab_hosts | zip(lab_addresses) | map('join', '=') }}"
      changed_when: true
