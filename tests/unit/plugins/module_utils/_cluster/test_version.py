# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.health import cluster_version
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.version import VersionChange
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    Refused,
    Rejected,
    Unauthenticated,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint, Status, Versions
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import printed_by, tried

LIMIT = 30.0


class Etcd(FakeClock):
    """A cluster whose version follows its servers after some seconds, as etcd's version monitor does.

    ``on`` maps times to events.
    """

    def __init__(self, *servers: str, cluster: str = "") -> None:
        super().__init__()
        self.servers = dict(zip("abc", servers))
        self.cluster = cluster or min(servers)[:4] + "0"
        self.storage = dict.fromkeys(self.servers, self.cluster)
        self.target = ""
        self.down: set[str] = set()
        self.calls: list[str] = []
        self.on: dict[float, t.Callable[[], None]] = {}
        self.refusal: Exception | None = None

    def sleep(self, seconds: float) -> None:
        before = self.now
        super().sleep(seconds)
        for moment in [moment for moment in self.on if before < moment <= self.now]:
            self.on.pop(moment)()
        if int(before // 4) != int(self.now // 4):
            self.monitor()

    def monitor(self) -> None:
        for name in self.servers:
            if name not in self.down and self.servers[name] >= "3.6":
                self.storage[name] = self.cluster
        lines = {server[:4] + "0" for server in self.servers.values()}
        if self.down:
            return
        if lines == {self.target}:
            self.target = ""
        self.cluster = self.target or max(self.cluster, min(lines))

    def version_change(self) -> VersionChange:
        clients = [t.cast("t.Any", Server(self, name)) for name in self.servers]
        return VersionChange(
            clients, lambda asked, _timeout: tuple(t.cast("Server", one).observe() for one in asked), self, LIMIT
        )


class Server:
    def __init__(self, etcd: Etcd, name: str) -> None:
        self.etcd = etcd
        self.name = self.endpoint = name

    def observe(self) -> ObservedEndpoint:
        etcd, name = self.etcd, self.name
        if name in etcd.down:
            return ObservedEndpoint(name, False, "is down")
        version = etcd.servers[name]
        new = version >= "3.6"
        status = Status(
            name, "cc", version, storage_version=etcd.storage[name] if new else "", downgrade=etcd.target if new else ""
        )
        return ObservedEndpoint(name, True, versions=Versions(version, etcd.cluster), status=status)

    def downgrade(self, action: str, target: str = "", *, timeout: float = 0.0) -> None:
        etcd = self.etcd
        if self.name in etcd.down:
            raise Unreachable(f"{self.name} is down.")
        if etcd.refusal is not None:
            raise etcd.refusal
        etcd.calls.append(f"{action} {target}".strip())
        if action == "CANCEL":
            etcd.target = ""
        elif etcd.target:
            raise Rejected("etcdserver: cluster has a downgrade job in progress")
        elif action == "ENABLE":
            etcd.target = f"{target}.0"


# --- upgrade ---


@pytest.mark.parametrize(
    ("cluster", "desired", "waits"),
    [("3.6.0", "3.7.3", False), ("3.7.0", "3.7.3", False), ("3.5.0", "3.7.3", True), ("3.5.0", "3.6.16", False)],
)
def test_upgrade_waits_for_the_cluster_version(cluster: str, desired: str, *, waits: bool) -> None:
    etcd = Etcd("3.6.16", "3.6.16", "3.6.16", cluster=cluster)
    etcd.version_change().wait_for_upgrade(Version.parse(desired))
    assert (etcd.now > 0) is waits
    assert etcd.cluster >= "3.6.0" or not waits


def test_upgrade_times_out_while_a_member_is_down() -> None:
    etcd = Etcd("3.6.16", "3.6.16", "3.6.16", cluster="3.5.0")
    etcd.down = {"c"}
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6.*3\.5.*30 s"):
        etcd.version_change().wait_for_upgrade(Version.parse("3.7.3"))

    def upgraded() -> None:
        etcd.down = set()
        etcd.version_change().wait_for_upgrade(Version.parse("3.7.3"))

    tried(
        lambda: etcd.version_change().wait_for_upgrade(Version.parse("3.7.3")),
        upgraded,
        mentions=["3.6"],
    )


def test_upgrade_does_not_wait_if_no_member_is_healthy() -> None:
    etcd = Etcd("3.6.16", "3.6.16", cluster="3.5.0")
    etcd.down = {"a", "b"}
    etcd.version_change().wait_for_upgrade(Version.parse("3.7.3"))
    assert etcd.now == 0


# --- downgrade ---


def test_downgrade_is_enabled_once() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3")
    assert etcd.version_change().prepare_downgrade("3.6")
    assert etcd.calls == ["VALIDATE 3.6", "ENABLE 3.6"]
    assert (etcd.cluster, etcd.target, set(etcd.storage.values())) == ("3.6.0", "3.6.0", {"3.6.0"})
    # the next member
    now = etcd.now
    etcd.servers["a"] = "3.6.16"
    assert etcd.version_change().prepare_downgrade("3.6") == []
    assert (etcd.now, len(etcd.calls)) == (now, 2)


@pytest.mark.parametrize("method", [VersionChange.prepare_downgrade, VersionChange.validate])
def test_downgrade_is_refused_during_an_unfinished_upgrade(method: t.Callable[[VersionChange, str], object]) -> None:
    etcd = Etcd("3.6.16", "3.6.16", "3.7.3")

    def downgrade() -> None:
        method(etcd.version_change(), "3.5")

    def revert_and_downgrade() -> None:
        assert not etcd.calls
        etcd.servers["c"] = "3.6.16"
        downgrade()

    tried(downgrade, revert_and_downgrade, mentions=["etcd_version", "3.6"])
    assert "VALIDATE 3.5" in etcd.calls


def test_downgrade_waits_until_every_member_has_converted_its_data() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3", cluster="3.6.0")
    etcd.target, etcd.storage["b"] = "3.6.0", "3.7.0"
    assert etcd.version_change().prepare_downgrade("3.6") == []
    assert etcd.now > 0
    assert etcd.storage["b"] == "3.6.0"


def test_downgrade_after_a_downgrade() -> None:
    """etcd ends the previous one some seconds after its last member has changed."""
    etcd = Etcd("3.6.16", "3.6.16", "3.6.16")
    etcd.target = "3.6.0"
    assert etcd.version_change().prepare_downgrade("3.5")
    assert (etcd.cluster, etcd.target) == ("3.5.0", "3.5.0")


def test_downgrade_enabled_by_another_run_at_the_same_time() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3")
    enable = Server.downgrade

    def overtaken(self: Server, action: str, target: str = "", *, timeout: float = 0.0) -> None:
        if action == "ENABLE":
            etcd.target = "3.6.0"
        enable(self, action, target, timeout=timeout)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Server, "downgrade", overtaken)
        assert etcd.version_change().prepare_downgrade("3.6") == []
    assert etcd.cluster == "3.6.0"


