# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A simulated cluster after a failover, and its lost data center.

The decisions are those of the collection, and TLS handshakes are real, in memory. etcd itself is reduced to member
lists: a cluster has quorum if most of its voters run and are on the same network.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import itertools
import random
import ssl
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._cluster import fencing_rules as fencing
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id, member_id, quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    FenceRecord,
    Member,
    ObservedData,
    ObservedFence,
    ObservedFiles,
    ObservedHost,
    ObservedService,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.check import judge_answers
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.probe import build_context
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.peer_connection import peer_connection
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner import left_behind_members as planning
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.fencing import diagnose_fencing
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_system
from ansible_collections.quorum.etcd.tests.unit.support import peer_pki

NO_TLS, MANAGED = "no TLS", "managed"
TLS_KINDS = (NO_TLS, MANAGED, *peer_pki.KINDS)
COARSE_STEP = 1 << 56
"""For ``lineage.STEP``: with the real value, each restore takes a second."""

_HANDSHAKE_ROUNDS = 4


class Credentials(t.NamedTuple):
    """The CAs that a member trusts, by name, and its certificate, which the first of these CAs has signed."""

    kind: str
    cas: tuple[str, ...]
    validity: tuple[int, int] = peer_pki.VALID


class Pki:
    """Issues the files for credentials, and remembers the results of handshakes."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._numbers = itertools.count()
        self._ca = functools.lru_cache(maxsize=None)(self._create_ca)
        self.environment = functools.lru_cache(maxsize=None)(self._issue)
        self.handshake = functools.lru_cache(maxsize=None)(self._shake_hands)

    def _create_ca(self, kind: str, name: str) -> peer_pki.PeerCa:
        return peer_pki.PeerCa(self._directory, f"{kind}-{name}", peer_pki.PLAIN if kind == MANAGED else kind)

    def _issue(self, credentials: Credentials) -> dict[str, str]:
        cas, name = [self._ca(credentials.kind, name) for name in credentials.cas], f"member{next(self._numbers)}"
        bundle = self._directory / f"{name}-trusted.crt"
        bundle.write_text("".join(Path(ca.path).read_text() for ca in cas))
        settings = {**cas[0].issue(name, validity=credentials.validity), "peer-trusted-ca-file": str(bundle)}
        return peer_pki.as_environment(settings)

    def _shake_hands(
        self, make_context: t.Callable[[t.Mapping[str, str]], ssl.SSLContext], client: Credentials, server: Credentials
    ) -> bool:
        """Return whether both ends accept each other. The server verifies its clients as etcd does."""
        files = self.environment(server)
        listener = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        listener.load_cert_chain(files["ETCD_PEER_CERT_FILE"], files["ETCD_PEER_KEY_FILE"])
        listener.load_verify_locations(files["ETCD_PEER_TRUSTED_CA_FILE"])
        listener.verify_mode, listener.verify_flags = ssl.CERT_REQUIRED, ssl.VERIFY_X509_PARTIAL_CHAIN
        forth, back = ssl.MemoryBIO(), ssl.MemoryBIO()
        ends = (
            make_context(self.environment(client)).wrap_bio(back, forth, server_hostname="127.0.0.1"),
            listener.wrap_bio(forth, back, server_side=True),
        )
        try:
            for end in ends * _HANDSHAKE_ROUNDS:
                with contextlib.suppress(ssl.SSLWantReadError):
                    end.do_handshake()
        except ssl.SSLError:
            return False
        return True


@dataclasses.dataclass
class Etcd:
    """A cluster: its ID, and its members by name, with whether each votes."""

    id: str
    members: dict[str, bool]

    @property
    def listing(self) -> list[Member]:
        return [Member(name, name, (url_of(name),), is_learner=not votes) for name, votes in self.members.items()]


@dataclasses.dataclass
class Machine:
    """A host with a member's data. Hosts on the same ``network`` can reach each other."""

    name: str
    cluster: Etcd
    credentials: Credentials | None
    record: FenceRecord = dataclasses.field(default_factory=FenceRecord)
    is_running: bool = True
    network: str = ""
    has_wrong_clock: bool = False
    resolves_names: bool = True


def url_of(name: str) -> str:
    return f"https://{name}:2380"


