# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare ``client-cert-allowed-hostname`` with the certificates that the playbooks and the operator connect with."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, ServerSettings, split_list
from ...module_utils._core.version import Version
from .._desired.settings import settings
from .._desired.settings.setting_checks import MIN_VERSION_FOR_NAME_LISTS
from .._desired.tls import server_environment
from .._desired.tls_settings import TlsSettingFault, serves_managed_tls
from .._desired.variables import MemberSpec, ObservedHosts, Specs, member_settings
from . import certificates
from .directory import Directory
from .names import certificate_names
from .operator import OPERATOR_NAME
from .own import matches_certificate_name

_SETTING = "client-cert-allowed-hostname"
# Every certificate that the collection issues for a member has this name.
_MEMBER_NAME = "localhost"


def list_client_name_faults(specs: Specs, observed: ObservedHosts, directory: Directory) -> t.Iterator[TlsSettingFault]:
    """Yield a fault for each member whose allowed names would lock out the playbooks or the operator."""
    for spec in (spec for spec in specs if spec.settings.get(_SETTING)):
        server = _read_settings(spec)
        if not server.listens_with_https(CLIENT_SIDE) or not server.requires_certificates(CLIENT_SIDE):
            continue
        allowed = split_list(server.value(_SETTING))
        if serves_managed_tls(spec):
            yield from _check_managed_certificates(spec, allowed, specs, observed, directory)
        else:
            yield from _check_user_certificates(spec, allowed, specs, observed)
        if _lacks_grpc_client(spec, server, observed[spec.host]):
            yield TlsSettingFault(spec.host, (_SETTING,), "allowed-clients/gateway", blocks_runs=True)


def _read_settings(spec: MemberSpec) -> ServerSettings:
    return ServerSettings(settings.environment(member_settings(spec)))


def _admits(allowed: t.Iterable[str], names: t.Collection[str]) -> bool:
    return any(matches_certificate_name(name, names) for name in allowed)


def _check_managed_certificates(
    spec: MemberSpec, allowed: t.Sequence[str], specs: Specs, observed: ObservedHosts, directory: Directory
) -> t.Iterator[TlsSettingFault]:
    members = certificate_names(specs, observed, directory.trusts() or {})
    missing = [] if all(_admits(allowed, names.signed) for names in members.values()) else [_MEMBER_NAME]
    if not _admits(allowed, [OPERATOR_NAME]):
        missing.append(OPERATOR_NAME)
    if missing:
        case = "managed" if Version.parse(spec.version) >= MIN_VERSION_FOR_NAME_LISTS else "single"
        values = {"names": ",".join([*allowed, *missing]), "version": MIN_VERSION_FOR_NAME_LISTS}
        yield TlsSettingFault(
            spec.host, (_SETTING,), f"allowed-clients/{case}", values, blocks_runs=_MEMBER_NAME in missing
        )


def _check_user_certificates(
    spec: MemberSpec, allowed: t.Sequence[str], specs: Specs, observed: ObservedHosts
) -> t.Iterator[TlsSettingFault]:
    """Yield a fault for the first rejected certificate. The file in ``etcd_connect_client_cert`` is not observed."""
    for client in (client for client in specs if not client.connect_client_cert):
        server = _read_settings(client)
        path = server.value(server.outgoing_pair(CLIENT_SIDE).certificate)
        text = observed[client.host].find_certificate_text(path)
        chain = certificates.readable_certificates(text)
        if chain and not _admits(allowed, certificates.subject_alt_names(chain[0])):
            is_new = path not in ServerSettings(server_environment(observed[client.host])).certificate_files
            values = {"path": path, "host": client.host}
            yield TlsSettingFault(
                spec.host, (_SETTING,), "allowed-clients/own", values, blocks_runs=True, has_new_certificate=is_new
            )
            return


def _lacks_grpc_client(spec: MemberSpec, server: ServerSettings, observed: ObservedHost) -> bool:
    """Return whether the playbooks would depend on the HTTP gateway, which fails over TLS with any allowed names.

    Only on Debian and Ubuntu does ``etcd_python_client`` say whether a host gets the library for gRPC.
    """
    has_plain_url = "http" in server.schemes(CLIENT_SIDE.listen_urls)
    return not has_plain_url and not spec.python_client and observed.system.os_family == "Debian"
