# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the restore of a whole cluster from a snapshot."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import cluster_id, initial_cluster, listed_members, member_id, quorum
from ....module_utils._core.branches import COPY, REPLACEMENT
from ....module_utils._core.duration import time_text
from ....module_utils._core.errors import InvalidInput, Problem
from ....module_utils._core.left_behind_members import LeftBehindMember, Succession
from ....module_utils._core.lineage import Restore, WantedCluster, choose_token, distance, is_related
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import escape_unprintable, format_extra_vars_option
from ....module_utils._core.version import Version
from ..checks.start_checks import require_consent_to_skip
from ..draft import Draft, make_step
from ..hosts.damaged_data import has_recoverable_data, refuse_possible_loss
from ..hosts.data_directory import make_space
from ..hosts.decommissioned import as_decommissioned
from ..hosts.matching import read_roster
from ..hosts.participants import select_proxies
from ..hosts.removal_targets import describe_targets_of_new_cluster
from ..messages import Message, MissingConsent, PlanNote, PlanWarning, raise_if_refused
from ..pending_restore import (
    find_serving_members,
    find_unused_restores,
    refuse_displacement,
    warn_of_unidentified_servers,
)
from ..plan import RESTORE, Step, Turn
from ..refusals import make_refusal
from ..restore_state import find_unused_ids
from ..startup.bootstrap import fresh_token
from ..step_options import (
    KeptSnapshot,
    PreparedSnapshot,
    PrepareOptions,
    ProvideOptions,
    RestoreOptions,
    SnapshotOnController,
    SnapshotOnHost,
    SnapshotSize,
    VerifyOptions,
)
from ..view import ClusterView
from .leases import describe_leases
from .succession import (
    find_left_behind,
    find_members_in_backups,
    name_and_advise_on_left_behind,
    plan_succession,
    with_peer_settings,
)
from .v2_keys import check_v2_keys

# No cluster sustains a higher write rate, so the revisions of a restored cluster are higher than all earlier revisions.
_REVISIONS_PER_SECOND = 100_000
_MIN_REVISION_BUMP = 1_000_000_000

CLIENT_ADVICE = (
    "Writes after the restored revision are lost, and watchers must read their keys again. Restart the applications "
    "that cannot do that or that cache keys, such as Kubernetes. With etcd 3.4, restart all clients."
)
_MAY_BE_DRILL = (
    "this restore may be a drill or a recovery. For a recovery, add -e etcd_restore_as=replacement, so that the status "
    "watches the left-behind members. For a drill, add -e etcd_restore_as=copy"
)


def draft_restore(view: ClusterView, *, is_first_failover: bool = False) -> Draft:
    """Draft a restore: prepare new data while the cluster serves, restart all members with it, and verify the result.

    The restored cluster has new IDs and a higher revision. Proxies and the hosts in etcd_remove_members are left out.
    So are absent hosts: their data belongs to the old cluster, with which the new cluster shares no IDs.

    :param is_first_failover: whether the members have been standbys until now, which gives the cluster a lower ID than
        any other restore would.
    :raises PlanRefused: no snapshot was found, data would be lost without the user's consent, or the desired release
        cannot read the snapshot.
    :raises InvalidInput: no member would be left.
    """
    raise_if_refused(view, check_source(view))
    messages = check_consent(view)
    raise_if_refused(view, messages)

    # The new cluster is planned as if all hosts were blank. ``view`` still shows the old cluster.
    blank = {host: as_decommissioned(observed) for host, observed in view.observed.items()}
    new, notes = select_proxies(dataclasses.replace(view, observed=blank, members=None))
    new = new.with_desired(desired for desired in new.desired if desired.host not in view.targets.hosts)
    if not new.desired:
        raise InvalidInput("etcd_remove_members names every member, so no host is left for the restored cluster.")
    raise_if_refused(view, _check_snapshot_version(new))
    token = fresh_token(view.options.cluster, new.observed)
    preceding_id = _find_preceding_id(view)
    if preceding_id:
        peer_urls = [desired.peer_urls for desired in new.desired]
        is_fenced = _has_ordered_ids(view)
        token = choose_token(token, peer_urls, preceding_id, is_fenced=is_fenced, is_first_failover=is_first_failover)
    ids = {desired.host: member_id(desired.peer_urls, token) for desired in new.desired}
    new = dataclasses.replace(new, cluster_id=cluster_id(ids.values()))
    now = max(observed.clock for observed in view.observed.values())
    restore = dataclasses.replace(view.options.source.restore, cluster_id=new.cluster_id, time=now)
    verify = Step(new.desired[0].host, "verify", "writes and reads a key", options=VerifyOptions())
    succession = plan_succession(view, new)
    # Empty hosts have had no members to ask, although the new ID would fence the members in the snapshot.
    if preceding_id and not (succession.overwrites_cluster or restore.declared or view.options.allow_data_loss):
        succession = dataclasses.replace(succession, asks_members=True)
    left_behind = tuple(find_left_behind(view, succession))
    messages += (
        [PlanWarning(f"the restore leaves out {name_and_advise_on_left_behind(left_behind)}")] if left_behind else []
    )
    messages += warn_of_unidentified_servers(view, left_behind)
    messages += [PlanWarning(_MAY_BE_DRILL)] if _may_be_drill(view, succession) else []
    messages += describe_leases(view)
    turns = [
        *_make_prepare_turns(new, restore, token, _compute_revision_bump(view), succession, left_behind),
        _make_restart_turn(view, ids),
        Turn((verify,), "all members must have the same data"),
    ]
    notes += [PlanNote("as a copy")] if restore.declared == COPY else []
    notes += describe_targets_of_new_cluster(view)
    refusals = require_consent_to_skip(view, view.options.cluster) if view.healthy_voters() else ()
    return Draft(new, RESTORE, turns, [*messages, *refusals, *notes, PlanNote(f"from {view.options.source}")])


