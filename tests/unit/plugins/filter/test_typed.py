# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleError

from ansible_collections.quorum.etcd.plugins.filter.typed import typed


@pytest.mark.parametrize("value", ["PASSWORD: [sesame", "sesame", ["sesame"]])
def test_a_value_that_may_be_vaulted_is_not_shown(value: t.Any) -> None:
    with pytest.raises(AnsibleError, match="The value is not ") as refused:
        typed(value, "dict")
    assert "sesame" not in str(refused.value)


def test_an_unknown_type_is_an_error() -> None:
    with pytest.raises(AnsibleError, match="list, lines, dict"):
        typed("a", "lists")
