# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which URLs may receive a password or a token. This module does no I/O.

Members advertise their own URLs, so the member list must not be able to turn off the TLS that a task asks for.
"""

from __future__ import annotations

import enum
import typing as t

from .._core.address import is_loopback, url_host


class _Exposure(enum.IntEnum):
    """Who can read the traffic to a URL."""

    NOBODY = 0
    THIS_MACHINE = 1
    THE_NETWORK = 2


def may_send_login(url: str, task_urls: t.Collection[str]) -> bool:
    """Return whether a URL is as secure as the least secure of the URLs that a task names.

    A task that names no HTTPS URL has not asked for TLS, and allows every URL.
    """
    if not any(_has_scheme(task_url, "https") for task_url in task_urls):
        return True
    return _exposure(url) <= max(map(_exposure, task_urls))


def choose_member_urls(
    member_urls: t.Sequence[str], task_urls: t.Collection[str], *, is_in_inventory: bool
) -> t.Sequence[str]:
    """Return the URLs of one member that a run may name in its tasks, which then log in there.

    A member of the inventory that has no secure URL keeps its HTTP URLs, because a run must be able to turn on its TLS.
    """
    allowed = [url for url in member_urls if may_send_login(url, task_urls)]
    is_reachable = any(_has_scheme(url, "http", "https") for url in allowed)
    return member_urls if is_in_inventory and not is_reachable else allowed


def _exposure(url: str) -> _Exposure:
    if not _has_scheme(url, "http"):
        return _Exposure.NOBODY
    return _Exposure.THIS_MACHINE if is_loopback(url_host(url)) else _Exposure.THE_NETWORK


def _has_scheme(url: str, *schemes: str) -> bool:
    return url.strip().partition("://")[0].lower() in schemes
