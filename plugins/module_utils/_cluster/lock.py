# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cluster-wide lock: a key with a lease in the cluster itself.

Without it, two concurrent runs could each find that the cluster can spare one member, and stop two. The lock of a
killed run expires after ``TTL`` seconds. Its lease may take longer, as etcd raises a lease's time to one and a half
election timeouts, which can be 75 s.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._client.client import Client, Write
from .._client.cluster import on_any
from .._core.errors import ClientError

KEY = b"/quorum.etcd/turn"
TTL = 10
RENEW = 3.0
CALL = 1.5  # timeout of one request, in seconds
WHEN_HELD = f"Run again later. The lock of a killed run expires after {TTL} s."  # the remedy


class Lock:
    """``holder`` is a short text that other runs show while they wait. ``monotonic`` returns seconds."""

    def __init__(self, holder: str, monotonic: t.Callable[[], float]) -> None:
        self._value = holder.encode()
        self._monotonic = monotonic
        self._clients: t.Sequence[Client] = ()
        self._leases: list[int] = []  # the newest, and possibly the one before it, which the key may still have
        self._granted = 0.0
        self._revision = 0
        self._tried = 0.0
        self._kept = 0.0
        self._seen = (0, 0.0)  # the revision of another run's lock, and when it was first seen

    @property
    def held(self) -> bool:
        """Whether this run certainly holds the lock: its lease cannot have expired since the last renewal."""
        return self._revision > 0 and self._monotonic() - self._kept < TTL - CALL

    def __enter__(self) -> None:
        """It ends with the block, if it was taken there."""

    def __exit__(self, *_error: object) -> None:
        self.release()

    def take(self, clients: t.Sequence[Client]) -> str:
        """Acquire the lock if it is free. Returns the other holder, or an empty string on success.

        :raises Unauthenticated, PermissionDenied: the user may not write the key.
        :raises ClientError: no server could be reached.
        """
        self._clients = tuple(clients)
        return "" if self.held else self._claim()

    def renew(self) -> None:
        """Renew the lock if that is due. Errors are ignored, as the next call tries again; check ``held``."""
        if self._revision and self._monotonic() - self._tried >= RENEW:
            with contextlib.suppress(ClientError):
                self._claim()

    def release(self) -> None:
        """Release the lock. If that fails, it expires after ``TTL`` seconds."""
        for lease in self._leases:
            self._revoke(lease)
        self._leases, self._revision = [], 0

    def _claim(self) -> str:
        """Write the key with a new lease if it is free or ours. Returns the other holder, else an empty string."""
        self._tried = self._monotonic()
        if not self._leases or self._tried - self._granted >= RENEW:
            lease = on_any(self._clients, lambda client: client.lease_grant(TTL, timeout=CALL))
            self._leases, self._granted = [*self._leases[-1:], lease], self._tried
        for _attempt in range(2):
            revision = on_any(self._clients, self._write)
            if revision is not None:
                self._revision, self._kept = revision, self._granted
                for lease in self._leases[:-1]:
                    self._revoke(lease)
                del self._leases[:-1]
                return ""
            entry = on_any(self._clients, lambda client: client.get(KEY, timeout=CALL))
            if entry is not None and entry.lease not in self._leases and not self._has_expired(entry.mod_revision):
                self._revision = 0
                return entry.value.decode("utf-8", "replace")
            # The lock has expired, or a write of this run succeeded without a response.
            self._revision = entry.mod_revision if entry is not None else 0
        return "an unknown run"

    def _has_expired(self, revision: int) -> bool:
        """Whether another run has not renewed its lock for so long that it does not rely on it any more."""
        now = self._monotonic()
        if revision != self._seen[0]:
            self._seen = revision, now
        return now - self._seen[1] >= TTL

    def _write(self, client: Client) -> int | None:
        return client.write_if([Write(KEY, self._value, self._revision, self._leases[-1])], timeout=CALL)

    def _revoke(self, lease: int) -> None:
        with contextlib.suppress(ClientError):
            on_any(self._clients, lambda client: client.lease_revoke(lease, timeout=CALL))
