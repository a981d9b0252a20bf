# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the members
  quorum.etcd.show:
    text: "{{ __etcd_finished | map(attribute='done') | join('\n') }}"
  run_once: true
  when: __etcd_finished | length > 0
