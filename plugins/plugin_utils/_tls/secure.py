# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add the TLS configuration to a cluster's specs, and determine which CAs and certificates must change."""

from __future__ import annotations

import dataclasses
import datetime as dt
import functools
import typing as t

from ...module_utils._core.address import certificate_name
from ...module_utils._core.duration import duration_text
from ...module_utils._core.errors import InvalidInput, Problem
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.certificate_names import REVOCATION_LIST, is_ca_file
from ...module_utils._core.text import escape_unprintable
from .._desired.settings import settings
from .._desired.spec_fields import cluster_values
from .._desired.tls import TlsChange, is_managed, server_environment
from .._desired.variables import MemberSpec, ObservedHosts, Specs, certificate_directory
from .._inputs.cluster import Cluster, refuse
from .._planner.member_options import format_remove_option
from .._planner.refusals import PlanRefused, make_refusal, refusal_headline
from . import certificates
from .acceptance import read_serial_number
from .client_ca import ClientCaChange, compare_client_cas
from .cluster import (
    LEAVES,
    NeededCertificates,
    needed_certificates,
    previous_user,
    trusted_by_members,
    trusted_everywhere,
)
from .directory import CLIENTS, KINDS, PEERS, Directory, Trusts, Update
from .evidence import TrustedFile, majority_cas, trusted_files
from .kept_certificates import keeps_quorum_without
from .names import Names, certificate_names
from .own import EXPIRY_WARNING_PERIOD, matches_certificate_name
from .retired import has_retired_previous_ca, is_from_before_rotation
from .unmanaged import check_certificates_keep_their_keys, check_certificates_stay_accepted, unmanaged_certificates

_UNMANAGED_FIRST_NOTE = (
    "the CA is NOT rotated yet, because this run first replaces the certificates of another tool. Afterwards, run with "
    "-e etcd_tls_new_authority=true again"
)


@dataclasses.dataclass(frozen=True)
class Secured:
    """The TLS part of a cluster's plan. All fields assume that ``update`` has been applied.

    :ivar specs: the specs with their ``connections`` set.
    :ivar needed: the certificates to sign and the files to correct.
    :ivar update: the change to make in the CA directory before the plan runs, if any.
    :ivar notes: messages for the user.
    :ivar unfinished: the change of the TLS mode needs another plan after this plan.
    :ivar update_notes: messages that name the CAs that the update copies from the members.
    :ivar trusts: the CAs that the members will trust, by kind.
    :ivar writes_cas: the plan changes the CA directory, or would change it outside check mode.
    :ivar revoked: the serial numbers in the cluster's revocation list.
    :ivar may_drop_peer_ca: the run retires any previous peer CA, because no member that it misses needs that CA.
    :ivar replaces_unmanaged: the members get their first certificates from the collection, so no CA can be rotated.
    """

    specs: tuple[MemberSpec, ...]
    needed: NeededCertificates
    update: Update | None = None
    notes: tuple[str, ...] = ()
    unfinished: bool = False
    update_notes: tuple[str, ...] = ()
    client_ca: ClientCaChange = dataclasses.field(default_factory=ClientCaChange)
    trusts: Trusts = dataclasses.field(default_factory=dict)
    writes_cas: bool = False
    revoked: frozenset[str] = frozenset()
    may_drop_peer_ca: bool = False
    replaces_unmanaged: bool = False


