# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turn a draft into a plan: check every start of a server, and add what has to happen before the start."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.skipped_checks import describe_skipped_checks
from ...module_utils._core.address import url_host
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.data_directories import DataDirectories
from .checks.addresses import address_warnings
from .checks.start_checks import check_start
from .checks.storage import note_unfit_storage
from .draft import Draft
from .messages import FinalFailure, Message, MissingConsent, OldMachinesGone, PlanNote, PlanWarning, raise_if_refused
from .plan import CONVERGE, Plan, Step, Turn, classify_host
from .upgrades.versions import VersionPath
from .view import ClusterView

_UNUSED_SERVER_REASON = "the package's unused etcd is stopped and disabled, and its data moved aside"


def finish_plan(draft: Draft, earlier_messages: t.Sequence[Message]) -> Plan:
    """Check each server start in a draft, and return the plan with its notes and warnings.

    :param earlier_messages: the messages of the stages before the draft.
    :raises PlanRefused: the messages contain refusals, or a server cannot start.
    """
    view = draft.view
    steps = [step for turn in draft.turns for step in turn.steps]
    messages = [*earlier_messages, *draft.messages]
    for step in steps:
        if step.starts:
            found = check_start(view, step, is_essential=draft.kind != "cold-start")
            messages += [message for message in found if not (isinstance(message, PlanNote) and message in messages)]
    raise_if_refused(view, messages)
    if view.options.skip_start_checks and any(step.starts for step in steps):
        messages.append(PlanWarning(describe_skipped_checks(view.options.skip_start_checks)))
    new_hosts = [step.host for step in steps if step.starts_new_member]
    messages += map(PlanWarning, address_warnings(view.desired, view.observed, new_hosts))

    turns = [
        dataclasses.replace(
            turn, steps=tuple(_with_preparations(view, step, draft.version_paths) for step in turn.steps)
        )
        for turn in (*_make_turns_to_free_proxy_ports(view), *draft.turns)
    ]
    return Plan(
        view.options.cluster,
        CONVERGE if turns and draft.kind == "nothing" else draft.kind,
        (*draft.cleanup, *turns),
        notes=tuple(message.text for message in messages if isinstance(message, PlanNote)),
        warnings=tuple(message.text for message in messages if isinstance(message, PlanWarning)),
        proxies=view.proxies,
        cluster_id=view.cluster_id,
        names=dict(view.kept_names),
        fence_record=draft.fence_record,
        lacks_consent=any(isinstance(message, MissingConsent) for message in messages),
        targets=view.targets,
        finding_notes=tuple(note_unfit_storage(view, steps)),
        final_failures=tuple((each.text, each.remedy) for each in messages if isinstance(each, FinalFailure)),
        assumes_old_machines_gone=any(isinstance(message, OldMachinesGone) for message in messages),
    )


def _make_turns_to_free_proxy_ports(view: ClusterView) -> list[Turn]:
    """Return a list with the turn that decommissions unused and removed servers on proxy hosts, or an empty list."""
    steps = []
    for host in view.proxies:
        if host in view.unused:
            steps.append(Step(host, "remove", _UNUSED_SERVER_REASON, decommission=True, unused=True))
        # A restore decommissions such hosts itself, after it has read its source.
        elif view.options.operation == CONVERGE and classify_host(view.observed[host]) != "blank":
            reason = "is no longer a member, and the cluster has reached its etcd_discovery_size"
            last_index = None if view.observed[host].data.initialised else 0
            steps.append(Step(host, "remove", reason, decommission=True, last_index=last_index))
    return [Turn(tuple(steps), "proxies need the ports of unused servers")] if steps else []


def _with_preparations(view: ClusterView, step: Step, version_paths: t.Mapping[str, VersionPath]) -> Step:
    """Return the step with its preparations added to its fields and its reason."""
    if step.decommission and step.host not in view.unused:
        # Only this member's data may be moved aside: another run may put a new member on the host in the meantime.
        # Without data, expect the removed member's ID, because a person may have left a copy of its data.
        step = dataclasses.replace(step, data_id=view.observed[step.host].data.member_id or step.remove)
    if step.starts_new_member:
        address = url_host(view.get_desired(step.host).peer_urls[0])
        step = dataclasses.replace(step, reason=f"{step.reason}, at {address}")
    if step.host in view.unused and step.starts:
        reason = f"{step.reason}; {_UNUSED_SERVER_REASON}" if step.remove else _UNUSED_SERVER_REASON
        return dataclasses.replace(step, reason=reason, decommission=True, last_index=None, unused=True)
    if not step.has_action("start", "restart"):
        return step
    step = dataclasses.replace(step, reason=f"{step.reason}{_describe_moves(view.observed[step.host])}")
    path = version_paths.get(step.host)
    if path is None:
        return step
    reason = step.reason
    if path.snapshot:
        reason += "; takes a raft snapshot first, since the new release cannot read the old WAL"
    return dataclasses.replace(step, reason=reason, downgrade=path.downgrade or step.downgrade, snapshot=path.snapshot)


def _describe_moves(observed: ObservedHost) -> str:
    """Describe the directories that the step moves or that a person has moved, as clauses to append to a reason."""
    clauses = "".join(f"; moves {move}" for move in observed.data.moves)
    moved_to = _find_manual_move(observed)
    return f"{clauses}; continues with the data that was moved to {moved_to}" if moved_to else clauses


def _find_manual_move(observed: ObservedHost) -> str:
    """Return the directory to which a person has moved the data or the WAL, or an empty string."""
    settings, data = observed.environment or {}, observed.data
    configured = DataDirectories.from_environment(settings)
    if not data.initialised or not configured.data.startswith("/"):
        return ""
    return next((now for before, now in zip(configured, data.places) if before != now), "")
