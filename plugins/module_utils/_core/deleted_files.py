# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Word the problem of a server whose data files were deleted, for the host and for the status of its cluster."""

from __future__ import annotations

DELETED_WHILE_RUNNING = "was deleted while the server was running"
RESTORE_LATEST = "quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true"
