# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the name and the value of a single etcd setting for a given version.

etcd only logs a warning about an unknown environment variable, and exits on an unknown flag. This validation finds both
before any host is changed. A problem that it cannot find, such as an unreadable certificate, appears when the member
restarts, and the update is then rolled back. This module does no I/O.
"""

from __future__ import annotations

import difflib
import json
import re
import typing as t

from ....module_utils._core.address import parse_ip, parse_url
from ....module_utils._core.model import ValidationError
from ....module_utils._core.settings.envfile import has_unprintable_characters, is_too_large
from ....module_utils._core.version import Version
from ..quantities import UNIT_BY_SETTING, advise_on_number
from . import settings_table as table
from .settings import (
    describe_replacement,
    duration_seconds,
    environment_variable,
    find_setting,
    first_release,
    format_nanoseconds,
    format_value,
    gates,
    in_range,
    minor_version,
    setting_names,
)

# Settings that other variables control, and what to use instead.
RESERVED_SETTINGS: dict[str, str] = {
    "config-file": (
        "With it etcd ignores all other settings, including the re-bootstrap guard. List the settings here."
    ),
    "force-new-cluster": "It discards the other members. Use quorum.etcd.restore -e etcd_restore=survivors.",
    "initial-advertise-peer-urls": "Use etcd_address and etcd_peer_port.",
    "initial-cluster": "The members are the hosts with the same etcd_cluster_name.",
    "initial-cluster-state": "It is derived from the observed hosts.",
    "initial-cluster-token": "Use etcd_bootstrap_token.",
    "name": "Use etcd_name.",
    "proxy": "A member cannot be a proxy at the same time. Use the role proxy.",
}
_DISCOVERY_REMEDY = "Use etcd_bootstrap and the etcd_discovery_ and etcd_dns_ variables."

# No leading zeros: etcd mostly parses 010 as 8, but sometimes as 10.
INTEGER = re.compile(r"[+-]?(?:0|[1-9][0-9]{0,99})\Z")
_DURATION = re.compile(r"[+-]?(?:(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:ns|us|µs|μs|ms|s|m|h))+\Z|[+-]?0\Z")
# HTTP/2 requires one of these cipher suites. Without one, no TLS listener starts. Remedies name the first suite first,
# because the collection's certificates have ECDSA keys.
_HTTP2_SUITES = ("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
_CIPHER_SUITE = re.compile(r"TLS_[A-Z0-9_]+\Z")
_INT64_LIMIT = 2**63
_MIN_LIKELY_NANOSECONDS = 10**6  # A number this large must mean nanoseconds: in seconds, it would be 11 days.
_MAX_VALUES = {"max-concurrent-streams": 2**32 - 1}
MIN_VERSION_FOR_NAME_LISTS = Version(3, 5, 15)


def check_setting(name: object, value: object, version: Version) -> list[ValidationError]:
    """Return the errors in one of the user's settings, or an empty list if the setting is valid.

    The value ``None`` removes a setting, so only the name is checked in that case.
    """
    if not isinstance(name, str):
        return [_unknown_name(str(name), version)]
    error = _check_name(name, value, version)
    if error is not None:
        return [error]
    return [] if value is None else _check_value(name, value, version)


def _check_name(name: str, value: object, version: Version) -> ValidationError | None:
    """Return an error if the setting is unknown, managed by the collection, or not in this version; else ``None``."""
    described = find_setting(name)
    if described is None:
        return _unknown_name(name, version)
    if name in RESERVED_SETTINGS and not (name == "proxy" and (value == "off" or not described.exists_in(version))):
        return ValidationError(name, "cannot be set here.", RESERVED_SETTINGS[name])
    if name.startswith("discovery"):
        return ValidationError(name, "cannot be set here.", _DISCOVERY_REMEDY)
    if value is None or described.exists_in(version):
        return None
    if name == "enable-v2" and format_value(name, value) == "false":
        return None  # users set this value to prepare the upgrade to 3.6, which ignores the variable
    if described.until and minor_version(described.until) < (version.major, version.minor):
        gone = minor_version(described.until)
        remedy = f"Use {describe_replacement(name)}." if described.replaced_by else "Remove it."
        return ValidationError(
            name, f"was removed in {gone[0]}.{gone[1] + 1}." + (f" {described.note}" if described.note else ""), remedy
        )
    needed = first_release(described.since, version)
    previous = [old for old, new in table.REPLACED_BY.items() if new == name and old in setting_names(version)]
    return ValidationError(
        name,
        f"needs etcd {needed} or newer, but {version} is desired.",
        f"Use {previous[0]}." if previous else "Remove it.",
    )


def _unknown_name(name: str, version: Version) -> ValidationError:
    """Build the error for an unknown setting, and suggest the correct spelling or a similar name."""
    plain = name.strip().lstrip("-").lower().replace("_", "-")
    for spelling in (plain, plain.removeprefix("etcd-")):
        if spelling in table.SETTINGS:
            return ValidationError(
                name, "is not the name of a setting.", f"Use {spelling}, the flag's name without leading dashes."
            )
    near = difflib.get_close_matches(plain, setting_names(version), n=1) or difflib.get_close_matches(
        plain, table.SETTINGS, n=1
    )
    return ValidationError(
        name, f"is not a setting of etcd {version}.", f"Did you mean {near[0]}?" if near else "Remove it."
    )


def _check_value(name: str, value: object, version: Version) -> list[ValidationError]:
    """Return a list with the first error in the value of a known setting, or an empty list."""
    kind = table.SETTINGS[name][0]
    problem = _check_json(name, value) or _check_type(kind, value)
    if problem is None:
        text = format_value(name, value)
        if text == "":
            problem = "is empty, which etcd treats as not set.", "Use null to remove a setting."
        elif has_unprintable_characters(text):
            problem = "contains control characters.", "Remove them."
        elif is_too_large(environment_variable(name), text):
            problem = "is too long for an environment variable (128 KiB).", "Shorten it."
        else:
            problem = _CHECKS_BY_KIND[kind](name, text, version) or _CHECKS_BY_NAME.get(name, _accept)(
                name, text, version
            )
    return [ValidationError(name, *problem)] if problem else []


_Problem = tuple[str, str] | None


def _check_json(name: str, value: object) -> _Problem:
    """Return a problem and its remedy if a setting that takes a JSON string is a mapping."""
    if not name.endswith("-json") or not isinstance(value, t.Mapping):
        return None
    text = json.dumps({str(key): item for key, item in value.items()}, default=str)
    return "is a mapping, but etcd expects a JSON string.", f"Write it in quotes: '{text}'."


def _check_type(kind: str, value: object) -> _Problem:
    """Return a problem and its remedy if the value's YAML type does not fit the kind of setting, or else ``None``."""
    if isinstance(value, t.Mapping):
        return _check_mapping(kind, value)
    if isinstance(value, (list, tuple)):
        return _check_list(kind, value)
    if isinstance(value, bool) and kind != "bool":
        return f"is {str(value).lower()}, but this setting is not a boolean.", "Quote it if it is meant as a string."
    if isinstance(value, (bool, int, float, str)):
        return None
    return f"has the unsupported type {type(value).__name__}.", "Use a string, a number or a list."


