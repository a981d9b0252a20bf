# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare keys with their desired values, and write the differences in conditional transactions."""

from __future__ import annotations

import dataclasses
import json
import typing as t

from ..._client.any_server import AnyServer
from ..._client.client import Client, KeyValue, Write
from ..._client.key_range import is_stored_as
from ..._core.errors import ClientError, Refused, Rejected, Unavailable
from ..._core.text import key_text, shortened
from .transactions import batches, is_too_large, size_in_bytes

MAX_WRITE_ATTEMPTS = 5


@dataclasses.dataclass(frozen=True)
class DesiredKey:
    """The desired state of a key. The ``value`` ``None`` deletes the key.

    :ivar is_json: whether ``value`` is JSON, of which another spelling is equally good.
    :ivar overwrite: whether to change a key that exists.
    :ivar required_revision: the ``mod_revision`` that the key must have, where 0 means that it must not exist.
    """

    key: bytes
    value: bytes | None = dataclasses.field(repr=False)
    is_json: bool = False
    overwrite: bool = True
    required_revision: int | None = None

    @property
    def is_exclusive(self) -> bool:
        """Whether only one of several competing clients may report the change."""
        return not self.overwrite or self.required_revision is not None


@dataclasses.dataclass(frozen=True)
class KeyChange:
    """A key as it was read, and its resulting value. ``None`` means that the key does not exist."""

    key: bytes
    observed: KeyValue | None
    after: bytes | None = dataclasses.field(repr=False)

    @property
    def before(self) -> bytes | None:
        """The value that was read."""
        return None if self.observed is None else self.observed.value

    @property
    def changed(self) -> bool:
        """Whether the key needs a write."""
        return self.before != self.after

    @property
    def write(self) -> Write:
        """The write, which keeps the key's lease, and only applies while the key is as it was read."""
        if self.observed is None:
            return Write(self.key, self.after, 0)
        return Write(self.key, self.after, self.observed.mod_revision, self.observed.lease)


def plan_change(desired: DesiredKey, observed: KeyValue | None) -> KeyChange:
    """Decide which value a key gets.

    :raises Refused: the key does not have the required revision.
    """
    revision = 0 if observed is None else observed.mod_revision
    if desired.required_revision not in (None, revision):
        state = f"has the revision {revision}" if revision else "does not exist"
        raise Refused(
            f"The key {key_text(desired.key)} {state}, but cas is {desired.required_revision}.",
            remedy="Read the key again with quorum.etcd.kv_info, and use its revision, or 0 for a missing key.",
        )
    if observed is not None and (not desired.overwrite or _is_same_json(desired, observed.value)):
        return KeyChange(desired.key, observed, observed.value)
    return KeyChange(desired.key, observed, desired.value)


def _is_same_json(desired: DesiredKey, stored: bytes) -> bool:
    """Return whether the desired value is JSON, and the stored value has the same meaning."""
    return desired.is_json and desired.value is not None and is_stored_as(stored, json.loads(desired.value))


class KeyWriter:
    """The change of any number of keys, in as few transactions as the server's limits allow."""

    def __init__(self, clients: t.Sequence[Client], desired_keys: t.Sequence[DesiredKey]) -> None:
        """Store the arguments without contacting the cluster."""
        self._server = AnyServer(clients)
        self._desired = {desired.key: desired for desired in desired_keys}
        self._is_exclusive = any(desired.is_exclusive for desired in desired_keys)
        self._changes: dict[bytes, KeyChange] = {}
        self._written_count = 0

    def run(self, *, check_mode: bool) -> list[KeyChange]:
        """Read all keys, write the keys that differ, and return the outcome for every key."""
        # Batches that fit the desired values also keep the responses small, if the stored values have similar sizes.
        for batch in batches(Write(desired.key, desired.value, 0) for desired in self._desired.values()):
            self._changes.update({change.key: change for change in self._compare(batch)})
        if not check_mode:
            self._write_all([change.write for change in self._changes.values() if change.changed])
        return list(self._changes.values())

    def _compare(self, writes: t.Sequence[Write]) -> list[KeyChange]:
        """Read the keys of the writes, and plan the change of each key."""
        keys = [write.key for write in writes]
        try:
            observed = {entry.key: entry for entry in self._server.request(lambda client: client.get_many(keys))}
        except Rejected as error:
            return [change for half in _halve_or_raise(writes, error) for change in self._compare(half)]
        return [plan_change(self._desired[key], observed.get(key)) for key in keys]

    def _write_all(self, writes: t.Sequence[Write]) -> None:
        """Apply the writes in batches, and add the progress to an error."""
        try:
            # etcd does not reveal its size limit. If a value exceeds the limit, this order fails before any change.
            for batch in batches(sorted(writes, key=size_in_bytes, reverse=True)):
                self._write_batch(batch)
        except ClientError as error:
            if self._written_count:
                error.message += f" At least {self._written_count} of {len(writes)} differing keys were written."
            raise

    def _write_batch(self, writes: t.Sequence[Write]) -> None:
        """Apply the writes together. Only the server's limits split a batch, whereas a conflict repeats it."""
        for _attempt in range(MAX_WRITE_ATTEMPTS):
            try:
                if self._send(writes):
                    self._written_count += len(writes)
                    return
            except Rejected as error:
                for half in _halve_or_raise(writes, error):
                    self._write_batch(half)
                return
            writes = self._plan_again(writes)
            if not writes:
                return
        others = f" or {len(writes) - 1} other keys of its transaction" if len(writes) > 1 else ""
        raise Unavailable(
            f"The key {key_text(writes[0].key)} was not written, because other clients changed it{others} during each "
            "attempt."
        )

    def _send(self, writes: t.Sequence[Write]) -> bool:
        """Send one transaction, and return whether etcd has applied it."""
        if self._is_exclusive:
            # After a lost response, a second attempt could not tell the first attempt from another client's write.
            return self._server.preferred_client.write_if(writes) is not None
        return self._server.request(lambda client: client.write_if(writes)) is not None

    def _plan_again(self, writes: t.Sequence[Write]) -> list[Write]:
        """Compare the keys after a conflict, and return the writes that are still necessary."""
        changes = self._compare(writes)
        for change in changes:
            # Otherwise the key may have its value from this writer, whose response was lost.
            if change.changed or self._is_exclusive:
                self._changes[change.key] = change
        return [change.write for change in changes if change.changed]


def _halve_or_raise(writes: t.Sequence[Write], error: Rejected) -> tuple[t.Sequence[Write], t.Sequence[Write]]:
    """Split a rejected batch, or raise the error if a smaller batch cannot help."""
    if not is_too_large(error):
        raise error
    if len(writes) == 1:
        error.message = f"The key {shortened(key_text(writes[0].key))} was not written. {error.message}"
        raise error
    middle = len(writes) // 2
    return writes[:middle], writes[middle:]
