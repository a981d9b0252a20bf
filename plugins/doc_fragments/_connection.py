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
      - The client URLs of one or more members of the cluster, as a list or separated by commas.
      - As with C(etcdctl), V(HOST:PORT) is also accepted. Such an endpoint uses TLS if O(ca_path) or O(client_cert) is
        set, or if the environment variable C(ETCDCTL_INSECURE_TRANSPORT) is V(false).
      - Some modules also connect to the URLs that the members advertise. If the endpoints use HTTPS, the login is never
        sent to an HTTP URL on the network, unless one of the endpoints is such a URL too.
      - If not set, the comma-separated list in the environment variable E(ETCDCTL_ENDPOINTS) is used.
    type: list
    elements: str
    default:
      - http://127.0.0.1:2379
  ca_path:
    description:
      - Path to a PEM file with the CA certificates to trust. Defaults to the CA certificates of the system.
      - If not set, the environment variable E(ETCDCTL_CACERT) is used.
    type: path
  client_cert:
    description:
      - Path to the client certificate in PEM format. The file may also contain the key.
      - If not set, the environment variable E(ETCDCTL_CERT) is used.
      - If authentication is enabled, a certificate that has a common name (CN) only works over gRPC. The module then
        acts as the etcd user with that name.
    type: path
  client_key:
    description:
      - Path to the unencrypted private key of O(client_cert) in PEM format. Requires O(client_cert).
      - If not set, the environment variable E(ETCDCTL_KEY) is used.
    type: path
  validate_certs:
    description:
      - Whether to validate the servers' certificates.
      - Unlike C(etcdctl), the module ignores the variable C(ETCDCTL_INSECURE_SKIP_TLS_VERIFY), and V(false) does not
        turn on TLS for an endpoint without a scheme.
    type: bool
    default: true
  cluster_id:
    description:
      - The hexadecimal ID of the expected cluster, as returned by M(quorum.etcd.cluster_info).
      - If set, servers of other clusters are never changed, and their members and keys are ignored.
    type: str
  timeout:
    description: The timeout for each request, in seconds.
    type: float
    default: 5
  transport:
    description:
      - The protocol for etcd's API. V(gateway) uses etcd's JSON gateway over HTTP, and needs no additional library.
        V(grpc) requires the Python library C(etcd3) on the host.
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
