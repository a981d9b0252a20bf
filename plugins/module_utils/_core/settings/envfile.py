# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render and parse environment files in the syntax of systemd and of container engines. This module does no I/O.

The host tool imports this module to archive the WAL.
"""

from __future__ import annotations

import re
import typing as t
import unicodedata

from ..errors import InvalidInput

# The files in an instance's configuration directory with its settings, and with those for its first start.
SETTINGS_FILE, BOOTSTRAP_FILE = "etcd.env", "bootstrap.env"

# The kernel's limit for `KEY=value` with its terminating zero byte: 32 pages.
MAX_VARIABLE_BYTES = 128 * 1024

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
# Values that need no quotes for systemd, Docker, Podman and shells.
_PLAIN = re.compile(r"[A-Za-z0-9%+,./:=@_\[\]-]*\Z")
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f]")
_SPECIAL = re.compile(r'([\\"$`])')

# A backslash escapes any character, but only some characters between double quotes. At the end of a line, a backslash
# continues the line.
_PART = re.compile(r"""'([^']*)'?|"((?:\\[\s\S]|[^"\\])*)"?""")
_ESCAPED = re.compile(r'\\(?:\n|(["\\`$]))')
_ESCAPED_BARE = re.compile(r"\\(?:[\n\r]|([\s\S]?))")
_COMMENT = r"[#;][^\n\r]*"
_CONTINUED_COMMENT = r"[#;](?:\\[\s\S]|[^\\\n\r])*\\?"
_ASSIGNMENT = (
    r"(?P<key>[^ \t\n\r#;][^=\n\r]*)(?:(?P<equals>=)"
    r"""(?P<quoted>(?:[ \t]*(?:'[^']*(?:'|\Z)|"(?:\\[\s\S]|[^"\\])*(?:"|\\?\Z)))*)[ \t]*"""
    r"(?P<bare>(?:(?:\\[\s\S]|[^\\\n\r])*(?:\\[\s\S]?|[^\\\n\r \t]))?)[ \t]*)?"
)


def render_quoted(environment: t.Mapping[str, str]) -> str:
    """Render a file for systemd's ``EnvironmentFile=`` and for shells, sorted by key.

    :raises InvalidInput: a key or value cannot be represented.
    """
    return "".join(f"{key}={_quoted(value)}\n" for key, value in _validated_items(environment))


def render_raw(environment: t.Mapping[str, str]) -> str:
    """Render a file for ``--env-file`` of container engines, which has no quoting.

    :raises InvalidInput: a key or value cannot be represented.
    """
    return "".join(f"{key}={value}\n" for key, value in _validated_items(environment))


def has_unprintable_characters(value: str) -> bool:
    """Return whether a value has control characters or lone surrogates, which environment files cannot represent."""
    return any(unicodedata.category(character) in ("Cc", "Cs") for character in value)


def is_too_large(key: str, value: str) -> bool:
    """Return whether a variable is so large that the kernel would refuse to start a process with it."""
    return len(key) + len(value.encode("utf-8", "surrogatepass")) + 2 > MAX_VARIABLE_BYTES


def parse(text: str, *, continues_comments: bool = True) -> dict[str, str]:
    """Parse an environment file as systemd does, with quotes, escapes, comments and continued lines.

    Like systemd, ignore lines without ``=`` or a valid name, and values with control characters other than tab and
    newline. If a variable is set several times, the last value wins. Use ``parse_raw`` for the output of
    ``render_raw``.

    :param continues_comments: whether a backslash at the end of a comment continues the comment, as before systemd 254.
    """
    assignments = _assignments(text, _CONTINUED_COMMENT if continues_comments else _COMMENT)
    return {key: value for key, value in assignments if _NAME.match(key) and not _CONTROL.search(value)}


def parse_raw(text: str) -> dict[str, str]:
    """Parse a file for ``--env-file`` as container engines do: each line is ``NAME=value``, without quoting.

    Lines without ``=`` or a valid name, and values with control characters other than tab, are ignored.
    """
    pairs = (line.partition("=") for line in text.split("\n"))
    return {key: value for key, equals, value in pairs if equals and _NAME.match(key) and not _CONTROL.search(value)}


def _quoted(value: str) -> str:
    """Escape a value and put it in double quotes, unless it is safe without quotes."""
    if _PLAIN.match(value):
        return value
    return '"' + _SPECIAL.sub(r"\\\1", value) + '"'


def _validated_items(environment: t.Mapping[str, str]) -> t.Iterator[tuple[str, str]]:
    """Yield the names and values of the variables, sorted by name."""
    for key, value in sorted(environment.items()):
        if not _NAME.match(key):
            raise InvalidInput(
                f"{key!r} is not a valid name of an environment variable.",
                remedy="Use only letters, digits and _, and do not start with a digit.",
            )
        if has_unprintable_characters(value):
            raise InvalidInput(f"The value of {key} contains control characters.", remedy="Remove them.")
        if is_too_large(key, value):
            raise InvalidInput(f"The value of {key} is longer than the kernel allows (128 KiB).", remedy="Shorten it.")
        yield key, value


def _assignments(text: str, comment_pattern: str) -> t.Iterator[tuple[str, str]]:
    """Yield the name and value of each assignment, as systemd 252 reads them (``src/basic/env-file.c``).

    A value consists of any number of quoted parts, optionally followed by an unquoted part, in which quotes have no
    special meaning.
    """
    for line in re.finditer(rf"[ \t\n\r]*(?:{comment_pattern}|{_ASSIGNMENT})(?:[\n\r]|\Z)", text):
        if line["equals"]:
            value = "".join(single or _unescape(_ESCAPED, double) for single, double in _PART.findall(line["quoted"]))
            yield line["key"].rstrip(" \t"), value + _unescape(_ESCAPED_BARE, line["bare"])


def _unescape(escaped: t.Pattern[str], text: str) -> str:
    """Resolve the backslash escapes that match ``escaped``, and join continued lines."""
    return escaped.sub(lambda match: match[1] or "", text)
