# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a server can start on its host: mounts, files, security policy, quota and ports."""

from __future__ import annotations

import ipaddress
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._cluster.skipped_checks import judge_start_obstacles
from ....module_utils._core.address import parse_ip, url_host
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import MOUNT_POINT, Desired, ObservedHost, Space, format_size
from ....module_utils._core.settings.listen_addresses import (
    Address,
    describe_listen_settings,
    describe_port_settings,
    listen_addresses,
    port_conflicts,
    unassigned_addresses,
)
from ....module_utils._core.settings.numbers import read_quota_bytes
from ....module_utils._core.settings.unit import conflicting_drop_ins
from ....module_utils._core.version import MIN_VERSION_FOR_PROMOTION
from ..hosts.adoption import separate_config_dir
from ..hosts.data_directory import make_space
from ..hosts.other_servers import list_other_etcd_listeners
from ..messages import Message, PlanWarning, select_refusals
from ..plan import RESTORE, Step, make_correction
from ..refusals import make_refusal
from ..view import ClusterView
from .kept_data import check_kept_data
from .policy import check_security_policy


def check_start(view: ClusterView, step: Step, *, is_essential: bool) -> t.Iterator[Message]:
    """Yield the refusals, warnings and notes for a step that starts a server.

    :param is_essential: whether the plan fails without this server. If not, a port or address that is unavailable is
        only a warning.
    """
    messages = list(_run_checks(view, step, is_essential=is_essential))
    refusals, warnings = judge_start_obstacles(select_refusals(messages), view.options.skip_start_checks)
    yield from (message for message in messages if not isinstance(message, Problem))
    yield from refusals
    yield from map(PlanWarning, warnings)
    if step.add == "voter":
        voter_count = sum(not member.is_learner and member.id != step.remove for member in view.known_members)
        if voter_count == 1 and not view.options.allow_downtime:
            yield make_refusal("member-cannot-be-spared/second-voter", step.host, version=MIN_VERSION_FOR_PROMOTION)
        elif len(view.healthy_voters()) < quorum(voter_count + 1):
            yield from require_consent_to_skip(view, step.host)


def require_consent_to_skip(view: ClusterView, subject: str) -> t.Iterator[Problem]:
    """Refuse to skip checks for a start on which a serving cluster depends, unless downtime is allowed."""
    if view.options.skip_start_checks and not view.options.allow_downtime:
        yield make_refusal("member-cannot-be-spared/unchecked", subject)


def _run_checks(view: ClusterView, step: Step, *, is_essential: bool) -> t.Iterator[Message]:
    """Yield the messages of all checks, including the checks that the user skips."""
    desired, observed = view.get_desired(step.host), view.observed[step.host]
    if step.action == "start":
        yield from check_kept_data(view, desired)
    yield from _check_mounts(step, observed)
    yield from _check_other_files(step, observed)
    yield from _check_wal_dir(step, desired, observed)
    yield from _check_config_dir(desired, observed)
    yield from check_security_policy(desired, observed)
    yield from _check_drop_ins(desired, observed)
    yield from _check_engine(desired, observed)
    yield from _check_installed_version(desired, observed)
    yield from _check_quota(view, desired)
    yield from _warn_of_corrected_paths(step, observed)
    for refusal in (*_check_ports(desired, observed), *_check_addresses(desired, observed)):
        yield refusal if is_essential else PlanWarning(f"{refusal.reason}. {refusal.remedy.rstrip('.')}")


def _check_mounts(step: Step, observed: ObservedHost) -> t.Iterator[Problem]:
    """Refuse a new member's first start, or a restore, below a mount point whose file system is not mounted.

    The mount would hide the new data, and the new data may take the place of data on that file system.
    """
    data = observed.data
    if data.missing_mounts and (step.starts_new_member or step.action == RESTORE):
        yield make_refusal("mount-missing", step.host, path=data.path, mounts=", ".join(data.missing_mounts))


def _check_other_files(step: Step, observed: ObservedHost) -> t.Iterator[Problem]:
    """Refuse new data in a directory with other files.

    The directory would get another owner and mode, and etcd deletes the content of a new WAL directory.
    """
    if observed.data.other_files and (step.starts_new_member or step.action == RESTORE):
        code = "data-dir-taken/etcd" if list_other_etcd_listeners(observed) else "data-dir-taken/files"
        yield make_refusal(code, step.host, files=", ".join(observed.data.other_files))


def _check_wal_dir(step: Step, desired: Desired, observed: ObservedHost) -> t.Iterator[Message]:
    """Refuse a first start if etcd could not create its WAL, and warn if a restore could not replace that WAL.

    The directories above ``wal-dir`` are not ours.
    """
    if not step.starts_new_member:
        return
    places, problem = desired.places, observed.wal_dir_problem
    suggestion = places.suggest_wal_directory(desired.service, is_mount_point=problem == MOUNT_POINT)
    if problem:
        is_misplaced_mount = problem == MOUNT_POINT and not places.is_wal_outside
        yield make_refusal(
            "wal-dir-unusable/inside" if is_misplaced_mount else "wal-dir-unusable/outside",
            step.host,
            path=places.log,
            problem=problem,
            suggestion=suggestion,
            mount_point=places.mount_point_for_wal,
        )
    elif places.is_wal_nested:
        yield PlanWarning(
            f"{step.host}: a restore cannot replace the WAL in {places.log}, which is below another directory in the "
            f"data directory. Set wal-dir to {suggestion}"
        )


