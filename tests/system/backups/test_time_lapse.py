# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Leave the tutorial's cluster alone for three retention periods, on disks that hold a third of its snapshots.

The installed schedule is sped up so that an hour takes a few seconds. The units and the host tool are unchanged.
"""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_entries import snapshot_time
from ansible_collections.quorum.etcd.tests.lab.writer import Gateway, User, to_base64
from ansible_collections.quorum.etcd.tests.system.harness import KEY, Cluster, Host, MakeCluster, eventually

pytestmark = pytest.mark.soak

MIB = 1 << 20
STATUS, TOO_SMALL = "quorum.etcd.status", "[backup-disk-too-small]"
DISK, DATA, BACKUPS, REPOSITORY = "/disk", "/disk/etcd", "/disk/backups", "/srv/restic"
MAX_SNAPSHOT_GAP_SECONDS = 60  # a busy machine lets members miss their turns
RESTORE_WAL_BYTES, PIECE_BYTES = 320 * MIB, 16 * MIB
MAX_WALS = 5  # etcd's default for max-wals
WAL_BYTES = (MAX_WALS + 1) * 64_000_000  # with the preallocated next file
SSH_OPTIONS = "StrictHostKeyChecking no\n"

# The client makes etcd use all of its WAL files. The values compress well, so the WAL archive stays small.
KEY_COUNT, VALUE_BYTES, WRITES_PER_COMPACTION, WRITE_PAUSE_SECONDS = 10, 400_000, 20, 0.5
INITIAL_WRITES = 56  # leaves enough free pages that no database grows during a slow snapshot, and stays below 32 MiB
RESTORE_PRECISION_SECONDS = 2.0


class Scale(t.NamedTuple):
    """How many snapshots fit on each disk, and how long an hour takes. Each member is to keep three times as many."""

    fitting_count: int
    period_seconds: int

    @property
    def kept_periods(self) -> int:
        return 3 * 3 * self.fitting_count

    @property
    def keep_seconds(self) -> int:
        return self.kept_periods * self.period_seconds


class Client:
    """Overwrites a few keys with numbered values. A failed write raises an exception."""

    def __init__(self, cluster: Cluster) -> None:
        self._url, self._user = cluster.client_url("etcd1"), User()
        self.write_times: list[float] = []

    def _connect(self) -> t.ContextManager[Gateway]:
        return contextlib.closing(Gateway(self._url, timeout=60, user=self._user))

    def write(self, count: int, pause_seconds: float = 0.0) -> None:
        """Write ``count`` values, and then discard the history."""
        with self._connect() as gateway:
            for _write in range(count):
                time.sleep(pause_seconds)
                number = len(self.write_times)
                key, value = f"/app/{number % KEY_COUNT}", str(number).ljust(VALUE_BYTES)
                answer = gateway.ask("/v3/kv/put", {"key": to_base64(key), "value": to_base64(value)})
                self.write_times.append(time.time())
            gateway.ask("/v3/kv/compaction", {"revision": answer["header"]["revision"], "physical": True})

    def read_last_number(self) -> int:
        """Return the number of the last write that the cluster has."""
        with self._connect() as gateway:
            answer = gateway.ask("/v3/kv/range", {"key": to_base64("/app/"), "range_end": to_base64("/app0")})
        return max(int(base64.b64decode(pair["value"])) for pair in answer["kvs"])

    def count_writes_before(self, moment: float) -> int:
        return sum(written <= moment for written in self.write_times)


def start_cluster(make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch, scale: Scale) -> tuple[Cluster, Client]:
    """Return the tutorial's cluster without backups, whose database has reached its final size, and its client."""
    cluster = make_cluster(
        rolled_out=False,
        etcd_tls=True,
        etcd_fencing=True,
        etcd_backup_every="off",
        etcd_auth=True,
        etcd_auth_password="root",
        etcd_data_dir=DATA,
        etcd_backup_dir=BACKUPS,
        etcd_accepted_findings=["data-in-memory", "release-has-bugs"],
        etcd_settings={
            "auto-compaction-retention": "1h",
            "snapshot-count": 20,  # the WAL is only purged, and its archive only pruned, at raft snapshots
            "heartbeat-interval": 500,  # an election on a busy machine would fail a write
            "election-timeout": 5000,
        },
    )
    for host in cluster.hosts.values():
        host.run(f"mkdir {DISK} && mount -t tmpfs -o size=2g,mode=0755 tmpfs {DISK}")
    cluster.site()
    for name, value in cluster.client_environment.items():
        monkeypatch.setenv(name, value)
    client = Client(cluster)
    client.write(INITIAL_WRITES)
    cluster.variables.update(etcd_backup_every="1h", etcd_backup_keep=f"{scale.kept_periods}h")
    return cluster, client


