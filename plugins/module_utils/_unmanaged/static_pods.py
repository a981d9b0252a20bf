# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find, stop and restart servers that the kubelet runs as static pods, as kubeadm sets them up.

The kubelet runs a pod for each file in its manifest directory, and stops a pod when its manifest disappears. To stop a
server, its manifest is moved to the parent directory, from where it can be moved back.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._core.errors import ServiceError
from .._core.model import Supervisor
from .._machine import process as _process
from .._machine.files import read_text, reporting_os_errors, sync

KUBELET = "kubelet"

_DEFAULT_MANIFEST_DIRECTORY = "/etc/kubernetes/manifests"
_OPTION = re.compile(r"--(config|pod-manifest-path)(?:=|\Z)(.*)")
_STATIC_POD_PATH = re.compile(r"^staticPodPath: *[\"']?([^\s\"'#]+)", re.MULTILINE)
_IDENTIFYING_FLAG = re.compile(r"--(?:data-dir|name|initial-advertise-peer-urls)=")


def find_pod_by_arguments(arguments: t.Sequence[str]) -> Supervisor | None:
    """Return the kubelet as the supervisor of the server with this command line, or ``None`` if no manifest matches.

    A manifest matches if it has the server's flags for the data directory, name and peer URLs, even if the manifest was
    moved away.
    """
    return _find_pod([word for word in arguments if _IDENTIFYING_FLAG.match(word)])


def find_pod_by_data_dir(data_dir: str) -> Supervisor | None:
    """Return the kubelet as the supervisor of the server with this data directory, or ``None`` if no manifest matches.

    The server need not be running. A manifest that was moved away matches too, without a ``problem``.
    """
    keeper = _find_pod(["--data-dir=", f"path: {data_dir}\n"])
    # If the manifest has already been moved away, no problem prevents an adoption.
    return keeper if keeper is None or os.path.exists(keeper.name) else Supervisor(KUBELET, keeper.name)


def has_active_manifest(keeper: Supervisor) -> bool:
    """Return whether the supervisor is the kubelet and its manifest is in the manifest directory.

    After an adoption, this means that kubeadm has rewritten the manifest, and the kubelet runs the pod again.
    """
    return keeper.kind == KUBELET and os.path.exists(keeper.name)


def _find_pod(words: t.Sequence[str]) -> Supervisor | None:
    """Return the kubelet as a supervisor if a manifest, active or moved away, contains all ``words``, else ``None``.

    The supervisor's ``name`` is the manifest's path in the manifest directory.
    """
    commands = map(_process.arguments, _process.all_pids())
    kubelet = next((own for own in commands if own and os.path.basename(own[0]) == KUBELET), None)
    directory = manifest_directory(kubelet or ())
    name, moved = _find_manifest(directory, words), _find_manifest(os.path.dirname(directory), words)
    if not (name or moved):
        return None
    path = os.path.join(directory, name or moved)  # a killed run may already have moved the manifest
    problem = remedy = ""
    if kubelet is None:
        problem, remedy = (
            "the kubelet is down, and so cannot stop the pod",
            "Start the kubelet: systemctl start kubelet.",
        )
    elif name and os.path.lexists(moved_manifest_path(path)):
        problem = f"{moved_manifest_path(path)} already exists, and the pod's manifest would be moved to that path"
        remedy = f"Move {moved_manifest_path(path)} to another directory."
    return Supervisor(KUBELET, path, problem=problem, remedy=remedy)


def manifest_directory(kubelet: t.Sequence[str]) -> str:
    """Return the manifest directory of the kubelet with this command line."""
    options: dict[str, str] = {}
    for word, following in zip(kubelet, [*kubelet[1:], ""]):
        match = _OPTION.match(word)
        if match is not None:
            options[match.group(1)] = match.group(2) or following
    configured = _STATIC_POD_PATH.search(read_text(options["config"])) if "config" in options else None
    return options.get("pod-manifest-path") or (configured.group(1) if configured else _DEFAULT_MANIFEST_DIRECTORY)


def moved_manifest_path(manifest: str) -> str:
    """Return the path at which a manifest is kept while its pod must not run: one directory further up."""
    return os.path.join(os.path.dirname(os.path.dirname(manifest)), os.path.basename(manifest))


def move_manifest_aside(manifest: str) -> None:
    """Move a manifest, if it exists, to the parent of its directory. The kubelet then stops the pod after a while.

    A manifest that was moved earlier is replaced.
    """
    if os.path.exists(manifest):
        _move(manifest, moved_manifest_path(manifest))


def restore_manifest(manifest: str) -> None:
    """Move a manifest back to the path ``manifest``, so that the kubelet runs its pod again.

    :raises ServiceError: the manifest cannot be moved.
    """
    if os.path.exists(moved_manifest_path(manifest)) and not os.path.exists(manifest):
        _move(moved_manifest_path(manifest), manifest)


def _move(source: str, target: str) -> None:
    """Rename a manifest, and sync the target directory."""
    with reporting_os_errors(source, f"moved to {target}", ServiceError):
        os.rename(source, target)
        sync(os.path.dirname(target))


def _find_manifest(directory: str, words: t.Sequence[str]) -> str:
    """Return the name of the first file in ``directory`` that contains all ``words``, or an empty string.

    This is a plain text search, because not every host has a YAML parser.
    """
    names = sorted(os.listdir(directory)) if words and os.path.isdir(directory) else []
    for name in names:
        text = "" if name.startswith(".") else read_text(os.path.join(directory, name))
        if all(word in text for word in words):
            return name
    return ""
