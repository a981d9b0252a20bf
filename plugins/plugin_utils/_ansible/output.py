# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Output of action plugins in addition to their results. Runs on the controller."""

from __future__ import annotations

import os
import shlex
import typing as t

from ansible.utils.display import Display

from ...module_utils._core.text import printable, variable_option
from .compat import prints_for_people


def command(playbook: str, variables: t.Mapping[str, t.Any], limit: t.Sequence[str] = ()) -> str:
    """What to type for a playbook with the inventories of this run, for the hosts in ``limit``."""
    sources = variables.get("ansible_inventory_sources") or ()
    inventories = [os.path.relpath(path) for path in sources if os.path.exists(path)]
    group = str(variables.get("etcd_inventory_group") or "etcd")
    return " ".join(
        [
            "ansible-playbook",
            *(f"-i {shlex.quote(path)}" for path in inventories),
            playbook,
            *([f"--limit {shlex.quote(','.join(limit))}"] if limit else []),
            *([variable_option("etcd_inventory_group", group)] if group != "etcd" else []),
        ]
    )


def show(text: str, *, secret: bool = False) -> None:
    """Print text, unless the run's output is for programs, such as JSON. What is ``secret`` is in no log of Ansible's.

    Only Ansible's default callback and those that extend it print for people. Others get the result only.
    """
    if prints_for_people():
        Display().display(printable(text), screen_only=secret)
