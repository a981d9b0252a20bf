# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adopt members that other tools run in containers, and replace their certificates, while a client writes.

One member runs from a unit whose script calls Docker (kubespray), one directly in Podman (a manual setup), and one as a
static pod (kubeadm). The pod's kubelet is ``tests/lab/kubelet``, which supports only static pods.
"""

from __future__ import annotations

import shlex
import subprocess
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    BAD_SETTINGS,
    LAB,
    ROOT,
    Cluster,
    Host,
    MakeCluster,
    Writer,
    eventually,
)
from ansible_collections.quorum.etcd.tests.system.steps import CONTAINERS, STORAGE
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5
from ansible_collections.quorum.etcd.tests.unit.support.openssl import (
    MEMBER_EXTENSIONS,
    create_self_signed,
    issue_certificate,
)

pytestmark = pytest.mark.soak

VERSION = ETCD_3_5
IMAGE = "registry.example/etcd:v" + VERSION
PKI = "/etc/kubernetes/pki/etcd"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
FILES = {"cert-file": "server.crt", "key-file": "server.key", "trusted-ca-file": "ca.crt"}
SETTINGS = {
    "snapshot-count": 10000,
    "listen-peer-urls": "https://{{ ansible_host }}:2380",
    "listen-client-urls": "https://{{ ansible_host }}:2379,https://127.0.0.1:2379",
    "advertise-client-urls": "https://{{ ansible_host }}:2379",
    "client-cert-auth": "true",
    "peer-client-cert-auth": "true",
    **{f"{prefix}{name}": f"{PKI}/{file}" for prefix in ("", "peer-") for name, file in FILES.items()},
}
UNIT = """[Service]
ExecStartPre=-/usr/bin/docker rm -f etcd1
ExecStart=/usr/local/bin/etcd
ExecStop=/usr/bin/docker stop etcd1
Restart=always
RestartSec=15s
[Install]
WantedBy=multi-user.target
"""
KUBELET = """[Service]
ExecStart=@/usr/bin/python3 kubelet /opt/kubelet/run --pod-manifest-path=/etc/kubernetes/manifests
KillMode=process
"""
SCRIPT = """#!/bin/bash
docker run --restart=on-failure:5 --env-file=/etc/etcd.env {} \\
  --name=etcd1 {} {}
