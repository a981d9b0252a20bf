# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the changes that a plan announces, for the terminal, for Ansible's warnings and for scripts."""

from __future__ import annotations

import dataclasses
import typing as t

# Scripts rely on these codes, so renaming a released code is a breaking change. After a change, run
# tests/tools/change_codes_table.py, which writes the table in docs/reference/changes.md.
CODES = {
    # Servers and members
    "server-start": "A server starts that is new or down.",
    "server-restart": "A running server restarts.",
    "server-stop": "A server stops.",
    "server-files": "A server's files or their permissions change without a restart.",
    "server-remove": "A server is decommissioned.",
    "member-add": "A member is added to the member list.",
    "member-remove": "A member is removed from the member list.",
    "member-promote": "A learner becomes a voter.",
    "member-peer-url": "A member gets new peer URLs.",
    "cluster-downgrade": "A downgrade is enabled or cancelled.",
    "alarm-disarm": "The `NOSPACE` alarm is disarmed.",
    # TLS and other protection
    "certificates": "A host gets new certificates, private keys or CA files, without a restart.",
    "ca-trust": "Members trust a further CA.",
    "ca-distrust": "Members stop trusting a CA.",
    "tls-on": "TLS for clients or peers becomes available or required.",
    "tls-off": "TLS for clients or peers goes off, or becomes optional.",
    "protection-off": "A changed setting removes other protection, such as the check of client certificates.",
    "fencing-on": "Fencing goes on.",
    "fencing-off": "Fencing goes off.",
    # Hosts
    "firewall-open": "Ports are opened in the firewall.",
    "release-install": "An etcd release, package or image is installed.",
    "package-install": "Another package is installed, such as a container engine or the gRPC client.",
    "proxy-start": "A proxy starts that is new or down.",
    "proxy-restart": "A running proxy restarts.",
    "proxy-enable": "A proxy is enabled at boot.",
    "proxy-remove": "A proxy is removed.",
    # Authentication and users
    "auth-enable": "Authentication is turned on.",
    "auth-disable": "Authentication is turned off.",
    "user-add": "A user is created, with its role.",
    "user-remove": "A user is removed, with its role.",
    "user-permissions": "A user's permissions change.",
    "user-roles": "A user gets its own role, or loses other roles.",
    "user-password": "A user's password changes.",
    "user-login": "A user is recreated with another login method.",
    "user-set": "A user that could not be read is created or corrected.",
    # Backups
    "backups-start": "A host gets a backup schedule.",
    "backups-end": "A host's backup schedule is removed.",
    "backup-interval": "The interval between snapshots changes.",
    "backup-retention": "The retention of backups changes.",
    "wal-archive": "WAL archiving starts, ends or gets another interval.",
    "backup-repository": "A restic repository is added, replaced or dropped.",
    "backup-credentials": "A variable in `backup.env` is added, changed or deleted.",
    "backup-directory": "The backup directory or its owner changes.",
    "backup-metrics": "The directory of the backup metrics changes.",
    "backup-name": "Backups are stored under another cluster name.",
    "backup-units": "The backup units are repaired or updated.",
    "backup-repeat": "A scheduled snapshot that has failed before the end of an outage is repeated.",
    "restic-install": "restic is installed.",
    # DNS
    "dns-records": "The records or settings of a DNS host change.",
    "dns-start": "dnsmasq is set up and starts.",
    "dns-restart": "dnsmasq restarts, or starts again.",
    "dns-enable": "dnsmasq is enabled at boot.",
    "dns-remove": "dnsmasq is removed.",
    "dns-resolver": "A host's resolver settings change.",
    # Operations
    "snapshot": "A snapshot is taken.",
    "snapshot-retention": "A snapshot that nobody has asked for is deleted, or its retention runs.",
    "defragment": "A member is defragmented.",
    "data-restore": "A member's data is replaced by a backup.",
    "keys-restore": "Keys are written from a backup.",
    "switchover": "The standby members become the voters.",
    # Runs with several plans
    "further-changes": "The run plans again after these changes. Any change may follow, which `--check` cannot show.",
}


@dataclasses.dataclass(frozen=True)
class PlannedChange:
    """One change that a run makes. No field may contain a secret.

    :ivar code: a key of ``CODES``.
    :ivar subject: what changes, such as ``user app`` or ``firewall``.
    :ivar hosts: the hosts that change. Empty if the change is stored in the cluster, as a user is.
    :ivar description: a phrase that follows the subject and a colon, such as ``kept for 1d (was 7d)``.
    :ivar certain: false if only the task can find out whether anything changes. The description must say so too.
    :ivar warning: if the change removes protection, the consequence as one or more sentences; otherwise empty.
    :ivar verb: an imperative that begins the line. The description then continues the sentence, and may be empty.
    """

    code: str
    subject: str
    hosts: tuple[str, ...]
    description: str
    certain: bool = True
    warning: str = ""
    verb: str = ""

    def __post_init__(self) -> None:
        if self.code not in CODES:
            raise ValueError(f"{self.code} is not the code of a change.")

    def __str__(self) -> str:
        """Format the change as one line of a plan."""
        if self.verb:
            return f"{self.verb} {self.subject}{_format_hosts(self.hosts)} {self.description}".rstrip()
        return f"{self.subject}{_format_hosts(self.hosts)}: {self.description}"


def merge_hosts(changes: t.Iterable[PlannedChange]) -> tuple[PlannedChange, ...]:
    """Combine the changes that differ only in their hosts, and keep the order."""
    hosts: dict[PlannedChange, list[str]] = {}
    for change in changes:
        hosts.setdefault(dataclasses.replace(change, hosts=()), []).extend(change.hosts)
    return tuple(dataclasses.replace(change, hosts=tuple(dict.fromkeys(names))) for change, names in hosts.items())


def encode_changes(cluster: str, changes: t.Iterable[PlannedChange]) -> list[dict[str, t.Any]]:
    """Return the changes as the entries of ``changes`` in the outcome file."""
    return [
        {
            "cluster": cluster,
            "code": change.code,
            "subject": change.subject,
            "hosts": list(change.hosts),
            "description": f"{change.verb} {change.description}".strip(),
            "certain": change.certain,
            "removes_protection": bool(change.warning),
        }
        for change in changes
    ]


def list_warnings(cluster: str, changes: t.Iterable[PlannedChange]) -> list[str]:
    """Return the text of an Ansible warning for each distinct consequence of the changes."""
    return list(dict.fromkeys(f"cluster {cluster}: {change.warning}" for change in changes if change.warning))


def _format_hosts(hosts: t.Sequence[str]) -> str:
    return f" on {', '.join(hosts)}" if hosts else ""
