# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the options that several modules share, and the common entry point of the modules."""

from __future__ import annotations

import locale
import math
import os
import typing as t

from ansible.module_utils import basic
from ansible.module_utils.errors import AnsibleFallbackNotFound

from .._client.options import (
    DEFAULT_ENDPOINT,
    endpoints_from_params,
    has_ambiguous_user,
    login_from_environment,
    refuse_ambiguous_user,
)
from .._client.transport import Connection
from .._core.errors import InvalidInput, QuorumError, with_outage_remedy
from .._core.model import dataclass_from_mapping
from .._core.text import without_control_characters
from .._machine.bugs import describe_bug
from .compat import ModuleWithUnloggedOptions
from .secret_options import hide_secret_options

Result = t.Dict[str, t.Any]


class ArgumentSpec(t.Dict[str, t.Any]):
    """The keyword arguments for ``AnsibleModule``, merged from a module's ``own`` options and ``shared`` specs.

    ``rules`` are arguments such as ``required_if``. The module's own options take precedence over shared options.
    """

    def __init__(self, own: t.Mapping[str, t.Any], *shared: ArgumentSpec, **rules: t.Any) -> None:
        """Merge the ``shared`` specs, then ``own`` and ``rules``."""
        super().__init__()
        for part in (*shared, {"argument_spec": own, **rules}):
            for name, entries in part.items():
                former = self.get(name, type(entries)())
                self[name] = {**former, **entries} if isinstance(entries, dict) else [*former, *entries]


def run_module(
    act: t.Callable[[basic.AnsibleModule], Result],
    spec: ArgumentSpec,
    *errors: type[Exception],
    unlogged_options: t.Collection[str] = (),
) -> None:
    """Create the ``AnsibleModule``, call ``act`` with it, and exit with the result or the error.

    ``act`` returns the result, which may include ``diff`` and ``warnings`` for Ansible to show. A ``QuorumError`` makes
    the module fail with the error's message, remedy and details. ``errors`` are further exception types whose messages
    are meant for users.

    ``act`` finds normalized URLs in the option ``endpoints``. Secret options are hidden in the result, and control
    characters are escaped in errors and warnings.

    :param unlogged_options: options that may contain secrets. They are hidden, but their values are not masked.
    """
    module = ModuleWithUnloggedOptions(unlogged_options, supports_check_mode=True, **spec)
    # Ansible activates the host's locale, but a full disk or a denied access is recognized by its English message.
    locale.setlocale(locale.LC_MESSAGES, "C")
    if "endpoints" in spec["argument_spec"]:
        module.params["endpoints"] = endpoints_from_params(module.params, os.environ)
    try:
        if _takes_user_from_environment(module):
            refuse_ambiguous_user(os.environ)
        result = {"changed": False, **act(module)}
    except QuorumError as error:
        _fail(module, with_outage_remedy(error))
    except errors as error:
        _fail(module, QuorumError(str(error)))
    except Exception as error:  # noqa: BLE001 - Ansible's own report does not say that this is a bug
        _fail(module, describe_bug(error))
    for warning in result.pop("warnings", ()):
        module.warn(without_control_characters(warning))
    if not module._diff:
        result.pop("diff", None)
    module.exit_json(**result, **hide_secret_options(module))


def _takes_user_from_environment(module: basic.AnsibleModule) -> bool:
    """Return whether the module has a login whose user is still unset, although ``ETCDCTL_USER`` could set it."""
    return any(
        option.get("fallback") == _USER_FALLBACK and module.params[name] is None
        for name, option in module.argument_spec.items()
    )


def _fail(module: basic.AnsibleModule, error: QuorumError) -> None:
    """End the module with an error's message, remedy and details."""
    # Ansible prints this message unchanged, and the message may quote a key or value that a client has written.
    message = without_control_characters(str(error))
    module.fail_json(msg=message, remedy=error.remedy, **error.details, **hide_secret_options(module))


def diff_entry(name: str, before: t.Any, after: t.Any) -> Result:
    """Build an entry for Ansible's ``diff`` from the content of ``name``, such as a file, before and after a change."""
    return {"before_header": name, "after_header": name, "before": before, "after": after}


