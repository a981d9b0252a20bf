# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - status playbook - validate only the variables that a status needs. A mistake in another variable no longer keeps it
    from showing the cluster, and it gathers no facts for other variables.
