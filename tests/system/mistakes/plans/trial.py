# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run cases, each as a dry run and then as a real run, and collect what is wrong with their plans."""

from __future__ import annotations

import contextlib
import json
import shutil
import time
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.system.mistakes.plans import cases
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.cases import Case, Expected
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.comparison import (
    add_later_plans,
    compare,
    drop_background_effects,
)
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.effects import Effect, find_effects
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.production import (
    RESTIC_PASSWORD,
    ROOT_PASSWORD,
    Outcome,
    Production,
    blank_production,
)

_SECRETS = (ROOT_PASSWORD, RESTIC_PASSWORD, *cases.SECRETS)


class SharedProduction:
    """At most one running cluster. ``directory`` gets a subdirectory with the logs of each sequence."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._stack = contextlib.ExitStack()
        self._production: Production | None = None

    def run_sequence(self, name: str, sequence: t.Sequence[Case]) -> list[str]:
        """Run all cases, even after a wrong plan, and return the faults."""
        directory = self._directory / name
        shutil.rmtree(directory, ignore_errors=True)
        if self._production is None:
            self._production = self._stack.enter_context(blank_production(directory))
            sequence = (cases.CREATION, *sequence)
        production = self._production

        faults: list[str] = []
        is_reusable = False
        try:
            for case in sequence:
                production.directory = directory / case.name
                started = time.monotonic()
                case_faults, has_run_failed = _run_case(production, case)
                faults += [f"{case.name}: {fault}" for fault in case_faults]
                with (directory / "progress").open("a") as progress:
                    verdict = "FAILED" if case_faults else "passed"
                    print(f"{case.name} {verdict} in {time.monotonic() - started:.0f} s", file=progress)
                    progress.writelines(f"    {fault}\n" for fault in case_faults)
                if has_run_failed:
                    return [*faults, f"the cases after {case.name} have not run"]
            is_reusable = production.has_example_inventory
        finally:
            if not is_reusable:
                self.close()
        return faults

    def close(self) -> None:
        """Remove the cluster's hosts."""
        self._production = None
        self._stack.close()


def _run_case(production: Production, case: Case) -> tuple[list[str], bool]:
    """Return the faults of a case, and whether its real run has failed unexpectedly."""
    if case.restores_example:
        production.restore_example_inventory()
    case.preparation(production)
    if case.host:
        production.edit_host(case.host, case.values)
    else:
        production.edit_group(case.values)

    before, controller_files = production.take_snapshot(), production.read_controller_files()
    dry_run = production.run_site("--check", "--diff", **case.extra_variables)
    after_dry_run = production.take_snapshot()
    faults = [
        f"the dry run changed {effect}" for effect in drop_background_effects(find_effects(before, after_dry_run))
    ]
    changed_files = dict(controller_files.items() ^ production.read_controller_files().items())
    faults += [f"the dry run changed {path} on the controller" for path in changed_files]

    real_run = production.run_site(**case.extra_variables)
    after = production.take_snapshot()
    effects = find_effects(after_dry_run, after)
    (production.directory / "outcomes.json").write_text(json.dumps([dry_run.content, real_run.content], indent=2))
    (production.directory / "snapshots.json").write_text(json.dumps([after_dry_run, after]))
    (production.directory / "effects").write_text("".join(f"{effect}\n" for effect in effects))

    faults += compare(add_later_plans(dry_run.content["changes"], real_run.content["changes"]), effects)
    faults += _check_outcomes(case.expected, dry_run, real_run, drop_background_effects(effects))
    return faults, _has_stopped(real_run) and case.expected is not Expected.REFUSAL


def _has_stopped(run: Outcome) -> bool:
    return run.content["outcome"] in ("failed", "refused")


def _check_outcomes(
    expected: Expected, dry_run: Outcome, real_run: Outcome, effects: t.Sequence[Effect]
) -> t.Iterator[str]:
    for name, run in (("dry run", dry_run), ("real run", real_run)):
        if _has_stopped(run) != (expected is Expected.REFUSAL):
            reasons = [refusal["code"] for refusal in run.content["refusals"]] or run.content["errors"]
            yield f"the outcome of the {name} is {run.content['outcome']}: {reasons}"
        if any(secret in run.output + json.dumps(run.content) for secret in _SECRETS):
            yield f"the {name} revealed a secret"
    if bool(effects) != (expected is Expected.CHANGE):
        yield f"the case expects {expected.name}, but the real run had {len(effects)} effects"
    if expected is Expected.NO_CHANGE and dry_run.content["outcome"] != "unchanged":
        yield f"nothing changes, but the outcome of the dry run is {dry_run.content['outcome']}"
