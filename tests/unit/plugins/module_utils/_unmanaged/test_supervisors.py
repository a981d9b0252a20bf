# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test finding the supervisor and the files of an unmanaged server that runs in a container."""

from __future__ import annotations

import json
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedProcess,
    ObservedService,
    Supervisor,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import Engine
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.data_locations import record_original_directories
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.module_utils._machine.mounts import host_path_candidates, parse_mountinfo
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged import (
    adoptable,
    server_process,
    static_pods,
    supervisor_search,
    supervisors,
)
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged.adoptable import AdoptableService
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ARGUMENTS = ("etcd", "--name=cp1", "--data-dir=/var/lib/etcd", "--initial-advertise-peer-urls=https://192.0.2.1:2380")
MANIFEST = "spec:\n  containers:\n  - command:\n" + "".join(f"    - {word}\n" for word in ARGUMENTS)

# A container of Docker on a host with a separate disk for data, as the kernel shows both.
HOST = r"""22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
60 22 8:17 / /srv rw,relatime shared:30 - xfs /dev/sdb1 rw
61 22 8:17 /my\040data /var/lib/data rw,relatime shared:30 - xfs /dev/sdb1 rw
90 22 0:50 / /var/lib/docker/overlay2/ab/merged rw,relatime - overlay overlay rw
"""
CONTAINER = r"""300 200 0:50 / / rw,relatime - overlay overlay rw
301 300 8:17 /etcd /var/lib/etcd rw,relatime - xfs /dev/sdb1 rw
302 300 8:17 /my\040data/wal /wal rw,relatime - xfs /dev/sdb1 rw
303 300 8:1 /etc/ssl/etcd /certs ro,relatime - ext4 /dev/sda1 rw
"""


@pytest.mark.parametrize(
    ("path", "paths"),
    [
        ("/var/lib/etcd", ["/srv/etcd"]),
        ("/var/lib/etcd/member/wal", ["/srv/etcd/member/wal"]),
        ("/wal", ["/var/lib/data/wal", "/srv/my data/wal"]),
        ("/certs/ca.pem", ["/etc/ssl/etcd/ca.pem"]),
        ("/default.etcd", []),
        ("/var/lib/etcd2", []),
    ],
)
def test_paths_in_a_container_map_to_paths_on_the_host(path: str, paths: list[str]) -> None:
    assert list(host_path_candidates(path, parse_mountinfo(CONTAINER), parse_mountinfo(HOST))) == paths


