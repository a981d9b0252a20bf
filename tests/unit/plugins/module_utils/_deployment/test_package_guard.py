# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.package_guard import PackageGuard
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import build_files, instance_from_params
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command


@pytest.fixture
def files(tmp_path: Path) -> Files:
    """Return the files of a managed instance on a machine with dpkg."""
    (tmp_path / "etc/dpkg/dpkg.cfg.d").mkdir(parents=True)
    made = Files(str(tmp_path / "etcd"), guard=PackageGuard("etcd", str(tmp_path / "etcd"), root=str(tmp_path)))
    made.select_release("/usr/bin")
    made.write_environment({"ETCD_NAME": "a"})
    return made


def test_the_guard_comes_and_goes_with_the_instance(files: Files, tmp_path: Path) -> None:
    hooks = tmp_path / "etc/dpkg/dpkg.cfg.d/quorum-etcd"
    scripts = tmp_path / "var/lib/dpkg/info"
    scripts.mkdir(parents=True)
    assert (files.observed().guarded, files.observed().package) == (False, "")
    (scripts / "etcd-server.postrm").touch()
    assert (files.observed().guarded, files.observed().package) == (False, "etcd-server")
    assert files.write_guard()
    assert not files.write_guard()
    assert (files.observed().guarded, files.observed().package) == (True, "")
    hooks.write_text("of an earlier version")
    assert not files.observed().guarded
    assert files.write_guard()
    files.clear()
    assert not hooks.exists()
    assert not (tmp_path / "etcd/package-guard").exists()


def test_check_mode_writes_nothing(files: Files, tmp_path: Path) -> None:
    guard = PackageGuard("etcd", str(tmp_path / "etcd"), root=str(tmp_path))
    assert Files(str(tmp_path / "etcd"), dry=True, guard=guard).write_guard()
    assert not files.observed().guarded


@pytest.mark.parametrize(
    ("managers", "release", "guarded"),
    [
        pytest.param(["rpm"], "/opt/etcd/3.6.16", True, id="Red Hat"),
        pytest.param(["rpm"], "/usr/bin", False, id="the server runs the program of the package"),
        pytest.param(["rpm", "zypp"], "/opt/etcd/3.6.16", False, id="SUSE"),
        pytest.param([], "/opt/etcd/3.6.16", False, id="another one"),
    ],
)
def test_the_guard_against_rpm_packages_is_written_where_rpm_is_installed(
    tmp_path: Path, managers: list[str], release: str, guarded: bool
) -> None:
    for directory in ("usr/lib/systemd/system", *(f"etc/{name}" for name in managers)):
        (tmp_path / directory).mkdir(parents=True)
    files = Files(str(tmp_path / "etcd"), guard=PackageGuard("etcd", str(tmp_path / "etcd"), root=str(tmp_path)))
    files.select_release(release)
    files.write_environment({"ETCD_NAME": "a"})
    assert files.write_guard() == (managers == ["rpm"])
    assert (files.observed().guarded, files.observed().package) == (True, "")
    (tmp_path / "usr/lib/systemd/system/etcd.service").touch()
    assert files.observed().package == ("" if guarded else "etcd")
    files.clear()
    assert not list(tmp_path.glob("etc/rpm/*"))
    assert not (tmp_path / "etcd/package-scripts").exists()


def test_dpkg_never_fails(files: Files, tmp_path: Path) -> None:
    """It stops where a hook fails, on a machine without the program, too."""
    files.write_guard()
    hooks = (tmp_path / "etc/dpkg/dpkg.cfg.d/quorum-etcd").read_text().splitlines()[1:]
    (tmp_path / "etcd/package-guard").write_text("#!/bin/sh\nexit 1\n")
    for _attempt in ("fails", "is missing"):
        for hook in hooks:
            subprocess.run(["sh", "-c", hook.partition("=")[2]], check=True)
        (tmp_path / "etcd/package-guard").unlink(missing_ok=True)


EXCEPTED = r"""
our %nrconf;
defined(do $ARGV[0]) or die "$@ $!";
for my $service ("etcd.service", "my-etcd.service", "etcd-events.service", "etcd-backup-log.service") {
    # As needrestart looks for them.
    for my $pattern (keys %{$nrconf{override_rc}}) {
        print "$service\n" if $service =~ /$pattern/ && !$nrconf{override_rc}->{$pattern};
    }
}
"""


@pytest.mark.parametrize(("service", "has_names"), [("etcd", True), ("etcd-events", False)])
def test_needrestart_leaves_the_server_alone(tmp_path: Path, service: str, has_names: bool) -> None:
    """On all hosts, it would restart members at the same time after an update of a library."""
    config_dir, snippets = str(tmp_path / service), tmp_path / "etc/needrestart/conf.d"

    def instance() -> Files:
        return Files(config_dir, guard=PackageGuard(service, config_dir, has_names=has_names, root=str(tmp_path)))

    instance().select_release("/opt/etcd/3.6.16")
    instance().write_environment({"ETCD_NAME": "a"})
    assert instance().observed().guarded, "the machine has no needrestart"
    snippets.mkdir(parents=True)
    assert not instance().observed().guarded
    assert instance().write_guard()
    assert (instance().observed().guarded, instance().observed().package) == (True, "")
    (snippet,) = snippets.glob("*.conf")
    perl = ["perl", "-we", EXCEPTED, str(snippet)]
    assert subprocess.run(perl, check=True, capture_output=True, text=True).stdout == f"{service}.service\n"
    instance().clear()
    assert not list(snippets.iterdir())


def test_needrestart_is_no_guard_against_scripts(tmp_path: Path) -> None:
    """SUSE has no other one."""
    for directory in ("usr/lib/systemd/system", "etc/rpm", "etc/zypp", "etc/needrestart/conf.d"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "usr/lib/systemd/system/etcd.service").touch()
    guard = PackageGuard("etcd", str(tmp_path / "etcd"), root=str(tmp_path))
    Files(str(tmp_path / "etcd"), guard=guard).write_guard()
    assert (guard.is_outdated(), guard.find_harmful_package()) == (False, "etcd")


@pytest.mark.parametrize(
    ("service", "data_dir", "deployment", "guarded"),
    [
        ("etcd", "/srv/etcd", "systemd", True),
        ("etcd", "/var/lib/etcd", "podman", True),
        ("main", "/var/lib/etcd/default", "systemd", True),
        ("etcd-events", "/var/lib/etcd-events", "systemd", False),
        ("etcd", "/srv/etcd", "procfile", False),
    ],
)
def test_instances_that_share_names_with_the_package_are_recognized(
    service: str, data_dir: str, deployment: str, guarded: bool
) -> None:
    options = dict.fromkeys(("release_dir", "procfile_dir", "procfile_runner", "owner"), "")
    places = {"service": service, "data_dir": data_dir, "deployment": deployment, "config_dir": "/etc/etcd"}
    guard = build_files(instance_from_params({**options, **places}), no_command).guard
    assert (guard is not None) == (deployment != "procfile"), "needrestart restarts any service"
    assert (guard is not None and guard._has_names) == guarded
