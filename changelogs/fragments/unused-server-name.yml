# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - ignore the member name of an unused etcd that a package has started. On such a host,
    ``etcd_replace_members`` was refused with ``unknown-member``, and a host in ``etcd_remove_members`` joined the
    cluster.
