# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe what the modules for DNS have changed on a host, in the user's terms. This module does no I/O."""

from __future__ import annotations

import typing as t

from .names.served_names import ServedName, parse_served_names
from .resolver.resolv_conf_text import PATH, parse

RECORDS, SERVICE, RESOLVER = "records", "service", "resolver"
SAME_NAMESERVERS = "changes, with the same nameservers"


class ContentChange(t.NamedTuple):
    """The content of a file before and after the module ran.

    :ivar changed: marks a change even if the content is the same, for example if a service was only restarted.
    :ivar kind: ``RECORDS`` for dnsmasq's configuration and the hosts file, ``SERVICE`` for a unit, or ``RESOLVER``.
    :ivar actions: for a unit, what has happened to its service.
    """

    path: str
    before: str
    after: str
    changed: bool = False
    kind: str = RECORDS
    actions: tuple[str, ...] = ()


def describe_changes(
    changes: t.Sequence[ContentChange], hosts_file: str = "", shared_services: t.Sequence[str] = ()
) -> list[dict[str, str]]:
    """Return the ``code``, ``subject`` and ``description`` of each change.

    :param changes: all files that the module manages, whether they have changed or not.
    :param shared_services: the existing dnsmasq services that have the records, and restart to read them.
    """
    changed = [change for change in changes if change.changed or change.before != change.after]
    described = []
    if any(change.kind == RECORDS and change.before != change.after for change in changed):
        records = [change for change in changes if change.kind == RECORDS]
        described += [("dns-records", "records", text) for text in _describe_records(records, hosts_file)]
    if any(change.kind == RECORDS and change.path != hosts_file for change in changed):
        described += [("dns-restart", service, "restarts") for service in shared_services]
    described += [entry for change in changed if change.kind == SERVICE for entry in _describe_service(change)]
    described += [
        ("dns-resolver", change.path, _describe_resolver(change)) for change in changed if change.kind == RESOLVER
    ]
    return [dict(zip(("code", "subject", "description"), entry)) for entry in described]


def _describe_records(files: t.Sequence[ContentChange], hosts_file: str) -> list[str]:
    """Return a phrase for each name whose records differ, or else the files whose other settings differ."""
    configs = [file for file in files if file.path != hosts_file]
    hosts = [file for file in files if file.path == hosts_file]
    before = parse_served_names("\n".join(file.before for file in configs), "\n".join(file.before for file in hosts))
    after = parse_served_names("\n".join(file.after for file in configs), "\n".join(file.after for file in hosts))
    phrases = []
    for name in sorted({*before, *after}):
        old, new = _list_records(before.get(name)), _list_records(after.get(name))
        if not old:
            phrases += [f"adds {name} ({', '.join(new)})"] if new else []
        elif not new:
            phrases.append(f"removes {name} ({', '.join(old)})")
        elif set(old) != set(new):
            phrases.append(f"{name} {_describe_difference(old, new)}")
    return phrases or [
        f"other records or settings change in {file.path}" for file in files if file.before != file.after
    ]


def _describe_difference(old: t.Sequence[str], new: t.Sequence[str]) -> str:
    """Describe the records that a name gets and loses, without the records that stay."""
    added = ", ".join(record for record in new if record not in old)
    removed = ", ".join(record for record in old if record not in new)
    if added and removed:
        return f"now has {added} (was {removed})"
    return f"gets {added}" if added else f"loses {removed}"


def _list_records(served: ServedName | None) -> list[str]:
    if served is None:
        return []
    targets = [f"SRV {target.service.partition('.')[0]} {target.port}" for target in served.targets if target.is_served]
    return [*served.addresses, *targets]


def _describe_service(change: ContentChange) -> t.Iterator[tuple[str, str, str]]:
    if "remove" in change.actions:
        yield "dns-remove", change.path, "is stopped and removed"
    elif not change.before:
        yield "dns-start", change.path, "starts as a new service"
    else:
        if "restart" in change.actions:
            yield "dns-restart", change.path, "restarts"
        if "enable" in change.actions:
            yield "dns-enable", change.path, "starts at boot again"


def _describe_resolver(change: ContentChange) -> str:
    if change.path != PATH:
        return "is written" if change.after else "is removed"
    before, after = (", ".join(parse(text).nameservers) or "no nameserver" for text in (change.before, change.after))
    phrases = [SAME_NAMESERVERS if before == after else f"nameservers: {before} → {after}"]
    old_options, new_options = parse(change.before).options, parse(change.after).options
    for verb, options, others in (("drops", old_options, new_options), ("adds", new_options, old_options)):
        changed = [option for option in options if option not in others]
        if changed:
            phrases.append(f"{verb} `options {' '.join(changed)}`")
    return "; ".join(phrases)
