# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which packages the roles install on each distribution, and which variables they refuse there."""

from __future__ import annotations

import dataclasses
import re
import typing as t
from pathlib import Path

import pytest
from ansible.errors import AnsibleError

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import InternalObservations, ObservedRelease
from ansible_collections.quorum.etcd.plugins.module_utils._machine import system
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.packages import TRUST_STORE, choose_packages
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import read_template, render_unit
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import check_cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import in_checkout, observe, played, world
from ansible_collections.quorum.etcd.tests.unit.support import roles
from ansible_collections.quorum.etcd.tests.unit.support.desired import VARIABLES

DEBIAN = {
    "Debian 12": 'PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\nVERSION_ID="12"\nID=debian\n',
    "Debian 13": 'PRETTY_NAME="Debian GNU/Linux 13 (trixie)"\nVERSION_ID="13"\nID=debian\n',
    "Ubuntu 24.04": 'PRETTY_NAME="Ubuntu 24.04.3 LTS"\nVERSION_ID="24.04"\nID=ubuntu\nID_LIKE=debian\n',
}
RED_HAT = {
    "AlmaLinux 9": 'NAME="AlmaLinux"\nVERSION_ID="9.6"\nID="almalinux"\nID_LIKE="rhel centos fedora"\n',
    "CentOS Stream 9": 'NAME="CentOS Stream"\nVERSION_ID="9"\nID="centos"\nID_LIKE="rhel fedora"\n',
    "Fedora": 'NAME="Fedora Linux"\nVERSION_ID=43\nID=fedora\n',
    "RHEL 9": 'NAME="Red Hat Enterprise Linux"\nVERSION_ID="9.6"\nID="rhel"\nID_LIKE="fedora"\n',
    "Rocky Linux 9": 'NAME="Rocky Linux"\nVERSION_ID="9.6"\nID="rocky"\nID_LIKE="rhel centos fedora"\n',
}
OTHERS = {"openSUSE": 'NAME="openSUSE Leap"\nID="opensuse-leap"\nID_LIKE="suse opensuse"\n', "unknown": ""}
DEBIAN_11 = 'VERSION_ID="11"\nID=debian\n'
AMAZON = 'VERSION_ID="2023"\nID="amzn"\nID_LIKE="fedora"\n'

TEMPLATES = ("proxy/templates/systemd.j2", "dnsmasq/templates/dnsmasq.service.j2")
PACKAGE = {"install": "package", "release": "/usr/bin"}
DOCKER = {"deployment": "docker", "release": "quay.io/coreos/etcd:v3.6.16", "engine_install": True}
PODMAN = {**DOCKER, "deployment": "podman"}


def packages(tmp_path: Path, release: str) -> dict[str, list[str]]:
    """Return the packages that the role ``etcd`` can install on a host with this os-release file."""
    (tmp_path / "etc").mkdir(exist_ok=True)
    (tmp_path / "etc/os-release").write_text(release)
    server = {"system": {"os_family": system.observe(root=str(tmp_path)).os_family}}
    return t.cast(
        "dict[str, list[str]]",
        roles.value_of("etcd", "__etcd_family_packages", __etcd_observed={"server": server}),
    )


def refused(known: t.Mapping[str, t.Any], given: t.Mapping[str, t.Any]) -> list[str]:
    """Return the names of the variables that a plan refuses on a host with these packages."""
    found, errors = parse_member_spec("etcd1", "m1", {**VARIABLES, "packages": known, **given})
    assert found is not None, errors
    return [error.subject for error in check_cluster([found])]


@pytest.mark.parametrize("release", DEBIAN.values(), ids=list(DEBIAN))
def test_debian_and_its_family_have_all_packages(tmp_path: Path, release: str) -> None:
    found = packages(tmp_path, release)
    assert (found["etcd"], found["docker"][0]) == (["etcd-server", "etcd-client"], "docker.io")
    assert [refused(found, given) for given in (PACKAGE, DOCKER, PODMAN)] == [[], [], []]


@pytest.mark.parametrize("release", RED_HAT.values(), ids=list(RED_HAT))
def test_on_red_hats_family_podman_can_be_installed(tmp_path: Path, release: str) -> None:
    found = packages(tmp_path, release)
    assert found == {"podman": ["podman"], "dnspython": ["python3-dns"]}
    assert refused(found, PODMAN) == []
    assert refused(found, DOCKER) == ["etcd1: etcd_container_engine_install"]
    assert refused(found, PACKAGE) == ["etcd1: etcd_install"]


