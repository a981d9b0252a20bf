# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.modules.backup_schedule import argument_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.schedule_options import validate_options
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DEFAULTS = {name: option.get("default") for name, option in argument_spec().items()}
OPTIONS = {**DEFAULTS, "service": "etcd", "config_dir": "/etc/etcd-backup", "every": "1h"}


@pytest.mark.parametrize(
    ("option", "value", "valid"),
    [
        ("cluster", "100% Büro $x", True),
        ("cluster", "etcd\nExecStart=/bin/false", False),
        ("service", "etcd@main", True),
        ("service", "etcd main", False),
        ("config_dir", "/etc/our backups", False),
        ("config_dir", "etc/backups", False),
        ("data_dir", "/srv/our data", True),
        ("data_dir", "~/data", False),
        ("programs", "bin", False),
        ("client_key", "$HOME/key", False),
        ("path", "/tmp/backups", False),
        ("restic", {"RESTIC_REPOSITORY": "/mnt/nas", "RESTIC_PASSWORD": "x"}, True),
        ("restic", {"RESTIC_REPO": "/mnt/nas", "RESTIC_PASSWORD": "x"}, False),
    ],
)
def test_paths_that_units_cannot_use_are_refused(option: str, value: object, valid: bool) -> None:
    problems = [problem.subject for problem in validate_options({**OPTIONS, option: value})]
    assert problems == ([] if valid else [option])


def test_a_relative_path_is_refused() -> None:
    tried(
        lambda: list(validate_options({**OPTIONS, "data_dir": "srv/etcd"})),
        lambda: list(validate_options({**OPTIONS, "data_dir": "/srv/etcd"})),
    )
