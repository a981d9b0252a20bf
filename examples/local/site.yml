# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install the collection, and run in this directory: ansible-playbook -i inventory.yml site.yml
# To stop the members, run: ansible-playbook -i inventory.yml quorum.etcd.stop -e etcd_stop=true
- name: Manage the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site