def _check_mapping(kind: str, value: t.Mapping[object, object]) -> _Problem:
    """Return a problem and its remedy unless the setting is ``feature-gates`` and all values are booleans."""
    if kind != "feature-gates":
        return "is a mapping.", "Use a single value."
    if not all(isinstance(item, bool) for item in value.values()):
        return "must set each feature gate to true or false.", "Use the form {CompactHashCheck: true}."
    return None


def _check_list(kind: str, value: t.Sequence[object]) -> _Problem:
    """Return a problem and its remedy unless the setting takes a list and all items are valid."""
    if kind not in ("strings", "urls", "feature-gates"):
        return "is a list.", "Use a single value."
    for item in value:
        if not isinstance(item, (str, int)) or isinstance(item, bool) or not str(item).strip() or "," in str(item):
            return f"has the invalid item {item!r}.", "Each item must be a string without commas."
    return None


def _accept(_name: str, _text: str, _version: Version) -> _Problem:
    """Accept any value. This is the check for settings that have no further rules."""
    return None


def _pattern_check(pattern: str, problem: str, remedy: str) -> t.Callable[[str, str, Version], _Problem]:
    """Build a check that returns ``problem`` and ``remedy`` unless a value starts with a match of ``pattern``.

    ``problem`` is a format string that receives the value.
    """
    return lambda _name, text, _version: None if re.match(pattern, text) else (problem.format(text), remedy)


