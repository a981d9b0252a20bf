# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the options of all modules that connect to etcd (``connection_spec``)."""

from __future__ import annotations


class ModuleDocFragment:
    """The options for endpoints and TLS. The credentials are documented in ``_user`` and ``_login``."""

    DOCUMENTATION = r"""
options:
  endpoints:
    description:
      - Client URLs of servers of the cluster.
      - As for C(etcdctl), V(HOST:PORT) is also valid. It uses TLS if O(ca_path) or O(client_cert) is set.
      - If not set, the environment variable E(ETCDCTL_ENDPOINTS) is used, a comma-separated list.
    type: list
    elements: str
    default:
      - http://127.0.0.1:2379
  ca_path:
    description:
      - Path to a PEM file with the certificate authorities to trust. Defaults to those of the system.
      - If not set, the environment variable E(ETCDCTL_CACERT) is used.
    type: path
  client_cert:
    description:
      - Path to the client certificate in PEM format. The file may also contain the key.
      - If not set, the environment variable E(ETCDCTL_CERT) is used.
      - If authentication is enabled, a certificate with a common name only works over gRPC, as the user of that name.
    type: path
  client_key:
    description:
      - Path to the unencrypted key of O(client_cert) in PEM format. Requires O(client_cert).
      - If not set, the environment variable E(ETCDCTL_KEY) is used.
    type: path
  validate_certs:
    description: Whether to validate the servers' certificates.
    type: bool
    default: true
  cluster_id:
    description:
      - The hexadecimal ID of the expected cluster, as returned by M(quorum.etcd.cluster_info).
      - If set, servers of other clusters are never changed, and their members and keys are ignored.
    type: str
  timeout:
    description: Timeout of a request, in seconds.
    type: float
    default: 5
  transport:
    description:
      - The protocol for etcd's API. V(gateway) is HTTP with JSON and has no requirements. V(grpc) requires the Python
        library etcd3 on the host.
      - V(auto) uses the gateway, and falls back to gRPC if a server's gateway is disabled (C(enable-grpc-gateway)),
        rejects the client certificate because of its common name, or cannot connect to its own server.
    type: str
    choices:
      - auto
      - gateway
      - grpc
    default: auto
requirements:
  - etcd3 (Python library, for gRPC only)
"""
