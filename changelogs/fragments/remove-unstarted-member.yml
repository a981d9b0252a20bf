# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - print a remedy that can be followed if ``etcd_remove_members`` has the ID of a member that has never
    started, and whose host stays in the inventory.
