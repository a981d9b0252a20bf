#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write to a cluster continuously, and verify afterwards that no acknowledged write is missing.

    tests/lab/writer.py start FILE URL...     write in the background, and return after the first acknowledged write
    tests/lab/writer.py stop FILE             stop the background writer, if it is running
    tests/lab/writer.py verify FILE URL...    read all acknowledged writes, and report the longest gap between them
    tests/lab/writer.py run FILE URL...       write in the foreground, until SIGTERM

Each write has its own key, and a timeout of 0.3 seconds. After a failure, the next key goes to the next member. FILE
gets a line for each write as soon as its outcome is known:

    run PREFIX CLOCK WALL    the first line: the prefix of the keys, and the start on the monotonic and the wall clock
    ack NUMBER CLOCK         the write was acknowledged, so its key must exist
    err NUMBER CLOCK WHY     the write was not acknowledged, so its key may or may not exist
    end CLOCK                the writer has stopped

The user is taken from ETCDCTL_USER (NAME:PASSWORD). For HTTPS, the files in ETCDCTL_CACERT, ETCDCTL_CERT and
ETCDCTL_KEY are read again for each connection.

The program uses only the standard library, so that it shares no code with the collection that it checks.
"""

from __future__ import annotations

import argparse
import base64
import http.client
import itertools
import json
import os
import secrets
import signal
import ssl
import subprocess
import sys
import time
import types
import typing as t
import urllib.parse
from pathlib import Path

WRITE_TIMEOUT_SECONDS = 0.3
LOGIN_TIMEOUT_SECONDS = 2.0  # etcd hashes the password, which takes half a second on a busy machine
PAUSE_SECONDS = 0.01
LIFETIME_SECONDS = 900.0
KEYS_PER_READ = 2000
READ_TIMEOUT_SECONDS = 10.0
START_TIMEOUT_SECONDS = 15.0
REQUEST_ERRORS = (OSError, http.client.HTTPException, ValueError)


class User:
    """An etcd user and its token. Every member accepts the token until that member restarts."""

    def __init__(self) -> None:
        self.name, _colon, self.password = os.environ.get("ETCDCTL_USER", "").partition(":")
        self.token = ""


class Gateway:
    """A persistent connection to one member's HTTP/JSON gateway."""

    def __init__(self, url: str, timeout: float, user: User) -> None:
        self._url = urllib.parse.urlsplit(url)
        self._timeout = timeout
        self._connection = self._connect()
        self._user = user

    def _connect(self) -> http.client.HTTPConnection:
        host, port = self._url.hostname or "", self._url.port
        if self._url.scheme != "https":
            return http.client.HTTPConnection(host, port, timeout=self._timeout)
        context = ssl.create_default_context(cafile=os.environ["ETCDCTL_CACERT"])
        # Like etcd, accept a user's own certificates that lack an authority key identifier.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.load_cert_chain(os.environ["ETCDCTL_CERT"], os.environ["ETCDCTL_KEY"])
        return http.client.HTTPSConnection(host, port, timeout=self._timeout, context=context)

    def ask(self, path: str, body: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        """Send a request, and return the response. Log in first if necessary, as etcd's own clients do."""
        if self._user.name and not self._user.token:
            self._log_in()
        try:
            return self._ask(path, body)
        except ValueError as error:
            if not self._user.name or "auth" not in str(error):
                raise
        self._log_in()
        return self._ask(path, body)

    def close(self) -> None:
        self._connection.close()

    def _log_in(self) -> None:
        if self._connection.sock is None:
            try:
                self._connection.connect()
            except OSError:
                self._connection.close()
                raise
        self._connection.sock.settimeout(max(LOGIN_TIMEOUT_SECONDS, self._timeout))
        found = self._ask("/v3/auth/authenticate", {"name": self._user.name, "password": self._user.password})
        self._user.token = str(found["token"])
        if self._connection.sock is not None:
            self._connection.sock.settimeout(self._timeout)

    def _ask(self, path: str, body: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        """Send a request, and return the response.

        :raises OSError: the connection failed or timed out.
        :raises http.client.HTTPException: the response is not valid HTTP.
        :raises ValueError: etcd returned an error.
        """
        headers = {
            "Content-Type": "application/json",
            **({"Authorization": self._user.token} if self._user.token else {}),
        }
        try:
            self._connection.request("POST", path, json.dumps(body), headers)
            response = self._connection.getresponse()
            answer = response.read()
        except BaseException:
            self._connection.close()
            self._connection = self._connect()
            raise
        if response.status != 200:
            raise ValueError(f"{response.status} {answer.decode(errors='replace').strip()}")
        decoded = json.loads(answer)
        if not isinstance(decoded, dict):
            raise ValueError("not an object")
        return decoded


def to_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def key_of(prefix: str, number: int) -> str:
    return f"{prefix}{number:09}"


# Writing


class StopFlag:
    """A flag that SIGTERM sets."""

    def __init__(self) -> None:
        self.wanted = False
        signal.signal(signal.SIGTERM, self._handle)

    def _handle(self, _number: int, _frame: types.FrameType | None) -> None:
        self.wanted = True


def write(path: Path, urls: t.Sequence[str], life: float, pause: float, slowdown: float, stop: StopFlag) -> None:
    user = User()
    members = [Gateway(url, WRITE_TIMEOUT_SECONDS * slowdown, user) for url in urls]
    prefix = f"/writer/{secrets.token_hex(6)}/"
    deadline = time.monotonic() + life
    number = member_index = 0
    with path.open("w", buffering=1) as log:
        log.write(f"run {prefix} {time.monotonic():.4f} {time.time():.4f}\n")
        while not stop.wanted and time.monotonic() < deadline:
            number += 1
            put = {"key": to_base64(key_of(prefix, number)), "value": to_base64(str(number))}
            try:
                members[member_index].ask("/v3/kv/put", put)
            except REQUEST_ERRORS as error:
                reason = " ".join(f"{urls[member_index]} {type(error).__name__} {error}".split())
                log.write(f"err {number} {time.monotonic():.4f} {reason}\n")
                member_index = (member_index + 1) % len(members)
            else:
                log.write(f"ack {number} {time.monotonic():.4f}\n")
            time.sleep(pause)
        log.write(f"end {time.monotonic():.4f}\n")


def pid_file(path: Path) -> Path:
    return path.with_name(f"{path.name}.pid")


def find_writer_pid(path: Path) -> int:
    """Return the PID of the background writer of a file, or 0 if that writer is not running."""
    try:
        pid = int(pid_file(path).read_text())
        words = Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
    except (OSError, ValueError):
        return 0
    return pid if str(path).encode() in words else 0


def start(path: Path, urls: t.Sequence[str], life: float) -> None:
    stop(path)
    path.unlink(missing_ok=True)
    command = [sys.executable, __file__, "run", str(path), *urls, f"--life={life}"]
    with path.with_name(f"{path.name}.out").open("wb") as output:
        process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, start_new_session=True
        )
    pid_file(path).write_text(str(process.pid))
    deadline = time.monotonic() + START_TIMEOUT_SECONDS
    while not (path.exists() and "\nack " in path.read_text()):
        if process.poll() is not None or time.monotonic() > deadline:
            stop(path)
            output_text = path.read_text() if path.exists() else path.with_name(f"{path.name}.out").read_text()
            raise SystemExit(f"writer: nothing was acknowledged in {START_TIMEOUT_SECONDS:.0f} s: {output_text[-500:]}")
        time.sleep(0.02)


def stop(path: Path) -> None:
    pid = find_writer_pid(path)
    while pid and find_writer_pid(path) and not is_zombie(pid):
        os.kill(pid, signal.SIGTERM)
        time.sleep(0.02)
    pid_file(path).unlink(missing_ok=True)


def is_zombie(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except OSError:
        return True


# Verifying


class Record(t.NamedTuple):
    """The content of a writer's file.

    ``acknowledged`` has the time of each write by number. ``ended`` is ``None`` if the writer was killed.
    """

    prefix: str
    begun: float
    wall: float
    acknowledged: dict[int, float]
    problems: list[str]
    ended: float | None


def read_record(text: str) -> Record:
    lines = text.splitlines()
    _run, prefix, begun, wall = lines[0].split()
    acknowledged: dict[int, float] = {}
    problems: list[str] = []
    ended = None
    for line in lines[1:]:
        kind, _space, rest = line.partition(" ")
        if kind == "ack":
            number, moment = rest.split()
            acknowledged[int(number)] = float(moment)
        elif kind == "err":
            number, moment, why = rest.split(" ", 2)
            problems.append(f"+{float(moment) - float(begun):.2f} s: {why}")
        elif kind == "end":
            ended = float(rest)
    return Record(prefix, float(begun), float(wall), acknowledged, problems, ended)


def longest_gap(record: Record) -> tuple[float, float]:
    """Return the duration and the start of the longest gap that follows an acknowledged write."""
    moments = sorted(record.acknowledged.values())
    if record.ended is not None:
        moments.append(record.ended)
    gaps = [(after - before, before) for before, after in itertools.pairwise(moments)]
    return max(gaps, default=(0.0, record.begun))


def read_keys(url: str, prefix: str) -> dict[int, str]:
    """Return the values of the writer's keys by number, with linearizable reads from one member."""
    gateway = Gateway(url, READ_TIMEOUT_SECONDS, User())
    found: dict[int, str] = {}
    begin, end = prefix, prefix[:-1] + chr(ord(prefix[-1]) + 1)
    while True:
        page = gateway.ask(
            "/v3/kv/range", {"key": to_base64(begin), "range_end": to_base64(end), "limit": KEYS_PER_READ}
        )
        for pair in page.get("kvs", []):
            begin = base64.b64decode(pair["key"]).decode()
            found[int(begin[len(prefix) :])] = base64.b64decode(pair.get("value", "")).decode()
        if not page.get("more"):
            return found
        begin += "\0"


def read_keys_from_any_member(urls: t.Sequence[str], prefix: str) -> dict[int, str]:
    problems = []
    for url in urls:
        try:
            return read_keys(url, prefix)
        except REQUEST_ERRORS as error:
            problems.append(f"{url}: {error}")
    raise SystemExit(f"writer: no member can be read: {'; '.join(problems)}")


def verify(path: Path, urls: t.Sequence[str], max_gap: float, as_json: bool) -> int:
    record = read_record(path.read_text())
    found = read_keys_from_any_member(urls, record.prefix)
    lost = sorted(number for number in record.acknowledged if found.get(number) != str(number))
    gap, began = longest_gap(record)
    at = time.strftime("%H:%M:%S", time.localtime(record.wall + began - record.begun))
    result = {
        "acknowledged": len(record.acknowledged),
        "lost": len(lost),
        "first_lost": lost[:10],
        "gap": round(gap, 3),
        "gap_at": round(began - record.begun, 2),
        "seconds": round((record.ended or began) - record.begun, 2),
        "problems": record.problems[-20:],
        "ended": record.ended is not None,
    }
    if as_json:
        print(json.dumps(result))
    else:
        where = f"at {at} (+{began - record.begun:.2f} s)"
        print(f"acknowledged {len(record.acknowledged)}, lost {len(lost)}, longest gap {gap:.2f} s {where}")
    errors = []
    if lost:
        errors.append(f"lost writes, the first of them {lost[:10]}")
    if gap > max_gap:
        errors.append(f"the gap is longer than {max_gap:g} s; not acknowledged were: {record.problems[-10:]}")
    if not record.acknowledged:
        errors.append("nothing was acknowledged")
    if record.ended is None:
        errors.append("the writer did not end by itself")
    for error in errors:
        print(f"writer: {error}", file=sys.stderr)
    return 1 if errors else 0


def main() -> int:
    parser = argparse.ArgumentParser(description="Write continuously, and report lost writes.")
    parser.add_argument("command", choices=["start", "stop", "verify", "run"])
    parser.add_argument("file", type=Path)
    parser.add_argument("urls", nargs="*", metavar="URL")
    parser.add_argument(
        "--life", type=float, default=LIFETIME_SECONDS, help="seconds after which it stops (default: %(default)s)"
    )
    parser.add_argument(
        "--pause", type=float, default=PAUSE_SECONDS, help="seconds between writes (default: %(default)s)"
    )
    parser.add_argument("--slowdown", type=float, default=1.0, help="multiplies the timeout of each write in run")
    parser.add_argument("--max-gap", type=float, default=float("inf"), metavar="S", help="fail on a longer gap")
    parser.add_argument("--json", action="store_true", help="print the verdict as JSON")
    options = parser.parse_intermixed_args()
    path = options.file.absolute()
    if options.command == "stop":
        stop(path)
        return 0
    if not options.urls:
        parser.error("at least one URL")
    if options.command == "run":
        write(path, options.urls, options.life, options.pause, options.slowdown, StopFlag())
    elif options.command == "start":
        start(path, options.urls, options.life)
    else:
        return verify(path, options.urls, options.max_gap, options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
