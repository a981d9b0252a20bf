# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
trivial:
  - Correct statements in the manual that the defaults of 2.0.0 have made false, and add missing limits and links.
