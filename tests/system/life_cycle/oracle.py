# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts a cluster's keys from the acknowledged writes and their times, without any knowledge of the collection."""

from __future__ import annotations

import typing as t

Keys = t.Mapping[str, str]

PRECISION_SECONDS = 1.0
"""A restored point in time may include writes that were made up to this much later."""


class Oracle:
    """The keys that clients could read at each time. Times are seconds since the epoch, and must not decrease.

    A restore is a change like any other, so the times between its target and the restore keep their keys.
    """

    def __init__(self) -> None:
        self._states: list[tuple[float, Keys]] = [(float("-inf"), {})]

    @property
    def keys(self) -> Keys:
        """The keys that the cluster must have now."""
        return self._states[-1][1]

    def put(self, key: str, value: str, acknowledged: float) -> None:
        self._states.append((acknowledged, {**self.keys, key: value}))

    def delete(self, key: str, acknowledged: float) -> None:
        self._states.append((acknowledged, {name: value for name, value in self.keys.items() if name != key}))

    def restore(self, target: float, finished: float, prefix: str = "") -> None:
        """Return the keys with ``prefix`` to their state at the time ``target``."""
        kept = {key: value for key, value in self.keys.items() if not key.startswith(prefix)}
        restored = {key: value for key, value in self.keys_at(target).items() if key.startswith(prefix)}
        self._states.append((finished, {**kept, **restored}))

    def keys_at(self, target: float) -> Keys:
        """Return the keys at a time.

        :raises ValueError: the keys changed so soon after that time that several results would be correct.
        """
        if any(target < changed <= target + PRECISION_SECONDS for changed, _keys in self._states):
            raise ValueError(f"the keys changed within {PRECISION_SECONDS:g} s after {target}")
        return next(keys for changed, keys in reversed(self._states) if changed <= target)

    def differences(self, found: Keys) -> list[str]:
        """Describe each key in which ``found`` differs from the expected keys."""
        return [
            f"{key}: expected {self.keys.get(key)!r}, found {found.get(key)!r}"
            for key in sorted({*self.keys, *found})
            if self.keys.get(key) != found.get(key)
        ]
