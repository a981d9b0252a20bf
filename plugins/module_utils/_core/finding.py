# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the findings, which report what leaves a cluster unprotected or makes it slow.

This module contains their thresholds, their messages and the types of their measurements. It does no I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .errors import Problem
from .links import TLS, UNREACHABLE, UNRESOLVED, link_remedy

# The thresholds come from https://etcd.io/docs/v3.6/faq and https://etcd.io/docs/v3.6/tuning. The clock difference is
# the value at which etcd itself logs a warning. The alerts and the dashboard in playbooks/files use the same values.
MAX_WAL_WRITE_SECONDS = 0.01  # for the 99th percentile of WAL writes
MAX_COMMIT_SECONDS = 0.025  # for the 99th percentile of database commits
MAX_ROUND_TRIP_SECONDS = 0.1  # the default of heartbeat-interval
LEADER_CHANGES_PER_HOUR = 3
MAX_LAG_ENTRIES = 100  # raft entries behind an earlier reading of the leader
MAX_CLOCK_DIFFERENCE_SECONDS = 1.0
MAX_HISTORY_REVISIONS = 100_000
MAX_OPEN_FILES_SHARE = 0.8  # fraction of the limit
MAX_MEMORY_SHARE = 0.9  # fraction of the limit
MAX_CPU_WAIT_SHARE = 0.5  # fraction of etcd's runnable time that it spends waiting for a CPU

_IGNORED_CPU_WAIT_SECONDS = 0.1  # a wait for a CPU up to this long is always acceptable
# Write latencies include the time spent waiting for a CPU, so their limits rise by this factor if CPUs are busy.
_CPU_STARVATION_FACTOR = 5


class Kind(t.NamedTuple):
    """The texts of a kind of finding. ``problem`` is a clause that follows the name of a member or cluster."""

    problem: str
    remedy: str