@pytest.mark.parametrize("release", OTHERS.values(), ids=list(OTHERS))
def test_other_distributions_install_no_packages(tmp_path: Path, release: str) -> None:
    found = packages(tmp_path, release)
    assert refused(found, {}) == refused(found, {**DOCKER, "engine_install": False}) == []
    assert refused(found, PODMAN) == ["etcd1: etcd_container_engine_install"]
    assert refused(found, PACKAGE) == ["etcd1: etcd_install"]


def choose_for_host(root: Path, release: str, given: t.Mapping[str, t.Any], **facts: t.Any) -> dict[str, list[str]]:
    """Return the packages for a host that has the files below ``root``, and these observed facts."""
    family = packages(root, release)
    observed = dataclasses.replace(
        observe(world())["etcd1"],
        system=dataclasses.replace(system.observe(root=str(root)), uid=0),
        internal=InternalObservations(
            lacks_trust_store=system.lacks_trust_store(str(root)), lacks_spal=system.lacks_spal(str(root))
        ),
        **facts,
    )
    return choose_packages({**given, "packages": family}, observed)


@pytest.mark.parametrize(
    ("release", "given", "facts", "is_refused"),
    [
        (DEBIAN_11, PACKAGE, {}, True),
        (DEBIAN_11, PACKAGE, {"package": "3.3.25"}, True),
        (DEBIAN_11, PACKAGE, {"package": "3.4.23"}, False),
        (DEBIAN_11, PACKAGE, {"releases": (ObservedRelease("/usr/bin", "3.5.16"),)}, False),
        (DEBIAN["Debian 13"], PACKAGE, {}, False),
        (DEBIAN_11, PODMAN, {}, True),
        (DEBIAN_11, DOCKER, {}, False),
        (AMAZON, PODMAN, {}, True),
        (AMAZON, PODMAN, {"container_engines": ("podman",)}, False),
        (RED_HAT["RHEL 9"], PODMAN, {}, False),
        (RED_HAT["RHEL 9"], DOCKER, {"container_engines": ("docker",)}, False),
    ],
)
def test_only_what_a_host_neither_has_nor_offers_is_refused(
    tmp_path: Path, release: str, given: dict[str, t.Any], facts: dict[str, t.Any], is_refused: bool
) -> None:
    assert bool(refused(choose_for_host(tmp_path, release, given, **facts), given)) == is_refused


@pytest.mark.parametrize(("name", "has_podman"), [("amazonlinux", False), ("amazonlinux-spal", True), ("own", True)])
def test_amazon_linux_needs_another_repository_for_podman(tmp_path: Path, name: str, has_podman: bool) -> None:
    (tmp_path / "etc/yum.repos.d").mkdir(parents=True)
    (tmp_path / f"etc/yum.repos.d/{name}.repo").write_text(f"[{name}]\n")
    assert ("podman" in choose_for_host(tmp_path, AMAZON, PODMAN)) == has_podman


@pytest.mark.parametrize(
    ("given", "is_needed"),
    [
        ({}, True),
        ({"release_sources": ["https://mirror.test", "controller:///srv"]}, False),
        ({"release_sources": 5}, False),
        ({"release_cache": "/srv"}, False),
        (PACKAGE, False),
        (DOCKER, False),
    ],
)
def test_ca_certificates_are_installed_only_if_a_download_needs_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, given: dict[str, t.Any], is_needed: bool
) -> None:
    for variable in ("SSL_CERT_FILE", "SSL_CERT_DIR"):
        monkeypatch.delenv(variable, raising=False)
    spec = {"install": "release", "release_sources": ["https://mirror.test"], **given}
    assert (TRUST_STORE in choose_for_host(tmp_path, DEBIAN_11, spec)) == is_needed
    (tmp_path / "etc/ssl/certs").mkdir(parents=True)
    (tmp_path / "etc/ssl/certs/ca-certificates.crt").touch()
    assert TRUST_STORE not in choose_for_host(tmp_path, DEBIAN_11, spec)


