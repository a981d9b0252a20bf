# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the commands and the files of the README, of ``docs/guides/tutorial.md``, and of the pages that continue it."""

from __future__ import annotations

import re
import shlex
import string
import typing as t
from pathlib import Path

README = Path(__file__).resolve().parents[3] / "README.md"
GUIDES = README.parent / "docs" / "guides"
PAGE = GUIDES / "tutorial.md"
VALUES_STEP = 1

_ASSIGNMENT = re.compile(r"^(\w+)=(\S+)", re.MULTILINE)
_BASH_BLOCK = re.compile(r"^```bash\n(.*?)^```$", re.MULTILINE | re.DOTALL)
_PROMPTED_COMMAND = re.compile(r"^ *\$ (.+)$", re.MULTILINE)
_ROOT_COMMAND = re.compile(r"^ *# (.+)$", re.MULTILINE)
_FAILING_COMMAND = re.compile(r"^(.+?) +# fails\b.*$", re.MULTILINE)
_WRITTEN_FILE = re.compile(r"^cat > (\S+) <<EOF\n(.*?)^EOF$", re.MULTILINE | re.DOTALL)


def read_steps() -> dict[int, list[str]]:
    """Return the Bash blocks of each numbered section."""
    _introduction, *parts = re.split(r"(?m)^## (\d+)\. ", PAGE.read_text())
    return {int(number): _BASH_BLOCK.findall(text) for number, text in zip(parts[::2], parts[1::2])}


def read_sections(name: str) -> dict[str, list[str]]:
    """Return the Bash blocks of another page by heading, for the sections that have any."""
    return _find_by_heading(PAGE.with_name(name), _BASH_BLOCK)


def read_commands(name: str) -> dict[str, list[str]]:
    """Return the commands of a guide without their prompts, by heading."""
    return _find_by_heading(GUIDES / name, _PROMPTED_COMMAND)


def read_root_commands(name: str) -> dict[str, list[str]]:
    """Return the commands that a guide runs as root on a host, without their prompts, by heading."""
    return _find_by_heading(GUIDES / name, _ROOT_COMMAND)


def read_readme_commands() -> dict[str, list[str]]:
    """Return the README's commands without their prompts, by heading."""
    return _find_by_heading(README, _PROMPTED_COMMAND)


def _find_by_heading(path: Path, pattern: re.Pattern[str]) -> dict[str, list[str]]:
    introduction, *parts = re.split(r"(?m)^## (.+)$", path.read_text())
    sections = {"": introduction, **dict(zip(parts[::2], parts[1::2]))}
    return {heading: pattern.findall(text) for heading, text in sections.items() if pattern.search(text)}


def read_example_values() -> dict[str, str]:
    """Return the shell variables that the reader must replace, with the values that the page shows."""
    (block,) = read_steps()[VALUES_STEP]
    return dict(_ASSIGNMENT.findall(block))


def read_example_files() -> dict[str, str]:
    """Return the content of each file that the tutorial writes with ``cat``, for the values that the page shows."""
    values = read_example_values()
    return {name: string.Template(text).substitute(values) for name, text in _WRITTEN_FILE.findall(PAGE.read_text())}


def build_script(block: str, values: t.Mapping[str, str]) -> str:
    """Return a script that sets the reader's values, if any, and runs a block.

    The script stops at the first error. A command with the comment "fails" is an error if it succeeds.
    """
    (values_block,) = read_steps()[VALUES_STEP] if values else [""]
    assignments = _ASSIGNMENT.sub(lambda found: f"{found[1]}={shlex.quote(values[found[1]])}", values_block)
    commands = _FAILING_COMMAND.sub(r"if \1; then exit 1; fi", block)
    return f"set -euo pipefail\n{assignments}{commands}"
