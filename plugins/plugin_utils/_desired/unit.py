# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render a server's systemd unit or Procfile entry, with the privileges that its settings require."""

from __future__ import annotations

import functools
import pkgutil
import posixpath
import re
import shlex
import typing as t

from ...module_utils._core.address import bracketed, is_loopback
from ...module_utils._core.settings.container_mappings import containing_volume
from ...module_utils._core.settings.data_directories import DataDirectories
from ...module_utils._core.settings.log_outputs import list_log_files
from ...module_utils._core.settings.server_settings import ServerSettings
from ...module_utils._core.settings.unit import FENCING_OFF_COMMENT, ON_PROOF_OPTION
from .settings import settings
from .variables import MemberSpec, listen_address, parse_listeners, str_list

# --- Privileges that a server's settings require from its unit or container ---

LISTENING = ("listen-client-urls", "listen-client-http-urls", "listen-peer-urls", "listen-metrics-urls")

_MLOCK_SETTINGS = ("memory-mlock", "experimental-memory-mlock")
_FIRST_UNPRIVILEGED_PORT = 1024
# An absolute path in a setting's value, which may be a list or jwt,pub-key=/path,priv-key=/path (auth-token).
_PATH = re.compile(r"(?:^|[,=])\s*(/[^,]*)")
_PATH_IN_OPTION = re.compile(r"(?<=[\s=:])/[^\s:,]+")
_HOME = re.compile(r"/(?:home|root|run/user)(?=/|\Z)")
_TEMPORARY = re.compile(r"/+(?:tmp|var/tmp)(?=/|\Z)")


class Privileges(t.NamedTuple):
    """The privileges that a unit only grants if the server's settings require them.

    :ivar locked_memory: the server locks its database in memory.
    :ivar low_ports: the server listens on a port below 1024.
    :ivar all_files: the server runs as root, and its settings name files that may belong to another user.
    :ivar homes: the server uses files in a home directory.
    :ivar temporary: the server uses files in ``/tmp`` or ``/var/tmp``.
    """

    locked_memory: bool
    low_ports: bool
    all_files: bool
    homes: bool
    temporary: bool

    @property
    def capabilities(self) -> tuple[str, ...]:
        """The names of the required Linux capabilities, without the ``CAP_`` prefix."""
        names = (
            ("NET_BIND_SERVICE", self.low_ports),
            ("DAC_OVERRIDE", self.all_files),
            ("IPC_LOCK", self.locked_memory),
        )
        return tuple(name for name, is_needed in names if is_needed)


def required_privileges(spec: MemberSpec) -> Privileges:
    """Return the privileges that the server of a valid spec requires."""
    values = settings.environment({name: value for name, value in spec.settings.items() if name != "data-dir"})
    files = [path for value in values.values() for path in _PATH.findall(value)]
    programs = [] if spec.runs_in_container else [spec.config_dir, spec.release]
    return Privileges(
        locked_memory=any(map(ServerSettings(values).is_enabled, _MLOCK_SETTINGS)),
        low_ports=bool(_low_ports(spec)),
        all_files=spec.user == "root" and bool(files),
        homes=any(map(_HOME.match, files + programs)),
        temporary=any(map(_TEMPORARY.match, files + programs)),
    )


def host_warnings(spec: MemberSpec) -> t.Iterator[str]:
    """Yield warnings about data and logs that a container loses, and about privileges that the deployment cannot grant.

    A Procfile has no unit to raise the limit for locked memory, and Docker has no ambient capabilities.
    """
    if containing_volume(spec.data_dir):
        yield (
            f"{spec.data_dir} is a volume of a container engine, which `docker volume prune` or `podman volume prune` "
            "deletes while the member serves: set etcd_data_dir to another directory, such as "
            f"/var/lib/{spec.service}, and the next run moves the data there"
        )
    if spec.runs_in_container:
        yield from _unmounted_log_warnings(spec)
    if spec.deployment == "procfile" and required_privileges(spec).locked_memory:
        yield "memory-mlock: etcd exits once its database outgrows `ulimit -l` of the user that runs the Procfile"
    ports = _low_ports(spec)
    on_docker = spec.deployment == "docker" and spec.container_network == "host" and spec.user != "root"
    if ports and (on_docker or spec.deployment == "procfile"):
        yield (
            f"port {', '.join(map(str, ports))}: with {spec.deployment}, only root can listen there, unless the host's "
            f"net.ipv4.ip_unprivileged_port_start is {ports[0]} or less"
        )


