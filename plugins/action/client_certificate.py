# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a client certificate for an application.

The host generates the private key, and the controller signs the certificate.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import posixpath
import typing as t

from ansible.module_utils.common.yaml import yaml_load

from ..module_utils._core.errors import InvalidInput, QuorumError
from ..module_utils._module_support.argspec import diff_entry
from ..modules.client_certificate import DOCUMENTATION
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._controller_state.ownership import directory_of_play
from ..plugin_utils._tls import certificates
from ..plugin_utils._tls.advice import advise_after_issuing
from ..plugin_utils._tls.application import (
    ClientCertificate,
    default_names,
    find_revoked_keys,
    is_revoked,
    issue_files,
    needs_new_key,
    refuse_replaced_ca,
)
from ..plugin_utils._tls.directory import CLIENTS, Directory, open_ca_directory
from ..plugin_utils._tls.known_directories import REVOKED_CERTIFICATES, note_used_directory, parse_revoked_certificates
from ..plugin_utils._tls.record import (
    IssuedCertificate,
    describe_certificate,
    read_application,
    read_revocations,
    record_certificate,
    record_removal,
)
from ..plugin_utils._turn.reports import PLANS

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
            if arguments["authority"] and not _has_failed(result) and not self._task.check_mode:
                with contextlib.suppress(QuorumError):  # recording never fails a task
                    directory = self._open_directory(arguments, variables)
                    record_removal(directory, read_application(directory, *self._locate(arguments, variables)))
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
        try:
            directory = self._open_directory(arguments, variables)
            trusted = directory.for_clients()
        except InvalidInput as error:
            if not self._task.check_mode or not _has_planned_cluster(variables):
                raise
            return _predict_first_certificate(wanted, error)
        note_used_directory(directory.path)
        place = self._locate(arguments, variables)
        serial_numbers = read_revocations(directory) | self._read_listed_revocations(variables)

        result = self.call("certificate_files", {**options, "keys": [key], "read": [file, ca_file]}, variables)
        if _has_failed(result):
            return result
        before = result["texts"]
        refuse_replaced_ca(wanted, before, directory, trusted[0])
        recorded = read_application(directory, *place)
        revoked = find_revoked_keys(directory, recorded, before.get(file, ""), serial_numbers)
        was_revoked = is_revoked(wanted, before, result["public_keys"].get(key), trusted[0], recorded, revoked, now)
        if was_revoked and not arguments["replace_revoked"]:
            if not self._task.check_mode:  # so that a finding names the certificate if the members still accept it
                _record(directory, [describe_certificate(*place, before.get(file, ""), trusted)])
            raise InvalidInput(
                f"The certificate {':'.join(place)}, or another certificate of its key, has been revoked.",
                remedy="If this host may have access again, set replace_revoked: true for one run, which also "
                "replaces the key. Otherwise, set state: absent.",
            )
        is_key_new = f"create {key}.key" in result["actions"]
        if not is_key_new and (was_revoked or needs_new_key(wanted, before, trusted[0])):
            directory.authority(CLIENTS, now)  # no key is staged if its certificate cannot be signed
            options = {**options, "keys": [key], "replace_keys": [key]}
            result = _merge(result, self.call("certificate_files", options, variables))
            if _has_failed(result):
                return result
        after = issue_files(wanted, before, result["public_keys"].get(key), directory, trusted, now)
        if was_revoked:
            after = dataclasses.replace(after, reason=f"{file} was revoked")
        different = {name: text for name, text in after.texts.items() if text != before.get(name)}
        if different:
            result = _merge(result, self.call("certificate_files", {**options, "files": different}, variables))
        result["reason"] = after.reason
        present = certificates.read_certificates(after.texts[file])[0]
        result["expires"] = f"{certificates.not_after(present):%Y-%m-%dT%H:%M:%SZ}"
        if file not in different or not self._task.check_mode:
            result["serial_number"] = certificates.serial_number_text(present)
        summary, path = certificates.describe_certificates, arguments["path"]
        result["diff"] = [
            diff_entry(f"{path}/{name}", summary(before.get(name, "")), summary(text))
            for name, text in different.items()
        ]
        is_issued = file in different and not _has_failed(result) and not self._task.check_mode
        warnings = list(filter(None, [*after.warnings, advise_after_issuing(directory) if is_issued else ""]))
        if not _has_failed(result) and not self._task.check_mode:
            texts = dict.fromkeys([before.get(file, ""), after.texts[file]])  # a replaced certificate stays valid
            problem = _record(directory, [describe_certificate(*place, text, trusted) for text in texts])
            warnings += [f"The new certificate was not recorded: {problem}"] if problem and is_issued else []
        return {**result, **({"warnings": warnings} if warnings else {})}

    def _open_directory(self, arguments: t.Mapping[str, t.Any], variables: Result) -> Directory:
        path = directory_of_play(self._loader.path_dwim(arguments["authority"] or ""), variables.get("hostvars", {}))
        return open_ca_directory(self._loader, self._templar, variables, path)

    def _locate(self, arguments: t.Mapping[str, t.Any], variables: Result) -> tuple[str, str]:
        """Return the host and the path of the certificate, which identify an application in the record."""
        path = posixpath.normpath(f"{arguments['path']}/{arguments['file']}.crt")
        return str(self._task.delegate_to or variables["inventory_hostname"]), path

    def _read_listed_revocations(self, variables: Result) -> frozenset[str]:
        """Return the host's ``etcd_revoked_certificates``, the only source where the CA directory keeps no record."""
        name = REVOKED_CERTIFICATES
        return parse_revoked_certificates(self._templar.template({name: variables.get(name)})[name])


def _has_planned_cluster(variables: Result) -> bool:
    """Return whether the role ``etcd`` has planned a cluster earlier in this run."""
    hostvars = variables.get("hostvars", {})
    return any(PLANS in raw_variables(hostvars, host) for host in hostvars)


def _predict_first_certificate(wanted: ClientCertificate, error: InvalidInput) -> Result:
    """Return the result of a dry run whose earlier play has neither created the CA nor recorded its cluster."""
    return {
        "changed": True,
        "actions": [f"write {wanted.ca_file}", f"write {wanted.file}"],
        "reason": f"{wanted.file} needs a CA that a dry run does not create",
        "warnings": [
            f"The certificate was not checked, because a dry run does not write the CA directory: {error.message}"
        ],
    }


def _record(directory: Directory, entries: t.Iterable[IssuedCertificate | None]) -> str:
    """Record certificates if the directory outlasts the run, and return why that has failed, or an empty string."""
    try:
        for entry in filter(None, entries) if directory.is_kept else ():
            record_certificate(directory, entry)
    except QuorumError as error:
        return error.message
    return ""


def _has_failed(result: Result) -> bool:
    return bool(result.get("failed") or result.get("unreachable"))


def _merge(earlier: Result, later: Result) -> Result:
    """Return the later result with the changes of both calls. In check mode, both calls predict the same repairs."""
    actions = list(dict.fromkeys([*earlier["actions"], *later.get("actions", [])]))
    return {**later, "changed": later.get("changed", False) or earlier["changed"], "actions": actions}
