# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Two controllers create the same cluster at the same time, and change it."""

from __future__ import annotations

import itertools
import json
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import LOCK_DIRECTORY
from ansible_collections.quorum.etcd.tests.system.harness import SITE, Cluster, MakeCluster, Writer

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Let two controllers with different CAs create the cluster at the same time.

    Exactly one controller must succeed. If both refuse at first, one succeeds in its next run.
    """
    made = make_cluster(rolled_out=False, etcd_tls=True)
    directories = [str(made.directory / name) for name in ("one", "other")]
    playbooks = [made.start(SITE, etcd_tls_dir=directory) for directory in directories]
    with playbooks[0], playbooks[1]:
        refused = [run for run in (playbook.wait() for playbook in playbooks) if run.code]
    assert refused
    assert all(re.search(r"Another run|\[authority-missing\]", run.messages) for run in refused)
    owners = [directory for directory in directories if not made.site(fails=None, etcd_tls_dir=directory).code]
    (made.variables["etcd_tls_dir"],) = owners
    return made


class Downtime(t.NamedTuple):
    """When a server was down, in microseconds since the epoch."""

    begin: int
    end: int
    host: str


def downtimes(cluster: Cluster) -> list[Downtime]:
    """Return the downtimes of all servers from their journals, in order. The hosts share a clock."""
    found = []
    for name, host in cluster.hosts.items():
        begin = None
        for line in host.run("journalctl --unit=etcd --output=json --grep='^(Stopping|Started) '").splitlines():
            entry = json.loads(line)
            moment = int(entry["__REALTIME_TIMESTAMP"])
            if entry["MESSAGE"].startswith("Stopping"):
                begin = moment
            elif begin is not None:
                found.append(Downtime(begin, moment, name))
                begin = None
    return sorted(found)


def test_two_members_are_never_down_at_once(cluster: Cluster, writer: Writer) -> None:
    one = cluster.start(SITE, etcd_settings={"snapshot-count": 30000})
    other = cluster.start(SITE, etcd_settings={"snapshot-count": 40000})
    with one, other:
        runs = one.wait(), other.wait()
    for run in runs:
        assert run.code == 0 or re.search(r"another run|run again", run.output, re.IGNORECASE)
        assert "TASK [quorum.etcd.etcd : Restart " in run.output, "both had something to do"
    assert any(run.code for run in runs), "the changes of one are not there"
    found = downtimes(cluster)
    assert found
    for first, second in itertools.pairwise(found):
        assert first.end < second.begin, (first, second)
    assert cluster.etcdctl("get /quorum.etcd/turn")[0].get("count", 0) == 0, "the cluster's lock is released"


def test_an_instance_that_another_run_has_locked_is_not_changed(cluster: Cluster) -> None:
    before = cluster.servers()
    for host in cluster.hosts.values():
        host.run(f"systemd-run --unit=holder flock {LOCK_DIRECTORY}/$(stat --format=%d-%i /etc/etcd) sleep infinity")
    run = cluster.site(fails=True, etcd_settings={"snapshot-count": 50000}, etcd_gate_timeout=1, etcd_start_timeout=1)
    for host in cluster.hosts.values():
        host.run("systemctl stop holder")
    assert re.search(r"/etc/etcd \(.*\d s\)", run.messages), "the locked directory, and how long the run has waited"
    assert cluster.servers() == before
