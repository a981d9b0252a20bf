# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Updates the SRV records after the members have changed. Unless the run is a restore or a failover, it also removes the
# names, nameservers and resolver settings that the members no longer use.
#
# The play has no hosts after a successful run that has changed no member and deferred no removal.
- name: Clean up DNS for etcd
  hosts: "{{ query('quorum.etcd.site', 'cleanup_hosts') }}"
  gather_facts: false
  ignore_unreachable: "{{ __site_operation | default('converge') == 'failover' }}"
  tasks:
    - name: Clean up DNS
      block:
        - name: Check whether DNS needs a cleanup
          quorum.etcd.dns_plan:
            stage: review
          register: __site_dns
          run_once: true

        - name: Clean up the records and the resolvers
          ansible.builtin.include_tasks: tasks/_dns_cleanup.yml
          when: __site_dns.needs_cleanup
      always:
        - name: Summarize the run
          quorum.etcd.summary:
            operation: "{{ __site_operation | default('converge') }}"
            dns: cleanup
          run_once: true
