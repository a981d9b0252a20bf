# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what the summary of a run concludes from the results that the role has registered."""

from __future__ import annotations

import dataclasses
import re
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import OUTAGE_REMEDY
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Listener, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import KnownHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import REMAINING_STEPS, NextRound, Operation
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import (
    HEALTHY,
    NOT_HEALTHY,
    REMOVED,
    STOPPED,
    UNKNOWN,
    PlanRecord,
    Work,
    continue_records,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.collect import collect_summaries
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.dns import (
    list_replacing_peer_urls,
    summarize_with_dns,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.judge import (
    IN_OTHER_CLUSTER,
    REMOVED_EARLIER,
    Progress,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary, format_summaries
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import STAGES
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.reports import (
    LEFT_OUT_PREFIX,
    TURN_RESULT,
    with_earlier_reports,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.support.remedies import assert_mentions, tried

FIREWALL, PREPARATION, RESTIC = STAGES["open_ports"], STAGES["install"], STAGES["install_restic"]
USERS, SCHEDULE = STAGES["manage_users"], STAGES["schedule_backups"]
ROLES = Path(__file__).parents[6] / "roles"
HOSTS = ("etcd1", "etcd2", "etcd3")
RESTARTS = tuple(Work("restart {}", host, turn, HEALTHY) for turn, host in enumerate(HOSTS))
LEFT = {"failed": True, "left": True, "msg": "etcd2 failed earlier.", "turn": 2}
REFUSED = {"failed": True, "msg": "…", "refusals": [{"code": "port-taken", "reason": "why", "remedy": "Do this."}]}
UNREACHABLE = {"unreachable": True, "msg": "No route to host"}
REMOVAL = Work("remove etcd3 from the cluster", "etcd1", 0, removes="etcd3", removed_id=Scene().ids[3])

Result = dict[str, t.Any]


class Run:
    """The variables of a play after its hosts were observed, and the role has planned some work."""

    def __init__(self, *work: Work, scene: Scene | None = None, **record: t.Any) -> None:
        self.record = PlanRecord(**{"kind": "converge", "work": work, "nonces": ("first",), **record})
        self.hostvars: dict[str, Result] = {host: {} for host in HOSTS}
        self.active, self.hosts, self.groups = list(HOSTS), list(HOSTS), {"etcd": list(HOSTS)}
        self.inventory: list[KnownHost] = []
        self.observe(scene or Scene(), "first")
        self.register("__etcd_plans", {"number": 0, "run": "r", "records": {"etcd": encode(self.record)}}, *HOSTS)

    def observe(self, scene: Scene, nonce: str) -> Run:
        for host in HOSTS:
            server = encode(dataclasses.replace(scene.observed[host], nonce=nonce))
            self.register("__etcd_observed", {"server": server, "spec": {"cluster": "etcd", "name": host}}, host)
        return self

    def register(self, name: str, result: Result, *hosts: str) -> Run:
        for host in hosts:
            self.hostvars[host][name] = result
            if (result.get("failed") or result.get("unreachable")) and host in self.active:
                self.active.remove(host)
        return self

    def summarize(
        self, operation: Operation = "converge", *, check_mode: bool = False, batch: t.Container[str] = HOSTS
    ) -> list[Summary]:
        variables = {"hostvars": self.hostvars, "groups": self.groups, "ansible_play_hosts_all": self.hosts}
        variables.update(
            ansible_play_hosts=self.active, ansible_play_batch=[host for host in self.active if host in batch]
        )
        return collect_summaries(operation, variables, self.inventory, check_mode=check_mode)

    def text(self, operation: Operation = "converge") -> str:
        return format_summaries(self.summarize(operation))


def conclude(run: Run, operation: Operation = "converge") -> tuple[list[str], list[str], list[str], bool | None]:
    """Return the hosts of the work that is done and that is not done, the members' states, and whether they serve."""
    (summary,) = run.summarize(operation)
    assert summary.state is not None
    done, not_done = ([work.host for work in part] for part in (summary.progress.done, summary.progress.not_done))
    return done, not_done, list(summary.state.members.values()), summary.state.serves


def test_undone_work_fails_the_run_after_all_of_its_steps() -> None:
    run = Run(*RESTARTS).register("__etcd_undone", {"failed": True, "msg": "cluster etcd: work is undone."}, *HOSTS)
    (summary,) = run.summarize()
    assert (summary.progress.done, len(summary.failures)) == (RESTARTS, len(HOSTS))


def test_the_remedy_for_a_missing_voter_is_the_next_step() -> None:
    plan = {"tasks": {"report_undone_work": {"options": {"remedy": "Remove it."}}}}
    run = Run().register("__etcd_plan", plan, *HOSTS)
    (summary,) = run.register("__etcd_undone", {"failed": True, "msg": "It is down. Remove it."}, *HOSTS).summarize()
    assert {(failure.causes, failure.remedies) for failure in summary.failures} == {(("It is down.",), ("Remove it.",))}


def test_servers_that_could_not_be_queried_are_not_reported_as_down() -> None:
    scene = Scene()
    for host in HOSTS:
        scene.observed[host] = dataclasses.replace(scene.observed[host], local=None)
    assert conclude(Run(scene=scene)) == ([], [], [UNKNOWN] * 3, None)


@pytest.mark.parametrize(("cluster", "is_named"), [("etcd", True), ("other", False)])
def test_a_run_without_changes_points_to_the_findings_of_its_cluster(cluster: str, is_named: bool) -> None:
    run = Run(kind="nothing")
    run.hostvars["etcd1"]["__etcd_plans"]["findings"] = [{"cluster": cluster, "code": "database-nearly-full"}]
    assert ("database-nearly-full" in run.text(), "nothing." in run.text()) == (is_named, not is_named)


@pytest.mark.parametrize(
    ("work", "is_pending"),
    [((), True), ((Work("install etcd on {}", "etcd1", PREPARATION),), True), (RESTARTS, False)],
    ids=["no work", "other work", "start"],
)
def test_a_run_that_leaves_a_restore_pending_says_so(work: tuple[Work, ...], is_pending: bool) -> None:
    run = Run(*work, scene=Scene().down(1, 2, 3))
    run.hostvars["etcd1"]["__etcd_plans"]["findings"] = [{"cluster": "etcd", "code": "restore-pending"}]
    assert ("restore-pending" in run.text()) == is_pending
    assert run.text().endswith("quorum.etcd.status")


@pytest.mark.parametrize(
    ("numbers", "work", "groups"),
    [
        ((2,), (), "healthy: etcd1, etcd3; not healthy: etcd2"),
        ((1, 2, 3), (), "not healthy: etcd1, etcd2, etcd3"),
        ((2,), (Work("add {}", "etcd2", 0, HEALTHY),), "healthy: etcd1, etcd2, etcd3"),
    ],
    ids=["one member", "all members", "replaced"],
)
def test_a_member_that_runs_without_its_data_serves_but_is_not_healthy(
    numbers: tuple[int, ...], work: tuple[Work, ...], groups: str
) -> None:
    scene = Scene()
    for number in numbers:
        scene.change(number, "data", state="empty", held=True, member_id="", cluster_id="")
    assert f"last state: serves clients; {groups}\n" in Run(*work, scene=scene).text()


def test_a_refusal_during_the_observation_names_its_hosts() -> None:
    assert "etcd1, etcd3: why" in Run().register("__etcd_observed", REFUSED, "etcd1", "etcd3").text()


@pytest.mark.parametrize("is_refused", [False, True])
@pytest.mark.parametrize("check_mode", [False, True])
def test_a_run_that_leaves_a_member_drained_says_how_it_returns(is_refused: bool, check_mode: bool) -> None:
    run = Run(scene=Scene().down(2).change(2, "service", away=2e9))
    if is_refused:
        with_long_remedy = {"code": "port-taken", "reason": "why", "remedy": "Do this. " * 100}
        run.register("__etcd_plan", {**REFUSED, "refusals": [with_long_remedy]}, *HOSTS)
    text = format_summaries(run.summarize(check_mode=check_mode))
    assert_mentions(text, ["quorum.etcd.reboot", "etcd-away"])
    assert "nothing." not in text
    assert "--check" not in text


def test_a_member_that_runs_again_after_its_drain_needs_no_reminder() -> None:
    (summary,) = Run(scene=Scene().change(2, "service", away=2e9)).summarize()
    assert not summary.reminders


def test_a_successful_run_has_done_all_work() -> None:
    assert conclude(Run(*RESTARTS, scene=Scene().down(2))) == ([*HOSTS], [], [HEALTHY] * 3, True)


@pytest.mark.parametrize(
    ("details", "state"),
    [
        ({"log": [], "rolled_back": True, "changed": True}, HEALTHY),
        ({"log": [], "rolled_back": False, "changed": True}, NOT_HEALTHY),
        ({"changed": False}, HEALTHY),
        ({"changed": True}, UNKNOWN),
        ({"remedy": ""}, UNKNOWN),
        ({"failed": False, "unreachable": True}, UNKNOWN),
    ],
    ids=["rolled back", "left stopped", "not stopped", "changed", "crashed", "unreachable"],
)
def test_a_failed_turn_ends_the_work_and_says_what_became_of_the_member(details: Result, state: str) -> None:
    failure = {"failed": True, "msg": "It broke. Mend it.", "remedy": "Mend it.", "turn": 1, **details}
    run = Run(*RESTARTS).register("__etcd_result", failure, "etcd2").register("__etcd_result", LEFT, "etcd3")
    assert conclude(run) == (["etcd1"], ["etcd2", "etcd3"], [HEALTHY, state, HEALTHY], True)
    assert ("It broke." in run.text(), "failed earlier" in run.text()) == (True, False)


@pytest.mark.parametrize(("details", "serves"), [({"log": []}, False), ({"changed": True}, None)])
def test_a_cluster_that_has_lost_another_member_is_not_said_to_serve(details: Result, serves: bool | None) -> None:
    run = Run(RESTARTS[0], scene=Scene().down(3))
    run.register("__etcd_waited", {"failed": True, "msg": "x", "turn": 0, **details}, "etcd1")
    assert conclude(run)[3] is serves


@pytest.mark.parametrize(
    ("variable", "done_count"), [("__etcd_task", 0), ("__etcd_managed_users", 2), ("__etcd_scheduled", 3)]
)
def test_the_failed_task_tells_how_far_a_host_has_come(variable: str, done_count: int) -> None:
    work = (Work(f"{stage}", "etcd1", stage) for stage in (PREPARATION, 0, USERS, SCHEDULE))
    failure = {
        "failed": True,
        "msg": "One or more items failed",
        "results": [{}, {"failed": True, "msg": "No package"}],
    }
    run = Run(*work).register(variable, failure, "etcd1")
    assert (len(conclude(run)[0]), "No package" in run.text()) == (done_count, True)


@pytest.mark.parametrize(
    ("reached", "variable", "done_count"),
    [
        ((), "__etcd_opened_ports", 0),
        ((), "__etcd_task", 1),
        (("restic",), "__etcd_task", 2),
        (("restic", "bootstrap"), "__etcd_task", 4),
        (("restic", "bootstrap"), "__etcd_token", 4),
        (("restic", "bootstrap"), "__etcd_removed_token", 5),
    ],
)
def test_work_before_a_failure_outside_a_turn_is_done(reached: tuple[str, ...], variable: str, done_count: int) -> None:
    run = Run(*(Work(f"{stage}", "etcd1", stage) for stage in (FIREWALL, PREPARATION, RESTIC, 0, 1, USERS)))
    run.register(
        "__etcd_plan",
        {"tasks": {"install_restic": {}}, "steps": [{"action": "certify"}, {"action": "bootstrap"}]},
        "etcd1",
    )
    for name in reached:
        run.register(f"__etcd_reached_{name}", {"changed": False}, "etcd1")
    assert len(conclude(run.register(variable, {"failed": True, "msg": "x"}, "etcd1"))[0]) == done_count


def test_work_is_neither_done_nor_undone_after_a_failure_without_a_result() -> None:
    run = Run(*RESTARTS[:1])
    run.active.remove("etcd1")
    assert conclude(run) == ([], [], [UNKNOWN, HEALTHY, HEALTHY], True)


def test_a_failure_counts_although_a_rescue_section_around_the_role_will_handle_it() -> None:
    run = Run().register("__etcd_plan", REFUSED, *HOSTS).register("ansible_failed_result", REFUSED, *HOSTS)
    run.active = list(HOSTS)
    assert run.text().count("[port-taken]") == 1


@pytest.mark.parametrize(("down", "playbook"), [((1,), "status"), ((1, 2), "site")])
def test_a_run_without_work_says_how_to_start_a_stopped_cluster(down: tuple[int, ...], playbook: str) -> None:
    assert Run(scene=Scene().down(*down)).text().endswith(f"quorum.etcd.{playbook}")


def test_a_remedy_without_a_run_is_followed_by_the_request_to_run_again() -> None:
    failure = {"failed": True, "msg": "It broke.", "remedy": "Check the file against its source."}
    assert "same command" in Run().register("__etcd_task", failure, "etcd1").text()


def test_an_invalid_variable_is_named() -> None:
    refusal = {"code": "variable-invalid", "subject": "etcd_tls", "reason": "is wrong.", "remedy": ""}
    assert "etcd_tls: is wrong. [" in Run().register("__etcd_plan", {**REFUSED, "refusals": [refusal]}, *HOSTS).text()


def test_a_refused_second_plan_does_not_undo_the_first_plan() -> None:
    run = Run(*RESTARTS, Work("users", "etcd1", USERS), next_round=NextRound(REMAINING_STEPS)).observe(
        Scene().down(3), "second"
    )
    assert conclude(run.register("__etcd_plan", REFUSED, *HOSTS)) == ([*HOSTS], [], [HEALTHY, HEALTHY, STOPPED], True)


@pytest.mark.parametrize("has_first_batch_failed", [False, True])
def test_a_later_batch_is_summarized_from_its_own_plan(has_first_batch_failed: bool) -> None:
    run = Run(RESTARTS[0])
    restart = Work("restart {}", "etcd2", 0, HEALTHY)
    run.hostvars["etcd2"] = Run(restart, nonces=("second",)).observe(Scene(), "second").hostvars["etcd2"]
    if has_first_batch_failed:
        run.register("__etcd_scheduled", {"failed": True, "msg": "x"}, "etcd1")
    (summary,) = run.summarize(batch=["etcd2"])
    assert summary.progress.done == (restart,)
    assert "etcd2" in format_summaries([summary]).splitlines()[0]


def test_the_plan_of_an_earlier_run_of_the_role_is_ignored() -> None:
    run = Run(*RESTARTS).register("__etcd_observed", {"failed": True, "msg": "Variables are not valid"}, *HOSTS)
    assert conclude(run) == ([], [], [UNKNOWN] * 3, None)


def test_restarts_in_several_plans_are_counted() -> None:
    run = Run(*RESTARTS)
    records = continue_records({"etcd": encode(PlanRecord("converge", RESTARTS[:1]))}, {"etcd": encode(run.record)})
    run.register("__etcd_plans", {"number": 1, "run": "r", "records": records}, *HOSTS)
    assert read_lines(run.text(), "done") == ["restart etcd1 (2 times)", "restart etcd2, etcd3"]


def read_lines(text: str, label: str) -> list[str]:
    """Return the lines next to a label of a summary."""
    (paragraph,) = re.findall(rf"(?m)^  {label}: .*(?:\n {{14}}.*)*", text)
    return [line[14:] for line in paragraph.splitlines()]


def test_each_list_of_work_has_one_action_on_each_line() -> None:
    work = (Work("install etcd on {}", "etcd1", PREPARATION), *RESTARTS)
    text = format_summaries([Summary("etcd", progress=Progress(work, work, work), dns_work=work)])
    for label in ("done", "not done", "maybe done", "DNS done"):
        assert read_lines(text, label) == ["install etcd on etcd1", "restart etcd1, etcd2, etcd3"]


def test_the_rest_of_a_long_action_does_not_look_like_another_action() -> None:
    hosts = [f"ip-10-0-1-{number}.eu-central-1.compute.internal" for number in range(3)]
    work = tuple(Work(phrase, host, 0) for phrase in ("stop {}", "start {}") for host in hosts)
    lines = read_lines(format_summaries([Summary("etcd", progress=Progress(work))]), "done")
    assert [line.partition(" ")[0] for line in lines] == ["stop", "", "start", ""]


@pytest.mark.parametrize(("work", "is_complete"), [(RESTARTS[:2], True), (RESTARTS, False)])
def test_a_restore_that_has_not_needed_an_unreachable_host_leads_to_site(
    work: tuple[Work, ...], is_complete: bool
) -> None:
    text = Run(*work, kind="restore").register("__etcd_task", UNREACHABLE, "etcd3").text("restore")
    assert ("quorum.etcd.site" in text) == is_complete


def test_a_restore_keeps_its_source_and_its_reports_through_later_plans() -> None:
    first = PlanRecord("restore", RESTARTS, source="the repository", next_round=NextRound(REMAINING_STEPS))
    run = Run()
    records = continue_records({"etcd": encode(first)}, {"etcd": encode(run.record)})
    run.register("__etcd_plans", {"number": 1, "run": "r", "records": records}, *HOSTS)
    run.register("__etcd_result", {"skipped": True, "run": "r", "reports": ["revision 42"]}, "etcd2")
    run.register("__etcd_result", {"run": "earlier", "reports": ["revision 7"]}, "etcd3")
    found = [word in run.text("restore") for word in ("the repository", "revision 42", "watchers", "revision 7")]
    assert (found, conclude(run)[0]) == ([True, True, True, False], [*HOSTS])


@pytest.mark.parametrize(("operation", "has_failed"), [("converge", True), ("failover", False)])
def test_an_unreachable_host_is_no_failure_of_a_failover(operation: Operation, has_failed: bool) -> None:
    run = Run().register("__etcd_observed", {"unreachable": True, "msg": "No route to host"}, "etcd3")
    assert bool(run.summarize(operation)[0].failures) is has_failed
    assert conclude(run, operation)[2:] == ([HEALTHY, HEALTHY, UNKNOWN], True)


@pytest.mark.parametrize("operation", ["converge", "backup"])
def test_a_run_that_reaches_the_host_again_has_no_failure(operation: Operation) -> None:
    def read_failures(run: Run) -> Result:
        remedies = [remedy for failure in run.summarize(operation)[0].failures for remedy in failure.remedies]
        return {"failed": bool(remedies), "remedy": " ".join(remedies)}

    cut_off = Run().register("__etcd_observed", {"unreachable": True, "msg": "No route to host"}, "etcd3")
    tried(lambda: read_failures(cut_off), lambda: read_failures(Run()), mentions=["etcd3"])


@pytest.mark.parametrize(("stopped", "serves"), [(HOSTS[:1], None), (HOSTS[:2], False)])
def test_members_outside_the_limit_count_for_the_quorum(stopped: tuple[str, ...], serves: bool | None) -> None:
    run = Run().register("__etcd_stopped_follower", {"changed": True}, *stopped)
    run.hosts = run.active = list(stopped)
    assert conclude(run, "stop") == ([*stopped], [], [STOPPED] * len(stopped) + [UNKNOWN] * (3 - len(stopped)), serves)


def test_the_return_of_several_members_is_not_described_in_the_singular() -> None:
    text = Run().register("__etcd_returned", {"changed": True}, *HOSTS).text("unadopt")
    (done,) = (line for line in text.splitlines() if "done:" in line)
    assert ", ".join(HOSTS) in done
    assert "its" not in done.split()


def test_a_failed_reboot_names_the_machines_that_were_not_rebooted() -> None:
    run = Run().register("__etcd_reboots", {"steps": {host: {"stays": False} for host in HOSTS}}, *HOSTS)
    run.register("__etcd_back", {"changed": True}, "etcd1").register("__etcd_reboot", LEFT, "etcd3")
    run.register("__etcd_back", {"failed": True, "log": []}, "etcd2")
    run.register("__etcd_task", {"failed": True, "msg": "etcd2 was rebooted."}, "etcd2")
    assert conclude(run, "reboot") == (["etcd1"], ["etcd2", "etcd3"], [HEALTHY, NOT_HEALTHY, HEALTHY], True)


def test_a_backup_succeeds_without_a_host_and_names_its_error() -> None:
    run = Run(Work("take a snapshot on {}", "etcd1", 0))
    title, *lines = (
        run.register("__etcd_observed", {"failed": True, "msg": "Disk full"}, "etcd3").text("backup").splitlines()
    )
    assert ("succeeded" in title, "etcd3" in title, "etcd3: Disk full" in "".join(lines)) == (True, True, True)


@pytest.mark.parametrize(("data", "state"), [({}, REMOVED_EARLIER), ({"cluster_id": "f"}, IN_OTHER_CLUSTER)])
def test_a_host_with_other_data_is_not_a_stopped_member(data: Result, state: str) -> None:
    run = Run(scene=Scene().down(3).unlist(3).change(3, "data", **data))
    assert f"{state}: etcd3" in run.text()


def test_data_that_a_restore_has_only_prepared_is_in_no_cluster() -> None:
    scene = Scene().down(3).unlist(3).change(3, "data", cluster_id="f", path="/var/lib/etcd.aside-restored")
    assert IN_OTHER_CLUSTER not in Run(scene=scene).text()


def test_a_reboot_summarizes_a_discovery_service_with_the_name_of_the_cluster_separately() -> None:
    run = Run()
    run.groups["etcd_discovery"] = ["etcd3"]
    assert len({summary.subject for summary in run.summarize("reboot")}) == 2


def test_a_dry_run_changes_no_state() -> None:
    (summary,) = Run(*RESTARTS, scene=Scene().down(2)).summarize(check_mode=True)
    assert summary.state is not None
    assert summary.state.members["etcd2"] == STOPPED


def test_the_summary_has_the_remedies_of_all_errors() -> None:
    run, remedies = Run(), []
    for host in HOSTS:
        refusals = [{"code": "c", "reason": f"{host} {number}", "remedy": f"{host}-{number}."} for number in range(6)]
        run.register("__etcd_observed", {**REFUSED, "refusals": refusals}, host)
        remedies += [refusal["remedy"] for refusal in refusals]
    assert [remedy for remedy in remedies if remedy not in run.text()] == []


def test_the_state_names_a_host_with_an_etcd_under_another_unit() -> None:
    scene = Scene(formed=False).change(2, listeners=(Listener("0.0.0.0", 2379, 8, "etcd", "etcd-vendor.service"),))
    (state,) = (line for line in Run(scene=scene).text().splitlines() if "last state:" in line)
    assert [host for host in HOSTS if host in state] == ["etcd2"]


def test_failures_come_last_and_long_causes_are_cut_to_fit_on_a_screen() -> None:
    long = " ".join(["word"] * 500)
    run = Run(*RESTARTS)
    for host in HOSTS:
        run.register("__etcd_result", {"failed": True, "msg": f"{host} {long} {long}", "turn": 0}, host)
    (failed,), (other,) = run.summarize(), Run().summarize()
    lines = format_summaries([failed, dataclasses.replace(other, subject="cluster other")]).splitlines()
    assert "cluster other" in lines[0]
    assert (len(run.text().splitlines()) <= 21, max(map(len, lines)) <= 120) == (True, True)


@pytest.mark.parametrize(
    ("group", "option"), [("etcd", ""), ("etcd_discovery", " -e etcd_inventory_group=etcd_discovery")]
)
def test_the_next_command_is_for_the_group_of_the_cluster(group: str, option: str) -> None:
    run = Run(*RESTARTS)
    run.groups = {"all": list(HOSTS), group: list(HOSTS)}
    assert run.text().endswith(f"ansible-playbook quorum.etcd.status{option}")


def list_tasks(tasks: t.Iterable[Result]) -> t.Iterator[Result]:
    for task in tasks:
        sections = [task[name] for name in ("block", "rescue", "always") if name in task]
        yield from (inner for section in sections for inner in list_tasks(section)) if sections else [task]


def test_every_task_that_can_fail_registers_its_result() -> None:
    """Otherwise, the summary cannot name the cause. The read-only entry points have no summary."""
    harmless = ("include_tasks", "import_tasks", "include_role", "meta", "show")
    unregistered = [
        task["name"]
        for path in ROLES.glob("*/tasks/**/*.yml")
        if not {"adopt", "history", "status", "usage"} & {path.stem, path.parent.name}
        for task in list_tasks(yaml.safe_load(path.read_text()))
        if "register" not in task and not any(key.rpartition(".")[2] in harmless for key in task)
    ]
    assert unregistered == ["Validate the tags and variables"]


@pytest.mark.parametrize("field", ["work", "earlier"])
def test_a_removed_member_on_an_unreachable_host_is_neither_unknown_nor_a_failure(field: str) -> None:
    run = Run(REMOVAL) if field == "work" else Run(earlier=(REMOVAL,))
    run.register("__etcd_observed", UNREACHABLE, "etcd3")
    assert conclude(run)[2] == [HEALTHY, HEALTHY, REMOVED]
    (summary,) = run.summarize()
    assert (summary.failures, ["etcd3" in text for text in summary.reminders]) == ((), [True])


@pytest.mark.parametrize(("member", "option"), [("third", "-e etcd_remove_members=third."), ("", "quorum.etcd.site.")])
def test_remedy_for_a_dead_member_or_proxy(member: str, option: str) -> None:
    def read_failures(run: Run) -> Result:
        remedies = [remedy for failure in run.summarize()[0].failures for remedy in failure.remedies]
        return {"failed": bool(remedies), "remedy": " ".join(remedies)}

    scene = Scene().relist(3, name=member) if member else Scene().unlist(3)
    dead = Run(scene=scene).register("__etcd_observed", UNREACHABLE, "etcd3")
    dead.inventory = [KnownHost("etcd3", "etcd", "third")]
    replaced = Run(REMOVAL) if member else Run()
    replaced.hosts.remove("etcd3")
    tried(lambda: read_failures(dead), lambda: read_failures(Run()), lambda: read_failures(replaced), mentions=[option])


def test_remedy_for_an_unreachable_discovery_service() -> None:
    def read_failures(group: list[str], *, is_unreachable: bool) -> Result:
        run = Run()
        run.groups["etcd_discovery"] = group
        run.hostvars["registry1"] = {"__etcd_observed": {"unreachable": is_unreachable, "msg": "No route to host"}}
        remedies = [remedy for summary in run.summarize() for each in summary.failures for remedy in each.remedies]
        return {"failed": bool(remedies), "remedy": " ".join(remedies)}

    tried(
        lambda: read_failures(["registry1"], is_unreachable=True),
        lambda: read_failures([], is_unreachable=True),
        lambda: read_failures(["registry1"], is_unreachable=False),
        mentions=["etcd_discovery"],
    )


def summarize_plays(
    run: Run, dns_result: Result, *codes: str, operation: Operation = "converge", needs_cleanup: bool = True
) -> list[str]:
    """Return what the play for the clusters and the cleanup print in a run with the DNS host ns1."""
    changes = [{"code": code, "subject": "", "hosts": ["ns1"], "description": ""} for code in codes]
    variables = {
        "hostvars": {**run.hostvars, "ns1": {"__dnsmasq_result": dns_result}},
        "groups": run.groups,
        "ansible_play_hosts_all": run.hosts,
        "ansible_play_hosts": run.active,
        "ansible_play_batch": run.active,
        "__site_dns": {"dns_hosts": ["ns1"], "changes": changes, "needs_cleanup": needs_cleanup},
    }
    first = summarize_with_dns("before-cleanup", operation, variables, check_mode=False)
    run.register("__etcd_summary", first, *HOSTS).observe(Scene(), "after the changes")
    return [first["msg"], summarize_with_dns("cleanup", operation, variables, check_mode=False)["msg"]]


def test_the_last_play_prints_the_summary_of_a_run_with_dns_hosts() -> None:
    assert summarize_plays(Run(*RESTARTS), {}) == ["", Run(*RESTARTS).text()]


def test_several_changed_records_are_one_action_of_a_dns_host() -> None:
    text = summarize_plays(Run(), {}, "dns-records", "dns-records", "dns-records")[1]
    assert read_lines(text, "DNS done") == ["change the records on ns1"]


def test_the_summary_is_not_held_back_without_anything_to_clean_up() -> None:
    assert summarize_plays(Run(), {}, needs_cleanup=False) == [Run().text(), ""]


def test_the_summary_is_held_back_after_turns_a_recovery_or_a_failure_of_dns() -> None:
    changed = Run(*RESTARTS).register("__etcd_plan", {"length": len(RESTARTS), "round": 0}, *HOSTS)
    assert not summarize_plays(changed, {}, needs_cleanup=False)[0]
    assert not summarize_plays(Run(), {}, needs_cleanup=False, operation="restore")[0]
    assert not summarize_plays(Run(), {"unreachable": True, "msg": "No route."}, needs_cleanup=False)[0]


def test_the_summary_is_not_held_back_if_all_hosts_have_failed() -> None:
    run = Run().register("__etcd_plan", REFUSED, *HOSTS)
    expected = run.text()
    assert summarize_plays(run, {}) == [expected, ""]


@pytest.mark.parametrize("replaces", [True, False])
@pytest.mark.parametrize("is_verified", [True, False])
def test_the_srv_records_wait_for_a_verified_replacement(replaces: bool, is_verified: bool) -> None:
    urls, verify = ("http://etcd1.test:2380",), Work("verify the restored cluster through {}", "etcd1", 3)
    run = Run(verify, scene=Scene().down(1, 2, 3), kind="restore", replaces_cluster=replaces, restored_peer_urls=urls)
    run.register("__etcd_result", {"failed": not is_verified, "msg": "The data differs.", "turn": 3}, "etcd1")
    text = summarize_plays(run, {"deferred": False, "outdated_srv": True}, operation="restore")[1]
    published = list_replacing_peer_urls({"hostvars": run.hostvars, "ansible_play_hosts_all": run.hosts})
    assert published == (urls if replaces and is_verified else ())
    assert ("SRV records on ns1" in text) == is_verified
    assert ("etcd_restore_as=replacement" in text) == (is_verified and not replaces)


@pytest.mark.parametrize("replaces", [True, False])
def test_the_srv_records_follow_a_replacement_that_only_the_snapshot_shows(replaces: bool) -> None:
    urls, verify = ("http://etcd1.test:2380",), Work("verify the restored cluster through {}", "etcd1", 3)
    run = Run(verify, scene=Scene(formed=False), kind="restore", restored_peer_urls=urls)
    for result in ({"replaces_cluster": replaces}, {"changed": True}, {"skipped": True}):
        run.register("__etcd_result", with_earlier_reports(result, run.hostvars["etcd2"]), "etcd2")
    summarize_plays(run, {}, operation="restore")
    published = list_replacing_peer_urls({"hostvars": run.hostvars, "ansible_play_hosts_all": run.hosts})
    assert published == (urls if replaces else ())


def test_a_dns_host_that_fails_after_a_restore_does_not_ask_for_another_restore() -> None:
    text = summarize_plays(Run(*RESTARTS), {"failed": True, "msg": "It broke."}, operation="restore")[1]
    assert ("quorum.etcd.site" in text, "again" in text) == (True, False)


def read_outcome(text: str) -> Result:
    return {"failed": "FAILED" in text, "remedy": " ".join(text.split())}


def test_remedy_for_a_dns_host_that_fails_after_a_restore() -> None:
    broken = {"failed": True, "msg": "It broke."}
    tried(
        lambda: read_outcome(summarize_plays(Run(*RESTARTS), broken, operation="restore")[1]),
        lambda: read_outcome(summarize_plays(Run(), {}, "dns-records")[1]),
        mentions=["quorum.etcd.site"],
    )


def test_remedy_for_a_dns_host_that_fails_before_a_restore() -> None:
    variables = {
        "hostvars": {"ns1": {"__dnsmasq_result": {"failed": True, "msg": "It broke."}}},
        "ansible_play_hosts_all": ["ns1"],
        "ansible_play_hosts": [],
        "__site_dns": {"dns_hosts": ["ns1"]},
    }
    tried(
        lambda: read_outcome(summarize_with_dns("setup", "restore", variables, check_mode=False)["msg"]),
        lambda: read_outcome(Run(*RESTARTS).text("restore")),
        mentions=["-e etcd_dns_group=none"],
    )


def test_a_change_to_dns_counts_as_a_change() -> None:
    text = summarize_plays(Run(), {}, "dns-start")[1]
    assert ("ns1" in text, "nothing" in text) == (True, False)


def test_an_unreachable_dns_host_makes_the_run_incomplete() -> None:
    assert "INCOMPLETE without ns1" in summarize_plays(Run(), {"unreachable": True, "msg": "timed out"})[1]


def test_a_failover_is_complete_without_an_unreachable_dns_host() -> None:
    text = summarize_plays(Run(*RESTARTS), UNREACHABLE, operation="failover")[1]
    assert ("has succeeded" in text, "ns1" in text) == (True, True)


@pytest.mark.parametrize("needs_consent", [False, True])
def test_the_dry_run_of_a_restore_names_the_consent(needs_consent: bool) -> None:
    run = Run(*RESTARTS, scene=Scene().down(1, 2, 3), kind="restore", lacks_consent=needs_consent)
    assert ("etcd_allow_data_loss" in format_summaries(run.summarize("restore", check_mode=True))) is needs_consent


@pytest.mark.parametrize("is_copy", [False, True])
def test_the_applications_need_no_attention_after_a_drill(is_copy: bool) -> None:
    assert ("clients:" in Run(*RESTARTS, kind="restore", restores_copy=is_copy).text("restore")) is not is_copy


@pytest.mark.parametrize(
    ("failed_turns", "is_pending"),
    [((1, 1, 1), True), ((0, 0, 0), False), ((1, None, None), False), ((2, 2, 2), False)],
    ids=["no member has started", "no data is replaced", "a quorum has started", "the verification has failed"],
)
def test_a_failed_restore_says_whether_it_is_pending(failed_turns: tuple[int | None, ...], is_pending: bool) -> None:
    turns = (("prepare {}", ""), ("start {}", HEALTHY), ("verify {}", ""))
    work = [Work(phrase, host, turn, effect) for turn, (phrase, effect) in enumerate(turns) for host in HOSTS]
    run = Run(*work, scene=Scene().down(1, 2, 3), kind="restore")
    for host, turn in zip(HOSTS, failed_turns):
        if turn is not None:
            run.register(TURN_RESULT, {"failed": True, "msg": "It has failed.", "turn": turn}, host)
    assert ("pending:" in run.text("restore")) is is_pending


@pytest.mark.parametrize(
    ("failed_turn", "is_copy", "has_condition"),
    [(0, False, True), (1, False, True), (2, False, False), (1, True, False)],
)
def test_a_failed_restore_does_not_promise_fencing(failed_turn: int, is_copy: bool, has_condition: bool) -> None:
    turns = (("prepare {}", ""), ("start {}", HEALTHY), ("verify {}", ""))
    work = [Work(phrase, host, turn, effect) for turn, (phrase, effect) in enumerate(turns) for host in HOSTS]
    run = Run(*work, scene=Scene().down(1, 2, 3), kind="restore", restores_copy=is_copy)
    run.register(TURN_RESULT, {"failed": True, "msg": "It has failed.", "turn": failed_turn}, *HOSTS)
    (summary,) = run.summarize("restore")
    text = format_summaries([dataclasses.replace(summary, reports=(f"{LEFT_OUT_PREFIX}etcd4.",))])
    assert "etcd4." in text
    assert ("only once the restore has taken effect" in text) is has_condition


@pytest.mark.parametrize(
    ("results", "state", "names_command"),
    [
        ({"__etcd_restarted": {"failed": True, "msg": "no Python"}}, STOPPED, True),
        ({"__etcd_task": UNREACHABLE}, UNKNOWN, True),
        ({"__etcd_restarted": {"failed": True, "log": []}}, NOT_HEALTHY, False),
        ({"__etcd_restarted": {"changed": True}, "__etcd_task": {"failed": True}}, HEALTHY, False),
        ({"__etcd_machine": {"rebooted": True}, "__etcd_back": UNREACHABLE}, UNKNOWN, False),
    ],
)
def test_a_failed_reboot_says_how_to_start_a_member_that_stays_stopped(
    results: dict[str, Result], state: str, names_command: bool
) -> None:
    run = Run().register("__etcd_reboots", {"steps": {"etcd1": {"stays": False}}}, *HOSTS)
    run.hostvars["etcd1"]["__etcd_observed"]["spec"]["service"] = "events"
    for name, result in {"__etcd_left": {"changed": True}, **results}.items():
        run.register(name, result, "etcd1")
    assert conclude(run, "reboot")[2] == [state, HEALTHY, HEALTHY]
    assert ("etcd-away-events --back" in " ".join(run.text("reboot").split())) == names_command


def test_options_for_unreachable_hosts_keep_the_given_names_and_stay_separate() -> None:
    run = Run(scene=Scene(5)).register("__etcd_observed", UNREACHABLE, "etcd2")
    run.register("__etcd_observed", {**UNREACHABLE, "msg": "Timed out"}, "etcd3")
    run.hostvars["etcd1"]["__etcd_observed"]["spec"]["remove"] = ["old"]
    assert re.findall(r"etcd_remove_members=([\w,]+)", run.text()) == ["old,etcd2", "old,etcd3"]
    assert "options:" in run.text()


def test_an_outage_during_a_step_leaves_the_server_in_an_unknown_state() -> None:
    failure = {"failed": True, "msg": f"No leader. {OUTAGE_REMEDY}", "remedy": OUTAGE_REMEDY, "turn": 0}
    (summary,) = Run(*RESTARTS).register(TURN_RESULT, failure, "etcd1").summarize()
    assert summary.failures[0].server == UNKNOWN


@pytest.mark.parametrize(("result", "names_host"), [("__etcd_plan", False), ("__etcd_task", True)])
def test_an_error_while_planning_is_not_blamed_on_a_host(result: str, names_host: bool) -> None:
    text = Run().register(result, {"failed": True, "msg": "/ssl cannot be written."}, "etcd1").text()
    (cause,) = (line for line in text.splitlines() if "/ssl" in line)
    assert ("etcd1" in cause) is names_host
