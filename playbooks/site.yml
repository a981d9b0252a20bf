# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# With etcd_inventory_group, only the hosts of that group are changed. Without DNS hosts and discovery services, the
# plays in _services.yml would only print "no hosts matched". They are still used if the group etcd is missing, because
# an earlier play may add all hosts during the run.
- name: Manage etcd clusters
  ansible.builtin.import_playbook: >-
    {{ '_discovery.yml' if etcd_inventory_group | default('') == 'etcd_discovery'
    else '_clusters.yml' if etcd_inventory_group | default('etcd', true) != 'etcd'
    or (groups['etcd'] is defined and etcd_dns_group is not defined
    and not ['dns', 'etcd_dnsmasq', 'etcd_discovery'] | select('in', groups) | list)
    else '_services.yml' }}
