# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a user's project: an inventory, its directory on the controller, and simulated hosts."""

from __future__ import annotations

import contextlib
import copy
import functools
import json
import os
import shlex
import shutil
import textwrap
import time
import typing as t
from pathlib import Path
from unittest import mock

from ansible.utils.display import Display
from ansible.utils.vars import load_extra_vars

from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.tests.unit.decisions.masks import PROJECT, Masks
from ansible_collections.quorum.etcd.tests.unit.decisions.recorder import Recorder
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Listener, RolePlayer, Values
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import SimulatedHosts
from ansible_collections.quorum.etcd.tests.unit.decisions.variable_cache import caching_variables
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP

_INVENTORY_FILE = "inventory.yml"


class Project:
    """An inventory with three blank hosts.

    :ivar variables: the variables of all hosts.
    :ivar inventory: the hosts, each with its own variables.
    :ivar record: the lines of the recorded runs.
    """

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.hosts = SimulatedHosts()
        self.variables: Values = {"etcd_version": "3.6.18"}
        self.inventory: dict[str, Values] = {"etcd1": {}, "etcd2": {}, "etcd3": {}}
        self.record: list[str] = []
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(0o700)
        (directory / _INVENTORY_FILE).touch()

    def save(self, place: Path) -> t.Callable[[], Project]:
        """Copy the directory to ``place``, and return a function that returns the project in its present state."""
        shutil.copytree(self.directory, place)
        saved = copy.deepcopy(self)

        def restore() -> Project:
            shutil.rmtree(saved.directory)
            shutil.copytree(place, saved.directory)
            return copy.deepcopy(saved)

        return restore

    def prepare(self, playbook: str = "site", **extra: t.Any) -> None:
        """Run a playbook that must succeed, without recording the run."""
        recorder = self._play(playbook, extra, _describe_command_line())
        assert not recorder.failures, recorder.failures

    def run(
        self,
        playbook: str = "site",
        *,
        check: bool = False,
        diff: bool = False,
        tags: str = "",
        limit: str = "",
        forks: int = 0,
        **extra: t.Any,
    ) -> None:
        """Run a playbook with these options of ``ansible-playbook``, and record the run."""
        options = {"--check": check, "--diff": diff, "--tags": tags, "--limit": limit, "--forks": forks}
        words = [name if value is True else f"{name} {value}" for name, value in options.items() if value]
        words += [f"-e {shlex.quote(json.dumps(extra))}"] if extra else []
        special = _describe_command_line(check=check, diff=diff, tags=tags, limit=limit, forks=forks)
        command = " ".join([f"$ ansible-playbook quorum.etcd.{playbook}", *words])
        self.record += ["", Masks(self.directory).apply(command), *self._play(playbook, extra, special).lines]

    def run_site(self, listener: Listener, extra: Values) -> None:
        """Run the playbook ``site`` with another listener than the recorder, and discard the output."""
        self._play_role("site", extra, _describe_command_line(), listener, mock.Mock())

    def _play(self, playbook: str, extra: Values, special: Values) -> Recorder:
        recorder = Recorder(self.hosts, self.directory, check_mode=special["ansible_check_mode"])
        self._play_role(playbook, extra, special, recorder, recorder.display)
        return recorder

    def _play_role(
        self, playbook: str, extra: Values, special: Values, listener: Listener, display: t.Callable[..., None]
    ) -> None:
        inventory_file = str(self.directory / _INVENTORY_FILE)
        common = {
            "groups": {"all": list(self.inventory), "etcd": list(self.inventory)},
            "group_names": ["etcd"],
            "inventory_dir": str(self.directory),
            "inventory_file": inventory_file,
            "ansible_inventory_sources": [inventory_file],
            "playbook_dir": str(self.directory),
            "etcd_hosts": list(self.inventory),
            **self.variables,
        }
        inventory = {host: {**common, **variables} for host, variables in self.inventory.items()}
        play_hosts = special["ansible_limit"].split(",") if "ansible_limit" in special else list(inventory)
        with contextlib.ExitStack() as stack:
            stack.enter_context(_standard_controller(self.directory))
            stack.enter_context(mock.patch.object(Display(), "display", display))
            stack.enter_context(mock.patch.object(load_extra_vars, "extra_vars", extra, create=True))
            stack.enter_context(mock.patch.object(lineage, "STEP", COARSE_STEP))
            stack.enter_context(caching_variables())
            player = RolePlayer(inventory, play_hosts, {**special, **extra}, listener)
            player.play("main.yml" if playbook == "site" else f"{playbook}.yml")


def read_record(project: Project, directory: str = "etcd") -> Values:
    """Return the content of ``cluster.json`` in one of the project's CA directories."""
    record: Values = json.loads((project.directory / ".etcd/pki" / directory / "cluster.json").read_text())
    return record


OpenProject = t.Callable[[t.Callable[[Project], None]], Project]


def cache_projects(directory: Path) -> OpenProject:
    """Return a function that returns a new copy of the project that a starting point creates."""

    @functools.cache
    def create(starting_point: t.Callable[[Project], None]) -> t.Callable[[], Project]:
        project = Project(directory / "project")
        starting_point(project)
        return project.save(directory / starting_point.__name__)

    return lambda starting_point: create(starting_point)()


def _describe_command_line(
    *, check: bool = False, diff: bool = False, tags: str = "", limit: str = "", forks: int = 0
) -> Values:
    """Return the special variables that follow from the options of ``ansible-playbook``."""
    return {
        "ansible_check_mode": check,
        "ansible_diff_mode": diff,
        "ansible_run_tags": [tags or "all"],
        "ansible_skip_tags": [],
        "ansible_forks": forks or 10,
        **({"ansible_limit": limit} if limit else {}),
    }


@contextlib.contextmanager
def _standard_controller(directory: Path) -> t.Iterator[None]:
    """Use ``directory`` as the working directory, the umask 022, UTC, and no other environment variable.

    The directory is masked before a summary is wrapped, because the length of its path would move the line breaks.
    """
    wrap = textwrap.TextWrapper.wrap

    def wrap_masked_text(wrapper: textwrap.TextWrapper, text: str) -> list[str]:
        return wrap(wrapper, text.replace(str(directory), PROJECT))

    with contextlib.ExitStack() as stack:
        stack.enter_context(mock.patch.object(textwrap.TextWrapper, "wrap", wrap_masked_text))
        stack.callback(os.chdir, os.getcwd())
        os.chdir(directory)
        stack.callback(os.umask, os.umask(0o022))
        stack.callback(time.tzset)
        stack.enter_context(mock.patch.dict(os.environ, TZ="UTC", clear=True))
        time.tzset()
        yield