class Fencing:
    """The collection's fencing decisions, which a test can override."""

    @staticmethod
    def make_context(environment: t.Mapping[str, str]) -> ssl.SSLContext:
        return build_context(peer_connection(environment, str))

    def restored_id(self, old_id: str, names: t.Iterable[str]) -> str:
        urls = [(url_of(name),) for name in names]
        token = lineage.choose_token(old_id, urls, old_id, is_fenced=True, is_first_failover=True)
        return cluster_id(member_id(member_urls, token) for member_urls in urls)

    def check(self, world: World, machine: Machine, *, is_running: bool) -> ObservedFence:
        """Do what ``_instance/fencing/check`` does, with the simulated data and network."""
        listed = machine.cluster.members
        member = fencing.LocalMember(machine.cluster.id, machine.record.former_ids, not listed[machine.name])
        names = {*listed, *machine.record.members} - {machine.name}
        answers = [world.ask(machine, fencing.Peer(name, url_of(name), name in listed)) for name in sorted(names)]
        return judge_answers(member, machine.record, answers, None if is_running else fencing.Start(1e9))

    def select_left_behind(self, record: FenceRecord, members: t.Sequence[Member]) -> list[str]:
        return [member.label for member in planning.find_left_behind_in_record(record, members)]


class World:
    """Two simulated clusters: ``old`` is in the lost data center, and ``new`` resulted from the failover."""

    def __init__(self, chance: random.Random, pki: Pki, product: Fencing) -> None:
        self.chance, self.pki, self.product = chance, pki, product
        self.kind = chance.choice(TLS_KINDS)
        self.credentials = None if self.kind == NO_TLS else Credentials(self.kind, ("first",))
        self.history = [self.kind]
        self.plan_has_warned = False
        self._numbers = itertools.count(1)
        fra = [f"fra{number}" for number in range(chance.choice([1, 3, 5]))]
        ams = [f"ams{number}" for number in range(chance.choice([1, 3]))]
        self.old = Etcd(f"{chance.getrandbits(63):x}", {**dict.fromkeys(fra, True), **dict.fromkeys(ams, False)})
        self.new = Etcd(product.restored_id(self.old.id, ams), dict.fromkeys(ams, True))
        record = FenceRecord({name: url_of(name) for name in self.old.members}, (self.old.id,))
        self.machines = {name: Machine(name, self.new, self.credentials, record) for name in ams}
        keeps_running = chance.random() < 0.5
        self.history.append(f"{len(fra)} lost and {'running' if keeps_running else 'off'}, {len(ams)} took over")
        for name in fra:
            self.machines[name] = Machine(name, self.old, self.credentials, is_running=keeps_running, network="lost")

    def machines_of(self, cluster: Etcd) -> list[Machine]:
        return [machine for machine in self.machines.values() if machine.cluster is cluster]

    def has_quorum(self, machine: Machine) -> bool:
        voters = [name for name, votes in machine.cluster.members.items() if votes]
        near = [other for other in self.machines_of(machine.cluster) if other.network == machine.network]
        return machine.is_running and sum(other.is_running for other in near) >= quorum(len(voters))

    def serves(self, cluster: Etcd) -> bool:
        """Return whether a cluster accepts writes on the network of the new cluster."""
        return any(self.has_quorum(machine) and not machine.network for machine in self.machines_of(cluster))

    def ask(self, machine: Machine, peer: fencing.Peer) -> fencing.Answer:
        server = self.machines.get(peer.name)
        if not machine.resolves_names and peer.name.startswith("ams"):
            return fencing.Answer(peer, is_unresolved=True)
        if server is None or not server.is_running or server.network != machine.network:
            return fencing.Answer(peer)
        if not self.connects(machine, server):
            return fencing.Answer(peer, rejection="TLS")
        return fencing.Answer(peer, server.cluster.id, has_served=True, has_quorum=self.has_quorum(server))

    def connects(self, client: Machine, server: Machine) -> bool:
        if client.credentials is None or server.credentials is None:
            return client.credentials == server.credentials
        seen = server.credentials
        if client.has_wrong_clock and seen.validity == peer_pki.VALID:
            seen = seen._replace(validity=peer_pki.NOT_YET_VALID)
        return self.pki.handshake(self.product.make_context, client.credentials, seen)

    def start(self, machine: Machine) -> None:
        observed = self.product.check(self, machine, is_running=False)
        machine.is_running = not (observed.stop or observed.doubt)

    def watch(self) -> None:
        """Run the fencing check once on each running member of both data centers, in random order."""
        machines = [*self.machines_of(self.old), *self.machines_of(self.new)]
        for machine in self.chance.sample(machines, len(machines)):
            machine.is_running = machine.is_running and not self.product.check(self, machine, is_running=True).stop

    def observe(self, machine: Machine) -> ObservedHost:
        data = ObservedData("/data", "/data/wal", "initialised", machine.name, machine.cluster.id)
        fence = self.product.check(self, machine, is_running=machine.is_running)
        service = ObservedService("etcd", exists=True)
        return ObservedHost("", make_system(machine.name), service, ObservedFiles(), data, fence=fence)

    def report(self, cluster: Etcd) -> list[str]:
        """Return what the status and the plan show for the hosts of a cluster."""
        observed = {machine.name: self.observe(machine) for machine in self.machines_of(cluster) if not machine.network}
        findings = diagnose_fencing(observed, {name: name for name in observed})
        return [*planning.describe_problems(observed), *map(str, findings)]

    # --- runs of quorum.etcd.site for the data center that has taken over, which may be killed ---

    def run(self, remove: t.Collection[str] = ()) -> tuple[FenceRecord, list[str]]:
        """Simulate a run that may be killed before it has written the fence record to all members.

        Return the record and the names of the left-behind members.
        """
        machines = self.machines_of(self.new)
        merged = planning.merge_records(map(self.observe, machines), self.new.id)
        staying = [member for member in self.new.listing if member.name not in remove]
        record = planning.prune_record(merged, self.new.listing, staying, remove)
        lost = self.product.select_left_behind(record, self.new.listing)
        self.plan_has_warned = self.plan_has_warned or bool(lost)
        for machine in machines:
            if self.chance.random() < 0.8:
                machine.record = record
        return record, lost

    def join(self, name: str = "") -> None:
        name, record = name or f"new{next(self._numbers)}", self.run()[0]
        self.new.members[name] = True
        self.machines[name] = Machine(name, self.new, self.credentials, record)

    def leave(self) -> None:
        name = self.chance.choice(list(self.new.members))
        record, lost = self.run()
        staying = [member for member in self.new.listing if member.name != name]
        if staying and (not lost or planning.find_members_at_recorded_addresses(record, staying)):
            self.run([name])
            del self.new.members[name], self.machines[name]

    def replace(self) -> None:
        """Make a member lose its disk and join again at the same address."""
        if len(self.new.members) >= 3:
            machine = self.chance.choice(self.machines_of(self.new))
            machine.record = FenceRecord()
            self.join(machine.name)

    def rotate_ca(self) -> None:
        """Rotate the new cluster's CA. Only a managed CA keeps the previous CA trusted for left-behind members."""
        lost = self.run()[1]
        if self.credentials is not None:
            keeps = self.kind == MANAGED and lost
            cas = (*self.credentials.cas[:1], "second") if keeps else ("second",)
            self.credentials = self.credentials._replace(cas=cas)
            for machine in self.machines_of(self.new):
                machine.credentials = self.credentials

    # --- what happens in the lost data center ---

    def expire_certificates(self) -> None:
        for machine in self.machines_of(self.old):
            if machine.credentials is not None:
                machine.credentials = machine.credentials._replace(validity=peer_pki.EXPIRED)

    def set_clocks_back(self) -> None:
        for machine in self.machines_of(self.old):
            machine.has_wrong_clock = True

    def break_dns(self) -> None:
        for machine in self.machines_of(self.old):
            machine.resolves_names = False

    def reuse_machines(self) -> None:
        """Give some lost hosts an unrelated cluster with the same member names, and possibly the same CA."""
        lost = [machine.name for machine in self.machines_of(self.old)]
        names = self.chance.sample(lost, self.chance.randint(0, len(lost)))
        # One ID in 4,096 looks related by chance. With the coarse step, it would be one in four.
        candidates = (f"{self.chance.getrandbits(64):x}" for _attempt in itertools.count())
        ids = (self.old.id, self.new.id)
        unrelated = next(other for other in candidates if not any(lineage.is_related(own, other) for own in ids))
        cluster = Etcd(unrelated, dict.fromkeys(names, True))
        credentials = self.chance.choice([self.credentials, None, Credentials(MANAGED, ("unrelated",))])
        self.machines.update({name: Machine(name, cluster, credentials) for name in names})
        if self.chance.random() < 0.5:
            self.run(names)
