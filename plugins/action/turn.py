# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs one host's step of a turn."""

from __future__ import annotations

import datetime as dt
import os
import typing as t

from ..module_utils._core.errors import QuorumError
from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.hosts import OBSERVED, rescued_failure
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.transfer import TransferringAction
from ..plugin_utils._controller_state.tls.directory import CLIENTS, PEERS, open_ca_directory
from ..plugin_utils._controller_state.tls.secure import make_signer
from ..plugin_utils._pipeline.default_remedies import with_remedy
from ..plugin_utils._pipeline.module_calls import (
    Calls,
    Sign,
    Timing,
    describe_failed_upgrade,
    describe_outcome,
    take_turn,
)
from ..plugin_utils._pipeline.plan_data import decode_host_plan
from ..plugin_utils._planner.plan import CERTIFY, HostPlan
from ..plugin_utils._planner.refusals import Refusals

_WITHOUT_LOGIN = ("certificate_files", "proxy")  # all other modules talk to etcd
_REGISTERED = "__etcd_result"  # the variable in which the role registers the result of a turn
_FIRST_WAIT_SECONDS = 5.0  # seconds after which a server that cannot start has usually failed


class ActionModule(TransferringAction):
    """An action that runs the modules that a step needs, and merges their results."""

    def act(self, arguments: Result, variables: Result) -> Result:
        """Run this host's step in the turn ``number``, print its outcome, and return the merged module results.

        If a host that the step depends on has failed, the action fails with ``left`` set and changes nothing, except in
        the phase ``wait``. Otherwise, the modules receive what the plan does not contain: the passwords, the discovery
        token that the turn's first host created, the restic settings, and newly signed certificates.

        If an upgrade over several minor versions fails, a line says how to continue. In check mode, a warning is added
        if a test restore ends because the host lacks an etcd release.
        """
        plan = variables[arguments["plan"]]
        planned = plan["steps"][arguments["number"]]
        active = active_hosts({*planned["needs"], *planned["hosts"]}, variables, arguments["plan"])
        failed = self._failed(planned["needs"], active, variables)
        if failed and arguments["phase"] != "wait":
            host = variables["inventory_hostname"]
            return {"failed": True, "left": True, "msg": f"{', '.join(failed)} failed earlier. {host} was not changed."}
        host_plan, spec = decode_host_plan(plan), plan["spec"]
        host_step = host_plan.steps[arguments["number"]]
        assert host_step is not None
        step = host_step.step
        creator = raw_variables(variables["hostvars"], planned["first"]) if planned["token"] else {}
        token, secret = creator.get(arguments["token"]) or {}, arguments["discovery_password"]
        calls = take_turn(
            host_plan,
            step,
            step_timing(planned, active, phase=arguments["phase"], last=arguments["last"]),
            discovery=token.get("environment") or {},
            secrets={"ETCD_DISCOVERY_PASSWORD": secret} if secret and spec["discovery_user"] else {},
            sign=self._signer(host_plan, variables) if planned["action"] == CERTIFY else None,
            check_mode=self._task.check_mode,
        )
        passwords = {name: arguments[name] for name in ("password", "new_password") if arguments[name]}
        login = {"user": spec["auth_user"], **passwords} if spec["auth_user"] else {}
        result = with_remedy(self._call_all(calls, login, variables, arguments["restic"]), planned["action"])
        if result.get("needs") and self._task.check_mode:
            release = result["needs"]["release"]
            ends = f"The test restore ends here, because this host lacks {release}, which a real restore installs."
            result["warnings"] = [*result.get("warnings", ()), ends]
        for text in filter(
            None, (describe_outcome(host_plan.cluster, step, result), describe_failed_upgrade(host_plan, step, result))
        ):
            show(text)
        return result

    def _signer(self, plan: HostPlan, variables: t.Mapping[str, t.Any]) -> Sign:
        """Return a function that signs the host's public keys with the CAs in the controller's TLS directory."""
        trusted = plan.spec["connections"]
        return make_signer(
            open_ca_directory(self._loader, self._templar, variables, plan.spec["tls_dir"]),
            dt.datetime.now(dt.timezone.utc),
            plan.certificate_names,
            plan.certificates,
            {CLIENTS: trusted["client_trust"], PEERS: trusted["peer_trust"]},
            Refusals(plan.cluster, again=True),
        )

    def _failed(self, needed: t.Iterable[str], active: t.Container[str], variables: t.Mapping[str, t.Any]) -> list[str]:
        """Return the ``needed`` hosts that are not ``active``, and therefore block this step.

        Hosts that only stopped because another host failed (their registered result has ``left``) are left out, unless
        there are no other failed hosts.
        """
        failed = [host for host in needed if host not in active]
        results = {host: raw_variables(variables["hostvars"], host).get(_REGISTERED) or {} for host in failed}
        return [host for host in failed if not results[host].get("left")] or failed

    def _call_all(
        self, calls: Calls, login: t.Mapping[str, str], variables: dict[str, t.Any], restic: t.Mapping[str, str]
    ) -> dict[str, t.Any]:
        """Run the modules that ``calls`` yields, with their file transfers, and send each result back to the generator.

        Stop when a module fails or the host is unreachable, and print any ``progress`` that a module returns. A
        ``QuorumError`` becomes a failed result without a ``snapshot``. These options are added:

        * the user and passwords in ``login``, for all modules except ``certificate_files`` and ``proxy``
        * the nonce of this run's observation, for ``member`` and ``server``
        * the time of the last observed change, for ``server``
        * ``restic`` if it is not empty, for ``snapshot`` and for calls whose source is restic

        Return the last result, merged with the changed flags, warnings and diffs of all results and the most recent
        ``snapshot``. After a download, ``fetched`` lists the paths on the controller and replaces ``copied``.
        """
        merged: dict[str, t.Any] = {"changed": False}
        result: dict[str, t.Any] = {}
        lists: dict[str, list[t.Any]] = {"diff": [], "warnings": []}
        try:
            call = next(calls)
            while True:
                options = {**call.options, **({} if call.module in _WITHOUT_LOGIN else login)}
                if call.module in ("member", "server"):
                    options["run"] = variables.get(OBSERVED, {}).get("server", {}).get("nonce")
                if call.module == "server":
                    options["last_change"] = last_change(variables)
                if restic and (call.module == "snapshot" or options.get("source") == "restic"):
                    options["restic"] = restic
                result = self._execute_with_files(call.module, options, variables, upload=call.upload, fetch=call.fetch)
                if call.fetch and result.get("copied"):
                    result["fetched"] = [os.path.join(*call.fetch.values(), name) for name in result.pop("copied")]
                merged["changed"] = merged["changed"] or result.get("changed", False)
                merged.update({"snapshot": result["snapshot"]} if "snapshot" in result else {})
                for name in lists:
                    value = result.get(name) or []
                    lists[name] += value if isinstance(value, list) else [value]
                if result.get("progress"):
                    self._progress.show(result["progress"])
                if result.get("failed") or result.get("unreachable"):
                    break
                call = calls.send(result)
        except StopIteration:
            pass
        except QuorumError as error:
            result = {"failed": True, "msg": str(error), "remedy": error.remedy}
            merged.pop("snapshot", None)  # the error may be that the snapshot is not acceptable
        return {**result, **merged, **{name: values for name, values in lists.items() if values}}


