# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the recorded situations. The docstrings describe the situations, and are the first lines of their records."""

from __future__ import annotations

import datetime as dt
import os
import shutil
import time
import typing as t

from ansible_collections.quorum.etcd.tests.unit.decisions.project import Project
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import address_of

Step = t.Callable[[Project], None]

BACKUP_AGE_SECONDS = 3.25 * 3600
APP = {"password": "app-secret", "readwrite": ["/app/"]}
READER = {"password": "reader-secret", "read": ["/app/"]}
RESTIC = {"RESTIC_REPOSITORY": "s3:https://s3.example.com/etcd", "RESTIC_PASSWORD": "restic-secret"}
DISCOVERY = {"etcd_bootstrap": "discovery", "etcd_discovery_endpoints": ["http://192.0.2.1:2379"]}

# The starting point and the function of each situation, by the name of its record.
SITUATIONS: dict[str, tuple[Step, Step]] = {}


def situation(starting_point: Step) -> t.Callable[[Step], Step]:
    def register(function: Step) -> Step:
        SITUATIONS[function.__name__.replace("_", "-")] = (starting_point, function)
        return function

    return register


def stop_servers(project: Project, *hosts: str) -> None:
    for host in hosts:
        project.hosts.world.stop(project.hosts.world.host(host))


def erase_data(project: Project, *hosts: str) -> None:
    for host in hosts:
        project.hosts.world.wipe(project.hosts.world.host(host))


def switch_off(project: Project, *hosts: str) -> None:
    stop_servers(project, *hosts)
    for host in hosts:
        project.hosts.world.host(host).reachable = False


def terminate(project: Project, host: str) -> None:
    """Switch a machine off, which the leader notices, and drop its host from the inventory."""
    switch_off(project, host)
    project.hosts.world.shows_silent_peers = True
    del project.inventory[host]


def close_client_port(project: Project) -> None:
    """Block the client port in the firewall of the last host."""
    project.variables["etcd_firewall"] = True
    project.hosts.machines[max(project.inventory)].closed_ports = (2379,)


# --- Starting points ---


def blank_hosts(project: Project) -> None:
    """The inventory has three blank hosts."""


def default_cluster(project: Project) -> None:
    """Three members run with the default variables, which turn on TLS and daily backups."""
    project.prepare()


def cluster_without_tls(project: Project) -> None:
    """Three members run without TLS."""
    project.variables["etcd_tls"] = False
    project.prepare()


def single_member(project: Project) -> None:
    """One member runs with the default variables."""
    project.inventory = {"etcd1": {}}
    project.prepare()


def cluster_with_users(project: Project) -> None:
    """Three members run with authentication, the users app and reader, and hourly backups."""
    project.variables.update(etcd_auth=True, etcd_auth_password="root-secret", etcd_backup_every="1h")
    project.variables["etcd_users"] = {"app": APP, "reader": READER}
    project.prepare()


def member_with_proxy(project: Project) -> None:
    """etcd1 is the only member of a cluster from a discovery service, and etcd2 runs a gateway."""
    project.inventory = {"etcd1": {}, "etcd2": {}}
    project.variables.update(DISCOVERY, etcd_discovery_size=1)
    project.prepare()


def two_datacenters(project: Project) -> None:
    """etcd1 is the voter in the data center fra, and etcd2 is a standby member in ams."""
    project.inventory = {"etcd1": {"etcd_datacenter": "fra"}, "etcd2": {"etcd_datacenter": "ams"}}
    project.prepare()


# --- New clusters ---


@situation(blank_hosts)
def bootstrap(project: Project) -> None:
    """All variables have their defaults."""
    project.run()


@situation(blank_hosts)
def bootstrap_check(project: Project) -> None:
    """The user previews a cluster with users."""
    project.variables.update(etcd_auth=True, etcd_auth_password="root-secret", etcd_users={"app": APP})
    project.run(check=True)


@situation(blank_hosts)
def bootstrap_tags_install(project: Project) -> None:
    """The user only installs etcd, and the firewall of etcd3 blocks the client port."""
    close_client_port(project)
    project.run(tags="install")


@situation(blank_hosts)
def bootstrap_with_users_and_restic(project: Project) -> None:
    """The cluster gets users, backups in a restic repository and open ports, in a run with too few forks."""
    close_client_port(project)
    project.variables.update(etcd_auth=True, etcd_auth_password="root-secret", etcd_users={"app": APP})
    project.variables.update(etcd_backup_every="1h", etcd_backup_restic=RESTIC)
    project.run(forks=2)


