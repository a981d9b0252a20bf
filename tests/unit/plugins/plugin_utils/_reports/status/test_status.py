# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import Metrics, ObservedPerformance
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Alarm,
    Member,
    ObservedBackup,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    PastChange,
    Status,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.rows import Row
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    MEMBERS,
    OWN,
    RELEASE,
    SYSTEM,
    host,
    status_of,
    stopped,
)

DOWN = "its server is not running"


def headline(status: ClusterStatus) -> str:
    return format_status(status).splitlines()[0]


def test_v2_keys_are_reported_as_not_backed_up() -> None:
    member = host(1)
    assert not status_of({"etcd1": member}).not_backed_up
    status = status_of({"etcd1": dataclasses.replace(member, data=dataclasses.replace(member.data, v2_keys=True))})
    (warning,) = status.not_backed_up
    assert warning in format_status(status)


def test_the_latest_term_decides_who_leads() -> None:
    found = status_of(
        {"etcd1": host(1, leader="3a", term=1), "etcd2": host(2, leader="2a"), "etcd3": host(3, leader="")}
    )
    assert [row.role for row in found.rows] == ["follower", "leader", "follower"]


def test_a_healthy_cluster_has_a_quorum_and_a_row_for_each_member() -> None:
    found = status_of({"etcd1": host(1, index=100), "etcd2": host(2, index=97), "etcd3": host(3, index=101)})
    assert (found.id, found.quorum) == ("c1", True)
    assert [(row.name, row.role, row.lag) for row in found.rows] == [
        ("etcd1", "leader", 0),
        ("etcd2", "follower", 3),
        ("etcd3", "follower", 0),
    ]
    assert all(row.healthy and row.db_size == 20480 and row.since == 1_700_000_000.0 for row in found.rows)


def standing_by(number: int, **changes: t.Any) -> ObservedHost:
    observed = host(number, learner=True, **changes)
    assert observed.process is not None
    return dataclasses.replace(observed, process=dataclasses.replace(observed.process, environment={STANDS_BY: "ams"}))


def silent(number: int) -> ObservedHost:
    """Return a standby member that does not answer, because the link between the data centers is cut."""
    return dataclasses.replace(standing_by(number), local=ObservedEndpoint("u", False, "It did not answer."))


@pytest.mark.parametrize(
    ("learners", "readiness"),
    [
        ((standing_by(3, index=98), standing_by(4, index=95)), "2 of 2 members, 5 entries behind"),
        ((standing_by(3, index=98), silent(4)), "1 of 2 members, 2 entries behind"),
        ((silent(3), silent(4)), "0 of 2 members, cut off"),
    ],
)
def test_members_of_another_data_center_stand_by(learners: tuple[ObservedHost, ...], readiness: str) -> None:
    """They do not count for the health of the cluster."""
    listed = tuple(
        dataclasses.replace(MEMBERS[0], id=f"{number}a", name=f"etcd{number}", is_learner=number > 2)
        for number in (1, 2, 3, 4)
    )
    voters = {f"etcd{number}": host(number, members=listed) for number in (1, 2)}
    found = status_of({**voters, **dict(zip(("etcd3", "etcd4"), learners))})
    assert format_status(found).splitlines()[0] == f"cluster etcd (c1): 2 of 2 healthy; standby ams: {readiness}"
    found = status_of(voters, {"etcd3": "is unreachable", "etcd4": "is unreachable"})
    assert format_status(found).splitlines()[0] == (
        "cluster etcd (c1): 2 of 2 healthy; not observed: etcd3, etcd4, without a vote"
    )


def test_learners_in_clusters_with_users_tell_by_their_metrics() -> None:
    learner = standing_by(3)
    assert learner.local is not None
    learner = dataclasses.replace(learner, local=dataclasses.replace(learner.local, status=None, denied=True))
    metrics = Metrics(0.0, {"etcd_server_proposals_applied_total": 93.0})
    hosts = {"etcd1": host(1, index=100), "etcd3": learner}
    measured = {"etcd3": ObservedPerformance(metrics, metrics)}
    found = cluster_status("etcd", hosts, {}, {name: name for name in hosts}, measured)
    assert "1 of 1 members, 7 entries behind" in format_status(found).splitlines()[0]