def _unmounted_log_warnings(spec: MemberSpec) -> t.Iterator[str]:
    """Yield a warning for each log file outside the container's writable mounts.

    With ``enable-log-rotation``, etcd runs although it cannot write the file, and reports that nowhere.
    """
    for path in list_log_files(settings.environment(spec.settings)):
        if not posixpath.isabs(path):
            yield (
                f"log-outputs: {path} is relative to the image's working directory, which is read-only or holds the "
                "member's data: use an absolute path in etcd_container_mounts"
            )
        elif not _is_in_writable_mount(spec, path):
            directory = posixpath.dirname(path)
            yield (
                f"log-outputs: the log in {path} is lost, because the container has no writable mount for it: create "
                f"{directory} for the user {spec.user}, and add {directory}:{directory}:rw to etcd_container_mounts"
            )


def _is_in_writable_mount(spec: MemberSpec, path: str) -> bool:
    """Return whether the container can write a path. Paths in ``etcd_container_options`` count as writable."""
    is_writable_by_target = dict.fromkeys(_writable_dirs(spec), True)
    for mount in spec.container_mounts:
        _source, target, options = _expand_mount(mount).split(":", 2)
        is_writable_by_target[target] = "ro" not in options.split(",")
    for option in spec.container_options:
        is_writable_by_target.update(dict.fromkeys(_PATH_IN_OPTION.findall(option), True))
    targets = [target for target in is_writable_by_target if f"{path}/".startswith(f"{target.rstrip('/')}/")]
    return bool(targets) and is_writable_by_target[max(targets, key=len)]


def _low_ports(spec: MemberSpec) -> list[int]:
    """Return the sorted ports below 1024 that the server listens on."""
    ports = {listener.port for name in LISTENING for listener in parse_listeners(spec, name)}
    return sorted(port for port in ports if port < _FIRST_UNPRIVILEGED_PORT)


def is_temporary(path: str) -> bool:
    """Return whether a path is in ``/tmp`` or ``/var/tmp``, which ``PrivateTmp`` hides from a unit."""
    return bool(_TEMPORARY.match(posixpath.normpath(path)))


def hidden_directory(path: str) -> str:
    """Return the home or temporary directory that contains a path, such as ``/home``, or else an empty string.

    The unit hides ``/home``, ``/root``, ``/run/user``, ``/tmp`` and ``/var/tmp`` from the server unless a setting needs
    them.
    """
    match = _HOME.match(path) or _TEMPORARY.match(path)
    return match.group() if match else ""


# --- The systemd unit of a server, or its entry in a Procfile ---

# Members reach each other directly, regardless of the machine's environment.
_PROXIES = ("HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy")


# Below a directory that the service user owns, that user creates the directory, because root would follow the user's
# symbolic links.
_MAKE_LOG_DIR = (
    "ExecStartPre=+/bin/sh -c 'if find {parents} -maxdepth 0 -user {user} 2>/dev/null | grep -q .; then "
    "test -e {path} || exec chroot --userspec={user}:{group} / install -d -m 0700 {path}; exit; fi; "
    "test -e {path} || exec install -d -m 0700 -o {user} -g {group} {path}'\n"
)

_SHUTDOWN = """\
ExecStop=-+/bin/sh -c '[ "$$(systemctl is-system-running)" != stopping ] || \
exec timeout {seconds} {config_dir}/away --wait={seconds}'
TimeoutStopSec={limit}
"""

_CAPABILITY = "CapabilityBoundingSet=CAP_{0}\nAmbientCapabilities=CAP_{0}\n"

# For each container engine: lines for [Unit], lines for [Service], and options for the "run" command.
_ENGINES = {
    "docker": ("Requires=docker.service\nAfter=docker.service\n", "Type=exec\n", ()),
    "podman": ("", "Type=notify\nNotifyAccess=all\nDelegate=yes\n", ("--sdnotify=container --cgroups=split",)),
}


_STOP_TIMEOUT_SECONDS = 60  # The time that a server has to stop, in addition to etcd_shutdown_wait.

_PROCFILE = (
    "{service}: unset {proxies}; "
    "set -a; . {config_dir}/etcd.env; "
    "if [ -f {config_dir}/bootstrap.env ]; then . {config_dir}/bootstrap.env; fi; "
    "exec {config_dir}/release/etcd\n"
)

_NO_LOG_DIR = re.compile(r"/+$|/(dev|proc)(/|$)")


@functools.cache
def read_template(file: str) -> str:
    """Read a template from ``units/``, with its ``str.format`` placeholders unfilled."""
    return t.cast("bytes", pkgutil.get_data(__package__, f"units/{file}")).decode()