@situation(blank_hosts)
def bootstrap_with_dns(project: Project) -> None:
    """One member without TLS finds itself through SRV records."""
    project.inventory = {"etcd1": {}}
    project.variables.update(etcd_bootstrap="dns", etcd_dns_domain="example.com", etcd_tls=False)
    project.run()


@situation(blank_hosts)
def bootstrap_with_proxy(project: Project) -> None:
    """Two hosts become members through a discovery service, and the third host runs a gateway."""
    project.variables.update(DISCOVERY, etcd_discovery_size=2)
    project.run()


@situation(blank_hosts)
def bootstrap_with_standby(project: Project) -> None:
    """The standby member in the second data center joins in a second round."""
    project.inventory = {"etcd1": {"etcd_datacenter": "fra"}, "etcd2": {"etcd_datacenter": "ams"}}
    project.run()


@situation(blank_hosts)
def bootstrap_in_container_check(project: Project) -> None:
    """The user previews a single member in a Podman container."""
    project.inventory = {"etcd1": {}}
    project.variables.update(etcd_deployment="podman", etcd_container_engine_install=True)
    project.run(check=True)


@situation(blank_hosts)
def bootstrap_of_discovery_service(project: Project) -> None:
    """etcd1 is a discovery service with a firewall, and etcd2 is a member of the cluster that uses the service."""
    project.inventory = {"etcd1": {}, "etcd2": {"etcd_address": address_of(2)}}
    project.variables.update(etcd_firewall=True, etcd_tls=False, etcd_hosts=["etcd1"])
    project.variables["groups"] = {"etcd_discovery": ["etcd1"], "etcd": ["etcd2"]}
    project.hosts.machines["etcd1"].closed_ports = (2379, 2380)
    project.run(limit="etcd1", check=True)


@situation(blank_hosts)
def two_clusters_one_refused(project: Project) -> None:
    """etcd1 and etcd2 belong to different clusters, and the cluster of etcd2 has an invalid setting."""
    project.inventory = {"etcd1": {}, "etcd2": {"etcd_cluster_name": "other", "etcd_settings": {"snapshot-cuont": 1}}}
    project.run()


@situation(blank_hosts)
def refused_bootstrap_with_unreachable_host(project: Project) -> None:
    """etcd3 is unreachable."""
    switch_off(project, "etcd3")
    project.run()


@situation(blank_hosts)
def refused_proxy_of_new_cluster(project: Project) -> None:
    """etcd2 is to run a proxy, but another tool has a unit of the same name there."""
    project.inventory = {"etcd1": {}, "etcd2": {}}
    project.variables.update(DISCOVERY, etcd_discovery_size=1)
    project.hosts.machines["etcd2"].has_unmanaged_proxy = True
    project.run()


# --- Changes of running clusters ---


@situation(default_cluster)
def unchanged(project: Project) -> None:
    """Nothing has changed."""
    project.run()


@situation(default_cluster)
def setting(project: Project) -> None:
    """A setting has changed."""
    project.variables["etcd_settings"] = {"snapshot-count": 54321}
    project.run()


@situation(single_member)
def setting_check_diff(project: Project) -> None:
    """The user previews a changed setting and a changed unit."""
    project.variables.update(etcd_settings={"snapshot-count": 54321}, etcd_start_timeout=300, etcd_shutdown_wait=30)
    project.run(check=True, diff=True)


@situation(default_cluster)
def setting_fails_on_second_member(project: Project) -> None:
    """A setting and the backup schedule have changed, and the second restart fails."""
    project.variables.update(etcd_settings={"snapshot-count": 54321}, etcd_backup_every="1h")
    project.hosts.machines["etcd3"].failing_modules = ("server",)
    project.run()


@situation(default_cluster)
def firewall(project: Project) -> None:
    """The firewall of etcd3 blocks the client port."""
    close_client_port(project)
    project.run()


@situation(default_cluster)
def join(project: Project) -> None:
    """The inventory has a fourth host."""
    project.inventory["etcd4"] = {}
    project.run()


@situation(default_cluster)
def join_check(project: Project) -> None:
    """The user previews the join of a fourth host."""
    project.inventory["etcd4"] = {}
    project.run(check=True)


