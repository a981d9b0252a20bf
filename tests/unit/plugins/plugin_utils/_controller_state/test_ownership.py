# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which cluster owns a directory on the controller.

The inventories ``prod.yml`` and ``staging.yml`` share a directory, and each has a cluster named ``etcd``.
"""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import json
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state import record_writer
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import (
    OWNER_FILE,
    directory_of_copy,
    directory_of_play,
    find_cluster_directory,
    read_owner,
    read_recorded_ids,
    snapshot_copy_directory,
    with_recorded_ids,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_events import IdsReported, Observed
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import (
    assign_directory,
    claim,
    claim_snapshot_directory,
    render_owner,
    update_record,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

PRODUCTION = NamedCluster((), ("10.0.0.1:2380", "10.0.0.2:2380"), ("etcd1", "etcd2"), "etcd", ("prod.yml",))
STAGING = NamedCluster((), ("10.0.1.1:2380", "10.0.1.2:2380"), ("etcd1", "etcd2"), "etcd", ("staging.yml",))


class Controller:
    """A directory with inventories, in which the runs of each cluster create their files."""

    def __init__(self, top: Path) -> None:
        self.top = top
        for cluster in (PRODUCTION, STAGING):
            (top / cluster.inventories[0]).touch()

    def find(self, cluster: NamedCluster, accepts: t.Collection[str] = (), restored: Identity | None = None) -> str:
        """Return the name of the cluster's directory, or an empty string if the user has to decide."""
        path = f"{self.top}/.etcd/pki/etcd"
        with contextlib.suppress(InvalidInput):
            return Path(
                find_cluster_directory(
                    path,
                    cluster,
                    lambda path: Path(path).name in accepts,
                    restored=restored,
                    is_used=lambda path: Path(path, "ca.crt").exists(),
                )[0]
            ).name
        return ""

    def run(self, cluster: NamedCluster, accepts: t.Collection[str] = ()) -> str:
        name = self.find(cluster, accepts)
        claim(f"{self.top}/.etcd/pki/{name}", cluster)
        return name

    def use(self, *hosts: str, name: str = "etcd", place: Path | None = None) -> None:
        """Write ``etcdctl.env`` as each run does. Released versions left no other record of the owner."""
        directory = self.top / ".etcd/pki" / name
        directory.mkdir(parents=True, exist_ok=True)
        urls = ",".join(f"https://{host}:2379" for host in hosts)
        text = f"export ETCDCTL_ENDPOINTS={urls}\nexport ETCDCTL_CACERT='{place or directory}/ca.crt'\n"
        (directory / "etcdctl.env").write_text(text)

    def text(self, name: str = "etcd") -> str:
        return (self.top / ".etcd/pki" / name / OWNER_FILE).read_text()


@pytest.fixture
def controller(tmp_path: Path) -> Controller:
    return Controller(tmp_path)


def formed(cluster: NamedCluster, *ids: str, **changes: t.Any) -> NamedCluster:
    return dataclasses.replace(cluster, ids=ids, **changes)


@pytest.mark.parametrize("order", list(itertools.permutations((PRODUCTION, STAGING))))
@pytest.mark.parametrize("is_killed", [False, True], ids=["", "killed before the first start"])
def test_two_clusters_of_one_name_get_separate_directories(
    controller: Controller, order: tuple[NamedCluster, NamedCluster], is_killed: bool
) -> None:
    first, second = order
    assert controller.run(first) == "etcd"
    if not is_killed:
        assert controller.run(formed(first, "c1")) == "etcd"
    assert controller.run(second) == "etcd-2"
    for cluster, cluster_id, name in ((second, "c2", "etcd-2"), (first, "c1", "etcd")):
        assert controller.run(cluster) == name
        assert controller.run(formed(cluster, cluster_id)) == name
        text = controller.text(name)
        assert json.loads(text)["ids"] == [cluster_id]
        assert controller.run(formed(cluster, cluster_id)) == name
        assert controller.text(name) == text


def test_a_cluster_keeps_its_directory_in_other_inventories_and_clones(controller: Controller, tmp_path: Path) -> None:
    cluster = formed(PRODUCTION, "c1")
    controller.run(cluster)
    controller.run(formed(STAGING, "c2"))
    (tmp_path / "more.yml").touch()
    assert controller.run(dataclasses.replace(cluster, inventories=("more.yml",))) == "etcd"
    shutil.copytree(tmp_path / ".etcd", tmp_path / "clone/.etcd")
    clone = Controller(tmp_path / "clone")
    for again in (cluster, dataclasses.replace(cluster, inventories=("hosts",), addresses=("10.9.0.1:2380",))):
        assert clone.find(again) == "etcd"
    assert clone.find(formed(STAGING, "c2")) == "etcd-2"


