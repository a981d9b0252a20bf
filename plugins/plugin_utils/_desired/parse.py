# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Variables of a host → ``MemberSpec``, or errors for values of the wrong type. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

import yaml
from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.model import ValidationError
from .variables import CONTAINERS, MemberSpec, plain_name

# --- What inventories deliver: from YAML, an INI file, ``-e`` or a vault ---


def to_list(value: t.Any) -> list[t.Any]:
    """Convert to a list. Text is YAML if it begins like a YAML list, otherwise comma-separated items. ``None`` and
    ``False`` are empty.

    :raises ValueError: it is not a list.
    """
    if isinstance(value, str):
        text = value.strip()
        if not text.startswith(("[", "- ")):
            return [item.strip() for item in text.split(",") if item.strip()]
        value = _parsed(text)
    if value is None or value is False:
        return []
    if not isinstance(value, (list, tuple)):
        raise ValueError("not a list")
    return list(value)


def to_dict(value: t.Any) -> dict[str, t.Any]:
    """Convert to a dictionary. Text is YAML or JSON. ``None`` and ``False`` are empty.

    :raises ValueError: it is not a dictionary.
    """
    value = _parsed(value) if isinstance(value, str) else value
    if value is None or value is False:
        return {}
    if not isinstance(value, dict):
        raise ValueError("not a dictionary")
    return dict(value)


def to_text(value: t.Any) -> str:
    """Convert to text, which is empty for everything that turns a variable off.

    :raises ValueError: it is not a text.
    """
    if is_off(value):
        return ""
    if isinstance(value, (dict, list, tuple)):
        raise ValueError("not a text")
    return str(value)


def is_off(value: t.Any) -> bool:
    """Whether this turns a variable off: nothing, or a word for it, which YAML 1.1 makes a boolean."""
    return str(value).strip().lower() in ("", "0", "false", "no", "none", "off")


def _parsed(text: str) -> t.Any:
    try:
        return yaml.safe_load(text)
    except yaml.YAMLError as error:
        raise ValueError("not YAML") from error


TYPES: dict[str, t.Callable[[t.Any], t.Any]] = {"list": to_list, "dict": to_dict, "text": to_text}


# --- Variables of a host → ``MemberSpec``, or errors for values of the wrong type ---


def read(
    host: str, machine: str, variables: t.Mapping[str, t.Any]
) -> tuple[MemberSpec | None, tuple[ValidationError, ...]]:
    """The host's spec, or the errors in its variables."""
    errors = []
    values: dict[str, t.Any] = {}
    for field in dataclasses.fields(MemberSpec):
        if field.name not in _FIELD_READERS:
            continue
        image = field.name == "release" and variables.get("deployment") in CONTAINERS
        variable = f"{host}: etcd_{'image' if image else _NAMES.get(field.name, field.name)}"
        value = _unless_empty(field.name, variables.get(field.name))
        needed = field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
        if needed and (value is None or value == ""):
            errors.append(ValidationError(variable, "is empty.", _EMPTY.get(field.name, "")))
        elif value is not None:
            reader = _FIELD_READERS[field.name]
            try:
                values[field.name] = reader.convert(value)
            except ValueError:
                errors.append(ValidationError(variable, f"{value!r} is not {reader.kind}."))
    if errors:
        return None, tuple(errors)
    if values.get("bootstrap") == "dns":
        values["address"] = plain_name(values["address"])
    return MemberSpec(host=host, machine=machine, **values), ()


def _unless_empty(field: str, value: t.Any) -> t.Any:
    """``None`` for an empty text that should be a number or a boolean, as from an optional question of a survey."""
    is_empty = value == "" and _FIELD_READERS[field].kind in (_READERS[int].kind, _READERS[bool].kind)
    return None if is_empty else value


def parsed(field: str, value: t.Any) -> t.Any:
    """The value of a variable for a field of ``MemberSpec``, as plain data; unchanged if ``read`` refuses it."""
    try:
        value = _unless_empty(field, value)
        converted = value if value is None else _FIELD_READERS[field].convert(value)
    except ValueError:
        return value
    return list(converted) if isinstance(converted, tuple) else converted


