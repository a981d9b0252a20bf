# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List a plausible mistake and a correct new value for each variable and setting that can cut a member off.

The table covers addresses, ports, names, certificates and paths. ``omissions`` says why other names have no row.
Values are templates, see ``cluster``.

Rows with the same setup can share a cluster, in the order of the table, and a row's correct value stays in the
inventory. Put a row after all rows whose mistake its correct value would hide, or give the row another setup.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.tests.system.mistakes import preparations, readers
from ansible_collections.quorum.etcd.tests.system.mistakes.certificates import COMMON_NAME, SHARED_HOST_NAME
from ansible_collections.quorum.etcd.tests.system.mistakes.cluster import (
    CLIENT_PORTS,
    HOSTS_FILE_DOMAIN,
    MEMBERS,
    OWN_FILES,
    Setup,
)


@dataclasses.dataclass(frozen=True)
class Correct:
    """A new value that a run must apply.

    :ivar read: reads the value that is in effect. By default, the row's setting is read from the running process.
    :ivar expected: a template for what ``read`` returns after the change, if that is not the value itself.
    :ivar together_with: other variables and settings that the change needs.
    """

    value: object
    read: readers.Reader | None = None
    expected: str | None = None
    together_with: t.Mapping[str, object] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class NoCorrectValue:
    """The reason why a running cluster cannot get another value."""

    reason: str


@dataclasses.dataclass(frozen=True)
class Row:
    """A mistake in one variable or setting.

    :ivar case: what is wrong with the mistaken value.
    :ivar preparation: lasts from before the mistake until the correct value has been applied.
    :ivar together_with: other variables and settings without which neither value has an effect.
    """

    name: str
    case: str
    setup: Setup
    mistake: object
    correct: Correct | NoCorrectValue
    preparation: preparations.Preparation = preparations.nothing
    together_with: t.Mapping[str, object] = dataclasses.field(default_factory=dict)

    @property
    def id(self) -> str:
        return f"{self.name}-{self.case}"

    @property
    def mistaken_values(self) -> dict[str, object]:
        return {**self.together_with, self.name: self.mistake}

    @property
    def correct_values(self) -> dict[str, object]:
        return {**self.together_with, **self._change.together_with, self.name: self._change.value}

    @property
    def read(self) -> readers.Reader:
        return self._change.read or readers.process_setting(self.name)

    @property
    def expected(self) -> str:
        """A template for what ``read`` returns once the correct value has been applied."""
        value = self._change.value
        as_text = ",".join(value) if isinstance(value, list) else str(value)
        return as_text if self._change.expected is None else self._change.expected

    @property
    def _change(self) -> Correct:
        assert isinstance(self.correct, Correct), f"{self.id} has no correct value"
        return self.correct


_DROP = "drop"
_REJECT = "reject with tcp reset"
_BLOCKED_PORT = 2390
_DNS_DOMAIN = "etcd.test"
_ONLY_OTHER_VALUE = NoCorrectValue("The mistake is the only other value.")


def _own(file: str) -> str:
    return f"{OWN_FILES}/{file}"


def _authorities_in(directory: str) -> dict[str, str]:
    files = ("ca.crt", "ca.key", "peer-ca.crt", "peer-ca.key")
    return {file: f"{{{{ lookup('file', controller_dir ~ '/{directory}/{file}') }}}}" for file in files}


_ADDRESSES = Setup("addresses")
_ADDRESS_ROWS = (
    Row(
        "etcd_peer_port",
        "dropped",
        _ADDRESSES,
        mistake=_BLOCKED_PORT,
        correct=Correct(2480, readers.peer_port),
        preparation=preparations.blocked_port(_BLOCKED_PORT, _DROP),
    ),
    Row(
        "etcd_peer_port",
        "rejected",
        _ADDRESSES,
        mistake=_BLOCKED_PORT,
        correct=Correct(2580, readers.peer_port),
        preparation=preparations.blocked_port(_BLOCKED_PORT, _REJECT),
    ),
    Row(
        "etcd_client_port",
        "dropped",
        _ADDRESSES,
        mistake=_BLOCKED_PORT,
        correct=Correct(CLIENT_PORTS[1], readers.client_port),
        preparation=preparations.blocked_port(_BLOCKED_PORT, _DROP),
    ),
    Row(
        "etcd_client_port",
        "rejected",
        _ADDRESSES,
        mistake=_BLOCKED_PORT,
        correct=Correct(CLIENT_PORTS[2], readers.client_port),
        preparation=preparations.blocked_port(_BLOCKED_PORT, _REJECT),
    ),
    Row(
        "etcd_address",
        "unused_address",
        _ADDRESSES,
        mistake="{{ unused_address }}",
        correct=Correct("{{ second_address }}", readers.peer_address),
    ),
    Row(
        "etcd_listen_address",
        "other_interface",
        _ADDRESSES,
        mistake="{{ third_address }}",
        correct=Correct("0.0.0.0", readers.listeners("{{ etcd_peer_port | default(2380) }}"), expected="*"),
    ),
)