def test_a_downgrade_that_could_not_be_cancelled_is_not_reported_as_cancelled() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3")
    etcd.down = {"b"}
    etcd.on[5.0] = lambda: etcd.down.update("abc")
    with pytest.raises(Refused, match="enabled"):
        etcd.version_change().prepare_downgrade("3.6")
    assert etcd.target == "3.6.0"


def test_downgrade_is_cancelled_if_a_member_is_down() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3")
    etcd.down = {"b"}
    with pytest.raises(Refused, match=r"3\.7\.0.*cancelled") as caught:
        etcd.version_change().prepare_downgrade("3.6")
    assert "enabled" not in caught.value.message
    assert etcd.calls[-1] == "CANCEL"
    assert etcd.target == ""

    def back() -> None:
        etcd.down = set()
        etcd.version_change().prepare_downgrade("3.6")

    tried(lambda: etcd.version_change().prepare_downgrade("3.6"), back)


def test_downgrade_enabled_by_another_run_is_not_cancelled() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3")
    etcd.target, etcd.down = "3.6.0", {"b"}
    with pytest.raises(Refused) as caught:
        etcd.version_change().prepare_downgrade("3.6")
    assert "cancelled" not in str(caught.value)
    assert (etcd.calls, etcd.target) == ([], "3.6.0")


def test_downgrade_continues_when_a_member_returns() -> None:
    etcd = Etcd("3.7.3", "3.7.3", "3.7.3")
    etcd.down = {"b"}
    etcd.on[20.0] = etcd.down.clear
    assert etcd.version_change().prepare_downgrade("3.6")
    assert etcd.cluster == "3.6.0"


def test_downgrade_without_a_healthy_member() -> None:
    etcd = Etcd("3.7.3")
    etcd.down = {"a"}
    with pytest.raises(Refused, match="healthy"):
        etcd.version_change().prepare_downgrade("3.6")


