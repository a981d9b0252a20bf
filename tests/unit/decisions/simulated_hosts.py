# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates the modules on the hosts of a ``World``, as far as a later observation depends on them.

The modules make no safety checks, because the simulations and the integration tests cover these checks.
"""

from __future__ import annotations

import dataclasses
import random
import time
import typing as t

from ansible.errors import AnsibleConnectionFailure
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, render_description
from ansible_collections.quorum.etcd.plugins.module_utils._cluster import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.switchover import next_change
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.comparison import ListedUser, encode_grants
from ansible_collections.quorum.etcd.plugins.module_utils._core import backup_schedule, model
from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import (
    ObservedAccessMarker,
    ObservedAccounts,
    ObservedUser,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.certificate import list_revoked_serial_numbers
from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.pem import parse_blocks
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.certificate_names import REVOCATION_LIST
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import read_compaction
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.exposure import list_open_client_urls
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import has_fencing
from ansible_collections.quorum.etcd.plugins.module_utils._core.unconfigured_data import (
    ServerAtStoredUrl,
    UnconfiguredData,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.proxy import summarize_unit, unit_digest
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Data, Entry, Host, World

_REVISION = 1200
_SNAPSHOT_REVISION = 1000
_SNAPSHOT_BYTES = 4096
_DATABASE_BYTES = 256 * 2**20
_SNAPSHOT_PATH = "/var/backups/etcd/etcd-1000.db"

_COPY_AGE_SECONDS = 3.25 * 3600  # an age whose text does not change while a test runs
_TLS_DIRECTORY = "/etc/etcd/tls"
_CERTIFICATE_SETTINGS = ("cert-file", "trusted-ca-file", "peer-cert-file", "peer-trusted-ca-file")
# These modules leave nothing that a simulated observation shows.
_MODULES_WITHOUT_EFFECT = (
    "apt",
    "defragment",
    "peer_listener",
    "peer_ports",
    "restore_keys",
    "snapshot_retention",
    "srv_info",
)


class _NoChance(random.Random):
    """A source of randomness with which the first possible host leads, and no member lags."""

    def choice(self, seq: t.Any) -> t.Any:
        return seq[0]

    def shuffle(self, x: t.Any) -> None:
        pass

    def randint(self, a: int, b: int) -> int:
        return b


class WorldWithTls(World):
    """A world whose servers start with certificates, and publish the client URLs of their settings."""

    def __init__(self, size: int, chance: random.Random) -> None:
        super().__init__(size, chance)
        self.machines = {host.name: Machine() for host in self.hosts}

    def start(self, host: Host) -> None:
        super().start(host)
        if host.process is not None:
            machine = self.machines[host.name]
            machine.tls_files_at_start, machine.has_old_watches = dict(machine.tls_files), False

    def listing(self, config: Data) -> tuple[model.Member, ...]:
        return tuple(
            dataclasses.replace(member, client_urls=_list_client_urls(self.hosts[self.homes[member.id] - 1]))
            if member.started
            else member
            for member in super().listing(config)
        )


def _list_client_urls(host: Host) -> tuple[str, ...]:
    urls = (host.environment or {}).get("ETCD_ADVERTISE_CLIENT_URLS", f"http://{address_of(host.number)}:2379")
    return tuple(urls.split(","))


def address_of(number: int) -> str:
    return f"10.0.0.{number}"


@dataclasses.dataclass
class Machine:
    """The state of a host that ``World`` lacks.

    :ivar tls_files_at_start: the files from which the server has loaded its trusted CAs.
    :ivar has_old_watches: whether the server has run since before the last reduction of access.
    :ivar marked_process: the number of the process that ran when the access marker was written.
    """

    releases: set[str] = dataclasses.field(default_factory=set)
    public_keys: dict[str, str] = dataclasses.field(default_factory=dict)
    tls_files: dict[str, str] = dataclasses.field(default_factory=dict)
    tls_files_at_start: dict[str, str] = dataclasses.field(default_factory=dict)
    has_old_watches: bool = False
    schedule_files: dict[str, str] = dataclasses.field(default_factory=dict)
    backup: model.ObservedBackup | None = None
    closed_ports: tuple[int, ...] | None = None
    proxy_unit: str = ""
    has_unmanaged_proxy: bool = False
    marker: ObservedAccessMarker = dataclasses.field(default_factory=ObservedAccessMarker)
    marked_process: int = 0
    failing_modules: tuple[str, ...] = ()
    kept_disk: UnconfiguredData | None = None


class SimulatedHosts:
    """The hosts of a world, by default ``etcd1`` to ``etcd6``, and the users of their cluster."""

    def __init__(self, world: WorldWithTls | None = None) -> None:
        self.world = world or WorldWithTls(6, _NoChance())
        self.machines = self.world.machines
        self.users: dict[str, ListedUser] = {}
        self.snapshot_in_repository: Snapshot | None = None
        self.short_leases: dict[str, int] = {}
        self.users_in_backup: tuple[str, ...] = ()
        self._is_auth_enabled = False

    def run_module(self, name: str, module: str, options: Values, *, check_mode: bool) -> Values:
        """Simulate a module, such as ``quorum.etcd.server``, on the host ``name``."""
        host, module = self.world.host(name), module.rpartition(".")[2]
        if not host.reachable:
            raise AnsibleConnectionFailure("No route to host")
        if module in self.machines[name].failing_modules:
            return {"failed": True, "msg": "The request timed out.", "remedy": ""}
        if module in ("server_info", "find", "usage_info"):
            result: Values = getattr(self, f"_{module}")(host, options)
            return result
        if check_mode or module in _MODULES_WITHOUT_EFFECT:
            result = {"changed": True, **({"public_keys": {}} if module == "certificate_files" else {})}
        else:
            result = {"changed": True, **(getattr(self, f"_{module}")(host, options) or {})}
        return {**result, **self._schedule_with_start(host, options, check_mode=check_mode)}

    def replace_machine(self, name: str) -> None:
        """Replace a host with a blank machine that has the same address."""
        host = self.world.host(name)
        self.world.wipe(host)
        self.world.hosts[host.number - 1] = Host(host.number)
        self.machines[name] = Machine()

    def reimage_machine(self, name: str, *, is_clone: bool = False) -> None:
        """Give a host a new root disk, and keep its data. The original of a clone answers at the member's peer URL."""
        host = self.world.host(name)
        assert host.data is not None
        self.world.stop(host)
        self.world.shows_silent_peers = True
        certificate = self.machines[name].tls_files.get("peer.crt", "")
        original = ServerAtStoredUrl(
            host.data.member, name, host.data.urls[host.data.member][0], certificate=certificate
        )
        kept_disk = UnconfiguredData("3.6.0", _list_client_urls(host), (original,) if is_clone else ())
        self.world.hosts[host.number - 1] = Host(host.number, data=host.data)
        self.machines[name] = Machine(kept_disk=kept_disk)

    def move_disk(self, source: str, target: str) -> None:
        """Destroy a machine, and attach its data disk to a new machine with another address."""
        self.reimage_machine(source)
        old, new = self.world.host(source), self.world.host(target)
        new.data, old.data, old.reachable = old.data, None, False
        self.machines[target], self.machines[source] = self.machines[source], Machine()

    def add_backup(self, name: str, age_seconds: float, *, has_wal_archive: bool = False) -> None:
        """Give a host a snapshot of its cluster, and optionally a WAL archive from the snapshot until now."""
        snapshot = self.describe_snapshot(name, age_seconds)
        self.machines[name].backup = model.ObservedBackup(
            snapshot.path,
            name,
            snapshot.time,
            _SNAPSHOT_REVISION,
            _SNAPSHOT_BYTES,
            snapshot.version,
            proven=True,
            count=1,
            moments=((snapshot.time, time.time()),) if has_wal_archive else (),
            identity=Identity(snapshot.ids, snapshot.trace.identity.addresses, tuple(snapshot.members)),
            compaction=snapshot.compaction,
        )

    def describe_snapshot(self, name: str, age_seconds: float = 0) -> Snapshot:
        """Return the description of a snapshot that the host's member has taken."""
        host = self.world.host(name)
        assert host.data is not None
        assert host.release is not None
        listed = sorted(self.world.listing(host.data), key=lambda member: member.name)
        return Snapshot(
            _SNAPSHOT_PATH,
            "etcd",
            host.data.cluster,
            name,
            host.release.rpartition("/")[2],
            _SNAPSHOT_REVISION,
            time.time() - age_seconds,
            _SNAPSHOT_BYTES,
            proven=True,
            members={member.name: member.peer_urls for member in listed},
            compaction=read_compaction(host.environment or {}),
        )

    def read_remote_file(self, name: str, path: str) -> str:
        """Return the content of a file that the controller downloads from a host."""
        if path.endswith(".json"):
            return render_description(self.describe_snapshot(name, _COPY_AGE_SECONDS))
        return "0" * _SNAPSHOT_BYTES

    # --- the observation ---

    def _server_info(self, host: Host, options: Values) -> Values:
        machine, address = self.machines[host.name], address_of(host.number)
        observed = self.world.observe(host)
        local, schedule = _observe_endpoint(host, observed.local), _observe_schedule(machine, options)
        is_serving = local is not None and local.members is not None
        backup = machine.backup or (model.ObservedBackup() if schedule else None)
        if backup is not None and schedule is not None:
            backup = dataclasses.replace(
                backup, scheduled=True, current=not schedule.differences, scheduled_at=time.time()
            )
        reads_users = "users" in options and (is_serving or options["users_endpoints"])
        has_firewall = machine.closed_ports is not None and options.get("ports")
        observed = dataclasses.replace(
            observed,
            system=dataclasses.replace(
                observed.system, default_address=address, addresses=(address,), architecture="amd64"
            ),
            files=dataclasses.replace(
                observed.files, proxy=bool(machine.proxy_unit), unmanaged_proxy=machine.has_unmanaged_proxy
            ),
            data=_with_log_position(observed.data, host) if options.get("last_entry") else observed.data,
            local=local,
            clock=time.time(),
            releases=tuple(model.ObservedRelease(path, path.rpartition("/")[2]) for path in sorted(machine.releases)),
            certificates=_observe_certificates(host, machine),
            schedule=schedule,
            backup=backup,
            firewall=model.ObservedFirewall("ufw", machine.closed_ports or ()) if has_firewall else None,
            fence=model.ObservedFence(watcher="active") if has_fencing(host.unit, "etcd") else None,
            proxy=_observe_proxy(machine.proxy_unit),
            accounts=self._observe_accounts(options) if reads_users else None,
            auth_enabled=self._is_auth_enabled if is_serving and list_open_client_urls(observed.running) else None,
            internal=model.InternalObservations(
                unconfigured_data=machine.kept_disk if host.environment is None else None,
                revocation_list=_observe_revocation_list(machine),
                access_marker=dataclasses.replace(
                    machine.marker,
                    is_newer_than_process=host.process is not None and host.process.number == machine.marked_process,
                ),
            ),
        )
        return {"server": model.encode(observed)}

    def _observe_accounts(self, options: Values) -> ObservedAccounts:
        root = ListedUser("root", options.get("new_password"))
        listed = (root, *map(ListedUser.from_options, options["users"]))
        return ObservedAccounts(self._is_auth_enabled, tuple(map(self._observe_user, listed)))

    def _observe_user(self, listed: ListedUser) -> ObservedUser:
        user = self.users.get(listed.name)
        if user is None:
            return ObservedUser(listed.name)
        login = ""
        if self._is_auth_enabled and listed.password:
            login = "accepted" if listed.password == user.password else "refused"
        return ObservedUser(user.name, (user.name,), encode_grants(list((user.permissions or {}).items())), login)

    def _find(self, host: Host, options: Values) -> Values:
        return {"matched": 0}

    def _usage_info(self, host: Host, options: Values) -> Values:
        return {"msg": "(the module's report)"}

    # --- files of a host ---

    def _release(self, host: Host, options: Values) -> Values:
        self.machines[host.name].releases.add(options["dest"])
        keys = options.get("internal", {}).get("keys")
        return {"internal": self._certificate_files(host, keys)} if keys else {}

    def _certificate_files(self, host: Host, options: Values) -> Values:
        machine, files = self.machines[host.name], options.get("files", {})
        for name in options.get("keys", ()):
            is_replaced = name in options.get("replace_keys", ()) and not files
            if is_replaced or name not in machine.public_keys:
                machine.public_keys[name] = _make_public_key()
        if REVOCATION_LIST in files and host.process is not None:
            machine.marked_process = host.process.number
        machine.tls_files.update(files)
        for name in options.get("absent", ()):
            machine.tls_files.pop(name, None)
        return {"public_keys": {name: machine.public_keys[name] for name in options.get("keys", ())}}

    def _backup_schedule(self, host: Host, options: Values) -> None:
        self.machines[host.name].schedule_files = options.get("files", {})

    def _schedule_with_start(self, host: Host, options: Values, *, check_mode: bool) -> Values:
        files = options.get("internal", {}).get("schedule_files")
        if not files or "backup_schedule" in self.machines[host.name].failing_modules:
            return {}
        if not check_mode:
            self._backup_schedule(host, {"files": files})
        return {"internal": {"has_schedule": True}}

    def _access_marker(self, host: Host, options: Values) -> Values:
        machine = self.machines[host.name]
        replacement = {"marker": model.encode(machine.marker), "process": machine.marked_process}
        if "put_back" in options:
            machine.marker = model.decode(ObservedAccessMarker, options["put_back"]["marker"])
            machine.marked_process = int(options["put_back"]["process"])
            return {}
        machine.marker = ObservedAccessMarker(False, float(options["users_changed_at"]), tuple(options["member_ids"]))
        machine.marked_process = host.process.number if host.process else 0
        return {"replacement": replacement}

    def _proxy(self, host: Host, options: Values) -> None:
        self.machines[host.name].proxy_unit = options.get("unit", "")

    def _ufw(self, host: Host, options: Values) -> None:
        self.machines[host.name].closed_ports = ()

    # --- the cluster ---

    def _find_serving_cluster(self) -> str:
        return next(host.data.cluster for host in self.world.hosts if host.data and self.world.healthy(host))

    def _server(self, host: Host, options: Values) -> Values:
        state = options.get("state", "started")
        if state != "started":
            self.world.stop(host)
            if state == "absent":
                self._remove_instance(host, keeps_certificates=options["keep_certificates"])
            return {}
        if options["phase"] == "check":
            return {"changed": False}
        if options["phase"] != "wait":
            host.environment, host.unit, host.release = options["environment"], options["unit"], options["release"]
            host.bootstrap, host.enabled = options.get("bootstrap_environment"), True
            if host.bootstrap and host.bootstrap.get("ETCD_DISCOVERY_SRV"):  # the SRV records list only this member
                host.bootstrap["ETCD_INITIAL_CLUSTER"] = options["environment"]["ETCD_INITIAL_CLUSTER"]
            if host.data is not None:
                host.data.snapshot = max(host.data.snapshot, options["snapshot_index"])
            if options["action"] != "sync_files":
                self.world.stop(host)
                self.world.start(host)
            host.bootstrap = None
        assert host.data is not None, f"{host.name} does not start"
        return {"cluster_id": host.data.cluster}

    def _remove_instance(self, host: Host, *, keeps_certificates: bool) -> None:
        previous = self.machines[host.name]
        self.replace_machine(host.name)
        machine = self.machines[host.name]
        machine.releases = previous.releases
        if keeps_certificates:
            machine.public_keys, machine.tls_files = previous.public_keys, previous.tls_files

    def _member(self, host: Host, options: Values) -> Values:
        world, cluster = self.world, self._find_serving_cluster()
        if options["state"] == "absent":
            world.remove(cluster, options["id"])
            return {}
        urls = tuple(options["peer_urls"])
        if "id" in options:
            world.move(cluster, options["id"], urls)
            return {}
        member_id = world.add(cluster, urls, learner=options["state"] == "learner")
        if options["state"] == "voter":
            world.promote(cluster, member_id)
        initial_cluster = quorum.initial_cluster_for_join(world.members(cluster) or (), member_id, options["name"])
        return {"member": {"id": member_id}, "initial_cluster": initial_cluster}

    def _reconnect(self, host: Host, options: Values) -> None:
        if not self.world.healthy(host):
            self.world.stop(host)
            self.world.reconnect(host, {member_id: tuple(urls) for member_id, urls in options["peer_urls"].items()})

    def _switchover(self, host: Host, options: Values) -> None:
        world, cluster = self.world, self._find_serving_cluster()
        while change := next_change(
            world.members(cluster) or (), world.leaders[cluster], options["coming"], options["leaving"]
        ):
            apply = {"promote": world.promote, "remove": world.remove}.get(change.kind, world.lead)
            apply(cluster, change.member.id)

    def _auth(self, host: Host, options: Values) -> Values:
        was_enabled, previous_users = self._is_auth_enabled, dict(self.users)
        self._is_auth_enabled = options.get("state", "enabled" if was_enabled else "disabled") == "enabled"
        self.users["root"] = ListedUser("root", options.get("new_password") or options.get("password"))
        self.users.update({user["name"]: ListedUser.from_options(user) for user in options["users"]})
        self.users = {name: user for name, user in self.users.items() if user.state == "present"}
        has_changed_user = any(self.users.get(name) != user for name, user in previous_users.items())
        is_reduced = self._is_auth_enabled and (has_changed_user or not was_enabled)
        for running in self.world.hosts:
            self.machines[running.name].has_old_watches |= is_reduced and running.process is not None
        return {"enabled": self._is_auth_enabled, "was_enabled": was_enabled, "access_reduced": is_reduced}

    def _discovery_token(self, host: Host, options: Values) -> Values:
        """Return the member list that the first hosts would get from the discovery service."""
        if options.get("state") == "absent":
            return {}
        numbers = range(1, int(options["size"]) + 1)
        members = ",".join(f"etcd{number}=https://{address_of(number)}:2380" for number in numbers)
        return {"environment": {"ETCD_INITIAL_CLUSTER": members}}

    def _snapshot(self, host: Host, options: Values) -> Values:
        name = _SNAPSHOT_PATH.rpartition("/")[2]
        copied = {"copied": [name, f"{name}.json"]} if options.get("fetch") else {}
        return {"snapshot": dataclasses.asdict(self.describe_snapshot(host.name)), **copied}

    def _restore(self, host: Host, options: Values) -> Values:
        if options["state"] == "provided":
            stored = self.snapshot_in_repository
            described = {"snapshot": dataclasses.asdict(stored)} if stored else {}
            names = ["restore.db", *(["restore.db.ids"] if stored or options.get("end_leases") else [])]
            place = {"copied": names} if options.get("copy_to") else {"kept": "/var/lib/etcd/restore.db"}
            ended = {"ended": self.short_leases} if self.short_leases and options.get("end_leases") else {}
            return {**place, **described, **ended}
        if options["state"] == "prepared":
            host.prepared = _make_restored_data(options)
            self.world.homes[host.prepared.member] = host.number
            return {"users": list(self.users_in_backup)} if options["rehearse"] else {}
        if options["state"] == "placed":
            self.world.stop(host)
            host.data, host.prepared = host.prepared, None
        return {}


