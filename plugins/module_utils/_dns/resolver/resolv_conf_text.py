# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse a resolv.conf, and render its desired content. This module does no I/O."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ..._core.address import is_loopback

PATH = "/etc/resolv.conf"
# The nameservers of systemd-resolved.
UPLINKS = "/run/systemd/resolve/resolv.conf"
MARK = "# Managed by Ansible (quorum.etcd). The previous file is resolv.conf.previous."
# Saved instead of the previous file if the host had no resolv.conf.
NO_PREVIOUS = "# Managed by Ansible (quorum.etcd). There was no resolv.conf before.\n"
# Written by the first release, which saved the previous file as resolv.conf.former.
FIRST_MARK = "# Kept by Ansible (quorum.etcd). The file "
FIRST_NO_PREVIOUS = "# Kept by Ansible (quorum.etcd). There was no resolv.conf before.\n"
# Records the nameservers behind a replaced stub. They cannot be read from systemd-resolved later, because it reads the
# managed file too, and adds that file's nameservers to its own.
_STUB_NAMESERVERS = "# Nameservers of systemd-resolved: "


class Content(t.NamedTuple):
    """The settings in a resolv.conf."""

    nameservers: tuple[str, ...] = ()
    search: tuple[str, ...] = ()
    options: tuple[str, ...] = ()


def is_managed(text: str) -> bool:
    """Return whether the content of a resolv.conf starts with the collection's current or original header comment."""
    return text.startswith((MARK, FIRST_MARK))


def parse(text: str) -> Content:
    """Parse a resolv.conf. The last ``search`` or ``domain`` applies, as in the C library."""
    nameservers: list[str] = []
    search: tuple[str, ...] = ()
    options: list[str] = []
    for line in text.splitlines():
        words = re.split(r"[#;]", line, maxsplit=1)[0].split()
        if len(words) < 2:
            continue
        if words[0] == "nameserver":
            nameservers.append(words[1])
        elif words[0] in ("search", "domain"):
            search = tuple(words[1:])
        elif words[0] == "options":
            options += words[1:]
    return Content(tuple(dict.fromkeys(nameservers)), search, tuple(dict.fromkeys(options)))


def render(content: Content, stub_nameservers: t.Sequence[str] = ()) -> str:
    """Render a managed resolv.conf. The nameservers behind a replaced systemd-resolved stub go into a comment."""
    lines = [MARK, *([_STUB_NAMESERVERS + " ".join(stub_nameservers)] if stub_nameservers else [])]
    if content.search:
        lines.append(f"search {' '.join(content.search)}")
    lines += [f"nameserver {nameserver}" for nameserver in content.nameservers]
    if content.options:
        lines.append(f"options {' '.join(content.options)}")
    return "\n".join(lines) + "\n"


def stub_nameservers(text: str) -> tuple[str, ...]:
    """Return the nameservers behind the replaced systemd-resolved stub, from the comment in a managed file."""
    match = re.search(rf"(?m)^{_STUB_NAMESERVERS}(.+)$", text)
    return tuple(match.group(1).split()) if match else ()


# --- Derive the desired content from the observed state ---

# The addresses of systemd-resolved's stub.
STUBS = ("127.0.0.53", "127.0.0.54")
_DROPPED_OPTIONS = (
    "rotate",  # asks a fallback nameserver first, whose denial of a member's name is final
    "no-reload",  # keeps a running member from noticing new nameservers
    "trust-ad",  # trusts the nameserver's DNSSEC validation, which is only safe for a nameserver on this host
)
# With these options, Go waits for a silent nameserver twice: for the IPv4 address, and then for the IPv6 address.
_SEQUENTIAL_OPTIONS = ("single-request", "single-request-reopen")
# etcd gives up a connection after 2 seconds, including the lookup, but resolvers wait 5 seconds for a silent nameserver
# by default. The additional attempts leave time for the answers that a nameserver has to fetch from elsewhere.
_FAILOVER_TIMEOUT, _FAILOVER_ATTEMPTS = "timeout:1", "attempts:5"


@dataclasses.dataclass(frozen=True)
class State:
    """The observed state of resolv.conf.

    ``owner``, ``previous`` and ``upstream`` describe the original file: the saved previous file if resolv.conf is
    managed, otherwise resolv.conf itself. If the saved file is missing, its settings are taken from the managed file.

    :param kind: ``file``, ``link``, ``mount`` (by a container engine) or ``missing``.
    :param owner: the program that writes the original file, or an empty string.
    :param managed: whether the collection has written resolv.conf.
    :param previous: the settings of the original file.
    :param upstream: the original file's nameservers on other hosts.
    :param previous_text: the content of the saved file. Empty if the host had no file, and ``None`` if none is saved.
    :param unfinished: whether an update was interrupted.
    :param verified: the managed content that a rollback restores. If it is empty, a rollback restores the saved file.
    :param owner_stopped: whether the owner is kept from overwriting the file, as far as the collection can do that.
    """

    kind: str
    target: str
    owner: str
    managed: bool
    text: str
    content: Content
    previous: Content
    upstream: tuple[str, ...]
    previous_text: str | None
    unfinished: bool
    verified: str
    owner_stopped: bool

    @property
    def is_settled(self) -> bool:
        """Whether the file is managed, its previous owner no longer rewrites it, and no update is unfinished."""
        return self.managed and self.owner_stopped and not self.unfinished


def desired_text(
    state: State,
    nameservers: t.Sequence[str],
    search: t.Sequence[str] | None,
    options: t.Sequence[str] | None,
    *,
    fallback: bool,
) -> str:
    """Return the content of the managed resolv.conf with these nameservers.

    :param search: the search domains. ``None`` keeps the domains of the original file.
    :param options: the resolver options. ``None`` derives them from the options of the original file.
    :param fallback: append the original file's nameservers on other hosts.
    """
    content = Content(
        tuple(dict.fromkeys([*nameservers, *(state.upstream if fallback else ())])),
        state.previous.search if search is None else tuple(search),
        _default_options(state.previous.options, nameservers) if options is None else tuple(options),
    )
    was_stub = stub_nameservers(state.text) or any(address in STUBS for address in state.previous.nameservers)
    return render(content, state.upstream if was_stub else ())


def _default_options(previous: t.Sequence[str], nameservers: t.Sequence[str]) -> tuple[str, ...]:
    """Return the previous options, adapted so that etcd finds its peers."""
    kept = tuple(option for option in previous if option not in _DROPPED_OPTIONS)
    needs_failover = len(set(nameservers)) > 1 and not is_loopback(nameservers[0])
    return _with_fast_failover(kept) if needs_failover else kept


def _with_fast_failover(options: t.Sequence[str]) -> tuple[str, ...]:
    """Return options with which a lookup reaches the second nameserver before etcd gives up."""
    kept = [option for option in options if option not in _SEQUENTIAL_OPTIONS]
    timeouts = [option for option in kept if option.startswith("timeout:")]
    if timeouts == [_FAILOVER_TIMEOUT]:
        return tuple(kept)
    if timeouts:  # the number of attempts was chosen for a longer timeout
        kept = [option for option in kept if not option.startswith(("timeout:", "attempts:"))]
    if any(option.startswith("attempts:") for option in kept):
        return (*kept, _FAILOVER_TIMEOUT)
    return (*kept, _FAILOVER_TIMEOUT, _FAILOVER_ATTEMPTS)
