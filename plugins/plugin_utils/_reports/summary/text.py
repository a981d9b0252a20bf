# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format the summary at the end of a run, with shortened causes and all remedies. This module does no I/O."""

from __future__ import annotations

import collections
import dataclasses
import re
import textwrap
import typing as t

from ..._planner.member_options import advise_on_combining
from ..._planner.plan import BACKUP, CONVERGE, DEFRAGMENT, DESTROY, FAILOVER, RESTORE, STOP, UNADOPT, Operation
from ..._planner.planned_work import HEALTHY, NOT_HEALTHY, REMOVED, STOPPED, UNKNOWN, PlanRecord, Work
from ..._planner.titles import list_actions, name_hosts
from ..._turn.reports import LEFT_OUT_PREFIX, USERS_PREFIX
from .judge import IN_OTHER_CLUSTER, MEMBER_STATES, REMOVED_EARLIER, ClusterState, Failure, Progress

_COLUMNS = 120
_LABEL_COLUMNS = 14
_MAX_CAUSE_LINES = 7
_MAX_REPORT_LINES = 8
_MAX_DISTINCT_FAILURES = 2
_NAMES_A_RUN = re.compile(r"\bagain\b|quorum\.etcd\.")
_STATE_ORDER = (*MEMBER_STATES, REMOVED_EARLIER, IN_OTHER_CLUSTER)
_SERVICE = {True: "serves clients", False: "does NOT serve clients", None: "it is unknown whether the cluster serves"}
_RUN_NAMES: dict[Operation, str] = {
    CONVERGE: "the run",
    DEFRAGMENT: "the defragmentation",
    DESTROY: "the removal",
    UNADOPT: "the return",
}
_PENDING_RESTORE = (
    "The restore has not taken effect, but hosts may already have the restored data. With fencing, only a run can "
    "complete the restore. Without fencing, it completes when most of these hosts start etcd, for example at boot. If "
    "the previous cluster returns first, quorum.etcd.status says how to keep that cluster."
)
_STILL_PENDING = (
    "A restore or a failover has not taken effect, and this run does not complete it. Repeat the command that has "
    "failed, or see the finding restore-pending above."
)
_NOT_LEFT_OUT_YET = (
    "The following applies only once the restore has taken effect. Until then, the previous cluster may serve clients."
)
_AFTER_FAILOVER = "Point the applications at the members in this data center."


@dataclasses.dataclass(frozen=True)
class Summary:
    """What a run has done with one cluster, or with the hosts of a play for DNS, which have no ``state``.

    :ivar reports: the lines that steps have reported, such as the revision of a backup.
    :ivar command: the command line for another playbook on the same hosts, with ``{}`` for its short name.
    :ivar dns_work: what the plays for DNS have done.
    :ivar dns_advice: what remains to be done about the SRV records.
    :ivar reminders: what remains to be done about drained members, and unreachable hosts that the run did not need.
    :ivar finding_codes: the codes of the findings that the plan has reported.
    """

    subject: str
    operation: Operation = CONVERGE
    progress: Progress = dataclasses.field(default_factory=Progress)
    failures: tuple[Failure, ...] = ()
    state: ClusterState | None = None
    record: PlanRecord = dataclasses.field(default_factory=PlanRecord)
    reports: tuple[str, ...] = ()
    check_mode: bool = False
    command: str = ""
    dns_work: tuple[Work, ...] = ()
    reminders: tuple[str, ...] = ()
    dns_advice: str = ""
    finding_codes: tuple[str, ...] = ()


def format_summaries(summaries: t.Iterable[Summary]) -> str:
    """Format the summaries, with the failures last."""
    ordered = sorted(summaries, key=lambda summary: bool(summary.failures))
    advice = [remedy for summary in ordered for failure in summary.failures for remedy in failure.remedies]
    advice += [report for summary in ordered for report in summary.reports]
    return "\n".join([*map(format_summary, ordered), *_paragraphs("options", advise_on_combining(advice))])


