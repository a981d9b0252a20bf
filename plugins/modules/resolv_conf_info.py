#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: resolv_conf_info
short_description: Retrieve the nameservers and the owner of resolv.conf
version_added: 0.1.0
description:
  - Reads C(/etc/resolv.conf), and determines which program manages it and which upstream nameservers are used.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.resolv_conf
"""

EXAMPLES = r"""
- name: Read resolv.conf
  quorum.etcd.resolv_conf_info:
  register: resolv_conf

- name: Show the program that manages the file, and the upstream nameservers
  ansible.builtin.debug:
    msg: "managed by {{ resolv_conf.owner or 'hand' }}, upstream: {{ resolv_conf.upstream | join(', ') }}"
"""

RETURN = r"""
kind:
  description:
    - The type of C(/etc/resolv.conf), one of V(file), V(link), V(mount) (a file mounted by a container engine) and
      V(missing).
  returned: success
  type: str
  sample: link
target:
  description: The target of the link, empty if it is not a link.
  returned: success
  type: str
  sample: ../run/systemd/resolve/stub-resolv.conf
managed:
  description:
    - Whether the file is managed by M(quorum.etcd.resolv_conf). If so, RV(owner), RV(search), RV(resolver_options) and
      RV(upstream) describe the previous file, as long as that file exists.
  returned: success
  type: bool
  sample: false
owner:
  description: The program that manages the file. Empty if unknown, or if there is none.
  returned: success
  type: str
  sample: systemd-resolved
nameservers:
  description: The nameservers in the file.
  returned: success
  type: list
  elements: str
  sample: [127.0.0.53]
effective_nameservers:
  description:
    - The nameservers that the host asks, with the nameservers of systemd-resolved in place of its stub resolver.
  returned: success
  type: list
  elements: str
  version_added: 1.3.0
  sample: [192.0.2.53]
search:
  description: The search domains for names without a dot.
  returned: success
  type: list
  elements: str
  sample: [example.com]
resolver_options:
  description: The C(options) in the file.
  returned: success
  type: list
  elements: str
  sample: [edns0, trust-ad]
upstream:
  description:
    - The upstream nameservers, excluding nameservers on this host. If the file only lists the stub resolver of
      systemd-resolved, these are the nameservers that systemd-resolved uses.
  returned: success
  type: list
  elements: str
  sample: [192.0.2.53]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._dns.resolver.host_resolver import host_resolver
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Read ``/etc/resolv.conf``, and return its settings and the program that manages it as the module's result.

    If the collection manages the file, the search domains and the options are those of the previous file.
    """
    resolver = host_resolver(module)
    observed = resolver.resolv_conf.observe()
    return {
        **{name: getattr(observed, name) for name in ("kind", "target", "managed", "owner")},
        "nameservers": list(observed.content.nameservers),
        "effective_nameservers": list(resolver.nameservers()),
        "search": list(observed.previous.search),
        "resolver_options": list(observed.previous.options),
        "upstream": list(resolver.upstream()),
    }


def main() -> None:
    """Read ``/etc/resolv.conf``, and exit with its settings and the program that manages it."""
    run_module(act, ArgumentSpec({}))


if __name__ == "__main__":
    main()
