# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Print the state of the test host on which this script runs, as JSON.

The script reads etcd's members and users from the database file. It therefore needs no credentials, works with any
port and CA, and sees passwords even while authentication is disabled.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import shutil
import stat
import struct
import subprocess
import typing as t
from pathlib import Path

_WATCHED_DIRECTORIES = ("/etc", "/home", "/opt", "/srv", "/usr/local", "/var/backups", "/var/lib", "/var/log")
# These change without a playbook, or are covered by the list of packages.
_IGNORED_PATHS = frozenset(
    {
        *("/etc/alternatives", "/etc/ld.so.cache", "/etc/.pwd.lock", "/srv/restic"),
        *("/var/lib/apt", "/var/lib/dpkg", "/var/lib/python", "/var/lib/sudo", "/var/lib/systemd", "/var/lib/ucf"),
        *("/var/log/apt", "/var/log/alternatives.log", "/var/log/dpkg.log", "/var/log/journal"),
        *("/var/log/btmp", "/var/log/faillog", "/var/log/lastlog", "/var/log/wtmp"),
    }
)
# Running servers write into these directories, so only the directory itself is recorded.
_OPAQUE_DIRECTORY_NAMES = frozenset({"member", "containers", "cni", "__pycache__"})
_MAX_HASHED_BYTES = 1_000_000

# bbolt's file format
_PAGE_HEADER = struct.Struct("<QHHI")
_META = struct.Struct("<IIIIQQQQQ")
_BRANCH_ELEMENT = struct.Struct("<IIQ")
_LEAF_ELEMENT = struct.Struct("<IIII")
_BUCKET_HEADER = struct.Struct("<QQ")
_BRANCH_PAGE_FLAG = 1

_PROTOBUF_VARINT = 0
_PERMISSION_TYPES = ("read", "write", "readwrite")


