# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a play knows about its hosts. For the action plugins of this collection; runs on the controller."""

from __future__ import annotations

import hashlib
import json
import os
import re
import typing as t

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ..module_utils._cluster.quorum import listed_members
from ..module_utils._files import read_text
from ..module_utils._model import ObservedHost, ObservedSystem, decode
from ._compat import raw_variables
from ._desired.errors import fatal

OBSERVED = "__etcd_observed"  # the role's registered result: the observation, with the host's spec

# Signs of this collection's variables in a file. A vault may contain some.
_VARIABLES = re.compile(r"\b(etcd|dnsmasq)_\w|\A\$ANSIBLE_VAULT")


class KnownHost(t.NamedTuple):
    """What a play needs to know of every host. ``machine`` is equal for hosts on the same machine, empty if unknown."""

    host: str
    cluster: str
    name: str
    machine: str = ""


class PlayHost(t.NamedTuple):
    """One host as this play knows it.

    ``spec`` and ``shown`` (the result of ``server_info``) are either both set, or ``absent`` has the reason, to be
    read after the host's name. ``failed``: the host was reached, but failed in an earlier task. ``version`` is that of
    its member, and ``address`` its default address. ``follows``: its variables depend on the version of its cluster.
    ``client_missing``: to be observed, it needs another client library.
    """

    known: KnownHost
    spec: t.Mapping[str, t.Any] | None = None
    shown: t.Mapping[str, t.Any] | None = None
    absent: str = ""
    failed: bool = False
    version: str = ""
    address: str = ""
    follows: bool = False
    client_missing: bool = False

    @property
    def observed(self) -> ObservedHost | None:
        """The decoded observation. Decoding is slow for many hosts and is not cached."""
        return None if self.shown is None else decode(ObservedHost, self.shown)


def known_hosts(
    hosts: t.Iterable[str],
    variables: t.Mapping[str, t.Any],
    variables_of: t.Callable[[str], t.Mapping[str, t.Any]] | None = None,
) -> tuple[KnownHost, ...]:
    """The hosts in the given order. ``variables`` are the task's. ``variables_of`` a host that was not observed are
    ``hostvars`` by default.

    Without hosts on which the role does not run because of a condition, unless etcd lists their members.

    Reading the variables of a host takes about a millisecond, so this is done once for a play, not by each host.

    :raises InvalidInput: a host is not in the inventory, or its cluster is unknown.
    """
    hosts, hostvars = tuple(dict.fromkeys(hosts)), variables["hostvars"]
    unknown = [host for host in hosts if host not in hostvars]
    if unknown:
        raise fatal("etcd_hosts/unknown", hosts=", ".join(unknown))
    variables_of = variables_of or hostvars.__getitem__
    raw = {host: raw_variables(hostvars, host) for host in hosts}
    running = set(map(str, variables.get("ansible_play_hosts", ())))
    batch = running.intersection(map(str, variables.get("ansible_play_batch", running)))
    left_out = {host for host in running.intersection(hosts) if _is_left_out(raw[host], in_batch=host in batch)}
    left_out |= {host for host in hosts if host not in batch and getattr(variables_of(host), "left_out", False)}
    shown = [(host_variables.get(OBSERVED) or {}).get("server") for host_variables in raw.values() if left_out]
    # Host by host: members of several clusters may have the same ID.
    listed = {member.name for server in shown if server for member in listed_members([decode(ObservedHost, server)])}
    return tuple(
        _known_host(host, raw[host].get(OBSERVED) or {}, variables_of)
        for host in hosts
        if host not in left_out or member_name(host, variables_of(host)) in listed
    )


def _is_left_out(raw: t.Mapping[str, t.Any], *, in_batch: bool) -> bool:
    """Whether the role does not run on a host though nothing has failed there. Tasks of an imported role are skipped,
    and an included one has none.
    """
    observed = raw.get(OBSERVED)
    return bool(observed.get("skipped")) if observed else in_batch and not raw.get("ansible_failed_result")


