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
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
    details: Does not return public keys for private keys that do not exist yet.
  diff_mode:
    support: none
  idempotent:
    support: full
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
  files:
    description:
      - The certificates to install, as a mapping of file names to their content. A name can contain directories.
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
  description: The public keys of O(keys) in PEM format, by name.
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
"""

import contextlib
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.schedule import report_certificates
from ..module_utils._core.errors import InvalidInput
from ..module_utils._instance.tls.key_directory import KeyDirectory
from ..module_utils._machine.service_user import Owner
from ..module_utils._machine.trust import find_untrusted
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def validate_files(params: t.Mapping[str, t.Any]) -> None:
    """Check the file names in the options ``keys``, ``files``, ``read`` and ``absent``, and the content of ``files``.

    :raises InvalidInput: a name is not a normalized relative path, a name starts with a dot, or a certificate is not a
        string.
    """
    for name in (*params["keys"], *params["files"], *params["read"], *params["absent"]):
        if os.path.normpath(name) != name or name.startswith(("/", ".")):
            raise InvalidInput(
                f"{name!r} is not the name of a file below {params['path']}.",
                remedy="Use a relative path such as etcd/ca.crt.",
            )
    for name, text in params["files"].items():
        if not isinstance(text, str):
            raise InvalidInput(
                f"files: The content of {name} is not a string.",
                remedy="Pass each certificate as a string in PEM format.",
            )


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Create the keys, write and remove certificates, correct the permissions, and return the module's result.

    The result has the actions, the public keys, and the content of the certificates in ``read`` before any write. Check
    mode changes nothing, and leaves out the keys that it would create.

    The owner defaults to the current user. If there are keys or certificates to handle, a missing owner is created if
    ``home`` is set. With ``read_only`` and root privileges, root owns the directory and its files, and the owner reads
    them through its group. If ``files`` is set, the metrics of the certificates are written too, unless root would
    write them to a directory that another user can change. A failure to write the metrics is ignored.

    :raises InvalidInput: an option is invalid, or the owner cannot be set, or is missing outside check mode.
    :raises Refused: another run has set up the instance since the plan was made. This is checked only if both ``files``
        and ``authorities`` are given.
    """
    params = module.params
    validate_files(params)
    certificates = [*params["files"], *params["read"]]
    current, group = Owner.current(), params["group"] or ""
    owner = Owner.named(params["owner"], group) if params["owner"] else Owner(current.user, group or current.group)
    if owner.unprivileged and (owner.user != current.user or group not in ("", current.group)):
        raise InvalidInput(
            f"{current.user} cannot change the owner of files to {owner.user} and the group {owner.group}.",
            remedy="Set become: true, or leave owner and group out.",
        )
    actions = []
    if owner.missing() and (params["keys"] or certificates):
        if params["home"]:
            actions.append(f"create the system user {owner.user}")
            if not module.check_mode:
                owner.create(module.run_command, home=params["home"])
        elif not module.check_mode:  # in check mode, an earlier task may only have predicted their creation
            raise InvalidInput(
                f"The user {owner.user} or the group {owner.group} does not exist.",
                remedy="Create the user and the group.",
            )
    read_only = params["read_only"] and not owner.unprivileged
    directory = KeyDirectory(
        params["path"],
        Owner(current.user, owner.group) if read_only else owner,
        module.run_command,
        group_reads=params["group_reads"] or (read_only and owner.user != current.user),
        dry=module.check_mode,
    )
    keys = [f"{name}.key" for name in params["keys"]]
    if read_only:
        actions += [f"make {path} writable by root only" for path in directory.reclaim(owner.user)]
        certificates += directory.managed_names()
    with directory.locked(create=bool(keys or params["files"])):
        if params["files"] and params["authorities"] is not None:
            directory.refuse_concurrent_changes(params["authorities"], first=params["first"])
        actions += [f"correct the access to {name}" for name in directory.correct_access([*keys, *certificates])]
        texts = directory.read_certificates(params["read"])
        created = directory.create_keys(params["keys"])
        actions += [f"create {name}.key" for name in created]
        actions += [f"write {name}" for name in directory.write(params["files"])]
        actions += [f"remove {name}" for name in directory.remove(params["absent"])]
    if params["files"] and not module.check_mode:
        config_dir = os.path.dirname(params["path"])
        with contextlib.suppress(OSError):  # the backup timer writes the metrics again
            # If an application owned this directory, it could otherwise choose where root writes the metrics.
            if owner.unprivileged or find_untrusted(config_dir) is None:
                report_certificates(config_dir)
    existing = [name for name in params["keys"] if name not in created or not module.check_mode]
    public_keys = directory.public_keys(existing)
    return {"changed": bool(actions), "actions": actions, "public_keys": public_keys, "texts": texts}


def main() -> None:
    """Parse the options, create the keys, read, write or remove the certificates, and exit with the result."""
    own = {
        "path": {"type": "path", "required": True},
        "keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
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
