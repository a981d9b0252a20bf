# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import shutil
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Listener
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process

# As a kernel 6.1 wrote it, but for the name, state, parent and start.
_STAT = (
    "{pid} ({name}) {state} {parent} 412 412 0 -1 4194560 5204 0 12 0 61 32 0 0 20 0 9 0 {ticks} 11829100544 7066 "
    "18446744073709551615 {start_code} 15301961 140726 0 0 0 0 0 2143420159 0 0 0 17 1 0 0 0 0 0 0 0 0 0 0 0 0 0\n"
)
_BOOTED = 1763960000


class Proc:
    """A ``/proc`` of a few processes."""

    def __init__(self, root: Path) -> None:
        self.root = str(root)
        (root / "stat").write_text(f"cpu  1 2 3\nintr 5\nctxt 6\nbtime {_BOOTED}\nprocesses 7\n")

    def add(
        self,
        pid: int,
        *,
        parent: int = 1,
        name: str = "etcd",
        state: str = "S",
        ticks: int = 0,
        exe: str | None = "/opt/etcd/3.6.16/etcd",
        cwd: str = "/",
        start_code: int = 4194304,
        arguments: t.Sequence[str] = ("etcd",),
        environment: t.Mapping[str, str] | None = None,
    ) -> None:
        directory = Path(self.root, str(pid))
        directory.mkdir()
        (directory / "stat").write_text(
            _STAT.format(pid=pid, name=name, state=state, parent=parent, ticks=ticks, start_code=start_code)
        )
        (directory / "cmdline").write_text("".join(f"{word}\0" for word in arguments))
        if environment is not None:
            (directory / "environ").write_text("".join(f"{key}={value}\0" for key, value in environment.items()))
        if exe is not None:
            (directory / "exe").symlink_to(exe)
        (directory / "cwd").symlink_to(cwd)


@pytest.fixture
def proc(tmp_path: Path) -> Proc:
    return Proc(tmp_path)


def test_a_running_server_is_observed_with_its_settings(proc: Proc) -> None:
    proc.add(
        7,
        ticks=250 * os.sysconf("SC_CLK_TCK"),
        arguments=["/etc/etcd/release/etcd", "--log-level", "debug"],
        environment={"PATH": "/bin", "ETCD_NAME": "a=b", "QUORUM_CONFIG_DIGEST": "x", "ETCD_UNSET": "", "HOME": "/"},
    )
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert observed.pid == 7
    assert observed.executable == "/opt/etcd/3.6.16/etcd"
    flag = {"ETCD_LOG_LEVEL": "debug"}
    assert observed.environment == {"ETCD_NAME": "a=b", "QUORUM_CONFIG_DIGEST": "x", "ETCD_UNSET": "", **flag}
    assert observed.started == _BOOTED + 250
    assert not observed.replaced
    assert observed.arguments == ("--log-level", "debug")


