# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read, create and remove discovery tokens, independently of the protocol of the discovery service."""

from __future__ import annotations

import contextlib
import dataclasses
import re
import secrets
import typing as t

from .._core.errors import ClientError, InvalidInput, PermissionDenied, Refused, Unavailable, Unreachable
from .._core.model import encode

# --- A discovery token and the members that have registered with it ---
#
# A token can be used once to bootstrap a cluster. Members register with it until their number reaches its size. The
# keys are defined by etcd's packages ``etcdserver/api/v3discovery`` and ``v2discovery``.

PREFIX = "_etcd/registry"


@dataclasses.dataclass(frozen=True)
class Registration:
    """A registered member.

    Without peer URLs, the entry is not a valid registration.
    """

    id: str
    name: str
    peer_urls: tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class ObservedToken:
    """The state of a token in its discovery service.

    :param registry: the endpoint of the discovery service.
    :param url: the value for the members' setting ``discovery``. Empty for the v3 protocol.
    :param size: the expected number of members, or ``None`` if it is not set or not valid.
    :param registrations: the registered members, in the order in which etcd counts them.
    :param revision: the revision at which the size was written, or 0.
    """

    token: str
    registry: str
    url: str = ""
    exists: bool = False
    size: int | None = None
    registrations: tuple[Registration, ...] = ()
    problem: str = ""
    revision: int = 0

    @property
    def full(self) -> bool:
        """Whether the token has a size and at least that many registrations with peer URLs, so no member can join."""
        return (
            self.size is not None
            and sum(bool(registration.peer_urls) for registration in self.registrations) >= self.size
        )

    @property
    def usable(self) -> bool:
        """Whether the token can bootstrap a cluster: it exists with a valid size, no registrations and no problem."""
        return self.exists and self.size is not None and not self.registrations and not self.problem


def describe(observed: ObservedToken) -> str:
    """Describe the state of a token in a sentence without a full stop."""
    where = observed.url or observed.registry
    text = f"The discovery token {observed.token}" + ("" if observed.token == where else f" ({where})")
    if not observed.exists:
        return f"{text} does not exist"
    names = ", ".join(
        f"{registration.name or registration.id} ({' '.join(registration.peer_urls) or 'no peer URL'})"
        for registration in observed.registrations
    )
    of_size = f" {len(observed.registrations)} of {observed.size} members:" if observed.size else ""
    unused = "is unused" + (f" and has the size {observed.size}" if observed.size else "")
    state = f"is used by{of_size} {names}" if names else unused
    return f"{text} {state}" + (f"; {observed.problem}" if observed.problem else "")


def token_result_fields(observed: ObservedToken) -> dict[str, t.Any]:
    """Return the fields of a token for a module's result."""
    return {
        **{name: getattr(observed, name) for name in ("token", "url", "exists", "size", "full", "usable", "problem")},
        "registrations": list(map(encode, observed.registrations)),
    }


def with_registrations(observed: ObservedToken, size: str | None, members: t.Sequence[Registration]) -> ObservedToken:
    """Return a copy of the token with its parsed size, its registrations, and any problem that they show.

    ``size`` is the value of the size key, or ``None`` without that key.
    """
    number = int(size) if size is not None and re.match(r"[0-9]{1,4}\Z", size) and int(size) > 0 else None
    names = [member.name for member in members if member.name]
    repeated_names = sorted({name for name in names if names.count(name) > 1})
    invalid_registrations = [member.id for member in members if not member.peer_urls]
    problem = ""
    if not observed.exists:
        problem = "the token does not exist"
    elif size is None:
        problem = "it has no size"
    elif number is None:
        problem = f"its size {size[:20]!r} is not valid"
    elif repeated_names:
        problem = f"more than one member registered as {', '.join(repeated_names)}"
    elif invalid_registrations:
        problem = f"{', '.join(invalid_registrations)} is not a valid registration"
    elif len(members) > number:
        problem = f"{len(members)} members have registered, but its size is {number}"
    return dataclasses.replace(observed, size=number, registrations=tuple(members), problem=problem)


def parse_registration(member_id: str, value: str) -> Registration:
    """Parse a registration. ``member_id`` is the end of its key, and ``value`` has a ``name=url`` pair per peer URL."""
    pairs = [item.partition("=") for item in value.split(",")]
    names = [name for name, equals, _url in pairs if equals]
    return Registration(
        id=member_id.lstrip("0") or member_id,
        name=names[0] if names else "",
        peer_urls=tuple(url for _name, equals, url in pairs if equals),
    )


# --- Read, create and remove discovery tokens in any discovery service ---

MAX_ATTEMPTS = 3
_MAX_SIZE = 9999  # with_registrations reads a larger size as invalid


class DiscoveryService(t.Protocol):
    """A discovery service. Its methods raise ``ClientError``, or ``InvalidInput`` for an invalid token."""

    protocol: str
    endpoints: tuple[str, ...]

    def observe(self, token: str) -> ObservedToken:
        """Return the state of a token. A token that does not exist is not an error."""

    def new(self, size: int) -> str:
        """Write the size for a new random token, and return the token. The caller verifies that it was written."""
        token = secrets.token_hex(16)  # the format that discovery services use
        self.resize(ObservedToken(token, self.endpoints[0]), size)
        return token

    def resize(self, observed: ObservedToken, size: int) -> bool:
        """Set a token's size, creating the token if necessary. Return false if it has changed since ``observed``."""

    def remove(self, token: str) -> None:
        """Remove a token with its registrations."""