def format_summary(summary: Summary) -> str:
    """Format one summary as a title and labelled paragraphs."""
    progress, failures = summary.progress, summary.failures
    is_complete = bool(progress.done) and not (progress.not_done or progress.unknown or summary.check_mode)
    reports = [line for line in summary.reports if not line.startswith((LEFT_OUT_PREFIX, USERS_PREFIX))]
    users = [line.removeprefix(USERS_PREFIX) for line in summary.reports if line.startswith(USERS_PREFIX)]
    lines = [
        f"summary of {summary.subject}: {_make_title(summary)}",
        *_format_work("would do" if summary.check_mode else "done", progress.done),
        *_label("done", ["nothing"] if progress.not_done and not progress.done else []),
        *_format_work("not done", progress.not_done),
        *_format_work("maybe done", progress.unknown),
        *_format_work("DNS to do" if summary.check_mode else "DNS done", summary.dns_work),
        *_paragraphs("source", [summary.record.source]),
        *_paragraphs("data" if summary.record.source else "result", reports, _MAX_REPORT_LINES),
        *_paragraphs("users", users),
        *_paragraphs("last state", [_describe_state(summary, has_changed=is_complete)]),
        *_label("members", [line.strip() for line in summary.record.members if is_complete and not failures]),
        *_paragraphs("cause", _list_causes(failures), _MAX_CAUSE_LINES),
        *_paragraphs("pending", [_PENDING_RESTORE] if _leaves_restore_pending(summary) else []),
        *_paragraphs("pending", [_STILL_PENDING] if _skips_pending_restore(summary) else []),
        *_paragraphs("left out", _describe_left_out(summary)),
        *_paragraphs("clients", _advise_applications(summary)),
        *_paragraphs("CA files", [summary.record.ca_files_advice]),
        *_paragraphs("CA next", _advise_on_ca_rotation(summary)),
        *_paragraphs("DNS next", [summary.dns_advice]),
        # The next steps are never cut off, because each omitted remedy would cost the user another run.
        *_paragraphs("next", [*_list_remedies(failures), *summary.reminders]),
    ]
    label, step = _choose_next_step(summary)
    return "\n".join([*lines, *_label(label, [step] if step else [])])


def _make_title(summary: Summary) -> str:
    """Return the outcome in a few words."""
    progress = summary.progress
    errors = [failure for failure in summary.failures if not failure.is_unreachable or failure.host in _hosts(progress)]
    run = "the dry run" if summary.check_mode else _RUN_NAMES.get(summary.operation, f"the {summary.operation}")
    has_changed = bool(progress.done or summary.dns_work) and not summary.check_mode
    has_backup = summary.operation == BACKUP and progress.done and not (progress.not_done or progress.unknown)
    if has_backup and summary.failures:
        return f"{run} has succeeded without {name_hosts(failure.host for failure in summary.failures)}"
    causes = [failure for failure in errors if failure.is_refusal or not failure.follows]
    if causes and all(failure.is_refusal for failure in causes):
        return f"{run} was REFUSED, and nothing {'more ' if has_changed else ''}was changed"
    if errors:
        is_untouched = summary.check_mode or (summary.state is not None and not _hosts(progress) and not has_changed)
        return f"{run} has FAILED" + (", and nothing was changed" if is_untouched else "")
    unreachable = name_hosts(failure.host for failure in summary.failures)
    outcome = f"is INCOMPLETE without {unreachable}" if unreachable else "has succeeded"
    return f"{run} {outcome}" + ("" if has_changed else ", and nothing was changed")


def _hosts(progress: Progress) -> set[str]:
    return {work.host for work in (*progress.done, *progress.not_done, *progress.unknown)}


def _format_work(label: str, work: t.Iterable[Work]) -> list[str]:
    """Give each action its own line, and indent the rest of an action that is too long for that line."""
    counts = collections.Counter((each.phrase, each.host) for each in work)
    counted = [(phrase + (f" ({count} times)" if count > 1 else ""), host) for (phrase, host), count in counts.items()]
    return _label(label, _wrap(list_actions(counted), hanging_indent="  "))


