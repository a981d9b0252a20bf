# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders the systemd units for scheduled backups, and runs the module that installs them."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._desired import backup


class ActionModule(Action):
    """An action that renders the schedule's files on the controller and passes them to the module."""

    def act(self, options: Result, variables: Result) -> Result:
        """Render the files of the schedule, and run the module ``backup_schedule`` with them.

        A user sets the documented options, whereas the role passes a prepared ``schedule``. Without files, the module
        removes the schedule.
        """
        schedule = options.pop("schedule", None)
        if options.get("every"):
            from ..modules.backup_schedule import argument_spec  # imported late: the role needs neither
            from ..plugin_utils._backups.schedule_options import build_schedule, require_valid_options

            # Paths refer to the host, so they must not be expanded on the controller. With no_log, Ansible would mask
            # each restic value in all later output.
            spec = {
                name: {**option, "type": "str" if option["type"] == "path" else option["type"], "no_log": False}
                for name, option in argument_spec().items()
            }
            _validated, arguments = self.validate_argument_spec(argument_spec=spec)
            require_valid_options(arguments)
            schedule = build_schedule(arguments)
            options = {name: arguments[name] for name in ("service", "config_dir", "release_dir", "owner")}
        elif schedule:
            secrets = [options.pop(name, None) for name in ("restic", "user", "password")]
            schedule = {**schedule, "environment": backup.timer_environment(*secrets)} if schedule["every"] else {}
        if schedule:
            options["files"] = backup.render_schedule_files({**schedule, **options})
        return self.call("backup_schedule", options, variables)
