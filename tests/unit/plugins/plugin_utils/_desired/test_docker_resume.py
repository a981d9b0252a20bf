# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lines of a unit that start a member again after Docker has stopped it."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import digest, unit_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import render_template, render_unit
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec


def test_an_existing_member_gets_the_lines_without_a_restart() -> None:
    desired = render_unit(spec(deployment="docker"))
    released = desired.replace(render_template("resume.conf", service="etcd"), "")
    assert "etcd-resume" in desired
    assert "etcd-resume" not in released
    assert digest(released) == digest(desired)
    assert "desired ExecStopPost" in [change.after for change in unit_changes(desired, released)]


def test_only_docker_needs_the_lines() -> None:
    for deployment in ("systemd", "podman"):
        assert "etcd-resume" not in render_unit(spec(deployment=deployment))
