# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep one host from consenting for the other hosts of its cluster.

Only the consents that the run acts on are compared, so that an unrelated mistake never blocks a backup.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import ValidationError
from .._ansible.host_consents import HostConsents
from .._desired.field_marks import Consent
from .._desired.spec_fields import cluster_values, fields_with
from .._desired.tls import next_change
from .._desired.validation.agreement import make_disagreement_error
from .._desired.variables import MemberSpec
from .._planner.plan import CONVERGE, DESTROY, RESTORE, SWITCHOVER
from .cluster import Cluster, refuse


def refuse_disputed_consents(cluster: Cluster, consents: HostConsents) -> None:
    """Raise ``InvalidInput`` if the hosts disagree about what this operation deletes or overwrites."""
    if cluster.round:
        return
    errors = list(_check_consents(cluster, consents))
    if errors:
        refuse(cluster, [*cluster.errors, *errors])


def without_objected_permissions(cluster: Cluster, consents: HostConsents) -> Cluster:
    """Return the cluster without the permissions to which an absent host objects.

    A plan that needs such a permission is then refused as usual, and any other plan is not affected.
    """
    withdrawn: dict[str, t.Any] = {
        field: False for field in fields_with(Consent.PERMISSION) if _list_objectors(field, cluster, consents)
    }
    if not withdrawn:
        return cluster
    return cluster._replace(specs=tuple(dataclasses.replace(spec, **withdrawn) for spec in cluster.specs))


def _check_consents(cluster: Cluster, consents: HostConsents) -> t.Iterator[ValidationError]:
    for field in fields_with(*_list_actions(cluster)):
        objectors = _list_objectors(field, cluster, consents)
        if objectors or len({_read_effect(field, spec) for spec in cluster.specs}) > 1:
            values = {spec.host: getattr(spec, field) for spec in cluster.specs}
            yield make_disagreement_error(field, {**values, **dict.fromkeys(objectors, False)})


def _list_actions(cluster: Cluster) -> t.Iterator[Consent]:
    """Yield the harmful actions that the run may take on this cluster."""
    specs = cluster.specs
    if cluster.operation == DESTROY and any(cluster.name in spec.destroy for spec in specs):
        yield Consent.DESTROY
    if cluster.operation == RESTORE:
        yield Consent.RESTORE
    if cluster.source.kind == "restic":
        yield Consent.READ_REPOSITORY
    if cluster.operation == RESTORE and any(spec.restore_keys is not None and not spec.failover_to for spec in specs):
        yield Consent.RESTORE_KEYS
    elif cluster.operation in (CONVERGE, RESTORE, SWITCHOVER):
        if any(spec.auth_password for spec in specs):
            yield Consent.CHANGE_PASSWORD
        if any(spec.tls_new_authority for spec in specs) and next_change(specs, cluster.observed).files:
            yield Consent.ROTATE_CA


def _read_effect(field: str, spec: MemberSpec) -> object:
    """Return a consent in a form that is equal for values with the same effect on the host's cluster."""
    if field == "destroy":
        return spec.cluster in spec.destroy
    value = getattr(spec, field)
    return frozenset(value) if isinstance(value, tuple) else value


def _list_objectors(field: str, cluster: Cluster, consents: HostConsents) -> list[str]:
    """Return the absent hosts that object to a boolean consent which all other hosts give."""
    if not cluster.absent or getattr(cluster_values(cluster.specs), field) is not True:
        return []
    return consents.list_objectors(field, cluster.observed, [absent.host for absent in cluster.absent])
