# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the host's plan, and fail if it was refused
  quorum.etcd.host_plan:
    plans: __etcd_plans
  register: __etcd_plan
