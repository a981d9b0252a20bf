# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore - do not wait a minute for the members' hashes with etcd versions before 3.5.10, whose HTTP gateway cannot
    provide them.
