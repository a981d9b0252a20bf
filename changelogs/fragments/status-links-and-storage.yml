# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - status - report members that cannot resolve or reach a peer, or establish TLS with a peer, and running servers that
    would not start again. The findings are ``peer-name-unresolved``, ``peer-unreachable``, ``peer-tls-failed`` and
    ``start-blocked``.
  - site, restore, status - warn if the data or the WAL is on a file system in memory (``data-in-memory``), or on a disk
    with too little free space (``disk-space-low``).
  - server_info - return the file systems of the data and the WAL in ``server.disks``. Add the option ``check_start``,
    which returns in ``server.obstacles`` why the running server would not start again.
