# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name the etcd releases that the tests run. Use these names instead of version numbers in tests with real servers.

The tools in this directory run without PyYAML, so this module finds the recommended releases with a pattern.
"""

from __future__ import annotations

import re
from pathlib import Path

_DATA_FILE = Path(__file__).resolve().parents[2] / "plugins/plugin_utils/_desired/releases/etcd_releases.yml"
RECOMMENDED = {
    line: release for release, line in re.findall(r"(?m)^ +recommended: ((\d+\.\d+)\.\d+)", _DATA_FILE.read_text())
}

# The Go module proxy cannot serve etcd 3.4, so the tests use the package of Debian 12.
ETCD_3_4 = "3.4.23"
ETCD_3_5 = RECOMMENDED["3.5"]
ETCD_3_6 = RECOMMENDED["3.6"]
ETCD_3_7 = RECOMMENDED["3.7"]

ALL_VERSIONS = tuple(
    ETCD_3_4 if minor_version == "3.4" else RECOMMENDED[minor_version]
    for minor_version in sorted(RECOMMENDED, key=lambda text: [int(number) for number in text.split(".")])
)
"""One release of each supported minor version, the oldest first."""
OLDEST_VERSION, NEWEST_VERSION = ALL_VERSIONS[0], ALL_VERSIONS[-1]

# Tests that change the patch release only need another version number, so this release is a renumbered ETCD_3_6.
EARLIER_ETCD_3_6 = "3.6.14"
# This release counts a machine that has vanished without closing its connections as connected for minutes.
ETCD_WITHOUT_PEER_TIMEOUT = "3.6.16"


def versions_since(first: str) -> tuple[str, ...]:
    """Return ``first`` and the later releases of ``ALL_VERSIONS``."""
    return ALL_VERSIONS[ALL_VERSIONS.index(first) :]


def versions_except(omitted: str) -> tuple[str, ...]:
    """Return ``ALL_VERSIONS`` without one release."""
    return tuple(version for version in ALL_VERSIONS if version != omitted)
