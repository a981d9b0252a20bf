# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: proxy_revocations
  short_description: (internal) Give a gRPC proxy the revocation list of its cluster
  version_added: 3.0.0
  description:
    - Finds the CA directories of the proxy's cluster by the CAs that the proxy trusts.
    - This module is part of the role P(quorum.etcd.proxy#role), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: full
    diff_mode:
      support: none
    idempotent:
      support: full
  options:
    step:
      description:
        - V(install) writes the list on the host, if the present list lacks a serial number.
        - V(record) notes in the CA directories what the running proxy rejects, which does not count as a change.
      type: str
      choices: [install, record]
      required: true
    service:
      description: The name of the proxy's systemd unit, for O(step=record).
      type: str
      default: ""
    directory:
      description: The directory of the list on the host, for O(step=install).
      type: str
      default: ""
    own_list:
      description: The path of a list that the user provides instead, for O(step=install).
      type: str
      default: ""
    files:
      description: The results of M(ansible.builtin.slurp) for the proxy's CA files and its list, for O(step=install).
      type: list
      elements: dict
      default: []
    authorities:
      description: The value of RV(authorities), for O(step=record). All other directories forget the proxy.
      type: list
      elements: str
      default: []
    serial_numbers:
      description: The value of RV(serial_numbers), for O(step=record).
      type: list
      elements: str
      default: []
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Forget a proxy
    quorum.etcd.proxy_revocations:
      step: record
      service: etcd-proxy
RETURN:
  revocation_list:
    description: The path of the list that the proxy must load. Empty if there is no list, or with O(own_list).
    returned: success, for O(step=install)
    type: str
    sample: /etc/etcd-proxy-revocations/quorum-revoked.crl
  authorities:
    description: The CA directories of the proxy's cluster.
    returned: success, for O(step=install)
    type: list
    elements: str
    sample: [/srv/inventory/.etcd/pki/etcd]
  serial_numbers:
    description: The serial numbers that the cluster has revoked.
    returned: success, for O(step=install)
    type: list
    elements: str
    sample: [5D1F0C6B7A8E49D2B3C4E5F60718293A4B5C6D7E]