def test_the_last_changes_are_listed() -> None:
    """Members that were upgraded one after the other are one change."""
    upgrade, start = "restart (is upgraded from 3.5.35 to 3.6.16)", "start (is down)"
    texts = {
        "etcd1": [(10_000, start), (90_010, upgrade)],
        "etcd2": [(70_000, upgrade), (90_030, upgrade)],
        "etcd3": [(80_000, start), (90_020, upgrade)],
    }
    observed = {}
    for number, (name, changes) in enumerate(texts.items(), start=1):
        past = tuple(PastChange(float(time), text) for time, text in changes)
        observed[name] = dataclasses.replace(host(number), files=ObservedFiles(environment={}, past_changes=past))
    status = status_of(observed)
    assert [(change.time, change.hosts, change.text) for change in status.changes] == [
        (90_030, ("etcd1", "etcd3", "etcd2"), upgrade),
        (80_000, ("etcd3",), start),
        (70_000, ("etcd2",), upgrade),
    ]
    assert format_status(status).splitlines()[-4:-2] == [
        "  LAST CHANGES          HOSTS                WHAT",
        f"  1970-01-02 01:00:30Z  etcd1, etcd3, etcd2  {upgrade}",
    ]
    assert "LAST CHANGES" not in format_status(status_of({"etcd1": host(1)}))


def test_a_member_is_identified_by_its_data() -> None:
    found = cluster_status("etcd", {"web7": host(2)}, {}, {"web7": "anything"})
    assert (found.rows[0].name, found.rows[0].host, found.rows[0].id) == ("etcd2", "web7", "2a")


@pytest.mark.parametrize(
    ("observed", "role", "problem"),
    [
        (stopped(3), "down", DOWN),
        (stopped(9), "unknown", DOWN),
        (host(3, learner=True), "learner", ""),
    ],
)
def test_each_state_of_a_host_has_its_role_and_problem(observed: ObservedHost, role: str, problem: str) -> None:
    row = status_of({"etcd1": host(1), "etcd3": observed}).rows[1]
    assert (row.role, row.problem) == (role, problem)


@pytest.mark.parametrize("kind", ["NOSPACE", "CORRUPT"])
def test_rejected_writes_are_reported_first(kind: str) -> None:
    """Whomever the alarm is raised for, also a member that has left."""
    alarm = Alarm("gone", kind)
    found = status_of({f"etcd{number}": host(number, alarms=(alarm,)) for number in (1, 2, 3)})
    assert found.alarms == (kind,)
    first, remedy = format_status(found).splitlines()[:2]
    assert first == f"cluster etcd (c1): WRITES ARE REJECTED ({kind}): 3 of 3 healthy"
    assert remedy.startswith(f"  {kind}: ")


def test_a_member_that_never_started_has_a_row() -> None:
    waiting = Member("9a", "", ("http://192.0.2.9:2380",))
    found = status_of({"etcd1": host(1, members=(*MEMBERS, waiting))}, {"etcd9": "is unreachable"})
    assert [(row.name, row.role, row.problem) for row in found.rows] == [
        ("etcd1", "leader", ""),
        ("etcd9", "unobserved", "is unreachable"),
        ("etcd2", "unobserved", "on none of the observed hosts"),
        ("etcd3", "unobserved", "on none of the observed hosts"),
        ("9a", "unobserved", "on none of the observed hosts"),
    ]


def test_a_host_that_is_not_a_member_has_no_role() -> None:
    row = status_of({"etcd1": host(1), "new": stopped(0, data="absent")}).rows[1]
    assert (row.role, row.healthy) == ("none", False)
    assert "not a member" in row.problem
    assert "quorum.etcd.site" in row.problem


def test_a_host_with_a_proxy_is_not_counted() -> None:
    proxy = dataclasses.replace(stopped(0, data="absent"), files=ObservedFiles(proxy=True))
    found = status_of({"etcd1": host(1), "new": proxy})
    assert (found.rows[1].role, found.rows[1].problem) == ("proxy", "")
    assert ": 1 of 3 " in format_status(found)


