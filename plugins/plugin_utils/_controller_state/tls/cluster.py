# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the certificates of a cluster's members with the desired ones.

Pure but for ``cryptography``, which reads certificates.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ....module_utils._core.model import ObservedCertificate, ObservedHost
from ....module_utils._core.settings.certificate_names import is_authority
from ..._desired.tls import environment_of, is_managed
from ..._desired.variables import MemberSpec, ObservedHosts, Specs, certificate_directory
from . import certificates
from .directory import CLIENTS, PEERS, Trusts
from .evidence import TRUST_SETTINGS, trusted_files
from .names import Names, certificate_names

# Each certificate of a member, and the kind of authority that signs it.
LEAVES = {"server": CLIENTS, "peer": PEERS}


@dataclasses.dataclass(frozen=True)
class Needed:
    """The certificates that a cluster needs (``leaves``), the ``reasons`` and the ``names`` to sign, by host.

    A host without leaves to sign only gets its CA files, or the right owner and mode for its files.

    ``expired``: a file of a running member has expired or is unusable, and must be replaced before planning.
    ``unfinished``: the change to a new authority continues after this plan. ``changed``: every member has a certificate
    of the new authority, so peers no longer need to accept the previous one.
    """

    leaves: dict[str, tuple[str, ...]]
    reasons: dict[str, str]
    expired: bool = False
    unfinished: bool = False
    changed: bool = False
    names: t.Mapping[str, Names] = dataclasses.field(default_factory=dict)

    @property
    def signers(self) -> set[str]:
        """The kinds of authorities that sign the certificates."""
        return {LEAVES[leaf] for leaves in self.leaves.values() for leaf in leaves}


def needed(
    specs: Specs,
    observed: ObservedHosts,
    trusts: Trusts,
    now: dt.datetime,
    *,
    complete: bool,
    renews: bool = True,
) -> Needed:
    """Compare the certificates of all hosts with what they should be.

    A new authority signs certificates only once they are accepted: at once if the previous one has signed it. Else by
    members when all have read their new authorities, and by applications when ``previous-ca.crt`` has been removed.

    Before a first start every host gets certificates, whatever it has: hosts refuse them if another run has changed
    anything since the observation, so that of several runs at once only one starts servers.

    :param complete: whether every member of the cluster was observed.
    :param renews: whether to replace certificates that are past half of their lifetime.
    """
    waits = {
        kind: bool(trust.uncrossed)
        and not (kind == PEERS and complete and trusted_everywhere(kind, specs, observed, trusts))
        for kind, trust in trusts.items()
    }
    leaves: dict[str, tuple[str, ...]] = {}
    reasons: dict[str, str] = {}
    expired = False
    names = certificate_names(specs, observed, trusts)
    first = not any(environment_of(observed[spec.host]) for spec in specs)
    for spec in specs:
        host = observed[spec.host]
        texts = {certificate.path: certificate.text for certificate in host.certificates if not certificate.problem}
        problems = {certificate.path: certificate.problem for certificate in host.certificates}
        directory, in_use = certificate_directory(spec.config_dir), is_managed(spec, environment_of(host))
        own = {}
        for leaf, kind in LEAVES.items():
            path, trust = f"{directory}/{leaf}.crt", trusts[kind]
            text = texts.get(path)
            keeps = trust.previous if waits[kind] else ()
            reason = problems.get(path) or certificates.replacement_reason(
                text, names[spec.host].required, trust.authority, now, keeps=keeps, renews=renews
            )
            if reason or first:
                own[leaf] = f"{leaf}.crt {reason or 'is from an interrupted run'}"
                expired = expired or (in_use and certificates.is_broken(text, now))
        expected = {f"{directory}/{kind}-{trust.digest}.crt": trust.text for kind, trust in trusts.items()}
        contents = {certificate.path: certificate.text for certificate in host.certificates}
        altered = [path for path, text in expected.items() if contents.get(path, text) != text]
        unreadable = [] if previous_user(spec, host) else _keys_of_other_groups(spec, host)
        # Repaired first, so that no server restarts to load an altered file, and one that has loaded it restarts next.
        expired = expired or (
            in_use and (bool(unreadable) or any(path in environment_of(host).values() for path in altered))
        )
        causes = list(own.values())[:1]
        if not own and any(path not in texts and path not in altered for path in expected):
            causes.append("the trusted authorities change")
        causes += [f"repairs {path}, whose content was changed" for path in altered]
        causes += [f"corrects the access: {cause}" for cause in (*unreadable, *_unsafe_access(spec, host))][:1]
        if causes:
            leaves[spec.host] = tuple(own)
            reasons[spec.host] = "; ".join([*causes, *(names[spec.host].describe() if own else ())])
    changing = complete and bool(trusts[PEERS].previous)
    renewed = not any(LEAVES[leaf] == PEERS for each in leaves.values() for leaf in each)
    changed = changing and renewed and trusted_everywhere(PEERS, specs, observed, trusts)
    changes_group = any(previous_user(spec, observed[spec.host]) for spec in specs)
    unfinished = waits[PEERS] or (changing and not changed) or changes_group
    return Needed(leaves, reasons, expired, unfinished, changed, names)


