# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes and prints the plans for all clusters of a run."""

from __future__ import annotations

import functools
import typing as t
import uuid

from ..module_utils._core.errors import QuorumError
from ..module_utils._core.model import decode
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.excluded_hosts import with_excluded_hosts
from ..plugin_utils._ansible.hosts import PlayHost, play_hosts
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import make_variables_getter, require_linear_strategy
from ..plugin_utils._controller_state.identification import has_served
from ..plugin_utils._inputs.gather_clusters import find_cluster_conflicts
from ..plugin_utils._planner.member_options import with_advice_on_combining
from ..plugin_utils._planner.plan import CONVERGE, RESTORE, Operation
from ..plugin_utils._planner.planned_work import PlanRecord, continue_records
from ..plugin_utils._proxies.proxy_unit import render_proxy_unit
from ..plugin_utils._reports.findings.planned_remedies import PlannedMember, PlannedRemedies
from ..plugin_utils._reports.protection import Protection, assess_clusters, encode_protection, format_protection
from ..plugin_utils._reports.remaining_watches import assess_remaining_watches
from ..plugin_utils._reports.status.collect import CaAccess
from ..plugin_utils._run.plan_run import APPLY, evaluate_spec_again, fail_all_hosts, plan_run
from ..plugin_utils._run.read import Run
from ..plugin_utils._tls.directory import Directory, open_ca_directory


class ActionModule(Action):
    """An action that runs once for all clusters, on the controller.

    If a ``run_once`` task fails, it fails for all hosts. This action therefore returns a refusal as the plan of the
    affected hosts, and only those hosts fail when they read their plan with ``host_plan``.
    """

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Plan all clusters, print the plans, and return each host's plan or refusal in ``hosts``.

        A ``QuorumError`` that concerns all clusters is not raised: it becomes the failed result of every host.
        """
        last = _find_continued_result(arguments, variables)
        try:
            planned = self._plan_all(arguments, variables, last)
        except QuorumError as error:
            planned = fail_all_hosts(error, variables)
        return {
            "changed": False,
            "number": last["number"] + 1 if last else 0,
            "completed_preparations": arguments["completed_preparations"],
            "run": last.get("run") or uuid.uuid4().hex,
            **planned,
            "records": continue_records(last.get("records", {}), planned.get("records", {})),
        }

    def _plan_all(self, arguments: Result, variables: Result, last: Result) -> Result:
        """Plan each cluster, and print the plans.

        :param last: the earlier result that this task continues, which is empty for the first plan of a run.
        """
        require_linear_strategy(self._task)
        previous = last if arguments["again"] else None
        run = self._build_run(arguments, variables)
        run = run._replace(clusters_with_new_client=tuple(last.get("clusters_with_new_client", ())))
        # Planning may write new CAs, so the findings come first.
        reports = _assess_protection(run) if run.operation == CONVERGE and previous is None else []
        result = plan_run(run, previous, arguments["completed_preparations"])
        if previous is not None:
            reports = assess_remaining_watches(run.hosts, result)
        if reports and result["next"] == APPLY:
            result = _with_findings(result, reports, run)
        if result.get("msg"):
            result = {**result, "msg": with_advice_on_combining(result["msg"])}
            show(result["msg"])
        return result

    def _build_run(self, arguments: Result, variables: Result) -> Run:
        """Build the ``Run`` that holds the hosts, variables and options for planning."""
        variables_of = make_variables_getter(self._task, self._templar, variables["hostvars"])

        def open_directory(host: str, path: str) -> Directory:
            """Open the CA directory at ``path`` with the variables of a host."""
            return open_ca_directory(self._loader, self._templar, variables_of(host), path)

        hosts = play_hosts(arguments["hosts"], variables, variables_of)
        building = _list_clusters_to_build(hosts, arguments["operation"])
        hosts = with_excluded_hosts(hosts, building, self._task, variables, variables_of)
        return Run(
            arguments["operation"],
            hosts,
            find_cluster_conflicts(hosts),
            tuple(arguments["other_hosts"]),
            variables,
            functools.partial(evaluate_spec_again, variables_of, arguments["spec"]),
            open_directory,
            self._loader,
            self._task.check_mode,
            self._task.diff,
            self._task.throttle,
            lambda host, plan: render_proxy_unit(self._loader, variables_of(host), plan),
            variables_of=variables_of,
        )


def _list_clusters_to_build(hosts: t.Sequence[PlayHost], operation: Operation) -> set[str]:
    """Return the clusters that the run may create or restore, which must never happen with a part of their hosts."""
    clusters = {host.known.cluster for host in hosts}
    if operation != CONVERGE:
        return clusters if operation == RESTORE else set()
    return clusters - {host.known.cluster for host in hosts if host.observed is not None and has_served(host.observed)}


def _find_continued_result(arguments: Result, variables: Result) -> Result:
    """Return the earlier result that this task continues, or an empty dictionary for the first plan of a run."""
    continues = arguments["again"] or arguments["completed_preparations"]
    result: Result = variables[arguments["plans"]] if continues else {}
    return result


def _assess_protection(run: Run) -> list[Protection]:
    """Return the protection of each cluster, as it is before the run changes anything."""
    paths = {host.known.host: str(host.spec.get("tls_dir") or "") for host in run.hosts if host.spec}
    return assess_clusters(run.hosts, run.variables, CaAccess(paths.__getitem__, run.open_directory))


def _collect_remedies(result: Result, cluster: str, run: Run) -> PlannedRemedies:
    """Return what the result of planning does with one cluster."""
    members = []
    for host in (host for host in run.hosts if host.known.cluster == cluster):
        desired = result["hosts"].get(host.known.host, {}).get("desired", {})
        version, environment = desired.get("version", ""), desired.get("environment", {})
        record = result["hosts"].get(host.known.host, {}).get("server", {}).get("fence_record")
        members.append(PlannedMember(host.known.host, host.known.name, host.observed, version, environment, record))
    changes = [change for change in result["changes"] if change["cluster"] == cluster]
    return PlannedRemedies(members, changes, decode(PlanRecord, result["records"].get(cluster, {})).noted_findings)


def _with_findings(result: Result, reports: list[Protection], run: Run) -> Result:
    """Return the result of planning with the findings as data, and as text after the plans."""
    texts = [format_protection(report, _collect_remedies(result, report.cluster, run)) for report in reports]
    return {**result, **encode_protection(reports), "msg": "\n".join(filter(None, [result["msg"], *texts]))}