def _describe_state(summary: Summary, *, has_changed: bool) -> str:
    """Return whether the cluster serves, and the state of its members."""
    state = summary.state
    if state is None:
        return "the plays for DNS have not changed any etcd server" if summary.failures else ""
    members = {
        name: NOT_HEALTHY if kind == HEALTHY and name in state.without_data else kind
        for name, kind in state.members.items()
    }
    by_state = {kind: [name for name in members if members[name] == kind] for kind in _STATE_ORDER}
    groups = [f"{kind}: {name_hosts(names)}" for kind, names in by_state.items() if names]
    if not groups:
        is_removed = REMOVED in state.members.values() or summary.operation == DESTROY
        if state.hosts_with_other_etcd and not is_removed:
            return f"this cluster has no member yet, but another etcd runs on {name_hosts(state.hosts_with_other_etcd)}"
        return "no server is left" if is_removed else "no server was found"
    if set(state.members.values()) == {UNKNOWN} and not _hosts(summary.progress):
        return "unknown, because the run has not observed any member"
    # A run that disarms an alarm does not observe the cluster again.
    alarms = [f"alarm {kind}" for kind in state.alarms if not (has_changed and kind == "NOSPACE")]
    service = "serves only reads" if alarms and state.serves else _SERVICE[state.serves]
    if has_changed and state.alarms and summary.operation != DEFRAGMENT:
        alarms = [f"alarm {kind} before the run" for kind in state.alarms]
    return "; ".join([service, *alarms, *groups])


def _list_root_failures(failures: t.Sequence[Failure]) -> list[Failure]:
    """Return the failures that do not only follow from another failure, with the unreachable hosts last."""
    roots = [failure for failure in failures if not failure.follows] or failures
    return sorted(roots, key=lambda each: each.is_unreachable)


def _group_failures(failures: t.Sequence[Failure]) -> list[tuple[Failure, list[str]]]:
    """Return each distinct root failure with its hosts."""
    groups: dict[tuple[str, ...], tuple[Failure, list[str]]] = {}
    for failure in _list_root_failures(failures):
        groups.setdefault(failure.causes, (failure, []))[1].append(failure.host)
    return list(groups.values())


def _list_causes(failures: t.Sequence[Failure]) -> list[str]:
    """Return the causes of the first failures, and the names of the other hosts that have failed."""
    groups, causes = _group_failures(failures), []
    for failure, hosts in groups[:_MAX_DISTINCT_FAILURES]:
        is_refused_plan = failure.is_refusal and not failure.is_about_host
        is_about_cluster = is_refused_plan or failure.is_on_controller or failure.causes[0].startswith("cluster ")
        prefix = "" if is_about_cluster else f"on {name_hosts(hosts)}: "
        causes += [prefix + failure.causes[0], *failure.causes[1:]]
    others = [host for _failure, hosts in groups[_MAX_DISTINCT_FAILURES:] for host in hosts]
    return [*causes, *([f"{name_hosts(others)} failed too, see above."] if others else [])]


def _list_remedies(failures: t.Sequence[Failure]) -> list[str]:
    """Return the distinct remedies of all failures, ending with the request to run again if they name no run."""
    remedies = list(dict.fromkeys(remedy for failure in _list_root_failures(failures) for remedy in failure.remedies))
    if not failures or any(map(_NAMES_A_RUN.search, remedies)):
        return remedies
    if not remedies:
        return ["Correct what the cause names, and run the same command again."]
    return [*remedies[:-1], f"{remedies[-1]} Then run the same command again."]


def _leaves_restore_pending(summary: Summary) -> bool:
    """Return whether a restore has failed in the turn that replaces the data, before any member was healthy."""
    if summary.record.kind != RESTORE or summary.check_mode or summary.record.restores_copy:
        return False
    progress = summary.progress
    stages = {work.stage for work in (*progress.not_done, *progress.unknown) if work.effect == HEALTHY}
    has_begun = any(failure.stage in (*stages, None) and not failure.follows for failure in summary.failures)
    return bool(stages) and has_begun and not any(work.effect == HEALTHY for work in progress.done)


def _skips_pending_restore(summary: Summary) -> bool:
    """Return whether a run has found a pending restore, and has planned neither to start nor to remove any server."""
    return "restore-pending" in summary.finding_codes and not any(work.effect for work in summary.record.work)