def variables_of_fields(computed: t.Mapping[str, str]) -> dict[str, str]:
    """The variable that each field of ``MemberSpec`` comes from, in the order of their evaluation.

    :param computed: those that do not have the field's name.
    """
    return {field: computed.get(field, f"etcd_{_NAMES.get(field, field)}") for field in _FIELD_READERS}


def _text(value: t.Any) -> str:
    if isinstance(value, (dict, list, tuple, bool)):
        raise ValueError
    return str(value)


def _number(value: t.Any) -> int:
    if isinstance(value, bool):
        raise ValueError
    return int(str(value).removesuffix(".0"))  # Jinja's / makes 300.0 of 600 / 2


def _boolean(value: t.Any) -> bool:
    try:
        return bool(boolean(value))
    except TypeError:
        raise ValueError from None


def tls_mode(value: t.Any) -> str:
    """The value of ``etcd_tls``: ``true``, ``optional``, ``false``, or nothing if it is unset.

    :raises ValueError: it is something else.
    """
    if value is None:
        return ""
    if str(value).lower() in ("", "optional"):
        return str(value).lower()
    return str(_boolean(value)).lower()


def _names(value: t.Any) -> tuple[str, ...]:
    return tuple(_text(item) for item in to_list(value))


class _Reader(t.NamedTuple):
    """Converts a variable's value, and describes valid ones."""

    convert: t.Callable[[t.Any], t.Any]
    kind: str


_READERS: dict[object, _Reader] = {
    str: _Reader(_text, "a text"),
    int: _Reader(_number, "a number"),
    bool: _Reader(_boolean, "true or false"),
    tuple[str, ...]: _Reader(_names, "a list"),
    t.Mapping[str, t.Any]: _Reader(to_dict, "a dictionary"),
}
# What lists and dictionaries have in them.
_ITEMS = {
    "settings": "etcd's settings",
    "packages": "packages",
    "destroy": "clusters",
    "users": "users",
    "tls_names": "names and addresses",
    "discovery_endpoints": "URLs",
    "image_sources": "images",
    "upgrade_through": "versions",
    "release_sources": "URLs",
    "release_checksums": "checksums",
    "python_requirements": "packages",
    "container_mounts": "directories",
    "container_limits": "limits",
    "container_options": "options",
    "container_nameservers": "IP addresses",
    "dns_hosts": "hosts",
    "dns_addresses": "IP addresses",
    "remove": "member names",
    "replace": "member names",
}


def _reader_of(name: str, annotation: object) -> _Reader:
    """The reader for a field of ``MemberSpec``; for ``bool | None`` it is the one for ``bool``. Text that is not
    required can be turned off, and so can a number that is 0 by default.
    """
    if name == "tls":
        return _Reader(tls_mode, "true, optional or false")
    options = t.get_args(annotation)
    reader = _READERS[options[0] if type(None) in options else annotation]
    default = getattr(MemberSpec, name, None)
    if (annotation is str and default is not None) or (annotation is int and default == 0):
        off, convert = ("" if annotation is str else 0), reader.convert
        return reader._replace(convert=lambda value: off if is_off(value) else convert(value))
    return reader._replace(kind=f"{reader.kind} of {_ITEMS[name]}") if name in _ITEMS else reader


# These do not come from a variable each.
_DERIVED = ("host", "machine", "connections", "newer_data", "stands_by")
_FIELD_READERS = {
    name: _reader_of(name, annotation)
    for name, annotation in t.get_type_hints(MemberSpec).items()
    if name not in _DERIVED
}
_EMPTY = {
    "address": "The host has no address that could be used by default. Set it.",
    "version": (
        "The version of the running or installed etcd could not be detected. Set it; for a package that is not "
        "installed yet, apt-get update on the host may be enough. With etcd_install: release, the collection "
        "installs it."
    ),
}
# Variables that are not called as their fields.
_NAMES = {
    "cluster": "cluster_name",
    "token": "bootstrap_token",
    "engine_install": "container_engine_install",
    "remove": "remove_members",
    "replace": "replace_members",
    "release": "release_path",
}
