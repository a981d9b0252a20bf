# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a cluster whose certificates the collection manages."""

from __future__ import annotations

import builtins
import dataclasses
import datetime as dt
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    InternalObservations,
    Member,
    ObservedCertificate,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedRevocationList,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import next_change, parse_member_lifetime
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster as HostsOfCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import CONVERGE, AbsentHost, Operation
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import make_key
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.client_access import (
    plan_client_access,
    record_requested_revocations,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import KINDS, Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.secure import (
    Secured,
    certificate_files_options,
    make_signer,
    plan_cluster_tls,
)

NOW = dt.datetime.now(dt.timezone.utc)
YEAR = dt.timedelta(days=365)


class Cluster:
    """Three fake members, and the directory of their CAs."""

    def __init__(self, path: Path, **variables: t.Any) -> None:
        self.now = NOW
        self.behind = 0.0  # seconds by which the hosts' clocks are
        self.temporary: tuple[str, ...] = ()  # addresses of each host
        self.stopped_hosts: tuple[str, ...] = ()
        self.operation: Operation = CONVERGE
        self.members: tuple[Member, ...] | None = None
        self.directory = Directory(str(path))
        self.specs = [
            MemberSpec(
                host=f"etcd{number}",
                cluster="etcd",
                name=f"etcd{number}",
                address=f"10.0.0.{number}",
                version="3.6.16",
                release="/opt/etcd/3.6.16",
                data_dir="/var/lib/etcd",
                config_dir="/etc/etcd",
                service="etcd",
                machine=f"m{number}",
                tls_dir=str(path),
            )
            for number in (1, 2, 3)
        ]
        self.set(**variables)
        self.keys = {spec.host: {leaf: make_key()[1] for leaf in ("peer", "server")} for spec in self.specs}
        self.files: dict[str, dict[str, str]] = {spec.host: {} for spec in self.specs}
        self.revocation_lists: dict[str, ObservedRevocationList] = {}
        self.environments: dict[str, dict[str, str]] = {spec.host: {} for spec in self.specs}

    def set(self, **variables: t.Any) -> None:
        self.specs = [dataclasses.replace(spec, **variables) for spec in self.specs]

    def observe(self) -> dict[str, ObservedHost]:
        found = {}
        endpoint = ObservedEndpoint("", healthy=True, members=self.members)
        for spec in self.specs:
            environment = self.environments[spec.host]
            running = bool(environment)
            certificates = (
                ObservedCertificate(f"/etc/etcd/tls/{name}", text, ("cert-file",) if name == "server.crt" else ())
                for name, text in self.files[spec.host].items()
            )
            found[spec.host] = ObservedHost(
                nonce=spec.host,
                system=ObservedSystem(
                    spec.host,
                    spec.address,
                    (spec.address, *self.temporary),
                    "amd64",
                    "Debian",
                    "Debian",
                    "12",
                    "systemd",
                    temporary=self.temporary,
                ),
                service=ObservedService("etcd", exists=running),
                files=ObservedFiles(environment=environment or None),
                data=ObservedData("/var/lib/etcd", "", "initialised" if running else "absent", member_id=spec.host),
                process=ObservedProcess(1, "/opt/etcd/3.6.16/etcd", environment, 0.0) if running else None,
                local=endpoint if running and spec.host not in self.stopped_hosts else None,
                certificates=tuple(certificates),
                clock=self.now.timestamp() - self.behind,
                internal=InternalObservations(revocation_list=self.revocation_lists.get(spec.host)),
            )
        return found

    def plan(self, *, new_authority: bool = False, absent: t.Collection[str] = ()) -> Secured:
        specs = [spec for spec in self.specs if spec.host not in absent]
        observed = {host: found for host, found in self.observe().items() if host not in absent}
        change = next_change(specs, observed, complete=not absent)

        hosts = HostsOfCluster(
            "etcd", tuple(specs), observed, tuple(AbsentHost(host, host, "is down") for host in absent), ()
        )._replace(operation=self.operation)

        def secured() -> Secured:
            planned = plan_cluster_tls(
                hosts, change, self.directory, self.now, complete=not absent, new_authority=new_authority
            )
            return plan_client_access(planned, hosts, self.directory, self.now)

        planned = secured()
        if planned.update is not None:
            self.directory.apply(planned.update, self.now)
            planned = secured()
        record_requested_revocations(hosts, self.directory)
        self.unfinished = change.unfinished or planned.needed.unfinished
        return planned

    def run(self, *, absent: t.Collection[str] = (), new_authority: bool = False) -> list[builtins.set[str]]:
        """Apply plans until nothing is left to do, and return the names of the settings that each plan changed."""
        rounds = []
        for number in range(6):
            planned = self.plan(new_authority=new_authority and not number, absent=absent)
            for host, leaves in planned.needed.leaves.items():
                self.certify(planned, host, leaves)
            changed: set[str] = set()
            for spec in planned.specs:
                environment = desired_member(spec).environment
                before = self.environments[spec.host]
                if before != environment:
                    changed |= {name for name in {*environment, *before} if before.get(name) != environment.get(name)}
                    self.environments[spec.host] = environment
            if not changed and not planned.needed.leaves:
                break
            rounds.append(changed)
            if not self.unfinished:
                break
        return rounds

    def certify(self, planned: Secured, host: str, leaves: t.Sequence[str]) -> None:
        spec = next(spec for spec in planned.specs if spec.host == host)
        digests = dict(zip(KINDS, (spec.connections.client_trust, spec.connections.peer_trust)))
        names = sorted(planned.needed.names[host].signed)
        lifetime = parse_member_lifetime(spec.tls_member_lifetime)
        sign = make_signer(self.directory, self.now, names, leaves, digests, "etcd", configured_lifetime=lifetime)
        files = sign(self.keys[host])
        for name in certificate_files_options(spec, self.observe()[host], desired_member(spec).environment).get(
            "absent", []
        ):
            del self.files[host][name]
        self.files[host].update(files)
        if host in planned.needed.revocation_lists:
            self.revocation_lists[host] = ObservedRevocationList(planned.needed.revocation_lists[host])

    def urls(self) -> builtins.set[tuple[str, str]]:
        """Return the pairs of client and peer URL schemes on which the members listen."""
        return {
            (
                ",".join(dict.fromkeys(url.partition(":")[0] for url in found["ETCD_LISTEN_CLIENT_URLS"].split(","))),
                found["ETCD_LISTEN_PEER_URLS"].partition(":")[0],
            )
            for found in self.environments.values()
        }
