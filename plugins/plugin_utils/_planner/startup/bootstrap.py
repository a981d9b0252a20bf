# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the bootstrap of a new cluster, and resume or repeat a bootstrap that did not finish."""

from __future__ import annotations

import dataclasses
import hashlib
import re
import typing as t

from ....module_utils._cluster.quorum import cluster_id, initial_cluster, member_id, parse_initial_cluster, quorum
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedHost
from ..draft import Draft, make_step, warn_of_incomplete_data
from ..hosts.data_directory import check_data_move
from ..hosts.decommissioned import as_decommissioned
from ..hosts.removal_targets import describe_targets_of_new_cluster
from ..messages import Message, PlanNote, PlanWarning, make_refusal_error, raise_if_refused
from ..plan import Step, StepAction, Turn, classify_host
from ..refusals import make_refusal
from ..upgrades.version_checks import check_version_changes
from ..upgrades.versions import restart_reason
from ..view import ClusterView
from .empty_start import check_lost_cluster, list_emptied_hosts, may_start_over

# Settings from which etcd derives member IDs, depending on how members find each other.
_TOKEN_SETTINGS = ("ETCD_INITIAL_CLUSTER_TOKEN", "ETCD_DISCOVERY_TOKEN", "ETCD_DISCOVERY")


def draft_bootstrap(view: ClusterView) -> Draft | None:
    """Draft a new, resumed or repeated bootstrap. Return ``None`` if the cluster may have formed already.

    :raises PlanRefused: hosts are absent although nothing was written yet, or the chosen draft is refused.
    """
    if may_start_over(view):
        return _draft_start_on_emptied_hosts(view)
    if any(classify_host(view.observed[desired.host]) not in ("blank", "waiting") for desired in view.desired):
        return None
    with_data = [desired for desired in view.desired if view.observed[desired.host].data.initialised]
    if not with_data:
        return _draft_first_start(view)
    is_unwritten = all(has_only_initial_entries(view, desired) for desired in with_data)
    if is_unwritten:
        raise_if_refused(
            view, _check_all_hosts_present(view, "an interrupted bootstrap needs every host of the cluster")
        )
    token = _find_common_token(view, with_data)
    if token is not None and all(_last_index(view, desired) <= len(view.desired) for desired in with_data):
        return _draft_resumption(view, with_data, token)
    if token is None and is_unwritten:
        return _draft_repetition(view, with_data)
    return None


def fresh_token(cluster: str, observed: t.Mapping[str, ObservedHost]) -> str:
    """Return a token that no bootstrap has used.

    The token is a valid discovery token, whatever the cluster's name is. It is derived from the random nonces in the
    observations, so that the same input gives the same token.
    """
    seed = "\n".join([cluster, *(observed[host].nonce for host in sorted(observed))])
    name = re.sub(r"[^A-Za-z0-9._-]+", "-", cluster)[:64]
    return f"{name}-{hashlib.sha256(seed.encode()).hexdigest()[:16]}".lstrip("._-")


def has_only_initial_entries(view: ClusterView, desired: Desired) -> bool:
    """Return whether a host is still bootstrapping and its WAL has only the initial entries, one for each member.

    Nothing has been written to such a member.
    """
    size = len(parse_initial_cluster(view.bootstrap_settings(desired.host).get("ETCD_INITIAL_CLUSTER", "")))
    is_waiting = classify_host(view.observed[desired.host]) == "waiting"
    return is_waiting and _last_index(view, desired) <= (size or len(view.desired))


def _draft_first_start(view: ClusterView) -> Draft:
    """Draft the first start of all members at the same time, except the hosts in etcd_remove_members.

    :raises PlanRefused: hosts are absent, the cluster has had data, or a bootstrap by discovery is not possible.
    """
    meanings = list(describe_targets_of_new_cluster(view))
    view = view.with_desired(desired for desired in view.desired if desired.host not in view.targets.hosts)
    if not view.desired:
        return Draft(view, "nothing", messages=[PlanNote("all hosts are in etcd_remove_members")])
    raise_if_refused(
        view, _check_all_hosts_present(view, "a bootstrap needs all hosts, and a join needs a healthy voter")
    )
    replacement = list(check_lost_cluster(view))
    raise_if_refused(view, replacement)
    raise_if_refused(view, _check_discovery_service(view))
    token = view.options.token or _find_token_in_progress(view) or fresh_token(view.options.cluster, view.observed)
    steps = []
    for desired in view.desired:
        # The IDs are not known yet if the token comes from a service or is part of a URL.
        has_known_ids = desired.bootstrap != "discovery" or desired.discovery == "v3"
        step = make_step(
            view,
            desired,
            "bootstrap",
            "first start",
            bootstrap=_make_bootstrap_settings(view, desired, token),
            member_id=member_id(desired.peer_urls, token) if has_known_ids else "",
            token=token if desired.bootstrap == "discovery" else "",
        )
        steps.append(step)
    # With a discovery service, members wait until all have registered.
    enough = len(steps) if any(step.token for step in steps) else quorum(len(steps))
    messages = [*_warn_of_reused_token(view), *warn_of_incomplete_data(view, steps), PlanNote(f"token {token}")]
    messages += [*replacement, *meanings]
    return Draft(view, "bootstrap", [Turn(tuple(steps), "a new cluster", enough)], messages)


