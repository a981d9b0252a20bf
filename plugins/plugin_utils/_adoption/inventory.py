# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build a concise YAML inventory that describes running clusters. This module does no I/O."""

from __future__ import annotations

import collections
import dataclasses
import itertools
import math
import re
import textwrap
import typing as t

import yaml

from ...module_utils._core.address import is_host_name, parse_ip
from ...module_utils._core.backup_schedule import LOGIN_PASSWORD
from ...module_utils._core.model import Member, ObservedHost
from ...module_utils._core.settings.certificate_names import is_managed
from ...module_utils._core.settings.surroundings import NETWORK, lost_directives, parse_directives
from ...module_utils._core.text import escape_unprintable, quote_yaml, quote_yaml_literal
from .._desired.unit import read_template
from .backups import VARIABLES_WITH_SECRETS, describe_unknown_settings, name_secrets, schedule_variables
from .managed_unit import find_managed_unit
from .standby import environment_after_switchover, name_primary_datacenter, standby_datacenter
from .template import Template
from .variables import Variables, own_member, role_defaults, server_variables

# --- Variables that all hosts of a group have in common ---
#
# Values that only differ by the host's name or address have an expression for it, as people write them:
# ``/etc/ssl/member-{{ inventory_hostname }}.pem``.

# Variables that stay with the host even if the cluster has only one host, because added hosts will differ in them.
_PER_HOST_VARIABLES = ("ansible_host", "etcd_name", "etcd_address")

_BRACE = re.compile(r"[{}]")

# For each variable that may appear in a Jinja expression, its value on each host.
Expressions = t.Mapping[str, t.Mapping[str, str]]


def split_shared_variables(
    by_host: t.Mapping[str, Variables], expressions: Expressions
) -> tuple[Variables, dict[str, Variables]]:
    """Split the hosts' variables, and return the group variables and the remaining variables of each host.

    A variable becomes a group variable if all hosts have it, and either have the same value or values that a single
    Jinja template produces.

    :param expressions: the variables that a template may use, each with its value on every host.
    """
    shared: Variables = {}
    rest: dict[str, Variables] = {host: {} for host in by_host}
    for name in dict.fromkeys(name for variables in by_host.values() for name in variables):
        values = {host: variables[name] for host, variables in by_host.items() if name in variables}
        value = _shared_value(name, values, expressions) if len(values) == len(by_host) else None
        if value is not None:
            shared[name] = value
        else:
            for host, own in values.items():
                rest[host][name] = own
    return shared, rest


def _shared_value(name: str, values: t.Mapping[str, object], expressions: Expressions) -> object:
    """Return a single value or Jinja template that gives every host its value, or ``None`` if there is none."""
    first = next(iter(values.values()))
    if all(isinstance(value, dict) for value in values.values()):
        settings = t.cast("t.Mapping[str, Variables]", values)
        shared, rest = split_shared_variables(settings, expressions)
        return None if any(rest.values()) else shared
    if len(values) == 1 and name in _PER_HOST_VARIABLES:
        return None
    # Even with a single member, URLs use an expression for the address, so that added hosts get their own URLs.
    if all(value == first for value in values.values()) and (len(values) > 1 or not name.endswith("-urls")):
        return first
    # Braces from a server must not end up in a template. Next to an inserted expression, even a single brace could
    # become Jinja syntax.
    if not all(isinstance(value, str) and not _BRACE.search(value) for value in values.values()):
        return None
    for order in itertools.permutations(expressions.items()):
        texts = {_with_expressions(str(value), host, order) for host, value in values.items()}
        if len(texts) == 1:
            text = texts.pop()
            return text if text == first else Template(text)
    return None


def _with_expressions(text: str, host: str, order: t.Sequence[tuple[str, t.Mapping[str, str]]]) -> str:
    """Replace each whole word that equals a variable's value on this host with ``{{ variable }}``.

    Any character other than an ASCII letter or digit ends a word, including ``_``. If several variables have the same
    value, the first in ``order`` is used.

    :param order: pairs of a variable's name and its value on each host.
    """
    words: dict[str, str] = {}
    for name, values in order:
        words.setdefault(values[host], f"{{{{ {name} }}}}")
    longest_first = sorted(filter(None, words), key=len, reverse=True)
    if not longest_first:
        return text
    pattern = "|".join(map(re.escape, longest_first))
    return re.sub(rf"(?<![A-Za-z0-9])(?:{pattern})(?![A-Za-z0-9])", lambda match: words[match.group()], text)


# --- Inventory groups that describe running clusters ---

