# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the connection options of the plugins that connect from the controller."""

from __future__ import annotations


class ModuleDocFragment:
    """The options that ``open_plugin_clients`` reads."""

    DOCUMENTATION = r"""
options:
  endpoints:
    description:
      - Client URLs of members. If a member does not respond, the next URL is used.
      - As with C(etcdctl), V(HOST:PORT) is also accepted. Such an endpoint uses TLS if O(ca_path) or O(client_cert) is
        set, or if the environment variable C(ETCDCTL_INSECURE_TRANSPORT) is V(false).
    type: list
    elements: str
    default: ["http://127.0.0.1:2379"]
    env:
      - name: ETCDCTL_ENDPOINTS
  ca_path:
    description: A file with the CA certificates to trust.
    type: path
    env:
      - name: ETCDCTL_CACERT
  client_cert:
    description: The client certificate.
    type: path
    env:
      - name: ETCDCTL_CERT
  client_key:
    description: The private key for O(client_cert).
    type: path
    env:
      - name: ETCDCTL_KEY
  validate_certs:
    description: Whether to validate the servers' certificates.
    type: bool
    default: true
    version_added: 1.5.0
  user:
    description:
      - The etcd user, if authentication is enabled.
      - If not set, the name in the environment variable E(ETCDCTL_USER) is used, which may have the format
        C(name:password) if C(ETCDCTL_PASSWORD) is unset or empty.
    type: str
    aliases: [login_user]
  password:
    description:
      - The password of O(user). It may be vaulted.
      - If not set, the environment variable E(ETCDCTL_PASSWORD) is used, or the password in E(ETCDCTL_USER).
    type: str
    aliases: [login_password]
  cluster_id:
    description: The hexadecimal ID of the expected cluster. If set, the answers of other clusters are never used.
    type: str
    version_added: 1.5.0
  timeout:
    description: How long to wait for a response, in seconds.
    type: float
    default: 5
  transport:
    description: The protocol for etcd's API. V(auto) uses etcd's HTTP gateway if possible, and otherwise gRPC.
    type: str
    choices: [auto, gateway, grpc]
    default: auto
    version_added: 1.5.0
requirements:
  - etcd3 (Python library on the controller, for gRPC only)
notes:
  - An unknown option is ignored with a warning.
"""
