# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the comparison of a plan with a run notices each kind of difference."""

from __future__ import annotations

import copy
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.mistakes.plans.comparison import Change, add_later_plans, compare
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.effects import find_effects

HOSTS = ("etcd1", "etcd2")
CLUSTER = {
    "index": 10,
    "members": {
        f"id-{host}": {"name": host, "peerURLs": [f"https://{host}:2380"], "clientURLs": [f"https://{host}:2379"]}
        for host in HOSTS
    },
    "authentication": {"status": "enabled"},
    "users": {"app": "exists"},
    "passwords": {"app": "hash"},
    "grants": {"app": "app"},
    "roles": {"app": "read /app/"},
}
BEFORE = {
    host: {
        "files": {"/etc/etcd/etcd.env": "-rw-r----- 0:0 content"},
        "packaged_paths": [],
        "packages": {},
        "images": {},
        "units": {"etcd.service": "active first", "etcd-backup.timer": "active first"},
        "processes": {"server": "100"},
        "member_name": host,
        "backup_schedule": {"every": 3600, "keep": 604800, "RESTIC_REPOSITORY": "/srv", "RESTIC_PASSWORD": "first"},
        "trusted_cas": {"first for clients": "trusted"},
        "firewall": {},
        "cluster": copy.deepcopy(CLUSTER),
    }
    for host in HOSTS
}

Edit = tuple[tuple[str, ...], object]
"""The keys that lead to a value in the snapshot of etcd2, and the new value. ``None`` deletes the value."""

RESTART: Edit = (("processes", "server"), "200")
NEW_PERMISSION: Edit = (("cluster", "roles", "app"), "read /")


def announce(code: str, *hosts: str, subject: str = "user app", certain: bool = True, warns: bool = False) -> Change:
    return {
        "cluster": "etcd",
        "code": code,
        "subject": subject,
        "hosts": list(hosts),
        "description": "",
        "certain": certain,
        "removes_protection": warns,
    }


def find_faults(changes: t.Sequence[Change], *edits: Edit) -> list[str]:
    """Return the kind of each fault that the comparison finds for a run that makes the edits."""
    after: dict[str, t.Any] = copy.deepcopy(BEFORE)
    after["etcd2"]["cluster"]["index"] += 1  # etcd1 is a follower that lags
    for (*parents, key), value in edits:
        section = after["etcd2"]
        for parent in parents:
            section = section[parent]
        if value is None:
            del section[key]
        else:
            section[key] = value
    return [fault.partition(":")[0] for fault in compare(changes, find_effects(BEFORE, after))]


ANNOUNCED_EDITS = [
    (announce("server-restart", "etcd2"), RESTART),
    (announce("server-restart", "etcd2"), (("units", "etcd.service"), "active second")),
    (announce("server-stop", "etcd2"), (("processes", "server"), None)),
    (announce("server-files", "etcd2"), (("files", "/etc/etcd/etcd.env"), "-rw-r--r-- 0:0 content")),
    (announce("ca-trust", "etcd2"), (("trusted_cas", "second for clients"), "trusted")),
    (announce("ca-distrust", "etcd2"), (("trusted_cas", "first for clients"), None)),
    (announce("certificates", "etcd2"), (("files", "/etc/etcd/tls/server.crt"), "new")),
    (announce("release-install", "etcd2"), (("files", "/opt/etcd/3.7.3/etcd"), "new")),
    (announce("package-install", "etcd2"), (("packages", "python3-etcd3"), "0.12.0 installed")),
    (announce("firewall-open", "etcd2"), (("firewall", "-A ufw-user-input --dport 2379"), "loaded")),
    (announce("proxy-start", "etcd2"), (("processes", "proxy"), "300")),
    (announce("member-remove", "etcd1", subject="member etcd2"), (("cluster", "members", "id-etcd2"), None)),
    (announce("member-peer-url", "etcd1"), (("cluster", "members", "id-etcd1", "peerURLs"), ["https://etcd1:2480"])),
    (announce("auth-disable", warns=True), (("cluster", "authentication", "status"), None)),
    (announce("user-add", subject="user other"), (("cluster", "users", "other"), "exists")),
    (announce("user-remove"), (("cluster", "users", "app"), None)),
    (announce("user-permissions"), NEW_PERMISSION),
    (announce("user-roles"), (("cluster", "grants", "app"), "app, root")),
    (announce("user-password"), (("cluster", "passwords", "app"), "other hash")),
    (announce("backup-interval", "etcd2"), (("backup_schedule", "every"), 7200)),
    (announce("backup-retention", "etcd2"), (("backup_schedule", "keep"), 6048000)),
    (announce("backup-credentials", "etcd2"), (("backup_schedule", "RESTIC_PASSWORD"), "second")),
    (announce("backup-units", "etcd2"), (("units", "etcd-backup.timer"), "active second")),
]
for_each_announced_edit = pytest.mark.parametrize(
    ("change", "edit"), ANNOUNCED_EDITS, ids=[change["code"] for change, _edit in ANNOUNCED_EDITS]
)


