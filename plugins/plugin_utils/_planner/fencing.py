# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the members of a lost data center fenced, and report what prevents fencing.

A run cannot change a lost member. The member only detects a failover if a server at an address that it knows has a
certificate that it trusts. A run therefore keeps such an address and certificate until the lost member has rejoined, or
the user has named it in ``etcd_remove_members``.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.fencing import FAILING, MISSING, OUTDATED, override_path
from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.identity import peer_addresses
from ...module_utils._core.lineage import distance, is_related
from ...module_utils._core.model import Change, Desired, FenceRecord, Member, ObservedHost
from ...module_utils._core.text import printable, variable_option

_PEER_TLS_PREFIX = "ETCD_PEER_"


def merge_records(
    observed: t.Iterable[ObservedHost], cluster_id: str, forgotten: t.Collection[str] = ()
) -> FenceRecord:
    """Return the union of the fence records on the hosts whose data has this cluster ID.

    The union has the records' members, without the names in ``forgotten``, and their previous cluster IDs. Both are
    sorted.
    """
    records = [host.fence.record for host in observed if host.fence and host.data.cluster_id == cluster_id]
    members = {name: url for record in records for name, url in record.members.items() if name not in forgotten}
    former_ids = {former_id for record in records for former_id in record.former_ids}
    return FenceRecord(dict(sorted(members.items())), tuple(sorted(former_ids)))


def find_lost(record: FenceRecord, present: t.Iterable[Member | Desired]) -> list[str]:
    """Return the names of the members in the fence record that match no current member by name or by address."""
    present = list(present)
    names = {member.name for member in present}
    addresses = set(peer_addresses(url for member in present for url in member.peer_urls))
    return [
        printable(name)
        for name, url in record.members.items()
        if name not in names and addresses.isdisjoint(peer_addresses([url]))
    ]


def find_lost_members(
    observed: t.Collection[ObservedHost], joining: t.Iterable[Desired] = (), forgotten: t.Collection[str] = ()
) -> list[str]:
    """Return the sorted names of the members that were lost in a failover or a restore, and have not rejoined.

    These are the members in the hosts' fence records that match no listed or joining member by name or by peer address.
    If any server has a quorum, only the records of clusters with a quorum count. The result is empty if no member is
    listed or joining.

    :param joining: desired members that count as having rejoined.
    :param forgotten: the names of members to leave out.
    """
    serving = [host for host in observed if host.local is not None and host.local.members is not None]
    present: list[Member | Desired] = [*listed_members(observed), *joining]
    cluster_ids = {host.data.cluster_id for host in serving or observed}
    records = [merge_records(observed, cluster_id, forgotten) for cluster_id in cluster_ids if present]
    return sorted({name for record in records for name in find_lost(record, present)})


def find_witnesses(record: FenceRecord, members: t.Iterable[Member | Desired]) -> list[str]:
    """Return the names of the members whose peer addresses are in the fence record, so lost members can reach them."""
    known = set(peer_addresses(record.members.values()))
    return [member.name for member in members if not known.isdisjoint(peer_addresses(member.peer_urls))]


def forget_option(lost: t.Sequence[str]) -> str:
    """Return the ``-e etcd_remove_members=...`` option that declares that the named members will never start again."""
    return variable_option("etcd_remove_members", lost)


def describe_lost(lost: t.Sequence[str]) -> str:
    """Return the warning about lost members: what their fencing depends on, and how to resolve the situation.

    :param lost: the names of the lost members.
    """
    return (
        f"{', '.join(lost)} did not rejoin after a failover or restore. Fencing stops such a member only while it "
        "knows the address of a current member, and both accept each other's certificates. Run quorum.etcd.site "
        f"when the hosts are back, or erase their data and run it with {forget_option(lost)}"
    )


def changes_peer_tls(desired: Desired, observed: ObservedHost) -> bool:
    """Return whether a running member's ``ETCD_PEER_*`` settings change, or its peer CA file has been replaced."""
    if observed.process is None:
        return False
    running = observed.process.environment
    names = {name for name in (*running, *desired.environment) if name.startswith(_PEER_TLS_PREFIX)}
    is_replaced = running.get("ETCD_PEER_TRUSTED_CA_FILE") in observed.process.outdated
    return is_replaced or any(running.get(name) != desired.environment.get(name) for name in names)


