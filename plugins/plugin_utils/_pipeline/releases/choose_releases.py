# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the releases that the inventory leaves open: for a new cluster, and for the steps of an upgrade.

A mirror may lack the recommended releases, so the hosts look for the candidates before their cluster is planned.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ansible.errors import AnsibleError

from ....module_utils._core.errors import QuorumError
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.version import Version
from ..._ansible.compat import raw_variables
from ..._ansible.hosts import PlayHost
from ..._desired.member import default_member_version, desired_release
from ..._desired.parse import parse_member_spec
from ..._desired.releases.etcd_releases import DEFAULT_RELEASE, MINOR_VERSIONS
from ..._desired.releases.fallback import UNKNOWN, Answers, choose_release, describe_fallback, next_to_look_for
from ..._desired.variables import MemberSpec
from ..._planner.plan import CONVERGE, RESTORE
from ..gather_clusters import Evaluate, plan_upgrade_versions, read_spec
from ..plan_cluster import Run

_FOUND = "__etcd_found_releases"  # the role's registered result of the action find_releases
_IS_NEW = "the version of a new cluster"  # differs from every real version

# An entry of the option ``releases`` of the action ``find_releases``.
Question = t.Dict[str, t.Any]


@dataclasses.dataclass(frozen=True)
class ReleaseChoice:
    """The questions that a cluster's hosts must answer first, or else the outcome of the choice.

    :ivar fallbacks: the releases that take the place of recommended releases.
    """

    questions: t.Mapping[str, list[Question]] = dataclasses.field(default_factory=dict)
    fallbacks: tuple[Version, ...] = ()
    warnings: tuple[str, ...] = ()


class _Host(t.NamedTuple):
    """An observed host with valid variables."""

    play_host: PlayHost
    spec: MemberSpec
    observed: ObservedHost


def collect_release_answers(last_result: t.Mapping[str, t.Any], hostvars: t.Any) -> Answers:
    """Return the run's earlier answers, together with the answers to the questions in the last result of ``plan``.

    A question without an answer counts as unknown, so that no question is asked twice.
    """
    answers = dict(last_result.get("release_answers", {}))
    for host, questions in last_result.get("release_questions", {}).items():
        found = (raw_variables(hostvars, host).get(_FOUND) or {}).get("availability", {})
        versions = [question["version"] for question in questions]
        answers[host] = {**answers.get(host, {}), **{version: found.get(version, UNKNOWN) for version in versions}}
    return answers


def choose_releases(members: t.Sequence[PlayHost], run: Run, rounds: int) -> ReleaseChoice:
    """Return the fallback releases for the hosts of one cluster, or the questions that the choice depends on.

    :param rounds: how many plans this run has made for the cluster before.
    """
    operation = CONVERGE if rounds else run.operation
    hosts = [_Host(host, spec, host.observed) for host in members if (spec := read_spec(host)) and host.observed]
    if operation not in (CONVERGE, RESTORE) or not all(host.spec.managed_release for host in hosts):
        return ReleaseChoice()
    new_hosts = _list_hosts_with_default_version(hosts)
    if new_hosts:
        return _choose(new_hosts, [DEFAULT_RELEASE.line], run, _warn_new_cluster)
    lines = _list_open_upgrade_steps(hosts) if operation == CONVERGE else []
    staying = [host for host in hosts if not host.spec.is_leaving and not host.observed.files.proxy]
    return _choose(staying, lines, run, _warn_upgrade)


def _list_hosts_with_default_version(hosts: t.Sequence[_Host]) -> list[_Host]:
    """Return the hosts whose version follows neither from the inventory nor from a member of the cluster."""
    cluster = [host.observed for host in hosts]
    return [
        host
        for host in hosts
        if host.play_host.follows and default_member_version(host.spec, host.observed, cluster, _IS_NEW) == _IS_NEW
    ]


def _list_open_upgrade_steps(hosts: t.Sequence[_Host]) -> list[str]:
    """Return the minor versions of an upgrade's steps whose release neither the inventory nor a member decides."""
    decided = [(host.play_host, host.spec) for host in hosts if not host.play_host.follows or host.play_host.version]
    steps = map(Version.parse, plan_upgrade_versions(decided))
    named = {version for host in hosts for version in map(Version.parse_or_none, host.spec.upgrade_through)}
    running = {Version.parse_or_none(host.play_host.version) for host in hosts}
    return [
        step.line
        for step in steps
        if step not in named | running and step.line in MINOR_VERSIONS and step == MINOR_VERSIONS[step.line].recommended
    ]


def _choose(
    hosts: t.Sequence[_Host], lines: t.Sequence[str], run: Run, warn: t.Callable[[Version, str], str]
) -> ReleaseChoice:
    """Choose a release of each minor version in ``lines`` for these hosts, or ask the hosts about the candidates."""
    answers = {host.spec.host: run.release_answers.get(host.spec.host, {}) for host in hosts}
    candidates = list(filter(None, (next_to_look_for(line, answers) for line in lines)))
    try:
        questions = {
            host.spec.host: [_build_question(host, release, run.evaluate) for release in candidates]
            for host in hosts
            if candidates
        }
    except (AnsibleError, QuorumError, ValueError):
        return ReleaseChoice()  # the cluster's plan reports invalid variables, and other clusters are still planned
    if questions:
        return ReleaseChoice(questions=questions)
    chosen = (choose_release(line, answers) for line in lines)
    fallbacks = tuple(release for release in chosen if release != MINOR_VERSIONS[release.line].recommended)
    warnings = (
        f"cluster {hosts[0].spec.cluster}: {warn(release, describe_fallback(release, answers))}"
        for release in fallbacks
    )
    return ReleaseChoice(fallbacks=fallbacks, warnings=tuple(warnings))


def _build_question(host: _Host, release: Version, evaluate: Evaluate) -> Question:
    """Return the host's directory or image and its sources for a release. Both may contain the version.

    :raises ValueError: the host's variables are invalid with this release.
    """
    known = host.play_host.known
    spec, errors = parse_member_spec(
        known.host, known.machine, evaluate(known.host, str(release), host.play_host.address)
    )
    if spec is None:
        raise ValueError(errors)
    sources = spec.image_sources if spec.runs_in_container else spec.release_sources
    return {"version": str(release), "release": desired_release(spec), "sources": list(sources)}


def _warn_new_cluster(fallback: Version, description: str) -> str:
    """Return the warning for a new cluster that does not get the default release."""
    recommended = MINOR_VERSIONS[fallback.line].recommended
    return (
        f"The new cluster gets {description}. Make sure that the sources have {recommended}, and set etcd_version to "
        f"{recommended}."
    )


def _warn_upgrade(_fallback: Version, description: str) -> str:
    """Return the warning for a step of an upgrade that does not use the recommended release."""
    return f"The upgrade passes through {description}. To choose the release yourself, set etcd_upgrade_through."
