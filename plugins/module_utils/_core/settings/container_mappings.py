# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Map the ports and volumes of a container to its host. This module does no I/O.

A ``container`` parameter is the output of ``docker inspect`` or ``podman inspect`` for one container.
"""

from __future__ import annotations

import re
import typing as t

from ..address import Url, bracketed, is_loopback, parse_url
from .server_settings import CLIENT_SIDE, ServerSettings, split_list

# Maps a port in the container to the host addresses at which it is published, such as ``127.0.0.1:2379``.
Published = t.Mapping[str, t.Sequence[str]]

CLIENTS = "ETCD_LISTEN_CLIENT_URLS"
_VOLUME = re.compile(r"/.+/volumes/([^/]+)/_data(?=/|\Z)")
_ANONYMOUS = re.compile(r"[0-9a-f]{64}\Z")
_SCHEDULERS = {"com.docker.swarm.": "Docker Swarm", "com.hashicorp.nomad.": "Nomad"}  # by label prefix
_DEFAULTS = {CLIENTS: "http://localhost:2379", "ETCD_LISTEN_PEER_URLS": "http://localhost:2380"}


def published_ports(container: t.Mapping[str, t.Any]) -> dict[str, tuple[str, ...]]:
    """Return the published TCP ports of an inspected container, as ``{container port: ("HOST:PORT", ...)}``.

    An empty host address means all addresses, and is returned as ``0.0.0.0``.
    """
    ports = {}
    for port, places in (container.get("NetworkSettings", {}).get("Ports") or {}).items():
        number, _slash, protocol = port.partition("/")
        hosts = [(place.get("HostIp") or "0.0.0.0", place["HostPort"]) for place in places or ()]
        if protocol in ("", "tcp") and hosts:
            ports[number] = tuple(dict.fromkeys(f"{bracketed(host)}:{host_port}" for host, host_port in hosts))
    return ports


def container_labels(container: t.Mapping[str, t.Any]) -> t.Mapping[str, str]:
    """Return the labels of an inspected container."""
    return container.get("Config", {}).get("Labels") or {}


def restart_policy(container: t.Mapping[str, t.Any]) -> str:
    """Return a container's restart policy in the format of ``--restart``, or an empty string for ``no``."""
    policy = container["HostConfig"]["RestartPolicy"]
    name, retries = policy["Name"], policy.get("MaximumRetryCount")
    return "" if name == "no" else f"{name}:{retries}" if retries else str(name)


def containing_volume(path: str) -> str:
    """Return the directory of the Docker or Podman volume that contains ``path``, or an empty string.

    Data in a volume is at risk, because a single prune command deletes all volumes that no container uses.
    """
    match = _VOLUME.match(path)
    return match.group() if match else ""


def is_deleted_with_container(path: str, container: t.Mapping[str, t.Any]) -> bool:
    """Return whether the host path ``path`` is in an anonymous volume, and the container runs with ``--rm``.

    Such a container deletes its anonymous volumes when it stops.
    """
    match = _VOLUME.match(path)
    is_anonymous = match is not None and _ANONYMOUS.match(match.group(1)) is not None
    return is_anonymous and bool(container.get("HostConfig", {}).get("AutoRemove"))


def container_scheduler(container: t.Mapping[str, t.Any]) -> str:
    """Return ``Docker Swarm`` or ``Nomad`` if that scheduler manages the container, otherwise an empty string.

    A scheduler starts a replacement, possibly on another machine, as soon as the container stops.
    """
    labels = tuple(container_labels(container))
    return next((name for prefix, name in _SCHEDULERS.items() if any(label.startswith(prefix) for label in labels)), "")


def shares_network(container: t.Mapping[str, t.Any]) -> bool:
    """Return whether the container uses the network namespace of another container, as in a pod."""
    return str(container["HostConfig"].get("NetworkMode")).startswith("container:")


def is_reachable_by_clients(environment: t.Mapping[str, str], published: Published) -> bool:
    """Return whether the container publishes the port of a client listen URL that is not on its loopback interface."""
    urls = ServerSettings(environment).listen_urls(CLIENT_SIDE)
    return any(_published_addresses(parse_url(url), published) for url in urls)


def translate_to_host(environment: t.Mapping[str, str], published: Published) -> dict[str, str]:
    """Return the settings of a server in a container, with the listen URLs translated for a server on the host.

    The same machines can reach the translated server: it listens on the published addresses, and on loopback for ports
    that are not published.
    """
    settings = {**{name: url for name, url in _DEFAULTS.items() if not environment.get(name)}, **environment}
    return {
        name: _translate_urls(value, published) if name.startswith("ETCD_LISTEN_") and value else value
        for name, value in settings.items()
    }


def _translate_urls(urls: str, published: Published) -> str:
    """Replace each of a container's comma-separated listen URLs with URLs for its published addresses."""
    found: dict[tuple[str, str], str] = {}
    for url in split_list(urls):
        parts = parse_url(url)
        if parts.scheme not in ("http", "https"):
            found[url, ""] = url
            continue
        port = str(parts.port or "")
        _host, _colon, own = next(iter(published.get(port, ())), port).rpartition(":")
        for place in _published_addresses(parts, published) or [f"127.0.0.1:{own or port}"]:
            host, _colon, host_port = place.rpartition(":")
            found[host, host_port] = f"{parts.scheme}://{place}"
    # A wildcard address covers all other addresses with the same port, and 0.0.0.0 covers IPv6 too.
    everywhere = {port: host for host, port in sorted(found, reverse=True) if host in ("0.0.0.0", "[::]")}
    return ",".join(url for (host, port), url in found.items() if everywhere.get(port, host) == host)


def _published_addresses(url: Url, published: Published) -> t.Sequence[str]:
    """Return the ``HOST:PORT`` addresses at which the host publishes a listen URL of the container.

    The result is empty for a URL on the container's loopback interface, which no published port reaches.
    """
    return () if is_loopback(url.host) else published.get(str(url.port or ""), ())