@pytest.mark.parametrize(
    ("changes", "name"),
    [
        pytest.param({"ids": ("c9",)}, "etcd", id="restored by hand"),
        pytest.param({"ids": ("c9", "c1"), "addresses": ("10.9.0.1:2380",)}, "etcd", id="restored elsewhere"),
        pytest.param({"ids": ()}, "etcd", id="all data is lost"),
        pytest.param({"ids": (), "addresses": ("10.9.0.1:2380",)}, "etcd", id="all machines are new"),
        pytest.param(
            {"ids": (), "addresses": ("10.9.0.1:2380",), "inventories": ("staging.yml",)},
            "etcd-2",
            id="another cluster of another inventory",
        ),
        pytest.param({"ids": ("c1",), "cluster": "main"}, "etcd", id="it has another name now"),
        pytest.param({"ids": (), "cluster": "main"}, "main", id="another cluster of the same inventory"),
        pytest.param(
            {"ids": ("c3",), "addresses": ("10.0.0.1:2382",), "inventories": ("events.yml",)},
            "etcd-2",
            id="a second server on the same host",
        ),
        pytest.param(
            {"ids": (), "members": ("staging1",), "inventories": ("staging.yml",)},
            "etcd-2",
            id="another network with the same addresses",
        ),
    ],
)
def test_a_directory_is_found_by_id_address_or_inventory_file(
    controller: Controller, changes: dict[str, t.Any], name: str
) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    controller.use("10.0.0.1", "10.0.0.2")
    cluster = dataclasses.replace(PRODUCTION, **changes)
    path = find_cluster_directory(f"{controller.top}/.etcd/pki/{cluster.cluster}", cluster)[0]
    assert Path(path).name == name


def test_an_uncertain_owner_is_refused_with_both_choices(controller: Controller) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    own = f"{controller.top}/.etcd/pki/etcd"
    with pytest.raises(InvalidInput) as caught:
        find_cluster_directory(own, dataclasses.replace(PRODUCTION, inventories=("staging.yml",)))
    for part in ("prod.yml", "staging.yml", "etcd1, etcd2", "10.0.0.1:2380"):
        assert part in str(caught.value)
    assert [line.rpartition(" ")[2] for line in str(caught.value).splitlines()[1:]] == [
        f"etcd_tls_dir={own}",
        f"etcd_tls_dir={own}-2",
    ], "a line for each way out"
    (controller.top / ".etcd/pki/etcd" / OWNER_FILE).write_text("<<<<<<< HEAD\n{")
    with pytest.raises(InvalidInput, match=r"cluster\.json cannot be read"):
        find_cluster_directory(own, PRODUCTION)


ELSEWHERE = dataclasses.replace(PRODUCTION, addresses=("10.9.0.1:2380", "10.9.0.2:2380"))
"""The same inventory with other, blank machines."""
SNAPSHOT = Identity(("c1",), PRODUCTION.addresses, PRODUCTION.members)


@pytest.mark.parametrize(
    ("place", "first_start", "replacement"),
    [
        pytest.param("original", "etcd", "etcd", id="new machines after a disaster"),
        pytest.param("copy", "", "", id="cp -r production staging"),
        pytest.param("clone", "", "etcd", id="a clone of the repository"),
        pytest.param("moved", "", "etcd", id="a project that has moved, and new machines"),
    ],
)
def test_new_machines_get_the_directory_only_with_enough_evidence(
    controller: Controller, tmp_path: Path, place: str, first_start: str, replacement: str
) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    controller.use("10.0.0.1", "10.0.0.2")
    there = controller
    if place != "original":
        ignored = shutil.ignore_patterns("elsewhere", *(["etcdctl.env"] if place == "clone" else []))
        there = Controller(Path(shutil.copytree(controller.top, tmp_path / "elsewhere", ignore=ignored)))
    if place == "moved":
        shutil.rmtree(controller.top / ".etcd")
    assert there.find(PRODUCTION) == "etcd", "hosts at known addresses"
    assert there.find(formed(ELSEWHERE, "c1")) == "etcd", "members with a known ID"
    assert there.find(ELSEWHERE) == there.find(ELSEWHERE, restored=SNAPSHOT) == first_start
    assert there.find(dataclasses.replace(ELSEWHERE, replaces_source=True), restored=SNAPSHOT) == replacement
    (there.top / "prod.yml").rename(there.top / "renamed.yml")
    renamed = dataclasses.replace(PRODUCTION, inventories=("renamed.yml",))
    assert there.find(renamed) == there.find(formed(renamed, "c1")) == "etcd"


