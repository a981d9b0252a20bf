# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the addresses, architecture, distribution and service manager of this machine.

This takes milliseconds, unlike Ansible's fact gathering.
"""

from __future__ import annotations

import ipaddress
import os
import re
import socket
import typing as t

from .._core.address import is_loopback, url_host
from .._core.model import ObservedSystem, RunCommand
from .._core.settings.envfile import parse
from .files import list_directory, read_text
from .process import find_etcd_servers
from .reboot import boot_id, pid_namespace, reboot_reasons
from .routes import find_sources

# The architecture names that etcd's releases use, by the kernel's name.
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "armv7l": "arm", "armv6l": "arm", "i386": "386", "i686": "386"}
# Ansible's OS families, by the ID in os-release.
_FAMILIES = {  # other distributions list one of these IDs in ID_LIKE
    "debian": "Debian",
    "rhel": "RedHat",
    "fedora": "RedHat",
    "ol": "RedHat",
    "suse": "Suse",
    "sles": "Suse",
    "arch": "Archlinux",
    "alpine": "Alpine",
    "gentoo": "Gentoo",
}
_AMAZON_REPOSITORIES = ("amazonlinux.repo", "kernel-livepatch.repo")  # the files of a new machine
# Addresses reserved for documentation, which use the default route. Nothing is sent to them.
_DOCUMENTATION_ADDRESSES = ("192.0.2.1", "2001:db8::1")
_GLOBAL_SCOPE = "00"
# Linux constants: a socket option and its value, which Python's socket module lacks, and an address flag in
# /proc/net/if_inet6.
_ADDRESS_PREFERENCES, _PREFER_STABLE = 72, 2
_TEMPORARY_ADDRESS_FLAG = 1


def observe(*, peer_urls: t.Iterable[str] = (), root: str = "/") -> ObservedSystem:
    """Return the observed state of this machine, including its pending reboot and its running etcd servers.

    In the result, ``architecture`` is named as in etcd's releases, and ``distribution`` is the ID from os-release.

    :param peer_urls: the URLs of the known members, for which the source address is observed exactly.
    """
    release = _os_release(root)
    names = [release.get("ID", ""), *release.get("ID_LIKE", "").split()]
    kernel = os.uname()
    os_family = next((_FAMILIES[name] for name in names if name in _FAMILIES), "")
    addresses, temporary = usable_addresses(root), temporary_addresses(root)
    return ObservedSystem(
        hostname=kernel.nodename,
        default_address=default_address([address for address in addresses if address not in temporary]),
        addresses=addresses,
        architecture=_ARCHITECTURES.get(kernel.machine, kernel.machine),
        os_family=os_family,
        distribution=release.get("ID", ""),
        distribution_version=release.get("VERSION_ID", ""),
        service_manager="systemd" if os.path.isdir(os.path.join(root, "run/systemd/system")) else "",
        uid=os.geteuid(),
        own_names=_loopback_host_names(root),
        temporary=temporary,
        boot_id=boot_id(root),
        pid_namespace=pid_namespace(),
        reboot=reboot_reasons(os_family, kernel.release, root),
        servers={str(pid): unit for pid, unit in find_etcd_servers(root=os.path.join(root, "proc")).items()},
        sources=find_sources(
            read_text(os.path.join(root, "proc/net/route")), map(url_host, peer_urls), _source_address
        ),
    )


def apt_candidate_version(name: str, run: RunCommand) -> str:
    """Return the ``X.Y.Z`` version of the candidate in ``apt-cache policy``, or an empty string if it is unknown."""
    # With a shell in between, a missing apt-cache causes an exit code instead of an exception.
    command = ["/bin/sh", "-c", 'exec "$0" "$@"', "apt-cache", "policy", name]
    _code, out, _problem = run(command, environ_update={"LC_ALL": "C"})
    match = re.search(r"^ *Candidate: (?:\d+:)?(\d+\.\d+\.\d+)", out, re.MULTILINE)
    return match.group(1) if match is not None else ""


def lacks_trust_store(root: str) -> bool:
    """Return whether OpenSSL finds no CA certificates in Debian's directory, and is not directed elsewhere."""
    is_redirected = "SSL_CERT_FILE" in os.environ or "SSL_CERT_DIR" in os.environ
    return not (is_redirected or list_directory(os.path.join(root, "etc/ssl/certs")))