def check_consent(view: ClusterView) -> list[Message]:
    """Return the refusals and warnings about the clusters and the data that a restore would replace."""
    return [*_check_original_is_kept(view), *_check_data_loss(view)]


def check_source(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse a restore for which no source was found."""
    source = view.options.source
    if source.kind:
        return
    has_data = any(map(has_recoverable_data, view.observed.values()))
    if view.healthy_voters() and not has_data:
        code = "snapshot-missing/serving"
    elif source.other_backup:
        code = "snapshot-missing/only-backup"
    elif source.text:
        code = "snapshot-missing/uncertain"
    elif has_data:
        code = "snapshot-missing/none"
    elif any(observed.data.salvage for observed in view.observed.values()) and not view.absent:
        code = "snapshot-missing/gone"
    else:
        code = "snapshot-missing/nothing-left"
    unsearched = [host.host for host in view.absent]
    unsearched += [host for host, observed in view.observed.items() if observed.backup and observed.backup.problem]
    limit = f". The run could not search {', '.join(unsearched)}" if unsearched else ""
    yield make_refusal(code, view.options.cluster, clusters=source.text, backup=source.other_backup, limit=limit)


def make_provide_options(
    view: ClusterView, *, keep: bool, download: bool, restore: Restore | None = None
) -> ProvideOptions:
    """Return the options with which a host makes a snapshot from the source of the restore."""
    source = view.options.source
    wanted = None
    if source.kind == "restic":
        wanted = source.wanted
    elif source.kind == "moment":
        wanted = WantedCluster(ids=(source.origin.cluster_id,) if source.origin.cluster_id else ())
    now = max(observed.clock for observed in view.observed.values())
    return ProvideOptions(
        source.kind,
        place="" if source.kind == "restic" else source.place,
        wal_place=source.wal_place,
        keep=keep,
        download=download,
        allow_data_loss=source.kind == "data" and view.options.allow_data_loss,
        skip_entries=view.options.restore_skip_entries if source.kind == "restic" else (),
        wanted=wanted,
        moment=source.moment,
        complete=source.kind == "moment" and not source.moment and source.time >= now,
        restore=restore,
        end_leases=source.ends_leases,
    )


def make_provide_step(view: ClusterView, options: ProvideOptions) -> Step:
    """Return the step in which the source's host, or else the first host, makes the snapshot available."""
    source = view.options.source
    return Step(source.host or view.desired[0].host, "provide", "", options=options)


def _make_prepare_turns(
    view: ClusterView,
    restore: Restore,
    token: str,
    revision_bump: int,
    succession: Succession,
    left_behind: tuple[LeftBehindMember, ...],
) -> t.Iterator[Turn]:
    """Yield an optional turn that reads the snapshot, and a turn in which each member makes its new data from it.

    The snapshot stays on its host, and only passes through the controller for other hosts.

    :param token: the cluster token, which determines the new IDs.
    :param revision_bump: by how much the revision is raised.
    """
    source = view.options.source
    hosts = [desired.host for desired in view.desired]
    reader = "" if source.kind == "controller" else source.host or hosts[0]
    tester = reader if reader in hosts else hosts[0]
    receiving = [host for host in hosts if host == tester or not view.options.check_mode]
    download = bool(set(receiving) - {reader})
    # Only the host that reads the repository learns which cluster the backup belongs to, so it records the history.
    is_restic = source.kind == "restic"
    former_ids, branches = ((), ()) if is_restic else restore.build_lineage(source.cluster, source.origin)
    is_read_in_place = source.kind == "file" and not source.ends_leases
    if reader and (download or not is_read_in_place):
        provide = make_provide_options(
            view, keep=reader in hosts, download=download, restore=restore if is_restic else None
        )
        yield Turn((make_provide_step(view, provide),), "no data is changed yet")
    steps = []
    for desired in view.desired:
        snapshot: PreparedSnapshot
        if desired.host == reader and is_read_in_place:
            snapshot = SnapshotOnHost(source.place)
        elif desired.host == reader:
            snapshot = KeptSnapshot(source.place if source.kind == "file" else "")
        elif desired.host in receiving:
            snapshot = SnapshotOnController()
        else:
            snapshot = SnapshotSize(source.size)
        options = PrepareOptions(
            snapshot,
            name=desired.name,
            peer_urls=desired.peer_urls,
            rehearse=desired.host == tester,
            quota_bytes=make_space(0, desired.environment).quota,
            initial_cluster=initial_cluster((member.name, member.peer_urls) for member in view.desired),
            token=token,
            revision_bump=revision_bump,
            former_ids=former_ids,
            branches=branches,
            former_end=(source.origin.term, source.origin.index) if source.kind == "data" else (0, 0),
            has_history_file=is_restic or (bool(reader) and source.ends_leases),
            succession=with_peer_settings(succession, desired),
            left_behind=left_behind,
            end_leases=source.ends_leases,
            listed_users=view.options.listed_users,
        )
        steps.append(Step(desired.host, "prepare", "next to the current data", options=options))
    yield Turn(tuple(steps), "the snapshot is tested before any data is replaced")


def _make_restart_turn(view: ClusterView, new_ids: t.Mapping[str, str]) -> Turn:
    """Return the turn that replaces the data on the hosts in ``new_ids``.

    The leader stops last, so that it spends no time on a leadership transfer.

    :param new_ids: the member IDs in the restored cluster, by host.
    """
    leader_id = view.leader_id()
    leaders = [host for host, observed in view.observed.items() if leader_id and observed.data.member_id == leader_id]
    leader = next(iter(leaders), "")
    follower_urls = tuple(url for desired in view.desired if desired.host != leader for url in desired.peer_urls)
    steps = tuple(
        make_step(
            view,
            view.get_desired(host),
            RESTORE,
            "",
            bootstrap={},
            member_id=new_id,
            options=RestoreOptions(
                stop_after=follower_urls if host == leader else (),
                publishes_base=_has_requested_schedule(view.observed[host]),
            ),
        )
        for host, new_id in new_ids.items()
    )
    return Turn(steps, "all members start together", quorum(len(steps)))


def _has_requested_schedule(observed: ObservedHost) -> bool:
    """Return whether a host has a backup schedule other than the default, which needs no base for a WAL archive."""
    return observed.schedule is not None and not observed.schedule.default


def _compute_revision_bump(view: ClusterView) -> int:
    """Return by how much the restore raises the revision, so that clients never see it decrease."""
    source = view.options.source
    age_seconds = max(max(observed.clock for observed in view.observed.values()) - source.time, 0)
    # After several restores, the cluster may be further ahead than the age of the snapshot suggests.
    ahead = max((status.revision for _desired, status in view.healthy_voters()), default=0) - source.revision
    return _MIN_REVISION_BUMP + max(int(age_seconds) * _REVISIONS_PER_SECOND, ahead)


def _has_ordered_ids(view: ClusterView) -> bool:
    """Return whether the new ID must closely follow the previous ID, as members with fencing expect."""
    had_fencing = any(observed.fence for observed in view.observed.values())
    return had_fencing or view.options.has_fencing or bool(view.options.datacenter)


def _find_preceding_id(view: ClusterView) -> str:
    """Return the cluster ID that the new ID has to follow, or an empty string if the new ID must be unrelated.

    An ID that follows another ID fences that cluster. So a restore on empty hosts, which may be a drill, only follows
    its source if the user declares it a replacement, or if the inventory has further hosts that may still have data.
    """
    source = view.options.source
    replaced_ids = (*source.restore.hosts.identity.ids, *source.restore.rival_ids)
    has_data = any(observed.data.cluster_id and not observed.unused for observed in view.observed.values())
    is_recovery = bool(replaced_ids or view.absent) or source.restore.declared == REPLACEMENT
    known_ids = [*replaced_ids, *source.cluster.identity.ids]
    if source.restore.declared == COPY or not (has_data or (is_recovery and known_ids)):
        return ""
    if _has_ordered_ids(view):
        return find_latest_id(view.observed.values(), known_ids)
    on_hosts = [known_id for observed in view.observed.values() for known_id in observed.data.ids]
    candidates: list[str] = [known_id for known_id in (*(replaced_ids or known_ids), *on_hosts) if known_id]
    return max(candidates, key=lambda known_id: int(known_id, 16))


def _may_be_drill(view: ClusterView, succession: Succession) -> bool:
    """Return whether neither the user nor the data on the hosts says if the restore replaces the backup's cluster."""
    is_on_other_hosts = not succession.overwrites_cluster or bool(view.options.source.foreign)
    return succession.reads_snapshot and not succession.relation and is_on_other_hosts


def _check_original_is_kept(view: ClusterView) -> t.Iterator[Message]:
    """Refuse a copy on its original's hosts, and an undeclared restore of a cluster that serves on other hosts."""
    source = view.options.source
    if source.restore.declared == COPY and (source.kind == "data" or _is_copy_onto_original(view)):
        yield make_refusal("copy-onto-original", view.options.cluster, cluster_id=source.restore.hosts.cluster_id)
    serving = [] if _find_displaced_members(view) else _list_members_serving_elsewhere(view)
    if serving and not source.restore.declared:
        yield make_refusal("cluster-serves-elsewhere", view.options.cluster, members=", ".join(serving))
    elif serving and source.restore.declared == REPLACEMENT:
        yield PlanWarning(f"the cluster still serves on {', '.join(serving)}. The restore stops these members")


def _list_members_serving_elsewhere(view: ClusterView) -> list[str]:
    """Return the names of the serving members that fencing has found, if none of them can be on an inventory host."""
    if view.absent or view.options.failover_to or any(observed.process for observed in view.observed.values()):
        return []
    fences = [observed.fence for observed in view.observed.values() if observed.fence]
    return sorted({escape_unprintable(name) for fence in fences for name in fence.serving_peers})


def _find_displaced_members(view: ClusterView) -> dict[LeftBehindMember, str]:
    """Return the serving members that the restore leaves out, unless etcd_restore_as decides about them."""
    if view.options.source.restore.declared == COPY:
        return {}
    # The hosts may be a former member's machines, on which the user only wants to practise. For a pending restore, the
    # user has chosen etcd_restore_as before the members returned.
    if _list_members_serving_elsewhere(view) and not find_unused_restores(view.observed):
        return {}
    left_out = find_left_behind(view, plan_succession(view, view)) or find_members_in_backups(view)
    return find_serving_members(left_out, view.observed.values(), view.options.source.restore.hosts.identity.ids)


def _is_copy_onto_original(view: ClusterView) -> bool:
    """Return whether the hosts have the source's own data. Without an ID, the repository's reader has to check that."""
    source = view.options.source
    return (source.kind != "restic" or source.wanted.is_named) and source.restore.overwrites_original(source.cluster)


def refuse_needless_recovery(view: ClusterView) -> Problem:
    """Return the refusal to recover a cluster that has a quorum, whose inventory may already have replacements."""
    members = read_roster(view, listed_members(view.observed.values(), with_quorum=True)).members_without_host
    if members:
        labels = ", ".join(member.label for member in members)
        return make_refusal("quorum-present/other-hosts", view.options.cluster, members=labels)
    restored_at = max(view.observed[desired.host].data.restored for desired, _status in view.healthy_voters())
    if restored_at and not view.options.keys:
        return make_refusal(
            "quorum-present/restored", view.options.cluster, time=time_text(restored_at), client_advice=CLIENT_ADVICE
        )
    return make_refusal("quorum-present/same-hosts", view.options.cluster)


def _check_data_loss(view: ClusterView) -> t.Iterator[Message]:
    """Yield the refusals and warnings about data that a restore would lose."""
    if view.options.source.kind == "data" and view.healthy_voters():
        yield refuse_needless_recovery(view)
    for risk in _find_data_loss_risks(view):
        if view.options.check_mode and not view.options.allow_data_loss:
            yield MissingConsent(f"{risk.reason}. This is only a dry run. {risk.remedy}")
        elif view.options.allow_data_loss:
            yield PlanWarning(risk.reason)
        else:
            yield risk
    if view.absent:
        option = format_extra_vars_option("etcd_replace_members", [host.name for host in view.absent])
        yield PlanWarning(
            f"{', '.join(f'{host.host} {host.why}' for host in view.absent)}, and is left out. Its data belongs to "
            "the previous cluster, and a server that is still running there may accept writes, which are lost. Once "
            f"it is back, run quorum.etcd.site with {option}, which stops it and lets it join"
        )
        if view.options.source.kind in ("file", "moment"):  # any member may have taken the latest snapshot
            yield PlanWarning(f"whether {', '.join(host.host for host in view.absent)} has a later backup is not known")


def _find_data_loss_risks(view: ClusterView) -> t.Iterator[Problem]:
    """Yield the refusals that etcd_allow_data_loss overrides."""
    if view.options.source.loss:
        yield refuse_possible_loss(view)
    if view.options.source.kind != "data":
        newer = [desired.host for desired in view.desired if _may_have_newer_data(view, desired.host)]
        if view.healthy_voters():
            yield _refuse_lost_revisions(view)
        elif newer:
            yield make_refusal("data-would-be-lost/disks", ", ".join(newer))
    displaced = _find_displaced_members(view)
    if displaced and not view.healthy_voters():  # A cluster that serves on the hosts has its own refusals.
        yield refuse_displacement(view, displaced)
    yield from check_v2_keys(view.observed)
    if len(view.absent) >= quorum(len(view.desired) + len(view.absent)):
        hosts = ", ".join(host.host for host in view.absent)
        yield make_refusal("hosts-missing/restore", view.options.cluster, hosts=hosts)


def _refuse_lost_revisions(view: ClusterView) -> Problem:
    """Return the refusal to replace the data of a running cluster, with the number of revisions that would be lost."""
    source, voters = view.options.source, view.healthy_voters()
    revision = max(status.revision for _desired, status in voters)
    is_known = 0 < source.revision <= revision
    count = revision - source.revision
    lost = f"{count:,} revision{'' if count == 1 else 's'}" if is_known else "everything written since then"
    lost = f"at most {lost}" if is_known and source.kind == "moment" else lost
    code = "data-would-be-lost/revisions"
    if source.foreign:
        code = "data-would-be-lost/foreign"
    elif any(view.observed[desired.host].data.restored > source.time for desired, _status in voters):
        code = "data-would-be-lost/restored"  # the revision has grown by the restore, not by writes
    return make_refusal(
        code,
        view.options.cluster,
        revision=f"{revision:,}",
        lost=lost,
        foreign=source.foreign,
        client_advice=CLIENT_ADVICE,
    )


def _may_have_newer_data(view: ClusterView, host: str) -> bool:
    """Return whether a host has data that may contain writes which no backup has."""
    observed = view.observed[host]
    if observed.data.salvage is not None:
        return True
    is_from_survivors = any(observed.data.former_end)
    is_only_backup = not is_from_survivors and observed.data.cluster_id in find_unused_ids(view.observed.values())
    return observed.data.initialised and not observed.unused and not is_only_backup


def _check_snapshot_version(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse each host whose desired minor version is 3.6 or later, but older than the snapshot's minor version.

    Such a release cannot read the snapshot.
    """
    version = Version.parse_or_none(view.options.source.version)
    for desired in view.desired:
        wanted = Version.parse(desired.version)
        if version is not None and version[:2] > wanted[:2] >= (3, 6):
            yield make_refusal("snapshot-too-new", desired.host, version=version, wanted=wanted, line=version.line)


def find_latest_id(observed: t.Collection[ObservedHost], restored_ids: t.Sequence[str]) -> str:
    """Return the latest known ID of a cluster, from which a restore derives the next cluster ID.

    The IDs that restores give to a cluster form a sequence, by which members that miss a restore recognize the restored
    cluster. If any host has data of this cluster, the data of an unrelated cluster is ignored, even if its ID is
    greater.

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