@pytest.mark.parametrize(
    ("cluster", "restored", "found"),
    [
        pytest.param(ELSEWHERE, Identity(("c1",), (), ("etcd1",)), "etcd", id="new machines, a snapshot of 1.0"),
        pytest.param(ELSEWHERE, SNAPSHOT, "etcd", id="new machines, a snapshot of later"),
        pytest.param(ELSEWHERE, None, "", id="new machines, or another cluster"),
        pytest.param(PRODUCTION, None, "etcd", id="the same machines"),
        pytest.param(formed(STAGING, "c2"), None, "etcd-2", id="a cluster that does not accept it"),
    ],
)
def test_a_directory_of_version_1_0_is_matched_by_its_endpoints(
    controller: Controller, cluster: NamedCluster, restored: Identity | None, found: str
) -> None:
    controller.use("10.0.0.1", "10.0.0.2")
    assert controller.find(cluster, restored=restored) == found


def test_an_inventory_file_with_two_recorded_clusters_selects_neither(controller: Controller) -> None:
    """The clusters are in two groups, and the machines of both have changed since the records were committed."""
    pki = f"{controller.top}/.etcd/pki"
    claim(f"{pki}/etcd", formed(PRODUCTION, "c1"))
    successor = dataclasses.replace(ELSEWHERE, members=("new1",), replaces_source=True, succeeds_owner=True)
    assert controller.find(successor) == "etcd"
    assert with_recorded_ids(successor, f"{pki}/etcd").ids == ("c1",)

    claim(f"{pki}/etcd-2", formed(STAGING, "c2", inventories=PRODUCTION.inventories))
    assert controller.find(successor) == ""
    assert with_recorded_ids(successor, f"{pki}/etcd").ids == ()
    assert controller.find(successor, restored=Identity(("c2",), STAGING.addresses)) == "etcd-2"


def test_a_new_cluster_in_another_group_of_the_inventory_file_gets_other_cas(controller: Controller) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    controller.use("10.0.0.1", "10.0.0.2")
    other_group = dataclasses.replace(ELSEWHERE, members=("kv1",), other_hosts=frozenset(PRODUCTION.members))
    assert controller.find(other_group) == "etcd-2"


def test_kept_disks_on_new_machines_lead_a_clone_to_their_cas(controller: Controller) -> None:
    """The hosts have no certificates, and one host has an address that is still recorded for production."""
    controller.run(formed(PRODUCTION, "c1"))
    controller.run(formed(STAGING, "c2"))
    reimaged = formed(STAGING, "c2", addresses=("10.0.0.1:2380", "10.9.0.2:2380"), members=("new1", "new2"))
    path = f"{controller.top}/.etcd/pki/etcd"
    assert find_cluster_directory(path, reimaged, signs=True) == (f"{path}-2", "")


def test_a_clone_asks_before_it_restores_a_snapshot_that_its_record_lacks(controller: Controller) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    new_machines = dataclasses.replace(ELSEWHERE, members=("new1",))
    assert controller.find(new_machines, restored=Identity(("c2",), ("10.8.0.1:2380",))) == ""


def test_cas_without_any_record_have_an_uncertain_owner(controller: Controller) -> None:
    """Each team has a clone, which lacks ``etcdctl.env``."""
    directory = controller.top / ".etcd/pki/etcd"
    directory.mkdir(parents=True)
    assert controller.find(STAGING) == "etcd"
    (directory / "ca.crt").touch()
    assert controller.find(STAGING) == ""


def test_new_machines_in_a_copied_project_keep_their_own_directory(controller: Controller) -> None:
    """The copy of the other cluster's directory is still there."""
    controller.run(formed(PRODUCTION, "c1"))
    controller.use("10.0.0.1", place=controller.top / "production")
    (controller.top / "production").mkdir()
    copied = dataclasses.replace(STAGING, inventories=("prod.yml",))
    claim(f"{controller.top}/.etcd/pki/etcd-2", formed(copied, "c2"))
    controller.use("10.0.1.1", name="etcd-2")
    assert controller.find(copied) == "etcd-2"
    assert controller.find(dataclasses.replace(copied, addresses=("10.9.0.1:2380",))) == "etcd-2"