def test_rejected_downgrade_fails_at_once() -> None:
    etcd = Etcd("3.7.3")
    etcd.refusal = Rejected("etcdserver: invalid downgrade target version")
    for ask in (etcd.version_change().prepare_downgrade, etcd.version_change().validate):
        with pytest.raises(Refused, match=rf"3\.6.*{etcd.refusal}"):
            ask("3.6")
    assert etcd.now == 0

    def upgraded() -> None:
        """Repeat the validation after upgrading the member that kept the cluster version low."""
        etcd.refusal = None
        etcd.version_change().validate("3.6")

    tried(
        lambda: etcd.version_change().validate("3.6"),
        upgraded,
        mentions=["quorum.etcd.cluster_info"],
    )
    etcd.refusal = Unauthenticated("user name is empty", remedy="Log in.")
    for ask in (etcd.version_change().prepare_downgrade, etcd.version_change().validate):
        assert printed_by(lambda ask=ask: ask("3.6")) == "Log in."  # type: ignore[misc]


def test_validate_changes_nothing() -> None:
    etcd = Etcd("3.7.3", "3.7.3")
    etcd.version_change().validate("3.6")
    assert (etcd.calls, etcd.target) == (["VALIDATE 3.6"], "")
    etcd.target = "3.6.0"
    etcd.version_change().validate("3.6")
    assert etcd.calls == ["VALIDATE 3.6"]


# --- cancel -----------------------------------------------------------------------------------------------------


def test_cancel_downgrade_once() -> None:
    etcd = Etcd("3.7.3", "3.6.16", cluster="3.6.0")
    etcd.target, etcd.down = "3.6.0", {"b"}
    assert etcd.version_change().cancel_downgrade() == ["cancel the downgrade"]
    assert etcd.version_change().cancel_downgrade() == []
    assert (etcd.calls, etcd.target) == (["CANCEL"], "")


def test_cancel_downgrade_without_permission() -> None:
    etcd = Etcd("3.7.3")
    etcd.target, etcd.refusal = "3.6.0", Unauthenticated("user name is empty")
    with pytest.raises(Unauthenticated):
        etcd.version_change().cancel_downgrade()


# --- cluster version ---


def test_cluster_version_ignores_members_that_lag() -> None:
    observed = [
        ObservedEndpoint(name, True, versions=Versions("3.6.16", version))
        for name, version in zip("ab", ("3.6.0", "3.5.0"))
    ]
    assert cluster_version(observed) == Version(3, 6, 0)


def test_downgrade_is_retried_after_a_request_without_a_response() -> None:
    etcd = Etcd("3.7.3")
    etcd.refusal = Unreachable("timed out.")
    etcd.on[1.0] = lambda: setattr(etcd, "refusal", None)
    assert len(etcd.version_change().prepare_downgrade("3.6")) == 1


def test_downgrade_that_is_enabled_again_is_reported_once() -> None:
    etcd = Etcd("3.7.3")
    etcd.on[1.0] = lambda: setattr(etcd, "target", "")
    assert len(etcd.version_change().prepare_downgrade("3.6")) == 1
    assert etcd.calls.count("ENABLE 3.6") == 2


def test_failed_cancellation_is_reported() -> None:
    etcd = Etcd("3.7.3", "3.7.3")
    etcd.down = {"b"}
    etcd.on[1.0] = lambda: setattr(etcd, "refusal", Unreachable("timed out."))
    with pytest.raises(Refused, match="enabled"):
        etcd.version_change().prepare_downgrade("3.6")


@pytest.mark.parametrize(
    ("cluster", "target", "named"),
    [("3.6.0", "", r" a, b "), ("3.6.0", "3.6.0", r" a, b "), ("3.7.0", "3.5.0", r"3\.5\.0")],
    ids=["old data", "old data during the downgrade", "another downgrade"],
)
def test_timeout_names_what_the_downgrade_waits_for(cluster: str, target: str, named: str) -> None:
    etcd = Etcd("3.7.3", "3.7.3")
    etcd.cluster, etcd.target = cluster, target
    etcd.monitor = lambda: None  # type: ignore[method-assign]
    with pytest.raises(Refused, match=named):
        etcd.version_change().prepare_downgrade("3.6")
    assert etcd.calls == []


def test_cancellation_skips_unhealthy_members_unless_no_member_is_healthy() -> None:
    downgrading = Status("a", "cc", "3.7.3", downgrade="3.6.0")

    def asked(*health: bool) -> list[bool]:
        clients = [mock.Mock() for _healthy in health]
        observed = tuple(ObservedEndpoint("url", healthy, status=downgrading) for healthy in health)
        VersionChange(clients, lambda _clients, _timeout: observed, Etcd("3.7.3"), LIMIT).cancel_downgrade()
        return [client.downgrade.called for client in clients]

    assert asked(False, True) == [False, True]
    assert asked(False, False) == [True, False]
