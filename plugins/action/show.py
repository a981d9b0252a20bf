# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints a string without Ansible's JSON formatting."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.output import show


class ActionModule(Action):
    """An action that prints the option ``text`` on the controller."""

    _requires_connection = False

    def act(self, arguments: Result, _variables: Result) -> Result:
        """Print the option ``text``, and return it as ``msg`` in an unchanged result."""
        show(arguments["text"])
        return {"changed": False, "msg": arguments["text"]}
