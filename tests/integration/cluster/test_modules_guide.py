# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the playbooks of ``docs/guides/modules.md`` against servers with TLS and authentication."""

from __future__ import annotations

import http.server
import json
import os
import re
import subprocess
import sys
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.module_calls import run
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

pytestmark = pytest.mark.soak

ROOT = Path(__file__).resolve().parents[3]
GUIDE = ROOT / "docs/guides/modules.md"
INVENTORY = f"""
etcd4
[etcd]
etcd[1:3]
[new_cluster]
new[1:2]
[all:vars]
ansible_connection=local
ansible_python_interpreter={sys.executable}
vaulted_root_password=root-secret
vaulted_finder_password=finder-secret
"""


class ServiceManager(http.server.HTTPServer):
    """A stand-in for systemd, which gives a server the state in the request ``/NAME/STATE``."""

    def __init__(self, directory: Path) -> None:
        super().__init__(("127.0.0.1", 0), ServiceHandler)
        self.directory = directory
        self.servers: dict[str, Server] = {}
        self.restarted: list[str] = []
        self.ignored: set[str] = set()  # the servers that exit at once, or whose hosts shut down before the start

    def add(self, server: Server) -> None:
        self.servers[server.name] = server
        (self.directory / f"{server.name}.env").touch()

    def set_state(self, name: str, state: str) -> None:
        server = self.servers[name]
        if state == "restarted":
            server.stop()
            self.restarted.append(name)
        if not server.running and name not in self.ignored:
            settings = (self.directory / f"{name}.env").read_text()
            server.start(**dict(re.findall(r"^(\w+)=(.*)$", settings, re.MULTILINE)))


class ServiceHandler(http.server.BaseHTTPRequestHandler):
    server: ServiceManager

    def do_GET(self) -> None:
        self.server.set_state(*self.path.strip("/").split("/"))
        self.send_response(200)
        self.end_headers()


@pytest.fixture
def services(tmp_path: Path) -> t.Iterator[ServiceManager]:
    with ServiceManager(tmp_path) as manager:
        threading.Thread(target=manager.serve_forever, daemon=True).start()
        yield manager
        manager.shutdown()


def write_project(services: ServiceManager, ca_path: str) -> None:
    """Write the files of the guide, with the test's addresses, paths and service manager."""
    replacements = {
        **{f"https://192.0.2.1{number}:2379": services.servers[f"etcd{number}"].client_url for number in (1, 2, 3)},
        "https://192.0.2.14:2380": services.servers["etcd4"].peer_url,
        "http://192.0.2.21:2379": services.servers["new1"].client_url,
        "/etc/ssl/etcd/ca.crt": ca_path,
        "/etc/default/etcd": f"{services.directory}/{{{{ inventory_hostname }}}}.env",
    }
    text = GUIDE.read_text()
    for original, replacement in replacements.items():
        text = text.replace(original, replacement)
    url = f"http://127.0.0.1:{services.server_port}/{{{{ inventory_hostname }}}}"
    text = re.sub(r"service:\s+name: etcd\s+state: (\w+)", rf'uri: {{url: "{url}/\1", use_proxy: false}}', text)
    assert not re.search(r"192\.0\.2\.|: /etc/|builtin\.service", text)
    (services.directory / "group_vars").mkdir()
    (services.directory / "inventory").write_text(INVENTORY)
    for name, content in re.findall(r"```yaml\n# (\S+)\n(.*?)```", text, re.DOTALL):
        (services.directory / name).write_text(content)