def test_a_restore_of_the_second_cluster_of_a_shared_directory_shares_its_ca(controller: Controller) -> None:
    """Its applications have certificates of an authority that is now recorded for the first one."""
    controller.run(formed(PRODUCTION, "c1"))
    controller.use("10.0.0.1", "10.0.0.2")
    blank = dataclasses.replace(STAGING, addresses=("10.9.0.1:2380",))
    assert controller.find(blank) == "etcd-2"
    path = f"{controller.top}/.etcd/pki/etcd"
    restored = Identity(("c2",), (), ("etcd1",))
    assert find_cluster_directory(path, blank, restored=restored, is_used=lambda _path: True) == (f"{path}-2", path)
    assert controller.find(blank, restored=Identity(("c2",), STAGING.addresses, ("etcd1",))) == "etcd-2"
    assert controller.find(blank, restored=SNAPSHOT) == "", "whose inventory is still there"


def test_only_one_of_two_concurrent_runs_claims_the_directory(controller: Controller) -> None:
    paths = [
        find_cluster_directory(f"{controller.top}/.etcd/pki/etcd", cluster)[0] for cluster in (PRODUCTION, STAGING)
    ]
    claim(paths[0], PRODUCTION)
    with pytest.raises(Refused, match=f"{paths[1]} .*prod.yml"):
        claim(paths[1], STAGING)
    tried(lambda: claim(paths[1], STAGING), lambda: controller.run(STAGING))
    assert controller.find(STAGING) == "etcd-2"


def test_a_damaged_record_can_be_corrected_or_removed(controller: Controller) -> None:
    """As after a merge. Without it, the members tell whose the authorities are."""
    cluster = formed(PRODUCTION, "c1")
    controller.run(cluster)
    file = controller.top / ".etcd/pki/etcd" / OWNER_FILE
    correct = file.read_text()
    file.write_text("<<<<<<< HEAD\n")

    def find() -> None:
        path = f"{controller.top}/.etcd/pki/etcd"
        assert find_cluster_directory(path, cluster, lambda _path: True, is_used=lambda _path: True) == (path, "")

    def corrected() -> None:
        file.write_text(correct)
        find()

    def removed() -> None:
        file.unlink()
        find()

    tried(find, corrected, removed)


def test_a_directory_of_a_released_version_goes_to_those_who_use_it(controller: Controller) -> None:
    former = controller.top / ".etcd/pki/etcd"
    former.mkdir(parents=True)
    (former / "etcdctl.env").write_text("export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379\n")
    assert controller.find(STAGING) == ""
    assert controller.find(formed(STAGING, "c2"), accepts=["etcd"]) == "etcd"
    assert controller.run(formed(PRODUCTION, "c1"), accepts=["etcd"]) == "etcd"
    path = str(former)
    assert find_cluster_directory(path, formed(STAGING, "c2"), lambda directory: directory == path) == (
        f"{path}-2",
        path,
    )


def test_a_chosen_directory_is_shared_and_never_claimed(tmp_path: Path) -> None:
    path = str(tmp_path / "pki")
    for cluster in (PRODUCTION, STAGING):
        assert find_cluster_directory(path, cluster) == (path, "")
        claim(path, cluster)
    assert not Path(path).exists()


def test_a_cluster_that_has_lost_all_data_has_only_its_own_ids(controller: Controller) -> None:
    controller.run(formed(PRODUCTION, "c2", "c1"))
    pki, backups = (f"{controller.top}/.etcd/{name}/etcd" for name in ("pki", "backups"))
    assert with_recorded_ids(PRODUCTION, pki).ids == ("c2", "c1")
    assert with_recorded_ids(STAGING, pki).ids == ()
    claim(backups, formed(PRODUCTION, "c2"))
    assert snapshot_copy_directory(backups, STAGING, f"{pki}-2", reads=True) == f"{backups}-2", (
        "copies there may not be its own"
    )


