# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes and prints the plans for all clusters of a run."""

from __future__ import annotations

import traceback
import typing as t

from ansible.errors import AnsibleError

from ..module_utils._core.errors import QuorumError, Refused
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import as_data, raw_variables
from ..plugin_utils._ansible.hosts import OBSERVED, PlayHost, play_hosts
from ..plugin_utils._ansible.inventory_dir import (
    ignore_earlier_snapshots_in_git,
    inventory_sources,
    move_out_of_inventory,
)
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import evaluate_spec_fields, require_linear_strategy, variables_in
from ..plugin_utils._controller_state.tls.directory import Directory, open_ca_directory
from ..plugin_utils._desired.errors import fatal
from ..plugin_utils._desired.settings.settings_table import NEWEST
from ..plugin_utils._pipeline.gather_clusters import find_cluster_conflicts
from ..plugin_utils._pipeline.plan_cluster import Run, plan_cluster
from ..plugin_utils._pipeline.split_by_host import list_task_files
from ..plugin_utils._planner.refusals import refusal_headline

_TAKE_PART = {"tasks": "take_part"}

Parts = t.Dict[str, t.Dict[str, t.Any]]  # for each host its plan as plain data, or the refusal of its cluster


class ActionModule(Action):
    """An action that runs once for all clusters, on the controller.

    If a ``run_once`` task fails, it fails for all hosts. This action therefore returns a refusal as the plan of the
    affected hosts, and only those hosts fail when they read their plan with ``host_plan``.
    """

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Plan all clusters, print the plans, and return each host's plan or refusal in ``hosts``.

        ``tasks`` lists the task files to include. ``number`` is 0 or, with the option ``again`` or
        ``client_installed``, one more than in the previous result, whose variable the option ``plans`` names. A
        ``QuorumError`` that concerns all clusters is not raised: it becomes the failed result of every host.
        """
        continues = arguments["again"] or arguments["client_installed"]
        result = {"changed": False, "number": variables[arguments["plans"]]["number"] + 1 if continues else 0}
        try:
            return {**result, **self._plan_all(arguments, variables)}
        except QuorumError as error:
            parts = dict.fromkeys(variables["ansible_play_batch"], failure(error))
            return {**result, "hosts": parts, "tasks": [_TAKE_PART]}

    def _plan_all(self, arguments: Result, variables: Result) -> Result:
        """Plan each cluster, print the plans, and return the action's result.

        If a host lacks the gRPC client library and ``client_installed`` is false, nothing is planned, and the result
        only asks the role to install the library. Otherwise, the result has each host's plan or failure in ``hosts``,
        the task files to include in ``tasks``, the ``client_urls``, and the printed text in ``msg``. An error in one
        cluster becomes a refusal for that cluster's hosts. An observed host that is not in ``etcd_hosts`` also fails.
        With ``again``, only the clusters that were observed again are planned.

        Before planning, and not in check mode, this moves TLS and backup directories that Ansible would parse as an
        inventory from their legacy path ``DIR/NAME`` to ``DIR/.etcd/NAME``, and writes ``.gitignore`` next to earlier
        snapshot copies.

        :raises QuorumError: the play's strategy is not linear, no host has a spec, or another error prevents planning
            for all clusters.
        """
        require_linear_strategy(self._task)
        run = self._run(arguments, variables)
        clusters: dict[str, list[PlayHost]] = {}
        for host in run.hosts:
            if host.spec is not None:
                clusters.setdefault(host.known.cluster, []).append(host)
        if not clusters:
            raise fatal("etcd_hosts/absent", Refused, host=variables["inventory_hostname"])
        former = variables[arguments["plans"]] if arguments["again"] else {"hosts": {}, "client_urls": {}}
        if not arguments["client_installed"] and any(host.client_missing for host in run.hosts):
            waiting = {host: former["hosts"].get(host, {}) for host in variables["ansible_play_batch"]}
            return {"hosts": waiting, "tasks": [{"tasks": "install_client"}], "client_urls": former["client_urls"]}
        texts, warned = move_out_of_inventory(
            controller_directories(run.hosts), inventory_sources(variables), check_mode=run.check_mode
        )
        for directory, variable in controller_directories(run.hosts).items():
            if variable == "etcd_backup_fetch_dir" and not run.check_mode:
                ignore_earlier_snapshots_in_git(directory)
        parts, client_urls = refuse_unlisted_hosts(run.hosts, variables), dict(former["client_urls"])
        for name, members in clusters.items():
            number = count_previous_plans(members, former["hosts"]) if arguments["again"] else 0
            if number is None:
                continue
            try:
                planned = plan_cluster(name, run, number)
            except Exception as error:  # noqa: BLE001 - a mistake in one cluster must not end the run for others
                parts.update(refusal_results(name, members, error, again=number > 0))
            else:
                parts.update(planned.parts)
                client_urls.update(planned.client_urls)
                texts += filter(None, [planned.text])
        if texts:
            show("\n".join(texts))
        return {
            "msg": "\n".join(texts),
            "hosts": parts,
            "tasks": [_TAKE_PART, *list_task_files([part for part in parts.values() if not part.get("failed")])],
            "client_urls": client_urls,
            **({"warnings": warned} if warned else {}),
        }

    def _run(self, arguments: Result, variables: Result) -> Run:
        """Build the ``Run`` that holds the hosts, variables and options for planning.

        Each host's variables are evaluated as this task would see them on that host.
        """
        variables_of = variables_in(self._task, self._templar, variables["hostvars"])

        def evaluated(host: str, version: str, address: str) -> dict[str, t.Any]:
            """Evaluate a host's spec again with the given etcd version and default address."""
            own = variables_of(host)
            observed = {**own.raw[OBSERVED], "address": as_data(address)}
            changed = own.changed({"etcd_version": version, OBSERVED: observed})
            fields = evaluate_spec_fields(changed, own.raw[arguments["spec"]], lambda _fields: NEWEST)
            return {**fields, "version": version}

        def open_directory(host: str, path: str) -> Directory:
            """Open the CA directory at ``path`` with the variables of a host."""
            return open_ca_directory(self._loader, self._templar, variables_of(host), path)

        hosts = play_hosts(arguments["hosts"], variables, variables_of)
        return Run(
            arguments["operation"],
            hosts,
            find_cluster_conflicts(hosts),
            tuple(arguments["other_hosts"]),
            variables,
            evaluated,
            open_directory,
            self._loader,
            self._task.check_mode,
            self._task.diff,
            self._task.throttle,
        )


