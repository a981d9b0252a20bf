# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate combinations of a member's settings, and warn about valid settings that may be mistakes."""

from __future__ import annotations

import itertools
import typing as t

from ....module_utils._core.address import addresses_overlap, parse_url
from ....module_utils._core.model import ValidationError
from ....module_utils._core.settings.server_settings import split_list
from ....module_utils._core.version import Version
from ..errors import make_validation_error
from ..quantities import SMALLEST_PLAUSIBLE_VALUES, UNIT_BY_SETTING
from . import settings_table as table
from .setting_checks import INTEGER, check_setting
from .settings import GATE_OF, Settings, describe_replacement, find_setting, format_value, merge, setting_names

# Limits that etcd enforces.
_MAX_ELECTION_TIMEOUT_MS = 50_000
_MIN_HEARTBEATS_PER_ELECTION = 5
_MILLION = 1_000_000
_BCRYPT_COSTS = range(4, 32)

_TLS_PAIRS = (
    ("cert-file", "key-file"),
    ("client-cert-file", "client-key-file"),
    ("peer-cert-file", "peer-key-file"),
    ("peer-client-cert-file", "peer-client-key-file"),
)

# Each setting with listen URLs, and the two settings that can provide its TLS certificate.
_LISTENERS = (
    ("listen-client-urls", "cert-file", "auto-tls"),
    ("listen-client-http-urls", "cert-file", "auto-tls"),
    ("listen-peer-urls", "peer-cert-file", "peer-auto-tls"),
)
# The settings with listen URLs. An overlap is reported for the later setting, which users set more often.
_LISTEN_SETTINGS = ("listen-client-urls", "listen-peer-urls", "listen-client-http-urls", "listen-metrics-urls")


def validate(settings: Settings, version: Version, defaults: Settings | None = None) -> tuple[ValidationError, ...]:
    """Return all errors in a user's settings for an etcd version, checked individually and in combination.

    :param defaults: the role's settings, into which the user's settings are merged for the rules that span several
        settings. With ``None``, the checks of the listeners and of ``host-whitelist`` are skipped.
    """
    errors = []
    for name in sorted(settings, key=str):
        errors += check_setting(name, settings[name], version)
    bad = {error.subject for error in errors}
    values = merge(defaults or {}, settings)
    known = {name: value for name, value in values.items() if name in table.SETTINGS}
    merged = _MergedSettings({name: "" if name in bad else format_value(name, known[name]) for name in known}, version)
    for check in (_check_timing, _check_successors, _check_compaction, _check_tls, _check_features, _check_logs):
        errors += check(merged)
    if defaults is not None:
        errors += _check_listeners(merged)
        errors += _check_overlaps(merged, settings)
    return tuple(errors)


def warnings(settings: Settings, version: Version, defaults: Settings | None = None) -> t.Iterator[str]:
    """Yield warnings about deprecated, unsafe or surprising settings. ``settings`` must be valid.

    :param defaults: the role's settings, into which the user's settings are merged.
    """
    values = {
        name: format_value(name, value)
        for name, value in merge(defaults or {}, settings).items()
        if name in table.SETTINGS
    }
    for name in sorted(set(settings) & set(values)):
        described = find_setting(name)
        if described is not None and described.replaced_by.partition("=")[0] in setting_names(version):
            yield f"{name} is removed after {described.until}: use {describe_replacement(name)}"
    rules = (
        (_is_true(values, "unsafe-no-fsync"), "unsafe-no-fsync: acknowledged writes are lost if a machine crashes"),
        (
            values.get("strict-reconfig-check") == "false",
            "strict-reconfig-check is off: etcd allows membership changes that lose quorum",
        ),
        (_is_true(values, "auto-tls"), "auto-tls: the certificate is never renewed, and clients cannot verify it"),
        (
            _is_true(values, "peer-auto-tls"),
            "peer-auto-tls: any host can connect as a peer, and the certificate is never renewed",
        ),
        (
            _is_true(values, "enable-v2"),
            "enable-v2: etcd 3.6 refuses to start with data that was written through the v2 API",
        ),
        (
            "client-cert-allowed-hostname" in values,
            "client-cert-allowed-hostname: etcd's HTTP gateway fails over TLS, so all clients with TLS need gRPC",
        ),
        ("max-snapshots" in values and version >= (3, 6, 0), "max-snapshots is deprecated since 3.6"),
        (
            "v2-deprecation" in values and version >= (3, 6, 0),
            "v2-deprecation is deprecated since 3.6: any value other than write-only-skip-check is ignored",
        ),
        (
            _integer_or_zero(values.get("bcrypt-cost", "10")) not in _BCRYPT_COSTS,
            "bcrypt-cost is not between 4 and 31: etcd uses 10",
        ),
        (
            _integer_or_zero(values.get("quota-backend-bytes", "0")) < 0,
            "quota-backend-bytes below 0: the database grows without a limit",
        ),
        (
            _integer_or_zero(values.get("quota-backend-bytes", "0")) > 8 * 2**30,
            "quota-backend-bytes is above 8 GiB, the maximum that etcd recommends",
        ),
        (
            "trusted-ca-file" in values and not _is_true(values, "client-cert-auth"),
            "trusted-ca-file: clients need a certificate, even though client-cert-auth is not set",
        ),
    )
    yield from (text for applies, text in rules if applies)
    yield from _small_number_warnings(values)
    yield from _plain_http_warnings(values)