@situation(default_cluster)
def join_with_limit(project: Project) -> None:
    """The inventory has a fourth host, and the run excludes the leader etcd1."""
    project.inventory["etcd4"] = {}
    project.run(limit="etcd2,etcd3,etcd4")


@situation(blank_hosts)
def compaction_off_without_setting(project: Project) -> None:
    """A single member runs without compaction, and the inventory has no retention."""
    project.inventory = {"etcd1": {}}
    project.prepare(etcd_settings={"auto-compaction-retention": None})
    project.run()


@situation(default_cluster)
def remove_member(project: Project) -> None:
    """The user removes a member."""
    project.run(etcd_remove_members=["etcd3"])


@situation(default_cluster)
def replace_member(project: Project) -> None:
    """etcd3 has lost its data, and the user replaces its member."""
    erase_data(project, "etcd3")
    project.run(etcd_replace_members=["etcd3"])


@situation(default_cluster)
def missing_voter(project: Project) -> None:
    """The machine of etcd3 was terminated, and the backup schedule has changed. Later, a new host cannot join."""
    terminate(project, "etcd3")
    project.variables["etcd_backup_every"] = "1h"
    project.run()
    project.inventory["etcd4"] = {}
    project.run()


@situation(cluster_with_users)
def missing_voter_replaced(project: Project) -> None:
    """With etcd_remove_missing_members, the machine of etcd3 is terminated first, and a new host follows."""
    project.variables["etcd_remove_missing_members"] = True
    terminate(project, "etcd3")
    project.run()
    project.inventory["etcd4"] = {}
    project.run()


@situation(default_cluster)
def missing_voter_removed(project: Project) -> None:
    """With etcd_remove_missing_members, a new host has joined, and then the machine of etcd1 was terminated."""
    project.variables["etcd_remove_missing_members"] = True
    project.inventory["etcd4"] = {}
    project.prepare()
    terminate(project, "etcd1")
    project.run()


@situation(cluster_without_tls)
def cold_start_with_setting(project: Project) -> None:
    """All servers are stopped, and a setting has changed."""
    stop_servers(project, "etcd1", "etcd2", "etcd3")
    project.variables["etcd_settings"] = {"snapshot-count": 54321}
    project.run()


@situation(cluster_with_users)
def upgrade_tags_install(project: Project) -> None:
    """The user installs a new release in advance. The users and the backup schedule have changed too."""
    project.variables.update(etcd_version="3.7.5", etcd_backup_every="2h", etcd_users={"app": READER})
    project.run(tags="install")


@situation(blank_hosts)
def upgrade_in_steps(project: Project) -> None:
    """A single member runs etcd 3.5, and is upgraded to 3.7 in two rounds."""
    project.inventory = {"etcd1": {}}
    project.prepare(etcd_version="3.5.35")
    project.variables["etcd_version"] = "3.7.5"
    project.run()


@situation(default_cluster)
def refused_lost_data(project: Project) -> None:
    """etcd3 has lost its data."""
    erase_data(project, "etcd3")
    project.run()


@situation(default_cluster)
def setting_with_limit(project: Project) -> None:
    """A setting has changed, and the run is limited to etcd1."""
    project.variables["etcd_settings"] = {"snapshot-count": 54321}
    project.run(limit="etcd1")


@situation(single_member)
def refused_lost_cluster(project: Project) -> None:
    """The machine was replaced with a blank machine."""
    project.hosts.replace_machine("etcd1")
    project.run()


@situation(default_cluster)
def refused_emptied_hosts(project: Project) -> None:
    """The data directories of all members were emptied."""
    erase_data(project, "etcd1", "etcd2", "etcd3")
    project.run()


@situation(single_member)
def start_empty_on_emptied_host(project: Project) -> None:
    """The data directory was emptied, and the user consents to an empty cluster."""
    erase_data(project, "etcd1")
    project.run(etcd_start_empty=["etcd"])


@situation(single_member)
def start_empty_in_clone(project: Project) -> None:
    """A fresh clone rebuilds the cluster on another machine, first without an answer about the CAs."""
    switch_off(project, "etcd1")
    project.inventory = {"etcd2": {}}
    for name in ("operator.crt", "operator.key", "etcdctl.env"):
        (project.directory / ".etcd/pki/etcd" / name).unlink()
    project.run(etcd_start_empty=["etcd"])
    project.run(etcd_start_empty=["etcd"], etcd_tls_dir=str(project.directory / ".etcd/pki/etcd"))


# --- TLS ---


