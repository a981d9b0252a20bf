# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that one host never consents for the others, whatever the order of the inventory."""

from __future__ import annotations

import dataclasses
import itertools
import random
import types
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.host_consents import (
    HostConsents,
    is_given_by_own_cluster,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import play_hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.field_marks import Consent
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.spec_fields import cluster_values, fields_with
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import Decision
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.reboot_hosts import (
    RebootRequest,
    plan_host_reboots,
    read_selection,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    Factless,
    HostVars,
    described,
    hostvars,
    observe,
    run_of,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.simulations import simulation
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import write

Fields = dict[str, t.Any]

# For each case, the operation and the variables that all hosts share.
OPERATIONS: dict[str, tuple[str, Fields]] = {
    "converge": ("converge", {"auth_password": "***"}),
    "create with TLS": ("converge", {"tls": "true"}),
    "backup": ("backup", {}),
    "usage": ("usage", {}),
    "defragment": ("defragment", {}),
    "destroy": ("destroy", {"destroy": ["etcd"]}),
    "restore": ("restore", {"restore": "restic", "allow_data_loss": True}),
    "restore keys": ("restore", {"restore": "restic", "restore_keys": ["/app/"]}),
    "switchover": ("switchover", {"switchover_to": "ams"}),
    "failover": ("failover", {"failover_to": "ams"}),
}
OTHER_VALUES: dict[str, list[t.Any]] = {
    "allow_data_loss": [True, False],
    "allow_downgrade": [True],
    "allow_lockout": [True],
    "allow_downtime": [True],
    "auth_new_password": ["***"],
    "destroy": [[], ["etcd"], ["etcd", "typo"]],
    "destroy_data": [True],
    "failover_to": ["fra"],
    "remove": [["etcd3"]],
    "remove_missing_members": [True],
    "replace": [["etcd3"], ["typo"]],
    "replace_lost": [True],
    "restore": ["restic@1970-01-01 00:01 UTC"],
    "restore_as": ["copy"],
    "restore_keys": [None, ["/"]],
    "restore_keys_delete": [True],
    "restore_keys_expired": [True],
    "restore_keys_overwrite": [False, True],
    "restore_leases": ["keep", "end"],
    "restore_skip_entries": [["0123abcd"]],
    "switchover_to": ["fra"],
    "tls_new_authority": [True],
}


@pytest.fixture(autouse=True)
def _quick_restores(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)


def _create_two_datacenters(*, loses_primary: bool) -> simulation.World:
    """Return a simulated cluster with one voter in ``fra``, and two standby members in ``ams``."""
    simulated = world()
    simulated.datacenters = dict(zip(HOSTS, ("fra", "ams", "ams")))
    settings = {"ETCD_MAX_LEARNERS": "64"}
    desired = [simulation.make_desired(1, settings=settings)]
    desired += [
        simulation.make_desired(number, settings={**settings, STANDS_BY: "ams"}, stands_by=True) for number in (2, 3)
    ]
    for kind in ("bootstrap", "converge"):
        assert simulation.run(simulated, desired, PlanOptions("etcd", datacenter="fra")) == kind
    if loses_primary:
        simulated.stop(simulated.hosts[0])
        simulated.hosts[0].reachable = False
    return simulated


class Inventory:
    """Observed hosts on which one of the ``OPERATIONS`` can be planned."""

    def __init__(self, case: str, directory: Path) -> None:
        self._operation, shared = OPERATIONS[case]
        self._shared = {**shared, "tls_dir": str(directory / "pki"), "backup_fetch_dir": str(directory / "backups")}
        self._datacenters: t.Mapping[str, str] = {}
        if case in ("switchover", "failover"):
            simulated = _create_two_datacenters(loses_primary=case == "failover")
            self._datacenters = simulated.datacenters
        else:
            simulated = world(formed=case != "create with TLS")
        self._servers = {host: encode(_with_used_database(observed)) for host, observed in observe(simulated).items()}
        self.hosts = [host.name for host in simulated.hosts if host.reachable]

    def plan(
        self, order: t.Sequence[str] = (), absent: t.Mapping[str, Fields] | None = None, **own: Fields
    ) -> Decision:
        """Plan the operation with these fields of single hosts, and with the variables of the ``absent`` hosts."""
        hosts = order or self.hosts
        present = [host for host in hosts if host not in (absent or {})]
        known = HostVars(absent or {})
        for host in present:
            fields = {**self._shared, "datacenter": self._datacenters.get(host, ""), **own.get(host, {})}
            known[host] = {
                "__etcd_observed": {"server": self._servers[host], "spec": described(int(host[-1]), **fields)}
            }
        play = {**variables(known, active=present, everyone=present, batch=present), "groups": {}, "playbook_dir": "/"}
        # A dry run of a restore needs no consent.
        run = run_of(hosts, play, operation=self._operation, check_mode=self._operation != "restore")
        return plan_cluster("etcd", run._replace(open_directory=lambda _host, path: Directory(path)))

    def list_effects(self, order: t.Sequence[str] = (), **own: Fields) -> set[str]:
        """Return what the steps do, regardless of the hosts that run them. A refused run has no effects."""
        try:
            parts = self.plan(order, None, **own).parts.values()
        except QuorumError:
            return set()
        effects = {f"downtime={part.get('operation', {}).get('allow_downtime')}" for part in parts}
        effects |= {
            f"new password={part['spec']['auth_new_password']}" for part in parts if "manage_users" in part["tasks"]
        }
        return effects.union(*(_list_choices(step) for part in parts for step in part["steps"] if step))


def _with_used_database(observed: ObservedHost) -> ObservedHost:
    """Return the observation with a database that has been written to, and is worth a defragmentation."""
    if observed.local is None or observed.local.status is None:
        return observed
    status = dataclasses.replace(observed.local.status, revision=100, db_size=2**29, db_size_in_use=2**20)
    return dataclasses.replace(observed, local=dataclasses.replace(observed.local, status=status))


def _list_choices(step: Fields) -> t.Iterator[str]:
    """Yield the values of an encoded step that decide what is deleted or overwritten."""
    harmful = (
        "action",
        "remove",
        "decommission",
        "delete_data",
        "prefixes",
        "overwrite",
        "delete",
        "expired",
        "allow_data_loss",
        "skip_entries",
        "moment",
    )
    for name, value in step.items():
        if isinstance(value, dict):
            yield from _list_choices(value)
        elif name in harmful:
            yield f"{name}={value}"


def test_every_consent_is_shuffled() -> None:
    assert set(fields_with(*Consent)) <= set(OTHER_VALUES)


@pytest.mark.parametrize("case", OPERATIONS)
def test_the_order_of_hosts_never_decides_what_is_deleted_or_overwritten(case: str, tmp_path: Path) -> None:
    inventory, generator = Inventory(case, tmp_path), random.Random(case)
    assert any(any(part["steps"]) for part in inventory.plan().parts.values())
    for field, values in OTHER_VALUES.items():
        for value in values:
            order = generator.sample(inventory.hosts, len(inventory.hosts))
            # The hosts with the other value come first in one order, and last in the reverse order.
            own = {host: {field: value} for host in order[: generator.randrange(1, len(order))]}
            effects = inventory.list_effects(order, **own)
            assert effects == inventory.list_effects(order[::-1], **own), own
            assert effects or case not in ("backup", "usage", "defragment"), own


@pytest.mark.parametrize("host", ["etcd1", "etcd3"])
@pytest.mark.parametrize(
    ("case", "field", "value"),
    [
        ("destroy", "destroy", []),
        ("destroy", "destroy_data", True),
        ("restore keys", "restore_keys", ["/"]),
        ("restore keys", "restore_keys_overwrite", False),
        ("restore keys", "restore_keys_overwrite", True),
        ("restore keys", "restore_keys_expired", True),
        ("restore keys", "restore_keys_delete", True),
        ("restore", "restore_keys", ["/"]),
        ("restore", "restore_leases", "keep"),
        ("restore", "restore_skip_entries", ["0123abcd"]),
        ("converge", "auth_new_password", "***"),
        ("create with TLS", "tls_new_authority", True),
    ],
)
def test_a_disputed_consent_is_refused(case: str, field: str, value: object, host: str, tmp_path: Path) -> None:
    with pytest.raises(InvalidInput) as caught:
        Inventory(case, tmp_path).plan(HOSTS, None, **{host: {field: value}})
    (refusal,) = caught.value.details["refusals"]
    assert (refusal["code"], refusal["subject"]) == ("variable-invalid", f"etcd_{field}")
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("case", "fields"),
    [
        ("converge", {"restore_keys_delete": True, "restore_skip_entries": ["0123abcd"], "tls_new_authority": True}),
        ("defragment", {"allow_downtime": True}),
        ("destroy", {"destroy": ["etcd", "etcd"], "allow_data_loss": True}),
        ("restore", {"restore_keys_overwrite": False}),
        ("restore keys", {"restore_keys": ["/app/", "/app/"], "allow_data_loss": True, "destroy_data": True}),
        ("failover", {"restore_skip_entries": ["0123abcd"]}),
    ],
)
def test_a_harmless_disagreement_changes_nothing(case: str, fields: Fields, tmp_path: Path) -> None:
    inventory = Inventory(case, tmp_path)
    assert inventory.list_effects((), **{inventory.hosts[-1]: fields}) == inventory.list_effects() != set()


@pytest.mark.parametrize(
    ("case", "field", "effect"),
    [
        ("destroy", "destroy_data", "delete_data=True"),
        ("restore keys", "restore_keys_delete", "delete=True"),
        ("restore keys", "restore_keys_overwrite", "overwrite=True"),
        ("restore keys", "restore_keys_expired", "expired=True"),
        ("defragment", "allow_downtime", "downtime=True"),
    ],
)
def test_a_consent_of_all_hosts_takes_effect(case: str, field: str, effect: str, tmp_path: Path) -> None:
    assert effect in Inventory(case, tmp_path).list_effects(HOSTS, **{host: {field: True} for host in HOSTS})


@pytest.mark.parametrize(("case", "field"), [("restore keys", "restore_keys_delete"), ("restore", "allow_data_loss")])
def test_an_absent_host_objects_only_with_an_explicit_value(case: str, field: str, tmp_path: Path) -> None:
    inventory, variable = Inventory(case, tmp_path), f"etcd_{field}"
    consenting = {host: {field: True} for host in HOSTS}
    silent: list[Fields] = [{}, {variable: ""}, {variable: "yes"}]
    for absent in silent:
        assert inventory.plan(HOSTS, {"etcd3": absent}, **consenting).parts
    with pytest.raises(QuorumError, match=variable):
        inventory.plan(HOSTS, {"etcd3": {variable: "no"}}, **consenting)


@pytest.mark.parametrize("suffix", ["copies", ".etcd/backups/etcd"])
def test_a_restore_finds_the_latest_copy_in_the_directory_of_any_host(suffix: str, tmp_path: Path) -> None:
    cluster_id = observe(world(formed=True))["etcd1"].data.cluster_id
    own = {host: {"restore": "latest", "backup_fetch_dir": str(tmp_path / host / suffix)} for host in HOSTS}
    for revision, host in enumerate(("etcd1", "etcd2"), start=1):
        directory = Path(own[host]["backup_fetch_dir"])
        directory.mkdir(parents=True)
        latest = write(directory, revision, cluster_id=cluster_id, revision=revision)
    inventory = Inventory("restore", tmp_path)
    for order in (HOSTS, HOSTS[::-1]):
        record = inventory.plan(order, None, **own).record
        assert (latest.path in record.source, record.replaces_cluster) == (True, True)


def test_a_value_that_needs_the_facts_of_an_absent_host_is_no_objection() -> None:
    consents = HostConsents(HostVars(etcd1={"etcd_allow_downtime": True}, etcd2=Factless(etcd_allow_downtime=...)))
    assert consents.is_given("allow_downtime", ["etcd1"], ["etcd2"])


def test_set_fact_overrides_the_inventory_of_an_absent_host() -> None:
    known: t.Any = HostVars(etcd1={"etcd_allow_downtime": True}, etcd2={"etcd_allow_downtime": False})
    assert not HostConsents(known).is_given("allow_downtime", ["etcd1"], ["etcd2"])
    known._variable_manager = types.SimpleNamespace(_nonpersistent_fact_cache={"etcd1": known["etcd1"]})
    assert HostConsents(known).is_given("allow_downtime", ["etcd1"], ["etcd2"])


def test_a_field_of_one_host_cannot_be_read_for_the_cluster() -> None:
    assert not hasattr(cluster_values([spec(1), spec(2)]), "data_dir")


@pytest.mark.parametrize("consenting", [["etcd1"], ["etcd2", "etcd3"], HOSTS])
def test_a_reboot_may_cause_downtime_only_if_all_hosts_allow_it(consenting: list[str]) -> None:
    known = hostvars(observe(world(formed=True)))
    for host in consenting:
        known[host]["etcd_allow_downtime"] = True
    for order in itertools.permutations(HOSTS):
        steps = plan_host_reboots(play_hosts(order, variables(known)), RebootRequest(("all",)), known).steps
        assert {step.allow_downtime for step in steps.values()} == {consenting == HOSTS}


def test_a_host_selects_only_itself_for_a_reboot() -> None:
    known = hostvars(observe(world(formed=True)))
    for order in itertools.permutations(play_hosts(HOSTS, variables(known))):
        known["etcd1"]["etcd_reboot"] = "etcd1"
        assert read_selection(order, known.__getitem__) == ("etcd1",)
        known["etcd1"]["etcd_reboot"] = "all"
        with pytest.raises(InvalidInput, match="etcd_reboot"):
            read_selection(order, known.__getitem__)


@pytest.mark.parametrize(("other_cluster", "is_allowed"), [("etcd", False), ("events", True)])
def test_unadopting_needs_the_consent_of_all_hosts_of_the_same_cluster(other_cluster: str, is_allowed: bool) -> None:
    known = HostVars({host: {"etcd_cluster_name": "etcd", "etcd_allow_downtime": True} for host in HOSTS})
    known["etcd3"] = {"etcd_cluster_name": other_cluster}
    play = {**variables(known), "inventory_hostname": "etcd1"}
    by_host = {host: TaskVariables(Templar(DataLoader()), known[host]) for host in HOSTS}
    for order in itertools.permutations(HOSTS):
        assert is_given_by_own_cluster("allow_downtime", order, play, by_host.__getitem__) == is_allowed
