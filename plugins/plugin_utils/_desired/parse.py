# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse the variables of a host into a ``MemberSpec``, and report values of the wrong type."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import yaml
from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.limits import parse_nested
from ...module_utils._core.model import ValidationError
from .field_marks import Items, Parsed, Variable
from .quantities import advise_on_number, unit_of_variable
from .spec_fields import fields_with, marks_of_type
from .variables import MemberSpec, normalize_host_name

# --- Conversion of values, which may come from YAML, an INI file, ``-e`` or a vault ---


def to_list(value: t.Any, separator: str = ",") -> list[t.Any]:
    """Convert a variable's value to a list.

    A string is parsed as YAML if it starts like a YAML list, and is otherwise split at ``separator``.

    :raises ValueError: the value cannot be converted.
    """
    if isinstance(value, str):
        text = value.strip()
        if not text.startswith(("[", "- ")):
            return [item.strip() for item in text.split(separator) if item.strip()]
        value = _parse_yaml(text)
    if value is None or value is False:
        return []
    if not isinstance(value, (list, tuple)):
        raise ValueError("not a list")
    return list(value)


def to_lines(value: t.Any) -> list[t.Any]:
    """Convert a variable's value to a list whose items may contain commas. A plain string has one item per line."""
    return to_list(value, "\n")


def to_dict(value: t.Any) -> dict[str, t.Any]:
    """Convert a variable's value to a dictionary.

    A string is parsed as YAML or JSON.

    :raises ValueError: the value cannot be converted.
    """
    value = _parse_yaml(value) if isinstance(value, str) else value
    if value is None or value is False:
        return {}
    if not isinstance(value, dict):
        raise ValueError("not a dictionary")
    return dict(value)


def to_mapping(value: t.Any) -> t.Mapping[str, t.Any]:
    """Return the value of ``etcd_settings`` as a mapping, without copying a dictionary.

    Ansible templates each value when it is read, and a copy would read settings that use facts that are not known yet.

    :raises ValueError: the value is not a dictionary.
    """
    return value if isinstance(value, dict) else to_dict(value)


def to_text(value: t.Any) -> str:
    """Convert a variable's value to a string, which is empty if the value means "off" (see ``is_off``).

    :raises ValueError: the value is a list or a dictionary.
    """
    if is_off(value):
        return ""
    if isinstance(value, (dict, list, tuple)):
        raise ValueError("not a string")
    return str(value)


def is_off(value: t.Any) -> bool:
    """Return whether a value turns a variable off: it is empty, 0, false, no, none or off, in any letter case."""
    return str(value).strip().lower() in ("", "0", "false", "no", "none", "off")


def _parse_yaml(text: str) -> t.Any:
    """Parse a string as YAML.

    :raises ValueError: the string is not valid YAML, or is nested too deeply.
    """
    try:
        return parse_nested(yaml.safe_load, text)
    except yaml.YAMLError as error:
        raise ValueError("not YAML") from error


TYPES: dict[str, t.Callable[[t.Any], t.Any]] = {"list": to_list, "lines": to_lines, "dict": to_dict, "text": to_text}


# --- Parsing the variables of a host into a ``MemberSpec`` ---


def parse_member_spec(
    host: str, machine: str, variables: t.Mapping[str, t.Any]
) -> tuple[MemberSpec | None, tuple[ValidationError, ...]]:
    """Parse a host's variables, and return either its spec and no errors, or ``None`` and all errors.

    Only types and required values are checked here.

    :param machine: a string that is equal for all hosts on the same machine.
    :param variables: the values, keyed by the field names of ``MemberSpec``.
    """
    errors = []
    values: dict[str, t.Any] = {}
    for field in dataclasses.fields(MemberSpec):
        if field.name not in _FIELD_READERS:
            continue
        image = field.name == "release" and variables.get("deployment") in CONTAINER_ENGINES
        variable = f"{host}: {'etcd_image' if image else _VARIABLE_NAMES[field.name]}"
        value = _none_if_blank(field.name, variables.get(field.name))
        needed = field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
        if needed and (value is None or value == ""):
            errors.append(ValidationError(variable, "is empty.", _REMEDIES_IF_EMPTY.get(field.name, "")))
        elif value is not None:
            reader = _FIELD_READERS[field.name]
            try:
                values[field.name] = reader.convert(value)
            except ValueError:
                unit = unit_of_variable(field.name) if reader.convert is _to_integer else None
                remedy = advise_on_number(str(value), unit) if unit else ""
                errors.append(ValidationError(variable, f"{value!r} is not {reader.kind}.", remedy))
    if errors:
        return None, tuple(errors)
    if values.get("bootstrap") == "dns":
        values["address"] = normalize_host_name(values["address"])
    return MemberSpec(host=host, machine=machine, **values), ()


def _none_if_blank(field: str, value: t.Any) -> t.Any:
    """Return the value, or ``None`` if it is an empty string for a numeric or boolean field.

    An optional question of an AWX survey produces such empty strings.
    """
    is_empty = value == "" and _FIELD_READERS[field].kind in (_READERS[int].kind, _READERS[bool].kind)
    return None if is_empty else value


def convert_field(field: str, value: t.Any) -> t.Any:
    """Convert a value to the type of a ``MemberSpec`` field, with lists instead of tuples.

    An invalid value is returned unchanged, so that it is reported later, when the spec is parsed.
    """
    try:
        value = _none_if_blank(field, value)
        converted = value if value is None else _FIELD_READERS[field].convert(value)
    except ValueError:
        return value
    return list(converted) if isinstance(converted, tuple) else converted


