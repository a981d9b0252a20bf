# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Replace cloud_tags with the variable in which your inventory has a machine's tags.
plugin: ansible.builtin.constructed
strict: true
groups:
  etcd: cloud_tags.Role | default('') == 'etcd'
  etcd_leaving: cloud_tags.Leaving | default('') | string | lower == 'true'
  app: cloud_tags.Role | default('') == 'app'
