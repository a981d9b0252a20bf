# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remembers on the controller whether a host has DNS records of this inventory."""

from __future__ import annotations

from pathlib import Path

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.dns_group import DEDICATED_GROUP, VARIABLE, choose_group, marker_path


class ActionModule(Action):
    """An action that creates or removes the marker file of a host in the group ``dns``."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Update the marker file, which does not count as a change of the host. A failure is only a warning."""
        path = marker_path(variables, str(variables["inventory_hostname"]))
        if not path or self._task.check_mode:
            return {"changed": False}
        marker = Path(path)
        try:
            if not arguments["has_records"]:
                if marker.exists():
                    marker.unlink()
            elif not choose_group(variables["groups"], None).is_explicit and VARIABLE not in variables:
                marker.parent.mkdir(parents=True, exist_ok=True)
                if not marker.exists():
                    marker.touch()
            _remove_markers_of_deleted_hosts(marker, variables)
        except OSError as error:
            warning = (
                f"{marker.parent} cannot be changed ({error.strerror}), so later runs do not know which hosts have DNS "
                f"records. Rename the group dns to {DEDICATED_GROUP}, which needs no such directory."
            )
            return {"changed": False, "warnings": [warning]}
        return {"changed": False}


def _remove_markers_of_deleted_hosts(marker: Path, variables: Result) -> None:
    """Remove the files next to ``marker`` whose hosts are no longer in the inventory."""
    # Runs that share only their first inventory source have the same directory, but different hosts.
    if len(variables["ansible_inventory_sources"]) > 1:
        return
    current = {Path(marker_path(variables, str(host))) for host in variables["groups"]["all"]}
    for path in set(marker.parent.glob(f"*{marker.suffix}")) - current:
        path.unlink(missing_ok=True)
