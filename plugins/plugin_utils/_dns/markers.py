# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remember on the controller which hosts of the group ``dns`` have DNS records of this inventory."""

from __future__ import annotations

import typing as t
from pathlib import Path

from .._ansible.dns_group import DEDICATED_GROUP, VARIABLE, choose_group, marker_path


def update_markers(
    has_records: t.Mapping[str, bool], variables: t.Mapping[str, t.Any], *, check_mode: bool
) -> list[str]:
    """Create or remove the marker file of each host, and return a warning if that fails."""
    markers = {host: Path(path) for host in has_records if (path := marker_path(variables, host))}
    if check_mode or not markers:
        return []
    directory = next(iter(markers.values())).parent
    needs_markers = not choose_group(variables["groups"], None).is_explicit and VARIABLE not in variables
    try:
        for host, marker in markers.items():
            if marker.exists() and not has_records[host]:
                marker.unlink()
            elif needs_markers and has_records[host] and not marker.exists():
                directory.mkdir(parents=True, exist_ok=True)
                marker.touch()
        _remove_markers_of_deleted_hosts(directory, variables)
    except OSError as error:
        warning = (
            f"{directory} cannot be changed ({error.strerror}), so later runs do not know which hosts have DNS "
            f"records. Rename the group dns to {DEDICATED_GROUP}, which needs no such directory."
        )
        return [warning]
    return []


def _remove_markers_of_deleted_hosts(directory: Path, variables: t.Mapping[str, t.Any]) -> None:
    """Remove the marker files whose hosts are no longer in the inventory."""
    # Runs that share only their first inventory source have the same directory, but different hosts.
    if len(variables["ansible_inventory_sources"]) > 1:
        return
    current = {Path(marker_path(variables, str(host))) for host in variables["groups"]["all"]}
    for path in set(directory.glob("*.served")) - current:
        path.unlink(missing_ok=True)
