# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Passes arguments to the modules that tests run.

This file imports no controller code, because such an import would remove the warnings from a module's result.
"""

from __future__ import annotations

import contextlib
import json
import typing as t

from ansible.module_utils import basic
from ansible.module_utils.common import warnings

try:
    from ansible.module_utils.testing import patch_module_args as _provide_arguments
except ImportError:  # before ansible-core 2.19

    @contextlib.contextmanager
    def _provide_arguments(args: dict[str, t.Any] | None = None) -> t.Iterator[None]:
        """Provide a module's arguments."""
        basic._ANSIBLE_ARGS = json.dumps({"ANSIBLE_MODULE_ARGS": args}).encode()
        try:
            yield
        finally:
            basic._ANSIBLE_ARGS = None


@contextlib.contextmanager
def patch_module_args(args: dict[str, t.Any] | None = None) -> t.Iterator[None]:
    """Provide a module's arguments, and drop the warnings that earlier modules have left in this process."""
    warnings._global_warnings.clear()
    with _provide_arguments(args):
        yield
