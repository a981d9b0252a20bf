# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The inventory that is written for a cluster that the collection manages keeps everything as it is."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import MASK, ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFiles, ObservedPath
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import (
    ObservedServer,
    build_cluster_groups,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.summary import format_summary
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections, MemberSpec
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.inventories import (
    HOSTS,
    PLAIN,
    change,
    clusters_of,
    content,
    refused,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.written_inventories import written

VERSION = PLAIN.version
DEFAULTS: dict[str, t.Any] = {
    "cluster": "etcd",
    "version": VERSION,
    "release": f"/opt/etcd/{VERSION}",
    "service": "etcd",
    "config_dir": "/etc/etcd",
    "data_dir": "/var/lib/etcd",
    "user": "etcd",
    "group": "etcd",
}
PODMAN: dict[str, t.Any] = {"deployment": "podman", "release": f"gcr.io/etcd-development/etcd:v{VERSION}"}
TLS = Connections(("https",), "https", files=True, client_trust="a" * 12, peer_trust="b" * 12)
SCHEDULE = ObservedSchedule("etcd", 3600, 60, 7 * 86400, "/var/backups/etcd", "/var/lib/prometheus/node-exporter")
OWN_LISTS = {"client-crl-file": "/etc/etcd/tls/revoked.crl", "peer-crl-file": "/etc/etcd/tls/peers.crl"}
SECRETS = {
    "RESTIC_REPOSITORY": "/srv/restic",
    "RESTIC_PASSWORD": MASK,
    "ETCDCTL_USER": "root",
    "ETCDCTL_PASSWORD": MASK,
}


def managed(
    hosts: t.Sequence[str] = HOSTS, number: int = 1, schedule: ObservedSchedule | None = None, **fields: t.Any
) -> list[ObservedServer]:
    """Return the servers that the role sets up for these fields of ``MemberSpec``."""
    servers = []
    for server in cluster(PLAIN, *hosts, number=number):
        own = {"host": server.host, "machine": server.host, "name": server.host}
        spec = MemberSpec(**{**DEFAULTS, **own, "address": server.observed.system.default_address, **fields})
        desired = desired_member(spec)
        files = ObservedFiles(environment=desired.environment, unit=desired.unit, release=desired.release)
        directories = (ObservedPath(spec.data_dir, spec.user, spec.group, "0700"),)
        running = change(server, "process", environment=desired.environment, surroundings={})
        servers.append(change(running, files=files, directories=directories, schedule=schedule))
    return servers


def summary(servers: t.Sequence[ObservedServer]) -> str:
    clusters = clusters_of(servers)
    return format_summary(build_cluster_groups(clusters, {}), clusters, "inventory.yml", {}, outcome="written")


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, {}),
        ({"cluster": "orders: eu"}, {"etcd_cluster_name": "orders: eu"}),
        ({"config_dir": "/etc/orders", "connections": TLS}, {"etcd_config_dir": "/etc/orders"}),
        ({"connections": dataclasses.replace(TLS, has_revocation_list=True)}, {}),
        ({"connections": TLS, "settings": OWN_LISTS}, {"etcd_settings": OWN_LISTS}),
        ({"fencing": True}, {"etcd_fencing": True}),
        ({"fencing": False}, {"etcd_fencing": False}),
        ({"shutdown_wait": 30}, {"etcd_shutdown_wait": 30}),
        ({"user": "kv", "group": "root"}, {"etcd_user": "kv", "etcd_group": "root"}),
        ({"release": f"/srv/releases/{VERSION}"}, {"etcd_release_dir": "/srv/releases"}),
        ({"release": "/usr/local/bin"}, {"etcd_install": "existing"}),
        ({"release": "/srv/bin"}, {"etcd_install": "existing", "etcd_release_path": "/srv/bin"}),
        (PODMAN, {"etcd_deployment": "podman"}),
        (
            {"deployment": "docker", "release": f"example.com/etcd:v{VERSION}", "container_network": "bridge"},
            {
                "etcd_deployment": "docker",
                "etcd_image": "example.com/etcd:v{{ etcd_version }}",
                "etcd_container_network": "bridge",
            },
        ),
        (
            {**PODMAN, "release": "example.com/etcd:stable", "container_network": "bridge", "listen_address": "::"},
            {
                "etcd_deployment": "podman",
                "etcd_image": "example.com/etcd:stable",
                "etcd_container_network": "bridge",
                "etcd_listen_address": "::",
            },
        ),
    ],
)
def test_the_variables_of_the_unit_are_kept(fields: dict[str, t.Any], expected: dict[str, t.Any]) -> None:
    group = content(managed(**fields))
    assert (group.get("vars", {}), group["hosts"]) == (expected, dict.fromkeys(HOSTS))


def test_the_options_of_a_container_are_kept() -> None:
    lists: dict[str, t.Any] = {
        "container_nameservers": ["192.0.2.53"],
        "container_limits": ["nofile=1000:1000"],
        "container_mounts": ["/srv/my files:/files:ro,z", "/srv/more:/srv/more:Z"],
        "container_options": ["--memory 2g", "--label=note=it's 100% $HOME \\n", "--volume=/a:/b"],
    }
    variables = content(managed(**PODMAN, **lists))["vars"]
    assert variables == {"etcd_deployment": "podman", **{f"etcd_{name}": value for name, value in lists.items()}}