def _check_number(name: str, text: str, _version: Version) -> _Problem:
    """Return a problem and its remedy unless the value is an integer in the range of the setting's type."""
    is_unsigned = table.SETTINGS[name][0] == "uint"
    if not INTEGER.match(text) or (is_unsigned and text.startswith("+")):
        unit = UNIT_BY_SETTING.get(name)
        return f"{text!r} is not a whole number.", advise_on_number(text, unit) if unit else "Write digits only."
    if is_unsigned and int(text) < 0:
        return f"{text} is below zero.", "Use 0 or a positive number."
    largest = _MAX_VALUES.get(name, (2 if is_unsigned else 1) * _INT64_LIMIT - 1)
    if not -_INT64_LIMIT <= int(text) <= largest:
        return f"{text} is too large.", f"The largest number is {largest}."
    return None


def _check_duration(_name: str, text: str, _version: Version) -> _Problem:
    """Return a problem and its remedy unless the value is a Go duration with a unit, such as ``30s``."""
    if _DURATION.match(text):
        is_too_long = abs(duration_seconds(text)) >= _INT64_LIMIT / 10**9
        return (f"{text} is too long.", "etcd counts in nanoseconds, up to 292 years.") if is_too_long else None
    if INTEGER.match(text) and abs(int(text)) >= _MIN_LIKELY_NANOSECONDS:
        meant = format_nanoseconds(int(text))
        return f"{text} has no unit.", f"Use {meant}: etcd's configuration files have durations in nanoseconds."
    if INTEGER.match(text):
        return f"{text} has no unit.", f"Use {text}s, or another unit (ns, us, ms, s, m, h)."
    return f"{text!r} is not a valid duration.", "Use a value such as 500ms, 30s or 1h30m."


def _check_choice(name: str, text: str, version: Version) -> _Problem:
    """Return a problem and its remedy unless the value is one of the setting's choices in this version."""
    choices = table.CHOICES[name]
    allowed = [choice for choice, (since, until) in choices.items() if in_range(since, until, version)]
    if text in allowed:
        return None
    problem = f"{text!r} is not a valid value"
    if text in choices:
        since, until = choices[text]
        problem += f" in etcd {version}" + (
            f" (last supported in {until})" if until else f" (needs {first_release(since, version)})"
        )
    return f"{problem}.", f"Use {' or '.join(allowed)}."


def _check_strings(_name: str, text: str, _version: Version) -> _Problem:
    """Return a problem and its remedy if a comma-separated list has an empty item."""
    if all(item.strip() for item in text.split(",")):
        return None
    return "has an empty item.", "Remove the extra comma."


def _check_urls(name: str, text: str, _version: Version) -> _Problem:
    """Return the problem and the remedy for the first invalid URL in a comma-separated list, or ``None``."""
    if name == "cors" and text == "*":
        return None
    for url in text.split(","):
        problem = _check_url(url.strip(), listening=name.startswith("listen-"))
        if problem:
            return problem
    return None


def _check_url(url: str, *, listening: bool) -> _Problem:
    """Return a problem and its remedy unless the URL is a Unix socket or has the form ``http(s)://HOST:PORT``.

    :param listening: whether etcd listens on the URL, which requires an IP address or ``localhost``.
    """
    try:
        parts = parse_url(url)
        host, port = parts.host, parts.port
    except ValueError:
        return f"{url!r} is not a valid URL.", "Use the form http://10.0.0.1:2379."
    if parts.scheme in ("unix", "unixs"):
        return None
    if parts.scheme not in ("http", "https"):
        return f"{url!r} does not begin with http:// or https://.", "Use the form http://10.0.0.1:2379."
    if port is None or port == 0:
        return f"{url!r} has no port.", "Use the form http://10.0.0.1:2379."
    if parts.path or parts.query or parts.fragment or "@" in parts.netloc:
        return (
            f"{url!r} has more than a scheme, a host and a port.",
            "Use the form http://10.0.0.1:2379, without a trailing slash.",
        )
    if not host:
        return f"{url!r} has no host.", "Use the form http://10.0.0.1:2379."
    if listening and host != "localhost" and parse_ip(host) is None:
        return (
            f"{url!r} has a host name, but etcd can only listen on IP addresses and localhost.",
            "Use an IP address, such as 127.0.0.1 or 0.0.0.0.",
        )
    return None


