# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that each remedy of an error on the controller leaves no error if the user follows it.

``CASES`` has values that cause each error in ``errors.yml``, and the ways out of that error. The key of a way describes
what the user does. Its commands, variables and values are in backticks, and must appear in the remedy; the other words
are not compared. The value of a way has the changed values, or is a function that gets the terms in backticks.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import gzip
import os
import random
import re
import string
import subprocess
import tempfile
import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants
from ansible.parsing.vault import VaultLib, VaultSecret
from jinja2.nativetypes import NativeEnvironment

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedBackup,
    ObservedFiles,
    ValidationError,
    dataclass_from_mapping,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import KnownHost, PlayHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import require_linear_strategy
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.schedule_tasks import check_schedules
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired import errors as _errors
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.datacenters import (
    check_failover,
    check_fencing,
    check_switchover,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import RECOMMENDED_RELEASES
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls_settings import (
    describe_faults,
    list_tls_setting_faults,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import (
    check_cluster,
    check_conflicts_between_clusters,
    check_proxies,
    check_upgrade_steps,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions, Step
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import BackupOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.alerts import parse_alerts, parse_timestamp
from ansible_collections.quorum.etcd.plugins.plugin_utils._run import reboot_hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.cipher_suites import list_cipher_suite_faults
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.client_names import list_client_name_faults
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import KINDS, Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.own import check_user_certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.secure import with_connections
from ansible_collections.quorum.etcd.tests.unit.plugins.action import machines, turns
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning as plans
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._backups import hosts_with_backups as backups
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import own_certificates as own
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import blank_host
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    CA,
    IDENTIFIER,
    authority_of_openssl,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.desired import BY_DNS, DISCOVERY, simultaneous, spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import assert_mentions, terms_of
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec

Values = t.Mapping[str, t.Any]
UNSET: t.Any = object()
ALLOWED_CLIENTS = "client-cert-allowed-hostname"


class Case(t.NamedTuple):
    """``errors`` returns the errors for the ``given`` values. ``ways`` has what the user can do about them."""

    errors: t.Callable[..., t.Iterable[object]]
    given: Values
    ways: dict[str, Values | t.Callable[..., Values]]


# --- errors of variables and settings -------------------------------------------------------------------------------


def host(**variables: t.Any) -> t.Iterable[object]:
    return check_cluster([spec(**variables)])


def new_member(**variables: t.Any) -> t.Iterable[object]:
    """Return the errors for the only member of a new cluster, with the TLS mode that it would get."""
    specs = [spec(**variables)]
    connected = with_connections(specs, next_change(specs, {"etcd1": blank_host()}), {})
    observed = {"etcd1": own.observed(own.signed())}
    faults = [
        *list_tls_setting_faults(connected),
        *list_cipher_suite_faults(connected, observed),
        *list_client_name_faults(connected, observed, Directory("/missing")),
    ]
    return [*check_cluster(connected), *describe_faults(faults)]


def hosts(**variables: Values) -> t.Iterable[object]:
    """Return the errors for hosts that are on separate machines."""
    return check_cluster([spec(number, **changes) for number, changes in enumerate(variables.values(), start=1)])


def machine(**variables: Values) -> t.Iterable[object]:
    """Return the errors for hosts that share a machine."""
    return check_cluster(
        [simultaneous(number, **changes) for number, changes in enumerate(variables.values(), start=1)]
    )


def settings(**given: t.Any) -> t.Iterable[object]:
    """Return the errors for these ``etcd_settings``. The keyword ``version`` selects the etcd version."""
    version = given.pop("version", "3.6.16")
    return host(version=version, settings=given)


def role(**variables: t.Any) -> t.Iterable[object]:
    """Return the errors for a host with these variables and the role's other defaults."""
    return check_cluster([member_spec(**variables)])


def records(*names: str) -> t.Iterable[object]:
    found = check_conflicts_between_clusters(
        [spec(number, **BY_DNS, cluster=f"c{number}", dns_service_name=name) for number, name in enumerate(names)]
    )
    return {error for errors in found.values() for error in errors}


def steps(release: str) -> t.Iterable[object]:
    """Return the errors for an upgrade across two minor versions."""
    return check_upgrade_steps(
        [[spec(version=version, release=release.format(version))] for version in ("3.5.35", "3.6.16")]
    )


def proxy(*, unmanaged: bool = False, runs: bool = True, **variables: t.Any) -> t.Iterable[object]:
    """Return the errors for two hosts, of which the second becomes a proxy because of ``etcd_discovery_size``."""
    observed: t.Any = {"etcd2": types.SimpleNamespace(files=ObservedFiles(unmanaged_proxy=unmanaged))}
    return check_proxies([spec(1, **variables), spec(2, **variables)], ["etcd2"] * runs, observed)


def timers(*units: str, every: str | None = "1h", **variables: t.Any) -> t.Iterable[object]:
    observed: t.Any = {"etcd1": types.SimpleNamespace(backup=ObservedBackup(foreign_units=units))}
    return check_schedules([spec(backup_every=every, **variables)], observed)


def sides(*names: str, **variables: t.Any) -> t.Iterable[object]:
    return check_cluster([spec(number, datacenter=name, **variables) for number, name in enumerate(names, start=1)])


def switchover(to: str, *names: str) -> t.Iterable[object]:
    return check_switchover([spec(number, datacenter=name, switchover_to=to) for number, name in enumerate(names)])


def failover(to: str) -> t.Iterable[object]:
    return check_failover([spec(1, datacenter="ams", failover_to=to)])


def unreadable(obstacle: str, user: str = "etcd", skipped: tuple[str, ...] = ()) -> t.Iterable[object]:
    """Return the errors for a user-provided certificate that only root can read."""
    shown = own.observed(own.signed())
    found = dataclasses.replace(shown.certificates[0], obstacle="" if user == "root" else obstacle)
    shown = dataclasses.replace(shown, certificates=(found, shown.certificates[1]))
    return check_user_certificates(
        [dataclasses.replace(own.SPEC, user=user, skip_start_checks=skipped)], {"etcd1": shown}, own.NOW
    )[0]


# --- errors that end a task -----------------------------------------------------------------------------------------


def raised(call: t.Callable[[], object]) -> list[object]:
    try:
        call()
    except QuorumError as error:
        return [error]
    return []


AUTHORITY, OTHER = (certificates.generate_ca("etcd", NOW) for _number in range(2))
OWN, KEY = certificates.serialize_ca(AUTHORITY)
LEAF = certificates.sign(AUTHORITY, certificates.make_key()[1], ["a"], NOW)


def authority(certificate: str = OWN, key: str = KEY, now: dt.datetime = NOW) -> list[object]:
    """Return the errors from loading a user-provided CA."""
    return raised(lambda: certificates.load_ca(certificate, key, now, path="ca.crt"))


def company(extension: str, **variables: t.Any) -> list[object]:
    """Return the errors for a cluster whose certificates a company's CA with this extension should sign."""
    path = Path(tempfile.mkdtemp(dir="."))
    authority_of_openssl(path, CA, IDENTIFIER, extension)
    cluster = Cluster(path, **variables)
    cluster.now = dt.datetime.now(dt.timezone.utc)
    return raised(cluster.run)


def secured(
    *, years: int = 0, missing: str = "", before: str = "", aside: str = "", openssl: str = "", option: str = ""
) -> list[object]:
    """Return the errors of a run ``years`` after the cluster was created.

    ``option`` applies to that run, and ``before`` to an earlier run.
    """
    path = Path(tempfile.mkdtemp(dir="."))
    cluster = Cluster(path, tls_member_lifetime="1095d")
    for given in ("", before):
        cluster.run(new_authority=given == NEW_AUTHORITY)
    cluster.now += years * YEAR
    if missing:
        (path / missing).unlink()
    if aside:
        assert (path / aside).exists()
        path.rename(f"{path}.aside")
    for kind in KINDS if openssl else ():
        command = [*openssl.split(), f"{kind}.key", "-in", f"{kind}.crt", "-days", "9000", "-out", f"{kind}.crt"]
        subprocess.run(command, cwd=path, check=True, capture_output=True)
    return raised(lambda: cluster.run(new_authority=option == NEW_AUTHORITY))


NEW_AUTHORITY = "etcd_tls_new_authority=true"


def by_variable(*, option: str = "", years: int = 0, missing: str = "", elsewhere: bool = False) -> list[object]:
    """Return the errors of a run whose CAs come from ``etcd_tls_authorities``.

    With ``elsewhere``, the CAs were first replaced on a machine that stores them in a directory.
    """
    path = Path(tempfile.mkdtemp(dir="."))
    cluster = Cluster(path, tls_member_lifetime="1095d")
    cluster.run()
    cluster.now += years * YEAR
    if missing:
        (path / missing).unlink()
    if elsewhere:
        cluster.run(new_authority=True)
    cluster.directory = Directory("", texts={file.name: file.read_text() for file in path.glob("*.*")})
    return raised(lambda: cluster.run(new_authority=option == NEW_AUTHORITY))


def directory(path: str, *, password: str = "", exists: bool = True) -> list[object]:
    """Return the errors from reading a CA directory whose keys are encrypted with Ansible Vault."""
    vault = VaultLib([("default", VaultSecret(b"secret"))])
    if exists:
        Directory("pki", vault).apply(Update("etcd"), NOW)
    given = VaultLib([("default", VaultSecret(password.encode()))] if password else [])
    return raised(lambda: Directory(path, given).authority("ca", NOW))


def rotating_encrypted(*, password: str = "") -> list[object]:
    """Return the errors from rotating CAs whose keys are encrypted with the password ``secret``."""
    path = tempfile.mkdtemp(dir=".")
    Directory(path, VaultLib([("default", VaultSecret(b"secret"))])).apply(Update("etcd"), NOW)
    given = VaultLib([("default", VaultSecret(password.encode()))] if password else [])
    return raised(lambda: Directory(path, given).apply(Update("etcd", replace=True), NOW))


def creating(path: str) -> list[object]:
    return raised(lambda: Directory(path).apply(Update("etcd"), NOW))


def as_job(path: str, *, texts: bool = False) -> list[object]:
    """Return the errors from using a CA directory in an AWX job, where only ``exposed`` is a mounted directory."""
    Directory("kept").apply(Update("etcd"), NOW)
    given = {file.name: file.read_text() for file in Path("kept").iterdir()} if texts else {}
    exposed = os.path.abspath("exposed")
    awx = mock.patch.dict(os.environ, AWX_PRIVATE_DATA_DIR="/tmp/awx")
    with awx, mock.patch("os.path.ismount", {"/", exposed}.__contains__):
        made = Directory(path, texts=given)
        return raised(lambda: made.authority("ca", NOW) if texts else made.apply(Update("etcd"), NOW))


def for_clients(path: str) -> list[object]:
    Directory("pki").apply(Update("etcd"), NOW)
    return raised(Directory(path).for_clients)


def restoring(setting: str, *, observed: t.Any = None, place: str = "") -> list[object]:
    """Return the errors for a value of ``etcd_restore``. By default, etcd1 has a WAL archive."""
    Path("snapshot.db").write_bytes(gzip.compress(b"a backup"))
    Path("copies").touch()
    shown = observed or {
        host: dataclasses.replace(one, clock=2e9)
        for host, one in backups.observed_with(etcd1=((1.7e9, 1.9e9),)).items()
    }
    found: list[t.Any] = []
    errors = raised(lambda: found.append(find_source(setting, "etcd", shown, [place], Identity())))
    return errors or [source for source in found if not source.kind]


def gathered(**changes: t.Any) -> list[object]:
    """Return the errors from gathering a cluster in a run that may lack etcd3 or its variables."""
    theirs = changes.get("theirs") or plans.hostvars(plans.observe(plans.world()))
    theirs.update(changes.get("raw", {}))
    active = plans.HOSTS if "raw" not in changes else plans.HOSTS[:2]
    everyone = changes.get("everyone", plans.HOSTS)
    known = plans.variables(theirs, active=active, everyone=everyone)
    found: list[t.Any] = []
    errors = raised(lambda: found.append(plans.gather("etcd1", changes.get("names", plans.HOSTS), known)))
    return errors or [error for cluster in found for error in cluster.errors]


def named(*clusters: str, members: int = 3) -> t.Any:
    """Return host variables with these cluster names, where the first ``members`` hosts form one cluster."""
    world = World(3, random.Random(3))
    run(world, [make_desired(number + 1) for number in range(members)], PlanOptions("etcd"))
    specs = {host: {"cluster": name} for host, name in zip(plans.HOSTS, clusters)}
    return plans.hostvars(plans.observe(world), **specs)


def planned(names: t.Sequence[str] = plans.HOSTS, *, observed: bool = True) -> list[object]:
    theirs = plans.hostvars(plans.observe(plans.world()))
    if not observed:
        theirs = plans.HostVars({host: {} for host in theirs})
    parts = plans.act(names, plans.variables(theirs))["hosts"].values()
    return sorted({part["msg"] for part in parts if part.get("failed")})


def rebooting(selected: str) -> list[object]:
    known = [PlayHost(KnownHost(name, "etcd", name, name), observed=machines.observed(boot_id=name)) for name in "ab"]
    arguments = {"registries": [], "dns_hosts": [], "without_members": [], "selected": [selected], "with_tasks": False}
    return raised(
        lambda: reboot_hosts.plan_host_reboots(
            known, dataclass_from_mapping(reboot_hosts.RebootRequest, arguments), machines.HostVars(a={}, b={})
        )
    )


def selecting_reboots(**selections: str) -> list[object]:
    known = [PlayHost(KnownHost(name, "etcd", name, name), observed=machines.observed()) for name in selections]
    return raised(lambda: reboot_hosts.read_selection(known, lambda name: {"etcd_reboot": selections[name]}))


def upgrading(*, problem: str = "", upgrade: t.Sequence[str] = ("3.5", "3.6.16")) -> list[object]:
    """Return the errors from taking the snapshot before an upgrade step."""
    known = turns.variables(Step("etcd1", "backup", "x", options=BackupOptions()))
    known["planned"]["upgrade"] = upgrade
    turn = turns.Turn([{"snapshot": {**turns.SNAPSHOT, "problem": problem}}])
    with mock.patch("ansible.plugins.action.ActionBase.run", return_value={}):
        result = turn.run(task_vars=known)
    return [result["msg"]] if result.get("failed") else []


def playing(strategy: str, origin: str = "default", configured: str = "linear") -> list[object]:
    """Return the errors for a play with this strategy. ``configured`` is the default strategy."""
    task = types.SimpleNamespace(play=types.SimpleNamespace(strategy=strategy))
    with mock.patch.object(constants, "config") as config:
        config.get_config_value_and_origin.return_value = (configured, origin)
        return raised(lambda: require_linear_strategy(task))


EVENT = {"payload": {"alerts": [{"labels": {"job": "ü"}}]}, "meta": {"received_at": "2026-12-21T03:00:00.5Z"}}


def rendered(template: str) -> dict[str, t.Any]:
    return {"text": NativeEnvironment().from_string(template).render(event=EVENT)}


def alerts(text: str) -> list[object]:
    return raised(lambda: parse_alerts(text))


def received(text: str) -> list[object]:
    return raised(lambda: parse_timestamp(text))


def in_tenths(timeout: str) -> dict[str, int]:
    return {"election-timeout": int(timeout), "heartbeat-interval": int(timeout) // 10}


def anew(option: str, sign: str) -> dict[str, str]:
    return {"option": option, "aside": sign}


# --- the table ------------------------------------------------------------------------------------------------------

CONTAINED = {"deployment": "podman", "release": "quay.io/coreos/etcd:v3.6.16"}
PUBLIC = {**DISCOVERY, "discovery_protocol": "public"}
TIMER = {"backup_every": "1h", "backup_keep": "7d", "backup_dir": "/var/backups/etcd"}
SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
HTTPS = {"listen-client-urls": "https://10.0.0.1:2379", "advertise-client-urls": "https://10.0.0.1:2379"}
NAT = {number: f"etcd{number} 10.0.2.15 192.168.56.{number}" for number in (1, 2)}

CASES: dict[str, Case] = {
    "account": Case(
        host, {"user": "1000"}, {"Use up to `31` letters, and begin with a letter": {"user": "etcd-" + "a" * 26}}
    ),
    "alerts": Case(alerts, {"text": "x"}, {"Use `{{ event.payload.alerts | tojson | urlencode }}`": rendered}),
    "authority/early": Case(authority, {"now": NOW - YEAR}, {"Correct the controller's clock": {"now": NOW}}),
    "authority/expired": Case(
        secured,
        {"years": 21},
        {
            "`openssl x509 -signkey`": lambda command: {"openssl": command},
            "-e `etcd_tls_new_authority=true`": lambda option: {"option": option},
        },
    ),
    "authority/expired, and replaced before": Case(
        secured,
        {"years": 21, "before": NEW_AUTHORITY},
        {"`etcd_tls_new_authority=true`, after moving a directory with `previous-ca.crt` aside": anew},
    ),
    "authority/names": Case(
        company,
        {"extension": "nameConstraints=critical,permitted;DNS:example.com"},
        {"Use a CA that may sign these names": {"extension": ""}},
    ),
    "authority/no-certificate": Case(
        authority, {"certificate": "x"}, {"Put a certificate there": {"certificate": OWN}}
    ),
    "authority/none": Case(
        authority, {"certificate": LEAF}, {"Put the CA's own certificate there": {"certificate": OWN}}
    ),
    "authority/other-key": Case(
        authority,
        {"certificate": certificates.to_pem(OTHER.certificate) + OWN},
        {
            "Restore the key": {"key": certificates.serialize_ca(OTHER)[1]},
            "put the certificate that matches the key first": {
                "certificate": OWN + certificates.to_pem(OTHER.certificate)
            },
        },
    ),
    "authority/rejected": Case(
        company,
        {"extension": "keyUsage=digitalSignature", "tls": "true"},
        {
            "Use another CA": {"extension": ""},
            "leave `etcd_tls` unset": {"tls": "", "settings": {"cert-file": "/a", "key-file": "/b"}},
        },
    ),
    "authority/unreadable-key": Case(authority, {"key": "x"}, {"must be in PEM format": {"key": KEY}}),
    "auto-compaction-retention": Case(
        settings,
        {"auto-compaction-mode": "revision", "auto-compaction-retention": "1h"},
        {
            "Set the number of revisions": {"auto-compaction-retention": 1000},
            "set auto-compaction-mode to `periodic`": lambda mode: {"auto-compaction-mode": mode},
        },
    ),
    "certificate": Case(
        settings, HTTPS, {"Set `cert-file` and `key-file`, too": lambda *names: dict.fromkeys(names, "/a")}
    ),
    "checkpoints": Case(
        settings,
        {"experimental-enable-lease-checkpoint-persist": True},
        {"Enable `experimental-enable-lease-checkpoint`, too": lambda name: {name: True}},
    ),
    "checkpoints, by feature gates": Case(
        settings,
        {"feature-gates": {"LeaseCheckpointPersist": True}},
        {"Enable `LeaseCheckpoint`, too": lambda gate: {"feature-gates": {"LeaseCheckpointPersist": True, gate: True}}},
    ),
    "choice": Case(host, {"deployment": "pod"}, {"Choose one of: `systemd`": lambda word: {"deployment": word}}),
    "cipher-suites": Case(
        settings, {"tls-min-version": "TLS1.3", "cipher-suites": SUITE}, {"Remove it": {"cipher-suites": UNSET}}
    ),
    "control-characters": Case(host, {"cluster": "a\nb"}, {"Remove them": {"cluster": "ab"}}),
    "dir/hidden": Case(
        host,
        {**TIMER, "backup_dir": "/tmp/etcd"},
        {"such as one in `/var/backups`": lambda path: {"backup_dir": f"{path}/etcd"}},
    ),
    "directory/container": Case(
        host, {**CONTAINED, "data_dir": "/srv/größe"}, {"Use only letters from a to z": {"data_dir": "/srv/groesse"}}
    ),
    "directory/hidden": Case(
        host, {"data_dir": "/home/etcd"}, {"such as one in `/var/lib`": lambda path: {"data_dir": f"{path}/etcd"}}
    ),
    "directory/relative": Case(
        host, {"data_dir": "srv//etcd"}, {"Begin it with /, and do not use `//`": {"data_dir": "/srv/etcd"}}
    ),
    "directory/root": Case(host, {"config_dir": "/"}, {"Use a dedicated directory": {"config_dir": "/etc/etcd"}}),
    "election-timeout/beats": Case(
        settings,
        {"election-timeout": 3},
        {"Set it to `1000`, and heartbeat-interval to at most a tenth": in_tenths},
    ),
    "election-timeout/beats, as heartbeats are slow": Case(
        settings,
        {"heartbeat-interval": 100_000},
        {"Set it to `50000`, and heartbeat-interval to at most a tenth": in_tenths},
    ),
    "election-timeout/long": Case(
        settings,
        {"election-timeout": 60_000, "heartbeat-interval": 12_000},
        {"Set it to `50000` or less, and heartbeat-interval to at most a tenth": in_tenths},
    ),
    "enable-log-rotation": Case(
        settings, {"enable-log-rotation": True}, {"Set `log-outputs` to a file": {"log-outputs": "/var/log/etcd.log"}}
    ),
    "enable-v2": Case(
        settings,
        {"version": "3.5.35", "enable-v2": True, "v2-deprecation": "write-only"},
        {"Keep one setting": {"enable-v2": UNSET}, "Keep the other setting": {"v2-deprecation": UNSET}},
    ),
    "etcd_address/by-dns": Case(
        role,
        {"etcd_bootstrap": "dns", "etcd_dns_domain": "example.com", "etcd_address": "192.0.2.1"},
        {
            "Use the name in the records": {"etcd_address": "a.example.com"},
            "leave the variable unset": {"etcd_address": ""},
            "Addresses belong in `etcd_dns_addresses`": lambda name: {"etcd_address": "", name: ["192.0.2.1"]},
        },
    ),
    "etcd_address/name": Case(
        role,
        {"etcd_bootstrap": "dns", "etcd_dns_domain": "example.com", "etcd_address": "http://a.example.com:2380"},
        {"Remove scheme and port": {"etcd_address": "a.example.com"}, "If the variable is unset": {"etcd_address": ""}},
    ),
    "etcd_backup_every/other-tool": Case(
        lambda units, **more: timers(*units, **more),
        {"units": ["/etc/systemd/system/etcd-backup.timer"]},
        {"remove these files": {"units": []}, "unset `etcd_backup_every`": {"every": None}},
    ),
    "etcd_backup_every/repository": Case(
        timers,
        {"every": None, "backup_restic": {"RESTIC_REPOSITORY": "/srv/restic"}},
        {"such as `1h`": lambda every: {"every": every}, "set it to off": {"every": ""}},
    ),
    "etcd_backup_every/procfile": Case(host, {**TIMER, "deployment": "procfile"}, {"Remove it": {"backup_every": ""}}),
    "etcd_cluster_name/several": Case(
        lambda names, **more: gathered(theirs=named(*names, **more)),
        {"names": ("etcd", "etcd", "b")},
        {"Use one name": {"names": ("etcd", "etcd", "etcd")}, "first remove its member": {"members": 2}},
    ),
    "etcd_cluster_name/unknown": Case(
        gathered,
        {"raw": {"etcd3": plans.Factless(etcd_cluster_name=...)}, "everyone": plans.HOSTS[:2]},
        {
            "without using facts": {"raw": {"etcd3": plans.Factless(etcd_cluster_name="etcd")}},
            "make the host available": {"raw": UNSET, "everyone": UNSET},
        },
    ),
    "directory/data": Case(
        host, {"backup_dir": "/var/lib/etcd/"}, {"Use separate directories": {"backup_dir": "/var/backups/etcd"}}
    ),
    "etcd_config_dir": Case(
        host, {"config_dir": "/var/lib/etcd/conf"}, {"Use separate directories": {"config_dir": "/etc/etcd"}}
    ),
    "etcd_container_engine_install": Case(
        host, {**CONTAINED, "engine_install": True}, {"set the variable to false": {"engine_install": False}}
    ),
    "etcd_container_mounts": Case(
        host,
        {**CONTAINED, "container_mounts": ("/a:b",)},
        {"Use plain absolute paths": {"container_mounts": ("/a:/b",)}},
    ),
    "etcd_container_nameservers": Case(
        host,
        {**CONTAINED, "container_nameservers": ("ns",)},
        {"List IP addresses": {"container_nameservers": ("192.0.2.53",)}},
    ),
    "etcd_container_options/invalid": Case(
        host,
        {**CONTAINED, "container_options": ("memory=2g",)},
        {"such as `--memory=2g`": lambda option: {"container_options": (option,)}},
    ),
    "etcd_container_options/own": Case(
        host, {**CONTAINED, "container_options": ("--name=x",)}, {"Remove it": {"container_options": ()}}
    ),
    "etcd_datacenter/bootstrap": Case(
        lambda names, **more: sides(*names, **more),
        {"names": ("fra", "ams"), **DISCOVERY},
        {"Use etcd_bootstrap: `static`": lambda word: {"bootstrap": word}},
    ),
    "etcd_datacenter/many": Case(
        lambda names: sides(*names),
        {"names": ("fra", "ams", "lon")},
        {"leave `etcd_datacenter` unset": {"names": [""] * 3}},
    ),
    "etcd_datacenter/unset": Case(
        lambda names: sides(*names),
        {"names": ("fra", "ams", "")},
        {"Set it for all": {"names": ("fra", "ams", "ams")}, "or for none": {"names": [""] * 3}},
    ),
    "etcd_datacenter/version": Case(
        lambda names, **more: sides(*names, **more),
        {"names": ("fra", "ams"), "version": "3.5.35"},
        {"Upgrade first": {"names": ("", ""), "version": "3.6.16"}, "Set it after the upgrade": {"version": "3.6.16"}},
    ),
    "etcd_fencing/datacenters": Case(
        lambda **more: sides("fra", "ams", **more),
        {"fencing": False},
        {"Remove `etcd_fencing`": {"fencing": None}, "set it to `true`": {"fencing": True}},
    ),
    "etcd_fencing/procfile": Case(
        lambda **more: list(check_fencing([spec(1, **more)])),
        {"fencing": True, "deployment": "procfile"},
        {"Remove `etcd_fencing`": {"fencing": None}, "Use `systemd`": lambda word: {"deployment": word}},
    ),
    "etcd_fencing/version": Case(
        lambda **more: sides("", **more),
        {"fencing": True, "version": "3.4.23"},
        {"Upgrade first": {"version": "3.5.35"}},
    ),
    "etcd_deployment/proxy": Case(
        proxy,
        {"deployment": "procfile"},
        {"Use `systemd`": lambda word: {"deployment": word}, "remove the host from the inventory": {"runs": False}},
    ),
    "etcd_discovery_endpoints": Case(
        host,
        {**PUBLIC, "discovery_endpoints": ("http://a.net", "http://b.net")},
        {"Set the one URL": {"discovery_endpoints": ("http://a.net",)}},
    ),
    "etcd_discovery_protocol/invalid": Case(
        host,
        {**DISCOVERY, "discovery_protocol": "v9", "version": "3.5.35"},
        {
            "Leave it unset": {"discovery_protocol": ""},
            "Use `v3` with etcd 3.6": lambda word: {"discovery_protocol": word, "version": "3.6.16"},
            "Use `v2` before 3.7": lambda word: {"discovery_protocol": word},
            "Use `public` before 3.7": lambda word: {"discovery_protocol": word},
        },
    ),
    "etcd_discovery_protocol/too-new": Case(
        host,
        {**DISCOVERY, "discovery_protocol": "v3", "version": "3.5.35"},
        {"Use `v2`": lambda word: {"discovery_protocol": word}},
    ),
    "etcd_discovery_protocol/too-old": Case(
        host, {**PUBLIC, "version": "3.7.3"}, {"Use `v3`": lambda word: {"discovery_protocol": word}}
    ),
    "etcd_discovery_size": Case(
        host, {**DISCOVERY, "discovery_size": -1}, {"Use `0`": lambda number: {"discovery_size": int(number)}}
    ),
    "etcd_discovery_token": Case(
        host,
        {**DISCOVERY, "version": "3.6.18", "token": "https://discovery.example.com/0123456789abcdef"},
        {
            "Set `etcd_discovery_protocol` to `public`": {"discovery_protocol": "public"},
            "leave the token unset": {"token": ""},
        },
    ),
    "etcd_dns_addresses": Case(
        host, {**BY_DNS, "dns_addresses": ("etcd1",)}, {"List the addresses": {"dns_addresses": ("192.0.2.1",)}}
    ),
    "etcd_dns_domain/invalid": Case(
        host, {**BY_DNS, "dns_domain": ""}, {"Set the domain": {"dns_domain": "example.com"}}
    ),
    "etcd_dns_domain/shared": Case(
        lambda names: records(*names), {"names": ("", "")}, {"Set a different `etcd_dns_service_name`": {"names": "ab"}}
    ),
    "etcd_dns_service_name": Case(
        host, {**BY_DNS, "dns_service_name": "a.b"}, {"Use letters and digits": {"dns_service_name": "a2"}}
    ),
    "etcd_failover_to": Case(failover, {"to": "fra"}, {"Use `ams`": lambda name: {"to": name}}),
    "etcd_hosts/absent": Case(planned, {"observed": False}, {"Run the whole playbook": {"observed": True}}),
    "etcd_hosts/failed": Case(
        gathered,
        {"raw": {"etcd3": {}}},
        {
            "fix the cause": {"raw": UNSET},
            "set `gather_facts: false`": {"raw": {"etcd3": {"__etcd_observed": {"unreachable": True}}}},
        },
    ),
    "etcd_hosts/failed-in-playbook": Case(
        gathered, {"raw": {"etcd3": {"__etcd_observed": {"preliminary": True}}}}, {"Fix the cause": {"raw": UNSET}}
    ),
    "etcd_hosts/unobserved": Case(
        gathered,
        {"raw": {"etcd3": {"__etcd_observed": {"failed": True, "msg": "No space left on device"}}}},
        {"Fix the cause": {"raw": UNSET}, "exclude it with `--limit`": {"everyone": plans.HOSTS[:2]}},
    ),
    "etcd_hosts/incomplete": Case(
        planned, {"names": plans.HOSTS[:2]}, {"Set `etcd_hosts` to all hosts": {"names": plans.HOSTS}}
    ),
    "etcd_hosts/unknown": Case(
        gathered, {"names": [*plans.HOSTS, "etcd8"]}, {"Correct the name": {"names": plans.HOSTS}}
    ),
    "etcd_image/version": Case(
        role,
        {"etcd_deployment": "podman", "etcd_version": "3.6.16", "etcd_image": "a/etcd:v3.6.14"},
        {"Set `etcd_version` and leave `etcd_image` unset": {"etcd_version": "3.6.14", "etcd_image": UNSET}},
    ),
    "etcd_install/no-package": Case(
        host,
        {"install": "package"},
        {
            "Set it to `release`": lambda word: {"install": word},
            "install etcd and set it to `existing`": lambda word: {"install": word},
        },
    ),
    "etcd_install/proxy": Case(
        proxy,
        {"install": "package"},
        {"Set it to `release`": lambda word: {"install": word}, "Set it to `existing`": lambda word: {"install": word}},
    ),
    "etcd_listen_address": Case(
        host,
        {"listen_address": "etcd1"},
        {
            "Use an IP address": {"listen_address": "10.0.0.1"},
            "Use `0.0.0.0`": lambda address: {"listen_address": address},
        },
    ),
    "etcd_name": Case(host, {"name": "a,b"}, {"Use letters, digits, dots and dashes": {"name": "a-b.1"}}),
    "etcd_peer_port": Case(host, {"peer_port": 2379}, {"Use a different port": {"peer_port": 2380}}),
    "etcd_reboot/disputed": Case(selecting_reboots, {"a": "all", "b": ""}, {"-e `etcd_reboot=all`": {"b": "all"}}),
    "etcd_reboot/unknown": Case(
        rebooting,
        {"selected": "c"},
        {"Use `all`": lambda word: {"selected": word}, "some of `a`": lambda name: {"selected": name}},
    ),
    "etcd_restore/clusters": Case(
        restoring,
        {
            "setting": "survivors",
            "observed": backups.hosts_with(
                etcd1={"cluster_id": "aaaaaa", "last_index": 9}, etcd2={"cluster_id": "bbbbbb", "last_index": 70}
            ),
        },
        {"-e etcd_restore=`survivors@`ID": lambda word: {"setting": f"{word}aaaaaa"}},
    ),
    "etcd_restore/copies": Case(
        restoring,
        {"setting": "latest", "place": "copies"},
        {
            "Make it readable": {"place": "."},
            "set `etcd_restore` to a time": {"setting": "2026-12-21T14:05"},
            "or a snapshot": {"setting": "snapshot.db"},
        },
    ),
    "etcd_restore/day": Case(
        restoring, {"setting": "2026-12-21"}, {"-e etcd_restore=`2026-12-21T14:05`": lambda moment: {"setting": moment}}
    ),
    "etcd_restore/empty": Case(
        restoring,
        {"setting": ""},
        {
            "-e etcd_restore=`latest`": lambda word: {"setting": word},
            "the path of a snapshot": {"setting": "snapshot.db"},
            "-e etcd_restore=`survivors`": lambda word: {
                "setting": word,
                "observed": backups.hosts_with(etcd1={"cluster_id": "aaaaaa", "last_index": 9}),
            },
        },
    ),
    "etcd_restore/moment": Case(
        restoring,
        {"setting": "2001-01-01T00:00"},
        {"add `restic@` before the time": lambda word: {"setting": f"{word}2001-01-01T00:00"}},
    ),
    "etcd_restore/time": Case(
        restoring,
        {"setting": "restic@yesterday"},
        {"Write it like this: `restic@2026-12-21T14:05`": lambda text: {"setting": text}},
    ),
    "etcd_restore/unreadable": Case(
        restoring,
        {"setting": "missing.db"},
        {
            "Copy the snapshot to the controller": {"setting": "snapshot.db"},
            "Set it to a point in time": {"setting": "2026-12-21T14:05"},
            "Set it to `latest`": lambda word: {"setting": word},
            "Set it to `restic`": lambda word: {"setting": word},
        },
    ),
    "etcd_service/other-tool": Case(
        proxy, {"unmanaged": True}, {"Disable and remove that unit, or set `etcd_service`": {"unmanaged": False}}
    ),
    "etcd_service/shared": Case(
        machine,
        {"etcd1": {}, "etcd2": {"service": "etcd-1"}},
        {"Use a different service name": {"etcd2": {"service": "b"}}},
    ),
    "etcd_shutdown_wait": Case(
        role,
        {"etcd_shutdown_wait": 60, "etcd_auth_user": "ops", "etcd_auth_password": "x", "etcd_backup_every": "off"},
        {
            "Set `etcd_backup_every`": lambda name: {name: "1h"},
            "unset `etcd_shutdown_wait`": {"etcd_shutdown_wait": UNSET},
        },
    ),
    "etcd_switchover_to/alone": Case(
        lambda to, names: switchover(to, *names),
        {"to": "ams", "names": ("", "")},
        {"Set `etcd_datacenter` for all hosts": {"names": ("fra", "ams")}},
    ),
    "etcd_switchover_to/unknown": Case(
        lambda to: switchover(to, "fra", "ams"),
        {"to": "lon"},
        {"Use `fra`": lambda name: {"to": name}, "Use `ams`": lambda name: {"to": name}},
    ),
    "etcd_tls/conflict": Case(
        host,
        {"tls": "true", "settings": {"listen-client-urls": "http://0.0.0.0:2379"}},
        {"Remove these settings from `etcd_settings`": {"settings": {}}},
    ),
    "allowed-clients/gateway": Case(
        new_member,
        {"settings": {ALLOWED_CLIENTS: "localhost,operator"}},
        {
            "Set `etcd_python_client` to `package`": {"python_client": "package"},
            f"remove `{ALLOWED_CLIENTS}`": {"settings": {}},
        },
    ),
    "allowed-clients/managed": Case(
        new_member,
        {"settings": {ALLOWED_CLIENTS: "shop"}, "python_client": "package"},
        {f"Set `{ALLOWED_CLIENTS}` to `shop,localhost,operator`": lambda name, value: {"settings": {name: value}}},
    ),
    "allowed-clients/own": Case(
        new_member,
        {"settings": {**own.SETTINGS, ALLOWED_CLIENTS: "shop"}, "python_client": "package"},
        {
            "Use a name that this certificate is valid for": {
                "settings": {**own.SETTINGS, ALLOWED_CLIENTS: "etcd1.example.com"}
            },
            "set `etcd_connect_client_cert` and `etcd_connect_client_key`": {
                "connect_client_cert": "/pki/shop.crt",
                "connect_client_key": "/pki/shop.key",
            },
        },
    ),
    "allowed-clients/single": Case(
        new_member,
        {"settings": {ALLOWED_CLIENTS: "shop"}, "python_client": "package", "version": "3.5.14"},
        {
            f"Remove `{ALLOWED_CLIENTS}`": {"settings": {}},
            "With etcd `3.5.15` or newer, you can set it to `shop,localhost,operator`": lambda version, value: {
                "version": version,
                "settings": {ALLOWED_CLIENTS: value},
            },
        },
    ),
    "tls-setting/suite": Case(
        new_member,
        {"settings": {"cipher-suites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}},
        {"Add `TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256`": lambda suite: {"settings": {"cipher-suites": [suite]}}},
    ),
    "tls-setting/own": Case(
        new_member,
        {"settings": {"cert-file": "/c", "key-file": "/k"}},
        {
            "Use `https` in `listen-client-urls`": {
                "settings": {"cert-file": "/c", "key-file": "/k", "listen-client-urls": "https://0.0.0.0:2379"}
            },
            "remove `cert-file`": {"settings": {}},
        },
    ),
    "tls-setting/plain": Case(
        new_member,
        {"tls": "false", "settings": {"client-cert-auth": True}},
        {"Set `etcd_tls` to `true`": {"tls": "true"}, "remove `client-cert-auth`": {"settings": {}}},
    ),
    "tls-setting/replaces": Case(
        new_member, {"settings": {"trusted-ca-file": "/ca"}}, {"Remove `trusted-ca-file`": {"settings": {}}}
    ),
    "etcd_tls/own": Case(
        host,
        {"tls": "true", "settings": {"auto-tls": True}},
        {"Remove them from `etcd_settings`": {"settings": {}}, "leave `etcd_tls` unset": {"tls": ""}},
    ),
    "etcd_tls_authorities": Case(
        by_variable,
        {"option": NEW_AUTHORITY},
        {"Run once from a machine where `etcd_tls_dir` is persistent": {"elsewhere": True, "option": ""}},
    ),
    "etcd_tls_dir/encrypted": Case(directory, {"path": "pki"}, {"Run with the vault password": {"password": "secret"}}),
    "etcd_tls_dir/lost": Case(
        as_job,
        {"path": "project/pki"},
        {
            "Set `etcd_tls_dir` to a directory below": {"path": "exposed/pki"},
            "give the job the contents of the files": {"texts": True},
        },
    ),
    "etcd_tls_dir/missing": Case(
        for_clients, {"path": "other"}, {"Name the cluster's `etcd_tls_dir`": {"path": "pki"}}
    ),
    "etcd_tls_dir/plaintext": Case(
        rotating_encrypted,
        {},
        {"Run with a vault password": {"password": "secret"}, "use a new password": {"password": "new"}},
    ),
    "etcd_tls_dir/read-only": Case(
        creating,
        {"path": "/proc/pki"},
        {"Set `etcd_tls_dir` to a persistent directory that this user can write": {"path": "pki"}},
    ),
    "etcd_tls_dir/unsigned": Case(
        secured,
        {"years": 4, "missing": "ca.key"},
        {"Copy it": {"missing": ""}, "-e `etcd_tls_new_authority=true`": lambda option: {"option": option}},
    ),
    "etcd_tls_dir/unsigned, and replaced before": Case(
        secured,
        {"years": 4, "missing": "ca.key", "before": NEW_AUTHORITY},
        {"`etcd_tls_new_authority=true`, after moving a directory with `previous-ca.crt` aside": anew},
    ),
    "etcd_tls_dir/unsigned, with authorities from a variable": Case(
        by_variable,
        {"years": 4, "missing": "ca.key"},
        {"Copy it": {"missing": ""}, "on a machine where `etcd_tls_dir` is persistent": {"elsewhere": True}},
    ),
    "etcd_connect/relative": Case(
        host, {"connect_ca_path": "ca.crt"}, {"absolute path": {"connect_ca_path": "/pki/ca.crt"}}
    ),
    "etcd_connect/pair": Case(
        host,
        {"connect_client_cert": "/pki/run.crt"},
        {"Set both": {"connect_client_key": "/pki/run.key"}, "or neither": {"connect_client_cert": UNSET}},
    ),
    "etcd_connect/managed": Case(
        host,
        {"connections": Connections(files=True), "connect_ca_path": "/pki/ca.crt"},
        {"Delete it": {"connect_ca_path": UNSET}, "leave `etcd_tls` unset": {"connections": UNSET}},
    ),
    "etcd_revoked_certificates": Case(
        host,
        {"revoked_certificates": ("client.crt",)},
        {"what `openssl x509 -noout -serial -in FILE` prints": {"revoked_certificates": ("serial=0A1B",)}},
    ),
    "etcd_tls_member_lifetime": Case(
        host,
        {"tls_member_lifetime": "1y"},
        {"such as 365d": {"tls_member_lifetime": "365d"}, "delete it": {"tls_member_lifetime": UNSET}},
    ),
    "etcd_tls_names": Case(
        host,
        {"connections": Connections(files=True), "tls_names": ("https://größe.example.com:2379/",)},
        {"without scheme, port and path, and xn--": {"tls_names": ("xn--gre-6ka8i.example.com",)}},
    ),
    "too-many-names": Case(
        host,
        {"connections": Connections(files=True), "tls_names": tuple(f"h{n}.example.com" for n in range(4000))},
        {"a wildcard": {"tls_names": ("*.example.com",)}},
    ),
    "etcd_upgrade_through": Case(
        host,
        {"upgrade_through": ("3.5",)},
        {f"such as `{RECOMMENDED_RELEASES[1]}`": lambda version: {"upgrade_through": (version,)}},
    ),
    "etcd_version/apart": Case(
        hosts,
        {"etcd1": {"version": "3.5.35"}, "etcd2": {"version": "3.7.3"}},
        {"Set it for the group": {"etcd1": {"version": "3.7.3"}}},
    ),
    "etcd_version/form": Case(host, {"version": "3.06.16"}, {"Use `3.6.16`": lambda version: {"version": version}}),
    "etcd_version/no-tls": Case(
        host,
        {**BY_DNS, "version": "3.4.23"},
        {
            "Use a release of `3.5`": {"version": "3.5.35"},
            "etcd_bootstrap: `static`": lambda word: {"bootstrap": word},
        },
    ),
    "etcd_version/unsupported": Case(
        host, {"version": "3.3.27"}, {f"such as `{RECOMMENDED_RELEASES[0]}`": lambda version: {"version": version}}
    ),
    "every": Case(
        host,
        {**TIMER, "backup_every": "7m"},
        {
            "Use minutes that divide an hour": {"backup_every": "15m"},
            "hours that divide a day": {"backup_every": "6h"},
            "Use `1d`": lambda period: {"backup_every": period},
        },
    ),
    "host-whitelist": Case(
        settings, {"host-whitelist": "a"}, {"Add the missing names": {"host-whitelist": "a,10.0.0.1,127.0.0.1"}}
    ),
    "listen-client-http-urls": Case(
        hosts,
        {"etcd1": {"settings": {"listen-client-http-urls": "http://10.0.0.1:2381"}}, "etcd2": {}},
        {"Remove it": {"etcd1": {}}},
    ),
    "listeners/loopback": Case(
        hosts,
        {"etcd1": {"listen_address": "127.0.0.1"}, "etcd2": {}},
        {"Use an address that the other hosts can reach": {"etcd1": {"listen_address": "10.0.0.1"}}},
    ),
    "listeners/overlap": Case(
        settings,
        {"listen-metrics-urls": "http://0.0.0.0:2379"},
        {
            "Use another port for one of these URLs": {"listen-metrics-urls": "http://0.0.0.0:2381"},
            "remove it": {"listen-metrics-urls": UNSET},
        },
    ),
    "listeners/no-port": Case(
        hosts,
        {"etcd1": {"settings": {"listen-peer-urls": "http://10.0.0.1:2390"}}, "etcd2": {}},
        {
            "Add one": {"etcd1": {"settings": {"listen-peer-urls": "http://10.0.0.1:2390,http://10.0.0.1:2380"}}},
            "correct `etcd_peer_port`": {
                "etcd1": {"settings": {"listen-peer-urls": "http://10.0.0.1:2390"}, "peer_port": 2390}
            },
        },
    ),
    "log-outputs": Case(
        settings,
        {"log-outputs": ["default", "/var/log/etcd.log"]},
        {"Use `stderr` instead": lambda word: {"log-outputs": [word, "/var/log/etcd.log"]}},
    ),
    "obstacle": Case(
        unreadable,
        {"obstacle": "/pki (0700 of root:root)"},
        {
            "Give the group of etcd access": {"obstacle": ""},
            "set `etcd_user` to the owner": {"user": "root"},
            "`etcd_skip_start_checks=tls-file-unusable`": {"skipped": ("tls-file-unusable",)},
        },
    ),
    "one-place": Case(
        steps, {"release": "/opt/etcd/current"}, {"Use `etcd_version` in the value": {"release": "/opt/etcd/{}"}}
    ),
    "pair": Case(settings, {"cert-file": "/a"}, {"Set `key-file`, too": lambda name: {name: "/b"}}),
    "peer-cert-allowed-hostname": Case(
        settings,
        {"peer-cert-allowed-cn": "a", "peer-cert-allowed-hostname": "b"},
        {
            "Keep one setting": {"peer-cert-allowed-cn": UNSET},
            "Keep the other setting": {"peer-cert-allowed-hostname": UNSET},
        },
    ),
    "port": Case(host, {"peer_port": 65536}, {"Use a port up to `65535`": lambda number: {"peer_port": int(number)}}),
    "received": Case(received, {"text": "today"}, {"Use `{{ event.meta.received_at }}`": rendered}),
    "sampling-rate": Case(
        settings,
        {"enable-distributed-tracing": True, "distributed-tracing-sampling-rate": 1_000_001},
        {"Set the number of samples per million": {"distributed-tracing-sampling-rate": 1000}},
    ),
    "service-name": Case(
        host, {"service": "größe.service"}, {"Use letters from a to z, and without .service": {"service": "groesse"}}
    ),
    "shared": Case(hosts, {"etcd1": {}, "etcd2": {"name": "etcd1"}}, {"Use a different value": {"etcd2": {}}}),
    "shared-address": Case(
        hosts,
        {f"etcd{number}": {"address": "10.0.2.15", "machine": found} for number, found in NAT.items()},
        {
            "etcd1 has `192.168.56.1`; etcd2 has `192.168.56.2`": lambda *addresses: {
                f"etcd{number}": {"address": address, "machine": NAT[number]}
                for number, address in enumerate(addresses, start=1)
            }
        },
    ),
    "shared-directory": Case(
        machine,
        {"etcd1": {}, "etcd2": {"data_dir": "/var/lib/etcd-1/two"}},
        {"Use separate directories that are not nested": {"etcd2": {"data_dir": "/var/lib/two"}}},
    ),
    "shared-ports": Case(
        machine,
        {"etcd1": {}, "etcd2": {"client_port": 3379}},
        {"Use different ports": {"etcd2": {}}},
    ),
    "strategy/everywhere": Case(
        playing,
        {"strategy": "free", "origin": "/etc/ansible/ansible.cfg", "configured": "free"},
        {
            "Remove this setting": {"strategy": "linear", "origin": "default", "configured": "linear"},
            "ANSIBLE_STRATEGY=`linear`": lambda word: {"strategy": word, "origin": "env: X", "configured": word},
        },
    ),
    "strategy/play": Case(
        playing, {"strategy": "free"}, {"Set strategy: `linear` in the play": lambda word: {"strategy": word}}
    ),
    "successor": Case(
        settings,
        {"experimental-corrupt-check-time": "1h", "corrupt-check-time": "1h"},
        {"Keep `corrupt-check-time` only": {"experimental-corrupt-check-time": UNSET}},
    ),
    "timeout": Case(host, {"start_timeout": 0}, {"Set `1` or more": lambda number: {"start_timeout": int(number)}}),
    "tls-min-version": Case(
        settings,
        {"tls-min-version": "TLS1.3", "tls-max-version": "TLS1.2"},
        {"Swap them": {"tls-min-version": "TLS1.2", "tls-max-version": "TLS1.3"}},
    ),
    "upgrade": Case(
        upgrading,
        {"problem": "no space left on device"},
        {"Remove the cause": {"problem": ""}, "set `etcd_version` to each minor version in turn": {"upgrade": ()}},
    ),
}


# Complete remedies, written in the code, for errors in etcd settings.
SETTINGS: dict[str, Case] = {
    "a number as the name": Case(host, {"settings": {1: "x"}}, {"Remove it.": {"settings": {}}}),
    "the configuration file": Case(
        host,
        {"settings": {"config-file": "/a"}},
        {"List the settings in the variable.": {"settings": {"log-level": "debug"}}},
    ),
    "a new cluster of one": Case(
        host,
        {"settings": {"force-new-cluster": True}},
        {
            "It discards the other members. Use `quorum.etcd.restore -e etcd_restore=survivors`.": {
                "settings": {},
                "restore": "survivors",
            }
        },
    ),
    "the peer URL": Case(
        host,
        {"settings": {"initial-advertise-peer-urls": "http://10.0.0.7:7001"}},
        {"Use `etcd_address` and `etcd_peer_port`.": {"settings": {}, "address": "10.0.0.7", "peer_port": 7001}},
    ),
    "the members": Case(
        host,
        {"settings": {"initial-cluster": "a=http://10.0.0.1:2380"}},
        {"The members are the hosts with the same `etcd_cluster_name`.": {"settings": {}}},
    ),
    "the state": Case(
        host,
        {"settings": {"initial-cluster-state": "new"}},
        {"It is derived from the observed hosts.": {"settings": {}}},
    ),
    "the token": Case(
        host,
        {"settings": {"initial-cluster-token": "x"}},
        {"Use `etcd_bootstrap_token`.": {"settings": {}, "token": "x"}},
    ),
    "the name": Case(host, {"settings": {"name": "x"}}, {"Use `etcd_name`.": {"settings": {}, "name": "x"}}),
    "a proxy": Case(
        host,
        {"version": "3.5.35", "settings": {"proxy": "on"}},
        {"A member cannot be a proxy at the same time. Use the role proxy.": {"settings": {}}},
    ),
    "discovery": Case(
        host,
        {"settings": {"discovery": "https://discovery.example.com/x"}},
        {"Use `etcd_bootstrap` and the `etcd_discovery_` and `etcd_dns_` variables.": {"settings": {}, **DISCOVERY}},
    ),
    "a later name": Case(
        settings,
        {"version": "3.5.35", "warning-apply-duration": "1s"},
        {
            "Use `experimental-warning-apply-duration`.": {
                "warning-apply-duration": UNSET,
                "experimental-warning-apply-duration": "1s",
            }
        },
    ),
    "a later setting": Case(
        settings, {"version": "3.5.35", "max-learners": 2}, {"Remove it.": {"max-learners": UNSET}}
    ),
    "a variable": Case(
        settings,
        {"ETCD_LOG_LEVEL": "debug"},
        {"Use `log-level`, the flag's name without leading dashes.": {"ETCD_LOG_LEVEL": UNSET, "log-level": "debug"}},
    ),
    "a typing error": Case(
        settings,
        {"heartbeat-intervall": 100},
        {"Use `heartbeat-interval`.": {"heartbeat-intervall": UNSET, "heartbeat-interval": 100}},
    ),
    "nonsense": Case(settings, {"zzz": 1}, {"Remove it.": {"zzz": UNSET}}),
    "nothing": Case(settings, {"log-level": ""}, {"Use `null` to remove a setting.": {"log-level": None}}),
    "a control character": Case(settings, {"auth-token": "simple\n"}, {"Remove them.": {"auth-token": "simple"}}),
    "a long text": Case(
        settings, {"host-whitelist": "a" * 131072}, {"Shorten it.": {"host-whitelist": "a,10.0.0.1,127.0.0.1"}}
    ),
    "a type": Case(settings, {"log-level": object()}, {"Use a string, a number or a list.": {"log-level": "debug"}}),
    "a mapping": Case(settings, {"log-level": {"a": True}}, {"Use a single value.": {"log-level": "debug"}}),
    "a list": Case(settings, {"log-level": ["debug"]}, {"Use a single value.": {"log-level": "debug"}}),
    "a gate without a boolean": Case(
        settings,
        {"feature-gates": {"CompactHashCheck": "yes"}},
        {"Use the form `{CompactHashCheck: true}`.": {"feature-gates": {"CompactHashCheck": True}}},
    ),
    "an item with a comma": Case(
        settings,
        {"log-outputs": ["stderr,stdout"]},
        {"Each item must be a string without commas.": {"log-outputs": ["stderr", "stdout"]}},
    ),
    "no boolean": Case(settings, {"pre-vote": "yes"}, {"Use `true` or `false`.": {"pre-vote": True}}),
    "no number": Case(
        settings, {"quota-backend-bytes": "8G"}, {"Write `8589934592`.": {"quota-backend-bytes": 8589934592}}
    ),
    "a large number": Case(
        settings,
        {"quota-backend-bytes": 2**63},
        {"The largest number is `9223372036854775807`.": {"quota-backend-bytes": 9223372036854775807}},
    ),
    "no natural number": Case(settings, {"snapshot-count": "many"}, {"Write digits only.": {"snapshot-count": 10000}}),
    "a negative number": Case(
        settings, {"snapshot-count": -1}, {"Use `0` or a positive number.": {"snapshot-count": 0}}
    ),
    "a number that is too large": Case(
        settings,
        {"max-concurrent-streams": 2**32},
        {"The largest number is `4294967295`.": {"max-concurrent-streams": 4294967295}},
    ),
    "a long time": Case(
        settings,
        {"grpc-keepalive-interval": "7200000000000s"},
        {"etcd counts in nanoseconds, up to `292` years.": {"grpc-keepalive-interval": "2500000h"}},
    ),
    "nanoseconds": Case(
        settings,
        {"grpc-keepalive-interval": 5000000000},
        {"Use `5s`: etcd's configuration files have durations in nanoseconds.": {"grpc-keepalive-interval": "5s"}},
    ),
    "seconds": Case(
        settings,
        {"grpc-keepalive-interval": 30},
        {"Use `30s`, or another unit (ns, us, ms, s, m, h).": {"grpc-keepalive-interval": "30s"}},
    ),
    "no duration": Case(
        settings,
        {"grpc-keepalive-interval": "1d"},
        {"Use a value such as `500ms`, `30s` or `1h30m`.": {"grpc-keepalive-interval": "1h30m"}},
    ),
    "no choice": Case(
        settings,
        {"log-level": "verbose"},
        {"Use `debug`, `error`, `fatal`, `info`, `panic` or `warn`.": {"log-level": "debug"}},
    ),
    "a relative path": Case(
        settings, {"trusted-ca-file": "ca.pem"}, {"Begin it with /.": {"trusted-ca-file": "/ca.pem"}}
    ),
    "an empty item": Case(settings, {"log-outputs": "stderr,"}, {"Remove the extra comma.": {"log-outputs": "stderr"}}),
    "no URL": Case(
        settings,
        {"listen-metrics-urls": "http://127.0.0.1:x"},
        {"Use the form `http://10.0.0.1:2379`.": {"listen-metrics-urls": "http://10.0.0.1:2381"}},
    ),
    "no scheme": Case(
        settings,
        {"listen-metrics-urls": "10.0.0.1:2381"},
        {"Use the form `http://10.0.0.1:2379`.": {"listen-metrics-urls": "http://10.0.0.1:2381"}},
    ),
    "no port": Case(
        settings,
        {"listen-metrics-urls": "http://10.0.0.1"},
        {"Use the form `http://10.0.0.1:2379`.": {"listen-metrics-urls": "http://10.0.0.1:2381"}},
    ),
    "no host": Case(
        settings,
        {"listen-metrics-urls": "http://:2381"},
        {"Use the form `http://10.0.0.1:2379`.": {"listen-metrics-urls": "http://10.0.0.1:2381"}},
    ),
    "a slash": Case(
        settings,
        {"listen-metrics-urls": "http://10.0.0.1:2381/"},
        {
            "Use the form `http://10.0.0.1:2379`, without a trailing slash.": {
                "listen-metrics-urls": "http://10.0.0.1:2381"
            }
        },
    ),
    "a name to listen at": Case(
        settings,
        {"listen-metrics-urls": "http://etcd1:2381"},
        {"Use an IP address, such as `127.0.0.1` or `0.0.0.0`.": {"listen-metrics-urls": "http://0.0.0.0:2381"}},
    ),
    "a gate without a value": Case(
        settings,
        {"feature-gates": "CompactHashCheck"},
        {"Use the form `CompactHashCheck=true`.": {"feature-gates": "CompactHashCheck=true"}},
    ),
    "a mistyped gate": Case(
        settings,
        {"feature-gates": "CompactHash=true"},
        {"Use `CompactHashCheck`.": {"feature-gates": "CompactHashCheck=true"}},
    ),
    "a negative retention": Case(
        settings,
        {"auto-compaction-retention": -1},
        {"Use `0` to disable compaction.": {"auto-compaction-retention": 0}},
    ),
    "no retention": Case(
        settings,
        {"auto-compaction-retention": "1 day"},
        {
            "Use a duration such as `30m` or `1h`, or for the mode revision the number of revisions to keep.": {
                "auto-compaction-retention": "1h"
            }
        },
    ),
    "another name of a suite": Case(
        settings,
        {"cipher-suites": "AES128-GCM"},
        {"Use Go's names, such as `TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256`.": {"cipher-suites": SUITE}},
    ),
    "no suite for HTTP/2": Case(
        settings,
        {"cipher-suites": ["TLS_RSA_WITH_AES_128_GCM_SHA256"]},
        {
            "Add `TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256` or `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`.": {
                "cipher-suites": ["TLS_RSA_WITH_AES_128_GCM_SHA256", SUITE]
            }
        },
    ),
    "no kind of token": Case(
        settings,
        {"auth-token": "kerberos"},
        {
            "Use simple, or jwt followed by its options (`jwt,pub-key=…,priv-key=…,sign-method=RS256`).": {
                "auth-token": "simple"
            }
        },
    ),
    "no time": Case(settings, {"heartbeat-interval": 0}, {"Use a value above `0`.": {"heartbeat-interval": 1}}),
    "a boolean": Case(
        settings,
        {"distributed-tracing-service-name": True, "enable-distributed-tracing": True},
        {"Quote it if it is meant as a string.": {"distributed-tracing-service-name": "true"}},
    ),
    "no gate": Case(
        settings,
        {"version": "3.7.3", "feature-gates": "zzz=true"},
        {"Use a gate of this version, such as `CompactHashCheck`.": {"feature-gates": "CompactHashCheck=true"}},
    ),
    "no retention, for revisions": Case(
        settings,
        {"auto-compaction-retention": "1 day"},
        {
            "Use a duration such as `30m` or `1h`, or for the mode revision the number of revisions to keep.": {
                "auto-compaction-mode": "revision",
                "auto-compaction-retention": 1000,
            }
        },
    ),
    "no kind of token, for jwt": Case(
        settings,
        {"auth-token": "kerberos"},
        {
            "Use simple, or jwt followed by its options (`jwt,pub-key=…,priv-key=…,sign-method=RS256`).": {
                "auth-token": "jwt,pub-key=/a,priv-key=/b,sign-method=RS256"
            }
        },
    ),
    "several names": Case(
        settings,
        {"version": "3.5.14", "peer-cert-allowed-cn": "a,b"},
        {"Set a single name, or use `3.5.15` or newer.": {"peer-cert-allowed-cn": "a"}},
    ),
    "several names, by an upgrade": Case(
        settings,
        {"version": "3.5.14", "peer-cert-allowed-cn": "a,b"},
        {"Set a single name, or use `3.5.15` or newer.": {"version": "3.5.15"}},
    ),
}


def pattern(text: str) -> str:
    """Return a regular expression that matches a text of ``errors.yml`` with any values."""
    parts = string.Formatter().parse(text)
    return "".join(re.escape(literal) + (".*" if field is not None else "") for literal, field, *_format in parts)


def texts() -> dict[str, dict[str, str]]:
    """Return the texts of each error, by ``CODE`` or ``CODE/CASE``."""
    found: dict[str, dict[str, str]] = {}
    for code, entry in _errors._texts().items():
        found.update({code: entry} if "problem" in entry else {f"{code}/{case}": one for case, one in entry.items()})
    return found


def remedy_in(error: str, name: str) -> str:
    """Return the remedy in the message of an error, which must have the texts of ``name``."""
    entry = texts()[name.partition(",")[0]]
    match = re.fullmatch(f"(.*: )?{pattern(entry['problem'])} ({pattern(entry['remedy'])})", error, re.DOTALL)
    assert match, f"this is another error: {error}"
    return match[2]


WAYS = [(name, words) for name, case in CASES.items() for words in case.ways]


def follow(case: Case, words: str) -> list[str]:
    """Return the errors that remain after the user has followed the way with this description."""
    way = case.ways[words]
    after = {**case.given, **(way(*terms_of(words)) if callable(way) else way)}
    return list(map(str, case.errors(**{key: value for key, value in after.items() if value is not UNSET})))


@pytest.mark.parametrize(("name", "words"), WAYS, ids=[f"{name}: {words}" for name, words in WAYS])
def test_a_remedy_leaves_no_error(name: str, words: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    case = CASES[name]
    (error,) = map(str, case.errors(**case.given))
    assert_mentions(remedy_in(error, name), terms_of(words))
    assert follow(case, words) == []


@pytest.mark.parametrize("name", SETTINGS)
def test_the_remedy_for_a_setting_leaves_no_error(name: str) -> None:
    case = SETTINGS[name]
    (error,) = case.errors(**case.given)
    remedy = t.cast("ValidationError", error).remedy
    for words in case.ways:
        assert_mentions(remedy, terms_of(words))
        assert follow(case, words) == []


def test_every_error_has_its_remedy_tried() -> None:
    assert {name.partition(",")[0] for name in CASES} == texts().keys()
