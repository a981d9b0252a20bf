# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
trivial:
  - Explain backups, restores and fencing in their guides, with three diagrams.
  - Show the output of an adoption and of a failover in the manual.
