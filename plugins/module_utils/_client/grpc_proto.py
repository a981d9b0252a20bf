# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define etcd's gRPC messages by extending the definitions of the library ``etcd3`` to etcd 3.7.

``etcd3`` 0.12.0 has the API of etcd 3.3. Its descriptors are copied to a separate pool and completed there, which
leaves the library itself unchanged.

Field numbers are part of etcd's wire format and never change, see ``api/etcdserverpb/rpc.proto`` of etcd 3.7.
"""

from __future__ import annotations

import dataclasses
import importlib
import os
import threading
import typing as t
import warnings

PACKAGE = "etcdserverpb"

# descriptor.proto's numbers for types
_INT64, _UINT64, _BOOL, _STRING, _MESSAGE, _BYTES, _ENUM = 3, 4, 8, 9, 11, 12, 14
_OPTIONAL, _REPEATED = 1, 3


class _Field(t.NamedTuple):
    """A protobuf field. If its type is a message or an enum, ``kind`` is the full name of that type."""

    name: str
    number: int
    type: int
    kind: str = ""
    repeated: bool = False


def _message_field(name: str, number: int, kind: str, *, repeated: bool = False) -> _Field:
    """Describe a field whose type is the etcd message named ``kind``."""
    return _Field(name, number, _MESSAGE, f".{PACKAGE}.{kind}", repeated)


_HEADER = _message_field("header", 1, "ResponseHeader")

# The messages that etcd3 lacks, and the fields that its messages lack.
_FIELDS: dict[str, tuple[_Field, ...]] = {
    "AuthStatusRequest": (),
    "AuthStatusResponse": (_HEADER, _Field("enabled", 2, _BOOL), _Field("authRevision", 3, _UINT64)),
    "UserAddOptions": (_Field("no_password", 1, _BOOL),),
    "AuthUserAddRequest": (_message_field("options", 3, "UserAddOptions"),),
    "DowngradeInfo": (_Field("enabled", 1, _BOOL), _Field("targetVersion", 2, _STRING)),
    "DowngradeRequest": (
        _Field("action", 1, _ENUM, f".{PACKAGE}.DowngradeRequest.DowngradeAction"),
        _Field("version", 2, _STRING),
    ),
    "DowngradeResponse": (_HEADER, _Field("version", 2, _STRING)),
    "Member": (_Field("isLearner", 5, _BOOL),),
    "MemberAddRequest": (_Field("isLearner", 2, _BOOL),),
    "MemberListRequest": (_Field("linearizable", 1, _BOOL),),
    "MemberPromoteRequest": (_Field("ID", 1, _UINT64),),
    "MemberPromoteResponse": (_HEADER, _message_field("members", 2, "Member", repeated=True)),
    "StatusResponse": (
        _Field("raftAppliedIndex", 7, _UINT64),
        _Field("errors", 8, _STRING, repeated=True),
        _Field("dbSizeInUse", 9, _INT64),
        _Field("isLearner", 10, _BOOL),
        _Field("storageVersion", 11, _STRING),
        _message_field("downgradeInfo", 13, "DowngradeInfo"),
    ),
}
_ENUMS = {"DowngradeRequest": ("DowngradeAction", ("VALIDATE", "ENABLE", "CANCEL"))}
# Fields whose declared type has changed. Their wire format is the same.
_TYPES = {"AuthRoleRevokePermissionRequest": {"key": _BYTES, "range_end": _BYTES}}
_METHODS = {"Auth": ("AuthStatus",), "Cluster": ("MemberPromote",), "Maintenance": ("Downgrade",)}


@dataclasses.dataclass(frozen=True)
class Method:
    """A gRPC method. ``encode`` and ``decode`` convert from and to the gateway's JSON format."""

    path: str
    encode: t.Callable[[t.Mapping[str, t.Any]], bytes]
    decode: t.Callable[[bytes], dict[str, t.Any]]