def run_playbook(directory: Path, *arguments: str, succeeds: bool = True, may_warn: bool = False) -> str:
    settings = {"ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache"), "ANSIBLE_GATHERING": "explicit"}
    done = subprocess.run(
        [str(Path(sys.executable).with_name("ansible-playbook")), "-i", "inventory", "--diff", *arguments],
        env={**os.environ, **settings},
        cwd=directory,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    output = done.stdout + done.stderr
    assert (done.returncode == 0) == succeeds, output
    assert "-secret" not in output
    assert may_warn or "--check" in arguments or "WARNING" not in output, output
    return output


def run_with_unreachable_host(directory: Path, playbook: str, host: str) -> None:
    """Run a playbook while the SSH port of a host refuses connections."""
    variables = directory / "host_vars" / f"{host}.yml"
    variables.parent.mkdir(exist_ok=True)
    variables.write_text(
        json.dumps({"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": free_port()})
    )
    assert "UNREACHABLE" in run_playbook(directory, playbook, succeeds=False)
    variables.unlink()


def test_the_playbooks_of_the_guide(
    clusters: t.Callable[..., Cluster], services: ServiceManager, tmp_path: Path
) -> None:
    authority = Authority(tmp_path, "ours")
    certificate, key = authority.issue("server")
    cluster = clusters(ETCD_3_6, connection=Connection(authority.path))
    new_cluster = clusters(ETCD_3_6)
    tls = {"ETCD_CERT_FILE": certificate, "ETCD_KEY_FILE": key}
    for name in ("etcd1", "etcd2", "etcd3"):
        services.add(cluster.add_server(name, scheme="https"))
    cluster.bootstrap(0, scheme="https", healthy=True, **tls)
    finder = {"name": "finder", "password": "finder-secret", "readwrite": ["/_etcd/registry/*"]}
    login = {"ca_path": authority.path, "password": "root-secret"}
    assert run("auth", *cluster.endpoints, state="enabled", users=[finder], **login)["changed"]
    root = Connection(authority.path, user="root", password="root-secret")
    services.add(cluster.add_server("etcd4", scheme="https"))
    cluster.servers["etcd4"].environment.update(tls)
    for name in ("new1", "new2"):
        services.add(new_cluster.add_server(name))
    write_project(services, authority.path)

    run_with_unreachable_host(tmp_path, "keys.yml", "etcd1")
    run_with_unreachable_host(tmp_path, "restart.yml", "etcd2")
    run_playbook(tmp_path, "keys.yml", "restart.yml")
    assert services.restarted == ["etcd1", "etcd1", "etcd2", "etcd3"]

    run_playbook(tmp_path, "discover.yml", "--check")
    run_with_unreachable_host(tmp_path, "discover.yml", "new2")
    assert not services.servers["new1"].running
    services.ignored = {"new2"}
    run_playbook(tmp_path, "discover.yml", succeeds=False)
    finder_options = {"ca_path": authority.path, "user": "finder", "password": "finder-secret", "token": "new-cluster"}
    refused = run("discovery_token", *cluster.endpoints, size=2, **finder_options)
    assert [registration["name"] for registration in refused["registrations"]] == ["new1"]
    services.ignored = set()
    run_playbook(tmp_path, "discover.yml")
    assert len(new_cluster.client("new1").members()) == 2
    assert not re.search("changed=[1-9]", run_playbook(tmp_path, "discover.yml"))
    (tmp_path / "inventory").write_text(INVENTORY.replace("new[1:2]", "new1"))
    assert "Write the settings" not in run_playbook(tmp_path, "discover.yml", succeeds=False), "new2 is a stranger"

    services.restarted.clear()
    cluster.servers["etcd3"].kill()
    run_playbook(tmp_path, "restart.yml", succeeds=False)
    assert services.restarted == []

    run_playbook(tmp_path, "replace.yml", "--check")
    run_with_unreachable_host(tmp_path, "replace.yml", "etcd4")
    services.ignored = {"etcd4"}
    assert f"(at {services.servers['etcd4'].peer_url})" in run_playbook(tmp_path, "replace.yml", succeeds=False)
    services.ignored = set()
    run_playbook(tmp_path, "replace.yml", may_warn=True)  # the removal cannot know the name of the learner yet
    assert "changed=0" in run_playbook(tmp_path, "replace.yml")
    client = cluster.client("etcd4", root)
    assert sorted(member.name for member in client.members() if not member.is_learner) == ["etcd1", "etcd2", "etcd4"]
    assert [entry.value for entry in client.get_prefix(b"/app/").entries] == [b"blue", b"8080"]
