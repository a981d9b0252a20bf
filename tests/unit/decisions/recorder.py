# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes down what a run prints, what its modules receive, and what it changes on the controller."""

from __future__ import annotations

import functools
import json
import stat
import textwrap
import threading
import typing as t
from pathlib import Path

from ansible.parsing.plugin_docs import read_docstring

from ansible_collections.quorum.etcd.tests.unit.decisions.masks import Masks
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import SimulatedHosts, address_of
from ansible_collections.quorum.etcd.tests.unit.support.roles import ROOT

_LINE_CHARACTERS = 120
_COLLECTION = "quorum.etcd."
# The planning chooses only these options of an observation.
_OBSERVATION_OPTIONS = ("users", "users_endpoints")
# These options change with the time, with each observation, or with the hosts' code and the known releases.
_HIDDEN_OPTIONS = ("bump", "checksums", "host_tool", "parsed_config_files", "run")


class Recorder:
    """The listener of a ``RolePlayer``, which passes module calls on to simulated hosts."""

    def __init__(self, hosts: SimulatedHosts, directory: Path, *, check_mode: bool) -> None:
        self.lines: list[str] = []
        self.failures: list[str] = []
        self._hosts = hosts
        self._directory = directory
        self._check_mode = check_mode
        self._masks = Masks(directory)
        self._files = _read_files(directory)
        self._task_name = ""
        self._printed: list[str] = []
        self._events: dict[str, list[str]] = {}  # the lines of the current task, by host
        self._last_options: dict[str, Values] = {}  # by module
        self._last_calls: dict[str, str] = {}  # the line of each module's last call in the current task

    def display(self, text: str, *_arguments: t.Any, **_options: t.Any) -> None:
        """Record printed text, except for the progress lines that a background thread prints on a slow machine."""
        if threading.current_thread() is threading.main_thread():
            self._printed.append(text)

    def include(self, file: str, hosts: t.Sequence[str]) -> None:
        self.lines.append(f"INCLUDE {file} on {', '.join(hosts)}")

    def begin_task(self, name: str) -> None:
        self._task_name, self._printed, self._events, self._last_calls = name, [], {}, {}

    def end_task(self, action: str, results: t.Mapping[str, Values]) -> None:
        """Record the task, unless it has had no visible effect."""
        for host, result in results.items():
            self._record_outcome(host, result)
        # Before ansible-core 2.19, an action also prints the message of its failure.
        failures = [result.get("msg") for result in results.values() if result.get("failed")]
        printed = [text for text in self._printed if text not in failures]
        lines = [f"| {line}".rstrip() for text in printed for line in self._masks.apply(text).splitlines()]
        if action == "quorum.etcd.plan":
            (result,) = results.values()
            lines += [self._masks.apply(_format_change(change)) for change in result.get("changes", ())]
        lines += self._format_events()
        lines += self._list_controller_writes()
        if lines:
            self.lines += [f"TASK {self._masks.apply(self._task_name)}", *(f"  {line}" for line in lines)]

    def run_module(self, host: str, module: str, options: Values) -> Values:
        options = json.loads(json.dumps(options))
        if "listening" in options:  # the filter ``intersect`` returns the order of a set
            options["listening"].sort()
        self._add_event(host, self._format_call(host, module, options))
        return self._hosts.run_module(host, module, options, check_mode=self._check_mode)

    def upload(self, host: str, path: str) -> None:
        self._add_event(host, self._masks.apply(f"upload {path}"))

    def download(self, host: str, remote_path: str, path: str) -> None:
        self._add_event(host, f"download {remote_path}")
        Path(path).write_text(self._hosts.read_remote_file(host, remote_path))

    def _add_event(self, host: str, line: str) -> None:
        self._events.setdefault(host, []).append(line)

    def _record_outcome(self, host: str, result: Values) -> None:
        for warning in result.get("warnings", ()):
            self._add_event(host, self._masks.apply(f"WARNING {warning}"))
        if result.get("unreachable"):
            self._add_event(host, "UNREACHABLE")
        elif result.get("failed"):
            assert "This is a bug" not in str(result.get("msg")), result
            self.failures.append(f"{host}: {result.get('msg')}")
            codes = "".join(f" [{refusal['code']}]" for refusal in result.get("refusals", ()))
            self._add_event(host, self._masks.apply(f"FAILED{codes} {result.get('msg')}"))

    def _format_events(self) -> t.Iterator[str]:
        """Yield the lines of the current task, once for all hosts that have the same lines."""
        hosts_by_events: dict[tuple[str, ...], list[str]] = {}
        for host, events in self._events.items():
            hosts_by_events.setdefault(tuple(events), []).append(host)
        for shared_events, hosts in hosts_by_events.items():
            for event in shared_events:
                first, *others = f"{', '.join(hosts)}: {event}".splitlines()
                yield from _wrap(first)
                for line in others:
                    yield from _wrap(line, "    ")

    def _format_call(self, host: str, module: str, options: Values) -> str:
        """Format a call. After the first call of a module, show only the differences from its previous call."""
        name = module.removeprefix(_COLLECTION)
        if name == "server_info":
            observed = {option: options[option] for option in _OBSERVATION_OPTIONS if option in options}
            return " ".join([name, *(f"{option}={self._format(value)}" for option, value in observed.items())])
        defaults = _read_defaults(name)
        shown = {
            option: value
            for option, value in self._without_installed_files(host, name, options).items()
            if not _is_default(value, defaults.get(option)) and option not in _HIDDEN_OPTIONS
        }
        previous, texts = self._last_options.get(name), self._format_values(shown, host)
        self._last_options[name] = texts
        if previous == texts and name in self._last_calls and host not in self._events:
            return self._last_calls[name]  # the hosts share a line
        self._last_calls[name] = f"{name} {_format_differences(previous, texts)}"
        return self._last_calls[name]

    def _format_values(self, values: Values, host: str) -> Values:
        """Return nested dictionaries in a stable order, with all other values as text."""
        return {
            self._masks.apply(key): self._format_values(values[key], host)
            if isinstance(values[key], dict)
            else self._with_placeholders_for_host(self._format(values[key]), host)
            for key in self._masks.sort(values)
        }

    def _without_installed_files(self, host: str, module: str, options: Values) -> Values:
        """Return the options with only the differences between a server's files and the files on the host."""
        installed = self._hosts.world.host(host)
        if module != "server" or installed.environment is None or "environment" not in options:
            return options
        before, after = installed.environment, options["environment"]
        differences = {name: after.get(name) for name in {*before, *after} if before.get(name) != after.get(name)}
        return {
            **options,
            "environment": f"<installed>+{self._format(differences)}" if differences else "<installed>",
            "unit": "<installed>" if options["unit"] == installed.unit else options["unit"],
        }

    def _with_placeholders_for_host(self, text: str, host: str) -> str:
        """Replace the host's name and address in a value that names no other host, so that hosts can share a line."""
        names = {other.name: address_of(other.number) for other in self._hosts.world.hosts}
        if not host or any(name in text or address in text for name, address in names.items() if name != host):
            return text
        return text.replace(host, "<host>").replace(names[host], "<address>")

    def _format(self, value: t.Any) -> str:
        if isinstance(value, dict):
            items = (f"{self._masks.apply(key)}={self._format(value[key])}" for key in self._masks.sort(value))
            return f"{{{' '.join(items)}}}"
        if isinstance(value, list):
            if all(str(item).endswith(".crt") for item in value):  # sorted by the CAs' random digests
                value = self._masks.sort(value)
            return f"[{' '.join(map(self._format, value))}]"
        if not isinstance(value, str):
            return self._masks.apply(json.dumps(value))
        if "\n" in value:
            return self._masks.abbreviate_file(value)
        text = self._masks.apply(value)
        return text if text.startswith("<") or (text and " " not in text) else f'"{text}"'

    def _list_controller_writes(self) -> t.Iterator[str]:
        previous_files, self._files = self._files, _read_files(self._directory)
        for path in self._masks.sort({*previous_files, *self._files}):
            name, before, after = self._masks.apply(path), previous_files.get(path), self._files.get(path)
            if after is None:
                yield f"controller: delete {name}"
            elif before != after:
                content = self._format_content(path, before.text if before else "", after.text)
                yield from _wrap(f"controller: {'change' if before else 'create'} {name} ({after.mode:04o}) {content}")

    def _format_content(self, path: str, before: str, after: str) -> str:
        """Format what is new in a JSON file, or in an existing file with environment variables."""
        if path.endswith(".json"):
            previous = self._format_values(json.loads(before or "{}"), "")
            return _format_differences(previous, self._format_values(json.loads(after), ""))
        if path.endswith(".env") and before:
            return self._masks.apply("; ".join(line for line in after.splitlines() if line not in before.splitlines()))
        return ""


