# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Spell a member's directories as in the files that its host already has.

A directory may be written with or without a final slash. The spelling becomes part of the unit and the settings, so
another spelling would restart the server for no reason.
"""

from __future__ import annotations

import re
import typing as t


def deployed_spellings(fields: t.Mapping[str, t.Any], files: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Return the deployed spelling of each directory in ``fields`` that differs from it at most by final slashes.

    :param fields: the values for a ``MemberSpec``, by field.
    :param files: the host's encoded ``ObservedFiles``.
    """
    if files.get("unmanaged"):
        return {}
    config_dir = re.search(r"(/[^\s=\"']*)/etcd\.env\b", files.get("unit") or "")
    deployed = {"config_dir": config_dir[1] if config_dir else None, "release": files.get("release")}
    settings = fields.get("settings")
    if not (isinstance(settings, dict) and settings.get("data-dir")):  # a setting is written as it is given
        deployed["data_dir"] = (files.get("environment") or {}).get("ETCD_DATA_DIR")
    return {
        field: path
        for field, path in deployed.items()
        if path and str(fields.get(field)).rstrip("/") == path.rstrip("/")
    }
