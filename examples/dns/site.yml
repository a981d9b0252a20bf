# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install the collection, and run in this directory: ansible-playbook -i inventory.yml site.yml
# If Ansible does not log in as root, add --become.
- name: Manage the DNS records and the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site
