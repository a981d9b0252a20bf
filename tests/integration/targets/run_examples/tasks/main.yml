# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs the examples of a plugin in their order, and leaves the plugin's results in run_examples_results.
- name: Write the examples to a task file
  ansible.builtin.copy:
    content: >-
      {{ run_examples_plugin
         | example_tasks(run_examples_replacements, run_examples_preparations, run_examples_skipped) }}
    dest: "{{ run_examples_file }}"
    mode: "0600"

- name: Forget the results of earlier examples
  ansible.builtin.set_fact:
    run_examples_results: []

- name: Run the examples
  ansible.builtin.include_tasks:
    file: "{{ run_examples_file }}"
    apply:
      check_mode: "{{ run_examples_check_mode }}"

- name: Compare the results with RETURN
  vars:
    run_examples_differences: "{{ run_examples_results | differences_from_return(run_examples_plugin) }}"
    run_examples_absent: "{{ run_examples_results | never_returned(run_examples_plugin) }}"
  ansible.builtin.assert:
    that:
      - run_examples_differences == []
      - run_examples_absent == run_examples_never_returned | sort
    fail_msg: "Differences: {{ run_examples_differences }}. Never returned: {{ run_examples_absent }}."
  when: run_examples_plugin is match('modules/')
