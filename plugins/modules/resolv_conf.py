#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: resolv_conf
short_description: Configure the nameservers of a host
version_added: 0.1.0
description:
  - Replaces C(/etc/resolv.conf), regardless of whether systemd-resolved, resolvconf, NetworkManager, a DHCP client, a
    container engine or an administrator manages the file.
  - With O(domains), a host that uses the stub resolver of systemd-resolved keeps its C(/etc/resolv.conf).
  - Keeps the previous file, or link, as C(/etc/resolv.conf.previous) and restores it with O(state=absent).
  - Checks the nameservers before changing anything. They must resolve O(verify_names), and also public names if the
    host could resolve public names before. One working nameserver is enough, and the module warns about the others. If
    no nameserver works, the module fails without changes.
  - Restores the previous file and fails if the host itself cannot resolve O(verify_names) afterwards.
  - Fails without changes if an etcd member on the host could no longer resolve the names in its cluster's URLs.
  - Configures NetworkManager and Debian's dhclient not to overwrite the file, and verifies this in every run. For other
    programs that may overwrite it, a warning explains how to prevent that.
  - The next run completes an interrupted run. Until then, the file C(/etc/resolv.conf.pending) exists.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
    details:
      - Does not check new nameservers.
  diff_mode:
    support: full
  idempotent:
    support: full
requirements:
  - dnspython >= 1.15 on the host (Debian C(python3-dnspython), Red Hat C(python3-dns))