@pytest.mark.parametrize(
    ("named", "inventories", "hosts", "found"),
    [
        ("etcd", ["staging.yml"], ["10.0.1.1"], "etcd-2"),
        ("etcd", ["renamed.yml"], ["10.0.1.1"], "etcd-2"),
        ("etcd", ["prod.yml"], ["10.0.0.1"], "etcd"),
        ("etcd", ["events.yml"], ["10.0.0.1"], "etcd-3"),
        ("etcd", ["events.yml", "prod.yml"], ["10.0.0.1"], "etcd"),
        ("etcd", ["renamed.yml"], ["10.0.0.1"], ""),
        ("etcd", ["staging.yml"], ["10.9.0.1"], "etcd-2"),
        ("etcd", ["prod.yml"], ["10.9.0.1"], "etcd"),
        ("etcd", ["staging.yml"], ["10.0.0.1", "10.0.1.2"], "etcd-2"),
        ("etcd", ["other/staging.yml"], ["10.9.0.1"], ""),
        ("etcd", ["events.yml", "staging.yml"], ["10.0.0.1", "10.0.1.1"], ""),
        ("etcd", ["apps.yml"], ["10.5.0.1"], ""),
        ("etcd-2", ["apps.yml"], ["10.5.0.1"], "etcd-2"),
    ],
)
def test_the_hosts_of_a_play_select_the_directory(
    controller: Controller, named: str, inventories: list[str], hosts: list[str], found: str
) -> None:
    """The third cluster is on the machines of the first one."""
    events = dataclasses.replace(PRODUCTION, addresses=("10.0.0.1:2382",), inventories=("events.yml",))
    for number, cluster in enumerate((PRODUCTION, STAGING, events)):
        controller.run(formed(cluster, f"c{number}"))
    hostvars = {
        f"{member} at {host} in {name}": {
            "ansible_host": host,
            "etcd_name": member,
            "inventory_file": f"{controller.top}/{name}",
        }
        for name in inventories
        for host in hosts
        for member in PRODUCTION.members
    }
    path = f"{controller.top}/.etcd/pki"
    if found:
        assert directory_of_play(f"{path}/{named}", hostvars) == f"{path}/{found}"
    else:
        with pytest.raises(InvalidInput, match=r"can mean several clusters: .*events\.yml"):
            directory_of_play(f"{path}/{named}", hostvars)
        both = {"etcd1": {"ansible_host": "10.0.0.1", "inventory_file": f"{controller.top}/prod.yml"}}
        tried(
            lambda: directory_of_play(f"{path}/{named}", hostvars),
            lambda: directory_of_play(f"{path}/{named}", both),
            mentions=["-i"],
        )


def test_a_recreated_cluster_does_not_inherit_the_recorded_ids(controller: Controller) -> None:
    """It has the same directory, but not the backups."""
    controller.run(formed(PRODUCTION, "c1"))
    anew = formed(PRODUCTION, "c2")
    assert with_recorded_ids(anew, f"{controller.top}/.etcd/pki/etcd").ids == ("c2",)
    assert controller.run(anew) == "etcd"
    assert json.loads(controller.text())["ids"] == ["c2"]


def test_a_run_with_absent_hosts_leaves_the_record_unchanged(controller: Controller) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    text = controller.text()
    update_record(
        f"{controller.top}/.etcd/pki/etcd",
        Observed(formed(PRODUCTION, "c1", addresses=("10.0.0.1:2380",)), is_complete=False),
    )
    assert controller.text() == text


def test_copies_of_snapshots_go_with_their_cluster(controller: Controller) -> None:
    former = controller.top / ".etcd/backups/etcd"
    former.mkdir(parents=True)
    for name, cluster_id in (("a", "c1"), ("b", "c2")):
        (former / f"{name}.db").write_bytes(b"1234")
        fields = {"cluster": "etcd", "member": "etcd1", "version": "3.6.16", "revision": 5, "time": 1.0, "size": 4}
        (former / f"{name}.db.json").write_text(json.dumps({**fields, "path": "", "cluster_id": cluster_id}))
    cluster, pki = formed(STAGING, "c2"), f"{controller.top}/.etcd/pki/etcd-2"
    assert snapshot_copy_directory(str(former), cluster, pki, reads=True) == str(former)
    path = snapshot_copy_directory(str(former), cluster, pki)
    claim_snapshot_directory(path, cluster)
    assert snapshot_copy_directory(str(former), cluster, pki, reads=True) == path
    assert sorted(file.name for file in Path(path).iterdir()) == ["b.db", "b.db.json", OWNER_FILE]
    assert sorted(file.name for file in former.iterdir()) == ["a.db", "a.db.json"]


@pytest.mark.parametrize("name", ["etcd", "staging"])
def test_a_host_that_reports_another_clusters_id_gets_none_of_its_snapshots(controller: Controller, name: str) -> None:
    production = controller.top / ".etcd/backups/etcd"
    claim(str(production), formed(PRODUCTION, "c1"))
    (production / "a.db").write_bytes(b"1234")
    fields = {"cluster": "etcd", "member": "etcd1", "version": "3.6.16", "revision": 5, "time": 1.0, "size": 4}
    (production / "a.db.json").write_text(json.dumps({**fields, "path": "", "cluster_id": "c1"}))
    staging = dataclasses.replace(formed(STAGING, "c2", "c1"), cluster=name)
    default, pki = str(production.with_name(name)), f"{controller.top}/.etcd/pki/{name}"
    assert snapshot_copy_directory(default, staging, pki, reads=True) != str(production)
    path = snapshot_copy_directory(default, staging, pki)
    claim_snapshot_directory(path, staging)
    assert [file.name for file in Path(path).iterdir()] == [OWNER_FILE]
    assert snapshot_copy_directory(default, staging, pki) == path, "the next backup uses the same directory"


