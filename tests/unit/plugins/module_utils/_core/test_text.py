# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.text import key_text, shortened


@pytest.mark.parametrize(
    ("key", "text"),
    [
        (b"/app/a b", "/app/a b"),
        ("/ключ/鍵".encode(), "/ключ/鍵"),
        (b"/a\xff\x00", "/a\\xff\\x00"),
        (b"/a\x1b[31m\n", "/a\\x1b[31m\\n"),
    ],
)
def test_keys_are_text(key: bytes, text: str) -> None:
    assert key_text(key) == text


def test_long_names_have_their_beginning_and_end() -> None:
    assert shortened("/app/x", 6) == "/app/x"
    assert shortened("/registry/pods/default/web-1", 16) == "/registry/…web-1"
    assert shortened("/鍵鍵鍵鍵鍵鍵", 9) == "/鍵鍵…鍵"
    assert len(shortened("k" * 1_000_000)) == 80
