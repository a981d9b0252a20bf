# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the steps of a task from its section of the manual, and rewrite its samples.

``docs/development/testing.md`` describes the code blocks that a task can have.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t
from pathlib import Path

_BLOCK = re.compile(r"^```(?P<language>\w+)\n(?P<text>.*?)^```$", re.MULTILINE | re.DOTALL)
_HEADING = re.compile(r"^##+ ", re.MULTILINE)
_PROMPTED_COMMAND = re.compile(r"\$ (.+)\n")
_CRONTAB_LINE = re.compile(r"(?:[\d*/,-]+ ){5}(.+)\n")
_INVENTORY_COMMENT = "# inventory.yml\n"


@dataclasses.dataclass(frozen=True)
class Edit:
    """A replacement of lines in the inventory. Without ``old_lines``, the edit replaces the whole inventory."""

    old_lines: str
    new_lines: str

    def apply(self, inventory: str) -> str:
        """Return the edited inventory.

        :raises ValueError: the inventory does not contain the old lines exactly once.
        """
        if not self.old_lines:
            return self.new_lines
        parts = f"\n{inventory}".split(f"\n{self.old_lines}")
        if len(parts) != 2:
            raise ValueError(f"these lines are not in the inventory exactly once:\n{self.old_lines}")
        return f"\n{self.new_lines}".join(parts)[1:]


@dataclasses.dataclass(frozen=True)
class Command:
    """A shell command, with the sample of its output if the page has a sample."""

    line: str
    sample: str | None = None


@dataclasses.dataclass(frozen=True)
class Task:
    """A section of a page, without its subsections."""

    page: Path
    heading: str

    def __str__(self) -> str:
        return f"{self.page.name}: {self.heading}"

    def read_steps(self) -> list[Edit | Command]:
        """Return the edits and commands in the order of the page.

        :raises ValueError: the section is missing, or has a code block that cannot be executed.
        """
        steps: list[Edit | Command] = []
        for block in self._find_blocks(self.page.read_text()):
            previous = steps[-1] if steps else None
            if _is_sample(block) and isinstance(previous, Command) and previous.sample is None:
                steps[-1] = Command(previous.line, block["text"])
            else:
                steps.append(_parse_step(block["language"], block["text"]))
        return steps

    def read_samples(self) -> list[str]:
        return [block["text"] for block in self._find_blocks(self.page.read_text()) if _is_sample(block)]

    def write_samples(self, samples: t.Sequence[str]) -> None:
        """Replace the samples of the section, in their order."""
        text = self.page.read_text()
        blocks = list(filter(_is_sample, self._find_blocks(text)))
        assert len(blocks) == len(samples), f"{self} has changed during the test"
        for block, sample in reversed(list(zip(blocks, samples))):
            text = text[: block.start("text")] + sample + text[block.end("text") :]
        self.page.write_text(text)

    def _find_blocks(self, text: str) -> list[re.Match[str]]:
        heading = re.search(rf"(?m)^##+ {re.escape(self.heading)}$", text)
        if heading is None:
            raise ValueError(f"no such section: {self}")
        next_heading = _HEADING.search(text, heading.end())
        return list(_BLOCK.finditer(text, heading.end(), next_heading.start() if next_heading else len(text)))


def _is_sample(block: re.Match[str]) -> bool:
    return block["language"] == "text" and not _CRONTAB_LINE.fullmatch(block["text"])


def _parse_step(language: str, text: str) -> Edit | Command:
    if language == "yaml" and text.startswith(_INVENTORY_COMMENT):
        return Edit("", text)
    if language == "diff":
        lines = text.splitlines(keepends=True)
        old_lines = "".join(line[1:] for line in lines if not line.startswith("+"))
        new_lines = "".join(line[1:] for line in lines if not line.startswith("-"))
        return Edit(old_lines, new_lines)
    command = (_PROMPTED_COMMAND if language == "console" else _CRONTAB_LINE).fullmatch(text)
    if command is None:
        raise ValueError(f"this block is neither an edit, nor one command, nor the sample of a command:\n{text}")
    return Command(command[1])
