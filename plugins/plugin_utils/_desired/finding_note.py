# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the notes in a plan that users can accept like findings."""

from __future__ import annotations

import dataclasses

from ...module_utils._core.errors import Problem


@dataclasses.dataclass(frozen=True)
class FindingNote:
    """A note about a risk that the cluster will have after the run.

    :ivar code: the code of the finding, with which ``etcd_accepted_findings`` hides the note.
    :ivar findings: the findings that the note shows in full, each with a host as its subject.
    """

    code: str
    text: str
    findings: tuple[Problem, ...] = ()

    def __str__(self) -> str:
        """Format the note as ``TEXT [CODE]``."""
        return f"{self.text} [{self.code}]"
