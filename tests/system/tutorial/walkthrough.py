# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Execute tasks of the manual on test hosts, and compare or rewrite their samples."""

from __future__ import annotations

import contextlib
import os
import re
import tempfile
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Host
from ansible_collections.quorum.etcd.tests.system.tutorial import samples
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import Reader, prepare_controller
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Edit, Task

_NEW_DEFAULT_SCHEDULE = "start, the default of one snapshot a day"  # in a plan
_SITE_COMMAND = "ansible-playbook -i inventory.yml quorum.etcd.site"
_LOG_DIRECTORY = ROOT / ".cache" / "logs" / "samples"
_PROJECT_IN_MANUAL = "/srv/inventory"
_ADDRESSES_IN_MANUAL = {
    **{f"etcd{number}": f"192.0.2.1{number}" for number in range(1, 7)},
    "registry1": "192.0.2.21",
    "nameserver": "192.0.2.53",
}


class Walkthrough:
    """A reader who follows several tasks with one inventory.

    :ivar problems: the samples that differ, and the tasks after which a further run changed something.
    """

    def __init__(self, reader: Reader, machines: t.Sequence[Host]) -> None:
        self.reader = reader
        self.problems: list[str] = []
        self._machines = machines
        self._lab_values = {_ADDRESSES_IN_MANUAL[machine.name]: machine.address for machine in machines}
        self._lab_values[_PROJECT_IN_MANUAL] = str(reader.project)

    def follow(self, task: Task) -> str:
        """Execute a task, check that a further run of ``site`` changes nothing, and return the output of both."""
        return self.execute(task) + self.check_further_run(task)

    def check_further_run(self, task: Task) -> str:
        """Run ``site`` after a task, record any change as a problem, and return the output."""
        output = self.run(_SITE_COMMAND)
        if not samples.is_unchanged(output):
            self.problems.append(f"{task}: a further run had work to do.\n{samples.extract_sample(output)}")
        return output

    def execute(self, task: Task) -> str:
        """Make the edits of a task, run its commands, and return their output.

        :raises AssertionError: a command failed.
        """
        transcript, printed_samples = "", []
        for step in task.read_steps():
            if isinstance(step, Edit):
                self.edit_inventory(step)
                continue
            output = self.run(step.line)
            transcript += f"$ {step.line}\n{output}"
            if step.sample is not None:
                printed_samples.append(samples.extract_sample(output))
        _write_log(task, transcript)
        self.check_samples(task, printed_samples)
        return transcript

    def check_output(self, task: Task, output: str) -> None:
        """Check the only sample of a task against the output of a command that the test has run itself."""
        translated = self._translate_to_manual(output)
        _write_log(task, translated)
        self.check_samples(task, [samples.extract_sample(translated)])

    def check_samples(self, task: Task, printed_samples: t.Sequence[str]) -> None:
        """Record each difference from the samples of a task as a problem, or rewrite the samples on request."""
        new_samples = list(map(samples.cut_excerpt, printed_samples, task.read_samples()))
        if "REWRITE_SAMPLES" in os.environ:
            task.write_samples(new_samples)
        for difference in filter(None, map(samples.compare, task.read_samples(), new_samples)):
            self.problems.append(f'{task}: the output differs. If it is right, run "make samples".\n{difference}')

    def edit_inventory(self, edit: Edit) -> None:
        inventory = self.reader.project / "inventory.yml"
        content = self._translate_to_manual(inventory.read_text()) if inventory.exists() else ""
        inventory.write_text(self._translate_to_lab(edit.apply(content)))

    def run(self, command: str) -> str:
        """Run a command of the manual, and return its output with the manual's addresses and paths."""
        output = self.reader.run(self._translate_to_lab(command))
        if _NEW_DEFAULT_SCHEDULE in output:
            for machine in self._machines:
                machine.start_first_snapshot()
        return self._translate_to_manual(output)

    def _translate_to_lab(self, text: str) -> str:
        unknown_addresses = set(re.findall(r"\b\d+\.\d+\.\d+\.\d+\b", text)) - set(self._lab_values)
        assert not unknown_addresses, f"no test host stands for {unknown_addresses}"
        return _replace_words(text, self._lab_values)

    def _translate_to_manual(self, text: str) -> str:
        return _replace_words(text, {in_lab: in_manual for in_manual, in_lab in self._lab_values.items()})


@contextlib.contextmanager
def create_short_directory() -> t.Iterator[Path]:
    """Yield a temporary directory. The long paths of pytest's directories would change where summaries break lines."""
    # Ansible parses some paths as Python, which warns about a random name such as "6isr58tq".
    with tempfile.TemporaryDirectory(prefix="t") as directory:
        yield Path(directory)


@contextlib.contextmanager
def walk_through(machines: t.Sequence[Host]) -> t.Iterator[Walkthrough]:
    """Yield a walkthrough with an empty project, and fail on exit if the walkthrough has found problems."""
    with create_short_directory() as directory:
        walkthrough = Walkthrough(prepare_controller(machines[0], directory), machines)
        try:
            yield walkthrough
        finally:
            assert not walkthrough.problems, "\n\n".join(walkthrough.problems)


def _replace_words(text: str, replacements: t.Mapping[str, str]) -> str:
    pattern = "|".join(map(re.escape, replacements))
    return re.sub(rf"(?:{pattern})\b", lambda found: replacements[found[0]], text)


def _write_log(task: Task, transcript: str) -> None:
    name = "-".join(re.findall(r"\w+", f"{task.page.stem} {task.heading}".lower()))
    _LOG_DIRECTORY.mkdir(parents=True, exist_ok=True)
    (_LOG_DIRECTORY / f"{name}.log").write_text(transcript)
