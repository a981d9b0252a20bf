# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the specs of a cluster before any host is changed, and report all errors at once.

This covers the errors of single hosts and the conflicts between hosts. This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import itertools
import posixpath
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.address import addresses_overlap, is_loopback, url_host
from ....module_utils._core.model import ObservedHost, ValidationError
from ....module_utils._core.version import Version
from ..datacenters import check_datacenters, check_fencing
from ..errors import make_validation_error
from ..field_marks import Scope
from ..finding_note import FindingNote
from ..host_addresses import list_peer_names
from ..settings import setting_rules
from ..spec_fields import cluster_values, fields_with, is_discovery_service
from ..unit import LISTENING, host_warnings
from ..users import check_users, user_warnings
from ..variables import (
    Connections,
    MemberSpec,
    member_settings,
    parse_listeners,
    peer_listeners,
    peer_url,
    role_settings,
    str_list,
)
from .agreement import check_equal_values
from .ignored_variables import note_ignored_variables
from .validate_host import as_directory, check_host, effective_data_dir, is_inside


def check_cluster(specs: t.Sequence[MemberSpec]) -> tuple[ValidationError, ...]:
    """Return all errors in the specs of one cluster, including conflicts between its hosts.

    An error that several hosts share is reported once, with the names of those hosts.
    """
    alike: dict[ValidationError, list[str]] = {}
    alone = len({spec.machine for spec in specs}) <= 1
    for spec in specs:
        for error in check_host(spec, alone=alone):
            alike.setdefault(error, []).append(spec.host)
    errors = [
        dataclasses.replace(error, subject=f"{', '.join(hosts)}: {error.subject}") for error, hosts in alike.items()
    ]
    errors += _check_agreement(specs)
    errors += check_users(specs)
    specs, mistaken = _separate_duplicates(specs)
    errors += [error for _clusters, error in mistaken]
    errors += _check_unique(specs, "the name", "etcd_name", [spec.name for spec in specs])
    errors += _check_unique(specs, "the peer URL", "etcd_address, etcd_peer_port", [peer_url(spec) for spec in specs])
    for first, second in itertools.combinations(map(_machine_resources, specs), 2):
        errors += _check_shared_machine(first, second)
    return tuple(dict.fromkeys(errors))


def check_conflicts_between_clusters(specs: t.Sequence[MemberSpec]) -> dict[str, tuple[ValidationError, ...]]:
    """Return the conflicts between different clusters. Conflicts within a cluster are not included.

    The result maps cluster names to errors. Each error is listed under every cluster that it involves.
    """
    errors_by_cluster: dict[str, dict[ValidationError, None]] = {}
    resources_by_machine: dict[str, list[_Resources]] = {}
    shared_records = _find_shared_srv_records(specs)
    specs, mistaken = _separate_duplicates(specs)
    for spec in specs:
        resources_by_machine.setdefault(spec.machine, []).append(_machine_resources(spec))
    for resources in resources_by_machine.values():
        for first, second in itertools.combinations(resources, 2):
            for error in _check_shared_machine(first, second) if first.cluster != second.cluster else ():
                errors_by_cluster.setdefault(first.cluster, {})[error] = None
                errors_by_cluster.setdefault(second.cluster, {})[error] = None
    for clusters, error in (*(pair for pair in mistaken if len(pair[0]) > 1), *shared_records):
        for cluster in clusters:
            errors_by_cluster.setdefault(cluster, {})[error] = None
    return {cluster: tuple(errors) for cluster, errors in errors_by_cluster.items()}


def check_upgrade_steps(steps: t.Sequence[t.Sequence[MemberSpec]]) -> tuple[ValidationError, ...]:
    """Return the errors in all steps of a multi-step upgrade.

    :param steps: the cluster's specs for each version. The last step is the desired state.
    """
    errors = [error for specs in steps for error in check_cluster(specs)]
    versions_by_place: dict[tuple[str, str], dict[str, None]] = {}
    for spec in (spec for specs in steps for spec in specs):
        versions_by_place.setdefault((spec.host, spec.release), {})[spec.version] = None
    for (host, place), versions in versions_by_place.items():
        if len(versions) > 1:
            variable = "etcd_image" if any(spec.runs_in_container for spec in steps[0]) else "etcd_release_path"
            errors.append(
                make_validation_error("one-place", f"{host}: {variable}", place=place, versions=", ".join(versions))
            )
    return tuple(dict.fromkeys(errors))


