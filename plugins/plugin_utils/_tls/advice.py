# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell the user which CA files to keep, and how a CA rotation continues."""

from __future__ import annotations

import typing as t

from .._desired.parse import is_off
from .directory import CLIENTS, PEERS, Directory
from .secure import Secured

# Most CI systems set CI. Jenkins and Azure Pipelines have their own variables.
_CI_VARIABLES = ("CI", "JENKINS_URL", "TF_BUILD")
_KEEP_PREVIOUS_CA = f"Keep previous-{CLIENTS}.crt until quorum.etcd.site has succeeded on all members."


def advise_on_changed_files(directory: Directory) -> str:
    """Return what to do with a CA directory that the run has changed."""
    if directory.encrypts:
        return f"{directory.path} has changed. Commit it or back it up: its keys are encrypted."
    return (
        f"{directory.path} has changed. Back it up, and keep it secret: its keys are not encrypted, so git ignores "
        "them and has no copy."
    )


def describe_plaintext_keys(directory: Directory) -> str:
    """Return what the user must know about a CA directory whose keys git ignores."""
    return (
        f"{directory.path} has the CA keys (not encrypted, no vault password): keep it secret, and keep a copy. Git "
        "ignores these keys, so it has no copy of them, unless you have already committed them"
    )


def preview_key_protection(directory: Directory) -> list[str]:
    """Return the notes of a dry run about the CA keys that a real run would encrypt, or keep out of git."""
    if not directory.is_kept:
        return []
    if directory.has_keys_to_encrypt():
        return [f"the keys in {directory.path} are in clear text, and will be encrypted with the vault password"]
    if directory.has_keys_to_ignore():
        note = (
            f"the keys in {directory.path} are not encrypted, so git will ignore them. New clones will lack these "
            "keys, unless you have already committed them"
        )
        return [note]
    return []


def is_ci_job(environment: t.Mapping[str, str]) -> bool:
    """Return whether the environment variables belong to a job of a CI system."""
    return not all(is_off(environment.get(name)) for name in _CI_VARIABLES)


def warn_of_ci_job(directory: Directory) -> list[str]:
    """Return the warning for a CI job that changes the CA directory."""
    keeps = "commits and pushes" if directory.encrypts else "saves"
    warning = (
        f"THIS CI JOB CHANGES THE CA FILES in {directory.path}. Unless that directory outlasts the job, or the job "
        f"{keeps} it even after a failure, new keys are lost and later runs are refused"
    )
    return [warning]


def advise_on_rotation(
    secured: Secured, directory: Directory, *, reaches_all_members: bool, has_left_behind_members: bool = False
) -> str:
    """Return the step of a CA rotation that follows a run, or an empty string outside a rotation.

    :param has_left_behind_members: whether fencing still needs the previous peer CA, which a run otherwise removes.
    """
    if not secured.trusts:
        return ""
    has_previous_ca, dropped = bool(secured.trusts[CLIENTS].previous), secured.client_ca.dropped
    if not reaches_all_members and has_previous_ca:
        return f"The CA rotation is UNFINISHED, and some members may not trust the new CA yet. {_KEEP_PREVIOUS_CA}"
    if not reaches_all_members and dropped:
        return (
            f"Some members may still accept certificates from {', '.join(map(ascii, dropped))}, and applications may "
            "reject a member that has missed the rotation. Run quorum.etcd.site on all members, without "
            "etcd_tls_new_authority."
        )
    if has_previous_ca:
        return (
            "The CA rotation is UNFINISHED: members still accept certificates from the previous CA. Issue new "
            f"certificates for all applications. {describe_last_step(directory)}"
        )
    if not dropped:
        return ""
    keeps_peer_ca = has_left_behind_members and secured.trusts[PEERS].previous
    peer_note = " The previous CA for peers is still trusted." if keeps_peer_ca else ""
    return (
        f"Members now reject certificates from {', '.join(map(ascii, dropped))}.{peer_note} Applications trust the "
        "previous CA until you issue their certificates again. If the CA directory is in git, commit and push its "
        "changes."
    )


def describe_last_step(directory: Directory) -> str:
    """Return the sentence that says how to finish a rotation once all applications have new certificates."""
    name = f"previous-{CLIENTS}.crt"
    file = f"{name} from etcd_tls_authorities" if directory.is_given else f"{directory.path}/{name}"
    return f"Then delete {file}, and run quorum.etcd.site without etcd_tls_new_authority."


def advise_after_issuing(directory: Directory) -> str:
    """Return the next step after an application has got a new certificate, or an empty string outside a rotation."""
    if not directory.read(f"previous-{CLIENTS}.crt"):
        return ""
    advice = f"To finish the CA rotation, make all applications load new certificates. {describe_last_step(directory)}"
    # The first step of a rotation ends with the removal of the previous peer CA.
    return f"{_KEEP_PREVIOUS_CA} {advice}" if directory.read(f"previous-{PEERS}.crt") else advice
