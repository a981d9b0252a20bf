# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the numbers in the settings of a server that someone else may have configured. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

_OCTAL = re.compile(r"[-+]?0[0-7_]+")


def parse_integer(text: str) -> int | None:
    """Parse an integer as etcd's flags do, such as ``0x10``, ``020`` or ``1_000``. Return ``None`` for other text."""
    try:
        return int(text, 8 if _OCTAL.fullmatch(text) else 0)
    except ValueError:
        return None


def read_quota_bytes(environment: t.Mapping[str, str]) -> int | None:
    """Return a server's ``quota-backend-bytes``, which is 0 if it is not set, or ``None`` if it is not readable."""
    return parse_integer(environment.get("ETCD_QUOTA_BACKEND_BYTES") or "0")
