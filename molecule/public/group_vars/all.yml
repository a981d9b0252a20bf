# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Added to the example: the addresses of the test hosts and a mirror that they can reach.
lab_subnet: 10.77.74.0/24
etcd_version: 3.5.37
etcd_release_sources:
  - http://10.77.74.2
