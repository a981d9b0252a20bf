# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a member can start from kept data: the data is no clone, and it fits the desired version and TLS."""

from __future__ import annotations

import typing as t

from ....module_utils._core.address import split_http_url
from ....module_utils._core.errors import Problem
from ....module_utils._core.formats.certificate import names_as_issuer
from ....module_utils._core.formats.pem import first_certificate, list_certificates
from ....module_utils._core.model import Desired, ObservedHost
from ....module_utils._core.settings.server_settings import PEER_SIDE, ServerSettings, url_schemes
from ....module_utils._core.unconfigured_data import ServerAtStoredUrl
from ....module_utils._core.version import Version
from ..hosts.kept_data import list_configured_hosts
from ..plan import has_kept_data
from ..refusals import make_refusal
from ..upgrades.version_checks import find_cluster_version
from ..upgrades.versions import UNDECIDED_CLUSTER_VERSION
from ..view import ClusterView


def check_kept_data(view: ClusterView, desired: Desired) -> t.Iterator[Problem]:
    """Yield the refusals for the first start of kept data on a host."""
    yield from check_clone(view, desired)
    if has_kept_data(view.observed[desired.host]):
        yield from _check_version(view, desired)
        yield from _check_peer_scheme(view, desired)


def check_clone(view: ClusterView, desired: Desired) -> t.Iterator[Problem]:
    """Refuse kept data whose original still runs, or whose cluster may serve on machines that the inventory lacks."""
    if not has_kept_data(view.observed[desired.host]):
        return
    data = view.observed[desired.host].data
    servers = _list_unobserved_servers(view, desired)
    own_urls = [server.url for server in servers if server.member_id == data.member_id]
    own_urls += _list_reached_urls(view, desired)
    if _exchanges_heartbeats(view, data.member_id):
        own_urls += (url for member in view.known_members if member.id == data.member_id for url in member.peer_urls)
    if own_urls:
        yield make_refusal("data-copied/answers", desired.host, member_id=data.member_id, url=own_urls[0])
        return
    absent_names = {missing.name for missing in view.absent}
    outside_urls = [server.url for server in servers if server.member_name not in absent_names]
    if outside_urls and view.members is None:
        yield make_refusal(
            "data-copied/cluster-answers", desired.host, cluster_id=data.cluster_id, urls=", ".join(outside_urls)
        )


def _list_unobserved_servers(view: ClusterView, desired: Desired) -> list[ServerAtStoredUrl]:
    """Return the servers at the data's peer URLs that may belong to its cluster, and are on no observed host.

    A URL that the cluster now lists for another member says nothing about the member that had the URL before.
    """
    observed = view.observed[desired.host]
    unconfigured = observed.internal.unconfigured_data
    listed_ids = {url: member.id for member in view.known_members for url in member.peer_urls}
    return [
        server
        for server in (unconfigured.servers if unconfigured is not None else ())
        if listed_ids.get(server.url, server.member_id) == server.member_id
        and _may_be_in_cluster(view, desired, server)
        and not any(_serves_at(host, server.url, server.ip_addresses) for host in view.observed.values())
    ]


def _may_be_in_cluster(view: ClusterView, desired: Desired, server: ServerAtStoredUrl) -> bool:
    """Return whether a server has the data's cluster ID, or else whether nothing shows that it is in another cluster.

    A new machine has no certificate with which to ask a peer port, so the issuer of the server's certificate decides.
    """
    observed = view.observed[desired.host]
    if server.cluster_id:
        return server.cluster_id == observed.data.cluster_id
    if "https" not in url_schemes([server.url, *desired.peer_urls]):
        return False
    own_cas = observed.find_certificate_text(ServerSettings(desired.environment).value(PEER_SIDE.trusted_ca))
    cas = list_certificates(f"{view.options.peer_cas}\n{own_cas}".encode())
    certificate = first_certificate(server.certificate.encode())
    return not (cas and certificate) or any(names_as_issuer(certificate, ca) for ca in cas)


