# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adopt clusters that other tools have set up, with one command and while a client writes.

The configurations match the defaults of those tools: the paths and owners of files, and the way that settings are
passed.
"""

from __future__ import annotations

import dataclasses
import shutil
import typing as t
from pathlib import Path

import pytest
import yaml
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.system.harness import APT, VERSION, Cluster, Host, MakeCluster, Writer
from ansible_collections.quorum.etcd.tests.system.steps import play
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import install_collection
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import walk_through
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

pytestmark = pytest.mark.soak

PROGRAM = "/usr/local/bin/etcd"
ELECTION = 10.0
"""Seconds for which writes may stop: the tools let members wait for 5 s and more before they elect another leader."""
UNIT = "[Unit]\nDescription=etcd\n[Service]\nType=notify\n{}\n[Install]\nWantedBy=multi-user.target\n"


@dataclasses.dataclass(frozen=True)
class Tool:
    """The way in which another tool sets up a member. ``tls`` is its certificate directory, owned by ``owner``."""

    start: t.Callable[[Host, dict[str, t.Any]], None]
    tls: str
    names: tuple[str, str, str]
    """the files of the authority, the certificate and its key"""
    owner: str = "etcd:etcd"
    user: str = "etcd"
    settings: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    service: str = "etcd"


def environment(settings: t.Mapping[str, t.Any]) -> str:
    return "".join(f'ETCD_{name.upper().replace("-", "_")}="{value}"\n' for name, value in settings.items())


def kubespray(host: Host, settings: dict[str, t.Any]) -> None:
    host.write("/etc/etcd.env", environment(settings))
    host.write(
        "/etc/systemd/system/etcd.service",
        UNIT.format(f"User=root\nEnvironmentFile=/etc/etcd.env\nExecStart={PROGRAM}\nNotifyAccess=all\nRestart=always"),
    )


def githubixx(host: Host, settings: dict[str, t.Any]) -> None:
    flags = " \\\n".join(f'  --{name}="{value}"' for name, value in sorted({**settings, "wal-dir": ""}.items()))
    options = "User=etcd\nGroup=etcd\nRestart=on-failure\nProtectHome=true\nPrivateTmp=true\nProtectSystem=full"
    host.write("/etc/systemd/system/etcd.service", UNIT.format(f"{options}\nExecStart={PROGRAM} \\\n{flags}"))


def autobase(host: Host, settings: dict[str, t.Any]) -> None:
    host.write("/etc/etcd/etcd.conf", environment(settings))
    command = f'/bin/bash -c "GOMAXPROCS=$(nproc) {PROGRAM}"'
    host.write(
        "/etc/systemd/system/etcd.service",
        UNIT.format(
            f"WorkingDirectory=/var/lib/etcd\nEnvironmentFile=-/etc/etcd/etcd.conf\nUser=etcd\nExecStart={command}\n"
            "Restart=on-failure\nLimitNOFILE=65536"
        ),
    )


def etcdadm(host: Host, settings: dict[str, t.Any]) -> None:
    """Configure a member as etcdadm does. Its environment file has the same path as the collection's file."""
    host.write("/etc/etcd/etcd.env", environment(settings))
    host.write(
        "/etc/systemd/system/etcd.service",
        UNIT.format(f"EnvironmentFile=/etc/etcd/etcd.env\nExecStart={PROGRAM}\nRestart=always\nNice=-10"),
    )


def by_hand(host: Host, settings: dict[str, t.Any]) -> None:
    """Configure a member with a custom unit name, and a YAML file that has the TLS settings in sections."""
    sections: dict[str, t.Any] = {"client-transport-security": {}, "peer-transport-security": {}}
    for name in [name for name in settings if name.endswith(("-file", "-cert-auth"))]:
        section = "peer-transport-security" if name.startswith("peer-") else "client-transport-security"
        sections[section][name.removeprefix("peer-")] = settings.pop(name)
    host.write("/etc/main.yml", yaml.safe_dump({**settings, **sections, "log-outputs": ["stderr"]}))
    host.write(
        "/etc/systemd/system/etcd-main.service",
        UNIT.format(f"User=etcd\nExecStart={PROGRAM} --config-file=/etc/main.yml"),
    )


