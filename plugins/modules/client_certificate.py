#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: client_certificate
short_description: Issue a client certificate for an etcd cluster
version_added: 0.1.0
description:
  - Creates a private key on the host, signs a certificate for the key on the controller, and installs the certificate
    on the host, together with the CA certificates that the application must trust. The private key never leaves the
    host.
  - Run the module regularly. The certificate is valid for three years. The module renews it after half of that time,
    and keeps the private key.
  - If the CA has been replaced, the module replaces the private key together with the certificate, so that a copy of
    the previous key becomes useless.
  - The module records each certificate in the directory C(issued) of O(authority), without any secret. Recording
    neither fails the task nor counts as a change. It is skipped if the directory does not outlast the run, as with AWX.
  - The task fails if the certificate, or another recorded certificate of its key, has been revoked with
    O(quorum.etcd.etcd#role:main:etcd_revoked_certificates), unless O(replace_revoked) is set.
  - The certificate is only valid for client authentication (mTLS). Members reject it on their peer port.
  - If the application only reads its certificate at startup, notify a handler that restarts the application.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
    details: If an earlier play of the same run would create the CA, the task reports a change and a warning.
  diff_mode:
    support: full
    details: Shows the names and the expiry dates of the certificates.
  idempotent:
    support: full
options:
  authority:
    description:
      - The directory on the controller that contains the CAs of the cluster, see
        O(quorum.etcd.etcd#role:main:etcd_tls_dir). Required if O(state=present).
      - If the variable O(quorum.etcd.etcd#role:main:etcd_tls_authorities) is set, the CAs in that variable are used
        instead.
    type: str
  path:
    description:
      - The directory for the files on the host. It is created if it does not exist.
      - A symbolic link that does not belong to root is followed only if it points to a directory of the link's owner.
    type: str
    required: true
  file:
    description:
      - The file name of the certificate and its key, without C(.crt) and C(.key). The name can contain directories.
    type: str
    default: client
  ca_file:
    description:
      - The name of the file for the CA certificates that sign the members' certificates. The file contains the current
        and the previous CA. The name can contain directories.
    type: str
    default: ca.crt
  owner:
    description: The user that the application runs as. Defaults to the user that runs the task.
    type: str
  group:
    description:
      - A group that may also read the private key. By default, the files have the primary group of O(owner), and only
        O(owner) can read the key.
    type: str
  user:
    description:
      - The etcd user as which the certificate authenticates the application, without a password.
      - Only set this option for clients that use gRPC. Omit it for Patroni and other clients of the JSON gateway,
        because the gateway rejects such certificates.
    type: str
  names:
    description:
      - The host names and IP addresses to include in the certificate. Defaults to the inventory name of the host.
    type: list
    elements: str
  replace_revoked:
    description:
      - Whether to replace a revoked certificate, together with its private key.
      - This gives the host access again, so set the option for one run only.
    type: bool
    default: false
    version_added: 2.0.0
  state:
    description:
      - Whether the certificate should exist. V(absent) removes the certificate, its key and O(ca_file), and notes that
        in the record if O(authority) is set. Copies of the certificate stay valid until you revoke it.
    type: str
    choices: [present, absent]
    default: present
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.certificate_files
"""

EXAMPLES = r"""
- name: Issue a certificate for an application
  quorum.etcd.client_certificate:
    authority: "{{ inventory_dir }}/.etcd/pki/etcd"
    path: /etc/app/etcd
    owner: app
  notify: Restart the application

- name: Install the files that kubeadm needs for an external etcd cluster
  quorum.etcd.client_certificate:
    authority: "{{ inventory_dir }}/.etcd/pki/etcd"
    path: /etc/kubernetes/pki
    file: apiserver-etcd-client
    ca_file: etcd/ca.crt
"""

RETURN = r"""
reason:
  description: The reason why a new certificate was issued. Empty if the certificate did not change.
  returned: success, for O(state=present)
  type: str
  sample: client.crt expires on 2028-06-01
expires:
  description: The time at which the certificate expires, in UTC.
  returned: success, for O(state=present), unless check mode lacks the CA
  type: str
  sample: "2029-12-16T12:00:00Z"
serial_number:
  description: The serial number of the certificate, as C(openssl x509 -serial) prints it.
  returned: success, for O(state=present), unless check mode only predicts the certificate
  type: str
  sample: 5D1F0C6B7A8E49D2B3C4E5F60718293A4B5C6D7E
  version_added: 2.0.0
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success
  type: list
  elements: str
  sample: [create client.key, write ca.crt, write client.crt]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""
