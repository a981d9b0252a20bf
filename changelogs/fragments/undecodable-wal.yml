# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - recognize damaged data if etcd cannot decode a record of its WAL, and exits with ``discovery failed``
    and an error that starts with ``proto:``. The run failed without the command that replaces the member.
