# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - refuse a cold start if a majority of the disks is lost, even if the outdated member list of a remaining
    member shows a lost member as never started. That member was started without data, which could lose writes.
