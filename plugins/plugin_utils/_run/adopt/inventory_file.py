# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the inventory of adopted clusters, without ever overwriting a different inventory."""

from __future__ import annotations

import difflib
import os

from ....module_utils._core.text import format_extra_vars_option
from ....module_utils._machine.files import read_text
from ..._adoption.inventory import has_same_content
from ..._ansible.output import show
from ..._planner.refusals import Refusals

DEFAULT_FILE_NAME = "inventory.yml"


def choose_path(requested: str | None, inventory_dir: str) -> str:
    """Return the absolute path of the new inventory, which by default is next to the current inventory."""
    directory = os.getcwd() if is_host_list(inventory_dir) else inventory_dir
    return os.path.abspath(os.path.expanduser(requested or os.path.join(directory, DEFAULT_FILE_NAME)))


def is_host_list(inventory_dir: str) -> bool:
    """Return whether the current inventory is a host list, for which ``inventory_dir`` is the string ``None``."""
    return not os.path.isabs(inventory_dir)


def write_inventory(path: str, text: str, refusals: Refusals, *, check_mode: bool, diff: bool) -> bool:
    """Write the inventory unless an equivalent file exists, and return whether that is a change.

    A file is equivalent if it differs only in comments and layout.
    """
    present = read_text(path)
    if not present:  # the file is missing, or a killed run left it empty
        if not check_mode:
            try:
                with open(path, "w", encoding="utf-8") as file:
                    file.write(text)
            except OSError as error:
                refusals.refuse("inventory-not-writable", path, problem=error.strerror)
        return True
    if present == text or has_same_content(present, text):
        return False
    shown = shortest_path(path)
    if diff:
        lines = difflib.unified_diff(present.splitlines(), text.splitlines(), shown, "running servers", lineterm="")
        show("\n".join(lines))
    other = format_extra_vars_option("etcd_inventory_file", os.path.join(os.path.dirname(shown), "adopted.yml"))
    refusals.refuse("inventory-differs", path, shown=shown, other=other)
    return False


def shortest_path(path: str) -> str:
    """Return the relative form of an absolute path if that is shorter, otherwise the path itself."""
    return min(os.path.relpath(path), path, key=len)
