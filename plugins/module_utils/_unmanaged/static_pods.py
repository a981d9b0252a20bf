# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Servers that the kubelet runs as static pods, as kubeadm sets them up.

The kubelet runs what is in the directory of manifests, and stops a pod when its manifest is gone. A manifest that is
moved to the directory above can be moved back.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._core.errors import ServiceError
from .._core.model import Keeper
from .._machine import process as _process
from .._machine.files import changing, read_text, sync

KUBELET = "kubelet"

_DIRECTORY = "/etc/kubernetes/manifests"
_OPTION = re.compile(r"--(config|pod-manifest-path)(?:=|\Z)(.*)")
_STATIC_POD_PATH = re.compile(r"^staticPodPath: *[\"']?([^\s\"'#]+)", re.MULTILINE)
_IDENTIFYING = re.compile(r"--(?:data-dir|name|initial-advertise-peer-urls)=")


def pod_of(arguments: t.Sequence[str]) -> Keeper | None:
    """The kubelet as the keeper of a server with this command line; ``None`` if no manifest has it."""
    return _keeper([word for word in arguments if _IDENTIFYING.match(word)])


def keeper_of_data(data_dir: str) -> Keeper | None:
    """The kubelet as the keeper of a server with this data, which may be down; ``None`` if no manifest has it."""
    keeper = _keeper(["--data-dir=", f"path: {data_dir}\n"])
    # Without its manifest, the pod is no obstacle.
    return keeper if keeper is None or os.path.exists(keeper.name) else Keeper(KUBELET, keeper.name)


def is_back(keeper: Keeper) -> bool:
    """Whether the kubelet runs a pod again that it had been made to stop: kubeadm has written the manifest anew."""
    return keeper.kind == KUBELET and os.path.exists(keeper.name)


def _keeper(words: t.Sequence[str]) -> Keeper | None:
    """The kubelet, if a manifest has all of these words."""
    commands = map(_process.arguments, _process.every())
    kubelet = next((own for own in commands if own and os.path.basename(own[0]) == KUBELET), None)
    directory = manifest_directory(kubelet or ())
    name, moved = _manifest(directory, words), _manifest(os.path.dirname(directory), words)
    if not (name or moved):
        return None
    path = os.path.join(directory, name or moved)  # already moved by a run that was killed
    problem = remedy = ""
    if kubelet is None:
        problem, remedy = "the kubelet is down, and would not stop it", "Start the kubelet: systemctl start kubelet."
    elif name and os.path.lexists(moved_manifest(path)):
        problem = f"{moved_manifest(path)} exists, which is where its manifest would be kept"
        remedy = f"Move {moved_manifest(path)} to another directory."
    return Keeper(KUBELET, path, problem=problem, remedy=remedy)


def manifest_directory(kubelet: t.Sequence[str]) -> str:
    """The directory of the manifests, from the kubelet's command line or configuration."""
    options: dict[str, str] = {}
    for word, following in zip(kubelet, [*kubelet[1:], ""]):
        match = _OPTION.match(word)
        if match is not None:
            options[match.group(1)] = match.group(2) or following
    configured = _STATIC_POD_PATH.search(read_text(options["config"])) if "config" in options else None
    return options.get("pod-manifest-path") or (configured.group(1) if configured else _DIRECTORY)


def moved_manifest(manifest: str) -> str:
    """Where a manifest is kept while the kubelet is not to run its pod."""
    return os.path.join(os.path.dirname(os.path.dirname(manifest)), os.path.basename(manifest))


def remove_manifest(manifest: str) -> None:
    """Let the kubelet stop a pod, which takes a while. Replaces a manifest that was moved before."""
    if os.path.exists(manifest):
        _move(manifest, moved_manifest(manifest))


def restore(manifest: str) -> None:
    """Let the kubelet run a pod again."""
    if os.path.exists(moved_manifest(manifest)) and not os.path.exists(manifest):
        _move(moved_manifest(manifest), manifest)


def _move(source: str, target: str) -> None:
    with changing(source, f"moved to {target}", ServiceError):
        os.rename(source, target)
        sync(os.path.dirname(target))


def _manifest(directory: str, words: t.Sequence[str]) -> str:
    """The name of the manifest with all of these words. There is no parser for YAML on every host."""
    names = sorted(os.listdir(directory)) if words and os.path.isdir(directory) else []
    for name in names:
        text = "" if name.startswith(".") else read_text(os.path.join(directory, name))
        if all(word in text for word in words):
            return name
    return ""
