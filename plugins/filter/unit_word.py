# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: unit_word
short_description: (internal) Quote an argument of a command in a systemd unit
version_added: 2.0.0
description:
  - Quotes and escapes a string, so that systemd passes it to a program unchanged, as a single argument.
options:
  _input:
    description: The argument, which must not contain control characters.
    type: str
    required: true
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Print a command line for a unit
  ansible.builtin.debug:
    msg: "ExecStart=/usr/bin/cat {{ '/srv/100% full' | quorum.etcd.unit_word }}"
"""

RETURN = r"""
_value:
  description: The word for the command line.
  type: str
  sample: '"/srv/100%% full"'
"""

import typing as t

from ..module_utils._core.formats.unit_file import quote_argument


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``unit_word``."""
        return {"unit_word": quote_argument}
