# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``kv``, unless a value is too large to be copied to the host."""

from __future__ import annotations

from ..module_utils._core.limits import check_key_value
from ..plugin_utils._ansible.action import ModuleAction, Result


class ActionModule(ModuleAction):
    """An action that checks the limits of values first, because Ansible makes several copies of a module's options."""

    module = "kv"

    def act(self, options: Result, variables: Result) -> Result:
        """Check the size of each value, and run the module, which validates the types of the options."""
        check_key_value(str(options.get("key") or ""), options.get("value"))
        if isinstance(options.get("data"), dict):
            for key, value in options["data"].items():
                check_key_value(str(key), value)
        return super().act(options, variables)