def check_proxies(
    specs: t.Sequence[MemberSpec], proxies: t.Sequence[str], observed: t.Mapping[str, ObservedHost]
) -> tuple[ValidationError, ...]:
    """Return an error for each reason why a host in ``proxies`` cannot run a proxy.

    :param proxies: the inventory names of the hosts that are to run a proxy.
    """
    errors = []
    for spec in (spec for spec in specs if spec.host in proxies):
        if observed[spec.host].files.unmanaged_proxy:
            errors.append(
                make_validation_error("etcd_service/other-tool", f"{spec.host}: etcd_service", service=spec.service)
            )
        if spec.deployment == "procfile":
            errors.append(make_validation_error("etcd_deployment/proxy", f"{spec.host}: etcd_deployment"))
        if not spec.runs_in_container and spec.install == "package":
            errors.append(make_validation_error("etcd_install/proxy", f"{spec.host}: etcd_install"))
    return tuple(errors)


def warnings(
    specs: t.Sequence[MemberSpec],
    members: int | None,
    *,
    is_new: bool = False,
    is_open: bool = False,
    may_have_auth: bool = False,
) -> t.Iterator[str | FindingNote]:
    """Yield warnings about a valid cluster.

    :param members: the number of voters after the run, if known.
    :param is_new: whether the run creates the cluster, which therefore has no findings yet.
    :param is_open: whether the finding ``open-to-anyone`` already reports the missing TLS.
    :param may_have_auth: whether authentication may be on before the run. It stays on if ``etcd_auth`` is unset.
    """
    if members == 2:
        yield "2 members tolerate no failure: writes stop while either member is down (3 members tolerate 1 failure)"
    elif members and members % 2 == 0:
        tolerated = members - quorum(members)
        failures = "1 failure" if tolerated == 1 else f"{tolerated} failures"
        yield f"{members} members tolerate only {failures}, as {members - 1} members do"
    yield from note_ignored_variables(specs)
    yield from user_warnings(cluster_values(specs).users)
    plain = [spec.host for spec in specs if _serves_without_tls(spec)]
    wants_auth = cluster_values(specs).auth
    if plain and any("https" in spec.connections.clients for spec in specs):
        yield (f"clients may also connect to {', '.join(plain)} without TLS; once all use TLS, set etcd_tls to true")
    elif plain and is_discovery_service(specs):
        if is_new:
            yield FindingNote(
                "open-to-anyone",
                "the discovery service has no TLS: let a firewall admit only the members to the client port of "
                f"{', '.join(plain)}",
            )
    elif plain and (wants_auth or (wants_auth is None and may_have_auth)):
        yield (
            f"there is no TLS: passwords and data travel to {', '.join(plain)} unencrypted (to change that, begin "
            "with etcd_tls: optional)"
        )
    elif plain and not is_open:
        yield (
            f"there is no TLS: anyone who can connect to the client port of {', '.join(plain)} can read and write "
            "all keys (to change that, begin with etcd_tls: optional)"
        )
    for spec in specs:
        version = Version.parse(spec.version)
        defaults = role_settings(dataclasses.replace(spec, connections=Connections()))
        texts = (*setting_rules.warnings(spec.settings, version, defaults), *host_warnings(spec))
        yield from (f"{spec.host}: {text}" for text in texts)


def note_single_dns_host(
    spec: MemberSpec, members: int, observed: t.Iterable[ObservedHost], *, changes_resolvers: bool = False
) -> t.Iterator[str]:
    """Yield a note if several members begin to depend on a single DNS host, or this run changes their nameservers."""
    if spec.bootstrap != "dns" or len(spec.dns_hosts) != 1 or members < 2:
        return
    if changes_resolvers or len(list_peer_names(observed)) < 2:
        yield (
            f"{spec.dns_hosts[0]} is the only DNS host: while it is down, members cannot reconnect after a restart "
            "(to avoid that, add a second DNS host)"
        )


