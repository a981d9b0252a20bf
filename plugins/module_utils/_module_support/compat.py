# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Wrap the undocumented parts of ``AnsibleModule`` that the modules use.

For the controller, see ``plugin_utils/_ansible/compat``.

Before ansible-core 2.22, a module masks the value of a ``no_log`` option wherever the same characters occur in its
result. With the password ``app``, a later task would read the key ``/apps/apple`` as ``/********s/********le``. There
is no documented way to hide only the option itself. Newer versions mask only the output, and leave results exact.
"""

from __future__ import annotations

import typing as t

from ansible.module_utils import basic

try:
    from ansible.module_utils.secrets import register_secrets  # type: ignore[import-not-found, unused-ignore]
except ImportError:  # before ansible-core 2.22
    _HAS_SECRETS = False
else:
    _HAS_SECRETS = True

HIDDEN = "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"  # as Ansible shows it


class ModuleWithUnloggedOptions(basic.AnsibleModule):  # type: ignore[misc, unused-ignore]
    """An ``AnsibleModule`` that keeps options with the user's data out of the host's log and of failed validations.

    ``no_log`` does not suit options whose values are only sometimes secrets: ansible-core 2.22 would mask a value such
    as a host name in all later output of the run.
    """

    params: dict[str, t.Any]

    def __init__(self, unlogged_options: t.Collection[str], **arguments: t.Any) -> None:
        """Read and validate the options. ``arguments`` are passed to ``AnsibleModule``."""
        self.unlogged_options = unlogged_options
        super().__init__(**arguments)  # type: ignore[no-untyped-call, unused-ignore]

    @property
    def loggable_params(self) -> dict[str, t.Any]:
        """The options, with a placeholder for each unlogged option that has a value."""
        hidden = {name: HIDDEN for name in self.unlogged_options if self.params.get(name) is not None}
        return {**self.params, **hidden}

    def fail_json(self, msg: t.Any, **result: t.Any) -> t.Any:  # type: ignore[override, unused-ignore]
        """Fail with an ``invocation`` that hides the unlogged options."""
        if self.unlogged_options:
            result.setdefault("invocation", {"module_args": self.loggable_params})
        super().fail_json(msg, **result)

    def _log_invocation(self) -> None:
        params, self.params = self.params, self.loggable_params
        try:
            super()._log_invocation()  # type: ignore[no-untyped-call, unused-ignore]
        finally:
            self.params = params


def mask(module: t.Any, secrets: t.Collection[str]) -> None:
    """Register strings as secrets with ansible-core, or add them to ``no_log_values`` before ansible-core 2.22.

    This masks strings that are only a part of an option, such as the password in a URL.
    """
    if _HAS_SECRETS:
        register_secrets(secrets)
    else:
        module.no_log_values.update(secrets)


def unmask_in_result(module: t.Any, values: t.Iterable[str]) -> None:
    """Remove values from ``no_log_values``, so that the result shows them. Do nothing on ansible-core 2.22 or later."""
    if not _HAS_SECRETS:
        module.no_log_values.difference_update(values)
