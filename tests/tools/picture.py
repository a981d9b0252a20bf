# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Draw the manual's sample of an upgrade for the README, in ``docs/run.svg``. ``make samples`` runs this tool."""

from __future__ import annotations

import html
import re

from ..system.tutorial.common_tasks import UPGRADE
from ..system.tutorial.tasks import Command
from .environment import ROOT

PICTURE = ROOT / "docs" / "run.svg"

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


def draw_upgrade() -> str:
    (command,) = (step for step in UPGRADE.read_steps() if isinstance(step, Command))
    return draw(f"$ {command.line}\n{command.sample}".splitlines())


if __name__ == "__main__":
    PICTURE.write_text(draw_upgrade())