@pytest.fixture
def manifest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Simulate a kubelet that runs etcd as a static pod, and return the path of the manifest."""
    path = tmp_path / "manifests/etcd.yaml"
    path.parent.mkdir()
    path.write_text(MANIFEST)
    (tmp_path / "config.yaml").write_text(f"kind: KubeletConfiguration\nstaticPodPath: {path.parent}\n")
    commands = {7: ("/usr/bin/kubelet", "--config", f"{tmp_path}/config.yaml"), 8: ARGUMENTS}
    monkeypatch.setattr(_process, "all_pids", lambda: sorted(commands))
    monkeypatch.setattr(_process, "arguments", commands.get)
    return path


def test_a_static_pod_is_known_by_its_command(manifest: Path) -> None:
    keeper = static_pods.find_pod_by_arguments(ARGUMENTS)
    assert keeper == Supervisor("kubelet", str(manifest))
    assert static_pods.find_pod_by_arguments(("etcd", "--name=other", "--data-dir=/var/lib/etcd")) is None
    assert static_pods.find_pod_by_arguments(("etcd",)) is None


def test_a_manifest_is_kept_and_comes_back(manifest: Path) -> None:
    static_pods.move_manifest_aside(str(manifest))
    static_pods.move_manifest_aside(str(manifest))
    kept = manifest.parents[1] / "etcd.yaml"
    assert (manifest.exists(), kept.read_text()) == (False, MANIFEST)
    assert static_pods.find_pod_by_arguments(ARGUMENTS) == Supervisor("kubelet", str(manifest)), (
        "a killed run has got this far"
    )
    static_pods.restore_manifest(str(manifest))
    assert (manifest.read_text(), kept.exists()) == (MANIFEST, False)


def taken_over(keeper: Supervisor | None) -> None:
    """Refuse the adoption if the supervisor has a problem, as a plan does."""
    if keeper is not None and keeper.problem:
        raise Refused(keeper.problem, remedy=keeper.remedy)


def test_remedy_for_a_manifest_whose_place_is_taken(manifest: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(manifest.parents[1])
    monkeypatch.setattr(_process, "arguments", {7: ("kubelet", "--pod-manifest-path=manifests"), 8: ARGUMENTS}.get)
    Path("other").mkdir()
    Path("etcd.yaml").write_text("another one")

    def move() -> None:
        Path("etcd.yaml").rename("other/etcd.yaml")
        taken_over(static_pods.find_pod_by_arguments(ARGUMENTS))

    tried(
        lambda: taken_over(static_pods.find_pod_by_arguments(ARGUMENTS)),
        move,
        mentions=["etcd.yaml"],
    )


def test_remedy_for_a_kubelet_that_is_down(manifest: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(static_pods, "_DEFAULT_MANIFEST_DIRECTORY", str(manifest.parent))
    monkeypatch.setattr(_process, "all_pids", lambda: [8])

    def start() -> None:
        monkeypatch.setattr(_process, "all_pids", lambda: [7, 8])
        taken_over(static_pods.find_pod_by_arguments(ARGUMENTS))

    tried(
        lambda: taken_over(static_pods.find_pod_by_arguments(ARGUMENTS)),
        start,
        mentions=["systemctl start kubelet"],
    )


def container(
    pid: int,
    name: str,
    *volumes: object,
    restarts: str = "always",
    unit: str = "",
    day: int = 20,
    program: str = "/entrypoint.sh",
    image: str = "quay.io/coreos/etcd:v3.5.9",
) -> dict[str, t.Any]:
    """Return the output of ``docker inspect`` for a container."""
    policy, _colon, retries = restarts.partition(":")
    return {
        "Name": f"/{name}",
        "Path": program,
        "State": {"Pid": pid, "StartedAt": f"2026-12-{day:02}T10:00:00Z"},
        "Config": {"Image": image, "Labels": {"PODMAN_SYSTEMD_UNIT": unit} if unit else None},
        "HostConfig": {"RestartPolicy": {"Name": policy, "MaximumRetryCount": int(retries or 0)}},
        "Mounts": [{"Source": str(volume)} for volume in volumes],
    }


class Engines:
    """Fake Docker and Podman commands. Only ``engine`` has a container."""

    def __init__(
        self, *, changes: bool = True, unit: str = "", restarts: str = "always", engine: str = "docker"
    ) -> None:
        self.engine = engine
        self.help = "--restart string" if changes else "--cpus"
        self.containers = [container(70, "etcd1", restarts=restarts, unit=unit)]
        self.calls: list[str] = []
        self.enabled = 0

    def __call__(self, args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        if args[0] == "systemctl":
            return self.enabled, "", ""
        name, verb, *words = args[args.index('exec "$0" "$@"') + 1 :]
        if verb in ("ps", "inspect"):
            return 0, {"ps": "ab\n", "inspect": json.dumps(self.containers)}[verb] if name == self.engine else "", ""
        if words != ["--help"]:
            self.calls.append(" ".join((verb, *words)))
        return 0, self.help, ""


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a server that descends from the main process of its container, and has its data on the host."""
    monkeypatch.setattr(shutil, "which", lambda name: f"/usr/bin/{name}")
    monkeypatch.setattr(supervisor_search, "find_pod_by_arguments", lambda _arguments: None)
    monkeypatch.setattr(_process, "ancestors", lambda _pid: [70, 1])
    monkeypatch.setattr(_process, "all_pids", list)
    monkeypatch.setattr(supervisor_search, "host_data_dir", lambda _pid: "/var/lib/etcd")


