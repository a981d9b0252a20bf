# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.connectivity import (
    Survey,
    find_faults,
    find_separated_voters,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.log_messages import parse_logged_sources
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import UNRESOLVED, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member

ADDRESSES = {"b": ("10.0.0.2",), "c": ("10.0.0.3",), "learner": ("10.0.0.4",)}
GATEWAY = "172.17.0.1"


@pytest.mark.parametrize(
    ("sources", "logged", "missing"),
    [
        (("10.0.0.2", "10.0.0.3"), None, ()),
        (("10.0.0.2", "10.0.0.4"), None, ("c",)),
        ((), None, ("b", "c")),
        (None, None, ()),
        ((GATEWAY,), None, ()),
        ((GATEWAY,), {"b"}, ("c",)),
        (("10.0.0.2",), {"c"}, ()),
    ],
)
def test_a_peer_is_only_missing_if_no_connection_can_be_its_own(
    sources: tuple[str, ...] | None, logged: set[str] | None, missing: tuple[str, ...]
) -> None:
    faults = find_faults(Survey((), ADDRESSES, sources), ["b", "c"], logged)
    assert (faults.incoming, bool(faults)) == (missing, bool(missing))


def test_only_failed_links_to_the_given_peers_are_faults() -> None:
    links = (ObservedLink("b", "u"), ObservedLink("c", "u", UNRESOLVED), ObservedLink("learner", "u", UNRESOLVED))
    assert find_faults(Survey(links), ["b", "c"]).outgoing == (links[1],)


def test_the_log_names_the_peers_that_have_opened_a_stream() -> None:
    line = (
        '{"msg":"established TCP streaming connection with remote peer","stream-%s-type":"stream Message",'
        '"local-member-id":"a1","remote-peer-id":"%s"}'
    )
    old_line = "rafthttp: established a TCP streaming connection with peer %s (stream MsgApp v2 %s)"
    log = [line % ("writer", "b2"), line % ("reader", "c3"), old_line % ("d4", "writer"), old_line % ("e5", "reader")]
    assert parse_logged_sources(log) == frozenset({"b2", "d4"})
    assert parse_logged_sources(log[1:2]) == frozenset()
    assert parse_logged_sources(["ready to serve client requests"]) is None


@pytest.mark.parametrize(
    ("voters", "connected", "separated"),
    [
        (3, {"b": "c", "c": "b"}, []),
        (3, {"b": "", "c": "b"}, []),
        (3, {"b": "", "c": None}, []),
        (3, {"b": "", "c": ""}, [("b", "c")]),
        (5, {"b": "cd", "c": "", "d": "", "e": ""}, []),
        (5, {"b": "c", "c": "", "d": ""}, [("b", "d"), ("c", "d")]),
        (5, {"b": "", "c": ""}, []),  # the quorum gate reports that too few voters are healthy
    ],
)
def test_the_remaining_voters_need_a_voter_that_is_connected_to_a_majority(
    voters: int, connected: dict[str, str | None], separated: list[tuple[str, str]]
) -> None:
    members = [*(Member(name, name, ()) for name in "abcde"[:voters]), Member("f", "f", (), is_learner=True)]
    assert find_separated_voters(members, connected) == separated