def run(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def describe_file(path: Path) -> str:
    status = path.lstat()
    if stat.S_ISLNK(status.st_mode):
        content = str(path.readlink())
    elif not stat.S_ISREG(status.st_mode):
        content = ""
    elif status.st_size > _MAX_HASHED_BYTES:
        content = f"{status.st_size} bytes, modified at {status.st_mtime_ns}"
    else:
        content = hashlib.sha256(path.read_bytes()).hexdigest()[:16]
    return f"{stat.filemode(status.st_mode)} {status.st_uid}:{status.st_gid} {content}".rstrip()


def read_files(directories: t.Iterable[str]) -> dict[str, str]:
    """Return the type, mode, owner and content of everything in the directories, by path."""
    files = {}
    pending = [Path(directory) for directory in directories]
    while pending:
        path = pending.pop()
        if str(path) in _IGNORED_PATHS:
            continue
        with contextlib.suppress(FileNotFoundError):
            files[str(path)] = describe_file(path)
            if files[str(path)].startswith("d") and path.name not in _OPAQUE_DIRECTORY_NAMES:
                pending += path.iterdir()
    return files


def read_packages() -> dict[str, str]:
    lines = run("dpkg-query", "--show", "--showformat=${Package} ${Version} ${db:Status-Status}\n").splitlines()
    return dict(line.split(" ", 1) for line in lines)


def read_images() -> dict[str, str]:
    """Return the IDs of Podman's images by name. The command ``podman`` would create files."""
    files = Path("/var/lib/containers/storage").glob("*-images/images.json")
    images = [image for file in files for image in json.loads(file.read_text())]
    return {name: image["id"] for image in images for name in image.get("names", [])}


def find_packaged_paths(paths: t.Iterable[str]) -> list[str]:
    lists = Path("/var/lib/dpkg/info").glob("*.list")
    return sorted({line for file in lists for line in file.read_text().splitlines()}.intersection(paths))


def read_units() -> dict[str, str]:
    """Return the state of each service and timer that is not inactive. A restart changes the state."""
    properties = "Id,Type,ActiveState,InvocationID"
    blocks = run("systemctl", "show", f"--property={properties}", "*.service", "*.timer").split("\n\n")
    units = [dict(line.split("=", 1) for line in block.splitlines()) for block in blocks]
    return {
        unit["Id"]: f"{unit['ActiveState']} {unit['InvocationID']}"
        for unit in units
        # Timers start the one-shot services, and SSH logins start the user managers.
        if unit.get("Type") != "oneshot" and not unit["Id"].startswith("user@")
        if unit["ActiveState"] != "inactive"
    }


def find_etcd_processes() -> t.Iterator[Path]:
    """Yield etcd's processes, except for the temporary servers with which the backup schedule verifies snapshots."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if (process / "comm").read_text() == "etcd\n" and "/etcd-backup" not in (process / "cgroup").read_text():
                yield process


def read_processes() -> dict[str, str]:
    """Return the process IDs of the etcd server and the etcd proxy, regardless of what has started them."""
    processes: dict[str, list[str]] = {}
    for process in find_etcd_processes():
        arguments = (process / "cmdline").read_text().split("\0")
        kind = "proxy" if {"gateway", "grpc-proxy"}.intersection(arguments) else "server"
        processes.setdefault(kind, []).append(process.name)
    return {kind: " ".join(sorted(ids)) for kind, ids in processes.items()}


def read_server_settings() -> dict[str, str]:
    """Return the environment of the running server, or an empty dictionary if no server runs."""
    for process in find_etcd_processes():
        entries = (process / "environ").read_text().split("\0")
        environment = dict(entry.split("=", 1) for entry in entries if "=" in entry)
        if "ETCD_NAME" in environment:
            return environment
    return {}


def read_trusted_cas(settings: t.Mapping[str, str]) -> dict[str, str]:
    """Return the CAs in the files that the server has started with. Unused CA files can stay on a host."""
    cas = {}
    for purpose, setting in (("clients", "ETCD_TRUSTED_CA_FILE"), ("peers", "ETCD_PEER_TRUSTED_CA_FILE")):
        bundle = Path(settings[setting]).read_text() if setting in settings else ""
        for certificate in re.findall(r"(?s)-BEGIN CERTIFICATE-(.*?)-END", bundle):
            cas[f"{hashlib.sha256(certificate.encode()).hexdigest()[:16]} for {purpose}"] = "trusted"
    return cas


def read_backup_schedule() -> dict[str, object]:
    """Return the settings in ``backup.json``, and the variables in ``backup.env``."""
    schedule: dict[str, object] = {}
    with contextlib.suppress(FileNotFoundError):
        schedule.update(json.loads(Path("/etc/etcd/backup.json").read_text()))
    with contextlib.suppress(FileNotFoundError):
        schedule.update(re.findall(r"(?m)^(\w+)=(.*)", Path("/etc/etcd/backup.env").read_text()))
    return schedule


def read_firewall() -> dict[str, str]:
    """Return the rules that ufw has loaded into the kernel."""
    if not shutil.which("iptables-save"):
        return {}
    return {rule: "loaded" for rule in run("iptables-save").splitlines() if rule.startswith("-A ufw-user-")}


class Database:
    """The content of a bbolt file."""

    def __init__(self, content: bytes) -> None:
        self._content = content
        first = _META.unpack_from(content, _PAGE_HEADER.size)
        self._page_size = first[2]
        second = _META.unpack_from(content, self._page_size + _PAGE_HEADER.size)
        root_page = max(first, second, key=lambda meta: meta[-1])[4]
        self._buckets = dict(self._read_page(content, root_page * self._page_size))

    def read_bucket(self, name: bytes) -> dict[bytes, bytes]:
        bucket = self._buckets[name]
        root_page, _sequence = _BUCKET_HEADER.unpack_from(bucket)
        if root_page == 0:  # A small bucket is stored inline.
            return dict(self._read_page(bucket, _BUCKET_HEADER.size))
        return dict(self._read_page(self._content, root_page * self._page_size))

    def _read_page(self, data: bytes, offset: int) -> t.Iterator[tuple[bytes, bytes]]:
        _id, flags, count, _overflow = _PAGE_HEADER.unpack_from(data, offset)
        for index in range(count):
            element = offset + _PAGE_HEADER.size + index * _LEAF_ELEMENT.size
            if flags & _BRANCH_PAGE_FLAG:
                child_page = _BRANCH_ELEMENT.unpack_from(data, element)[2]
                yield from self._read_page(self._content, child_page * self._page_size)
            else:
                _flags, position, key_size, value_size = _LEAF_ELEMENT.unpack_from(data, element)
                value = element + position + key_size
                yield data[element + position : value], data[value : value + value_size]


def decode_protobuf(message: bytes) -> dict[int, list[t.Any]]:
    """Return the values of each field by its number. The message may only contain varints and byte strings."""
    remaining = iter(message)

    def read_varint(first_byte: int) -> int:
        return first_byte if first_byte < 128 else first_byte - 128 + 128 * read_varint(next(remaining))

    fields: dict[int, list[t.Any]] = {}
    for byte in remaining:
        number, wire_type = divmod(read_varint(byte), 8)
        integer = read_varint(next(remaining))
        value = integer if wire_type == _PROTOBUF_VARINT else bytes(next(remaining) for _byte in range(integer))
        fields.setdefault(number, []).append(value)
    return fields


def describe_permissions(role: bytes) -> str:
    permissions = [decode_protobuf(permission) for permission in decode_protobuf(role).get(2, [])]
    return ", ".join(
        f"{_PERMISSION_TYPES[fields.get(1, [0])[0]]} {fields.get(2, [b''])[0]!r} to {fields.get(3, [b''])[0]!r}"
        for fields in permissions
    )


def describe_cluster(database: Database) -> dict[str, t.Any]:
    """Return the members, users and roles, and the raft index up to which they are current."""
    users = {name.decode(): decode_protobuf(user) for name, user in database.read_bucket(b"authUsers").items()}
    roles = database.read_bucket(b"authRoles")
    is_enabled = database.read_bucket(b"auth").get(b"authEnabled") == b"\x01"
    return {
        "index": int.from_bytes(database.read_bucket(b"meta").get(b"consistent_index", b""), "big"),
        "members": {key.decode(): json.loads(member) for key, member in database.read_bucket(b"members").items()},
        "authentication": {"status": "enabled"} if is_enabled else {},
        "users": dict.fromkeys(users, "exists"),
        "passwords": {name: hashlib.sha256(user[2][0]).hexdigest()[:16] for name, user in users.items() if 2 in user},
        "grants": {name: b", ".join(user[3]).decode() for name, user in users.items() if 3 in user},
        "roles": {name.decode(): describe_permissions(role) for name, role in roles.items()},
    }


def read_database() -> Database | None:
    """Return the database of the running server, or ``None`` if no server runs."""
    for process in find_etcd_processes():
        for descriptor in (process / "fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                if os.readlink(descriptor).endswith("/member/snap/db"):
                    return Database(_read_between_commits(descriptor))
    return None


def _read_between_commits(file: Path) -> bytes:
    content = file.read_bytes()
    while (next_content := file.read_bytes()) != content:
        content = next_content
    return content


def read_host() -> dict[str, t.Any]:
    files = read_files(_WATCHED_DIRECTORIES)
    database = read_database()
    settings = read_server_settings()
    return {
        "files": files,
        "packaged_paths": find_packaged_paths(files),
        "packages": read_packages(),
        "images": read_images(),
        "units": read_units(),
        "processes": read_processes(),
        "member_name": settings.get("ETCD_NAME", ""),
        "trusted_cas": read_trusted_cas(settings),
        "backup_schedule": read_backup_schedule(),
        "firewall": read_firewall(),
        "cluster": describe_cluster(database) if database else None,
    }


if __name__ == "__main__":
    print(json.dumps(read_host()))