@pytest.mark.parametrize(
    ("url", "environment", "proxy"),
    [
        ("http://10.0.0.1:2380", {}, ""),
        ("http://10.0.0.1:2380", {"HTTP_PROXY": "", "https_proxy": ""}, ""),
        ("http://10.0.0.1:2380", {"HTTP_PROXY": "http://me:secret@proxy:3128"}, "http://proxy:3128"),
        (
            "http://10.0.0.1:2380",
            {"https_proxy": "http://proxy:3128", "NO_PROXY": "localhost,x/y,"},
            "http://proxy:3128",
        ),
        pytest.param(
            *("http://10.0.0.1:2380", {"HTTP_PROXY": "http://p:1", "NO_PROXY": "127.0.0.1,10.0.0.1"}, "http://p:1"),
            id="this host alone is reached directly",
        ),
        ("http://10.0.0.1:2380", {"HTTP_PROXY": "http://p:1", "no_proxy": ".local, 10.0.0.0/8"}, ""),
        ("http://10.0.0.1:2380", {"HTTP_PROXY": "http://p:1", "NO_PROXY": "*"}, ""),
        ("https://a.example.com:2380", {"HTTP_PROXY": "http://p:1", "NO_PROXY": "example.com"}, ""),
        ("https://a.example.com:2380", {"HTTP_PROXY": "http://p:1", "NO_PROXY": "*.Example.com"}, ""),
        (
            "https://a.example.com:2380",
            {"HTTP_PROXY": "http://p:1", "NO_PROXY": "a.example.com,ample.com"},
            "http://p:1",
        ),
        ("http://127.0.0.1:2380", {"HTTP_PROXY": "http://p:1"}, ""),
        ("", {"HTTP_PROXY": "http://p:1"}, "http://p:1"),
        ("http://[10.0.0.1", {"HTTP_PROXY": "http://p:1"}, "http://p:1"),
    ],
)
def test_a_proxy_process_is_recognized(proc: Proc, url: str, environment: dict[str, str], proxy: str) -> None:
    proc.add(7, environment={"ETCD_INITIAL_ADVERTISE_PEER_URLS": url, **environment})
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert observed.proxy == proxy


def test_configuration_file_replaces_flags_and_variables(proc: Proc, tmp_path: Path) -> None:
    (tmp_path / "etcd.yml").write_text("name: n1\ndata-dir: /data\ndiscovery-password: hunter2\n")
    words = ["etcd", "--config-file=etcd.yml", "--name", "flag"]
    proc.add(7, cwd=str(tmp_path), arguments=words, environment={"ETCD_NAME": "variable", "ETCD_DEBUG": "1"})
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    password = observed.environment.pop("ETCD_DISCOVERY_PASSWORD")
    assert str(password) == "***"
    assert observed.environment == {"ETCD_NAME": "n1", "ETCD_DATA_DIR": "/data", "ETCD_CONFIG_FILE": "etcd.yml"}


def test_an_unreadable_configuration_file_gives_no_settings(proc: Proc, tmp_path: Path) -> None:
    proc.add(7, cwd=str(tmp_path), arguments=["etcd", "--config-file=none.yml", "--name", "flag"], environment={})
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert observed.environment == {"ETCD_CONFIG_FILE": "none.yml"}


def test_executable_was_replaced(proc: Proc) -> None:
    proc.add(7, exe="/opt/etcd/3.6.16/etcd (deleted)")
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert (observed.executable, observed.replaced) == ("/opt/etcd/3.6.16/etcd", True)


@pytest.mark.parametrize(
    "differences",
    [
        {"exe": "/usr/bin/etcdctl"},
        {"exe": "/usr/bin/dash", "arguments": ["etcd"]},
        {"exe": None, "arguments": ["nginx: etcd"]},
        {"exe": None, "arguments": []},
        {"state": "Z", "exe": None, "arguments": []},
        {"state": "X"},
    ],
    ids=["another program", "another that calls itself so", "hidden", "kernel thread", "zombie", "dead"],
)
def test_process_is_not_etcd(proc: Proc, differences: dict[str, t.Any]) -> None:
    proc.add(7, **differences)
    assert _process.observe(7, root=proc.root) is None


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        *((name, True) for name in ("etcd3", "etcd-v3.5.9", "etcd-3.5.9-linux-amd64", "etcd-v3.6.0-rc.1")),
        *((name, False) for name in ("etcdctl", "etcd-exporter", "etcd3-browser", "etcd-3.5-backup")),
    ],
)
def test_the_program_may_have_its_version_in_its_name(proc: Proc, name: str, expected: bool) -> None:
    proc.add(7, exe=f"/opt/bin/{name}")
    assert _process.is_etcd(7, root=proc.root) == expected


def test_a_process_before_execve_is_not_observed(proc: Proc) -> None:
    """The kernel names the new program before the process has its arguments and its environment."""
    proc.add(7, start_code=0, arguments=[], environment={})
    assert _process.observe(7, root=proc.root) is None