def render_template(file: str, **values: object) -> str:
    """Render a template from ``units/`` with these values."""
    return read_template(file).format(**values)


def render_unit(spec: MemberSpec) -> str:
    """Render the systemd unit, or the Procfile entry, that starts the server of a valid spec."""
    if spec.deployment == "procfile":
        return _PROCFILE.format(service=spec.service, config_dir=spec.config_dir, proxies=" ".join(_PROXIES))
    seconds = spec.shutdown_wait
    shutdown = (
        _SHUTDOWN.format(seconds=seconds, limit=seconds + _STOP_TIMEOUT_SECONDS, config_dir=spec.config_dir)
        if seconds
        else ""
    )
    fence = _render_fence(spec)
    needs = required_privileges(spec)
    if spec.runs_in_container:
        return _render_container_unit(spec, needs, fence, shutdown)
    logs = _log_dirs(spec)
    return render_template(
        "etcd.service",
        spec=spec,
        make_log_dirs="".join(_render_log_dir_command(log_directory, spec.user, spec.group) for log_directory in logs),
        proxies=" ".join(_PROXIES),
        writable=" ".join([*_writable_dirs(spec), *(f"-{log_directory}" for log_directory in logs)]),
        limits="LimitMEMLOCK=infinity\n" if needs.locked_memory else "",
        capabilities="".join(_CAPABILITY.format(name) for name in needs.capabilities),
        protect_home="read-only" if needs.homes else "yes",
        private_tmp="no" if needs.temporary else "yes",
        fence=fence,
        shutdown=shutdown,
    )


def _render_fence(spec: MemberSpec) -> str:
    """Render the lines for fencing. Another description would restart the members that have a data center."""
    if not spec.has_fencing:
        return FENCING_OFF_COMMENT if spec.fencing is False else ""
    description = "Does the other data center serve?" if spec.datacenter else "Has a restore replaced this cluster?"
    mode = "" if spec.has_strict_fencing else f" {ON_PROOF_OPTION}"
    return render_template(
        "fence.conf", config_dir=spec.config_dir, service=spec.service, description=description, mode=mode
    )


def _render_log_dir_command(path: str, user: str, group: str) -> str:
    """Return the ``ExecStartPre`` line that creates a missing directory for log files or sockets, with mode 0700."""
    parents = ["/", *(path[:end] for end in range(1, len(path)) if path[end] == "/")]
    return _MAKE_LOG_DIR.format(path=path, parents=" ".join(parents), user=user, group=group)


def _render_container_unit(spec: MemberSpec, needs: Privileges, fence: str, shutdown: str) -> str:
    """Render the systemd unit that runs the server in a Docker or Podman container.

    ``fence`` and ``shutdown`` are the rendered unit lines for fencing and for draining at shutdown.
    """
    unit_lines, service_lines, options = _ENGINES[spec.deployment]
    # With no-new-privileges, crun stacks the container's AppArmor profile on its own profile. That combination denies
    # network sockets on Ubuntu 24.04 (Ubuntu bug 2118824).
    stacks_profiles = spec.deployment == "podman" and spec.confines_crun
    lines = [
        *options,
        "--log-driver=none --read-only --cap-drop=all"
        + ("" if stacks_profiles else " --security-opt=no-new-privileges"),
        *(f"--cap-add={name}" for name in needs.capabilities),
        f"--network={spec.container_network}",
        *(_publish_options(spec) if spec.container_network == "bridge" else ()),
        *(f"--dns={address}" for address in spec.container_nameservers),
        *(_quote_unit_word(f"--ulimit={limit}") for limit in _container_ulimits(spec, needs)),
        f"--volume={spec.config_dir}/tls:{spec.config_dir}/tls:ro,z",
        *(_quote_unit_word(f"--volume={path}:{path}:Z") for path in _writable_dirs(spec)),
        *(_quote_unit_word(f"--volume={_expand_mount(mount)}") for mount in spec.container_mounts),
        *(" ".join(map(_quote_unit_word, _split_option(option.strip()))) for option in spec.container_options),
        " ".join(f"--env={name}=" for name in _PROXIES),
    ]
    return render_template(
        "container.service",
        spec=spec,
        unit_lines=unit_lines,
        service_lines=service_lines,
        engine=f"/usr/bin/{spec.deployment}",
        options="".join(f"  {line} \\\n" for line in lines),
        endpoint=_etcdctl_endpoint(spec),
        resume=render_template("resume.conf", service=spec.service) if spec.deployment == "docker" else "",
        fence=fence,
        shutdown=shutdown,
    )


