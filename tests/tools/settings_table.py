# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generate ``plugins/plugin_utils/_desired/settings/settings_table.json`` from an etcd binary of each minor version.

    .venv/bin/python tests/tools/settings_table.py 3.4.23=.../etcd 3.5.35=.../etcd 3.6.16=.../etcd 3.7.3=.../etcd

The names of flags come from ``--help`` and from ``UNDOCUMENTED``. The type of a flag is probed: if etcd accepts a
value, ``etcd --NAME=VALUE --version`` prints the version, and otherwise prints an error. The constants of this file
have the facts that no binary reveals. They are checked against the binaries where that is possible.
"""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys
import typing as t

TABLE = pathlib.Path(__file__).parents[2] / "plugins" / "plugin_utils" / "_desired" / "settings" / "settings_table.json"

# Flags that exist without being in --help of the versions that have them.
UNDOCUMENTED = (
    "config-file",
    "enable-grpc-gateway",
    "experimental-enable-lease-checkpoint-persist",
    "experimental-warning-unary-request-duration",
    "force-new-cluster",
    "log-output",
    "unsafe-no-fsync",
    "warning-unary-request-duration",
)

# Flags that only print something.
NOT_SETTINGS = ("help", "h", "version")

# Flags that the probed binaries are too old to have, as (type, first version, last version, defaults).
FLAGS_OF_NEWER_RELEASES = {"next-cluster-version-compatible": ("bool", "3.4.31", "3.4", {"3.4": "false"})}

# Patch releases that brought a flag to a line that had been released without it (etcd's changelogs and sources).
FLOORS: dict[str, dict[str, int]] = {
    "auth-token-ttl": {"3.4": 10},
    "experimental-compact-hash-check-enabled": {"3.5": 5},
    "experimental-compact-hash-check-time": {"3.5": 5},
    "experimental-compaction-sleep-interval": {"3.5": 16},
    "experimental-distributed-tracing-sampling-rate": {"3.5": 11},
    "experimental-enable-lease-checkpoint-persist": {"3.4": 20, "3.5": 2},
    "experimental-snapshot-catchup-entries": {"3.5": 14},
    "experimental-stop-grpc-service-on-defrag": {"3.5": 14},
    "experimental-warning-apply-duration": {"3.4": 16},
    "experimental-watch-progress-notify-interval": {"3.4": 11},
    "listen-client-http-urls": {"3.4": 25, "3.5": 8},
    "max-concurrent-streams": {"3.4": 20, "3.5": 5},
    "tls-max-version": {"3.4": 25, "3.5": 8},
    "tls-min-version": {"3.4": 25, "3.5": 8},
    "unsafe-no-fsync": {"3.4": 10},
}

# The allowed values of flags, each with its first and last version. An empty string means no limit. etcd checks most
# of these values only after it has parsed the flags, and some never: it treats an invalid `metrics` as `basic`.
CHOICES: dict[str, dict[str, tuple[str, str]]] = {
    "auto-compaction-mode": {"periodic": ("", ""), "revision": ("", "")},
    "backend-bbolt-freelist-type": {"array": ("", ""), "map": ("", "")},
    "discovery-fallback": {"exit": ("", ""), "proxy": ("", "3.5")},
    "experimental-backend-bbolt-freelist-type": {"array": ("", ""), "map": ("", "")},
    "initial-cluster-state": {"existing": ("", ""), "new": ("", "")},
    "log-format": {"console": ("", ""), "json": ("", "")},
    "log-level": {
        "debug": ("", ""),
        "error": ("", ""),
        "fatal": ("", ""),
        "info": ("", ""),
        "panic": ("", ""),
        "warn": ("", ""),
    },
    "logger": {"capnslog": ("", "3.4"), "zap": ("", "")},
    "metrics": {"basic": ("", ""), "extensive": ("", "")},
    "proxy": {"off": ("", ""), "on": ("", ""), "readonly": ("", "")},
    "tls-max-version": {"TLS1.2": ("", ""), "TLS1.3": ("", "")},
    "tls-min-version": {"TLS1.2": ("", ""), "TLS1.3": ("", "")},
    "v2-deprecation": {
        "gone": ("", ""),
        "not-yet": ("", "3.5"),
        "write-only": ("", ""),
        "write-only-drop-data": ("", ""),
        "write-only-skip-check": ("3.5.32 3.6.13", ""),
    },
}

LISTS = (
    "cipher-suites",
    "client-cert-allowed-hostname",
    "discovery-endpoints",
    "host-whitelist",
    "log-outputs",
    "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname",
)

PATHS = re.compile(r"(-file|-dir)$|^discovery-(cacert|cert|key)$")

# The successor of a setting: another setting, or `feature-gates=NAME`.
REPLACED: dict[str, str] = {
    "debug": "log-level",
    "experimental-compact-hash-check-enabled": "feature-gates=CompactHashCheck",
    "experimental-enable-lease-checkpoint": "feature-gates=LeaseCheckpoint",
    "experimental-enable-lease-checkpoint-persist": "feature-gates=LeaseCheckpointPersist",
    "experimental-initial-corrupt-check": "feature-gates=InitialCorruptCheck",
    "experimental-stop-grpc-service-on-defrag": "feature-gates=StopGRPCServiceOnDefrag",
    "experimental-txn-mode-write-with-shared-buffer": "feature-gates=TxnModeWriteWithSharedBuffer",
    "log-output": "log-outputs",
}

# Why a setting without a successor is gone.
NOTES: dict[str, str] = {
    "discovery": "The v2 discovery protocol is gone.",
    "discovery-proxy": "The v2 discovery protocol is gone.",
    "enable-v2": "Before the upgrade, members must run without it: run with the present etcd_version first.",
    "experimental-enable-v2v3": "The v2 API is gone.",
    "log-package-levels": "It belonged to the capnslog logger.",
    "next-cluster-version-compatible": "It is for a downgrade to 3.4.",
    "proxy": "The v2 proxy is gone; `etcd gateway` forwards connections.",
    "proxy-dial-timeout": "The v2 proxy is gone.",
    "proxy-failure-wait": "The v2 proxy is gone.",
    "proxy-read-timeout": "The v2 proxy is gone.",
    "proxy-refresh-interval": "The v2 proxy is gone.",
    "proxy-write-timeout": "The v2 proxy is gone.",
}

GATE_LINE = re.compile(r"^\s+([A-Z]\w+)=true\|false \(\w+ - default=(true|false)\)")
HELP_LINE = re.compile(r"^\s+--([a-z0-9][a-z0-9.-]*)(?:[ =](.*))?$")
DURATION = re.compile(r"(\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+|0")


class Binary(t.NamedTuple):
    """An etcd binary and its version."""

    version: str
    path: str

    @property
    def line(self) -> str:
        return self.version.rpartition(".")[0]

    def run(self, *arguments: str) -> tuple[int, str]:
        done = subprocess.run(
            [self.path, *arguments],
            capture_output=True,
            text=True,
            timeout=20,
            check=False,
            env={},
            stdin=subprocess.DEVNULL,
        )
        return done.returncode, done.stdout + done.stderr

    def accepts(self, name: str, value: str) -> tuple[bool, str]:
        """Return whether etcd accepts ``--name=value``, and the output of etcd."""
        code, output = self.run(f"--{name}={value}", "--version")
        return code == 0, output


def probe_type(binary: Binary, name: str) -> str | None:
    """Derive the type of a flag from etcd's errors for different values. Return ``None`` for an unknown flag."""
    is_accepted, error = binary.accepts(name, "x")
    if f"flag provided but not defined: -{name}" in error:
        return None
    if "invalid boolean value" in error:
        return "bool"
    if is_accepted:
        return "string"
    if "missing bool value for" in error:
        return "feature-gates"
    for value, kind in (("1s", "duration"), ("-1", "int"), ("1", "uint"), ("http://127.0.0.1:1", "urls")):
        if binary.accepts(name, value)[0]:
            return kind
    return "choice"


