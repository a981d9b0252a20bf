# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run everything that installs a package on hosts that have only systemd, SSH, sudo and Python.

Each test gets a new host, and must not install any package there that a real host would need.
"""

from __future__ import annotations

import shlex
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.other_subnets import can_filter
from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    KEY,
    LAB,
    ROOT,
    VERSION,
    Cluster,
    Host,
    lab,
    ssh_options,
)
from ansible_collections.quorum.etcd.tests.system.steps import REPOSITORY, STORAGE

pytestmark = pytest.mark.soak

# Podman's default limits are too high inside a container.
NESTED_PODMAN = '[containers]\npids_limit = 0\ndefault_ulimits = ["nofile=10000:10000", "nproc=10000:10000"]\n'
PACKAGED_VERSIONS = {"bookworm": "3.4.23", "trixie": "3.5.16"}
HTTPS_MIRROR = """
import http.server, os, ssl
os.chdir("/srv/mirror")
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("mirror.crt", "mirror.key")
server = http.server.HTTPServer(("127.0.0.1", 443), http.server.SimpleHTTPRequestHandler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""


@pytest.fixture(params=["trixie", "bookworm", "bullseye"])
def suite(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture
def minimal(suite: str, request: pytest.FixtureRequest) -> t.Iterator[Cluster]:
    """Yield the inventory of one new member."""
    directory = ROOT / ".cache/logs/system" / request.path.stem / request.node.name.replace("[", "-").rstrip("]")
    shutil.rmtree(directory, ignore_errors=True)
    with lab(["etcd1"], f"minimal-{suite}") as hosts:
        cluster = Cluster(hosts, 1, directory, {"etcd_tls": True})
        hosts["etcd1"].write("/etc/dpkg/dpkg.cfg.d/fast", "force-unsafe-io\n")
        cluster.log_in_as("admin")
        yield cluster


@pytest.fixture(scope="module")
def image_source(tmp_path_factory: pytest.TempPathFactory) -> str:
    archive = tmp_path_factory.mktemp("image") / "etcd.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, f"{REPOSITORY}:v{VERSION}"], check=True)
    return f"controller://{archive}"


def read_example(name: str) -> dict[str, t.Any]:
    inventory = yaml.safe_load((ROOT / "examples" / name / "inventory.yml").read_text())
    return dict(inventory["etcd"]["vars"])


def list_packages(host: Host) -> str:
    return host.run("dpkg-query --show")


def copy_directory(directory: Path, host: Host, target: str) -> None:
    subprocess.run(
        ["scp", "-qr", *ssh_options(host.lab), f"-i{KEY}", directory, f"root@{host.address}:{target}"], check=True
    )


def check_rollout(cluster: Cluster) -> None:
    """Check that a dry run installs nothing, that a run starts the member, and that a second run changes nothing."""
    host = cluster.host("etcd1")
    packages = list_packages(host)
    cluster.site("--check")
    assert list_packages(host) == packages
    cluster.site()
    assert host.run("/usr/local/bin/etcdctl put color green") == "OK\n"
    assert cluster.site().changes == []


def use_engine(cluster: Cluster, engine: str, image_source: str) -> None:
    """Apply the settings of the Docker example, with another engine and source."""
    cluster.variables.update(read_example("docker"), etcd_deployment=engine, etcd_image_sources=[image_source])
    cluster.host("etcd1").write("/etc/containers/storage.conf", STORAGE)
    cluster.host("etcd1").write("/etc/containers/containers.conf", NESTED_PODMAN)


@pytest.mark.parametrize(
    ("suite", "engine"),
    [
        ("trixie", "docker"),
        ("trixie", "podman"),
        ("bookworm", "docker"),
        ("bookworm", "podman"),
        ("bullseye", "docker"),
    ],
)
def test_an_engine_runs_a_member_in_a_bridge_network(
    minimal: Cluster, suite: str, engine: str, image_source: str
) -> None:
    use_engine(minimal, engine, image_source)
    if (suite, engine) == ("bookworm", "podman"):
        # Debian 12's crun raises its memlock limit, which a test host may not permit. Podman accepts runc instead.
        minimal.host("etcd1").run(f"{APT} runc && rm -r /var/lib/apt/lists/*")
    check_rollout(minimal)


@pytest.mark.parametrize("suite", ["trixie"])
def test_an_installed_podman_gets_packages_only_if_its_network_fails(minimal: Cluster, image_source: str) -> None:
    host = minimal.host("etcd1")
    use_engine(minimal, "podman", image_source)
    minimal.site(etcd_container_network="host")

    host.run("dpkg --purge aardvark-dns")
    packages = list_packages(host)
    minimal.site("--tags=install")
    assert list_packages(host) == packages

    # The member moves to the bridge network, and needs no new image.
    host.run("dpkg --purge nftables")
    check_rollout(minimal)
    assert "nftables" in list_packages(host).split()


def test_the_dns_example_works_with_https_and_restic(minimal: Cluster, tmp_path: Path) -> None:
    host = minimal.host("etcd1")
    upstream = Host(host.lab, "upstream", f"{host.address}0")
    subprocess.run([LAB / "hosts", "add", host.lab, f"{upstream.name}={upstream.address}"], check=True)
    upstream.run(f"{APT} dnsmasq-base")
    upstream.run("dnsmasq --no-hosts --domain-needed --bogus-priv --local=/example.com/")
    host.write("/etc/resolv.conf", f"nameserver {upstream.address}\n")
    repository = {"RESTIC_REPOSITORY": "/srv/restic", "RESTIC_PASSWORD": "example"}
    minimal.variables.update(read_example("dns"), etcd_backup_every="1d", etcd_backup_restic=repository)
    serve_releases_over_https(host, tmp_path)
    minimal.variables["etcd_release_sources"] = ["https://127.0.0.1"]
    minimal.inventory["dns"] = {"hosts": {"etcd1": {}}}
    check_rollout(minimal)
    host.run("systemctl start etcd-backup")
    assert host.run("ls /srv/restic/snapshots")


def serve_releases_over_https(host: Host, directory: Path) -> None:
    """Start a mirror on the host, whose certificate is trusted once the package ca-certificates is installed."""
    request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=mirror -addext subjectAltName=IP:127.0.0.1"
    files = "-keyout mirror.key -out mirror.crt"
    subprocess.run(["openssl", *request.split(), *files.split()], cwd=directory, capture_output=True, check=True)
    (directory / "serve.py").write_text(HTTPS_MIRROR)
    shutil.copytree(ROOT / ".cache" / "mirror" / f"v{VERSION}", directory / f"v{VERSION}")
    copy_directory(directory, host, "/srv/mirror")
    host.write("/usr/local/share/ca-certificates/mirror.crt", (directory / "mirror.crt").read_text())
    host.run("systemd-run python3 /srv/mirror/serve.py")


def test_the_packet_filter_for_dnsmasq_is_detected_without_dbus(minimal: Cluster) -> None:
    def run(args: t.Sequence[str], *_options: t.Any, **_named_options: t.Any) -> tuple[int, str, str]:
        return int(minimal.host("etcd1").run(f"{shlex.join(args)}; echo $?")), "", ""

    def run_without_filter(args: t.Sequence[str], *_options: t.Any, **_named_options: t.Any) -> tuple[int, str, str]:
        return run([argument for argument in args if "IPAddressDeny" not in argument])

    assert can_filter(run, "")
    assert not can_filter(run_without_filter, "")


@pytest.mark.parametrize("suite", PACKAGED_VERSIONS)
def test_the_package_of_etcd_is_installed(minimal: Cluster, suite: str) -> None:
    minimal.variables.update(etcd_install="package", etcd_version=PACKAGED_VERSIONS[suite])
    check_rollout(minimal)


@pytest.mark.parametrize("suite", ["bullseye"])
def test_outdated_packages_are_refused(minimal: Cluster) -> None:
    packages = list_packages(minimal.host("etcd1"))
    run = minimal.site(fails=True, etcd_install="package")
    assert "etcd_install" in run.messages
    run = minimal.site(fails=True, etcd_deployment="podman", etcd_container_engine_install=True)
    assert "etcd_container_engine_install" in run.messages
    assert list_packages(minimal.host("etcd1")) == packages


@pytest.mark.parametrize("client", ["package", "venv"])
def test_the_grpc_client_is_installed(minimal: Cluster, client: str, tmp_path: Path) -> None:
    if client == "venv":
        provide_wheels(minimal.host("etcd1"), tmp_path)
    run = minimal.site("--tags=install", etcd_python_client=client)
    assert [result.result["client_missing"] for result in run.results if result.action == "observe"] == [True, False]


def provide_wheels(host: Host, directory: Path) -> None:
    """Replace PyPI with a directory on the host, because the host does not have this machine's settings for pip."""
    defaults = yaml.safe_load((ROOT / "roles/etcd/defaults/main.yml").read_text())
    etcd3, *libraries = defaults["etcd_python_requirements"]
    pip = [sys.executable, "-m", "pip", "--quiet"]
    subprocess.run([*pip, "wheel", "--no-deps", etcd3], cwd=directory, check=True)
    python = host.run("python3 --version").split()[1]
    options = [f"--python-version={python}", "--platform=manylinux2014_x86_64", "--only-binary=:all:", "--find-links=."]
    subprocess.run([*pip, "download", *options, etcd3, *libraries], cwd=directory, check=True)
    copy_directory(directory, host, "/wheels")
    host.write("/etc/pip.conf", "[global]\nno-index = true\nfind-links = /wheels\n")
