# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the operations on keys, which stop no server: the usage report, and the restore of selected keys."""

from __future__ import annotations

from ..checks.preflight import prefer_denied_access
from ..draft import Draft
from ..messages import Message, PlanNote, PlanWarning, make_refusal_error, raise_if_refused
from ..plan import RESTORE_KEYS, USAGE, Step, Turn
from ..refusals import make_refusal
from ..step_options import (
    ArchivedMoment,
    KeySource,
    RestoreKeysOptions,
    SnapshotOnController,
    SnapshotOnHost,
    UsageOptions,
)
from ..view import ClusterView
from .restore import check_source, make_provide_options, make_provide_step, refuse_needless_recovery


def draft_usage(view: ClusterView) -> Draft:
    """Draft a report for which one healthy voter, preferably a follower, reads its own copy of the keys.

    :raises PlanRefused: no voter is healthy.
    """
    voters = view.healthy_voters()
    if not voters:
        outage = make_refusal("no-healthy-member/usage", view.options.cluster)
        raise make_refusal_error(view, *prefer_denied_access(view, outage))
    host = view.choose_follower(voters)
    local = view.observed[host].local
    options = UsageOptions((local.endpoint,) if local is not None else ())
    return Draft(view, USAGE, [Turn((Step(host, USAGE, "reads its keys", options=options),), "read only")])


def draft_key_restore(view: ClusterView) -> Draft:
    """Draft a restore in which one healthy voter writes the selected keys from a snapshot or a WAL archive.

    :raises PlanRefused: there is no suitable source, no voter is healthy, or the source is a member's data.
    """
    source, voters = view.options.source, view.healthy_voters()
    raise_if_refused(view, check_source(view))
    if not voters:
        outage = make_refusal("no-healthy-member/keys", view.options.cluster)
        raise make_refusal_error(view, *prefer_denied_access(view, outage))
    if source.kind == "data":
        raise make_refusal_error(view, refuse_needless_recovery(view))
    host = view.choose_follower(voters, source.host)
    turns = []
    key_source: KeySource
    if source.kind == "controller":
        key_source = SnapshotOnController()
    elif source.kind == "file" and source.host == host:
        key_source = SnapshotOnHost(source.place)
    elif source.kind == "moment" and source.moment and source.host == host and not source.foreign:
        key_source = ArchivedMoment(source.moment, source.place, view.options.cluster)
    elif source.host in ("", host):
        key_source = make_provide_options(view, keep=True, download=False)
    else:
        provide = make_provide_step(view, make_provide_options(view, keep=False, download=True))
        turns.append(Turn((provide,), "no data is changed yet"))
        key_source = SnapshotOnController()
    options = RestoreKeysOptions(
        key_source,
        view.options.keys,
        overwrite=view.options.overwrite_keys,
        delete=view.options.delete_keys,
        expired=view.options.expired_keys,
    )
    turns.append(Turn((Step(host, RESTORE_KEYS, ", ".join(view.options.keys), options=options),), "no server stops"))
    messages: list[Message] = [PlanNote(f"from {source}")]
    if source.foreign:
        messages.append(PlanWarning(f"the keys come from ANOTHER CLUSTER, {source.foreign}"))
    return Draft(view, RESTORE_KEYS, turns, messages)