def controller_directories(hosts: t.Iterable[PlayHost]) -> dict[str, str]:
    """Map each TLS or backup directory that the hosts use on the controller to the name of its variable."""
    specs, names = [host.spec for host in hosts if host.spec], ("tls_dir", "backup_fetch_dir")
    return {str(spec[name]): f"etcd_{name}" for spec in specs for name in names if spec.get(name)}


def refuse_unlisted_hosts(hosts: t.Iterable[PlayHost], variables: t.Mapping[str, t.Any]) -> Parts:
    """Map each observed host of the play that is not in ``hosts`` (from ``etcd_hosts``) to a failed result."""
    known, hostvars = {host.known.host for host in hosts}, variables["hostvars"]
    return {
        host: failure(fatal("etcd_hosts/incomplete", Refused, host=host))
        for host in map(str, variables["ansible_play_batch"])
        if host not in known and (raw_variables(hostvars, host).get(OBSERVED) or {}).get("spec")
    }


def count_previous_plans(members: t.Iterable[PlayHost], former: Parts) -> int | None:
    """Return how many plans this run has already made for a cluster, which is at least 1.

    Return ``None`` if there is no earlier plan, or if no member has been observed again since the last plan.

    :param former: each inventory host's part of the last plan. Hosts without a part do not count as observed again.
    """
    for member in members:
        part = former.get(member.known.host)
        if part and member.observed is not None and member.observed.nonce != part.get("nonce"):
            return int(part["round"]) + 1
    return None


def refusal_results(cluster: str, members: t.Sequence[PlayHost], error: Exception, *, again: bool) -> Parts:
    """Return a failed result for each host of a cluster that could not be planned.

    The first host's message has the full reasons, and the other hosts' messages refer to that host. If the error is not
    a ``QuorumError``, the cluster's refusal headline is put before the reasons.

    :param again: whether the run has planned the cluster before. This only affects the headline.
    """
    first, *others = (member.known.host for member in members)
    part = failure(error)
    if not isinstance(error, QuorumError):
        part["msg"] = f"{refusal_headline(cluster, again=again)}: {part['msg']}"
    return {first: part, **{host: {**part, "msg": f"cluster {cluster}: refused, see {first}"} for host in others}}


def failure(error: Exception) -> dict[str, t.Any]:
    """Convert an error to a failed task result, with its ``details``, or with the traceback if it is unexpected.

    A ``QuorumError`` or an ``AnsibleError`` is expected. For any other error, call this function while the error is
    being handled, because the traceback is that of the current exception.
    """
    is_expected = isinstance(error, (QuorumError, AnsibleError))
    details = getattr(error, "details", {}) if is_expected else {"exception": traceback.format_exc()}
    return {"failed": True, "msg": str(error), **details}
