# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the history of changes in the WAL archive with the writes that the clients have recorded."""

from __future__ import annotations

import base64
import concurrent.futures
import contextlib
import random
import re
import statistics
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history import read
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.query import HistoryRequest, read_history
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import decode_request
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import (
    NewMember,
    move_into_place,
    stage_restored_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import take_verified_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import PRECISION_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import dataclass_from_mapping
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.modules import history_info
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.history.table import format_history
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, archivers, history
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import (
    ETCD_3_5,
    ETCD_3_6,
    NEWEST_VERSION,
    versions_except,
    versions_since,
)

ROOT = Connection(user="root", password="pw")
USERS = ("root", "ann", "bob")

__all__ = ("archivers",)


def text(value: str) -> str:
    return base64.b64encode(value.encode()).decode()


def turn_on_authentication(client: Client) -> None:
    """Enable authentication. All users may write below /app/, and only root may write elsewhere."""
    keys = {"permType": "READWRITE", "key": text("/app/"), "range_end": text("/app0")}
    client.change_auth("RoleAdd", {"name": "app"})
    client.change_auth("RoleGrantPermission", {"name": "app", "perm": keys})
    client.change_auth("RoleAdd", {"name": "root"})
    for user in USERS:
        client.change_auth("UserAdd", {"name": user, "password": "pw"})
        client.change_auth("UserGrantRole", {"user": user, "role": "root" if user == "root" else "app"})
    client.change_auth("AuthEnable", {})


class Noted(t.NamedTuple):
    """An acknowledged write, with the times at which its request began and ended."""

    user: str
    member: str
    revision: int
    began: float
    ended: float


class Writer:
    """A client that changes shared keys with all kinds of requests, and records its acknowledged changes."""

    def __init__(self, cluster: Cluster, user: str, seed: int, refused: float) -> None:
        """Connect to all members. ``refused`` is the fraction of requests that are meant to be rejected by etcd."""
        self._chance, self._refused = random.Random(seed), refused
        self._user = user
        self._clients = {name: cluster.client(name, Connection(user=user, password="pw")) for name in cluster.servers}
        self.noted: list[Noted] = []

    def write(self, number: int) -> list[Noted]:
        for _request in range(number):
            rpc, request = self._request()
            name = self._chance.choice(list(self._clients))
            began = time.time()
            with contextlib.suppress(QuorumError):  # etcd rejects some requests
                answer = self._clients[name]._change(f"KV/{rpc}", request, None)
                if _has_changed(rpc, answer):
                    revision = int(answer["header"]["revision"])
                    self.noted.append(Noted(self._user, name, revision, began, time.time()))
        return self.noted

    def _request(self) -> tuple[str, dict[str, t.Any]]:
        key, value = text(f"/app/{self._chance.randrange(6)}"), text(str(self._chance.randrange(3)))
        put = {"key": key, "value": value}
        is_equal = [{"key": key, "target": "VALUE", "value": value}]
        both = [{"request_put": put}, {"request_put": {"key": text("/app/both"), "value": value}}]
        remove = [{"request_delete_range": {"key": key}}]
        nested = [{"request_txn": {"compare": is_equal, "success": remove, "failure": both}}]
        is_there = [{"key": key, "target": "VERSION", "result": "GREATER", "version": "0"}]
        refused = (
            ("Put", {**put, "lease": "123"}),  # there is no such lease
            ("Put", {**put, "key": text("/app/missing"), "ignore_value": True}),
            ("Put", {**put, "key": text("/root")}),  # only root may write this key
        )
        accepted = (
            ("Put", put),
            ("Put", put),
            ("Put", {**put, "lease": str(self._lease())}),
            ("DeleteRange", {"key": key}),
            ("DeleteRange", {"key": text("/app/"), "range_end": text("/app0")}),
            ("Txn", {"compare": is_equal, "success": both, "failure": remove}),
            ("Txn", {"compare": is_equal, "success": both}),
            ("Txn", {"compare": is_there, "success": nested, "failure": [{"request_put": put}]}),
            ("Txn", {"compare": is_there, "success": [{"request_put": {"key": key, "ignore_value": True}}]}),
            ("Txn", {"compare": is_there, "success": [{"request_put": {**put, "ignore_lease": True}}]}),
        )
        return self._chance.choice(refused if self._chance.random() < self._refused else accepted)

    def _lease(self) -> int:
        """Grant a lease and return its ID. Half of the time, also grant and revoke a lease without keys."""
        client = next(iter(self._clients.values()))
        lease = client.lease_grant(3600)
        if self._chance.random() < 0.5:
            client.lease_revoke(client.lease_grant(3600))
        return lease


def _has_changed(rpc: str, answer: t.Mapping[str, t.Any]) -> bool:
    """Return whether a response shows that its request created a new revision."""
    if rpc == "DeleteRange":
        return int(answer.get("deleted", 0)) > 0
    return rpc == "Put" or any(map(_has_written, answer.get("responses", ())))


def _has_written(response: t.Mapping[str, t.Any]) -> bool:
    inner = response.get("response_txn", {})
    deleted = int(response.get("response_delete_range", {}).get("deleted", 0))
    return "response_put" in response or deleted > 0 or any(map(_has_written, inner.get("responses", ())))


@pytest.mark.parametrize(
    ("version", "refused"),
    [
        *(pytest.param(version, 0.03, marks=pytest.mark.soak) for version in versions_except(NEWEST_VERSION)),
        (NEWEST_VERSION, 0.03),
        (NEWEST_VERSION, 0.4),
    ],
)
def test_each_change_has_its_user(
    clusters: t.Callable[..., Cluster],
    archivers: t.Callable[..., Archiver],
    tmp_path: Path,
    version: str,
    refused: float,
) -> None:
    """Three clients write concurrently, with raft snapshots and compactions.

    etcd logs only some rejections if there are many. A change may then list several users, but they always include the
    right user.
    """
    cluster = clusters(version).bootstrap(1, ETCD_SNAPSHOT_COUNT="300")
    cluster.client().put(b"/app/0", b"before")
    turn_on_authentication(cluster.client())
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", connection=ROOT)
    archiver.wait()
    writers = [Writer(cluster, user, seed, refused) for seed, user in enumerate(USERS)]
    root = cluster.client(connection=ROOT)
    for _round in range(3):
        with concurrent.futures.ThreadPoolExecutor() as threads:
            list(threads.map(lambda writer: writer.write(100), writers))
        root.compact(root.put(b"/compacted", b"") - 20)
    archiver.wait()
    changes, gaps = history(archiver, version)
    found = {change.revision: change for change in changes}
    truth = [noted for writer in writers for noted in writer.noted]
    assert not gaps
    assert sorted(found) == list(range(2, max(found) + 1))
    uncertain = [noted for noted in truth if len(found[noted.revision].users) > 1]
    few = max(0.03, refused / 5) * len(truth)
    assert len(uncertain) <= few
    wrong = [f"{noted} {found[noted.revision]}" for noted in truth if noted.user not in found[noted.revision].users]
    assert "\n".join(wrong) == ""
    assert [noted for noted in truth if found[noted.revision].members != (noted.member,)] == []
    # A change is not exact if several requests could have made it, even if they all came from one user.
    late = [found[noted.revision].time - noted.ended for noted in truth if found[noted.revision].exact]
    assert len(truth) - len(late) <= few
    assert statistics.median(late) < 0.1
    assert max(late) <= PRECISION_SECONDS


def test_a_long_log_is_read_in_portions(
    clusters: t.Callable[..., Cluster],
    archivers: t.Callable[..., Archiver],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Identical writes of alternating users are told apart across portions, and earlier portions are not decoded."""
    monkeypatch.setattr(replay, "PORTION_BYTES", 1)  # one portion for each archive file
    cluster = clusters(NEWEST_VERSION).bootstrap(1)
    turn_on_authentication(cluster.client())
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", connection=ROOT)
    writers = [cluster.client(connection=Connection(user=user, password="pw")) for user in ("ann", "bob")]

    def write(pairs: int) -> None:
        for _pair in range(pairs):
            for writer in writers:
                writer.put(b"/app/a", b"same")
        archiver.wait()

    archiver.wait()
    for _piece in range(2):
        write(25)
    since = time.time() + 2  # names of archive files have whole seconds
    archiver.wait(since + 1)
    write(10)
    changes, _gaps = history(archiver, NEWEST_VERSION)
    assert [change.users for change in changes] == 60 * [("ann",), ("bob",)]
    seen = mock.Mock(side_effect=decode_request)
    monkeypatch.setattr(read, "decode_request", seen)
    assert history(archiver, NEWEST_VERSION, logs=2, since=since)[0] == changes[-20:]
    assert seen.call_count < 100


def requests_for(chance: random.Random) -> list[tuple[str, dict[str, t.Any], str]]:
    """Return random changes of users and roles, each with its expected text in the history.

    etcd rejects many of the changes, because a user or role is missing or already exists.
    """
    name, role = chance.choice(["bob", "eve", "root"]), chance.choice(["app", "web", "root"])
    key, end = chance.choice([("/b", "/c"), ("/b", "/a"), ("", "/c")])
    permission = {"permType": "READ", "key": text(key), "range_end": text(end)}
    range_of_role = {"role": role, "key": text("/b"), "range_end": text("/c")}
    return [
        ("UserAdd", {"name": name, "password": "pw"}, f"user {name} added"),
        ("UserDelete", {"name": name}, f"user {name} deleted"),
        ("UserChangePassword", {"name": name, "password": "pw"}, f"password of the user {name} changed"),
        ("UserGrantRole", {"user": name, "role": role}, f"user {name} got the role {role}"),
        ("UserGrantRole", {"user": "ann", "role": "root"}, "user ann got the role root"),
        ("UserRevokeRole", {"name": name, "role": role}, f"user {name} lost the role {role}"),
        ("UserRevokeRole", {"name": "ann", "role": "root"}, "user ann lost the role root"),
        ("RoleAdd", {"name": role}, f"role {role} added"),
        ("RoleDelete", {"role": role}, f"role {role} deleted"),
        ("RoleGrantPermission", {"name": role, "perm": permission}, f"role {role} may read /b*"),
        ("RoleRevokePermission", range_of_role, f"role {role} lost its permission for /b*"),
    ]


def time_between_changes(archiver: Archiver) -> float:
    """Return a time from which a history has all later changes, and none of the earlier changes.

    A change is dated to one of the archiver's polls, and a search tolerates an error of one poll interval (0.1 s).
    """
    archiver.wait()
    boundary = time.time() + 0.3
    archiver.wait(boundary)
    return boundary


@pytest.mark.parametrize("version", versions_since(ETCD_3_5))
def test_what_etcd_has_refused_did_not_happen(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path, version: str
) -> None:
    """All users attempt changes that need the role root, while they gain and lose that role."""
    cluster = clusters(version).bootstrap(1)
    nobody, chance, done = cluster.client(), random.Random(version), []
    with pytest.raises(QuorumError):
        nobody.change_auth("AuthEnable", {})  # the user root does not exist yet
    turn_on_authentication(nobody)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", connection=ROOT)
    began = time_between_changes(archiver)
    clients = {user: cluster.client(connection=Connection(user=user, password="pw")) for user in USERS}

    def attempt(user: str, call: str, request: dict[str, t.Any], text: str) -> None:
        """Send a request, and record it if it changed the authentication revision."""
        before = clients["root"].read_auth("AuthStatus", {})["authRevision"]
        with contextlib.suppress(QuorumError):
            clients[user].change_auth(call, request)
        if clients["root"].read_auth("AuthStatus", {})["authRevision"] != before:
            done.append((user, text))

    for _attempt in range(200):
        attempt(chance.choice(USERS), *chance.choice(requests_for(chance)))
    attempt("root", "UserRevokeRole", {"name": "ann", "role": "root"}, "user ann lost the role root")
    attempt("ann", "AuthDisable", {}, "authentication turned off")
    with pytest.raises(QuorumError):
        clients["root"].member_add([cluster.servers["n1"].peer_url], learner=True)
    clients["root"].change_auth("AuthDisable", {})
    nobody.change_auth("UserAdd", {"name": "late", "password": "pw"})
    done += [("root", "authentication turned off"), ("", "user late added")]
    archiver.wait()
    changes, _gaps = history(archiver, version, since=began, kinds=("users", "members"))
    assert [(*change.users, change.text) for change in changes] == done
    assert all(change.certain for change in changes)
    assert 20 < len(done) < 150


def test_members_that_have_left_keep_their_names(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """After a member is removed, only the WAL still has its name."""
    cluster = clusters(ETCD_3_5).bootstrap(2, ETCD_STRICT_RECONFIG_CHECK="false")
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    cluster.client("n2").put(b"/app/a", b"1")
    members = {member.name: member.id for member in cluster.client().members()}
    cluster.client().member_remove(members["n2"])
    archiver.wait()
    changes, _gaps = history(archiver, ETCD_3_5, kinds=("keys", "members"))
    assert [change.members for change in changes if change.kind == "keys"] == [("n2",)]
    assert changes[-1].text == "member n2 removed"


def test_a_late_archive_and_a_restore_keep_exact_revisions(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """The first archive begins after raft snapshots. After the restore, raft indexes and revisions jump."""
    cluster = clusters(NEWEST_VERSION).bootstrap(1, ETCD_SNAPSHOT_COUNT="50")
    server = cluster.servers["n1"]
    for number in range(150):
        cluster.client().put(b"/before", b"%d" % number)
    began = time.time()
    archiver = archivers(server, tmp_path / "n1")
    archiver.wait()
    cluster.client().put(b"/app/a", b"1")
    archiver.wait()
    own = Binaries(str(release(NEWEST_VERSION)), {"ETCDCTL_ENDPOINTS": server.client_url})
    taken = take_verified_snapshot(own, str(tmp_path / "backups"), "etcd")
    archiver.stop()
    server.stop()
    member = NewMember("n1", (server.peer_url,), cluster.initial_cluster(), "restored", 10**9, taken.ids)
    stage_restored_data(own, taken.path, member, DataDirectories.of(str(server.data)), Owner.current(), rehearse=False)
    move_into_place(DataDirectories.of(str(server.data)), time.time())
    server.start()
    cluster.wait_healthy()
    archiver.start()
    archiver.wait()
    revision = cluster.client().delete(b"/app/a")
    archiver.wait()
    changes, gaps = history(archiver, NEWEST_VERSION, prefixes=(b"/app/",))
    assert [change.key_changes[0].action for change in changes] == ["created", "deleted"]
    assert [change.revision for change in changes] == [152, 10**9 + 153]
    assert changes[0].entry.partition("-")[0] != changes[1].entry.partition("-")[0]
    assert all(change.exact for change in changes), revision
    assert gaps[0][1] < time.time()
    assert min(end for _begin, end in gaps) > began


def test_the_module_filters_orders_and_limits_changes(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    client, began = cluster.client(), time_between_changes(archiver)
    client.put(b"/app/limits", b"1234")
    client.put(b"/app/limits", b"secret")
    client.put(b"/other/\x1b[2J", b"x")
    lease = client.lease_grant(1)
    client.write_if([Write(b"/app/lock", b"", 0, lease)])
    eventually(lambda: client.get(b"/app/lock") is None, why="the end of the lease")
    client.delete(b"/app/", prefix=True)
    client.compact(4)
    client.change_auth("UserAdd", {"name": "eve", "password": "secret"})
    archiver.wait()
    all_options = history_info.argument_spec()["argument_spec"]
    options = {name: option.get("default") for name, option in all_options.items()}
    options.update(path=str(archiver.backups), config_dir=str(archiver.config_dir))
    options.update(since=str(began), until=str(archiver.until()))  # later times are not archived yet

    def unused(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        raise AssertionError(args)

    def ask(**changed: t.Any) -> tuple[dict[str, t.Any], list[str]]:
        """Read the history, and return the result and the third column of its table."""
        result = read_history(dataclass_from_mapping(HistoryRequest, {**options, **changed}), unused)
        lines = format_history(
            result, changed.get("keys", ()), "restore", values=changed.get("values", False)
        ).splitlines()
        return result, [re.split(r"  +", line.strip())[2] for line in lines if re.match(r"  \d", line)]

    result, everything = ask()
    assert everything == [
        "/app/limits created, 4 B",
        "/app/limits changed, 6 B",
        "/other/\\x1b[2J created, 1 B",
        "/app/lock created, 0 B",
        "/app/lock gone, its lease ended",
        "/app/limits deleted",
        "user eve added",
    ]
    assert "secret" not in str(result)
    assert result["gaps"] == []
    assert result["changes"][1]["key_changes"][0]["former_size"] == 4
    result, last = ask(keys=["/app/li"], order="newest", limit=2, values=True)
    assert last == ["/app/limits deleted", "/app/limits changed, 6 B"]
    assert result["more"]
    assert [change["key_changes"][0]["former_value"] for change in result["changes"]] == ["secret", "1234"]
    assert ask(order="oldest", limit=1)[1] == everything[:1]
    assert [re.findall(r"\d+", text) for text in ask(kinds=["compactions"])[1]] == [["4"]]
    assert ask(user="ann")[1] == []
    archiver.stop()
    assert ask(since="1d")[0]["gaps"] == []  # the archive goes back to the bootstrap
    with pytest.raises(InvalidInput, match="yesterday"):
        ask(since="yesterday")
