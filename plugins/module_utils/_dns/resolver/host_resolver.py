# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make a host use nameservers: through systemd-resolved if the host relies on it, and otherwise through resolv.conf."""

from __future__ import annotations

import functools
import re
import typing as t

from ..._core.errors import InvalidInput, Refused
from ..queries.resolver import Resolver, SystemAnswer, check_nameservers, system_addresses
from .resolv_conf import Changed, NoResolution, ResolvConf, check_input, host_resolv_conf
from .resolv_conf_text import PATH, STUBS, State
from .resolved import DROP_IN, Resolved
from .resolved_text import parse_settings, recorded_upstream, render_drop_in

if t.TYPE_CHECKING:
    from ansible.module_utils.basic import AnsibleModule

_DOMAIN = re.compile(r"[\w-]+(\.[\w-]+)*\.?")


class HostResolver:
    """The name resolution of a host. Its methods return the outcome for each file, by path.

    :param resolver: creates a resolver for an address.
    :param system: resolves names through the C library.
    """

    def __init__(
        self,
        resolv_conf: ResolvConf,
        resolved: Resolved,
        resolver: t.Callable[[str], Resolver] = Resolver,
        system: t.Callable[[t.Sequence[str], float], t.Mapping[str, SystemAnswer]] = system_addresses,
    ) -> None:
        self.resolv_conf = resolv_conf
        self._resolved = resolved
        self.resolver_at = resolver
        self._system = system

    def upstream(self) -> tuple[str, ...]:
        """Return the nameservers on other hosts that this host used before the collection changed them."""
        recorded = recorded_upstream(self._resolved.drop_in())
        return self.resolv_conf.observe().upstream if recorded is None else recorded

    def nameservers(self) -> tuple[str, ...]:
        """Return the nameservers that this host asks, with systemd-resolved's nameservers in place of its stub."""
        addresses: list[str] = []
        for address in self.resolv_conf.observe().content.nameservers:
            if address in STUBS:
                addresses += [*parse_settings([self._resolved.drop_in()]).nameservers, *self.resolv_conf.stub_uplinks()]
            else:
                addresses.append(address)
        return tuple(dict.fromkeys(addresses))

    def managed_nameservers(self) -> tuple[str, ...]:
        """Return the nameservers in the files that the collection has written."""
        state = self.resolv_conf.observe()
        return state.content.nameservers if state.managed else parse_settings([self._resolved.drop_in()]).nameservers

    def previous_nameservers(self) -> tuple[str, ...]:
        """Return the nameservers that this host would ask after ``restore``."""
        listed = [address for address in self.resolv_conf.observe().previous.nameservers if address not in STUBS]
        return tuple(dict.fromkeys([*listed, *self.upstream()]))

    def routed_zones(self) -> tuple[str, ...]:
        """Return the zones that the collection has routed to nameservers in systemd-resolved."""
        return parse_settings([self._resolved.drop_in()]).split_zones

    def uses_stub(self) -> bool:
        """Return whether the host's own configuration resolves names through a running systemd-resolved."""
        previous = self.resolv_conf.observe().previous
        return self._resolved.is_active() and any(address in STUBS for address in previous.nameservers)

    def manage(
        self,
        nameservers: t.Sequence[str],
        *,
        domains: t.Sequence[str] | None = None,
        search: t.Sequence[str] | None = None,
        options: t.Sequence[str] | None = None,
        fallback: bool = True,
        verify_names: t.Sequence[str] = (),
        timeout: float = 5.0,
        check_mode: bool = False,
    ) -> dict[str, Changed]:
        """Make the host use the nameservers. ``ResolvConf.manage`` describes the other parameters and the errors.

        :param domains: the domains that systemd-resolved routes to the nameservers. With ``None``, resolv.conf is
            replaced even if the host uses systemd-resolved.
        """
        for domain in domains or ():
            if not _DOMAIN.fullmatch(domain):
                raise InvalidInput(f"{domain!r} is not a domain name, such as example.com.")
        state = self.resolv_conf.observe()
        uses_stub = self.uses_stub()
        if uses_stub and domains is not None and not self._keeps_managed_file(state):
            check_input(nameservers, ())
            return self._route(state, nameservers, domains, verify_names, timeout, check_mode)
        zones = self._resolved.split_zones() if uses_stub and not state.managed else ()
        outcome = self.resolv_conf.manage(
            nameservers,
            search=search,
            options=options,
            fallback=fallback,
            verify_names=verify_names,
            timeout=timeout,
            check_mode=check_mode,
        )
        if zones:
            warning = (
                f"{PATH} now bypasses systemd-resolved, which has separate nameservers for {', '.join(zones)}. Make "
                f"{', '.join(nameservers)} forward the queries for these zones."
            )
            outcome = outcome._replace(warnings=(*outcome.warnings, warning))
        return {PATH: outcome}

    def restore(self, *, check_mode: bool = False) -> dict[str, Changed]:
        """Restore the previous resolv.conf, and remove the drop-in file of systemd-resolved."""
        restored = self.resolv_conf.restore(check_mode=check_mode)
        with self.resolv_conf.locked(check_mode):
            removed = Changed(self._resolved.needs_change(""), self._resolved.drop_in(), "")
            if removed.changed and not check_mode:
                self._resolved.apply("")
        return {PATH: restored, DROP_IN: removed}

    def _keeps_managed_file(self, state: State) -> bool:
        """Return whether an earlier run has replaced resolv.conf, and the host cannot return to systemd-resolved."""
        return state.managed and bool(self._resolved.global_settings().split_zones)

    def _route(
        self,
        state: State,
        nameservers: t.Sequence[str],
        domains: t.Sequence[str],
        verify_names: t.Sequence[str],
        timeout: float,
        check_mode: bool,
    ) -> dict[str, Changed]:
        """Route the domains to the nameservers, and then restore resolv.conf if an earlier run has replaced it."""
        warnings: list[str] = []
        with self.resolv_conf.locked(check_mode):
            before = self._resolved.drop_in()
            text = render_drop_in(nameservers, domains, self.upstream())
            changes = self._resolved.needs_change(text)
            if changes and not before:
                warnings += self._check_global_nameservers(nameservers)
            if changes and not check_mode:
                current = state.content.nameservers
                warnings += check_nameservers(self.resolver_at, nameservers, current, verify_names, timeout)
                self._resolved.apply(text, functools.partial(self._verify, verify_names, timeout))
        restored = self.resolv_conf.restore(check_mode=check_mode)
        return {DROP_IN: Changed(changes, before, text, tuple(warnings)), PATH: restored}

    def _check_global_nameservers(self, nameservers: t.Sequence[str]) -> list[str]:
        """Return a warning if the nameservers replace other global nameservers of systemd-resolved.

        :raises Refused: zones are routed to the nameservers that would be replaced.
        """
        settings = self._resolved.global_settings()
        replaced = ", ".join(address for address in settings.nameservers if address not in nameservers)
        if replaced and settings.split_zones:
            raise Refused(
                f"systemd-resolved routes {', '.join(settings.split_zones)} to its global nameservers ({replaced}), "
                "and can have only one list of global nameservers. The host's nameservers were not changed.",
                code="resolver-has-split-zones",
                remedy="Configure these zones on a network interface instead of in resolved.conf, or make the host's "
                "nameservers forward the cluster's domain and set dnsmasq_manage_resolv_conf to false.",
            )
        if not replaced:
            return []
        return [f"systemd-resolved now uses {', '.join(nameservers)} instead of its global nameservers ({replaced})."]

    def _verify(self, names: t.Sequence[str], timeout: float) -> None:
        """Check that the names resolve through the stub, which etcd queries, and through the C library."""
        unresolved = [name for name, answer in self._system(names, 2 * timeout).items() if not answer.addresses]
        try:
            check_nameservers(self.resolver_at, STUBS[:1], (), names, timeout)
        except Refused:
            unresolved = unresolved or list(names) or ["names"]
        if unresolved:
            raise NoResolution(
                f"This host cannot resolve {', '.join(unresolved)} through systemd-resolved, although the nameservers "
                "have the records. The previous configuration was restored.",
                remedy="Check `resolvectl status`. DNSSEC and DNSOverTLS must not be required, and no network "
                "interface may have a more specific domain for these names.",
            )


def host_resolver(module: AnsibleModule, *, root: str = "/") -> HostResolver:
    """Create a ``HostResolver`` for the host on which the module runs."""
    run = functools.partial(module.run_command, handle_exceptions=False)
    return HostResolver(host_resolv_conf(module, root=root), Resolved(run, root=root))
