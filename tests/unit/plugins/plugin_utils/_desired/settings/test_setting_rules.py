# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate, warnings
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.desired import V34, V35, V36, V37, setting_errors_of


class TestTogether:
    @pytest.mark.parametrize(
        ("heartbeat", "election", "refused"),
        [
            (100, 1000, False),
            (100, 500, False),
            (100, 499, True),
            (None, 499, True),
            (None, 500, False),
            (200, None, False),
            (201, None, True),
            (10000, 50000, False),
            (100, 50001, True),
            ("300", "1000", True),
        ],
    )
    @pytest.mark.parametrize("version", [V34, V37])
    def test_the_election_timeout_must_fit_the_heartbeat(
        self, heartbeat: object, election: object, refused: bool, version: Version
    ) -> None:
        desired = {"heartbeat-interval": heartbeat, "election-timeout": election}
        assert [error.split(":")[0] for error in setting_errors_of(desired, version)] == ["election-timeout"] * refused

    def test_the_timeouts_are_validated_with_the_defaults(self) -> None:
        assert setting_errors_of({"heartbeat-interval": 500}, defaults={"election-timeout": 5000}) == []
        settings = {"heartbeat-interval": 500, "election-timeout": None}
        (error,) = setting_errors_of(settings, defaults={"election-timeout": 5000})
        assert mentions(error, "election-timeout: ", "1000 ms", "500 ms", "5000")

    @pytest.mark.parametrize(
        ("settings", "version", "subject"),
        [
            (
                {"experimental-initial-corrupt-check": True, "feature-gates": "InitialCorruptCheck=true"},
                V36,
                "experimental-initial-corrupt-check",
            ),
            ({"peer-key-file": "/a"}, V34, "peer-key-file"),
            ({"peer-cert-allowed-cn": ["a", "b"]}, V34, "peer-cert-allowed-cn"),
            ({"peer-cert-allowed-hostname": "a,b"}, Version(3, 5, 14), "peer-cert-allowed-hostname"),
            ({"client-cert-allowed-hostname": "a,b"}, Version(3, 5, 14), "client-cert-allowed-hostname"),
            (
                {"experimental-enable-lease-checkpoint-persist": True},
                V35,
                "experimental-enable-lease-checkpoint-persist",
            ),
            ({"feature-gates": {"LeaseCheckpointPersist": True}}, V37, "feature-gates"),
        ],
    )
    def test_invalid_combinations_are_errors_with_a_remedy(
        self, settings: dict[str, object], version: Version, subject: str
    ) -> None:
        (error,) = validate(settings, version)
        assert error.subject == subject
        assert error.remedy

    @pytest.mark.parametrize(
        ("settings", "version"),
        [
            ({"debug": True, "log-level": "debug"}, V34),
            ({"experimental-corrupt-check-time": "1h"}, V36),
            ({"experimental-initial-corrupt-check": True, "feature-gates": "CompactHashCheck=true"}, V36),
            ({"auto-compaction-mode": "revision", "auto-compaction-retention": 1000}, V36),
            ({"auto-compaction-mode": "revision"}, V36),
            ({"feature-gates": "LeaseCheckpoint=true, LeaseCheckpointPersist=true"}, V36),
            ({"enable-v2": True, "v2-deprecation": "not-yet"}, V35),
            ({"enable-log-rotation": True, "log-outputs": ["stderr", "/var/log/etcd.log"]}, V36),
            ({"tls-min-version": "TLS1.3"}, V36),
            ({"cert-file": "/a", "key-file": "/b"}, V36),
            ({"peer-cert-allowed-cn": ["a"]}, V34),
            ({"peer-cert-allowed-cn": ["a", "b"]}, Version(3, 5, 15)),
        ],
    )
    def test_valid_combinations_are_accepted(self, settings: dict[str, object], version: Version) -> None:
        assert setting_errors_of(settings, version) == []

    def test_required_settings_are_checked_with_the_defaults(self) -> None:
        desired = {"listen-client-urls": "https://127.0.0.1:2379"}
        assert setting_errors_of(desired) == []
        (error,) = setting_errors_of(desired, defaults={})
        assert mentions(error, "listen-client-urls: ", "cert-file", "key-file")
        assert (
            setting_errors_of({**desired, "auto-tls": True}, defaults={"advertise-client-urls": "https://a:2379"}) == []
        )

    @pytest.mark.parametrize(
        ("whitelist", "missing"),
        [
            ("*", ""),
            ("a.example.com,127.0.0.1", ""),
            ("b.example.com", "a.example.com and 127.0.0.1"),
            (["a.example.com"], "127.0.0.1"),
        ],
    )
    def test_a_whitelist_must_admit_health_checks(self, whitelist: object, missing: str) -> None:
        errors = setting_errors_of(
            {"host-whitelist": whitelist}, defaults={"advertise-client-urls": ["http://a.example.com:1"]}
        )
        assert [error.split(":")[1] for error in errors] == ([f" does not include {missing}"] if missing else [])

    def test_a_whitelist_is_for_clients_without_tls(self) -> None:
        assert setting_errors_of({"host-whitelist": "a"}, defaults={"advertise-client-urls": "https://b:1"}) == []

    def test_all_errors_are_reported_at_once(self) -> None:
        errors = validate(
            {
                "heartbeat-interval": 1000,
                "listen-peer-urls": "http://etcd-1:2380",
                "name": "x",
                "pre-vote": "yes",
                "enable-v2": True,
                "snapshot-cuont": 1,
            },
            V36,
        )
        assert sorted(error.subject for error in errors) == [
            "election-timeout",
            "enable-v2",
            "listen-peer-urls",
            "name",
            "pre-vote",
            "snapshot-cuont",
        ]
        assert all(error.problem and error.remedy for error in errors)

    @pytest.mark.parametrize(
        ("settings", "invalid"),
        [
            ({"heartbeat-interval": "fast"}, "heartbeat-interval"),
            ({"cert-file": "/a", "key-file": "b"}, "key-file"),
            ({"cert-file": "a", "key-file": "/b", "listen-client-urls": "https://10.0.0.1:2379"}, "cert-file"),
            ({"advertise-client-urls": "http://10.0.0.1"}, "advertise-client-urls"),
            ({"auto-compaction-mode": "revision", "auto-compaction-retention": "x"}, "auto-compaction-retention"),
            ({"host-whitelist": "a,,b"}, "host-whitelist"),
            ({"enable-log-rotation": True, "log-outputs": "/a,,/b"}, "log-outputs"),
        ],
    )
    def test_an_invalid_value_is_reported_once(self, settings: dict[str, object], invalid: str) -> None:
        """And not as a setting that is missing."""
        defaults = {"listen-client-urls": "http://10.0.0.1:2379", "advertise-client-urls": "http://10.0.0.1:2379"}
        assert [error.subject for error in validate(settings, V36, defaults)] == [invalid]


