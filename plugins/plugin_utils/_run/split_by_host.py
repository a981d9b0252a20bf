# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Split a cluster's plan into the part that each host needs for the role's tasks."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.address import parse_url
from ...module_utils._core.model import Desired, ObservedHost, encode
from ...module_utils._core.settings.environment import STANDS_BY
from ...module_utils._core.settings.etcdctl_wrapper import FILE_VARIABLES
from ...module_utils._core.settings.server_settings import ServerSettings, url_schemes
from ...module_utils._core.version import Version
from .._backups.schedule_tasks import choose_retention_options
from .._desired.host_addresses import expected_addresses
from .._desired.member import client_tls_options
from .._desired.server_options import instance_options, server_options
from .._desired.spec_fields import cluster_values
from .._desired.variables import MemberSpec
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import Members, list_other_voters_client_urls, login_options
from .._planner.plan import (
    BACKUP,
    CERTIFY,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    RESTORE_KEYS,
    RETENTION,
    SWITCHOVER,
    HostPlan,
    HostStep,
    Plan,
    PlanKind,
    Step,
)
from .._planner.step_options import StartAfterReconnecting
from .._ports.peer_proof import introduces_url
from .._tls.cluster import NeededCertificates
from .._tls.secure import Secured, certificate_files_options
from .recorded_members import find_compaction_after_turn, find_outdated_entries, find_unobserved_lost_members

_NO_TLS_CHANGES = Secured((), NeededCertificates({}, {}))


def build_host_plan(
    desired: Desired,
    cluster_plan: Plan,
    cluster: Cluster,
    members: Members,
    *,
    at_once: bool,
    secured: Secured = _NO_TLS_CHANGES,
) -> HostPlan:
    """Return what a host needs for its turns, and the values that its other tasks share.

    :param desired: the host's member. In an operation such as a backup, this is the server as it runs.
    :param at_once: whether tasks run on all hosts of the play at the same time.
    """
    spec = next(spec for spec in cluster.specs if spec.host == desired.host)
    everyone = [spec.host for spec in cluster.specs if spec.host not in cluster_plan.proxies]
    steps = [
        make_host_step(desired.host, cluster_plan, number, everyone, at_once=at_once)
        for number in range(len(cluster_plan.turns))
    ]
    own_steps = [own.step for own in steps if own is not None]
    login = login_options(spec, desired)
    others = list_other_voters_client_urls(desired, cluster_plan, cluster, members)
    observed = cluster.observed[desired.host]
    local = observed.local
    runs_proxy = desired.host in cluster_plan.proxies
    staying = [spec for spec in cluster.specs if spec.host not in cluster_plan.proxies and not spec.is_leaving]
    bootstraps_by_own_dns = not spec.dns_hosts and any(step.bootstrap_method == "dns" for step in own_steps)
    fields = encode(spec)
    return HostPlan(
        members=tuple(everyone),
        cluster=cluster.name,
        kind=cluster_plan.kind,
        length=len(cluster_plan.turns),
        round=cluster.round,
        steps=tuple(steps),
        upgrade=_find_upgrade_step(cluster),
        installs_dnspython=_installs_dnspython(spec, observed, own_steps),
        # The settings are in the desired environment, and the task that manages users needs them unmasked.
        spec={name: value for name, value in fields.items() if name not in ("settings", "users")},
        desired=desired,
        etcdctl=etcdctl_environment(desired, login, others),
        peers=tuple(others),
        server={
            **server_options(fields),
            "data_dir": desired.data_dir,
            "cluster_id": cluster_plan.cluster_id,
            **({"fence_record": encode(cluster_plan.fence_record)} if cluster_plan.fence_record else {}),
            "keep_certificates": runs_proxy
            or any(not own.step.has_action("remove", DESTROY, CERTIFY, RETENTION) for own in steps if own is not None),
        },
        member={
            **_tls_options_until_restart(desired, observed),
            **login,
            "cluster_id": cluster_plan.cluster_id,
            # A member that is about to move still answers at its current URL.
            "endpoints": list(dict.fromkeys([*others, *desired.client_urls, *([local.endpoint] if local else [])])),
            "name": desired.name,
            "allow_downtime": spec.allow_downtime,
            "wait_timeout": spec.gate_timeout,
        },
        **(certificate_options(spec, desired, cluster, secured.needed) if spec.connections.files else {}),
        **_operation_fields(cluster_plan.kind, spec, desired, cluster, members, login, others),
        has_proxy=observed.files.proxy,
        record_dir=cluster.record_dir,
        outdated_entries=tuple(
            find_outdated_entries(own.step if own else None, cluster, members.desired.values()) for own in steps
        ),
        compactions=tuple(
            find_compaction_after_turn(cluster, cluster_plan, number) if own and own.step.starts else None
            for number, own in enumerate(steps)
        ),
        lost_members=find_unobserved_lost_members(cluster, cluster_plan, members.desired.values()),
        expected=tuple(
            {
                "name": spec.name,
                "host": spec.address,
                "port": spec.peer_port,
                "scheme": parse_url(members.peer_url(spec.host)).scheme,
                "addresses": list(expected_addresses(spec, cluster.observed[spec.host])),
                **(_describe_client_record(spec, members.desired[spec.host]) if bootstraps_by_own_dns else {}),
            }
            for spec in staying
        ),
    )


