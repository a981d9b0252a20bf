# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test misspelled variables, and the alternative spellings of versions and directories."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFiles, encode
from ansible_collections.quorum.etcd.tests.unit.plugins.action.validating import validate
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec


@pytest.mark.parametrize(
    ("wrong", "right"),
    [
        ("etcd_backup_evry", "etcd_backup_every"),
        ("etcd_verison", "etcd_version"),
        ("etcd_setting", "etcd_settings"),
        ("ectd_tls", "etcd_tls"),
        ("etcd_inventory_groups", "etcd_inventory_group"),
        ("dnsmasq_manage_resolve_conf", "dnsmasq_manage_resolv_conf"),
    ],
)
def test_a_misspelled_variable_causes_a_warning(wrong: str, right: str) -> None:
    variables: dict[str, t.Any] = {wrong: "x"}
    result = validate(**variables)[0]
    (warning,) = result["warnings"]
    assert not result.get("failed")
    assert {wrong, right} <= set(warning.rstrip("?").split())


def test_the_variables_of_users_and_other_roles_cause_no_warning() -> None:
    names = ("etcd_host", "etcd_port", "etcd_peer_cert", "etcd_client_url", "etcd_cert_dir", "etcd_versions")
    variables: dict[str, t.Any] = {**dict.fromkeys(names, "3.6.16"), "etcd_version": "{{ etcd_versions }}"}
    assert validate(**variables)[0] == {"changed": False}


@pytest.mark.parametrize("deployment", ["systemd", "docker"])
def test_a_version_may_begin_with_v(deployment: str) -> None:
    with_v = member_spec(etcd_deployment=deployment, etcd_version="v3.6.16", etcd_upgrade_through=["v3.5.35"])
    assert with_v == member_spec(etcd_deployment=deployment, etcd_version="3.6.16", etcd_upgrade_through=["3.5.35"])


@pytest.mark.parametrize("variable", ["procfile_dir", "release_dir", "former_data_dir", "backup_dir"])
def test_a_directory_may_end_with_a_slash(variable: str) -> None:
    common = {"etcd_deployment": "procfile", "etcd_procfile_dir": "/srv/etcd"}
    with_slash, without_slash = ({**common, f"etcd_{variable}": path} for path in ("/srv/x/", "/srv/x"))
    assert member_spec(**with_slash) == member_spec(**without_slash)


@pytest.mark.parametrize("deployed", ["", "/"])
@pytest.mark.parametrize("given", ["", "/"])
def test_a_member_keeps_the_deployed_spelling_of_its_directories(deployed: str, given: str) -> None:
    files = ObservedFiles(
        environment={"ETCD_DATA_DIR": f"/srv/data{deployed}"},
        unit=f"[Service]\nEnvironmentFile=/etc/etcd{deployed}/etcd.env\n",
        release=f"/srv/bin{deployed}",
    )
    observed = {"server": {"system": {"os_family": "Debian"}, "files": encode(files)}}
    paths = {"etcd_data_dir": "/srv/data", "etcd_config_dir": "/etc/etcd", "etcd_release_path": "/srv/bin"}
    spec = member_spec(__etcd_observed=observed, **{name: path + given for name, path in paths.items()})
    assert [spec.data_dir, spec.config_dir, spec.release] == [path + deployed for path in paths.values()]
    assert member_spec(__etcd_observed=observed, etcd_data_dir="/srv/other").data_dir == "/srv/other"
