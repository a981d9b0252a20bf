# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Split a cluster's plan into the part that each host needs for the role's tasks."""

from __future__ import annotations

import dataclasses
import posixpath
import typing as t

from ...module_utils._client.login_security import choose_member_urls
from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.address import parse_url, unreachable_reason, url_host
from ...module_utils._core.model import Desired, Member, ObservedHost, encode
from ...module_utils._core.settings.environment import STANDS_BY
from ...module_utils._core.settings.etcdctl_wrapper import FILE_VARIABLES
from ...module_utils._core.settings.server_settings import ServerSettings, url_schemes
from ...module_utils._core.version import Version
from .._ansible.inventory_dir import existing_path
from .._backups.schedule_tasks import must_install_restic, plan_schedule
from .._desired.host_addresses import expected_addresses
from .._desired.member import client_tls_options, desired_release
from .._desired.packages import may_lack_bridge_packages
from .._desired.server_options import instance_options, server_options
from .._desired.spec_fields import cluster_values
from .._desired.variables import MemberSpec, connect_options, listen_address
from .._inputs.cluster import Cluster
from .._planner.plan import (
    BACKUP,
    CERTIFY,
    CONVERGE,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    RESTORE_KEYS,
    RETENTION,
    SWITCHOVER,
    HostPlan,
    HostStep,
    Plan,
    Step,
)
from .._planner.plan_data import decode_host_step
from .._planner.step_options import StartAfterReconnecting
from .._planner.titles import join_phrases, step_phrase
from .._ports.firewall import list_missing_rules
from .._ports.peer_proof import PeerProof, introduces_url
from .._proxies.proxy_variables import derive_proxy_variables
from .._tls.cluster import NeededCertificates
from .._tls.secure import Secured, certificate_files_options

# A run plans a cluster in rounds, counted from 0. Rotating a CA takes four rounds, and an upgrade from 3.4 takes three.
_LAST_ROUND = 7
_LAST_ROUND_AFTER_COLD_START = 2
# After a plan of these kinds, the cluster has a quorum and is planned again.
_KINDS_PLANNED_AGAIN = ("cold-start", "certificates", RESTORE, SWITCHOVER)
# The role's task files in their order, each with the fields of a host's plan that make the file necessary.
_TASKS = {
    "open_ports": ("closed_ports",),
    "verify_ports": ("new_peers", "new_log_dir"),
    "install": ("releases",),
    "prepare_bridge": ("prepares_bridge",),
    "install_restic": ("restic",),
    "turn": (),
    "run_proxy": ("proxy",),
    "manage_users": ("users", "access_marker"),
    "schedule_backups": ("schedule",),
    "report_undone_work": ("undone",),
}
_NO_TLS_CHANGES = Secured((), NeededCertificates({}, {}))


class Members(t.NamedTuple):
    """What the plans of all hosts need to know about the members of their cluster.

    :param desired: the desired members, by host.
    :param listed: the members that servers with a quorum list.
    """

    desired: t.Mapping[str, Desired]
    listed: tuple[Member, ...]

    def peer_url(self, host: str) -> str:
        """Return the first desired peer URL of a host's member."""
        return self.desired[host].peer_urls[0]


def collect_members(cluster: Cluster, desired: t.Iterable[Desired]) -> Members:
    """Combine the desired members of a cluster with the members that its servers with a quorum list."""
    listed = listed_members(cluster.observed.values(), with_quorum=True)
    return Members({member.host: member for member in desired}, listed)