@situation(cluster_without_tls)
def tls_optional(project: Project) -> None:
    """The user begins to turn on TLS."""
    project.variables["etcd_tls"] = "optional"
    project.run()


@situation(cluster_without_tls)
def tls_optional_check(project: Project) -> None:
    """The user previews the first stage of TLS."""
    project.variables["etcd_tls"] = "optional"
    project.run(check=True)


@situation(single_member)
def tls_off(project: Project) -> None:
    """The user turns off TLS, and accepts that clients are cut off."""
    project.variables["etcd_tls"] = False
    project.run(etcd_allow_downtime=True)


@situation(single_member)
def tls_new_name(project: Project) -> None:
    """The certificates need another name."""
    project.variables["etcd_tls_names"] = ["etcd.example.com"]
    project.run()


@situation(default_cluster)
def tls_rotation(project: Project) -> None:
    """The user rotates the CAs."""
    project.run(etcd_tls_new_authority=True)


@situation(single_member)
def tls_rotation_check(project: Project) -> None:
    """The user previews a rotation of the CAs."""
    project.run(check=True, etcd_tls_new_authority=True)


@situation(single_member)
def tls_rotation_tags_install(project: Project) -> None:
    """The user asks for a rotation of the CAs in a run that only installs."""
    project.run(tags="install", etcd_tls_new_authority=True)


@situation(default_cluster)
def tls_revocation(project: Project) -> None:
    """A client certificate is revoked."""
    project.variables["etcd_revoked_certificates"] = ["0A1B2C3D"]
    project.run()


@situation(single_member)
def tls_operator_files_lost(project: Project) -> None:
    """The operator's files on the controller were deleted."""
    for name in ("operator.crt", "operator.key", "etcdctl.env"):
        (project.directory / ".etcd/pki/etcd" / name).unlink()
    project.run()


@situation(single_member)
def refused_without_cas(project: Project) -> None:
    """The controller has lost the CAs, and the certificates need another name."""
    shutil.rmtree(project.directory / ".etcd")
    project.variables["etcd_tls_names"] = ["etcd.example.com"]
    project.run()


@situation(cluster_without_tls)
def refused_tls_at_once(project: Project) -> None:
    """The user requires TLS without the stage in which TLS is optional."""
    project.variables["etcd_tls"] = True
    project.run()


# --- Users ---


@situation(cluster_with_users)
def users_added(project: Project) -> None:
    """The inventory has a new user."""
    project.variables["etcd_users"]["audit"] = READER
    project.run()


@situation(cluster_with_users)
def users_access_reduced(project: Project) -> None:
    """A user is removed, so a second round ends open watches."""
    project.variables["etcd_users"]["reader"] = {"state": "absent"}
    project.run()


@situation(cluster_with_users)
def users_access_reduced_check(project: Project) -> None:
    """The user previews the removal of a user."""
    project.variables["etcd_users"]["reader"] = {"state": "absent"}
    project.run(check=True)


@situation(cluster_with_users)
def users_first_member_down(project: Project) -> None:
    """The inventory has a new user, and the server that would read the users is stopped."""
    stop_servers(project, "etcd1")
    project.variables["etcd_users"]["audit"] = READER
    project.run()


@situation(cluster_with_users)
def users_root_password(project: Project) -> None:
    """The password of root changes, which the backup schedules use too."""
    project.run(etcd_auth_new_password="new-secret")


@situation(cluster_with_users)
def users_root_password_fails(project: Project) -> None:
    """The change of root's password fails."""
    project.hosts.machines["etcd1"].failing_modules = ("auth",)
    project.run(etcd_auth_new_password="new-secret")


@situation(cluster_with_users)
def users_authentication_off(project: Project) -> None:
    """The user turns off authentication."""
    project.variables["etcd_auth"] = False
    project.run()


# --- Proxies ---


@situation(member_with_proxy)
def proxy_unchanged(project: Project) -> None:
    """Nothing has changed."""
    project.run()


@situation(member_with_proxy)
def proxy_kind(project: Project) -> None:
    """The gateway becomes a gRPC proxy."""
    project.variables.update(etcd_proxy_kind="grpc-proxy", etcd_proxy_allow_shared_cache=True)
    project.run()


@situation(member_with_proxy)
def refused_proxy_with_rotation(project: Project) -> None:
    """etcd3 is new and has another tool's unit of the proxy's name, and the user rotates the CAs."""
    project.inventory["etcd3"] = {}
    project.hosts.machines["etcd3"].has_unmanaged_proxy = True
    project.run(etcd_tls_new_authority=True)


