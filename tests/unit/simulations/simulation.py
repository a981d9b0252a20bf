# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates etcd clusters in memory, and runs that execute plans on them.

The simulation follows etcd in these respects:

* Bootstrap: IDs derive from the peer URLs and the token, and the Raft log begins with one entry for each member. A
  member's first start asks its peers whether it has started before. The re-bootstrap guard makes an empty member exit.
* Raft: a member only wins an election if its log is as current as the logs of a majority, and a write is acknowledged
  once a majority has it.
* Membership: there is one learner at a time unless the members allow more, and a change needs a connected majority. A
  removed member exits, and a learner that returns without data panics.
* Versions: the cluster version rises once all members run a newer version, and falls with a downgrade. Servers older
  than the cluster version exit, and 3.7 must not find log entries that 3.5 wrote.

Which member leads and which members lag is random. A member that listens at another address than its listed address
counts as down, although etcd might still reach it.

A run observes, plans, and executes the plan as a series of effects, such as writing a file or starting a process. The
run can be killed before any effect. ``Broken`` is raised if a run violates a guarantee.
"""

from __future__ import annotations

import copy
import dataclasses
import random
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._cluster import fencing_rules as fencing
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import (
    cluster_id,
    evaluate_quorum_gate,
    initial_cluster_for_join,
    member_id,
    parse_initial_cluster,
    quorum,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.switchover import next_change
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.version import refuse_skipped_minor_version
from ansible_collections.quorum.etcd.plugins.module_utils._core.choices import CANCEL_DOWNGRADE
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Desired,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedRelease,
    ObservedService,
    ObservedSystem,
    Status,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.member_list import max_learners
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan, with_name
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import (
    AbsentHost,
    Plan,
    PlanOptions,
    Step,
    Turn,
    classify_host,
    find_restart_changes,
    plan,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Result, Timing, generate_step_calls

Environment = dict[str, str]
RELEASES = ("3.5.18", "3.5.19", "3.5.35", "3.6.14", "3.6.16", "3.7.3")
UNIT = "[Service]\nExecStart=/etc/etcd/release/etcd\n"
UNWRITABLE_LOG = "/nowhere/etcd.log"  # a setting that passes the validation, but makes etcd exit


class Broken(AssertionError):
    """A run has violated a guarantee."""


class Killed(Exception):
    """The run was killed. Its effects so far remain."""


class Failed(Exception):
    """A host failed in its turn."""


def refusals_by_code(error: Refused) -> dict[str, list[str]]:
    """Return the subjects of a plan's refusals by code, so that tests do not depend on the wording."""
    found: dict[str, list[str]] = {}
    for refusal in error.details["refusals"]:
        found.setdefault(refusal["code"], []).append(refusal["subject"])
    return {code: sorted(subjects) for code, subjects in found.items()}


# --- what is desired -----------------------------------------------------------------------------------------------


def host_name(number: int) -> str:
    return f"etcd{number}"


def peer_url(number: int) -> str:
    return f"http://10.0.0.{number}:2380"


def other_url(number: int) -> str:
    """Return an alternative peer URL for the host."""
    return f"http://10.0.1.{number}:2380"


def mistyped_url(number: int) -> str:
    """Return a peer URL that no machine has."""
    return f"http://192.0.2.{number}:2380"


def client_url(number: int) -> str:
    return f"http://10.0.0.{number}:2379"


def make_desired(
    number: int, *, version: str = "3.6.16", name: str = "", settings: Environment | None = None, **more: t.Any
) -> Desired:
    """Return the desired state of the member on host ``number``, counted from 1."""
    name = name or host_name(number)
    values: dict[str, t.Any] = {
        "host": host_name(number),
        "name": name,
        "peer_urls": (peer_url(number),),
        "client_urls": (client_url(number),),
        "version": version,
        "release": f"/opt/etcd/{version}",
        "unit": UNIT,
        "data_dir": "/var/lib/etcd",
        "config_dir": "/etc/etcd",
        "service": "etcd",
        **more,
    }
    environment = {
        "ETCD_NAME": name,
        "ETCD_DATA_DIR": values["data_dir"],
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": ",".join(values["peer_urls"]),
        "ETCD_INITIAL_CLUSTER": ",".join(f"{name}={url}" for url in values["peer_urls"]),
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
        "QUORUM_CONFIG_DIGEST": "0123456789abcdef",
        **(settings or {}),
    }
    return Desired(environment=environment, **values)


# --- hosts --------------------------------------------------------------------------------------------------------


class Entry(t.NamedTuple):
    """An entry in the Raft log.

    ``kind`` is ``member`` (from the bootstrap), ``lead``, ``publish``, ``write`` or ``change``. ``old`` means that the
    entry was written through etcd's v2 API.
    """

    term: int
    kind: str
    member: str = ""
    value: str = ""
    old: bool = False


@dataclasses.dataclass
class Data:
    """A data directory with its WAL (``log``), its hard state (``term``), and the membership that the WAL produces.

    ``snapshot`` is the number of log entries that a Raft snapshot covers. For restored data, ``restored`` is the time
    of the restore, ``former`` has the cluster's previous IDs, and ``others`` has its previous members.
    """

    member: str
    cluster: str
    log: tuple[Entry, ...]
    urls: dict[str, tuple[str, ...]]
    term: int = 1
    learners: frozenset[str] = frozenset()
    snapshot: int = 0
    restored: int = 0
    former: tuple[str, ...] = ()
    end: tuple[int, int] = (0, 0)
    others: frozenset[str] = frozenset()

    @property
    def v2_index(self) -> int:
        old = [index for index, entry in enumerate(self.log, start=1) if entry.old and index > self.snapshot]
        return old[-1] if old else 0

    @property
    def voters(self) -> set[str]:
        return set(self.urls) - self.learners

    @property
    def stored_commit_index(self) -> int:
        """The commit index in the WAL, which etcd only stores together with the next entry."""
        return max(len(self.log) - 1, 0)

    @property
    def has_served(self) -> bool:
        return any(entry.kind == "publish" for entry in self.log)

    def follow(self, other: Data) -> None:
        if len(self.log) < other.snapshot:  # the leader sends its Raft snapshot instead of the entries that it covers
            self.snapshot = other.snapshot
        self.log, self.urls, self.term, self.learners = other.log, dict(other.urls), other.term, other.learners

    @property
    def reach(self) -> tuple[int, int]:
        """The term and index of the last log entry, which elections compare."""
        return (self.log[-1].term, len(self.log)) if self.log else (0, 0)


