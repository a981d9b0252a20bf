# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the phrases about deleted data files that both the host and the status of its cluster use."""

from __future__ import annotations

DELETED_WHILE_RUNNING = "was deleted while the server was running"
RESTORE_LATEST = "quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true"
