# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether SELinux or fapolicyd on a host would interfere with the start of a server."""

from __future__ import annotations

import posixpath
import typing as t

from ....module_utils._core.model import Desired, ObservedHost
from ..messages import Message, PlanNote
from ..refusals import make_refusal

# The SELinux types of binaries that systemd runs as services, in addition to the *_exec_t types that policies define
# for services. systemd runs other types, such as etc_t and lib_t, in its own domain, which may not access etcd's data.
_EXECUTABLE_TYPES = ("bin_t", "usr_t")


def check_security_policy(desired: Desired, observed: ObservedHost) -> t.Iterator[Message]:
    """Yield the refusals and notes about SELinux and fapolicyd for the start of a server."""
    policy = observed.policy
    if policy is None:
        return
    if policy.beside_log and desired.deployment in ("docker", "podman"):
        log = desired.places.log
        others = ", ".join(policy.beside_log)
        yield make_refusal("log-beside-others", desired.host, directory=posixpath.dirname(log), others=others, log=log)
    if desired.deployment != "systemd" or (observed.process and observed.process.release == desired.release):
        return
    program = place = posixpath.join(desired.release, "etcd")
    while place not in policy.labels and place.strip("/"):
        place = posixpath.dirname(place)
    label = policy.labels.get(place, "bin_t")
    directory = posixpath.dirname(desired.release) if desired.managed_release else desired.release
    if label not in _EXECUTABLE_TYPES and not label.endswith("_exec_t"):
        yield make_refusal(
            "program-not-allowed", desired.host, program=program, place=place, label=label, directory=directory
        )
    if policy.trusts and desired.managed_release:
        yield PlanNote(
            "fapolicyd only allows trusted binaries to run: first run with --tags install, and then, as root on the "
            f"hosts, fapolicyd-cli --file add {directory}/ --trust-file etcd and fapolicyd-cli --update"
        )