@dataclasses.dataclass
class Process:
    """A running etcd server. ``served`` means that the server has had a leader at some time."""

    environment: Environment
    release: str
    number: int
    served: bool = False

    @property
    def line(self) -> tuple[int, int]:
        return line_of(self.release)

    @property
    def urls(self) -> tuple[str, ...]:
        """The URLs at which peers reach the server."""
        return tuple(self.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"].split(","))

    @property
    def reached(self) -> bool:
        return not any(url.startswith("http://192.0.2.") for url in self.urls)


@dataclasses.dataclass
class PreviousFiles:
    environment: Environment | None
    release: str | None
    unit: str | None


def _lasting_settings(environment: Environment) -> Environment:
    """Return the settings without the settings that only matter for a first start."""
    return {name: value for name, value in environment.items() if not name.startswith("ETCD_INITIAL_CLUSTER")}


@dataclasses.dataclass
class Host:
    """A machine with one instance.

    ``data`` is ``None`` if the host has no data, and ``scraps`` means that the data directory has other files.
    ``prepared`` is the data that a restore has staged. Only machines in the same ``place`` can reach each other.
    """

    number: int
    environment: Environment | None = None
    bootstrap: Environment | None = None
    unit: str | None = None
    release: str | None = None
    previous: PreviousFiles | None = None
    enabled: bool = False
    data: Data | None = None
    scraps: bool = False
    aside: int = 0
    process: Process | None = None
    reachable: bool = True
    prepared: Data | None = None
    place: str = ""

    @property
    def name(self) -> str:
        return host_name(self.number)

    @property
    def runs_with_its_files(self) -> bool:
        """Whether a server runs with the release and the settings that are on the disk now."""
        if self.process is None or self.environment is None:
            return False
        has_settings = _lasting_settings(self.process.environment) == _lasting_settings(self.environment)
        return has_settings and self.process.release == self.release


class Acknowledged(t.NamedTuple):
    cluster: str
    value: str


class World:
    """Hosts and the clusters that run on them."""

    def __init__(self, size: int, chance: random.Random) -> None:
        self.hosts = [Host(number) for number in range(1, size + 1)]
        self.chance = chance
        self.leaders: dict[str, str] = {}
        self.acknowledged: list[Acknowledged] = []
        self.homes: dict[str, int] = {}
        self.lost: set[str] = set()
        self.ruined = False  # more disks were lost than a cluster survives
        self.identities = 0
        self.processes = 0
        self.writes = 0
        self.nonce = 0
        self.unsettled = False  # an election is in progress during the observation
        self.shows_silent_peers = False  # whether the leader reports the members that it does not reach
        self.binds = True  # whether a server starts even if its address is mistyped
        self.datacenters: dict[str, str] = {}  # by host; if set, the units have the fencing check
        self.versions: dict[str, tuple[int, int]] = {}
        self.targets: dict[str, tuple[int, int]] = {}
        self.cold_started: set[tuple[str, tuple[int, int]]] = set()

    def host(self, name: str) -> Host:
        return next(host for host in self.hosts if host.name == name)

    # --- etcd ---

    def group(self, cluster: str, config: Data | None = None) -> list[Host]:
        """Return the hosts that run a server with this cluster's data.

        With ``config``, return only the hosts that are reachable at the peer URLs that ``config`` lists for them.
        """
        found = [host for host in self.hosts if host.process and host.data and host.data.cluster == cluster]
        if config is None:
            return found
        found = [host for host in found if host.process and host.process.reached]
        return [h for h in found if h.data and h.process and config.urls.get(h.data.member) == h.process.urls]

    def leader(self, cluster: str) -> Host | None:
        """Return the leader, or ``None`` without a quorum. Hold an election if that is necessary and possible."""
        group = self.group(cluster)
        for host in group:
            if host.data and host.data.member == self.leaders.get(cluster) and self._has_quorum(host.data):
                return host
        self.leaders.pop(cluster, None)
        able = [host for host in group if host.data and self._can_win(host, host.data)]
        return self._elect(self.chance.choice(able)) if able else None

    def _peers(self, config: Data) -> list[Host]:
        """Return the voters that run, and that the member with this data can reach."""
        place = next((host.place for host in self.hosts if host.data is config), "")
        near = [host for host in self.group(config.cluster, config) if host.place == place]
        return [host for host in near if host.data and host.data.member in config.voters]

    def _has_quorum(self, config: Data) -> bool:
        return config.member in config.voters and len(self._peers(config)) >= quorum(len(config.voters))

    def _can_win(self, host: Host, config: Data) -> bool:
        peers = self._peers(config)
        grants = [other for other in peers if other.data and other.data.reach <= config.reach]
        return host in peers and len(grants) >= quorum(len(config.voters))

    def _elect(self, chosen: Host) -> Host:
        data = chosen.data
        if data is None:
            raise Broken("a leader without data")
        self.leaders[data.cluster] = data.member
        data.term = 1 + max(host.data.term for host in self.group(data.cluster) if host.data)
        self._append(chosen, Entry(data.term, "lead", data.member))
        for host in self.group(data.cluster, data):
            self._publish(host)
        self._verify(chosen)
        return chosen

    def _verify(self, leader: Host) -> None:
        """Verify that the leader has all acknowledged writes, unless more disks were lost than a cluster survives."""
        if leader.data is None or self.ruined:
            return
        held = {entry.value for entry in leader.data.log if entry.kind == "write"}
        lost = [one.value for one in self.acknowledged if one.value not in held]
        if self.datacenters:  # the other data center may have its own cluster
            lost = [
                one.value
                for one in self.acknowledged
                if (one.cluster, one.value in held) == (leader.data.cluster, False)
            ]
        if lost:
            raise Broken(f"acknowledged and lost: {lost} (leader {leader.name})")

    def _append(self, leader: Host, entry: Entry, change: t.Callable[[Data], None] | None = None) -> None:
        """Append an entry to the logs of the leader and a random majority. The other members lag.

        A membership ``change`` takes effect as soon as it is in the log.
        """
        data = leader.data
        if data is None:
            return
        group = [host for host in self.group(data.cluster, data) if host is not leader and host.place == leader.place]
        voters = [host for host in group if host.data and host.data.member in data.voters]
        self.chance.shuffle(voters)
        must = quorum(len(data.voters)) - 1
        chosen = voters[: self.chance.randint(must, len(voters))]
        chosen += [host for host in group if host not in voters and self.chance.randint(0, 1)]
        data.log = (*data.log, entry)
        if change is not None:
            data.urls = dict(data.urls)
            change(data)
        for host in chosen:
            if host.data:
                host.data.follow(data)
        for host in self.group(data.cluster):
            if host.data and host.data.member not in data.urls:
                self.stop(host)  # it was removed, and exits

    def monitor(self, cluster: str) -> None:
        """Update the cluster's version, as the leader does from time to time."""
        leader = self.leader(cluster)
        if leader is None or leader.data is None:
            return
        lines = {host.data.member: host.process.line for host in self.group(cluster) if host.data and host.process}
        version = self.versions.setdefault(cluster, min(lines.values()))
        if set(leader.data.urls) - set(lines):
            return
        target = self.targets.get(cluster)
        if target is None:
            self.versions[cluster] = max(version, min(lines.values()))
        elif set(lines.values()) == {target}:
            self.targets.pop(cluster)
        else:
            self.versions[cluster] = target

    def _starts(self, release: str, data: Data) -> bool:
        """Return whether a release can start with this data at the current cluster version.

        :raises Broken: the release is too new for the cluster or for its log.
        """
        line, version = line_of(release), self.versions.get(data.cluster)
        if line >= (3, 7) and data.v2_index:
            raise Broken("3.7 was started on a log that it cannot read")
        if version is None:
            return True
        if self.leader(data.cluster) is None:
            # Without a quorum, no run can see the cluster version. etcd 3.7.3 works in a cluster of version 3.5.
            self.cold_started.add((data.cluster, line))
        if line > (version[0], version[1] + 1) and (data.cluster, line) not in self.cold_started:
            raise Broken(f"{release} was started in a cluster of version {version}")
        return line >= version

    def _publish(self, host: Host) -> None:
        if host.data is None or host.process is None:
            return
        leader = self.leader(host.data.cluster)
        if leader is None or leader.data is None or host not in self.group(leader.data.cluster, leader.data):
            return
        if host.place != leader.place:
            return
        self.homes[host.data.member] = host.number
        name, old = host.process.environment.get("ETCD_NAME", ""), host.process.line < (3, 6)
        self._append(leader, Entry(leader.data.term, "publish", host.data.member, name, old))
        self._follow(host)

    def _follow(self, host: Host) -> None:
        leader = self.leader(host.data.cluster) if host.data else None
        if host.data and leader and leader.data and leader.place == host.place:
            host.data.follow(leader.data)

    def members(self, cluster: str) -> tuple[Member, ...] | None:
        leader = self.leader(cluster)
        return None if leader is None or leader.data is None else self.listing(leader.data)

    def listing(self, config: Data) -> tuple[Member, ...]:
        names = {entry.member: entry.value for entry in config.log if entry.kind in ("member", "publish")}
        started = {entry.member for entry in config.log if entry.kind == "publish"}
        return tuple(
            Member(
                identifier,
                names.get(identifier, ""),
                urls,
                (client_url(self.homes[identifier]),) if identifier in started else (),
                identifier in config.learners,
            )
            for identifier, urls in sorted(config.urls.items())
        )

    def write(self) -> bool:
        """Write a value as a client, and return whether a cluster with a quorum acknowledged the write."""
        for cluster in sorted({host.data.cluster for host in self.hosts if host.process and host.data}):
            leader = self.leader(cluster)
            if leader is not None and leader.data is not None:
                self.writes += 1
                value = f"w{self.writes}"
                self._append(leader, Entry(leader.data.term, "write", value=value))
                self.acknowledged.append(Acknowledged(cluster, value))
                return True
        return False

    # --- membership changes ---

    def _leads(self, cluster: str) -> tuple[Host, Data]:
        leader = self.leader(cluster)
        if leader is None or leader.data is None:
            raise Failed("no leader")
        return leader, leader.data

    def _change(self, cluster: str, change: t.Callable[[Data], None]) -> None:
        leader, data = self._leads(cluster)
        self._append(leader, Entry(data.term, "change"), change)

    def add(self, cluster: str, urls: tuple[str, ...], *, learner: bool) -> str:
        """Add a member, and return its ID. If a member already has these peer URLs, return that member's ID.

        :raises Failed: etcd rejects the change.
        """
        _leader, data = self._leads(cluster)
        for identifier, known in data.urls.items():
            if known == urls:
                return identifier
        count = len(data.voters)
        if count > 1 and len(self._peers(data)) < quorum(count + 1):
            raise Failed("unhealthy cluster")
        limits = {
            max_learners(host.process.environment)
            for host in self.hosts
            if host.process is not None and host.data is not None and host.data.cluster == cluster
        }
        if learner and data.learners and len(limits) > 1:
            raise Broken("members with different limits would list different learners")
        if learner and len(data.learners) >= min(limits):
            raise Failed("too many learner members in cluster")
        self.identities += 1
        identifier = f"{0xADD000 + self.identities:x}"

        def change(config: Data) -> None:
            config.urls[identifier] = urls
            config.learners |= {identifier} if learner else set()

        self._change(cluster, change)
        return identifier

    def remove(self, cluster: str, identifier: str) -> None:
        """Remove a member if it is listed.

        :raises Failed: etcd rejects the change.
        """
        _leader, data = self._leads(cluster)
        if identifier not in data.urls:
            return
        if identifier in data.voters:
            others = data.voters - {identifier}
            healthy = {host.data.member for host in self._peers(data) if host.data} & others
            if not others or len(healthy) < quorum(len(others)):
                raise Failed("unhealthy cluster")
            if self.leaders[cluster] == identifier:
                heirs = [host for host in self._peers(data) if host.data and host.data.member in healthy]
                for heir in heirs[:1]:
                    self._follow(heir)
                    self._elect(heir)

        def change(config: Data) -> None:
            config.urls.pop(identifier)
            config.learners -= {identifier}

        self._change(cluster, change)

    def lead(self, cluster: str, identifier: str) -> None:
        """Transfer leadership to a member."""
        heir = next(host for host in self.hosts if host.data and host.data.member == identifier)
        self._follow(heir)
        self._elect(heir)

    def promote(self, cluster: str, identifier: str) -> None:
        def change(config: Data) -> None:
            config.learners -= {identifier}

        _leader, data = self._leads(cluster)
        if identifier in data.learners:
            self._change(cluster, change)

    def move(self, cluster: str, identifier: str, urls: tuple[str, ...]) -> None:
        def change(config: Data) -> None:
            config.urls[identifier] = urls

        _leader, data = self._leads(cluster)
        if urls in [known for other, known in data.urls.items() if other != identifier]:
            raise Failed("Peer URLs already exist")
        if data.urls.get(identifier) != urls:
            self._change(cluster, change)

    def reconnect(self, host: Host, urls: t.Mapping[str, tuple[str, ...]]) -> None:
        """Elect this host's member with all running members, regardless of their listed URLs, and update those URLs.

        :raises Failed: too few members vote for the host's member.
        """
        data = host.data
        running = [other for other in self.group(data.cluster) if other is not host] if data else []
        voters = [one.data for one in running if one.data and data and one.data.member in data.voters]
        if data is None or 1 + sum(one.reach <= data.reach for one in voters) < quorum(len(data.voters)):
            raise Failed("no leader")
        data.term = 1 + max([data.term, *(one.term for one in voters)])
        data.log = (*data.log, Entry(data.term, "lead", data.member), Entry(data.term, "change"))
        data.urls = {**data.urls, **{one: known for one, known in urls.items() if one in data.urls}}
        self.chance.shuffle(voters)
        for other in voters[: self.chance.randint(quorum(len(data.voters)) - 1, len(voters))]:
            other.follow(data)
        self.leaders.pop(data.cluster, None)
        self._verify(host)

    def healthy(self, host: Host) -> bool:
        """Return whether a linearizable read on this host succeeds. The read makes the member catch up."""
        if host.process is None or host.data is None:
            return False
        leader = self.leader(host.data.cluster)
        if leader is None or leader.data is None or host not in self.group(leader.data.cluster, leader.data):
            return False
        if host.place != leader.place:
            return False
        self._follow(host)
        host.process.served = True
        return True

    def stop(self, host: Host) -> None:
        host.process = None
        if host.data and self.leaders.get(host.data.cluster) == host.data.member:
            self.leaders.pop(host.data.cluster)

    def start(self, host: Host) -> None:
        """Start the host's unit. The process stays ``None`` if etcd exits."""
        if host.environment is None or host.release is None or host.unit is None:
            return
        environment = {**host.environment, **(host.bootstrap or {})}
        if environment.get("ETCD_LOG_OUTPUTS") == UNWRITABLE_LOG:
            return
        if not (self.binds or Process(environment, host.release, 0).reached):
            return
        if host.data is None:
            host.data = self._first_data(host, environment)
            if host.data is None:
                host.scraps = True
                return
            host.scraps = False
        if not self._starts(host.release, host.data) or self.is_fenced(host, runs=False):
            return
        self.processes += 1
        host.process = Process(environment, host.release, self.processes)
        leader = self.leader(host.data.cluster)
        if leader is not None and leader.data is not None:
            if host.data.member not in leader.data.urls:
                host.process = None  # it was removed
            else:
                self._publish(host)

    def is_fenced(self, host: Host, *, runs: bool) -> bool:
        """Return whether the rules of fencing keep a member from running."""
        data = host.data
        if data is None or not self.datacenters:
            return False
        listed = {self.homes.get(member) for member in data.urls}
        known = listed | {self.homes.get(member) for member in data.others}
        answers = [
            fencing.Answer(
                fencing.Peer(other.name, peer_url(other.number), other.number in listed),
                other.data.cluster,
                has_served=other.data.has_served,
                has_quorum=leader is not None and leader.place == other.place,
            )
            for other in self.hosts
            if other is not host and other.number in known and other.place == host.place
            if other.process and other.data
            for leader in [self.leader(other.data.cluster)]
        ]
        member = fencing.LocalMember(data.cluster, data.former, data.member in data.learners, data.has_served)
        must_wait = not runs and fencing.reason_to_wait(member, fencing.Start(0.0), answers)
        return bool(fencing.reason_to_stop(member, answers) or must_wait)

    def look_around(self) -> None:
        """Stop the running members that are fenced, in random order, as their periodic checks do."""
        for host in self.chance.sample(self.hosts, len(self.hosts)):
            if host.process and self.is_fenced(host, runs=True):
                self.stop(host)

    def _first_data(self, host: Host, environment: Environment) -> Data | None:
        wanted = parse_initial_cluster(environment.get("ETCD_INITIAL_CLUSTER", ""))
        name = environment["ETCD_NAME"]
        own = tuple(environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"].split(","))
        if wanted.get(name) != own:
            return None
        urls = set(wanted.values())
        peers = [other for other in self.hosts if other is not host and other.process and other.data]
        asked = [other for other in peers if other.process and other.process.urls in urls]
        self.chance.shuffle(asked)
        if environment["ETCD_INITIAL_CLUSTER_STATE"] == "existing":
            for other in asked:  # the unit would retry if a lagging member had responded
                if other.data and set(other.data.urls.values()) == urls:
                    data = other.data
                    identifier = next(member for member, one in data.urls.items() if one == own)
                    if identifier in self.homes:
                        return None  # the other members know its previous log, so it panics without data
                    self.homes[identifier] = host.number
                    return Data(identifier, data.cluster, (), dict(data.urls), learners=data.learners)
            return None
        token = environment.get("ETCD_INITIAL_CLUSTER_TOKEN", "etcd-cluster")
        ids = {member_id(one, token): one for one in wanted.values()}
        identifier = member_id(own, token)
        for other in asked[:1]:
            if other.data and any(e.kind == "publish" and e.member == identifier for e in other.data.log):
                return None  # has already been bootstrapped
        names = {member_id(one, token): other for other, one in wanted.items()}
        log = tuple(Entry(1, "member", one, names[one]) for one in sorted(ids))
        self.homes[identifier] = host.number
        return Data(identifier, cluster_id(ids), log, ids)

    # --- failures of hosts ---

    def config(self) -> Data | None:
        """Return the data with the most recent log, or ``None`` if no host has data."""
        found = [host.data for host in self.hosts if host.data is not None]
        return max(found, key=lambda data: data.reach) if found else None

    def find_owner(self, identifier: str, peer_urls: tuple[str, ...]) -> Host | None:
        """Return the host on which a member has started, or else the host for whose address the member was added."""
        number = self.homes.get(identifier)
        by_url: dict[tuple[str, ...], Host] = {
            (url(host.number),): host for host in self.hosts for url in (peer_url, other_url)
        }
        return self.hosts[number - 1] if number is not None else by_url.get(peer_urls)

    def survives(self, host: Host) -> bool:
        """Return whether the cluster would survive the loss of this host's disk, in addition to earlier losses."""
        config = self.config()
        if config is None or host.data is None:
            return True
        return len((self.lost | {host.data.member}) & config.voters) <= (len(config.voters) - 1) // 2

    def wipe(self, host: Host) -> None:
        self.ruined = self.ruined or not self.survives(host)
        self.stop(host)
        if host.data is not None:
            self.lost.add(host.data.member)
        host.data = None

    # --- observation ---

    def observe(self, host: Host) -> ObservedHost:
        self.nonce += 1
        data = host.data
        state = "initialised" if data else "incomplete" if host.scraps else "empty"
        process = None
        if host.process is not None:
            process = ObservedProcess(
                host.process.number, f"{host.process.release}/etcd", dict(host.process.environment), 0.0
            )
        local = self._local(host) if process else None
        reads_log = data and (host.bootstrap is not None or local is None or not local.healthy)
        return ObservedHost(
            nonce=f"{self.nonce:016x}",
            system=make_system(host.name),
            service=ObservedService(
                "etcd", exists=host.unit is not None, enabled=host.enabled, main_pid=process.pid if process else 0
            ),
            files=ObservedFiles(
                copy.copy(host.environment), copy.copy(host.bootstrap), host.unit, host.release, bool(host.previous)
            ),
            data=ObservedData(
                "/var/lib/etcd",
                "/var/lib/etcd/member/wal",
                state,
                data.member if data else "",
                data.cluster if data else "",
                len(data.log) if data and reads_log else None,
                last_term=data.reach[0] if data and reads_log else 0,
                peer_urls=dict(data.urls) if data and reads_log else {},
                commit_index=data.stored_commit_index if data and reads_log else 0,
                voter_ids=tuple(sorted(data.voters)) if data and reads_log else (),
                snapshot_index=data.snapshot if data else None,
                v2_index=data.v2_index if data else None,
                missing_mounts=None if data else (),
                restored=data.restored if data else 0,
                former_ids=data.former if data else (),
                former_end=data.end if data else (0, 0),
            ),
            releases=tuple(ObservedRelease(f"/opt/etcd/{version}", version) for version in RELEASES),
            process=process,
            local=local,
        )

    def _local(self, host: Host) -> ObservedEndpoint:
        data, process = host.data, host.process
        if data is None or process is None or self.unsettled:
            return ObservedEndpoint(client_url(host.number), False, "no leader")
        version = process.release.rpartition("/")[2]
        if not self.healthy(host):
            known = self.listing(data) if process.served and data.log else None
            status = Status(data.member, data.cluster, version, raft_applied_index=len(data.log))
            return ObservedEndpoint(client_url(host.number), False, "no leader", status=status, last_known=known)
        learner = data.member in data.learners
        if self.chance.randint(0, 1) or data.cluster not in self.versions:
            self.monitor(data.cluster)
        cluster, target = self.versions.get(data.cluster, process.line), self.targets.get(data.cluster)
        return ObservedEndpoint(
            client_url(host.number),
            True,
            versions=Versions(version, "{}.{}.0".format(*cluster)),
            status=Status(
                data.member,
                data.cluster,
                version,
                self.leaders[data.cluster],
                is_learner=learner,
                raft_term=data.term,
                raft_applied_index=len(data.log),
                downgrade="{}.{}.0".format(*target) if target and process.line >= (3, 6) else "",
            ),
            members=None if learner else self.members(data.cluster),
            silent_peers=self._list_silent_peers(data),
        )

    def _list_silent_peers(self, data: Data) -> tuple[str, ...]:
        if not self.shows_silent_peers or self.leaders[data.cluster] != data.member:
            return ()
        reached = {host.data.member for host in self.group(data.cluster, data) if host.data}
        return tuple(sorted(set(data.urls) - reached))


def line_of(release: str) -> tuple[int, int]:
    major, minor = release.rpartition("/")[2].split(".")[:2]
    return int(major), int(minor)


def _check_downgrade(voters: t.Iterable[Host], target: Version) -> None:
    """Raise ``Failed`` if the module would refuse a downgrade because of the versions that the voters run."""
    endpoints = [
        ObservedEndpoint(client_url(host.number), True, versions=Versions(host.process.release.rpartition("/")[2], ""))
        for host in voters
        if host.process is not None
    ]
    try:
        refuse_skipped_minor_version(endpoints, target)
    except Refused as refusal:
        raise Failed("a member is too new for the downgrade") from refusal


def _joins_existing_cluster(step: Step) -> bool:
    """Return whether a step starts a server without data, which must learn the cluster from its peers."""
    state = (step.bootstrap or {}).get("ETCD_INITIAL_CLUSTER_STATE", "existing")
    return step.starts_new_member and state == "existing"


def make_system(name: str) -> ObservedSystem:
    return ObservedSystem(name, "10.0.0.1", (), "x86_64", "Debian", "Debian", "12", "systemd")


# --- a run --------------------------------------------------------------------------------------------------------


class Run:
    """One playbook run on a world. The run is killed after ``budget`` effects, unless ``budget`` is ``None``."""

    def __init__(
        self, world: World, desired_hosts: t.Sequence[Desired], options: PlanOptions, budget: int | None = None
    ) -> None:
        self.world = world
        self.desired_hosts = {desired.host: desired for desired in desired_hosts}
        self.options = options
        self.budget = budget
        self.effects = 0
        self.failed: set[str] = set()
        self.kind = ""
        self.source: Data | None = None
        self.observed: dict[str, ObservedHost] = {}

    def observe(self) -> list[AbsentHost]:
        """Observe the reachable hosts, and return the other hosts."""
        world = self.world
        self.observed = {
            host.name: world.observe(host) for host in map(world.host, self.desired_hosts) if host.reachable
        }
        return [
            AbsentHost(host, desired.name, "is unreachable", world.datacenters.get(host, ""))
            for host, desired in self.desired_hosts.items()
            if host not in self.observed
        ]

    def plan(self) -> Plan:
        """Observe the reachable hosts, make a plan, and check the plan against the guarantees.

        :raises Refused: the planner refuses.
        """
        absent = self.observe()
        reachable = [self.desired_hosts[host] for host in self.observed]
        made = plan(reachable, self.observed, absent, self.options)
        for host, name in made.names.items():
            self.desired_hosts[host] = with_name(self.desired_hosts[host], name)
        self._verify(made, self.observed)
        return made

    def _verify(self, made: Plan, observed: t.Mapping[str, ObservedHost]) -> None:
        for turn in made.turns:
            if len(turn.steps) != len({step.host for step in turn.steps}):
                raise Broken("a host acts twice in a turn")
            if sum(map(_joins_existing_cluster, turn.steps)) > 1:
                raise Broken("two servers join at the same time, and may wait for each other forever")
        stops = [step.host for turn in made.turns for step in turn.steps if step.action in ("restart", "join")]
        if len(stops) != len(set(stops)):
            raise Broken("a host is stopped twice")
        if (made.kind == "nothing") != (not made.turns):
            raise Broken("nothing, with turns")
        shown = [one.local.status.downgrade for one in observed.values() if one.local and one.local.status]
        lowest = min(line_of(desired.release) for desired in self.desired_hosts.values())
        if made.kind == "nothing" and any(target and line_of(target) < lowest for target in shown):
            raise Broken("a downgrade continues that is no longer desired")
        retired = {step.host for turn in made.turns[:-1] for step in turn.steps if step.decommission}
        if made.kind == "bootstrap" and (
            any(one.data.initialised for host, one in observed.items() if host not in retired)
            or len(observed) < len(self.desired_hosts)
        ):
            raise Broken("bootstrapped over data, or without having looked everywhere")
        if made.kind == "bootstrap" and any(
            h.environment is not None and h.bootstrap is None for h in self.world.hosts if h.name in self.desired_hosts
        ):
            raise Broken("bootstrapped over members that had formed")
        if made.kind in ("bootstrap", "resume"):
            begun = {step.member_id for turn in made.turns for step in turn.steps}
            for host in self.world.hosts:
                if host.data and host.data.member in begun and any(e.kind == "write" for e in host.data.log):
                    raise Broken("resumed over writes")

    def carry_out(self, made: Plan) -> None:
        """Execute all turns of a plan.

        :raises Killed: the budget of effects is used up.
        """
        for _turn in self.turns(made):
            pass

    def turns(self, made: Plan) -> t.Iterator[Turn]:
        """Execute the turns in order, and yield each executed turn. Turns after a failure are skipped."""
        self.kind = made.kind
        for number, turn in enumerate(made.turns):
            before = {step.host for previous in made.turns[:number] for step in previous.steps}
            if before & self.failed:
                self.failed |= {step.host for step in turn.steps}
                continue
            self._take(turn)
            yield turn

    # --- the module member, and the decommissioning of removed members ---

    def _cluster(self) -> str:
        """Return the cluster ID of the first healthy voter."""
        for host in self.world.hosts:
            if host.data and self.world.healthy(host) and host.data.member in host.data.voters:
                return host.data.cluster
        raise Failed("no member answers")

    def _kept(self, cluster: str, what: str) -> None:
        if self.world.leader(cluster) is None:
            raise Broken(f"{what} cost the cluster its quorum")

    def _remove(self, identifier: str, *, is_watched: bool) -> None:
        world, cluster = self.world, self._cluster()
        member = next((one for one in world.members(cluster) or () if one.id == identifier), None)
        named = {*self.options.remove, *self.options.replace}
        if self.options.replace_lost:
            named |= {host.name for host in world.hosts if host.data is None}
        if self.world.datacenters:  # an interrupted run has not reached them
            named |= {host.name for host in world.hosts if host.data and host.data.cluster != cluster}
        if member is not None and is_watched:
            self._watch_missing_member(cluster, member)
        elif member is not None and not member.is_learner:
            owner = world.find_owner(identifier, member.peer_urls)
            home = owner.name if owner else ""
            kept = {
                desired.name
                for desired in self.desired_hosts.values()
                if home == desired.host or member.peer_urls == desired.peer_urls
            }
            if not named & {member.id, member.name, *kept} - {""}:
                raise Broken(f"{member.label} was removed without being named")
        self._effect()
        world.remove(cluster, identifier)
        self._kept(cluster, "a removal")

    def _watch_missing_member(self, cluster: str, member: Member) -> None:
        """Simulate the option ``unreachable_for``, which only etcd_remove_missing_members uses.

        :raises Failed: the member is up, or another voter is down.
        """
        world = self.world
        if not self.options.remove_missing_members:
            raise Broken(f"{member.label} was removed without consent")
        if any(host.data and host.data.member == member.id for host in map(world.host, self.desired_hosts)):
            raise Broken(f"{member.label} was removed as missing, but its host is in the inventory")
        healthy = {host.data.member for host in world.hosts if host.data and world.healthy(host)}
        voters = {other.id for other in world.members(cluster) or () if not other.is_learner}
        if member.id in healthy or not voters - {member.id} <= healthy:
            raise Failed("the member is up, or another voter is down")

    def _decommission(self, host: Host) -> t.Iterator[None]:
        config = self.world.config()
        leader = self.world.leader(config.cluster) if config is not None else None
        if host.data and leader and leader.reachable and leader.data and host.data.member in leader.data.urls:
            raise Broken(f"{host.name} was retired, and it is a member")
        for _effect in range(5):
            self._effect()
            if host.process is not None:
                self.world.stop(host)
            elif host.enabled:
                host.enabled = False
            elif host.data is not None or host.scraps:
                host.data, host.scraps, host.aside = None, False, host.aside + 1
            elif host.unit is not None:
                host.unit = None
            else:
                host.environment = host.bootstrap = host.release = host.previous = None
            yield

    def _member(self, host: Host, options: t.Mapping[str, t.Any]) -> t.Generator[None, None, Result]:
        """Simulate the module ``member``."""
        world, desired = self.world, self.desired_hosts[host.name]
        if options["state"] == "absent":
            self._remove(options["id"], is_watched="unreachable_for" in options)
            yield
            return {}
        cluster, peer_urls = self._cluster(), tuple(options["peer_urls"])
        if "id" in options:
            if not options.get("allow_downtime"):
                self._spared(cluster, options["id"])
            self._effect()
            world.move(cluster, options["id"], peer_urls)
            if not self.options.allow_downtime and len((world.config() or Data("", "", (), {})).voters) > 1:
                self._kept(cluster, "another address")
            yield
            return {}
        if options["state"] == "voter" and any(one.peer_urls == peer_urls for one in world.members(cluster) or ()):
            self._promote(host)
            return {}
        self._effect()
        identifier = world.add(cluster, peer_urls, learner=options["state"] == "learner")
        leader = world.leader(cluster)
        config = leader.data if leader else world.config()
        if config is None or (leader is None and len(config.voters) != 2):
            raise Broken("a member that was added cost the cluster its quorum")
        yield
        known = initial_cluster_for_join(world.listing(config), identifier, desired.name)
        return {"member": {"id": identifier}, "initial_cluster": known}

    def _spared(self, cluster: str, identifier: str) -> None:
        """Apply the quorum gate before a member's peer URLs change, as the module ``member`` does.

        The other members need a quorum until the member listens at its new address.

        :raises Failed: the gate does not pass.
        """
        world = self.world
        healthy = {host.data.member for host in world.hosts if host.data and world.healthy(host)}
        verdict = evaluate_quorum_gate(
            world.members(cluster) or (),
            healthy,
            identifier,
            self_healthy=identifier in healthy,
            allow_downtime=self.options.allow_downtime,
        )
        if not verdict.passes:
            raise Failed(verdict.reason)

    def _promote(self, host: Host) -> None:
        """Promote only a learner whose own server answers as the listed member."""
        cluster = self._cluster()
        if host.data is None or not self._well(host):
            raise Failed("the learner does not serve")
        self._effect()
        self.world.promote(cluster, host.data.member)
        self._kept(cluster, "a promotion")

    def _take(self, turn: Turn) -> None:
        """Execute the steps of a turn, randomly interleaved. If several servers start, start all before waiting."""
        for phase in ("start", "wait") if len(turn.steps) > 1 else ("turn",):
            left = {
                step.host: self._carry_out(step, Timing(turn.is_simultaneous(step), phase))
                for step in turn.steps
                if step.host not in self.failed
            }
            while left:
                host = self.world.chance.choice(sorted(left))
                try:
                    next(left[host])
                except StopIteration:
                    del left[host]
                except Failed:
                    self.failed.add(host)
                    del left[host]

    def _carry_out(self, step: Step, timing: Timing) -> t.Iterator[None]:
        """Execute the role's module calls for a step, and yield between effects."""
        host = self.world.host(step.host)
        calls = generate_step_calls(HostPlan(self.desired_hosts[step.host], member={"wait_timeout": 60}), step, timing)
        result: Result | None = None
        while True:
            try:
                call = next(calls) if result is None else calls.send(result)
            except StopIteration:
                return
            module = {
                "member": self._member,
                "server": self._server,
                "reconnect": self._reconnect,
                "switchover": self._switchover,
                "restore": self._restore,
            }[call.module]
            result = yield from module(host, call.options)

    def _effect(self) -> None:
        if self.budget is not None and self.effects >= self.budget:
            raise Killed
        self.effects += 1

    def _reconnect(self, host: Host, options: t.Mapping[str, t.Any]) -> t.Generator[None, None, Result]:
        """Simulate the module ``reconnect``."""
        if not self.world.healthy(host):
            self._effect()
            self.world.stop(host)
            yield
            self._effect()
            self.world.reconnect(host, {one: tuple(urls) for one, urls in options["peer_urls"].items()})
        yield
        return {}

    def _switchover(self, _host: Host, options: t.Mapping[str, t.Any]) -> t.Generator[None, None, Result]:
        """Simulate the module ``switchover``."""
        world, cluster = self.world, self._cluster()
        while True:
            members = world.members(cluster) or ()
            change = next_change(members, world.leaders[cluster], options["coming"], options["leaving"])
            if change is None:
                return {}
            self._effect()
            if change.kind == "promote":
                world.promote(cluster, change.member.id)
            elif change.kind == "remove":
                world.remove(cluster, change.member.id)
            else:
                world.lead(cluster, change.member.id)
            self._kept(cluster, str(change))
            yield

    def _restore(self, host: Host, options: t.Mapping[str, t.Any]) -> t.Generator[None, None, Result]:
        """Simulate the module ``restore`` with the data of a surviving member as the source."""
        world, state = self.world, options["state"]
        self._effect()
        if state == "provided" and host.data:
            self.source = host.data
            held = {entry.value for entry in host.data.log}
            seen = [
                one.data for one in world.hosts if one.reachable and one.data and one.data.cluster == host.data.cluster
            ]
            known = {entry.value for data in seen for entry in data.log}
            if any(one.value in known - held for one in world.acknowledged):
                raise Broken("a restore without what hosts of the run know")
        elif state == "prepared" and self.source:
            names = parse_initial_cluster(options["initial_cluster"])
            ids = {member_id(urls, options["token"]): urls for urls in names.values()}
            own = member_id(options["peer_urls"], options["token"])
            listed = {member_id(urls, options["token"]): name for name, urls in names.items()}
            log = [Entry(1, "member", one, listed[one]) for one in sorted(ids)]
            log += [entry._replace(term=1) for entry in self.source.log if entry.kind == "write"]
            world.processes += 1  # the process counter also serves as the clock
            host.prepared = Data(
                own,
                cluster_id(ids),
                tuple(log),
                ids,
                restored=world.processes,
                former=tuple(options["former_ids"]),
                end=tuple(options["former_end"]),
                others=frozenset([*host.data.urls, *host.data.others] if host.data else ()),
            )
            world.homes[own] = host.number
            known = {entry.value for entry in log} & {one.value for one in world.acknowledged}
            world.acknowledged += [Acknowledged(host.prepared.cluster, value) for value in sorted(known)]
        elif state == "placed":
            world.stop(host)
            yield
            self._effect()
            host.data, host.prepared, host.aside = host.prepared, None, host.aside + 1
        elif state == "verified" and not world.healthy(host):
            raise Failed("the restored cluster does not serve")
        yield
        return {}

    # --- the module server ---

    def _differs(self, host: Host, step: Step) -> bool:
        observed, desired = self.world.observe(host), self.desired_hosts[host.name]
        if find_restart_changes(desired, observed):
            return True
        first = {**desired.environment, **(step.bootstrap or {})}
        return (
            host.process is not None
            and step.action == "bootstrap"
            and host.data is None
            and host.process.environment != first
        )

    def _server(self, host: Host, options: t.Mapping[str, t.Any]) -> t.Generator[None, None, Result]:
        """Simulate the module ``server``."""
        if options.get("state") == "stopped":
            self._effect()
            self.world.stop(host)
            return {}
        if options.get("state") == "absent":
            if options.get("last_index") is not None and host.data and len(host.data.log) > options["last_index"]:
                raise Failed("its cluster has formed")
            if options["member_id"] and host.data and host.data.member != options["member_id"]:
                raise Failed("another member's data")
            yield from self._decommission(host)
            return {}
        if options["phase"] == "check":
            return {}
        step = Step(
            host.name,
            options["action"],
            "",
            bootstrap=options.get("bootstrap_environment"),
            member_id=options["member_id"],
            wait_for_quorum=options["wait_for_quorum"],
            downgrade=options["downgrade"] or "",
            snapshot=options["snapshot_index"],
        )
        if options["phase"] != "wait":
            yield from self._begin(step, simultaneous=options["simultaneous"])
        if options["phase"] != "start":
            self._finish(step)
        return {}

    def _begin(self, step: Step, *, simultaneous: bool) -> t.Iterator[None]:
        world, host, desired = self.world, self.world.host(step.host), self.desired_hosts[step.host]
        yield
        restarts = self._differs(host, step)
        acts = host.process is None or restarts
        if host.data and step.member_id and host.data.member != step.member_id:
            raise Failed("other member's data")
        if acts and host.data is None and step.bootstrap is None and host.bootstrap is None:
            raise Failed("lost")
        if acts and step.action == "sync_files":
            raise Failed("not as planned")
        if host.previous and host.runs_with_its_files and world.healthy(host):
            self._effect()
            host.previous = None
        self._agree(host, step, acts=acts)
        if restarts:
            self._gate(host, step, simultaneous=simultaneous)
        if not acts:
            yield from self._write(host, desired, step)
            return
        if host.previous is None:
            self._effect()
            host.previous = PreviousFiles(copy.copy(host.environment), host.release, host.unit)
        yield
        if host.data and host.data.snapshot < step.snapshot:
            self._snapshot(host)
            yield
        yield from self._write(host, desired, step)
        self._effect()
        self._restart(host)
        yield

    def _agree(self, host: Host, step: Step, *, acts: bool) -> None:
        """Enable or cancel a downgrade, and check the cluster version, before a server runs another version."""
        world, line = self.world, line_of(self.desired_hosts[host.name].release)
        if host.data is None or not (acts or step.downgrade):
            return
        cluster = host.data.cluster
        if step.downgrade == CANCEL_DOWNGRADE:
            if world.targets.get(cluster):
                self._effect()
                world.targets.pop(cluster)
            if not acts:
                return
        world.monitor(cluster)
        version = world.versions.get(cluster)
        if world.leader(cluster) is None or version is None:
            return
        if step.downgrade not in ("", CANCEL_DOWNGRADE) and version > line:
            enables = cluster not in world.targets
            if enables:
                voters = [each for each in world.group(cluster) if each.data and each.data.member in host.data.voters]
                _check_downgrade(voters, Version(*line, 0))
                self._effect()
                world.targets[cluster] = line
            world.monitor(cluster)
            if world.versions[cluster] > line:
                if enables:  # a downgrade that an earlier run has enabled is not cancelled
                    world.targets.pop(cluster)
                raise Failed("the cluster is not ready to go down")
        elif line > (version[0], version[1] + 1):
            raise Failed("the cluster has not followed yet")

    def _snapshot(self, host: Host) -> None:
        """Run the previous release again, so that it takes a snapshot."""
        self._effect()
        if host.process is not None:
            self._restart(host)
        else:
            self.world.start(host)
        if not self.world.healthy(host) or host.data is None:
            raise Failed("the previous release does not come back")
        self._effect()
        host.data.snapshot = len(host.data.log)

    def _restart(self, host: Host) -> None:
        """Restart a host's server.

        :raises Broken: stopping the server cost the cluster its quorum, although downtime was not allowed.
        """
        world = self.world
        if host.process is not None:
            data = host.data
            served = data is not None and world.leader(data.cluster) is not None
            world.stop(host)
            alone = data is not None and data.voters == {data.member}
            spared = data is None or world.leader(data.cluster) is not None or alone
            simultaneous = self.kind in ("resume", "cold-start")  # each was not healthy when its turn began
            if served and not spared and not self.options.allow_downtime and not simultaneous:
                raise Broken(f"{host.name} was stopped and could not be spared")
        world.start(host)

    def _write(self, host: Host, desired: Desired, step: Step) -> t.Iterator[None]:
        if host.process is None and host.scraps:
            self._effect()
            host.scraps = False
            yield
        unformed = host.data is None or host.bootstrap is not None
        if step.bootstrap is not None and unformed and host.bootstrap != step.bootstrap:
            self._effect()
            host.bootstrap = dict(step.bootstrap)
            yield
        for attribute, value in (
            ("release", desired.release),
            ("unit", desired.unit),
            ("environment", dict(desired.environment)),
            ("enabled", desired.enabled),
        ):
            if getattr(host, attribute) != value:
                self._effect()
                setattr(host, attribute, value)
                yield

    def _gate(self, host: Host, step: Step, *, simultaneous: bool) -> None:
        world = self.world
        if not step.wait_for_quorum:
            if step.action != "restart" and world.healthy(host):
                if simultaneous:
                    raise Failed("the cluster has recovered")
            else:
                return
        members = world.members(host.data.cluster) if host.data else None
        healthy = {other.data.member for other in world.hosts if other.data and world.healthy(other)}
        verdict = evaluate_quorum_gate(
            members or (),
            healthy,
            host.data.member if host.data else "",
            self_healthy=world.healthy(host),
            allow_downtime=self.options.allow_downtime,
        )
        if not verdict.passes:
            raise Failed(verdict.reason)

    def _well(self, host: Host) -> bool:
        if not self.world.healthy(host) or host.data is None:
            return False
        members = self.world.members(host.data.cluster) or ()
        return any(member.id == host.data.member and member.started for member in members)

    def _finish(self, step: Step) -> None:
        host, desired = self.world.host(step.host), self.desired_hosts[step.host]
        if step.action == "sync_files" and not self._well(host):
            raise Failed("not healthy")
        if (
            host.process is not None
            and not find_restart_changes(desired, self.world.observe(host))
            and self._well(host)
        ):
            if host.previous is not None:
                self._effect()
                host.previous = None
            if host.bootstrap is not None:
                self._effect()
                host.bootstrap = None
            return
        self._roll_back(host)
        raise Failed("not healthy")

    def _roll_back(self, host: Host) -> None:
        previous = host.previous
        if previous is None:
            return
        if previous.environment is None or previous.unit is None:
            self._effect()
            self.world.stop(host)
            return
        if (previous.environment, previous.release, previous.unit) == (host.environment, host.release, host.unit):
            self._effect()
            host.previous = None
            return
        self._effect()
        host.environment, host.release, host.unit = dict(previous.environment), previous.release, previous.unit
        self._effect()
        self.world.stop(host)
        self.world.start(host)
        if self._well(host):
            host.previous = None


def run(world: World, desired_hosts: t.Sequence[Desired], options: PlanOptions, budget: int | None = None) -> str:
    """Run the playbook once, and return the plan's kind, ``refused`` or ``killed``.

    The kind is followed by ``!`` if a host failed.
    """
    before = [dataclasses.replace(host) for host in world.hosts]
    this = Run(world, desired_hosts, options, budget)
    try:
        made = this.plan()
    except Refused as refusal:
        if not refusal.remedy:
            raise Broken(f"a refusal without a remedy: {refusal}") from refusal
        if before != world.hosts:
            raise Broken("a refusal changed something") from refusal
        return "refused"
    try:
        this.carry_out(made)
    except Killed:
        return "killed"
    return made.kind + ("!" if this.failed else "")


__all__ = (
    "Acknowledged",
    "Broken",
    "Data",
    "Entry",
    "Host",
    "Process",
    "Run",
    "World",
    "classify_host",
    "client_url",
    "host_name",
    "make_desired",
    "make_system",
    "mistyped_url",
    "other_url",
    "peer_url",
    "run",
)
