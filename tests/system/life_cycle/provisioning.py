# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Does what an operator does for a layout: prepares machines and DNS records, and writes the inventory's variables."""

from __future__ import annotations

import contextlib
import json
import shutil
import subprocess
import typing as t
from pathlib import Path

from ...tools.etcd_versions import ETCD_3_5
from ..harness import Cluster, Host, LabNetwork
from . import images, nameserver, own_certificates
from .client import PREFIX, PROBE_KEY, Client, Login
from .layout import Addresses, Auth, Bootstrap, Data, Deployment, Layout, Tls, Wal
from .machines import Machines

DATA_DIRECTORY = "/var/lib/etcd"

_DATA_DISK = "/srv/data"
_WAL_DISK = "/srv/wal"
_WAL_DIRECTORIES = {Wal.INSIDE: f"{DATA_DIRECTORY}/wal", Wal.DISK: f"{_WAL_DISK}/etcd/wal"}
_IMAGE_DIRECTORY = "/srv/images"
_APPLICATION_LOGIN = Login("application", "application-secret")

_ENGINE_PACKAGES = {Deployment.DOCKER: ["docker.io"], Deployment.PODMAN: ["podman", "runc"]}
# The engines cannot keep their overlay file systems on the overlay file system of a test host.
_ENGINE_DISKS = {Deployment.DOCKER: "/var/lib/docker", Deployment.PODMAN: "/var/lib/containers"}
# Podman needs this configuration when it runs inside a container.
_PODMAN_CONFIGURATION = """\
[containers]
default_ulimits = ["memlock=65536:65536", "nofile=10000:10000", "nproc=10000:10000"]
pids_limit = 0
[engine]
runtime = "runc"
"""

_IPV6_UNIT = """\
[Unit]
Before=network-online.target
[Service]
Type=oneshot
ExecStart=sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.eth0.disable_ipv6=0
ExecStart=ip -6 address replace {address}/64 dev eth0 nodad
[Install]
WantedBy=multi-user.target
"""

# etcd 3.5 serves both discovery protocols.
_DISCOVERY_SERVICE = """set -e
mkdir /opt/discovery
curl --silent --fail http://{mirror}/v{version}/etcd-v{version}-linux-amd64.tar.gz |
  tar -xz --strip-components=1 -C /opt/discovery
systemd-run --quiet --service-type=notify /opt/discovery/etcd --data-dir=/var/lib/discovery --enable-v2 \
  --listen-client-urls={url} --advertise-client-urls={url}
"""


