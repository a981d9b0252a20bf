# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the etcd binaries that a module runs, and configure them with the module's connection options."""

from __future__ import annotations

import os
import shutil
import typing as t

from .._client.client import connect
from .._client.transport import Connection
from .._core.choices import CONTAINER_ENGINES
from .._core.errors import ClientError, InvalidInput, OtherCluster
from .._core.model import RunCommand
from .._deployment.containers import Engine
from .._module_support.argspec import connection_from_params
from .snapshot.binaries import Binaries, copy_image_binaries, instance_binaries
from .snapshot.unprivileged import Ids
from .source_member import choose_source_member


def etcdctl_variables(endpoint: str, connection: Connection) -> dict[str, str]:
    """Return the ``ETCDCTL_*`` environment variables for an endpoint and a connection, omitting empty values."""
    variables = {
        "ETCDCTL_ENDPOINTS": endpoint,
        "ETCDCTL_CACERT": connection.ca_path,
        "ETCDCTL_CERT": connection.client_cert,
        "ETCDCTL_KEY": connection.client_key or connection.client_cert,
        "ETCDCTL_USER": connection.user,
        "ETCDCTL_PASSWORD": connection.password if connection.user else None,
        "ETCDCTL_INSECURE_SKIP_TLS_VERIFY": None if connection.validate_certs else "true",
        # Without this variable, etcdctl 3.4 ignores the previous variable unless it has a certificate file.
        "ETCDCTL_INSECURE_TRANSPORT": "false"
        if endpoint.startswith("https:") and not connection.validate_certs
        else None,
    }
    return {name: value for name, value in variables.items() if value}


def connected_binaries(params: t.Mapping[str, t.Any]) -> Binaries:
    """Return ``module_binaries`` with a connection to the first usable endpoint.

    :raises ClientError: the endpoints reject the connection options.
    :raises SnapshotError: the TLS handshake with the instance in ``config_dir`` fails.
    """
    if params["config_dir"] or not params["endpoints"]:
        programs = module_binaries(params)
        if not params["moment"]:
            programs.verify_tls()
        return programs
    connection = connection_from_params(params)
    try:
        source = choose_source_member(
            params["endpoints"], lambda url: connect(url, connection, transport=params["transport"])
        )
    except ClientError as error:
        if not params["moment"] or isinstance(error, OtherCluster):
            raise
        return module_binaries(params)  # a point in time can be built without the cluster
    programs = module_binaries({**params, "endpoints": [source.endpoint]})
    programs.member_urls, programs.task_urls = source.member_urls, connection.task_urls
    return programs


def module_binaries(params: t.Mapping[str, t.Any]) -> Binaries:
    """Return the etcd binaries and their connection for a module's options.

    The binaries come from the option ``programs``, or else from the instance in ``config_dir``, or else from ``PATH``.

    With ``config_dir``, the connection is the instance's, and only the user and password come from the options.
    """
    connection = connection_from_params(params)
    if params["config_dir"]:
        instance_programs = instance_binaries(params["config_dir"])
        login = Connection(user=connection.user, password=connection.password)
        programs = Binaries(
            params["programs"] or instance_programs.directory,
            {**instance_programs.connection, **etcdctl_variables("", login)},
            instance_programs.data_dir,
            "" if params["programs"] else instance_programs.image,
        )
        programs.config_dir = instance_programs.config_dir
        return programs
    variables = etcdctl_variables(params["endpoints"][0] if params["endpoints"] else "", connection)
    directory = params["programs"] or os.path.dirname(shutil.which("etcdctl") or "")
    if not directory:
        raise InvalidInput("etcdctl is not installed.", remedy="Set programs to the directory that has it.")
    programs = Binaries(directory, variables)
    programs.task_urls = connection.task_urls
    return programs


def load_release_binaries(release: str, config_dir: str, run: RunCommand, owner: Ids | None = None) -> Binaries:
    """Return the etcd binaries of a release, which is either an absolute directory or a container image.

    The binaries of an image are copied into ``config_dir``, by the image ID from the first container engine that has
    the image.

    :param owner: the user ID and group ID with which etcd and etcdutl run; by default, see ``find_owner``.
    """
    if release.startswith("/"):
        return Binaries(release, owner=owner)
    ids = (Engine(name, run).image_id(release) for name in CONTAINER_ENGINES)
    return Binaries(copy_image_binaries(next(filter(None, ids), release), config_dir), image=release, owner=owner)
