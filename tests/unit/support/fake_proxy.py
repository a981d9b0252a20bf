# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Imitate ``etcd grpc-proxy``."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeTransport


class FakeProxy(FakeTransport):
    """A gRPC proxy in front of one member."""

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
        if rpc == "Cluster/MemberList":
            return {"members": [{"name": "proxy", "clientURLs": [self.endpoint]}]}
        return super().call(rpc, request, timeout=timeout)

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        return (404, "404 page not found\n") if path == "/version" else super().get(path, timeout=timeout)
