# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the exceptions of this collection, and the type of its refusals and findings.

``message`` says what failed, for which object, and why. ``remedy`` says what to do, and may be empty if that is
obvious.
"""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

OUTAGE_REMEDY = (
    "Check that the members are reachable and have a quorum. Start any members that are down, and run again."
)


@dataclasses.dataclass(frozen=True)
class Problem:
    """A refusal or a finding.

    :param code: a stable name that the manual lists.
    :param subject: the name of a host, a member or a cluster.
    :param reason: what is wrong, without a final period.
    :param remedy: sentences that say what helps.
    """

    code: str
    subject: str
    reason: str
    remedy: str

    def __str__(self) -> str:
        """Format the problem as ``SUBJECT: REASON. REMEDY [CODE]``."""
        return f"{self.subject}: {self.reason}. {self.remedy} [{self.code}]"


def host_problem(code: str, reason: str, remedy: str) -> Problem:
    """Build a problem of this host. The controller adds the subject, which is the host's name in the inventory."""
    return Problem(code, "", reason, remedy)


class QuorumError(Exception):
    """The base class of the collection's exceptions.

    ``details`` are additional keys for the module's result, such as ``{"log": [...]}``. They must not contain secrets.
    """

    def __init__(self, message: str, *, remedy: str = "", **details: t.Any) -> None:
        """Store the message, the remedy, and all other keyword arguments as ``details``."""
        super().__init__(message)
        self.message = message
        self.remedy = remedy
        self.details = details

    def __str__(self) -> str:
        """Return the message, followed by the remedy if there is a remedy."""
        return f"{self.message} {self.remedy}".rstrip()


class InvalidInput(QuorumError):
    """An option or variable has an invalid value."""


class Refused(QuorumError):
    """The request is not safe to carry out. With ``details["refusals"]``, the run's outcome is ``refused``."""

    def __init__(self, message: str, *, code: str = "", remedy: str = "", **details: t.Any) -> None:
        """Store the arguments. A host passes a ``code`` from ``refusals.yml`` if it has not changed anything."""
        if code:
            details["refusals"] = [dataclasses.asdict(host_problem(code, message.rstrip("."), remedy))]
            message = f"{message} [{code}]"
        super().__init__(message, remedy=remedy, **details)


@contextlib.contextmanager
def refusals_as_failures(has_changed: t.Callable[[], bool]) -> t.Iterator[None]:
    """Turn a refusal into a failure if it follows a change, because a refusal promises that the host is unchanged."""
    try:
        yield
    except Refused as error:
        if has_changed():
            error.details.pop("refusals", None)
        raise


class DataError(QuorumError):
    """A file or directory of an instance is invalid or not accessible."""


class ReleaseError(QuorumError):
    """No source provided a release that passed verification."""


class ServiceError(QuorumError):
    """A call to the service manager or container engine failed."""


class ServerFailed(QuorumError):
    """A server did not become healthy. ``details["log"]`` has its last log lines."""


class ClientError(QuorumError):
    """A request to etcd failed. ``endpoint`` is the server's URL."""

    def __init__(self, message: str, *, endpoint: str = "", remedy: str = "", **details: t.Any) -> None:
        """Store ``endpoint`` both as an attribute and in ``details``."""
        super().__init__(message, remedy=remedy, endpoint=endpoint, **details)
        self.endpoint = endpoint


class Unreachable(ClientError):
    """The connection failed, was closed, or timed out. The request may or may not have taken effect."""


class Unavailable(ClientError):
    """etcd cannot serve the request now (no leader, unhealthy cluster, request timed out): retry later."""


class Unauthenticated(ClientError):
    """A user, password, token or certificate is missing or wrong."""


class PermissionDenied(ClientError):
    """The user lacks the permission for this request."""


class NotFound(ClientError):
    """The member, lease, user or role does not exist, or the server does not have this API."""


class Rejected(ClientError):
    """etcd rejected the request because of an argument or a precondition: a retry would not help."""


class NoSpace(Rejected):
    """The database has reached its quota, and etcd rejects writes."""


class OtherCluster(Rejected):
    """The server does not belong to the expected cluster."""


class ForVoters(Rejected):
    """A learner received a request that only voters serve."""


class NotAMember(Rejected):
    """The request needs a particular member, but the endpoint is a proxy or a load balancer."""


def other_cluster_error(endpoint: str, actual_id: str, expected_id: str) -> OtherCluster:
    """Build the error for an endpoint of another cluster."""
    return OtherCluster(
        f"{endpoint} belongs to cluster {actual_id}, not to {expected_id}.",
        endpoint=endpoint,
        remedy="Use client URLs of that cluster's members, and check what they resolve to on this host.",
    )


def not_a_member_error(endpoint: str, intermediary: str) -> NotAMember:
    """Build the error for an endpoint that is an intermediary, such as ``a gRPC proxy``."""
    return NotAMember(
        f"{endpoint} is {intermediary}, not a member.",
        endpoint=endpoint,
        remedy="Connect directly to the client URLs of the members.",
    )


def with_outage_remedy(error: QuorumError) -> QuorumError:
    """Return the error, with a general remedy if it is an unserved request that has no remedy of its own.

    Call this only for an error that ends a task, because reports and other errors quote failed requests.
    """
    if error.remedy or not isinstance(error, (Unavailable, Unreachable)):
        return error
    return type(error)(error.message, remedy=OUTAGE_REMEDY, **error.details)
