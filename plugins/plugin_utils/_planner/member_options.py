# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the options ``-e etcd_remove_members`` and ``-e etcd_replace_members`` for the remedies of a run.

Ansible uses only the last option for a variable. The user follows the remedy of a refusal or a failure at once, so its
option must keep the names that the run was given. A note or a finding is for a later day, when these names may belong
to other members, so its option has only its own names.
"""

from __future__ import annotations

import re
import typing as t

from ...module_utils._core.text import format_extra_vars_option

_REMOVE, _REPLACE = "etcd_remove_members", "etcd_replace_members"
# The two forms that ``format_extra_vars_option`` writes. Punctuation after the plain form belongs to the sentence.
_OPTION_PATTERNS = {
    variable: re.compile(rf"-e {variable}=[\w@%+:./,-]+(?<![.,:])|-e '\{{{variable}: \[.*?\]\}}'")
    for variable in (_REMOVE, _REPLACE)
}


def format_remove_option(given: t.Iterable[str], added: t.Iterable[str]) -> str:
    """Return the option that repeats a run with more names in etcd_remove_members."""
    return format_extra_vars_option(_REMOVE, list(dict.fromkeys([*given, *added])))


def format_replace_option(given: t.Iterable[str], added: t.Iterable[str]) -> str:
    """Return the option that repeats a run with more names in etcd_replace_members."""
    return format_extra_vars_option(_REPLACE, list(dict.fromkeys([*given, *added])))


def advise_on_combining(advice: t.Sequence[str]) -> t.Iterator[str]:
    """Yield how to follow several pieces of advice whose options would override each other.

    The names are not merged, because only the user knows which of these members are gone. This function searches the
    printed text, because hosts also give advice.
    """
    for variable, pattern in _OPTION_PATTERNS.items():
        options_by_text = [set(pattern.findall(text)) for text in advice]
        # Several options in one piece of advice are alternatives, which must not be combined.
        if len({option for options in options_by_text if len(options) == 1 for option in options}) > 1:
            yield (
                f"Ansible uses only the last option for {variable}. To name several members, list them in one option, "
                "separated by commas."
            )


def with_advice_on_combining(text: str) -> str:
    """Append the result of ``advise_on_combining`` to a text that has one line for each piece of advice."""
    return "\n".join([text, *advise_on_combining(text.splitlines())])