def refine_type(name: str, kind: str) -> str:
    """Return a more specific type for a flag that accepts any text, if such a type is known."""
    if name in CHOICES:
        return "choice"
    if kind == "choice":
        raise SystemExit(f"{name}: what values does it take? Add them to CHOICES.")
    if kind == "string" and name in LISTS:
        return "strings"
    if kind == "string" and PATHS.search(name):
        return "path"
    return kind


def shown_default(kind: str, text: str) -> str:
    """Return the default from ``--help``, or an empty string if the default is not a value of the flag's type."""
    text = text.strip().split(" (")[0].strip("'")
    shapes = {"bool": r"true|false", "int": r"-?\d+", "uint": r"\d+", "duration": DURATION.pattern}
    return text if re.fullmatch(shapes.get(kind, ".*"), text) else ""


def probe_binaries(binaries: t.Sequence[Binary]) -> tuple[dict[str, t.Any], dict[str, t.Any]]:
    """Return the rows for the settings, and the rows for the feature gates."""
    helps: dict[Binary, dict[str, str]] = {}
    gates: dict[str, dict[str, str]] = {}
    for binary in binaries:
        lines = binary.run("--help")[1].splitlines()
        helps[binary] = {found[1]: found[2] or "" for found in map(HELP_LINE.match, lines) if found}
        gates[binary.line] = {found[1]: found[2] for found in map(GATE_LINE.match, lines) if found}
    names = sorted(set().union(UNDOCUMENTED, *helps.values()) - set(NOT_SETTINGS))
    rows = {}
    for name in names:
        kinds = {binary: probe_type(binary, name) for binary in binaries}
        binaries_with_flag = [binary for binary in binaries if kinds[binary]]
        if not binaries_with_flag:
            continue
        if len({kinds[binary] for binary in binaries_with_flag}) > 1:
            print(f"{name}: its type changed: {[(b.version, kinds[b]) for b in binaries_with_flag]}", file=sys.stderr)
        kind = refine_type(name, kinds[binaries_with_flag[-1]] or "")
        defaults = {binary.line: shown_default(kind, helps[binary].get(name, "")) for binary in binaries_with_flag}
        rows[name] = (
            kind,
            first_versions(name, binaries, binaries_with_flag),
            last_version(binaries, binaries_with_flag),
            defaults,
        )
    rows = dict(sorted({**FLAGS_OF_NEWER_RELEASES, **rows}.items()))
    gate_rows = {}
    for gate in sorted(set().union(*gates.values())):
        lines = [binary.line for binary in binaries if gate in gates[binary.line]]
        gate_rows[gate] = (lines[0], "" if lines[-1] == binaries[-1].line else lines[-1], gates[lines[-1]][gate])
    return rows, gate_rows


