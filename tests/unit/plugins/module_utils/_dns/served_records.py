# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the records that dnsmasq serves."""

from __future__ import annotations


def records(name: str, port: int, address: str = "127.0.0.1") -> str:
    """Return the dnsmasq records of one member."""
    domain = name.partition(".")[2]
    return f"srv-host=_etcd-server-ssl._tcp.{domain},{name},{port}\nhost-record={name},{address}\n"