TOOLS = {
    "kubespray": Tool(
        kubespray,
        "/etc/ssl/etcd/ssl",
        ("ca.pem", "member-{}.pem", "member-{}-key.pem"),
        owner="etcd:root",
        user="root",
        settings={
            "election-timeout": 5000,
            "heartbeat-interval": 250,
            "auto-compaction-retention": 8,
            "snapshot-count": 100000,
            "quota-backend-bytes": 2147483648,
            "log-level": "info",
            "experimental-initial-corrupt-check": True,
            "proxy": "off",
        },
    ),
    "githubixx": Tool(
        githubixx,
        "/etc/etcd",
        ("ca-etcd.pem", "cert-etcd-server.pem", "cert-etcd-server-key.pem"),
        settings={"auto-compaction-retention": "0", "snapshot-count": 100000, "log-outputs": "systemd/journal"},
    ),
    "autobase": Tool(
        autobase,
        "/etc/etcd/tls",
        ("ca.crt", "server.crt", "server.key"),
        settings={"election-timeout": 5000, "heartbeat-interval": 1000, "initial-election-tick-advance": "false"},
    ),
    "etcdadm": Tool(
        etcdadm,
        "/etc/etcd/pki",
        ("ca.crt", "server.crt", "server.key"),
        owner="root:root",
        user="root",
        settings={"initial-cluster-token": "c0ffee", "strict-reconfig-check": True},
    ),
    "by hand": Tool(
        by_hand,
        "/srv/tls",
        ("ca.crt", "{}.crt", "{}.key"),
        settings={"data-dir": "/srv/etcd", "quota-backend-bytes": 4 << 30},
        service="etcd-main",
    ),
}


@pytest.fixture(scope="module")
def hosts(make_cluster: MakeCluster) -> Cluster:
    """Return three hosts and a spare host, all with etcd binaries in ``/usr/local/bin``."""
    made = make_cluster(rolled_out=False, spares=1)
    archive = made.variables["etcd_release_sources"][0] + f"/v{ETCD_3_5}/etcd-v{ETCD_3_5}-linux-amd64.tar.gz"
    for host in made.hosts.values():
        host.run(
            f"set -e; useradd --system etcd; curl --silent --fail {archive}"
            " | tar -xz --strip-components=1 -C /usr/local/bin --wildcards '*/etcd' '*/etcdctl'"
        )
    return made


def left_behind_members(cluster: Cluster) -> list[Host]:
    """Return the hosts on which the other tool sets up members."""
    return [cluster.hosts[name] for name in ("etcd1", "etcd2", "etcd3")]


def clear(cluster: Cluster) -> None:
    """Remove everything that the previous test's tool has left on the hosts."""
    for host in cluster.hosts.values():
        host.run(
            "systemctl disable --now etcd etcd-main 2>/dev/null;"
            " rm -rf /etc/systemd/system/etcd*.service /var/lib/etcd* /srv/* /etc/etcd* /etc/ssl/etcd /etc/main.yml"
            " /etc/quorum-etcd"
            " /usr/local/bin/etcdctl-*; systemctl daemon-reload"
        )


