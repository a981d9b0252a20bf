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

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic

ENVIRONMENT = {"RESTIC_REPOSITORY": "plain"}
_OPTIONS_WITH_VALUES = ("--host", "--tag", "--exclude", "--include", "--target", "--parent")


class PlainRestic:
    """A fake that replaces restic in all instances of ``Restic``.

    ``calls`` records the subcommands that were run, and ``restored`` the names of the files that they have restored.
    ``clock`` provides the time of new entries. If ``removes`` is
    false, ``forget`` succeeds without removing anything. ``warnings`` is the stderr of every call.
    """

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self._directory = directory
        self.entries: list[dict[str, t.Any]] = []
        self.calls: list[str] = []
        self.restored: list[str] = []
        self.index_files = 0
        self.clock: t.Callable[[], float] = time.time
        self.removes = True
        self.warnings = ""
        monkeypatch.setattr(Restic, "_run", lambda _self, *words, **_options: (0, self._answer(*words), self.warnings))

    def _answer(self, command: str, *words: str) -> str:
        self.calls.append(command)
        options: dict[str, list[str]] = {name: [] for name in _OPTIONS_WITH_VALUES}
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
            self._restore(arguments[0], options["--target"][0], options["--include"])
        elif command == "ls":
            files = self._list_files(arguments[0]).items()
            return "\n".join(
                json.dumps({"type": "file", "path": path, "size": file.stat().st_size}) for path, file in files
            )
        elif command == "list":
            index_ids = (f"{number:x}" for number in range(self.index_files))
            return "\n".join(index_ids if arguments == ["index"] else (entry["id"] for entry in self.entries))
        elif command == "prune":
            self.index_files = 1
        elif command == "forget" and self.removes:
            self.entries = [entry for entry in self.entries if entry["id"] not in arguments]
        return json.dumps({"id": 64 * "a", "total_size": 1})

    def _list_files(self, entry_id: str) -> dict[str, Path]:
        """Return the files of an entry by their stored paths."""
        if not any(entry["id"] == entry_id for entry in self.entries):
            raise SnapshotError(f"no matching ID found for {entry_id}")
        root = self._directory / entry_id
        return {f"/{file.relative_to(root)}": file for file in root.rglob("*") if file.is_file()}

    def _restore(self, entry_id: str, target: str, patterns: t.Sequence[str]) -> None:
        includes = tuple(pattern.replace("\\", "") + "/" for pattern in patterns) or ("/",)
        for path, file in self._list_files(entry_id).items():
            if f"{path}/".startswith(includes):
                Path(target + path).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(file, target + path)
                self.restored.append(file.name)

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
        self.index_files += 1
        self.entries.append(
            {
                **entry,
                "parent": next(iter(options["--parent"]), ""),
                "excludes": options["--exclude"],
                "time": stored_at,
            }
        )

    def as_released(self) -> None:
        """Remove the excludes and timeline tags, which earlier versions of the collection did not store."""
        for entry in self.entries:
            del entry["excludes"]
            entry["tags"] = [tag for tag in entry["tags"] if not tag.startswith("timeline=")]