def _known_host(
    host: str, observed: t.Mapping[str, t.Any], variables_of: t.Callable[[str], t.Mapping[str, t.Any]]
) -> KnownHost:
    """A host that was not observed has its inventory variables, which may need facts that are missing."""
    spec = observed.get("spec")
    if spec:
        return KnownHost(host, str(spec["cluster"]), str(spec["name"]), _machine(observed["server"]))
    host_variables = variables_of(host)
    try:
        cluster = str(host_variables.get("etcd_cluster_name", "etcd"))
    except AnsibleError as error:
        raise fatal("etcd_cluster_name/unknown", host=host, error=error) from error
    return KnownHost(host, cluster, member_name(host, host_variables))


def _machine(shown: t.Mapping[str, t.Any]) -> str:
    """Machines from the same image may share a hostname and an internal address, so all addresses count."""
    system = decode(ObservedSystem, shown["system"])
    return " ".join((system.hostname, *sorted(system.addresses)))


def play_hosts(all_hosts: t.Iterable[KnownHost], variables: t.Mapping[str, t.Any]) -> tuple[PlayHost, ...]:
    """The hosts with what was observed of them. ``variables`` are the task's.

    A role's defaults are not visible for other hosts: hosts that were not observed count with their inventory
    variables.
    """
    active = set(map(str, variables["ansible_play_hosts"]))
    everyone = set(map(str, variables["ansible_play_hosts_all"]))
    acting = active.intersection(map(str, variables.get("ansible_play_batch", active)))

    def play_host(known: KnownHost) -> PlayHost:
        observed = raw_variables(variables["hostvars"], known.host).get(OBSERVED) or {}
        # Observations of earlier batches are out of date.
        if known.host in acting and observed.get("spec"):
            return PlayHost(
                known,
                spec=observed["spec"],
                shown=observed["server"],
                version=observed.get("version", ""),
                address=observed.get("address", ""),
                follows=bool(observed.get("follows")),
                client_missing=bool(observed.get("client_missing")),
            )
        if known.host not in everyone or known.host in acting:
            return PlayHost(known, absent="was excluded from this run")
        if known.host in active:
            return PlayHost(known, absent="is in another batch of this run")
        if observed.get("unreachable"):
            return PlayHost(known, absent="is unreachable")
        return PlayHost(known, absent="failed in an earlier task", failed=True)

    return tuple(map(play_host, all_hosts))


def rescued_failure(host_variables: t.Mapping[str, t.Any]) -> str:
    """A digest of the host's last failure that led to the ``rescue`` of a block; empty if there was none.

    ``ansible_play_hosts`` contains such a host as if it had not failed.
    """
    result = host_variables.get("ansible_failed_result")
    return hashlib.sha256(json.dumps(result, default=str).encode()).hexdigest() if result else ""


def unread_variables(
    hosts: t.Collection[str], variables: t.Mapping[str, t.Any], started: t.Any, loader: DataLoader
) -> t.Iterator[str]:
    """Files in ``group_vars`` and ``host_vars`` that look as if they applied to ``hosts``, but that Ansible does not
    read.

    Ansible reads them next to the inventory and next to the playbook with the play, not next to one that imports it.
    Files for groups and hosts that other plays may use only count if they have variables of this collection.

    :param started: the playbooks on the command line.
    """
    sources = [source for source in variables.get("ansible_inventory_sources") or () if os.path.exists(source)]
    read = [variables["playbook_dir"], *(path if os.path.isdir(path) else os.path.dirname(path) for path in sources)]
    playbooks = started if isinstance(started, (list, tuple)) else ()
    # A playbook of a collection has no path, so it counts as one in the working directory.
    places = {os.path.realpath(os.path.dirname(os.path.abspath(playbook))) for playbook in playbooks}
    groups = [name for name, members in variables["groups"].items() if set(members) & set(hosts)]
    for directory_beside in sorted(places - {os.path.realpath(directory) for directory in read}):
        for folder, names in (("group_vars", groups), ("host_vars", hosts)):
            for name in names:
                files = loader.find_vars_files(os.path.join(directory_beside, folder), name)
                if any(name.startswith("etcd") or _VARIABLES.search(read_text(file)) for file in files):
                    entry = os.path.relpath(files[0], os.path.join(directory_beside, folder)).partition(os.sep)[0]
                    yield os.path.join(directory_beside, folder, entry)


def member_name(host: str, host_variables: t.Any) -> str:
    """The ``etcd_name`` of a host that was not observed, from its inventory variables."""
    try:
        return str(host_variables.get("etcd_name", host))
    except AnsibleError:
        return host