# A server that listens on all addresses starts with any etcd_address.
_NAMES = Setup("names", {"etcd_listen_address": "0.0.0.0"})
_NAME_ROWS = (
    Row(
        "etcd_address",
        "missing_nat",
        _NAMES,
        mistake="{{ unused_address }}",
        correct=Correct("{{ second_address }}", readers.peer_address),
    ),
    Row(
        "etcd_address",
        "name_unknown_to_peers",
        _NAMES,
        mistake="{{ inventory_hostname }}.internal.test",
        correct=Correct("{{ inventory_hostname }}." + HOSTS_FILE_DOMAIN, readers.peer_address),
        preparation=preparations.name_known_only_to_its_host("{{ inventory_hostname }}.internal.test"),
    ),
    Row(
        "etcd_name",
        "shifted",
        _NAMES,
        mistake="{{ next_host }}",
        correct=Correct("member-{{ inventory_hostname }}", readers.member_name),
    ),
    Row(
        "etcd_cluster_name",
        "misspelled_for_one_host",
        _NAMES,
        mistake="{{ 'ectd' if inventory_hostname == 'etcd3' else 'etcd' }}",
        correct=Correct("production", readers.unit_file_line("^# \\K[^/:]+(?=:)")),
    ),
    Row(
        "etcd_tls_names",
        "url",
        _NAMES,
        mistake=["https://balancer.lab.test:2379"],
        correct=Correct(["balancer.lab.test"], readers.certificate_name("balancer.lab.test")),
    ),
    Row(
        "etcd_tls_dir",
        "other_cluster",
        _NAMES,
        mistake="{{ controller_dir }}/other-pki",
        correct=Correct("{{ controller_dir }}/moved-pki", readers.trusted_ca_count, expected="2"),
        preparation=preparations.more_ca_directories,
    ),
    Row(
        "etcd_tls_authorities",
        "other_cluster",
        _NAMES,
        mistake=_authorities_in("other-pki"),
        # The CA directory is empty, so a certificate with a new name can only come from the CAs in the variable.
        correct=Correct(
            _authorities_in("pki"),
            readers.certificate_name("job.lab.test"),
            expected="job.lab.test",
            together_with={"etcd_tls_names": ["job.lab.test"]},
        ),
        preparation=preparations.more_ca_directories,
        together_with={"etcd_tls_dir": "{{ controller_dir }}/empty-pki"},
    ),
    Row(
        "etcd_tls",
        "off_in_one_step",
        _NAMES,
        mistake=False,
        correct=Correct("optional", readers.client_schemes, expected="http,https"),
    ),
)