def _describe_client_record(spec: MemberSpec, desired: Desired) -> dict[str, t.Any]:
    """Return the port and scheme of a member's SRV record for clients, or nothing if several records would be right."""
    urls = [url for url in map(parse_url, desired.client_urls) if url.host == spec.address.lower()]
    return {"client_port": urls[0].port, "client_scheme": urls[0].scheme} if len(urls) == 1 else {}


def _tls_options_until_restart(desired: Desired, observed: ObservedHost) -> dict[str, str]:
    """Return the TLS options for a server that serves only HTTPS now, and only HTTP after its restart.

    The member's peer URLs change before that restart, when the desired settings no longer name any certificate.
    """
    urls = ServerSettings(observed.running).client_urls
    if url_schemes(urls) != {"https"} or "https" in url_schemes(desired.client_urls):
        return {}
    environment, unit = dict(observed.running), observed.files.unit or ""
    return client_tls_options(dataclasses.replace(desired, environment=environment, unit=unit, client_urls=urls))


def _find_upgrade_step(cluster: Cluster) -> tuple[str, ...]:
    """Return the lowest observed minor version and this plan's highest desired version, in an upgrade in steps.

    The result is empty for any other plan.
    """
    if not (cluster.later or cluster.round):  # an operation accepts any version, even an invalid version
        return ()
    versions = [observed.version for observed in cluster.observed.values() if observed.version is not None]
    desired = max(Version.parse(spec.version) for spec in cluster.specs)
    if not versions or min(versions) >= desired:
        return ()
    return min(versions).line, str(desired)


def _operation_fields(
    kind: PlanKind,
    spec: MemberSpec,
    desired: Desired,
    cluster: Cluster,
    members: Members,
    login: t.Mapping[str, str],
    others: t.Sequence[str],
) -> dict[str, t.Any]:
    """Return the ``HostPlan`` fields ``operation`` and ``local`` for a backup, a restore or a defragmentation.

    ``local`` is the controller's directory for a backup's copy, or its path of a restore's snapshot; a defragmentation
    has no ``local``.

    :param login: the module options for connecting to the cluster, such as ``ca_path``.
    :param others: the client URLs of the other voters.
    """
    observed = cluster.observed[desired.host]
    if kind == BACKUP:
        options: dict[str, t.Any] = {
            "config_dir": desired.config_dir,
            "path": spec.backup_dir,
            "cluster": cluster.name,
            **choose_retention_options(spec, cluster.observed.values()),
        }
        return {
            "operation": {name: value for name, value in options.items() if value},
            "local": cluster.existing_fetch_dir,
        }
    if kind == DEFRAGMENT:
        own = [observed.local.endpoint] if observed.local is not None else []
        options = {
            **login,
            "endpoints": [*own, *others],
            "data_dir": observed.data.path,
            "config_dir": desired.config_dir,
            "gate_timeout": spec.gate_timeout,
            "allow_downtime": cluster_values(cluster.specs).allow_downtime,
        }
        return {"operation": options}
    if kind not in (RESTORE, RESTORE_KEYS):
        return {}
    urls = [desired, *(member for member in members.desired.values() if member.host != desired.host)]
    options = {
        **instance_options(vars(spec)),
        "data_dir": desired.data_dir,
        **login,
        "endpoints": [member.client_urls[0] for member in urls if member.name not in spec.remove],
        "cluster": cluster.name,
        "release": desired.release,
        **({} if desired.places.has_default_wal else {"wal_dir": desired.places.log}),
    }
    return {"operation": options, "local": cluster.source.path}


