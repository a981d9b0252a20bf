# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what has changed between two snapshots of the hosts. ``probe`` defines the content of a snapshot."""

from __future__ import annotations

import dataclasses
import enum
import fnmatch
import typing as t

Snapshot = t.Mapping[str, t.Mapping[str, t.Any]]
"""The state of each host, by host name."""


class Kind(enum.Enum):
    """The kind of thing that has changed."""

    # On one host
    SERVER = "server process"
    PROXY = "proxy"
    CONFIG_DIRECTORY = "configuration directory"
    SERVER_FILE = "file of the server"
    TRUSTED_CA = "trusted CA"
    CA_FILE = "CA file"
    CERTIFICATE = "certificate"
    DATA = "data directory"
    RELEASE = "etcd release"
    HOST_TOOL = "host tool"
    ACCOUNT = "system account"
    BACKUP_UNIT = "backup unit or its file"
    BACKUP_INTERVAL = "backup interval"
    BACKUP_RETENTION = "backup retention"
    WAL_ARCHIVE = "WAL archive interval"
    BACKUP_REPOSITORY = "backup repository"
    BACKUP_CREDENTIALS = "backup credentials"
    BACKUP_DIRECTORY = "backup directory"
    BACKUP_METRICS = "backup metrics"
    BACKUP_NAME = "cluster name of backups"
    SNAPSHOT = "snapshot"
    FENCING = "fencing"
    FIREWALL = "firewall"
    PACKAGE = "package"
    DNS_SERVER = "dnsmasq"
    RESOLVER = "resolver settings"
    OTHER = "other file or unit"

    # In etcd
    FOUNDING_MEMBER = "member of a new cluster"
    MEMBER = "member"
    LEARNER = "learner status"
    PEER_URL = "peer URL"
    MEMBER_ATTRIBUTES = "name and client URLs"
    AUTHENTICATION = "authentication"
    USER = "user"
    PASSWORD = "password"
    PERMISSIONS = "permissions"


@dataclasses.dataclass(frozen=True)
class Effect:
    """One difference between two snapshots.

    :ivar host: for a member, the host of its server. Empty for authentication, users and roles.
    :ivar before: ``None`` if the thing did not exist.
    :ivar after: ``None`` if the thing no longer exists.
    """

    kind: Kind
    host: str
    name: str
    before: object
    after: object

    def __str__(self) -> str:
        return f"{self.host or 'etcd'}: {self.kind.value} {self.name}: {self.before} -> {self.after}"


# The first matching pattern decides. A kind of None marks what services write while they run.
_PATHS: tuple[tuple[Kind | None, tuple[str, ...]], ...] = (
    (Kind.SNAPSHOT, ("*/backups/*.db",)),
    (None, ("/var/backups/etcd/*", "/srv/backups/*", "/srv/metrics/*", "/etc/etcd/programs*", "*/__pycache__")),
    (Kind.BACKUP_DIRECTORY, ("/var/backups/etcd", "/srv/backups")),
    (Kind.BACKUP_UNIT, ("/etc/etcd/backup.*", "/etc/systemd/*/etcd-backup*")),
    (Kind.FENCING, ("*/fencing.json", "/etc/etcd/fenc*", "/etc/systemd/*/etcd-fenc*")),
    (Kind.PROXY, ("/etc/etcd-proxy*", "/var/lib/*etcd-proxy*", "/etc/systemd/*/etcd-proxy*")),
    (Kind.CONFIG_DIRECTORY, ("/etc/etcd",)),
    (Kind.HOST_TOOL, ("*/quorum-etcd.pyz", "/etc/etcd/python")),
    (Kind.CA_FILE, ("/etc/etcd/tls/*ca*.crt",)),
    (Kind.CERTIFICATE, ("/etc/etcd/tls", "/etc/etcd/tls/*")),
    (Kind.DATA, ("/var/lib/etcd*", "/srv/data*")),
    (Kind.RELEASE, ("/opt/etcd*", "/srv/releases*", "/srv/archives*")),
    (Kind.ACCOUNT, ("/etc/passwd*", "/etc/shadow*", "/etc/group*", "/etc/gshadow*", "/etc/sysusers.d*")),
    (Kind.FIREWALL, ("/etc/ufw/*",)),
    (Kind.RESOLVER, ("/etc/resolv.conf*",)),
    (Kind.DNS_SERVER, ("/etc/dnsmasq*", "/etc/systemd/*/dnsmasq*")),
    (
        Kind.SERVER_FILE,
        (
            *("/etc/etcd/*", "/etc/systemd/*/etcd.service*", "/etc/systemd/*/etcd-shutdown*"),
            *("/usr/local/bin/etcd*", "/usr/local/sbin/etcd-away", "/etc/dpkg/*/quorum-etcd", "/etc/needrestart*"),
        ),
    ),
)
_UNITS = (
    (Kind.SERVER, ("etcd.service",)),
    (Kind.BACKUP_UNIT, ("etcd-backup*",)),
    (Kind.FENCING, ("etcd-fenc*",)),
    (Kind.PROXY, ("etcd-proxy*",)),
    (Kind.DNS_SERVER, ("dnsmasq*",)),
)
_BACKUP_SETTINGS = (
    (Kind.BACKUP_INTERVAL, ("every",)),
    (Kind.BACKUP_RETENTION, ("keep",)),
    (Kind.WAL_ARCHIVE, ("log_every",)),
    (Kind.BACKUP_REPOSITORY, ("RESTIC_REPOSITORY",)),
    (Kind.BACKUP_CREDENTIALS, ("[A-Z]*",)),
    (Kind.BACKUP_DIRECTORY, ("directory",)),
    (Kind.BACKUP_METRICS, ("metrics",)),
    (Kind.BACKUP_NAME, ("cluster",)),
    (Kind.BACKUP_UNIT, ("*",)),
)
_MEMBER_FIELDS = {"peerURLs": Kind.PEER_URL, "isLearner": Kind.LEARNER}
_PROCESSES = {"server": Kind.SERVER, "proxy": Kind.PROXY}
_AUTH_SECTIONS = {
    "authentication": Kind.AUTHENTICATION,
    "users": Kind.USER,
    "passwords": Kind.PASSWORD,
    "grants": Kind.PERMISSIONS,
    "roles": Kind.PERMISSIONS,
}