@pytest.mark.parametrize(("data", "is_advised"), [("initialised", True), ("absent", False)])
def test_a_stopped_member_is_to_be_started_if_that_regains_the_quorum(data: str, is_advised: bool) -> None:
    leaderless = Status("3a", "c1", "3.6.18")
    survivor = answering(3, problem=NO_LEADER, versions=VERSIONS, status=leaderless)
    found = status_of({"etcd1": stopped(1, data=data), "etcd3": survivor}, {"etcd2": "is unreachable"})
    assert mentions(format_status(found).splitlines()[1], "etcd1", "quorum.etcd.site") is is_advised


def test_the_start_of_a_minority_is_not_advised() -> None:
    found = status_of({"etcd1": stopped(1)}, dict.fromkeys(("etcd2", "etcd3"), "is unreachable"))
    assert "quorum.etcd.site" not in format_status(found)


@pytest.mark.parametrize(
    ("members_in_wal", "quorum", "title"),
    [((1, 2, 3), False, "0 of 3 healthy, no quorum"), ((), None, "quorum unknown: not all hosts were observed")],
    ids=["the WAL lists the members", "no member list was read"],
)
def test_a_lost_quorum_is_reported_if_the_members_are_known(
    members_in_wal: tuple[int, ...], title: str, *, quorum: bool | None
) -> None:
    urls: dict[str, tuple[str, ...]] = {f"{number}a": (f"http://192.0.2.{number}:2380",) for number in members_in_wal}
    first = dataclasses.replace(stopped(1), data=dataclasses.replace(stopped(1).data, peer_urls=urls))
    found = status_of({"etcd1": first, "etcd2": stopped(2)}, {"etcd3": "is unreachable"})
    assert found.quorum is quorum
    assert [row.role for row in found.rows] == ["down", "down", "unobserved"]
    assert title in format_status(found)


NO_USER = "u rejected the credentials (Maintenance/Status): etcdserver: user name is empty."
NO_CERTIFICATE = "u rejects the client certificate, or requires one: certificate required."
NO_LEADER = "u is not healthy: RAFT NO LEADER."
TIMEOUT = "u did not answer within 1.5 s."
VERSIONS = Versions(RELEASE, "3.6.0")
HIDDEN = "cannot be observed without --become"
PROCFILE = ObservedFiles(unit="etcd: etcd")


def answering(number: int, **local: t.Any) -> ObservedHost:
    """Return a host whose server is running, but whose endpoint reports only the fields in ``local``."""
    found = ObservedEndpoint("u", **{"healthy": False, **local})
    return dataclasses.replace(host(number), local=found)


def hidden(number: int, *, process: ObservedProcess | None = None, **service: t.Any) -> ObservedHost:
    """Return a host as observed by a user other than root, who cannot read the data directory."""
    return ObservedHost(
        nonce="n",
        system=dataclasses.replace(SYSTEM, uid=1000),
        service=ObservedService("etcd", **{"exists": True, "state": "active", "main_pid": number, **service}),
        files=ObservedFiles(environment={}),
        data=ObservedData("/d", "/w", "initialised", problem="/d/member cannot be read: Permission denied."),
        process=process,
    )


def test_the_quorum_is_unknown_without_a_login() -> None:
    denied = {"healthy": True, "problem": NO_USER, "versions": Versions("3.6.16", "3.6.0"), "denied": True}
    found = status_of({**{f"etcd{n}": answering(n, **denied) for n in (1, 2, 3)}, "etcd4": stopped(4)})
    assert found.quorum is None
    assert [(row.role, row.healthy) for row in found.rows] == [("unknown", True)] * 3 + [("down", False)]
    assert mentions(headline(found), "3 of 4 healthy", "quorum unknown", "authentication")


def test_a_status_without_a_list_does_not_mean_lost_quorum() -> None:
    observed = host(1, members=None)
    assert observed.local is not None
    problem = "u denied permission (Cluster/MemberList): permission denied."
    denied = dataclasses.replace(observed.local, problem=problem, denied=True)
    found = status_of({"etcd1": dataclasses.replace(observed, local=denied)})
    assert (found.rows[0].role, found.quorum) == ("leader", None)
    assert mentions(headline(found), "1 of 1 healthy", "quorum unknown", "authentication")


@pytest.mark.parametrize("process", [None, ObservedProcess(7, "", {}, 1.0)])
def test_the_quorum_is_unknown_without_become(process: ObservedProcess | None) -> None:
    found = status_of({f"etcd{n}": hidden(n, process=process) for n in (1, 2)})
    assert found.quorum is None
    assert [(row.role, row.problem) for row in found.rows] == [("unknown", HIDDEN)] * 2
    assert mentions(headline(found), "0 of 2", "quorum unknown", "etcd1, etcd2", "--become")


