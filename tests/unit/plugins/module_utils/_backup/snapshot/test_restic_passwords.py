# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The password in a repository's URL appears in no message, whichever characters it contains."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic

# The answer of restic 0.14 to a URL that Go cannot parse.
RESTIC = """#!/bin/sh
echo 'Fatal: parsing repository location failed: parse "{url}": invalid port ":Xq7a" after host' >&2
exit 1
"""


@pytest.mark.parametrize("password", ["Xq7a/Xq7b", "Xq7a/Xq7b+c/Xq7d==", "Xq7a?Xq7b", "Xq7a#Xq7b@Xq7c"])
@pytest.mark.parametrize("is_in_file", [False, True])
def test_a_password_that_is_not_encoded_is_masked(password: str, is_in_file: bool, tmp_path: Path) -> None:
    url = f"http://backup:{password}@backup.example.com/etcd"
    program, location = tmp_path / "restic", tmp_path / "location"
    program.write_text(RESTIC.format(url=url))
    program.chmod(0o755)
    location.write_text(f"rest:{url}\n")
    environment = {"RESTIC_REPOSITORY_FILE": str(location)} if is_in_file else {"RESTIC_REPOSITORY": f"rest:{url}"}
    repository = Restic("etcd", environment, str(program))

    with pytest.raises(SnapshotError, match=r"backup\.example\.com") as failure:
        repository.identify()

    assert "Xq7" not in str(failure.value)
    assert repository.masked_place == "rest:http://backup.example.com/etcd"