def find_effects(before: Snapshot, after: Snapshot) -> list[Effect]:
    """Return all differences on the hosts and in etcd."""
    effects = [effect for host in after for effect in _find_host_effects(host, before[host], after[host])]
    return [*effects, *_find_member_effects(before, after), *_find_auth_effects(before, after)]


def _find_differences(
    before: t.Mapping[str, t.Any], after: t.Mapping[str, t.Any]
) -> t.Iterator[tuple[str, t.Any, t.Any]]:
    for name in sorted({*before, *after}):
        if before.get(name) != after.get(name):
            yield name, before.get(name), after.get(name)


def _classify(name: str, table: t.Iterable[tuple[Kind | None, t.Iterable[str]]]) -> Kind | None:
    matches = (kind for kind, patterns in table if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns))
    return next(matches, Kind.OTHER)


def _find_host_effects(host: str, before: t.Mapping[str, t.Any], after: t.Mapping[str, t.Any]) -> t.Iterator[Effect]:
    installed_paths = set(after["packaged_paths"]).difference(before["packaged_paths"])
    classifiers: dict[str, t.Callable[[str], Kind | None]] = {
        "files": lambda path: Kind.PACKAGE if path in installed_paths else _classify(path, _PATHS),
        "units": lambda unit: _classify(unit, _UNITS),
        "processes": _PROCESSES.get,
        "backup_schedule": lambda setting: _classify(setting, _BACKUP_SETTINGS),
        "trusted_cas": lambda _ca: Kind.TRUSTED_CA,
        "images": lambda _image: Kind.RELEASE,
        "packages": lambda _package: Kind.PACKAGE,
        "firewall": lambda _rule: Kind.FIREWALL,
    }
    for section, classify in classifiers.items():
        for name, old, new in _find_differences(before[section], after[section]):
            kind = classify(name)
            if kind is not None:
                yield Effect(kind, host, name, old, new)


def _read_etcd(snapshot: Snapshot, section: str) -> t.Mapping[str, t.Any]:
    """Return a section from the server that has applied the most entries, because a follower can lag."""
    states = [host["cluster"] for host in snapshot.values() if host["cluster"]]
    return dict(max(states, key=lambda state: int(state["index"]))[section]) if states else {}


def _find_auth_effects(before: Snapshot, after: Snapshot) -> t.Iterator[Effect]:
    for section, kind in _AUTH_SECTIONS.items():
        for name, old, new in _find_differences(_read_etcd(before, section), _read_etcd(after, section)):
            yield Effect(kind, "", name, old, new)


def _find_member_effects(before: Snapshot, after: Snapshot) -> t.Iterator[Effect]:
    hosts = {state["member_name"]: host for snapshot in (before, after) for host, state in snapshot.items()}
    previous_members = _read_etcd(before, "members")
    for _id, old, new in _find_differences(previous_members, _read_etcd(after, "members")):
        name = (new or old)["name"]
        host = hosts.get(name, name)
        if old is None or new is None:
            yield Effect(Kind.MEMBER if previous_members else Kind.FOUNDING_MEMBER, host, name, old, new)
        else:
            for field, old_value, new_value in _find_differences(old, new):
                yield Effect(_MEMBER_FIELDS.get(field, Kind.MEMBER_ATTRIBUTES), host, name, old_value, new_value)
