# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options that modules share."""

from __future__ import annotations

import math
import os
import typing as t

from ansible.module_utils import basic
from ansible.module_utils.common.parameters import env_fallback
from ansible.module_utils.errors import AnsibleFallbackNotFound

from .._client.transport import Connection
from .._core.errors import InvalidInput, QuorumError
from .._core.model import fill
from .._core.text import without_control_characters
from .secret_options import hide_secret_options

Result = t.Dict[str, t.Any]


class ArgumentSpec(t.Dict[str, t.Any]):
    """The arguments of ``AnsibleModule``: a module's own options with the rules between them, and shared ones. Its own
    take precedence.
    """

    def __init__(self, own: t.Mapping[str, t.Any], *shared: ArgumentSpec, **rules: t.Any) -> None:
        super().__init__()
        for part in (*shared, {"argument_spec": own, **rules}):
            for name, entries in part.items():
                former = self.get(name, type(entries)())
                self[name] = {**former, **entries} if isinstance(entries, dict) else [*former, *entries]


def run_module(act: t.Callable[[basic.AnsibleModule], Result], spec: ArgumentSpec, *errors: type[Exception]) -> None:
    """Run a module. ``act`` returns its result, with ``diff`` and ``warnings`` for Ansible to show.

    ``errors`` are more kinds of errors with messages for users, besides ``QuorumError``.
    """
    module = basic.AnsibleModule(supports_check_mode=True, **spec)
    try:
        result = {"changed": False, **act(module)}
    except QuorumError as error:
        # Ansible prints this message as it is, and it may quote a key or value of a client.
        module.fail_json(
            msg=without_control_characters(str(error)),
            remedy=error.remedy,
            **error.details,
            **hide_secret_options(module),
        )
    except errors as error:
        module.fail_json(msg=without_control_characters(str(error)), remedy="", **hide_secret_options(module))
    for warning in result.pop("warnings", ()):
        module.warn(without_control_characters(warning))
    if not module._diff:
        result.pop("diff", None)
    module.exit_json(**result, **hide_secret_options(module))


def difference(name: str, before: t.Any, after: t.Any) -> Result:
    """The content of a file, unit or the like before and after, for ``diff``."""
    return {"before_header": name, "after_header": name, "before": before, "after": after}


def connection_spec() -> ArgumentSpec:
    """The options of all modules that connect to etcd; documented in the fragment ``_connection``."""
    options: Result = {
        "endpoints": {
            "type": "list",
            "elements": "str",
            "default": ["http://127.0.0.1:2379"],
            "fallback": (env_fallback, ["ETCDCTL_ENDPOINTS"]),
        },
        "ca_path": {"type": "path", "fallback": (env_fallback, ["ETCDCTL_CACERT"])},
        "client_cert": {"type": "path", "fallback": (env_fallback, ["ETCDCTL_CERT"])},
        "client_key": {"type": "path", "no_log": False, "fallback": (env_fallback, ["ETCDCTL_KEY"])},
        "validate_certs": {"type": "bool", "default": True},
        "user": {"type": "str", "aliases": ["login_user"], "fallback": (_user_fallback, [])},
        "password": {
            "type": "str",
            "aliases": ["login_password"],
            "no_log": True,
            "fallback": (_password_fallback, []),
        },
        "new_password": {"type": "str", "no_log": True},
        "cluster_id": {"type": "str"},
        "timeout": {"type": "float", "default": 5.0},
        "transport": {"type": "str", "choices": ["auto", "gateway", "grpc"], "default": "auto"},
    }
    return ArgumentSpec(options, required_by={"client_key": ["client_cert"]})


def login_spec() -> ArgumentSpec:
    """``connection_spec`` for modules with a user among their own options: the login is ``login_user`` instead."""
    options = connection_spec()["argument_spec"]
    login_options = {name: options[name] for name in options if name not in ("user", "password", "new_password")}
    for name in ("user", "password"):
        login_options[f"login_{name}"] = {key: value for key, value in options[name].items() if key != "aliases"}
    return ArgumentSpec(login_options, required_by={"client_key": ["client_cert"]})


