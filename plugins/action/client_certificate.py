# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a client certificate for an application.

The host generates the private key, and the controller signs the certificate.
"""

from __future__ import annotations

import datetime as dt
import typing as t

from ansible.module_utils.common.yaml import yaml_load

from ..module_utils._module_support.argspec import diff_entry
from ..modules.client_certificate import DOCUMENTATION
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._controller_state.ownership import directory_of_play
from ..plugin_utils._controller_state.tls import certificates
from ..plugin_utils._controller_state.tls.advice import advise_after_issuing
from ..plugin_utils._controller_state.tls.application import (
    ClientCertificate,
    default_names,
    issue_files,
    needs_new_key,
    refuse_replaced_ca,
)
from ..plugin_utils._controller_state.tls.directory import CLIENTS, open_ca_directory

_FILE_OPTIONS = ("path", "owner", "group")
_INTERNAL_RESULT_KEYS = ("texts", "public_keys")  # keys of the module's result that the user does not see


class ActionModule(Action):
    """An action that runs ``certificate_files`` to read the files, and again to stage a key or to install files."""

    def act(self, _options: Result, variables: Result) -> Result:
        """Validate the options, and install or remove the application's certificate, private key and CA file."""
        documented = yaml_load(DOCUMENTATION)["options"]
        required = [("state", "present", ["authority"])]
        arguments = self.validate_argument_spec(argument_spec=documented, required_if=required)[1]
        options = {name: arguments[name] for name in _FILE_OPTIONS if arguments[name]}
        options["group_reads"] = bool(arguments["group"])
        if arguments["state"] == "absent":
            names = [f"{arguments['file']}.crt", f"{arguments['file']}.key", arguments["ca_file"]]
            result = self.call("certificate_files", {**options, "absent": names}, variables)
        else:
            result = self._ensure_present(options, arguments, variables)
        return {name: value for name, value in result.items() if name not in _INTERNAL_RESULT_KEYS}

    def _ensure_present(
        self, options: dict[str, t.Any], arguments: t.Mapping[str, t.Any], variables: dict[str, t.Any]
    ) -> dict[str, t.Any]:
        """Create the key if it is missing, install a new certificate and CA file if needed, and return the result.

        :param options: the options for every call of ``certificate_files``, such as the path and the owner.
        :param arguments: the task's validated options.
        :raises InvalidInput: an option is invalid, or a required certificate cannot be signed.
        """
        now = dt.datetime.now(dt.timezone.utc)
        key, file, ca_file = arguments["file"], f"{arguments['file']}.crt", arguments["ca_file"]
        names = arguments["names"] or default_names(variables["inventory_hostname"])
        wanted = ClientCertificate.validated(arguments["user"] or "", names, file, ca_file)
        path = directory_of_play(self._loader.path_dwim(arguments["authority"] or ""), variables.get("hostvars", {}))
        directory = open_ca_directory(self._loader, self._templar, variables, path)
        trusted = directory.for_clients()

        result = self.call("certificate_files", {**options, "keys": [key], "read": [file, ca_file]}, variables)
        if _has_failed(result):
            return result
        before = result["texts"]
        refuse_replaced_ca(wanted, before, directory, trusted[0])
        if f"create {key}.key" not in result["actions"] and needs_new_key(wanted, before, trusted[0]):
            directory.authority(CLIENTS, now)  # no key is staged if its certificate cannot be signed
            options = {**options, "keys": [key], "replace_keys": [key]}
            result = _merge(result, self.call("certificate_files", options, variables))
            if _has_failed(result):
                return result
        after = issue_files(wanted, before, result["public_keys"].get(key), directory, trusted, now)
        different = {name: text for name, text in after.texts.items() if text != before.get(name)}
        if different:
            result = _merge(result, self.call("certificate_files", {**options, "files": different}, variables))
        result["reason"] = after.reason
        present = certificates.read_certificates(after.texts[file])[0]
        result["expires"] = f"{certificates.not_after(present):%Y-%m-%dT%H:%M:%SZ}"
        summary, path = certificates.describe_certificates, arguments["path"]
        result["diff"] = [
            diff_entry(f"{path}/{name}", summary(before.get(name, "")), summary(text))
            for name, text in different.items()
        ]
        is_issued = file in different and not _has_failed(result) and not self._task.check_mode
        warnings = list(filter(None, [*after.warnings, advise_after_issuing(directory) if is_issued else ""]))
        return {**result, **({"warnings": warnings} if warnings else {})}


def _has_failed(result: Result) -> bool:
    return bool(result.get("failed") or result.get("unreachable"))


def _merge(earlier: Result, later: Result) -> Result:
    """Return the later result with the changes of both calls. In check mode, both calls predict the same repairs."""
    actions = list(dict.fromkeys([*earlier["actions"], *later.get("actions", [])]))
    return {**later, "changed": later.get("changed", False) or earlier["changed"], "actions": actions}
