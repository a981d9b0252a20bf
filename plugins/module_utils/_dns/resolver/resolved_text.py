# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse the configuration of systemd-resolved, and render the collection's drop-in file. This module does no I/O."""

from __future__ import annotations

import dataclasses
import re
import typing as t

_HEADER = "# Managed by Ansible (quorum.etcd)."
# systemd-resolved no longer reports the global nameservers that the drop-in file replaces, so a comment records them.
_UPSTREAM = "# Previous nameservers:"


@dataclasses.dataclass(frozen=True)
class GlobalSettings:
    """The settings ``DNS`` and ``Domains``, which do not belong to a network interface."""

    nameservers: tuple[str, ...] = ()
    domains: tuple[str, ...] = ()

    @property
    def split_zones(self) -> tuple[str, ...]:
        """The zones that are explicitly routed to the global nameservers."""
        return routed_zones(self.domains) if self.nameservers else ()


def parse_settings(texts: t.Iterable[str]) -> GlobalSettings:
    """Merge configuration files in the given order. As in systemd, an empty assignment clears the list."""
    values: dict[str, list[str]] = {"DNS": [], "Domains": []}
    for name, value in re.findall(r"(?m)^[ \t]*(DNS|Domains)[ \t]*=(.*)$", "\n".join(texts)):
        values[name] = [*values[name], *value.split()] if value.strip() else []
    return GlobalSettings(tuple(values["DNS"]), tuple(values["Domains"]))


def routed_zones(words: t.Iterable[str]) -> tuple[str, ...]:
    """Return the zones among the words that are written as ``~ZONE``, except for the root zone."""
    return tuple(dict.fromkeys(word[1:] for word in words if word.startswith("~") and word != "~."))


def render_drop_in(nameservers: t.Sequence[str], domains: t.Iterable[str], upstream: t.Sequence[str]) -> str:
    """Render the drop-in file that routes the domains to the nameservers.

    The nameservers replace any other global nameservers. systemd-resolved keeps using whichever nameserver of a list
    has last answered, so a nameserver without the records must not be in the same list.
    """
    names = {domain.lower().rstrip(".") for domain in domains}
    routes = sorted(f"~{name}" for name in names if not any(name.endswith(f".{parent}") for parent in names))
    lines = [_HEADER, " ".join([_UPSTREAM, *upstream]), "[Resolve]", "DNS=", f"DNS={' '.join(nameservers)}"]
    if routes:
        lines.append(f"Domains={' '.join(routes)}")
    return "\n".join(lines) + "\n"


def recorded_upstream(drop_in: str) -> tuple[str, ...] | None:
    """Return the nameservers that the host used before the drop-in file, or ``None`` if the text has no record."""
    match = re.search(rf"(?m)^{_UPSTREAM}(.*)$", drop_in)
    return tuple(match.group(1).split()) if match else None
