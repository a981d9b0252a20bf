# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follows the guide to cloud machines: a pipeline replaces every machine, and only runs ``quorum.etcd.site``."""

from __future__ import annotations

import contextlib
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.integration.support import release
from ansible_collections.quorum.etcd.tests.system.cloud.pipeline import STABLE_NAME, Cloud, Pipeline, read_file_of_guide
from ansible_collections.quorum.etcd.tests.system.harness import APT, ROOT, SITE, Host, Run, Writer, lab_network
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_WITHOUT_PEER_TIMEOUT

pytestmark = pytest.mark.soak

# The cloud cuts the power of a machine, so the cluster may have to elect a leader, and the client has to log in again.
MAX_WRITE_GAP_SECONDS = 8.0


class Rollout:
    """The steps that replace one machine. Each step leaves three healthy voters."""

    def __init__(self, cloud: Cloud, pipeline: Pipeline, directory: Path) -> None:
        self.cloud = cloud
        self.pipeline = pipeline
        self._directory = directory
        self._written_keys: set[str] = set()

    def create_cluster(self, members: int = 3) -> None:
        for _member in range(members):
            self.cloud.create()
        self.pipeline.run("site.yml", pushes=True)

    def create_first(self, old: Host) -> None:
        self.cloud.create()
        self.pipeline.run()
        self.cloud.destroy(old)
        self.pipeline.run()

    def destroy_first(self, old: Host) -> None:
        self.cloud.destroy(old)
        self.pipeline.run(fails=True)
        self.cloud.create()
        self.pipeline.run()

    def remove_by_tag(self, old: Host) -> None:
        self.cloud.create()
        self.cloud.tags[old.name]["Leaving"] = "true"
        self.pipeline.run()
        assert old.name not in self.pipeline.cluster.state()
        assert not self.pipeline.run().changes, "the machine does not join again"
        self.cloud.destroy(old)

    def reuse_address(self, old: Host) -> None:
        self.cloud.destroy(old)
        self.cloud.create(address=old.address)
        self.pipeline.run()

    def keep_disk(self, old: Host) -> None:
        member_ids = self.read_member_ids()
        self.cloud.create(disk=self.cloud.destroy(old))
        self.pipeline.run()
        assert self.read_member_ids() == member_ids

    def read_member_ids(self) -> set[int]:
        return {member.id for member in self.pipeline.cluster.state().values()}

    def replace(self, step: t.Callable[[Host], None], machines: t.Sequence[Host] = ()) -> None:
        """Replace machines, by default all, while a client writes. No other member may restart."""
        for old in machines or self.cloud.etcd_machines:
            others = {machine: machine.server().pid for machine in self.cloud.etcd_machines if machine is not old}
            with self._writing():
                step(old)
            assert {machine: machine.server().pid for machine in others} == others
            self.check_cluster()

    @contextlib.contextmanager
    def _writing(self) -> t.Iterator[None]:
        writer = Writer(self.pipeline.cluster, self._directory, pause_seconds=0.3)
        writer.max_gap_seconds = MAX_WRITE_GAP_SECONDS
        try:
            yield
        finally:
            writer.stop()
        writer.check()
        (self._directory / "writes").unlink()

    def check_cluster(self) -> None:
        """Check that the members are the machines, have all earlier keys, and accept the application's certificate."""
        cluster = self.pipeline.cluster
        cluster.check()
        (found,) = cluster.etcdctl("get --prefix --keys-only /writer/")
        keys = {pair["key"] for pair in found.get("kvs", ())}
        assert keys >= self._written_keys
        self._written_keys = keys
        files = "--cacert=/etc/app/etcd/ca.crt --cert=/etc/app/etcd/client.crt --key=/etc/app/etcd/client.key"
        for machine in self.cloud.etcd_machines:
            self.cloud.application.write("/etc/hosts", f"127.0.0.1 localhost\n{machine.address} {STABLE_NAME}\n")
            self.cloud.application.run(f"etcdctl {files} --endpoints=https://{STABLE_NAME}:2379 put /app/key value")

    def check_protection(self) -> None:
        """Check that the cluster compacts, has fencing and a verified backup, and needs no further change."""
        run = self.pipeline.run()
        assert not run.changes
        for machine in self.cloud.etcd_machines:
            assert machine.server().environment["ETCD_AUTO_COMPACTION_RETENTION"] == "1h"
            assert run.observed(machine.name)["fence"] is not None
        self.pipeline.run("quorum.etcd.backup")
        status = read_status(self.pipeline.run("quorum.etcd.status", "--extra-vars=etcd_status_fail=true"))
        assert status["backup"]["proven"]


def read_status(run: Run) -> dict[str, t.Any]:
    return dict(next(status for result in run.results for status in result.result.get("clusters", ())))


