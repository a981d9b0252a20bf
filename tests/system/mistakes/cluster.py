# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the cluster on which the rows of the table run.

Values in the table are Jinja templates, as in any inventory. Besides Ansible's own variables, they can use:

* ``second_address`` and ``third_address``: further addresses of the member's host.
* ``unused_address``: an address in the lab's subnet that no host has. It differs for each member.
* ``next_host``: the name of another member's host.
* ``nameserver``: the address of the hosts' nameserver, which knows no names.
* ``dns_host_address``: the address of the host that runs dnsmasq, if the setup has a DNS host.
* ``controller_dir``: a directory on the controller. Its subdirectory ``pki`` is the cluster's CA directory.

The hosts resolve ``HOST.lab.test`` through ``/etc/hosts``.
"""

from __future__ import annotations

import base64
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import jinja2

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    DIE_WITH_PARENT,
    LAB,
    Cluster,
    Host,
    eventually,
    lab,
)
from ansible_collections.quorum.etcd.tests.system.mistakes import certificates

MEMBERS = ("etcd1", "etcd2", "etcd3")
DNS_HOST = MEMBERS[0]
HOSTS_FILE_DOMAIN = "lab.test"
OWN_FILES = "/etc/ssl/etcd"
"""The directory on the hosts for the files of ``certificates.make_files``."""

CLIENT_PORTS = (2379, 2479, 2579)
"""The ports at which the writing client looks for the members."""

_NAMESERVER_HOST = "nameserver"
_CLIENT_FILES = "/root/client"
_SHORT_TIMEOUTS = {"etcd_start_timeout": 20, "etcd_gate_timeout": 10, "etcd_dns_timeout": 5}
_RECOVERY_TIMEOUT_SECONDS = 60.0
_WRITER_PAUSE_SECONDS = 0.15
_WRITER_LIFETIME_SECONDS = 3600

T = t.TypeVar("T")


@dataclasses.dataclass(frozen=True)
class Setup:
    """The state of a cluster before its first row. Without own certificates, the collection issues the certificates.

    :ivar values: variables and settings, see ``LabCluster.edit``.
    :ivar has_dns_host: the inventory has the group ``dns``, and the hosts have the packages for DNS.
    """

    name: str
    values: t.Mapping[str, object] = dataclasses.field(default_factory=dict)
    has_own_certificates: bool = False
    has_dns_host: bool = False


def is_variable(name: str) -> bool:
    """Return whether a name is a variable of a role, and not an etcd setting."""
    return "_" in name


def install_files(host: Host, directory: str, files: t.Mapping[str, bytes]) -> None:
    """Write world-readable files to a directory on a host."""
    lines = [f"base64 -d >{name} <<<{base64.b64encode(content).decode()}" for name, content in files.items()]
    host.run(f"mkdir -p {directory} && cd {directory} && bash -e", given="\n".join(lines))


def read_environment(host: Host) -> dict[str, str]:
    """Return the environment of the host's etcd process, or an empty dictionary if etcd does not run."""
    text = host.run("cat /proc/$(pidof -s etcd || echo none)/environ", check=False)
    return dict(entry.split("=", 1) for entry in text.split("\0") if "=" in entry)


