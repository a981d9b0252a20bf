# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Say what steps do to whom, for the headings of plans, the names of tasks and the summary of a run."""

from __future__ import annotations

import typing as t

from .plan import (
    BACKUP,
    CERTIFY,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    RESTORE_KEYS,
    RETENTION,
    SWITCHOVER,
    USAGE,
    Step,
    StepAction,
)
from .step_options import DestroyOptions, ProvideOptions

_MAX_NAMED_HOSTS = 5
_PHRASES: dict[StepAction, str] = {
    "bootstrap": "start {} for the first time",
    "start": "start {}",
    "restart": "restart {}",
    "sync_files": "correct the files of {}",
    "join": "add {} to the cluster",
    "remove": "remove {} from the cluster",
    "stop": "stop {}",
    CERTIFY: "install certificates on {}",
    BACKUP: "take a snapshot on {}",
    RETENTION: "apply the retention of snapshots on {}",
    DEFRAGMENT: "defragment {}",
    USAGE: "measure the keys on {}",
    RESTORE_KEYS: "restore keys through {}",
    "provide": "read the backup on {}",
    "prepare": "prepare the restored data on {}",
    RESTORE: "start {} with the restored data",
    "verify": "verify the restored cluster through {}",
    SWITCHOVER: "move the votes to the standby members through {}",
    DESTROY: "destroy the server on {}",
}
_PROMOTION_PHRASES: dict[StepAction, str] = {
    "bootstrap": "start and promote {}",
    "start": "start and promote {}",
    "restart": "restart and promote {}",
}


def step_phrase(step: Step) -> str:
    """Return what a step does, with ``{}`` in the place of its host, such as ``restart {}``."""
    if step.action == "join" and step.remove:
        return "replace the member on {}"
    if step.action == "remove" and not step.decommission:
        return f"remove {step.removed_label or 'a member'} from the cluster"
    if step.action == "remove" and not step.remove:
        return "decommission the server on {}"
    if step.action == "sync_files" and step.move:
        return "change the peer URL of {}"
    if step.promote and step.action in _PROMOTION_PHRASES:
        return "promote {}" if step.only_promotes else _PROMOTION_PHRASES[step.action]
    if isinstance(step.options, ProvideOptions) and step.options.kind == "data":
        return "read the surviving data on {}"
    is_cleanup = isinstance(step.options, DestroyOptions) and step.options.only_moved_data
    return "delete the moved data on {}" if is_cleanup else _PHRASES[step.action]


def join_phrases(work: t.Iterable[tuple[str, str]]) -> str:
    """Join pairs of a phrase and a host to a text such as ``start etcd1; restart etcd2, etcd3``."""
    return "; ".join(list_actions(work))


def list_actions(work: t.Iterable[tuple[str, str]]) -> list[str]:
    """Return each distinct phrase with the names of its hosts, such as ``restart etcd2, etcd3``."""
    hosts: dict[str, list[str]] = {}
    for phrase, host in work:
        hosts.setdefault(phrase, []).append(host)
    return [phrase.replace("{}", name_hosts(names)) for phrase, names in hosts.items()]


def name_hosts(hosts: t.Iterable[str]) -> str:
    """Join the distinct names of hosts, and only count the rest of a long list."""
    names = list(dict.fromkeys(hosts))
    if len(names) <= _MAX_NAMED_HOSTS:
        return ", ".join(names)
    return f"{', '.join(names[: _MAX_NAMED_HOSTS - 1])} and {len(names) - _MAX_NAMED_HOSTS + 1} more"
