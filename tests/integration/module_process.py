# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run modules in separate processes, as on a host.

Imports take most of a module's run time, so the processes are forked from a process that has already done the imports.
"""

from __future__ import annotations

import contextlib
import importlib
import json
import multiprocessing
import os
import pkgutil
import sys
import tempfile
import typing as t
import warnings
from pathlib import Path

from ansible_collections.quorum.etcd.plugins import modules as _modules
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.results import allowed_keys
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

Around = t.Callable[[], t.ContextManager[object]]

_TIMEOUT_SECONDS = 300.0
_OUTPUT_FILES = ("stdout", "stderr")
_MODULES = [f"{_modules.__name__}.{module.name}" for module in pkgutil.iter_modules(_modules.__path__)]

_processes = multiprocessing.get_context("forkserver")
_processes.set_forkserver_preload([__name__, *_MODULES])


@contextlib.contextmanager
def leaving_nothing_open() -> t.Iterator[None]:
    """Make Python report on standard error any resource that the module has not closed."""
    warnings.simplefilter("error", ResourceWarning)
    yield


class ModuleProcess:
    """A module that runs in a separate process, inside the context manager ``around``.

    Finish the process with ``result``, ``wait`` or ``kill``.
    """

    def __init__(self, module: str, options: t.Mapping[str, t.Any], around: Around = leaving_nothing_open) -> None:
        self._module = module
        self._directory = tempfile.TemporaryDirectory(prefix="module-")
        # The process may be killed before it has opened these files.
        for name in _OUTPUT_FILES:
            Path(self._directory.name, name).touch()
        arguments = (module, dict(options), around, dict(os.environ), self._directory.name)
        self._process = _processes.Process(target=_run, args=arguments)
        self._process.start()
        self.output = ""
        self.errors = ""

    @property
    def code(self) -> int | None:
        """The exit status, which is negative for a signal, and ``None`` while the module runs."""
        return self._process.exitcode

    def kill(self) -> None:
        self._process.kill()
        self.wait()

    def wait(self, timeout_seconds: float = _TIMEOUT_SECONDS) -> ModuleProcess:
        """Wait until the module exits, and store its output.

        :raises TimeoutError: the module hung, and was killed.
        """
        self._process.join(timeout_seconds)
        hangs = self.code is None
        if hangs:
            self._process.kill()
            self._process.join()
        directory = Path(self._directory.name)
        if directory.exists():
            self.output, self.errors = ((directory / name).read_text() for name in _OUTPUT_FILES)
            self._directory.cleanup()
        if hangs:
            raise TimeoutError(f"the module has not ended within {timeout_seconds:g} s:\n{self.errors}")
        return self

    @property
    def result(self) -> dict[str, t.Any]:
        """The module's result. Waits until the module exits."""
        self.wait()
        assert self.output, self.errors
        result: dict[str, t.Any] = json.loads(self.output.splitlines()[-1])
        # ansible-core takes its own keys out of the result, such as the secrets that the module has registered.
        result = {key: value for key, value in result.items() if not key.startswith("_ansible_")}
        assert result.keys() <= allowed_keys(self._module), "the controller drops keys that RETURN does not document"
        return result


def _run(module: str, options: dict[str, t.Any], around: Around, environment: dict[str, str], directory: str) -> None:
    for name in _OUTPUT_FILES:
        with open(os.path.join(directory, name), "wb") as file:
            os.dup2(file.fileno(), getattr(sys, name).fileno())
    os.environ.clear()
    os.environ.update(environment)
    with around(), patch_module_args(options):
        importlib.import_module(f"{_modules.__name__}.{module}").main()