def test_a_copy_gets_its_own_directory_even_with_the_same_inventory_file(tmp_path: Path) -> None:
    path = f"{tmp_path}/.etcd/pki/etcd"
    (tmp_path / "hosts.yml").touch()
    claim(path, NamedCluster(("a1",), ("10.0.0.1:2380",), ("n1",), "etcd", ("hosts.yml",)))
    copy = NamedCluster((), ("10.0.9.1:2380",), ("n1",), "etcd", ("hosts.yml",))
    assert directory_of_copy(path, copy, lambda _path: True) == f"{path}-2"
    claim(f"{path}-2", copy)
    assert directory_of_copy(path, copy, lambda _path: True) == f"{path}-2", "the next drill uses it again"


def test_ids_are_recorded_for_hosts_that_have_missed_them(tmp_path: Path) -> None:
    path = f"{tmp_path}/.etcd/backups/etcd"
    lost = NamedCluster(("a1",), ("10.0.0.1:2380",), ("fra1",), "etcd")
    for ids in (("a2", "a1"), ("a3", "a2"), ("b1",)):
        update_record(path, IdsReported(NamedCluster(ids, ("10.0.1.1:2380",), ("ams1",), "etcd")))
    assert read_recorded_ids(lost, path) == ("a3", "a2", "a1")


@pytest.fixture
def pki(controller: Controller) -> str:
    return f"{controller.top}/.etcd/pki/etcd"


@pytest.fixture
def backups(controller: Controller) -> str:
    return f"{controller.top}/.etcd/backups/etcd"


@pytest.mark.parametrize(
    ("cluster", "restored", "is_used"),
    [
        pytest.param(formed(STAGING, "c2"), Identity(("c2",)), True, id="the hosts have data"),
        pytest.param(STAGING, Identity(("c2",), STAGING.addresses), True, id="a snapshot of a later version"),
        pytest.param(STAGING, Identity(members=("kv1",)), True, id="a snapshot of another tool"),
        pytest.param(STAGING, Identity(("c2",)), False, id="the directory has no generated CA"),
    ],
)
def test_other_restores_do_not_share_the_ca_of_the_first_cluster(
    pki: str, cluster: NamedCluster, restored: Identity, is_used: bool
) -> None:
    claim(pki, formed(PRODUCTION, "c1"))
    assert find_cluster_directory(pki, cluster, restored=restored, is_used=lambda _path: is_used) == (f"{pki}-2", "")


def test_the_record_in_an_unfinished_copy_is_ignored(pki: str) -> None:
    claim(pki, formed(PRODUCTION, "c1"))
    unfinished = Path(pki).with_name(".etcd-2.new")
    unfinished.mkdir()
    (unfinished / OWNER_FILE).write_text(render_owner(formed(STAGING, "c2")))
    assert find_cluster_directory(pki, formed(STAGING, "c2")) == (f"{pki}-2", "")


def test_a_copy_only_gets_the_default_directory_if_it_is_unused(pki: str) -> None:
    assert directory_of_copy(pki, STAGING, lambda _path: False) == pki
    assert directory_of_copy(pki, STAGING, lambda _path: True) == f"{pki}-2"


@pytest.mark.parametrize(
    "copy",
    [ELSEWHERE, dataclasses.replace(PRODUCTION, inventories=("staging.yml",))],
    ids=["the same inventory file", "the same addresses in another network"],
)
def test_a_copy_never_gets_the_directory_of_its_original(controller: Controller, pki: str, copy: NamedCluster) -> None:
    controller.run(formed(PRODUCTION, "c1"))
    controller.use("10.0.0.1")
    assert directory_of_copy(pki, copy, lambda _path: False) == f"{pki}-2"


def test_a_play_only_chooses_among_recorded_clusters_of_the_same_name(pki: str) -> None:
    hostvars = {"etcd1": {"ansible_host": "10.0.1.1"}, "etcd2": {}}
    claim(str(Path(pki).with_name("main")), dataclasses.replace(STAGING, cluster="main"))
    assert directory_of_play(pki, hostvars) == pki
    claim(f"{pki}-2", STAGING)
    assert directory_of_play(pki, hostvars) == f"{pki}-2"


