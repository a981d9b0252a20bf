# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the variables of one host. This module does no I/O."""

from __future__ import annotations

import posixpath
import re
import typing as t

from ....module_utils._core.address import (
    LABEL,
    check_token,
    check_url,
    is_host_name,
    parse_ip,
    unreachable_reason,
    url_host,
)
from ....module_utils._core.branches import COPY, REPLACEMENT
from ....module_utils._core.choices import DISCOVERY_PROTOCOLS
from ....module_utils._core.errors import InvalidInput
from ....module_utils._core.image_name import ImageName
from ....module_utils._core.model import ValidationError
from ....module_utils._core.version import Version
from ..backup import check_backup
from ..errors import make_validation_error
from ..releases.etcd_releases import MINOR_VERSIONS, RECOMMENDED_RELEASES
from ..restore_setting import END_LEASES, KEEP_LEASES
from ..settings import setting_rules
from ..tls import check_tls
from ..unit import hidden_directory
from ..variables import MemberSpec, peer_url, role_settings, str_list

DEPLOYMENTS = ("systemd", "docker", "podman", "procfile")
NETWORKS = ("host", "bridge")
INSTALLS = ("release", "package", "existing")
BOOTSTRAPS = ("static", "discovery", "dns")
# Options of docker run and podman run that the unit sets itself, to find and run its container.
_RESERVED_OPTIONS = frozenset(
    ("--name", "--rm", "--detach", "-d", "--entrypoint", "--user", "-u", "--restart", "--cgroups", "--sdnotify")
)

_SERVICE = re.compile(r"[A-Za-z0-9:_.@-]+\Z")
_ACCOUNT = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,30}\Z")
_SPECIAL_CHARACTERS = re.compile(r"[\s\"'`$%\\;&|<>(){}\[\]*?#!~]")
_MOUNTABLE = re.compile(r"/[A-Za-z0-9/._@+-]*\Z")
_REQUIRED_SETTINGS = {
    "data-dir": "etcd_data_dir",
    "listen-peer-urls": "etcd_listen_address and etcd_peer_port",
    "listen-client-urls": "etcd_listen_address and etcd_client_port",
    "advertise-client-urls": "etcd_address and etcd_client_port",
}


def check_host(spec: MemberSpec, *, alone: bool) -> t.Iterator[ValidationError]:
    """Yield all errors in one host's variables.

    The subjects of the errors do not include the host's name, so that hosts with the same error can be grouped.

    :param alone: whether the whole cluster runs on one machine, which allows loopback addresses.
    """
    yield from _check_names_and_choices(spec)
    yield from _check_advertised(spec, alone=alone)
    if spec.listen_address and parse_ip(spec.listen_address) is None:
        yield make_validation_error("etcd_listen_address", listen_address=spec.listen_address)
    yield from _check_ports(spec)
    yield from _check_paths(spec)
    yield from _check_timeouts(spec)
    yield from _check_version_and_settings(spec)
    yield from check_tls(spec)
    yield from check_backup(spec)
    if spec.runs_in_container:
        yield from _check_container(spec)
    yield from _check_bootstrap(spec)


def check_dns_variables(
    *, domain: str, service_name: str, address: str, addresses: t.Sequence[str]
) -> t.Iterator[ValidationError]:
    """Yield the errors in the variables from which a host's DNS records are built.

    :param address: the host's name in the records, from ``etcd_address``.
    :param addresses: the addresses that this name resolves to, from ``etcd_dns_addresses``.
    """
    if not is_host_name(domain):
        yield make_validation_error("etcd_dns_domain/invalid", domain=domain)
    if service_name and not re.match(rf"{LABEL}\Z", service_name):
        yield make_validation_error("etcd_dns_service_name", service_name=service_name)
    if parse_ip(address) is not None:
        yield make_validation_error("etcd_address/by-dns", address=address)
    elif domain and not is_host_name(address):
        yield make_validation_error("etcd_address/name", address=address)
    for listed_address in addresses:
        if parse_ip(listed_address) is None:
            yield make_validation_error("etcd_dns_addresses", listed_address=listed_address)


