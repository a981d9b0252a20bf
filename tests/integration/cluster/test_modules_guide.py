# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the playbooks of ``docs/guides/modules.md`` against servers with TLS and authentication."""

from __future__ import annotations

import http.server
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
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

pytestmark = pytest.mark.skipif(not os.environ.get("SOAK"), reason="slow; runs with SOAK=1")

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

    def add(self, server: Server) -> None:
        self.servers[server.name] = server
        (self.directory / f"{server.name}.env").touch()

    def set_state(self, name: str, state: str) -> None:
        server = self.servers[name]
        if state == "restarted":
            server.stop()
            self.restarted.append(name)
        if not server.running:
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


def run_playbook(directory: Path, *arguments: str, succeeds: bool = True) -> str:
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
    assert "--check" in arguments or "WARNING" not in output, output
    return output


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

    run_playbook(tmp_path, "keys.yml", "restart.yml", "discover.yml")
    assert services.restarted == ["etcd1", "etcd2", "etcd3"]
    new_cluster.wait_healthy()
    assert len(new_cluster.client("new1").members()) == 2

    services.restarted.clear()
    cluster.servers["etcd3"].kill()
    run_playbook(tmp_path, "restart.yml", succeeds=False)
    assert services.restarted == []

    run_playbook(tmp_path, "replace.yml", "--check")
    run_playbook(tmp_path, "replace.yml")
    assert "changed=0" in run_playbook(tmp_path, "replace.yml")
    client = cluster.client("etcd4", root)
    assert sorted(member.name for member in client.members() if not member.is_learner) == ["etcd1", "etcd2", "etcd4"]
    assert [entry.value for entry in client.get_prefix(b"/app/").entries] == [b"blue", b"8080"]
