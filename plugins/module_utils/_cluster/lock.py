# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the cluster lock, which is a key with a lease in the cluster itself.

Without the lock, two concurrent runs could each find that the cluster keeps its quorum without one member, and stop two
members.

The lock of a killed run expires after ``TTL_SECONDS``. Its lease may last longer, because etcd raises the lifetime of a
lease to one and a half election timeouts, which can be 75 s.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._client.client import Client, Write
from .._client.cluster import request_from_any
from .._core.errors import ClientError

KEY = b"/quorum.etcd/turn"
TTL_SECONDS = 10
RENEW_INTERVAL_SECONDS = 3.0
CALL_TIMEOUT_SECONDS = 1.5  # for one request
LOCK_HELD_REMEDY = f"Run again later. The lock of a killed run expires after {TTL_SECONDS} s."


class Lock:
    """The cluster lock. As a context manager, it releases the lock on exit, but does not acquire it.

    ``holder`` is a short description that other runs show while they wait. ``monotonic`` returns seconds.
    """

    def __init__(self, holder: str, monotonic: t.Callable[[], float]) -> None:
        """Create a lock that is not held yet."""
        self._value = holder.encode()
        self._monotonic = monotonic
        self._clients: t.Sequence[Client] = ()
        self._leases: list[int] = []  # the newest lease, and possibly the previous lease, which the key may still have
        self._granted = 0.0
        self._revision = 0
        self._tried = 0.0
        self._kept = 0.0
        self._seen = (0, 0.0)  # the revision of another run's lock, and when it was first seen

    @property
    def held(self) -> bool:
        """Whether this run certainly holds the lock: its lease cannot have expired since the last renewal."""
        return self._revision > 0 and self._monotonic() - self._kept < TTL_SECONDS - CALL_TIMEOUT_SECONDS

    def __enter__(self) -> None:
        """Do nothing. Call ``try_acquire`` inside the block to acquire the lock."""

    def __exit__(self, *_error: object) -> None:
        """Release the lock if this run has acquired it."""
        self.release()

    def try_acquire(self, clients: t.Sequence[Client]) -> str:
        """Try to acquire the lock, without waiting. Return an empty string on success, otherwise the current holder.

        Later renewals and the release use ``clients``.

        :raises Unauthenticated, PermissionDenied: the user may not write the key.
        :raises ClientError: no server could be reached, or etcd rejected the write, as with ``NoSpace``.
        """
        self._clients = tuple(clients)
        return "" if self.held else self._claim()

    def renew(self) -> None:
        """Renew the lock if this run has acquired it and the last attempt is at least ``RENEW_INTERVAL_SECONDS`` old.

        Errors are ignored, because the next call tries again. Check ``held`` to see whether the lock is still valid.
        """
        if self._revision and self._monotonic() - self._tried >= RENEW_INTERVAL_SECONDS:
            with contextlib.suppress(ClientError):
                self._claim()

    def release(self) -> None:
        """Release the lock by revoking its leases. If that fails, the lock expires after ``TTL_SECONDS``."""
        for lease in self._leases:
            self._revoke(lease)
        self._leases, self._revision = [], 0

    def _claim(self) -> str:
        """Write the lock key if the lock is free, has expired, or belongs to this run.

        Return an empty string on success, otherwise the other holder.
        """
        self._tried = self._monotonic()
        if not self._leases or self._tried - self._granted >= RENEW_INTERVAL_SECONDS:
            lease = request_from_any(
                self._clients, lambda client: client.lease_grant(TTL_SECONDS, timeout=CALL_TIMEOUT_SECONDS)
            )
            self._leases, self._granted = [*self._leases[-1:], lease], self._tried
        for _attempt in range(2):
            revision = request_from_any(self._clients, self._write)
            if revision is not None:
                self._revision, self._kept = revision, self._granted
                for lease in self._leases[:-1]:
                    self._revoke(lease)
                del self._leases[:-1]
                return ""
            entry = request_from_any(self._clients, lambda client: client.get(KEY, timeout=CALL_TIMEOUT_SECONDS))
            if entry is not None and entry.lease not in self._leases and not self._has_expired(entry.mod_revision):
                self._revision = 0
                return entry.value.decode("utf-8", "replace")
            # The lock has expired, or a write of this run succeeded without a response.
            self._revision = entry.mod_revision if entry is not None else 0
        return "an unknown run"

    def _has_expired(self, revision: int) -> bool:
        """Return whether another run's lock has stayed at ``revision`` for ``TTL_SECONDS`` since this run first saw it.

        The first call with a new ``revision`` starts the timer. After that time without a renewal, the other run no
        longer relies on the lock.
        """
        now = self._monotonic()
        if revision != self._seen[0]:
            self._seen = revision, now
        return now - self._seen[1] >= TTL_SECONDS

    def _write(self, client: Client) -> int | None:
        """Write the lock key with the newest lease if the key still has the revision that this run last recorded.

        Return the new revision, or ``None`` if the key has changed.
        """
        return client.write_if(
            [Write(KEY, self._value, self._revision, self._leases[-1])], timeout=CALL_TIMEOUT_SECONDS
        )

    def _revoke(self, lease: int) -> None:
        """Revoke a lease, ignoring errors."""
        with contextlib.suppress(ClientError):
            request_from_any(self._clients, lambda client: client.lease_revoke(lease, timeout=CALL_TIMEOUT_SECONDS))
