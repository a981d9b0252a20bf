# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.clients import ObservedClient, ObservedClients
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Change,
    DataMove,
    Listener,
    ObservedPath,
    Supervisor,
)
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged import other_services
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DESTROY, RESTORE, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    packaged,
    unmanaged,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    ELSEWHERE,
    UNHEALTHY,
    Scene,
    actions,
    at_version,
    bare,
    blank,
    interrupted,
    step_of,
    steps_of,
    warnings_with,
    with_standby,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    client_url,
    host_name,
    other_url,
    peer_url,
    refusals_by_code,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_an_unmanaged_cluster_is_adopted_one_by_one() -> None:
    scene = unmanaged(Scene())
    leader = scene.leader
    made = scene.plan()
    assert [set(turn.values()) for turn in actions(made)] == [{"restart"}] * 3
    assert list(actions(made)[-1]) == [host_name(leader)]
    for number in (1, 2, 3):
        step = step_of(made, host_name(number))
        assert step.wait_for_quorum
        assert "adopted" in step.reason
        assert step.changes == (Change("ETCD_QUOTA_BACKEND_BYTES", "8589934592", None),)


@pytest.mark.parametrize(
    ("name", "present", "desired", "differs"),
    [
        ("ETCD_CLIENT_CERT_AUTH", "True", "true", False),
        ("ETCD_PEER_CLIENT_CERT_AUTH", "False", None, False),
        ("ETCD_SNAPSHOT_COUNT", "10000", None, False),
        ("ETCD_SNAPSHOT_COUNT", "100000", None, True),  # the default before 3.6
        ("ETCD_QUOTA_BACKEND_BYTES", "2147483648", None, False),
        ("ETCD_WAL_DIR", "", None, False),
        ("ETCD_GRPC_KEEPALIVE_TIMEOUT", "0m20s", None, False),
        ("ETCD_ENABLE_GRPC_GATEWAY", "false", None, True),
        ("ETCD_PROXY", "off", None, False),  # 3.6 ignores it
        ("ETCD_LISTEN_METRICS_URLS", "http://localhost:1,http://[::]:1", "http://[::]:1,http://127.0.0.1:1", False),
        ("ETCD_INITIAL_CLUSTER_TOKEN", "k8s_etcd", None, False),
        ("QUORUM_CONFIG_DIGEST", None, "6f1d", False),
        ("ETCD_LOG_LEVEL", None, "debug", True),
    ],
)
def test_an_adoption_lists_only_settings_whose_effective_value_changes(
    name: str, present: str | None, desired: str | None, differs: bool
) -> None:
    scene = unmanaged(Scene())
    process = scene.observed["etcd1"].process
    assert process is not None
    settings = {} if present is None else {name: present}
    scene.change(1, process=dataclasses.replace(process, environment={"ETCD_NAME": "etcd1", **settings}))
    scene.set_desired(1, settings={} if desired is None else {name: desired})
    assert [change.key for change in step_of(scene.plan(), "etcd1").changes] == ([name] if differs else [])


@pytest.mark.parametrize(
    ("desired", "code", "variables"),
    [
        ({"name": "other"}, "adoption-differs", ["etcd_name"]),
        ({"client_urls": ("http://10.9.9.9:2379",)}, "adoption-differs", ["etcd_address", "etcd_client_port"]),
        ({"peer_urls": ("http://10.9.9.9:2380",)}, "adoption-differs", ["etcd_address", "etcd_peer_port"]),
        ({"deployment": "docker"}, "adoption-differs", ["etcd_deployment"]),
        ({"user": "etcd"}, "adoption-differs", ["etcd_user"]),
        ({"data_dir": "/data"}, "data-dir-changed", ["etcd_data_dir"]),
    ],
)
def test_a_cluster_that_differs_from_the_variables_is_not_adopted(
    desired: dict[str, t.Any], code: str, variables: list[str]
) -> None:
    scene = unmanaged(Scene()).set_desired(2, **desired)
    owned = ObservedPath("/var/lib/etcd", "old" if "user" in desired else "", "", "0700")
    error = scene.change(2, directories=(owned,)).refused()
    assert refusals_by_code(error) == {code: ["etcd2"]}
    assert re.findall(r"\betcd_\w+", error.remedy) == variables