GROUP = "etcd"
_DEFAULT_CLUSTER_NAME = "etcd"
_OTHER_GROUPS = ("all", "ungrouped", GROUP, "dns", "etcd_discovery")
_PLACEHOLDER = re.compile(r"{[\w.]+}")


@dataclasses.dataclass(frozen=True)
class ObservedServer:
    """A host of the inventory that the adoption runs with, and its observed server.

    :ivar services: the systemd units of all etcd servers on the host, with an empty string for a server without a unit.
    :ivar connection: the variables with which Ansible connects to the host, except for secrets.
    :ivar secrets: the names of the connection variables that are secret.
    :ivar overridden: the variables that files next to the inventory set for all hosts. They take precedence over group
        variables in the inventory file.
    :ivar listed: a standby member's entry in the voters' member list, because a learner returns no member list.
    :ivar credentials: the ``etcd_connect_*`` variables with which the server was observed.
    """

    host: str
    observed: ObservedHost
    services: tuple[str, ...] = ()
    connection: t.Mapping[str, object] = dataclasses.field(default_factory=dict)
    secrets: tuple[str, ...] = ()
    overridden: t.Mapping[str, object] = dataclasses.field(default_factory=dict)
    listed: Member | None = None
    credentials: t.Mapping[str, str] = dataclasses.field(default_factory=dict)

    @property
    def others(self) -> tuple[str, ...]:
        """The service names, without ``.service``, of the host's other etcd servers that have a unit."""
        names = (service.rpartition(".")[0] for service in self.services)
        return tuple(name for name in names if name not in ("", self.observed.service.name))

    @property
    def member(self) -> Member:
        """The server's entry in the member list. ``ValueError`` is raised if it has no entry."""
        member = self.listed or own_member(self.observed)
        if member is None:
            raise ValueError(f"{self.host} has no member")
        return member


@dataclasses.dataclass(frozen=True)
class ClusterGroup:
    """An inventory group for one cluster, with its host variables, group variables and comments (``remarks``).

    :ivar missing: what the user must supply before the first run, and where to find it.
    :ivar needs_downtime: whether restarts of the members need ``etcd_allow_downtime``.
    """

    name: str
    hosts: t.Mapping[str, Variables]
    variables: Variables
    remarks: tuple[str, ...] = ()
    missing: tuple[str, ...] = ()
    needs_downtime: bool = False


def build_cluster_groups(
    clusters: t.Sequence[t.Sequence[ObservedServer]], groups: t.Mapping[str, t.Sequence[str]], *, user: str = ""
) -> tuple[ClusterGroup, ...]:
    """Return an inventory group for each cluster, with the variables that describe its servers.

    :param groups: the hosts of each group in the current inventory.
    :param user: the etcd user with which the servers were observed, or empty without a login. A user other than root
        becomes ``etcd_auth_user``.
    """
    if len(clusters) == 1:
        service = clusters[0][0].observed.service.name
        is_second = clusters[0][0].others and {server.observed.service.name for server in clusters[0]} == {service}
        name = _recorded_cluster_name(clusters[0]) or (service if is_second else _DEFAULT_CLUSTER_NAME)
        first: Variables = {} if name == _DEFAULT_CLUSTER_NAME else {"etcd_cluster_name": name}
        return (_build_group(GROUP, clusters[0], first, user),)
    group_names = _names_of_clusters(clusters, groups)
    wanted = [_recorded_cluster_name(hosts) or group for group, hosts in zip(group_names, clusters)]
    # Hosts with the same etcd_cluster_name would count as one cluster.
    names = wanted if len(set(wanted)) == len(wanted) else group_names
    return tuple(
        _build_group(group, hosts, {"etcd_cluster_name": name}, user)
        for group, name, hosts in zip(group_names, names, clusters)
    )


def _recorded_cluster_name(hosts: t.Iterable[ObservedServer]) -> str:
    """Return the cluster name in most of the managed servers' units, or an empty string if no server is managed."""
    units = filter(None, (find_managed_unit(server.observed) for server in hosts))
    return next((name for name, _count in collections.Counter(unit.cluster for unit in units).most_common(1)), "")


def rename_hosts_after_members(
    clusters: t.Sequence[t.Sequence[ObservedServer]],
) -> t.Sequence[t.Sequence[ObservedServer]]:
    """Return the clusters with each host renamed after its member, if all hosts are currently named by IP address.

    Nothing is renamed unless all member names are unique and usable as host names.
    """
    member_names = [server.member.name for hosts in clusters for server in hosts]
    usable = len({*member_names}) == len(member_names) and all(
        is_host_name(name) and name not in (*_OTHER_GROUPS, "default") for name in member_names
    )
    if not usable or any(parse_ip(server.host) is None for hosts in clusters for server in hosts):
        return clusters
    return tuple(
        tuple(
            dataclasses.replace(
                server, host=server.member.name, connection={"ansible_host": server.host, **server.connection}
            )
            for server in hosts
        )
        for hosts in clusters
    )