def test_kernel_hides_the_code_address(proc: Proc) -> None:
    proc.add(7, start_code=0, environment={"ETCD_NAME": "n1"})
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert observed.environment == {"ETCD_NAME": "n1"}


def test_flags_are_read_if_the_environment_is_empty(proc: Proc) -> None:
    proc.add(7, arguments=["etcd", "--name", "n1"], environment={})
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert observed.environment == {"ETCD_NAME": "n1"}


def test_process_exits_during_observation(proc: Proc) -> None:
    proc.add(7, arguments=[], environment={})
    assert _process.observe(7, root=proc.root) is None


@pytest.mark.long
def test_process_during_execve_is_not_observed_partially(tmp_path: Path) -> None:
    etcd = tmp_path / "etcd"
    shutil.copy(os.path.realpath("/bin/sh"), etcd)
    observed = []
    for _round in range(100):
        words = ["/bin/sh", "-c", f"ETCD_NAME=n1 exec {etcd} -c 'read line'"]
        with subprocess.Popen(words, stdin=subprocess.PIPE) as process:
            assert process.stdin is not None
            while process.poll() is None:
                found = _process.observe(process.pid)
                if found is not None:
                    observed.append((found.executable, found.environment.get("ETCD_NAME"), found.arguments))
                    process.stdin.close()  # it exits, and is observed meanwhile
    assert set(observed) == {(str(etcd), "n1", ("-c", "read line"))}


def test_process_has_exited(proc: Proc) -> None:
    assert _process.observe(7, root=proc.root) is None
    assert _process.stat(7, root=proc.root) is None
    assert _process.descendants(7, root=proc.root) == []


def test_a_process_of_another_user_has_no_visible_binary_or_settings(proc: Proc) -> None:
    proc.add(7, exe=None, arguments=["/etc/etcd/release/etcd"])
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert (observed.executable, observed.environment) == ("", {})


def test_a_process_name_may_contain_parentheses(proc: Proc) -> None:
    proc.add(7, name="a) S 9 (b", parent=3)
    assert _process.stat(7, root=proc.root) == _process.Stat(parent=3, state="S", ticks=0, loaded=True)


def test_all_descendants_of_a_process_are_listed(proc: Proc) -> None:
    for pid, parent in ((10, 1), (11, 10), (12, 11), (13, 10), (14, 2), (9, 12)):
        proc.add(pid, parent=parent)
    assert _process.descendants(10, root=proc.root) == [11, 13, 12, 9]
    assert _process.all_pids(root=proc.root) == [9, 10, 11, 12, 13, 14]


@pytest.mark.parametrize(
    "arguments",
    [
        ["--discovery-password=hunter2", "--name=n1"],
        ["-discovery-password=hunter2"],
        ["--discovery-proxy=http://user:hunter2@proxy:3128"],
        ["--discovery-password", "hunter2", "--name", "n1"],
    ],
)
def test_secrets_are_hidden_in_arguments(proc: Proc, arguments: list[str]) -> None:
    proc.add(7, arguments=["etcd", *arguments], environment={"ETCD_DISCOVERY_PASSWORD": "hunter2"})
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert "hunter2" not in repr(observed)
    assert len(observed.arguments) == len(arguments)
    assert str(observed.environment["ETCD_DISCOVERY_PASSWORD"]) == "***"


def test_the_real_proc_file_system_is_parsed() -> None:
    found = _process.stat(os.getpid())
    assert found is not None
    assert found.parent == os.getppid()
    assert found.alive
    assert _process.working_directory(os.getpid()) == str(Path.cwd())
    assert _process.observe(os.getpid()) is None


# The tables as a little-endian kernel 6.1 wrote them.
_HEAD = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
_REST = "00000000:00000000 00:00000000 00000000   104        0"


