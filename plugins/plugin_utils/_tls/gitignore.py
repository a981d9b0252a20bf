# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Edit the content of the CA directory's ``.gitignore``. This module does no I/O."""

from __future__ import annotations

import typing as t

GITIGNORE = ".gitignore"


def key_pattern(name: str) -> str:
    """Return the pattern for an unencrypted CA key. The slash distinguishes it from a line that the user has added."""
    return f"/{name}"


def edit_patterns(text: str, *, present: t.Iterable[str] = (), absent: t.Container[str] = ()) -> str:
    """Return the content with and without these patterns. All other lines are kept, because they may be the user's."""
    lines = text.splitlines()
    edited = [*(line for line in lines if line not in absent), *(line for line in present if line not in lines)]
    return text if edited == lines else "".join(f"{line}\n" for line in edited)