def _names_of_clusters(
    clusters: t.Sequence[t.Sequence[ObservedServer]], groups: t.Mapping[str, t.Sequence[str]]
) -> list[str]:
    """Return a group name for each cluster: the first existing group that matches the cluster, or else ``etcd_NUMBER``.

    A group matches if it has all hosts of this cluster and no host of another cluster.
    """
    hosts = {server.host for cluster in clusters for server in cluster}
    unusable = {*_OTHER_GROUPS, *hosts}
    matched = []
    for cluster in clusters:
        members = {server.host for server in cluster}
        same = [name for name in groups if name not in unusable and {*groups[name]} & hosts == members]
        matched.append(same[0] if same else "")
    spare_names = (f"etcd_{number}" for number in itertools.count(len(clusters) + 1))
    names = []
    for number, group in enumerate(matched, start=1):
        candidates = itertools.chain([f"etcd_{number}"], spare_names)
        names.append(group or next(name for name in candidates if name not in matched))
    return names


def _describe_server(server: ObservedServer, cluster: t.Sequence[ObservedServer], group: str) -> Variables:
    """Return all role variables of one host of a cluster in the inventory group ``group``.

    A standby member is described with the settings and the backup schedule that it needs after a switchover, which are
    derived from the first voter.

    The result also has the variables whose values are the role's defaults.
    """
    observed, member = server.observed, server.member
    datacenter = standby_datacenter(observed) or name_primary_datacenter(other.observed for other in cluster)
    voter = next((other for other in cluster if not standby_datacenter(other.observed)), None)
    environment, schedule = None, observed.schedule
    if voter is not None and standby_datacenter(observed):
        environment = environment_after_switchover(observed, member, voter.observed, voter.member)
        schedule = voter.observed.schedule
    variables = server_variables(observed, member, server.host, datacenter=datacenter, settings_from=environment)
    variables["etcd_cluster_name"] = _recorded_cluster_name(cluster) or _DEFAULT_CLUSTER_NAME
    return {**variables, **server.credentials, **schedule_variables(schedule, group)}


def _build_group(name: str, hosts: t.Sequence[ObservedServer], first: Variables, user: str) -> ClusterGroup:
    """Build the inventory group for one cluster, omitting defaults and moving shared values into group variables.

    :param first: group variables that are written first and take precedence, such as the cluster's name.
    :param user: the etcd user with which the servers were observed.
    """
    described = {server.host: _describe_server(server, hosts, name) for server in hosts}
    overridden = {
        variable
        for server in hosts
        for variable, value in server.overridden.items()
        if variable in described[server.host] and str(value) != str(described[server.host][variable])
    }.difference(VARIABLES_WITH_SECRETS)  # the user may have supplied the secrets in such a file
    needed = {server.host: _without_defaults(server, described[server.host], overridden) for server in hosts}
    words = _template_variables(hosts)
    settings = {host: {"etcd_settings": variables.pop("etcd_settings", {})} for host, variables in needed.items()}
    shared_settings, own_settings = split_shared_variables(settings, {**_address_variable(hosts, described), **words})
    if "{{ etcd_address }}" in str(shared_settings):
        needed = {
            host: {"etcd_address": described[host]["etcd_address"], **variables} for host, variables in needed.items()
        }
    shared, own = split_shared_variables(needed, words)
    connection, own_connection = split_shared_variables({server.host: dict(server.connection) for server in hosts}, {})
    has_stored_login = all("etcd_auth_password" in variables for variables in described.values())
    user = "" if has_stored_login else user
    login: Variables = {"etcd_auth_user": user} if user not in ("", "root") else {}
    voters = [server for server in hosts if not server.member.is_learner]
    by_host = {
        host: {**own_connection[host], **own[host], **(own_settings[host] if any(own_settings[host].values()) else {})}
        for host in needed
    }
    variables = {**connection, **first, **login, **shared, **shared_settings, **first}
    # Variable files for all hosts override the inventory's group variables, but not its host variables.
    forced = {variable: value for variable, value in variables.items() if variable in overridden}
    return ClusterGroup(
        name,
        {host: {**by_host[host], **forced} for host in by_host},
        {variable: value for variable, value in variables.items() if variable not in forced and value != {}},
        tuple(_remarks(hosts, user)),
        (*_describe_missing_secrets(hosts, name), *_describe_missing_cas(hosts, variables)),
        needs_downtime=len(voters) == 2,  # A single member restarts without consent.
    )


