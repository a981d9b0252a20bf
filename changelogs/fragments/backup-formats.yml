# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    restore and usage playbooks, restore_keys, snapshot_info, usage_info - accept a copy of a member's database, a whole
    data directory, and either of them or a snapshot in gzip, xz, zip or tar. Such backups were reported as damaged.
bugfixes:
  - >-
    backup, site and status playbooks - say that backups do not include keys of the v2 API, if a member has such keys or
    has ``enable-v2`` set.
  - >-
    restore and failover playbooks - require ``etcd_allow_data_loss`` if a member has keys of the v2 API. A restore
    discarded these keys without a warning.
