# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shorten the failed results of the roles' own tasks, because Ansible prints such a result in full."""

from __future__ import annotations

import re
import typing as t

from ansible.utils.display import Display

from ...module_utils._core.text import shortened

_SHOWN_LOG_LINES = 3
_SHOWN_LOG_COLUMNS = 160
# By module, the long return values whose faults the message already names.
_OMITTED_KEYS = {"srv_info": ("servers", "clients", "peer_urls", "client_urls", "problems")}
# How Ansible, before and since version 2.19, reports a module that has returned no result.
_NO_RESULT_MESSAGES = ("MODULE FAILURE", "Module result deserialization failed")
_EXCEPTION = re.compile(r"^[\w.]+(?:Error|Exception)\b.*", re.MULTILINE)
_SSH_NOTICE = re.compile(r"(Shared c|C)onnection to \S+ closed|debug\d: ")
_MAX_CAUSE_CHARACTERS = 300


def _name_cause_of_crash(result: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return the failure of a module that has returned no result, with the end of its error output as the message."""
    if not str(result.get("msg", "")).startswith(_NO_RESULT_MESSAGES):
        return result
    stderr = str(result.get("module_stderr") or "")
    # A pseudo-terminal sends errors to stdout. Any other line there could be a part of a result, with secrets.
    exceptions = _EXCEPTION.findall(f"{result.get('module_stdout')}\n{stderr}")
    lines = exceptions or [line for line in stderr.splitlines() if line.strip() and not _SSH_NOTICE.match(line)]
    return {**result, "msg": shortened(lines[-1].strip(), _MAX_CAUSE_CHARACTERS)} if lines else result


def shorten_failure(module: str, result: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return a failed result with the cause of a crash, and without its long details unless the run has ``-v``."""
    result = _name_cause_of_crash(result)
    if Display().verbosity:
        return result
    short = {key: value for key, value in result.items() if key not in _OMITTED_KEYS.get(module, ())}
    if isinstance(result.get("log"), list):
        short["log"] = list(dict.fromkeys(_shorten_line(str(line)) for line in result["log"]))[-_SHOWN_LOG_LINES:]
    return short


def refer_to_first_host(result: t.Mapping[str, t.Any], first_host: str, message: str) -> dict[str, t.Any]:
    """Return the result for a further host that fails for the same reason. Only the first host has the texts."""
    short = {key: value for key, value in result.items() if key not in ("exception", "traceback")}
    if "remedy" in result:
        short["remedy"] = ""
    if "refusals" in result:
        short["refusals"] = [{**refusal, "reason": f"see {first_host}", "remedy": ""} for refusal in result["refusals"]]
    return {**short, "msg": f"{message}, see {first_host}", "left": True}


def _shorten_line(line: str) -> str:
    from ...module_utils._core.formats.server_log import parse_line  # imported late: few runs need it

    record = parse_line(line)
    return shortened(": ".join(filter(None, record)) if record.message else line, _SHOWN_LOG_COLUMNS)
