# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hide the secret options of a module without garbling its result."""

from __future__ import annotations

import typing as t

from .compat import HIDDEN, unmask_in_result

# Options that mix secrets with ordinary values, such as the URL of a repository, or that are only hidden for their
# size. No result contains their secrets. Other dictionaries stay masked, as their values may be in a server's log.
_MIXED_OPTIONS = ("restic", "host_tool")


def hide_secret_options(module: t.Any) -> dict[str, t.Any]:
    """Stop Ansible from masking passwords as substrings of the result, and hide the secret options instead.

    Return a dictionary that the module must add to its result. It contains an ``invocation`` with a placeholder for
    each secret or unlogged option, and is empty without such options. This is safe because no result of this
    collection contains a password, except in the ``invocation`` that Ansible would add.

    ansible-core 2.22 and newer still mask all secret options in the output of the run.
    """
    secrets: list[tuple[str, t.Any]] = []
    shown = _replace_secrets(module.argument_spec, module.loggable_params, secrets)
    unmasked, masked = set(), set()
    for name, secret in secrets:
        values = set(map(str, _values_in(secret)))
        if isinstance(secret, (dict, list)) and name not in _MIXED_OPTIONS:
            masked |= values
        else:
            unmasked |= values
    unmask_in_result(module, unmasked - masked)
    return {"invocation": {"module_args": shown}} if secrets or module.unlogged_options else {}


def _values_in(secret: t.Any) -> t.Iterable[t.Any]:
    """Return the values of a dictionary, the items of a list, or a list of the single value."""
    if isinstance(secret, dict):
        return secret.values()
    return secret if isinstance(secret, list) else [secret]


def _replace_secrets(
    specs: t.Mapping[str, t.Mapping[str, t.Any]], options: t.Mapping[str, t.Any], secrets: list[tuple[str, t.Any]]
) -> dict[str, t.Any]:
    """Return a copy of the options and suboptions with a placeholder for each nonempty ``no_log`` value.

    Each replaced value is appended to ``secrets`` as (option name, value).
    """
    spec_by_name = {alias: spec for name, spec in specs.items() for alias in (name, *spec.get("aliases", ()))}
    shown = dict(options)
    for name, value in options.items():
        spec = spec_by_name.get(name, {})
        if value and spec.get("no_log"):
            secrets.append((name, value))
            shown[name] = HIDDEN
        elif value and spec.get("options"):
            entries = value if isinstance(value, list) else [value]
            replaced = [_replace_secrets(spec["options"], entry, secrets) for entry in entries]
            shown[name] = replaced if isinstance(value, list) else replaced[0]
    return shown