# --- Backups and restores ---


@situation(single_member)
def schedule_off(project: Project) -> None:
    """The user turns off scheduled backups."""
    project.variables["etcd_backup_every"] = ""
    project.run()


@situation(single_member)
def schedule_with_restic(project: Project) -> None:
    """The backups go to a restic repository, and are kept for a shorter time."""
    project.variables.update(etcd_backup_every="1h", etcd_backup_keep="1d", etcd_backup_restic=RESTIC)
    project.run()


@situation(cluster_with_users)
def backup(project: Project) -> None:
    """The user takes a backup, while changes of the users and the schedule are pending."""
    project.variables.update(etcd_backup_every="2h", etcd_users={"app": READER})
    project.run("backup")


@situation(single_member)
def backup_check(project: Project) -> None:
    """The user previews a backup."""
    project.run("backup", check=True)


@situation(single_member)
def backup_with_closed_port(project: Project) -> None:
    """The firewall blocks the client port."""
    close_client_port(project)
    project.run("backup")


@situation(cluster_with_users)
def restore_latest(project: Project) -> None:
    """The user restores the snapshot of etcd2, while a change of the users is pending."""
    project.hosts.add_backup("etcd2", BACKUP_AGE_SECONDS)
    project.variables["etcd_users"]["audit"] = READER
    project.run("restore", etcd_restore="latest", etcd_allow_data_loss=True)


@situation(single_member)
def restore_check(project: Project) -> None:
    """The user tests the restore of a snapshot."""
    project.hosts.add_backup("etcd1", BACKUP_AGE_SECONDS)
    project.run("restore", check=True, etcd_restore="latest")


@situation(single_member)
def restore_on_new_machine(project: Project) -> None:
    """The machine is replaced after a backup, and the user restores the controller's copy."""
    project.prepare("backup")
    project.hosts.replace_machine("etcd1")
    project.run("restore", etcd_restore="latest")


@situation(blank_hosts)
def restore_without_description(project: Project) -> None:
    """The user restores a snapshot file from another tool on a single host."""
    project.inventory = {"etcd1": {}}
    (project.directory / "other.db").write_text("0")
    os.utime(project.directory / "other.db", (0, time.time() - BACKUP_AGE_SECONDS))
    project.run("restore", check=True, etcd_restore="other.db")


@situation(blank_hosts)
def restore_from_repository_in_new_project(project: Project) -> None:
    """A single member had a retention of 8h. Its machine and the controller's files are lost."""
    project.inventory = {"etcd1": {}}
    project.variables.update(etcd_tls=False, etcd_backup_every="1h", etcd_backup_restic=RESTIC)
    project.prepare(etcd_settings={"auto-compaction-retention": "8h"})
    project.hosts.snapshot_in_repository = project.hosts.describe_snapshot("etcd1", BACKUP_AGE_SECONDS)
    project.hosts.replace_machine("etcd1")
    shutil.rmtree(project.directory / ".etcd")
    project.run("restore", etcd_restore="restic")


@situation(single_member)
def restore_point_in_time(project: Project) -> None:
    """The user restores a point in time from the WAL archive."""
    project.hosts.add_backup("etcd1", BACKUP_AGE_SECONDS, has_wal_archive=True)
    moment = dt.datetime.now(dt.timezone.utc) - dt.timedelta(hours=2)
    project.run("restore", etcd_restore=f"{moment:%Y-%m-%dT%H:%M:%SZ}", etcd_allow_data_loss=True)


@situation(cluster_without_tls)
def restore_from_survivor(project: Project) -> None:
    """Two members have lost their data."""
    erase_data(project, "etcd1", "etcd2")
    project.run("restore", etcd_restore="survivors")


@situation(single_member)
def restore_keys(project: Project) -> None:
    """The user restores the keys with one prefix."""
    project.hosts.add_backup("etcd1", BACKUP_AGE_SECONDS)
    project.run("restore", etcd_restore="latest", etcd_restore_keys=["/app/"])


@situation(single_member)
def refused_restore_over_data(project: Project) -> None:
    """The user restores a healthy cluster without accepting the loss of data."""
    project.hosts.add_backup("etcd1", BACKUP_AGE_SECONDS)
    project.run("restore", etcd_restore="latest")


# --- Other operations ---


