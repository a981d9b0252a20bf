# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the keys with which etcd signs and verifies JSON web tokens. etcd reads them only when it starts."""

from __future__ import annotations

import typing as t

from ..._core.errors import Problem
from ..._core.formats import pem
from .input_files import find_input_file, find_input_obstacles
from .launch import Launch
from .paths import read_content

_SETTING = "auth-token"


def find_token_key_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the files in ``auth-token`` that etcd could not load."""
    kind, *pairs = launch.settings.value(_SETTING).split(",")
    if kind != "jwt":
        return
    options = {name: value for name, _equals, value in (pair.partition("=") for pair in pairs)}
    private, public = (
        find_input_file(launch, _SETTING, options[name]) if options.get(name) else None
        for name in ("priv-key", "pub-key")
    )
    if options.get("sign-method", "").startswith("HS"):  # the private key is any secret, and the public key is unused
        yield from find_input_obstacles(launch, private, lambda content: "" if content else "is empty")
        yield from find_input_obstacles(launch, public)
        return
    yield from find_input_obstacles(launch, private, lambda content: pem.find_key_fault(content) if content else "")
    yield from find_input_obstacles(launch, public, _find_public_key_fault)
    # etcd treats an empty file like a missing option, and needs only one of the two keys.
    contents = [read_content(key.file) if key is not None else None for key in (private, public)]
    if contents.count(b"") == sum(bool(options.get(name)) for name in ("priv-key", "pub-key")):
        yield from (key.obstacle("is empty") for key in (private, public) if key is not None)
    elif private is not None and public is not None and pem.are_different_keys(contents[0] or b"", contents[1] or b""):
        yield public.obstacle(f"does not fit the private key {private.file.path}")


def _find_public_key_fault(content: bytes) -> str:
    """Return why a file is not usable as a public key, or an empty string."""
    is_usable = not content or any(pem.is_complete(block.der) for block in pem.parse_blocks(content))
    return "" if is_usable else "has no valid public key in PEM format"