class LabCluster(Cluster):
    """Three members with TLS, which the test finds regardless of their ports, units and directories."""

    def __init__(self, hosts: t.Mapping[str, Host], directory: Path) -> None:
        super().__init__(hosts, len(MEMBERS), directory, _SHORT_TIMEOUTS)
        self.controller_dir = directory
        self.member_hosts = [hosts[name] for name in MEMBERS]
        del self.variables["etcd_tls"]
        self.variables.update(
            controller_dir=str(directory),
            nameserver=hosts[_NAMESERVER_HOST].address,
            dns_host_address=hosts[DNS_HOST].address,
        )
        for index, host in enumerate(self.member_hosts):
            prefix, _dot, number = host.address.rpartition(".")
            self.members[host.name].update(
                second_address=f"{prefix}.{int(number) + 10}",
                third_address=f"{prefix}.{int(number) + 20}",
                unused_address=f"{prefix}.{int(number) + 30}",
                next_host=MEMBERS[(index + 1) % len(MEMBERS)],
            )

    def edit(self, values: t.Mapping[str, object]) -> None:
        """Set variables, and settings in ``etcd_settings``, for all members."""
        for name, value in values.items():
            if is_variable(name):
                self.variables[name] = value
            else:
                self.variables["etcd_settings"] = {**self.variables.get("etcd_settings", {}), name: value}

    @contextlib.contextmanager
    def edited(self, values: t.Mapping[str, object]) -> t.Iterator[None]:
        """Edit the inventory, and restore the previous values on exit."""
        previous = dict(self.variables)
        self.edit(values)
        try:
            yield
        finally:
            self.variables.clear()
            self.variables.update(previous)

    def render(self, template: str, host: Host) -> str:
        """Render a template with the inventory's variables for a host."""
        variables = {**self.variables, **self.members[host.name], "inventory_hostname": host.name}
        return str(jinja2.Template(template, undefined=jinja2.StrictUndefined).render(variables))

    def for_each_member(self, function: t.Callable[[Host], T]) -> dict[str, T]:
        """Call a function for all members' hosts at the same time, and return the results by host name."""
        with concurrent.futures.ThreadPoolExecutor(len(MEMBERS)) as pool:
            return dict(zip(MEMBERS, pool.map(function, self.member_hosts)))

    def run_on_members(self, template: str) -> None:
        """Run a shell command, which is a template, on all members' hosts."""
        self.for_each_member(lambda host: host.run(f"set -e; {self.render(template, host)}"))

    def deploy(self, setup: Setup) -> None:
        """Prepare the hosts, and create the cluster."""
        if setup.has_dns_host:
            self.inventory["dns"] = {"hosts": {DNS_HOST: None}}
            # The hosts can only find Debian's mirror until they use the lab's nameserver.
            self.run_on_members(f"{APT} dnsmasq-base python3-dnspython")
        self._prepare_network()
        if setup.has_own_certificates:
            self._install_client_files(*self._install_own_certificates())
        self.edit(setup.values)
        self.site()
        if not setup.has_own_certificates:
            names = ("ca.crt", "operator.crt", "operator.key")
            self._install_client_files(*((self.controller_dir / "pki" / name).read_bytes() for name in names))

    def _prepare_network(self) -> None:
        nameserver = self.hosts[_NAMESERVER_HOST]
        nameserver.write("/root/nameserver.py", Path(__file__).with_name("nameserver.py").read_text())
        nameserver.run("systemd-run --property=Restart=always python3 /root/nameserver.py")
        eventually(lambda: nameserver.run("ss -Hlun sport 53"), "the nameserver listens")
        self.run_on_members(
            "echo nameserver {{ nameserver }} >/etc/resolv.conf;"
            " ip address add {{ second_address }}/24 dev eth0; ip address add {{ third_address }}/24 dev eth0;"
            + "".join(
                f" echo {host.address} {host.name}.{HOSTS_FILE_DOMAIN} >>/etc/hosts;" for host in self.member_hosts
            )
        )

    def _install_own_certificates(self) -> tuple[bytes, bytes, bytes]:
        """Install the user's files, and return the CA certificate, and a certificate and a key for clients."""
        client_address = self.hosts[_NAMESERVER_HOST].address
        files = certificates.make_files([*(host.address for host in self.member_hosts), client_address])
        self.for_each_member(lambda host: install_files(host, OWN_FILES, files[host.address]))
        self.run_on_members(
            f"useradd --system --user-group etcd; cd {OWN_FILES};"
            " chgrp etcd *.key; chmod 640 *.key; chmod 600 root-only.key"
        )
        return files[client_address]["ca.crt"], files[client_address]["member.crt"], files[client_address]["member.key"]

    def _install_client_files(self, authority: bytes, certificate: bytes, key: bytes) -> None:
        """Give the test's clients their own files, so that no run can change what they trust or present."""
        files = {"ca.crt": authority, "client.crt": certificate, "client.key": key}
        (self.controller_dir / "client").mkdir(parents=True)
        for name, content in files.items():
            (self.controller_dir / "client" / name).write_bytes(content)
        self.for_each_member(lambda host: install_files(host, _CLIENT_FILES, files))

    @property
    def client_environment(self) -> dict[str, str]:
        files = {"ETCDCTL_CACERT": "ca.crt", "ETCDCTL_CERT": "client.crt", "ETCDCTL_KEY": "client.key"}
        return {name: str(self.controller_dir / "client" / file) for name, file in files.items()}

    def possible_client_urls(self, host: Host) -> list[str]:
        """Return the URLs at which a member serves clients before or after any correct change."""
        addresses = (host.address, self.members[host.name]["second_address"])
        return [f"https://{address}:{port}" for port in CLIENT_PORTS for address in addresses]

    def ask(self, host: Host, path: str, request: t.Mapping[str, object]) -> dict[str, t.Any]:
        """Send a request from another host to the client URL that a member advertises, and return the response.

        The response has the key ``error`` if the request has failed.
        """
        urls = read_environment(host).get("ETCD_ADVERTISE_CLIENT_URLS")
        if not urls:
            return {"error": "etcd does not run"}
        output = self.hosts[self.members[host.name]["next_host"]].run(
            f"cd {_CLIENT_FILES}; curl --silent --show-error --fail-with-body --max-time 3 --data @-"
            f" --cacert ca.crt --cert client.crt --key client.key {urls.split(',')[-1]}{path} 2>&1",
            given=json.dumps(request),
            check=False,
        )
        try:
            return dict(json.loads(output))
        except ValueError:
            return {"error": output}

    def kill_servers(self) -> None:
        """Kill all servers, which closes every connection. systemd starts them again from their files."""
        self.run_on_members("for unit in $(ps -o unit= -C etcd); do systemctl kill --signal=KILL $unit; done")

    def find_members_that_reject_writes(self) -> dict[str, str]:
        """Wait until each member has accepted a write, and return the last error of each member that has not."""
        errors: dict[str, str] = {}

        def write(host: Host) -> bool:
            response = self.ask(host, "/v3/kv/put", {"key": base64.b64encode(host.name.encode()).decode()})
            errors[host.name] = "" if "header" in response else str(response)
            return not errors[host.name]

        def wait_for_write(host: Host) -> None:
            with contextlib.suppress(TimeoutError):
                eventually(lambda: write(host), f"{host} accepts a write", _RECOVERY_TIMEOUT_SECONDS)

        self.for_each_member(wait_for_write)
        return {name: error for name, error in errors.items() if error}

    def log_to(self, directory: Path) -> None:
        """Keep the output of the following runs in a directory, and remove its previous content."""
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        self.directory = directory

    def save_journals(self) -> None:
        for name, journal in self.for_each_member(lambda host: host.run("journalctl -n 3000", check=False)).items():
            (self.directory / f"{name}.journal").write_text(journal)