def build_host_plan(
    desired: Desired,
    cluster_plan: Plan,
    cluster: Cluster,
    members: Members,
    *,
    at_once: bool,
    secured: Secured = _NO_TLS_CHANGES,
) -> HostPlan:
    """Return what a host needs of its cluster's plan.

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
    login = {**client_tls_options(desired), **connect_options(vars(spec))}
    others = list_other_voters_client_urls(desired, cluster_plan, cluster, members)
    observed = cluster.observed[desired.host]
    local = observed.local
    runs_proxy = desired.host in cluster_plan.proxies
    proxied = (
        list_other_voters_client_urls(desired, cluster_plan, cluster, members, leaving=spec.remove)
        if runs_proxy
        else []
    )
    staying = [spec for spec in cluster.specs if spec.host not in cluster_plan.proxies and not spec.is_leaving]
    first_member = next((spec.host for spec in staying), "")  # a member that is not removed
    replaces = _has_wrong_version(desired, cluster_plan)
    proof = PeerProof(cluster_plan, cluster.specs, cluster.observed, members.desired, members.listed)
    fields = encode(spec)
    return HostPlan(
        members=tuple(everyone),
        cluster=cluster.name,
        kind=cluster_plan.kind,
        length=len(cluster_plan.turns),
        round=cluster.round,
        again=hosts_needed_for_next_round(cluster_plan, cluster, unfinished=_has_later_stages(cluster, secured)),
        steps=tuple(steps),
        upgrade=_find_upgrade_step(cluster),
        releases=tuple(list_releases_to_install(desired, cluster_plan, cluster, replaces=replaces)),
        prepares_bridge=any(step.starts for step in own_steps) and may_lack_bridge_packages(spec, observed),
        installs_dnspython=_installs_dnspython(spec, observed, own_steps),
        # The settings are in the desired environment, and the task that manages users needs them unmasked.
        spec={name: value for name, value in fields.items() if name not in ("settings", "users")},
        closed_ports=closed_ports(spec, cluster, cluster_plan),
        new_peers=proof.urls_to_test(spec),
        peer_proof=proof.module_options(spec),
        listen_at=proof.listen_at(spec),
        takes_over_ports=proof.takes_over_ports(spec),
        new_log_dir=find_new_wal_dir(spec, desired, cluster_plan),
        desired=desired,
        etcdctl=etcdctl_environment(desired, login, others),
        peers=tuple(others),
        server={
            **server_options(fields),
            "data_dir": desired.data_dir,
            "cluster_id": cluster_plan.cluster_id,
            **({"fence_record": encode(cluster_plan.fence_record)} if cluster_plan.fence_record else {}),
            "keep_certificates": runs_proxy
            or any(own.step.action not in ("remove", DESTROY, CERTIFY, RETENTION) for own in steps if own is not None),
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
        proxy=runs_proxy,
        users=spec.manages_users and desired.host == first_member,
        users_through=first_member,
        schedule={} if runs_proxy else plan_schedule(spec, observed, own_steps),
        restic=must_install_restic(
            spec, observed, own_steps, schedules=cluster.operation == CONVERGE and not runs_proxy
        ),
        proxy_variables=derive_proxy_variables(spec, desired, proxied, login) if runs_proxy else {},
        has_proxy=observed.files.proxy,
        expected=tuple(
            {
                "name": spec.name,
                "host": spec.address,
                "port": spec.peer_port,
                "scheme": parse_url(members.peer_url(spec.host)).scheme,
                "addresses": list(expected_addresses(spec, cluster.observed[spec.host])),
            }
            for spec in staying
        ),
    )


def _tls_options_until_restart(desired: Desired, observed: ObservedHost) -> dict[str, str]:
    """Return the TLS options for a server that serves only HTTPS now, and only HTTP after its restart.

    The member's peer URLs change before that restart, when the desired settings no longer name any certificate.
    """
    urls = ServerSettings(observed.running).client_urls
    if url_schemes(urls) != {"https"} or "https" in url_schemes(desired.client_urls):
        return {}
    environment, unit = dict(observed.running), observed.files.unit or ""
    return client_tls_options(dataclasses.replace(desired, environment=environment, unit=unit, client_urls=urls))


def _has_wrong_version(desired: Desired, cluster_plan: Plan) -> bool:
    """Return whether any step of the host lists a change with the key ``version``.

    The planner lists that change if a server runs another version than the name of its release directory says, or if an
    adoption changes the version.
    """
    steps = [step for turn in cluster_plan.turns for step in turn.steps if step.host == desired.host]
    return any(change.key == "version" for step in steps for change in step.changes)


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


def list_releases_to_install(
    desired: Desired, cluster_plan: Plan, cluster: Cluster, *, replaces: bool
) -> t.Iterator[dict[str, t.Any]]:
    """Yield ``version``, ``release`` (a path or an image) and ``sources`` for each release that the host must install.

    :param replaces: whether the installed release must be replaced, because its version does not match its name.
    """
    if desired.host in cluster_plan.proxies:
        return
    present = {(item.path, item.version) for item in cluster.observed[desired.host].releases if item.trusted}
    starts = any(step.starts for turn in cluster_plan.turns for step in turn.steps if step.host == desired.host)
    for number, specs in enumerate((cluster.specs, *cluster.later)):
        spec = {spec.host: spec for spec in specs}[desired.host]
        path = desired_release(spec) if number else desired.release
        if (number or starts) and ((path, spec.version) not in present or (replaces and not number)):
            # Sources may contain the version.
            sources = list(spec.image_sources if spec.runs_in_container else spec.release_sources)
            yield {"version": spec.version, "release": path, "sources": sources}


def _operation_fields(
    kind: str,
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
            "keep": spec.backup_keep,
        }
        return {
            "operation": {name: value for name, value in options.items() if value},
            "local": existing_path(spec.backup_fetch_dir),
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


def closed_ports(spec: MemberSpec, cluster: Cluster, cluster_plan: Plan) -> dict[str, t.Any]:
    """Return the etcd ports that the firewall blocks, such as ``{"firewall": "ufw", "ports": [2380]}``.

    A discovery service has ``rules`` instead of ``ports``, each with a ``port`` and a ``source``.
    """
    firewall = cluster.observed[spec.host].firewall
    if firewall is None:
        return {}
    addresses = {spec.address, listen_address(spec), *spec.dns_record_addresses}
    if spec.bootstrap == "dns" and not addresses.intersection(cluster.observed[spec.host].system.addresses):
        addresses.add(cluster.observed[spec.host].system.default_address)  # behind a NAT gateway
    zone = next((zone for zone in firewall.zones if addresses.intersection(zone.addresses)), None)
    place = {"firewall": firewall.name, **({"zone": zone.name} if zone else {})}
    if cluster.discovery_sources is not None:
        rules = list_missing_rules(spec, cluster.observed[spec.host], place.get("zone", ""), cluster.discovery_sources)
        return {**place, "rules": rules} if rules else {}
    needed = (spec.client_port,) if spec.host in cluster_plan.proxies else (spec.client_port, spec.peer_port)
    ports = [port for port in needed if port in (zone or firewall).closed]
    return {**place, "ports": ports} if ports else {}


def find_new_wal_dir(spec: MemberSpec, desired: Desired, cluster_plan: Plan) -> str:
    """Return the WAL directory, or else the data directory, of a member that starts for the first time; else ``""``."""
    steps = [step for turn in cluster_plan.turns for step in turn.steps if step.host == desired.host]
    if not any(step.starts_new_member for step in steps):
        return ""
    return posixpath.join(spec.procfile_dir, desired.places.configured[-1])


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


def runs_on_all_hosts_at_once(variables: t.Mapping[str, t.Any], *, throttle: int) -> bool:
    """Return whether tasks run on all hosts of the play at the same time, given ``forks`` and ``throttle``.

    Any ``throttle`` other than 0 makes the result false, even if it exceeds the number of hosts.
    """
    return not throttle and len(variables["ansible_play_hosts_all"]) <= int(variables.get("ansible_forks", 1))


def is_install_only(variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether ``install`` is among the run's ``--tags``, even with other tags.

    All tasks of the role have that tag.
    """
    return "install" in variables.get("ansible_run_tags", ())


