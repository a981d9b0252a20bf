# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import DnsProblem
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolv_conf import NoResolution, ResolvConf
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolv_conf_text import (
    MARK,
    Content,
    parse,
    render,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolv_conf_host import (
    FORMER,
    GENERATED,
    MEASURE,
    PREVIOUS,
    STUB,
    FakeResolver,
    Host,
    Killed,
    break_call,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

OURS = f"{MARK}\nsearch lan\nnameserver 127.0.0.1\nnameserver 192.0.2.53\noptions edns0\n"
PENDING = "/etc/resolv.conf.pending"


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


@pytest.mark.parametrize(
    ("text", "content"),
    [
        ("", Content()),
        (PREVIOUS, Content(("192.0.2.53",), ("lan",), ("edns0",))),
        ("domain a\nsearch b c # x\n; search d\noptions x\noptions y x\n", Content((), ("b", "c"), ("x", "y"))),
        ("nameserver\nnameserver 1::1 ; z\nnameserver 1::1\n", Content(("1::1",))),
    ],
)
def test_parse_and_render_are_inverse(text: str, content: Content) -> None:
    assert parse(text) == content
    assert parse(render(content)) == content


def test_the_file_is_replaced_only_once(host: Host) -> None:
    outcome = host.resolv_conf().manage(["127.0.0.1"], verify_names=["etcd1.example.com"])
    assert (outcome.changed, outcome.before, outcome.after, outcome.warnings) == (True, PREVIOUS, OURS, ())
    assert host.text == OURS
    assert host.previous.read_text() == PREVIOUS
    assert os.stat(host.path("/etc/resolv.conf")).st_mode & 0o777 == 0o644
    assert host.files == ["resolv.conf", "resolv.conf.previous"]
    host.down = {"127.0.0.1": DnsProblem("not asked again", answered=False)}
    assert not host.resolv_conf().manage(["127.0.0.1"], verify_names=["etcd1.example.com"]).changed


def test_check_mode_touches_and_asks_nothing(host: Host) -> None:
    host.down = {"127.0.0.1": DnsProblem("nothing runs yet", answered=False)}
    outcome = host.resolv_conf().manage(["127.0.0.1"], check_mode=True)
    assert (outcome.changed, outcome.after) == (True, OURS)
    assert host.text == PREVIOUS
    assert host.files == ["resolv.conf"]


@pytest.mark.parametrize(
    ("nameservers", "previous", "expected"),
    [
        (["192.0.2.1", "192.0.2.2"], "edns0", "edns0 timeout:1 attempts:5"),
        (["192.0.2.1", "192.0.2.2"], "attempts:3", "attempts:3 timeout:1"),
        (["192.0.2.1", "192.0.2.2"], "timeout:3 attempts:1", "timeout:1 attempts:5"),
        (["192.0.2.1", "192.0.2.2"], "timeout:1 single-request single-request-reopen", "timeout:1"),
        (["127.0.0.1", "192.0.2.2"], "timeout:3 single-request", "timeout:3 single-request"),
        (["127.0.0.1"], "rotate no-reload trust-ad ndots:2 use-vc inet6", "ndots:2 use-vc inet6"),
        (["192.0.2.1"], "edns0", "edns0"),
        (["127.0.0.1", "192.0.2.2"], "edns0", "edns0"),
    ],
)
def test_previous_options_are_kept_unless_they_break_the_lookups_of_etcd(
    host: Host, nameservers: list[str], previous: str, expected: str
) -> None:
    host.write("/etc/resolv.conf", f"nameserver 192.0.2.53\noptions {previous}\n")
    outcome = host.resolv_conf().manage(nameservers, check_mode=True)
    assert parse(outcome.after).options == tuple(expected.split())


def test_dropped_options_return_with_the_previous_file(host: Host) -> None:
    previous = "nameserver 192.0.2.53\noptions rotate\n"
    host.write("/etc/resolv.conf", previous)
    host.resolv_conf().manage(["127.0.0.1"])
    assert parse(host.text).options == ()
    assert not host.resolv_conf().manage(["127.0.0.1"]).changed
    host.resolv_conf().restore()
    assert host.text == previous


def test_given_options_replace_those_of_the_previous_file(host: Host) -> None:
    outcome = host.resolv_conf().manage(["127.0.0.1", "192.0.2.53"], search=[], options=["rotate"], fallback=False)
    assert parse(outcome.after) == Content(("127.0.0.1", "192.0.2.53"), (), ("rotate",))


@pytest.mark.parametrize(
    ("change", "reported"),
    [
        (lambda host: host.names.clear(), "etcd1.example.com"),
        (lambda host: host.world.discard("127.0.0.1"), "public"),
        (
            lambda host: host.down.update({"127.0.0.1": DnsProblem("no answer within 3 s", answered=False)}),
            "3 s",
        ),
        (
            lambda host: host.down.update({"127.0.0.1": DnsProblem("Connection refused", answered=False)}),
            "Connection refused",
        ),
    ],
)
def test_a_bad_nameserver_changes_nothing(
    host: Host, tmp_path: Path, change: t.Callable[[Host], object], reported: str
) -> None:
    change(host)
    tried(
        lambda: manage(host.resolv_conf()),
        lambda: manage(Host(tmp_path / "mended").resolv_conf()),
    )
    with pytest.raises(Refused) as caught:
        host.resolv_conf().manage(["127.0.0.1"], verify_names=["etcd1.example.com"])
    assert mentions(caught.value.message, "127.0.0.1", reported)
    assert host.text == PREVIOUS
    assert host.files == ["resolv.conf"]


def test_a_silent_nameserver_is_refused_without_names_to_prove(host: Host) -> None:
    host.world.clear()
    host.down = {"127.0.0.1": DnsProblem("Connection refused", answered=False)}
    with pytest.raises(Refused):
        host.resolv_conf().manage(["127.0.0.1"])


def test_public_names_are_not_required_if_they_did_not_resolve_before(host: Host) -> None:
    host.world.clear()
    assert host.resolv_conf().manage(["127.0.0.1"], verify_names=["etcd1.example.com"]).changed


def test_invalid_options_are_refused(host: Host) -> None:
    resolv_conf = host.resolv_conf()
    tried(
        lambda: resolv_conf.manage([]),
        lambda: resolv_conf.manage(["127.0.0.1"]),
        resolv_conf.restore,
    )
    tried(
        lambda: resolv_conf.manage(["localhost"]),
        lambda: resolv_conf.manage(["127.0.0.1"]),
    )
    tried(
        lambda: resolv_conf.manage(["127.0.0.1"], search=["lan example.com"]),
        lambda: resolv_conf.manage(["127.0.0.1"], search=["lan", "example.com"]),
    )


def test_one_good_nameserver_is_enough(host: Host) -> None:
    host.down = {"192.0.2.9": DnsProblem("Connection refused", answered=False)}
    outcome = host.resolv_conf().manage(["192.0.2.9", "127.0.0.1"])
    assert outcome.changed
    assert [mentions(warning, "192.0.2.9", "Connection refused") for warning in outcome.warnings] == [True]


@pytest.mark.parametrize("linked", [False, True])
def test_the_previous_file_is_restored_if_the_host_cannot_resolve(host: Host, linked: bool) -> None:
    if linked:
        host.link(STUB, "nameserver 127.0.0.53\n")
    before = host.text
    host.resolves = False
    with pytest.raises(NoResolution, match=r"cannot resolve etcd1\.example\.com"):
        host.resolv_conf().manage(["127.0.0.1"], verify_names=["etcd1.example.com"])
    assert host.text == before
    assert host.path("/etc/resolv.conf").is_symlink() == linked
    assert not os.path.lexists(host.previous)

    def correct() -> None:
        host.resolves = True
        manage(host.resolv_conf())

    tried(
        lambda: manage(host.resolv_conf()),
        correct,
        mentions=["/etc/nsswitch.conf"],
    )


def test_a_managed_file_is_rolled_back_too(host: Host) -> None:
    host.resolv_conf().manage(["127.0.0.1"])
    host.resolves = False
    with pytest.raises(NoResolution):
        host.resolv_conf().manage(["192.0.2.54"], verify_names=["etcd1.example.com"])
    assert host.text == OURS
    assert host.previous.read_text() == PREVIOUS


def test_a_missing_file_is_missing_again(host: Host) -> None:
    host.path("/etc/resolv.conf").unlink()
    assert host.resolv_conf().observe().kind == "missing"
    host.resolves = False
    with pytest.raises(NoResolution):
        host.resolv_conf().manage(["127.0.0.1"], verify_names=["etcd1.example.com"])
    assert host.files == []


def test_a_link_of_resolved_becomes_a_file_and_a_link_again(host: Host) -> None:
    host.link(STUB, "nameserver 127.0.0.53\nsearch lan\noptions edns0 trust-ad\n")
    host.write("/run/systemd/resolve/resolv.conf", "nameserver 192.0.2.53\nnameserver 192.0.2.54\n")
    observed = host.resolv_conf().observe()
    assert (observed.kind, observed.owner, observed.target) == ("link", "systemd-resolved", STUB)
    assert observed.upstream == ("192.0.2.53", "192.0.2.54")
    outcome = host.resolv_conf().manage(["127.0.0.1"])
    assert parse(outcome.after) == Content(("127.0.0.1", "192.0.2.53", "192.0.2.54"), ("lan",), ("edns0",))
    assert outcome.warnings == ()
    assert not host.path("/etc/resolv.conf").is_symlink()
    assert host.path("/run/systemd/resolve/stub-resolv.conf").read_text().startswith("nameserver 127.0.0.53\n")
    # systemd-resolved reads the managed file, too
    host.write(
        "/run/systemd/resolve/resolv.conf", "nameserver 192.0.2.9\nnameserver 192.0.2.53\nnameserver 192.0.2.54\n"
    )
    managed = host.resolv_conf().observe()
    assert (managed.managed, managed.owner, managed.upstream) == (True, "systemd-resolved", observed.upstream)
    assert host.resolv_conf().restore().changed
    assert os.readlink(host.path("/etc/resolv.conf")) == STUB
    assert not os.path.lexists(host.previous)
    assert not host.resolv_conf().restore().changed


def test_network_manager_does_not_write_instead_of_resolved(host: Host) -> None:
    """It leaves the file alone only while that is a link of systemd-resolved."""
    host.link(STUB, "nameserver 127.0.0.53\n")
    host.path(MEASURE).parent.mkdir(parents=True)
    assert host.resolv_conf().manage(["127.0.0.1"]).warnings == ()
    assert host.held
    assert not host.resolv_conf().manage(["127.0.0.1"]).changed
    assert host.resolv_conf().restore().changed
    assert not host.held


def test_a_mounted_file_is_written_over(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.mount(monkeypatch)
    place = str(host.path("/etc/resolv.conf"))
    number = os.stat(place).st_ino
    assert host.resolv_conf().observe().kind == "mount"
    host.resolv_conf().manage(["127.0.0.1"])
    assert (host.text, os.stat(place).st_ino) == (OURS, number)
    host.resolv_conf().restore()
    assert (host.text, os.stat(place).st_ino) == (PREVIOUS, number)
    assert host.files == ["resolv.conf"]


@pytest.mark.parametrize(
    ("call", "path", "number", "reported"),
    [
        ("replace", "", errno.EROFS, PENDING),
        ("replace", PENDING, errno.EACCES, PENDING),
        ("replace", MEASURE, errno.ENOSPC, MEASURE),
        ("replace", "/etc/resolv.conf", errno.EPERM, "/etc/resolv.conf"),
        ("copy2", "", errno.ENOSPC, "/etc/resolv.conf.previous"),
        ("fchmod", "", errno.EIO, PENDING),
    ],
)
def test_a_file_that_cannot_be_changed_is_refused(
    host: Host, monkeypatch: pytest.MonkeyPatch, call: str, path: str, number: int, reported: str
) -> None:
    host.kept_by_network_manager()
    break_call(monkeypatch, call, str(host.path(path)) if path else "", number)
    with pytest.raises(Refused) as caught:
        host.resolv_conf().manage(["127.0.0.1"])
    assert mentions(caught.value.message, f"{reported} ", os.strerror(number))
    assert caught.value.remedy
    assert host.text == GENERATED
    assert host.files == ["resolv.conf"]
    assert not host.path(MEASURE).exists()
    assert not host.held


@pytest.mark.parametrize("managed", [False, True])
def test_the_previous_file_is_restored_if_the_change_fails(
    host: Host, monkeypatch: pytest.MonkeyPatch, managed: bool
) -> None:
    if managed:
        host.resolv_conf().manage(["127.0.0.1"])
    before, files = host.text, host.files

    def label(path: str) -> None:
        assert "192.0.2.54" in host.text
        monkeypatch.undo()
        raise OSError(errno.EIO, "Input/output error")

    resolv_conf = host.resolv_conf()
    monkeypatch.setattr(resolv_conf, "_label", label)
    with pytest.raises(Refused, match=rf"/etc/resolv\.conf .*{os.strerror(errno.EIO)}"):
        resolv_conf.manage(["192.0.2.54"])
    assert (host.text, host.files) == (before, files)


def test_a_failed_rollback_is_reported(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    def read_only(_self: ResolvConf) -> None:
        raise OSError(errno.EROFS, os.strerror(errno.EROFS))

    def manage_read_only() -> None:
        with monkeypatch.context() as patch:
            patch.setattr(ResolvConf, "_replace_by_previous", read_only)
            manage(host.resolv_conf())

    def correct() -> None:
        host.resolves = True
        manage(host.resolv_conf())

    host.resolves = False
    with pytest.raises(QuorumError) as caught:
        manage_read_only()
    assert mentions(caught.value.message, "etcd1.example.com", os.strerror(errno.EROFS), "/etc/resolv.conf.previous")
    with pytest.raises(NoResolution):
        manage(host.resolv_conf())
    assert (host.text, host.files) == (PREVIOUS, ["resolv.conf"])
    tried(manage_read_only, correct)


@pytest.mark.parametrize(
    ("call", "path", "number"),
    [
        ("replace", PENDING, errno.EACCES),
        ("replace", "/etc/resolv.conf", errno.EPERM),
        ("unlink", MEASURE, errno.EROFS),
    ],
)
def test_restoring_a_file_that_cannot_be_changed_is_refused(
    host: Host, monkeypatch: pytest.MonkeyPatch, call: str, path: str, number: int
) -> None:
    host.kept_by_network_manager()
    host.resolv_conf().manage(["127.0.0.1"])
    with monkeypatch.context() as patch:
        break_call(patch, call, str(host.path(path)), number)
        with pytest.raises(Refused) as caught:
            host.resolv_conf().restore()
    assert mentions(caught.value.message, f"{path} ", os.strerror(number))
    assert caught.value.remedy
    if path != MEASURE:
        assert host.files == ["resolv.conf", "resolv.conf.previous"]
    assert host.resolv_conf().restore().changed
    assert (host.text, host.files, host.held) == (GENERATED, ["resolv.conf"], False)


@pytest.mark.parametrize("owner", ["NetworkManager", "dhclient"])
def test_known_managers_are_configured_to_leave_the_file_alone(host: Host, owner: str) -> None:
    if owner == "NetworkManager":
        host.write("/etc/resolv.conf", f"# Generated by NetworkManager\n{PREVIOUS}")
        measure = "/etc/NetworkManager/conf.d/90-quorum-resolv-conf.conf"
        reload = [["systemctl", "try-reload-or-restart", "NetworkManager.service"]]
    else:
        host.write("/proc/77/comm", "dhclient\n")
        measure = "/etc/dhcp/dhclient-enter-hooks.d/quorum-resolv-conf"
        reload = []
    host.path(measure).parent.mkdir(parents=True)
    assert host.resolv_conf().observe().owner == owner
    outcome = host.resolv_conf().manage(["127.0.0.1"])
    assert outcome.warnings == ()
    assert host.path(measure).is_file()
    assert host.commands == reload
    host.resolv_conf().restore()
    assert not host.path(measure).exists()
    assert host.commands == 2 * reload


def test_a_manager_that_does_not_reload_is_a_warning(host: Host) -> None:
    host.link("../run/NetworkManager/resolv.conf", PREVIOUS)
    host.path("/etc/NetworkManager/conf.d").mkdir(parents=True)
    host.code = 1
    (warning,) = host.resolv_conf().manage(["127.0.0.1"]).warnings
    assert "NetworkManager did not load" in warning


@pytest.mark.parametrize(
    ("text", "owner", "advice"),
    [
        ("# Generated by dhcpcd from eth0\n", "dhcpcd", "nohook resolv.conf"),
        ("# Generated by resolvconf\n", "resolvconf", "resolvconf=NO"),
        ("; generated by /usr/sbin/dhclient-script\n", "dhclient", ""),
        ("# Created by cloud-init\n", "cloud-init", "manage_resolv_conf: false"),
    ],
)
def test_a_manager_that_cannot_be_configured_is_a_warning(host: Host, text: str, owner: str, advice: str) -> None:
    host.write("/etc/resolv.conf", text)
    assert host.resolv_conf().observe().owner == owner
    (warning,) = host.resolv_conf().manage(["127.0.0.1"]).warnings
    assert mentions(warning, owner, "/etc/resolv.conf", advice)


def test_a_file_that_a_manager_has_rewritten_becomes_the_previous_file(host: Host) -> None:
    host.resolv_conf().manage(["127.0.0.1"])
    host.write("/etc/resolv.conf", "nameserver 192.0.2.54\n")
    host.resolv_conf().manage(["127.0.0.1"])
    assert host.previous.read_text() == "nameserver 192.0.2.54\n"
    assert parse(host.text).nameservers == ("127.0.0.1", "192.0.2.54")


def test_a_lost_previous_file_cannot_be_restored(host: Host) -> None:
    host.resolv_conf().manage(["127.0.0.1"])
    host.previous.unlink()
    with pytest.raises(Refused, match=r"resolv\.conf\.previous is missing") as raised:
        host.resolv_conf().restore()
    assert [refusal["code"] for refusal in raised.value.details["refusals"]] == ["previous-resolver-missing"]
    assert host.text == OURS

    def edit() -> None:
        host.write("/etc/resolv.conf", OURS.partition("\n")[2])
        host.resolv_conf().restore()

    tried(
        lambda: host.resolv_conf().restore(),
        edit,
        mentions=["/etc/resolv.conf"],
    )


@pytest.mark.parametrize("gone", ["file", "link", "uplinks"])
def test_upstream_nameservers_outlast_the_previous_file(host: Host, gone: str) -> None:
    if gone != "file":
        host.link(STUB, "nameserver 127.0.0.53\nsearch lan\noptions edns0\n")
        host.write("/run/systemd/resolve/resolv.conf", "nameserver 192.0.2.53\n")
    host.resolv_conf().manage(["127.0.0.1"])
    if gone == "file":
        host.previous.unlink()
    else:
        host.path("/run/systemd/resolve/resolv.conf").unlink()
    if gone == "link":
        host.path("/run/systemd/resolve/stub-resolv.conf").unlink()
    assert host.resolv_conf().observe().upstream == ("192.0.2.53",)
    assert not host.resolv_conf().manage(["127.0.0.1"]).changed
    host.resolv_conf().manage(["127.0.0.1", "192.0.2.54"])
    assert parse(host.text) == Content(("127.0.0.1", "192.0.2.54", "192.0.2.53"), ("lan",), ("edns0",))


def test_restoring_in_check_mode_changes_nothing(host: Host) -> None:
    host.resolv_conf().manage(["127.0.0.1"])
    outcome = host.resolv_conf().restore(check_mode=True)
    assert (outcome.changed, outcome.after) == (True, PREVIOUS)
    assert host.text == OURS


def test_a_file_that_did_not_exist_is_removed_again(host: Host) -> None:
    host.path("/etc/resolv.conf").unlink()
    host.resolv_conf().manage(["127.0.0.1"], search=["lan"])
    assert parse(host.text) == Content(("127.0.0.1",), ("lan",))
    assert not host.resolv_conf().manage(["127.0.0.1"], search=["lan"]).changed
    outcome = host.resolv_conf().restore()
    assert (outcome.changed, outcome.after) == (True, "")
    assert host.files == []
    assert not host.resolv_conf().restore().changed


@pytest.mark.parametrize("text", ["", "[main]\ndns=default\n"])
def test_a_deleted_configuration_of_a_manager_is_written_again(host: Host, text: str) -> None:
    host.kept_by_network_manager()
    host.resolv_conf().manage(["127.0.0.1"])
    measure = host.path(MEASURE).read_text()
    host.path(MEASURE).unlink()
    if text:
        host.write(MEASURE, text)
    host.commands.clear()
    assert host.resolv_conf().manage(["127.0.0.1"], check_mode=True).changed
    assert host.commands == []
    outcome = host.resolv_conf().manage(["127.0.0.1"])
    assert (outcome.changed, outcome.before, outcome.after) == (True, outcome.after, outcome.before)
    assert (host.path(MEASURE).read_text(), len(host.commands)) == (measure, 1)
    assert not host.resolv_conf().manage(["127.0.0.1"]).changed
    assert len(host.commands) == 1


def test_the_previous_file_stays_if_a_manager_has_overwritten_the_managed_file(host: Host) -> None:
    host.kept_by_network_manager()
    host.resolv_conf().manage(["127.0.0.1"])
    host.write("/etc/resolv.conf", "nameserver 192.0.2.54\n")
    assert host.resolv_conf().restore().changed
    assert (host.text, host.previous.read_text(), host.held) == ("nameserver 192.0.2.54\n", GENERATED, False)


@pytest.mark.parametrize("second_release_ran", [False, True])
@pytest.mark.parametrize("kind", ["file", "link", "missing"])
@pytest.mark.parametrize("managed_again", [False, True])
def test_a_file_of_the_first_release_is_restored(
    host: Host, kind: str, second_release_ran: bool, managed_again: bool
) -> None:
    """The second release saved the managed file of the first one as the previous file."""
    host.kept_by_network_manager()
    if kind == "link":
        host.link("../run/NetworkManager/resolv.conf", GENERATED)
    host.managed_by_first_release()
    if kind == "missing":
        host.write(FORMER, "# Kept by Ansible (quorum.etcd). There was no resolv.conf before.\n")
    if second_release_ran:
        host.previous.write_text(host.text)
        host.write("/etc/resolv.conf", OURS)
    before = "" if kind == "missing" else GENERATED
    observed = host.resolv_conf().observe()
    assert (observed.managed, observed.upstream) == (True, () if kind == "missing" else ("192.0.2.53",))
    if managed_again:
        assert manage(host.resolv_conf())
        assert not manage(host.resolv_conf())
        assert host.text.startswith(MARK)
    assert host.resolv_conf().restore(check_mode=True).after == before
    assert host.resolv_conf().restore().changed
    check_restored(host, kind, before)
    assert not os.path.lexists(host.path(FORMER))


def test_a_lost_previous_file_of_the_first_release_is_refused(host: Host) -> None:
    """Its managed file, which the second release has saved, names a nameserver that may be gone."""
    host.managed_by_first_release()
    host.path(FORMER).unlink()
    host.previous.write_text(host.text)
    host.write("/etc/resolv.conf", OURS)
    with pytest.raises(Refused, match=r"resolv\.conf\.previous is missing"):
        host.resolv_conf().restore()
    assert host.text == OURS


def test_another_file_with_the_name_of_the_first_release_stays(host: Host) -> None:
    host.write(FORMER, "nameserver 192.0.2.99\n")
    manage(host.resolv_conf())
    restore(host.resolv_conf())
    assert (host.text, host.path(FORMER).read_text()) == (PREVIOUS, "nameserver 192.0.2.99\n")


class Killer:
    """Simulates that a run is killed before or after a call that changes or queries the host."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, host: Host, allowed: int) -> None:
        self._left = allowed
        for name in ("replace", "unlink", "ftruncate"):
            monkeypatch.setattr(os, name, self._wrap(getattr(os, name)))
        monkeypatch.setattr(shutil, "copy2", self._wrap(shutil.copy2))
        self.resolv_conf = host.resolv_conf()
        for name in ("_run", "_system"):
            monkeypatch.setattr(self.resolv_conf, name, self._wrap(getattr(self.resolv_conf, name)))

    def _wrap(self, real: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
        def call(*args: t.Any, **kwargs: t.Any) -> t.Any:
            self._step()
            outcome = real(*args, **kwargs)
            self._step()
            return outcome

        return call

    def _step(self) -> None:
        if not self._left:
            raise Killed
        self._left -= 1


def manage(resolv_conf: ResolvConf) -> bool:
    return resolv_conf.manage(["127.0.0.1"], verify_names=["etcd1.example.com"]).changed


def restore(resolv_conf: ResolvConf) -> bool:
    return resolv_conf.restore().changed


@pytest.mark.long
@pytest.mark.parametrize("found", ["file", "link", "mount", "missing", "ours", "first release"])
@pytest.mark.parametrize("killed", [manage, restore])
@pytest.mark.parametrize("then", ["manage", "restore", "blind"])
def test_a_run_killed_anywhere_is_finished_by_the_next(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    found: str,
    killed: t.Callable[[ResolvConf], bool],
    then: str,
) -> None:
    monkeypatch.setattr(os, "fsync", bool)
    points = 0
    for allowed in range(100):
        host = Host(tmp_path / str(allowed))
        host.kept_by_network_manager()
        if found == "link":
            host.link("../run/NetworkManager/resolv.conf", GENERATED)
        elif found == "missing":
            host.path("/etc/resolv.conf").unlink()
            host.write("/proc/77/comm", "dhclient\n")
        with monkeypatch.context() as patch:
            if found == "mount":
                host.mount(patch)
            before = host.resolv_conf().observe()
            if found == "ours":
                host.resolv_conf().manage(["192.0.2.54"])
            elif found == "first release":
                host.managed_by_first_release()
            if killed is restore:
                manage(host.resolv_conf())
            with monkeypatch.context() as inner:
                killer = Killer(inner, host, allowed)
                try:
                    killed(killer.resolv_conf)
                    done = True
                except Killed:
                    done = False
            if then == "manage":
                check_managed(host, before.text)
            elif then == "restore":
                restore(host.resolv_conf())
                check_restored(host, before.kind, before.text)
            else:
                check_blind(
                    host, before.kind, before.text, proven=found in ("ours", "first release") or killed is restore
                )
        if done:
            break
        points += 1
    assert points > 6
    assert done


def check_managed(host: Host, before: str) -> None:
    manage(host.resolv_conf())
    assert parse(host.text).nameservers[0] == "127.0.0.1"
    assert not before or host.previous.read_text().rstrip() == before.rstrip()
    assert host.path(MEASURE).exists() == host.held == bool(before)
    assert not host.path(PENDING).exists()
    commands = len(host.commands)
    assert not manage(host.resolv_conf())
    assert len(host.commands) == commands


def check_restored(host: Host, kind: str, before: str) -> None:
    assert host.resolv_conf().observe().kind == kind
    assert host.resolv_conf().observe().text.rstrip() == before.rstrip()
    assert not {"resolv.conf.previous", "resolv.conf.pending", "resolv.conf.former"} & set(
        os.listdir(host.path("/etc"))
    )
    assert not host.held
    assert not host.path(MEASURE).exists()
    assert not restore(host.resolv_conf())


def check_blind(host: Host, kind: str, before: str, *, proven: bool) -> None:
    """Run on a host that no longer resolves names, and check that an unverified resolv.conf is rolled back."""
    proven = proven or not host.path(PENDING).exists()
    host.resolves = False
    with contextlib.suppress(NoResolution):
        manage(host.resolv_conf())
    assert not host.path(PENDING).exists()
    if host.resolv_conf().observe().managed:
        assert proven
        assert host.path(MEASURE).exists() == host.held == bool(before)
    else:
        check_restored(host, kind, before)


def test_concurrent_runs_keep_the_previous_file(host: Host) -> None:
    """Several hosts of an inventory may be one machine."""
    other = host.resolv_conf()
    reported: list[bool] = []
    thread = threading.Thread(target=lambda: reported.append(other.manage(["127.0.0.1"]).changed))

    def resolver(address: str) -> FakeResolver:
        if not thread.ident:
            thread.start()
            thread.join(0.2)
        return FakeResolver(address, host.names, address in host.world, None)

    first = ResolvConf(lambda *_args, **_more: (0, "", ""), resolver, lambda _names, _limit: {}, root=str(host.root))
    assert first.manage(["127.0.0.1"]).changed
    thread.join(5)
    assert reported == [False]
    assert host.previous.read_text() == PREVIOUS
