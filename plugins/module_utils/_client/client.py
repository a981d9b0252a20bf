# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide a client for the API of one etcd server, over any transport.

The client uses hexadecimal member IDs, whereas etcd's JSON has decimal strings.
"""

from __future__ import annotations

import base64
import dataclasses
import re
import typing as t

from .._core.errors import (
    ClientError,
    InvalidInput,
    PermissionDenied,
    Rejected,
    not_a_member_error,
    other_cluster_error,
)
from .._core.model import Alarm, Member, Space, Status, Versions
from .._machine.waiting import poll_until
from .auto import AutoTransport, grpc_transport
from .gateway import (
    AUTHENTICATION_OFF,
    NO_USER,
    REPLY_TOO_LARGE,
    WRONG_PASSWORD,
    GatewayTransport,
    not_etcd_error,
    parse_json_object,
)
from .gateway_failures import GATEWAY_OFF
from .key_range import KeyRange
from .login_security import may_send_login
from .options import normalize_endpoint
from .transport import Connection, Transport, TransportFactory
from .withheld_login import WithheldLoginTransport

TRANSPORTS: dict[str, TransportFactory] = {
    "auto": AutoTransport,
    "gateway": GatewayTransport,
    "grpc": grpc_transport,
}

_OK = 200
_SERVER_ID = re.compile(r'^etcd_server_id\{server_id="0*([0-9a-f]+)"\} 1$', re.MULTILINE)
_PEER_ACTIVITY = re.compile(r'^etcd_network_active_peers\{.*Remote="0*([0-9a-f]+)"\} (\S+)$', re.MULTILINE)
_PEER_RECEIVED_BYTES = re.compile(
    r'^etcd_network_peer_received_bytes_total\{From="0*([0-9a-f]+)"\} (\S+)$', re.MULTILINE
)
_HEARTBEAT_TIMEOUT_SECONDS = 3.0
_HEARTBEAT_PAUSE_SECONDS = 0.05
_DB_SIZE = re.compile(r"^etcd_mvcc_db_total_size_in_bytes (\S+)$", re.MULTILINE)
_QUOTA = re.compile(r"^etcd_server_quota_backend_bytes (\S+)$", re.MULTILINE)
_COMPACTED = "has been compacted"

# Paging for get_prefix: the number of keys in the first page, the target size of later pages, the estimated size of a
# key without its value in a response, and the limits for the whole result.
_FIRST_PAGE_KEYS = 100
_PAGE_BYTES = 8 << 20
_KEY_OVERHEAD_BYTES = 800
MAX_KEYS = 100_000
MAX_VALUE_BYTES = 256 << 20
_MAX_READ_ATTEMPTS = 3


@dataclasses.dataclass(frozen=True)
class KeyValue:
    """A key with its metadata. ``value`` is empty if only keys were requested."""

    key: bytes
    value: bytes = dataclasses.field(repr=False)
    create_revision: int
    mod_revision: int
    version: int
    lease: int = 0


class Write(t.NamedTuple):
    """A conditional write of a key. The ``value`` ``None`` deletes the key.

    The condition is that the key still has the revision ``mod_revision``, where 0 means that the key does not exist. If
    ``lease`` is set, etcd deletes the key when that lease expires.
    """

    key: bytes
    value: bytes | None
    mod_revision: int
    lease: int = 0


@dataclasses.dataclass(frozen=True)
class KeyPage:
    """The first keys of a range, sorted. ``count`` is the total number of keys in the range at ``revision``."""

    entries: tuple[KeyValue, ...]
    count: int
    revision: int


class Client:
    """A client for one server. Calls may raise ``ClientError``. Timeouts are seconds, or ``None`` for the default.

    The default is the timeout of the connection.

    :param cluster_id: the ID of the expected cluster. If it is set and the server belongs to another cluster, calls
        that read or change the cluster raise ``OtherCluster``. Calls that only return the server's own state still
        work.
    """

    def __init__(self, transport: Transport, cluster_id: str = "") -> None:
        """Store the transport and the expected cluster ID, if any, without connecting."""
        self._transport = transport
        self._cluster_id = cluster_id
        self.endpoint = transport.endpoint

    @property
    def withholds_login(self) -> bool:
        """Whether the client does not log in, because its endpoint is less secure than the task allows."""
        return isinstance(self._transport, WithheldLoginTransport)

    def close(self) -> None:
        """Close the connection; a later call opens a new one."""
        self._transport.close()

    def verify_cluster(self, cluster_id: str) -> None:
        """Check that ``cluster_id`` is the ID of the expected cluster, if the client expects a particular cluster."""
        if self._cluster_id and cluster_id != self._cluster_id:
            raise other_cluster_error(self.endpoint, cluster_id, self._cluster_id)

    def _read(self, rpc: str, request: t.Mapping[str, t.Any], timeout: float | None) -> dict[str, t.Any]:
        """Make a read-only call, and return the response after checking that it comes from the expected cluster."""
        answer = self._transport.call(rpc, request, timeout=timeout)
        self.verify_cluster(_hex_id(answer.get("header", {}).get("cluster_id")))
        return answer

    def _change(self, rpc: str, request: t.Mapping[str, t.Any], timeout: float | None) -> dict[str, t.Any]:
        """Check that the server belongs to the expected cluster, then make a modifying call and return the response.

        The check is a separate status request with its own ``timeout``, because etcd's API has no condition on the
        cluster ID.
        """
        if self._cluster_id:
            self.verify_cluster(self.status(timeout=timeout).cluster_id)
        return self._transport.call(rpc, request, timeout=timeout)

    # --- the server ---

    def versions(self, *, timeout: float | None = None) -> Versions:
        """Return the server version and the cluster version, which is empty if undecided. Needs no credentials.

        :raises ClientError: the server does not answer, or its answer to ``/version`` is not that of etcd.
        """
        status, text = self._transport.get("/version", timeout=timeout)
        answer = parse_json_object(text) or {}
        if status != _OK or "etcdserver" not in answer:
            raise not_etcd_error(self.endpoint, "/version")
        cluster = str(answer.get("etcdcluster", ""))
        return Versions(server=str(answer["etcdserver"]), cluster="" if cluster == "not_decided" else cluster)

    def is_proxy(self, *, timeout: float | None = None) -> bool:
        """Return whether an endpoint that serves etcd's API is known to be a gRPC proxy, which lacks ``/version``."""
        try:
            return self._transport.get("/version", timeout=timeout)[1].strip() == GATEWAY_OFF
        except ClientError:
            return False

    def healthy(self, *, timeout: float = 1.5, strict: bool = False) -> tuple[bool, str]:
        """Return ``(True, "")`` if the server can serve a linearizable read, and otherwise ``(False, reason)``.

        Needs no credentials. A NOSPACE alarm does not count as unhealthy. A CORRUPT alarm counts only with ``strict``,
        because in etcd 3.4 to 3.7 every member reports that alarm, whichever member has it. A learner can be healthy
        too.

        :raises ClientError: the server did not answer, TLS failed, or the answer is not from etcd.
        """
        path = "/health?exclude=NOSPACE" + ("" if strict else "&exclude=CORRUPT")
        status, text = self._transport.get(path, timeout=timeout)
        answer = parse_json_object(text) or {}
        if "health" not in answer:
            raise not_etcd_error(self.endpoint, "/health")
        if status == _OK and str(answer["health"]).lower() == "true":
            return True, ""
        return False, str(answer.get("reason") or "no reason given")

    def status(self, *, timeout: float | None = None) -> Status:
        """Return the server's status, as ``etcdctl endpoint status`` reports it. The cluster ID is not checked."""
        answer = self._transport.call("Maintenance/Status", {}, timeout=timeout)
        header, downgrade = answer.get("header", {}), answer.get("downgradeInfo") or {}
        return Status(
            member_id=_hex_id(header.get("member_id")),
            cluster_id=_hex_id(header.get("cluster_id")),
            version=str(answer.get("version", "")),
            leader_id=_hex_id(answer.get("leader")),
            is_learner=bool(answer.get("isLearner", False)),
            db_size=int(answer.get("dbSize", 0)),
            db_size_in_use=int(answer.get("dbSizeInUse", 0)),
            raft_index=int(answer.get("raftIndex", 0)),
            raft_applied_index=int(answer.get("raftAppliedIndex", 0)),
            raft_term=int(answer.get("raftTerm", 0)),
            revision=int(header.get("revision", 0)),
            storage_version=str(answer.get("storageVersion", "")),
            errors=tuple(str(error) for error in answer.get("errors", ())),
            downgrade=str(downgrade.get("targetVersion", "")) if downgrade.get("enabled") else "",
        )

    def server_id(self, *, timeout: float | None = None) -> str:
        """Return the server's member ID from its metrics. Needs no credentials, and works for learners.

        :raises NotFound: the metrics have no server ID.
        """
        match = _SERVER_ID.search(self.metrics(timeout=timeout))
        if match is None:
            raise not_etcd_error(self.endpoint, "/metrics")
        return match.group(1)

    def silent_peers(self, *, timeout: float | None = None) -> tuple[str, ...]:
        """Return the IDs of the other members that this server, which must be the leader, does not reach.

        The metrics only name members that have been connected since the server started, so the member list is read too.
        A connected member must also answer a heartbeat, because ``peer_activity`` may count a dead member.

        :raises ClientError: a request failed, or the metrics have no etcd server ID.
        """
        metrics = self._read_server_metrics(timeout)
        members = self.members(timeout=timeout)  # a linearizable read sends a heartbeat to all members
        connection_counts = _parse_by_peer(_PEER_ACTIVITY, metrics)
        connected = {member.id for member in members if connection_counts.get(member.id, 0) > 0}
        reached = {*_SERVER_ID.findall(metrics), *connected}
        earlier_bytes = _parse_by_peer(_PEER_RECEIVED_BYTES, metrics)

        def find_quiet_peers() -> set[str]:
            received_bytes = self.peer_traffic(timeout=timeout)
            return {peer for peer in connected if received_bytes.get(peer) == earlier_bytes.get(peer)}

        if connected:
            reached -= poll_until(
                find_quiet_peers, lambda quiet: not quiet, _HEARTBEAT_TIMEOUT_SECONDS, _HEARTBEAT_PAUSE_SECONDS
            )
        return tuple(member.id for member in members if member.id not in reached)

    def peer_activity(self, *, timeout: float | None = None) -> dict[str, bool]:
        """Return whether the server is connected now, for each member ID that it has been connected to since its start.

        Needs no credentials. A server whose own attempts to connect fail reports false, even if the peer is connected.
        A server that has received a raft snapshot since its start, as a new member often does, may report true for a
        dead peer, because etcd goes on counting the connections from before that snapshot. Before 3.5.37, 3.6.18 and
        3.7.5, etcd also counts a machine that has vanished without closing its connections, for several minutes.

        :raises ClientError: the request failed, or the metrics have no etcd server ID.
        """
        counts = _parse_by_peer(_PEER_ACTIVITY, self._read_server_metrics(timeout))
        return {peer: count > 0 for peer, count in counts.items()}

    def peer_traffic(self, *, timeout: float | None = None) -> dict[str, float]:
        """Return the bytes of raft messages that the server has received since its start, by the sender's member ID.

        :raises ClientError: the request failed, or the metrics have no etcd server ID.
        """
        return _parse_by_peer(_PEER_RECEIVED_BYTES, self._read_server_metrics(timeout))

    def _read_server_metrics(self, timeout: float | None) -> str:
        metrics = self.metrics(timeout=timeout)
        if not _SERVER_ID.search(metrics):
            raise not_etcd_error(self.endpoint, "/metrics")
        return metrics

    def metrics(self, *, timeout: float | None = None) -> str:
        """Return the body of the server's ``/metrics`` page, whatever the HTTP status. Needs no credentials."""
        return self._transport.get("/metrics", timeout=timeout)[1]

    def move_leader(self, member_id: str, *, timeout: float | None = None) -> None:
        """Transfer leadership to a voter. Only the leader accepts this call.

        :raises Rejected: ``not leader``, or ``bad leader transferee`` for a learner or an unknown member.
        """
        self._change("Maintenance/MoveLeader", {"targetID": _decimal_id(member_id)}, timeout)

    def downgrade(self, action: str, target: str = "", *, timeout: float | None = None) -> None:
        """Validate, enable or cancel a downgrade of the whole cluster (etcd 3.6 and newer).

        :param action: ``VALIDATE``, ``ENABLE`` or ``CANCEL``.
        :param target: the minor version below the cluster's version, such as ``3.6``. Empty for ``CANCEL``.
        :raises Rejected: ``invalid downgrade target version``, or ``cluster has a downgrade job in progress``.
        """
        request = {"action": action, "version": target}
        self._change("Maintenance/Downgrade", request, timeout)

    # --- the membership ---

    def members(self, *, linearizable: bool = True, timeout: float | None = None) -> tuple[Member, ...]:
        """Return the member list from a linearizable read, or the server's local copy if ``linearizable`` is false.

        etcd 3.4 always returns the local copy, which is up to date just after a successful call of ``healthy``.

        :raises NotAMember: a gRPC proxy has listed itself instead of the members.
        """
        answer = self._transport.call("Cluster/MemberList", {"linearizable": linearizable}, timeout=timeout)
        members = tuple(_parse_member(entry) for entry in answer.get("members", ()))
        if not all(member.id for member in members):
            raise not_a_member_error(self.endpoint, "a gRPC proxy")
        self.verify_cluster(_hex_id(answer.get("header", {}).get("cluster_id")))
        return members

    def member_add(self, peer_urls: t.Sequence[str], *, learner: bool, timeout: float | None = None) -> Member:
        """Add a member to the member list, and return the new member. Its server must be started afterwards.

        :raises Rejected: another member has one of the URLs, too few members are started, or there are too many
            learners.
        :raises Unavailable: ``unhealthy cluster``, which etcd also reports for 5 s after the server or a peer has
            restarted.
        """
        request = {"peerURLs": list(peer_urls), "isLearner": learner}
        return _parse_member(self._change("Cluster/MemberAdd", request, timeout).get("member", {}))

    def member_remove(self, member_id: str, *, timeout: float | None = None) -> None:
        """Remove a member from the cluster.

        :raises NotFound: there is no such member, or the member has already been removed.
        """
        self._change("Cluster/MemberRemove", {"ID": _decimal_id(member_id)}, timeout)

    def member_update(self, member_id: str, peer_urls: t.Sequence[str], *, timeout: float | None = None) -> None:
        """Replace a member's peer URLs. Before etcd 3.5.31 and 3.6.12, this also turned a learner into a voter."""
        request = {"ID": _decimal_id(member_id), "peerURLs": list(peer_urls)}
        self._change("Cluster/MemberUpdate", request, timeout)

    def member_promote(self, member_id: str, *, timeout: float | None = None) -> None:
        """Promote a learner to a voter. Check its health first, because etcd even promotes a learner that is down.

        :raises Rejected: the member is not in sync with the leader, or is not a learner.
        """
        self._change("Cluster/MemberPromote", {"ID": _decimal_id(member_id)}, timeout)

    # --- alarms ---

    def alarms(self, *, timeout: float | None = None) -> tuple[Alarm, ...]:
        """Return all alarms of the cluster. Needs a leader."""
        answer = self._read("Maintenance/Alarm", {"action": "GET"}, timeout)
        return tuple(
            Alarm(member_id=_hex_id(entry.get("memberID")), kind=str(entry.get("alarm", "NONE")))
            for entry in answer.get("alarms", ())
        )

    def disarm(self, alarm: Alarm, *, timeout: float | None = None) -> None:
        """Disarm an alarm. etcd raises it again if the cause persists.

        Before 3.6, the cluster then accepts writes again even if another member still has a CORRUPT alarm.
        """
        request = {"action": "DEACTIVATE", "memberID": _decimal_id(alarm.member_id), "alarm": alarm.kind}
        self._change("Maintenance/Alarm", request, timeout)

    def compact(self, revision: int, *, timeout: float | None = None) -> None:
        """Discard the history before a revision, and wait until this server has removed the history from its database.

        It is not an error if the revision is already compacted.
        """
        try:
            self._change("KV/Compact", {"revision": str(revision), "physical": True}, timeout)
        except Rejected as error:
            if _COMPACTED not in str(error.details.get("reason", error.message)):
                raise

    def defragment(self, *, timeout: float) -> None:
        """Rewrite the server's database without its free pages. The server answers no other request in the meantime.

        The server needs free disk space for a second copy of the database. Otherwise etcd fails at one of the next
        writes.
        """
        self._change("Maintenance/Defragment", {}, timeout)

    def hash_kv(self, revision: int = 0, *, timeout: float | None = None) -> tuple[int, int]:
        """Return the hash of all keys at a revision (0: the latest), and the revision of the last compaction."""
        answer = self._read("Maintenance/HashKV", {"revision": str(revision)}, timeout)
        return int(answer.get("hash", 0)), int(answer.get("compact_revision", 0))

    def space(self, *, timeout: float | None = None) -> Space:
        """Return the size and quota of the server's database in bytes, from its metrics. Needs no credentials.

        :raises ClientError: the request failed, or either metric is missing.
        """
        text = self.metrics(timeout=timeout)
        size, quota = _DB_SIZE.search(text), _QUOTA.search(text)
        if size is None or quota is None:
            raise not_etcd_error(self.endpoint, "/metrics")
        return Space(int(float(size.group(1))), int(float(quota.group(1))))

    # --- keys ---

    def get(self, key: bytes, *, revision: int = 0, timeout: float | None = None) -> KeyValue | None:
        """Return a key with its value, at ``revision`` (0: the latest), or ``None`` if the key does not exist."""
        entries = self.get_range(KeyRange(key), revision=revision, timeout=timeout).entries
        return entries[0] if entries else None

    def get_many(self, keys: t.Sequence[bytes]) -> tuple[KeyValue, ...]:
        """Read keys in one request, and return the keys that exist. etcd's limits for transactions apply."""
        if len(keys) == 1:  # older versions reject even a read-only transaction if the database is full
            entry = self.get(keys[0])
            return () if entry is None else (entry,)
        reads = [{"request_range": {"key": _base64(key)}} for key in keys]
        responses = self._read("KV/Txn", {"success": reads}, None).get("responses", ())
        return tuple(
            _parse_key_value(fields) for response in responses for fields in response["response_range"].get("kvs", ())
        )

    def get_range(
        self,
        keys: KeyRange,
        *,
        keys_only: bool = False,
        limit: int = 0,
        revision: int = 0,
        serializable: bool = False,
        timeout: float | None = None,
    ) -> KeyPage:
        """Read the first ``limit`` keys of a range (0: all keys) in one request, at ``revision`` (0: the latest).

        The page has fewer keys if the reply would be too large. With ``serializable``, the server reads its local copy,
        which may be stale.
        """
        request = {
            **keys.request,
            "keys_only": keys_only,
            "limit": str(limit),
            "revision": str(revision),
            "serializable": serializable,
        }
        answer = self._read_range(request, timeout)
        entries = tuple(_parse_key_value(entry) for entry in answer.get("kvs", ()))
        return KeyPage(entries, int(answer.get("count", 0)), revision or _revision(answer))

    def _read_range(self, request: t.Mapping[str, t.Any], timeout: float | None) -> dict[str, t.Any]:
        """Send a range request, and repeat it with a lower ``limit`` while the reply is too large."""
        try:
            return self._read("KV/Range", request, timeout)
        except Rejected as error:
            limit = int(request["limit"])
            if limit <= 1 or error.details.get("reason") != REPLY_TOO_LARGE:
                raise
        return self._read_range({**request, "limit": str(max(1, limit // 8))}, timeout)

    def get_prefix(self, prefix: bytes, *, limit: int = 0) -> KeyPage:
        """Return the keys that begin with ``prefix``, or the first ``limit`` of them (0: all).

        ``b""`` matches all keys.

        The keys are read in pages of bounded size, all at the same revision.

        :raises InvalidInput: more than ``MAX_KEYS`` keys would be returned, or their values exceed ``MAX_VALUE_BYTES``.
        """
        for _attempt in range(_MAX_READ_ATTEMPTS - 1):
            try:
                return self._get_prefix(prefix, limit)
            except Rejected as error:
                if _COMPACTED not in str(error.details.get("reason")):
                    raise
        return self._get_prefix(prefix, limit)

    def _get_prefix(self, prefix: bytes, limit: int) -> KeyPage:
        """Read the keys with a prefix, or the first ``limit`` (0: all), in pages at the revision of the first page.

        The result has all entries that were read, and the ``count`` of all keys with the prefix, even beyond ``limit``.
        """
        keys = KeyRange.of_prefix(prefix)
        first = page = self.get_range(keys, limit=min(limit or _FIRST_PAGE_KEYS, _FIRST_PAGE_KEYS))
        number = min(limit or first.count, first.count)
        entries, size = list(first.entries), 0
        while True:
            size += sum(len(entry.value) for entry in page.entries)
            if number > MAX_KEYS or size > MAX_VALUE_BYTES:
                raise _too_many_keys_error(prefix, first.count)
            if len(entries) >= number or not page.entries:
                return dataclasses.replace(first, entries=tuple(entries))
            rest, length = KeyRange(entries[-1].key + b"\0", keys.end), min(number - len(entries), next_page_size(page))
            page = self.get_range(rest, limit=length, revision=first.revision)
            entries += page.entries

    def put(self, key: bytes, value: bytes, *, timeout: float | None = None) -> int:
        """Write a key, and return the new revision.

        If ``Unreachable`` or ``Unavailable`` is raised, the key may have been written nevertheless.
        """
        request = {"key": _base64(key), "value": _base64(value)}
        return _revision(self._change("KV/Put", request, timeout))

    def write_if(self, writes: t.Sequence[Write], *, timeout: float | None = None) -> int | None:
        """Apply all writes in one transaction if each write's key still has the write's ``mod_revision``.

        Return the new revision, or ``None`` if a revision differs and nothing was written.
        """
        compare = [
            {"key": _base64(write.key), "target": "MOD", "result": "EQUAL", "mod_revision": str(write.mod_revision)}
            for write in writes
        ]
        answer = self._change("KV/Txn", {"compare": compare, "success": list(map(_operation, writes))}, timeout)
        return _revision(answer) if answer.get("succeeded") else None

    def delete(self, key: bytes, *, prefix: bool = False, timeout: float | None = None) -> int:
        """Delete a key, or with ``prefix`` all keys that begin with it. Return the number of deleted keys."""
        return self.delete_range(KeyRange.of_prefix(key) if prefix else KeyRange(key), timeout=timeout)

    def delete_range(self, keys: KeyRange, *, timeout: float | None = None) -> int:
        """Delete all keys of a range atomically. Return the number of deleted keys."""
        return int(self._change("KV/DeleteRange", keys.request, timeout).get("deleted", 0))

    # --- leases ---

    def lease_grant(self, ttl: int, *, timeout: float | None = None) -> int:
        """Grant a lease of ``ttl`` seconds and return its ID."""
        return int(self._change("Lease/LeaseGrant", {"TTL": str(ttl)}, timeout)["ID"])

    def lease_revoke(self, lease: int, *, timeout: float | None = None) -> None:
        """Revoke a lease and delete its keys.

        :raises NotFound: the lease has expired, or does not exist.
        """
        self._change("Lease/LeaseRevoke", {"ID": str(lease)}, timeout)

    def has_lease(self, lease: int) -> bool:
        """Return whether a lease exists, which means that it has neither expired nor been revoked."""
        return int(self._read("Lease/LeaseTimeToLive", {"ID": str(lease)}, None).get("TTL", 0)) >= 0

    def count_leases(self, *, timeout: float | None = None) -> int:
        """Return the number of leases in the cluster."""
        return len(self._read("Lease/LeaseLeases", {}, timeout).get("leases", ()))

    # --- users and roles ---

    def is_auth_enabled(self, *, timeout: float | None = 6.0) -> bool:
        """Return whether authentication is enabled. This needs no credentials, and works with every etcd version.

        A read decides if possible, because etcd's standard alerts count a login as a failure of the server while
        authentication is off.

        :raises ClientError: the server cannot tell.
        """
        try:
            self.get_range(KeyRange(b"health"), keys_only=True, serializable=True, timeout=timeout)
            if self._transport.reads_without_user(timeout=timeout):
                return False
            self._read("Auth/Authenticate", {"name": "", "password": ""}, timeout)
        except PermissionDenied:
            return True
        except ClientError as error:
            reason = error.details.get("reason", "")
            if AUTHENTICATION_OFF in reason:
                return False
            if NO_USER not in reason and WRONG_PASSWORD not in reason:
                raise
        return True

    def read_auth(self, call: str, request: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        """Make a call that reads users or roles, such as ``UserGet``.

        Request and response are in the gateway's JSON.
        """
        return self._read(f"Auth/{call}", request, None)

    def change_auth(self, call: str, request: t.Mapping[str, t.Any]) -> None:
        """Make a call that changes users or roles, such as ``UserAdd``. The request is in the gateway's JSON."""
        self._change(f"Auth/{call}", request, None)


def connect(endpoint: str, connection: Connection, *, transport: str | TransportFactory = "auto") -> Client:
    """Create a client for the server at a client URL or at ``HOST:PORT``, without connecting yet.

    :param transport: a key of ``TRANSPORTS``, or a function that creates the transport.
    :raises InvalidInput: the endpoint or a certificate file is not valid.
    """
    url = normalize_endpoint(endpoint, uses_tls=bool(connection.ca_path or connection.client_cert))
    create_transport = TRANSPORTS[transport] if isinstance(transport, str) else transport
    if connection.user and not may_send_login(url, connection.task_urls):
        return Client(WithheldLoginTransport(url, connection, create_transport), connection.cluster_id)
    return Client(create_transport(url, connection), connection.cluster_id)


def _hex_id(decimal: t.Any) -> str:
    """Convert a decimal ID from etcd's JSON to hexadecimal. Return an empty string for 0 or a missing ID."""
    number = int(decimal or 0)
    return format(number, "x") if number else ""


def _decimal_id(member_id: str) -> str:
    """Convert a hexadecimal member ID to the decimal string of etcd's JSON. An empty ID gives ``"0"``."""
    return str(int(member_id or "0", 16))  # a CORRUPT alarm may have no member ID


def _parse_member(entry: t.Mapping[str, t.Any]) -> Member:
    """Convert etcd's JSON to a ``Member`` with a hexadecimal ID."""
    return Member(
        id=_hex_id(entry.get("ID")),
        name=str(entry.get("name", "")),
        peer_urls=tuple(entry.get("peerURLs", ())),
        client_urls=tuple(entry.get("clientURLs", ())),
        is_learner=bool(entry.get("isLearner", False)),
    )


def _parse_key_value(entry: t.Mapping[str, t.Any]) -> KeyValue:
    """Convert etcd's JSON to a ``KeyValue``, decoding the Base64 key and value."""
    return KeyValue(
        key=base64.b64decode(entry.get("key", "")),
        value=base64.b64decode(entry.get("value", "")),
        create_revision=int(entry.get("create_revision", 0)),
        mod_revision=int(entry.get("mod_revision", 0)),
        version=int(entry.get("version", 0)),
        lease=int(entry.get("lease", 0)),
    )


def _revision(answer: t.Mapping[str, t.Any]) -> int:
    """Return the revision in the header of a response, or 0 if there is none."""
    return int(answer.get("header", {}).get("revision", 0))


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode("ascii")


def _operation(write: Write) -> dict[str, t.Any]:
    """Convert a write to the put or delete operation of a transaction, in etcd's JSON."""
    if write.value is None:
        return {"request_delete_range": {"key": _base64(write.key)}}
    return {"request_put": {"key": _base64(write.key), "value": _base64(write.value), "lease": str(write.lease)}}


def next_page_size(page: KeyPage) -> int:
    """Return how many keys to request for the page after ``page``, so that the response stays near ``_PAGE_BYTES``.

    The estimate assumes that neighboring keys have values as large as the largest in ``page``, which must not be empty.
    """
    largest = max(len(entry.value) for entry in page.entries)
    return max(1, min(10 * len(page.entries), _PAGE_BYTES // (largest + _KEY_OVERHEAD_BYTES)))


def _too_many_keys_error(prefix: bytes, count: int) -> InvalidInput:
    """Build the error for a prefix whose keys exceed the limits of ``get_prefix``."""
    return InvalidInput(
        f"{count} keys begin with {prefix.decode('utf-8', 'replace')!r}. One read is limited to {MAX_KEYS} keys and "
        f"{MAX_VALUE_BYTES >> 20} MiB of values.",
        remedy="Use a longer prefix.",
    )


def _parse_by_peer(series: re.Pattern[str], metrics: str) -> dict[str, float]:
    return {peer: float(value) for peer, value in series.findall(metrics)}
