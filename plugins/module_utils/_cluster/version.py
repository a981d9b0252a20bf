# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare a cluster for a server of another minor version.

etcd raises or lowers the cluster version within seconds, but only while every member answers. Each member then converts
its data (etcd's ``server/etcdserver/version/monitor.go``).
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._client.client import Client
from .._client.cluster import request_from_any
from .._core.errors import ClientError, Refused, Rejected, Unavailable, Unreachable
from .._core.model import Clock, ObservedEndpoint
from .._core.version import Version
from .._machine.waiting import attempts
from .health import cluster_version, downgrade_target

CHECK_TIMEOUT_SECONDS = 1.5
PAUSE_SECONDS = 0.2
CALL_TIMEOUT_SECONDS = 5.0  # for a call that needs consensus

_BUSY = "downgrade job in progress"


@dataclasses.dataclass(frozen=True)
class VersionChange:
    """The preparation of a cluster for an upgrade or downgrade to another minor version.

    ``clients`` connect to the cluster's members. ``limit`` is the timeout of each wait, in seconds.
    """

    clients: t.Sequence[Client]
    check_endpoints: t.Callable[[t.Sequence[Client], float], tuple[ObservedEndpoint, ...]]
    clock: Clock
    limit: float

    def wait_for_upgrade(self, desired: Version) -> None:
        """Wait until the cluster version is at most one minor version below ``desired``.

        A server that skips a minor version damages its data. Return at once if no member is healthy, or if the cluster
        has no version yet.

        :raises Refused: the cluster version is still too low after ``limit`` seconds.
        """
        for _attempt in attempts(self.limit, PAUSE_SECONDS, clock=self.clock):
            observed = [
                endpoint for endpoint in self.check_endpoints(self.clients, CHECK_TIMEOUT_SECONDS) if endpoint.healthy
            ]
            cluster = cluster_version(observed)
            if cluster is None or cluster[:2] >= (desired.major, desired.minor - 1):
                return
            current_line = cluster.line
        below = f"{desired.major}.{desired.minor - 1}"
        raise Refused(
            f"{desired} needs cluster version {below}, but the cluster is still at {current_line} "
            f"(waited {self.limit:g} s).",
            remedy=f"Upgrade every member to {below} first. All must be running, including learners.",
        )

    def prepare_downgrade(self, line: str) -> list[str]:
        """Enable the downgrade to the minor version ``line``, such as ``3.6``, and wait until the data is converted.

        Other runs may prepare the same downgrade concurrently. Return a list that describes the action if this call has
        enabled the downgrade, otherwise ``[]``.

        :raises Refused: a member is too new, etcd rejects the downgrade, or the cluster is not ready after ``limit``
            seconds. After a timeout, try to cancel a downgrade that this call has enabled.
        """
        target = Version.parse(f"{line}.0")
        done: list[str] = []
        for _attempt in attempts(self.limit, PAUSE_SECONDS, clock=self.clock):
            observed = self.check_endpoints(self.clients, CHECK_TIMEOUT_SECONDS)
            healthy = [client for client, endpoint in zip(self.clients, observed) if endpoint.healthy]
            current = downgrade_target(observed)
            cluster = cluster_version([endpoint for endpoint in observed if endpoint.healthy])
            lowered = cluster is not None and cluster[:2] <= target[:2]
            behind = [endpoint.endpoint for endpoint in observed if _stores_newer(endpoint, target)]
            if lowered and not behind:
                return done
            reason = f"a downgrade to {current} is still in progress"
            if not healthy:
                reason = "no member is healthy"
            elif not current and not lowered:
                refuse_skipped_minor_version(observed, target)
                reason = self._enable(healthy, line, done)
            elif not lowered and Version.parse_or_none(current) == target:
                reason = f"its version is still {cluster}, and etcd only lowers it while every member answers"
            elif lowered:
                reason = f"data is still stored in a newer format at {', '.join(behind)}"
        message = f"The cluster is not ready for the downgrade to {line}: {reason} (waited {self.limit:g} s)."
        if done and _cancel_downgrade(healthy):
            message += " The downgrade was cancelled."
        elif done:
            message += " The downgrade could not be cancelled, and may still be enabled."
        raise Refused(
            message,
            remedy="Bring all members back, including learners, and run again.",
        )

    def validate(self, line: str) -> None:
        """Check that etcd would accept a downgrade to the minor version ``line``, without changing anything.

        :raises Refused: a member is too new, or etcd rejects the downgrade.
        :raises ClientError: no member has answered.
        """
        observed = self.check_endpoints(self.clients, CHECK_TIMEOUT_SECONDS)
        if downgrade_target(observed):
            return
        refuse_skipped_minor_version(observed, Version.parse(f"{line}.0"))
        try:
            request_from_any(
                self.clients, lambda client: client.downgrade("VALIDATE", line, timeout=CALL_TIMEOUT_SECONDS)
            )
        except Rejected as error:
            raise _refused(line, error) from error

    def cancel_downgrade(self) -> list[str]:
        """Cancel the downgrade if an endpoint reports one in progress, and return ``["cancel the downgrade"]``.

        Return ``[]`` without a downgrade. This method ignores check mode, so the caller must not call it in check mode.

        :raises ClientError: no member accepted the call.
        """
        observed = self.check_endpoints(self.clients, CHECK_TIMEOUT_SECONDS)
        if not downgrade_target(observed):
            return []
        healthy = [client for client, endpoint in zip(self.clients, observed) if endpoint.healthy] or list(self.clients)
        request_from_any(healthy, lambda client: client.downgrade("CANCEL", timeout=CALL_TIMEOUT_SECONDS))
        return ["cancel the downgrade"]

    def _enable(self, healthy: t.Sequence[Client], line: str, done: list[str]) -> str:
        """Validate and enable the downgrade to ``line``, and return why the cluster is not ready yet.

        The action is recorded in ``done``.
        """
        try:
            request_from_any(healthy, lambda client: client.downgrade("VALIDATE", line, timeout=CALL_TIMEOUT_SECONDS))
            request_from_any(healthy, lambda client: client.downgrade("ENABLE", line, timeout=CALL_TIMEOUT_SECONDS))
        except Rejected as error:
            if _BUSY not in error.message:
                raise _refused(line, error) from error
            return error.message.rstrip(".")
        except (Unavailable, Unreachable) as error:
            return error.message.rstrip(".")
        if not done:
            done.append(f"enable the downgrade to {line}")
        return "it was enabled just now"


def _cancel_downgrade(healthy: t.Sequence[Client]) -> bool:
    """Ask one of the healthy members to cancel the cluster's downgrade, and return whether a member has confirmed."""
    if not healthy:
        return False
    try:
        request_from_any(healthy, lambda client: client.downgrade("CANCEL", timeout=CALL_TIMEOUT_SECONDS))
    except ClientError:
        return False
    return True


def refuse_skipped_minor_version(observed: t.Iterable[ObservedEndpoint], target: Version) -> None:
    """Raise ``Refused`` if a member runs a version more than one minor version above ``target``.

    etcd compares the target only with the cluster version, and the plan only with the hosts that the run has observed.
    """
    newest = Version(target.major, target.minor + 1, 0)
    for endpoint in observed:
        server = Version.parse_or_none(endpoint.versions.server) if endpoint.versions is not None else None
        if server is not None and server[:2] > newest[:2]:
            raise Refused(
                f"{endpoint.endpoint} runs {server}, which is too new for a downgrade of the cluster to {target.line}.",
                remedy=f"First set etcd_version to a {newest.line} release, in a run that reaches that member's host.",
            )


def _stores_newer(endpoint: ObservedEndpoint, target: Version) -> bool:
    """Return whether the endpoint's storage version is a newer minor version than ``target``."""
    stored = Version.parse_or_none(endpoint.status.storage_version) if endpoint.status is not None else None
    return stored is not None and stored[:2] > target[:2]


def _refused(line: str, error: ClientError) -> Refused:
    """Build the error for a rejected downgrade to the minor version ``line``, such as ``3.6``."""
    return Refused(
        f"etcd rejects the downgrade to {line}: {error.message}",
        remedy="Check with quorum.etcd.cluster_info that all members run the same minor version.",
    )