def set_up(cluster: Cluster, tool: Tool, authority: Authority) -> None:
    """Start a cluster with certificates as the tool would."""
    clear(cluster)
    peers = ",".join(f"{host.name}=https://{host.address}:2380" for host in left_behind_members(cluster))
    for host in left_behind_members(cluster):
        ca, certificate, key = (f"{tool.tls}/{name.format(host.name)}" for name in tool.names)
        pair = authority.issue(host.name, host.name, address=f"{host.address},127.0.0.1")
        for path, source in ((ca, authority.path), (certificate, pair[0]), (key, pair[1])):
            host.write(path, Path(source).read_text())
        settings = {
            "name": host.name,
            "data-dir": "/var/lib/etcd",
            "listen-client-urls": f"https://{host.address}:2379,https://127.0.0.1:2379",
            "advertise-client-urls": f"https://{host.address}:2379",
            "listen-peer-urls": f"https://{host.address}:2380",
            "initial-advertise-peer-urls": f"https://{host.address}:2380",
            "initial-cluster": peers,
            "client-cert-auth": True,
            "peer-client-cert-auth": True,
            **{
                f"{port}{name}": path
                for port in ("", "peer-")
                for name, path in (("cert-file", certificate), ("key-file", key), ("trusted-ca-file", ca))
            },
            **tool.settings,
        }
        data = settings["data-dir"]
        host.run(
            f"set -e; chown -R {tool.owner} {tool.tls}; chmod 0700 {tool.tls};"
            f" install -d -o {tool.user} -g {tool.user} -m 0700 {data}"
        )
        tool.start(host, settings)
    starts = [host.start(f"systemctl enable --now {tool.service}") for host in left_behind_members(cluster)]
    assert [start.wait() for start in starts] == [0, 0, 0]


def run_again(tool: Tool, host: Host) -> None:
    """Reinstall and restart the tool's unit, as happens if the tool's role is left in a playbook."""
    directory = host.run(f"ls -d /etc/{tool.service}/adopted /etc/quorum-{tool.service}/adopted", check=False).strip()
    unit = f"/etc/systemd/system/{tool.service}.service"
    host.run(f"cp {directory}/unit {unit} && systemctl daemon-reload && systemctl restart {tool.service}")


def client_of(tool: Tool, host: Host) -> str:
    """Return shell variable assignments with which etcdctl uses the certificate of a host's member."""
    files = zip(("CACERT", "CERT", "KEY"), tool.names)
    words = " ".join(f"ETCDCTL_{kind}={tool.tls}/{name.format(host.name)}" for kind, name in files)
    return f"ETCDCTL_API=3 ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 {words}"


def adopted(cluster: Cluster, directory: Path) -> dict[str, t.Any]:
    """Run ``quorum.etcd.adopt`` with only the hosts' addresses, and return the inventory that it writes."""
    addresses = "".join(f"{host.address}," for host in left_behind_members(cluster))
    assert play(cluster, directory, "-i", addresses, "quorum.etcd.adopt").code == 0
    text = (directory / "inventory.yml").read_text()
    print(text)
    again = play(cluster, directory, "-i", "inventory.yml", "quorum.etcd.adopt")
    assert (again.code, again.changes) == (0, [])
    assert {len(again.remote_tasks(one.host)) for one in again.results} == {1}
    return t.cast("dict[str, t.Any]", yaml.safe_load(text))


def set_up_with_writer_certificate(cluster: Cluster, tool: Tool, directory: Path) -> dict[str, t.Any]:
    """Start a cluster as the tool would, and return the variables that an adoption cannot read from the hosts."""
    directory.mkdir()
    authority = Authority(directory, "ca")
    authority.write_key()
    authority.issue("operator", "root")
    set_up(cluster, tool, authority)
    cluster.variables.update(etcd_tls="", etcd_tls_dir=str(directory))
    return {"etcd_release_sources": cluster.variables["etcd_release_sources"], "etcd_tls_dir": str(directory)}


def back_up(cluster: Cluster) -> t.Mapping[str, t.Any]:
    """Run ``quorum.etcd.backup``, and return the description of its snapshot."""
    (backup,) = cluster.play("quorum.etcd.backup").changes
    return dict(backup.result["snapshot"])


