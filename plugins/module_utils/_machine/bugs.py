# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe an exception that the collection did not expect, so that users can tell a bug from a refusal."""

from __future__ import annotations

import traceback

from .._core.errors import QuorumError

COLLECTION_VERSION = "3.0.0"  # hosts have no galaxy.yml

_PACKAGE = "ansible_collections.quorum.etcd.plugins."


def describe_bug(error: BaseException) -> QuorumError:
    """Return an error that names the exception, its place and the collection's version, with a ``traceback``."""
    return QuorumError(
        bug_text(error),
        remedy="Run again with -v, which prints the traceback, and send the output to the collection's maintainers.",
        traceback="".join(traceback.format_exception(type(error), error, error.__traceback__)),
    )


def bug_text(error: BaseException) -> str:
    """Return a sentence that names the exception, the last place in the collection's code, and the version."""
    places = [
        (frame.f_globals.get("__name__", ""), frame, line) for frame, line in traceback.walk_tb(error.__traceback__)
    ]
    own = [place for place in places if place[0].startswith(_PACKAGE)] or places
    where = ""
    for module, frame, line in own[-1:]:
        where = f" in {module.replace(_PACKAGE, '').replace('.', '/')}.py:{line} ({frame.f_code.co_name})"
    subject = "Unless the system is at fault, this" if isinstance(error, OSError) else "This"
    return f"{subject} is a bug in quorum.etcd {COLLECTION_VERSION}: {type(error).__name__}: {error}{where}."
