# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces the restic binary with a fast fake that stores entries as plain directories."""

from __future__ import annotations

import datetime as dt
import json
import shutil
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic

ENVIRONMENT = {"RESTIC_REPOSITORY": "plain"}


class PlainRestic:
    """A fake that replaces restic in all instances of ``Restic``.

    ``calls`` records the subcommands that were run. ``clock`` provides the time of new entries. If ``removes`` is
    false, ``forget`` succeeds without removing anything. ``warnings`` is the stderr of every call.
    """

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self._directory = directory
        self.entries: list[dict[str, t.Any]] = []
        self.calls: list[str] = []
        self.clock: t.Callable[[], float] = time.time
        self.removes = True
        self.warnings = ""
        monkeypatch.setattr(Restic, "_run", lambda _self, *words, **_options: (0, self._answer(*words), self.warnings))

    def _answer(self, command: str, *words: str) -> str:
        self.calls.append(command)
        options: dict[str, list[str]] = {"--host": [], "--tag": [], "--exclude": [], "--target": []}
        arguments, remaining = [], iter(words)
        for word in remaining:
            if word in options:
                options[word].append(next(remaining))
            elif not word.startswith("--"):
                arguments.append(word)
        if command == "backup":
            self._add(arguments, options)
        elif command == "snapshots":
            filters = [set(tags.split(",")) for tags in options["--tag"]]
            of_host = (entry for entry in self.entries if options["--host"] in ([], [entry["hostname"]]))
            return json.dumps([entry for entry in of_host if any(tags <= set(entry["tags"]) for tags in filters)])
        elif command == "dump":
            return (self._directory / arguments[0] / arguments[1].lstrip("/")).read_text()
        elif command == "restore":
            shutil.copytree(self._directory / arguments[0], options["--target"][0], dirs_exist_ok=True)
        elif command == "forget" and self.removes:
            self.entries = [entry for entry in self.entries if entry["id"] not in arguments]
        return json.dumps({"id": 64 * "a", "total_size": 1})

    def _add(self, paths: t.Sequence[str], options: t.Mapping[str, list[str]]) -> None:
        entry_id = f"{len(self.calls):08x}"
        for path in map(Path, paths):
            target = self._directory / entry_id / path.relative_to("/")
            target.parent.mkdir(parents=True, exist_ok=True)
            if path.is_dir():
                shutil.copytree(path, target)
            else:
                shutil.copy(path, target)
        entry = {"id": entry_id, "hostname": options["--host"][0], "paths": list(paths), "tags": options["--tag"]}
        stored_at = dt.datetime.fromtimestamp(self.clock(), dt.timezone.utc).isoformat()
        self.entries.append({**entry, "excludes": options["--exclude"], "time": stored_at})

    def as_released(self) -> None:
        """Remove the excludes and timeline tags, which earlier versions of the collection did not store."""
        for entry in self.entries:
            del entry["excludes"]
            entry["tags"] = [tag for tag in entry["tags"] if not tag.startswith("timeline=")]
