# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let the controller parse etcd's configuration files for a host that has no PyYAML.

1. The module fails, and returns the files that it could not parse under the key ``unparsed_config_files``.
2. The action plugin removes that key from the result, and parses the files.
3. The action plugin repeats the call, with the settings in the option ``parsed_config_files``.

A module reads the file of a running server before it changes the server. If a file is only needed later, as when a
rollback starts a container that was down, the module handles the error like any other and can be repeated.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
import typing as t

from .._core.errors import DataError, QuorumError
from .._core.settings.config_file import MAX_FILE_BYTES, ParserMissing, parse_file
from .._core.settings.environment import redact

OPTION = "parsed_config_files"
RESULT_KEY = "unparsed_config_files"
MODULES = ("reconnect", "restore", "server", "server_info")
MAX_FILES = 16

# Ansible prints a module's raw output with -vvv, so a password that has a line of its own stays on the host.
_PASSWORD_LINE = re.compile(
    rb"""(?mx) ^( [ #]* (?:discovery-)?password: [ \t]+ )
    (?: "(?:[^"\\\n]|\\.)*" | '(?:[^'\n]|'')*' | [^\s"'&*!|>\[{\#][^\s,}]* ) (?= [ \t]+\# | [ \t]*\r?$ )"""
)

Result = t.Dict[str, t.Any]


class _Exchange:
    """The state of the exchange during one module call.

    ``parsed`` maps the digest of a file to the settings that the controller has parsed. It is ``None`` if no action
    plugin takes part in the exchange. ``unparsed`` collects the base64-encoded files to send to the controller.
    """

    def __init__(self) -> None:
        """Start without parsed settings (``None``), and with an empty list of unparsed files."""
        self.parsed: dict[str, dict[str, str]] | None = None
        self.unparsed: list[str] = []


# This state is global because it replaces an installed library: any code that observes a process may need it.
_EXCHANGE = _Exchange()


def read_settings(content: bytes, path: str) -> dict[str, str]:
    """Return the settings of a configuration file, parsed on this host or, without PyYAML, by the controller.

    The settings are keyed by variable name, and an invalid file has none. ``path`` is only used in the message.

    :raises DataError: this host has no PyYAML, and there is no result from the controller.
    """
    try:
        return parse_file(content)
    except ParserMissing:
        content = _PASSWORD_LINE.sub(rb"\1hidden", content)
    if _EXCHANGE.parsed is not None:
        if _digest(content) in _EXCHANGE.parsed:
            return dict(_EXCHANGE.parsed[_digest(content)])
        _EXCHANGE.unparsed.append(base64.b64encode(content).decode())
    raise DataError(
        f"The configuration file {path} cannot be read, because this host has no PyYAML.",
        remedy="Install the package python3-yaml.",
    )


def with_controller_parser(act: t.Callable[[t.Any], Result]) -> t.Callable[[t.Any], Result]:
    """Wrap a module's main function so that it uses the settings that the controller has parsed.

    If the function fails, the wrapper adds the files that still need parsing to the details of the error.
    """

    def wrapped(module: t.Any) -> Result:
        """Run ``act`` with the settings from the option ``parsed_config_files``, and reset the exchange afterwards."""
        option = module.params.get(OPTION)
        _EXCHANGE.parsed = json.loads(option)[OPTION] if option else None
        try:
            return act(module)
        except QuorumError as error:
            if _EXCHANGE.unparsed:
                error.details[RESULT_KEY] = list(dict.fromkeys(_EXCHANGE.unparsed))
            raise
        finally:
            _EXCHANGE.parsed, _EXCHANGE.unparsed = None, []

    return wrapped


def parse_requested(request: t.Any) -> dict[str, dict[str, str]]:
    """Parse the list of base64-encoded files that a host has returned. This function runs on the controller.

    Return the settings of each file by its SHA-256 digest, with secrets redacted.
    """
    parsed = {}
    for encoded in request[:MAX_FILES] if isinstance(request, list) else ():
        if not isinstance(encoded, str) or len(encoded) > 2 * MAX_FILE_BYTES:
            continue
        try:
            content = base64.b64decode(encoded, validate=True)
        except ValueError:
            continue
        parsed[_digest(content)] = redact(parse_file(content))
    return parsed


def option_value(parsed: t.Mapping[str, t.Mapping[str, str]]) -> str:
    """Return the settings as a JSON object with the single key ``parsed_config_files``.

    ``parsed`` has the settings of each file by its digest. The result is one string, so that ``no_log`` does not mask
    each setting wherever it occurs.
    """
    return json.dumps({OPTION: parsed})


def _digest(content: bytes) -> str:
    """Return the hexadecimal SHA-256 digest of a file's content."""
    return hashlib.sha256(content).hexdigest()