def test_several_clusters_keep_their_names_unless_the_names_are_equal() -> None:
    for names, expected in ((("a", "b"), ["a", "b"]), (("a", "a"), ["etcd_1", "etcd_2"])):
        servers = [*managed(["a1"], 1, cluster=names[0]), *managed(["b1"], 2, cluster=names[1])]
        assert [group["vars"]["etcd_cluster_name"] for group in content(servers)["children"].values()] == expected


def test_the_schedule_is_kept() -> None:
    assert content(managed(schedule=SCHEDULE))["vars"] == {"etcd_backup_every": "1h"}
    schedule = ObservedSchedule("etcd", 900, 0, 36 * 3600, "/srv/backups", "")
    assert content(managed(schedule=schedule))["vars"] == {
        "etcd_backup_every": "15m",
        "etcd_backup_keep": "36h",
        "etcd_backup_log_every": 0,
        "etcd_backup_dir": "/srv/backups",
        "etcd_backup_metrics_dir": "",
    }


def test_the_default_schedule_stays_the_default() -> None:
    daily = dataclasses.replace(SCHEDULE, every=86400, log_every=0, default=True)
    assert not content(managed(schedule=daily)).get("vars")
    moved = dataclasses.replace(daily, directory="/srv/backups")
    assert content(managed(schedule=moved))["vars"] == {"etcd_backup_dir": "/srv/backups"}


def test_secrets_become_variables_and_the_summary_says_where_they_are() -> None:
    servers = managed(schedule=dataclasses.replace(SCHEDULE, variables=SECRETS), config_dir="/etc/orders")
    variables = content(servers, user="admin")["vars"]
    assert variables["etcd_auth_password"] == "{{ vault_etcd_auth_password }}"
    assert "etcd_auth_user" not in variables, "the stored password is root's"
    assert variables["etcd_backup_restic"] == {
        "RESTIC_REPOSITORY": "/srv/restic",
        "RESTIC_PASSWORD": "{{ vault_etcd_backup_restic_password }}",
    }
    for text in (summary(servers), written(servers)):
        assert "vault_etcd_backup_restic_password, which is RESTIC_PASSWORD in /etc/orders/backup.env on etcd1" in text


def test_a_repository_with_credentials_is_a_secret() -> None:
    schedule = dataclasses.replace(SCHEDULE, variables={"RESTIC_REPOSITORY": f"rest:https://{MASK}@example.com/"})
    restic = content(managed(schedule=schedule))["vars"]["etcd_backup_restic"]
    assert restic == {"RESTIC_REPOSITORY": "{{ vault_etcd_backup_restic_repository }}"}


def test_secrets_that_the_user_has_supplied_in_a_file_are_not_overridden() -> None:
    servers = managed(schedule=dataclasses.replace(SCHEDULE, variables=SECRETS))
    supplied = [dataclasses.replace(server, overridden={"etcd_auth_password": "secret"}) for server in servers]
    assert written(supplied) == written(servers)


def test_a_damaged_schedule_still_keeps_its_secrets() -> None:
    servers = managed(schedule=ObservedSchedule(variables=SECRETS))
    assert {"etcd_backup_every", "etcd_backup_restic"} <= content(servers)["vars"].keys()
    assert "backup.json" in written(servers)


def test_the_values_of_a_host_are_no_templates() -> None:
    variables = {"RESTIC_REPOSITORY": "/{{ other }}", "x }}{{ other": MASK}
    text = written(managed(schedule=dataclasses.replace(SCHEDULE, variables=variables)))
    assert "x }}" not in text
    assert text.count("other") == text.count('!unsafe "/{{ other }}"') == 1


def test_standby_members_get_the_schedule_of_the_voters() -> None:
    voter, other, standby = managed(schedule=SCHEDULE, datacenter="fra")
    environment = {**standby.observed.running, "QUORUM_STANDS_BY": "ams"}
    standby = change(change(standby, "process", environment=environment), schedule=None)
    group = yaml.safe_load(written([voter, other, standby]))["etcd"]
    assert (group["vars"]["etcd_backup_every"], group["hosts"]["etcd3"]["etcd_datacenter"]) == ("1h", "ams")


def test_the_summary_names_the_ca_directory_only_for_the_collections_certificates() -> None:
    assert ".etcd/pki/orders" in summary(managed(cluster="orders", connections=TLS))
    assert "supply" not in summary(managed())


def test_remedy_for_a_lost_root_password() -> None:
    (server,) = managed(["etcd1"], schedule=dataclasses.replace(SCHEDULE, variables=SECRETS))
    denied = change(server, "local", members=None, status=None, denied=True, problem="u1 needs a user.")
    assert mentions(refused([denied]).remedy, "etcd_auth_password", "ETCDCTL_PASSWORD", "/etc/etcd/backup.env")
    assert clusters_of([server]), "with the password, the server answers"
