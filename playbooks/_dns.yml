# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Serves the members' records with dnsmasq, and makes the members use these nameservers. Records, nameservers and
# resolver settings that members may still use stay until _dns_cleanup.yml has run.
#
# A failover expects unreachable hosts, so only its own play decides whether they count for the exit status.

# The records depend on the members' addresses, and on whether the members serve http or https.
- name: Observe clusters with DNS records
  hosts: "{{ query('quorum.etcd.site', 'members_if_dns') }}"
  gather_facts: false
  ignore_unreachable: "{{ __site_operation | default('converge') == 'failover' }}"
  tasks:
    - name: Observe the clusters
      block:
        - name: Observe the members
          ansible.builtin.import_role:
            name: quorum.etcd.etcd
            rolespec_validate: false
            tasks_from: observe
          vars:
            __etcd_operation: "{{ __site_operation | default('converge') }}"
            __etcd_is_preliminary: true
            __etcd_installs_client: "{{ __site_operation is not defined }}"
          when: etcd_bootstrap | default('static') == 'dns'
      always:
        - name: Summarize the run if it ends here
          quorum.etcd.summary:
            operation: "{{ __site_operation | default('converge') }}"
            dns: setup
          run_once: true

# Ansible ends the playbook if a play loses all its hosts. The DNS hosts therefore share a play with the members.
- name: Set up DNS for etcd
  hosts: "{{ query('quorum.etcd.site', 'members_if_dns') + query('quorum.etcd.site', 'dns_hosts') }}"
  gather_facts: false
  ignore_unreachable: "{{ __site_operation | default('converge') == 'failover' }}"
  tasks:
    - name: Set up DNS
      block:
        - name: Plan the records
          quorum.etcd.dns_plan:
            stage: records
            operation: "{{ __site_operation | default('converge') }}"
            dns_hosts: "{{ query('quorum.etcd.dns_hosts') }}"
          register: __site_dns
          run_once: true

        - name: Serve the records
          ansible.builtin.import_tasks: tasks/_dns_records.yml

        - name: Plan the resolvers
          quorum.etcd.dns_plan:
            stage: resolvers
          register: __site_dns
          run_once: true

        - name: Copy retained names, and configure the other members' resolvers
          ansible.builtin.include_tasks: tasks/_dns_complete.yml
          when: __site_dns.servers | length + __site_dns.clients | length > 0
      always:
        - name: Summarize the run if it ends here
          quorum.etcd.summary:
            operation: "{{ __site_operation | default('converge') }}"
            dns: setup
          run_once: true