def last_change(variables: t.Mapping[str, t.Any]) -> float:
    """Return the Unix time of the instance's last recorded change in the plan's observation, or 0 without a change."""
    files = variables.get(OBSERVED, {}).get("server", {}).get("files", {})
    changes = files.get("past_changes")
    return float(changes[-1]["time"]) if changes else 0.0


def active_hosts(hosts: t.AbstractSet[str], variables: t.Mapping[str, t.Any], plan: str) -> set[str]:
    """Return the subset of ``hosts`` that are still in the play and have not failed since the plan was made.

    A failure counts even if a ``rescue`` block around the role has handled it.

    :param plan: the name of the host variable with the plan, which records any failure that was rescued before it.
    """
    variables_by_host = {
        host: raw_variables(variables["hostvars"], host)
        for host in hosts & set(map(str, variables["ansible_play_hosts"]))
    }
    return {
        host
        for host in variables_by_host
        if rescued_failure(variables_by_host[host]) == (variables_by_host[host].get(plan) or {}).get("rescued", "")
    }


def step_timing(planned: t.Mapping[str, t.Any], active: t.Container[str], *, phase: str, last: bool) -> Timing:
    """Return the ``Timing`` of a step, which controls how it waits for servers that need each other to become healthy.

    If the turn needs a minimum number of servers (``enough``), any wait but the last returns after
    ``_FIRST_WAIT_SECONDS`` (5 seconds). By then it is known which servers have failed. The last wait does not return
    early. It receives the turn's hosts that are not ``active`` as ``failed_peers``, but only if fewer than ``enough``
    hosts remain.

    :param planned: the host's step as plain data.
    :param active: the inventory hosts that have not failed.
    :param last: whether this is the last wait.
    """
    failed = tuple(host for host in planned["hosts"] if host not in active)
    too_few = len(planned["hosts"]) - len(failed) < planned["enough"]
    return Timing(
        simultaneous=planned["simultaneous"],
        phase=phase,
        return_after=_FIRST_WAIT_SECONDS if planned["enough"] and not last else 0.0,
        failed_peers=failed if last and too_few else (),
    )
