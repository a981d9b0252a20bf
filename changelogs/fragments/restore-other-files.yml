# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore playbook - refuse a host without data whose data directory or WAL directory contains other files
    (``data-dir-taken``), as for a new member.
  - restore playbook - refuse a host whose ``etcd.env`` belongs to another tool (``config-dir-taken``), instead of
    planning to overwrite that file.