def plan_cluster_tls(
    cluster: Cluster,
    change: TlsChange,
    directory: Directory,
    now: dt.datetime,
    *,
    complete: bool,
    new_authority: bool = False,
    has_left_behind_members: bool = False,
) -> Secured:
    """Plan TLS for one cluster: set the specs' connections, and find the CAs and certificates that must change.

    Nothing is written. If this run cannot sign, the renewal of usable certificates and CAs is postponed with a note.

    :param complete: whether every member was observed.
    :param new_authority: whether to rotate the CAs, unless a rotation is already in progress. If the user has named the
        directory for this run and the members do not know its CAs, these CAs become the new CAs. Otherwise new CAs are
        generated.
    :param has_left_behind_members: whether members from before a failover may return. They only know the previous CA.
    :raises PlanRefused: no directory is configured, the members trust CAs that are not in the directory or have
        retired its previous CA, the new certificates would be rejected, or a host's clock is too far off.
    :raises InvalidInput: a file in the directory cannot be used.
    """
    if not change.files:
        return Secured(with_connections(cluster.specs, change, {}), NeededCertificates({}, {}))
    if not directory.is_named:
        refuse(cluster, [make_refusal("variable-invalid/tls-dir", "etcd_tls_dir")])

    flags = {"complete": complete, "new_authority": new_authority, "has_left_behind_members": has_left_behind_members}
    secured = functools.partial(_plan_tls, cluster, change, directory, now, **flags)
    try:
        return secured(renews=True)
    except InvalidInput as error:
        postponed = secured(renews=False)
        note = f"certificates are due for renewal, and this run cannot renew them: {error}"
        return dataclasses.replace(postponed, notes=(*postponed.notes, note))


def _plan_tls(
    cluster: Cluster,
    change: TlsChange,
    directory: Directory,
    now: dt.datetime,
    *,
    complete: bool,
    new_authority: bool,
    has_left_behind_members: bool,
    renews: bool,
) -> Secured:
    """Plan the CA update, the certificates and the connections of a cluster that has the collection's certificates.

    The update is only previewed, and nothing is written.

    :param renews: whether to replace usable CAs and certificates because of their expiry dates.
    :raises InvalidInput: a CA cannot be used, or cannot sign the required names.
    """
    specs, observed, trusts = cluster.specs, cluster.observed, directory.trusts()
    trusted, files = trusted_by_members(specs, observed, trusts), trusted_files(specs, observed)
    unknown_peers = _unknown_peer_cas(trusted, trusts)
    agreed_peers = set(majority_cas(files.get(PEERS, ())))
    replaced_peers = "".join(
        text for text in unknown_peers if agreed_peers >= set(certificates.read_certificates(text))
    )
    # A member without peers needs no transition from one peer CA to another.
    is_explained = bool(replaced_peers or (unknown_peers and complete and len(specs) == 1))
    adopts = directory.is_chosen and new_authority and trusts is not None and _has_unknown_cas(trusted, trusts)
    is_unknown = _has_unknown_cas(trusted, trusts) or (trusted and trusts is None)
    if trusted and trusts is not None and not adopts and is_from_before_rotation(trusts, observed.values()):
        refuse(cluster, [make_refusal("authority-missing/outdated", directory.path)])
    if is_unknown and not adopts and not is_explained and (trusts is not None or not new_authority):
        refuse(cluster, _check_early_retirement(files, trusts, directory))
        refuse(cluster, [_make_missing_ca_refusal("the members accept", trusts, directory)])
    if not new_authority and not trusted and is_begun_with_other_cas(specs, observed, trusts):
        refuse(cluster, [_make_missing_ca_refusal("the hosts have the files of", trusts, directory)])
    refuse(cluster, _check_retired_client_ca(files.get(CLIENTS, ()), None if adopts else trusts, directory))
    forgets = not adopts and not replaced_peers and _is_previous_peer_ca_retired(files.get(PEERS, ()), trusts)
    if forgets:
        trusts = directory.preview(Update(cluster_values(specs).cluster, forget=True), now).trusts()
    is_trusted = trusts is not None and all(trusted_everywhere(kind, specs, observed, trusts) for kind in KINDS)
    is_changing = trusts is not None and any(trust.previous for trust in trusts.values())
    former = tuple(unmanaged_certificates(specs, observed))
    refuse(cluster, check_certificates_keep_their_keys(specs, former))
    update = Update(
        cluster_values(specs).cluster,
        replace=new_authority and bool(trusted) and (trusts is None or (is_trusted and not is_changing)),
        forget=forgets,
        adopt=adopts,
        trusted={kind: _previous_cas(files[kind]) for kind in files},
        former_peer=next((certificate.text for certificate in former if certificate.kind == PEERS), ""),
        replaced_peers=replaced_peers,
    )
    directory_after, trusts_before = directory, trusts
    renewal = renews and trusts is not None and directory.needs_renewal(trusts, now)
    if trusts is None or update.replace or forgets or adopts or replaced_peers or renewal:
        directory_after = directory.preview(update, now)
        trusts = directory_after.trusts() or {}
    taken_over = _copied_ca_names(update, trusts_before, trusts)
    refuse(cluster, _check_allowed_peer_names(specs, observed, certificate_names(specs, observed, trusts)))
    refuse(cluster, check_certificates_stay_accepted(former, trusts, directory.path))
    refuse(cluster, _check_early_joins(specs, observed, trusts))
    may_drop_peer_ca = complete and not has_left_behind_members
    certificates_needed = needed_certificates(specs, observed, trusts, now, complete=may_drop_peer_ca, renews=renews)
    if certificates_needed.changed:
        update = dataclasses.replace(update, forget=True)
        directory_after = directory.preview(update, now)
        trusts = directory_after.trusts() or {}
        certificates_needed = needed_certificates(
            specs, observed, trusts, now, complete=may_drop_peer_ca, renews=renews
        )
    refuse(cluster, _check_certified_addresses(specs, observed, certificates_needed, directory.path))
    refuse(cluster, _check_signing(directory_after, certificates_needed, observed, now))
    is_postponed = new_authority and is_trusted and is_changing
    replaces_unmanaged = bool(former) and not trusted
    notes = (
        *([_UNMANAGED_FIRST_NOTE] if new_authority and replaces_unmanaged else []),
        *_note_previous_cas(
            trusts, directory.path, is_postponed=is_postponed, has_left_behind_members=has_left_behind_members
        ),
        *_note_kept_certificates(certificates_needed, trusts, directory.path),
        *_note_expiring_cas(trusts, directory.path, now),
        *_note_zero_serial_numbers(trusts, directory.path),
    )
    needed_update = None if directory_after is directory else update
    update_notes = tuple(
        f"members keep trusting the CA {name}, which is copied to {directory.path}" for name in taken_over
    )
    client_ca = compare_client_cas(trusted.get(CLIENTS, ()), trusts[CLIENTS])
    return Secured(
        with_connections(specs, change, trusts),
        certificates_needed,
        needed_update,
        notes,
        change.unfinished,
        update_notes,
        client_ca,
        trusts,
        may_drop_peer_ca=may_drop_peer_ca,
        replaces_unmanaged=replaces_unmanaged,
    )