@pytest.mark.parametrize(
    ("present", "desired", "is_exposed"),
    [
        ("http://127.0.0.1:2379", "http://0.0.0.0:2379", True),
        (None, "http://192.0.2.1:2379", True),
        ("http://192.0.2.1:2379", "http://0.0.0.0:2379", False),
        ("http://0.0.0.0:2379", "http://127.0.0.1:2379", False),
    ],
)
def test_an_adoption_says_if_a_server_becomes_reachable_from_other_machines(
    present: str | None, desired: str, is_exposed: bool
) -> None:
    scene = unmanaged(Scene()).set_desired(1, settings={"ETCD_LISTEN_CLIENT_URLS": desired})
    process = scene.observed["etcd1"].process
    assert process is not None
    settings = {} if present is None else {"ETCD_LISTEN_CLIENT_URLS": present}
    scene.change(1, process=dataclasses.replace(process, environment={"ETCD_NAME": "etcd1", **settings}))
    (change,) = step_of(scene.plan(), "etcd1").changes
    url, _space, remark = (change.after or "").partition(" ")
    assert (url, bool(remark)) == (desired, is_exposed)


def test_an_adoption_lists_the_features_that_end_with_the_previous_unit() -> None:
    scene = unmanaged(Scene())
    process = scene.observed["etcd1"].process
    assert process is not None
    surroundings: dict[str, tuple[str, ...]] = {
        "ExecStopPost": ("/bin/announce",),
        "StandardError": ("append:/var/log/kv.log",),
        "Nice": ("-5",),
        "network": ("web",),
    }
    scene.change(1, process=dataclasses.replace(process, surroundings=surroundings, proxy="http://web:3128"))
    changes = step_of(scene.plan(), "etcd1").changes[1:]
    assert [(change.key, change.before, bool(change.after)) for change in changes] == [
        ("ExecStopPost", "/bin/announce", True),
        ("StandardError", "append:/var/log/kv.log", True),
        ("Nice", "-5", False),
        ("network", "web", True),
        ("proxy", "http://web:3128", True),
    ]
    assert "loopback" in str(changes[3])
    scene.set_desired(1, settings={"ETCD_LISTEN_CLIENT_URLS": "http://10.0.0.1:2379"})
    (network,) = [change for change in step_of(scene.plan(), "etcd1").changes if change.key == "network"]
    assert network.after
    assert "loopback" not in network.after


@pytest.mark.parametrize("path", ["/var/lib/docker/volumes/kv/_data", "/root/kv"])
def test_data_that_cannot_stay_where_it_is_moves_in_the_adoption(path: str) -> None:
    scene = unmanaged(Scene()).set_desired(2, data_dir="/var/lib/kv")
    move = DataMove(f"{path}/member/snap", "/var/lib/kv/member/snap")
    scene.change(2, "data", path=path, wal_path=f"{path}/member/wal", moves=(move,))
    assert str(move) in step_of(scene.plan(), "etcd2").reason
    scene.change(2, "data", moves=(dataclasses.replace(move, problem="there is too little space"),))
    assert refusals_by_code(scene.refused()) == {"data-dir-changed": ["etcd2"]}


def test_the_certificates_of_an_unmanaged_member_are_named() -> None:
    """The variables lack them, so that only the schemes of its URLs differ. Its address is right."""
    scene = unmanaged(Scene())
    process = scene.observed["etcd2"].process
    assert process is not None
    files = {"ETCD_PEER_CERT_FILE": "/pki/peer.crt", "ETCD_LISTEN_PEER_URLS": "https://10.0.0.2:2380"}
    scene.change(2, process=dataclasses.replace(process, environment={**process.environment, **files}))
    secure = tuple(url.replace("http:", "https:") for url in scene.desired[1].peer_urls)
    remedy = scene.relist(2, peer_urls=secure).refused().remedy
    assert "peer-cert-file: /pki/peer.crt; listen-peer-urls: https://10.0.0.2:2380" in remedy
    assert "etcd_address" not in remedy