class _MergedSettings(t.NamedTuple):
    """The role's and the user's settings as strings, for rules that span several settings. Invalid values are empty."""

    values: dict[str, str]
    version: Version

    def effective(self, name: str) -> str:
        """Return a setting's value or else etcd's default, or an empty string if this version lacks the setting.

        The default also replaces an invalid value.
        """
        described = find_setting(name)
        if described is None or not described.exists_in(self.version):
            return ""
        return self.values.get(name) or described.default_in(self.version)

    def is_feature_enabled(self, old: str) -> bool:
        """Return whether a feature is explicitly enabled, by the setting ``old`` or by the gate that replaces it.

        :param old: a setting that has a feature gate in ``GATE_OF``.
        """
        return _is_true(self.values, old) or f"{GATE_OF[old]}=true".lower() in self.gates

    @property
    def gates(self) -> list[str]:
        """The ``name=value`` items of ``feature-gates``, in lower case without spaces, or ``[""]`` if it is unset."""
        return self.values.get("feature-gates", "").replace(" ", "").lower().split(",")


def _check_timing(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield an error if the election timeout is less than five heartbeat intervals, or else if it is too long."""
    heartbeat, election = (
        _integer_or_zero(merged.effective(name)) for name in ("heartbeat-interval", "election-timeout")
    )
    if _MIN_HEARTBEATS_PER_ELECTION * heartbeat > election:
        timeout = min(10 * heartbeat, _MAX_ELECTION_TIMEOUT_MS)
        yield make_validation_error("election-timeout/beats", election=election, heartbeat=heartbeat, timeout=timeout)
    elif election > _MAX_ELECTION_TIMEOUT_MS:
        yield make_validation_error(
            "election-timeout/long", election=election, longest_election=_MAX_ELECTION_TIMEOUT_MS
        )


def _check_successors(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield an error for each experimental setting that is set together with its replacement."""
    gates_set = {item.partition("=")[0] for item in merged.gates}
    for old in sorted(name for name in merged.values if name.startswith("experimental-")):
        if table.REPLACED_BY.get(old) in merged.values or GATE_OF.get(old, "-").lower() in gates_set:
            successor = describe_replacement(old)
            yield make_validation_error("successor", old, successor=successor)


def _check_compaction(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield an error if the compaction mode is ``revision`` but the retention is set and is not an integer."""
    retention = merged.values.get("auto-compaction-retention") or "0"
    if merged.effective("auto-compaction-mode") == "revision" and not INTEGER.match(retention):
        yield make_validation_error("auto-compaction-retention", retention=retention)


def _check_tls(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield errors for TLS settings that contradict each other, and for incomplete pairs of certificate and key."""
    lowest, highest = merged.effective("tls-min-version"), merged.effective("tls-max-version")
    if highest and lowest > highest:
        yield make_validation_error("tls-min-version", lowest=lowest, highest=highest)
    if lowest == "TLS1.3" and "cipher-suites" in merged.values:
        yield make_validation_error("cipher-suites")
    for pair in _TLS_PAIRS:
        set_names = [name for name in pair if name in merged.values]
        if len(set_names) == 1 and merged.values[set_names[0]]:
            missing = pair[1 - pair.index(set_names[0])]
            yield make_validation_error("pair", set_names[0], missing=missing)
    if {"peer-cert-allowed-cn", "peer-cert-allowed-hostname"} <= set(merged.values):
        yield make_validation_error("peer-cert-allowed-hostname")


def _check_features(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield errors for invalid combinations of the settings for lease checkpoints, the v2 API and tracing."""
    checkpoint = "experimental-enable-lease-checkpoint"
    persist = f"{checkpoint}-persist"
    if merged.is_feature_enabled(persist) and not merged.is_feature_enabled(checkpoint):
        subject, other = (persist, checkpoint) if persist in merged.values else ("feature-gates", "LeaseCheckpoint")
        yield make_validation_error("checkpoints", subject, other=other)
    if _is_true(merged.values, "enable-v2") and merged.values.get("v2-deprecation", "not-yet") != "not-yet":
        yield make_validation_error("enable-v2")
    for prefix in ("", "experimental-"):
        rate = f"{prefix}distributed-tracing-sampling-rate"
        samples = _integer_or_zero(merged.values.get(rate, "0"))
        if _is_true(merged.values, f"{prefix}enable-distributed-tracing") and not 0 <= samples <= _MILLION:
            yield make_validation_error("sampling-rate", rate, samples=samples, million=_MILLION)


def _check_logs(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield errors if ``log-outputs`` combines ``default`` with other outputs, or does not fit log rotation."""
    outputs = merged.values.get("log-outputs", "default").split(",")
    if len(outputs) > 1 and "default" in outputs:
        yield make_validation_error("log-outputs")
    files = [output for output in outputs if output not in ("default", "stderr", "stdout")]
    if _is_true(merged.values, "enable-log-rotation") and len(files) != 1:
        yield make_validation_error("enable-log-rotation")


def _check_listeners(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield errors for https listeners without a certificate, and for an incomplete ``host-whitelist``."""
    for listening, certificate, automatic in _LISTENERS:
        urls = merged.values.get(listening, "")
        if "https://" in urls and certificate not in merged.values and not _is_true(merged.values, automatic):
            yield make_validation_error(
                "certificate", listening, certificate=certificate, key=certificate.replace("cert", "key")
            )
    yield from _check_whitelist(merged)


def _check_overlaps(merged: _MergedSettings, settings: Settings) -> t.Iterator[ValidationError]:
    """Yield an error for each of the user's listen settings that needs an address and a port that is already taken."""
    if _is_true(merged.values, "socket-reuse-port"):
        return
    listeners = [
        (name, url)
        for name in _LISTEN_SETTINGS
        for url in dict.fromkeys(split_list(merged.values.get(name, "")))  # etcd ignores repetitions
        if url.startswith("http")
    ]
    errors: dict[str, ValidationError] = {}
    for pair in itertools.combinations(listeners, 2):
        (other, other_url), (name, url) = sorted(pair, key=lambda listener: listener[0] in settings)
        if name in settings and _is_overlap(name, url, other, other_url):
            error = make_validation_error("listeners/overlap", name, url=url, other=other, other_url=other_url)
            errors.setdefault(name, error)
    yield from errors.values()


def _is_overlap(name: str, url: str, other_name: str, other_url: str) -> bool:
    """Return whether etcd would open two sockets that conflict, given two listen URLs and their settings."""
    first, second = parse_url(url), parse_url(other_url)
    if name == other_name and name.startswith("listen-client-") and first.netloc == second.netloc:
        return False  # etcd serves both schemes on one socket
    return first.port == second.port and addresses_overlap(first.host, second.host)


def _check_whitelist(merged: _MergedSettings) -> t.Iterator[ValidationError]:
    """Yield an error if ``host-whitelist`` would reject plain HTTP clients, including the health checks."""
    allowed = {item.strip() for item in (merged.values.get("host-whitelist") or "*").split(",")}
    advertised = merged.values.get("advertise-client-urls", "").split(",")
    hosts = [parse_url(url.strip()).host for url in advertised if url.strip().startswith("http://")]
    missing = [host for host in dict.fromkeys(hosts) if host and host not in allowed]
    if hosts and "127.0.0.1" not in [*allowed, *missing]:
        missing.append("127.0.0.1")
    if missing and "*" not in allowed:
        yield make_validation_error("host-whitelist", hosts=" and ".join(missing))


def _small_number_warnings(values: t.Mapping[str, str]) -> t.Iterator[str]:
    """Yield a warning for each number that is implausibly small for the unit of its setting."""
    for name, smallest in SMALLEST_PLAUSIBLE_VALUES.items():
        number = _integer_or_zero(values.get(name, "0"))
        if 0 < number < smallest:
            yield (
                f"{name} is in {UNIT_BY_SETTING[name].name}, so {number} is implausibly small "
                f"(expected: {smallest} or more)"
            )


def _plain_http_warnings(values: t.Mapping[str, str]) -> t.Iterator[str]:
    """Yield a warning for each listener setting that has an http URL although its certificate is set."""
    for listening, certificate, _automatic in _LISTENERS:
        plain = [url for url in values.get(listening, "").split(",") if url.strip().startswith("http://")]
        if plain and certificate in values:
            yield f"{listening}: {plain[0].strip()} is served without TLS, although {certificate} is set"


def _is_true(values: t.Mapping[str, str], name: str) -> bool:
    """Return whether the value of a setting is exactly the string ``true``."""
    return values.get(name) == "true"


def _integer_or_zero(text: str) -> int:
    """Parse an integer, and return 0 if the string is not an integer."""
    return int(text) if INTEGER.match(text) else 0