def test_snapshot_copies_only_follow_the_ca_directory_between_default_directories(pki: str, backups: str) -> None:
    assert snapshot_copy_directory(backups, STAGING, f"{pki}-2") == f"{backups}-2"
    assert snapshot_copy_directory(backups, STAGING, "/srv/company-ca") == backups
    assert snapshot_copy_directory("/srv/copies", STAGING, f"{pki}-2") == "/srv/copies"


def test_an_uncertain_owner_only_prevents_writing_snapshot_copies(pki: str, backups: str) -> None:
    claim(backups, formed(PRODUCTION, "c1"))
    assert snapshot_copy_directory(backups, ELSEWHERE, pki, reads=True) == backups
    with pytest.raises(InvalidInput):
        snapshot_copy_directory(backups, ELSEWHERE, pki)


def test_a_cluster_reads_the_shared_snapshot_directory_until_it_has_its_own(pki: str, backups: str) -> None:
    assert snapshot_copy_directory(backups, STAGING, f"{pki}-2", reads=True) == backups
    claim(backups, formed(PRODUCTION, "c1"))
    assert snapshot_copy_directory(backups, formed(STAGING, "c2"), f"{pki}-2", reads=True) == backups


def test_no_snapshots_are_moved_into_a_chosen_directory(tmp_path: Path) -> None:
    neighbor, chosen = tmp_path / "etcd", tmp_path / "chosen"
    for directory in (neighbor, chosen):
        directory.mkdir()
    (neighbor / "a.db").write_bytes(b"1234")
    fields = {"cluster": "etcd", "member": "etcd1", "version": "3.6.16", "revision": 5, "time": 1.0, "size": 4}
    (neighbor / "a.db.json").write_text(json.dumps({**fields, "path": "", "cluster_id": "c1"}))
    claim_snapshot_directory(str(chosen), formed(PRODUCTION, "c1"))
    assert not list(chosen.iterdir())


def test_a_cluster_does_not_get_the_recorded_ids_of_another_cluster(backups: str) -> None:
    assert read_recorded_ids(formed(STAGING, "c2"), backups) == ()
    claim(backups, formed(PRODUCTION, "c1"))
    assert read_recorded_ids(formed(STAGING, "c2"), backups) == ()


def test_a_record_in_a_chosen_directory_is_never_changed(tmp_path: Path) -> None:
    (tmp_path / OWNER_FILE).write_text(render_owner(formed(PRODUCTION, "c1")))
    claim(str(tmp_path), formed(PRODUCTION, "c2", "c1"))
    assert read_owner(str(tmp_path)) == formed(PRODUCTION, "c1")


@pytest.mark.parametrize(
    ("reported", "expected"),
    [(("c3", "c2"), ("c3", "c2", "c1")), (("c1",), ("c2", "c1")), (("c4", "c1"), ("c2", "c1"))],
    ids=["restored without a host", "left behind", "restored from a left-behind member"],
)
def test_some_hosts_only_change_the_current_id_to_its_successor(
    pki: str, reported: tuple[str, ...], expected: tuple[str, ...]
) -> None:
    claim(pki, formed(PRODUCTION, "c2", "c1"))
    update_record(pki, Observed(formed(PRODUCTION, *reported, addresses=PRODUCTION.addresses[:1]), is_complete=False))
    assert read_owner(pki) == formed(PRODUCTION, *expected)


def test_a_record_of_release_3_0_with_its_place_in_the_repository_opens(pki: str) -> None:
    claim(pki, formed(PRODUCTION, "c1"))
    path = Path(pki, OWNER_FILE)
    path.write_text(json.dumps({**json.loads(path.read_text()), "place_in_repository": "prod/.etcd/pki/etcd"}))
    assert read_owner(pki) == formed(PRODUCTION, "c1")


@pytest.mark.parametrize("event", [Observed, IdsReported])
def test_a_current_record_needs_no_lock(
    pki: str, monkeypatch: pytest.MonkeyPatch, event: type[Observed | IdsReported]
) -> None:
    claim(pki, formed(PRODUCTION, "c1"))
    monkeypatch.setattr(record_writer, "locked_directory", lambda _path: pytest.fail("the run waits for other runs"))
    update_record(pki, event(formed(PRODUCTION, "c1")))
    assert read_owner(pki) == formed(PRODUCTION, "c1")


