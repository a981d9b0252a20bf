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

try:
    from ansible.module_utils.secrets import register_secrets  # type: ignore[import-not-found, unused-ignore]
except ImportError:  # before ansible-core 2.22
    _HAS_SECRETS = False
else:
    _HAS_SECRETS = True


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
