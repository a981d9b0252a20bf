# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - the data can move into a directory with hidden files, such as the home directory of etcd's user.
  - >-
    etcd role, adopt playbook - recognize two hosts on one machine although the machine has gained or lost an address
    between their observations.