# The most urgent kind comes first.
KINDS = {
    "restore-pending": Kind(
        "a restore has not taken effect", "To complete the restore, repeat the command that has failed."
    ),
    "restore-replaced": Kind(
        "hosts have the data of a failed restore that a later restore has replaced",
        "Do not repeat the restore, which would lose the later writes.",
    ),
    "previous-cluster-running": Kind(
        "members that a restore has left behind are running", "Keep clients away from these machines."
    ),
    "certificate-expired": Kind(
        "a certificate has expired", "Run quorum.etcd.site, or replace the certificate if it is your own."
    ),
    "member-data-differs": Kind("a backup has found different data", "Clients may read wrong values."),
    "open-to-anyone": Kind(
        "anyone on the network can read and write all keys",
        "Require client certificates with etcd_tls, beginning with the value optional, or set etcd_auth to true.",
    ),
    "watches-open": Kind(
        "clients that have lost access may still receive new values",
        "Run quorum.etcd.site, which restarts the member. If the quorum needs it, add -e etcd_allow_downtime=true.",
    ),
    "host-unreachable": Kind("Ansible cannot reach the host", "Start or repair the machine, or replace it."),
    "dns-host-down": Kind(
        "the DNS host does not respond",
        "If the machine is down, start it or replace it in the inventory. Then run quorum.etcd.site.",
    ),
    "nameserver-down": Kind(
        "a nameserver does not respond", "Repair that nameserver, or give the members another nameserver."
    ),
    "proxy-down": Kind("the proxy is not running", "Run quorum.etcd.site, which starts the proxy."),
    "peer-name-unresolved": Kind("the name of a peer has no address", link_remedy(UNRESOLVED)),
    "peer-unreachable": Kind("new connections to a peer fail", link_remedy(UNREACHABLE)),
    "peer-tls-failed": Kind(
        "new TLS connections to a peer fail",
        f"{link_remedy(TLS)} If the collection manages the certificates, run quorum.etcd.site.",
    ),
    "start-blocked": Kind(
        "the server would not start again", "Without a repair, the member stays down after its next stop."
    ),
    "fencing-stopped": Kind(
        "fencing does not work", "Run quorum.etcd.site, which does not restart the member for that."
    ),
    "fencing-incomplete": Kind(
        "fencing is incomplete",
        "Repair that member's host. If the cluster has a quorum without that member, you can instead stop the member "
        "permanently, and name it in etcd_remove_members (by its address, if a current member has taken its name).",
    ),
    "member-crashing": Kind("the server keeps crashing", "Remove the cause that the server's log shows."),
    "unit-disabled": Kind("the server will not start after a reboot", "Run quorum.etcd.site, which enables the unit."),
    "database-nearly-full": Kind("the database is nearly full", "At 100 %, etcd rejects writes."),
    "data-in-memory": Kind(
        "its files are in temporary storage",
        "Set etcd_data_dir, and any wal-dir in etcd_settings, to a permanent directory, and run quorum.etcd.site.",
    ),
    "disk-space-low": Kind(
        "disk space is low",
        "Free or add space there, or choose a larger disk with etcd_data_dir or with wal-dir in etcd_settings.",
    ),
    "data-in-volume": Kind(
        "a container engine could delete the data",
        "Set etcd_data_dir to a directory outside its volumes, such as /var/lib/etcd, and run quorum.etcd.site.",
    ),
    "backup-not-stored": Kind(
        "the last upload to the repository failed",
        "Correct etcd_backup_restic and run quorum.etcd.site, or repair the repository. The host's next upload tries "
        "again.",
    ),
    "repository-no-snapshot": Kind("nothing can be restored from the repository", "Run quorum.etcd.backup."),
    "repository-unreadable": Kind(
        "the repository is not pruned, and a restore from it would stop",
        "Repair the storage or its permissions. If an entry is damaged, delete its file below snapshots/ there.",
    ),
    "backup-stopped": Kind("scheduled backups are not running", "Run quorum.etcd.site."),
    "backup-login-rejected": Kind(
        "scheduled backups cannot log in",
        "Set etcd_auth_user and etcd_auth_password to a user with the role root, and run quorum.etcd.site.",
    ),
    "backup-failed": Kind(
        "the last scheduled backup failed", "Remove the cause, and start that unit again with systemctl."
    ),
    "backup-damaged": Kind("a snapshot is damaged", "Remove the file, and run quorum.etcd.backup."),
    "backup-overdue": Kind(
        "the backups on the hosts are overdue",
        "Run `journalctl --unit='*-backup*'` on the members, and remove the cause of the failed backups.",
    ),
    "backup-unverified": Kind(
        "the snapshots stay unverified",
        "Free space for the test restore if it is lacking, and let each voter reach the client URL of another voter. "
        "Then run quorum.etcd.backup.",
    ),
    "repository-overdue": Kind(
        "the backups in the repository are overdue",
        "Run `journalctl --unit='*-backup*'` on the members, and remove the cause of the failed or slow uploads.",
    ),
    "backup-disk-too-small": Kind(
        "the scheduled backups will not fit",
        "Enlarge that file system, or set etcd_backup_dir to a larger file system and run quorum.etcd.site.",
    ),
    "backup-metrics-missing": Kind(
        "its backups and certificates have no metrics",
        "Install node_exporter on its host, as on the other members' hosts.",
    ),
    "ca-key-locked": Kind(
        "no certificate can be issued or renewed",
        "Run ansible-vault rekey on these files while you still know the previous vault password.",
    ),
    "certificate-expiring": Kind(
        "a certificate expires soon", "Run quorum.etcd.site before then, or renew the certificate if it is your own."
    ),
    "application-certificate-expiring": Kind(
        "an application needs a new certificate",
        "Run the application's task quorum.etcd.client_certificate. The record may be stale, if the certificate was "
        "renewed from another clone or by a job.",
    ),
    "ca-rotation-unfinished": Kind(
        "a CA rotation is unfinished",
        "Once quorum.etcd.site has succeeded on all members, and all applications have new certificates, remove any "
        "previous-ca.crt there, and run quorum.etcd.site again.",
    ),
    "discovery-service-down": Kind(
        "the discovery service does not respond",
        "Start the machine and run quorum.etcd.site, or delete the group etcd_discovery to retire the service.",
    ),
    "release-has-bugs": Kind(
        "the etcd release has a known serious bug", "Set etcd_version to that release, and run quorum.etcd.site."
    ),
    "tls-setting-ineffective": Kind(
        "TLS settings have no effect", "Use https in these URLs, or remove the settings from etcd_settings."
    ),
    "open-files-high": Kind(
        "the server is close to its limit of open files",
        "Reduce the connections of the clients that have the most, or raise the limit of the service.",
    ),
    "memory-high": Kind("memory is almost used up", "Give it more memory, or move other programs to other machines."),
    "processors-busy": Kind("the CPUs are busy", "Give it more CPUs, or move other programs to other machines."),
    "package-scripts": Kind(
        "a package could stop the server, or delete its data or binary",
        "Run quorum.etcd.site, which prevents that. If the package is still reported, read the guide on adoption.",
    ),
    "disk-slow": Kind("the disk is slow", "Give etcd a faster disk, or a dedicated disk."),
    "peer-address-missing": Kind(
        "other members reject the member's connections",
        "Run quorum.etcd.site, or add the address to your own peer certificate.",
    ),
    "network-slow": Kind(
        "the network between members is slow",
        "Set heartbeat-interval to more than the round trip, and election-timeout to ten times as much.",
    ),
    "leader-unstable": Kind(
        "the leader often changes",
        "Look for a slow disk or network, and for busy CPUs on the leader. Changes are counted for an hour.",
    ),
    "member-lags": Kind(
        "the member lags behind the leader", "Give it the same disk, network and CPUs as the other members."
    ),
    "clock-differs": Kind("the clock differs", "Synchronize the clocks of all members, for example with chrony."),
    "history-kept": Kind("the history is not compacted", "Set auto-compaction-retention, for example to 1h."),
    "versions-differ": Kind("members have different versions", "Run quorum.etcd.site for all members."),
    "settings-differ": Kind(
        "members have different settings",
        "Put the values that you want into etcd_settings for all members, and remove any such settings from the unit's "
        "drop-ins. Then run quorum.etcd.site, which reverts manual changes to etcd.env.",
    ),
}


