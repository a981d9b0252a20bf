# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test two clusters that share a CA directory from a released version, and which clients each cluster accepts."""

from __future__ import annotations

import dataclasses
import functools
import os
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.utils.vars import load_extra_vars
from cryptography import x509

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.backup_directory import with_own_backup_directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import read_owner
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import claim
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster as HostsOfCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates, shared
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.cluster import trusted_by_members
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import CLIENTS, Directory, open_ca_directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.evidence import is_certified
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.own_directory import with_own_ca_directory
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, Cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.shared_directories import find_and_take


class Neighbour(Cluster):
    """A cluster named ``etcd`` whose inventory shares a directory with the inventories of other such clusters."""

    def __init__(self, default: Path, number: int) -> None:
        super().__init__(default)
        self.default = str(default)
        self.owner = NamedCluster((f"c{number}",), (f"10.0.{number}.1:2380",), ("etcd1",), "etcd", (f"{number}.yml",))

    def own(self, *, check_mode: bool = False) -> shared.ClusterCADirectory:
        accepted = trusted_by_members(self.specs, self.observe()).get(CLIENTS, ())
        return find_and_take(
            self.default, self.owner, accepted, Directory, is_certified=self.is_certified, check_mode=check_mode
        )

    def is_certified(self, authorities: t.Sequence[x509.Certificate]) -> bool:
        return any(is_certified(spec, self.observe()[spec.host], authorities) for spec in self.specs)

    def site(self) -> tuple[list[set[str]], str]:
        """Simulate ``quorum.etcd.site``, and return the changed settings and the note about the CA directory."""
        own = self.own()
        self.directory = Directory(own.path)
        changed = self.run(new_authority=own.replaces)
        claim(own.path, self.owner)
        return changed, own.note

    def serves(self, application: str) -> bool:
        """Return whether the members accept a client with this certificate."""
        accepted = certificates.read_certificates(
            self.files["etcd1"][os.path.basename(self.environments["etcd1"]["ETCD_TRUSTED_CA_FILE"])]
        )
        return any(
            certificates.has_issued(authority, certificates.to_pem(certificate))
            for authority in accepted
            for certificate in certificates.read_certificates(application)
        )

    def application(self) -> str:
        authority = self.directory.authority(CLIENTS, NOW)
        return certificates.sign(authority, certificates.make_key()[1], ["app"], NOW, server=False)


Pair = tuple[Neighbour, Neighbour]


@pytest.fixture
def pair(tmp_path: Path) -> Pair:
    """Return production and staging as version 1.0 left them, after one more run for production."""
    default = tmp_path / ".etcd/pki/etcd"
    pair = Neighbour(default, 1), Neighbour(default, 2)
    for each in pair:
        (tmp_path / each.owner.inventories[0]).touch()
        each.run()
    assert pair[0].site() == ([], "")
    return pair


@pytest.mark.long
def test_clusters_are_separated_while_applications_go_on(pair: Pair) -> None:
    production, staging = pair
    former = staging.application()
    authority = Path(production.default, "ca.crt").read_text()
    assert staging.own(check_mode=True).replaces
    assert sorted(path.name for path in Path(production.default).parent.iterdir()) == ["etcd"]

    rounds, note = staging.site()
    assert [len(changed) for changed in rounds] == [2, 1], "one after the other, as with any new authority"
    assert staging.directory.path == f"{production.default}-2"
    assert "remove previous-ca.crt there" in note
    assert Path(production.default, "ca.crt").read_text() == authority
    assert production.site() == ([], "")

    assert staging.serves(former)
    assert staging.serves(production.application())
    assert staging.serves(staging.application())
    assert staging.site() == ([], note), "until that is done"
    issued_meanwhile = staging.application()

    Path(staging.directory.path, "previous-ca.crt").unlink()
    assert staging.site()[0] == [{"ETCD_TRUSTED_CA_FILE"}]
    assert not staging.serves(production.application())
    assert production.serves(issued_meanwhile), "by way of the authority that has signed the new one"
    assert mentions(staging.site()[1], "10.0.1.1:2380", "1.yml", "-e etcd_tls_new_authority=true")

    production.run(new_authority=True)
    assert staging.site() == ([], "")
    Path(production.default, "previous-ca.crt").unlink()
    production.run()
    for certificate in (former, issued_meanwhile, staging.application()):
        assert not production.serves(certificate)


def test_a_run_that_was_killed_after_the_copy_is_completed(pair: Pair) -> None:
    production, staging = pair
    (Path(production.default).parent / ".etcd-2.new").mkdir()  # the run before was killed earlier
    assert staging.own().replaces
    assert staging.own().replaces
    staging.site()
    assert not staging.own().replaces
    assert [path.name for path in Path(production.default).parent.iterdir() if path.name.startswith(".")] == []