class Messages:
    """The definitions of the methods and messages of etcd's gRPC API.

    :raises ImportError: ``etcd3`` or ``protobuf`` is not installed.
    :raises TypeError: this process has loaded an implementation of protobuf that ``etcd3`` 0.12.0 does not support.
    """

    def __init__(self) -> None:
        """Import the descriptors of ``etcd3``, copy them to a separate pool, and add the missing definitions.

        Unless the environment chooses another implementation of protobuf, this selects the pure Python implementation
        for the whole process.
        """
        # With protobuf 4 and newer, etcd3's generated code only works with the pure Python implementation.
        os.environ.setdefault("PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION", "python")
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            generated = importlib.import_module("etcd3.etcdrpc.rpc_pb2")
        self._class_lock = threading.Lock()
        self._json = importlib.import_module("google.protobuf.json_format")
        self._factory = importlib.import_module("google.protobuf.message_factory")
        self._pool = importlib.import_module("google.protobuf.descriptor_pool").DescriptorPool()
        description = importlib.import_module("google.protobuf.descriptor_pb2").FileDescriptorProto
        for dependency in generated.DESCRIPTOR.dependencies:
            self._pool.AddSerializedFile(dependency.serialized_pb)
        file = description.FromString(generated.DESCRIPTOR.serialized_pb)
        _add_missing_definitions(file)
        self._pool.AddSerializedFile(file.SerializeToString())

    def method(self, rpc: str) -> Method:
        """Return the gRPC path and the converters for a call such as ``Cluster/MemberList``."""
        service, name = rpc.split("/")
        described = self._pool.FindServiceByName(f"{PACKAGE}.{service}").methods_by_name[name]
        with self._class_lock:  # protobuf fails if two threads create the class of the same message
            request, response = self._class(described.input_type), self._class(described.output_type)

        def encode(words: t.Mapping[str, t.Any]) -> bytes:
            """Serialize a request from the gateway's JSON format to protobuf, ignoring unknown fields."""
            # Like the gateway, ignore fields that this version does not have.
            message = self._json.ParseDict(dict(words), request(), ignore_unknown_fields=True)
            return t.cast("bytes", message.SerializeToString())

        def decode(data: bytes) -> dict[str, t.Any]:
            """Parse a protobuf response into the gateway's JSON format."""
            message = response.FromString(data)
            return t.cast("t.Dict[str, t.Any]", self._json.MessageToDict(message, preserving_proto_field_name=True))

        return Method(f"/{PACKAGE}.{service}/{name}", encode, decode)

    def _class(self, described: t.Any) -> t.Any:
        """Return the Python class for a message descriptor."""
        if hasattr(self._factory, "GetMessageClass"):
            return self._factory.GetMessageClass(described)
        return self._factory.MessageFactory(self._pool).GetPrototype(described)  # protobuf 3


def _add_missing_definitions(file: t.Any) -> None:
    """Add the missing messages, fields, enums and methods to a ``FileDescriptorProto``, in place.

    Each item is checked separately, because a newer ``etcd3`` may already have some of them.
    """
    messages = {message.name: message for message in file.message_type}
    for name, fields in _FIELDS.items():
        if name not in messages:
            messages[name] = file.message_type.add(name=name)
        _add_fields(messages[name], fields)
    for name, (enum, values) in _ENUMS.items():
        if enum not in {enum_type.name for enum_type in messages[name].enum_type}:
            added = messages[name].enum_type.add(name=enum)
            for number, value in enumerate(values):
                added.value.add(name=value, number=number)
    for name, types in _TYPES.items():
        for field in messages[name].field:
            field.type = types.get(field.name, field.type)
    for service in file.service:
        _add_methods(service, _METHODS.get(service.name, ()))


def _add_fields(message: t.Any, fields: t.Iterable[_Field]) -> None:
    """Add each field to a message descriptor, unless the descriptor already has that field number."""
    present = {field.number for field in message.field}
    for field in fields:
        if field.number not in present:
            message.field.add(
                name=field.name,
                number=field.number,
                type=field.type,
                type_name=field.kind,
                label=_REPEATED if field.repeated else _OPTIONAL,
            )


def _add_methods(service: t.Any, names: t.Iterable[str]) -> None:
    """Add each named method to a service descriptor, unless the descriptor already has that method."""
    present = {method.name for method in service.method}
    for name in names:
        if name not in present:
            stem = f".{PACKAGE}.{name}"
            service.method.add(name=name, input_type=f"{stem}Request", output_type=f"{stem}Response")
