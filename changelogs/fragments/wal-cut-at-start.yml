# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - do not start a member whose WAL has a wrong record length or a zeroed sector in the middle. etcd cut off
    the intact entries after the damage.
