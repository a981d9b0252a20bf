# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where a host has the ports and volumes of a container. Pure."""

from __future__ import annotations

import re
import typing as t
import urllib.parse

from ..address import bracketed, is_loopback

# The host's addresses with ports, such as ``127.0.0.1:2379``, by the port in the container.
Published = t.Mapping[str, t.Sequence[str]]

CLIENTS = "ETCD_LISTEN_CLIENT_URLS"
_VOLUME = re.compile(r"/.+/volumes/([^/]+)/_data(?=/|\Z)")
_ANONYMOUS = re.compile(r"[0-9a-f]{64}\Z")
_SCHEDULERS = {"com.docker.swarm.": "Docker Swarm", "com.hashicorp.nomad.": "Nomad"}  # by their labels
_DEFAULTS = {CLIENTS: "http://localhost:2379", "ETCD_LISTEN_PEER_URLS": "http://localhost:2380"}


def published_ports(container: t.Mapping[str, t.Any]) -> dict[str, tuple[str, ...]]:
    """The TCP ports in an engine's description of a container. An empty address stands for all."""
    ports = {}
    for port, places in (container.get("NetworkSettings", {}).get("Ports") or {}).items():
        number, _slash, protocol = port.partition("/")
        hosts = [(place.get("HostIp") or "0.0.0.0", place["HostPort"]) for place in places or ()]
        if protocol in ("", "tcp") and hosts:
            ports[number] = tuple(dict.fromkeys(f"{bracketed(host)}:{host_port}" for host, host_port in hosts))
    return ports


def labels_of(container: t.Mapping[str, t.Any]) -> t.Mapping[str, str]:
    """The labels in an engine's description of a container."""
    return container.get("Config", {}).get("Labels") or {}


def restart_policy(container: t.Mapping[str, t.Any]) -> str:
    """When its engine starts a container again, as ``--restart`` takes it; empty for never."""
    policy = container["HostConfig"]["RestartPolicy"]
    name, retries = policy["Name"], policy.get("MaximumRetryCount")
    return "" if name == "no" else f"{name}:{retries}" if retries else str(name)


def volume_of(path: str) -> str:
    """The directory of the engine's volume that a path is in; empty if it is in none.

    Engines delete volumes that no container uses any more, at a command for all of them.
    """
    match = _VOLUME.match(path)
    return match.group() if match else ""


def ends_with_container(path: str, container: t.Mapping[str, t.Any]) -> bool:
    """Whether a path is in a volume without a name, and its engine removes the container as soon as it stops."""
    match = _VOLUME.match(path)
    is_anonymous = match is not None and _ANONYMOUS.match(match.group(1)) is not None
    return is_anonymous and bool(container.get("HostConfig", {}).get("AutoRemove"))


def scheduler_of(container: t.Mapping[str, t.Any]) -> str:
    """What starts another container as soon as this one stops, on any machine; empty if nothing does."""
    labels = tuple(labels_of(container))
    return next((name for prefix, name in _SCHEDULERS.items() if any(label.startswith(prefix) for label in labels)), "")


def shares_network(container: t.Mapping[str, t.Any]) -> bool:
    """Whether it has the network of another container, as those of a pod have."""
    return str(container["HostConfig"].get("NetworkMode")).startswith("container:")


def reaches_clients(environment: t.Mapping[str, str], published: Published) -> bool:
    """Whether anybody outside the container reaches the server: it listens where a published port leads."""
    urls = (environment.get(CLIENTS) or _DEFAULTS[CLIENTS]).split(",")
    return any(_places(urllib.parse.urlsplit(url.strip()), published) for url in urls)


def seen_from_host(environment: t.Mapping[str, str], published: Published) -> dict[str, str]:
    """The settings with which a server on the host itself is reached by the same machines as the one in the container:
    it listens where ports are published, and on loopback for the others.
    """
    settings = {**{name: url for name, url in _DEFAULTS.items() if not environment.get(name)}, **environment}
    return {
        name: _translated(value, published) if name.startswith("ETCD_LISTEN_") and value else value
        for name, value in settings.items()
    }


def _translated(urls: str, published: Published) -> str:
    found: dict[tuple[str, str], str] = {}
    for url in urls.split(","):
        parts = urllib.parse.urlsplit(url.strip())
        if parts.scheme not in ("http", "https"):
            found[url, ""] = url.strip()
            continue
        port = str(parts.port or "")
        _host, _colon, own = next(iter(published.get(port, ())), port).rpartition(":")
        for place in _places(parts, published) or [f"127.0.0.1:{own or port}"]:
            host, _colon, host_port = place.rpartition(":")
            found[host, host_port] = f"{parts.scheme}://{place}"
    # A server on all addresses has the port everywhere, and with IPv4's also on those of IPv6.
    everywhere = {port: host for host, port in sorted(found, reverse=True) if host in ("0.0.0.0", "[::]")}
    return ",".join(url for (host, port), url in found.items() if everywhere.get(port, host) == host)


def _places(url: urllib.parse.SplitResult, published: Published) -> t.Sequence[str]:
    """Where the host has a listener of the container. What it has on its own loopback, no published port reaches."""
    return () if is_loopback(url.hostname or "") else published.get(str(url.port or ""), ())
