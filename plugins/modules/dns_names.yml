# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: dns_names
  short_description: (internal) Validate the variables for dnsmasq, and list the names to serve
  version_added: 1.5.0
  description:
    - Validates the variables as M(quorum.etcd.validate) does. Then derives the full DNS names from these variables.
    - This module is part of the role P(quorum.etcd.dnsmasq#role), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    render:
      description:
        - The name of the variable that renders RV(records). The variable can refer to the other return values as
          C(__dnsmasq_names).
      type: str
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Validate the variables, and list the names
    quorum.etcd.dns_names:
    register: __dnsmasq_names
RETURN:
  domains:
    description: The domains, each with the full names of its SRV services and of its servers.
    returned: success
    type: list
    elements: dict
    sample: []
  hosts:
    description: The addresses of the servers, in the format of a hosts file.
    returned: success
    type: str
    sample: 192.0.2.11 etcd1.example.com
  routes:
    description: The names for which systemd-resolved must ask dnsmasq.
    returned: success
    type: list
    elements: str
    sample: [_etcd-server._tcp.example.com, etcd1.example.com]
  verify_names:
    description: The names that the nameservers must resolve.
    returned: success
    type: list
    elements: str
    sample: [etcd1.example.com]
  records:
    description: The records, as lines for the configuration of dnsmasq.
    returned: with O(render)
    type: str
    sample: host-record=etcd1.example.com,192.0.2.11
