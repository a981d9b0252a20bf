# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the documentation site in ``.cache/docsite/html``: the guides, and a page for each module, plugin and role.

    python -m tests.tools.docsite

The guides are the Markdown files of the repository, and the README is the start page. A link to a file that is not part
of the site leads to the public repository. If there is no public repository, the site shows the path of the file.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import PurePosixPath

from . import environment
from .environment import CACHE, PUBLISH, ROOT
from .pages import repository_url, with_links

SITE = CACHE / "docsite"
SOURCE = SITE / "source"
SETTINGS = ROOT / "docs" / "docsite"
PICTURES = list(ROOT.glob("docs/**/*.svg"))

# The site has all these pages in one directory, so a page keeps its URL when it moves to another folder.
MANUAL = [page for page in ROOT.glob("docs/*/*.md") if page.parent != SETTINGS]

# Replaces a reference to a label that exists only in Ansible's own documentation.
CALLBACKS = "`its documentation <https://docs.ansible.com/ansible/latest/plugins/callback.html>`__"

# antsibull-docs writes a button for the repository even if its URL in galaxy.yml is empty.
_BUTTON_WITHOUT_URL = re.compile(r'(?m)^ *- title: .*\n *url: ""\n(?: *external: .*\n)?')
_DIRECTIVE_WITHOUT_BUTTONS = re.compile(r"(?m)^\.\. ansible-links::\n(?!\s*- title:)")

# The files of the repository that have a different name on the site.
NAMES = {"README.md": "index.md", "docs/README.md": "guides.md", "CHANGELOG.md": "changelog.md"}


def _site_url(path: PurePosixPath) -> str | None:
    if path.parent == PurePosixPath("plugins/modules"):
        return f"reference/{path.stem}_module.rst"
    if str(path) in NAMES or ROOT / path in (*MANUAL, *PICTURES):
        return NAMES.get(str(path), path.name)
    return repository_url(path)


def write_sources() -> None:
    """Write the source files for Sphinx."""
    shutil.rmtree(SITE, ignore_errors=True)
    (SOURCE / "reference").mkdir(mode=0o755, parents=True)
    options = ("--use-current", "--squash-hierarchy", "--fail-on-error", "--dest-dir", str(SOURCE / "reference"))
    config = ("--config-file", str(SETTINGS / "antsibull-docs.cfg"))
    _call("antsibull-docs", *config, "collection", *options, "quorum.etcd")
    for page in (SOURCE / "reference").glob("*.rst"):
        text = _BUTTON_WITHOUT_URL.sub("", page.read_text())
        page.write_text(_DIRECTIVE_WITHOUT_BUTTONS.sub("", text))
    for page in (SOURCE / "reference").glob("*_callback.rst"):
        page.write_text(page.read_text().replace(":ref:`callback_plugins`", CALLBACKS))
    for page in [*MANUAL, *(ROOT / path for path in NAMES)]:
        name = NAMES.get(page.relative_to(ROOT).as_posix(), page.name)
        (SOURCE / name).write_text(with_links(page, _site_url))
    for picture in PICTURES:
        shutil.copy(picture, SOURCE)
    with (SOURCE / "index.md").open("a") as start:
        start.write(f"\n{(SETTINGS / 'navigation.md').read_text()}")


def _call(program: str, *arguments: str) -> None:
    subprocess.run([PUBLISH.program(program), *arguments], env=environment.variables(), check=True)


def main() -> int:
    try:
        write_sources()
        settings = ("--fail-on-warning", "--keep-going", "--quiet", "--conf-dir", str(SETTINGS))
        _call("sphinx-build", *settings, str(SOURCE), str(SITE / "html"))
    except subprocess.CalledProcessError as error:
        return int(error.returncode)
    print(f"the site begins at {SITE / 'html' / 'index.html'}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