class Provisioner:
    """The operator's infrastructure for one layout. ``stack`` stops the services that run on this machine.

    :ivar machines: creates machines that have the layout's disks and packages, and ``volumes``.
    :ivar own_certificates: the operator's CAs, which only a layout with ``Tls.OWN`` uses.
    """

    def __init__(
        self,
        layout: Layout,
        network: LabNetwork,
        directory: Path,
        volumes: t.Sequence[str],
        stack: contextlib.ExitStack,
    ) -> None:
        self._layout = layout
        self._network = network
        self._directory = directory
        self._records: nameserver.Records = {}
        self._discovery_url = ""
        self.own_certificates = own_certificates.OwnCertificates(directory / "own-ca")

        volumes = [*volumes, *self._disks]
        if layout.deployment is not Deployment.SYSTEMD:
            (directory / "images").mkdir()
            stack.callback(shutil.rmtree, directory / "images")
            volumes += [f"{directory / 'images'}:{_IMAGE_DIRECTORY}:ro", _ENGINE_DISKS[layout.deployment]]

        gateway = f"{network.prefix}.1"
        if self._uses_names:
            stack.enter_context(nameserver.serve(gateway, self._records))
            (directory / "resolv.conf").write_text(f"nameserver {gateway}\n")
            volumes.append(f"{directory / 'resolv.conf'}:/etc/resolv.conf:ro")
        if layout.addresses is Addresses.IPV6:
            _add_ipv6_address(gateway)

        packages = _ENGINE_PACKAGES.get(layout.deployment, [])
        if packages or layout.bootstrap is Bootstrap.DNS:
            packages = [*packages, "python3-dnspython"]  # in every image, so that fewer images are built
        self.machines = Machines(network, volumes, images.host_image(packages))
        if layout.bootstrap is Bootstrap.DISCOVERY:
            self._start_discovery_service()

    @property
    def _uses_names(self) -> bool:
        return self._layout.addresses is Addresses.NAMES or self._layout.bootstrap is Bootstrap.DNS

    @property
    def _disks(self) -> list[str]:
        """The mount points of a member's disks."""
        data_disks = {Data.PLAIN: [], Data.LINKED: [_DATA_DISK], Data.MOUNTED: [DATA_DIRECTORY]}[self._layout.data]
        return [*data_disks, _WAL_DISK] if self._layout.wal is Wal.DISK else data_disks

    def _ip_address(self, host: Host) -> str:
        return _ipv6_address(host.address) if self._layout.addresses is Addresses.IPV6 else host.address

    def _start_discovery_service(self) -> None:
        (host,) = self.machines.create([self.machines.unused_address()])
        self._configure_network(host)
        self._discovery_url = f"http://{_url_host(self._ip_address(host))}:2379"
        mirror = f"{self._network.prefix}.2"
        host.run(_DISCOVERY_SERVICE.format(mirror=mirror, version=ETCD_3_5, url=self._discovery_url))

    def _configure_network(self, host: Host) -> None:
        if self._layout.addresses is Addresses.IPV6:
            host.write("/etc/systemd/system/ipv6.service", _IPV6_UNIT.format(address=self._ip_address(host)))
            host.run("systemctl enable --quiet --now ipv6")

    def provide_version(self, version: str) -> None:
        """Make an etcd version available to the machines. The lab's mirror already has the release archives."""
        if self._layout.deployment is not Deployment.SYSTEMD:
            images.save_etcd_image(version, self._directory / "images")

    def cluster_variables(self) -> dict[str, t.Any]:
        """Return the group variables for the layout. They refer to the host variables from ``prepare``."""
        layout = self._layout
        settings: dict[str, t.Any] = {}
        variables: dict[str, t.Any] = {
            "etcd_deployment": layout.deployment.value,
            "etcd_bootstrap": layout.bootstrap.value,
            "etcd_tls": {Tls.NONE: False, Tls.MANAGED: True, Tls.OWN: ""}[layout.tls],
            "etcd_settings": settings,
        }
        if layout.wal is not Wal.DEFAULT:
            settings["wal-dir"] = _WAL_DIRECTORIES[layout.wal]
        if layout.deployment is not Deployment.SYSTEMD:
            variables["etcd_image_sources"] = [f"file://{_IMAGE_DIRECTORY}/{{{{ etcd_version }}}}.tar"]
        if layout.bootstrap is Bootstrap.DISCOVERY:
            variables["etcd_discovery_endpoints"] = [self._discovery_url]

        if layout.tls is Tls.OWN:
            settings.update(own_certificates.SETTINGS)
            loopback_urls = [] if self._uses_names else ["https://127.0.0.1:2379"]
            settings["listen-peer-urls"] = ["https://{{ listen_host }}:2380"]
            settings["listen-client-urls"] = ["https://{{ listen_host }}:2379", *loopback_urls]
            settings["advertise-client-urls"] = ["https://{{ advertised_host }}:2379"]
            if layout.deployment is not Deployment.SYSTEMD:
                variables["etcd_container_mounts"] = [own_certificates.HOST_DIRECTORY]

        if layout.auth is Auth.ON:
            settings["bcrypt-cost"] = 4  # the lowest cost, because the client logs in for each request
            user = {"password": _APPLICATION_LOGIN.password, "readwrite": [f"{PREFIX}*", PROBE_KEY]}
            variables.update(
                etcd_auth=True, etcd_auth_password="root-secret", etcd_users={_APPLICATION_LOGIN.user: user}
            )
        return variables

    def prepare(self, host: Host, member: str, domain: str) -> dict[str, t.Any]:
        """Prepare a blank machine for a member, and return the member's host variables.

        ``domain`` has the DNS records of the member's cluster.
        """
        layout = self._layout
        name, ip_address = f"{member}.{domain}", self._ip_address(host)
        self._configure_network(host)
        self._prepare_disks(host)
        if layout.deployment is Deployment.PODMAN:
            host.write("/etc/containers/containers.conf", _PODMAN_CONFIGURATION)
        self._publish_records(name, domain, ip_address)

        variables: dict[str, t.Any] = {"ansible_host": host.address}
        if layout.addresses is Addresses.NAMES:
            variables["etcd_address"] = name
        elif layout.addresses is Addresses.IPV6 and layout.bootstrap is not Bootstrap.DNS:
            variables["etcd_address"] = ip_address
        if layout.bootstrap is Bootstrap.DNS:
            variables["etcd_dns_domain"] = domain

        if layout.tls is Tls.OWN:
            self.own_certificates.install(host, [ip_address, name, domain] if self._uses_names else [ip_address])
            any_address = "::" if layout.addresses is Addresses.IPV6 else "0.0.0.0"
            variables["listen_host"] = _url_host(any_address if self._uses_names else ip_address)
            variables["advertised_host"] = name if self._uses_names else _url_host(ip_address)
            if not self._uses_names:
                variables["etcd_address"] = ip_address
        return variables

    def _prepare_disks(self, host: Host) -> None:
        for mount_point in self._disks:
            host.run(f"mkdir --mode=700 {mount_point}/lost+found")
        if self._layout.data is Data.LINKED:
            host.run(f"mkdir {_DATA_DISK}/etcd && ln -s {_DATA_DISK}/etcd {DATA_DIRECTORY}")

    def _publish_records(self, name: str, domain: str, ip_address: str) -> None:
        self._records[name, "AAAA" if ":" in ip_address else "A"] = [ip_address]
        suffix = "" if self._layout.tls is Tls.NONE else "-ssl"
        for service, port in (("server", 2380), ("client", 2379)):
            key = (f"_etcd-{service}{suffix}._tcp.{domain}", "SRV")
            self._records[key] = sorted({*self._records.get(key, []), f"0 0 {port} {name}."})

    def client(self, cluster: Cluster, host: Host) -> Client:
        """Return an application's client of the server on a host."""
        certificate_directory = {
            Tls.NONE: None,
            Tls.MANAGED: Path(cluster.variables["etcd_tls_dir"]),
            Tls.OWN: self.own_certificates.directory,
        }[self._layout.tls]
        login = _APPLICATION_LOGIN if self._layout.auth is Auth.ON else None
        return Client(self._ip_address(host), certificate_directory, login)


def _ipv6_address(ipv4_address: str) -> str:
    """Return the IPv6 address that belongs to an IPv4 address of a lab."""
    *_prefix, lab_number, host_number = ipv4_address.split(".")
    return f"fd79:{lab_number}::{host_number}"


def _url_host(ip_address: str) -> str:
    return f"[{ip_address}]" if ":" in ip_address else ip_address


def _add_ipv6_address(gateway: str) -> None:
    """Give this machine an IPv6 address on the lab's bridge. The address is removed with the bridge."""
    shown = subprocess.run(["ip", "-json", "address", "show", "to", gateway], stdout=subprocess.PIPE, check=True)
    (bridge,) = (link["ifname"] for link in json.loads(shown.stdout) if "ifname" in link)
    subprocess.run(["ip", "address", "add", f"{_ipv6_address(gateway)}/64", "dev", bridge, "nodad"], check=True)