@pytest.mark.parametrize(
    ("observed", "role"),
    [
        (hidden(1, main_pid=0), "unknown"),  # a container: its processes are only visible to root
        (hidden(1, main_pid=0, state="inactive", exists=False), "unknown"),  # nor does an unreadable Procfile
        (dataclasses.replace(hidden(1, main_pid=0, state="inactive"), files=PROCFILE), "unknown"),
        (dataclasses.replace(host(1), local=None), "unknown"),  # it runs, wherever it may answer
        (answering(1, problem="u cannot be reached: Connection refused."), "unknown"),
        (answering(1, problem=NO_CERTIFICATE, denied=True), "unknown"),
        (hidden(1, main_pid=0, state="inactive"), "down"),  # systemd tells that to everybody
        (dataclasses.replace(hidden(1), system=SYSTEM), "down"),  # root looked, and it is gone
    ],
)  # fmt: skip
def test_only_observed_hosts_can_be_down(observed: ObservedHost, role: str) -> None:
    row = status_of({"etcd1": observed}).rows[0]
    assert (row.role, row.healthy) == (role, False)
    assert (row.problem == DOWN) == (role == "down")


@pytest.mark.parametrize(
    ("observed", "absent", "quorum"),
    [
        ([answering(1, problem=TIMEOUT), answering(2, problem=TIMEOUT), stopped(3)], 0, None),
        ([answering(1, problem=TIMEOUT), stopped(2), stopped(3)], 0, False),
        ([answering(1, problem=TIMEOUT), answering(2, problem=NO_LEADER, versions=VERSIONS), stopped(3)], 0, False),
        ([answering(1, problem=f"{NO_LEADER} {NO_USER}", versions=VERSIONS)], 0, False),
        ([hidden(1), stopped(2), stopped(3)], 0, False),
        ([hidden(1), hidden(2), stopped(3)], 0, None),
        ([answering(1, problem=NO_CERTIFICATE, denied=True)], 0, None),
        ([stopped(1)], 2, None),
        ([host(1, members=None, learner=True), stopped(2), stopped(3)], 0, False),
        ([stopped(0, data="absent"), stopped(1)], 0, False),
        ([], 0, False),
    ],
)
def test_the_quorum_is_judged_without_a_member_list(
    observed: list[ObservedHost], absent: int, quorum: bool | None
) -> None:
    left_out = {f"away{n}": "was excluded from this run" for n in range(absent)}
    found = status_of({f"etcd{n}": one for n, one in enumerate(observed)}, left_out)
    assert found.quorum is quorum
    assert ("quorum unknown: " in format_status(found), ", no quorum" in format_status(found)) == (
        quorum is None,
        quorum is False,
    )


def test_servers_that_time_out_may_have_a_quorum() -> None:
    """On an overloaded machine, a server answers its clients later than the health check waits."""
    status = status_of({f"etcd{n}": answering(n, problem=TIMEOUT) for n in (1, 2, 3)})
    assert status.quorum is None
    assert mentions(headline(status), "0 of 3", "quorum unknown", "etcd1, etcd2, etcd3")


def test_members_without_a_host_count_without_a_quorum_too() -> None:
    """The machines of the others are gone, and the last one only knows the list as it was."""
    status = status_of({"etcd1": answering(1, problem=NO_LEADER, versions=VERSIONS, last_known=MEMBERS)})
    assert status.quorum is None
    assert "0 of 3" in headline(status)
    assert [(row.name, row.role) for row in status.rows[1:]] == [("etcd2", "unobserved"), ("etcd3", "unobserved")]
    assert all("inventory" in row.problem for row in status.rows[1:])


@pytest.mark.parametrize(("held", "problem"), [(False, "removed"), (True, "mount")])
def test_a_server_whose_data_is_missing_is_not_healthy(held: bool, problem: str) -> None:
    """It still answers for a while."""
    running = host(2)
    data = dataclasses.replace(running.data, state="absent", held=held, member_id="")
    status = status_of({"etcd1": host(1), "etcd2": dataclasses.replace(running, data=data), "etcd3": host(3)})
    assert ": 2 of 3 healthy" in format_status(status)
    assert problem in status.rows[1].problem


