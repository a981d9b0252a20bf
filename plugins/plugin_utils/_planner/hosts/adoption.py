# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what the adoption of an unmanaged server changes, and which differences prevent the adoption."""

from __future__ import annotations

import typing as t

from ....module_utils._core.address import is_loopback, unreachable_reason, url_host
from ....module_utils._core.choices import CONTAINER_ENGINES
from ....module_utils._core.model import Change, Desired, Member, ObservedHost, Supervisor
from ....module_utils._core.settings.container_mappings import containing_volume
from ....module_utils._core.settings.environment import BOOTSTRAP
from ....module_utils._core.settings.flags import variable_for_flag
from ....module_utils._core.settings.listen_addresses import listen_addresses, unassigned_addresses
from ....module_utils._core.settings.surroundings import NETWORK, lost_directives, parse_directives
from ....module_utils._core.version import Version
from ..._desired.settings.settings import NAMES, effective_value
from ..._desired.tls import USER_TLS_SETTINGS
from ..._desired.unit import hidden_directory

# --- What an adoption changes ---

# These settings are not compared. Different directories are refused elsewhere, and the server may spell the same
# directory in another way.
_UNCOMPARED_SETTINGS = ("ETCD_CONFIG_FILE", "ETCD_DATA_DIR", "ETCD_WAL_DIR")
_DEFAULT_LISTEN_URL = (
    "http://localhost:1"  # stands in for an unset URL: by default, etcd listens on localhost or not at all
)
_LOSS_DESCRIPTIONS = {
    "Exec": "is no longer run",
    "Standard": "the journal; nothing more is written to this file",
    NETWORK: "can only reach it at the address of the host",
}


def list_adoption_changes(desired: Desired, observed: ObservedHost) -> tuple[Change, ...]:
    """Return the changes that an adoption makes to a server's version, effective settings, and unit or container.

    A different spelling, an explicitly set default value, or a flag instead of an environment variable is not a change.
    """
    after = Version.parse(desired.version)
    before = observed.version or after
    running = observed.running
    changes = [] if before == after else [Change("version", str(before), str(after))]
    for variable in sorted({*running, *desired.environment}):
        name = NAMES.get(variable)
        if name is None or variable in _UNCOMPARED_SETTINGS or variable.startswith(BOOTSTRAP):
            continue
        values = running.get(variable), desired.environment.get(variable)
        if effective_value(name, values[0], before) != effective_value(name, values[1], after):
            wider = " (now reachable from other machines)" if _becomes_reachable(variable, *values) else ""
            changes.append(Change(variable, values[0], None if values[1] is None else f"{values[1]}{wider}"))
    return (*changes, *_find_lost_features(desired, observed))


def _becomes_reachable(variable: str, before: str | None, after: str | None) -> bool:
    """Return whether a listen URL setting changes from loopback addresses only to an externally reachable address.

    :param before: the current URLs, separated by commas. ``None`` or an empty string counts as localhost.
    :param after: the desired URLs, in the same form.
    """
    places = [
        [host for host, _port in listen_addresses("", {variable: urls or _DEFAULT_LISTEN_URL})]
        for urls in (before, after)
    ]
    return all(map(is_loopback, places[0])) and not all(map(is_loopback, places[1]))


def listens_on_loopback_only(settings: t.Mapping[str, str]) -> bool:
    """Return whether these settings have only loopback addresses for clients, or no listen URL for clients."""
    urls = {name: value for name, value in settings.items() if name.startswith("ETCD_LISTEN_CLIENT") and value}
    return all(is_loopback(host) for host, _port in listen_addresses("", urls))


def list_stranded_containers(observed: ObservedHost) -> list[str]:
    """Return the sorted names of the containers that are connected to a server through its container's own network.

    The address that they connect to and its DNS name disappear when the server's container is removed.
    """
    supervisor = observed.process.keeper if observed.process is not None else None
    if supervisor is None or supervisor.ports is None or observed.clients is None:
        return []
    return sorted(
        {
            client.container
            for client in observed.clients.incoming
            if client.container and client.server_address not in observed.system.addresses
        }
    )


def _find_lost_features(desired: Desired, observed: ObservedHost) -> t.Iterator[Change]:
    """Yield a change for each feature of the current unit or container that the new unit does not keep."""
    process = observed.process
    if process is None:
        return
    after = parse_directives(desired.unit)
    for name, values in lost_directives(process.surroundings, after).items():
        meaning = next((meaning for kind, meaning in _LOSS_DESCRIPTIONS.items() if name.startswith(kind)), None)
        if name == NETWORK and listens_on_loopback_only(desired.environment):
            meaning = "cannot reach it any more, because it only listens on the loopback address of the host"
        yield Change(name, ", ".join(values), meaning or ", ".join(after.get(name, ())) or None)
    if process.proxy:
        yield Change("proxy", process.proxy, "members reach each other directly")
    keeper = process.keeper
    if keeper is not None and keeper.kind in CONTAINER_ENGINES and not keeper.unit:
        yield Change("log", f"{keeper.kind} logs {keeper.name}", f"journalctl --unit={desired.service}")


# --- What prevents an adoption ---


