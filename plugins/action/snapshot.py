# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``snapshot``, and copies the file to the controller."""

from __future__ import annotations

import os

from ..plugin_utils._ansible.action import Result, with_moment_as_epoch
from ..plugin_utils._ansible.transfer import TransferringAction


class ActionModule(TransferringAction):
    """An action that can fetch the snapshot to the controller."""

    TRANSFERS_FILES = True

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module and, except in check mode, copy the snapshot to the controller directory ``fetch``.

        The module's own ``fetch`` option is a directory on the host.
        """
        directory = options.pop("fetch", None)
        fetch = {"fetch": os.path.expanduser(str(directory))} if directory and not self._task.check_mode else {}
        result = self._execute_with_files("snapshot", with_moment_as_epoch(options), variables, fetch=fetch)
        copied = result.pop("copied", None)
        if copied:
            result["fetched"] = os.path.join(fetch["fetch"], os.path.basename(copied[0]))
        return result