def lacks_spal(root: str) -> bool:
    """Return whether this is Amazon Linux 2023 without SPAL, and without another repository that could replace SPAL."""
    release = _os_release(root)
    if (release.get("ID"), release.get("VERSION_ID")) != ("amzn", "2023"):
        return False
    directory = os.path.join(root, "etc/yum.repos.d")
    files = [name for name in list_directory(directory) if name.endswith(".repo")]
    return all(
        name in _AMAZON_REPOSITORIES and "spal" not in read_text(os.path.join(directory, name)) for name in files
    )


def confines_crun(root: str) -> bool:
    """Return whether AppArmor is enabled and has a profile for Podman's runtime crun, as on Ubuntu 24.04."""
    is_enabled = read_text(os.path.join(root, "sys/module/apparmor/parameters/enabled")).strip() == "Y"
    return is_enabled and os.path.exists(os.path.join(root, "etc/apparmor.d/crun"))


def default_address(addresses: t.Sequence[str]) -> str:
    """Return the source address of the default route, preferring IPv4."""
    sources = map(_source_address, _DOCUMENTATION_ADDRESSES)
    return next(filter(None, sources), addresses[0] if len(addresses) == 1 else "")


def _source_address(destination: str) -> str:
    """Return the source address that the kernel would choose for packets to ``destination``. Nothing is sent.

    Return an empty string if there is no route, or if the address is a loopback or link-local address.
    """
    family = socket.AF_INET6 if ":" in destination else socket.AF_INET
    try:
        with socket.socket(family, socket.SOCK_DGRAM) as probe:
            if family == socket.AF_INET6:
                probe.setsockopt(socket.IPPROTO_IPV6, _ADDRESS_PREFERENCES, _PREFER_STABLE)
            probe.connect((destination, 9))
            source = str(probe.getsockname()[0])
    except OSError:
        return ""
    address = ipaddress.ip_address(source.partition("%")[0])
    return "" if address.is_loopback or address.is_unspecified or address.is_link_local else source


def usable_addresses(root: str) -> tuple[str, ...]:
    """Return this machine's IPv4 and global IPv6 addresses, except for loopback, sorted and with IPv4 first."""
    assigned: set[ipaddress.IPv4Address | ipaddress.IPv6Address] = set()
    # The routing trie has the type of each address in the line below it.
    for address in re.findall(r"\|-- (\S+)\n\s+/32 host LOCAL", read_text(os.path.join(root, "proc/net/fib_trie"))):
        assigned.add(ipaddress.IPv4Address(address))
    assigned.update(address for address, _flags in _ipv6_addresses(root))
    usable = [address for address in assigned if not address.is_loopback]
    return tuple(str(address) for address in sorted(usable, key=lambda address: (address.version, int(address))))


def read_nonlocal_bind_versions(root: str) -> tuple[int, ...]:
    """Return the IP versions for which the sysctl ``ip_nonlocal_bind`` is set, as is usual with floating addresses."""
    return tuple(
        version
        for version in (4, 6)
        if read_text(os.path.join(root, f"proc/sys/net/ipv{version}/ip_nonlocal_bind")).strip() == "1"
    )


def temporary_addresses(root: str) -> tuple[str, ...]:
    """Return this machine's temporary IPv6 addresses (privacy extensions), which expire after some days."""
    return tuple(sorted(str(address) for address, flags in _ipv6_addresses(root) if flags & _TEMPORARY_ADDRESS_FLAG))


def _ipv6_addresses(root: str) -> t.Iterator[tuple[ipaddress.IPv6Address, int]]:
    """Yield each global IPv6 address of this machine with its kernel flags."""
    for line in read_text(os.path.join(root, "proc/net/if_inet6")).splitlines():
        digits, _index, _prefix, scope, flags = line.split()[:5]
        if scope == _GLOBAL_SCOPE:
            yield ipaddress.IPv6Address(int(digits, 16)), int(flags, 16)


def _loopback_host_names(root: str) -> tuple[str, ...]:
    """Return the host names that ``/etc/hosts`` maps to a loopback address, except for names like ``localhost``.

    The names are sorted, in lower case, and without a trailing dot.
    """
    host_names: set[str] = set()
    for line in read_text(os.path.join(root, "etc/hosts")).splitlines():
        address, *names = line.partition("#")[0].split() or [""]
        if is_loopback(address):
            host_names.update(name.lower().rstrip(".") for name in names if not is_loopback(name))
    return tuple(sorted(host_names))


def _os_release(root: str) -> dict[str, str]:
    """Return the variables in ``/etc/os-release``, or else in ``/usr/lib/os-release``."""
    paths = (os.path.join(root, path) for path in ("etc/os-release", "usr/lib/os-release"))
    return parse(next(filter(None, map(read_text, paths)), ""))
