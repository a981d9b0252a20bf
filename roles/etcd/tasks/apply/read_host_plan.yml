# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# If a cluster is refused, this task fails on all of its hosts.
# The first host has the reasons, and the summary at the end of the run repeats them.
- name: Read the host's plan, and fail if it was refused
  quorum.etcd.host_plan:
    plans: __etcd_plans
  register: __etcd_plan
