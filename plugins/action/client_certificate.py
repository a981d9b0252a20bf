# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a client certificate for an application.

The host generates the private key, and the controller signs the certificate.
"""

from __future__ import annotations

import datetime as dt
import functools
import typing as t

from ansible.module_utils.common.yaml import yaml_load

from ..module_utils._core.address import certificate_name, is_host
from ..module_utils._core.errors import InvalidInput
from ..module_utils._module_support.argspec import diff_entry
from ..modules.client_certificate import DOCUMENTATION
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._controller_state.ownership import directory_of_play
from ..plugin_utils._controller_state.tls import certificates
from ..plugin_utils._controller_state.tls.directory import CLIENTS, open_ca_directory

if t.TYPE_CHECKING:
    from cryptography import x509

_MAX_USER_BYTES = 64  # the X.509 limit for a common name
_FILE_OPTIONS = ("path", "owner", "group")
_INTERNAL_RESULT_KEYS = ("texts", "public_keys")  # keys of the module's result that the user does not see


class ActionModule(Action):
    """An action that runs ``certificate_files`` to read the files, and again if it has files to install."""

    def act(self, _options: Result, variables: Result) -> Result:
        """Validate the options, and install or remove the application's certificate, private key and CA file.

        ``state=absent`` removes all three files. Otherwise, a missing key is created, and the certificate and the CA
        file are replaced if needed. If ``group`` is set, that group may read the key. The result is that of the module
        ``certificate_files``, without its internal fields.
        """
        documented = yaml_load(DOCUMENTATION)["options"]
        required = [("state", "present", ["authority"])]
        arguments = self.validate_argument_spec(argument_spec=documented, required_if=required)[1]
        options = {name: arguments[name] for name in _FILE_OPTIONS if arguments[name]}
        options["group_reads"] = bool(arguments["group"])
        if arguments["state"] == "absent":
            names = [f"{arguments['file']}.crt", f"{arguments['file']}.key", arguments["ca_file"]]
            result = self.call("certificate_files", {**options, "absent": names}, variables)
        else:
            result = self._present(options, arguments, variables)
        return {name: value for name, value in result.items() if name not in _INTERNAL_RESULT_KEYS}

    def _present(
        self, options: dict[str, t.Any], arguments: t.Mapping[str, t.Any], variables: dict[str, t.Any]
    ) -> dict[str, t.Any]:
        """Create the key if it is missing, install a new certificate and CA file if needed, and return the result.

        The controller signs the certificate with the CA for clients. The result has the ``reason`` for a new
        certificate, when the certificate ``expires``, and a ``diff``. If a certificate that is still usable cannot be
        renewed, it is kept with a warning. If the host's files cannot be read, the module's failed result is returned.

        :param options: the options for every call of ``certificate_files``, such as the path and the owner.
        :param arguments: the task's validated options.
        :raises InvalidInput: an option is invalid, or a required certificate cannot be signed.
        """
        now = dt.datetime.now(dt.timezone.utc)
        key, file, ca_file = arguments["file"], f"{arguments['file']}.crt", arguments["ca_file"]
        user = arguments["user"] or ""
        requested_names = arguments["names"] or default_names(variables["inventory_hostname"])
        check(user, requested_names, file, ca_file)
        names = [certificate_name(name) for name in requested_names]
        path = directory_of_play(self._loader.path_dwim(arguments["authority"] or ""), variables.get("hostvars", {}))
        directory = open_ca_directory(self._loader, self._templar, variables, path)
        trusted = directory.for_clients()

        result = self.call("certificate_files", {**options, "keys": [key], "read": [file, ca_file]}, variables)
        if result.get("failed") or result.get("unreachable"):
            return result
        before, public_key = result["texts"], result["public_keys"].get(key)
        after = {file: before.get(file, ""), ca_file: "".join(map(certificates.to_pem, trusted))}
        reason_with = functools.partial(replacement_reason, before.get(file), public_key, user, names, trusted[0], now)
        reason, warnings = reason_with(renews=True), []
        if reason:
            public_key = public_key or certificates.make_key()[1]  # in check mode, the host creates no key
            try:
                authority = directory.authority(CLIENTS, now)
                after[file] = certificates.sign(authority, public_key, names, now, server=False, common_name=user)
            except InvalidInput as error:
                if reason_with(renews=False):
                    raise
                warnings.append(f"{file} {reason}, and cannot be renewed now: {error}")
                reason = ""
        different = {name: text for name, text in after.items() if text != before.get(name)}
        if different:
            installed = self.call("certificate_files", {**options, "files": different}, variables)
            installed["changed"] = installed.get("changed", False) or result["changed"]
            installed["actions"] = [*result["actions"], *installed.get("actions", [])]
            result = installed
        result["reason"] = f"{file} {reason}" if reason else ""
        present = certificates.read_certificates(after[file])[0]
        result["expires"] = f"{certificates.not_after(present):%Y-%m-%dT%H:%M:%SZ}"
        summary, path = certificates.summary, arguments["path"]
        result["diff"] = [
            diff_entry(f"{path}/{name}", summary(before.get(name, "")), summary(text))
            for name, text in different.items()
        ]
        return {**result, **({"warnings": warnings} if warnings else {})}


def default_names(host: str) -> list[str]:
    """Return the default names for a certificate: the host name if it is valid, otherwise ``client``.

    A certificate without a user needs at least one name.
    """
    return [host if is_host(host) else "client"]


def check(user: str, names: t.Iterable[str], file: str, ca_file: str) -> None:
    """Validate the user, the names and the file names of a client certificate.

    :param names: the host names and IP addresses that the certificate is for.
    :raises InvalidInput: the user name is longer than 64 bytes, a name is not a host name or IP address, or the
        certificate and the CA have the same file name.
    """
    if len(user.encode()) > _MAX_USER_BYTES:
        raise InvalidInput(f"user: the user name in a certificate is limited to {_MAX_USER_BYTES} bytes in UTF-8.")
    for name in names:
        if not certificate_name(name):
            raise InvalidInput(f"names: {name!r} is not a valid host name or IP address.")
    if file == ca_file:
        raise InvalidInput(f"{file} would be both the certificate and the CA file.", remedy="Set file or ca_file.")


def replacement_reason(
    text: str | None,
    public_key: str | None,
    user: str,
    names: t.Collection[str],
    authority: x509.Certificate,
    now: dt.datetime,
    *,
    renews: bool = True,
) -> str:
    """Return the first reason why the application needs a new certificate, or an empty string if there is none.

    The reason is a phrase that follows the file name, such as "does not fit its key". The reasons of
    ``certificates.replacement_reason`` come first: a missing certificate, its names, its CA and its lifetime. Then the
    certificate must match the key, which must exist, and its common name must be ``user``.

    :param text: the current PEM certificate, or ``None`` if the file does not exist.
    :param public_key: the public half of the application's key, or ``None`` if there is no key.
    :param user: the etcd user, or an empty string for a certificate without a common name.
    :param renews: whether to replace a certificate that is past half of its lifetime.
    """
    reason = certificates.replacement_reason(text, names, authority, now, renews=renews)
    if reason or text is None:
        return reason
    if public_key is None or not certificates.has_key(text, public_key):
        return "does not fit its key"
    present_user = certificates.common_name(certificates.read_certificates(text)[0])
    if present_user != user:
        return f"is for {f'the user {present_user}' if present_user else 'no user'}"
    return ""