def _check_bootstrap(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield the errors in the variables for a bootstrap by DNS or by a discovery service."""
    version = Version.parse_or_none(spec.version)
    if spec.bootstrap == "dns":
        yield from check_dns_variables(
            domain=spec.dns_domain,
            service_name=spec.dns_service_name,
            address=spec.address,
            addresses=spec.dns_addresses,
        )
        if version is not None and version < (3, 5, 0) and peer_url(spec).startswith("http:"):
            yield make_validation_error("etcd_version/no-tls", version=version)
    if spec.bootstrap != "discovery":
        return
    if spec.protocol not in DISCOVERY_PROTOCOLS:
        yield make_validation_error("etcd_discovery_protocol/invalid", protocol=spec.protocol)
    elif version is not None and spec.protocol == "v3" and version < (3, 6, 0):
        yield make_validation_error("etcd_discovery_protocol/too-new", version=version)
    elif version is not None and spec.protocol != "v3" and version >= (3, 7, 0):
        yield make_validation_error("etcd_discovery_protocol/too-old", version=version)
    if spec.discovery_size < 0:
        yield make_validation_error("etcd_discovery_size", discovery_size=spec.discovery_size)
    yield from _check_discovery_service(spec)


def _check_discovery_service(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield the errors in the discovery service's URLs and in the discovery token."""
    by_url = spec.protocol != "v3"
    if spec.protocol == "public" and len(spec.discovery_endpoints) > 1:
        yield make_validation_error("etcd_discovery_endpoints", number=len(spec.discovery_endpoints))
    urls = [url if "://" in url else f"http://{url}" for url in spec.discovery_endpoints if by_url]
    checks: list[tuple[str, t.Callable[[str], object], str]] = [
        ("etcd_discovery_endpoints", check_url, f"{url}/v2") for url in urls
    ]
    is_url = "://" in spec.token
    if is_url and not by_url:
        yield make_validation_error("etcd_discovery_token")
    elif spec.token:
        checks.append(("etcd_discovery_token", check_url if is_url else check_token, spec.token))
    for variable, check_it, text in checks:
        try:
            check_it(text)
        except InvalidInput as error:
            yield ValidationError(variable, error.message, error.remedy)


def _check_names_and_choices(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield errors for invalid choices, unavailable packages, and invalid names or bootstrap tokens."""
    for variable, value, choices in (
        ("etcd_bootstrap", spec.bootstrap, BOOTSTRAPS),
        ("etcd_deployment", spec.deployment, DEPLOYMENTS),
        ("etcd_install", spec.install, INSTALLS),
    ):
        if value not in choices:
            yield make_validation_error("choice", variable, value=value, choices=", ".join(choices))
    for variable, value, pair in (
        ("etcd_restore_as", spec.restore_as, (COPY, REPLACEMENT)),
        ("etcd_restore_leases", spec.restore_leases, (KEEP_LEASES, END_LEASES)),
    ):
        if value and value not in pair:
            yield make_validation_error("choice", variable, value=value, choices=", ".join(pair))
    if spec.missing_package == "etcd":
        yield make_validation_error("etcd_install/no-package")
    elif spec.missing_package:
        yield make_validation_error("etcd_container_engine_install", deployment=spec.deployment)
    if re.search(r"[=,\s\x00-\x1f\x7f]", spec.name):
        yield make_validation_error("etcd_name", name=spec.name)
    token = "" if spec.bootstrap == "discovery" else spec.token
    for variable, text in (("etcd_cluster_name", spec.cluster), ("etcd_bootstrap_token", token)):
        yield from check_control_characters(variable, text)
    yield from check_service("etcd_service", spec.service)
    for variable, name in (("etcd_user", spec.user), ("etcd_group", spec.group)):
        if name and not _ACCOUNT.match(name):
            yield make_validation_error("account", variable, name=name)


def check_control_characters(variable: str, text: str) -> t.Iterator[ValidationError]:
    """Yield an error if a string has control characters, which would break the unit line that it becomes part of."""
    if re.search(r"[\x00-\x1f\x7f]", text):
        yield make_validation_error("control-characters", variable)


def check_service(variable: str, name: str) -> t.Iterator[ValidationError]:
    """Yield an error if a systemd service name has invalid characters or ends with ``.service``."""
    if not _SERVICE.match(name) or name.endswith(".service"):
        yield make_validation_error("service-name", variable, name=name)


def check_directory(variable: str, path: str) -> t.Iterator[ValidationError]:
    """Yield an error if a path is not safe to use in units and shell commands."""
    if path.strip("/") == "":
        yield make_validation_error("directory/root", variable, path=path)
    elif not path.startswith("/") or posixpath.normpath(path) != path.rstrip("/"):
        yield make_validation_error("directory/relative", variable, path=path)
    elif _SPECIAL_CHARACTERS.search(path):
        problem = f"{path!r} contains spaces or characters with a special meaning in units or shells."
        yield ValidationError(variable, problem, "Use another directory.")


def _check_advertised(spec: MemberSpec, *, alone: bool) -> t.Iterator[ValidationError]:
    """Yield an error for each configured address that other hosts must connect to but cannot, such as ``0.0.0.0``.

    :param alone: whether the whole cluster runs on one machine, which allows loopback addresses.
    """
    by_dns = spec.bootstrap == "dns"
    advertised: tuple[tuple[str, t.Iterable[str], str], ...] = (
        (
            "etcd_address",
            [spec.address] if not by_dns or is_host_name(spec.address) else [],
            (
                "Use a name or address that other hosts can reach. To listen somewhere else, set etcd_listen_address "
                "and etcd_peer_port."
            ),
        ),
        (
            "etcd_settings: advertise-client-urls",
            map(url_host, str_list(spec.settings.get("advertise-client-urls"))),
            "Remove it to use etcd_address and etcd_client_port, or list only URLs that clients can reach.",
        ),
        (
            "etcd_discovery_endpoints",
            map(url_host, spec.discovery_endpoints) if spec.bootstrap == "discovery" else [],
            "List URLs of the discovery service that every host can reach.",
        ),
        (
            "etcd_dns_addresses",
            [dns_address for dns_address in spec.dns_addresses if by_dns and parse_ip(dns_address) is not None],
            "List addresses of the host that others can reach.",
        ),
    )
    for variable, hosts, remedy in advertised:
        for host in hosts:
            problem = unreachable_reason(host, alone=alone)
            if problem:
                yield ValidationError(variable, problem, remedy)


def _check_ports(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield errors if the client or peer port is out of range, or if both ports are equal."""
    for variable, port in (("etcd_client_port", spec.client_port), ("etcd_peer_port", spec.peer_port)):
        if not 1 <= port <= 65535:
            yield make_validation_error("port", variable, port=port)
    if spec.client_port == spec.peer_port:
        yield make_validation_error("etcd_peer_port", peer_port=spec.peer_port)


def _check_paths(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield errors for directories that are malformed, hidden from the unit, or wrongly inside the data directory."""
    for variable, path in (
        ("etcd_data_dir", spec.data_dir),
        ("etcd_config_dir", spec.config_dir),
        *([] if spec.runs_in_container else [("etcd_release_path", spec.release)]),
        *_writable_paths(spec),
    ):
        yield from check_directory(variable, path)
    if spec.deployment == "systemd":
        wal_dir = str(spec.settings.get("wal-dir") or "")
        for variable, path in (("etcd_data_dir", effective_data_dir(spec)), ("etcd_settings: wal-dir", wal_dir)):
            hidden = hidden_directory(path)
            if hidden:
                yield make_validation_error("directory/hidden", variable, path=path, hidden=hidden)
    if is_inside(spec.config_dir, effective_data_dir(spec)):
        yield make_validation_error("etcd_config_dir", config_dir=spec.config_dir, data_dir=effective_data_dir(spec))
    yield from _check_directories_of_root(spec)


def _check_directories_of_root(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield an error for each directory that must belong to root, but is the data directory or the WAL directory."""
    if spec.deployment == "procfile":
        return
    written = {as_directory(path) for path in (effective_data_dir(spec), str(spec.settings.get("wal-dir") or ""))}
    for variable, path in (("etcd_backup_dir", spec.backup_dir), ("etcd_release_dir", spec.release_dir)):
        if path and as_directory(path) in written:
            yield make_validation_error("directory/data", variable, path=path)


def _writable_paths(spec: MemberSpec) -> t.Iterator[tuple[str, str]]:
    """Yield the variable and the path for each absolute path in ``wal-dir`` and ``log-outputs``.

    Yield nothing unless the deployment is systemd, whose unit makes these paths writable.
    """
    if spec.deployment == "systemd":
        for name in ("wal-dir", "log-outputs"):
            paths = [item.strip() for item in str_list(spec.settings.get(name))]
            yield from ((f"etcd_settings: {name}", path) for path in paths if path.startswith("/"))


def _check_timeouts(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield errors for timeouts below their minimum, and for ``etcd_shutdown_wait`` without the login it needs.

    Only scheduled backups store a login on the host.
    """
    for variable, seconds, least in (
        ("etcd_gate_timeout", spec.gate_timeout, 0),
        ("etcd_start_timeout", spec.start_timeout, 1),
        ("etcd_shutdown_wait", spec.shutdown_wait, 0),
    ):
        if seconds < least:
            yield make_validation_error("timeout", variable, seconds=seconds, least=least)
    if spec.shutdown_wait > 0 and spec.auth_user and spec.backup_every == "" and spec.deployment != "procfile":
        yield make_validation_error("etcd_shutdown_wait")


def _check_container(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield the errors in a container's image, network, directories, nameservers, mounts and options."""
    try:
        image = ImageName.parse(spec.release)
    except ValueError as error:
        yield ValidationError("etcd_image", f"{error}.", "Use REPOSITORY:TAG, with the repository in lower case.")
    else:
        if image.version and Version.parse_or_none(spec.version) not in (None, Version.parse(image.version)):
            yield make_validation_error("etcd_image/version", image=image, tagged=image.version, version=spec.version)
    if spec.container_network not in NETWORKS:
        yield make_validation_error(
            "choice", "etcd_container_network", value=spec.container_network, choices=", ".join(NETWORKS)
        )
    for variable, path in (
        ("etcd_data_dir", effective_data_dir(spec)),
        ("etcd_config_dir", spec.config_dir),
        ("etcd_settings: wal-dir", str(spec.settings.get("wal-dir") or "/wal")),
    ):
        if not _MOUNTABLE.match(path):
            yield make_validation_error("directory/container", variable, path=path)
    for nameserver in spec.container_nameservers:
        if parse_ip(nameserver) is None:
            yield make_validation_error("etcd_container_nameservers", nameserver=nameserver)
    for mount in spec.container_mounts:
        if not all(map(_MOUNTABLE.match, mount.split(":")[:2])) or not re.match(r"[^:]+(:[^:]+){0,2}\Z", mount):
            yield make_validation_error("etcd_container_mounts", mount=mount)
    yield from _check_engine_options(spec)


def _check_engine_options(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield an error for each item of ``etcd_container_options`` that is malformed or reserved for the unit."""
    for option in spec.container_options:
        name = re.split(r"[=\s]", option.strip())[0]
        if not name.startswith("-") or re.search(r"[\x00-\x08\x0b-\x1f\x7f]", option):
            yield make_validation_error("etcd_container_options/invalid", option=option)
        elif name in _RESERVED_OPTIONS:
            yield make_validation_error("etcd_container_options/own", name=name)


def _check_version_and_settings(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield the errors in ``etcd_version``, ``etcd_upgrade_through`` and ``etcd_settings``."""
    try:
        version = Version.parse(spec.version)
    except ValueError as error:
        yield ValidationError("etcd_version", f"{error}.", f"Supported are releases of {', '.join(MINOR_VERSIONS)}.")
        return
    if str(version) != spec.version:
        yield make_validation_error("etcd_version/form", given=spec.version, version=version)
    if version.line not in MINOR_VERSIONS:
        yield make_validation_error(
            "etcd_version/unsupported", version=version, releases=", ".join(map(str, RECOMMENDED_RELEASES))
        )
        return
    for through in spec.upgrade_through:
        release = Version.parse_or_none(through)
        if release is None or release.line not in MINOR_VERSIONS:
            yield make_validation_error(
                "etcd_upgrade_through",
                through=through,
                lines=", ".join(MINOR_VERSIONS),
                example=RECOMMENDED_RELEASES[1],
            )
    for fault in setting_rules.validate(spec.settings, version, role_settings(spec)):
        yield ValidationError(f"etcd_settings: {fault.subject}", fault.problem, fault.remedy)
    for name, variable in _REQUIRED_SETTINGS.items():
        if name in spec.settings and spec.settings[name] is None:
            problem = "cannot be unset: every member needs it."
            yield ValidationError(f"etcd_settings: {name}", problem, f"Remove it to use {variable}.")


def effective_data_dir(spec: MemberSpec) -> str:
    """Return the data directory: the ``data-dir`` setting if it is set, or else ``etcd_data_dir``."""
    return str(spec.settings.get("data-dir") or spec.data_dir)


def is_inside(path: str, other: str) -> bool:
    """Return whether ``path`` equals ``other`` or is below it. Symbolic links are not resolved."""
    return as_directory(path).startswith(as_directory(other))


def as_directory(path: str) -> str:
    """Normalize a path and end it with one slash, so that directories can be compared by prefix."""
    return posixpath.normpath(path).rstrip("/") + "/"
