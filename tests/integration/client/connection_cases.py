# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define a task for each plugin that takes ``endpoints``, which confirms its result with etcdctl."""

from __future__ import annotations

import dataclasses
import json
import subprocess
import typing as t
import uuid
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import inventory_loader, lookup_loader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import NO_WITNESS
from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess
from ansible_collections.quorum.etcd.tests.integration.support import FRUGAL_GO_RUNTIME, Cluster, free_port, release

PASSWORD = "Secret:1x"
USER_WITH_COLON = "team:ops"


class TaskFailed(Exception):
    """A plugin has reported an error."""


class Site:
    """A running cluster with TLS and authentication, which only etcdctl sets up and inspects."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        for user in ("root", USER_WITH_COLON):
            self.etcdctl("user", "add", user, f"--new-user-password={PASSWORD}")
            self.etcdctl("user", "grant-role", user, "root")
        self.etcdctl("auth", "enable")
        self.etcdctl("put", "/color", "blue")
        self.etcdctl("put", "/saved", "original")
        self.etcdctl("put", "/_etcd/registry/known/_config/size", "5")
        self.snapshot = str(cluster.directory / "snapshot.db")
        self.etcdctl("snapshot", "save", self.snapshot)
        listed = self.read_json("member", "list")
        self.cluster_id = format(listed["header"]["cluster_id"], "x")
        self.member_ids = {member["name"]: format(member["ID"], "x") for member in listed["members"]}
        client_urls = {tuple(member["clientURLs"]) for member in listed["members"]}
        self.has_shared_client_url = len(client_urls) < len(self.member_ids)

    def etcdctl(self, *words: str) -> str:
        environment = {
            "ETCDCTL_ENDPOINTS": self.cluster.endpoints[0],
            "ETCDCTL_CACERT": str(self.cluster.connection.ca_path),
            "ETCDCTL_USER": f"root:{PASSWORD}",
            "ETCDCTL_DIAL_TIMEOUT": "60s",
            "ETCDCTL_COMMAND_TIMEOUT": "60s",
            **FRUGAL_GO_RUNTIME,
        }
        command = [str(release(self.cluster.version) / "etcdctl"), *words]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def read_json(self, *words: str) -> t.Any:
        return json.loads(self.etcdctl("-w", "json", *words))

    def read_value(self, key: str) -> str:
        return self.etcdctl("get", "--print-value-only", key)

    def read_leader_id(self) -> str:
        return format(self.read_json("endpoint", "status")[0]["Status"]["leader"], "x")


@dataclasses.dataclass(frozen=True)
class Cell:
    """One cell of the table. ``options`` are the connection options, and ``name`` is unique."""

    site: Site
    options: t.Mapping[str, t.Any]
    directory: Path
    wait_seconds: float
    name: str = dataclasses.field(default_factory=lambda: uuid.uuid4().hex)

    def run(self, module: str, **options: t.Any) -> dict[str, t.Any]:
        result = ModuleProcess(module, {**self.options, **options}).result
        assert PASSWORD not in json.dumps(result)
        if result.get("failed"):
            raise TaskFailed(result["msg"])
        return result


def list_a_user(cell: Cell) -> None:
    cell.run("auth", state="enabled", users=[{"name": cell.name, "password": "other", "read": ["/color"]}])
    assert "/color" in cell.site.etcdctl("role", "get", cell.name)


def read_users(cell: Cell) -> None:
    users = cell.run("auth_info")["users"]
    assert sorted(user["name"] for user in users) == cell.site.etcdctl("user", "list").split()


def wait_until_complete(cell: Cell) -> None:
    result = cell.run("cluster_info", wait_for="complete", wait_timeout=cell.wait_seconds)
    assert {member["name"]: member["id"] for member in result["members"]} == cell.site.member_ids


def defragment_second_member(cell: Cell) -> None:
    servers = cell.site.cluster.servers

    def read_inodes() -> dict[str, int]:
        return {name: (server.data / "member/snap/db").stat().st_ino for name, server in servers.items()}

    before, expected = read_inodes(), []
    try:
        cell.run("defragment", data_dir=str(servers["n2"].data), min_size=0, min_free=0, gate_timeout=cell.wait_seconds)
        expected = ["n2"]
    finally:
        assert [name for name, inode in read_inodes().items() if inode != before[name]] == expected


def create_token(cell: Cell) -> None:
    cell.run("discovery_token", token=cell.name, size=3)
    assert cell.site.read_value(f"/_etcd/registry/{cell.name}/_config/size") == "3"


def read_token(cell: Cell) -> None:
    assert cell.run("discovery_token_info", token="known")["size"] == 5


def write_key(cell: Cell) -> None:
    cell.run("kv", key="/written", value=cell.name)
    assert cell.site.read_value("/written") == cell.name


def read_key(cell: Cell) -> None:
    assert cell.run("kv_info", key="/color")["kvs"][0]["value"] == "blue"


def move_leader(cell: Cell) -> None:
    previous = cell.site.read_leader_id()
    result = cell.run("leader", away_from=previous, wait_timeout=cell.wait_seconds)
    assert previous != result["leader"]["id"] == cell.site.read_leader_id()


def remove_learner(cell: Cell) -> None:
    added = cell.site.read_json("member", "add", "n4", "--learner", f"--peer-urls=http://127.0.0.1:{free_port()}")
    member_id = format(added["member"]["ID"], "x")
    try:
        # If the module waited after a wrong option, ModuleProcess would time out first.
        cell.run("member", id=member_id, state="absent", wait_timeout=3600)
    except TaskFailed:
        cell.site.etcdctl("member", "remove", member_id)
        raise
    assert member_id not in cell.site.etcdctl("member", "list")


def verify_restore(cell: Cell) -> None:
    revision = cell.site.read_json("get", "/color")["header"]["revision"]
    cell.run("restore", state="verified", config_dir=str(cell.directory), deployment="procfile", procfile_dir="/")
    assert cell.site.read_json("get", "/color")["header"]["revision"] > revision


def restore_key(cell: Cell) -> None:
    cell.site.etcdctl("put", "/saved", "overwritten")
    cell.run("restore_keys", snapshot=cell.site.snapshot, prefixes=["/saved"], overwrite=True)
    assert cell.site.read_value("/saved") == "original"


def create_role(cell: Cell) -> None:
    cell.run("role", name=cell.name)
    assert cell.name in cell.site.etcdctl("role", "list")


def take_snapshot(cell: Cell) -> None:
    programs = str(release(cell.site.cluster.version))
    snapshot = cell.run("snapshot", path=str(cell.directory / "backups"), programs=programs)["snapshot"]
    problem = NO_WITNESS if cell.site.has_shared_client_url else ""
    assert (snapshot["cluster_id"], snapshot["problem"]) == (cell.site.cluster_id, problem)
    assert snapshot["revision"] == cell.site.read_json("get", "/color")["header"]["revision"]


def predict_switchover(cell: Cell) -> None:
    coming, *leaving = (cell.site.member_ids[name] for name in ("n1", "n2", "n3"))
    assert cell.run("switchover", coming=[coming], leaving=leaving, _ansible_check_mode=True)["changed"]


def count_keys(cell: Cell) -> None:
    assert cell.run("usage_info")["total"]["count"] == cell.site.read_json("get", "--prefix", "")["count"]


def create_user(cell: Cell) -> None:
    cell.run("user", name=cell.name, password="other")
    assert cell.name in cell.site.etcdctl("user", "list")


def look_up_key(cell: Cell) -> None:
    plugin = lookup_loader.get("quorum.etcd.kv", loader=DataLoader(), templar=Templar(DataLoader(), {}))
    try:
        assert plugin.run(["/color"], {}, **cell.options) == ["blue"]
    except AnsibleError as error:
        raise TaskFailed(str(error)) from error


def read_inventory(cell: Cell) -> None:
    path, inventory = cell.directory / "etcd_members.yml", InventoryData()
    path.write_text(json.dumps({"plugin": "quorum.etcd.members", **cell.options}))
    try:
        inventory_loader.get("quorum.etcd.members").parse(inventory, DataLoader(), str(path))
    except AnsibleError as error:
        raise TaskFailed(str(error)) from error
    assert {name: host.vars["etcd_member_id"] for name, host in inventory.hosts.items()} == cell.site.member_ids


TASKS: dict[str, t.Callable[[Cell], None]] = {
    "inventory/members": read_inventory,
    "lookup/kv": look_up_key,
    "modules/auth": list_a_user,
    "modules/auth_info": read_users,
    "modules/cluster_info": wait_until_complete,
    "modules/defragment": defragment_second_member,
    "modules/discovery_token": create_token,
    "modules/discovery_token_info": read_token,
    "modules/kv": write_key,
    "modules/kv_info": read_key,
    "modules/leader": move_leader,
    "modules/member": remove_learner,
    "modules/restore": verify_restore,
    "modules/restore_keys": restore_key,
    "modules/role": create_role,
    "modules/snapshot": take_snapshot,
    "modules/switchover": predict_switchover,
    "modules/usage_info": count_keys,
    "modules/user": create_user,
}