def _describe_missing_secrets(hosts: t.Iterable[ObservedServer], group: str) -> t.Iterator[str]:
    """Yield a line for each variable that the user must define, with the first host that has the secret."""
    places: dict[str, str] = {}
    for server in hosts:
        schedule, managed = server.observed.schedule, find_managed_unit(server.observed)
        directory = managed.config_dir if managed is not None else f"/etc/{server.observed.service.name}"
        for name, variable in name_secrets(schedule, group).items() if schedule is not None else ():
            places.setdefault(variable, f"{name} in {directory}/backup.env on {server.host}")
    return (f"{variable}, which is {place}" for variable, place in places.items())


def _describe_missing_cas(hosts: t.Iterable[ObservedServer], variables: Variables) -> t.Iterator[str]:
    """Yield a line about the CA directory if the members have the collection's certificates."""
    units = ((server, find_managed_unit(server.observed)) for server in hosts)
    if any(unit is not None and is_managed(server.observed.running, unit.config_dir) for server, unit in units):
        name = variables.get("etcd_cluster_name", _DEFAULT_CLUSTER_NAME)
        yield (
            f"the CA directory, as .etcd/pki/{name} next to the inventory. The hosts have no copy of its keys: if it "
            "is lost, run quorum.etcd.site once with -e etcd_tls_new_authority=true"
        )


def _without_defaults(server: ObservedServer, described: Variables, overridden: t.Collection[str]) -> Variables:
    """Return ``described`` without the variables that equal the role's defaults for this server."""
    defaults = role_defaults(server.observed, described, server.host)
    return {
        name: value
        for name, value in described.items()
        if name in overridden or value != defaults.get(name) or name == "etcd_settings"
    }


def _template_variables(hosts: t.Sequence[ObservedServer]) -> Expressions:
    """Return the Ansible variables, such as ``inventory_hostname``, that templates may use, with values by host."""
    words = {"inventory_hostname": {server.host: server.host for server in hosts}}
    if any("." in server.host and parse_ip(server.host) is None for server in hosts):
        words["inventory_hostname_short"] = {server.host: server.host.partition(".")[0] for server in hosts}
    if all("ansible_host" in server.connection for server in hosts):
        words["ansible_host"] = {server.host: str(server.connection["ansible_host"]) for server in hosts}
    return words


def _address_variable(hosts: t.Sequence[ObservedServer], described: t.Mapping[str, Variables]) -> Expressions:
    """Return ``etcd_address`` as a further template variable, unless an Ansible variable already has these values.

    :param described: the role variables of each inventory host.
    """
    addresses = {host: str(variables["etcd_address"]) for host, variables in described.items()}
    return {} if addresses in _template_variables(hosts).values() else {"etcd_address": addresses}


def _remarks(hosts: t.Sequence[ObservedServer], user: str) -> t.Iterator[str]:
    """Yield comments for the inventory about what it cannot express, each only if it applies."""
    secrets = sorted({name for server in hosts for name in server.secrets})
    if user:
        secrets.append("etcd_auth_password")
    if secrets:
        yield f"Not copied: {', '.join(secrets)}. Encrypt with ansible-vault, and put into group_vars/{GROUP}.yml."
    schedules = {server.host: server.observed.schedule for server in hosts if server.observed.schedule is not None}
    yield from describe_unknown_settings(schedules)
    if any(LOGIN_PASSWORD in schedule.variables for schedule in schedules.values()):
        yield "Authentication and users stay as they are. To manage them, add etcd_auth and etcd_users."
    serving = name_primary_datacenter(server.observed for server in hosts)
    if serving:
        yield (
            f"The members that serve do not record the name of their data center. Here it is called {serving}. You can "
            "change that name, which restarts no member."
        )
    unit = parse_directives(_PLACEHOLDER.sub("", read_template("etcd.service")))
    lines = {
        f"{name}={value}"
        for server in hosts
        if server.observed.process is not None
        for name, values in lost_directives(server.observed.process.surroundings, unit).items()
        for value in values
        if name != NETWORK
    }
    service = hosts[0].observed.service.name
    beside = sorted(line.partition("=")[2] for line in lines if line.startswith("ExecStart="))
    if beside:
        yield (
            f"With etcd, the unit runs {', '.join(beside)}, which ends. What that does besides starting etcd can go "
            f"into a drop-in, as ExecStartPre: systemctl edit {service}"
        )
    lines = {line for line in lines if not line.startswith("ExecStart=")}
    if lines:
        arguments = " (with the arguments of the commands)" if any(line.startswith("Exec") for line in lines) else ""
        yield (
            f"The unit also has {', '.join(sorted(lines))}, for which there is no variable. To keep "
            f"{'it' if len(lines) == 1 else 'them'}{arguments}, use a drop-in: systemctl edit {service}"
        )