def test_the_settings_of_an_unmanaged_member_without_tls_are_not_named_as_certificates() -> None:
    """The inventory enables TLS, so that only the schemes of the member's URLs differ."""
    scene = unmanaged(Scene()).set_desired(2, peer_urls=("https://10.0.0.2:2380",))
    process = scene.observed["etcd2"].process
    assert process is not None
    environment = {**process.environment, "ETCD_LISTEN_PEER_URLS": "http://10.0.0.2:2380"}
    scene.change(2, process=dataclasses.replace(process, environment=environment))
    remedy = scene.refused().remedy
    assert "listen-peer-urls: http://10.0.0.2:2380" not in remedy
    assert re.findall(r"\betcd_\w+|TLS|cert-file", remedy)[:2] == ["TLS", "etcd_settings"]


def test_the_adoption_of_a_container_names_its_supervisor() -> None:
    scene = unmanaged(Scene())
    process = scene.observed["etcd2"].process
    assert process is not None
    keeper = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    scene.change(2, process=dataclasses.replace(process, keeper=keeper))
    assert str(keeper) in step_of(scene.plan(), "etcd2").reason

    keeper = dataclasses.replace(keeper, problem="the kubelet is down", remedy="Start it.")
    error = scene.change(2, process=dataclasses.replace(process, keeper=keeper)).refused()
    assert refusals_by_code(error) == {"adoption-differs": ["etcd2"]}
    assert error.remedy == "Start it."


def test_a_server_embedded_in_another_product_is_not_adopted() -> None:
    scene = unmanaged(Scene())
    process = scene.observed["etcd2"].process
    assert process is not None
    scene.change(2, process=dataclasses.replace(process, keeper=other_services._product_supervisor("k3s")))

    def leave_out() -> None:
        del scene.desired[1], scene.observed["etcd2"]
        scene.plan()

    tried(scene.plan, leave_out)


def test_hosts_with_the_unused_etcd_of_a_package_count_as_new() -> None:
    made = packaged(Scene(formed=False), 1, 2).plan()
    assert actions(made) == [{"etcd1": "bootstrap", "etcd2": "bootstrap", "etcd3": "bootstrap"}]
    assert [(step.decommission, step.unused) for step in made.turns[0].steps] == [
        (True, True),
        (True, True),
        (False, False),
    ]
    assert ["aside" in step.reason for step in made.turns[0].steps] == [True, True, False]


def test_a_host_with_the_unused_etcd_of_a_package_joins() -> None:
    step = step_of(packaged(Scene().more(4), 4).plan(), "etcd4")
    assert (step.action, step.decommission, step.unused) == ("join", True, True)


def test_a_new_machine_with_the_unused_etcd_of_a_package_replaces_its_lost_member() -> None:
    scene = packaged(blank(Scene().wipe(2), 2), 2).change(2, "data", missing_mounts=())
    step = step_of(scene.plan(replace_lost=True), "etcd2")
    assert (step.action, step.remove, step.unused) == ("join", scene.ids[2], True)
    assert "etcd_replace_lost" in step.reason
    assert (step.unused, step.last_index) == (True, None), "the package's server has a log"
    scene.change(2, "data", missing_mounts=("/var/lib/etcd",))
    assert scene.refusal(replace_lost=True) == {"member-data-lost": ["etcd2"]}


def test_an_interrupted_removal_of_an_unused_server_is_finished() -> None:
    scene = packaged(Scene(formed=False), 1).change(1, process=None, local=None)
    assert step_of(scene.plan(), "etcd1").unused


def test_the_etcd_of_a_package_with_keys_is_never_moved_aside() -> None:
    assert packaged(Scene(formed=False), 1, unused=False).refusal() == {"local-cluster-in-use": ["etcd1"]}