@pytest.mark.usefixtures("server")
@pytest.mark.parametrize(
    ("engines", "problem"),
    [
        (Engines(), ""),
        (Engines(unit="etcd.service"), ""),
        (Engines(unit="quadlet.service"), "quadlet.service"),
        (Engines(changes=False), "boot"),
        (Engines(changes=False, restarts="no"), ""),
    ],
)
def test_a_container_that_cannot_be_stopped_permanently_is_a_problem(engines: Engines, problem: str) -> None:
    keeper = supervisor_search.find_supervisor(71, "etcd", engines)
    assert keeper is not None
    assert keeper.name == "etcd1"
    assert problem in keeper.problem
    assert bool(keeper.problem) == bool(keeper.remedy) == bool(problem)


@pytest.mark.usefixtures("server")
def test_remedy_for_a_container_of_another_unit() -> None:
    tried(
        lambda: taken_over(supervisor_search.find_supervisor(71, "etcd", Engines(unit="quadlet.service"))),
        lambda: taken_over(supervisor_search.find_supervisor(71, "quadlet", Engines(unit="quadlet.service"))),
        mentions=["etcd_service"],
    )


@pytest.mark.usefixtures("server")
def test_remedy_for_a_container_that_podman_starts_at_each_boot() -> None:
    engines = Engines(changes=False, engine="podman")

    def disable() -> None:
        engines.enabled = 1
        taken_over(supervisor_search.find_supervisor(71, "etcd", engines))

    tried(
        lambda: taken_over(supervisor_search.find_supervisor(71, "etcd", engines)),
        disable,
        lambda: taken_over(supervisor_search.find_supervisor(71, "etcd", Engines(engine="podman"))),
        mentions=["podman-restart.service", "systemctl disable --now podman-restart.service", "5.1"],
    )


@pytest.mark.usefixtures("server")
def test_a_container_of_docker_swarm_is_refused() -> None:
    """Its server would use the data at the same time as the member's."""

    def run_by(**labels: str) -> None:
        engines = Engines(restarts="no")
        engines.containers[0]["Config"]["Labels"] = {name.replace("_", "."): value for name, value in labels.items()}
        taken_over(supervisor_search.find_supervisor(71, "etcd", engines))

    with pytest.raises(Refused, match=r"^Docker Swarm "):
        run_by(com_docker_swarm_task="x")
    tried(lambda: run_by(com_hashicorp_nomad_job="x"), run_by)


@pytest.mark.usefixtures("server")
def test_remedy_for_data_that_is_deleted_with_its_container(monkeypatch: pytest.MonkeyPatch) -> None:
    engines = Engines(restarts="no")
    engines.containers[0]["HostConfig"]["AutoRemove"] = True

    def with_data_in(path: str) -> None:
        monkeypatch.setattr(supervisor_search, "host_data_dir", lambda _pid: path)
        taken_over(supervisor_search.find_supervisor(71, "etcd", engines))

    tried(
        lambda: with_data_in(f"/var/lib/docker/volumes/{'0a' * 32}/_data"),
        lambda: with_data_in("/srv/etcd"),
    )


