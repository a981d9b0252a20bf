#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_files
short_description: Create private keys on a host, and install their certificates
version_added: 0.1.0
description:
  - Creates missing private keys, and returns the public keys. Private keys never leave the host.
  - Installs certificates that were signed elsewhere for these keys.
  - Corrects the owner and the permissions of these files.
  - When it runs as root, the module follows another user's symbolic link in O(path) only if the link points to a
    directory of that user. If another user can change O(path), the module never makes O(owner) the owner of an existing
    private file of someone else.
  - The role P(quorum.etcd.etcd#role) and the module M(quorum.etcd.client_certificate) use this module, and sign the
    certificates with the CAs of a cluster.
  - Requires C(openssl) or C(ssh-keygen) on the host.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
    details: Does not return public keys for private keys that do not exist yet.
  diff_mode:
    support: none
  idempotent:
    support: partial
    details: A call that stages a key for O(replace_keys) always reports a change.
options:
  path:
    description: The directory of the files. It is created if it does not exist.
    type: path
    required: true
  keys:
    description: The names of the private keys to create. For example, V(server) creates the file C(server.key).
    type: list
    elements: str
    default: []
  replace_keys:
    description:
      - The names in O(keys) whose private keys are replaced, which takes two calls.
      - If O(files) has no certificate for the name, the module stages a new key, and returns its public key. The
        present key stays in use.
      - If O(files) has the certificate for the staged key, the module replaces the key and the certificate together.
        The two files also match if the module is interrupted.
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  files:
    description:
      - The certificates to install, as a mapping of file names to their content. A name can contain directories.
      - The name C(quorum-revoked.crl) is for a revocation list in PEM format, which is installed in DER format. The
        module fails if the list lacks a serial number of the present list.
    type: dict
    default: {}
  read:
    description: The names of certificate files whose content is returned in RV(texts).
    type: list
    elements: str
    default: []
  absent:
    description: The names of files to remove.
    type: list
    elements: str
    default: []
  authorities:
    description:
      - The names of the CA files that were in O(path) when the run was planned.
      - If O(path) now has additional CA files, another run has installed them. The module then fails without installing
        O(files).
    type: list
    elements: str
  first:
    description:
      - Whether no server used O(path) when the run was planned.
      - If V(true) and there is a server now, another run has started it. The module then fails without installing
        O(files).
    type: bool
    default: false
  owner:
    description: The owner of the files. Defaults to the user that runs the module.
    type: str
  group:
    description: The group of the files. Defaults to the primary group of O(owner).
    type: str
  group_reads:
    description: Whether O(group) can read the private keys.
    type: bool
    default: false
  read_only:
    description:
      - Whether O(owner) may only read the files, as is the case for the server of a member. Root then owns the files,
        and O(owner) reads the private keys through O(group).
      - If O(path) or its parent belongs to O(owner), its owner is changed to root. The module fails if any other user
        can change O(path).
      - Has no effect unless the module runs as root.
    type: bool
    default: false
    version_added: 1.1.0
  home:
    description:
      - If this option is set and O(owner) does not exist, O(owner) is created as a system user with this home
        directory.
    type: path
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.client_certificate
"""

EXAMPLES = r"""
- name: Create a key
  quorum.etcd.certificate_files:
    path: /etc/app/etcd
    keys: [client]
    owner: app
"""

RETURN = r"""
public_keys:
  description: The public keys of O(keys) in PEM format, by name. A staged key takes the place of the present key.
  returned: success
  type: dict
  sample: {client: "-----BEGIN PUBLIC KEY-----…"}
texts:
  description: The content of the files in O(read), by name, before any changes. Missing files are omitted.
  returned: success
  type: dict
  sample: {client.crt: "-----BEGIN CERTIFICATE-----…"}
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success
  type: list
  elements: str
  sample: [create client.key]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import contextlib
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import backup_config
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._instance.tls.install_files import FilesRequest, install_files
from ..module_utils._machine.trust import find_untrusted
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Create the keys, read, write or remove the certificates, and return the module's result."""
    request = dataclass_from_mapping(FilesRequest, module.params)
    result = install_files(request, module.run_command, check_mode=module.check_mode)
    if request.files and not module.check_mode:
        _write_metrics(os.path.dirname(request.path))
    return result


def _write_metrics(config_dir: str) -> None:
    """Write the metrics of the certificates if the instance has a backup timer, and if that is safe and possible."""
    if not os.path.exists(os.path.join(config_dir, backup_config.FILE_NAME)):
        return
    # Imported late: a new member has no backups yet.
    from ..module_utils._backup.installed_schedule import read_config
    from ..module_utils._backup.snapshot.metrics import write_certificate_metrics

    with contextlib.suppress(OSError):  # the backup timer writes the metrics again
        # If an application owned this directory, it could otherwise choose where root writes the metrics.
        if os.geteuid() != 0 or find_untrusted(config_dir) is None:
            config = read_config(config_dir)
            if config.cluster:
                write_certificate_metrics(config, config_dir)


def main() -> None:
    """Parse the options, create the keys, read, write or remove the certificates, and exit with the result."""
    own = {
        "path": {"type": "path", "required": True},
        "keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
        "replace_keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
        "files": {"type": "dict", "default": {}},
        "read": {"type": "list", "elements": "str", "default": []},
        "absent": {"type": "list", "elements": "str", "default": []},
        "authorities": {"type": "list", "elements": "str"},
        "first": {"type": "bool", "default": False},
        "owner": {"type": "str"},
        "group": {"type": "str"},
        "group_reads": {"type": "bool", "default": False},
        "read_only": {"type": "bool", "default": False},
        "home": {"type": "path"},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
