# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Without DNS hosts and discovery services, the plays in _services.yml would only print "no hosts matched". They are
# still used if the group etcd is missing, because an earlier play may add all hosts during the run.
- name: Manage etcd clusters
  ansible.builtin.import_playbook: >-
    {{ '_clusters.yml' if groups['etcd'] is defined and groups['dns'] is not defined
    and groups['etcd_discovery'] is not defined else '_services.yml' }}