@pytest.mark.usefixtures("server")
def test_remedy_for_a_container_in_another_containers_network(monkeypatch: pytest.MonkeyPatch) -> None:
    """The other one, such as that of a pod, goes on listening on the published ports."""
    process = ObservedProcess(71, "/usr/local/bin/etcd", {"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}, 0.0)
    monkeypatch.setattr(_process, "has_own_network", lambda _pid: True)
    monkeypatch.setattr(_process, "observe", lambda _pid: process)

    def run_in(network: str, **ports: list[dict[str, str]]) -> None:
        engines = Engines(restarts="no")
        engines.containers[0]["HostConfig"]["NetworkMode"] = network
        engines.containers[0]["NetworkSettings"] = {"Ports": {f"{port[1:]}/tcp": at for port, at in ports.items()}}
        taken_over(supervisor_search.find_supervisor(71, "etcd", engines))

    tried(
        lambda: run_in("container:0a1b"),
        lambda: run_in("bridge", _2379=[{"HostIp": "192.0.2.1", "HostPort": "2379"}]),
    )


@pytest.mark.usefixtures("server")
def test_remedies_for_a_server_that_depends_on_its_container(monkeypatch: pytest.MonkeyPatch) -> None:
    process = ObservedProcess(71, "/usr/local/bin/etcd", {"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}, 0.0)
    volume = "/var/lib/docker/volumes/kv/_data"
    monkeypatch.setattr(_process, "observe", lambda _pid: process)
    monkeypatch.setattr("os.path.ismount", volume.__eq__)

    def run_with(data: str, *ports: str, own_network: bool = True, in_pod: bool = False) -> None:
        engines = Engines(restarts="no")
        places = [{"HostIp": host, "HostPort": port} for host, _colon, port in (one.partition(":") for one in ports)]
        engines.containers[0]["NetworkSettings"] = {"Ports": {"2379/tcp": places}}
        monkeypatch.setattr(supervisor_search, "host_data_dir", lambda _pid: data)
        monkeypatch.setattr(
            supervisor_search,
            "find_pod_by_arguments",
            lambda _words: Supervisor("kubelet", "/pods/etcd.yaml") if in_pod else None,
        )
        monkeypatch.setattr(_process, "has_own_network", lambda _pid: own_network)
        taken_over(supervisor_search.find_supervisor(71, "etcd", engines))

    tried(
        lambda: run_with("", "127.0.0.1:2379"),
        lambda: run_with("/srv/etcd", "127.0.0.1:2379"),
    )
    tried(
        lambda: run_with(volume, "127.0.0.1:2379"),
        lambda: run_with("/srv/etcd", "127.0.0.1:2379"),
        mentions=["--volume"],
    )
    tried(
        lambda: run_with("/srv/etcd"),
        lambda: run_with("/srv/etcd", "172.17.0.1:2379"),
        mentions=["127.0.0.1", "-p", "172.17.0.1:2379:2379"],
    )
    tried(
        lambda: run_with("/srv/etcd", in_pod=True),
        lambda: run_with("/srv/etcd", in_pod=True, own_network=False),
        mentions=["/pods/etcd.yaml"],
    )


@pytest.mark.usefixtures("server")
@pytest.mark.parametrize(
    ("options", "given"),
    [
        (["--name=etcd1"], ["etcd"]),
        ([], ["etcd", "--name=kv"]),
        ([], []),
        (["--name=other"], ["sh"]),
    ],
)
def test_the_unit_of_an_unnamed_container_is_found(
    monkeypatch: pytest.MonkeyPatch, options: list[str], given: list[str]
) -> None:
    engines = Engines(restarts="no")
    config = engines.containers[0]["Config"]
    config["Cmd"] = ["etcd", "--name=kv"]
    words = ("/usr/bin/docker", "run", *options, config["Image"], *given)
    monkeypatch.setattr(_process, "all_pids", lambda: [60])
    monkeypatch.setattr(_process, "arguments", lambda _pid: words)
    monkeypatch.setattr(_process, "systemd_unit", lambda _pid: "etcd.service")
    keeper = supervisor_search.find_supervisor(71, "etcd", engines)
    assert keeper is not None
    assert keeper.unit == ("" if given == ["sh"] else "etcd.service")

    config["Cmd"] = None
    monkeypatch.setattr(_process, "arguments", lambda _pid: ("/usr/bin/docker", "run", "another-image"))
    keeper = supervisor_search.find_supervisor(71, "etcd", engines)
    assert keeper is not None
    assert keeper.unit == "", "the unit of another application"


@pytest.mark.usefixtures("server")
def test_a_container_of_an_unknown_engine_is_a_problem(monkeypatch: pytest.MonkeyPatch) -> None:
    engines = Engines()
    engines.containers = []
    monkeypatch.setattr(_process, "systemd_unit", lambda _pid: "kv.service")
    keeper = supervisor_search.find_supervisor(71, "etcd", engines)
    assert keeper is not None
    assert mentions(keeper.problem, "kv.service", "rootful")
    contained = {71}
    monkeypatch.setattr(_process, "find_etcd_servers", lambda: [71])
    monkeypatch.setattr(_process, "in_container", contained.__contains__)

    def adopt() -> None:
        pid = supervisor_search.find_containerized_server(["/var/lib/etcd"])
        taken_over(supervisor_search.find_supervisor(pid, "etcd", engines) if pid else None)

    def run_by_docker() -> None:
        engines.containers = Engines().containers
        adopt()

    def run_without() -> None:
        engines.containers = []
        contained.clear()
        adopt()

    tried(adopt, run_by_docker, run_without, mentions=["/var/lib/etcd"])


@pytest.mark.usefixtures("server")
@pytest.mark.parametrize("policy", ["always", "on-failure", "on-failure:5"])
def test_a_container_stops_for_good_and_starts_as_before(monkeypatch: pytest.MonkeyPatch, policy: str) -> None:
    monkeypatch.setattr(_process, "is_etcd", lambda _pid: False)
    engines = Engines(restarts=policy)
    keeper = supervisor_search.find_supervisor(71, "etcd", engines)
    assert keeper is not None
    control = supervisors.SupervisorControl(SystemdService("etcd", no_command), engines)
    control.stop(keeper, 71)
    control.restore(keeper)
    assert engines.calls == [
        "update --restart=no etcd1",
        "stop --time=30 etcd1",
        f"update --restart={policy} etcd1",
        "start etcd1",
    ]


@pytest.mark.usefixtures("server")
def test_a_container_that_cannot_be_stopped_keeps_its_restart_policy() -> None:
    class Hung(Engines):
        def __call__(self, args: list[str], **options: t.Any) -> tuple[int, str, str]:
            answer = super().__call__(args, **options)
            return (1, "", "cannot stop container") if "stop" in args else answer

    engines = Hung()
    with pytest.raises(ServiceError, match="cannot stop container"):
        supervisors.SupervisorControl(SystemdService("etcd", no_command), engines).stop(
            Supervisor("docker", "etcd1", "always"), 71
        )
    assert engines.calls == ["update --restart=no etcd1", "stop --time=30 etcd1", "update --restart=always etcd1"]


@pytest.mark.parametrize("is_packaged", [True, False])
def test_a_packaged_unit_is_still_enabled_without_that_of_the_collection(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_packaged: bool
) -> None:
    """Otherwise, the member would be down after the next boot."""
    systemd = SystemdService("etcd", no_command)
    systemd.path = str(tmp_path / "etcd.service")
    service = AdoptableService(systemd, no_command, "/var/lib/etcd", Files(str(tmp_path)))
    Path(service.path).write_text("[Service]\n")
    enabled = [True]

    def set_enabled(_service: SystemdService, value: bool) -> bool:
        changed, enabled[0] = enabled[0] != value, value
        return changed

    monkeypatch.setattr(SystemdService, "_set_enabled", set_enabled)
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=is_packaged))
    assert service.write_unit(None)
    assert enabled == [is_packaged]


def adoptable_service(run: t.Any, files: Files) -> AdoptableService:
    return AdoptableService(SystemdService("etcd", run), run, "/var/lib/etcd", files)


def test_the_manifest_is_restored_if_the_server_does_not_stop(manifest: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_process, "is_etcd", lambda _pid: True)
    monkeypatch.setattr(supervisors, "STOP_TIMEOUT_SECONDS", 0.0)
    control = supervisors.SupervisorControl(SystemdService("etcd", no_command), no_command)
    with pytest.raises(ServiceError, match=rf"kubelet \({manifest}\) .* 0 s"):
        control.stop(Supervisor("kubelet", str(manifest)), 8)
    assert manifest.exists()

    def mend() -> None:
        monkeypatch.setattr(_process, "is_etcd", lambda _pid: False)
        control.stop(Supervisor("kubelet", str(manifest)), 8)

    tried(lambda: control.stop(Supervisor("kubelet", str(manifest)), 8), mend)


@pytest.mark.parametrize("managed", [False, True])
def test_a_server_in_a_container_is_that_of_its_future_unit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, managed: bool
) -> None:
    """Once the collection manages it, nothing looks for containers."""
    if managed:
        (tmp_path / "etcd.env").touch()
    keeper = Supervisor("docker", "etcd1")
    process = ObservedProcess(71, "/usr/local/bin/etcd", {"ETCD_CERT_FILE": "certs/a.pem", "ETCD_NAME": "a"}, 0.0)
    monkeypatch.setattr(_process, "working_directory", lambda _pid: "/opt")
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=False))
    monkeypatch.setattr(SystemdService, "observe", lambda _self, _pid: process)
    monkeypatch.setattr(adoptable, "find_containerized_server", lambda _path: 71)
    monkeypatch.setattr(adoptable, "find_supervisor", lambda *_arguments: keeper)
    monkeypatch.setattr(server_process, "host_path", lambda _pid, path: f"/host{path}")
    monkeypatch.setattr(server_process, "host_data_dir", lambda _pid: "/var/lib/etcd")
    monkeypatch.setattr(Engine, "inspect_containers", lambda _engine, _name: [{"HostConfig": {"Memory": 1024}}])
    service = adoptable_service(no_command, Files(str(tmp_path)))
    assert service.observed().main_pid == (0 if managed else 71)
    observed = service.observe(71)
    assert observed is not None
    assert observed.keeper == (None if managed else keeper)
    if not managed:
        assert observed.executable == "container:/usr/local/bin/etcd"
        assert observed.environment["ETCD_CERT_FILE"] == "/host/opt/certs/a.pem"
        assert observed.environment["ETCD_NAME"] == "a"
        assert observed.surroundings == {"MemoryMax": ("1024",)}