def connection_spec() -> ArgumentSpec:
    """Return the options for connecting to etcd: endpoints, TLS files, login, cluster ID, timeout and transport.

    The fragment ``_connection`` documents the options.
    """
    options: Result = {
        "endpoints": {
            "type": "list",
            "elements": "str",
            "default": [DEFAULT_ENDPOINT],
            "fallback": (_variable_fallback, ["ETCDCTL_ENDPOINTS"]),
        },
        "ca_path": {"type": "path", "fallback": (_variable_fallback, ["ETCDCTL_CACERT"])},
        "client_cert": {"type": "path", "fallback": (_variable_fallback, ["ETCDCTL_CERT"])},
        "client_key": {"type": "path", "no_log": False, "fallback": (_variable_fallback, ["ETCDCTL_KEY"])},
        "validate_certs": {"type": "bool", "default": True},
        "user": {"type": "str", "aliases": ["login_user"], "fallback": _USER_FALLBACK},
        "password": {
            "type": "str",
            "aliases": ["login_password"],
            "no_log": True,
            "fallback": (_login_fallback, ["password"]),
        },
        "new_password": {"type": "str", "no_log": True},
        "cluster_id": {"type": "str"},
        "timeout": {"type": "float", "default": 5.0},
        "transport": {"type": "str", "choices": ["auto", "gateway", "grpc"], "default": "auto"},
    }
    return ArgumentSpec(options, required_by={"client_key": ["client_cert"]})


def login_spec() -> ArgumentSpec:
    """Return the connection options for modules that have a ``user`` option of their own."""
    options = connection_spec()["argument_spec"]
    login_options = {name: options[name] for name in options if name not in ("user", "password", "new_password")}
    for name in ("user", "password"):
        login_options[f"login_{name}"] = {key: value for key, value in options[name].items() if key != "aliases"}
    return ArgumentSpec(login_options, required_by={"client_key": ["client_cert"]})


def connection_from_params(params: t.Mapping[str, t.Any]) -> Connection:
    """Build the connection settings from the options of ``connection_spec``.

    :raises InvalidInput: a user has no password, or the timeout or the cluster ID is not valid.
    """
    if params["user"] and params["password"] is None:
        option = "login_password" if "login_user" in params else "password"
        raise InvalidInput(f"The user {params['user']} has no password.", remedy=f"Set {option}.")
    check_timeout(params["timeout"])
    files = {name: params[name] or None for name in ("ca_path", "client_cert", "client_key")}
    cluster_id = parse_id(params["cluster_id"], "cluster") if params["cluster_id"] else ""
    return dataclass_from_mapping(
        Connection,
        params,
        **files,
        user=params["user"] or None,
        cluster_id=cluster_id,
        task_urls=tuple(params["endpoints"] or ()),
    )


def parse_id(text: str, what: str) -> str:
    """Return a member or cluster ID in lowercase and without leading zeros.

    :param what: ``member`` or ``cluster``, for the error message.
    :raises InvalidInput: the ID is not a nonzero hexadecimal number of up to 16 digits.
    """
    digits = text.strip().lower().lstrip("0")
    if not digits or len(digits) > 16 or not set(digits) <= set("0123456789abcdef"):
        raise InvalidInput(
            f"{text!r} is not a valid {what} ID.", remedy="Use the ID that the module quorum.etcd.cluster_info returns."
        )
    return digits


def check_timeout(seconds: float) -> None:
    """Validate the option ``timeout``."""
    if not 0 < seconds < math.inf:
        raise InvalidInput(f"timeout must be greater than 0, not {seconds:g}.")


def validate_durations(params: t.Mapping[str, t.Any], *names: str) -> None:
    """Validate the options with these ``names`` as numbers of seconds."""
    for name in names:
        if not 0 <= params[name] < math.inf:
            raise InvalidInput(f"{name}: {params[name]:g} is not a valid number of seconds.")


def instance_spec() -> ArgumentSpec:
    """Return the options that identify an instance: its service name, deployment, directories and owner.

    The fragment ``_instance`` documents the options.
    """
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
    """Return the options that locate the backups of a cluster and the binaries that read them."""
    own = {
        "path": {"type": "path", "default": "/var/backups/etcd"},
        "cluster": {"type": "str", "default": "etcd"},
        "programs": {"type": "path"},
        "config_dir": {"type": "path"},
    }
    return ArgumentSpec(own)


def _variable_fallback(name: str) -> str:
    """Return the value of an environment variable. As with etcdctl, an empty variable counts as unset."""
    if not os.environ.get(name):
        raise AnsibleFallbackNotFound
    return os.environ[name]


def _login_fallback(option: str) -> str:
    """Return the value of the option ``user`` or ``password`` from the environment."""
    login = login_from_environment(os.environ)
    # Ansible logs the user before the module can refuse it.
    if option not in login or (option == "user" and has_ambiguous_user(os.environ)):
        raise AnsibleFallbackNotFound
    return login[option]


_USER_FALLBACK = (_login_fallback, ["user"])
