# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes a host, then evaluates its spec, which may depend on the observation."""

from __future__ import annotations

import re
import socket
import typing as t

from ..module_utils._core.errors import InvalidInput
from ..module_utils._core.model import ObservedHost, decode
from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.arguments import VERSION, ValidatingAction
from ..plugin_utils._ansible.compat import as_data, read_pipelining
from ..plugin_utils._ansible.hosts import OBSERVED
from ..plugin_utils._ansible.task_variables import TaskVariables, evaluate_spec_fields
from ..plugin_utils._desired.backup import digest, render_schedule_files, timer_environment, timer_options
from ..plugin_utils._desired.deployed_paths import deployed_spellings
from ..plugin_utils._desired.member import current_member_version, default_member_address
from ..plugin_utils._desired.parse import variables_of_fields
from ..plugin_utils._desired.restore_setting import asks_for_survivors, moment_to_observe
from ..plugin_utils._desired.settings.settings_table import NEWEST
from ..plugin_utils._desired.variables import CONTAINERS, MemberSpec, connect_options

# The options of this action. All other options are passed to the module.
_ACTION_OPTIONS = ("spec", "earlier", "restic", "installs_client", "validated", "for_status")
# The spec fields that are passed to the module under the same name, and all fields that its options depend on.
_PASSED_FIELDS = (
    *("service", "deployment", "config_dir", "data_dir", "release_dir", "procfile_dir", "procfile_runner"),
    *("version", "backup_dir", "cluster", "former_data_dir"),
)
OBSERVATION_FIELDS = (
    *(
        *_PASSED_FIELDS,
        "install",
        "release",
        "settings",
        "user",
        "auth_user",
        "restore",
        "client_port",
        "peer_port",
        "firewall",
    ),
    *("python_client", "python_requirements", "reached_at", "failover_to"),
    *("connect_ca_path", "connect_client_cert", "connect_client_key"),
    *("backup_every", "backup_log_every", "backup_keep", "backup_metrics_dir"),
)
# What a status also needs: the fields that identify a member, whose name may depend on the version, and the variables
# that the status tasks use in their options.
_STATUS_FIELDS = ("cluster", "version", "name")
_STATUS_VARIABLES = (
    "__etcd_hosts",
    "__etcd_restic",
    "etcd_status_file",
    "etcd_auth_password",
    "etcd_auth_new_password",
)
# What sudo, su and doas print if they refuse to run without a terminal. The words are the same in most translations.
_NEEDS_TERMINAL = re.compile(r"\b(sudo|su|doas): |\btty\b|\bterminal\b", re.IGNORECASE)
_TLS_FILES = tuple(f"{port}{file}" for port in ("", "peer-") for file in ("cert-file", "key-file", "trusted-ca-file"))


