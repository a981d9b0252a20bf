# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - if a majority of the voters have no data, do not complete the quorum with a voter that seems never to
    have started. The cluster could lose writes without a restore being requested.