@pytest.mark.parametrize("name", TOOLS)
def test_a_cluster_of_another_tool_is_adopted_and_unadopted(hosts: Cluster, name: str, tmp_path: Path) -> None:
    tool = TOOLS[name]
    variables = set_up_with_writer_certificate(hosts, tool, tmp_path / "pki")
    first = hosts.hosts["etcd1"]
    first.run(f"{client_of(tool, first)} etcdctl put before adoption")
    members = first.run(f"{client_of(tool, first)} etcdctl member list")
    writer = Writer(hosts, tmp_path)
    try:
        hosts.inventory = adopted(hosts, tmp_path / "user")
        hosts.variables.update(variables)
        plan = hosts.site("--check")
        assert "will be adopted" in plan.output
        changes = {line.strip() for line in plan.output.splitlines() if " → " in line}
        changes = {change for change in changes if not change.endswith("→ writable by root only")}
        assert changes == ({"Nice: -10 → (none)"} if name == "etcdadm" else set()), "nothing else changes in effect"
        hosts.site()
        assert not hosts.site().changes
        run_again(tool, hosts.hosts["etcd2"])
        hosts.variables["etcd_settings"] = {**hosts.variables["etcd_settings"], "max-txn-ops": 256}
        hosts.site()
        servers = [host.server(tool.service) for host in left_behind_members(hosts)]
        assert {server.environment["ETCD_MAX_TXN_OPS"] for server in servers} == {"256"}
        assert {server.executable for server in servers} == {f"/opt/etcd/{ETCD_3_5}/etcd"}
        hosts.play("quorum.etcd.unadopt")
    finally:
        writer.stop()
    writer.max_gap_seconds = ELECTION
    writer.check()
    assert first.run(f"{client_of(tool, first)} etcdctl member list") == members
    assert first.run(f"{client_of(tool, first)} etcdctl get --print-value-only before") == "adoption\n"
    for host in left_behind_members(hosts):
        assert host.server(tool.service).executable == PROGRAM
        assert host.run("find /etc -name etcdctl.env") == ""


def test_the_commands_of_the_manual_adopt_a_cluster(hosts: Cluster, tmp_path: Path) -> None:
    tool = TOOLS["autobase"]
    set_up(hosts, tool, Authority(tmp_path, "ca"))
    members = left_behind_members(hosts)
    first = members[0]
    first.run(f"{client_of(tool, first)} etcdctl put before adoption")

    with walk_through(members) as walkthrough:
        install_collection(walkthrough.reader)
        walkthrough.follow(common_tasks.ADOPT)
        assert {host.server().executable for host in members} == {f"/opt/etcd/{ETCD_3_5}/etcd"}
        assert first.run(f"{client_of(tool, first)} etcdctl get --print-value-only before") == "adoption\n"
        # The next test uses the same hosts, and must not inherit the backup schedule or the watcher.
        walkthrough.run("ansible-playbook -i inventory.yml quorum.etcd.unadopt")


def test_an_adopted_cluster_gets_new_cas_a_member_and_an_upgrade(hosts: Cluster, tmp_path: Path) -> None:
    variables = set_up_with_writer_certificate(hosts, TOOLS["kubespray"], tmp_path / "application")
    shutil.copytree(tmp_path / "application", tmp_path / "inventory")
    writer = Writer(hosts, tmp_path)
    try:
        hosts.inventory = adopted(hosts, tmp_path / "user")
        hosts.variables.update(variables, etcd_tls_dir=str(tmp_path / "inventory"))
        hosts.site()
        settings = hosts.variables["etcd_settings"].items()
        hosts.variables["etcd_settings"] = {
            name: value for name, value in settings if not name.endswith(("-file", "-cert-auth", "-urls"))
        }
        hosts.variables["etcd_tls"] = True
        hosts.site()
        hosts.site(etcd_tls_new_authority=True)
        hosts.add("etcd4")
        hosts.site()
        hosts.variables["etcd_version"] = VERSION
        hosts.site()
        hosts.check()
        assert back_up(hosts)["proven"]
        assert not hosts.site().changes
    finally:
        writer.stop()
    writer.max_gap_seconds = ELECTION
    writer.check()
    (tmp_path / "inventory" / "previous-ca.crt").unlink()
    assert hosts.site().changes
    hosts.check()