def _check_signing(
    directory: Directory, needed: NeededCertificates, observed: ObservedHosts, now: dt.datetime
) -> t.Iterator[Problem]:
    """Verify that the CAs can sign the needed certificates, and yield refusals if these would be invalid on a host.

    :raises InvalidInput: a CA cannot be used, or cannot sign the required names.
    """
    signers = [directory.authority(kind, now).certificate for kind in needed.signers]
    for signer in signers:
        for names in needed.names.values():
            certificates.check_names(signer, sorted(names.signed))
    if signers:
        valid_from = max(now - certificates.CLOCK_SKEW_ALLOWANCE, *map(certificates.not_before, signers))
        yield from _check_clocks(observed, now, valid_from)


def _check_certified_addresses(
    specs: Specs, observed: ObservedHosts, needed: NeededCertificates, path: str
) -> t.Iterator[Problem]:
    """Yield refusals if members would keep certificates from the previous CA that lack their desired addresses."""
    uncertified_servers = {}
    for spec in (spec for spec in specs if not spec.is_leaving):
        address = certificate_name(spec.address)
        if address in needed.missing_names.get((spec.host, "peer"), ()):
            option = format_remove_option(spec.remove, [spec.name])
            yield make_refusal("address-not-certified/peer", spec.host, address=address, option=option)
        elif address in needed.missing_names.get((spec.host, "server"), ()):
            uncertified_servers[spec.host] = address
    # A user who follows each remedy stops all of these members at once.
    can_stop = keeps_quorum_without(uncertified_servers, observed)
    code = "address-not-certified/server" if can_stop else "address-not-certified/server-needed"
    for host, address in uncertified_servers.items():
        yield make_refusal(code, host, address=address, path=path)


