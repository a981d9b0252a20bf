# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fakes a cluster that responds like etcd's HTTP gateway, as far as the client uses the gateway."""

from __future__ import annotations

import base64
import dataclasses
import json
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import response_error
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ClientError, Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock

Answer = t.Dict[str, t.Any]
Request = t.Mapping[str, t.Any]


class HeldLock:
    """The cluster-wide lock of a run that already holds it."""

    held = True

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_error: object) -> None:
        self.release()

    def renew(self) -> None:
        """Do nothing, because the lock never expires."""

    def release(self) -> None:
        """Do nothing, because no other run waits for the lock."""


@dataclasses.dataclass
class FakeMember:
    """A member and its server. ``up`` means that the process runs, and ``published`` that it has ever started."""

    id: int
    name: str
    up: bool = True
    published: bool = True
    is_learner: bool = False
    version: str = "3.6.16"
    raft_index: int = 10
    peer_urls: tuple[str, ...] = ()
    in_sync: bool = True
    size: int = 20480
    used: int = 16384
    hash: int = 7

    @property
    def url(self) -> str:
        return f"http://{self.name}.example:2379"

    def to_json(self) -> Answer:
        """Return the member list entry, without zero and empty values, as the gateway does."""
        entry: Answer = {
            "ID": str(self.id),
            "name": self.name if self.published else "",
            "peerURLs": list(self.peer_urls or (f"http://{self.name}.example:2380",)),
            "clientURLs": [self.url] if self.published else [],
            "isLearner": self.is_learner,
        }
        return {key: value for key, value in entry.items() if value}


class FakeCluster(FakeMonotonicClock):
    """A cluster with the members ``n1``, ``n2``, … and the IDs 0xa1, 0xa2, …, led by ``n1``.

    Tests may change any attribute:

    * ``users`` maps names to passwords, and is empty while authentication is off. All users have all permissions.
    * ``asked`` records each request as ``(member name, RPC or path)``.
    * ``now`` is the test's clock. No member can be added before ``settles``, as in the first 5 s after servers start.
    * An RPC in ``loses`` is executed, but its response is lost. An RPC in ``hangs`` times out without being executed.
      Each entry applies to one call.
    """

    def __init__(self, size: int = 3, *, cluster_id: int = 0xC1) -> None:
        super().__init__()
        self.id = cluster_id
        self.members = {f"n{number}": FakeMember(0xA0 + number, f"n{number}") for number in range(1, size + 1)}
        self.leader: str | None = "n1"
        self.alarms: list[Alarm] = []
        self.keys: dict[bytes, tuple[bytes, int, int, int]] = {}
        self.revision = 1
        self.leases = 0
        self.unrevoked_leases: set[int] = set()
        self.leased: dict[bytes, int] = {}
        self.term = 2
        self.users: dict[str, str] = {}
        self.asked: list[tuple[str, str]] = []
        self.settles = 0.0
        self.max_learners = 1
        self.max_txn_ops = 128
        self.max_txn_json_bytes = 2 << 20
        self.loses: list[str] = []
        self.hangs: list[str] = []
        self.downgrade = ""
        self.compacted = 0
        self.defragmented: list[str] = []

    @property
    def has_quorum(self) -> bool:
        voters = [member for member in self.members.values() if not member.is_learner]
        return sum(member.up for member in voters) > len(voters) // 2

    def start(self, name: str) -> None:
        """Mark a member's server as running and published."""
        self.members[name].up = self.members[name].published = True

    def transport(self, name: str, *, user: str = "", password: str = "") -> FakeTransport:
        return FakeTransport(self, self.members[name].url, user=user, password=password)

    def client(self, name: str, *, user: str = "", password: str = "") -> Client:
        return Client(self.transport(name, user=user, password=password))

    def connect(self, endpoint: str, *, user: str = "", password: str = "") -> Client:
        """Return a client for an endpoint, as a factory for the code under test. Unknown endpoints are down."""
        return Client(FakeTransport(self, endpoint, user=user, password=password))