def shrink_disks(cluster: Cluster, scale: Scale) -> None:
    """Leave the space that the manual names for etcd and a restore, and room for the snapshots that are to fit."""
    (statuses,) = cluster.etcdctl("endpoint status --cluster")
    sizes = {status["Endpoint"]: status["Status"]["dbSize"] for status in statuses}
    largest_bytes = max(sizes.values())
    for name, host in cluster.hosts.items():
        used_bytes = int(host.run(f"du --summarize --block-size=1 --exclude=wal {DATA}").split()[0])
        restore_bytes = 2 * largest_bytes + RESTORE_WAL_BYTES + PIECE_BYTES
        # The next snapshot is expected to have the largest size. The fraction is for the WAL archive.
        backup_bytes = largest_bytes + round((scale.fitting_count - 0.2) * sizes[cluster.client_url(name)])
        host.run(f"mount -o remount,size={used_bytes + WAL_BYTES + restore_bytes + backup_bytes} {DISK}")


def set_repository_down(cluster: Cluster, *, is_down: bool) -> None:
    """Make restic's new connections fail, or succeed again."""
    for host in cluster.hosts.values():
        host.run("cat >~/.ssh/config", given=SSH_OPTIONS + ("ProxyCommand false\n" if is_down else ""))


def leave_alone(cluster: Cluster, client: Client, scale: Scale, *, has_outages: bool = False) -> tuple[float, float]:
    """Let the fast schedule run for three retention periods while the client writes, and return the start and end.

    :param has_outages: whether the repository is down in the middle third of each retention period.
    """
    servers = cluster.servers()
    for host in cluster.hosts.values():
        config = json.loads(host.run("cat /etc/etcd/backup.json"))
        config.update(every=scale.period_seconds, keep=scale.keep_seconds, log_every=2 * scale.period_seconds, offset=0)
        host.write("/etc/etcd/backup.json", json.dumps(config))
        host.run("mkdir /run/systemd/system/etcd-backup.timer.d")
        timer = f"[Timer]\nOnCalendar=\nOnCalendar=*:*:0/{scale.period_seconds}\n"
        host.write("/run/systemd/system/etcd-backup.timer.d/fast.conf", timer)
        host.run("systemctl daemon-reload && systemctl restart etcd-backup.timer etcd-backup-log")
    start, is_down = time.time(), False
    while time.time() < start + 3 * scale.keep_seconds:
        if has_outages and is_down != (3 * (time.time() - start) // scale.keep_seconds % 3 == 1):
            is_down = not is_down
            set_repository_down(cluster, is_down=is_down)
        client.write(WRITES_PER_COMPACTION, WRITE_PAUSE_SECONDS)
    end = time.time()
    for host in cluster.hosts.values():
        host.run("systemctl stop etcd-backup.timer etcd-backup etcd-backup-log")
        print(host.run(f"df -m {DISK}; ls {BACKUPS} {DATA}/member/wal; journalctl --unit='etcd-backup*' --lines=25"))
    assert cluster.servers() == servers
    cluster.check()
    # etcd deletes old WAL files only every 30 seconds. Until then, a surplus file takes a part of the free space.
    eventually(lambda: max(map(count_wal_files, cluster.hosts.values())) <= MAX_WALS, "etcd has purged its WAL")
    return start, end


def count_wal_files(host: Host) -> int:
    return len(host.run(f"ls {DATA}/member/wal/*.wal").split())


def list_local_snapshots(host: Host) -> list[dict[str, t.Any]]:
    """Return the descriptions of the snapshot files on a host."""
    lines = host.run(f"for file in {BACKUPS}/*.db; do tr -d '\\n' <$file.json; echo; done").splitlines()
    return [json.loads(line) for line in lines]


def drop_newest_verified(snapshots: list[dict[str, t.Any]]) -> list[dict[str, t.Any]]:
    """Return a host's snapshots except for its newest verified snapshot, which the host keeps at any age."""
    newest_time = max((snapshot["time"] for snapshot in snapshots if snapshot["proven"]), default=None)
    return [snapshot for snapshot in snapshots if snapshot["time"] != newest_time]


@pytest.mark.parametrize("has_outages", [False, True], ids=["always up", "down for a third of the time"])
def test_the_repository_keeps_what_the_disks_cannot_hold(
    make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch, has_outages: bool
) -> None:
    scale = Scale(fitting_count=3, period_seconds=6)  # with less room, a repository is not enough
    cluster, client = start_cluster(make_cluster, monkeypatch, scale)
    for host in cluster.hosts.values():
        host.run("umask 077; cat >~/.ssh/id_ed25519", given=KEY.read_text())
    set_repository_down(cluster, is_down=False)
    location = f"sftp:root@{cluster.hosts['etcd1'].address}:{REPOSITORY}"
    cluster.variables["etcd_backup_restic"] = {"RESTIC_REPOSITORY": location, "RESTIC_PASSWORD": "restic"}
    shrink_disks(cluster, scale)
    scheduled = cluster.site().output
    assert f"room for {scale.fitting_count} of {3 * scale.fitting_count} snapshots" in scheduled
    assert TOO_SMALL not in scheduled

    start, end = leave_alone(cluster, client, scale, has_outages=has_outages)

    listing = f"RESTIC_PASSWORD=restic restic --repo={REPOSITORY} snapshots --no-lock --json --tag=quorum.etcd"
    stored = [snapshot_time(entry) for entry in json.loads(cluster.hosts["etcd1"].run(listing))]
    times = [start, *sorted(taken for taken in stored if taken > start), end]
    gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
    print(f"{len(stored)} stored snapshots, at most {max(gaps):.0f} s apart")
    # During an outage, snapshots pause when the disks are full. They resume within two turns.
    assert max(gaps) <= MAX_SNAPSHOT_GAP_SECONDS + (scale.keep_seconds / 3 if has_outages else 0)
    # The units were stopped after the end. Python prints a traceback if their SIGINT arrives while it is starting.
    read_journal = f"journalctl --unit='etcd-backup*' --until=@{int(end)}"
    journals = "".join(host.run(read_journal) for host in cluster.hosts.values())
    assert not has_outages or "because its room is needed" in journals
    assert "Traceback" not in journals
    local = [list_local_snapshots(host) for host in cluster.hosts.values()]
    verified = [snapshot["time"] for snapshots in local for snapshot in snapshots if snapshot["proven"]]
    assert max(verified) > end - 2 * MAX_SNAPSHOT_GAP_SECONDS
    for host in cluster.hosts.values():
        oldest_piece = min(map(float, host.run(f"find {BACKUPS} -name '*.gz' -printf '%T@ '").split()))
        assert start + scale.keep_seconds < oldest_piece < end - scale.keep_seconds
    status = cluster.play(STATUS).output
    assert not any(code in status for code in (TOO_SMALL, "[disk-space-low]"))

    # With outages, this is a time during the last outage.
    moment = int(end - scale.keep_seconds + (scale.keep_seconds / 2 if has_outages else 2 * scale.period_seconds))
    oldest_time = min(snapshot["time"] for snapshots in local for snapshot in drop_newest_verified(snapshots))
    assert has_outages or moment < oldest_time
    source = time.strftime("restic@%Y-%m-%dT%H:%M:%SZ", time.gmtime(moment))
    cluster.play("quorum.etcd.restore", etcd_restore=source, etcd_allow_data_loss=True, etcd_backup_every="off")
    earliest, latest = (client.count_writes_before(moment + sign * RESTORE_PRECISION_SECONDS) for sign in (-1, 1))
    assert earliest <= client.read_last_number() + 1 <= latest


def test_without_a_repository_the_members_serve_and_the_status_fails_from_the_start(
    make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    scale = Scale(fitting_count=2, period_seconds=10)
    cluster, client = start_cluster(make_cluster, monkeypatch, scale)
    shrink_disks(cluster, scale)
    assert TOO_SMALL in cluster.site().output
    assert "needs attention: backup-disk-too-small." in cluster.play(STATUS, fails=True, etcd_status_fail=True).messages

    start, _end = leave_alone(cluster, client, scale)

    local = [list_local_snapshots(host) for host in cluster.hosts.values()]
    assert max(map(len, local)) <= scale.fitting_count
    newest_time = max(snapshot["time"] for snapshots in local for snapshot in snapshots)
    assert newest_time > start + scale.keep_seconds / 2, "the first snapshots to expire make room"
    status = cluster.play(STATUS, fails=True, etcd_status_fail=True).output
    assert TOO_SMALL in status
    assert "[disk-space-low]" not in status