def _note_previous_cas(
    trusts: Trusts, path: str, *, is_postponed: bool, has_left_behind_members: bool
) -> t.Iterator[str]:
    """Yield notes about the previous CAs that stay trusted.

    :param is_postponed: whether the user has asked for another rotation, which must wait.
    """
    if is_postponed:
        yield (
            f"the CA is not rotated again yet, because the previous CA is still trusted: remove {path}/"
            f"previous-{CLIENTS}.crt and run, then run with -e etcd_tls_new_authority=true again"
        )
    if has_left_behind_members and trusts[PEERS].previous:
        yield (
            "THE PREVIOUS CA FOR PEERS IS STILL TRUSTED, because fencing needs it for the members that did not rejoin. "
            "It is dropped once they have rejoined, or were named in etcd_remove_members"
        )


def _note_kept_certificates(needed: NeededCertificates, trusts: Trusts, path: str) -> t.Iterator[str]:
    """Yield what applications cannot use until a rotation without a cross-signature is finished."""
    for (host, leaf), names in needed.missing_names.items():
        if names and leaf == "server":
            yield (
                f"the server certificate of {host} is not valid for {', '.join(names)} until the CA rotation is "
                "finished, because applications may not trust the new CA yet"
            )
    switching = [host for host, leaves in needed.leaves.items() if "server" in leaves]
    if switching and trusts[CLIENTS].uncrossed:
        yield (
            f"applications cannot use {', '.join(switching)} until they trust the new CA in {path}/{CLIENTS}.crt, "
            "because the previous CA has not signed the new CA"
        )


def _note_expiring_cas(trusts: Trusts, path: str, now: dt.datetime) -> t.Iterator[str]:
    """Yield a note for each CA that expires soon."""
    for kind, trust in trusts.items():
        end = certificates.not_after(trust.authority)
        if end - now < EXPIRY_WARNING_PERIOD:
            yield (
                f"the CA in {path}/{kind}.crt expires on {end:%Y-%m-%d}, and so do all certificates that it "
                "has signed: put a renewed certificate with the same key and name there, and run again"
            )


def _note_zero_serial_numbers(trusts: Trusts, path: str) -> t.Iterator[str]:
    """Yield a note if a current CA has a serial number that ``cryptography`` has announced to reject."""
    files = [f"{path}/{kind}.crt" for kind, trust in trusts.items() if read_serial_number(trust.authority) == 0]
    if files:
        yield (
            f"the CA in {' and '.join(files)} has the serial number 0, which a future version of the Python library "
            "cryptography will not read: rotate the CA with -e etcd_tls_new_authority=true"
        )


def is_begun_with_other_cas(specs: Specs, observed: ObservedHosts, trusts: Trusts | None) -> bool:
    """Return whether another run has started to create the cluster with CAs that are not in ``trusts``.

    Concurrent runs may each have written their CAs to some of the hosts, and then no run starts a server. The run whose
    CAs are on the first host may be repeated.
    """
    known_authorities = {
        spec.host: [
            _has_known_ca(text, trusts)
            for text in _ca_files_on_host(spec, observed[spec.host]).values()
            if certificates.readable_certificates(text)
        ]
        for spec in specs
    }
    return not any(known_authorities[specs[0].host]) and not all(map(all, known_authorities.values()))


def _ca_files_on_host(spec: MemberSpec, observed: ObservedHost) -> dict[str, str]:
    """Return the contents of the CA files that the collection has written on a host, by path."""
    own = f"{certificate_directory(spec.config_dir)}/"
    return {
        file.path: file.text for file in observed.certificates if file.path.startswith(own) and is_ca_file(file.path)
    }