class TestWarnings:
    @pytest.mark.parametrize(
        ("settings", "version", "expected"),
        [
            (
                {"experimental-corrupt-check-time": "1h"},
                V36,
                "experimental-corrupt-check-time .*3.6.* corrupt-check-time",
            ),
            (
                {"experimental-initial-corrupt-check": True},
                V36,
                "3.6.* feature-gates .*InitialCorrupt",
            ),
            ({"unsafe-no-fsync": True}, V36, "unsafe-no-fsync: "),
            ({"strict-reconfig-check": False}, V36, "^strict-reconfig-check"),
            ({"auto-tls": True}, V36, "auto-tls: "),
            ({"peer-auto-tls": True}, V36, "peer-auto-tls: "),
            ({"enable-v2": True}, V35, "enable-v2: "),
            ({"max-snapshots": 5}, V36, "^max-snapshots .*deprecated"),
            ({"v2-deprecation": "write-only"}, V37, "^v2-deprecation .*deprecated"),
            ({"bcrypt-cost": 40}, V36, "^bcrypt-cost"),
            ({"quota-backend-bytes": -1}, V36, "^quota-backend-bytes.*limit"),
            ({"quota-backend-bytes": 10 * 2**30}, V36, "8 GiB"),
            ({"trusted-ca-file": "/a"}, V36, "trusted-ca-file.*certificate"),
            (
                {
                    "cert-file": "/a",
                    "key-file": "/b",
                    "listen-client-urls": ["https://10.0.0.1:1", "http://127.0.0.1:1"],
                },
                V36,
                "listen-client-urls: http://127.0.0.1:1 .*cert-file",
            ),
        ],
    )
    def test_risky_settings_cause_warnings(self, settings: dict[str, object], version: Version, expected: str) -> None:
        assert setting_errors_of(settings, version) == []
        (warning,) = warnings(settings, version)
        assert re.search(expected, warning)

    @pytest.mark.parametrize(
        ("settings", "version"),
        [
            ({}, V36),
            ({"log-level": None}, V36),
            ({"experimental-corrupt-check-time": "1h"}, V35),
            ({"max-snapshots": 5}, V35),
            ({"trusted-ca-file": "/a", "client-cert-auth": True}, V36),
        ],
    )
    def test_harmless_settings_cause_no_warning(self, settings: dict[str, object], version: Version) -> None:
        assert not list(warnings(settings, version))


@pytest.mark.parametrize(
    ("settings", "other"),
    [
        ({"listen-metrics-urls": "http://0.0.0.0:2379"}, "listen-client-urls"),
        ({"listen-metrics-urls": "http://[::]:2380"}, "listen-peer-urls"),
        ({"listen-client-urls": "http://10.0.0.1:2380"}, "listen-peer-urls"),
        ({"listen-client-urls": "http://0.0.0.0:2379,http://127.0.0.1:2379"}, "listen-client-urls"),
    ],
)
def test_an_overlap_of_listeners_names_both_settings(settings: dict[str, str], other: str) -> None:
    defaults = {"listen-client-urls": "http://10.0.0.1:2379", "listen-peer-urls": "http://10.0.0.1:2380"}
    (error,) = validate(settings, V36, defaults)
    assert [error.subject] == list(settings)
    assert other in error.problem
