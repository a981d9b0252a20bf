# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - after the loss of a majority of the disks, do not start a member without its data because a lagging
    member still lists that member as not started. The cluster could lose writes without a restore being requested.
