# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List changes to the variables of ``examples/production``. ``production`` explains the values.

Each case starts from the state that the previous case of its sequence has left, and each sequence starts from the
example. Many cases change only one host, which saves two restarts, and shows whether the plan names the right hosts.
"""

from __future__ import annotations

import dataclasses
import enum
import typing as t

from ansible_collections.quorum.etcd.tests.system.harness import VERSION
from ansible_collections.quorum.etcd.tests.system.mistakes.plans import preparations
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.production import REMOVED, SPARE_HOST, read_example
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_7


class Expected(enum.Enum):
    """What the real run must do, so that a case cannot pass without testing anything."""

    CHANGE = "changed"
    NO_CHANGE = "unchanged"
    REFUSAL = "refused"


@dataclasses.dataclass(frozen=True)
class Case:
    """An edit of the inventory.

    :ivar values: variables of the group ``etcd``, or of ``host``.
    :ivar host: the host that gets the values, and that is added to the group ``etcd`` if necessary.
    :ivar extra_variables: variables for the runs of this case only.
    :ivar restores_example: all earlier edits are removed first.
    """

    name: str
    values: t.Mapping[str, object] = dataclasses.field(default_factory=dict)
    host: str = ""
    extra_variables: t.Mapping[str, object] = dataclasses.field(default_factory=dict)
    expected: Expected = Expected.CHANGE
    preparation: preparations.Preparation = preparations.nothing
    restores_example: bool = False


_EXAMPLE = read_example()["etcd"]["vars"]
_HOST = "etcd3"
_WIDE_APP = {"certificate": True, "readwrite": ["/*"]}
_NEW_ROOT_PASSWORD = "new-root-password-41d7aa"
_ADMIN_PASSWORD = "admin-password-b2903c"
_USER_PASSWORDS = ("first-password-77e1c4", "second-password-0a9f36", "third-password-e4c815")
_OTHER_RESTIC_VARIABLES = {
    "RESTIC_REPOSITORY": "{{ vault_restic.RESTIC_REPOSITORY }}/other",
    "RESTIC_PASSWORD": "restic-c03e68",
}

SECRETS = (_NEW_ROOT_PASSWORD, _ADMIN_PASSWORD, *_USER_PASSWORDS, _OTHER_RESTIC_VARIABLES["RESTIC_PASSWORD"])

CREATION = Case("creation")
"""The first case on new hosts."""

_BACK_TO_EXAMPLE = Case("back-to-example", restores_example=True)
_BACK_WITHOUT_CHANGE = Case("back-to-example", expected=Expected.NO_CHANGE, restores_example=True)


def _users(*, password: str, **others: object) -> dict[str, object]:
    return {"etcd_users": {"app": _WIDE_APP, "reports": {"password": password, "read": ["/reports/*"]}, **others}}


_USERS = (
    Case("permission-widened", {"etcd_users": {"app": _WIDE_APP}}),
    Case("user-added", _users(password=_USER_PASSWORDS[0])),
    Case("password-changed", _users(password=_USER_PASSWORDS[1])),
    Case("etcd_users-removed", {"etcd_users": REMOVED}, expected=Expected.NO_CHANGE),
    Case("user-deleted", {"etcd_users": {**_EXAMPLE["etcd_users"], "reports": {"state": "absent"}}}),
    Case(
        "etcd_auth_user",
        {"etcd_auth": REMOVED, "etcd_auth_user": "admin", "etcd_auth_password": _ADMIN_PASSWORD},
        preparation=preparations.user_with_root_role("admin", _ADMIN_PASSWORD),
    ),
    _BACK_TO_EXAMPLE,
)

_AUTHENTICATION = (
    Case("etcd_auth_new_password", extra_variables={"etcd_auth_new_password": _NEW_ROOT_PASSWORD}),
    Case("etcd_auth_password", {"etcd_auth_password": _NEW_ROOT_PASSWORD}, expected=Expected.NO_CHANGE),
    Case("etcd_auth-removed", {"etcd_auth": REMOVED}, expected=Expected.NO_CHANGE),
    Case("etcd_auth-off", {"etcd_auth": False}),
    Case("user-added-while-off", _users(password=_USER_PASSWORDS[1])),
    Case("password-changed-while-off", _users(password=_USER_PASSWORDS[2]), expected=Expected.NO_CHANGE),
    _BACK_TO_EXAMPLE,
)

_BACKUPS = (
    Case("etcd_backup_every", {"etcd_backup_every": "2h"}),
    Case("etcd_backup_keep", {"etcd_backup_keep": "1d"}),
    Case("etcd_backup_log_every", {"etcd_backup_log_every": "5m"}),
    Case("etcd_backup_dir", {"etcd_backup_dir": "/srv/backups"}),
    Case(
        "etcd_backup_metrics_dir",
        {"etcd_backup_metrics_dir": "/srv/metrics"},
        preparation=preparations.command(_HOST, "mkdir /srv/metrics"),
    ),
    Case(
        "etcd_backup_restic",
        {"etcd_backup_restic": _OTHER_RESTIC_VARIABLES},
        preparation=preparations.restic_repository("other", _OTHER_RESTIC_VARIABLES["RESTIC_PASSWORD"]),
    ),
    Case("etcd_backup_log_every-off", {"etcd_backup_log_every": 0}),
    Case("etcd_backup_restic-removed", {"etcd_backup_restic": REMOVED}),
    Case("etcd_backup_every-removed", {"etcd_backup_every": REMOVED}),
    Case("etcd_backup_every-off", {"etcd_backup_every": "off"}),
    _BACK_TO_EXAMPLE,
)

_SERVERS = (
    Case("etcd_settings", {"etcd_settings": {**_EXAMPLE["etcd_settings"], "snapshot-count": 20000}}, _HOST),
    Case("etcd_name", {"etcd_name": "renamed"}, _HOST),
    Case("etcd_client_port", {"etcd_client_port": 2479}, _HOST),
    Case("etcd_peer_port", {"etcd_peer_port": 2480}, _HOST),
    Case("etcd_listen_address", {"etcd_listen_address": "0.0.0.0"}, _HOST),
    Case("etcd_address", {"etcd_address": "{{ second_address }}"}, _HOST),
    Case("etcd_verify_ports", {"etcd_verify_ports": False}, _HOST),
    Case("etcd_shutdown_wait", {"etcd_shutdown_wait": 60}, _HOST),
    Case("etcd_cluster_name", {"etcd_cluster_name": "production"}),
    _BACK_TO_EXAMPLE,
)

_PATHS = (
    Case("etcd_service", extra_variables={"etcd_service": "etcd-main"}, expected=Expected.REFUSAL),
    Case("etcd_config_dir", extra_variables={"etcd_config_dir": "/etc/etcd-main"}, expected=Expected.REFUSAL),
    Case("etcd_data_dir", {"etcd_data_dir": "/srv/data"}, _HOST),
    Case("etcd_user", {"etcd_user": "etcd-server"}, _HOST),
    Case("etcd_group", {"etcd_group": "etcd-keys"}, _HOST),
    Case("etcd_release_dir", {"etcd_release_dir": "/srv/releases", "etcd_release_cache": "/srv/archives"}, _HOST),
    Case(
        "etcd_install",
        {"etcd_install": "existing", "etcd_release_path": "/opt/etcd-by-hand"},
        _HOST,
        preparation=preparations.command(_HOST, f"cp -a /opt/etcd/{VERSION} /opt/etcd-by-hand"),
    ),
    _BACK_TO_EXAMPLE,
)

_VERSIONS = (
    Case("etcd_version", {"etcd_version": ETCD_3_7, "etcd_release_sources": ["{{ mirror }}/"]}),
    Case("downgrade-without-consent", restores_example=True, expected=Expected.REFUSAL),
    Case("etcd_allow_downgrade", extra_variables={"etcd_allow_downgrade": True}),
)

_CA_CONTENTS = {
    file: f"{{{{ lookup('file', controller_dir ~ '/.etcd/pki/etcd/{file}') }}}}"
    for file in ("ca.crt", "ca.key", "peer-ca.crt", "peer-ca.key")
}
_CERTIFICATES = (
    Case("etcd_tls_member_lifetime", {"etcd_tls_member_lifetime": "365d"}),
    Case("etcd_revoked_certificates", {"etcd_revoked_certificates": ["0A1B"], "etcd_allow_downtime": True}),
    Case("etcd_tls_names", {"etcd_tls_names": ["balancer.example.test"]}),
    Case(
        "etcd_tls_authorities",
        extra_variables={"etcd_tls_authorities": _CA_CONTENTS, "etcd_tls_dir": "{{ controller_dir }}/empty-pki"},
        expected=Expected.NO_CHANGE,
    ),
    Case(
        "etcd_tls_dir",
        {"etcd_tls_dir": "{{ controller_dir }}/copied-pki"},
        preparation=preparations.copy_ca_directory_and_accept_another_ca,
    ),
    _BACK_TO_EXAMPLE,
    Case("etcd_tls_new_authority", extra_variables={"etcd_tls_new_authority": True}),
    Case("previous-ca-deleted", preparation=preparations.delete_previous_ca),
)

_TLS = (
    Case("etcd_tls-optional", {"etcd_tls": "optional"}),
    Case("etcd_tls-off", {"etcd_tls": False}),
    Case("etcd_tls-optional-again", {"etcd_tls": "optional"}),
    _BACK_TO_EXAMPLE,
)

_REMOVE_SPARE_HOST = Case("etcd_remove_members", extra_variables={"etcd_remove_members": [SPARE_HOST]})
_MEMBERS = (
    Case("host-added", host=SPARE_HOST),
    Case(
        "etcd_replace_members",
        extra_variables={"etcd_replace_members": [SPARE_HOST]},
        preparation=preparations.lost_data(SPARE_HOST),
    ),
    Case("etcd_replace_lost", {"etcd_replace_lost": True}, preparation=preparations.lost_data(SPARE_HOST)),
    Case(
        "etcd_remove_missing_members",
        {"etcd_remove_missing_members": True},
        preparation=preparations.terminated_machine(SPARE_HOST),
    ),
    Case("removed-host-returns", host=SPARE_HOST, expected=Expected.REFUSAL),
    Case("removed-host-joins", extra_variables={"etcd_replace_members": [SPARE_HOST]}),
    _REMOVE_SPARE_HOST,
    _BACK_WITHOUT_CHANGE,
)

_HOST_SOFTWARE = (
    Case("etcd_firewall", {"etcd_firewall": True}, preparation=preparations.ufw(_HOST)),
    Case(
        "restic-missing",
        preparation=preparations.command(_HOST, "umount /usr/local/bin/restic; rm /usr/local/bin/restic"),
    ),
    Case("etcd_python_client", {"etcd_python_client": "package"}, _HOST),
    _BACK_WITHOUT_CHANGE,
)

_CONTAINERS = (
    Case(
        "etcd_deployment",
        {
            "etcd_deployment": "podman",
            "etcd_container_engine_install": True,
            "etcd_image_sources": ["controller://{{ controller_dir }}/image.tar"],
        },
        _HOST,
        preparation=preparations.podman_configuration(_HOST),
    ),
    Case("etcd_image", {"etcd_image": f"example.test/renamed:v{VERSION}"}, _HOST),
    Case("etcd_container_mounts", {"etcd_container_mounts": ["/srv:/audit"]}, _HOST),
    Case(
        "etcd_container_limits",
        {"etcd_container_limits": ["nofile=4096:8192", "memlock=65536:65536", "nproc=10000:10000"]},
        _HOST,
    ),
    Case("etcd_container_options", {"etcd_container_options": ["--label=team=database"]}, _HOST),
    Case("etcd_container_network", {"etcd_container_network": "bridge"}, _HOST),
    Case("etcd_container_nameservers", {"etcd_container_nameservers": ["{{ ansible_host }}"]}, _HOST),
    _BACK_TO_EXAMPLE,
)

# The next three sequences do not return to the example, so the following sequence gets new hosts.
_PROXIES = (
    Case(
        "etcd_bootstrap-discovery",
        {"etcd_bootstrap": "discovery", "etcd_discovery_endpoints": ["{{ mirror }}"], "etcd_discovery_size": 3},
    ),
    Case("proxy-added", host=SPARE_HOST),
    Case("etcd_proxy_kind", {"etcd_proxy_kind": "grpc-proxy", "etcd_proxy_allow_shared_cache": True}),
    Case("etcd_discovery_size", {"etcd_discovery_size": 4}),
)

_DATA_CENTERS = (
    Case("etcd_fencing", {"etcd_fencing": False}),
    Case("etcd_datacenter", {"etcd_datacenter": "first", "etcd_fencing": REMOVED}),
    Case("standby-added", {"etcd_datacenter": "second"}, SPARE_HOST),
    _REMOVE_SPARE_HOST,
)

_DNS = (
    Case(
        "etcd_bootstrap-dns",
        {
            "etcd_address": REMOVED,
            "etcd_bootstrap": "dns",
            "etcd_dns_domain": "etcd.test",
            "dnsmasq_manage_resolv_conf": True,
        },
        preparation=preparations.dns_group("etcd1"),
    ),
    Case("etcd_dns_service_name", {"etcd_dns_service_name": "main"}),
    Case("etcd_dns_addresses", {"etcd_dns_addresses": ["{{ ansible_host }}", "{{ second_address }}"]}, _HOST),
)


def _without_effect(name: str, **values: object) -> Case:
    return Case(name, values, expected=Expected.NO_CHANGE, restores_example=True)


_WITHOUT_EFFECT = (
    _without_effect("kept-by-a-running-cluster", etcd_address=REMOVED, etcd_tls=REMOVED, etcd_version=REMOVED),
    _without_effect(
        "other-playbooks",
        etcd_allow_data_loss=True,
        etcd_backup_fetch_dir="{{ controller_dir }}/fetched",
        etcd_destroy=["etcd"],
        etcd_destroy_data=True,
        etcd_start_empty=["etcd"],
        etcd_old_machines_gone=["etcd"],
        etcd_failover_to="second",
        etcd_history_cluster_id="2ae5f1c40c3ad4e5",
        etcd_history_keys=["/app/"],
        etcd_history_kind=["keys"],
        etcd_history_limit=5,
        etcd_history_order="newest",
        etcd_history_since="2h",
        etcd_history_until="1h",
        etcd_history_user="app",
        etcd_history_values=True,
        etcd_inventory_file="{{ controller_dir }}/adopted.yml",
        etcd_reboot=["all"],
        etcd_reboot_tasks="updates.yml",
        etcd_reboot_timeout=60,
        etcd_restore="latest",
        etcd_restore_as="copy",
        etcd_restore_keys=["/app/"],
        etcd_restore_keys_delete=True,
        etcd_restore_keys_expired=True,
        etcd_restore_keys_overwrite=False,
        etcd_restore_leases="end",
        etcd_restore_skip_entries=["0a1b2c3d"],
        etcd_status_fail=True,
        etcd_status_file="{{ controller_dir }}/status.json",
        etcd_stop=True,
        etcd_switchover_to="second",
        etcd_usage_snapshot="{{ controller_dir }}/snapshot.db",
    ),
    _without_effect(
        "first-start",
        etcd_bootstrap_token="fixed",
        etcd_discovery_allow_logged_password=True,
        etcd_discovery_ca_path="/etc/ssl/discovery/ca.crt",
        etcd_discovery_client_cert="/etc/ssl/discovery/client.crt",
        etcd_discovery_client_key="/etc/ssl/discovery/client.key",
        etcd_discovery_password=_USER_PASSWORDS[0],
        etcd_discovery_protocol="v3",
        etcd_discovery_token="fixed",
        etcd_discovery_user="discovery",
        etcd_dns_timeout=5,
        etcd_former_data_dir="/var/lib/previous-etcd",
    ),
    _without_effect(
        "how-to-change",
        etcd_accepted_findings=["disk-slow"],
        etcd_allow_downtime=True,
        etcd_allow_lockout=True,
        etcd_gate_timeout=30,
        etcd_image_registries={"registry.example.test": {"insecure": True}},
        etcd_image_timeout=30,
        etcd_skip_start_checks=["unit-cannot-start"],
        etcd_skip_version_snapshot=True,
        etcd_release_checksums={ETCD_3_7: {"amd64": "0" * 64}},
        etcd_start_timeout=60,
        etcd_upgrade_through=[ETCD_3_5],
    ),
    _without_effect(
        "unused-features",
        etcd_procfile_dir="/srv/procfile",
        etcd_procfile_runner="foreman",
        etcd_python_requirements=["etcd3"],
    ),
    Case(
        "own-client-certificate",
        extra_variables={
            "etcd_connect_ca_path": "/etc/ssl/etcd/ca.crt",
            "etcd_connect_client_cert": "/etc/ssl/etcd/client.crt",
            "etcd_connect_client_key": "/etc/ssl/etcd/client.key",
        },
        expected=Expected.REFUSAL,
    ),
    _BACK_WITHOUT_CHANGE,
)

SEQUENCES = {
    "without-effect": _WITHOUT_EFFECT,
    "users": _USERS,
    "authentication": _AUTHENTICATION,
    "backups": _BACKUPS,
    "servers": _SERVERS,
    "paths": _PATHS,
    "certificates": _CERTIFICATES,
    "tls": _TLS,
    "versions": _VERSIONS,
    "host-software": _HOST_SOFTWARE,
    "containers": _CONTAINERS,
    "members": _MEMBERS,
    "proxies": _PROXIES,
    "data-centers": _DATA_CENTERS,
    "dns": _DNS,
}

SAMPLE = {"sample": (Case("access-and-retention", {"etcd_users": {"app": _WIDE_APP}, "etcd_backup_keep": "1d"}),)}
"""The sequence that ``make system`` runs."""

OMISSIONS = {
    "etcd_hosts": "The playbook site sets it to the group etcd, which the case host-added changes.",
    "etcd_dns_hosts": "The playbook site sets it to the group dns, which the case etcd_bootstrap-dns adds.",
    "etcd_discovery_hosts": "The playbook site sets it to the group etcd_discovery, as in test_discovery.py.",
}
"""Why a variable has no case."""