# Only the status measures the members. All other kinds are about protection, and every run of site reports them too.
PERFORMANCE_CODES = frozenset(
    {
        *("open-files-high", "memory-high", "processors-busy", "disk-slow", "network-slow", "leader-unstable"),
        *("member-lags", "clock-differs", "history-kept", "versions-differ", "settings-differ"),
    }
)


def finding(code: str, subject: str, evidence: str) -> Problem:
    """Build a finding whose reason is ``PROBLEM: EVIDENCE``."""
    kind = KINDS[code]
    return Problem(code, subject, f"{kind.problem}: {evidence}", kind.remedy)


def sort_by_urgency(findings: t.Iterable[Problem]) -> tuple[Problem, ...]:
    """Return the findings with the most urgent kind first."""
    return tuple(sorted(findings, key=lambda found: list(KINDS).index(found.code)))


def cpu_wait_share(ran: float, waited: float) -> float:
    """Return the fraction of its runnable time that a process has spent waiting for a CPU.

    ``ran`` and ``waited`` are in seconds.
    """
    return waited / (waited + ran) if waited > _IGNORED_CPU_WAIT_SECONDS else 0.0


def write_latency_limit(limit: float, share: float) -> float:
    """Return the latency limit for disk writes: ``limit``, times five if ``share`` exceeds ``MAX_CPU_WAIT_SHARE``.

    :param share: the fraction of its runnable time that the process has spent waiting for a CPU.
    """
    return limit * (_CPU_STARVATION_FACTOR if share > MAX_CPU_WAIT_SHARE else 1)


def slow_writes_text(count: float, writes: str, seconds: float, limit: float) -> str:
    """Return a clause such as ``99 % of 200 WAL writes took up to 30 ms, and etcd needs less than 10 ms``.

    ``writes`` names the kind of writes, ``seconds`` is their 99th percentile, and ``limit`` is in seconds too.
    """
    share = "99 % of " if count >= 100 else ""
    return (
        f"{share}{count:,.0f} {writes} took up to {format_milliseconds(seconds)}, and etcd needs less than "
        f"{format_milliseconds(limit)}"
    )


def format_milliseconds(seconds: float) -> str:
    """Format a number of seconds as whole milliseconds, such as ``25 ms``."""
    return f"{1000 * seconds:,.0f} ms"


@dataclasses.dataclass(frozen=True)
class Metrics:
    """A sample of a server's metrics.

    ``series`` has the values by name, such as ``process_open_fds``. ``time`` is the Unix time on the server's host.
    """

    time: float
    series: t.Dict[str, float]


@dataclasses.dataclass(frozen=True)
class ObservedPeer:
    """The measurements from one member to a peer.

    ``round_trip`` is the round-trip time, and ``ahead`` is how far the peer's clock is ahead. Both are in seconds.
    """

    id: str
    round_trip: float
    ahead: float


@dataclasses.dataclass(frozen=True)
class ObservedPerformance:
    """The metrics of a server at the start and the end of a short interval.

    :param leader_changes: how often the leader has changed in the last hour.
    :param memory_used: bytes in use on the machine, or in a cgroup of the server if that cgroup is closer to its limit.
    :param memory_limit: the limit that applies to ``memory_used``.
    :param ran: the seconds that the server's threads have run during the interval.
    :param waited: the seconds that the server's threads have waited for a CPU during the interval.
    """

    before: Metrics
    after: Metrics
    peers: t.Tuple[ObservedPeer, ...] = ()
    leader_changes: int = 0
    memory_used: int = 0
    memory_limit: int = 0
    ran: float = 0.0
    waited: float = 0.0