_URLS = Setup("urls")
_URL_ROWS = (
    Row(
        "initial-advertise-peer-urls",
        "reserved",
        _URLS,
        mistake=["https://{{ unused_address }}:2380"],
        correct=NoCorrectValue("The collection derives the setting from etcd_address and etcd_peer_port."),
    ),
    Row(
        "listen-client-http-urls",
        "moves_health_check",
        _URLS,
        mistake=["https://{{ ansible_host }}:2382"],
        correct=NoCorrectValue("The setting is only supported in a single-member cluster."),
    ),
    Row(
        "listen-peer-urls",
        "other_interface",
        _URLS,
        mistake=["https://{{ third_address }}:2380"],
        correct=Correct(["https://0.0.0.0:2380"], readers.listeners("2380"), expected="*"),
    ),
    Row(
        "listen-client-urls",
        "other_interface",
        _URLS,
        mistake=["https://{{ third_address }}:2379", "https://127.0.0.1:2379"],
        correct=Correct(["https://0.0.0.0:2379"], readers.listeners("2379"), expected="*"),
    ),
    Row(
        "advertise-client-urls",
        "unused_address",
        _URLS,
        mistake=["https://{{ unused_address }}:2379"],
        correct=Correct(["https://{{ inventory_hostname }}:2379"], readers.client_urls),
    ),
    Row(
        "listen-metrics-urls",
        "peer_port",
        _URLS,
        mistake=["http://0.0.0.0:2380"],
        correct=Correct(["http://127.0.0.1:2381"], readers.listeners("2381"), expected="127.0.0.1"),
    ),
    Row(
        "host-whitelist",
        "without_members",
        _URLS,
        mistake=["balancer.lab.test"],
        correct=Correct(["localhost", "127.0.0.1", "{{ ansible_host }}", "{{ inventory_hostname }}"]),
    ),
)