"""
VOLUMES = f"--network=host --volume={PKI}:{PKI}:ro --volume=/var/lib/etcd:/var/lib/etcd"
ENTRYPOINT = "--entrypoint=/usr/local/bin/etcd"


def make_certificates(cluster: Cluster) -> None:
    """Create a CA in ``etcd_tls_dir``, and certificates for each host and for the writer."""
    directory = Path(cluster.variables["etcd_tls_dir"])
    directory.mkdir(parents=True)
    create_self_signed(directory, "ca")
    for name, address in [("operator", "127.0.0.1"), *((host.name, host.address) for host in cluster.hosts.values())]:
        issue_certificate(directory, name, extensions=[*MEMBER_EXTENSIONS, f"subjectAltName=IP:{address},IP:127.0.0.1"])
    for host in cluster.hosts.values():
        for source, name in (
            (f"{host.name}.crt", "server.crt"),
            (f"{host.name}.key", "server.key"),
            ("ca.crt", "ca.crt"),
        ):
            host.write(f"{PKI}/{name}", (directory / source).read_text())


def install_engines(cluster: Cluster) -> None:
    """Install Docker or Podman on all hosts in parallel, and load an etcd image."""
    archive = ROOT / ".cache/mirror/images.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, IMAGE], check=True)
    url = f"{cluster.variables['etcd_release_sources'][0]}/images.tar"
    jobs = []
    for host, engine in zip(cluster.hosts.values(), ("docker", "podman", "podman")):
        host.write("/etc/containers/storage.conf", STORAGE)
        host.write("/etc/containers/containers.conf", CONTAINERS)
        packages = "docker.io" if engine == "docker" else "podman runc python3-yaml"
        jobs.append(host.start(f"{APT} {packages} >/dev/null && curl --silent {url} | {engine} load"))
    assert [job.wait() for job in jobs] == [0, 0, 0]
    archive.unlink()


def flags_of(host: Host, cluster: Cluster) -> list[str]:
    flags = {
        "name": host.name,
        "data-dir": "/var/lib/etcd",
        "initial-advertise-peer-urls": f"https://{host.address}:2380",
        "initial-cluster": ",".join(f"{peer.name}=https://{peer.address}:2380" for peer in cluster.hosts.values()),
        **SETTINGS,
    }
    return [f"--{name}={value}".replace("{{ ansible_host }}", host.address) for name, value in flags.items()]


def run_by_unit(host: Host, flags: list[str]) -> None:
    """Start a member as kubespray does, from a unit whose script runs Docker in the foreground."""
    names = ((flag[2:].partition("=")) for flag in flags)
    variables = (f"ETCD_{name.upper().replace('-', '_')}={value}\n" for name, _equals, value in names)
    host.write("/etc/etcd.env", "".join(variables))
    host.write("/usr/local/bin/etcd", SCRIPT.format(VOLUMES, ENTRYPOINT, IMAGE))
    host.write("/etc/systemd/system/etcd.service", UNIT)
    host.run("chmod +x /usr/local/bin/etcd; systemctl enable --now etcd")


def run_by_engine(host: Host, flags: list[str]) -> None:
    options = f"--detach --restart=always --name=etcd {VOLUMES} {ENTRYPOINT}"
    host.run(f"mkdir -p /var/lib/etcd; podman run {options} {IMAGE} {shlex.join(flags)}")


def run_by_kubelet(host: Host, flags: list[str]) -> None:
    """Start a member as a static pod, as kubeadm does."""
    volumes = {"etcd-data": "/var/lib/etcd", "etcd-certs": PKI}
    container = {
        "name": "etcd",
        "image": IMAGE,
        "command": ["etcd", *flags],
        "volumeMounts": [{"name": name, "mountPath": path} for name, path in volumes.items()],
    }
    spec = {
        "containers": [container],
        "hostNetwork": True,
        "volumes": [{"name": name, "hostPath": {"path": path}} for name, path in volumes.items()],
    }
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "etcd", "namespace": "kube-system"}, "spec": spec}
    host.write(MANIFEST, yaml.safe_dump(pod))
    host.write("/opt/kubelet/run", (LAB / "kubelet").read_text())
    host.write("/etc/systemd/system/kubelet.service", KUBELET)
    host.run("mkdir -p /var/lib/etcd; systemctl start kubelet")


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(rolled_out=False, etcd_tls="")
    make_certificates(made)
    install_engines(made)
    for host, run in zip(made.hosts.values(), (run_by_unit, run_by_engine, run_by_kubelet)):
        run(host, flags_of(host, made))
    return made


def adopt_variables(cluster: Cluster) -> None:
    """Run ``quorum.etcd.adopt``, and add the variables that it writes to the inventory."""
    path = cluster.directory / "adopted.yml"
    cluster.play("quorum.etcd.adopt", etcd_inventory_file=str(path))
    group = yaml.safe_load(path.read_text())["etcd"]
    del cluster.variables["etcd_version"]
    cluster.variables.update(group["vars"])
    for host, variables in group["hosts"].items():
        cluster.members[host].update(variables or {})


def in_containers(cluster: Cluster) -> list[bool]:
    command = "for engine in docker podman; do $engine ps --quiet 2>/dev/null; done"
    return [bool(host.run(command, check=False)) for host in cluster.hosts.values()]


def test_members_in_containers_are_adopted(cluster: Cluster, writer: Writer) -> None:
    adopt_variables(cluster)
    pod = cluster.hosts["etcd3"]
    pod.run("systemctl stop kubelet")
    refused = cluster.site(fails=True)
    assert "systemctl start kubelet" in refused.messages
    assert "podman-restart" in refused.messages
    assert not refused.changes
    pod.run("systemctl start kubelet")
    cluster.hosts["etcd2"].run("systemctl disable podman-restart.service")

    failed = cluster.site(fails=True, etcd_settings={**cluster.variables["etcd_settings"], **BAD_SETTINGS})
    assert failed.rolled_back
    assert in_containers(cluster) == [True] * 3

    cluster.play("quorum.etcd.stop", "--limit=etcd2")
    assert in_containers(cluster) == [True, False, True]
    run = cluster.site()
    assert "will be adopted" in run.output
    assert in_containers(cluster) == [False] * 3
    assert {server.executable for server in cluster.servers().values()} == {f"/opt/etcd/{VERSION}/etcd"}
    assert pod.run("ls /etc/kubernetes /etc/kubernetes/manifests").split() == [
        *("/etc/kubernetes:", "etcd.yaml", "manifests", "pki"),
        "/etc/kubernetes/manifests:",
    ]
    assert not cluster.site().changes
    cluster.hosts["etcd2"].reboot()


def test_members_are_adopted_again_after_their_former_tools_have_run(cluster: Cluster, writer: Writer) -> None:
    """kubespray restarts its unit, and kubeadm writes its manifest again.

    The pod fails while the service runs, but would start before the service after a reboot.
    """
    host = cluster.hosts["etcd1"]
    run_by_unit(host, flags_of(host, cluster))
    host.run("systemctl daemon-reload; systemctl restart etcd")
    eventually(lambda: all(member.healthy for member in cluster.state().values()), "the container runs the member")
    cluster.site()
    assert not in_containers(cluster)[0]

    pod = cluster.hosts["etcd3"]
    before = pod.server().pid
    pod.run(f"cp /etc/kubernetes/etcd.yaml {MANIFEST}")
    cluster.site()
    assert pod.run("ls /etc/kubernetes/manifests") == ""
    assert pod.server().pid == before

    pod.run(f"systemctl stop etcd; cp /etc/kubernetes/etcd.yaml {MANIFEST}")
    eventually(lambda: all(member.healthy for member in cluster.state().values()), "the pod runs the member")
    pod.run("systemctl start --no-block etcd")
    assert "kubelet" in cluster.site().output
    assert in_containers(cluster) == [False] * 3
    assert not cluster.site().changes


def test_members_go_back_into_their_containers(cluster: Cluster, writer: Writer) -> None:
    cluster.play("quorum.etcd.unadopt")
    assert in_containers(cluster) == [True] * 3
    cluster.site()
    assert in_containers(cluster) == [False] * 3


def test_adopted_members_get_new_certificates_and_then_refuse_to_be_unadopted(cluster: Cluster, writer: Writer) -> None:
    cluster.variables.update(etcd_tls=True, etcd_settings={})
    refused = cluster.site(fails=True, etcd_tls_dir=str(cluster.directory / "empty"))
    assert "[authority-missing]" in refused.messages
    assert not refused.changes
    cluster.site()
    cluster.site(etcd_tls_new_authority=True)
    assert not cluster.site().changes
    refused = cluster.play("quorum.etcd.unadopt", fails=True)
    assert "[authority-replaced]" in refused.messages
    assert not refused.changes
    cluster.play("quorum.etcd.unadopt", "--check", fails=True)
    assert cluster.play("quorum.etcd.unadopt", "--check", etcd_verify_ports=False).changes