@dataclasses.dataclass(frozen=True)
class TokenChange:
    """The result of a change. ``after`` is ``None`` in check mode if a random token would be created."""

    changed: bool
    before: ObservedToken | None
    after: ObservedToken | None


def ensure_unused_token(registry: DiscoveryService, token: str, size: int, *, check_mode: bool = False) -> TokenChange:
    """Ensure that an unused token exists for a cluster of ``size`` members.

    An empty ``token`` creates a new random token. A named token is created, or resized if it is unused.

    :raises Refused: a member has already registered with the token, it is not a discovery token, or a new token is not
        usable.
    :raises InvalidInput: the token is not valid, ``size`` is not from 1 to 9999, or a named token of a public service
        would have to be created or resized (also in check mode).
    :raises ClientError: the discovery service is not available or rejects the request, or the token keeps changing.
    """
    if not 1 <= size <= _MAX_SIZE:
        raise InvalidInput(
            f"A cluster cannot have {size} members.", remedy=f"Set size to a number from 1 to {_MAX_SIZE}."
        )
    if not token:
        if check_mode:
            return TokenChange(True, None, None)
        with explaining_errors(registry, "a new discovery token", "be created"):
            token = registry.new(size)
            after = registry.observe(token)
        if not after.usable or after.size != size:
            raise Refused(
                f"{describe(after)}, although it was just created for {size} members.",
                remedy="Run again to create another token.",
                **token_result_fields(after),
            )
        return TokenChange(True, None, after)
    before: ObservedToken | None = None
    for _attempt in range(MAX_ATTEMPTS):
        observed = observe(registry, token)
        before = before or observed
        refuse_used(observed)
        if observed.usable and observed.size == size:
            return TokenChange(observed != before, before, observed)
        if check_mode and registry.protocol != "public":
            return TokenChange(True, before, dataclasses.replace(observed, exists=True, size=size, problem=""))
        with explaining_errors(registry, f"the discovery token {token}", "be created"):
            registry.resize(observed, size)  # the next attempt checks the result
    raise Unavailable(
        f"Other clients keep changing the discovery token {token} ({', '.join(registry.endpoints)}).",
        remedy="Use another token.",
    )


def remove(registry: DiscoveryService, token: str, *, check_mode: bool = False) -> TokenChange:
    """Remove a token with its registrations, if it exists.

    :raises Refused: the path has no valid size and has entries that are not registrations, like the directory that
        contains all tokens.
    :raises InvalidInput: the token is not valid, or exists in a public service, which cannot remove tokens (also in
        check mode).
    :raises ClientError: the discovery service is not available, or rejects the request.
    """
    before = observe(registry, token)
    if before.size is None and any(not registration.peer_urls for registration in before.registrations):
        raise Refused(
            f"{before.url or token} is not a discovery token and was not removed: it has no size, and contains "
            "entries other than registrations of members.",
            remedy="Set token to a single token, not to the directory that contains the tokens.",
        )
    if before.exists and (not check_mode or registry.protocol == "public"):
        with explaining_errors(registry, f"the discovery token {token}", "be removed"):
            registry.remove(token)
    return TokenChange(before.exists, before, ObservedToken(token, before.registry, before.url))


def observe(registry: DiscoveryService, token: str) -> ObservedToken:
    """Return the state of a token. A token that does not exist is not an error.

    :raises InvalidInput: the token is not valid.
    :raises ClientError: the discovery service is not available, or rejects the request.
    """
    with explaining_errors(registry, f"the discovery token {token}", "be read"):
        return registry.observe(token)


@contextlib.contextmanager
def explaining_errors(registry: DiscoveryService, token: str, verb: str) -> t.Iterator[None]:
    """Raise a ``ClientError`` from the block again, with the same class and a message that names the operation.

    ``token`` and ``verb`` are phrases for the message, as in "[The discovery token X] cannot [be read] in …".
    """
    try:
        yield
    except ClientError as error:
        remedy = error.remedy
        if isinstance(error, PermissionDenied) and registry.protocol == "v3":
            remedy = f"Grant the user's role readwrite on the prefix /{PREFIX}/."
        elif isinstance(error, (Unreachable, Unavailable)):
            remedy = remedy or "Start the discovery service, or correct endpoints."
        where = (
            "" if "://" in token else f" in the {registry.protocol} discovery service {', '.join(registry.endpoints)}"
        )
        raise type(error)(
            f"{token[0].upper()}{token[1:]} cannot {verb}{where}: {error.message}", remedy=remedy, **error.details
        ) from error


def refuse_used(observed: ObservedToken) -> None:
    """Raise ``Refused`` if a member has registered with the token."""
    if not observed.registrations:
        return
    remedy = "Use another token, or omit the token to create a new one."
    if not observed.full and not observed.problem:
        remedy = (
            "To finish that bootstrap, start the missing members with the settings that discovery_token_info returns. "
            "To start over, stop the registered members first, because they keep waiting with this token. "
            f"{remedy}"
        )
    raise Refused(
        f"{describe(observed)}. A token can only be used for one cluster.",
        remedy=remedy,
        **token_result_fields(observed),
    )