def _check_config_dir(desired: Desired, observed: ObservedHost) -> t.Iterator[Problem]:
    """Yield a refusal that suggests a separate directory if another tool's files are in the configuration directory."""
    if observed.files.unmanaged:
        directory = separate_config_dir(desired.service)
        yield make_refusal("config-dir-taken", desired.host, config_dir=desired.config_dir, directory=directory)


def _check_drop_ins(desired: Desired, observed: ObservedHost) -> t.Iterator[Problem]:
    """Yield one refusal that lists the systemd drop-ins that would override the unit or its environment, if any."""
    overrides = conflicting_drop_ins(observed.service.drop_ins, desired.unit, desired.environment)
    if overrides:
        yield make_refusal(
            "drop-in-overrides-unit", desired.host, service=desired.service, overrides="; ".join(overrides)
        )


def _check_engine(desired: Desired, observed: ObservedHost) -> t.Iterator[Problem]:
    """Refuse a container engine that can pull an image, but that the unit cannot use."""
    missing = observed.internal.missing_engine_part
    if missing:
        code = "engine-unsupported/docker" if desired.deployment == "docker" else "engine-unsupported/podman"
        yield make_refusal(code, desired.host, missing=missing)


def _check_installed_version(desired: Desired, observed: ObservedHost) -> t.Iterator[Problem]:
    """Refuse a binary that the role does not install if its version is known and is not the desired version."""
    installed = next((release.version for release in observed.releases if release.path == desired.release), "")
    if not desired.managed_release and (installed or observed.package) not in ("", desired.version):
        program = f"{desired.release}/etcd on" if installed else "the etcd package for"
        yield make_refusal(
            "installed-version-differs",
            desired.host,
            program=f"{program} {desired.host}",
            installed=installed or observed.package,
            version=desired.version,
        )


def _check_quota(view: ClusterView, desired: Desired) -> t.Iterator[Problem]:
    """Refuse a desired quota that is too small for the host's database, because one full member stops all writes.

    Nothing is refused if the current quota is too small as well, so that a member that is full already may keep its
    quota.
    """
    sizes = {host: observed.db_size for host, observed in view.observed.items() if observed.db_size}
    largest = max([view.options.source.size, *sizes.values()])
    size = sizes.get(desired.host, largest)
    hosts = [desired.host] if desired.host in sizes else sizes
    environments = [view.observed[host].environment for host in hosts]
    quotas = [read_quota_bytes(environment) for environment in environments if environment is not None]
    current = [Space(size, quota) for quota in quotas if quota is not None]
    space = make_space(size, desired.environment)
    if size and not space.has_room and all(before.has_room for before in current):
        yield make_refusal(
            "quota-exceeded",
            desired.host,
            size=format_size(size),
            limit=space.limit,
            limit_text=format_size(space.limit),
            least=Space(largest, 0).least_quota,
        )


def _warn_of_corrected_paths(step: Step, observed: ObservedHost) -> t.Iterator[Message]:
    """Warn of each unsafe path that the step corrects, unless the text of the step shows the correction."""
    for change in map(make_correction, observed.unsafe_paths):
        if step.action != RESTORE and change.after and (step.starts_new_member or change not in step.changes):
            yield PlanWarning(f"{step.host}: {change}")


def _list_new_listeners(desired: Desired, observed: ObservedHost) -> tuple[Address, ...]:
    """Return the desired addresses and ports at which the host's server does not listen yet."""
    wanted = listen_addresses(desired.unit, desired.environment)
    if observed.process is not None:
        current = listen_addresses(observed.files.unit or "", observed.process.environment)
        wanted = tuple(listener for listener in wanted if listener not in current)
    return wanted


def _check_ports(desired: Desired, observed: ObservedHost) -> t.Iterator[Problem]:
    """Refuse ports that are in use."""
    wanted, other_etcd = _list_new_listeners(desired, observed), list_other_etcd_listeners(observed)
    for port in sorted({port for _host, port in wanted}):
        on_port = [listener for listener in wanted if listener[1] == port]
        conflicts = port_conflicts(on_port, observed.listeners, service=desired.service, proxy=observed.files.proxy)
        is_etcd = port_conflicts(on_port, other_etcd, service=desired.service)
        for conflict in conflicts:
            settings = describe_port_settings(port, desired.environment)
            code = "port-taken/etcd" if is_etcd else "port-taken/process"
            yield make_refusal(code, desired.host, conflict=conflict, settings=settings)


def _check_addresses(desired: Desired, observed: ObservedHost) -> t.Iterator[Problem]:
    """Refuse addresses that no network interface has."""
    for address in unassigned_addresses(_list_new_listeners(desired, observed), observed.system.addresses):
        if _may_be_floating_address(address, desired, observed):
            continue
        settings = describe_listen_settings(address, desired.environment)
        code = "address-without-interface/setting" if settings else "address-without-interface/variable"
        present = ", ".join(observed.system.addresses)
        yield make_refusal(code, desired.host, address=address, present=present, settings=settings)


def _may_be_floating_address(address: str, desired: Desired, observed: ObservedHost) -> bool:
    """Return whether the kernel lets the server listen at an absent address, and the peers do not need that address."""
    is_allowed = ipaddress.ip_address(address).version in observed.internal.nonlocal_bind_versions
    return is_allowed and parse_ip(address) not in (parse_ip(url_host(url)) for url in desired.peer_urls)