@pytest.fixture
def rollout(request: pytest.FixtureRequest) -> t.Iterator[Rollout]:
    directory = ROOT / ".cache" / "logs" / "system" / request.path.stem / request.node.name
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    with lab_network() as network:
        cloud = Cloud(network, directory)
        yield Rollout(cloud, Pipeline(cloud, directory), directory)


def test_a_cluster_outlives_its_machines_in_each_order(rollout: Rollout) -> None:
    rollout.create_cluster()
    rollout.replace(rollout.create_first)
    rollout.replace(rollout.destroy_first)
    rollout.replace(rollout.keep_disk)
    rollout.check_protection()

    for machine in rollout.cloud.etcd_machines:
        rollout.cloud.destroy(machine)
        rollout.cloud.create()
    assert not rollout.pipeline.run(fails=True).changes, "no empty cluster replaces the lost cluster"
    options = ("--extra-vars=etcd_restore=restic", "--extra-vars=etcd_restore_as=replacement")
    rollout.pipeline.run("quorum.etcd.restore", *options, pushes=True)
    rollout.check_cluster()
    rollout.check_protection()


def test_a_tag_a_reused_address_and_all_disks_at_once(rollout: Rollout) -> None:
    rollout.create_cluster()
    first, second, _third = rollout.cloud.etcd_machines
    rollout.replace(rollout.remove_by_tag, [first])
    rollout.replace(rollout.reuse_address, [second])

    member_ids = rollout.read_member_ids()
    for disk in [rollout.cloud.destroy(machine) for machine in rollout.cloud.etcd_machines]:
        rollout.cloud.create(disk=disk)
    assert "[old-machines-may-run]" in rollout.pipeline.run(fails=True).messages
    rollout.pipeline.run(SITE, "--extra-vars=etcd_old_machines_gone=etcd")
    assert rollout.read_member_ids() == member_ids
    rollout.check_cluster()
    rollout.check_protection()


def test_a_machine_that_vanishes_with_open_connections_is_replaced(rollout: Rollout) -> None:
    release(ETCD_WITHOUT_PEER_TIMEOUT)
    rollout.pipeline.commit("inventory/4-version.yml", f"etcd: {{vars: {{etcd_version: {ETCD_WITHOUT_PEER_TIMEOUT}}}}}")
    rollout.create_cluster()
    cluster = rollout.pipeline.cluster
    leader, old = cluster.host(cluster.leader), cluster.host(cluster.followers[0])
    rollout.cloud.create()

    rollout.cloud.vanish(old)
    assert leader.run(f"ss --no-header --tcp state established dst {old.address}:2380")
    rollout.pipeline.run()

    rollout.check_cluster()


def test_a_restarted_survivor_of_a_lost_majority_leads_to_the_restore(rollout: Rollout) -> None:
    rollout.create_cluster()
    rollout.pipeline.cluster.etcdctl("put color green")
    survivor, *lost = rollout.cloud.etcd_machines
    for machine in lost:
        rollout.cloud.destroy(machine)
        rollout.cloud.create()
    survivor.run("systemctl restart --no-block etcd")

    failed = rollout.pipeline.run(SITE, "--extra-vars=etcd_start_timeout=20", fails=True)
    assert "-e etcd_restore=survivors" in failed.output.rpartition("summary of cluster")[2]
    rollout.pipeline.run("quorum.etcd.restore", "--extra-vars=etcd_restore=survivors")

    rollout.check_cluster()
    assert rollout.pipeline.cluster.etcdctl("get color")[0]["count"] == 1


def test_a_cluster_with_dns_bootstrap_outlives_its_dns_hosts(rollout: Rollout) -> None:
    upstream = rollout.cloud.application
    upstream.run(f"{APT} dnsmasq-base")
    upstream.run("dnsmasq --no-hosts --domain-needed --bogus-priv --local=/example.com/")
    rollout.cloud.resolv_conf = f"nameserver {upstream.address}\n"
    rollout.pipeline.commit("inventory/4-dns.yml", read_file_of_guide("inventory/4-dns.yml"))
    rollout.create_cluster()
    rollout.replace(rollout.destroy_first)
    rollout.check_protection()

    for machine in rollout.cloud.etcd_machines:
        machine.reboot()
    rollout.check_cluster()


def test_a_staging_cluster_starts_empty_on_new_machines_and_keeps_its_cas(rollout: Rollout) -> None:
    rollout.pipeline.commit("inventory/4-empty.yml", read_file_of_guide("staging/4-empty.yml"))
    rollout.pipeline.ca_directory = ".etcd/pki/staging"
    rollout.create_cluster(members=1)
    member_ids = rollout.read_member_ids()
    for _night in range(2):
        (machine,) = rollout.cloud.etcd_machines
        rollout.cloud.destroy(machine)
        rollout.cloud.create()
        rollout.pipeline.run()
        assert rollout.read_member_ids() != member_ids
        rollout.check_cluster()
