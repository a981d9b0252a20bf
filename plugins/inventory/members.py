# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: members
short_description: List the members of a running cluster
version_added: 0.1.0
description:
  - Builds an inventory from the member list of an etcd cluster, regardless of how the cluster was set up.
  - The name of the configuration file must end in C(etcd_members.yml). Relative paths are relative to that file.
  - Hosts are named after the members. Members that share a name, such as V(default), are named after their IDs.
  - Each host is also in the group for its role, C(etcd_leader), C(etcd_followers) or C(etcd_learners).
  - Each host has the variables C(etcd_member_id), C(etcd_member_client_urls) and C(etcd_member_peer_urls).
    C(ansible_host) is the host of the member's first peer URL.
  - For C(compose) or C(keyed_groups), add a second inventory source with C(ansible.builtin.constructed).
extends_documentation_fragment:
  - quorum.etcd._plugin_connection
  - inventory_cache
options:
  plugin:
    description: The name of this plugin.
    type: str
    required: true
    choices: [quorum.etcd.members]
  group:
    description: The group of all members.
    type: str
    default: etcd
  timeout:
    version_added: 1.5.0
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
# production.etcd_members.yml
plugin: quorum.etcd.members
endpoints: [https://etcd1.example.com:2379]
ca_path: .etcd/pki/etcd/ca.crt
client_cert: .etcd/pki/etcd/operator.crt
client_key: .etcd/pki/etcd/operator.key
"""

import os
import typing as t

from ansible.errors import AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable

from ..module_utils._client.cluster import request_from_any
from ..module_utils._core.address import parse_url
from ..module_utils._core.errors import QuorumError, with_outage_remedy
from ..plugin_utils._ansible.compat import mark_unsafe
from ..plugin_utils._ansible.plugin_connection import open_plugin_clients, warn_about_unknown_options

_FILES = ("ca_path", "client_cert", "client_key")


class InventoryModule(BaseInventoryPlugin, Cacheable):
    """An inventory plugin that reads the member list from the first endpoint that responds."""

    NAME = "quorum.etcd.members"

    def verify_file(self, path: str) -> bool:
        """Return whether the file is readable and its name ends in ``etcd_members.yml`` or ``.yaml``."""
        return bool(super().verify_file(path)) and path.endswith(("etcd_members.yml", "etcd_members.yaml"))

    def parse(self, inventory: t.Any, loader: t.Any, path: str, cache: bool = True) -> None:
        """Read the configuration file at ``path``, and add the cluster's members to the inventory.

        :param cache: false to query the cluster even if the list is cached.
        """
        super().parse(inventory, loader, path, cache)
        config = self._read_config_data(path)
        warn_about_unknown_options(f"The inventory plugin {self.NAME}", config, self.get_options())
        directory = os.path.dirname(os.path.abspath(path))
        self._files = {
            name: os.path.join(directory, os.path.expandvars(os.path.expanduser(str(config[name]))))
            for name in _FILES
            if config.get(name)
        }
        key = self.get_cache_key(path)
        use = cache and self.get_option("cache")
        members = self._cache.get(key) if use else None
        if members is None:
            members = self._fetch_members()
            if self.get_option("cache"):
                self._cache[key] = members
        for member in members:
            self._add(mark_unsafe(member))  # the cache does not preserve the mark that prevents templating

    def _fetch_members(self) -> list[dict[str, t.Any]]:
        """Query the cluster for each member's ``name``, ``id``, ``role``, ``peer_urls`` and ``client_urls``."""
        try:
            with open_plugin_clients({**self.get_options(), **self._files}) as clients:
                listed, leader = request_from_any(clients, lambda client: (client.members(), client.status().leader_id))
        except QuorumError as error:
            raise AnsibleParserError(str(with_outage_remedy(error))) from None  # Ansible would print each cause
        labels = [member.label for member in listed]
        return [
            {
                "name": member.label if labels.count(member.label) == 1 else member.id,
                "id": member.id,
                "role": "learner" if member.is_learner else "leader" if member.id == leader else "follower",
                "peer_urls": list(member.peer_urls),
                "client_urls": list(member.client_urls),
            }
            for member in listed
        ]

    def _add(self, member: t.Mapping[str, t.Any]) -> None:
        """Add a member as a host to the configured group and to the group of its role."""
        inventory: t.Any = self.inventory
        name, group = member["name"], self.get_option("group")
        groups = {"leader": "etcd_leader", "follower": "etcd_followers", "learner": "etcd_learners"}
        for group_name in (group, groups[member["role"]]):
            inventory.add_host(name, group=inventory.add_group(group_name))
        address = parse_url(member["peer_urls"][0]).host or None
        inventory.set_variable(name, "ansible_host", mark_unsafe(address))
        for key in ("id", "client_urls", "peer_urls"):
            inventory.set_variable(name, f"etcd_member_{key}", member[key])