def certificate_files_options(
    spec: MemberSpec, observed: ObservedHost, environment: t.Mapping[str, str], new_keys: t.Iterable[str] = ()
) -> dict[str, t.Any]:
    """Return the options of the module ``certificate_files`` for one host, including the unused CA files to remove.

    Nothing is removed while the host has files for a rollback or runs a proxy. A proxy switches to new files last, and
    restarts with the previous files until then.

    :param environment: the server's desired environment.
    :param new_keys: the leaves whose private keys are replaced.
    """
    directory = certificate_directory(spec.config_dir)
    used = {*environment.values(), *observed.running.values(), *(observed.files.environment or {}).values()}
    authorities = [path.rpartition("/")[2] for path in _ca_files_on_host(spec, observed)]
    stale = [name for name in authorities if f"{directory}/{name}" not in used]
    running_user = previous_user(spec, observed)
    options = {
        "path": directory,
        "keys": sorted(LEAVES),
        "replace_keys": sorted(new_keys),
        "absent": [] if observed.files.previous or observed.files.proxy else stale,
        "owner": running_user or spec.user,
        "read_only": not running_user,
        "group_reads": bool(running_user),
        "group": spec.group,
        "home": spec.data_dir if spec.user else "",
        "first": observed.files.environment is None and observed.files.bootstrap is None,
    }
    return {"authorities": authorities, **{name: value for name, value in options.items() if value}}


def make_signer(
    directory: Directory,
    now: dt.datetime,
    names: t.Sequence[str],
    leaves: t.Sequence[str],
    digests: t.Mapping[str, str],
    cluster_name: str,
    *,
    configured_lifetime: dt.timedelta | None = None,
    revoked: t.Sequence[str] | None = None,
) -> t.Callable[[t.Mapping[str, str]], dict[str, str]]:
    """Return a function that signs a host's public keys, and returns its certificates and CA files by file name.

    The function takes the PEM public keys by leaf name. It raises ``PlanRefused`` if the CAs in the directory have
    changed since the plan was made.

    :param names: the host names and addresses for the certificates.
    :param leaves: the certificates to sign, ``server`` or ``peer``. The host keeps its other certificates.
    :param digests: the digests of the CA files that the plan was made with, by kind.
    :param revoked: the serial numbers for a new revocation list, or ``None`` if the host keeps its list.
    """

    def sign(public_keys: t.Mapping[str, str]) -> dict[str, str]:
        """Sign the public key of each leaf, and return the certificates and the CA files by file name."""
        trusts = directory.trusts() or {}
        if {kind: trust.digest for kind, trust in trusts.items()} != dict(digests):
            refusal = make_refusal("authority-changed", directory.path)
            raise PlanRefused(refusal_headline(cluster_name, again=True), [refusal])
        files = {f"{kind}-{trust.digest}.crt": trust.text for kind, trust in trusts.items()}
        for leaf in leaves:
            authority = directory.authority(LEAVES[leaf], now)
            lifetime = certificates.member_lifetime(authority.certificate, configured_lifetime)
            files[f"{leaf}.crt"] = certificates.sign(authority, public_keys[leaf], names, now, lifetime=lifetime)
        if revoked is not None:
            files[REVOCATION_LIST] = certificates.sign_revocation_list(directory.authority(CLIENTS, now), revoked, now)
        return files

    return sign


def with_connections(specs: Specs, change: TlsChange, trusts: Trusts) -> tuple[MemberSpec, ...]:
    """Return the specs with ``connections`` set for a TLS step and for the CA files in ``trusts``."""
    digests = [trusts[kind].digest if kind in trusts else "" for kind in KINDS]
    return tuple(dataclasses.replace(spec, connections=change.connections(*digests)) for spec in specs)


def _check_clocks(observed: ObservedHosts, now: dt.datetime, valid_from: dt.datetime) -> t.Iterator[Problem]:
    """Yield a refusal for each host whose clock is too far from the controller's clock to use new certificates."""
    for host, observed_host in observed.items():
        difference = observed_host.clock - now.timestamp()
        is_early = observed_host.clock < valid_from.timestamp()
        if observed_host.clock and (is_early or difference > certificates.CLOCK_SKEW_ALLOWANCE.total_seconds()):
            side = "behind" if difference < 0 else "ahead of"
            yield make_refusal("clocks-differ", host, difference=duration_text(abs(difference)), side=side)


