# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``release``, and copies an archive from the controller if that is the next source."""

from __future__ import annotations

import json
import os

from ..module_utils._core.url_passwords import without_password
from ..module_utils._core.version import Version
from ..module_utils._deployment.releases.desired import GO
from ..module_utils._machine.files import read_text
from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.transfer import CopyingAction
from ..plugin_utils._desired.parse import TYPES, to_dict

_WITH_URLS = ("sources", "passwords_from")
_CHECKSUMS = os.path.join(os.path.dirname(os.path.dirname(__file__)), "plugin_utils", "_checksums.json")


class ActionModule(CopyingAction):
    """An action that adds the upstream checksums to the options and hides the passwords in URLs."""

    module = "release"

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module with the upstream checksums added, and with the passwords in ``sources`` masked."""
        result = super().act(with_checksums(with_separate_passwords(options)), variables)
        # A real build reports its own progress.
        if self._task.check_mode and {"source": GO, "ok": True, "reason": ""} in result.get("attempts", ()):
            host = variables["inventory_hostname"]
            show(f"{host}: etcd {options['version']} must be built from source, which takes a few minutes")
        return result


def with_separate_passwords(options: Result) -> Result:
    """Return the options with URL passwords moved to ``passwords_from``, which Ansible does not log."""
    try:
        sources, known = (list(map(str, TYPES["list"](options.get(name) or []))) for name in _WITH_URLS)
    except ValueError:
        return options  # the module reports the invalid option
    with_passwords = [url for url in (*sources, *known) if without_password(url) != url]
    masked = {"sources": list(map(without_password, sources))} if sources else {}
    return {**options, **masked, "passwords_from": with_passwords}


def with_checksums(options: Result) -> Result:
    """Return the options with the upstream SHA-256 checksums of the version added to ``checksums``.

    The user's checksums take precedence.

    ``docs/guides/releases.md`` gives the origin of the upstream checksums. Nothing is added for a version that is not
    listed: the module verifies it with the ``SHA256SUMS`` file next to its archive.
    """
    version = str(Version.parse_or_none(str(options.get("version"))))
    upstream = json.loads(read_text(_CHECKSUMS)).get(version)
    checksums = {version: upstream} if upstream else {}
    try:
        for written_version, own in to_dict(options.get("checksums")).items():
            checksums[written_version] = {**checksums.get(written_version, {}), **own}
    except (TypeError, ValueError):
        return options  # the module reports the invalid option
    return {**options, "checksums": checksums}