@situation(two_datacenters)
def switchover(project: Project) -> None:
    """The user switches over to ams."""
    project.run("switchover", etcd_switchover_to="ams")


@situation(two_datacenters)
def switchover_check(project: Project) -> None:
    """The user previews a switchover to ams."""
    project.run("switchover", check=True, etcd_switchover_to="ams")


@situation(two_datacenters)
def failover(project: Project) -> None:
    """fra is lost, and the user fails over to ams."""
    switch_off(project, "etcd1")
    project.run("failover", etcd_failover_to="ams")


@situation(default_cluster)
def usage_with_closed_port(project: Project) -> None:
    """The firewall of etcd3 blocks the client port."""
    close_client_port(project)
    project.run("usage")


@situation(default_cluster)
def defragment_with_closed_port(project: Project) -> None:
    """The databases are mostly unused, and the firewall of etcd3 blocks the client port."""
    close_client_port(project)
    project.run("defragment")


@situation(single_member)
def destroy_with_closed_port(project: Project) -> None:
    """The user destroys the cluster, and the firewall blocks the client port."""
    close_client_port(project)
    project.run("destroy", etcd_destroy=["etcd"])


@situation(member_with_proxy)
def destroy_check(project: Project) -> None:
    """The user previews the destruction of the cluster and its data."""
    project.run("destroy", check=True, etcd_destroy=["etcd"], etcd_destroy_data=True)


@situation(single_member)
def refused_destroy_of_unknown_cluster(project: Project) -> None:
    """The name of the cluster has a typo."""
    project.run("destroy", etcd_destroy=["ectd"])


@situation(single_member)
def stop(project: Project) -> None:
    """The user stops the cluster."""
    project.run("stop", etcd_stop=True)


@situation(default_cluster)
def reboot_check(project: Project) -> None:
    """The user previews a reboot of all machines."""
    project.variables["__etcd_inventory_hosts"] = list(project.inventory)  # a variable of the playbook
    project.run("reboot", check=True, etcd_reboot=["all"])


# --- Kept data disks ---


@situation(cluster_with_users)
def kept_disk(project: Project) -> None:
    """etcd1, which manages the users, has a new image and its previous data disk."""
    project.hosts.reimage_machine("etcd1")
    project.run()


@situation(default_cluster)
def kept_disks_on_all_machines(project: Project) -> None:
    """All machines have a new image and their previous data disks."""
    for host in project.inventory:
        project.hosts.reimage_machine(host)
    project.run(etcd_old_machines_gone=["etcd"])


@situation(cluster_without_tls)
def kept_disks_without_tls_check(project: Project) -> None:
    """All machines have a new image, and only their data disks show that the cluster has no TLS."""
    del project.variables["etcd_tls"]
    for host in project.inventory:
        project.hosts.reimage_machine(host)
    project.run(check=True, etcd_old_machines_gone=["etcd"])


@situation(default_cluster)
def refused_cloned_disk(project: Project) -> None:
    """etcd3 is a new machine with a clone of a disk whose member still runs."""
    project.hosts.reimage_machine("etcd3", is_clone=True)
    project.run()


# --- The controller's record ---


@situation(single_member)
def kept_disk_after_empty_start_check(project: Project) -> None:
    """The backup directory has the record of a lost cluster. The machine of its successor has a new image."""
    project.prepare("backup")
    erase_data(project, "etcd1")
    project.prepare(etcd_start_empty=["etcd"])
    project.hosts.reimage_machine("etcd1")
    project.run(check=True, etcd_old_machines_gone=["etcd"])


@situation(cluster_without_tls)
def kept_disks_beside_survivor(project: Project) -> None:
    """Two machines have a new image. The survivor and the record have the same compaction."""
    for host in ("etcd1", "etcd2"):
        project.hosts.reimage_machine(host)
    project.run(etcd_old_machines_gone=["etcd"])


@situation(blank_hosts)
def kept_disk_after_unapplied_retention(project: Project) -> None:
    """A member does not compact, and a run with a retention only installs etcd. The machine then gets a new image."""
    project.inventory = {"etcd1": {}}
    project.variables["etcd_tls"] = False
    project.prepare(etcd_settings={"auto-compaction-retention": None})
    project.run(tags="install", etcd_settings={"auto-compaction-retention": "1h"})
    project.hosts.reimage_machine("etcd1")
    project.run(etcd_old_machines_gone=["etcd"])
