# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the keys and certificates of a member or an application in a directory of a host."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from ..._core.errors import InvalidInput, Refused
from ..._core.formats.certificate import list_revoked_serial_numbers
from ..._core.formats.pem import parse_blocks
from ..._core.model import RunCommand
from ..._core.settings.certificate_names import REVOCATION_LIST
from ..._core.settings.envfile import SETTINGS_FILE
from ..._deployment.access_marker import reducing_access
from ..._machine.service_user import Owner
from .key_directory import KeyDirectory, staged_name


@dataclasses.dataclass(frozen=True)
class FilesRequest:
    """The options of the module ``certificate_files``, which documents them."""

    path: str
    keys: tuple[str, ...] = ()
    replace_keys: tuple[str, ...] = ()
    files: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    read: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()
    authorities: tuple[str, ...] | None = None
    first: bool = False
    owner: str = ""
    group: str = ""
    group_reads: bool = False
    read_only: bool = False
    home: str = ""


def install_files(request: FilesRequest, run: RunCommand, *, check_mode: bool) -> dict[str, t.Any]:
    """Create the keys, write and remove certificates, correct the permissions, and return the module's result.

    The result has the content of the certificates in ``read`` before any write. With ``read_only`` and root privileges,
    root owns the directory and its files, and the owner reads them through its group.

    :raises InvalidInput: an option is invalid, or the owner cannot be set, or is missing outside check mode.
    :raises Refused: another run has set up the instance since the plan was made.
    """
    validate_files(request)
    certificates = [*request.files, *request.read]
    current = Owner.current()
    owner = _choose_owner(request, current)
    actions = []
    if owner.is_missing() and (request.keys or certificates):
        actions += _create_owner(owner, request.home, run, check_mode=check_mode)
    read_only = request.read_only and not owner.unprivileged
    directory = KeyDirectory(
        request.path,
        Owner(current.user, owner.group) if read_only else owner,
        run,
        group_reads=request.group_reads or (read_only and owner.user != current.user),
        dry=check_mode,
    )
    keys = [f"{name}.key" for name in request.keys]
    if read_only:
        actions += [f"make {path} writable by root only" for path in directory.reclaim(owner.user)]
        certificates += directory.managed_names()
    with directory.locked(create=bool(keys or request.files)):
        if request.files and request.authorities is not None:
            directory.refuse_concurrent_changes(request.authorities, first=request.first)
        absent_keys = [name[: -len(".key")] for name in request.absent if name.endswith(".key")]
        interrupted = directory.finish_switches([*request.keys, *absent_keys])
        actions += [f"clean up after the interrupted replacement of {name}.key" for name in interrupted]
        actions += [
            f"correct the access to {name}" for name in directory.correct_owner_and_mode([*keys, *certificates])
        ]
        texts = directory.read_certificates(request.read)
        created = directory.create_keys(request.keys)
        actions += [f"create {name}.key" for name in created]
        replaced = [name for name in request.replace_keys if name not in created]
        unsigned = [name for name in replaced if f"{name}.crt" not in request.files]
        staged_keys = directory.stage_keys(unsigned)
        actions += [f"stage a new {name}.key" for name in unsigned]
        actions += _write_certificates(directory, request.files, replaced)
        if REVOCATION_LIST in request.files:
            actions += _write_revocation_list(directory, request, check_mode=check_mode)
        absent = [*request.absent, *(f"{staged_name(name)}.key" for name in absent_keys)]
        actions += [f"remove {name}" for name in directory.remove(absent)]
        unknown = [*unsigned, *(created if check_mode else ())]
        public_keys = {**directory.public_keys(name for name in request.keys if name not in unknown), **staged_keys}
    return {"changed": bool(actions), "actions": actions, "public_keys": public_keys, "texts": texts}


