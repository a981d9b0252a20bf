# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read back the role variables from which the collection has rendered a server's unit. This module does no I/O."""

from __future__ import annotations

import contextlib
import itertools
import posixpath
import re
import typing as t

from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.formats.unit_file import list_values
from ...module_utils._core.image_name import ImageName
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.unit import ManagedUnit, parse_managed_unit, split_words
from .template import Template

_DEFAULT_RELEASE_DIR, _DEFAULT_EXISTING_PATH = "/opt/etcd", "/usr/local/bin"
_DEFAULT_REPOSITORY = "gcr.io/etcd-development/etcd"
_SHUTDOWN_WAIT = re.compile(r"/away --wait=(\d+)")
_OPTION_LINE = re.compile(r"^  (\S.*) \\$", re.MULTILINE)
_ESCAPE = re.compile(r"\\(.)|%(%)|\$(\$)")
_MOUNT = re.compile(r"--volume=[^:]+:[^:]+:[^:]+")
_ROLE_ENVIRONMENT_OPTIONS = ("--env=HTTP_PROXY= ", "--env=ETCDCTL_CACERT=")


def find_managed_unit(observed: ObservedHost) -> ManagedUnit | None:
    """Return what the server's unit says about its instance, or ``None`` unless the collection manages the server."""
    return parse_managed_unit(observed.files.unit) if observed.files.environment is not None else None


def unit_variables(observed: ObservedHost) -> dict[str, object]:
    """Return the variables that reproduce a managed server's unit and release, or ``{}`` for an unmanaged server."""
    managed, unit = find_managed_unit(observed), observed.files.unit or ""
    if managed is None:
        return {}
    variables: dict[str, object] = {"etcd_cluster_name": managed.cluster, "etcd_deployment": managed.deployment}
    for directive in ("User", "Group"):
        for name in list_values(unit, directive):
            variables[f"etcd_{directive.lower()}"] = name
    shutdown_wait = _SHUTDOWN_WAIT.search(" ".join(list_values(unit, "ExecStop")))
    if shutdown_wait is not None:
        variables["etcd_shutdown_wait"] = int(shutdown_wait[1])
    if managed.deployment in CONTAINER_ENGINES:
        return {**variables, **_image_variables(observed), **_container_variables(observed)}
    return {**variables, **_release_variables(observed)}


def find_published_address(observed: ObservedHost) -> str:
    """Return the address at which a managed container in a bridge network publishes its peer port, or else ``""``."""
    options = _list_container_options(observed) if find_managed_unit(observed) is not None else []
    addresses = [ports.rsplit(":", 2)[0].strip("[]") for ports in _values_of("--publish", options)]
    return "::" if "::" in addresses else "".join(addresses[-1:])


def _release_variables(observed: ObservedHost) -> dict[str, object]:
    release = (observed.files.release or "").rstrip("/")
    directory, name = posixpath.split(release)
    if not release or (observed.process is not None and observed.process.package):
        return {}
    if name == str(observed.version):
        return {} if directory == _DEFAULT_RELEASE_DIR else {"etcd_release_dir": directory}
    return {"etcd_install": "existing", **({} if release == _DEFAULT_EXISTING_PATH else {"etcd_release_path": release})}


def _image_variables(observed: ObservedHost) -> dict[str, object]:
    """Return ``etcd_image`` unless it is the default. A tag that is the version follows ``etcd_version``."""
    with contextlib.suppress(ValueError):
        image = ImageName.parse(observed.files.release or "")
        if image.digest or image.tag != f"v{observed.version}":
            return {"etcd_image": str(image)}
        if image.repository != _DEFAULT_REPOSITORY:
            return {"etcd_image": Template(f"{image.repository}:v{{{{ etcd_version }}}}")}
    return {}


def _container_variables(observed: ObservedHost) -> dict[str, object]:
    """Return the ``etcd_container_*`` variables that differ from their defaults.

    The unit has the role's options and volumes first, then the user's mounts, and then the user's options.
    """
    options = _list_container_options(observed)
    own = list(itertools.takewhile(lambda option: not option.startswith("--volume="), options))
    wal_dir = observed.data.wal_path.rstrip("/")
    writable = (observed.data.path.rstrip("/"), wal_dir, posixpath.dirname(wal_dir))
    # The first volume has the certificates.
    added = list(itertools.dropwhile(lambda option: _is_writable_volume(option, writable), options[len(own) + 1 :]))
    mounts = list(itertools.takewhile(_MOUNT.fullmatch, added))
    variables = {
        "etcd_container_network": next((name for name in _values_of("--network", own) if name != "host"), ""),
        "etcd_container_nameservers": _values_of("--dns", own),
        "etcd_container_limits": _values_of("--ulimit", own),
        "etcd_container_mounts": _values_of("--volume", mounts),
        "etcd_container_options": added[len(mounts) :],
    }
    return {name: value for name, value in variables.items() if value}


def _list_container_options(observed: ObservedHost) -> list[str]:
    """Return the unquoted option of each line of the engine's command, from the network up to the role's variables."""
    lines = itertools.dropwhile(
        lambda line: not line.startswith("--network="), _OPTION_LINE.findall(observed.files.unit or "")
    )
    options = itertools.takewhile(lambda line: not line.startswith(_ROLE_ENVIRONMENT_OPTIONS), lines)
    return [" ".join(split_words(_ESCAPE.sub(_unescape, option))) for option in options]


def _unescape(match: re.Match[str]) -> str:
    return "\n" if match[1] == "n" else match[1] or match[2] or match[3]


def _is_writable_volume(option: str, directories: t.Container[str]) -> bool:
    """Return whether an option is the volume that the role adds for one of etcd's directories."""
    match = re.fullmatch(r"--volume=([^:]+):\1:Z", option)
    return match is not None and match[1].rstrip("/") in directories


def _values_of(name: str, options: t.Iterable[str]) -> list[str]:
    return [option[len(name) + 1 :] for option in options if option.startswith(f"{name}=")]
