# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the input and the result of ``decide``. This module does no I/O."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.errors import Problem
from ...module_utils._core.model import ValidationError
from .._controller_state.record_events import Observed
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import RenderUnit
from .._planner.plan import Operation
from .._planner.planned_changes import PlannedChange
from .._planner.planned_work import PlanRecord
from .._tls.directory import Directory, Update
from .._tls.shared import ClusterCADirectory

HostsByAddress = t.Callable[[t.Collection[str]], dict[str, str]]


@dataclasses.dataclass(frozen=True)
class ClusterInput:
    """Everything that the decision about one cluster depends on.

    The two functions evaluate variables, which is slow, and which few decisions need.

    :ivar run_operation: the operation of the run, which differs from the cluster's in a failover and in later rounds.
    :ivar authorities: the content of the cluster's CA directory. It is ``None`` for an operation that uses the servers
        with their current settings, such as a backup.
    :ivar invalid: the errors that follow from comparing the cluster with the other hosts of the inventory.
    :ivar unread_variables: the refusals for files with variables that Ansible does not read.
    :ivar notes: the notes about files on the controller.
    :ivar other_member_names: the names of other clusters' members.
    :ivar written_ca_notes: the notes about the CAs that this round has written, or ``None`` before any such write.
    :ivar at_once: whether tasks run on all hosts of the play at the same time.
    :ivar has_installed_client: whether the run has already installed the gRPC client library for the cluster.
    :ivar changes_resolvers: whether the plays for DNS may change the nameservers of the cluster's hosts.
    """

    cluster: Cluster
    run_operation: Operation
    now: dt.datetime
    authorities: Directory | None = None
    ca_directory: ClusterCADirectory = dataclasses.field(default_factory=lambda: ClusterCADirectory(""))
    invalid: tuple[ValidationError, ...] = ()
    unread_variables: tuple[Problem, ...] = ()
    notes: tuple[str, ...] = ()
    other_member_names: tuple[str, ...] = ()
    written_ca_notes: tuple[str, ...] | None = None
    check_mode: bool = False
    diff: bool = False
    install_only: bool = False
    at_once: bool = True
    is_ci_job: bool = False
    has_installed_client: bool = False
    changes_resolvers: bool = False
    find_hosts_by_address: HostsByAddress = lambda _addresses: {}
    render_proxy_unit: RenderUnit = lambda _host, _plan: None


@dataclasses.dataclass(frozen=True)
class Writes:
    """What a decision wants to write on the controller, in this order.

    :ivar assigns_ca_directory: whether the CA directory that the user has named is recorded as the cluster's.
    :ivar observations: what is recorded, by directory. A later run does not use CAs in a directory without an owner.
    :ivar cas: the change of the CAs. The members' certificates depend on the new keys, so another decision follows.
    :ivar ca_notes: the notes about that change.
    :ivar operator_urls: the endpoints for the operator's files, or ``None`` if the CA directory is left alone.
    :ivar claims_fetch_dir: whether the directory for copies of snapshots is recorded as the cluster's.
    :ivar records_ids: whether the cluster's IDs are recorded, so that a turn can add the ID of a restore.
    """

    assigns_ca_directory: bool = False
    observations: t.Mapping[str, Observed] = dataclasses.field(default_factory=dict, hash=False)
    cas: Update | None = None
    ca_notes: tuple[str, ...] = ()
    operator_urls: tuple[str, ...] | None = None
    claims_fetch_dir: bool = False
    records_ids: bool = False


class Decision(t.NamedTuple):
    """A cluster's plan as plain data, and the writes on the controller that must precede the plan.

    :ivar text: the plan, formatted for the terminal.
    :ivar parts: each host's part of the plan, by host. Hosts with nothing to do are left out.
    :ivar client_urls: the client URLs of each host's server, even if nothing changes on the host.
    :ivar endpoints: each host's ``PlannedHost``, for the filters. It is empty unless the plan converges the cluster.
    :ivar changes: everything that the plan changes, including its steps.
    :ivar record: the next round, and what that round and the summary need to know.
    :ivar warnings: the Ansible warnings that do not belong to a change.
    """

    text: str
    parts: dict[str, dict[str, t.Any]]
    client_urls: dict[str, list[str]]
    endpoints: dict[str, dict[str, t.Any]]
    changes: tuple[PlannedChange, ...]
    record: PlanRecord
    warnings: t.Sequence[str] = ()
    writes: Writes = Writes()