def test_the_unused_etcd_of_a_package_is_removed_from_a_proxy_host() -> None:
    made = packaged(Scene(formed=False), 3).plan(size=2)
    assert made.proxies == ("etcd3",)
    assert actions(made) == [{"etcd3": "remove"}, {"etcd1": "bootstrap", "etcd2": "bootstrap"}]


@pytest.mark.parametrize("listed", ["http://localhost:2379", "http://0.0.0.0:2379"])
def test_adoption_corrects_client_urls_that_others_cannot_use(listed: str) -> None:
    scene = unmanaged(Scene())
    scene.members(*(dataclasses.replace(one, client_urls=(listed,)) for one in scene.listed))
    assert [set(turn.values()) for turn in actions(scene.plan())] == [{"restart"}] * 3
    scene.relist(2, client_urls=(listed, "http://10.0.0.2:2379"))
    assert [set(turn.values()) for turn in actions(scene.plan())] == [{"restart"}] * 3


def test_a_member_that_others_cannot_reach_moves_before_they_join() -> None:
    """As Debian's package sets it up, alone."""
    scene = unmanaged(Scene(1)).more(2)
    scene.relist(1, peer_urls=("http://localhost:2380",), client_urls=("http://localhost:2379",))
    made = scene.plan()
    assert actions(made) == [{"etcd1": "restart"}, {"etcd2": "join"}]
    assert step_of(made, "etcd1").move


@pytest.mark.parametrize("state", ["run by another unit", "without quorum"])
def test_an_unmanaged_member_is_only_adopted_while_it_serves(state: str) -> None:
    if state == "run by another unit":
        scene = unmanaged(Scene().down(1)).change(1, "data", held=True)
        assert scene.refusal() == {"unmanaged-member-down": ["etcd1"]}
    else:
        scene = unmanaged(Scene().down(1, 3))
        assert scene.refusal() == {"unmanaged-member-down": ["etcd1", "etcd2", "etcd3"]}


@pytest.mark.parametrize("deployment", ["systemd", "podman"])
def test_a_reinstalled_machine_with_its_data_is_started(deployment: str) -> None:
    scene = bare(Scene().down(1), 1).set_desired(0, deployment=deployment)
    made = scene.plan()
    step = made.turns[0].steps[0]
    assert (step.host, step.action, step.member_id, step.decommission) == ("etcd1", "start", scene.ids[1], False)
    assert "configuration" in step.reason
    assert warnings_with(made, "etcd1", scene.ids[1])


def test_a_reinstalled_machine_starts_with_the_clusters_version() -> None:
    scene = bare(Scene().down(1), 1).set_desired(1, version="3.7.3")
    assert scene.refusal() == {"adoption-differs": ["etcd1"]}


@pytest.mark.parametrize("data", [{"member_id": "abc"}, {"cluster_id": "abc"}])
def test_unlisted_data_is_not_started(data: dict[str, str]) -> None:
    assert bare(Scene().down(1), 1).change(1, "data", **data).refusal() == {"unmanaged-member-down": ["etcd1"]}


def test_a_stopped_container_is_only_adopted_if_its_supervisor_can_be_disabled() -> None:
    """It fails at the moment, or was stopped by hand."""
    keeper = Supervisor("docker", "etcd1", restarts="always")
    scene = unmanaged(Scene().down(2)).change(2, "service", keeper=keeper)
    assert step_of(scene.plan(), "etcd2").action == "start"
    assert not warnings_with(scene.plan(), scene.ids[2]), "the plan itself stops the container"
    scene.change(2, "service", keeper=dataclasses.replace(keeper, problem="it cannot", remedy="Disable it."))
    assert scene.refusal() == {"adoption-differs": ["etcd2"]}
    scene = unmanaged(Scene().down(1, 2, 3)).change(2, "service", keeper=keeper)
    assert "docker start etcd1" in scene.refused().remedy


def test_a_pod_that_runs_the_member_again_is_adopted_again() -> None:
    """The kubelet was faster at boot."""
    scene = Scene()
    process = scene.observed["etcd2"].process
    assert process is not None
    keeper = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    words = ("--name", "etcd2")
    contained = dataclasses.replace(process, keeper=keeper, executable="container:/etcd", arguments=words)
    step = step_of(scene.change(2, process=contained).plan(), "etcd2")
    assert (step.action, str(keeper) in step.reason) == ("restart", True)
    assert step.changes == ()