def _draft_resumption(view: ClusterView, with_data: t.Sequence[Desired], token: str) -> Draft:
    """Draft the rest of an interrupted bootstrap that never reached a quorum, so all WALs have only initial entries.

    :raises PlanRefused: the cluster has had data, or a version change or a move of the data is refused.
    """
    view = dataclasses.replace(view, cluster_id=view.observed[with_data[0].host].data.cluster_id)
    version_paths, messages = check_version_changes(view, with_data, has_quorum=False)
    messages += check_lost_cluster(view)
    for desired in with_data:
        messages += check_data_move(desired, view.observed[desired.host])
    raise_if_refused(view, messages)
    settings = _make_static_settings(view, token)
    steps = []
    for desired in view.desired:
        observed = view.observed[desired.host]
        action: StepAction = "start" if observed.data.initialised else "bootstrap"
        reason = "its first start was interrupted"
        if observed.data.initialised and observed.process is not None:
            reason = restart_reason(desired, observed) if view.needs_restart(desired) else "waits for the others"
        own_id = member_id(desired.peer_urls, token)
        steps.append(make_step(view, desired, action, reason, bootstrap=settings, member_id=own_id))
    messages += [*warn_of_incomplete_data(view, steps), PlanNote(f"token {token}")]
    turn = Turn(tuple(steps), "an interrupted bootstrap is resumed", quorum(len(steps)))
    return Draft(view, "resume", [turn], messages, version_paths)


def _draft_repetition(view: ClusterView, with_data: t.Sequence[Desired]) -> Draft:
    """Draft a new bootstrap that first moves aside the data of a failed bootstrap with other variables.

    This happens, for example, after an address was corrected. It is only safe if nothing was ever written: a new WAL
    has exactly one entry for each member.

    :raises PlanRefused: a WAL has more entries than there are desired hosts, so the missing hosts may have formed a
        quorum; a host was going to join an existing cluster; or the first start is refused.
    """
    states = [view.bootstrap_settings(desired.host).get("ETCD_INITIAL_CLUSTER_STATE") for desired in with_data]
    if "existing" in states or len(view.desired) < max(_last_index(view, desired) for desired in with_data):
        raise make_refusal_error(view, *_refuse_other_bootstrap(view, with_data))
    steps = []
    for desired in with_data:
        data = view.observed[desired.host].data
        reason = f"its data in {data.path} does not match the variables and is moved aside"
        steps.append(Step(desired.host, "remove", reason, decommission=True, last_index=data.last_index))
    return _draft_first_start_after(Turn(tuple(steps), "a failed first start is cleaned up"), view)


def _draft_start_on_emptied_hosts(view: ClusterView) -> Draft:
    """Draft a new bootstrap that first removes the servers that have lost their data.

    :raises PlanRefused: the first start is refused.
    """
    hosts = list_emptied_hosts(view)
    reason = "has no data, and its server makes way for the empty cluster"
    steps = tuple(Step(host, "remove", reason, decommission=True, last_index=0) for host in hosts)
    evidence = view.options.lost_cluster or f"its configuration remains on {', '.join(hosts)}"
    view = dataclasses.replace(view, options=dataclasses.replace(view.options, lost_cluster=evidence))
    return _draft_first_start_after(Turn(steps, "etcd_start_empty gives up the lost cluster"), view)


def _draft_first_start_after(cleanup: Turn, view: ClusterView) -> Draft:
    """Draft a first start that follows a turn in which hosts are decommissioned."""
    cleaned = view.with_observed({step.host: as_decommissioned(view.observed[step.host]) for step in cleanup.steps})
    return dataclasses.replace(_draft_first_start(cleaned), cleanup=[cleanup])


def _check_all_hosts_present(view: ClusterView, need: str) -> t.Iterator[Problem]:
    """Yield a refusal for each absent host. ``need`` is a clause that says why the host is needed."""
    for missing in view.absent:
        yield make_refusal("hosts-missing/start", missing.host, why=missing.why, need=need)


