# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns one host's part of the cluster plans."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.hosts import rescued_failure_digest


class ActionModule(Action):
    """An action that returns the host's plan, or fails if the host's cluster was refused."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Return this host's part of the registered ``plans``, which is a failed result if its cluster was refused.

        ``rescued`` is a digest of the host's last rescued failure, or an empty string.
        """
        part = variables[arguments["plans"]]["hosts"][variables["inventory_hostname"]]
        return {"changed": False, **part, "rescued": rescued_failure_digest(variables)}
