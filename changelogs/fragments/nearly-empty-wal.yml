# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - after an outage, do not form a quorum with a member that has received no data since its first start,
    if another member cannot be observed or has a new address. The cluster could lose writes that only the other member
    had.
