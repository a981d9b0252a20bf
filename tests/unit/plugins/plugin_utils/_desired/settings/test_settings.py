# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings import settings_table as _settings_table
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_checks import (
    _CHECKS_BY_KIND,
    RESERVED_SETTINGS,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import (
    effective_value,
    environment,
    find_setting,
    merge,
    setting_names,
)
from ansible_collections.quorum.etcd.tests.unit.support.desired import V34, V35, V36, V37, setting_errors_of


class TestEnvironment:
    def test_values_are_formatted_for_the_environment(self) -> None:
        assert environment(
            {
                "log-outputs": ["stderr", "/var/log/etcd.log"],
                "pre-vote": True,
                "enable-pprof": "False",
                "snapshot-count": 5000,
                "grpc-keepalive-interval": "1h",
                "feature-gates": {"CompactHashCheck": True, "LeaseCheckpoint": False},
                "metrics": None,
            }
        ) == {
            "ETCD_ENABLE_PPROF": "false",
            "ETCD_FEATURE_GATES": "CompactHashCheck=true,LeaseCheckpoint=false",
            "ETCD_GRPC_KEEPALIVE_INTERVAL": "1h",
            "ETCD_LOG_OUTPUTS": "stderr,/var/log/etcd.log",
            "ETCD_PRE_VOTE": "true",
            "ETCD_SNAPSHOT_COUNT": "5000",
        }

    def test_null_removes_a_default(self) -> None:
        assert merge({"pre-vote": True, "metrics": "basic"}, {"metrics": None, "log-level": "info"}) == {
            "pre-vote": True,
            "log-level": "info",
        }

    @pytest.mark.long
    @given(
        st.dictionaries(
            st.sampled_from(setting_names(V36)), st.one_of(st.none(), st.booleans(), st.integers(), st.text())
        )
    )
    def test_valid_settings_can_be_written(self, settings: dict[str, object]) -> None:
        bad = {error.subject for error in validate(settings, V36)}
        written = environment({name: value for name, value in settings.items() if name not in bad})
        assert all(re.fullmatch("ETCD_[A-Z0-9_]+", key) for key in written)
        assert all((value and value.isprintable()) or not value.isascii() for value in written.values())


class TestTable:
    def test_each_row_of_the_settings_table_is_complete(self) -> None:
        for name, (kind, since, until, _default) in _settings_table.SETTINGS.items():
            assert kind in _CHECKS_BY_KIND, name
            assert (kind == "choice") == (name in _settings_table.CHOICES), name
            for word in since.split():
                assert re.fullmatch(r"3\.[4-7](\.\d+)?", word), name
            assert until in ("", *_settings_table.LINES), name

    def test_every_successor_exists_when_the_old_one_goes(self) -> None:
        for old, new in _settings_table.REPLACED_BY.items():
            successor, old_setting = find_setting(new.partition("=")[0]), find_setting(old)
            assert successor is not None
            assert old_setting is not None
            line = _settings_table.LINES.index(old_setting.until) + 1
            assert successor.exists_in(Version(3, int(_settings_table.LINES[line][2:]), 99)), old
            gate = new.partition("=")[2]
            assert not gate or gate in _settings_table.GATES, old

    @pytest.mark.parametrize("version", [V34, V35, V36, V37])
    def test_etcds_own_defaults_are_valid(self, version: Version) -> None:
        settings: dict[str, object] = {}
        for name in setting_names(version):
            known = find_setting(name)
            assert known is not None
            default = known.default_in(version)
            owned = name in RESERVED_SETTINGS or name.startswith("discovery")
            if default and not owned and name != "data-dir" and "localhost" not in default:
                doubled = known.replaced_by and known.replaced_by.partition("=")[0] in setting_names(version)
                if not doubled or version < (3, 6, 0):
                    settings[name] = default
        assert len(settings) > 30
        assert setting_errors_of(settings, version) == []

    def test_defaults_follow_the_version(self) -> None:
        pre_vote, count = find_setting("pre-vote"), find_setting("snapshot-count")
        assert pre_vote is not None
        assert count is not None
        assert [pre_vote.default_in(version) for version in (V34, V35, V37)] == ["false", "true", "true"]
        assert [count.default_in(version) for version in (V34, V35, V37)] == ["100000", "100000", "10000"]


def test_large_retentions_that_differ_are_not_equivalent() -> None:
    name = "auto-compaction-retention"
    assert effective_value(name, "1000000", V36) != effective_value(name, "1000001", V36)
    assert effective_value(name, "1", V36) == effective_value(name, "60m", V36)
