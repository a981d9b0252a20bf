# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore playbook - with ``etcd_restore=survivors``, recognize a damaged length field in a member's WAL. The restore
    could skip the entries after that field without asking for ``etcd_allow_data_loss``, or ask for that option although
    every write could be recovered.
