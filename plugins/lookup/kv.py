# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: kv
short_description: Read keys from etcd
version_added: 0.1.0
description:
  - Returns the values of keys. The lookup connects from the controller.
extends_documentation_fragment:
  - quorum.etcd._plugin_connection
options:
  _terms:
    description: The keys.
    type: list
    elements: str
    required: true
  prefix:
    description:
      - Whether to treat each term as a key prefix. The result is then a dictionary of keys and values for each prefix.
      - The lookup fails if there are more than 100,000 keys, or if their values exceed 256 MiB in total.
    type: bool
    default: false
  format:
    description: How to return values. Use V(base64) for binary values.
    type: str
    choices: [text, json, base64]
    default: text
  default:
    description: The value to return for a key that does not exist. Without this option, a missing key is an error.
    type: raw
  endpoints:
    vars:
      - name: quorum_etcd_endpoints
  ca_path:
    vars:
      - name: quorum_etcd_ca_path
  client_cert:
    vars:
      - name: quorum_etcd_client_cert
  client_key:
    vars:
      - name: quorum_etcd_client_key
  user:
    vars:
      - name: quorum_etcd_user
  password:
    vars:
      - name: quorum_etcd_password
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.kv_info
"""

EXAMPLES = r"""
- name: Show a key
  ansible.builtin.debug:
    msg: "{{ lookup('quorum.etcd.kv', '/app/color', endpoints=['http://192.0.2.11:2379']) }}"

- name: Use all settings of an application
  ansible.builtin.template:
    src: app.conf.j2
    dest: /etc/app.conf
    mode: "0644"
  vars:
    settings: "{{ lookup('quorum.etcd.kv', '/app/', prefix=true) }}"
"""

RETURN = r"""
_raw:
  description: The value of each key, or with O(prefix) a dictionary for each prefix.
  type: list
  elements: raw
  sample: [blue]
"""

import typing as t

from ansible.plugins.lookup import LookupBase

from ..module_utils._client.keys import read_keys
from ..module_utils._core.errors import QuorumError, with_outage_remedy
from ..plugin_utils._ansible.compat import LookupFailed, flatten_terms
from ..plugin_utils._ansible.plugin_connection import open_plugin_clients, warn_about_unknown_options


class LookupModule(LookupBase):
    """A lookup that reads all requested keys over the same connections."""

    def run(
        self, terms: t.Sequence[t.Any], variables: t.Mapping[str, t.Any] | None = None, **options: t.Any
    ) -> list[t.Any]:
        """Return the value of each key in ``terms`` or, with ``prefix``, a dictionary for each prefix.

        A missing key gives ``default`` if that argument was passed, even as ``None``.
        """
        # Ansible passes variables without evaluating their templates.
        templar: t.Any = self._templar
        own = {name: value for name, value in (variables or {}).items() if name.startswith("quorum_etcd_")}
        self.set_options(var_options=templar.template(own), direct=options)
        params = self.get_options()
        warn_about_unknown_options("The lookup quorum.etcd.kv", options, params)
        try:
            with open_plugin_clients(params) as clients:
                return [
                    self._read(clients, str(key), required="default" not in options) for key in flatten_terms(terms)
                ]
        except QuorumError as error:
            raise LookupFailed(str(with_outage_remedy(error))) from None  # Ansible would print each cause

    def _read(self, clients: t.Sequence[t.Any], key: str, *, required: bool) -> t.Any:
        """Return the value of a key or, with the option ``prefix``, a dictionary of all keys with that prefix."""
        prefix = self.get_option("prefix")
        entries, _count = read_keys(clients, key, prefix=prefix, form=self.get_option("format"))
        if prefix:
            return {entry["key"]: entry["value"] for entry in entries}
        if entries:
            return entries[0]["value"]
        if required:
            raise LookupFailed(f"etcd has no key {key!r}. Set default to allow that.")
        return self.get_option("default")