def _serves_at(observed: ObservedHost, url: str, ip_addresses: t.Iterable[str] = ()) -> bool:
    """Return whether a host's running server is the server at a peer URL, which resolves to ``ip_addresses``."""
    if observed.process is None:
        return False
    own_urls = ServerSettings(observed.running).peer_urls
    has_address = not set(ip_addresses).isdisjoint(observed.system.addresses)
    return url in own_urls or (has_address and _read_port(url) in map(_read_port, own_urls))


def _read_port(url: str) -> int | None:
    parts = split_http_url(url)
    return parts.port if parts is not None else None


def _list_reached_urls(view: ClusterView, desired: Desired) -> list[str]:
    """Return the URLs at which running members reach the member, although no observed host serves there."""
    data = view.observed[desired.host].data
    members = [host for host in view.observed.values() if host.data.cluster_id == data.cluster_id]
    urls = [link.url for host in members for link in host.links if link.member_id == data.member_id and not link.fault]
    return [
        url
        for url in dict.fromkeys(urls)
        if not any(_serves_at(host, url) for host in view.observed.values())
        and not _is_other_server(view, desired, url)
    ]


def _exchanges_heartbeats(view: ClusterView, member_id: str) -> bool:
    """Return whether a member leads, or answers the leader. Open connections may outlast a new firewall rule."""
    for local in (host.local for host in view.observed.values()):
        if local is not None and local.healthy and local.members and local.status is not None:
            has_asked_peers = local.status.leader_id == local.status.member_id and not local.silent_peers_unknown
            if has_asked_peers:
                return member_id not in local.silent_peers
    return member_id == view.leader_id()


def _is_other_server(view: ClusterView, desired: Desired, url: str) -> bool:
    """Return whether the server that accepts connections at the member's listed URL is known not to be the member.

    The leader's silence does not outweigh a TLS handshake, because a partition may separate it from the original. At
    the host's own URL, a load balancer may accept the connections.
    """
    observed = view.observed[desired.host]
    unconfigured = observed.internal.unconfigured_data
    servers = [server for server in (unconfigured.servers if unconfigured is not None else ()) if server.url == url]
    if any(not _may_be_in_cluster(view, desired, server) for server in servers):
        return True
    is_verified = url_schemes([url]) == {"https"} and url not in desired.peer_urls
    return observed.data.member_id in view.silent_member_ids() and not is_verified


def _check_version(view: ClusterView, desired: Desired) -> t.Iterator[Problem]:
    """Refuse another minor version than the cluster's, because the checks of an upgrade need the previous release."""
    versions = _list_present_versions(view)
    if versions and Version.parse(desired.version)[:2] not in {version[:2] for version in versions}:
        yield make_refusal("kept-data-differs/version", desired.host, version=desired.version, line=max(versions).line)


def _list_present_versions(view: ClusterView) -> list[Version]:
    """Return the cluster version, or without a quorum the newest stored cluster version and the installed versions."""
    agreed = find_cluster_version(view)
    if agreed is not None:
        return [agreed]
    kept = [host.internal.unconfigured_data for host in view.observed.values() if has_kept_data(host)]
    stored = filter(None, (Version.parse_or_none(data.cluster_version) for data in kept if data is not None))
    newest = max((version for version in stored if version[:2] > UNDECIDED_CLUSTER_VERSION), default=None)
    return list(filter(None, [newest, *(host.version for host in list_configured_hosts(view))]))


def _check_peer_scheme(view: ClusterView, desired: Desired) -> t.Iterator[Problem]:
    """Refuse to turn TLS for peers on or off if no host is configured, because that change needs running members."""
    data = view.observed[desired.host].data
    stored_urls = data.peer_urls.get(data.member_id, ())
    is_changed = bool(stored_urls) and set(url_schemes(stored_urls)).isdisjoint(url_schemes(desired.peer_urls))
    if is_changed and view.members is None and not list_configured_hosts(view):
        yield make_refusal("kept-data-differs/tls", desired.host, stored=stored_urls[0], desired=desired.peer_urls[0])