@contextlib.contextmanager
def deployed_cluster(setup: Setup, directory: Path) -> t.Iterator[LabCluster]:
    """Yield a new cluster on new hosts, and remove the hosts on exit. ``directory`` gets the controller's files."""
    shutil.rmtree(directory, ignore_errors=True)
    with lab([*MEMBERS, _NAMESERVER_HOST]) as hosts:
        cluster = LabCluster(hosts, directory)
        cluster.deploy(setup)
        yield cluster


class Client:
    """A client that writes continuously, and follows the members to other addresses and ports."""

    def __init__(self, cluster: LabCluster) -> None:
        self._cluster = cluster
        self._file = cluster.directory / "writes"
        self._environment = {**os.environ, **cluster.client_environment}

    @contextlib.contextmanager
    def writing(self) -> t.Iterator[None]:
        """Write during the ``with`` block, which begins after the first acknowledged write."""
        urls = [url for host in self._cluster.member_hosts for url in self._cluster.possible_client_urls(host)]
        options = (f"--life={_WRITER_LIFETIME_SECONDS}", f"--pause={_WRITER_PAUSE_SECONDS}", "--slowdown=5")
        command = [*DIE_WITH_PARENT, str(LAB / "writer.py"), "run", *options, str(self._file), *urls]
        with subprocess.Popen(command, env=self._environment) as process:
            try:
                eventually(self.count_acknowledged_writes, "a write is acknowledged", _RECOVERY_TIMEOUT_SECONDS)
                yield
            finally:
                process.terminate()

    def count_acknowledged_writes(self) -> int:
        return self._file.read_text().count("\nack ") if self._file.exists() else 0

    def count_lost_writes(self, host: Host) -> int:
        """Return how many acknowledged writes a member lacks."""
        urls = self._cluster.possible_client_urls(host)
        command = [str(LAB / "writer.py"), "verify", "--json", str(self._file), *urls]
        done = subprocess.run(command, env=self._environment, capture_output=True, text=True, check=False)
        assert done.stdout, f"the writes cannot be read from {host}: {done.stderr}"
        return int(json.loads(done.stdout)["lost"])