def _installs_dnspython(spec: MemberSpec, observed: ObservedHost, steps: t.Iterable[Step]) -> bool:
    """Return whether the role installs dnspython for a DNS bootstrap. Without root, the user has to install it."""
    bootstraps_by_dns = any(step.bootstrap_method == "dns" for step in steps)
    return bootstraps_by_dns and observed.system.uid == 0 and "dnspython" in spec.packages


def certificate_options(
    spec: MemberSpec, desired: Desired, cluster: Cluster, needs: NeededCertificates
) -> dict[str, t.Any]:
    """Return the ``HostPlan`` fields for a host's certificates and revocation list."""
    observed = cluster.observed[desired.host]
    return {
        "certificate_files": certificate_files_options(
            spec, observed, desired.environment, needs.new_keys.get(desired.host, ())
        ),
        "certificates": needs.leaves.get(desired.host, ()),
        "certificate_names": tuple(sorted(needs.names[desired.host].signed)) if desired.host in needs.leaves else (),
        "revoked": needs.revocation_lists.get(desired.host),
    }


def make_host_step(
    host: str, cluster_plan: Plan, number: int, everyone: t.Collection[str] = (), *, at_once: bool
) -> HostStep | None:
    """Return the host's step in the turn with index ``number``, or ``None`` if the host has no step there.

    :param everyone: the hosts of all members.
    :param at_once: whether tasks run on all hosts of the play at the same time.
    """
    turn = cluster_plan.turns[number]
    own = next((step for step in turn.steps if step.host == host), None)
    if own is None:
        return None
    simultaneous = turn.is_simultaneous(own)
    return HostStep(
        own,
        turn_hosts=tuple(step.host for step in turn.steps),
        required_hosts=tuple(sorted(_find_required_hosts(own, cluster_plan, number, everyone) - {host})),
        simultaneous=simultaneous,
        two_phase=simultaneous and not at_once,
        enough=turn.enough if simultaneous else 0,
    )


def _find_required_hosts(own: Step, cluster_plan: Plan, number: int, everyone: t.Collection[str]) -> set[str]:
    """Return the hosts that must not have failed before a step of the turn with index ``number``."""
    turns = cluster_plan.turns
    if cluster_plan.assumes_old_machines_gone:
        # A host that has failed may have found a member on an old machine.
        return {step.host for turn in turns[:number] for step in turn.steps}
    if isinstance(own.options, StartAfterReconnecting):
        return set()  # a reconnect waits for a quorum of any members
    if cluster_plan.kind == "cold-start":
        # Certificates do not count, because the cluster serves no client until the cold start has finished.
        required = {step.host for turn in turns[:number] for step in turn.steps if step.action != CERTIFY}
    else:
        # A failed installation must prevent every turn. In an upgrade in steps, all hosts install later releases.
        required = {step.host for turn in turns for step in turn.steps}
        required |= set(everyone if cluster_plan.later else ())
    steps = [step for turn in turns for step in turn.steps]
    if own.starts_new_member or cluster_plan.kind == SWITCHOVER or any(map(introduces_url, steps)):
        # Each host has verified that it reaches the new peer URLs.
        required |= {*everyone, *(step.host for step in turns[number].steps)}
    return required


def etcdctl_environment(desired: Desired, login: t.Mapping[str, str], others: t.Sequence[str]) -> dict[str, str]:
    """Return the environment variables for etcdctl on the host: its endpoints, its certificates and ``NO_PROXY``.

    A standby member uses its listen URLs, because it does not serve at the URLs that it advertises.

    :param login: the options ``ca_path``, ``client_cert`` and ``client_key``, or an empty mapping.
    :param others: the client URLs of other members. ``NO_PROXY`` has their hosts as well as the member's own,
        so that ``--cluster`` reaches them directly.
    """
    stands_by = STANDS_BY in desired.environment
    own = desired.environment["ETCD_LISTEN_CLIENT_URLS"] if stands_by else ",".join(desired.client_urls)
    hosts = {parse_url(url).host for url in (*desired.client_urls, *others)}
    variables = {"ETCDCTL_ENDPOINTS": own, "NO_PROXY": ",".join(sorted(hosts))}
    if ServerSettings(desired.environment).is_enabled("auto-tls") and "ca_path" not in login:
        # The server's certificate is self-signed.
        variables.update(ETCDCTL_INSECURE_TRANSPORT="false", ETCDCTL_INSECURE_SKIP_TLS_VERIFY="true")
    return {**variables, **{FILE_VARIABLES[option]: path for option, path in login.items()}}