options:
  state:
    description: V(present) sets the nameservers. V(absent) restores the previous configuration.
    type: str
    choices: [present, absent]
    default: present
  nameservers:
    description:
      - IP addresses of nameservers, in order. Programs only use the first three nameservers in the file.
      - Required if O(state=present).
    type: list
    elements: str
  domains:
    description:
      - The domains that the nameservers serve. If this option is set, even to an empty list, and C(/etc/resolv.conf)
        lists the stub resolver of a running systemd-resolved, the module does not replace that file. It writes
        C(/etc/systemd/resolved.conf.d/zz-quorum-etcd.conf) instead, which routes these domains to O(nameservers).
      - O(nameservers) then replace the global nameservers of systemd-resolved, and O(fallback) has no effect. The
        nameservers and domains of network interfaces stay in use.
      - Mutually exclusive with O(search) and O(resolver_options).
    type: list
    elements: str
    version_added: 1.2.0
  fallback:
    description:
      - Whether to add the nameservers of the previous file as a fallback, except for nameservers on this host. If that
        file only lists the stub resolver of systemd-resolved, the nameservers that systemd-resolved uses are added.
    type: bool
    default: true
  search:
    description: The search domains for names without a dot. Defaults to the search domains of the previous file.
    type: list
    elements: str
  resolver_options:
    description:
      - The C(options) of C(/etc/resolv.conf). Defaults to the options of the previous file, without V(rotate),
        V(no-reload) and V(trust-ad).
      - If the first of several O(nameservers) is not a loopback address, the default also has V(timeout:1), usually
        with V(attempts:5), and lacks V(single-request) and V(single-request-reopen). Otherwise, no member could join
        while that nameserver is silent.
    type: list
    elements: str
  verify_names:
    description: Names that must resolve to an address.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for each answer of a nameserver.
    type: float
    default: 3
  usage:
    description:
      - The DNS names and nameservers that the etcd members of the inventory use, as the lookup
        P(quorum.etcd.dns_usage#lookup) returns them.
      - Without this option, the module only knows the names of the etcd servers on this host.
    type: dict
    version_added: 1.3.0
notes:
  - If C(/etc/resolv.conf) is a link to a file of systemd-resolved, resolvconf, connman or netconfig, the module
    replaces the link with a regular file, which these tools do not modify. A file that a container engine has mounted
    is overwritten in place.
  - For NetworkManager, the module sets C(dns=none) in C(/etc/NetworkManager/conf.d/90-quorum-resolv-conf.conf). For
    Debian's dhclient, it adds a hook in C(/etc/dhcp/dhclient-enter-hooks.d). It only warns about dhcpcd, udhcpc,
    openresolv and cloud-init, and about a regular file of connman or netconfig.
  - With O(domains), the module restarts systemd-resolved, and removes its change if the host cannot resolve
    O(verify_names) afterwards. The routes also work with the entry C(resolve) in C(/etc/nsswitch.conf), and for domains
    that end in C(.local).
  - systemd-resolved has only one list of global nameservers, and keeps using a nameserver that answers, even if that
    nameserver lacks the records. With O(domains), the module therefore replaces the nameservers of C(resolved.conf),
    with a warning. If no network interface has a nameserver, the host then resolves names only while one of
    O(nameservers) runs. The module refuses the change if C(resolved.conf) routes zones to its own nameservers, with
    C(DNS=) and C(Domains=~ZONE).
  - The default of O(resolver_options) suits Go's resolver, which etcd uses. With V(rotate), a fallback nameserver would
    sometimes be asked first, and its denial of a member's name is final. With V(no-reload), a running member notices
    new nameservers only after a restart. V(trust-ad) is only safe for a nameserver on the same host. With
    V(single-request) or V(single-request-reopen), Go waits twice for a silent nameserver.
  - The module sets V(attempts:5) if it lowers the timeout, or adds a timeout to a file without V(attempts), because
    slow answers for other domains need time. It keeps all other options, such as V(ndots), V(use-vc) and V(edns0). A
    running container keeps the options that it has started with.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.resolv_conf_info
"""

EXAMPLES = r"""
- name: Use the nameserver on this host
  quorum.etcd.resolv_conf:
    nameservers: 127.0.0.1
    verify_names: [etcd1.example.com, www.example.org]

- name: Restore the previous file
  quorum.etcd.resolv_conf:
    state: absent
"""

RETURN = r"""
managed:
  description: Whether the file was already managed by this module.
  returned: success
  type: bool
  sample: false
owner:
  description:
    - The program that managed the file before this module did. Empty if unknown.
  returned: success
  type: str
  sample: systemd-resolved
kind:
  description: The previous type of C(/etc/resolv.conf), one of V(file), V(link), V(mount) and V(missing).
  returned: success
  type: str
  sample: link
target:
  description: The previous target of the link, empty if it was not a link.
  returned: success
  type: str
  sample: ../run/systemd/resolve/stub-resolv.conf
nameservers:
  description: The resulting nameservers in C(/etc/resolv.conf).
  returned: success
  type: list
  elements: str
  sample: [127.0.0.1, 192.0.2.53]
changes:
  description: What the module has changed, or would change in check mode.
  returned: success
  type: list
  elements: dict
  version_added: 1.3.0
  contains:
    code:
      description: The code of the change, as in the file that the callback P(quorum.etcd.outcome#callback) writes.
      type: str
      sample: dns-resolver
    subject:
      description: What changes.
      type: str
      sample: /etc/resolv.conf
    description:
      description: How the subject changes.
      type: str
      sample: "nameservers: 192.0.2.1 → 192.0.2.53"
resolver:
  description:
    - The resulting C(nameservers) of the host, including the nameservers of systemd-resolved, the
      C(original_nameservers) that the host has without the collection's settings, and whether the module has
      C(changed) these settings.
  returned: success
  type: dict
  version_added: 3.0.0
  sample: {nameservers: [192.0.2.53], original_nameservers: [192.0.2.1], changed: true}
deferred:
  description: Whether the host keeps settings that are no longer desired, because etcd members may still need them.
  returned: success
  type: bool
  version_added: 1.3.0
  sample: false
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Check that it is running, has these records and can reach its upstream nameservers.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.model import dataclass_from_mapping, encode
from ..module_utils._dns.content_changes import RESOLVER, ContentChange, describe_changes
from ..module_utils._dns.guards.resolver_guard import ResolverGuard, ResolverRequest
from ..module_utils._dns.names.local_usage import read_usage
from ..module_utils._dns.queries.resolver import respawn_for_dnspython
from ..module_utils._dns.resolver.host_resolver import host_resolver
from ..module_utils._dns.resolver.resolv_conf_text import PATH, parse
from ..module_utils._module_support.argspec import ArgumentSpec, diff_entry, run_module
from ..module_utils._module_support.privileges import with_root_for_changes


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Set the nameservers in ``/etc/resolv.conf``, or restore the previous file with ``state=absent``.

    In the returned result, ``managed``, ``owner``, ``kind`` and ``target`` describe the file before the change, and
    ``nameservers`` lists the nameservers after the change.
    """
    respawn_for_dnspython()
    params, resolver = module.params, host_resolver(module)
    observed = resolver.resolv_conf.observe()
    guard = ResolverGuard(resolver, read_usage(params["usage"]), check_mode=module.check_mode)
    request = dataclass_from_mapping(ResolverRequest, params)
    done = guard.restore(request) if params["state"] == "absent" else guard.manage(request)
    outcomes = done.files
    diffs = {path: diff_entry(path, outcome.before, outcome.after) for path, outcome in outcomes.items()}
    changed_paths = [path for path, outcome in outcomes.items() if outcome.changed]
    changes = [
        ContentChange(path, outcomes[path].before, outcomes[path].after, changed=True, kind=RESOLVER)
        for path in changed_paths
    ]
    return {
        "changed": bool(changed_paths),
        **{name: getattr(observed, name) for name in ("managed", "owner", "kind", "target")},
        "nameservers": list(parse(outcomes[PATH].after).nameservers),
        "changes": describe_changes(changes),
        "resolver": encode(guard.report(done)),
        "deferred": done.is_deferred,
        "diff": diffs[PATH] if changed_paths in ([], [PATH]) else [diffs[path] for path in changed_paths],
        "warnings": [warning for outcome in outcomes.values() for warning in outcome.warnings],
    }


def main() -> None:
    """Parse the options, set the nameservers in ``/etc/resolv.conf`` or restore the file, and exit with the result."""
    own = {
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        "nameservers": {"type": "list", "elements": "str"},
        "domains": {"type": "list", "elements": "str"},
        "fallback": {"type": "bool", "default": True},
        "search": {"type": "list", "elements": "str"},
        "resolver_options": {"type": "list", "elements": "str"},
        "verify_names": {"type": "list", "elements": "str", "default": []},
        "timeout": {"type": "float", "default": 3.0},
        "usage": {"type": "dict"},
    }
    exclusive = [("domains", "search"), ("domains", "resolver_options")]
    run_module(
        with_root_for_changes(act, PATH),
        ArgumentSpec(own, required_if=[("state", "present", ("nameservers",))], mutually_exclusive=exclusive),
    )


if __name__ == "__main__":
    main()
