# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predict the membership of a cluster turn by turn, and what etcd would reject on the way."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Member
from ..hosts.missing_members import Liveness
from ..messages import Message
from ..plan import Step, Turn
from ..refusals import make_refusal
from .unmatched_members import UnmatchedMembers


@dataclasses.dataclass(frozen=True)
class JoinCheck:
    """What etcd checks before it adds a member. The defaults are for a cluster without ``strict-reconfig-check``.

    :ivar silent_ids: the members that were not observed, and that the leader cannot reach.
    :ivar needs_all_voters: whether a quorum of the enlarged cluster is not enough.
    """

    silent_ids: frozenset[str] = frozenset()
    needs_all_voters: bool = False
    includes_learners: bool = False
    unmatched: UnmatchedMembers | None = None

    def refuse_without_voters(self, new: Member, voters: t.Sequence[Member], up: frozenset[str]) -> t.Iterator[Problem]:
        """Refuse a join if too many voters are down, or if it relies on a voter without a host that may be down."""
        if len(voters) < 2 or (new.is_learner and not self.includes_learners):
            return
        spare_count = 0 if self.needs_all_voters else len(voters) - quorum(len(voters) + 1)
        unmatched = [each for each in (self.unmatched.members if self.unmatched else ()) if each.member in voters]
        dead = [missing for missing in unmatched if missing.liveness is Liveness.DOWN]
        unknown = [missing for missing in unmatched if missing.liveness is Liveness.UNKNOWN]
        up = up - self.silent_ids - {missing.member.id for missing in dead}
        down = [voter.label for voter in voters if voter.id not in up]
        if len(down) + len(unknown) <= spare_count:
            return
        is_certain = len(down) > spare_count
        named = dead if is_certain else unknown
        if self.unmatched is None or not named:
            yield make_refusal("members-down/on-hosts", new.label, count=len(voters), down=", ".join(down))
            return
        yield make_refusal(
            "members-down/without-host" if is_certain else "members-down/unknown",
            new.label,
            count=len(voters),
            down=", ".join(down),
            missing=", ".join(missing.member.label for missing in named),
            obstacles="".join(map(self.unmatched.explain_why_not_removed, named)),
            option=self.unmatched.format_option(named),
        )


@dataclasses.dataclass(frozen=True)
class Forecast:
    """The turns planned so far, and the cluster after them. Methods return a new forecast.

    :ivar members: the member list, by member ID.
    :ivar up: the IDs of the healthy members. A member that was not observed counts as healthy, because the gate checks
        it before a server stops.
    :ivar messages: refusals for what etcd would reject, and warnings of what stops writes.
    """

    members: t.Mapping[str, Member]
    up: frozenset[str]
    turns: tuple[Turn, ...] = ()
    messages: tuple[Message, ...] = ()

    @classmethod
    def begin(cls, members: t.Sequence[Member], down: t.Collection[str] = ()) -> Forecast:
        """Return the forecast before the first turn."""
        up = frozenset(member.id for member in members if member.started and member.id not in down)
        return cls({member.id: member for member in members}, up)

    @property
    def voters(self) -> list[Member]:
        """The members that are not learners."""
        return [member for member in self.members.values() if not member.is_learner]

    @property
    def is_refused(self) -> bool:
        """Whether the collected messages include a refusal."""
        return any(isinstance(message, Problem) for message in self.messages)

    def with_turn(self, steps: t.Sequence[Step], reason: str) -> Forecast:
        """Return a copy with a turn of these steps appended, or this forecast if there are no steps."""
        return dataclasses.replace(self, turns=(*self.turns, Turn(tuple(steps), reason))) if steps else self

    def with_messages(self, messages: t.Iterable[Message]) -> Forecast:
        """Return a copy with these refusals or warnings appended."""
        return dataclasses.replace(self, messages=(*self.messages, *messages))

    def after_start(self, member_id: str, *, promoted: bool = False) -> Forecast:
        """Return a copy in which a member is healthy, and is a voter if it is ``promoted``."""
        forecast = self
        if promoted:
            forecast = self._with_member(dataclasses.replace(self.members[member_id], is_learner=False))
        return dataclasses.replace(forecast, up=self.up | {member_id})

    def after_removal(self, member_id: str, *, verb: str = "leave") -> Forecast:
        """Return the forecast without a member, and with a refusal if no voter or no healthy quorum would remain.

        :param verb: completes "cannot ..." in the refusal.
        """
        member = self.members.get(member_id)
        remaining = {other_id: other for other_id, other in self.members.items() if other_id != member_id}
        forecast = dataclasses.replace(self, members=remaining)
        if member is None or member.is_learner:
            return forecast
        voters = forecast.voters
        healthy = sum(voter.id in self.up for voter in voters)
        if not voters:
            refusal = make_refusal("last-voter/leave" if verb == "leave" else "last-voter/replace", member.label)
        elif healthy < quorum(len(voters)):
            refusal = make_refusal("quorum-would-be-lost", member.label, word=verb, healthy=healthy, others=len(voters))
        else:
            return forecast
        return forecast.with_messages([refusal])

    def after_move(self, member_id: str, urls: tuple[str, ...]) -> Forecast:
        """Return a copy with a member's new peer URLs, and with a refusal if another member has any of these URLs."""
        member, holder = self.members[member_id], self._find_member_with_urls(member_id, urls)
        forecast = self._with_member(dataclasses.replace(member, peer_urls=urls))
        if holder is None:
            return forecast
        refusal = make_refusal("peer-url-taken/move", member.label, urls=",".join(urls), holder=holder.label)
        return forecast.with_messages([refusal])

    def after_join(self, new: Member, check: JoinCheck) -> Forecast:
        """Return a copy with a new healthy member, and with refusals if etcd would reject the join."""
        return self._with_member(new).after_start(new.id).with_messages(self._check_join(new, check))

    def choose_next_move(self, moves: t.Mapping[str, tuple[str, ...]]) -> str:
        """Return the ID of the first member whose new peer URLs are free, or else of the first member.

        :param moves: the new peer URLs by member ID.
        """
        free = [member_id for member_id, urls in moves.items() if self._find_member_with_urls(member_id, urls) is None]
        return (free or list(moves))[0]

    def _check_join(self, new: Member, check: JoinCheck) -> t.Iterator[Problem]:
        """Refuse a join if too many voters are down, or if another member has one of the new member's peer URLs."""
        yield from check.refuse_without_voters(new, self.voters, self.up)
        holder = self._find_member_with_urls(new.id, new.peer_urls)
        if holder is not None:
            yield make_refusal("peer-url-taken/join", new.label, urls=",".join(new.peer_urls), holder=holder.label)

    def _find_member_with_urls(self, member_id: str, urls: t.Sequence[str]) -> Member | None:
        """Return another member that is listed with one of the peer URLs, or ``None``. etcd rejects duplicates."""
        others = (member for member in self.members.values() if member.id != member_id)
        return next((member for member in others if set(member.peer_urls) & set(urls)), None)

    def _with_member(self, member: Member) -> Forecast:
        """Return a forecast in which the member is added, or replaces the member with the same ID."""
        return dataclasses.replace(self, members={**self.members, member.id: member})
