# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out how a plan changes the CAs that members trust for clients. This module does no I/O."""

from __future__ import annotations

import typing as t

from . import certificates
from .directory import Trust


class ClientCaChange(t.NamedTuple):
    """Whether the members get a new CA, and the common names of the CAs that they stop trusting.

    :ivar dropped_keys: the key digests of these CAs.
    """

    is_new: bool = False
    dropped: tuple[str, ...] = ()
    dropped_keys: frozenset[str] = frozenset()


def compare_client_cas(trusted_files: t.Iterable[str], desired: Trust) -> ClientCaChange:
    """Return whether the desired client CA is new to the members, and the common names of the CAs that they will drop.

    ``trusted_files`` are the contents of the members' CA files. CAs are compared by their subjects and keys, because a
    renewed CA certificate accepts the same clients.
    """
    present = [ca for text in trusted_files for ca in certificates.readable_certificates(text)]
    kept = certificates.readable_certificates(desired.text)
    dropped = [ca for ca in present if not certificates.is_among(ca, kept)]
    is_new = bool(present) and not any(certificates.has_same_subject_and_key(ca, desired.authority) for ca in present)
    names = tuple(dict.fromkeys(map(certificates.common_name, dropped)))
    return ClientCaChange(is_new, names, frozenset(map(certificates.key_digest, dropped)))
