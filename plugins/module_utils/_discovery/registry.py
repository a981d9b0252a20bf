# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Discovery tokens: read, create and remove them in any registry."""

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
# keys are those of etcd's packages ``etcdserver/api/v3discovery`` and ``v2discovery``.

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
    """The state of a token in its registry.

    ``url`` is the value of the members' setting ``discovery``, empty for v3. ``size`` is ``None`` if it is not set or
    not valid. ``registrations`` are in the order in which members count them. ``revision`` is that of the size, or 0.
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
        """Whether no further member can join with it."""
        return (
            self.size is not None
            and sum(bool(registration.peer_urls) for registration in self.registrations) >= self.size
        )

    @property
    def usable(self) -> bool:
        """Whether it can be used to bootstrap a cluster."""
        return self.exists and self.size is not None and not self.registrations and not self.problem


def describe(observed: ObservedToken) -> str:
    """The state of a token, as a sentence without a full stop."""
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


def facts(observed: ObservedToken) -> dict[str, t.Any]:
    """The state of a token, as modules return it."""
    return {
        **{name: getattr(observed, name) for name in ("token", "url", "exists", "size", "full", "usable", "problem")},
        "registrations": list(map(encode, observed.registrations)),
    }


def with_registrations(observed: ObservedToken, size: str | None, members: t.Sequence[Registration]) -> ObservedToken:
    """Add the size and registrations, and the problem that a member would have with them."""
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
    """Parse a registration. Its key ends with the member ID, and its value has a ``name=url`` pair per peer URL."""
    pairs = [item.partition("=") for item in value.split(",")]
    names = [name for name, equals, _url in pairs if equals]
    return Registration(
        id=member_id.lstrip("0") or member_id,
        name=names[0] if names else "",
        peer_urls=tuple(url for _name, equals, url in pairs if equals),
    )


# --- Read, create and remove discovery tokens in any registry ---

ATTEMPTS = 3


class TokenRegistry(t.Protocol):
    """Stores tokens. Its methods raise ``ClientError``, and ``InvalidInput`` for a token that is not valid."""

    protocol: str
    endpoints: tuple[str, ...]

    def observe(self, token: str) -> ObservedToken:
        """Read a token."""

    def new(self, size: int) -> str:
        """Create a random token and return it. The caller verifies it, as the response may be lost."""
        token = secrets.token_hex(16)  # as discovery services make them
        self.resize(ObservedToken(token, self.endpoints[0]), size)
        return token

    def resize(self, observed: ObservedToken, size: int) -> bool:
        """Set the size, unless it has changed since it was observed. Returns whether it was set."""

    def remove(self, token: str) -> None:
        """Remove a token with its registrations."""


@dataclasses.dataclass(frozen=True)
class TokenChange:
    """The result of a change. ``after`` is ``None`` in check mode if the token would be created."""

    changed: bool
    before: ObservedToken | None
    after: ObservedToken | None


def make(registry: TokenRegistry, token: str, size: int, *, check_mode: bool = False) -> TokenChange:
    """Create a token for a cluster of that size, or verify an existing one. Without ``token``, a random one is created.

    :raises Refused: a member has already registered with the token, or it is not a discovery token.
    :raises InvalidInput: the token or the size is not valid.
    :raises ClientError: the registry is not available, or rejects the request.
    """
    if size < 1:
        raise InvalidInput(f"A cluster cannot have {size} members.", remedy="Set size to 1 or more.")
    if not token:
        if check_mode:
            return TokenChange(True, None, None)
        with explaining_errors(registry, "a new discovery token", "be created"):
            token = registry.new(size)
            after = registry.observe(token)
        if not after.usable or after.size != size:
            raise Refused(
                f"{describe(after)}, although it was just created for {size} members.",
                remedy="Run again to create another one.",
                **facts(after),
            )
        return TokenChange(True, None, after)
    before: ObservedToken | None = None
    for _attempt in range(ATTEMPTS):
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


def remove(registry: TokenRegistry, token: str, *, check_mode: bool = False) -> TokenChange:
    """Remove a token.

    :raises Refused: it is not a discovery token, but for example a registry, with all its tokens.
    :raises InvalidInput: the token is not valid, or cannot be removed.
    :raises ClientError: the registry is not available, or rejects the request.
    """
    before = observe(registry, token)
    if before.size is None and any(not registration.peer_urls for registration in before.registrations):
        raise Refused(
            f"{before.url or token} is not a discovery token and was not removed: it has no size, and contains "
            "entries other than registrations of members.",
            remedy="Set token to a single token, not to its registry.",
        )
    if before.exists and (not check_mode or registry.protocol == "public"):
        with explaining_errors(registry, f"the discovery token {token}", "be removed"):
            registry.remove(token)
    return TokenChange(before.exists, before, ObservedToken(token, before.registry, before.url))


def observe(registry: TokenRegistry, token: str) -> ObservedToken:
    """Read a token.

    :raises InvalidInput: the token is not valid.
    :raises ClientError: the registry is not available, or rejects the request.
    """
    with explaining_errors(registry, f"the discovery token {token}", "be read"):
        return registry.observe(token)


@contextlib.contextmanager
def explaining_errors(registry: TokenRegistry, token: str, verb: str) -> t.Iterator[None]:
    """Add what failed, the registry and a remedy to errors, as in "The discovery token X cannot be read in …"."""
    try:
        yield
    except ClientError as error:
        remedy = error.remedy
        if isinstance(error, PermissionDenied) and registry.protocol == "v3":
            remedy = f"Grant the user's role readwrite on the prefix /{PREFIX}/."
        elif isinstance(error, (Unreachable, Unavailable)):
            remedy = remedy or "Start the registry, or correct endpoints."
        where = "" if "://" in token else f" in the {registry.protocol} registry {', '.join(registry.endpoints)}"
        raise type(error)(
            f"{token[0].upper()}{token[1:]} cannot {verb}{where}: {error.message}", remedy=remedy, **error.details
        ) from error


def refuse_used(observed: ObservedToken) -> None:
    """:raises Refused: a member has already registered with the token."""
    if not observed.registrations:
        return
    raise Refused(
        f"{describe(observed)}. A token can only be used for one cluster.",
        remedy="Use another token, or set none: one is then created.",
        **facts(observed),
    )
