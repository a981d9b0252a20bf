# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Print progress from action plugins, and build the commands that messages suggest."""

from __future__ import annotations

import os
import shlex
import typing as t

from ansible.utils.display import Display

from ...module_utils._core.text import escape_unprintable, format_extra_vars_option
from .compat import is_output_human_readable


def playbook_command(playbook: str, variables: t.Mapping[str, t.Any], limit: t.Sequence[str] = ()) -> str:
    """Build the ``ansible-playbook`` command line for a playbook, with this run's inventories and optional limit.

    :param playbook: the full name, such as ``quorum.etcd.status``.
    :param limit: the inventory hosts for ``--limit``. The option is omitted if there are none.
    """
    sources = variables.get("ansible_inventory_sources") or ()
    inventories = [os.path.relpath(path) for path in sources if os.path.exists(path)]
    group = str(variables.get("etcd_inventory_group") or "etcd")
    return " ".join(
        [
            "ansible-playbook",
            *(f"-i {shlex.quote(path)}" for path in inventories),
            playbook,
            *([f"--limit {shlex.quote(','.join(limit))}"] if limit else []),
            *([format_extra_vars_option("etcd_inventory_group", group)] if group != "etcd" else []),
        ]
    )


def show(text: str, *, secret: bool = False) -> None:
    """Print text on the controller, unless the stdout callback produces machine-readable output such as JSON.

    Unprintable characters are escaped.

    :param secret: whether to keep the text out of Ansible's log file.
    """
    if is_output_human_readable():
        Display().display(escape_unprintable(text), screen_only=secret)


def show_detail(text: str) -> None:
    """Print text like ``show``, but only with ``-v``."""
    if Display().verbosity:
        show(text)
