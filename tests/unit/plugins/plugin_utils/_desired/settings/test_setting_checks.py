# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import gates, setting_names
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.desired import V34, V35, V36, V37, setting_errors_of
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class TestNames:
    def test_known_settings_pass(self) -> None:
        assert setting_errors_of({"log-level": "debug", "snapshot-count": 5000, "enable-pprof": True}) == []

    @pytest.mark.parametrize(
        ("name", "version", "words"),
        [
            ("heartbeat-intervall", V36, ("heartbeat-interval",)),
            ("quota-backend", V36, ("quota-backend-bytes",)),
            ("zzz", V36, ()),
            ("log_level", V36, ("log-level",)),
            ("ETCD_LOG_LEVEL", V36, ("log-level",)),
            ("--log-level", V36, ("log-level",)),
            ("Log-Level", V36, ("log-level",)),
            ("enable-v2", V36, ("removed in 3.6",)),
            ("debug", V35, ("removed in 3.5", "log-level")),
            ("log-output", V37, ("removed in 3.5", "log-outputs")),
            ("experimental-corrupt-check-time", V37, ("removed in 3.7", "corrupt-check-time")),
            ("experimental-initial-corrupt-check", V37, ("removed in 3.7", "feature-gates")),
            ("max-learners", V35, ("needs etcd 3.6",)),
            ("warning-apply-duration", V35, ("needs etcd 3.6", "experimental-warning-apply-duration")),
            ("tls-min-version", V34, ("needs etcd 3.4.25",)),
            ("tls-min-version", Version(3, 5, 7), ("needs etcd 3.5.8",)),
            ("experimental-compaction-sleep-interval", V34, ("needs etcd 3.5.16",)),
            ("client-cert-file", V34, ("needs etcd 3.5",)),
        ],
    )
    def test_unknown_names_are_errors(self, name: str, version: Version, words: tuple[str, ...]) -> None:
        (error,) = validate({name: "x"}, version)
        assert error.subject == name
        assert all(word in f"{error.problem} {error.remedy}" for word in words)

    def test_remedies_for_a_removed_setting(self) -> None:
        tried(
            lambda: validate({"experimental-corrupt-check-time": "1h"}, V37),
            lambda: validate({"corrupt-check-time": "1h"}, V37),
            mentions=["corrupt-check-time"],
        )
        tried(
            lambda: validate({"enable-v2": True}, V36),
            lambda: validate({}, V36),
        )

    @pytest.mark.parametrize(
        ("name", "version"),
        [
            ("tls-min-version", Version(3, 4, 25)),
            ("tls-min-version", Version(3, 5, 8)),
            ("tls-min-version", Version(3, 6, 0)),
            ("max-concurrent-streams", V34),
            ("experimental-enable-lease-checkpoint-persist", Version(3, 5, 2)),
            ("experimental-corrupt-check-time", V36),
        ],
    )
    def test_settings_of_a_release_are_known(self, name: str, version: Version) -> None:
        assert name in setting_names(version)

    @pytest.mark.parametrize("name", ["experimental-enable-lease-checkpoint-persist", "listen-client-http-urls"])
    def test_earlier_patch_releases_lack_later_settings(self, name: str) -> None:
        assert name not in setting_names(Version(3, 5, 1))

    @pytest.mark.parametrize(
        "name",
        [
            "config-file",
            "discovery",
            "discovery-fallback",
            "discovery-password",
            "discovery-srv",
            "discovery-token",
            "force-new-cluster",
            "initial-advertise-peer-urls",
            "initial-cluster",
            "initial-cluster-state",
            "initial-cluster-token",
            "name",
        ],
    )
    @pytest.mark.parametrize("value", ["x", None])
    def test_settings_of_other_variables_are_refused(self, name: str, value: object) -> None:
        (error,) = setting_errors_of({name: value})
        assert error.startswith(f"{name}: cannot be set here. ")

    def test_a_member_cannot_be_a_proxy(self) -> None:
        assert [error.subject for error in validate({"proxy": "on"}, V35)] == ["proxy"]
        assert setting_errors_of({"proxy": "off"}, V35) == []

    def test_initial_election_tick_advance_is_an_ordinary_setting(self) -> None:
        assert setting_errors_of({"initial-election-tick-advance": False}) == []

    @pytest.mark.parametrize("value", [False, "false"])
    def test_the_value_that_prepares_the_upgrade_from_the_v2_api_may_stay(self, value: object) -> None:
        assert validate({"enable-v2": value, "v2-deprecation": "write-only-skip-check"}, V36) == ()

    def test_null_removes_a_setting_that_the_version_does_not_have(self) -> None:
        assert setting_errors_of({"enable-v2": None, "tls-min-version": None}, V34) == []
        (error,) = setting_errors_of({"enable-v3": None})
        assert mentions(error, "enable-v3: ", "3.6.16", "enable-pprof")

    def test_a_name_must_be_text(self) -> None:
        assert [error.subject for error in validate({1: "x"}, V36)] == ["1"]  # type: ignore[dict-item]