def _check_gates(_name: str, text: str, version: Version) -> _Problem:
    """Return a problem and its remedy unless each item sets a feature gate of this version to true or false."""
    gate_names = gates(version)
    for item in text.split(","):
        gate, equals, value = (part.strip() for part in item.partition("="))
        if not equals or value.lower() not in ("true", "false"):
            return f"{item!r} does not set a feature gate.", "Use the form CompactHashCheck=true."
        if gate not in gate_names:
            near = difflib.get_close_matches(gate, gate_names, n=1, cutoff=0.5)
            return (
                f"etcd {version} has no feature gate {gate}.",
                f"Did you mean {near[0]}?" if near else f"It has {', '.join(gate_names)}.",
            )
    return None


def _check_retention(_name: str, text: str, _version: Version) -> _Problem:
    """Return a problem and its remedy unless the compaction retention is a non-negative integer or Go duration."""
    if text.startswith("-"):
        return f"{text} is below zero.", "Use 0 to disable compaction."
    if INTEGER.match(text) or _DURATION.match(text):
        return None
    return (
        f"{text!r} is neither a valid duration nor a number.",
        "Use a duration such as 30m or 1h, or for the mode revision the number of revisions to keep.",
    )


def _check_ciphers(_name: str, text: str, _version: Version) -> _Problem:
    """Return a problem and its remedy if a cipher suite's name is malformed, or if no suite supports HTTP/2.

    The names are not compared with the suites that Go knows.
    """
    suites = [item.strip() for item in text.split(",")]
    for suite in suites:
        if not _CIPHER_SUITE.match(suite):
            return f"{suite!r} is not a valid cipher suite.", f"Use Go's names, such as {_HTTP2_SUITES[0]}."
    if not set(suites) & set(_HTTP2_SUITES):
        return "has no suite that HTTP/2 accepts: etcd would not start.", f"Add {' or '.join(_HTTP2_SUITES)}."
    return None


def _check_allowed_names(_name: str, text: str, version: Version) -> _Problem:
    """Return a problem and its remedy if several allowed certificate names are given for a version before 3.5.15."""
    if "," not in text or version >= MIN_VERSION_FOR_NAME_LISTS:
        return None
    return (
        f"has several names, but etcd {version} compares the whole string with the name in a certificate.",
        f"Set a single name, or use {MIN_VERSION_FOR_NAME_LISTS} or newer.",
    )


_CHECKS_BY_KIND: dict[str, t.Callable[[str, str, Version], _Problem]] = {
    "bool": _pattern_check(r"(?:true|false)\Z", "{!r} is not a valid boolean.", "Use true or false."),
    "choice": _check_choice,
    "duration": _check_duration,
    "feature-gates": _check_gates,
    "int": _check_number,
    "path": _pattern_check("/", "{!r} is not an absolute path.", "Begin it with /."),
    "string": _accept,
    "strings": _check_strings,
    "uint": _check_number,
    "urls": _check_urls,
}

_check_positive = _pattern_check("[^-]*[1-9]", "{} is not greater than 0.", "Use a value above 0.")
_CHECKS_BY_NAME: dict[str, t.Callable[[str, str, Version], _Problem]] = {
    "auth-token": _pattern_check(
        r"simple\Z|jwt,",
        "{!r} is not a valid token type.",
        "Use simple, or jwt followed by its options (jwt,pub-key=…,priv-key=…,sign-method=RS256).",
    ),
    "auto-compaction-retention": _check_retention,
    "cipher-suites": _check_ciphers,
    "client-cert-allowed-hostname": _check_allowed_names,
    "compact-hash-check-time": _check_positive,
    "election-timeout": _check_positive,
    "experimental-compact-hash-check-time": _check_positive,
    "heartbeat-interval": _check_positive,
    "peer-cert-allowed-cn": _check_allowed_names,
    "peer-cert-allowed-hostname": _check_allowed_names,
    "self-signed-cert-validity": _check_positive,
}