def test_an_empty_plan_matches_a_run_without_effects() -> None:
    assert find_faults([]) == []


@for_each_announced_edit
def test_a_certain_change_and_its_effect_need_each_other(change: Change, edit: Edit) -> None:
    assert find_faults([change], edit) == []
    assert find_faults([], edit) == ["not announced"]
    assert find_faults([change]) == ["did not happen"]


@for_each_announced_edit
def test_an_uncertain_change_may_or_may_not_happen(change: Change, edit: Edit) -> None:
    uncertain = {**change, "certain": False}
    assert find_faults([uncertain]) == find_faults([uncertain], edit) == []


@pytest.mark.parametrize(
    ("change", "edit"),
    [
        pytest.param(announce("server-restart", "etcd1"), RESTART, id="another host"),
        pytest.param(announce("server-files", "etcd2"), RESTART, id="restart instead of files"),
        pytest.param(announce("server-start", "etcd2"), RESTART, id="restart instead of start"),
        pytest.param(announce("user-permissions", subject="user other"), NEW_PERMISSION, id="another user"),
        pytest.param(announce("user-password"), NEW_PERMISSION, id="permissions instead of password"),
        pytest.param(announce("backup-interval", "etcd2"), (("backup_schedule", "keep"), 60), id="another setting"),
        pytest.param(announce("server-restart", "etcd2"), (("trusted_cas", "second"), "trusted"), id="another CA"),
        pytest.param(announce("server-restart", "etcd2"), (("files", "/etc/cron.d/etcd"), "new"), id="unknown file"),
    ],
)
def test_a_similar_announcement_does_not_count(change: Change, edit: Edit) -> None:
    assert find_faults([change], edit) == ["not announced", "did not happen"]


def test_a_change_must_happen_on_each_of_its_hosts() -> None:
    assert find_faults([announce("server-restart", *HOSTS)], RESTART) == ["did not happen"]


def test_a_side_effect_is_allowed_but_is_no_evidence() -> None:
    new_settings: Edit = (("files", "/etc/etcd/etcd.env"), "other")
    assert find_faults([announce("server-restart", "etcd2")], RESTART, new_settings) == []
    assert find_faults([announce("server-restart", "etcd2")], new_settings) == ["did not happen"]


def test_a_later_plan_only_counts_if_the_dry_run_has_announced_further_changes() -> None:
    further_changes = announce("further-changes", certain=False)
    real_run = [announce("server-restart", "etcd2")]
    assert find_faults(add_later_plans([further_changes], real_run), RESTART) == []
    assert find_faults(add_later_plans([further_changes], []), RESTART) == ["not announced"]
    assert find_faults(add_later_plans([], real_run), RESTART) == ["not announced"]


def test_a_later_plan_does_not_excuse_a_new_permission() -> None:
    changes = add_later_plans([announce("further-changes", certain=False)], [announce("user-permissions")])
    assert find_faults(changes, NEW_PERMISSION) == ["not announced"]


@pytest.mark.parametrize(
    ("change", "edit"),
    [
        (announce("auth-disable"), (("cluster", "authentication", "status"), None)),
        (announce("backup-retention", "etcd2"), (("backup_schedule", "keep"), 60)),
        (announce("backup-repository", "etcd2"), (("backup_schedule", "RESTIC_REPOSITORY"), None)),
    ],
)
def test_removed_protection_needs_a_warning(change: Change, edit: Edit) -> None:
    assert find_faults([change], edit) == ["announced without a warning"]
    assert find_faults([{**change, "removes_protection": True}], edit) == []


def test_a_removed_server_loses_its_repository_without_a_warning() -> None:
    edits: list[Edit] = [(("processes", "server"), None), (("backup_schedule", "RESTIC_REPOSITORY"), None)]
    assert find_faults([announce("server-remove", "etcd2")], *edits) == []


def test_the_files_of_a_new_package_belong_to_its_installation() -> None:
    edits: list[Edit] = [(("files", "/etc/podman.conf"), "new"), (("packaged_paths",), ["/etc/podman.conf"])]
    assert find_faults([announce("package-install", "etcd2")], *edits) == []


@pytest.mark.parametrize("path", ["/var/backups/etcd/etcd-1.db", "/var/backups/etcd/etcd.log/1.wal"])
def test_scheduled_backups_need_no_announcement(path: str) -> None:
    assert find_faults([], (("files", path), "new")) == []


def test_an_unknown_code_is_a_fault() -> None:
    assert len(find_faults([announce("new-code", certain=False)])) == 1