def _make_public_key() -> str:
    key = ec.generate_private_key(ec.SECP256R1()).public_key()
    return key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()


def _make_restored_data(options: Values) -> Data:
    members, token = quorum.parse_initial_cluster(options["initial_cluster"]), options["token"]
    urls = {quorum.member_id(peer_urls, token): peer_urls for peer_urls in members.values()}
    return Data(
        quorum.member_id(options["peer_urls"], token),
        quorum.cluster_id(urls),
        tuple(Entry(1, "member", member_id, name) for member_id, name in zip(urls, members)),
        urls,
        restored=int(time.time()),
        former=tuple(options["former_ids"]),
        end=tuple(options["former_end"]),
    )


def _with_log_position(observed: model.ObservedData, host: Host) -> model.ObservedData:
    if host.data is None:
        return observed
    term, index = host.data.reach
    return dataclasses.replace(observed, last_term=term, last_index=index, peer_urls=dict(host.data.urls))


def _observe_endpoint(host: Host, local: model.ObservedEndpoint | None) -> model.ObservedEndpoint | None:
    if local is None or local.status is None:
        return local
    status = dataclasses.replace(
        local.status, revision=_REVISION, db_size=_DATABASE_BYTES, db_size_in_use=_SNAPSHOT_BYTES
    )
    return dataclasses.replace(local, endpoint=_list_client_urls(host)[0], status=status)