def previous_user(spec: MemberSpec, observed: ObservedHost) -> str:
    """Return the user that a member runs as, if the member is yet to restart with another group.

    Until that restart, this user owns the keys, because the running server cannot read them through the new group.
    """
    data = next((directory for directory in observed.directories if directory.path == observed.data.path), None)
    runs = observed.process is not None and is_managed(spec, environment_of(observed))
    return data.owner if runs and spec.user and data is not None and data.group != spec.group else ""


def _own_files(spec: MemberSpec, observed: ObservedHost) -> list[ObservedCertificate]:
    """Return the files that the collection has written on a host."""
    directory = certificate_directory(spec.config_dir)
    leaves = [f"{directory}/{leaf}.crt" for leaf in LEAVES]
    return [
        file
        for file in observed.certificates
        if file.path in leaves or (file.path.startswith(f"{directory}/") and is_authority(file.path))
    ]


def _keys_of_other_groups(spec: MemberSpec, observed: ObservedHost) -> list[str]:
    """Describe the keys that another group can read instead of the service's group."""
    return [
        f"the key of {file.path} has the group {file.key_group}"
        for file in _own_files(spec, observed)
        if spec.user and file.key_group not in ("", spec.group)
    ]


def _unsafe_access(spec: MemberSpec, observed: ObservedHost) -> list[str]:
    """Describe the files and directories that have another owner or mode than the collection gives them."""
    files = _own_files(spec, observed)
    if previous_user(spec, observed):
        keys = [file for file in files if not is_authority(file.path) and file.key_group != spec.group]
        return [f"the group {spec.group} cannot read the key of {file.path}" for file in keys]
    return [file.unsafe for file in files if file.unsafe]


def trusted_by_members(
    specs: Specs, observed: ObservedHosts, trusts: Trusts | None = None
) -> dict[str, tuple[str, ...]]:
    """Return the readable CA files that members report, by kind; nothing if no member has the collection's files.

    A file with the digest of ``trusts`` in its name counts with the content that the run restores.
    """
    trusted = {}
    for kind, files in trusted_files(specs, observed).items():
        texts = (trusts[kind].text if trusts and file.has_digest(trusts[kind].digest) else file.text for file in files)
        trusted[kind] = tuple(filter(certificates.readable_certificates, dict.fromkeys(texts)))
    return trusted


def trusted_everywhere(kind: str, specs: Specs, observed: ObservedHosts, trusts: Trusts) -> bool:
    """Whether every member that runs accepts the present authorities."""
    environments = [environment_of(observed[spec.host]) for spec in specs]
    running = [trusted_path.get(TRUST_SETTINGS[kind], "") for trusted_path in environments if trusted_path]
    return all(path.endswith(f"/{kind}-{trusts[kind].digest}.crt") for path in running)
