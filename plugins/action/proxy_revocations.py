# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a gRPC proxy in the user's own play the revocation list of its cluster, and records the proxy."""

from __future__ import annotations

import base64
import contextlib
import datetime as dt
import os
import typing as t

from ..module_utils._core.errors import QuorumError, Refused
from ..module_utils._core.formats.certificate import list_revoked_serial_numbers
from ..module_utils._core.formats.pem import parse_blocks
from ..module_utils._core.settings.certificate_names import REVOCATION_LIST
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._tls import certificates
from ..plugin_utils._tls.directory import CLIENTS, Directory, open_ca_directory
from ..plugin_utils._tls.known_directories import (
    REVOKED_CERTIFICATES,
    TLS_DIR,
    list_used_directories,
    parse_revoked_certificates,
    read_inventory_settings,
)
from ..plugin_utils._tls.proxies import Proxy, forget_proxy, list_proxy_revocations, record_proxy, serves_cluster
from ..plugin_utils._tls.revocation import format_serial_numbers
from ..plugin_utils._tls.revocation_texts import name_certificates

_UNKNOWN_DIRECTORY_WARNING = (
    "The proxy gets NO FURTHER REVOCATIONS, because this run does not know the CA directory of its cluster. Set "
    f"{TLS_DIR} for the proxy's host."
)


class ActionModule(Action):
    """An action that runs before the proxy is started, and again afterwards."""

    def act(self, arguments: Result, variables: Result) -> Result:
        """Run the task's step with all CA directories that the run knows."""
        inventory = read_inventory_settings(variables.get("hostvars", {}))
        own = self._templar.template({name: variables.get(name) for name in (TLS_DIR, REVOKED_CERTIFICATES)})
        named = filter(None, [*inventory.paths, *list_used_directories(), own[TLS_DIR]])
        # etcd_tls_authorities needs no path.
        paths = sorted({os.path.abspath(os.path.expanduser(path)) for path in named}) or [""]
        directories = {path: open_ca_directory(self._loader, self._templar, variables, path) for path in paths}
        if arguments["step"] == "record":
            return self._record(arguments, variables, directories)
        listed = inventory.revoked | parse_revoked_certificates(own[REVOKED_CERTIFICATES])
        return self._install(arguments, variables, directories, listed)

    def _install(
        self, arguments: Result, variables: Result, directories: t.Mapping[str, Directory], listed: frozenset[str]
    ) -> Result:
        """Extend the list on the host if it lacks a serial number.

        :raises QuorumError: the user's own list lacks a serial number, or the CA cannot sign the list.
        """
        own_list, path = arguments["own_list"], f"{arguments['directory']}/{REVOCATION_LIST}"
        contents = {file["item"]: base64.b64decode(file.get("content", "")) for file in arguments["files"]}
        present = _parse_list(contents.pop(own_list or path, b""))
        texts = [content.decode(errors="replace") for content in contents.values()]
        proxy_cas = [authority for text in texts for authority in certificates.readable_certificates(text)]
        served = {name: directory for name, directory in directories.items() if serves_cluster(directory, proxy_cas)}
        revoked = frozenset().union(*(list_proxy_revocations(directory, listed) for directory in served.values()))
        result: Result = {"changed": False}
        if own_list and revoked - present:
            raise Refused(
                f"The proxy would accept revoked certificates, because {own_list} lacks "
                f"{name_certificates(revoked - present)}.",
                code="revocation-ineffective",
                remedy="Delete client-crl-file from proxy_settings, so that the role installs the cluster's list. Or "
                "add the serial numbers in etcd_revoked_certificates and in the CA directory's revoked/ to your "
                "own list.",
            )
        if revoked - present:
            now = dt.datetime.now(dt.timezone.utc)
            authority = next(iter(served.values())).authority(CLIENTS, now)
            # A revocation is permanent, even if this clone has missed it.
            files = {REVOCATION_LIST: certificates.sign_revocation_list(authority, revoked | present, now)}
            result = self.call("certificate_files", {"path": arguments["directory"], "files": files}, variables)
        elif not served and not own_list and any(map(certificates.is_generated, proxy_cas)):
            result["warnings"] = [_UNKNOWN_DIRECTORY_WARNING]
        return {
            **result,
            "revocation_list": path if (revoked or present) and not own_list else "",
            "authorities": list(served),
            "serial_numbers": sorted(revoked),
        }

    def _record(self, arguments: Result, variables: Result, directories: t.Mapping[str, Directory]) -> Result:
        """Record the proxy in the directories of its cluster, and remove it from all other records."""
        inventory = os.path.basename(str(variables.get("inventory_file") or ""))
        proxy = Proxy(str(variables["inventory_hostname"]), arguments["service"], inventory)
        warnings = []
        for path, directory in directories.items():
            if self._task.check_mode or not directory.is_kept:
                continue
            if path not in arguments["authorities"]:
                with contextlib.suppress(QuorumError):  # the directory may belong to another team
                    forget_proxy(directory, proxy)
                continue
            try:
                record_proxy(directory, proxy, frozenset(arguments["serial_numbers"]))
            except QuorumError as error:
                warnings.append(f"The proxy was not recorded, so no run names it after a revocation: {error.message}")
        return {"changed": False, **({"warnings": warnings} if warnings else {})}


def _parse_list(content: bytes) -> frozenset[str]:
    """Return the serial numbers in a revocation list in DER or PEM format. A missing or damaged list has none."""
    for der in (content, *(block.der for block in parse_blocks(content))):
        with contextlib.suppress(ValueError):
            return format_serial_numbers(list_revoked_serial_numbers(der))
    return frozenset()