def _check_discovery_service(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse a first start by discovery that has no service, or that would log the service's password unasked."""
    hosts = [desired.host for desired in view.desired if desired.bootstrap == "discovery" and not desired.registry]
    if hosts:
        yield make_refusal("registry-missing", ", ".join(hosts))
    discovering = [desired.host for desired in view.desired if desired.bootstrap == "discovery"]
    exposed = [host for host in discovering if host in view.options.refuses_logged_password]
    if exposed:
        yield make_refusal("discovery-password-logged", ", ".join(exposed))


def _refuse_other_bootstrap(view: ClusterView, with_data: t.Sequence[Desired]) -> t.Iterator[Problem]:
    """Yield a refusal for each host in ``with_data``, whose data is from a bootstrap with other members or token."""
    urls = [desired.peer_urls for desired in view.desired]
    tokens_by_cluster = {cluster_id(member_id(url, token) for url in urls): token for token in _list_tokens(view)}
    for desired in with_data:
        data = view.observed[desired.host].data
        token = f" (token {tokens_by_cluster[data.cluster_id]})" if data.cluster_id in tokens_by_cluster else ""
        yield make_refusal(
            "first-start-differs",
            desired.host,
            path=data.path,
            member_id=data.member_id,
            cluster_id=data.cluster_id,
            token=token,
        )


def _warn_of_reused_token(view: ClusterView) -> t.Iterator[Message]:
    """Warn if a host's ``bootstrap.env`` from an earlier attempt already contains etcd_bootstrap_token."""
    token = view.options.token
    hosts = [
        desired.host
        for desired in view.desired
        if any(view.bootstrap_settings(desired.host).get(name) == token for name in _TOKEN_SETTINGS)
    ]
    if token and hosts:
        yield PlanWarning(
            f"etcd_bootstrap_token {token} was used before on {', '.join(hosts)}: if a disk of that attempt comes "
            "back later, it corrupts the new cluster. Leave the variable empty to use a new token each time"
        )


def _make_bootstrap_settings(view: ClusterView, desired: Desired, token: str) -> dict[str, str]:
    """Return the environment variables with which a member bootstraps a new cluster.

    etcd treats an empty ``ETCD_INITIAL_CLUSTER`` as unset.
    """
    if desired.bootstrap == "static":
        return _make_static_settings(view, token)
    settings = {"ETCD_INITIAL_CLUSTER": "", "ETCD_INITIAL_CLUSTER_STATE": "new", **desired.first_start}
    return settings if desired.bootstrap == "discovery" else {**settings, "ETCD_INITIAL_CLUSTER_TOKEN": token}


def _make_static_settings(view: ClusterView, token: str) -> dict[str, str]:
    """Return the environment variables for a static bootstrap, which lists all members."""
    return {
        "ETCD_INITIAL_CLUSTER": initial_cluster((desired.name, desired.peer_urls) for desired in view.desired),
        "ETCD_INITIAL_CLUSTER_STATE": "new",
        "ETCD_INITIAL_CLUSTER_TOKEN": token,
    }


def _find_token_in_progress(view: ClusterView) -> str:
    """Return the cluster token of the first server that is running or starting with a token, or an empty string.

    The token must be reused, because a server that has just started may write its data at any time.
    """
    for desired in view.desired:
        if desired.bootstrap == "discovery":
            continue  # a discovery service needs a new token
        observed = view.observed[desired.host]
        settings = observed.running if observed.process is not None else view.bootstrap_settings(desired.host)
        token = settings.get("ETCD_INITIAL_CLUSTER_TOKEN", "")
        is_starting = observed.service.queued or observed.service.state not in ("inactive", "failed")
        if token and (observed.process is not None or is_starting):
            return token
    return ""


def _find_common_token(view: ClusterView, with_data: t.Sequence[Desired]) -> str | None:
    """Return the token that, with the desired peer URLs, yields the IDs in the data of all hosts, or ``None``."""
    data = {desired.host: view.observed[desired.host].data for desired in with_data}
    for token in _list_tokens(view):
        ids = {desired.host: member_id(desired.peer_urls, token) for desired in view.desired}
        cluster = cluster_id(ids.values())
        if all((own.cluster_id, own.member_id) == (cluster, ids[host]) for host, own in data.items()):
            return token
    return None


def _list_tokens(view: ClusterView) -> list[str]:
    """Return the tokens that a bootstrap of these hosts may have used, without duplicates.

    An interrupted run may have left several tokens.
    """
    tokens = [view.options.token]
    for desired in view.desired:
        environments = (view.bootstrap_settings(desired.host), view.observed[desired.host].running)
        tokens += [environment.get(name, "") for environment in environments for name in _TOKEN_SETTINGS]
    return [token for token in dict.fromkeys(tokens) if token]


def _last_index(view: ClusterView, desired: Desired) -> float:
    """Return the index of the last entry in a host's WAL, or infinity if the index is unknown."""
    index = view.observed[desired.host].data.last_index
    return float("inf") if index is None else index
