# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connect the lookup and the inventory plugin to etcd with the options of the modules."""

from __future__ import annotations

import functools
import multiprocessing
import os
import typing as t

from ansible.utils.display import Display

from ...module_utils._client.auto import AutoTransport
from ...module_utils._client.client import Client
from ...module_utils._client.keys import open_clients
from ...module_utils._client.options import (
    DEFAULT_ENDPOINT,
    endpoints_from_params,
    login_from_environment,
    refuse_ambiguous_user,
)
from ...module_utils._client.transport import TransportFactory
from ...module_utils._core.settings.etcdctl_wrapper import FILE_VARIABLES
from ...module_utils._module_support.argspec import connection_from_params
from .grpc_process import GrpcProcessTransport

_TRANSPORTS_BEFORE_FORK: dict[str, str | TransportFactory] = {
    "auto": functools.partial(AutoTransport, create_grpc=GrpcProcessTransport),
    "gateway": "gateway",
    "grpc": GrpcProcessTransport,
}
# Mostly the options of the lookup community.general.etcd3.
_REPLACEMENTS = {
    "ca_cert": "ca_path",
    "cert_cert": "client_cert",
    "cert_key": "client_key",
    "endpoint": "endpoints",
    "host": "endpoints",
    "port": "endpoints",
}


def open_plugin_clients(options: t.Mapping[str, t.Any]) -> t.ContextManager[list[Client]]:
    """Provide a client for each endpoint in a plugin's options.

    :raises InvalidInput: a connection option is not valid.
    """
    given_login = {name: str(options[name]) for name in ("user", "password") if options[name] is not None}
    if "user" not in given_login:
        refuse_ambiguous_user(os.environ)
    params = {**_without_empty_variables(options), "password": "", **login_from_environment(os.environ), **given_login}
    params["endpoints"] = endpoints_from_params(params, os.environ)
    transport = params["transport"]
    # Ansible's main process reads the inventory, and evaluates the lookups in some keywords, such as a play's name.
    if multiprocessing.parent_process() is None:
        transport = _TRANSPORTS_BEFORE_FORK[transport]
    return open_clients(params["endpoints"], connection_from_params(params), transport)


def _without_empty_variables(options: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Reset the options that Ansible has read from an empty ``ETCDCTL_*`` variable, which etcdctl would ignore."""
    cleaned = dict(options)
    if os.environ.get("ETCDCTL_ENDPOINTS") == "" and options["endpoints"] == [""]:
        cleaned["endpoints"] = [DEFAULT_ENDPOINT]
    for name, variable in FILE_VARIABLES.items():
        # Ansible converts an empty path to the working directory.
        if os.environ.get(variable) == "" and options[name] == os.getcwd():
            cleaned[name] = None
    return cleaned


def warn_about_unknown_options(plugin: str, given: t.Iterable[str], known: t.Iterable[str]) -> None:
    """Warn about each option that a plugin ignores. The values are not shown, because they may be secrets."""
    for name in sorted(set(map(str, given)) - {*known, "login_user", "login_password"}):
        advice = f" Use {_REPLACEMENTS[name]} instead." if name in _REPLACEMENTS else ""
        Display().warning(f"{plugin} ignores the unknown option {name}.{advice}")
