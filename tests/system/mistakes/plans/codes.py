# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translate the documented codes of changes into effects that a snapshot can show."""

from __future__ import annotations

import dataclasses
import enum

from ansible_collections.quorum.etcd.tests.system.mistakes.plans.effects import Effect, Kind


class Direction(enum.Enum):
    ANY = enum.auto()
    CREATED = enum.auto()
    ALTERED = enum.auto()
    REMOVED = enum.auto()


@dataclasses.dataclass(frozen=True)
class Pattern:
    """The effects of one kind."""

    kind: Kind
    direction: Direction = Direction.ANY

    def matches(self, effect: Effect) -> bool:
        if effect.before is None:
            direction = Direction.CREATED
        else:
            direction = Direction.REMOVED if effect.after is None else Direction.ALTERED
        return effect.kind is self.kind and self.direction in (Direction.ANY, direction)


@dataclasses.dataclass(frozen=True)
class Meaning:
    """What a code announces.

    :ivar evidence: if the change is certain, each of its hosts must show an effect that matches a pattern. Empty if a
        snapshot cannot show the change.
    :ivar side_effects: what else may happen on these hosts.
    :ivar subject: the change's subject, in which ``{}`` stands for the name of the changed user or member. If it is
        set, the name must match instead of the host, except for a server's files.
    """

    evidence: tuple[Pattern, ...]
    side_effects: tuple[Pattern, ...] = ()
    subject: str = ""


def _any(*kinds: Kind) -> tuple[Pattern, ...]:
    return tuple(Pattern(kind) for kind in kinds)


def _created(*kinds: Kind) -> tuple[Pattern, ...]:
    return tuple(Pattern(kind, Direction.CREATED) for kind in kinds)


def _altered(*kinds: Kind) -> tuple[Pattern, ...]:
    return tuple(Pattern(kind, Direction.ALTERED) for kind in kinds)


def _removed(*kinds: Kind) -> tuple[Pattern, ...]:
    return tuple(Pattern(kind, Direction.REMOVED) for kind in kinds)


_SERVER_FILES = _any(Kind.CONFIG_DIRECTORY, Kind.SERVER_FILE, Kind.HOST_TOOL, Kind.FENCING)
# A server that starts removes the CA files that its settings no longer name, and publishes its name and client URLs.
_START = (*_SERVER_FILES, *_any(Kind.ACCOUNT, Kind.DATA, Kind.MEMBER_ATTRIBUTES), *_removed(Kind.CA_FILE))
_TLS_FILES = _any(Kind.CERTIFICATE, Kind.CA_FILE)
_BACKUP_UNITS = _any(Kind.BACKUP_UNIT, Kind.HOST_TOOL)
_BACKUP_SETTINGS = (
    Kind.BACKUP_INTERVAL,
    Kind.BACKUP_RETENTION,
    Kind.WAL_ARCHIVE,
    Kind.BACKUP_REPOSITORY,
    Kind.BACKUP_CREDENTIALS,
    Kind.BACKUP_DIRECTORY,
    Kind.BACKUP_METRICS,
    Kind.BACKUP_NAME,
)
_ACCOUNT_IN_ETCD = (Kind.USER, Kind.PASSWORD, Kind.PERMISSIONS)