def test_a_supervisor_that_will_restart_its_server_counts_as_activating(
    manifest: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The kubelet takes a while. Until then the service is no failed one, and to stop it means to stop the kubelet."""
    unit: list[str | None] = [None]
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=False))
    monkeypatch.setattr(SystemdService, "stop", lambda _self: None)
    monkeypatch.setattr(_process, "is_etcd", lambda _pid: False)
    monkeypatch.setattr(SystemdService, "unit", lambda _self: unit[0])
    monkeypatch.setattr(adoptable, "find_containerized_server", lambda _path: 0)
    monkeypatch.setattr(supervisors, "KUBELET_DELAY_SECONDS", 0.0)
    files = Files(str(tmp_path / "etcd"))
    files.save_previous(unit=None, unmanaged=True, keeper=Supervisor("kubelet", str(manifest)))
    files.write_environment({"ETCD_NAME": "a"})
    service = adoptable_service(no_command, files)
    assert service.observed().state == "activating"
    service.stop()
    assert not manifest.exists()
    unit[0] = "the new one"
    assert service.observed().state == "inactive"


@pytest.fixture
def data(tmp_path: Path) -> Path:
    """Return the data directory of a member that is down."""
    path = tmp_path / "data"
    (path / "member").mkdir(parents=True)
    return path


@pytest.mark.usefixtures("server")
def test_a_stopped_container_is_found_as_the_supervisor(data: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It is between two attempts. Others have the same directory, too."""
    monkeypatch.setattr(supervisor_search, "find_pod_by_data_dir", lambda _path: None)
    engines = Engines()
    engines.containers = [
        container(0, "old", data, day=1),
        container(0, "etcd1", "/etc/ssl", data, day=20),
        container(0, "backup", data, day=21, program="/usr/local/bin/etcdctl"),
        container(9, "monitoring", "/", day=21, image="quay.io/prometheus/node-exporter"),
    ]
    service = SystemdService("etcd", no_command, root=str(data.parent))
    assert supervisor_search.find_idle_supervisor(str(data), service, engines) == Supervisor(
        "docker", "etcd1", restarts="always"
    )
    Path(service.path).parent.mkdir(parents=True)
    Path(service.path).write_text(
        "[Service]\nExecStartPre=-/usr/bin/docker rm -f etcd1\nExecStart=/usr/local/bin/etcd\n"
    )
    keeper = supervisor_search.find_idle_supervisor(str(data), service, engines)
    assert keeper is not None
    assert keeper.unit == "etcd.service"
    (data / "member").rmdir()
    assert supervisor_search.find_idle_supervisor(str(data), service, engines) is None


def test_a_static_pod_without_a_process_is_found_as_the_supervisor(data: Path, manifest: Path) -> None:
    manifest.write_text(f"{MANIFEST}  volumes:\n  - hostPath:\n      path: {data}\n")
    service = SystemdService("etcd", no_command, root=str(data.parent))
    assert supervisor_search.find_idle_supervisor(str(data), service, no_command) == Supervisor(
        "kubelet", str(manifest)
    )


@pytest.mark.parametrize("runs_it", [False, True])
def test_a_manifest_that_was_written_again_is_noticed(
    manifest: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, runs_it: bool
) -> None:
    """kubeadm does that. Its pod fails beside the server of the collection, unless it was faster at boot."""
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=True, main_pid=5))
    monkeypatch.setattr(adoptable, "find_containerized_server", lambda _path: 71)
    monkeypatch.setattr(_process, "has_wal_open", lambda _pid: runs_it)
    monkeypatch.setattr(_process, "is_etcd", lambda _pid: True)
    keeper = Supervisor("kubelet", str(manifest))
    files = Files(str(tmp_path / "etcd"))
    files.save_previous(unit=None, unmanaged=True, keeper=keeper)
    files.write_environment({"QUORUM_CONFIG_DIGEST": "1"})
    files.finish_update()
    observed = adoptable_service(no_command, files).observed()
    assert (observed.main_pid, observed.keeper) == ((71, None) if runs_it else (5, keeper))
    static_pods.move_manifest_aside(str(manifest))
    assert adoptable_service(no_command, files).observed().main_pid == 5