def test_listeners_are_listed_with_their_processes(proc: Proc) -> None:
    net = Path(proc.root, "net")
    net.mkdir()
    (net / "tcp").write_text(
        f"{_HEAD}   0: 0100007F:094B 00000000:0000 0A {_REST} 501 1 0000000000000000 100 0 0 10 0\n"
        f"   1: 0100007F:094B 0100007F:B2C4 01 {_REST} 502 1 0000000000000000 100 0 0 10 0\n"
        f"   2: 010200C0:0016 00000000:0000 0A {_REST} 503 1 0000000000000000 100 0 0 10 0\n"
    )
    (net / "tcp6").write_text(
        f"{_HEAD}   0: B80D0120000000000000000001000000:094C 00000000000000000000000000000000:0000 0A {_REST} 504 1 0\n"
    )
    for pid, inode, unit in (
        (7, 501, "0::/system.slice/old.service"),
        (8, 501, ""),
        (9, 504, "0::/user.slice/x.scope"),
    ):
        proc.add(pid)
        directory = Path(proc.root, str(pid))
        (directory / "comm").write_text("etcd\n")
        (directory / "cgroup").write_text(f"{unit}\n")
        (directory / "fd").mkdir()
        (directory / "fd" / "3").symlink_to(f"socket:[{inode}]")
    assert _process.listeners(root=proc.root) == (
        Listener("127.0.0.1", 2379, 7, "etcd", "old.service"),
        Listener("192.0.2.1", 22),
        Listener("2001:db8::1", 2380, 9, "etcd"),
    )


def test_the_port_of_an_exited_server_is_not_in_use(proc: Proc, monkeypatch: pytest.MonkeyPatch) -> None:
    """One has let its files go before they were read, the other one has ended before its name was."""
    net = Path(proc.root, "net")
    net.mkdir()
    sockets = {"094B": 501, "094C": 502, "0016": 503}
    lines = [f"   0: 0100007F:{port} 00000000:0000 0A {_REST} {inode} 1 0\n" for port, inode in sockets.items()]
    (net / "tcp").write_text("".join([_HEAD, *lines]))
    proc.add(7)
    Path(proc.root, "7/fd").mkdir()
    Path(proc.root, "7/fd/3").symlink_to("socket:[502]")
    monkeypatch.setattr(time, "sleep", lambda _seconds: (net / "tcp").write_text(_HEAD + lines[2]))
    assert _process.listeners(root=proc.root) == (Listener("127.0.0.1", 22),)


def test_all_servers_are_found_with_their_units(proc: Proc) -> None:
    proc.add(6, name="sshd", exe="/usr/sbin/sshd")
    for pid, arguments, unit in (
        (7, ["etcd", "--name=n1"], "0::/system.slice/etcd-main.service"),
        (8, ["etcd", "gateway", "start"], "0::/system.slice/etcd-proxy.service"),
        (9, ["etcd"], "0::/user.slice/session-3.scope"),
        (11, ["etcd", "--proxy", "on"], "0::/system.slice/etcd.service"),
        (10, ["etcd"], "0::/system.slice/ssh.service/libpod-ab"),
    ):
        proc.add(pid, arguments=arguments)
        Path(proc.root, str(pid), "cgroup").write_text(f"{unit}\n")
    Path(proc.root, "10/root").symlink_to(proc.root)
    assert _process.find_etcd_servers(root=proc.root) == {7: "etcd-main.service", 9: "", 10: ""}


@pytest.mark.parametrize(
    ("arguments", "peer_urls", "is_server"),
    [
        pytest.param(["etcd"], "unix://peer:0", False, id="verifies-a-backup"),
        pytest.param(["etcd", "--version"], "", False, id="prints-its-version"),
        pytest.param([], "", False, id="has-just-exited"),
        pytest.param(["etcd"], "unix://etcd1:2380", True, id="member-on-a-unix-socket"),
    ],
)
def test_a_temporary_process_is_no_server(proc: Proc, arguments: list[str], peer_urls: str, is_server: bool) -> None:
    proc.add(7, arguments=arguments, environment={"ETCD_LISTEN_PEER_URLS": peer_urls} if peer_urls else {})
    assert (7 in _process.find_etcd_servers(root=proc.root)) == is_server


