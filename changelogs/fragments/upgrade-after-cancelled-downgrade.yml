# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    server - wait for etcd to raise the cluster version before an upgrade that also cancels an interrupted downgrade.
    The first member could start with etcd 3.7 while the cluster version was still 3.5.
  - >-
    site playbook - do not cancel an interrupted downgrade if a new member is to run the lower version. The new member
    could not start, because etcd raised the cluster version after the cancellation.