def _has_restored(summary: Summary) -> bool:
    """Return whether any member has started with restored data."""
    return summary.record.kind == RESTORE and any(work.effect == HEALTHY for work in summary.progress.done)


def _describe_left_out(summary: Summary) -> list[str]:
    """Return the reports about the previous members, which fencing does not stop before the restore takes effect."""
    reports = [line.removeprefix(LEFT_OUT_PREFIX) for line in summary.reports if line.startswith(LEFT_OUT_PREFIX)]
    if reports and summary.failures and not (_has_restored(summary) or summary.record.restores_copy):
        return [_NOT_LEFT_OUT_YET, *reports]
    return reports


def _advise_applications(summary: Summary) -> list[str]:
    """Return what applications must do, once any member has started with restored data."""
    if not _has_restored(summary) or summary.check_mode or summary.record.restores_copy:
        return []
    from ..._planner.snapshots.restore import CLIENT_ADVICE  # imported late: few runs need it

    return [f"{_AFTER_FAILOVER} {CLIENT_ADVICE}" if summary.operation == FAILOVER else CLIENT_ADVICE]


def _advise_on_ca_rotation(summary: Summary) -> list[str]:
    """Return the next step of a CA rotation, if a rotation is in progress."""
    advice = summary.record.ca_failure_advice if summary.failures else summary.record.ca_rotation_advice
    return list(filter(None, [summary.record.rejected_clients, advice])) if advice else []


def _choose_next_step(summary: Summary) -> tuple[str, str]:
    """Return the label and the text of the last line, which is never wrapped because it may be a command."""
    status = summary.command.replace("{}", "status")
    if summary.failures or (_skips_pending_restore(summary) and not summary.progress.done):
        return "status", status
    if not summary.progress.done and _is_left_stopped(summary):
        return "to start", summary.command.replace("{}", "site")
    if not (summary.progress.done or summary.dns_work or summary.reminders or _advise_on_ca_rotation(summary)):
        findings = f"Follow the remedies of the findings above: {', '.join(summary.finding_codes)}."
        return "next", findings if summary.finding_codes else f"nothing. To see the details: {status}"
    if summary.check_mode and (summary.progress.done or summary.dns_work):
        consent = ", and with -e etcd_allow_data_loss=true" if summary.record.lacks_consent else ""
        return "next", f"To make these changes, run the same command without --check{consent}."
    if summary.operation == STOP:
        return "to start", summary.command.replace("{}", "site")
    if summary.operation == DESTROY:
        return "next", "Remove the hosts from the inventory. Otherwise, quorum.etcd.site creates a new cluster."
    if summary.operation == UNADOPT:
        return "next", "Manage the servers with their previous tool."
    return "to check", status


def _is_left_stopped(summary: Summary) -> bool:
    """Return whether stopped members keep the cluster from serving, as after ``--tags install`` or a second stop."""
    state = summary.state
    has_stopped_members = state is not None and state.serves is False and STOPPED in state.members.values()
    return has_stopped_members and summary.operation in (CONVERGE, STOP)


def _paragraphs(label: str, texts: t.Iterable[str], max_lines: int | None = None) -> list[str]:
    """Wrap texts next to a label. The result is empty without any text."""
    return _label(label, _wrap(texts, max_lines))


def _wrap(texts: t.Iterable[str], max_lines: int | None = None, hanging_indent: str = "") -> list[str]:
    """Break texts into lines that fit next to a label."""
    wrapper = textwrap.TextWrapper(
        _COLUMNS - _LABEL_COLUMNS, subsequent_indent=hanging_indent, break_long_words=False, break_on_hyphens=False
    )
    lines = [line for text in texts for line in wrapper.wrap(text)]
    if max_lines is not None and len(lines) > max_lines:
        lines[max_lines - 1 :] = ["[The rest is in the output above.]"]
    return lines


def _label(label: str, lines: t.Iterable[str]) -> list[str]:
    """Indent lines, and put a label before the first line."""
    return [("" if number else f"  {label}:").ljust(_LABEL_COLUMNS) + line for number, line in enumerate(lines)]