def _check_retired_client_ca(
    files: t.Iterable[TrustedFile], trusts: Trusts | None, directory: Directory
) -> t.Iterator[Problem]:
    """Yield a refusal if the run would make a member trust the previous client CA again.

    :param files: the members' files of client CAs.
    """
    if trusts is None or not trusts[CLIENTS].previous:
        return
    trust = trusts[CLIENTS]
    if any(has_retired_previous_ca(file, trust, directory.accepted()) for file in files):
        yield make_refusal("authority-retired", directory.path, name=ascii(trust.previous[0].subject.rfc4514_string()))


def _is_previous_peer_ca_retired(files: t.Sequence[TrustedFile], trusts: Trusts | None) -> bool:
    """Return whether all members have stopped trusting the directory's previous peer CA.

    Runs remove that CA by themselves, so the user is not asked.
    """
    return trusts is not None and bool(files) and all(has_retired_previous_ca(file, trusts[PEERS]) for file in files)


def _check_early_joins(specs: Specs, observed: ObservedHosts, trusts: Trusts) -> t.Iterator[Problem]:
    """Yield a refusal if hosts would join before the members trust a new peer CA that is not cross-signed.

    Members join before the existing members are restarted, so the new members' certificates would be rejected.
    """
    trust = trusts[PEERS]
    joining = [spec.host for spec in specs if not server_environment(observed[spec.host])]
    if joining and trust.uncrossed and not trusted_everywhere(PEERS, specs, observed, trusts):
        yield make_refusal("authority-missing/join", ", ".join(joining))


def _check_allowed_peer_names(
    specs: Specs, observed: ObservedHosts, names: t.Mapping[str, Names]
) -> t.Iterator[Problem]:
    """Yield refusals if new peer certificates would fail ``peer-cert-allowed-cn`` or ``peer-cert-allowed-hostname``.

    Any ``peer-cert-allowed-cn`` fails, because member certificates have no common name.

    :param names: the names for the new certificates, by inventory host.
    """
    for spec in specs if len(specs) > 1 else ():
        running = server_environment(observed[spec.host])
        former = {} if is_managed(spec, running) else running
        for environment in (settings.environment(spec.settings), former):
            hostnames = environment.get("ETCD_PEER_CERT_ALLOWED_HOSTNAME", "").split(",")
            if environment.get("ETCD_PEER_CERT_ALLOWED_CN"):
                name, code = "peer-cert-allowed-cn", "variable-invalid/common-name"
            elif any(hostnames) and not all(
                any(matches_certificate_name(hostname, own.signed) for hostname in hostnames) for own in names.values()
            ):
                name, code = "peer-cert-allowed-hostname", "variable-invalid/hostname"
            else:
                continue
            yield make_refusal(code, f"{spec.host}: etcd_settings: {name}", hostnames=" or ".join(hostnames))
            break


def _unknown_peer_cas(trusted: t.Mapping[str, t.Sequence[str]], trusts: Trusts | None) -> list[str]:
    """Return the contents of the members' peer CA files that have no CA of ``trusts``, the CAs in the directory.

    The list is empty unless the members trust client CAs and the directory has all of them. Another cluster that shares
    the directory may then have rotated the peer CA. Another cluster's own directory, or an older copy, would not have
    the client CAs.

    :param trusted: the contents of the members' CA files, by kind.
    """
    clients = "".join(trusted.get(CLIENTS, ()))
    if trusts is None or not clients or not all(_check_cas_known(clients, trusts)):
        return []
    return [text for text in trusted[PEERS] if not _has_known_ca(text, trusts)]