def _observe_certificates(host: Host, machine: Machine) -> tuple[model.ObservedCertificate, ...]:
    environment = host.environment or {}
    paths = {name: environment.get(f"ETCD_{name.upper().replace('-', '_')}") for name in _CERTIFICATE_SETTINGS}
    files = {f"{_TLS_DIRECTORY}/{name}": text for name, text in machine.tls_files.items() if name.endswith(".crt")}
    return tuple(
        model.ObservedCertificate(path, text, tuple(name for name in paths if paths[name] == path))
        for path, text in files.items()
    )


def _observe_revocation_list(machine: Machine) -> model.ObservedRevocationList | None:
    if REVOCATION_LIST not in machine.tls_files:
        return None
    (block,) = parse_blocks(machine.tls_files[REVOCATION_LIST].encode())
    return model.ObservedRevocationList(
        tuple(f"{serial:x}" for serial in sorted(list_revoked_serial_numbers(block.der)))
    )


def _observe_schedule(machine: Machine, options: Values) -> backup_schedule.ObservedSchedule | None:
    if not machine.schedule_files:
        return None
    installed, desired = backup_schedule.compute_digests(machine.schedule_files), options.get("schedule_digests")
    differences = tuple(backup_schedule.compare_digests(installed, desired)) if desired else None
    return dataclasses.replace(backup_schedule.describe_schedule(machine.schedule_files), differences=differences)


def _observe_proxy(unit: str) -> model.ObservedProxy | None:
    if not unit:
        return None
    return model.ObservedProxy(unit_digest(unit), summarize_unit(unit), running=True, enabled=True, outdated=False)
