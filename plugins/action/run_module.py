# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs each module that ``meta/runtime.yml`` routes to this action plugin."""

from __future__ import annotations

from ..plugin_utils._ansible.action import ModuleAction, Result, find_module_name


class ActionModule(ModuleAction):
    """An action that passes its options to the task's module, and filters the result."""

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module that the task names."""
        return self.call(find_module_name(self._task.action), options, variables)

    def _options(self) -> Result:
        """Return the task's arguments, which the module validates."""
        return dict(self._task.args)
