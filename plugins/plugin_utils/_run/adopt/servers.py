# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the servers that a play has observed, with the variables that their new inventory needs."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ....module_utils._core.model import ObservedHost, decode
from ..._adoption.inventory import GROUP, ObservedServer
from ..._ansible.compat import raw_variables
from ..._ansible.hosts import OBSERVED
from ..._ansible.vault_files import find_vault_files
from .connection_variables import connect_file_variables, connection_variables


def collect_servers(
    loader: DataLoader, variables: t.Mapping[str, t.Any], directory: str
) -> tuple[list[ObservedServer], dict[str, str]]:
    """Return the observed servers of the play, and for each unobserved host the reason why it is absent.

    :param directory: the directory of the new inventory. Each server also includes the variables that
        ``group_vars`` in this directory sets, because they override the group variables in the inventory file.
    """
    servers = []
    absent = {}
    overridden = _variables_of_files(loader, directory)
    vault_files = find_vault_files(loader, variables)
    for host in map(str, variables["ansible_play_hosts_all"]):
        result = raw_variables(variables["hostvars"], host).get(OBSERVED) or {}
        if result.get("server"):
            observed = decode(ObservedHost, result["server"])
            connection, secrets = connection_variables(variables["hostvars"], host, vault_files)
            services = tuple(result["services"])
            credentials = connect_file_variables(variables["hostvars"], host)
            servers.append(
                ObservedServer(host, observed, services, connection, secrets, overridden, credentials=credentials)
            )
        else:
            absent[host] = "is unreachable" if result.get("unreachable") else "could not be observed"
    return servers, absent


def _variables_of_files(loader: DataLoader, directory: str) -> dict[str, t.Any]:
    """Return the variables that ``group_vars`` in ``directory`` sets for ``all`` and the etcd group."""
    variables: dict[str, t.Any] = {}
    for group in ("all", GROUP):
        for file in loader.find_vars_files(os.path.join(directory, "group_vars"), group):
            with contextlib.suppress(AnsibleError):  # the file is encrypted, and the run has no vault password
                content = loader.load_from_file(file)
                variables.update(content if isinstance(content, dict) else {})
    return variables
