# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: typed
short_description: (internal) Convert a variable to a list, a dictionary or a string
version_added: 0.1.0
description:
  - Variables from an INI inventory, from C(-e NAME=VALUE) and from a vault are strings. The roles of this collection
    use this filter to convert such strings to lists and dictionaries.
  - An empty variable becomes an empty list or dictionary, and so does V(false).
  - O(type=lines) gives a list like O(type=list), but splits a string at its line breaks instead of its commas.
  - With O(type=text), the values V(false), V(no), V(off), V(none) and V(0) become an empty string, whether they are
    booleans or strings. You can use these values to turn a variable off.
positional: type
options:
  _input:
    description:
      - The variable's value. For a list or dictionary, a string is parsed as YAML. A list may also be comma-separated.
    type: raw
    required: true
  type:
    description: The type to convert to.
    type: str
    choices:
      - list
      - lines
      - dict
      - text
    required: true
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Print each item of a list or of a string such as 192.0.2.1,192.0.2.2
  ansible.builtin.debug:
    msg: "{{ item }}"
  loop: "{{ nameservers | quorum.etcd.typed('list') }}"
"""

RETURN = r"""
_value:
  description: The list, dictionary or string.
  type: raw
  sample: [192.0.2.1, 192.0.2.2]
"""

import typing as t


def typed(value: t.Any, type: str) -> t.Any:  # noqa: A002 - the name of its option
    """Convert a variable's value to the type ``list``, ``lines``, ``dict`` or ``text``.

    Error messages do not contain the value, which may be a secret from a vault.
    """
    # Imported late: Ansible turns an error at import, such as that for an old ansible-core, into a missing filter.
    from ..plugin_utils._ansible.compat import FilterFailed
    from ..plugin_utils._desired.parse import TYPES

    if type not in TYPES:
        raise FilterFailed(f"{type!r} is not a supported type. Use one of: {', '.join(TYPES)}.")
    try:
        return TYPES[type](value)
    except ValueError as error:
        raise FilterFailed(f"The value is {error}.") from None


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``typed``."""
        return {"typed": typed}
