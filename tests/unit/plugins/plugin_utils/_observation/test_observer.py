# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._observation.observer import Observer
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import observe, world


@pytest.mark.parametrize(("reached_at", "address"), [("192.0.2.2", "192.0.2.2"), ("2001:DB8:0::2", "2001:db8::2")])
def test_an_ip_address_is_not_looked_up(reached_at: str, address: str) -> None:
    blank = observe(world())["etcd1"]
    system = dataclasses.replace(blank.system, default_address="192.0.2.1", addresses=("192.0.2.1", address))
    observer = Observer(mock.Mock(transport="ssh"), mock.Mock())
    with mock.patch("socket.getaddrinfo", side_effect=AssertionError):
        chosen = observer.choose_default_address(dataclasses.replace(blank, system=system), {"reached_at": reached_at})
    assert chosen == address
