# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    restore playbook - restore ``latest`` or a point in time from the WAL archive of a member that has not taken a
    snapshot yet. In a new cluster, the restore could fail with ``cannot be opened``.