def test_a_pod_that_is_back_is_stopped_without_a_restart() -> None:
    scene = Scene().change(2, "service", keeper=Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml"))
    assert actions(scene.plan()) == [{"etcd2": "sync_files"}]


def test_files_of_another_tool_are_not_overwritten() -> None:
    new = Scene()
    for number in (1, 2, 3):
        blank(new, number)
    for scene in (unmanaged(Scene()), new):
        assert scene.change(2, "files", unmanaged=True).refusal() == {"config-dir-taken": ["etcd2"]}


def test_an_unmanaged_learner_is_not_adopted() -> None:
    scene = unmanaged(Scene())
    local = scene.observed["etcd1"].local
    assert local is not None
    assert local.members is not None
    listed = tuple(dataclasses.replace(one, is_learner=one.name == "etcd2") for one in local.members)
    for number in (1, 2, 3):
        scene.change(number, "local", members=listed)
    assert scene.refusal() == {"adoption-differs": ["etcd2"]}


def test_another_cluster_is_not_adopted() -> None:
    scene = Scene()
    scene.observed["etcd2"] = unmanaged(Scene(1)).observed["etcd1"]
    assert scene.refusal() == {"clusters-mixed": ["etcd"]}


def test_unreadable_data_is_refused() -> None:
    for scene in (Scene(), Scene().down(1, 2, 3), interrupted(2)):
        scene.change(2, "data", problem="Permission denied.")
        assert scene.refusal() == {"data-unreadable": ["etcd2"]}


def test_a_reinstalled_machine_may_have_another_uid() -> None:
    scene = bare(Scene().down(1), 1).set_desired(0, user="etcd")
    scene.change(1, directories=(ObservedPath("/var/lib/etcd", "997", "997", "0700"),))
    assert actions(scene.plan())[0] == {"etcd1": "start"}


def test_a_reinstalled_machine_is_not_downgraded() -> None:
    assert bare(Scene().down(1), 1).set_desired(1, version="3.5.35").refusal() == {"adoption-differs": ["etcd1"]}


def test_a_reinstalled_machine_with_its_data_starts_at_a_new_address() -> None:
    """Its address is another one, too."""
    scene = Scene().down(2).change(2, "files", environment=None, unit=None, release=None)
    scene.set_desired(2, peer_urls=(other_url(2),), client_urls=("http://10.0.1.2:2379",))
    assert scene.refusal() == {"adoption-differs": ["etcd2", "etcd2"]}
    scene.change(2, "system", addresses=("10.0.1.2",))
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.move, step.remove) == ("start", True, "")


def test_a_standby_without_its_configuration_is_not_to_be_promoted() -> None:
    scene = bare(Scene().down(3), 3).relist(3, is_learner=True)
    scene.desired[2] = dataclasses.replace(scene.desired[2], stands_by=True)
    steps = steps_of(scene.plan())
    assert [(step.host, step.promote) for step in steps] == [("etcd3", False)]


def adoption_changes(scene: Scene) -> dict[str, Change]:
    """Return the changes that the adoption of etcd2 lists, by key."""
    return {change.key: change for change in step_of(scene.plan(), "etcd2").changes}


def test_an_adoption_lists_a_change_of_the_version() -> None:
    scene = unmanaged(Scene())
    assert adoption_changes(at_version(scene, 2, "3.6.14"))["version"] == Change("version", "3.6.14", "3.6.16")
    assert "version" not in adoption_changes(at_version(scene, 2, "3.6.14-alpha.0"))


def test_an_adoption_may_upgrade_a_member_that_needs_no_raft_snapshot() -> None:
    made = unmanaged(Scene()).set_desired(0, version="3.7.3").change_all("data", v2_index=0).plan()
    assert [step.action for step in steps_of(made)] == ["restart"] * 3


def test_the_adoption_of_running_members_gets_no_warning() -> None:
    assert unmanaged(Scene()).plan().warnings == ()


