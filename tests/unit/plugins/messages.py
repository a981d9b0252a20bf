# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the values in a message, so that tests do not depend on its wording."""

from __future__ import annotations

import re


def mentions(message: str, *values: str) -> bool:
    """Return whether a message contains all values in this order."""
    return re.search(".*".join(map(re.escape, values)), message, re.DOTALL) is not None