class ActionModule(ValidatingAction):
    """An action that observes a host with the module ``server_info``."""

    def act(self, options: Result, variables: Result) -> Result:
        """Validate the variables, observe the host, and return the observation with the host's evaluated ``spec``.

        The module ``server_info`` makes the observation. The result also has the member's current ``version``, its
        default ``address``, and ``follows``, which says that the spec's version is provisional until the cluster's
        version is known. If the validation or the module fails, its failed result is returned.

        The option ``spec`` names a variable that maps fields of the spec to the variables with their values, where
        these are not the usual ``etcd_*`` variables. An ``earlier`` observation is reused if it is still up to date.
        ``validated`` skips the validation. ``for_status`` also verifies the backup and measures performance, and only
        validates and evaluates the variables that a status needs. ``installs_client`` checks for the Python client, and
        ``restic`` is used for the digest of the backup timer. All other options are passed to the module.

        :raises InvalidInput: the option ``spec`` refers to an undefined variable.
        """
        spec, earlier, restic, installs_client, validated, for_status = (
            options.pop(name, None) for name in _ACTION_OPTIONS
        )
        computed = variables.get(spec, {})
        result: Result = {}
        if validated:
            own = self.variables_of(variables)
        else:
            result, own = self.validate(variables, _status_variables(computed) if for_status else None)
            if result.get("failed"):
                return result
        unknown = sorted({str(spec), *computed.values()} - set(variables))
        if unknown:
            raise InvalidInput(f"spec: there is no variable {', '.join(unknown)}.", remedy="Define it.")

        known = evaluate_spec_fields(own, computed, lambda _fields: NEWEST, OBSERVATION_FIELDS)
        unset = {VERSION: variables[VERSION]} if own.raw.get(VERSION) is not variables.get(VERSION) else {}
        wanted = {**known, "version": None} if unset else known
        options = {
            **server_info_options(wanted, installs_client=bool(installs_client)),
            **({"verify_backup": True, "performance": True} if for_status else {}),
            **options,
        }
        options = _with_secrets(options, known, restic or {})

        server = decode(ObservedHost, earlier["server"]) if earlier and earlier.get("server") else None
        if server is not None and is_up_to_date(server, options):
            observed = dict(earlier)
        else:
            observed = self._observe_as_deployed(options, dict(own.raw))
            if observed.get("failed"):  # a misspelled variable may be the cause
                warned = [*result.get("warnings", ()), *observed.get("warnings", ())]
                return {**observed, **({"warnings": warned} if warned else {})}
            server = decode(ObservedHost, observed["server"])
        observed.update(
            follows=False, version=current_member_version(server), address=self._default_address(server, known)
        )

        own = own.changed({OBSERVED: as_data(observed), **unset})
        fields = _STATUS_FIELDS if for_status else MemberSpec.__dataclass_fields__
        observed["spec"], observed["follows"] = _evaluate_spec(own, computed, fields, observed["version"])
        observed["for_status"] = bool(for_status)
        warned = [*result.get("warnings", ()), *observed.get("warnings", ())]
        return {**result, **observed, **({"warnings": warned} if warned else {})}

    def _default_address(self, server: ObservedHost, known: t.Mapping[str, t.Any]) -> str:
        """Return the default for ``etcd_address``, as ``default_member_address`` chooses it from the observation.

        If the host has several addresses, the addresses of ``known["reached_at"]``, at which Ansible reaches the host,
        help to choose between them. A host name is only resolved for an SSH connection, and only if the member has no
        address yet.
        """
        names = [str(known.get("reached_at", ""))] if len(server.system.addresses) > 1 else []
        by_ssh = "ssh" in str(getattr(self._connection, "transport", ""))  # only SSH host names are resolvable names
        # A generator: names are only looked up for hosts whose members have no address yet.
        reached_at = (address for name in names for address in resolve_addresses(name, by_name=by_ssh))
        return default_member_address(server, reached_at)

    def _options(self) -> Result:
        """Return a copy of the task's arguments, without validation."""
        return dict(self._task.args)

    def _observe_as_deployed(self, options: dict[str, t.Any], variables: dict[str, t.Any]) -> dict[str, t.Any]:
        """Observe the host, and observe it again if its files spell a directory differently than the options.

        The host's scripts contain the directories, and would otherwise count as outdated in every run.
        """
        observed = self._observe(options, variables)
        files = (observed.get("server") or {}).get("files") or {}
        respelled = {**options, **deployed_spellings(options, files)}
        return observed if respelled == options else self._observe(respelled, variables)

    def _observe(self, options: dict[str, t.Any], variables: dict[str, t.Any]) -> dict[str, t.Any]:
        """Run ``server_info``, and return its result with ``pipelining`` set to whether pipelining was used.

        Pipelining is enabled unless the user has configured it. If sudo then refuses to run without a terminal, the
        module is run again without pipelining.
        """
        pipelining = read_pipelining(self._connection, variables)
        if pipelining is None:
            self._connection.set_option("pipelining", True)
            observed = self.call("server_info", options, variables)
            if not _NEEDS_TERMINAL.search(f"{observed.get('module_stderr')}{observed.get('module_stdout')}"):
                return {**observed, "pipelining": True}
            self._connection.set_option("pipelining", False)
        observed = self.call("server_info", options, variables)
        return {**observed, "pipelining": bool(pipelining)}


def _status_variables(computed: t.Mapping[str, str]) -> list[str]:
    """Return the names of the variables that a status needs.

    These are the variables of the spec fields that the observation needs or that identify a member, and the variables
    that the status tasks use, such as the passwords.

    :param computed: variable names, by field, that override the usual ``etcd_*`` names.
    """
    names = variables_of_fields(computed)
    return [*(names[field] for field in (*OBSERVATION_FIELDS, *_STATUS_FIELDS)), *_STATUS_VARIABLES]