SHARED_NAME_REMEDY = (
    "Give each member a unique name (--name or ETCD_NAME) in its current configuration, and restart them one at a "
    "time. A restart renames a member, and keeps its data and ID."
)


def must_move_data(directory: str) -> bool:
    """Return whether an adoption must move the data out of this directory.

    That is the case for a container volume, which the engine deletes with the container, and for a directory that the
    unit's sandbox hides.
    """
    return bool(containing_volume(directory) or hidden_directory(directory))


def separate_config_dir(service: str) -> str:
    """Return ``/etc/quorum-SERVICE``, for use if another tool has its own ``etcd.env`` in the default directory."""
    return f"/etc/quorum-{service}"


def start_hint(keeper: Supervisor) -> str:
    """Return the command or instruction that makes a supervisor start its stopped server again."""
    if keeper.kind == "kubelet":
        return f"move its manifest back to {keeper.name}"
    return f"systemctl start {keeper.unit}" if keeper.unit else f"{keeper.kind} start {keeper.name}"


def find_adoption_obstacles(
    desired: Desired, member: Member, observed: ObservedHost, cluster_version: Version | None
) -> t.Iterator[tuple[str, str]]:
    """Yield a (problem, remedy) pair for each obstacle to the adoption of a member."""
    keeper = observed.process.keeper if observed.process is not None else observed.service.keeper
    if keeper is not None and keeper.problem:
        yield keeper.problem, keeper.remedy
    is_down = observed.process is None
    if is_down and cluster_version is not None and Version.parse(desired.version)[:2] != cluster_version[:2]:
        yield (
            f"it is down, its version is unknown, and the cluster runs {cluster_version.line}",
            f"Set its etcd_version to a release of {cluster_version.line} for now, and run.",
        )
    if (keeper is not None or not is_down) and desired.deployment != "systemd":
        yield (
            f"etcd_deployment is {desired.deployment}, and only systemd units can be adopted",
            "Set etcd_deployment to systemd.",
        )
    if member.is_learner and not desired.stands_by:
        yield "it is a learner", f"Promote it first: etcdctl member promote {member.id}."
    listed = (observed.local.members if observed.local is not None else None) or ()
    if member.name != desired.name and sum(other.name == member.name for other in listed) > 1:
        yield f"it is listed as {member.name}, as other members are, not as {desired.name}", SHARED_NAME_REMEDY
    elif member.name != desired.name:
        yield f"it is listed as {member.name}, not as {desired.name}", f"Set etcd_name to {member.name}."
    yield from _find_url_obstacles(desired, member, observed)
    owner = next(
        (directory.owner for directory in observed.directories if directory.path == observed.data.path), desired.user
    )
    if owner != desired.user and observed.process is not None:
        create = f"Create a user with this ID (useradd --system --uid {owner} etcd), and set etcd_user to its name."
        remedy = create if owner.isdigit() else f"Set etcd_user to {owner}."
        yield f"its data belongs to {owner}, not to {desired.user}", remedy


def _find_url_obstacles(desired: Desired, member: Member, observed: ObservedHost) -> t.Iterator[tuple[str, str]]:
    """Yield one (problem, remedy) pair if a listed peer URL is not desired, and one if a listed client URL is not."""
    for word, urls, expected, port in (
        ("peer", member.peer_urls, desired.peer_urls, "etcd_peer_port"),
        ("client", member.client_urls, desired.client_urls, "etcd_client_port"),
    ):
        # URLs that other machines cannot use may be replaced, and a machine may have new addresses.
        listed = [url for url in urls if not unreachable_reason(url_host(url)) and not _has_lost_address(observed, url)]
        if set(listed) <= set(expected):
            continue
        remedy = f"Set etcd_address and {port} to match the member list."
        if word == "peer" and set(expected) < set(listed):
            remedy = f"Keep only one peer URL: etcdctl member update {member.id} --peer-urls={','.join(expected)}."
        elif set(map(_without_scheme, listed)) <= set(map(_without_scheme, expected)):
            remedy = _tls_remedy(observed)
        elif word == "client" and {*map(url_host, listed)} != {*map(url_host, member.peer_urls)}:
            # etcd_address would change the peer URL, too.
            remedy = f"Set advertise-client-urls in its etcd_settings to {','.join(listed)}."
        yield f"its {word} URLs are {','.join(listed)}, not {','.join(expected)}", remedy


def _tls_remedy(observed: ObservedHost) -> str:
    """Return the remedy for a member whose URLs only differ from the desired URLs in their scheme."""
    environment = observed.running
    present = [
        f"{name}: {environment[variable_for_flag(name)]}"
        for name in USER_TLS_SETTINGS
        if environment.get(variable_for_flag(name))
    ]
    if not any("https:" in setting for setting in present):
        return "Take the settings for TLS out of etcd_settings, and run. TLS can be enabled afterwards."
    return f"Keep its certificates: set {'; '.join(present)} in etcd_settings."


def _without_scheme(url: str) -> str:
    """Return the part of a URL after ``://``, or an empty string if the URL has no scheme."""
    return url.partition("://")[2]


def _has_lost_address(observed: ObservedHost, url: str) -> bool:
    """Return whether a host's server is down and the host no longer has the address in the URL."""
    return observed.process is None and bool(unassigned_addresses([(url_host(url), 0)], observed.system.addresses))
