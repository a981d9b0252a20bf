# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member returns with Docker, unless the collection holds that member down."""

from __future__ import annotations

import re
import subprocess
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    ROOT,
    VERSION,
    Cluster,
    Host,
    KillPoint,
    MakeCluster,
    eventually,
    kill_at,
    restarted,
)

pytestmark = pytest.mark.soak

IMAGE = f"localhost/etcd:v{VERSION}"
UNIT = "/etc/systemd/system/etcd.service"
# Without its socket, Docker is not started by the next docker command.
STOP_DOCKER = "systemctl stop docker.socket docker.service"
STOPPED = KillPoint("the server has stopped", test="! pidof etcd >/dev/null", modules=True)


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(members=1, rolled_out=False, etcd_image=IMAGE)
    made.members["etcd1"]["etcd_deployment"] = "docker"
    archive = ROOT / ".cache/mirror/docker-stops.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, IMAGE], check=True)
    url = f"{made.variables['etcd_release_sources'][0]}/{archive.name}"
    made.hosts["etcd1"].run(f"{APT} docker.io >/dev/null && curl --silent --output /srv/etcd.tar {url}")
    archive.unlink()
    made.variables["etcd_image_sources"] = ["file:///srv/etcd.tar"]
    made.site()
    return made


@pytest.fixture
def host(cluster: Cluster) -> Host:
    return cluster.hosts["etcd1"]


@pytest.fixture
def slow_stop(host: Host) -> t.Iterator[None]:
    """Delay the end of each stop, so that a run can be killed before it starts the server again."""
    host.write(f"{UNIT}.d/slow.conf", "[Service]\nExecStopPost=/bin/sleep 4\n")
    host.run("systemctl daemon-reload")
    yield
    host.run(f"rm -r {UNIT}.d; systemctl daemon-reload")


def wait_until_healthy(host: Host) -> None:
    """Wait without a docker command, which would start Docker."""
    eventually(lambda: '"true"' in host.run("curl --silent localhost:2379/health || true"), "the member is healthy")


def assert_stays_down(host: Host) -> None:
    """Stop and start Docker, and check that the member does not run, and that nothing is about to start it."""
    eventually(lambda: "etcd" not in host.run("systemctl list-jobs"), "the member has stopped")
    host.run(f"{STOP_DOCKER}; systemctl start docker; systemctl restart docker")
    assert set(host.run("systemctl is-active etcd-resume etcd || true").split()) <= {"inactive", "failed"}
    assert "etcd" not in host.run("systemctl list-jobs; docker ps --format={{.Names}}")
    host.run("systemctl reset-failed docker")  # Docker allows only three starts a minute


def test_etcdctl_prints_no_warning_without_tls(host: Host) -> None:
    """The container has empty variables for the certificate files, which etcdctl would report."""
    assert host.run("etcdctl get missing 2>&1") == ""


def test_an_existing_member_learns_to_return_without_a_restart(cluster: Cluster, host: Host) -> None:
    host.run(f"sed --in-place '/^# .*-resume /,/done\"/d' {UNIT}; systemctl daemon-reload")
    before = cluster.servers()
    assert "ExecStopPost" in cluster.site().output
    assert restarted(before, cluster.servers()) == []
    for command in ("systemctl stop docker; systemctl start docker", "systemctl restart docker"):
        host.run(f"{command}; systemctl reset-failed docker")
        wait_until_healthy(host)
        eventually(lambda: "etcd-resume" not in host.run("systemctl list-units --all"), "the waiting unit is gone")


@pytest.mark.parametrize("is_docker_stopped", [False, True], ids=["Docker runs", "Docker is stopped"])
def test_a_stopped_member_stays_down(cluster: Cluster, host: Host, is_docker_stopped: bool) -> None:
    if is_docker_stopped:
        host.run(f"{STOP_DOCKER}; systemctl is-active etcd-resume")
    cluster.play("quorum.etcd.stop", etcd_stop=True)
    assert_stays_down(host)
    host.run("systemctl start etcd")
    wait_until_healthy(host)


def test_a_drained_member_stays_down(host: Host) -> None:
    host.run("etcd-away")
    assert_stays_down(host)
    host.run("etcd-away --back")
    wait_until_healthy(host)


def test_the_plan_and_the_guide_cover_live_restore(cluster: Cluster, host: Host) -> None:
    host.write("/etc/docker/daemon.json", '{"live-restore": true}')
    host.run("systemctl reload docker")
    assert "live-restore" in cluster.site().output
    (command,) = re.findall(r"(?m)^# (.*systemctl restart docker.*)$", (ROOT / "docs/guides/containers.md").read_text())
    before = cluster.servers()
    host.run(command)
    wait_until_healthy(host)
    assert restarted(before, cluster.servers()) == ["etcd1"]
    host.write("/etc/docker/daemon.json", '{"live-restore": false}')
    host.run("systemctl reload docker; systemctl reset-failed docker")


def test_a_member_stays_down_after_the_command_with_which_fencing_stops_it(host: Host) -> None:
    host.run("systemctl stop --no-block etcd.service")
    assert_stays_down(host)
    host.run("systemctl start etcd")
    wait_until_healthy(host)


@pytest.mark.usefixtures("slow_stop")
def test_a_member_stays_down_during_a_restore(cluster: Cluster, host: Host) -> None:
    options: dict[str, t.Any] = {"etcd_restore": "latest", "etcd_allow_data_loss": True}
    cluster.play("quorum.etcd.backup")
    kill_at(cluster, STOPPED, "quorum.etcd.restore", **options)
    assert_stays_down(host)
    cluster.play("quorum.etcd.restore", **options)
    wait_until_healthy(host)


@pytest.mark.usefixtures("slow_stop")
def test_a_member_stays_down_while_its_data_moves(cluster: Cluster, host: Host) -> None:
    cluster.variables["etcd_data_dir"] = "/srv/etcd"
    kill_at(cluster, STOPPED)
    assert_stays_down(host)
    cluster.site()
    wait_until_healthy(host)


def test_a_member_that_is_removed_while_docker_is_stopped_stays_down(cluster: Cluster, host: Host) -> None:
    host.run(f"{STOP_DOCKER}; systemctl is-active etcd-resume")
    cluster.play("quorum.etcd.destroy", etcd_destroy="etcd")
    cluster.is_rolled_out = False
    assert "etcd-resume" not in host.run("systemctl list-units --all")
    assert_stays_down(host)
