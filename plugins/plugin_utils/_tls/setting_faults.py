# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep faulty TLS settings away from members that do not have them yet.

Earlier versions have applied such settings, so a cluster keeps the settings that one of its members already has.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.settings.server_settings import ServerSettings
from ...module_utils._core.version import Version
from .._desired.settings.settings import effective_value, format_value
from .._desired.tls import is_managed, server_environment
from .._desired.tls_settings import TlsSettingFault, describe_faults, serves_managed_tls
from .._desired.variables import MemberSpec
from .._inputs.cluster import Cluster, refuse
from .._planner.plan import RESTORE


def without_new_faults(cluster: Cluster, faults: t.Sequence[TlsSettingFault]) -> tuple[Cluster, list[str]]:
    """Return the cluster without the faulty settings that no member has, and notes about these settings.

    :raises InvalidInput: there is such a setting, unless the run restores the cluster or continues an earlier plan.
    """
    new_faults = list(_find_new_faults(cluster, faults))
    if cluster.operation != RESTORE and not cluster.round:
        refuse(cluster, describe_faults(new_faults))
    # A setting that cannot take effect does no harm, and may belong to other settings, such as its key.
    harmful = [fault for fault in new_faults if not fault.is_ineffective]
    specs = tuple(_without_settings(spec, harmful) for spec in cluster.specs)
    notes = [] if cluster.round else [f"this run leaves a setting out: {error}" for error in describe_faults(harmful)]
    return cluster._replace(specs=specs), notes


def _without_settings(spec: MemberSpec, faults: t.Iterable[TlsSettingFault]) -> MemberSpec:
    omitted = {name for fault in faults if fault.host == spec.host for name in fault.settings}
    if not omitted:
        return spec
    kept = {name: value for name, value in spec.settings.items() if name not in omitted}
    return dataclasses.replace(spec, settings=kept)


def _find_new_faults(cluster: Cluster, faults: t.Sequence[TlsSettingFault]) -> t.Iterator[TlsSettingFault]:
    """Yield the faults with only the settings that no member has."""
    specs = {spec.host: spec for spec in cluster.specs}
    environments = {host: server_environment(cluster.observed[host]) for host in specs}
    if not any(environments.values()):
        # It is unknown which settings the members had.
        yield from (fault for fault in faults if fault.blocks_runs)
        return
    present = {
        (name, _desired_value(specs[fault.host], name))
        for fault in faults
        for name in fault.settings
        if _has_setting(specs[fault.host], environments[fault.host], name)
    }
    present_names = {name for name, _value in present}
    for fault in (fault for fault in faults if not fault.prepares_tls):
        if fault.has_new_certificate:
            new = list(fault.settings)
        elif environments[fault.host]:
            new = [name for name in fault.settings if (name, _desired_value(specs[fault.host], name)) not in present]
        else:  # A joining member may have its own paths.
            new = [name for name in fault.settings if name not in present_names]
        if new:
            yield dataclasses.replace(fault, settings=tuple(new))


def _desired_value(spec: MemberSpec, name: str) -> str:
    value = spec.settings[name]
    return effective_value(name, None if value is None else format_value(name, value), Version.parse(spec.version))


def _has_setting(spec: MemberSpec, environment: t.Mapping[str, str], name: str) -> bool:
    """Return whether a server has the desired value. With other certificates, the value had another effect."""
    if not environment or (serves_managed_tls(spec) and not is_managed(spec, environment)):
        return False
    present = effective_value(name, ServerSettings(environment).value(name), Version.parse(spec.version))
    return present == _desired_value(spec, name)
