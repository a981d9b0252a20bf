# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the archive in ``.cache/galaxy``, and run Ansible Galaxy's import checks on it. A warning is a failure.

    python -m tests.tools.galaxy

Galaxy shows each README without the other files, so the READMEs in the archive link to the public repository. The
linters that Galaxy also runs are separate stages.

Galaxy rejects a collection without a repository URL. While ``galaxy.yml`` has no such URL, the archive names the
checkout as its repository, so that the other checks can run. That archive is not meant to be distributed.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys

import yaml

from . import environment
from .environment import CACHE, PUBLISH, ROOT
from .pages import REPOSITORY, repository_url, with_links

ARCHIVE = CACHE / "galaxy"
SOURCE = CACHE / "galaxy-source"


def write_source() -> None:
    """Copy the checkout, and adapt the copy to Galaxy."""
    shutil.rmtree(SOURCE, ignore_errors=True)
    shutil.copytree(ROOT, SOURCE, ignore=shutil.ignore_patterns(".git", ".cache", ".venv", "tests"))
    if REPOSITORY:
        for page in (ROOT / "README.md", *ROOT.glob("roles/*/README.md")):
            (SOURCE / page.relative_to(ROOT)).write_text(with_links(page, repository_url))
    else:
        print("galaxy.yml has no repository, so Galaxy would reject the collection. Checking everything else.")
        metadata = yaml.safe_load((ROOT / "galaxy.yml").read_text())
        (SOURCE / "galaxy.yml").write_text(yaml.safe_dump({**metadata, "repository": ROOT.as_uri()}))


def main() -> int:
    shutil.rmtree(ARCHIVE, ignore_errors=True)
    ARCHIVE.mkdir()
    write_source()
    done = subprocess.run(
        [PUBLISH.program("python"), "-m", "galaxy_importer.main", f"--git-clone-path={SOURCE}", "--output-path=."],
        cwd=ARCHIVE,
        env={
            **environment.variables(),
            "GALAXY_IMPORTER_CHECK_REQUIRED_TAGS": "true",
            "GALAXY_IMPORTER_RUN_ANSIBLE_LINT": "false",
        },
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    print(done.stdout)
    return done.returncode or bool(re.search("^(WARNING|ERROR)", done.stdout, re.MULTILINE))


if __name__ == "__main__":
    sys.exit(main())