def connection_of(params: t.Mapping[str, t.Any]) -> Connection:
    """The connection for the options of ``connection_spec``.

    :raises InvalidInput: a user without a password, or an invalid timeout or cluster ID.
    """
    if params["user"] and params["password"] is None:
        option = "login_password" if "login_user" in params else "password"
        raise InvalidInput(f"The user {params['user']} has no password.", remedy=f"Set {option}.")
    check_timeout(params["timeout"])
    files = {name: present_path(params[name]) for name in ("ca_path", "client_cert", "client_key")}
    cluster_id = parse_id(params["cluster_id"], "cluster") if params["cluster_id"] else ""
    return fill(Connection, params, **files, user=params["user"] or None, cluster_id=cluster_id)


def present_path(path: str | None) -> str | None:
    """The path of a certificate or key; ``None`` if there is none.

    On the controller, the role moves the directory ``pki`` of earlier versions out of inventories to ``.etcd/pki``.
    """
    if not path or os.path.exists(path):
        return path or None
    inventory, _slash, name = os.path.abspath(path).rpartition("/pki/")
    moved = os.path.join(inventory, ".etcd/pki", name)
    return moved if os.path.exists(moved) else path


def parse_id(text: str, what: str) -> str:
    """Normalize the ID of a ``what`` (``member`` or ``cluster``): lower case, without leading zeros.

    :raises InvalidInput: it is not hexadecimal.
    """
    digits = text.strip().lower().lstrip("0")
    if not digits or len(digits) > 16 or not set(digits) <= set("0123456789abcdef"):
        raise InvalidInput(
            f"{text!r} is not a valid {what} ID.", remedy="Use the ID that the module quorum.etcd.cluster_info returns."
        )
    return digits


def check_timeout(seconds: float) -> None:
    """:raises InvalidInput: this is not a valid time to wait for an answer."""
    if not 0 < seconds < math.inf:
        raise InvalidInput(f"timeout must be greater than 0, not {seconds:g}.")


def check_waits(params: t.Mapping[str, t.Any], *names: str) -> None:
    """:raises InvalidInput: one of these options is negative, infinite or not a number."""
    for name in names:
        if not 0 <= params[name] < math.inf:
            raise InvalidInput(f"{name}: {params[name]:g} is not a valid number of seconds.")


def instance_spec() -> ArgumentSpec:
    """The options that identify an instance; documented in the fragment ``_instance``."""
    own = {
        "service": {"type": "str", "default": "etcd"},
        "deployment": {"type": "str", "choices": ["systemd", "docker", "podman", "procfile"], "default": "systemd"},
        "config_dir": {"type": "path", "default": "/etc/etcd"},
        "data_dir": {"type": "path", "default": "/var/lib/etcd"},
        "former_data_dir": {"type": "path"},
        "release_dir": {"type": "path", "default": "/opt/etcd"},
        "procfile_dir": {"type": "path"},
        "procfile_runner": {"type": "str", "default": "honcho"},
        "owner": {"type": "str", "default": "etcd"},
        "parsed_config_files": {"type": "str", "no_log": True},
    }
    return ArgumentSpec(own, required_if=[("deployment", "procfile", ("procfile_dir",))])


def backups_spec() -> ArgumentSpec:
    """The options with which modules find the backups of a cluster, and the programs to read them."""
    own = {
        "path": {"type": "path", "default": "/var/backups/etcd"},
        "cluster": {"type": "str", "default": "etcd"},
        "programs": {"type": "path"},
        "config_dir": {"type": "path"},
    }
    return ArgumentSpec(own)


def _user_fallback() -> str:
    """The name in ``ETCDCTL_USER``, which may be ``name:password``: the password must not become part of it."""
    name = os.environ.get("ETCDCTL_USER", "").partition(":")[0]
    if not name:
        raise AnsibleFallbackNotFound
    return name


def _password_fallback() -> str:
    """``ETCDCTL_PASSWORD``, or the password in ``ETCDCTL_USER``."""
    password = os.environ.get("ETCDCTL_PASSWORD")
    if password is not None:
        return password
    colon, password = os.environ.get("ETCDCTL_USER", "").partition(":")[1:]
    if not colon:
        raise AnsibleFallbackNotFound
    return password
