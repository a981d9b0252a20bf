# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the functions of ansible-core 2.19 that the tests use, also on older releases."""

from __future__ import annotations

import inspect
import typing as t
from pathlib import Path

from ansible.parsing.dataloader import DataLoader

_DATA_TAGGING = "trusted_as_template" in inspect.signature(DataLoader.load_from_file).parameters
_TRUSTING: dict[str, t.Any] = {"trusted_as_template": True} if _DATA_TAGGING else {}

if _DATA_TAGGING or t.TYPE_CHECKING:
    from ansible.template import trust_as_template
else:

    def trust_as_template(value: t.Any) -> t.Any:
        """Return the value unchanged, because older releases trust all templates."""
        return value


# The variable omit of older releases.
OMIT: dict[str, t.Any] = {} if _DATA_TAGGING else {"omit": "__omit_place_holder__"}


def load_templates(path: Path) -> t.Any:
    """Load a YAML file, and trust its templates."""
    return DataLoader().load_from_file(str(path), **_TRUSTING)


__all__ = ("OMIT", "load_templates", "trust_as_template")