# --- Rendering the inventory as YAML ---

_HEAD = "# Made by quorum.etcd.adopt from the running servers. Variables that are not here have their defaults.\n---\n"
_MAX_LINE_COLUMNS = 110


def render_inventory(groups: t.Sequence[ClusterGroup]) -> str:
    """Render the groups as a complete YAML inventory file."""
    lines = [f"{GROUP}:"]
    if len(groups) == 1:
        lines += _group_lines(groups[0], "  ")
    else:
        lines.append("  children:")
        for group in groups:
            lines += [f"    {_render_scalar(group.name)}:", *_group_lines(group, " " * 6)]
    return _HEAD + "\n".join(lines) + "\n"


def has_same_content(text: str, other: str) -> bool:
    """Return whether two YAML inventories are valid and differ at most in comments and layout."""
    try:
        return bool(yaml.load(text, _Loader) == yaml.load(other, _Loader))  # noqa: S506 - a safe loader
    except yaml.YAMLError:
        return False


class _Loader(yaml.SafeLoader):
    """A safe YAML loader that reads values with Ansible's tags, such as ``!vault``, as pairs of tag and string."""


_Loader.add_multi_constructor("!", lambda _loader, tag, node: (tag, str(node.value)))


def _group_lines(group: ClusterGroup, indent: str) -> list[str]:
    """Render the ``hosts`` and ``vars`` sections of a group as YAML lines, with its remarks as comments."""
    lines = [f"{indent}hosts:"]
    for host, variables in group.hosts.items():
        lines += _render_entry(_render_scalar(host), variables, f"{indent}  ", in_one_line=True)
    remarks = [*(f"Supply {missing}." for missing in group.missing), *group.remarks]
    if group.variables or remarks:
        lines.append(f"{indent}vars:" if group.variables else f"{indent}vars: {{}}")
        for remark in remarks:
            begin = f"{indent}  # "
            lines += textwrap.wrap(
                escape_unprintable(remark),
                _MAX_LINE_COLUMNS,
                initial_indent=begin,
                subsequent_indent=begin,
                break_on_hyphens=False,
            )
        for name, value in group.variables.items():
            lines += _render_entry(name, value, f"{indent}  ")
    return lines


def _render_entry(key: str, value: object, indent: str, *, in_one_line: bool = False) -> list[str]:
    """Render a key and its value as YAML lines.

    :param key: the key as YAML text. Neither this key nor the keys of a dictionary are quoted.
    :param in_one_line: whether to write a flat dictionary in flow style if it fits on the line, and an empty dictionary
        as a bare key instead of ``{}``. This does not apply to nested dictionaries.
    """
    if not isinstance(value, dict):
        return [f"{indent}{key}: {_render_scalar(value)}"]
    if not value:
        return [f"{indent}{key}:" if in_one_line else f"{indent}{key}: {{}}"]
    if in_one_line and not any(isinstance(item, dict) for item in value.values()):
        items = ", ".join(f"{name}: {_render_scalar(item, flow=True)}" for name, item in value.items())
        line = f"{indent}{key}: {{{items}}}"
        if len(line) <= _MAX_LINE_COLUMNS:
            return [line]
    lines = [f"{indent}{key}:"]
    for name, item in t.cast("dict[str, t.Any]", value).items():
        lines += _render_entry(name, item, f"{indent}  ")
    return lines


def _render_scalar(value: object, *, flow: bool = False) -> str:
    """Render a scalar or a list as YAML on one line.

    Ansible evaluates only a ``Template``. Any other string is escaped if necessary.

    :param flow: whether the value is inside a flow-style list or mapping, where more characters need quoting.
    """
    if isinstance(value, Template):
        return quote_yaml(value)
    if isinstance(value, str) and ("{" in value or not value.isprintable()):
        return quote_yaml_literal(value)
    if isinstance(value, list):
        return f"[{', '.join(_render_scalar(item, flow=True) for item in value)}]"
    if isinstance(value, str):
        value = "".join(value)  # PyYAML rejects the subclasses of str with which ansible-core tags its values
    container = [value] if flow else value
    text = yaml.safe_dump(container, default_flow_style=True, width=math.inf, allow_unicode=True).rstrip("\n")
    text = text.removesuffix("\n...")
    return text[1:-1] if flow else text