def describe_problems(observed: t.Mapping[str, ObservedHost], *, repairs: bool = False) -> t.Iterator[str]:
    """Yield messages that say why members are fenced or why fencing does not work. Each message lists its hosts.

    :param repairs: whether the run installs missing or outdated fence services, so that they need no message.
    """
    hosts_by_text: dict[str, list[str]] = {}
    for host, observation in observed.items():
        for text in _describe_host(observation, repairs=repairs):
            hosts_by_text.setdefault(text, []).append(host)
    return (printable(f"{', '.join(hosts)}: {text}") for text, hosts in hosts_by_text.items())


def _describe_host(observed: ObservedHost, *, repairs: bool) -> t.Iterator[str]:
    """Yield the fencing problems of one host, each with its remedy. A host without fencing has none.

    If the member is fenced, one message says why. Otherwise, a message is yielded for each reason why fencing is
    incomplete. In both cases, a further message follows if the fence service fails, is missing or is outdated.

    :param repairs: whether to leave out a missing or outdated fence service, because the run installs the service.
    """
    fence, service = observed.fence, observed.service.name
    if fence is None:
        return
    if fence.stop:
        yield f"fenced, because {fence.stop}. A run of quorum.etcd.site for both data centers makes it a standby"
    elif fence.doubt:
        yield (
            f"fenced, because {fence.doubt}. Run quorum.etcd.site for both data centers. If you are sure that no "
            f"failover has happened, run `touch {override_path(service)}` on the host first"
        )
    else:
        for problem in fence.problems:
            yield (
                f"fencing is incomplete, because {problem}. Repair that member's host, or stop it permanently and name "
                "the member in etcd_remove_members"
            )
    if fence.watcher == FAILING:
        yield f"fencing does not work, because {service}-fence.service fails. See `journalctl --unit={service}-fence`"
    elif fence.watcher in (MISSING, OUTDATED) and not repairs:
        yield f"fencing does not work, because {service}-fence.service is {fence.watcher}. Run quorum.etcd.site"


def fencing_drift(desired: Desired, observed: ObservedHost) -> t.Iterator[Change]:
    """Yield the changes that a member's fence record and fence service need. These changes need no restart.

    The record changes if it differs from the desired record and the host has data. The service changes if it is missing
    or outdated. Nothing is yielded if no fencing was observed or no record is desired.
    """
    fence, record = observed.fence, desired.fence_record
    if fence is None or record is None:
        return
    if fence.record != record and observed.data.initialised:
        before, after = (printable(", ".join(each.members)) or None for each in (fence.record, record))
        yield Change("previous members for fencing", before, after)
    if fence.watcher in (MISSING, OUTDATED):
        yield Change(f"{desired.service}-fence.service", fence.watcher, "running")


def find_latest_id(observed: t.Collection[ObservedHost], restored_ids: t.Sequence[str]) -> str:
    """Return the latest known ID of a cluster, from which a restore derives the next cluster ID.

    The IDs that restores give to a cluster form a sequence, by which members that miss a restore recognize the restored
    cluster. The starting point is the greatest ID in the first of these groups that is not empty:

    1. The hosts whose data has one of the ``restored_ids`` as a current or previous ID. The data of an unrelated
       cluster is thus ignored, even if its ID is greater.
    2. All hosts with data.
    3. The ``restored_ids``, or else the ID 0.

    The result is the ID that is furthest along the same sequence, among the IDs in the hosts' data, the IDs that their
    fence checks have seen, and the ``restored_ids``.

    :param restored_ids: the IDs that the cluster in the snapshot is known to have had.
    """
    with_data = [host for host in observed if host.data.cluster_id]
    own = [host for host in with_data if not set(host.data.ids).isdisjoint(restored_ids)] or with_data
    candidates = [host.data.cluster_id for host in own] or list(restored_ids) or ["0"]
    anchor = max(candidates, key=lambda cluster_id: int(cluster_id, 16))
    seen = [cluster_id for host in observed for cluster_id in (host.fence.related_ids if host.fence else ())]
    seen += [host.data.cluster_id for host in with_data]
    related = [cluster_id for cluster_id in (anchor, *seen, *restored_ids) if is_related(anchor, cluster_id)]
    return max(related, key=lambda cluster_id: distance(anchor, cluster_id))
