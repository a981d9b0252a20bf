# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - do not complete a quorum with a member that has not finished its first start while another member
    cannot be observed or waits for its new address. If that member had lost its disk, the cluster could lose writes.