MEANINGS = {
    # Servers and members
    "server-start": Meaning(_created(Kind.SERVER), (*_START, *_created(Kind.FOUNDING_MEMBER, Kind.TRUSTED_CA))),
    "server-restart": Meaning(_altered(Kind.SERVER), _START),
    "server-stop": Meaning(_removed(Kind.SERVER), _removed(Kind.TRUSTED_CA)),
    "server-files": Meaning(_SERVER_FILES),
    "server-remove": Meaning(
        _any(Kind.SERVER, Kind.SERVER_FILE, Kind.DATA),
        (
            *_SERVER_FILES,
            *_removed(Kind.CERTIFICATE, Kind.CA_FILE, Kind.TRUSTED_CA, Kind.BACKUP_UNIT, *_BACKUP_SETTINGS),
        ),
    ),
    "member-add": Meaning(_created(Kind.MEMBER)),
    # The host that removes a member without a host records the removal among its past changes.
    "member-remove": Meaning(_removed(Kind.MEMBER), _altered(Kind.SERVER_FILE), subject="member {}"),
    # A member that joins and is promoted in the same run is a learner in neither snapshot.
    "member-promote": Meaning((*_any(Kind.LEARNER), *_created(Kind.MEMBER))),
    "member-peer-url": Meaning(_altered(Kind.PEER_URL)),
    "cluster-downgrade": Meaning(()),
    # TLS and other protection
    "certificates": Meaning(_TLS_FILES, _created(Kind.CONFIG_DIRECTORY)),
    "ca-trust": Meaning(_created(Kind.TRUSTED_CA), _any(Kind.CA_FILE)),
    "ca-distrust": Meaning(_removed(Kind.TRUSTED_CA), _any(Kind.CA_FILE)),
    "tls-on": Meaning(_any(Kind.SERVER_FILE), _created(Kind.TRUSTED_CA)),
    "tls-off": Meaning(_any(Kind.SERVER_FILE), _removed(Kind.CERTIFICATE, Kind.CA_FILE, Kind.TRUSTED_CA)),
    "protection-off": Meaning(_any(Kind.SERVER_FILE)),
    # A change between the modes of fencing only changes the unit.
    "fencing-on": Meaning((*_created(Kind.FENCING), *_altered(Kind.SERVER_FILE))),
    "fencing-off": Meaning((*_removed(Kind.FENCING), *_altered(Kind.SERVER_FILE))),
    # Hosts
    "firewall-open": Meaning(_any(Kind.FIREWALL)),
    "release-install": Meaning(_any(Kind.RELEASE, Kind.PACKAGE)),
    # The scripts of a package can create files and start units.
    "package-install": Meaning(_any(Kind.PACKAGE), _created(Kind.OTHER)),
    "restic-install": Meaning(_any(Kind.PACKAGE)),
    "proxy-start": Meaning(_created(Kind.PROXY), _any(Kind.PROXY, Kind.ACCOUNT)),
    "proxy-restart": Meaning(_altered(Kind.PROXY), _any(Kind.PROXY)),
    "proxy-enable": Meaning(_created(Kind.PROXY)),
    "proxy-remove": Meaning(_removed(Kind.PROXY)),
    # Authentication and users
    "auth-enable": Meaning(_created(Kind.AUTHENTICATION)),
    "auth-disable": Meaning(_removed(Kind.AUTHENTICATION)),
    "user-add": Meaning(_created(Kind.USER), _created(*_ACCOUNT_IN_ETCD), subject="user {}"),
    "user-remove": Meaning(_removed(Kind.USER), _removed(*_ACCOUNT_IN_ETCD), subject="user {}"),
    "user-permissions": Meaning(_any(Kind.PERMISSIONS), subject="user {}"),
    "user-roles": Meaning(_any(Kind.PERMISSIONS), subject="user {}"),
    "user-password": Meaning(_any(Kind.PASSWORD), subject="user {}"),
    "user-login": Meaning(_any(Kind.PASSWORD), subject="user {}"),
    "user-set": Meaning(_any(*_ACCOUNT_IN_ETCD), subject="user {}"),
    # Backups
    "backups-start": Meaning(_created(Kind.BACKUP_INTERVAL), (*_BACKUP_UNITS, *_any(*_BACKUP_SETTINGS))),
    "backups-end": Meaning(
        _removed(Kind.BACKUP_INTERVAL), _removed(Kind.BACKUP_UNIT, Kind.HOST_TOOL, *_BACKUP_SETTINGS)
    ),
    "backup-interval": Meaning(_altered(Kind.BACKUP_INTERVAL), _BACKUP_UNITS),
    "backup-retention": Meaning(_altered(Kind.BACKUP_RETENTION), _BACKUP_UNITS),
    "wal-archive": Meaning(_any(Kind.WAL_ARCHIVE), _BACKUP_UNITS),
    "backup-repository": Meaning(_any(Kind.BACKUP_REPOSITORY), _BACKUP_UNITS),
    "backup-credentials": Meaning(_any(Kind.BACKUP_CREDENTIALS), _BACKUP_UNITS),
    "backup-directory": Meaning(_any(Kind.BACKUP_DIRECTORY), _BACKUP_UNITS),
    "backup-metrics": Meaning(_any(Kind.BACKUP_METRICS), _BACKUP_UNITS),
    "backup-name": Meaning(_any(Kind.BACKUP_NAME), _BACKUP_UNITS),
    "backup-units": Meaning(_BACKUP_UNITS),
    "snapshot": Meaning(_created(Kind.SNAPSHOT)),
    "snapshot-retention": Meaning((), _removed(Kind.SNAPSHOT)),
    # DNS
    "dns-records": Meaning(_any(Kind.DNS_SERVER)),
    "dns-start": Meaning(_created(Kind.DNS_SERVER), _any(Kind.DNS_SERVER)),
    "dns-restart": Meaning(_any(Kind.DNS_SERVER)),
    "dns-enable": Meaning(_created(Kind.DNS_SERVER)),
    "dns-remove": Meaning(_removed(Kind.DNS_SERVER)),
    "dns-resolver": Meaning(_any(Kind.RESOLVER)),
    # Runs with several plans
    "further-changes": Meaning(()),
}
