# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``restore_keys``, and interprets the point in time in the controller's time zone."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Action, Result, with_moment_as_epoch


class ActionModule(Action):
    """An action that passes the point in time to the module as seconds since the epoch."""

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module ``restore_keys`` with ``moment`` converted to seconds since the epoch.

        A time without a zone is in the controller's time zone.
        """
        return self.call("restore_keys", with_moment_as_epoch(options), variables)