def test_a_move_between_loopback_addresses_exposes_nothing() -> None:
    name = "ETCD_LISTEN_CLIENT_URLS"
    scene = unmanaged(Scene()).run_with({name: "http://127.0.0.1:2379"}, 2)
    scene.set_desired(2, settings={name: "http://127.0.0.1:2479"})
    assert adoption_changes(scene)[name].after == "http://127.0.0.1:2479"


def test_a_public_peer_url_does_not_help_the_containers_of_a_network() -> None:
    scene = unmanaged(Scene()).change(2, "process", surroundings={"network": ("web",)})
    scene.set_desired(2, settings={"ETCD_LISTEN_PEER_URLS": peer_url(2)})
    assert "loopback" in str(adoption_changes(scene)["network"])


def test_a_limit_that_the_new_unit_lowers_is_listed_with_both_values() -> None:
    scene = unmanaged(Scene()).change(2, "process", surroundings={"LimitNOFILE": ("65536",)})
    scene.set_desired(2, unit="[Service]\nLimitNOFILE=4096\n")
    assert adoption_changes(scene)["LimitNOFILE"] == Change("LimitNOFILE", "65536", "4096")


def test_the_log_only_moves_to_the_journal_for_a_container_without_a_unit() -> None:
    scene = unmanaged(Scene()).change(2, "process", keeper=Supervisor("docker", "kv"))
    assert adoption_changes(scene)["log"] == Change("log", "docker logs kv", "journalctl --unit=etcd")
    scene.change(2, "process", keeper=Supervisor("docker", "kv", unit="kv.service"))
    assert "log" not in adoption_changes(scene)


@pytest.mark.parametrize(
    ("ports", "clients"),
    [
        (None, ObservedClients((ObservedClient("172.18.0.3", "172.18.0.2", 2379, container="shop"),))),
        ({}, ObservedClients((ObservedClient("172.18.0.1", "172.18.0.2", 2379, unit="api.service"),))),
        ({}, None),
    ],
    ids=["the network of the host", "a client outside containers", "unknown clients"],
)
def test_only_containers_in_the_network_of_the_member_prevent_its_adoption(
    ports: dict[str, tuple[str, ...]] | None, clients: ObservedClients | None
) -> None:
    scene = unmanaged(Scene()).change(2, "process", keeper=Supervisor("docker", "kv", ports=ports))
    assert step_of(scene.change(2, clients=clients).plan(), "etcd2").action == "restart"


def test_a_stopped_container_is_only_adopted_into_a_systemd_unit() -> None:
    scene = unmanaged(Scene().down(2)).change(2, "service", keeper=Supervisor("docker", "kv"))
    assert "etcd_deployment" in scene.set_desired(2, deployment="docker").refused().remedy


def test_a_member_that_has_its_desired_name_is_adopted_although_another_member_shares_it() -> None:
    assert unmanaged(Scene()).relist(1, name="etcd2").refusal() == {"adoption-differs": ["etcd1"]}


def test_a_member_that_returns_no_member_list_is_adopted() -> None:
    scene = unmanaged(Scene()).change(2, "local", members=None)
    assert "etcd_name" in scene.set_desired(2, name="other").refused().remedy


def test_a_second_client_url_is_kept_with_a_setting() -> None:
    urls = (client_url(2), "http://kv.example.com:2379")
    remedy = unmanaged(Scene()).relist(2, client_urls=urls).refused().remedy
    assert ("advertise-client-urls" in remedy, ",".join(urls) in remedy) == (True, True)


def test_a_running_member_keeps_a_listed_address_that_its_host_does_not_have() -> None:
    """The address may be forwarded to the host."""
    scene = unmanaged(Scene()).set_desired(2, peer_urls=(other_url(2),)).change(2, "system", addresses=("10.0.1.2",))
    assert scene.refusal() == {"adoption-differs": ["etcd2"]}


