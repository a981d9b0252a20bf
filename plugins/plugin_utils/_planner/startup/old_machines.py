# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Require etcd_old_machines_gone before members start on new machines, or at new addresses, without a quorum.

Such a start cannot be told from the start of copies whose originals serve where the run cannot see them.
"""

from __future__ import annotations

import typing as t

from ....module_utils._core.address import url_host
from ....module_utils._core.model import Desired
from ....module_utils._core.text import format_extra_vars_option
from ..messages import Message, OldMachinesGone
from ..plan import Turn, has_kept_data
from ..refusals import make_refusal
from ..view import ClusterView
from .last_membership import find_moved_members


def check_old_machines_are_gone(view: ClusterView, turns: t.Iterable[Turn]) -> t.Iterator[Message]:
    """Refuse the turns of a cold start that start members on new machines, or warn if the user has consented."""
    starting = [view.get_desired(step.host) for turn in turns for step in turn.steps if step.action == "start"]
    hosts = ", ".join(sorted(list_new_machines(view, starting)))
    if not hosts:
        return
    name, confirmed = view.options.cluster, view.options.old_machines_gone
    if view.absent:
        absent = ", and ".join(f"{missing.host} {missing.why}" for missing in view.absent)
        yield make_refusal("old-machines-may-run/hosts-missing", name, hosts=hosts, absent=absent)
    elif name not in confirmed:
        option = format_extra_vars_option("etcd_old_machines_gone", [*confirmed, name])
        yield make_refusal("old-machines-may-run/unconfirmed", name, hosts=hosts, option=option)
    else:
        yield OldMachinesGone(f"etcd_old_machines_gone confirms that no other machine runs the members on {hosts}")


def list_new_machines(view: ClusterView, with_data: t.Sequence[Desired]) -> list[str]:
    """Return the hosts that have kept data, or that lack their member's listed address.

    Another port or scheme does not make a machine new.
    """
    moved = find_moved_members(view, with_data)
    hosts = []
    for desired in with_data:
        observed = view.observed[desired.host]
        own_addresses = {*map(url_host, desired.peer_urls), *observed.system.addresses}
        has_new_address = desired.host in moved and own_addresses.isdisjoint(map(url_host, moved[desired.host]))
        if has_kept_data(observed) or has_new_address:
            hosts.append(desired.host)
    return hosts
