# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rewrite the differences that the steps of a plan list, from what the planner compares to what a user recognizes."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import Change, Desired, ObservedHost
from ...module_utils._core.settings.certificate_names import is_ca_file
from ...module_utils._core.settings.environment import (
    BOOTSTRAP,
    DROPPED_NAMESERVERS,
    FILE_DIGEST,
    HOSTS_ENTRIES,
    SECRETS,
    STANDS_BY,
)
from ...module_utils._core.settings.unit import DIGEST
from .._desired.dropped_nameservers import parse_dropped_nameservers
from .plan import Plan, Step, find_file_changes
from .step_options import StartAfterReconnecting

PEER_URLS = "peer URLs"

_CA_SETTINGS = {
    "ETCD_TRUSTED_CA_FILE": "CAs for clients",
    "ETCD_PEER_TRUSTED_CA_FILE": "CAs for peers",
    "ETCDCTL_CACERT": "CAs for etcdctl",
}
_SETTINGS_FOR_ETCDCTL = ("ETCD_TRUSTED_CA_FILE", "ETCD_ADVERTISE_CLIENT_URLS")
_UNIT_COMMENTS = (
    Change("unit", "present comment", "desired comment"),
    Change("unit", None, "desired comment"),
    Change("unit", "present comment", None),
)


def with_readable_differences(
    plan: Plan, desired: t.Iterable[Desired], observed: t.Mapping[str, ObservedHost], ca_names: t.Mapping[str, str]
) -> Plan:
    """Return the plan for display, in which each step lists all of its differences, and no digests.

    Whatever has drafted a step, this function ensures that the step changes no configuration without saying so.

    :param ca_names: the names of the CAs in each CA file, by path.
    """
    members = {member.host: member for member in desired}
    listed_urls = {member.id: member.peer_urls for member in listed_members(observed.values())}

    def rewrite_step(step: Step, *, is_forecast: bool) -> Step:
        member, host = members[step.host], observed[step.host]
        if host.environment and not host.unused and step.writes_configuration:
            # A new member's step may be drafted for the host as it is after its decommissioning.
            drafted = () if step.starts_new_member and host.files.environment else step.changes
            step = dataclasses.replace(step, changes=drafted, replaces_configuration=True)
        changes = list(step.changes)
        if not is_forecast:  # an earlier step of the upgrade has made these changes
            changes += _list_unlisted_file_changes(step, member, host)
            changes += _list_peer_url_changes(step, member, {**host.data.peer_urls, **listed_urls}, host)
        if any(change.key == "ETCD_NAME" for change in changes):  # a comment in the unit repeats the name
            changes = [change for change in changes if change not in _UNIT_COMMENTS]
        readable = [_make_readable(change, ca_names) for change in changes if not _is_digest(change.key)]
        if changes and not readable:
            readable = [Change("unit", "loaded at start", "changed since then")]
        return dataclasses.replace(step, changes=tuple(dict.fromkeys(readable)))

    def rewrite(part: Plan, *, is_forecast: bool) -> Plan:
        turns = [
            dataclasses.replace(turn, steps=tuple(rewrite_step(step, is_forecast=is_forecast) for step in turn.steps))
            for turn in part.turns
        ]
        return dataclasses.replace(part, turns=tuple(turns))

    later = tuple(rewrite(part, is_forecast=True) for part in plan.later)
    return dataclasses.replace(rewrite(plan, is_forecast=False), later=later)


def _list_unlisted_file_changes(step: Step, desired: Desired, observed: ObservedHost) -> t.Iterator[Change]:
    """Yield what a step changes in the server's existing files, but does not list yet."""
    if not step.writes_configuration or observed.files.environment is None:
        return
    listed = {change.key for change in step.changes}
    # These variables only repeat the server's name, its URLs and its certificates.
    implied = BOOTSTRAP if listed.isdisjoint(_SETTINGS_FOR_ETCDCTL) else (*BOOTSTRAP, "ETCDCTL_")
    for change in find_file_changes(desired, observed):
        if change.key not in listed and not change.key.startswith(implied):
            yield change


def _list_peer_url_changes(
    step: Step, desired: Desired, listed_urls: t.Mapping[str, t.Sequence[str]], observed: ObservedHost
) -> t.Iterator[Change]:
    """Yield the change of the member's peer URLs in the member list, if the step makes that change."""
    before = listed_urls.get(step.member_id or observed.data.member_id, ())
    if (step.move or isinstance(step.options, StartAfterReconnecting)) and set(before) != set(desired.peer_urls):
        yield Change(PEER_URLS, ", ".join(before) or None, ", ".join(desired.peer_urls))


def _is_digest(key: str) -> bool:
    return key == DIGEST or key.startswith(FILE_DIGEST)


def _make_readable(change: Change, ca_names: t.Mapping[str, str]) -> Change:
    """Replace the collection's own variables and hashed file names, and say that a secret changes."""
    if change.key == HOSTS_ENTRIES and change.after:
        return Change("/etc/hosts of the container", "outdated", f"with {change.after}")
    if change.key == DROPPED_NAMESERVERS and change.after:
        dropped = ", ".join(parse_dropped_nameservers(change.after))
        return Change("nameservers of the container", f"with {dropped}", "as on the host")
    if change in _UNIT_COMMENTS:
        return Change("comments in the unit", "outdated", "written again")
    if change.key == STANDS_BY:
        return Change("standby in the data center", change.before, change.after)
    if change.key in SECRETS and change.before and change.after:
        return Change(change.key, "a secret", "another secret")
    if change.key in _CA_SETTINGS and any(is_ca_file(path or "") for path in (change.before, change.after)):
        before, after = (_name_cas(path, ca_names) for path in (change.before, change.after))
        return Change(_CA_SETTINGS[change.key], before, f"{after}, renewed or moved" if after == before else after)
    return change


def _name_cas(path: str | None, ca_names: t.Mapping[str, str]) -> str | None:
    """Return the names of the CAs in a file of the collection, or the path of a file that the user has supplied."""
    return ca_names.get(path, "unknown CAs") if path and is_ca_file(path) else path