def test_the_data_of_a_stopped_container_does_not_move_in_the_adoption() -> None:
    path = "/var/lib/docker/volumes/kv/_data"
    scene = unmanaged(Scene().down(2)).change(2, "data", path=path, wal_path=f"{path}/member/wal")
    assert scene.refusal() == {"data-dir-changed": ["etcd2"]}


def test_an_unmanaged_member_that_runs_but_is_unhealthy_is_not_adopted() -> None:
    (refusal,) = unmanaged(Scene()).change(2, local=UNHEALTHY).refused().refusals
    assert (refusal.code, refusal.subject, "unhealthy" in refusal.reason) == ("unmanaged-member-down", "etcd2", True)


def test_a_server_at_localhost_is_adopted_if_the_variables_name_its_data_directory() -> None:
    scene = packaged(Scene(1, formed=False), 1, unused=False)
    scene.set_desired(1, name="host", version="3.4.23", data_dir="/var/lib/etcd/default")
    assert actions(scene.plan()) == [{"etcd1": "restart"}]


def test_a_managed_member_at_localhost_may_get_another_address_and_directory() -> None:
    scene = Scene(1).relist(1, peer_urls=("http://localhost:2380",)).set_desired(1, data_dir="/srv/etcd")
    assert actions(scene.plan()) == [{"etcd1": "restart"}]


def test_the_port_of_an_unused_server_is_free_for_the_new_member() -> None:
    settings = {"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}
    scene = packaged(Scene(formed=False), 1).run_with(settings, 1).set_desired(1, settings=settings)
    scene.change(1, listeners=(Listener("0.0.0.0", 2379, 7, "etcd", "other.service"),))
    step = step_of(scene.plan(), "etcd1")
    assert (step.action, step.data_id) == ("bootstrap", "")


def test_an_unused_server_does_not_count_as_another_cluster() -> None:
    scene = packaged(Scene().more(4, 5), 4, 5)
    assert scene.plan(operation=DESTROY, destroy=("etcd",)).kind == DESTROY


def test_a_restore_replaces_an_unused_server_without_consent() -> None:
    scene = packaged(Scene(formed=False), 1).change(1, process=None, local=None)
    assert scene.plan(operation=RESTORE, source=Source("controller", "a snapshot", "/srv/etcd.db")).kind == RESTORE


def test_the_refusal_tells_an_unmanaged_server_from_a_lost_configuration() -> None:
    (running,) = unmanaged(Scene()).set_desired(2, name="other").refused().refusals
    (stopped,) = bare(Scene().down(2), 2).set_desired(2, name="other").refused().refusals
    assert ("configuration" in running.reason, "configuration" in stopped.reason) == (False, True)


def test_a_running_standby_without_its_configuration_is_adopted_without_a_warning() -> None:
    assert bare(with_standby(), 4).plan().warnings == ()


def test_a_peer_url_with_another_host_is_not_corrected_with_a_client_setting() -> None:
    urls = ("http://localhost:2380", ELSEWHERE)
    assert "etcd_peer_port" in unmanaged(Scene()).relist(2, peer_urls=urls).refused().remedy


def test_an_unused_server_on_a_host_that_leaves_is_not_touched() -> None:
    assert packaged(Scene().more(4), 4).plan(remove=("etcd4",)).turns == ()


def test_a_new_machine_with_the_unused_etcd_of_a_package_replaces_its_member_by_name() -> None:
    """The name of the package's member is not a name that the host has in the cluster."""
    scene = packaged(blank(Scene().wipe(2), 2), 2)
    assert "-e etcd_replace_members=etcd2" in scene.refused().remedy
    made = scene.plan(replace=("etcd2",))
    assert (step_of(made, "etcd2").remove, made.names) == (scene.ids[2], {})


def test_an_unused_server_is_adopted_if_the_member_is_to_stay_at_localhost() -> None:
    urls = {"peer_urls": ("http://localhost:2380",), "client_urls": ("http://localhost:2379",)}
    scene = packaged(Scene(1, formed=False), 1)
    scene.set_desired(1, name="host", version="3.4.23", data_dir="/var/lib/etcd/default", **urls)
    assert actions(scene.plan()) == [{"etcd1": "restart"}]
