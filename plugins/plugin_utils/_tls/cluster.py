# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which certificates and CA files the members of a cluster need. This module does no I/O."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.model import ObservedCertificate, ObservedHost
from ...module_utils._core.settings.certificate_names import is_ca_file
from .._desired.tls import is_managed, parse_member_lifetime, server_environment
from .._desired.variables import MemberSpec, ObservedHosts, Specs, certificate_directory
from . import certificates
from .directory import CLIENTS, PEERS, Trust, Trusts
from .evidence import TRUST_SETTINGS, trusted_files
from .kept_certificates import find_missing_names, has_serving_peers, is_serving, lacks_address
from .names import Names, certificate_names

if t.TYPE_CHECKING:
    from cryptography import x509

# The leaf certificates of a member, and the kind of CA that signs each.
LEAVES = {"server": CLIENTS, "peer": PEERS}


@dataclasses.dataclass(frozen=True)
class NeededCertificates:
    """The certificate changes that a cluster needs.

    :ivar leaves: the leaf certificates to sign, by host. A host with an empty tuple only needs its CA files, or a
        corrected owner and mode for its files.
    :ivar reasons: why each of these hosts needs a change.
    :ivar expired: a file of a running member has expired or is unusable, and must be replaced before planning.
    :ivar unfinished: a CA rotation, a revocation, or a change of the service's group, continues after this plan.
    :ivar changed: every member has a certificate from the new peer CA, so peers can stop trusting the previous CA.
    :ivar names: the names for each host's certificates.
    :ivar new_keys: the leaves whose private keys are replaced, by host.
    :ivar missing_names: by host and leaf, the required names that a kept certificate from the previous CA lacks.
    :ivar revocation_lists: the serial numbers to write, for each host that needs a new revocation list.
    """

    leaves: dict[str, tuple[str, ...]]
    reasons: dict[str, str]
    expired: bool = False
    unfinished: bool = False
    changed: bool = False
    names: t.Mapping[str, Names] = dataclasses.field(default_factory=dict)
    new_keys: t.Mapping[str, tuple[str, ...]] = dataclasses.field(default_factory=dict)
    missing_names: t.Mapping[tuple[str, str], t.Sequence[str]] = dataclasses.field(default_factory=dict)
    revocation_lists: t.Mapping[str, tuple[str, ...]] = dataclasses.field(default_factory=dict)

    @property
    def signers(self) -> set[str]:
        """The kinds of CAs whose keys are needed to sign the leaf certificates."""
        return {LEAVES[leaf] for leaves in self.leaves.values() for leaf in leaves}


def needed_certificates(
    specs: Specs,
    observed: ObservedHosts,
    trusts: Trusts,
    now: dt.datetime,
    *,
    complete: bool,
    renews: bool = True,
) -> NeededCertificates:
    """Compare the hosts' certificates and CA files with the desired state, and return the changes that are needed.

    A new CA only replaces valid certificates once the new certificates will be accepted. That is immediately if the
    previous CA has cross-signed the new CA. Otherwise, peer certificates wait until all members have loaded the new CA,
    and server certificates wait until the user removes ``previous-ca.crt``.

    Before a cluster's first start, every host gets new certificates, even if it has valid certificates. A host rejects
    them if another run has changed its files since the observation, so only one of several concurrent runs starts
    servers.

    :param trusts: the CAs that the members will trust, by kind.
    :param complete: whether every member of the cluster was observed.
    :param renews: whether to replace usable certificates because of their expiry dates.
    """
    waits = {
        kind: bool(trust.uncrossed)
        and not (kind == PEERS and complete and trusted_everywhere(kind, specs, observed, trusts))
        for kind, trust in trusts.items()
    }
    leaves: dict[str, tuple[str, ...]] = {}
    reasons: dict[str, str] = {}
    new_keys: dict[str, tuple[str, ...]] = {}
    missing_names = {}
    expired = False
    names = certificate_names(specs, observed, trusts)
    first = not any(server_environment(observed[spec.host]) for spec in specs)
    for spec in specs:
        host = observed[spec.host]
        texts = {certificate.path: certificate.text for certificate in host.certificates if not certificate.problem}
        problems = {certificate.path: certificate.problem for certificate in host.certificates}
        directory, in_use = certificate_directory(spec.config_dir), is_managed(spec, server_environment(host))
        own = {}
        for leaf, kind in LEAVES.items():
            path, trust = f"{directory}/{leaf}.crt", trusts[kind]
            text = texts.get(path)
            switches = (
                waits[kind]
                and lacks_address(text, spec)
                and _can_switch_early(kind, spec.host, specs, observed, trusts)
            )
            keeps = trust.previous if waits[kind] and not switches else ()
            reason = problems.get(path) or _replacement_reason(
                spec, text, names[spec.host].required, trust, now, keeps=keeps, renews=renews
            )
            if reason or first:
                own[leaf] = f"{leaf}.crt {reason or 'is from an interrupted run'}"
                expired = expired or (in_use and certificates.is_broken(text, now))
            elif keeps:
                missing_names[spec.host, leaf] = find_missing_names(text, names[spec.host].required)
        expected = {f"{directory}/{kind}-{trust.digest}.crt": trust.text for kind, trust in trusts.items()}
        contents = {certificate.path: certificate.text for certificate in host.certificates}
        altered = [path for path, text in expected.items() if contents.get(path, text) != text]
        unreadable = [] if previous_user(spec, host) else _keys_of_other_groups(spec, host)
        # Repair these files before planning. Then no server restarts with an altered file, and a server that has
        # already loaded one is restarted by the plan.
        expired = expired or (
            in_use and (bool(unreadable) or any(path in server_environment(host).values() for path in altered))
        )
        is_new_host = not host.data.initialised and not any(contents.values())
        causes = ["has none yet"] if own and is_new_host else list(own.values())[:1]
        replaced = tuple(leaf for leaf in own if _needs_new_key(spec, host, leaf, trusts))
        if replaced:
            new_keys[spec.host] = replaced
            causes.append(f"replaces {' and '.join(f'{leaf}.key' for leaf in replaced)}")
        if not own and any(path not in texts and path not in altered for path in expected):
            causes.append("the trusted CAs change")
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
    return NeededCertificates(leaves, reasons, expired, unfinished, changed, names, new_keys, missing_names)