@pytest.mark.parametrize(
    ("concurrent_record", "ids"),
    [(render_owner(formed(PRODUCTION, "c2", "c1")), ("c3", "c1", "c2")), ("", ("c3", "c1"))],
    ids=["another run adds an ID", "the record is emptied"],
)
def test_no_id_is_lost_if_the_record_changes_while_a_run_waits_for_the_lock(
    backups: str, monkeypatch: pytest.MonkeyPatch, concurrent_record: str, ids: tuple[str, ...]
) -> None:
    def change_and_lock(path: str) -> t.ContextManager[None]:
        Path(path, OWNER_FILE).write_text(concurrent_record)
        return contextlib.nullcontext()

    claim(backups, formed(PRODUCTION, "c1"))
    monkeypatch.setattr(record_writer, "locked_directory", change_and_lock)
    update_record(backups, IdsReported(formed(PRODUCTION, "c3", "c1")))
    assert read_recorded_ids(formed(PRODUCTION, "c1"), backups) == ids


def test_a_run_with_absent_hosts_claims_a_directory_without_a_record(pki: str) -> None:
    update_record(pki, Observed(PRODUCTION, is_complete=False))
    assert read_owner(pki) == PRODUCTION


def test_assigning_a_directory_removes_only_the_clusters_own_previous_record(pki: str) -> None:
    cluster = formed(PRODUCTION, "c1")
    predecessor = formed(ELSEWHERE, "c0")
    claim(pki, cluster)
    claim(f"{pki}-2", predecessor)
    assign_directory(f"{pki}-3", cluster)
    assert [read_owner(path) for path in (pki, f"{pki}-2", f"{pki}-3")] == [None, predecessor, cluster]


def test_assigning_a_clusters_own_directory_keeps_its_previous_ids(pki: str) -> None:
    claim(pki, formed(PRODUCTION, "c2", "c1"))
    assign_directory(pki, formed(PRODUCTION, "c2"))
    assert read_owner(pki) == formed(PRODUCTION, "c2", "c1")


REUSING = dataclasses.replace(STAGING, addresses=("10.0.0.1:2380", "10.9.0.2:2380"))
"""Staging with new machines, of which the first has an address that the record of production still has."""


@pytest.fixture
def recorded(controller: Controller) -> Controller:
    controller.run(formed(PRODUCTION, "c1"))
    controller.run(formed(STAGING, "c2"))
    return controller


def test_a_play_whose_file_and_addresses_disagree_is_refused_until_site_has_run(recorded: Controller, pki: str) -> None:
    hostvars = {"etcd1": {"ansible_host": "10.0.0.1", "inventory_file": f"{recorded.top}/staging.yml"}, "etcd2": {}}

    def run_site() -> None:
        recorded.run(formed(REUSING, "c2"))
        assert directory_of_play(pki, hostvars) == f"{pki}-2"

    tried(lambda: directory_of_play(pki, hostvars), run_site, mentions=["quorum.etcd.site"])


@pytest.mark.usefixtures("recorded")
def test_the_address_of_an_application_selects_no_cluster(pki: str) -> None:
    with pytest.raises(InvalidInput):
        directory_of_play(pki, {"app1": {"ansible_host": "10.0.0.1", "inventory_file": "/srv/apps.yml"}})


@pytest.mark.parametrize("ids", [(), ("c2",), ("c9",)], ids=["empty hosts", "recorded ID", "unrecorded ID"])
@pytest.mark.parametrize("is_inventory_there", [True, False])
def test_a_reused_address_leads_to_no_directory_of_production(
    recorded: Controller, pki: str, backups: str, ids: tuple[str, ...], is_inventory_there: bool
) -> None:
    claim(backups, formed(PRODUCTION, "c1"))
    if not is_inventory_there:
        (recorded.top / "prod.yml").unlink()
    staging = formed(REUSING, *ids)
    assert find_cluster_directory(pki, staging, asks=False)[0] != pki
    assert snapshot_copy_directory(backups, staging, f"{pki}-2") == f"{backups}-2"


def test_an_unrecorded_cluster_at_a_reused_address_must_accept_the_ca(recorded: Controller) -> None:
    cluster = formed(REUSING, "c9", inventories=("test.yml",))
    assert recorded.find(cluster) == ""
    assert recorded.find(cluster, accepts=["etcd"]) == "etcd", "production, restored by hand"
    assert recorded.find(dataclasses.replace(cluster, members=("kv1",))) == "etcd-3"


@pytest.mark.usefixtures("recorded")
def test_assigning_a_directory_keeps_the_record_of_a_reused_address(pki: str) -> None:
    assign_directory(f"{pki}-2", formed(REUSING, "c2"))
    assert read_owner(pki) == formed(PRODUCTION, "c1")


def test_a_copy_at_previous_addresses_of_its_original_gets_other_cas(controller: Controller, pki: str) -> None:
    controller.run(formed(PRODUCTION, "c2", "c1"))
    assert directory_of_copy(pki, PRODUCTION, lambda _path: True, SNAPSHOT) == f"{pki}-2"
