# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add revocations to a cluster's TLS plan, and refuse changes of access that would not do what the user means."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.errors import Problem, Refused
from .._desired.serial_numbers import parse_serial_numbers
from .._desired.spec_fields import cluster_values, is_discovery_service
from .._inputs.cluster import Cluster, is_fully_observed, refuse
from .._planner.plan import CONVERGE
from . import revocation
from .directory import CLIENTS, Directory
from .lockout import check_lockout
from .record import read_record, read_revocations, record_revocations
from .revocation_texts import note_new_revocations
from .secure import Secured


def plan_client_access(secured: Secured, cluster: Cluster, directory: Directory, now: dt.datetime) -> Secured:
    """Return the TLS plan with the cluster's revocation list. Nothing is written.

    :raises PlanRefused: a revocation would not work or would harm the cluster, or an application would be locked out.
    :raises InvalidInput: the CA cannot sign the list.
    """
    listed = _list_requested_revocations(cluster, directory) if secured.trusts else _read_variable(cluster)
    on_hosts = revocation.list_hosts_revocations(cluster.observed)
    recorded = read_revocations(directory) if secured.trusts else frozenset()
    secured = revocation.with_revocation_list(secured, cluster.observed, listed | recorded | on_hosts)
    refusals = list(revocation.check_list_takes_effect(secured.specs)) if listed else []
    added = listed - recorded - on_hosts
    if secured.trusts and added:
        cross_signed = directory.read(f"{CLIENTS}-cross.crt") or ""
        refusals += revocation.check_serial_numbers(added, secured, cluster.observed, cross_signed)
        if cluster.operation == CONVERGE:  # to a restore on empty hosts, earlier revocations can look new
            refusals += revocation.check_peer_port(added, secured)
    refuse(cluster, [*refusals, *_check_lockout_consent(secured, cluster, directory, now)])
    if secured.needed.revocation_lists and secured.update is None:
        directory.authority(CLIENTS, now)  # fail before the first change
    if secured.client_ca.dropped:  # the next observation shows which clients the members reject
        secured = dataclasses.replace(secured, needed=dataclasses.replace(secured.needed, unfinished=True))
    notes = [*secured.notes, *_note_revocations(secured, cluster, directory)]
    return dataclasses.replace(secured, notes=tuple(notes))


def _list_requested_revocations(cluster: Cluster, directory: Directory) -> frozenset[str]:
    """Return ``etcd_revoked_certificates``, and the other certificates of the keys that this variable newly revokes.

    An earlier revocation is not extended, because the application may still use another certificate of its key.
    """
    listed = _read_variable(cluster)
    if not listed:
        return listed
    added = listed - read_revocations(directory) - revocation.list_hosts_revocations(cluster.observed)
    return listed | read_record(directory).add_certificates_of_same_keys(added) if added else listed


def _read_variable(cluster: Cluster) -> frozenset[str]:
    """Return ``etcd_revoked_certificates``, which the discovery service ignores because it has no TLS."""
    if is_discovery_service(cluster.specs):
        return frozenset()
    return parse_serial_numbers(cluster_values(cluster.specs).revoked_certificates)


def _check_lockout_consent(
    secured: Secured, cluster: Cluster, directory: Directory, now: dt.datetime
) -> t.Iterator[Problem]:
    common, dropped = cluster_values(cluster.specs), secured.client_ca.dropped_keys
    if dropped and not common.allow_lockout:
        yield from check_lockout(read_record(directory), dropped, secured.revoked, directory.path, now.timestamp())


def _note_revocations(secured: Secured, cluster: Cluster, directory: Directory) -> t.Iterator[str]:
    if not secured.revoked:
        return
    for problem in revocation.check_list_takes_effect(secured.specs):
        yield f"certificates were revoked earlier, but {problem.reason}"
    added = secured.revoked - revocation.list_hosts_revocations(cluster.observed)
    if added and any(host.running for host in cluster.observed.values()):
        yield from note_new_revocations(added, _read_variable(cluster), read_record(directory))
    yield from revocation.note_open_connections(secured, cluster.observed, complete=is_fully_observed(cluster))


def list_unrecorded_revocations(cluster: Cluster, directory: Directory) -> frozenset[str]:
    """Return the revocations that a run adds to the CA directory. What only a host reports is never recorded."""
    listed = _list_requested_revocations(cluster, directory) if directory.is_kept else frozenset()
    return listed - read_revocations(directory) if listed else listed


def record_requested_revocations(cluster: Cluster, directory: Directory) -> None:
    """Record the revocations in the CA directory, unless it is read-only. The hosts' lists keep them too."""
    with contextlib.suppress(Refused):
        unrecorded = list_unrecorded_revocations(cluster, directory)
        # The listed serial numbers come last, so that they still count as new after an interruption.
        record_revocations(directory, unrecorded - _read_variable(cluster))
        record_revocations(directory, unrecorded)
