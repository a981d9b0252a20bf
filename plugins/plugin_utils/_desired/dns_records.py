# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the DNS records for the clusters of an inventory that use ``etcd_bootstrap: dns``.

The records also depend on what the run has observed: the schemes that the members serve, the names that they have, and
their hosts' own addresses. The module ``dnsmasq`` keeps the name and the address of a member that the run has not
observed. This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import ValidationError
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings, url_schemes
from .errors import make_validation_error
from .host_addresses import dns_name, host_address, list_peer_names, previous_dns_name, read_observation
from .parse import tls_mode, to_list, to_mapping
from .tls import NONE, SCHEMES, TLS, server_environment
from .tls_settings import turns_managed_tls_off
from .validation.validate_host import check_dns_variables
from .variables import choose_record_addresses, normalize_host_name, str_list

Variables = t.Mapping[str, t.Any]

MISSING_FACTS = (
    "Cannot create DNS records: {error}. If etcd_address, etcd_name, etcd_dns_addresses or etcd_settings use facts, "
    "the run needs the facts of all members: include these hosts in the run, or gather their facts in an earlier play."
)


def build_domain_records(hosts: t.Sequence[tuple[str, Variables]]) -> list[dict[str, t.Any]]:
    """Return the value of ``dnsmasq_etcd_domains``: an entry for each domain and service name, in host order.

    :param hosts: the name and the variables of each inventory host. Hosts that do not bootstrap by DNS are skipped.
    :raises InvalidInput: variables are invalid. The message lists all errors.
    """
    servers_by_domain: dict[tuple[str, str], list[tuple[Variables, dict[str, t.Any]]]] = {}
    errors: list[ValidationError] = []
    hosts = [(host, variables) for host, variables in hosts if str(variables.get("etcd_bootstrap")) == "dns"]
    ambiguous = [variables for host, variables in hosts if previous_dns_name(host, variables)]
    names_in_use = list_peer_names(filter(None, map(read_observation, ambiguous)))
    for host, variables in hosts:
        wrong, domain, service_name, server = _read_server_entry(host, variables, names_in_use)
        errors += (dataclasses.replace(error, subject=f"{host}: {error.subject}") for error in wrong)
        servers_by_domain.setdefault((domain, service_name), []).append((variables, server))
    if errors:
        listed = "\n".join(f"  * {error}" for error in errors)
        raise InvalidInput(f"Cannot create DNS records, since variables are not valid:\n{listed}")
    return [
        {
            "domain": domain,
            "service_name": service_name,
            **_tls_flags([variables for variables, _server in members]),
            "servers": [server for _variables, server in members],
        }
        for (domain, service_name), members in servers_by_domain.items()
    ]


def _tls_flags(members: t.Sequence[Variables]) -> dict[str, t.Any]:
    """Return whether the SRV records for peers (``tls``) and for clients (``client_tls``) are for https.

    If TLS is optional for clients, the client records are for http only. A client that finds both kinds of records
    tries both, and fails at https if it has no certificate.

    :param members: the variables of each host that has records for one domain and service name.
    """
    settings = [to_mapping(variables.get("etcd_settings")) for variables in members]
    running = list(filter(None, map(_environment, members)))
    own = any(map(turns_managed_tls_off, settings))
    # Without etcd_tls, only a new cluster changes to TLS.
    mode = tls_mode(members[0].get("etcd_tls")) or (NONE if own or running else TLS)

    def schemes(setting: str, default: t.Sequence[str]) -> set[str]:
        """Return the URL schemes that the members' ``etcd_settings`` have for a setting, or else ``default``."""
        urls = [url for values in settings for url in str_list(values.get(setting))]
        return url_schemes(urls) or set(default)

    peers = "https" if "https" in schemes("listen-peer-urls", ("http",) if mode == NONE else ("https",)) else "http"
    clients = "http" if "http" in schemes("advertise-client-urls", SCHEMES[mode]) else "https"
    return {
        "tls": _majority_scheme(running, PEER_SIDE.listen_urls, peers) == "https",
        "client_tls": _majority_scheme(running, CLIENT_SIDE.advertise_urls, clients) == "https",
    }


def _environment(variables: Variables) -> t.Mapping[str, str]:
    """Return the environment of a host's server, or an empty mapping if this run has observed no server there."""
    observed = read_observation(variables)
    return server_environment(observed) if observed is not None else {}


def _majority_scheme(running: t.Sequence[t.Mapping[str, str]], setting: str, desired: str) -> str:
    """Return the scheme, http or https, that most running servers use in a setting.

    A tie goes to the ``desired`` scheme, including when no server runs.

    :param running: the environment of each server.
    """
    served = [ServerSettings(environment).schemes(setting) for environment in running]
    other = "http" if desired == "https" else "https"
    return max((desired, other), key=lambda scheme: sum(scheme in schemes for schemes in served))


def _read_server_entry(
    host: str, variables: Variables, names_in_use: t.Container[str]
) -> tuple[list[ValidationError], str, str, dict[str, t.Any]]:
    """Return the errors in a host's DNS variables, its domain, its service name, and its entry for the records."""
    # Empty variables count as unset, as in the role.
    domain = normalize_host_name(str(variables.get("etcd_dns_domain") or ""))
    service_name = str(variables.get("etcd_dns_service_name") or "")
    name = dns_name(host, variables, names_in_use)
    listed = variables.get("etcd_dns_addresses") or ()
    errors: list[ValidationError] = []
    try:
        addresses = [str(address) for address in to_list(listed if isinstance(listed, (list, tuple)) else str(listed))]
    except ValueError:
        addresses = []
        errors.append(ValidationError("etcd_dns_addresses", f"{listed!r} is not a list of IP addresses."))
    errors += check_dns_variables(domain=domain, service_name=service_name, address=name, addresses=addresses)
    ports = {}
    for kind, default in (("peer_port", 2380), ("client_port", 2379)):
        text = str(variables.get(f"etcd_{kind}") or default)
        if re.match(r"[0-9]{1,5}\Z", text) and 1 <= int(text) <= 65535:
            ports[kind] = int(text)
        else:
            errors.append(make_validation_error("port", f"etcd_{kind}", port=repr(text)))
    for variable, reader, kind in (
        ("etcd_tls", tls_mode, "true, optional or false"),
        ("etcd_settings", to_mapping, "a dictionary of etcd's settings"),
    ):
        try:
            reader(variables.get(variable))
        except ValueError:
            errors.append(ValidationError(variable, f"{variables.get(variable)!r} is not {kind}."))
    address = host_address(host, variables)
    server = {
        "name": name,
        "addresses": list(choose_record_addresses(addresses, address.own or address.connection)),
        **ports,
    }
    return errors, domain, service_name, server