@pytest.mark.parametrize(
    ("error", "data", "causes"),
    [
        ("", {"state": "empty", "missing_mounts": ("/srv",)}, ["/srv"]),
        ("read-only file system", {}, ["read-only file system"]),
        ("", {"free": 0}, ["/var/lib/etcd", "0 B"]),
    ],
)
def test_a_server_that_keeps_exiting_has_its_causes_named(
    error: str, data: dict[str, t.Any], causes: list[str]
) -> None:
    starting = answering(1, problem="u cannot be reached: Connection refused.")
    service = dataclasses.replace(starting.service, error=error)
    failing = dataclasses.replace(starting, service=service, data=dataclasses.replace(starting.data, **data))
    (row,) = status_of({"etcd1": failing}).rows
    assert mentions(row.problem, "Connection refused", *causes)


@pytest.mark.parametrize(("log", "disk"), [("/var/lib/etcd/member/wal", ""), ("/srv/wal", " or /srv/wal")])
def test_a_full_disk_is_named_where_the_server_is_down(log: str, disk: str) -> None:
    down = stopped(1)
    for free, full in ((2**20, True), (2**40, False)):
        data = dataclasses.replace(down.data, free=free, wal_path=log)
        (row,) = status_of({"etcd1": dataclasses.replace(down, data=data)}).rows
        assert row.problem.endswith(f"the disk of /var/lib/etcd{disk} is full (1.0 MiB free)") == full


def test_an_unmounted_disk_is_named_where_the_server_is_down() -> None:
    down = stopped(1)
    data = dataclasses.replace(down.data, state="empty", member_id="", missing_mounts=("/var/lib/etcd",))
    (row,) = status_of({"etcd1": dataclasses.replace(down, data=data)}).rows
    assert mentions(row.problem, DOWN, "mounted", "/var/lib/etcd")


@pytest.mark.parametrize(("absence", "is_lost"), [("is unreachable", True), ("", True), ("was excluded", False)])
def test_the_survivor_of_a_lost_majority_points_to_the_restore(absence: str, is_lost: bool) -> None:
    survivor = answering(1, problem=NO_LEADER, versions=VERSIONS, last_known=MEMBERS)
    status = status_of({"etcd1": survivor}, dict.fromkeys(["etcd2", "etcd3"] if absence else [], absence))
    assert status.quorum is None
    assert ("no quorum" in headline(status), "etcd_restore=survivors" in format_status(status)) == (is_lost, is_lost)


def test_a_removed_member_is_reported_but_not_counted() -> None:
    returned = dataclasses.replace(host(4), process=None, local=None)
    status = status_of({"etcd1": host(1), "etcd2": host(2), "etcd3": host(3), "etcd4": returned})
    assert [row.is_member for row in status.rows] == [True, True, True, False]
    assert "3 of 3" in headline(status)
    assert mentions(status.rows[3].problem, "removed", "4a")


def test_an_unknown_quorum_has_a_reason() -> None:
    assert mentions(headline(status_of({}, {"etcd1": "is unreachable"})), "quorum unknown", "observed")
    assert mentions(headline(status_of({"etcd1": answering(1, healthy=True)})), "quorum unknown", "member list")


@pytest.mark.parametrize("is_learner", [True, False])
def test_a_member_that_was_added_by_hand_and_never_started_is_explained(is_learner: bool) -> None:
    listed = (*MEMBERS, Member("4a", "", ("http://192.0.2.4:2380",), (), is_learner=is_learner))
    row = status_of({"etcd1": host(1, members=listed)}).rows[-1]
    assert mentions(row.problem, "http://192.0.2.4:2380", "etcd_remove_members=4a")


def test_a_member_that_never_started_may_belong_to_a_blank_host() -> None:
    listed = (*MEMBERS, Member("4a", "", ("https://etcd4.example.com:2380",), (), is_learner=True))
    status = status_of({"etcd1": host(1, members=listed), "new": stopped(0, data="absent")})
    problems = {row.name: row.problem for row in status.rows}
    assert mentions(problems["4a"], "belongs to new", "starts the member", "etcd_remove_members=4a")
    assert "not in the inventory" not in problems["4a"]
    assert "not a member" not in problems["new"]