def _container_ulimits(spec: MemberSpec, needs: Privileges) -> t.Sequence[str]:
    """Return the container's ``--ulimit`` values: the user's limits, possibly preceded by an unlimited ``memlock``.

    Docker grants capabilities only to root, so locking memory needs a raised limit there.
    """
    is_needed = needs.locked_memory and spec.deployment == "docker"
    is_given = any(limit.startswith("memlock=") for limit in spec.container_limits)
    return [*(["memlock=-1:-1"] if is_needed and not is_given else []), *spec.container_limits]


def _publish_options(spec: MemberSpec) -> list[str]:
    """Return the ``--publish`` options for the client and peer ports of a container in a bridge network.

    The client port is also published on loopback, so that the host itself can reach it.
    """
    listen = listen_address(spec)
    # Engines publish "::" for IPv6 only, while a server that listens there also accepts IPv4.
    peers = ["[::]", "0.0.0.0"] if listen == "::" else [bracketed(listen)]
    own = "[::1]" if ":" in listen else "127.0.0.1"
    clients = peers if listen in {"0.0.0.0", "::"} else dict.fromkeys([*peers, own])
    clients = [own] if spec.stands_by else clients
    return [
        *(f"--publish={address}:{spec.client_port}:{spec.client_port}" for address in clients),
        *(f"--publish={address}:{spec.peer_port}:{spec.peer_port}" for address in peers),
    ]


def _etcdctl_endpoint(spec: MemberSpec) -> str:
    """Return the ``HOST:PORT`` at which etcdctl inside the container reaches the server.

    A loopback address is preferred, except for https with the user's certificate, which rarely includes loopback.
    """
    listens = parse_listeners(spec, "listen-client-urls")
    plain = [listener for listener in listens if listener.scheme == "http"]  # the unit also prefers http
    # A server on all addresses also accepts IPv4, and a container may have no IPv6.
    places = [
        ("127.0.0.1" if listener.host in {"0.0.0.0", "::"} else listener.host, listener.port)
        for listener in plain or listens
    ]
    local = bool(plain) or spec.connections.files
    host, port = min(
        places,
        key=lambda socket_address: is_loopback(socket_address[0]) != local,
        default=("127.0.0.1", spec.client_port),
    )
    return f"{bracketed(host)}:{port}"


def _expand_mount(mount: str) -> str:
    """Expand a mount to ``SOURCE:TARGET:OPTIONS``. By default, the target is the source and the mount is read-only."""
    source, _colon, rest = mount.partition(":")
    target = rest or source
    return f"{source}:{target}" if ":" in target else f"{source}:{target}:ro"


def _split_option(option: str) -> list[str]:
    """Split an option such as ``--option value`` or ``-o value`` into two words at its first whitespace."""
    return option.split(None, 1) if re.match(r"[^=]*\s", option) else [option]


def _quote_unit_word(text: str) -> str:
    """Quote a shell word, and escape it for use inside the single-quoted shell command of a systemd unit."""
    word = shlex.quote(text)
    for special, escaped in (("\\", "\\\\"), ("'", "\\'"), ("%", "%%"), ("$", "$$"), ("\n", "\\n")):
        word = word.replace(special, escaped)
    return word


def _writable_dirs(spec: MemberSpec) -> list[str]:
    """Return the directories that etcd must be able to write: the data directory, and the parent of ``wal-dir``.

    etcd creates a WAL directory next to its final path and then renames it, so the parent must be writable.
    """
    log = str(spec.settings.get("wal-dir") or "").rstrip("/")  # not normalized, because a changed unit restarts etcd
    if not DataDirectories.of(spec.data_dir, log).is_wal_outside:
        return [spec.data_dir]
    parent = posixpath.dirname(log)
    return list(dict.fromkeys([spec.data_dir, log if parent == "/" else parent]))


def _log_dirs(spec: MemberSpec) -> list[str]:
    """Return the directories of etcd's log files and Unix sockets, except for ``/``, ``/dev`` and ``/proc``."""
    listed = (str_list(spec.settings.get(name)) for name in ("log-outputs", "listen-client-urls", "listen-peer-urls"))
    files = (re.sub(r"\Aunixs?://", "", item.strip()) for items in listed for item in items)
    places = (posixpath.dirname(file) for file in files if file.startswith("/"))
    return list(dict.fromkeys(directory for directory in places if not _NO_LOG_DIR.match(directory)))