def _check_agreement(specs: t.Sequence[MemberSpec]) -> t.Iterator[ValidationError]:
    """Yield errors for members that do not fit together in their variables, versions, data centers or listeners."""
    yield from check_equal_values(specs, fields_with(Scope.EQUAL))
    yield from _check_versions(specs)
    yield from check_datacenters(specs)
    yield from check_fencing(specs)
    if len({spec.machine for spec in specs}) > 1:
        yield from _check_peer_urls(specs)
    for spec in specs if len(specs) > 1 else ():
        if spec.settings.get("listen-client-http-urls"):
            yield make_validation_error(
                "listen-client-http-urls", f"{spec.host}: etcd_settings: listen-client-http-urls"
            )


def _check_versions(specs: t.Sequence[MemberSpec]) -> t.Iterator[ValidationError]:
    """Yield an error if the desired versions are more than one minor version apart."""
    versions = {spec.host: Version.parse_or_none(spec.version) for spec in specs}
    lines = sorted({(version.major, version.minor) for version in versions.values() if version is not None})
    if lines and lines[-1] > (lines[0][0], lines[0][1] + 1):
        versions_by_host = ", ".join(f"{host}: {version}" for host, version in versions.items())
        yield make_validation_error("etcd_version/apart", versions_by_host=versions_by_host)


def _check_peer_urls(specs: t.Sequence[MemberSpec]) -> t.Iterator[ValidationError]:
    """Yield an error for each member that does not listen on its peer port, or listens there only on loopback.

    Such members each look fine alone, but together they have no quorum.
    """
    for spec in specs:
        listens = peer_listeners(spec)
        is_set = spec.settings.get("listen-peer-urls") is not None
        name = f"{spec.host}: {'etcd_settings: listen-peer-urls' if is_set else 'etcd_listen_address'}"
        if not listens:
            yield make_validation_error("listeners/no-port", name, peer_port=spec.peer_port, url=peer_url(spec))
        elif not is_loopback(spec.address) and all(is_loopback(listener.host) for listener in listens):
            yield make_validation_error("listeners/loopback", name, url=peer_url(spec))


def _find_shared_srv_records(specs: t.Iterable[MemberSpec]) -> t.Iterator[tuple[tuple[str, ...], ValidationError]]:
    """Yield the cluster names and an error for each group of clusters that use the same SRV records.

    etcd would treat all of their hosts as members of one cluster.
    """
    clusters_by_records: dict[tuple[str, str], dict[str, None]] = {}
    for spec in specs:
        if spec.bootstrap == "dns":
            clusters_by_records.setdefault((spec.dns_domain.lower(), spec.dns_service_name), {})[spec.cluster] = None
    for (domain, _name), clusters in clusters_by_records.items():
        if len(clusters) > 1:
            yield (
                tuple(clusters),
                make_validation_error("etcd_dns_domain/shared", clusters=" and ".join(clusters), domain=domain),
            )


def _check_unique(
    specs: t.Sequence[MemberSpec], what: str, variable: str, keys: t.Sequence[str]
) -> t.Iterator[ValidationError]:
    """Yield an error for each value in ``keys`` that several hosts share.

    :param what: a description of the value for the message, such as "the peer URL".
    :param variable: the variables that the error is about.
    :param keys: one value for each spec, in the same order.
    """
    specs_by_value: dict[str, list[MemberSpec]] = {}
    for spec, key in zip(specs, keys):
        specs_by_value.setdefault(key, []).append(spec)
    for value, alike in specs_by_value.items():
        if len(alike) == 1:
            continue
        others = "" if variable == "etcd_name" else _other_addresses(alike)
        code, subject = ("shared-address", "etcd_address") if others else ("shared", variable)
        yield make_validation_error(
            code, subject, hosts=", ".join(a.host for a in alike), what=what, value=value, others=others
        )


def _other_addresses(specs: t.Sequence[MemberSpec]) -> str:
    """Describe the other addresses of machines that share one address, for use in a remedy.

    Return an empty string if two of the hosts are the same machine, or if a host has no other address.
    """
    addresses = {spec.host: [one for one in spec.machine.split()[1:] if one != spec.address] for spec in specs}
    if len({spec.machine for spec in specs}) < len(specs) or not all(addresses.values()):
        return ""
    return "; ".join(f"{host} has {', '.join(others)}" for host, others in addresses.items())