def first_versions(name: str, binaries: t.Sequence[Binary], binaries_with_flag: t.Sequence[Binary]) -> str:
    """Return the first versions with a flag. ``3.4.25 3.5.8`` means from 3.4.25, from 3.5.8, and all later lines."""
    floors = FLOORS.get(name, {})
    for binary in binaries:
        patch = int(binary.version.rpartition(".")[2])
        if binary.line in floors and (patch >= floors[binary.line]) != (binary in binaries_with_flag):
            raise SystemExit(f"{name}: FLOORS and etcd {binary.version} disagree")
    first = binaries_with_flag[0].line
    words = [f"{line}.{patch}" for line, patch in sorted(floors.items())]
    return " ".join(words) if words and words[0] <= f"{first}.9" else " ".join([first, *words])


def last_version(binaries: t.Sequence[Binary], binaries_with_flag: t.Sequence[Binary]) -> str:
    """Return the last minor version with a flag, or an empty string if the newest version has the flag."""
    return "" if binaries_with_flag[-1] == binaries[-1] else binaries_with_flag[-1].line


def oldest_default(defaults: t.Mapping[str, str]) -> str:
    """Return the default of the oldest version that shows a default."""
    return next((default for default in defaults.values() if default), "")


def replacement(name: str, rows: t.Mapping[str, t.Any]) -> str:
    plain = name[len("experimental-") :] if name.startswith("experimental-") else ""
    return REPLACED.get(name) or (plain if plain in rows else "")


def build_table(
    binaries: t.Sequence[Binary], rows: t.Mapping[str, t.Any], gates: t.Mapping[str, t.Any]
) -> dict[str, t.Any]:
    """Return the content of the table, which ``settings_table.py`` in ``plugins`` describes."""
    changed_defaults: dict[str, dict[str, str]] = {}
    for name, (_kind, _first, _last, defaults) in rows.items():
        current = oldest_default(defaults)
        for line, default in defaults.items():
            if default and default != current:
                changed_defaults.setdefault(name, {})[line] = current = default
    settings = {
        name: (kind, first, last, oldest_default(defaults)) for name, (kind, first, last, defaults) in rows.items()
    }
    return {
        "releases": [binary.version for binary in binaries],
        "settings": settings,
        "changed_defaults": changed_defaults,
        "choices": {name: values for name, values in sorted(CHOICES.items()) if name in rows},
        "replaced_by": {name: replacement(name, rows) for name in rows if replacement(name, rows)},
        "notes": {name: note for name, note in sorted(NOTES.items()) if name in rows},
        "gates": gates,
    }


def format_table(parts: t.Mapping[str, t.Any]) -> str:
    """Format the table as JSON, with one line for each setting."""
    texts = []
    for part, content in parts.items():
        text = json.dumps(content, ensure_ascii=False)
        if isinstance(content, dict):
            rows = (f"    {json.dumps(name)}: {json.dumps(row, ensure_ascii=False)}" for name, row in content.items())
            text = "{\n" + ",\n".join(rows) + "\n  }"
        texts.append(f"  {json.dumps(part)}: {text}")
    return "{\n" + ",\n".join(texts) + "\n}\n"


def main() -> None:
    binaries = sorted(
        (Binary(*argument.split("=", 1)) for argument in sys.argv[1:]),
        key=lambda binary: [int(number) for number in binary.version.split(".")],
    )
    if not binaries:
        raise SystemExit(__doc__)
    for binary in binaries:
        if f"etcd Version: {binary.version}\n" not in binary.run("--version")[1]:
            raise SystemExit(f"{binary.path} is not etcd {binary.version}")
    TABLE.write_text(format_table(build_table(binaries, *probe_binaries(binaries))), encoding="utf-8")


if __name__ == "__main__":
    main()