class FakeTransport:
    """The transport to one server of a ``FakeCluster``."""

    def __init__(self, cluster: FakeCluster, endpoint: str, *, user: str = "", password: str = "") -> None:
        self.endpoint = endpoint
        self._cluster = cluster
        self._user = user
        self._password = password
        self._rpcs: dict[str, t.Callable[[FakeMember, Request], Answer]] = {
            "Auth/Authenticate": lambda _member, _request: {},
            "Auth/UserGet": lambda _member, _request: {},
            "Cluster/MemberAdd": self._member_add,
            "Cluster/MemberList": self._member_list,
            "Cluster/MemberPromote": self._member_promote,
            "Cluster/MemberRemove": self._member_remove,
            "Cluster/MemberUpdate": self._member_update,
            "KV/Compact": self._compact,
            "KV/DeleteRange": self._delete_range,
            "KV/Put": self._put,
            "KV/Range": self._range,
            "KV/Txn": self._txn,
            "Lease/LeaseGrant": self._lease_grant,
            "Lease/LeaseLeases": lambda _member, _request: {
                "leases": [{"ID": str(one)} for one in set(cluster.leased.values())]
            },
            "Lease/LeaseRevoke": self._lease_revoke,
            "Lease/LeaseTimeToLive": lambda _member, request: {
                "TTL": "60" if int(request["ID"]) in cluster.unrevoked_leases else "-1"
            },
            "Maintenance/Alarm": self._alarm,
            "Maintenance/Defragment": self._defragment,
            "Maintenance/Downgrade": self._downgrade,
            "Maintenance/HashKV": lambda member, _request: {"hash": member.hash, "compact_revision": "-1"},
            "Maintenance/MoveLeader": self._move_leader,
            "Maintenance/Status": self._status,
        }

    def reads_without_user(self, *, timeout: float | None = None) -> bool:
        return not self._user

    def call(self, rpc: str, request: Request, *, timeout: float | None = None) -> Answer:
        member = self._member(rpc)
        cluster = self._cluster
        if rpc in cluster.hangs:
            cluster.hangs.remove(rpc)
            raise Unreachable(f"{self.endpoint} did not answer within {timeout} s.", endpoint=self.endpoint)
        if cluster.users and self._user and member.is_learner:
            raise self._error("Auth/Authenticate", 400, 9, "rpc not supported for learner")
        if cluster.users and cluster.users.get(self._user) != self._password:
            if self._user:
                raise self._error(rpc, 400, 3, "authentication failed, invalid user ID or password")
            raise self._error(rpc, 400, 3, "user name is empty")
        if member.is_learner and rpc != "Maintenance/Status":
            raise self._error(rpc, 400, 9, "rpc not supported for learner")
        local = rpc == "Maintenance/Status" or (rpc == "Cluster/MemberList" and not request.get("linearizable"))
        if not cluster.has_quorum and not local:
            raise self._error(rpc, 503, 14, "request timed out")
        header = {"cluster_id": str(cluster.id), "member_id": str(member.id), "raft_term": str(cluster.term)}
        answer = self._rpcs[rpc](member, request)
        if rpc in cluster.loses:
            cluster.loses.remove(rpc)
            raise Unreachable(f"{self.endpoint} did not answer within {timeout} s.", endpoint=self.endpoint)
        return {"header": {**header, "revision": str(cluster.revision)}, **answer}

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        member = self._member(path)
        if path == "/version":
            cluster = member.version.rpartition(".")[0] + ".0"
            return 200, json.dumps({"etcdserver": member.version, "etcdcluster": cluster})
        if path == "/metrics":
            return 200, f'# TYPE etcd_server_id gauge\netcd_server_id{{server_id="{member.id:x}"}} 1\n'
        if not path.startswith("/health"):
            return 404, "404 page not found\n"
        reason = "" if self._cluster.has_quorum and self._cluster.leader else "RAFT NO LEADER"
        for alarm in self._cluster.alarms:
            if f"exclude={alarm.kind}" not in path:
                reason = f"ALARM {alarm.kind}"
        return (503 if reason else 200), json.dumps({"health": "false" if reason else "true", "reason": reason})

    def close(self) -> None:
        pass

    def _member(self, subject: str) -> FakeMember:
        for member in self._cluster.members.values():
            if member.url == self.endpoint and member.up:
                self._cluster.asked.append((member.name, subject))
                return member
        raise Unreachable(f"{self.endpoint} cannot be reached: [Errno 111] Connection refused.", endpoint=self.endpoint)

    def _error(self, rpc: str, status: int, code: int, message: str) -> ClientError:
        body = json.dumps({"code": code, "message": f"etcdserver: {message}"})
        return response_error(self.endpoint, rpc, status, body)

    def _refuse(self, rpc: str, message: str) -> t.NoReturn:
        raise self._error(rpc, 400, 9, message)

    # --- membership ---

    def _find(self, rpc: str, identity: t.Any) -> FakeMember:
        for member in self._cluster.members.values():
            if member.id == int(identity):
                return member
        raise self._error(rpc, 404, 5, "member not found")

    def _listed(self) -> Answer:
        return {"members": [member.to_json() for member in self._cluster.members.values()]}

    def _member_list(self, member: FakeMember, request: Request) -> Answer:
        return self._listed()

    def _member_add(self, member: FakeMember, request: Request) -> Answer:
        """Add a member if a quorum of the new size is connected (strict-reconfig-check of 3.5.30 and 3.6.11)."""
        members = self._cluster.members
        urls = tuple(request["peerURLs"])
        learner = bool(request.get("isLearner"))
        voters = [known for known in members.values() if not known.is_learner]
        needed = (len(voters) + 1) // 2 + 1
        started = sum(known.published for known in voters)
        if not learner and started < needed and not len(voters) == started == 1:
            self._refuse("Cluster/MemberAdd", "re-configuration failed due to not enough started members")
        connected = sum(known.up for known in voters)
        if self._cluster.now < self._cluster.settles or (connected < needed and len(voters) > 1):
            raise self._error("Cluster/MemberAdd", 503, 14, "unhealthy cluster")
        if any(set(urls) & set(known.to_json()["peerURLs"]) for known in members.values()):
            self._refuse("Cluster/MemberAdd", "Peer URLs already exists")
        if learner and sum(known.is_learner for known in members.values()) >= self._cluster.max_learners:
            self._refuse("Cluster/MemberAdd", "too many learner members in cluster")
        number = max(known.id for known in members.values()) + 1
        name = f"n{number - 0xA0}"
        members[name] = FakeMember(number, name, up=False, published=False, is_learner=learner, peer_urls=urls)
        return {"member": members[name].to_json(), **self._listed()}

    def _member_remove(self, member: FakeMember, request: Request) -> Answer:
        """Remove a member, with etcd's strict-reconfig-check."""
        going = self._find("Cluster/MemberRemove", request["ID"])
        members = self._cluster.members
        others = [known for known in members.values() if not known.is_learner and known is not going]
        if not going.is_learner:
            if sum(known.published for known in others) < len(others) // 2 + 1:
                self._refuse("Cluster/MemberRemove", "re-configuration failed due to not enough started members")
            connected = sum(known.up for known in others) if self._cluster.now >= self._cluster.settles else 0
            if going.up and connected < len(others) // 2 + 1:
                raise self._error("Cluster/MemberRemove", 503, 14, "unhealthy cluster")
        del members[going.name]
        if going.name == self._cluster.leader:
            self._cluster.leader = next((known.name for known in others if known.up), None)
            self._cluster.term += 1
        return self._listed()

    def _member_update(self, member: FakeMember, request: Request) -> Answer:
        self._find("Cluster/MemberUpdate", request["ID"]).peer_urls = tuple(request["peerURLs"])
        return self._listed()

    def _member_promote(self, member: FakeMember, request: Request) -> Answer:
        learner = self._find("Cluster/MemberPromote", request["ID"])
        if not learner.is_learner:
            self._refuse("Cluster/MemberPromote", "can only promote a learner member")
        if not learner.in_sync:
            self._refuse("Cluster/MemberPromote", "can only promote a learner member which is in sync with leader")
        learner.is_learner = False
        return self._listed()

    # --- a server ---

    def _status(self, member: FakeMember, request: Request) -> Answer:
        cluster = self._cluster
        led = cluster.leader is not None and cluster.has_quorum
        answer: Answer = {
            "version": member.version,
            "dbSize": str(member.size),
            "dbSizeInUse": str(member.used),
            "leader": str(cluster.members[t.cast("str", cluster.leader)].id) if led else "",
            "raftIndex": str(member.raft_index),
            "raftAppliedIndex": str(member.raft_index),
            "raftTerm": str(cluster.term),
            "isLearner": member.is_learner,
            "errors": [f"alarm:{one.kind}" for one in cluster.alarms] if led else ["etcdserver: no leader"],
            "downgradeInfo": {"enabled": True, "targetVersion": cluster.downgrade} if cluster.downgrade else {},
        }
        return {key: value for key, value in answer.items() if value}

    def _downgrade(self, member: FakeMember, request: Request) -> Answer:
        rpc, cluster = "Maintenance/Downgrade", self._cluster
        if request["action"] == "CANCEL":
            cluster.downgrade = ""
        elif cluster.downgrade:
            self._refuse(rpc, "etcdserver: cluster has a downgrade job in progress")
        elif request["version"] != "3.5":
            self._refuse(rpc, "etcdserver: invalid downgrade target version")
        elif request["action"] == "ENABLE":
            cluster.downgrade = "3.5.0"
        return {"version": "3.6.0"}

    def _alarm(self, member: FakeMember, request: Request) -> Answer:
        return {
            "alarms": [
                {"memberID": str(int(alarm.member_id, 16)), "alarm": alarm.kind} for alarm in self._cluster.alarms
            ]
        }

    def _compact(self, member: FakeMember, request: Request) -> Answer:
        if int(request["revision"]) <= self._cluster.compacted:
            raise self._error("KV/Compact", 400, 11, "mvcc: required revision has been compacted")
        self._cluster.compacted = int(request["revision"])
        return {}

    def _defragment(self, member: FakeMember, _request: Request) -> Answer:
        self._cluster.defragmented.append(member.name)
        member.size = member.used
        return {}

    def _move_leader(self, member: FakeMember, request: Request) -> Answer:
        if member.name != self._cluster.leader:
            raise self._error("Maintenance/MoveLeader", 400, 9, "not leader")
        target = self._find("Maintenance/MoveLeader", request["targetID"])
        if target.is_learner:
            raise self._error("Maintenance/MoveLeader", 400, 9, "bad leader transferee")
        if not target.up:
            raise self._error("Maintenance/MoveLeader", 503, 14, "request timed out, leader transfer took too long")
        self._cluster.leader = target.name
        self._cluster.term += 1
        return {}

    # --- keys ---

    def _selected(self, request: Request) -> list[bytes]:
        start = base64.b64decode(request["key"])
        if not request.get("range_end"):
            return [start] if start in self._cluster.keys else []
        end = base64.b64decode(request["range_end"])
        return sorted(key for key in self._cluster.keys if key >= start and (end == b"\0" or key < end))

    def _range(self, member: FakeMember, request: Request) -> Answer:
        """Return the selected keys at the current revision, regardless of the requested revision."""
        selected = self._selected(request)
        found = selected[: int(request.get("limit", 0)) or None]
        entries = []
        for key in found:
            value, created, modified, version = self._cluster.keys[key]
            entry = {
                "key": base64.b64encode(key).decode(),
                "create_revision": str(created),
                "mod_revision": str(modified),
                "version": str(version),
            }
            if key in self._cluster.leased:
                entry["lease"] = str(self._cluster.leased[key])
            if value and not request.get("keys_only"):
                entry["value"] = base64.b64encode(value).decode()
            entries.append(entry)
        return {"kvs": entries, "count": str(len(selected))} if entries else {}

    def _put(self, member: FakeMember, request: Request) -> Answer:
        key = base64.b64decode(request["key"])
        self._cluster.revision += 1
        revision = self._cluster.revision
        previous = self._cluster.keys.get(key)
        created, version = (previous[1], previous[3] + 1) if previous else (revision, 1)
        self._cluster.keys[key] = (base64.b64decode(request["value"]), created, revision, version)
        self._cluster.leased.pop(key, None)
        if int(request.get("lease", 0)):
            self._cluster.leased[key] = int(request["lease"])
        return {}

    def _lease_grant(self, member: FakeMember, request: Request) -> Answer:
        self._cluster.leases += 1
        self._cluster.unrevoked_leases.add(self._cluster.leases)
        return {"ID": str(self._cluster.leases), "TTL": request["TTL"]}

    def _lease_revoke(self, member: FakeMember, request: Request) -> Answer:
        self._cluster.unrevoked_leases.discard(int(request["ID"]))
        for key in [key for key, lease in self._cluster.leased.items() if lease == int(request["ID"])]:
            del self._cluster.leased[key], self._cluster.keys[key]
        return {}

    def _delete_range(self, member: FakeMember, request: Request) -> Answer:
        found = self._selected(request)
        for key in found:
            del self._cluster.keys[key]
        self._cluster.revision += bool(found)
        return {"deleted": str(len(found))} if found else {}

    def _txn(self, member: FakeMember, request: Request) -> Answer:
        if len(request["success"]) > self._cluster.max_txn_ops:
            self._refuse("KV/Txn", "too many operations in txn request")
        if len(json.dumps(request)) > self._cluster.max_txn_json_bytes:
            self._refuse("KV/Txn", "request is too large")
        if "compare" not in request:
            ranges = [self._range(member, operation["request_range"]) for operation in request["success"]]
            return {"succeeded": True, "responses": [{"response_range": answer} for answer in ranges]}
        for compare in request["compare"]:
            entry = self._cluster.keys.get(base64.b64decode(compare["key"]))
            if int(compare["mod_revision"]) != (entry[2] if entry else 0):
                return {}
        for operation in request["success"]:
            if "request_put" in operation:
                self._put(member, operation["request_put"])
            else:
                self._delete_range(member, operation["request_delete_range"])
        return {"succeeded": True}
