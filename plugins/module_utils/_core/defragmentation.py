# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a database is worth defragmenting, for the planner, the status and the module ``defragment``."""

from __future__ import annotations

MIN_SIZE_BYTES = 100 << 20
MIN_FREE_PERCENT = 45


def is_worth_defragmenting(
    size_bytes: int, free_bytes: int, *, min_size_bytes: int = MIN_SIZE_BYTES, min_free_percent: int = MIN_FREE_PERCENT
) -> bool:
    """Return whether a database has at least the minimum size, and at least the minimum share of it is free."""
    return size_bytes >= min_size_bytes and 100 * free_bytes >= min_free_percent * size_bytes