def test_the_configuration_file_is_read_inside_a_container(proc: Proc, tmp_path: Path) -> None:
    """The host may have another file of this name."""
    path = tmp_path / "etcd.yml"
    path.write_text("name: host\n")
    inner = tmp_path / "inner"
    (inner / str(tmp_path)[1:]).mkdir(parents=True)
    (inner / str(path)[1:]).write_text("name: container\n")
    proc.add(7, arguments=["etcd", f"--config-file={path}"], environment={})
    Path(proc.root, "7/root").symlink_to(inner)
    observed = _process.observe(7, root=proc.root)
    assert observed is not None
    assert observed.environment["ETCD_NAME"] == "container"


def test_no_listeners_are_found_without_socket_tables(proc: Proc) -> None:
    assert _process.listeners(root=proc.root) == ()


def test_a_process_that_has_exited_has_no_wal_open(proc: Proc) -> None:
    proc.add(7, state="Z")
    assert not _process.has_wal_open(7, root=proc.root)
    assert not _process.has_wal_open(8, root=proc.root)


def test_a_log_that_was_deleted_is_not_open(proc: Proc, tmp_path: Path) -> None:
    proc.add(7)
    files = tmp_path / "7" / "fd"
    files.mkdir(parents=True)
    assert _process.has_wal_open(7, root=str(tmp_path)), "its files cannot be read"
    (files / "3").symlink_to("/var/lib/etcd/member/wal/0000000000000000-0000000000000000.wal (deleted)")
    assert not _process.has_wal_open(7, root=str(tmp_path))
    (files / "4").symlink_to("/var/lib/etcd.aside/member/wal/0000000000000000-0000000000000000.wal")
    assert _process.has_wal_open(7, root=str(tmp_path))


def test_a_program_that_was_put_back_is_not_deleted(tmp_path: Path) -> None:
    program, kept = tmp_path / "etcd", tmp_path / "kept"
    shutil.copy(shutil.which("sleep") or "", program)
    os.link(program, kept)
    with subprocess.Popen([program, "60"]) as running:
        program.unlink()
        assert _process.executable(running.pid) == f"{program} (deleted)"
        kept.rename(program)
        assert _process.executable(running.pid) == str(program)
        running.kill()


def test_the_package_that_owns_a_binary_is_found(tmp_path: Path) -> None:
    """Many guides copy a release to /usr/bin, which apt does not upgrade."""
    files = tmp_path / "var/lib/dpkg/info"
    files.mkdir(parents=True)
    (files / "etcd-client.list").write_text("/.\n/usr/bin/etcdctl\n")
    assert _process.owning_package("/usr/bin/etcd", root=str(tmp_path)) == ""
    (files / "etcd-server.list").write_text("/.\n/usr/bin\n/usr/bin/etcd\n")
    assert _process.owning_package("/usr/bin/etcd", root=str(tmp_path)) == "etcd-server"


def test_other_commands_in_the_unit_are_listed(proc: Proc) -> None:
    """A script may start more than etcd, and that would end with the unit."""
    unit = "0::/system.slice/kv.service"
    for pid, parent, program, cgroup in (
        (10, 1, "/bin/sh", unit),
        (11, 10, "etcd", unit),
        (12, 10, "/opt/flanneld", unit),
        (13, 1, "/usr/sbin/sshd", "0::/system.slice/ssh.service"),
    ):
        proc.add(pid, parent=parent, arguments=[program])
        Path(proc.root, str(pid), "cgroup").write_text(f"{cgroup}\n")
    assert _process.other_commands_in_unit(11, root=proc.root) == ["/opt/flanneld"]
    assert _process.other_commands_in_unit(13, root=proc.root) == []