_TLS = Setup("tls")
_TLS_ROWS = (
    Row("auto-tls", "on", _TLS, mistake=True, correct=_ONLY_OTHER_VALUE),
    Row("peer-auto-tls", "on", _TLS, mistake=True, correct=_ONLY_OTHER_VALUE),
    Row("client-cert-auth", "off", _TLS, mistake=False, correct=_ONLY_OTHER_VALUE),
    Row("peer-client-cert-auth", "off", _TLS, mistake=False, correct=_ONLY_OTHER_VALUE),
    Row(
        "cipher-suites",
        "for_other_key_type",
        _TLS,
        mistake=["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"],
        correct=Correct(["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]),
        together_with={"tls-max-version": "TLS1.2"},
    ),
    Row(
        "peer-skip-client-san-verification",
        "not_a_boolean",
        _TLS,
        mistake="enabled",
        correct=Correct(True, expected="true"),
    ),
    Row("etcd_tls_new_authority", "in_the_inventory", _TLS, mistake=True, correct=_ONLY_OTHER_VALUE),
)

_PATHS = Setup("paths")
_PATH_ROWS = (
    Row(
        "etcd_data_dir",
        "parent_directory",
        _PATHS,
        mistake="/var/lib",
        correct=Correct("/srv/etcd", readers.data_directory),
    ),
    Row(
        "data-dir",
        "in_memory",
        _PATHS,
        mistake="/run/etcd-data",
        correct=Correct("/srv/etcd-data", readers.data_directory),
    ),
    Row(
        "wal-dir",
        "read_only",
        _PATHS,
        mistake="/mnt/read-only/etcd/wal",
        correct=Correct("/srv/etcd-wal/wal", readers.wal_directory),
        preparation=preparations.mounted("/mnt/read-only", "ro"),
    ),
    Row(
        "log-outputs",
        "directory_of_root",
        _PATHS,
        mistake=["/var/log/etcd.log"],
        correct=Correct(
            ["stderr", "/var/log/etcd/etcd.log"], readers.open_file(".*[.]log$"), expected="/var/log/etcd/etcd.log"
        ),
    ),
    Row(
        "etcd_release_dir",
        "noexec",
        _PATHS,
        mistake="/mnt/noexec/etcd",
        correct=Correct(
            "/usr/local/lib/etcd", readers.executable_directory, expected="/usr/local/lib/etcd/{{ etcd_version }}"
        ),
        preparation=preparations.mounted("/mnt/noexec", "noexec"),
    ),
    Row(
        "etcd_release_path",
        "home_directory",
        _PATHS,
        mistake="/root/etcd",
        correct=Correct("/opt/etcd-current", readers.executable_directory),
    ),
)

# Only the server's first user can write to this log file.
_ACCOUNTS = Setup("accounts", {"log-outputs": ["stderr", "/var/log/etcd/etcd.log"]})
_ACCOUNT_ROWS = (
    Row(
        "etcd_user",
        "cannot_write_log",
        _ACCOUNTS,
        mistake="nobody",
        correct=Correct(
            "etcd-server",
            readers.process_property("user"),
            together_with={"log-outputs": ["stderr", "/var/log/etcd-server/etcd.log"]},
        ),
    ),
    Row(
        "etcd_group",
        "misspelled",
        _ACCOUNTS,
        mistake="ectd",
        correct=Correct("etcd-keys", readers.process_property("group")),
    ),
)

_BACKUPS = Setup("backups", {"etcd_backup_every": "1d"})
_BACKUP_ROWS = (
    Row(
        "etcd_backup_dir",
        "data_directory",
        _BACKUPS,
        mistake="/var/lib/etcd",
        correct=Correct("/srv/backups", readers.json_field("/etc/etcd/backup.json", "directory")),
    ),
    Row(
        "etcd_backup_metrics_dir",
        "data_directory",
        _BACKUPS,
        mistake="/var/lib/etcd",
        correct=Correct("/srv/metrics", readers.json_field("/etc/etcd/backup.json", "metrics")),
        preparation=preparations.commands("mkdir -p /srv/metrics"),
    ),
)

_INSTANCE = Setup("instance")
_IDENTIFIES_THE_INSTANCE = NoCorrectValue("A run finds the member's unit by this name, and cannot rename a unit.")
_INSTANCE_ROWS = (
    Row("etcd_service", "renamed", _INSTANCE, mistake="etcd-main", correct=_IDENTIFIES_THE_INSTANCE),
    Row(
        "etcd_service",
        "renamed_with_same_directories",
        _INSTANCE,
        mistake="etcd-main",
        correct=_IDENTIFIES_THE_INSTANCE,
        together_with={"etcd_config_dir": "/etc/etcd", "etcd_data_dir": "/var/lib/etcd"},
    ),
    Row(
        "etcd_config_dir",
        "misspelled",
        _INSTANCE,
        mistake="/etc/ectd",
        correct=NoCorrectValue("The directory holds the member's keys, and a run does not move the directory."),
    ),
)

_OWN_CERTIFICATE_SETTINGS = {
    "listen-peer-urls": ["https://{{ ansible_host }}:2380"],
    "peer-cert-file": _own("member.crt"),
    "peer-key-file": _own("member.key"),
    "peer-trusted-ca-file": _own("ca.crt"),
    "peer-client-cert-auth": True,
    "listen-client-urls": ["https://{{ ansible_host }}:2379", "https://127.0.0.1:2379"],
    "advertise-client-urls": ["https://{{ ansible_host }}:2379"],
    "cert-file": _own("member.crt"),
    "key-file": _own("member.key"),
    "trusted-ca-file": _own("ca.crt"),
    "client-cert-auth": True,
}
_OWN = Setup("own-certificates", _OWN_CERTIFICATE_SETTINGS, has_own_certificates=True)
_OWN_CERTIFICATE_ROWS = (
    Row("cert-file", "of_one_host", _OWN, mistake=_own("first-host.crt"), correct=Correct(_own("renewed.crt"))),
    Row("key-file", "unreadable", _OWN, mistake=_own("root-only.key"), correct=Correct(_own("copied.key"))),
    Row("trusted-ca-file", "other_ca", _OWN, mistake=_own("other-ca.crt"), correct=Correct(_own("both-cas.crt"))),
    Row("peer-cert-file", "of_one_host", _OWN, mistake=_own("first-host.crt"), correct=Correct(_own("renewed.crt"))),
    Row("peer-cert-file", "expired", _OWN, mistake=_own("expired.crt"), correct=Correct(_own("copied.crt"))),
    Row("peer-key-file", "other_key", _OWN, mistake=_own("other.key"), correct=Correct(_own("copied.key"))),
    Row("peer-trusted-ca-file", "other_ca", _OWN, mistake=_own("other-ca.crt"), correct=Correct(_own("both-cas.crt"))),
    Row("client-crl-file", "missing", _OWN, mistake=_own("missing.crl"), correct=Correct(_own("empty.crl"))),
    Row("peer-crl-file", "revokes_members", _OWN, mistake=_own("members.crl"), correct=Correct(_own("empty.crl"))),
    Row("peer-cert-allowed-cn", "host_name", _OWN, mistake="{{ inventory_hostname }}", correct=Correct(COMMON_NAME)),
    Row(
        "client-cert-allowed-hostname",
        "other_name",
        _OWN,
        mistake="app.lab.test",
        correct=NoCorrectValue(
            "With any value, etcd's HTTP gateway rejects its own server. The test's clients use the gateway."
        ),
    ),
    Row(
        "auth-token",
        "missing_key",
        _OWN,
        mistake=f"jwt,priv-key={_own('missing.key')},sign-method=ES256",
        correct=Correct(f"jwt,priv-key={_own('other.key')},sign-method=ES256"),
    ),
    Row(
        "etcd_user",
        "cannot_read_keys",
        _OWN,
        mistake="etcd-server",
        correct=Correct("etcd-server", readers.process_property("user"), together_with={"etcd_group": "etcd"}),
    ),
)

_CLIENT_FILES = Setup(
    "own-client-certificates",
    {
        **_OWN_CERTIFICATE_SETTINGS,
        "client-cert-file": _own("member.crt"),
        "client-key-file": _own("member.key"),
        "peer-client-cert-file": _own("member.crt"),
        "peer-client-key-file": _own("member.key"),
        "etcd_connect_ca_path": _own("ca.crt"),
        "etcd_connect_client_cert": _own("member.crt"),
        "etcd_connect_client_key": _own("member.key"),
    },
    has_own_certificates=True,
)
_CLIENT_FILE_ROWS = (
    Row(
        "etcd_connect_ca_path",
        "other_ca",
        _CLIENT_FILES,
        mistake=_own("other-ca.crt"),
        correct=Correct(_own("both-cas.crt"), readers.client_setting("ETCDCTL_CACERT")),
    ),
    Row(
        "etcd_connect_client_cert",
        "from_other_ca",
        _CLIENT_FILES,
        mistake=_own("from-other-ca.crt"),
        correct=Correct(_own("renewed.crt"), readers.client_setting("ETCDCTL_CERT")),
    ),
    Row(
        "etcd_connect_client_key",
        "missing",
        _CLIENT_FILES,
        mistake=_own("missing.key"),
        correct=Correct(_own("root-only.key"), readers.client_setting("ETCDCTL_KEY")),
    ),
    Row(
        "client-cert-file",
        "from_other_ca",
        _CLIENT_FILES,
        mistake=_own("from-other-ca.crt"),
        correct=Correct(_own("renewed.crt")),
    ),
    Row("client-key-file", "other_key", _CLIENT_FILES, mistake=_own("other.key"), correct=Correct(_own("copied.key"))),
    Row(
        "peer-client-cert-file",
        "not_for_clients",
        _CLIENT_FILES,
        mistake=_own("server-only.crt"),
        correct=Correct(_own("renewed.crt")),
    ),
    Row(
        "peer-client-key-file",
        "unreadable",
        _CLIENT_FILES,
        mistake=_own("root-only.key"),
        correct=Correct(_own("copied.key")),
    ),
    Row(
        "peer-cert-allowed-hostname",
        "own_address",
        _CLIENT_FILES,
        mistake="{{ ansible_host }}",
        correct=Correct(SHARED_HOST_NAME),
    ),
)

_BOOTSTRAP_ROWS = (
    Row(
        "etcd_bootstrap",
        "dns_without_records",
        Setup("without-dns-host"),
        mistake="dns",
        correct=Correct(
            "dns",
            readers.peer_address,
            expected="{{ inventory_hostname }}." + HOSTS_FILE_DOMAIN,
            together_with={"etcd_dns_domain": HOSTS_FILE_DOMAIN},
        ),
        together_with={"etcd_dns_domain": _DNS_DOMAIN},
    ),
    Row(
        "etcd_bootstrap",
        "dns_without_resolver",
        Setup("unused-dns-host", has_dns_host=True),
        mistake="dns",
        correct=Correct(
            "dns",
            readers.peer_address,
            expected="{{ inventory_hostname }}." + _DNS_DOMAIN,
            together_with={"dnsmasq_manage_resolv_conf": True},
        ),
        together_with={"etcd_dns_domain": _DNS_DOMAIN},
    ),
)

_DNS = Setup(
    "dns",
    {"etcd_bootstrap": "dns", "etcd_dns_domain": _DNS_DOMAIN, "dnsmasq_manage_resolv_conf": True},
    has_dns_host=True,
)
_DNS_ROWS = (
    Row(
        "etcd_dns_service_name",
        "whole_record_name",
        _DNS,
        mistake="_etcd-server-ssl._tcp",
        correct=Correct(
            "main",
            readers.dns_answer(f"_etcd-server-ssl-main._tcp.{_DNS_DOMAIN}", "SRV"),
            expected=", ".join(f"0 0 2380 {member}.{_DNS_DOMAIN}." for member in MEMBERS),
        ),
    ),
    Row(
        "dnsmasq_records",
        "hides_a_member",
        _DNS,
        mistake=[f"cname={MEMBERS[1]}.{_DNS_DOMAIN},retired.{_DNS_DOMAIN}"],
        correct=Correct(
            [f"txt-record={_DNS_DOMAIN},hello"], readers.dns_answer(_DNS_DOMAIN, "TXT"), expected='"hello"'
        ),
    ),
    Row(
        "dnsmasq_port",
        "unknown_to_resolvers",
        _DNS,
        mistake=5353,
        correct=NoCorrectValue("The members' resolv.conf cannot name another port than 53."),
    ),
    Row(
        "dnsmasq_nameservers",
        "without_records",
        _DNS,
        mistake=["{{ nameserver }}"],
        correct=Correct(
            ["{{ dns_host_address }}"],
            readers.on_dns_host(readers.output_of("grep -oP -m1 '^nameserver \\K.*' /etc/resolv.conf")),
        ),
    ),
    Row(
        "dnsmasq_listen_addresses",
        "other_interface",
        _DNS,
        mistake=["{{ third_address }}"],
        correct=Correct(
            ["{{ ansible_host }}"],
            readers.on_dns_host(readers.output_of(r"ss -Hlun sport 53 | grep -oP '\b10\.[\d.]+(?=:53)'")),
            expected="{{ dns_host_address }}",
        ),
    ),
    Row(
        "dnsmasq_config",
        "read_only",
        _DNS,
        mistake="/mnt/read-only/dnsmasq.conf",
        correct=Correct(
            "/etc/dnsmasq-members.conf",
            readers.on_dns_host(readers.output_of("ps -o args= -C dnsmasq | grep -oP 'conf-file=\\K\\S+'")),
        ),
        preparation=preparations.mounted("/mnt/read-only", "ro"),
    ),
    Row(
        "dnsmasq_hosts_file",
        "in_home_directory",
        _DNS,
        mistake="/root/hosts",
        correct=Correct(
            "/etc/hosts.etcd",
            readers.on_dns_host(readers.output_of(f"grep -lF {_DNS_DOMAIN} /etc/hosts.etcd")),
        ),
        together_with={"dnsmasq_addresses": "hosts-file"},
    ),
    Row(
        "dnsmasq_service",
        "with_suffix",
        _DNS,
        mistake="dnsmasq.service",
        correct=NoCorrectValue("A run finds dnsmasq's unit by this name, and cannot rename a unit."),
    ),
    Row(
        "etcd_dns_addresses",
        "unused_address",
        _DNS,
        mistake=["{{ unused_address }}"],
        correct=Correct(["{{ second_address }}"], readers.dns_answer("{{ inventory_hostname }}." + _DNS_DOMAIN, "A")),
    ),
    Row(
        "etcd_dns_domain",
        "misspelled",
        _DNS,
        mistake="ectd.test",
        correct=Correct("members.test", readers.peer_address, expected="{{ inventory_hostname }}.members.test"),
    ),
    Row(
        "dnsmasq_state",
        "absent_while_in_use",
        _DNS,
        mistake="absent",
        correct=Correct(
            "absent",
            readers.on_dns_host(readers.output_of("pgrep --count --exact dnsmasq")),
            expected="0",
            together_with={"etcd_bootstrap": "static"},
        ),
    ),
)

ROWS = (
    *_ADDRESS_ROWS,
    *_NAME_ROWS,
    *_URL_ROWS,
    *_TLS_ROWS,
    *_PATH_ROWS,
    *_ACCOUNT_ROWS,
    *_BACKUP_ROWS,
    *_INSTANCE_ROWS,
    *_OWN_CERTIFICATE_ROWS,
    *_CLIENT_FILE_ROWS,
    *_BOOTSTRAP_ROWS,
    *_DNS_ROWS,
)

SAMPLE = tuple(row for row in ROWS if row.id == "etcd_listen_address-other_interface")
"""The rows that ``make system`` runs."""
