# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rewrite the relative links of Markdown pages that are shown outside the repository."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path, PurePosixPath

import yaml

from .environment import ROOT

REPOSITORY: str = yaml.safe_load((ROOT / "galaxy.yml").read_text())["repository"]
"""The URL of the public repository, or an empty string if there is none."""

# [text](path#anchor), where the target is neither a URL nor a heading of the same page
_RELATIVE_LINK = re.compile(r"\[(?P<text>[^\[\]]*)\]\((?![a-z]+:|#)(?P<path>[^)#\s]+)(?P<anchor>#[^)\s]*)?\)")


def with_links(page: Path, url_for: t.Callable[[PurePosixPath], str | None]) -> str:
    """Return the text of a page, with each relative link replaced by the result of ``url_for``.

    ``url_for`` receives the path of the target from the root of the repository. If it returns ``None``, the link
    becomes plain text that names this path.
    """

    def replace(link: t.Match[str]) -> str:
        target = PurePosixPath((page.parent / link["path"]).resolve().relative_to(ROOT))
        url = url_for(target)
        if url is None:
            return f"{link['text']} (`{target}`)"
        return f"[{link['text']}]({url}{link['anchor'] or ''})"

    return _RELATIVE_LINK.sub(replace, page.read_text())


def repository_url(path: PurePosixPath, repository: str = REPOSITORY) -> str | None:
    """Return the URL of a file or directory in the public repository, or ``None`` if there is no such repository."""
    if not repository:
        return None
    kind = "raw" if path.suffix == ".svg" else "tree" if (ROOT / path).is_dir() else "blob"
    return f"{repository}/{kind}/main/{path}"