def test_the_server_of_debians_package_is_adopted_without_changes(hosts: Cluster, tmp_path: Path) -> None:
    """The server has the package's default configuration, and listens on localhost."""
    clear(hosts)
    host = hosts.hosts["etcd4"]
    host.run(f"userdel etcd; {APT} etcd-server etcd-client && systemctl start etcd")
    read = "ETCDCTL_API=3 etcdctl get --print-value-only before"
    host.run("ETCDCTL_API=3 etcdctl put before adoption")
    directory = tmp_path / "user"
    assert play(hosts, directory, "-i", f"{host.address},", "quorum.etcd.adopt").code == 0
    hosts.inventory = yaml.safe_load((directory / "inventory.yml").read_text())
    plan = hosts.site("--check")
    assert "will be adopted" in plan.output
    assert " → " not in plan.output, "nothing changes in effect"
    hosts.site()
    assert not hosts.site().changes
    assert host.run(read) == "adoption\n"


def test_a_cluster_with_separate_server_and_client_cas_is_adopted(hosts: Cluster, tmp_path: Path) -> None:
    """The server certificates lack 127.0.0.1, and are not valid for clients. The test follows each remedy."""
    clear(hosts)
    server_ca, client_ca = Authority(tmp_path, "server-ca"), Authority(tmp_path, "client-ca")
    client = client_ca.issue("client", "client")
    peers = ",".join(f"{host.name}=http://{host.address}:2380" for host in left_behind_members(hosts))
    for host in left_behind_members(hosts):
        server = server_ca.issue(host.name, host.name, address=host.address, usages=[ExtendedKeyUsageOID.SERVER_AUTH])
        names = ("server-ca.crt", "client-ca.crt", "client.crt", "client.key", "server.crt", "server.key")
        for name, source in zip(names, (server_ca.path, client_ca.path, *client, *server)):
            host.write(f"/srv/tls/{name}", Path(source).read_text())
        settings = {
            "name": host.name,
            "data-dir": "/var/lib/etcd",
            "listen-client-urls": "https://0.0.0.0:2379",
            "advertise-client-urls": f"https://{host.address}:2379",
            "listen-peer-urls": f"http://{host.address}:2380",
            "initial-advertise-peer-urls": f"http://{host.address}:2380",
            "initial-cluster": peers,
            "cert-file": "/srv/tls/server.crt",
            "key-file": "/srv/tls/server.key",
            "trusted-ca-file": "/srv/tls/client-ca.crt",
        }
        kubespray(host, settings)
    starts = [host.start("systemctl enable --now etcd") for host in left_behind_members(hosts)]
    assert [start.wait() for start in starts] == [0, 0, 0]
    adopt = ["-i", "".join(f"{host.address}," for host in left_behind_members(hosts)), "quorum.etcd.adopt"]
    assert "etcd_connect_ca_path" in play(hosts, tmp_path / "user", *adopt).messages
    files = {"ca_path": "server-ca.crt", "client_cert": "client.crt", "client_key": "client.key"}
    adopt += [f"--extra-vars=etcd_connect_{option}=/srv/tls/{name}" for option, name in files.items()]
    assert "python3-etcd3" in play(hosts, tmp_path / "user", *adopt).messages
    for host in left_behind_members(hosts):
        host.run(f"{APT} python3-etcd3")
    assert play(hosts, tmp_path / "user", *adopt).code == 0
    mirror = hosts.hosts["etcd1"].address.rpartition(".")[0] + ".2"
    hosts.inventory = yaml.safe_load((tmp_path / "user" / "inventory.yml").read_text())
    hosts.variables["etcd_release_sources"] = [f"http://{mirror}"]
    hosts.site()
    assert not hosts.site().changes
    assert back_up(hosts)["proven"]
