#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: client_certificate
short_description: Give an application a certificate for an etcd cluster
version_added: 0.1.0
description:
  - Creates a private key on the host, signs a certificate for it on the controller, and installs it there with the
    authorities that the application must trust. The private key never leaves the host.
  - Run it again from time to time. It renews the certificate once half of its three years are over, or if the
    authority was replaced, and changes nothing else.
  - The certificate is valid for clients only. Members refuse it at their peer port.
  - An application that reads its files only when it starts needs a restart after a change, by a handler.
extends_documentation_fragment:
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details: Shows the certificates' names and expiry.
  idempotent:
    support: full
options:
  authority:
    description:
      - The directory on the controller with the authorities of the cluster, its
        O(quorum.etcd.etcd#role:main:etcd_tls_dir). Required for O(state=present).
      - If the variable O(quorum.etcd.etcd#role:main:etcd_tls_authorities) is set, the texts in it are used instead.
    type: str
  path:
    description:
      - The directory of the files on the host. It is created if it is missing.
      - A symbolic link that root does not own is followed only to a directory of the link's owner.
    type: str
    required: true
  file:
    description: The name of the certificate and its key, without C(.crt) and C(.key). It may have directories in it.
    type: str
    default: client
  ca_file:
    description:
      - The name of the file with the authorities that the members' certificates are signed by, the present and the
        previous one. It may have directories in it.
    type: str
    default: ca.crt
  owner:
    description: The user that the application runs as. By default it is the user that the task runs as.
    type: str
  group:
    description:
      - A group that may also read the private key. By default the files have the primary group of O(owner), and only
        O(owner) can read the key.
    type: str
  user:
    description:
      - The etcd user that the application is by its certificate, without a password.
      - Only for clients that use gRPC. Leave it out for Patroni and others that use the JSON gateway, which rejects
        such certificates.
    type: str
  names:
    description: Host names and IP addresses to put into the certificate. By default it is the host's name in the
      inventory.
    type: list
    elements: str
  state:
    description: V(absent) removes the certificate, its key and O(ca_file).
    type: str
    choices: [present, absent]
    default: present
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.certificate_files
"""

EXAMPLES = r"""
- name: Give the application a certificate
  quorum.etcd.client_certificate:
    authority: "{{ inventory_dir }}/.etcd/pki/etcd"
    path: /etc/app/etcd
    owner: app
  notify: Restart the application

- name: Give kubeadm what it needs for an external etcd cluster
  quorum.etcd.client_certificate:
    authority: "{{ inventory_dir }}/.etcd/pki/etcd"
    path: /etc/kubernetes/pki
    file: apiserver-etcd-client
    ca_file: etcd/ca.crt
"""

RETURN = r"""
reason:
  description: Why there is a new certificate; empty if it did not change.
  returned: success, for O(state=present)
  type: str
  sample: client.crt expires on 2028-06-01
expires:
  description: When the certificate expires, in UTC.
  returned: success, for O(state=present)
  type: str
  sample: "2029-12-16T12:00:00Z"
actions:
  description: What was done, or in check mode would be.
  returned: success
  type: list
  elements: str
  sample: [create client.key, write ca.crt, write client.crt]
"""