class TestValues:
    @pytest.mark.parametrize(
        ("value", "remedy"),
        [
            (5000000000, "Use 5s:"),
            ("100000000", "Use 100ms:"),
            (5400000000000, "Use 90m:"),
            (30, "Use 30s,"),
            ("7200000000000s", "etcd counts in nanoseconds"),
        ],
    )
    def test_an_invalid_duration_gets_a_suggestion(self, value: object, remedy: str) -> None:
        """Configuration files of etcd have nanoseconds, and people have seconds in mind."""
        (error,) = validate({"grpc-keepalive-min-time": value}, V36)
        assert error.remedy.startswith(remedy)

    @pytest.mark.parametrize(
        ("name", "value"),
        [
            ("pre-vote", True),
            ("pre-vote", "true"),
            ("pre-vote", "False"),
            ("snapshot-count", 10000),
            ("snapshot-count", "10000"),
            ("quota-backend-bytes", -1),
            ("max-concurrent-streams", 2**32 - 1),
            ("grpc-keepalive-interval", "1h30m"),
            ("grpc-keepalive-interval", "1.5s"),
            ("grpc-keepalive-interval", "0"),
            ("log-level", "warn"),
            ("log-outputs", "stderr"),
            ("log-outputs", ["stderr", "/var/log/etcd.log"]),
            ("listen-metrics-urls", "http://127.0.0.1:2381"),
            ("listen-metrics-urls", ["http://127.0.0.1:2381", "http://[::1]:2381"]),
            ("listen-client-urls", "unix://localhost:1"),
            ("listen-client-urls", "http://localhost:2379"),
            ("advertise-client-urls", "https://etcd-1.example.com:2379"),
            ("cors", "*"),
            ("cors", "https://example.com:443"),
            ("auto-compaction-retention", 10),
            ("auto-compaction-retention", "30m"),
            ("auth-token", "jwt,pub-key=/a,priv-key=/b,sign-method=RS256,ttl=10m"),
            ("feature-gates", "CompactHashCheck=true,InitialCorruptCheck=true"),
            ("feature-gates", {"CompactHashCheck": True}),
            ("feature-gates", ["CompactHashCheck=true"]),
            ("trusted-ca-file", "/etc/etcd/ca.pem"),
            ("distributed-tracing-instance-id", 7),
            ("cipher-suites", ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]),
        ],
    )
    def test_valid_values_are_accepted(self, name: str, value: object) -> None:
        assert setting_errors_of({name: value}) == []

    @pytest.mark.parametrize(
        ("name", "value"),
        [
            ("pre-vote", "yes"),
            ("pre-vote", 1),
            ("snapshot-count", "many"),
            ("snapshot-count", 1.5),
            ("snapshot-count", -1),
            ("snapshot-count", True),
            ("snapshot-count", 2**64),
            ("quota-backend-bytes", 2**63),
            ("max-concurrent-streams", 2**32),
            ("grpc-keepalive-interval", 20),
            ("grpc-keepalive-interval", "20 s"),
            ("grpc-keepalive-interval", "1d"),
            ("log-level", "verbose"),
            ("logger", "capnslog"),
            ("v2-deprecation", "not-yet"),
            ("log-level", False),
            ("log-level", ["info"]),
            ("log-level", {"a": "b"}),
            ("log-outputs", "stderr,,stdout"),
            ("log-outputs", ["stderr", ""]),
            ("log-outputs", ["a,b"]),
            ("log-outputs", [None]),
            ("log-outputs", []),
            ("log-level", ""),
            ("auth-token", "simple\n"),
            ("host-whitelist", ["a\tb"]),
            ("host-whitelist", "a\x85b"),
            ("host-whitelist", "a" * 131072),
            ("auth-token", "kerberos"),
            ("auto-compaction-retention", "1 day"),
            ("auto-compaction-retention", -1),
            ("heartbeat-interval", 0),
            ("compact-hash-check-time", "0s"),
            ("trusted-ca-file", "ca.pem"),
            ("self-signed-cert-validity", 0),
            ("snapshot-count", "0100"),
            ("snapshot-count", "\u0661"),
            ("cipher-suites", "TLS_RSA_WITH_AES_128_GCM_SHA256"),
            ("cipher-suites", "AES128-GCM"),
            ("feature-gates", "CompactHashCheck"),
            ("feature-gates", "CompactHash=true"),
            ("feature-gates", {"CompactHashCheck": "yes"}),
            ("feature-gates", "FastLeaseKeepAlive=false"),
            ("log-level", object()),
        ],
    )
    def test_invalid_values_are_errors_with_a_remedy(self, name: str, value: object) -> None:
        (error,) = validate({name: value}, V36)
        assert error.subject == name
        assert error.remedy

    @pytest.mark.parametrize(
        "url",
        [
            "http://etcd-1:2379",
            "127.0.0.1:2379",
            "ftp://127.0.0.1:2379",
            "http://127.0.0.1",
            "http://127.0.0.1:0",
            "http://127.0.0.1:70000",
            "http://127.0.0.1:x",
            "http://127.0.0.1:2379/",
            "http://me@127.0.0.1:2379",
            "http://:2379",
            "http://[::1:2379",
        ],
    )
    def test_invalid_listen_urls_are_named(self, url: str) -> None:
        (error,) = validate({"listen-client-urls": ["http://127.0.0.1:2379", url]}, V36)
        assert repr(url) in error.problem

    def test_gates_follow_the_version(self) -> None:
        assert setting_errors_of({"feature-gates": "FastLeaseKeepAlive=false"}, V37) == []
        assert (
            "feature-gates: needs etcd 3.6 or newer"
            in setting_errors_of({"feature-gates": "CompactHashCheck=true"}, V35)[0]
        )
        assert "PriorityRequest" in gates(V37)
        assert gates(V35) == ()

    def test_choices_follow_the_patch_release(self) -> None:
        assert setting_errors_of({"v2-deprecation": "write-only-skip-check"}, V36) == []
        assert "(needs 3.6.13)" in setting_errors_of({"v2-deprecation": "write-only-skip-check"}, Version(3, 6, 12))[0]
        assert setting_errors_of({"v2-deprecation": "not-yet"}, V35) == []


def test_remedy_for_a_mapping_gives_the_json_string() -> None:
    text = '{"maxsize": 50, "compress": true}'
    tried(
        lambda: validate({"log-rotation-config-json": {"maxsize": 50, "compress": True}}, V36),
        lambda: validate({"log-rotation-config-json": text}, V36),
        mentions=[text],
    )
