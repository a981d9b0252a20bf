# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the marker ``soak``, and the options that turn a run of pytest into a part of the soak test."""

from __future__ import annotations

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--soak", action="store_true", help="also run the tests with the marker soak, and larger cases")
    parser.addoption("--seed", type=int, default=0, help="the seed of the random cases (default: 0)")


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker here, because ansible-test does not read ``pyproject.toml``."""
    config.addinivalue_line("markers", "soak: a slow test that runs only with the option --soak")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.getoption("soak"):
        return
    for item in items:
        if item.get_closest_marker("soak"):
            item.add_marker(pytest.mark.skip(reason="for make soak, or pytest --soak"))


@pytest.fixture(scope="session")
def is_soak(pytestconfig: pytest.Config) -> bool:
    """Return whether this run is a part of the soak test, in which some tests are larger."""
    return bool(pytestconfig.getoption("soak"))


@pytest.fixture(scope="session")
def base_seed(pytestconfig: pytest.Config) -> int:
    """Return the seed of the run, to which a test adds the number of each random case."""
    return int(pytestconfig.getoption("seed"))
