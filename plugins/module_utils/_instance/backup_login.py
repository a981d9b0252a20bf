# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test whether the cluster would accept the login of the next scheduled backup."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from .._backup.installed_schedule import read_config
from .._client.client import Client
from .._client.gateway import NO_PASSWORD, NO_USER, WRONG_PASSWORD
from .._client.transport import Connection
from .._core.backup_schedule import LOGIN_PASSWORD, LOGIN_USER
from .._core.errors import QuorumError
from .._core.model import ObservedEndpoint
from .._core.settings.envfile import parse
from .._core.settings.etcdctl_wrapper import parse_client_files
from .._machine.files import read_text

# etcd's messages that prove a fault of the login. Any other error leaves the result unknown.
_REJECTIONS = (NO_USER, WRONG_PASSWORD, NO_PASSWORD, "permission denied", "user name not found")


def find_login_rejection(
    config_dir: str, local: ObservedEndpoint, own: Connection, connect: t.Callable[[Connection], Client]
) -> str:
    """Return etcd's reason for rejecting the schedule's login, or an empty string if no rejection is known.

    :param own: the connection with which ``local`` was observed.
    """
    path = os.path.join(config_dir, "backup.env")
    if not os.access(path, os.R_OK):
        return ""
    secrets, files = parse(read_text(path)), _read_client_files(config_dir)
    user, password = secrets.get(LOGIN_USER) or None, secrets.get(LOGIN_PASSWORD)
    is_own_login = (user, password) == (own.user, own.password) and own.new_password is None
    if user and is_own_login and not local.denied:
        return ""  # a second login would make the server compute another password hash
    scheduled = dataclasses.replace(
        own,
        user=user,
        password=password,
        new_password=None,
        client_cert=files.get("ETCDCTL_CERT"),
        client_key=files.get("ETCDCTL_KEY"),
    )
    try:
        with contextlib.closing(connect(scheduled)) as client:
            if client.is_auth_enabled():
                client.read_auth("UserList", {})  # needs the role root, as a snapshot does
    except QuorumError as error:
        return next((rejection for rejection in _REJECTIONS if rejection in error.details.get("reason", "")), "")
    return ""


def _read_client_files(config_dir: str) -> t.Mapping[str, str]:
    """Return the variables of etcdctl that name the certificate and the key of scheduled backups."""
    server = read_config(config_dir).server
    if server is not None:
        return server.connection
    return parse_client_files(read_text(os.path.join(config_dir, "etcdctl.env")))