def _previous_cas(files: t.Sequence[TrustedFile]) -> str:
    """Return the PEM bundle of CAs that members keep trusting if the user replaces CAs that the directory lacks.

    These are the CAs that most members agree on. If there are none, as with a single member, the bundle has all CAs of
    the intact files, or of all files if no file is intact. The user's request covers these CAs, and the plan shows
    them.
    """
    reported = [file for file in files if file.is_intact] or files
    authorities = majority_cas(files) or [
        authority for file in reported for authority in certificates.readable_certificates(file.text)
    ]
    return "".join(map(certificates.to_pem, dict.fromkeys(authorities)))


def _copied_ca_names(update: Update, before: Trusts | None, after: Trusts) -> list[str]:
    """Return the quoted subject names of the CAs that an update copies from the members into the directory."""
    reported = "".join((*update.trusted.values(), update.replaced_peers))
    previous = dict.fromkeys(certificates.to_pem(authority) for trust in after.values() for authority in trust.previous)
    return [
        ascii(certificates.read_certificates(text)[0].subject.rfc4514_string())
        for text in previous
        if text in reported and not _has_known_ca(text, before)
    ]


def _has_unknown_cas(trusted: t.Mapping[str, t.Sequence[str]], trusts: Trusts | None) -> bool:
    """Return whether, for clients or for peers, the directory has none of the CAs that the members trust.

    :param trusted: the contents of the members' CA files, by kind. A kind without files is ignored.
    :param trusts: the CAs in the directory, or ``None`` if they are missing.
    """
    return any(texts and not any(_has_known_ca(text, trusts) for text in texts) for texts in trusted.values())


def _check_early_retirement(
    files: t.Mapping[str, t.Sequence[TrustedFile]], trusts: Trusts | None, directory: Directory
) -> t.Iterator[Problem]:
    """Yield a refusal if the members' client CA is only unknown because ``previous-ca.crt`` was deleted too early.

    The cross-signature or the previous peer CA then shows that the directory's CAs succeed the members' CAs.
    """
    if trusts is None or trusts[CLIENTS].previous:
        return
    cross_signed = directory.read(f"{CLIENTS}-cross.crt") or ""
    for client_file, peer_file in zip(files[CLIENTS], files[PEERS]):
        client_cas = certificates.readable_certificates(client_file.text) if client_file.is_intact else ()
        peer_cas = certificates.readable_certificates(peer_file.text)
        has_cross_signed = any(certificates.has_issued(authority, cross_signed) for authority in client_cas)
        has_previous_peer_ca = any(certificates.is_among(authority, peer_cas) for authority in trusts[PEERS].previous)
        lacks_new_ca = client_cas and not certificates.is_among(trusts[CLIENTS].authority, client_cas)
        if lacks_new_ca and (has_cross_signed or has_previous_peer_ca):
            subject = "etcd_tls_authorities" if directory.is_given else directory.path
            yield make_refusal("authority-missing/previous", subject, path=escape_unprintable(client_file.path))
            return


def _make_missing_ca_refusal(location: str, trusts: Trusts | None, directory: Directory) -> Problem:
    """Return the refusal for a directory that lacks the cluster's CA or has a different CA.

    :param location: the words of the message that say where the cluster's CA was seen.
    :param trusts: the CAs in the directory, or ``None`` if they are missing.
    """
    state = "is missing from" if trusts is None else "is not the one in"
    aside = "" if trusts is None else f"move {directory.path} aside and "
    return make_refusal("authority-missing/directory", directory.path, location=location, state=state, aside=aside)


def _has_known_ca(text: str, trusts: Trusts | None) -> bool:
    """Return whether ``trusts`` has at least one of the CAs in a PEM string, compared by subject and key.

    :raises ValueError: the string has no certificate, or cannot be parsed.
    """
    return any(_check_cas_known(text, trusts))


def _check_cas_known(text: str, trusts: Trusts | None) -> list[bool]:
    """Return a boolean for each CA in a PEM string: whether ``trusts`` has a CA with the same name and key.

    :raises ValueError: the string has no certificate, or cannot be parsed.
    """
    trusted = [
        certificate for trust in (trusts or {}).values() for certificate in certificates.read_certificates(trust.text)
    ]
    return [certificates.is_among(certificate, trusted) for certificate in certificates.read_certificates(text)]