@pytest.mark.usefixtures("server")
def test_a_stopped_container_keeps_its_restart_policy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It is not adopted yet, so that the policy is stored nowhere else."""
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=False))
    monkeypatch.setattr(SystemdService, "stop", lambda _self: None)
    monkeypatch.setattr(adoptable, "find_containerized_server", lambda _path: 71)
    engines = Engines()
    adoptable_service(engines, Files(str(tmp_path))).pause()
    assert engines.calls == ["stop --time=30 etcd1"]


@pytest.mark.usefixtures("server")
def test_a_container_that_its_tool_has_started_again_is_noticed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As kubespray does when it runs again."""
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=True, state="active"))
    monkeypatch.setattr(adoptable, "find_containerized_server", lambda _path: 71)
    monkeypatch.setattr(_process, "has_wal_open", lambda _pid: True)
    files = Files(str(tmp_path / "etcd"))
    files.save_previous(unit=None, unmanaged=True, keeper=Supervisor("docker", "etcd1"))
    files.write_environment({"QUORUM_CONFIG_DIGEST": "1"})
    files.finish_update()
    assert adoptable_service(Engines(), files).observed().main_pid == 71


def test_containers_in_the_networks_of_a_server_are_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    """They lose it once it is no container any more."""
    asked: list[str] = []

    def call(_engine: Engine, *words: str) -> tuple[int, str, str]:
        asked.append(words[1])
        return 0, "kv\nweb\n", ""

    monkeypatch.setattr(Engine, "call", call)
    networks: dict[str, t.Any] = {"NetworkSettings": {"Networks": {"shop_default": {}, "bridge": {}}}}
    assert server_process._containers_in_same_networks(Engine("docker", no_command), networks) == ["kv", "web"]
    assert (
        server_process._containers_in_same_networks(
            Engine("docker", no_command), {"NetworkSettings": {"Networks": None}}
        )
        == []
    )
    assert asked == ["--filter=network=shop_default"]


def test_a_container_is_the_server_again_after_a_rollback(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """After a rollback, or when the former container is in charge again, the variables name other directories."""
    files = Files(str(tmp_path / "etcd"))
    files.save_previous(unit="the former one", unmanaged=True, keeper=Supervisor("podman", "kv"))
    record_original_directories(files, DataDirectories.of("/volumes/kv/_data"))
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=True))
    monkeypatch.setattr(supervisor_search, "containerized_data_dirs", lambda: {71: "/volumes/kv/_data"})
    monkeypatch.setattr(adoptable, "find_supervisor", lambda *_arguments: Supervisor("podman", "kv"))
    observed = adoptable_service(no_command, files).observed()
    assert (observed.main_pid, observed.state) == (71, "active")