def test_dnsmasq_names_the_families_that_it_supports() -> None:
    for family, package in (("Debian", "dnsmasq-base"), ("RedHat", "dnsmasq")):
        found = roles.value_of("dnsmasq", "__dnsmasq_family", ansible_facts={"os_family": family})
        assert found["dnsmasq"][0] == package
    with pytest.raises(AnsibleError, match="supports the families Debian and RedHat, and this host is Suse"):
        roles.value_of("dnsmasq", "__dnsmasq_family", ansible_facts={"os_family": "Suse"})


# What units may have that the systemd 239 of Red Hat 8 does not know, with its first version. 239 ignores the hardening
# and takes Type=exec for simple. A proxy with certificates needs LoadCredential, as its page says.
NEWER = {
    "OOMPolicy": 243,
    "ProtectClock": 245,
    "ProtectHostname": 242,
    "ProtectKernelLogs": 244,
    "ProtectProc": 247,
    "LoadCredential": 247,
    "Type=exec": 240,
}
KNOWN = """
    AccuracySec After AmbientCapabilities Before CapabilityBoundingSet Delegate Description Documentation DynamicUser
    Environment EnvironmentFile ExecReload ExecStart ExecStartPre ExecStop ExecStopPost Group IOSchedulingClass KillMode
    KillSignal LimitMEMLOCK LimitNOFILE LockPersonality MemoryDenyWriteExecute Nice NoNewPrivileges NotifyAccess
    OnCalendar PIDFile PrivateDevices PrivateTmp ProtectControlGroups ProtectHome ProtectKernelModules
    ProtectKernelTunables ProtectSystem ReadWritePaths Requires Restart RestartForceExitStatus RestartSec
    RestrictAddressFamilies RestrictNamespaces RestrictRealtime RestrictSUIDSGID StartLimitIntervalSec StateDirectory
    StateDirectoryMode SuccessExitStatus SystemCallArchitectures SystemCallFilter TimeoutStartSec TimeoutStopSec Type
    Type=forking Type=notify Type=oneshot UMask UnsetEnvironment User WantedBy Wants
"""


def test_units_use_only_directives_that_were_checked_for_systemd_239() -> None:
    """Before you add a directive to the lists, check how the unit behaves if systemd 239 ignores the directive."""
    needing = {"etcd_shutdown_wait": 60, "etcd_client_port": 379, "etcd_settings": {"memory-mlock": True}}
    deployments = ("systemd", "docker", "podman")
    units = [render_unit(roles.member_spec(etcd_deployment=deployment, **needing)) for deployment in deployments]
    units += map(read_template, ("backup.service", "backup.timer", "log.service"))
    units += [(roles.ROOT / "roles" / path).read_text() for path in TEMPLATES]
    used = {name for unit in units for name in re.findall(r"(?m)^([A-Z]\w+)=", unit)}
    used |= {value for unit in units for value in re.findall(r"(?m)^Type=\w+", unit)}
    assert {"LimitMEMLOCK", "ExecStop", "Requires", "Delegate"} <= used
    assert used - {*KNOWN.split(), *NEWER} == set()


PLAY = """
- hosts: web1
  gather_facts: false
  vars: {role_path: ROLE, __etcd_observed: {server: {system: {os_family: RedHat}}}}
  tasks:
    - block:
        - ansible.builtin.include_tasks: ROLE/tasks/install/restic.yml
      rescue:
        - ansible.builtin.debug:
            msg: "{{ ansible_failed_result.msg }}"
"""


@pytest.mark.long
@in_checkout
def test_an_installed_restic_needs_no_package(tmp_path: Path) -> None:
    """Red Hat's distributions have restic only in EPEL, so users may install the binary in /usr/local/bin."""
    tasks = (roles.ROOT / "roles/etcd/tasks/install/restic.yml").read_text()
    assert "/usr/local/bin, /usr/bin" in tasks
    programs = tmp_path / "programs"
    programs.mkdir()
    install = tmp_path / "tasks/install"
    install.mkdir(parents=True)
    (install / "restic.yml").write_text(tasks.replace("/usr/local/bin, /usr/bin", str(programs)))
    (install / "packages.yml").write_text("- ansible.builtin.fail: {msg: No package restic available}\n")
    play = PLAY.replace("ROLE", str(tmp_path))
    printed = played(tmp_path, play, {})
    assert "No package restic available" in printed
    assert "EPEL" in printed
    (programs / "restic").touch()
    assert "No package restic available" not in played(tmp_path, play, {})