class _File(t.NamedTuple):
    mode: int
    text: str


def _read_files(directory: Path) -> dict[str, _File]:
    """Return everything below a directory by its relative path, which for a directory ends with a slash."""
    files = {}
    for path in directory.rglob("*"):
        name, mode = str(path.relative_to(directory)), stat.S_IMODE(path.stat().st_mode)
        if path.is_dir():
            files[f"{name}/"] = _File(mode, "")
        else:
            files[name] = _File(mode, path.read_text(encoding="latin-1"))
    return files


@functools.cache
def _read_defaults(module: str) -> Values:
    """Return the documented defaults of the options of one of the collection's modules."""
    path = ROOT / f"plugins/modules/{module}.py"
    options = read_docstring(str(path))["doc"]["options"] if path.exists() else {}
    return {name: option.get("default") for name, option in options.items()}


def _is_default(value: t.Any, default: t.Any) -> bool:
    # Before ansible-core 2.19, a template turns a number into a string.
    return value is None or value == default or (default is not None and value == str(default))


def _format_differences(previous: Values | None, texts: Values) -> str:
    """Format options as ``NAME=VALUE``. ``...`` stands for the previous options, and ``-NAME`` drops an option."""
    words = ["..."] if previous else []
    for name, text in texts.items():
        before = (previous or {}).get(name)
        if isinstance(text, dict) and text != before:
            is_similar = isinstance(before, dict) and any(before.get(key) == text[key] for key in text)
            words.append(f"{name}={{{_format_differences(before if is_similar else None, text)}}}")
        elif text != before:
            words.append(f"{name}={text}")
    return " ".join([*words, *(f"-{name}" for name in previous or () if name not in texts)])


def _format_change(change: Values) -> str:
    """Format an entry of ``changes`` in the outcome file."""
    hosts = f" on {', '.join(change['hosts'])}" if change["hosts"] else ""
    flags = ["" if change["certain"] else " (uncertain)", " (removes protection)" * change["removes_protection"]]
    return f"change in {change['cluster']}: [{change['code']}] {change['subject']}{hosts}{''.join(flags)}"


def _wrap(line: str, indent: str = "") -> list[str]:
    return textwrap.wrap(
        line,
        _LINE_CHARACTERS - 2,
        initial_indent=indent,
        subsequent_indent=f"{indent}    ",
        break_long_words=False,
        break_on_hyphens=False,
    )
