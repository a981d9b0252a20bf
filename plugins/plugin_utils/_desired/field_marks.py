# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the marks with which a field of ``MemberSpec`` declares how it is read, validated and used."""

from __future__ import annotations

import dataclasses
import enum


class Scope(enum.Enum):
    """Marks a cluster-wide field, which ``cluster_values`` reads. Any other field describes only its own host."""

    CLUSTER = enum.auto()
    """Hosts may have different values, unless the run acts on the field as a ``Consent``."""
    EQUAL = enum.auto()
    """Every run that applies the desired settings refuses different values."""


class Consent(enum.Enum):
    """Marks a cluster-wide field with which the user agrees to a harmful action.

    A run that may take the named action is refused if the hosts disagree about the field.
    """

    PERMISSION = enum.auto()
    """The field asks for no action, but lifts a refusal, and only if it is true for all hosts."""
    CHANGE_PASSWORD = enum.auto()
    DESTROY = enum.auto()
    RESTORE = enum.auto()
    RESTORE_KEYS = enum.auto()
    READ_REPOSITORY = enum.auto()
    ROTATE_CA = enum.auto()


class Needed(enum.Enum):
    """Marks a field as needed by a stage that evaluates only some variables."""

    OBSERVATION = enum.auto()
    STATUS = enum.auto()
    PRELIMINARY = enum.auto()
    """The plays for DNS, the check for root, or the summary read the field from a preliminary observation."""
    USERS = enum.auto()
    """The field decides which host reads the cluster's users."""


class Option(enum.Enum):
    """Marks a field that modules receive as an option of the same name."""

    SERVER_INFO = enum.auto()
    SERVER = enum.auto()
    SERVER_AND_RESTORE = enum.auto()


class Parsed(enum.Enum):
    """Marks a field whose type alone does not say how it is parsed."""

    AS_DIRECTORY = enum.auto()
    """Final slashes are removed. For the directories that are part of a server's files, see ``deployed_paths.py``."""
    NEVER = enum.auto()
    """The field does not come from a variable."""


@dataclasses.dataclass(frozen=True)
class Variable:
    """The variable of a field, if its name is not ``etcd_FIELD``."""

    name: str


@dataclasses.dataclass(frozen=True)
class Items:
    """What a list or a dictionary contains, for error messages."""

    description: str


@dataclasses.dataclass(frozen=True)
class OnlyFor:
    """The only bootstrap method that uses a field."""

    bootstrap: str