def _separate_duplicates(
    specs: t.Sequence[MemberSpec],
) -> tuple[list[MemberSpec], list[tuple[set[str], ValidationError]]]:
    """Return the specs that do not duplicate an earlier spec's machine, ports, service and directories, and errors.

    Duplicates are the same machine by mistake. The second value has a pair for each group of duplicates: the names of
    the group's clusters, and an error.
    """
    alike: dict[_Resources, list[MemberSpec]] = {}
    for spec in specs:
        resources = _machine_resources(spec)
        # Ignore the listen addresses: duplicates may listen on different addresses of the machine.
        alike.setdefault(resources._replace(host="", cluster="", listens=frozenset()), []).append(spec)
    errors = []
    for group in alike.values():
        if len(group) > 1:
            hosts, places = ", ".join(spec.host for spec in group), {spec.reached_at for spec in group}
            problem = f"{hosts} are the same machine, {group[0].machine.partition(' ')[0]}, at different addresses."
            remedy = (
                "Run without -c local (--connection=local) and ansible_connection: local, or correct the addresses."
            )
            if len(places) == 1:
                problem = f"{hosts} have the same address, {places.pop()}, and so are the same machine."
                remedy = (
                    "Correct the address. To run several members on one machine, set etcd_service, etcd_client_port "
                    "and etcd_peer_port for each."
                )
            errors.append(({spec.cluster for spec in group}, ValidationError("ansible_host", problem, remedy)))
    return [group[0] for group in alike.values()], errors


class _Resources(t.NamedTuple):
    """The ports, service and directories that a server needs exclusively on its machine. Paths end with a slash."""

    host: str
    cluster: str
    machine: str
    listens: frozenset[tuple[str, int]]
    ports: frozenset[int]
    service: tuple[str, str, str]
    config_dir: str
    data_dirs: tuple[str, ...]


def _machine_resources(spec: MemberSpec) -> _Resources:
    """Collect the listeners, service and directories that a spec's server occupies on its machine."""
    listens = frozenset(
        (listener.host, listener.port) for name in LISTENING for listener in parse_listeners(spec, name)
    )
    return _Resources(
        spec.host,
        spec.cluster,
        spec.machine,
        listens,
        frozenset(port for _host, port in listens),
        _service_key(spec),
        as_directory(spec.config_dir),
        tuple(map(as_directory, _data_directories(spec))),
    )


def _check_shared_machine(first: _Resources, second: _Resources) -> t.Iterator[ValidationError]:
    """Yield errors if two servers are on the same machine and conflict in their ports, service names or directories."""
    if first.machine != second.machine:
        return
    pair = f"{first.host} and {second.host} are on the same machine"
    listens = itertools.product(first.listens, second.listens)
    ports = sorted({port for (host, port), (other, same) in listens if port == same and addresses_overlap(host, other)})
    if ports:
        yield make_validation_error(
            "shared-ports", "etcd_client_port, etcd_peer_port", pair=pair, ports=", ".join(map(str, ports))
        )
    if first.service == second.service:
        yield make_validation_error("etcd_service/shared", pair=pair, service=first.service[1])
    for variable, kind, first_value, second_value in (
        ("etcd_config_dir", "directory", (first.config_dir,), (second.config_dir,)),
        ("etcd_data_dir", "data directory", first.data_dirs, second.data_dirs),
    ):
        for path in first_value:
            for other in second_value:
                if path.startswith(other) or other.startswith(path):
                    yield make_validation_error(
                        "shared-directory", variable, pair=pair, kind=kind, path=path[:-1], other=other[:-1]
                    )


def _service_key(spec: MemberSpec) -> tuple[str, str, str]:
    """Return a key that is equal for two services on one machine if their names conflict.

    Unit names must be unique on the machine, and Procfile entries only within the parent of the configuration
    directory.
    """
    own = posixpath.dirname(spec.config_dir) if spec.deployment == "procfile" else ""
    return "procfile" if own else "unit", spec.service, own


def _data_directories(spec: MemberSpec) -> list[str]:
    """Return the data directory, and the WAL directory if it is outside the data directory."""
    directories = [effective_data_dir(spec)]
    if spec.settings.get("wal-dir") and not is_inside(str(spec.settings["wal-dir"]), directories[0]):
        directories.append(str(spec.settings["wal-dir"]))
    return directories


def _serves_without_tls(spec: MemberSpec) -> bool:
    """Return whether the server listens for clients with plain HTTP on an address other than loopback."""
    urls = str_list(member_settings(spec).get("listen-client-urls"))
    return any(url.startswith("http://") and not is_loopback(url_host(url)) for url in urls)