def test_learners_that_only_the_member_list_shows_have_rows() -> None:
    listed = (*MEMBERS, *(Member(f"{n}a", f"etcd{n}", (), ("u",), is_learner=True) for n in (4, 5, 6)))
    observed = {"etcd1": host(1, members=listed), "etcd6": hidden(6)}
    found = status_of(observed, {"etcd4": "is unreachable"})
    roles = {row.name: (row.role, row.problem) for row in found.rows}
    assert roles["etcd4"] == ("learner (unobserved)", "is unreachable")
    assert roles["etcd5"] == ("learner (unobserved)", "not in the inventory")
    assert roles["etcd6"] == ("learner", HIDDEN)
    assert found.quorum


def test_a_member_with_unreadable_data_is_identified_by_its_status() -> None:
    observed = host(2)
    unread = dataclasses.replace(
        observed, data=dataclasses.replace(observed.data, member_id="", problem="cannot be read")
    )
    found = cluster_status("etcd", {"web7": unread}, {}, {"web7": "anything"})
    assert [row.name for row in found.rows] == ["etcd2", "etcd1", "etcd3"]


def test_alarms_are_listed_with_their_member() -> None:
    alarms = (Alarm("2a", "NOSPACE"), Alarm("2a", "CORRUPT"))
    found = status_of({"etcd1": host(1, alarms=alarms), "etcd2": host(2, alarms=alarms)})
    assert [row.alarms for row in found.rows[:2]] == [(), ("CORRUPT", "NOSPACE")]


def test_the_table_is_aligned_and_lists_problems() -> None:
    rows = (
        Row("a", "a", "leader", True, "1a", "3.6.16", 3 * 1024**3, 1536, 12, 0, (), 0.0),
        Row("long-name", "b", "down", False, "2a", problem="its server is not running"),
    )
    lines = format_status(ClusterStatus("etcd", "c1", True, rows)).splitlines()
    assert lines[0] == "cluster etcd (c1): 1 of 2 healthy"
    assert [line.index(word) for line, word in ((lines[1], "ROLE"), (lines[2], "leader"), (lines[3], "down"))] == [
        17
    ] * 3
    assert "3.0 GiB" in lines[2]
    assert "1.5 KiB" in lines[2]
    assert "1970-01-01 00:00:00Z" in lines[2]
    assert lines[4] == "  long-name: its server is not running"


def test_a_failed_backup_names_the_unit_that_has_the_reason() -> None:
    failed = dataclasses.replace(
        host(2), backup=ObservedBackup(scheduled=True, failed=True), service=ObservedService("events", True)
    )
    text = format_status(status_of({"etcd1": host(1), "etcd2": failed}), 0)
    assert mentions(text, "etcd2", "journalctl --unit=events-backup", "[backup-failed]")


def test_moments_are_those_that_any_host_can_restore() -> None:
    spans = {1: ((1000.0, 2000.0), (3000.0, 4000.0)), 2: ((1500.0, 2500.0),)}
    observed = {
        f"etcd{number}": dataclasses.replace(
            host(number), backup=ObservedBackup("/b/1.db", time=900.0, moments=moments, identity=OWN)
        )
        for number, moments in spans.items()
    }
    spans_shown = re.findall(r"point-in-time .* (\S+) UTC \D*(\d+ \w+)", format_status(status_of(observed), 4030.0))
    assert spans_shown == [("00:50:00", "30 s"), ("00:16:40", "26 min")]


def test_empty_machines_are_not_reported_as_a_lost_quorum() -> None:
    empty = {f"etcd{number}": stopped(number, data="absent") for number in (1, 2)}
    status = status_of(empty)
    assert status.has_no_data
    assert "quorum" not in headline(status)
    assert "quorum.etcd.restore" in format_status(status)
    assert all("no data" in row.problem and "quorum.etcd.site" not in row.problem for row in status.rows)


def test_data_may_exist_on_an_absent_host_or_an_unmounted_disk() -> None:
    empty = stopped(1, data="absent")
    unmounted = dataclasses.replace(empty, data=dataclasses.replace(empty.data, missing_mounts=("/var/lib",)))
    assert not status_of({"etcd1": empty}, {"etcd2": "is unreachable"}).has_no_data
    assert not status_of({"etcd1": empty, "etcd2": unmounted}).has_no_data