@pytest.mark.long
def test_clusters_are_separated_after_the_first_has_rotated_its_ca(tmp_path: Path) -> None:
    default = tmp_path / ".etcd/pki/etcd"
    production, staging = Neighbour(default, 1), Neighbour(default, 2)
    for each in (production, staging):
        (tmp_path / each.owner.inventories[0]).touch()
        each.run()
    production.run(new_authority=True)
    production.site()
    former = staging.application()
    staging.site()
    assert staging.directory.path == f"{default}-2"
    assert staging.serves(former)


def test_the_ca_of_a_company_stays(tmp_path: Path) -> None:
    default = tmp_path / ".etcd/pki/etcd"
    default.mkdir(parents=True)
    company = certificates.renew_ca(certificates.generate_ca("etcd", NOW), NOW)
    for name, text in zip(("ca.crt", "ca.key"), certificates.serialize_ca(company)):
        (default / name).write_text(text)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(certificates, "is_generated", lambda _authority: False)
        production, staging = Neighbour(default, 1), Neighbour(default, 2)
        for each in (production, staging):
            (tmp_path / each.owner.inventories[0]).touch()
            each.run()
        production.site()
        assert staging.site() == ([], "")
        assert staging.directory.path == f"{default}-2"


@pytest.mark.long
def test_previous_cas_can_be_adopted_after_a_restore(tmp_path: Path) -> None:
    """By then, the restored cluster has new ones, and its applications are cut off."""
    former, restored = (Neighbour(tmp_path / name / "pki", 1) for name in ("former", "restored"))
    for each in (former, restored):
        each.run()
    application = former.application()
    assert not restored.serves(application)
    authority = former.directory.authority(CLIENTS, NOW).certificate
    restored.directory = Directory(former.directory.path)
    with pytest.raises(PlanRefused):  # as long as nobody says that it is the one
        restored.plan(new_authority=True)
    restored.directory.is_chosen = True
    restored.run(new_authority=True)
    assert restored.serves(application)
    Path(restored.directory.path, "previous-ca.crt").unlink()
    restored.run()
    assert certificates.has_issued(authority, restored.files["etcd1"]["server.crt"]), "which applications trust"
    assert restored.run() == []


@pytest.mark.parametrize(
    ("place", "note"),
    [
        ("original", "/.etcd/pki/etcd-2 -e etcd_tls_new_authority=true"),
        ("named", ""),
        ("new", ""),
        ("missing", "-e etcd_tls_dir=DIRECTORY"),
    ],
)
def test_a_note_says_whether_applications_keep_their_certificates(tmp_path: Path, place: str, note: str) -> None:
    default = tmp_path / ".etcd/pki/etcd"
    former = Neighbour(default, 1)
    if place != "missing":
        (tmp_path / "1.yml").touch()
        former.site()
        write_operator_files(former.directory, ["https://10.0.1.1:2379"], NOW)
    blank = dataclasses.replace(former.owner, ids=(), addresses=("10.9.0.1:2380",))
    named = place in ("named", "new")
    path = f"{default}-2" if place == "new" else str(default)
    open_directory = functools.partial(Directory, is_chosen=named)
    own = find_and_take(
        path,
        blank,
        (),
        open_directory,
        is_certified=lambda _authorities: False,
        restored=former.owner,
        check_mode=False,
    )
    assert own.path == path
    assert note in own.note
    if named:
        assert read_owner(path) == blank, "which later runs find by that"
        again = find_and_take(
            str(default), blank, (), Directory, is_certified=lambda _authorities: False, check_mode=False
        )
        assert again == shared.ClusterCADirectory(path)


@pytest.mark.parametrize("variables", [{}, {"tls": "false"}], ids=["", "without TLS"])
def test_a_copy_for_other_machines_is_asked_about_only_if_it_matters(
    tmp_path: Path, variables: dict[str, t.Any]
) -> None:
    copied = tmp_path / ".etcd/pki/etcd"
    former = Neighbour(copied, 1)
    former.site()
    (tmp_path / "original").mkdir()
    (copied / "etcdctl.env").write_text(f"export ETCDCTL_CACERT={tmp_path}/original/ca.crt\n")
    staging = Neighbour(copied, 2)
    staging.set(**variables)
    hosts = HostsOfCluster("etcd", tuple(staging.specs), staging.observe(), (), ())
    planned = with_own_backup_directory(hosts, ["1.yml"])
    if variables:
        assert with_own_ca_directory(planned, Directory)[0] == planned
    else:
        with pytest.raises(InvalidInput, match=f"-e etcd_tls_dir={copied}-2"):
            with_own_ca_directory(planned, Directory)


def test_a_directory_is_chosen_by_an_option_of_the_run(monkeypatch: pytest.MonkeyPatch) -> None:
    """Inventories may have the default as a variable."""
    templar = Templar(DataLoader())
    for options, is_chosen in (({"etcd_tls_dir": "pki"}, True), ({"etcd_version": "3.6.16"}, False)):
        monkeypatch.setattr(load_extra_vars, "extra_vars", options, raising=False)
        assert open_ca_directory(DataLoader(), templar, {"etcd_tls_dir": "pki"}, "pki").is_chosen == is_chosen
