# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the environment variables of servers, and hide the secrets among them. This module does no I/O."""

from __future__ import annotations

import typing as t

from ..model import Change
from .envfile import parse, parse_raw, render_quoted, render_raw

# Variables whose values are never displayed. The URL of a proxy can contain a password.
SECRETS = frozenset({"ETCD_DISCOVERY_PASSWORD", "ETCD_DISCOVERY_PROXY"})

# Prefixes of the variables that etcd reads only at its first start. They exclude ETCD_INITIAL_ELECTION_TICK_ADVANCE.
BOOTSTRAP = ("ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_INITIAL_CLUSTER", "ETCD_DISCOVERY")

# Variables that etcd reads, but that describe the machine. The collection does not manage them.
UNMANAGED_VARIABLES = ("ETCD_UNSUPPORTED_ARCH",)

# Prefix of the variables with digests of files, see ``startup_files``.
FILE_DIGEST = "QUORUM_DIGEST_"

# The entries of /etc/hosts for which a container was last restarted. A new value causes that restart.
HOSTS_ENTRIES = "QUORUM_HOSTS_ENTRIES"

# Lists nameservers that a run has removed while a container still used them. A new value restarts the container,
# which then gets a current copy of resolv.conf.
DROPPED_NAMESERVERS = "QUORUM_DROPPED_NAMESERVERS"

STANDS_BY = "QUORUM_STANDS_BY"
"""The environment variable that marks a standby member.

Its value is the member's data center. The marker decides the roles while no member list can be read.
"""


class Dialect(t.NamedTuple):
    """A syntax of environment files."""

    render: t.Callable[[t.Mapping[str, str]], str]
    parse: t.Callable[[str], dict[str, str]]


QUOTED = Dialect(render_quoted, parse)
RAW = Dialect(render_raw, parse_raw)


class _Hidden(str):
    """A secret that is displayed and serialized as ``***``, but only equals the same secret."""

    secret: str

    def __eq__(self, other: object) -> bool:
        """Return whether ``other`` hides the same secret. A plain string is never equal, not even ``***``."""
        return isinstance(other, _Hidden) and self.secret == other.secret

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = str.__hash__


def redact(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return a copy of the environment in which the non-empty values of ``SECRETS`` are displayed as ``***``.

    Within this process, hidden values still compare by their real content.
    """
    return {key: _hide(value) if key in SECRETS and value else value for key, value in environment.items()}


def _hide(value: str) -> _Hidden:
    """Wrap a secret in a string that is displayed as ``***``."""
    if isinstance(value, _Hidden):
        return value
    hidden = _Hidden("***")
    hidden.secret = value
    return hidden


def diff_environments(
    before: t.Mapping[str, str], after: t.Mapping[str, str], *, ignore: tuple[str, ...] = BOOTSTRAP
) -> tuple[Change, ...]:
    """Return the differences between two environments, sorted by name and with secrets hidden.

    ``ignore`` holds prefixes of variable names. ``UNMANAGED_VARIABLES``, and file digests that only one of the
    environments has, are always ignored.
    """
    before, after = redact(before), redact(after)
    keys = [
        key
        for key in sorted({*before, *after})
        if before.get(key) != after.get(key)
        and not key.startswith(ignore)
        and key not in UNMANAGED_VARIABLES
        and (not key.startswith(FILE_DIGEST) or (key in before and key in after))
    ]
    return tuple(Change(key, before.get(key), after.get(key)) for key in keys)