def without_turns(plan: HostPlan) -> HostPlan:
    """Return a host's plan for ``--tags install``, which keeps the releases to install."""
    return dataclasses.replace(
        without_users_and_schedule(plan),
        length=0,
        steps=(),
        again=(),
        proxy=False,
        restic=False,
        closed_ports={},
        new_peers={},
        listen_at=(),
        new_log_dir="",
    )


def without_users_and_schedule(plan: HostPlan) -> HostPlan:
    """Return a host's plan without user management, and without changes to the backup timer."""
    return dataclasses.replace(plan, users=False, user_names=(), schedule={})


def is_idle(plan: HostPlan) -> bool:
    """Return whether the cluster's plan has no turn, no further round follows, and the host has no other task."""
    has_tasks = plan.releases or plan.closed_ports or plan.proxy or plan.users or plan.schedule or plan.again
    return not (plan.length or plan.restic or plan.prepares_bridge or plan.ends_watches or plan.undone or has_tasks)


def list_task_files(parts: t.Collection[t.Mapping[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]:
    """Yield the role's task files that carry out these host plans, in order, such as ``{"tasks": "install"}``.

    Ansible runs the includes of a loop in the order of the hosts, not of the loop. So all hosts include the same files,
    and skip the tasks that they do not need.

    :param parts: the hosts' plans, as ``encode_host_plan`` returns them.
    """
    for file, fields in _TASKS.items():
        if file == "turn":
            turns = max((part["length"] for part in parts), default=0)
            for number in range(turns):
                title = _make_turn_title(parts, number) + (f" ({number + 1} of {turns})" if turns > 1 else "")
                yield {"tasks": _choose_turn_task_file(parts, number), "turn": number, "title": title}
        elif file == "verify_ports" and any(part.get("listen_at") for part in parts):
            yield {"tasks": "prove_peer_urls"}
        elif any(part.get(field) for part in parts for field in fields):
            yield {"tasks": file}


def _make_turn_title(parts: t.Collection[t.Mapping[str, t.Any]], number: int) -> str:
    """Return the task name for the turn with index ``number`` in the encoded host plans, such as ``Restart etcd2``."""
    host_steps = (decode_host_step(step) for part in parts for step in part["steps"][number : number + 1])
    title = join_phrases((step_phrase(own.step), own.step.host) for own in host_steps if own is not None)
    return title[:1].upper() + title[1:]


def _choose_turn_task_file(parts: t.Collection[t.Mapping[str, t.Any]], number: int) -> str:
    """Return the name of the task file for the turn with index ``number`` in the encoded host plans ``parts``."""
    acting = [part for part in parts if number < len(part["steps"]) and part["steps"][number]]
    if any(part["steps"][number]["bootstrap_method"] for part in acting):
        return "bootstrap"
    waits = any(part["steps"][number]["simultaneous"] or part["kind"] in (RESTORE, RESTORE_KEYS) for part in acting)
    return "turn_together" if waits else "turn"


def _has_later_stages(cluster: Cluster, secured: Secured) -> bool:
    """Return whether an upgrade or a TLS change needs another plan."""
    return bool(cluster.later) or secured.unfinished or secured.needed.unfinished


def is_partial(cluster_plan: Plan, cluster: Cluster, secured: Secured) -> bool:
    """Return whether the plan's turns prepare steps that only a further plan can have."""
    return bool(cluster_plan.turns) and (
        _has_later_stages(cluster, secured) or cluster_plan.kind in _KINDS_PLANNED_AGAIN
    )


def hosts_needed_for_next_round(cluster_plan: Plan, cluster: Cluster, *, unfinished: bool) -> tuple[str, ...]:
    """Return the hosts that must succeed before the cluster is planned again, or ``()`` if this plan is the last.

    ``_LAST_ROUND_AFTER_COLD_START`` keeps a run from restarting a cluster that loses its quorum again after each cold
    start.

    :param unfinished: whether an upgrade or a TLS change needs another plan.
    """
    if cluster.operation == SWITCHOVER and not (cluster_plan.turns or cluster.round):
        # An earlier run may have ended before the old voters became standbys.
        return tuple(spec.host for spec in cluster.specs)
    if cluster.fails_over and cluster_plan.kind != RESTORE:
        # An earlier run may have ended before the new primary had its backup schedule.
        return tuple(spec.host for spec in cluster.specs if not spec.stands_by)
    # A new cluster starts without its standby members.
    unfinished |= cluster_plan.kind in ("bootstrap", "resume") and any(spec.stands_by for spec in cluster.specs)
    again = (unfinished and cluster.round < _LAST_ROUND) or (
        cluster_plan.kind in _KINDS_PLANNED_AGAIN and cluster.round < _LAST_ROUND_AFTER_COLD_START
    )
    return tuple(sorted({step.host for turn in cluster_plan.turns for step in turn.steps})) if again else ()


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


def list_other_voters_client_urls(
    desired: Desired, cluster_plan: Plan, cluster: Cluster, members: Members, *, leaving: t.Container[str] = ()
) -> list[str]:
    """Return the client URLs of the other voters without duplicates: first the desired URLs, then the listed URLs.

    The member list also covers the voters on absent hosts.

    :param leaving: the names of members to leave out. A listed member may also be given by its ID.
    """
    alone = len({spec.machine for spec in cluster.specs}) <= 1
    desired_urls = [
        url
        for spec in cluster.specs
        if spec.host not in (desired.host, *cluster_plan.proxies) and spec.name not in leaving and not spec.stands_by
        for url in members.desired[spec.host].client_urls
    ]
    task_urls = [*desired.client_urls, *desired_urls]
    names = {*(spec.name for spec in cluster.specs), *(host.name for host in cluster.absent)}
    ids = {observed.data.member_id for observed in cluster.observed.values()}
    listed = [
        url
        for member in members.listed
        if not member.is_learner and member.name not in leaving and member.id not in leaving
        for url in choose_member_urls(
            member.client_urls, task_urls, is_in_inventory=member.name in names or member.id in ids
        )
    ]
    usable = [url for url in listed if not unreachable_reason(url_host(url), alone=alone)]
    return [url for url in dict.fromkeys([*desired_urls, *usable]) if url not in desired.client_urls]
