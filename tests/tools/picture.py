# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Draw the output of an upgrade for the README, in ``docs/run.svg``.

    python -m tests.tools.picture

The upgraded cluster uses the ports of the demo, so stop the demo first.
"""

from __future__ import annotations

import html
import re
import shutil
import subprocess

from . import demo, environment
from .environment import PLAIN, ROOT
from .etcd_versions import ETCD_3_6, ETCD_3_7

PICTURE = ROOT / "docs" / "run.svg"
DIRECTORY = demo.DIRECTORY.with_name("picture")  # shares the downloaded releases with the demo
OLD_VERSION, NEW_VERSION = ETCD_3_6, ETCD_3_7

# Sizes in pixels.
_CHARACTER_WIDTH = 7.8
_LINE_HEIGHT = 20
_MARGIN = 20
_TITLE_BAR_HEIGHT = 34

_COLOURED_PARTS = re.compile(
    r"""  (?P<command>  ^\$\ .*         )
        | (?P<cluster>  ^(summary\ of\ )?cluster\ \S+:  )
        | (?P<turn>     ^\ +turn\ \d+:  )
        | (?P<heading>  NAME[A-Z ]+$    )
        | (?P<reason>   \(.*\)$         )
        | (?P<former>   \S+(?=\ →)      )
        | (?P<present>  (?<=→\ )\S+     )
    """,
    re.VERBOSE,
)
_STYLE = """
text { font: 13px ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; fill: #c9d1d9 }
.command, .cluster { fill: #ffffff; font-weight: bold }
.turn { fill: #79c0ff }
.heading, .reason { fill: #9aa4b0 }
.former { fill: #ffa198 }
.present { fill: #7ee787 }
""".strip()


def extract_reports(output: str) -> list[str]:
    """Return the lines that the collection has printed: the headline of each cluster, and the indented lines below."""
    blocks = re.findall(r"^(?:summary of )?cluster .*\n(?: +\S.*\n)+", output, re.MULTILINE)
    lines = "\n".join(blocks).replace(f"{DIRECTORY}/", "").splitlines()
    return [line for line in lines if not line.startswith(("  note:", "  to check:"))]


def _escape(line: str) -> str:
    """Escape a line for SVG, which would merge plain spaces."""
    return html.escape(line).replace(" ", "\N{NO-BREAK SPACE}")


def _colour(line: str) -> str:
    parts, end = [], 0
    for part in _COLOURED_PARTS.finditer(line):
        parts += [_escape(line[end : part.start()]), f'<tspan class="{part.lastgroup}">{_escape(part[0])}</tspan>']
        end = part.end()
    return "".join([*parts, _escape(line[end:])])


def draw(lines: list[str]) -> str:
    """Draw lines as a terminal window in SVG. The window has its own background, for light and dark pages."""
    width = round(2 * _MARGIN + _CHARACTER_WIDTH * max(map(len, lines)))
    height = _TITLE_BAR_HEIGHT + _MARGIN + _LINE_HEIGHT * len(lines)
    texts = [
        f'<text x="{_MARGIN}" y="{_TITLE_BAR_HEIGHT + _LINE_HEIGHT * row}"'
        f' textLength="{_CHARACTER_WIDTH * len(line):g}">{_colour(line)}</text>'
        for row, line in enumerate(lines, 1)
        if line
    ]
    buttons = [
        f'<circle cx="{_MARGIN + 5 + 20 * number}" cy="18" r="6" fill="{colour}"/>'
        for number, colour in enumerate(("#ff5f57", "#febc2e", "#28c840"))
    ]
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}">',
            f"<style>\n{_STYLE}\n</style>",
            f'<rect x="0.5" y="0.5" width="{width - 1}" height="{height - 1}" rx="9" fill="#161b22" stroke="#484f58"/>',
            *buttons,
            *texts,
            "</svg>",
            "",
        ]
    )


def _deploy(version: str) -> tuple[str, str]:
    """Deploy a version of etcd, and return the command and its output."""
    command = ["ansible-playbook", "-i", "inventory.yml", "quorum.etcd.site", "-e", f"etcd_version={version}"]
    done = subprocess.run(
        [PLAIN.program(command[0]), *command[1:]],
        cwd=(ROOT / demo.INVENTORY).parent,
        env={**environment.variables(), **demo.ENVIRONMENT, "ETCD_LOCAL_DIR": str(DIRECTORY)},
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    return " ".join(command), done.stdout


def main() -> None:
    environment.ensure(PLAIN)
    environment.link_collection()
    try:
        _deploy(OLD_VERSION)
        command, output = _deploy(NEW_VERSION)
    finally:
        demo.stop(DIRECTORY)
        shutil.rmtree(DIRECTORY, ignore_errors=True)
    PICTURE.write_text(draw([f"$ {command}", *extract_reports(output)]))


if __name__ == "__main__":
    main()