def test_backups_of_hosts_that_were_not_observed_are_not_known() -> None:
    """Members take turns, so the newest snapshot may be on any of them."""
    seen = {"etcd1": host(1), "etcd2": host(2)}
    assert re.search("backup: none; .*etcd3", format_status(status_of(seen, {"etcd3": "is unreachable"})))
    seen["etcd2"] = dataclasses.replace(host(2), backup=ObservedBackup("/b/1.db", time=900.0, count=1, identity=OWN))
    text = format_status(status_of(seen, {"etcd3": "is unreachable"}))
    assert re.search("1 kept; .*etcd3", text)
    assert re.search("repository.*: not checked", text)


def test_a_recreated_cluster_does_not_show_its_predecessors_backups() -> None:
    """Nor those of a second server on the host."""
    former = ObservedBackup("/b/1.db", time=900.0, count=3, identity=Identity(("f1",), (), ("etcd1",)))
    own = dataclasses.replace(former, time=800.0, count=2, identity=OWN)
    found = status_of({"etcd1": dataclasses.replace(host(1), backup=former)})
    assert found.backup is None
    assert re.search("backup: none .*etcd_backup_every.*; 3 ", format_status(found))
    found = status_of({"etcd1": dataclasses.replace(host(1), backup=own, other_backups=(former,))})
    assert found.backup is not None
    assert found.backup.time == 800.0
    assert re.search("; 2 kept; 3 ", format_status(found))


def test_machines_that_need_a_reboot_are_listed() -> None:
    updated = dataclasses.replace(SYSTEM, reboot=("a newer kernel is installed", "updates need it: libc6"))
    observed = {"etcd1": host(1), "etcd2": dataclasses.replace(host(2), system=updated), "etcd3": stopped(3)}
    observed["etcd3"] = dataclasses.replace(observed["etcd3"], service=ObservedService("etcd", True, away=1.0))
    shown = format_status(status_of(observed))
    assert re.search("\n  etcd3: .*quorum.etcd.reboot.*etcd-away --back", shown)
    assert mentions(shown, "quorum.etcd.reboot: etcd2", *updated.reboot)
    assert "reboot" not in format_status(status_of({"etcd1": host(1)}))


def text_with(third: ObservedHost) -> str:
    """Return the table of a cluster with two healthy members and this third host."""
    observed = {"h1": host(1), "h2": host(2), "h3": third}
    return format_status(cluster_status("etcd", observed, {}, {name: f"etcd{name[1]}" for name in observed}))


@pytest.mark.parametrize(
    ("service", "data", "reason"),
    [
        ({"queued": True, "queued_behind": ("time-sync.target",)}, {}, "time-sync.target"),
        ({"error": "open peer.key: denied"}, {}, "open peer.key: denied"),
        ({}, {"damage": "wal: crc mismatch"}, "wal: crc mismatch"),
        ({}, {"stuck_term": 2}, "only copy"),
        ({}, {"stuck_term": 1}, f"etcd3: {DOWN}\n"),
    ],
)
def test_a_member_that_is_down_has_a_reason(service: dict[str, t.Any], data: dict[str, t.Any], reason: str) -> None:
    down = stopped(3)
    down = dataclasses.replace(
        down, service=dataclasses.replace(down.service, **service), data=dataclasses.replace(down.data, **data)
    )
    assert reason in text_with(down)


def test_backups_on_a_share_that_does_not_answer_are_unknown() -> None:
    text = text_with(dataclasses.replace(host(3), backup=ObservedBackup(problem="/mnt/nas did not answer.")))
    assert "BACKUPS UNKNOWN on h3: /mnt/nas did not answer." in text
    assert "backup: not known" in text


def test_the_newest_backup_is_not_that_of_a_clock_that_was_ahead() -> None:
    ahead = ObservedBackup("/b/ahead.db", time=9000.0, revision=2, count=1, identity=OWN)
    newest = dataclasses.replace(ahead, path="/b/newest.db", time=900.0, revision=7)
    backups = {1: ahead, 2: newest}
    found = status_of(
        {f"etcd{number}": dataclasses.replace(host(number), backup=backups[number]) for number in backups}
    )
    assert found.backup is not None
    assert found.backup.path == newest.path
