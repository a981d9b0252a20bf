# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No run displaces a cluster that serves without consent, and a restore that has failed is reported as pending."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import PENDING_RESTORE
from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity, peer_addresses
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedBackup,
    ObservedFence,
    ServerAtLeftBehindAddress,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.pending_restore import find_unused_restores
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import PrepareOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.planned_remedies import (
    PlannedMember,
    PlannedRemedies,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    options_of,
    steps_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.snapshots.failed_restore import (
    MEMBERS,
    PREVIOUS_ID,
    RECORD,
    after_failed_restore,
    answers,
    before_restore,
    list_previous_members,
    restore_options,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP

Servers = tuple[ServerAtLeftBehindAddress, ...]
UNRELATED_ID = f"{int(PREVIOUS_ID, 16) ^ 1 << 63:x}"
RUNS: dict[str, tuple[t.Callable[[Servers], Scene], t.Callable[[Scene], dict[str, t.Any]]]] = {
    "first restore": (before_restore, restore_options),
    "repeated restore": (after_failed_restore, restore_options),
    "site": (after_failed_restore, lambda _scene: {}),
}


@pytest.fixture(autouse=True)
def _find_tokens_quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)


@pytest.mark.parametrize("run", RUNS)
@pytest.mark.parametrize("has_quorum", [True, None], ids=["quorum", "etcd 3.4"])
def test_members_that_serve_are_named_and_need_consent(run: str, has_quorum: bool | None) -> None:
    make_scene, make_options = RUNS[run]
    scene = make_scene(answers(has_quorum=has_quorum))
    (refusal,) = scene.refused(**make_options(scene)).refusals
    assert refusal.code == "data-would-be-lost"
    assert all(text in refusal.reason for text in ("etcd2", "etcd3", PREVIOUS_ID))
    assert refusal.reason in scene.plan(**make_options(scene), allow_data_loss=True).warnings


@pytest.mark.parametrize("run", RUNS)
@pytest.mark.parametrize(
    "servers",
    [(), answers(has_quorum=False), answers(UNRELATED_ID), answers("", rejection="no TLS", has_quorum=False)],
    ids=["silent", "without a quorum", "unrelated", "unidentified"],
)
def test_other_answers_need_no_consent(run: str, servers: Servers) -> None:
    make_scene, make_options = RUNS[run]
    scene = make_scene(servers)
    made = scene.plan(**make_options(scene))
    assert made.turns
    assert bool(warnings_with(made, "no TLS")) == any(server.rejection for server in servers)
    assert bool(warnings_with(made, UNRELATED_ID)) == any(server.cluster_id == UNRELATED_ID for server in servers)


def test_a_later_restore_that_no_host_knows_needs_consent() -> None:
    scene = after_failed_restore(answers(f"{int(PREVIOUS_ID, 16) + 1000:x}"))
    assert scene.refusal_cases(**restore_options(scene)) == {"data-would-be-lost/pending"}


def test_one_host_that_reaches_the_quorum_is_enough() -> None:
    scene = before_restore((*answers(), *answers(has_quorum=False), *answers("", rejection="no", has_quorum=False)))
    assert scene.refusal_cases(**restore_options(scene)) == {"data-would-be-lost/left-behind"}


@pytest.mark.parametrize("servers", [(), answers()], ids=["silent", "serving"])
def test_a_host_that_has_lost_its_data_asks_the_members_in_its_backups(servers: Servers) -> None:
    scene = before_restore(servers)
    options = restore_options(scene, kind="file")
    backup = ObservedBackup(identity=Identity((PREVIOUS_ID,), peer_addresses(member.url for member in MEMBERS)))
    scene.change(1, "data", state="absent", cluster_id="", member_id="").change(1, backup=backup)
    scene.change(1, "internal", stored_members=())
    if servers:
        assert scene.refusal_cases(**options) == {"data-would-be-lost/left-behind"}
    assert scene.plan(**options, allow_data_loss=bool(servers)).turns


def test_a_copy_needs_no_consent() -> None:
    scene = after_failed_restore()
    assert scene.plan(**restore_options(scene, COPY, kind="file")).turns


def test_a_declared_replacement_is_only_a_consent_for_a_stopped_member_with_fencing() -> None:
    fence = ObservedFence(RECORD, serving_peers=("etcd2", "etcd3"))
    scene = before_restore()
    options = restore_options(scene, REPLACEMENT)
    assert scene.refusal_cases(**options) == {"data-would-be-lost/left-behind"}
    assert warnings_with(scene.change(1, fence=fence).plan(**options), "etcd2, etcd3", "serves")
    pending = after_failed_restore().change(1, fence=fence)
    assert pending.refusal_cases(**restore_options(pending, REPLACEMENT)) == {"data-would-be-lost/pending"}


def test_a_restore_whose_first_leader_has_committed_nothing_is_pending() -> None:
    scene = after_failed_restore().change(1, "data", last_term=2)
    scene.change(1, fence=ObservedFence(RECORD, doubt=PENDING_RESTORE))
    assert scene.refusal_cases() == {"data-would-be-lost/pending"}


@pytest.mark.parametrize("has_quorum", [True, None], ids=["quorum", "etcd 3.4"])
def test_a_member_that_starts_late_does_not_displace_its_own_cluster(has_quorum: bool | None) -> None:
    own_id = after_failed_restore().observed["etcd1"].data.cluster_id
    scene = after_failed_restore(answers(own_id, has_quorum=has_quorum))
    assert scene.plan().kind == "cold-start"
    assert bool(find_unused_restores(scene.observed)) is not bool(has_quorum)


@pytest.mark.parametrize(
    ("has_absent_host", "declared", "allow_data_loss", "asks"),
    [
        (True, "", False, True),
        (True, "", True, False),
        (True, COPY, False, False),
        (True, REPLACEMENT, False, False),
        (False, "", False, False),
    ],
)
def test_empty_hosts_ask_the_members_in_the_snapshot_if_the_restore_would_fence_them(
    has_absent_host: bool, declared: str, allow_data_loss: bool, asks: bool
) -> None:
    settings = {"ETCD_PEER_TRUSTED_CA_FILE": "/etc/etcd/tls/peer-ca.crt"}
    scene = Scene(formed=False).set_desired(0, settings=settings)
    if has_absent_host:
        scene.leave_out(2)
    source = Source("restic", cluster=lineage.Trace(Identity((PREVIOUS_ID,))), restore=lineage.Restore(declared))
    made = scene.plan(operation=RESTORE, source=source, fencing=True, allow_data_loss=allow_data_loss)
    successions = [options.succession for options in options_of(steps_of(made), PrepareOptions)]
    assert [(each.asks_members, each.peer_settings) for each in successions[:1]] == [(asks, settings if asks else {})]


def test_only_a_pending_restore_lets_consent_to_data_loss_stop_a_fenced_cluster_elsewhere() -> None:
    fence = ObservedFence(RECORD, serving_peers=("etcd2", "etcd3"))
    pending, former_member = after_failed_restore().change(1, fence=fence), before_restore().change(1, fence=fence)
    assert pending.plan(**restore_options(pending), allow_data_loss=True).turns
    options = restore_options(former_member)
    assert former_member.refusal_cases(**options, allow_data_loss=True) == {"cluster-serves-elsewhere"}


def test_a_restore_that_has_served_starts_again_without_consent() -> None:
    scene = after_failed_restore().change(1, "data", last_term=2)
    assert scene.plan().kind == "cold-start"


def test_one_member_that_has_served_ends_the_pending_state() -> None:
    scene = Scene().down(1, 2, 3).change_all("data", restored=1000, last_term=1)
    assert [restore.hosts for restore in find_unused_restores(scene.observed)] == [("etcd1", "etcd2", "etcd3")]
    assert find_unused_restores(scene.change(3, "data", last_term=2).observed) == []
    assert find_unused_restores(Scene().down(1).change(1, "data", restored=1000, last_term=1).observed) == []


def test_either_cluster_can_be_kept_while_both_are_down() -> None:
    scene = after_failed_restore(())
    list_previous_members(scene)
    scene.observed = {**Scene().down(1, 2, 3).observed, "etcd1": scene.observed["etcd1"]}
    assert "-e etcd_replace_members=etcd1 " in scene.refused().remedy
    assert actions(scene.plan(replace=("etcd1",))) == [{"etcd2": "start", "etcd3": "start"}]


@pytest.mark.parametrize("has_fencing", [False, True])
@pytest.mark.parametrize("servers", [(), answers()], ids=["silent", "serving"])
def test_the_status_reports_a_pending_restore_and_the_previous_cluster(servers: Servers, has_fencing: bool) -> None:
    scene = after_failed_restore(servers)
    if has_fencing:
        scene.change(1, fence=ObservedFence(RECORD, problems=("etcd2 still serves as the older cluster",)))
    findings = cluster_status("etcd", scene.observed, {}, {"etcd1": "etcd1"}).findings
    (found,) = [found for found in findings if found.code.startswith(("restore", "previous", "fencing"))]
    assert found.code == "restore-pending"
    assert scene.observed["etcd1"].data.cluster_id in found.reason
    assert (PREVIOUS_ID in found.reason) == bool(servers)

    assert ("-e etcd_replace_members=etcd1" in found.remedy) == bool(servers)
    assert scene.plan(**restore_options(scene), allow_data_loss=bool(servers)).turns
    list_previous_members(scene)
    assert actions(scene.plan(replace=("etcd1",)))[0] == {"etcd1": "join"}
    members = [PlannedMember(host, host, observed) for host, observed in scene.observed.items()]
    assert PlannedRemedies(members, [{"code": "server-start", "hosts": ["etcd1"]}]).covers(found)
    assert not PlannedRemedies(members).covers(found)


@pytest.mark.parametrize("path", ["/var/lib/etcd.aside-restored", "/var/lib/etcd"], ids=["prepared", "placed"])
def test_a_host_that_has_only_received_the_data_does_not_make_members_unfenced(path: str) -> None:
    record = dataclasses.replace(RECORD, members={**RECORD.members, "etcd1": Scene().desired[0].peer_urls[0]})
    scene = after_failed_restore(()).change(1, fence=ObservedFence(record)).more(4)
    scene.change(4, data=dataclasses.replace(scene.observed["etcd1"].data, path=path, member_id="4"))
    made = scene.plan(**restore_options(scene), fencing=True)
    assert warnings_with(made, "etcd2", "fencing stops")


@pytest.mark.parametrize("allow_data_loss", [False, True])
def test_a_dry_run_records_whether_the_real_run_needs_consent(allow_data_loss: bool) -> None:
    scene = before_restore()
    made = scene.plan(**restore_options(scene), check_mode=True, allow_data_loss=allow_data_loss)
    assert made.lacks_consent is not allow_data_loss
