# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``history_info``, and interprets times in the controller's time zone."""

from __future__ import annotations

import time

from ansible.module_utils.parsing.convert_bool import boolean

from ..module_utils._core.duration import parse_point_in_time
from ..module_utils._core.errors import InvalidInput
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import hide_connection_output, hide_result
from ..plugin_utils._ansible.output import playbook_command
from ..plugin_utils._reports.history.table import format_history

_TIMES = ("since", "until")


class ActionModule(Action):
    """An action that keeps the values of keys out of Ansible's logs."""

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module with times as seconds since the epoch and no empty options, and add a table as ``msg``."""
        now, options = time.time(), {name: value for name, value in options.items() if value not in ("", None)}
        try:
            options.update(
                {name: str(parse_point_in_time(str(options[name]), now)) for name in _TIMES if name in options}
            )
        except ValueError as error:
            raise InvalidInput(f"{error}.") from None
        has_values = boolean(options.get("values") or False, strict=False)
        if has_values:
            hide_connection_output(self._connection)
        result = self.call("history_info", options, variables)
        if "changes" in result:
            keys = options.get("keys") or []
            restore = playbook_command("quorum.etcd.restore", variables)
            result["msg"] = format_history(result, keys.split(",") if isinstance(keys, str) else keys, restore)
            if has_values:
                hide_result(result)
        return result