def _replacement_reason(
    spec: MemberSpec,
    text: str | None,
    names: t.Collection[str],
    trust: Trust,
    now: dt.datetime,
    *,
    keeps: t.Sequence[x509.Certificate],
    renews: bool,
) -> str:
    """Return why a member's certificate must be replaced, or an empty string."""
    configured = parse_member_lifetime(spec.tls_member_lifetime)
    lifetime = certificates.member_lifetime(trust.authority, configured)
    reason = certificates.replacement_reason(
        text, names, trust.authority, now, keeps=keeps, renews=renews, lifetime=lifetime
    )
    if not reason and text and renews and configured:
        return certificates.excess_lifetime_reason(text, trust.authority, now, configured)
    return reason


def _can_switch_early(kind: str, host: str, specs: Specs, observed: ObservedHosts, trusts: Trusts) -> bool:
    """Return whether a certificate from a new CA that is not cross-signed would interrupt nothing that works now."""
    if kind == CLIENTS:
        return not is_serving(observed[host])
    return not has_serving_peers(host, observed) or trusted_everywhere(PEERS, specs, observed, trusts)


def _needs_new_key(spec: MemberSpec, observed: ObservedHost, leaf: str, trusts: Trusts) -> bool:
    """Return whether a leaf has a private key that the current CA is not known to have certified.

    Certificates are public, so whoever has a copy of that key could use its new certificate.
    """
    stem, environment = f"{certificate_directory(spec.config_dir)}/{leaf}", server_environment(observed)
    if f"{stem}.key" in environment.values() and f"{stem}.crt" not in environment.values():
        return False  # the server uses the key with another tool's certificate, which would no longer match
    text = next((file.text for file in observed.certificates if file.path == f"{stem}.crt"), None)
    if text is None:
        return is_managed(spec, environment)
    return not certificates.has_issued(trusts[LEAVES[leaf]].authority, text)


def previous_user(spec: MemberSpec, observed: ObservedHost) -> str:
    """Return the user that a member runs as if it has yet to restart with a new group, or else an empty string.

    Until the restart, this user owns the keys, because the running server cannot read them through the new group.
    """
    data = next((directory for directory in observed.directories if directory.path == observed.data.path), None)
    runs = observed.process is not None and is_managed(spec, server_environment(observed))
    return data.owner if runs and spec.user and data is not None and data.group != spec.group else ""


def _managed_certificate_files(spec: MemberSpec, observed: ObservedHost) -> list[ObservedCertificate]:
    """Return the observed leaf certificates and CA files that the collection has written on a host."""
    directory = certificate_directory(spec.config_dir)
    leaves = [f"{directory}/{leaf}.crt" for leaf in LEAVES]
    return [
        file
        for file in observed.certificates
        if file.path in leaves or (file.path.startswith(f"{directory}/") and is_ca_file(file.path))
    ]


def _keys_of_other_groups(spec: MemberSpec, observed: ObservedHost) -> list[str]:
    """Return a message for each key of the collection's certificates whose group is known and is not the service's."""
    return [
        f"the key of {file.path} has the group {file.key_group}"
        for file in _managed_certificate_files(spec, observed)
        if spec.user and file.key_group not in ("", spec.group)
    ]


def _unsafe_access(spec: MemberSpec, observed: ObservedHost) -> list[str]:
    """Return a message for each of the collection's certificate files, keys or directories with unsafe access."""
    files = _managed_certificate_files(spec, observed)
    if previous_user(spec, observed):
        keys = [file for file in files if not is_ca_file(file.path) and file.key_group != spec.group]
        return [f"the group {spec.group} cannot read the key of {file.path}" for file in keys]
    return [file.unsafe for file in files if file.unsafe]


def trusted_by_members(
    specs: Specs, observed: ObservedHosts, trusts: Trusts | None = None
) -> dict[str, tuple[str, ...]]:
    """Return the distinct contents of the parsable CA files that members trust, by kind of CA.

    The result is empty if no member has the collection's files. If a file's name has the digest of a CA bundle in
    ``trusts``, the bundle's content is used instead, because the run restores that content.
    """
    trusted = {}
    for kind, files in trusted_files(specs, observed).items():
        texts = (trusts[kind].text if trusts and file.has_digest(trusts[kind].digest) else file.text for file in files)
        trusted[kind] = tuple(filter(certificates.readable_certificates, dict.fromkeys(texts)))
    return trusted


def trusted_everywhere(kind: str, specs: Specs, observed: ObservedHosts, trusts: Trusts) -> bool:
    """Return whether every existing server is configured with the current CA file of this kind.

    The result is also true if no server exists. Only the names of the files are compared.
    """
    environments = [server_environment(observed[spec.host]) for spec in specs]
    running = [trusted_path.get(TRUST_SETTINGS[kind], "") for trusted_path in environments if trusted_path]
    return all(path.endswith(f"/{kind}-{trusts[kind].digest}.crt") for path in running)
