# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The plan has put the peer URLs of all members into the setting initial-cluster, so nothing has to be prepared.
- name: Start the members
  ansible.builtin.import_tasks: ../apply/turn_together.yml
