# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read from a member's host which value is in effect. No reader uses the collection's code or its output."""

from __future__ import annotations

import json
import typing as t
import urllib.parse

from ansible_collections.quorum.etcd.tests.system.harness import Host
from ansible_collections.quorum.etcd.tests.system.mistakes.cluster import DNS_HOST, LabCluster, read_environment

Reader = t.Callable[[LabCluster, Host], str]

_PID = "$(pidof -s etcd)"


def output_of(template: str) -> Reader:
    """Return a reader for the output of a shell command."""
    return lambda cluster, host: host.run(cluster.render(template, host), check=False).strip()


def on_dns_host(reader: Reader) -> Reader:
    """Return a reader that reads from the DNS host instead of the member's host."""
    return lambda cluster, _host: reader(cluster, cluster.hosts[DNS_HOST])


def process_setting(name: str) -> Reader:
    """Return a reader for a setting of the running process."""
    variable = f"ETCD_{name.upper().replace('-', '_')}"
    return lambda _cluster, host: read_environment(host).get(variable, "")


def process_property(column: str) -> Reader:
    """Return a reader for a column of ``ps``, such as ``user`` or ``unit``."""
    return output_of(f"ps -o {column}:64= -p {_PID}")


def open_file(pattern: str) -> Reader:
    """Return a reader for the part of the server's open files that matches a Perl regular expression."""
    return output_of(f"readlink /proc/{_PID}/fd/* | grep -oP '{pattern}' | sort -u")


def listeners(port: str) -> Reader:
    """Return a reader for the addresses on which the host listens at a TCP port. ``*`` stands for all addresses."""
    return output_of(f"ss -Hltn sport {port} | grep -oP '\\S+(?=:{port} )' | sed 's/^0.0.0.0$/*/' | sort | xargs")


def unit_file_line(pattern: str) -> Reader:
    """Return a reader for the part of the server's unit file that matches a Perl regular expression."""
    return output_of(f"systemctl cat $(ps -o unit:64= -p {_PID}) | grep -oP -m1 '{pattern}'")


def json_field(path: str, key: str) -> Reader:
    """Return a reader for a value in a JSON file."""
    return lambda _cluster, host: str(json.loads(host.run(f"cat {path}"))[key])


def client_setting(variable: str) -> Reader:
    """Return a reader for a variable with which ``etcdctl`` connects on the host."""
    return output_of(f". /etc/etcd/etcdctl.env; echo ${variable}")


def certificate_name(name: str) -> Reader:
    """Return a reader that gives ``name`` if the certificate that the server presents contains that name."""

    def read(_cluster: LabCluster, host: Host) -> str:
        address = read_environment(host)["ETCD_ADVERTISE_CLIENT_URLS"].rpartition("//")[2]
        names = host.run(f"openssl s_client -connect {address} | openssl x509 -noout -ext subjectAltName")
        return name if f"DNS:{name}" in names.replace(",", " ").split() else names

    return read


def dns_answer(name: str, kind: str) -> Reader:
    """Return a reader for the sorted records with which the host's nameserver answers a query."""
    program = f"import dns.resolver; print(*sorted(map(str, dns.resolver.resolve('{name}', '{kind}'))), sep=', ')"
    return output_of(f'python3 -c "{program}"')


def trusted_ca_count(_cluster: LabCluster, host: Host) -> str:
    return host.run(f"grep -c 'BEGIN CERTIFICATE' {read_environment(host)['ETCD_TRUSTED_CA_FILE']}").strip()


def _member_list_entry(cluster: LabCluster, host: Host) -> dict[str, t.Any]:
    response = cluster.ask(host, "/v3/cluster/member/list", {"linearizable": True})
    assert "header" in response, f"{host} does not list the members: {response}"
    members: list[dict[str, t.Any]] = response["members"]
    return next(member for member in members if member["ID"] == response["header"]["member_id"])


def member_name(cluster: LabCluster, host: Host) -> str:
    return str(_member_list_entry(cluster, host)["name"])


def client_urls(cluster: LabCluster, host: Host) -> str:
    return ",".join(_member_list_entry(cluster, host)["clientURLs"])


def client_schemes(cluster: LabCluster, host: Host) -> str:
    return ",".join(sorted(url.partition(":")[0] for url in _member_list_entry(cluster, host)["clientURLs"]))


def client_port(cluster: LabCluster, host: Host) -> str:
    return ",".join(str(urllib.parse.urlsplit(url).port) for url in _member_list_entry(cluster, host)["clientURLs"])


def peer_address(cluster: LabCluster, host: Host) -> str:
    return ",".join(str(urllib.parse.urlsplit(url).hostname) for url in _member_list_entry(cluster, host)["peerURLs"])


def peer_port(cluster: LabCluster, host: Host) -> str:
    return ",".join(str(urllib.parse.urlsplit(url).port) for url in _member_list_entry(cluster, host)["peerURLs"])


executable_directory = output_of(f"dirname $(readlink /proc/{_PID}/exe)")
data_directory = open_file(".*(?=/member/snap/db$)")
wal_directory = open_file(".*(?=/[^/]*[.]wal$)")
