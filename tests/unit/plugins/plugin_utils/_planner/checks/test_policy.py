# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedPolicy
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import CHANGED, Scene

SHARED = ObservedPolicy({}, ("postgresql",))
LOG = {"ETCD_WAL_DIR": "/data/etcd-wal"}


@pytest.mark.parametrize(
    ("release", "labels", "allowed"),
    [
        ("/opt/etcd/3.6.16", {"/opt/etcd": "usr_t"}, True),
        ("/opt/etcd/3.6.16", {"/opt/etcd": "usr_t", "/opt/etcd/3.6.16/etcd": "user_tmp_t"}, False),
        ("/usr/bin", {"/usr/bin/etcd": "bin_t"}, True),
        ("/srv/etcd/3.6.16", {"/srv": "var_t"}, False),
        ("/srv/etcd/3.6.16", {"/srv/etcd": "etcd_exec_t"}, True),
        ("/data/etcd/3.6.16", {"/": "root_t"}, False),
        ("/etc/etcd/bin", {"/etc/etcd/bin/etcd": "etc_t"}, False),  # as systemd itself, which may not map the data
        ("/usr/lib/etcd", {"/usr/lib/etcd/etcd": "lib_t"}, False),
        ("/mnt/nfs/etcd", {}, True),  # no labels
    ],
)
def test_a_binary_needs_a_selinux_label_that_systemd_may_run(
    release: str, labels: dict[str, str], allowed: bool
) -> None:
    scene = Scene(formed=False).set_desired(2, release=release).change(2, policy=ObservedPolicy(labels))
    if allowed:
        scene.plan()
    else:
        assert scene.refusal() == {"program-not-allowed": ["etcd2"]}


def test_the_selinux_label_of_a_running_release_is_not_checked() -> None:
    denying = ObservedPolicy({"/opt/etcd": "var_t"})
    scene = Scene().change(2, policy=denying)
    assert not scene.plan().turns
    scene.set_desired(2, settings=CHANGED).plan()
    scene.set_desired(2, version="3.6.17")
    assert scene.refusal() == {"program-not-allowed": ["etcd2"]}


def test_a_container_must_not_relabel_a_directory_of_other_services() -> None:
    """But a member that runs already, and that nothing would start, stays as it is."""
    podman: dict[str, t.Any] = {"deployment": "podman", "settings": LOG}
    assert Scene(formed=False).set_desired(2, **podman).change(2, policy=SHARED).refusal() == {
        "log-beside-others": ["etcd2"]
    }
    Scene(formed=False).set_desired(2, settings=LOG).change(2, policy=SHARED).plan()
    scene = Scene().set_desired(2, **podman)
    scene.change(2, "process", environment=scene.desired[1].environment)
    scene.change(2, "files", environment=scene.desired[1].environment).change(2, policy=SHARED)
    assert not scene.plan().turns


def test_fapolicyd_is_told_once_what_to_trust() -> None:
    scene = Scene(formed=False)
    for number in (1, 2, 3):
        scene.change(number, policy=ObservedPolicy({}, trusts=True))
    (note,) = [note for note in scene.plan().notes if "fapolicyd" in note]
    assert "fapolicyd-cli --file add /opt/etcd/ --trust-file etcd" in note


def test_the_selinux_label_of_a_container_image_is_not_checked() -> None:
    scene = Scene(formed=False).set_desired(2, deployment="podman").change(2, policy=ObservedPolicy({"/": "root_t"}))
    assert scene.plan().kind == "bootstrap"


@pytest.mark.parametrize(("trusts", "managed_release"), [(False, True), (True, False)])
def test_fapolicyd_is_only_mentioned_for_a_release_that_the_role_installs(trusts: bool, managed_release: bool) -> None:
    scene = Scene(formed=False).set_desired(2, managed_release=managed_release)
    notes = scene.change(2, policy=ObservedPolicy({}, trusts=trusts)).plan().notes
    assert not any("fapolicyd" in note for note in notes)
