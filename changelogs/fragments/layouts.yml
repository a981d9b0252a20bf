# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    etcd role - a standby member with your own certificates now serves its own host with TLS, as a voter does. It served
    loopback without TLS, so that local users needed no client certificate. The next run restarts such a member.
