# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The README's cluster survives the loss and the return of two machines, without any further variable."""

from __future__ import annotations

import json
import typing as t

from ansible_collections.quorum.etcd.tests.system.harness import Host, eventually, lab_network
from ansible_collections.quorum.etcd.tests.system.life_cycle.machines import Machines
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import install_collection
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Edit
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import walk_through

RESTORE = "ansible-playbook -i inventory.yml quorum.etcd.restore"
DELETE_LOST_HOSTS = Edit("    etcd2: {ansible_host: 192.0.2.12}\n    etcd3: {ansible_host: 192.0.2.13}\n", "")


def test_a_lost_majority_accepts_no_write_and_an_earlier_snapshot_restores() -> None:
    with lab_network(["etcd1", "etcd2", "etcd3"]) as network, walk_through([*network.hosts.values()]) as walkthrough:
        survivor, *lost = network.hosts.values()
        machines = Machines(network, [], image="")
        machines.running += network.hosts.values()
        install_collection(walkthrough.reader)
        walkthrough.execute(common_tasks.CREATE)
        snapshot = write_until_first_snapshot(survivor)
        in_snapshot = survivor.run(f"etcdctl get --prefix '' --rev={snapshot['revision']}")
        survivor.run("etcdctl put greeting before-the-loss")

        machines.power_off(lost)
        walkthrough.edit_inventory(DELETE_LOST_HOSTS)
        walkthrough.run(f"{RESTORE} -e etcd_restore=survivors")
        assert survivor.run("etcdctl get greeting --print-value-only") == "before-the-loss\n"

        machines.power_on(lost)
        for host in lost:
            assert host.run("systemctl show etcd --property=ActiveState,MainPID --value").split() == ["0", "failed"]
            assert not host.run("etcdctl --command-timeout=2s put greeting lost", check=False)

        walkthrough.run(f"{RESTORE} -e etcd_restore=latest@{snapshot['cluster_id']} -e etcd_allow_data_loss=true")
        assert survivor.run("etcdctl get --prefix ''") == in_snapshot


def write_until_first_snapshot(host: Host) -> dict[str, t.Any]:
    """Write keys until the host has taken a verified snapshot by itself, and return the snapshot's description."""

    def write_and_look() -> dict[str, t.Any]:
        host.run("etcdctl put counter $(date +%s%N)")
        descriptions = host.run("cat /var/backups/etcd/*.db.json", check=False)
        description: dict[str, t.Any] = json.JSONDecoder().raw_decode(descriptions)[0] if descriptions else {}
        return description if description.get("proven") else {}

    return eventually(write_and_look, "the first snapshot")