def _write_certificates(directory: KeyDirectory, files: t.Mapping[str, str], replaced: t.Iterable[str]) -> list[str]:
    """Write the files, each certificate of a ``replaced`` key together with that key, and return the actions.

    The keys come first, because after an interruption, a new CA file would hide that a key still has to be replaced.
    """
    switched = directory.switch_keys({name: files[f"{name}.crt"] for name in replaced if f"{name}.crt" in files})
    skipped = {REVOCATION_LIST, *(f"{name}.crt" for name in switched)}
    written = directory.write({name: text for name, text in files.items() if name not in skipped})
    return [*(f"replace {name}.key and {name}.crt" for name in switched), *(f"write {name}" for name in written)]


def _write_revocation_list(directory: KeyDirectory, request: FilesRequest, *, check_mode: bool) -> list[str]:
    """Write the revocation list in DER format if it has grown or is damaged, and return the actions.

    :raises Refused: the present list has a serial number that the new list lacks.
    """
    content = _convert_revocation_list(request.files[REVOCATION_LIST])
    wanted = list_revoked_serial_numbers(content)
    with contextlib.suppress(ValueError):
        present = list_revoked_serial_numbers(directory.read_file(REVOCATION_LIST))
        if present == wanted:
            return []
        if not present <= wanted:
            raise Refused(
                f"{request.path}/{REVOCATION_LIST} revokes certificates that the new list lacks. Another run may have "
                "revoked them.",
                remedy="Run again, which keeps these revocations.",
            )
    config_dir = os.path.dirname(request.path)
    marks_member = not check_mode and os.path.exists(os.path.join(config_dir, SETTINGS_FILE))
    with reducing_access(config_dir) if marks_member else contextlib.nullcontext():
        directory.write_file(REVOCATION_LIST, content)
    return [f"write {REVOCATION_LIST}"]


def _convert_revocation_list(text: str) -> bytes:
    """Convert a revocation list from PEM to DER, the only format that etcd reads from 3.6 on.

    :raises InvalidInput: the text is not a list of version 2. etcd would then reject every client.
    """
    try:
        (block,) = parse_blocks(text.encode())
        list_revoked_serial_numbers(block.der)
    except ValueError:
        raise InvalidInput(
            f"files: {REVOCATION_LIST} is not a revocation list of version 2.", remedy="Pass one list in PEM format."
        ) from None
    return block.der


def validate_files(request: FilesRequest) -> None:
    """Check the names of all files, and the content of ``files``."""
    for name in request.replace_keys:
        if name not in request.keys:
            raise InvalidInput(f"replace_keys: {name!r} is not in keys.", remedy="Add the name to keys.")
    for name in (*request.keys, *request.files, *request.read, *request.absent):
        if os.path.normpath(name) != name or name.startswith(("/", ".")):
            raise InvalidInput(
                f"{name!r} is not the name of a file below {request.path}.",
                remedy="Use a relative path such as etcd/ca.crt.",
            )
    for name, text in request.files.items():
        if not isinstance(text, str):
            raise InvalidInput(
                f"files: The content of {name} is not a string.",
                remedy="Pass each certificate as a string in PEM format.",
            )
    if REVOCATION_LIST in request.files:
        _convert_revocation_list(request.files[REVOCATION_LIST])


def _choose_owner(request: FilesRequest, current: Owner) -> Owner:
    """Return the requested owner of the files, which defaults to the ``current`` user.

    :raises InvalidInput: this process cannot give files to that owner.
    """
    group = request.group
    owner = Owner.named(request.owner, group) if request.owner else Owner(current.user, group or current.group)
    if owner.unprivileged and (owner.user != current.user or group not in ("", current.group)):
        raise InvalidInput(
            f"{current.user} cannot change the owner of files to {owner.user} and the group {owner.group}.",
            remedy="Set become: true, or leave owner and group out.",
        )
    return owner


def _create_owner(owner: Owner, home: str, run: RunCommand, *, check_mode: bool) -> list[str]:
    """Create a missing owner as a system user, and return the actions.

    :raises InvalidInput: outside check mode, ``home`` is not set.
    """
    if home:
        if not check_mode:
            owner.create(run, home=home)
        return [f"create the system user {owner.user}"]
    if check_mode:  # an earlier task may only have predicted the creation of the user
        return []
    raise InvalidInput(
        f"The user {owner.user} or the group {owner.group} does not exist.", remedy="Create the user and the group."
    )