def _with_secrets(options: Result, known: t.Mapping[str, t.Any], restic: t.Mapping[str, t.Any]) -> Result:
    """Return a copy of the module's options with only the passwords that are needed, and the backup timer's digest.

    ``password`` and ``new_password`` are removed if they are empty or if ``known`` has no ``auth_user``. If ``known``
    has ``backup_every``, ``backup_digest`` is added. It covers the timer's rendered files, including the ``restic``
    settings and the login, for which ``new_password`` takes precedence over ``password``.

    :param known: the fields of the spec that are evaluated before the observation.
    """
    options = dict(options)
    login = {name: options.pop(name, None) for name in ("password", "new_password")}
    options.update({name: secret for name, secret in login.items() if secret and known.get("auth_user")})
    if known.get("backup_every"):
        password = login["new_password"] or login["password"]
        environment = timer_environment(restic, known.get("auth_user"), password)
        options["backup_digest"] = digest(render_schedule_files({**timer_options(known), "environment": environment}))
    return options


def _evaluate_spec(
    variables: TaskVariables, computed: t.Mapping[str, str], fields: t.Container[str], running_version: str
) -> tuple[dict[str, t.Any], bool]:
    """Evaluate the given fields of the spec.

    Variables that do not depend on the observation keep their earlier values. If no etcd version is set, the version is
    ``running_version``, or the newest version if ``running_version`` is empty.

    :param computed: variable names, by field, that override the usual ``etcd_*`` names.
    :returns: the spec, and whether its version is provisional and has to follow the version of the cluster. That is the
        case if no version is set, and either ``running_version`` is empty or the field ``replace`` is set.
    """
    follows = False

    def unset_version(evaluated: t.Mapping[str, t.Any]) -> str:
        """Return the running version, or else the newest, and record in ``follows`` whether it is provisional."""
        nonlocal follows
        follows = not running_version or bool(evaluated.get("replace"))
        return running_version or NEWEST

    spec = evaluate_spec_fields(variables, computed, unset_version, fields)
    return spec, follows


def server_info_options(spec: t.Mapping[str, t.Any], *, installs_client: bool) -> dict[str, t.Any]:
    """Build the options for the module ``server_info`` from a host's spec, without ``None`` and empty strings.

    The connection options, the users, the TLS files and the fields in ``_PASSED_FIELDS``, such as the service, its
    directories and the version, are copied. The WAL directory defaults to ``member/wal`` in the data directory. The
    other options request observations:

    * the release directory and, for a package installation, the package, unless the server runs in a container
    * the last WAL entry, for a failover or a restore from survivors
    * the point in time, for a point-in-time recovery
    * the client and peer ports, if the spec has a firewall
    * the Python client, if ``installs_client`` is true and the spec has a client; only a venv has requirements to
      compare
    """
    settings, client = spec.get("settings") or {}, spec.get("python_client")
    contained = spec.get("deployment") in CONTAINERS
    options = {
        **{name: spec.get(name) for name in _PASSED_FIELDS},
        **connect_options(spec),
        "wal_dir": settings.get("wal-dir") or f"{spec.get('data_dir')}/member/wal",
        "owner": spec.get("user"),
        "user": spec.get("auth_user"),
        "tls_files": {name: settings.get(name) or "" for name in _TLS_FILES},
        "release_path": None if contained else spec.get("release"),
        "package": "etcd-server" if spec.get("install") == "package" and not contained else None,
        "last_entry": bool(spec.get("failover_to")) or asks_for_survivors(str(spec.get("restore"))),
        "moment": moment_to_observe(str(spec.get("restore", ""))),
        "ports": [spec["client_port"], spec["peer_port"]] if spec.get("firewall") else [],
        # The distribution's package has no pinned versions to compare.
        "python_requirements": (spec["python_requirements"] if client == "venv" else [])
        if installs_client and client
        else None,
    }
    return {name: value for name, value in options.items() if value not in (None, "")}


def resolve_addresses(host: str, *, by_name: bool) -> tuple[str, ...]:
    """Return the IP addresses of a host as the controller resolves them, or an empty tuple on failure.

    :param by_name: whether to look up host names. If false, only an IP address gives a result.
    """
    flags = 0 if by_name else socket.AI_NUMERICHOST
    try:
        answers = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM, flags=flags)
        return tuple(str(answer[4][0]) for answer in answers)
    except (OSError, UnicodeError):
        return ()


def is_up_to_date(earlier: ObservedHost, options: t.Mapping[str, t.Any]) -> bool:
    """Return whether an observation from earlier in the run can be reused.

    The observation must be of the same service, and the server must have been running. The host's ``/etc/hosts`` must
    not have mapped any host name to a loopback address, because a DNS play may have changed such entries since.
    """
    return earlier.service.name == options.get("service") and bool(earlier.process) and not earlier.system.own_names
