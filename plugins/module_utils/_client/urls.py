# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Send HTTP requests to servers other than etcd's API, such as mirrors and Alertmanager."""

from __future__ import annotations

import inspect
import typing as t

from ansible.module_utils.urls import Request, make_context

from .gateway import verify_like_etcd

# ansible-core 2.16 accepts no TLS context. It does not support Python 3.13 either, whose verification is stricter.
_ACCEPTS_CONTEXT = "context" in inspect.signature(Request.open).parameters


def open_url(url: str, *, method: str = "GET", **options: t.Any) -> t.Any:
    """Open a URL with the options of Ansible's ``open_url``, but accept the same certificates as etcd."""
    if _ACCEPTS_CONTEXT:
        options["context"] = make_context(
            cafile=options.get("ca_path"),
            validate_certs=options.get("validate_certs", True),
            client_cert=options.get("client_cert"),
            client_key=options.get("client_key"),
        )
        verify_like_etcd(options["context"])
    return Request().open(method, url, **options)
