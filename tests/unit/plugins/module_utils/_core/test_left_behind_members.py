# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import combine_members


def test_an_address_is_kept_when_its_name_passes_to_another_address() -> None:
    combined = combine_members([("fra1", "http://10.0.0.1:2380"), ("fra1", "http://10.0.0.9:2380")])
    assert combined == {"10.0.0.1:2380": "http://10.0.0.1:2380", "fra1": "http://10.0.0.9:2380"}
    assert combine_members(combined.items()) == combined


def test_an_address_has_only_its_latest_name_and_scheme() -> None:
    assert combine_members([("old", "http://Fra1:2380"), ("new", "https://fra1:2380")]) == {"new": "https://fra1:2380"}
