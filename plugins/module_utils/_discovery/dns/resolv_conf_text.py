# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The text of a resolv.conf, as it is and as it is to be. Pure."""

from __future__ import annotations

import dataclasses
import re
import typing as t

MARK = "# Managed by Ansible (quorum.etcd). The previous file is resolv.conf.previous."
# In place of the previous file if there was none.
NO_PREVIOUS = "# Managed by Ansible (quorum.etcd). There was no resolv.conf before.\n"
# Written by the first release, which saved the previous file as resolv.conf.former.
FIRST_MARK = "# Kept by Ansible (quorum.etcd). The file "
FIRST_NO_PREVIOUS = "# Kept by Ansible (quorum.etcd). There was no resolv.conf before.\n"
# The nameservers of a replaced stub. systemd-resolved reads the managed file, too, and then adds its nameservers.
_STUB_NAMESERVERS = "# Nameservers of systemd-resolved: "


class Content(t.NamedTuple):
    """The settings in a resolv.conf."""

    nameservers: tuple[str, ...] = ()
    search: tuple[str, ...] = ()
    options: tuple[str, ...] = ()


def is_managed(text: str) -> bool:
    """Whether this collection has written the file."""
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
    """Render a managed resolv.conf. ``stub_nameservers`` are those of a replaced stub."""
    lines = [MARK, *([_STUB_NAMESERVERS + " ".join(stub_nameservers)] if stub_nameservers else [])]
    if content.search:
        lines.append(f"search {' '.join(content.search)}")
    lines += [f"nameserver {nameserver}" for nameserver in content.nameservers]
    if content.options:
        lines.append(f"options {' '.join(content.options)}")
    return "\n".join(lines) + "\n"


def stub_nameservers(text: str) -> tuple[str, ...]:
    """The nameservers of the stub that a managed file has replaced, if any."""
    match = re.search(rf"(?m)^{_STUB_NAMESERVERS}(.+)$", text)
    return tuple(match.group(1).split()) if match else ()


# --- What resolv.conf is to have, from its observed state ---

# The addresses of systemd-resolved's stub.
STUBS = ("127.0.0.53", "127.0.0.54")
# Trusts the nameserver's DNSSEC validation, which is only safe for one on this host.
_TRUST_OPTION = "trust-ad"


@dataclasses.dataclass(frozen=True)
class State:
    """The observed resolv.conf.

    ``kind`` is ``file``, ``link``, ``mount`` (by a container engine) or ``missing``. ``managed``: this collection has
    written it. Then ``owner`` (the program that writes it, or empty), ``previous`` (its settings) and ``upstream`` (its
    nameservers on other hosts) are those of the previous file; else, or if that is missing, of this file.

    ``previous_text`` is that of the saved file: empty if there was no file, ``None`` if it is not saved.
    ``unfinished``: an update was interrupted. ``verified`` is the managed file that a rollback restores; if it is
    empty, that restores the previous file. ``owner_stopped``: the owner does not overwrite the file, as far as this
    collection can configure that.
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
        """Whether only the text may have to change. After an interrupted update, all steps are repeated."""
        return self.managed and self.owner_stopped and not self.unfinished


def desired_text(
    state: State,
    nameservers: t.Sequence[str],
    search: t.Sequence[str] | None,
    options: t.Sequence[str] | None,
    *,
    fallback: bool,
) -> str:
    """The managed file with these settings. See :meth:`ResolvConf.manage`."""
    content = Content(
        tuple(dict.fromkeys([*nameservers, *(state.upstream if fallback else ())])),
        state.previous.search if search is None else tuple(search),
        tuple(option for option in state.previous.options if option != _TRUST_OPTION)
        if options is None
        else tuple(options),
    )
    was_stub = stub_nameservers(state.text) or any(address in STUBS for address in state.previous.nameservers)
    return render(content, state.upstream if was_stub else ())