def variables_of_fields(computed: t.Mapping[str, str]) -> dict[str, str]:
    """Map each field of ``MemberSpec`` to the variable that it comes from, in the order of evaluation.

    :param computed: variable names, by field, that override the usual ``etcd_*`` names.
    """
    return {field: computed.get(field, _VARIABLE_NAMES[field]) for field in _FIELD_READERS}


def _to_string(value: t.Any) -> str:
    """Convert a scalar to a string, and raise ``ValueError`` for a boolean, a list or a dictionary."""
    if isinstance(value, (dict, list, tuple, bool)):
        raise ValueError
    return str(value)


def _to_integer(value: t.Any) -> int:
    """Convert a value to an integer, and raise ``ValueError`` for a boolean or anything but a whole number."""
    if isinstance(value, bool):
        raise ValueError
    return int(str(value).removesuffix(".0"))  # in Jinja, 600 / 2 is 300.0


def _to_boolean(value: t.Any) -> bool:
    """Convert a value to a boolean by Ansible's rules, and raise ``ValueError`` if that is not possible."""
    try:
        return bool(boolean(value))
    except TypeError:
        raise ValueError from None


def tls_mode(value: t.Any) -> str:
    """Normalize ``etcd_tls`` to the string ``true``, ``optional`` or ``false``, or to an empty string if it is unset.

    :raises ValueError: the value is neither a boolean nor ``optional``.
    """
    if value is None:
        return ""
    if str(value).lower() in ("", "optional"):
        return str(value).lower()
    return str(_to_boolean(value)).lower()


def _to_version(value: t.Any) -> str:
    """Convert a version to a string without the leading ``v`` of etcd's release names."""
    return re.sub(r"\Av(?=\d)", "", _to_string(value))


def _to_directory(value: t.Any) -> str:
    """Convert a path to a string without final slashes. The root directory keeps its slash."""
    return re.sub(r"(?<=[^/])/+\Z", "", _to_string(value))


def _to_string_tuple(value: t.Any) -> tuple[str, ...]:
    """Convert a value to a tuple of strings, and raise ``ValueError`` if that is not possible."""
    return tuple(_to_string(item) for item in to_list(value))


def to_strings(value: t.Any) -> tuple[str, ...]:
    """Convert a value to a tuple, and raise ``ValueError`` for an item that YAML has not left a string.

    YAML reads ``0100`` as 64, and ``12:34`` as 754.
    """
    items = to_list(value)
    if not all(isinstance(item, str) for item in items):
        raise ValueError("an item is not a quoted string")
    return tuple(map(str, items))


class _Reader(t.NamedTuple):
    """A function that converts a variable's value, and a description of valid values (``kind``) for errors."""

    convert: t.Callable[[t.Any], t.Any]
    kind: str


_READERS: dict[object, _Reader] = {
    str: _Reader(_to_string, "a string"),
    int: _Reader(_to_integer, "a number"),
    bool: _Reader(_to_boolean, "true or false"),
    tuple[str, ...]: _Reader(_to_string_tuple, "a list"),
    t.Mapping[str, t.Any]: _Reader(to_dict, "a dictionary"),
}
# The fields that have several spellings.
_NORMALIZERS: dict[str, t.Callable[[t.Any], t.Any]] = {
    "version": _to_version,
    "revoked_certificates": to_strings,
    "backup_every": lambda value: "" if is_off(value) else _to_string(value),
    "upgrade_through": lambda value: tuple(map(_to_version, to_list(value))),
    **dict.fromkeys(fields_with(Parsed.AS_DIRECTORY), _to_directory),
}
_ITEM_DESCRIPTIONS = {field: items.description for field, items in marks_of_type(Items).items()}


def _reader_for_field(name: str, annotation: object) -> _Reader:
    """Return the reader that converts values for a ``MemberSpec`` field with this type annotation."""
    if name == "tls":
        return _Reader(tls_mode, "true, optional or false")
    options = t.get_args(annotation)
    reader = _READERS[options[0] if type(None) in options else annotation]
    reader = reader._replace(convert=_NORMALIZERS.get(name, reader.convert))
    default = getattr(MemberSpec, name, None)
    if (annotation is str and default is not None) or (annotation is int and default == 0):
        off, convert = ("" if annotation is str else 0), reader.convert
        return reader._replace(convert=lambda value: off if is_off(value) else convert(value))
    return (
        reader._replace(kind=f"{reader.kind} of {_ITEM_DESCRIPTIONS[name]}") if name in _ITEM_DESCRIPTIONS else reader
    )


_DERIVED_FIELDS = fields_with(Parsed.NEVER)
_FIELD_READERS = {
    name: _reader_for_field(name, annotation)
    for name, annotation in t.get_type_hints(MemberSpec).items()
    if name not in _DERIVED_FIELDS
}
_REMEDIES_IF_EMPTY = {
    "address": "The host has no address that could be used by default. Set it.",
    "version": (
        "The version of the running or installed etcd could not be detected. Set it; for a package that is not "
        "installed yet, apt-get update on the host may be enough. With etcd_install: release, the collection "
        "installs it."
    ),
}
_VARIABLE_NAMES = {
    **{field: f"etcd_{field}" for field in _FIELD_READERS},
    **{field: variable.name for field, variable in marks_of_type(Variable).items()},
}
