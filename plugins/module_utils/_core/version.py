# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and compare etcd versions, and tell which versions can promote a learner."""

from __future__ import annotations

import re
import typing as t

_VERSION = re.compile(r"v?(\d{1,4})\.(\d{1,4})\.(\d{1,4})\Z")


class Version(t.NamedTuple):
    """An exact release of etcd, such as 3.6.16. Versions compare numerically."""

    major: int
    minor: int
    patch: int

    @classmethod
    def parse(cls, text: str) -> Version:
        """Parse ``3.6.16`` or ``v3.6.16``.

        :raises ValueError: the string has another format, such as a pre-release, a range or a minor version.
        """
        match = _VERSION.match(text)
        if match is None:
            raise ValueError(f"{text!r} is not an exact version such as 3.6.16")
        return cls(*(int(number) for number in match.groups()))

    @classmethod
    def parse_or_none(cls, text: str | None) -> Version | None:
        """Parse a version, and return ``None`` if the string is missing or invalid."""
        try:
            return cls.parse(text) if text else None
        except ValueError:
            return None

    @property
    def line(self) -> str:
        """The minor version: ``3.6`` for 3.6.16."""
        return f"{self.major}.{self.minor}"

    def __str__(self) -> str:
        """Format the version as ``3.6.16``, without a leading ``v``."""
        return f"{self.major}.{self.minor}.{self.patch}"


# Older releases record a promotion in only one of etcd's two stores: after an upgrade, the voter is a learner again.
MIN_VERSION_FOR_PROMOTION = Version(3, 5, 20)


def keeps_promotions(version: Version) -> bool:
    """Return whether a member with this version permanently records the promotion of a learner."""
    return version >= MIN_VERSION_FOR_PROMOTION
