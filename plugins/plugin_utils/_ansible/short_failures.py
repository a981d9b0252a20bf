# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shorten the failed results of the roles' own tasks, because Ansible prints such a result in full."""

from __future__ import annotations

import typing as t

from ansible.utils.display import Display

from ...module_utils._core.formats.server_log import parse_line
from ...module_utils._core.text import shortened

_SHOWN_LOG_LINES = 3
_SHOWN_LOG_COLUMNS = 160
# By module, the long return values whose faults the message already names.
_OMITTED_KEYS = {"srv_info": ("servers", "clients", "peer_urls", "client_urls", "problems")}


def shorten_failure(module: str, result: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return a failed result without its long details, unless the run has ``-v``."""
    if Display().verbosity:
        return result
    short = {key: value for key, value in result.items() if key not in _OMITTED_KEYS.get(module, ())}
    if isinstance(result.get("log"), list):
        short["log"] = list(dict.fromkeys(_shorten_line(str(line)) for line in result["log"]))[-_SHOWN_LOG_LINES:]
    return short


def _shorten_line(line: str) -> str:
    record = parse_line(line)
    return shortened(": ".join(filter(None, record)) if record.message else line, _SHOWN_LOG_COLUMNS)
