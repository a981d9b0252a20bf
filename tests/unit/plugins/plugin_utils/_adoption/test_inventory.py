# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, ObservedPath, Supervisor
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import (
    ObservedServer,
    build_cluster_groups,
    has_same_content,
    rename_hosts_after_members,
    render_inventory,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.inventories import (
    HOSTS,
    PLAIN,
    change,
    clusters_of,
    content,
    plain,
    refused,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import Tool, cluster
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import refusals_by_code


def secure(name: str, address: str) -> dict[str, t.Any]:
    settings = {key: value.replace("http:", "https:") for key, value in plain(name, address).items()}
    return {**settings, "cert-file": f"/tls/{name}.crt"}


def test_a_cluster_with_defaults_is_a_list_of_hosts() -> None:
    assert content(cluster(PLAIN, *HOSTS)) == {"hosts": dict.fromkeys(HOSTS)}


def test_the_second_server_of_a_host_gets_a_name_of_its_own() -> None:
    """As etcd for the events of Kubernetes beside the main one: both take snapshots on the same hosts."""
    for service, name in (("etcd", None), ("etcd-events", "etcd-events")):
        servers = cluster(dataclasses.replace(PLAIN, service=service), *HOSTS)
        both = [dataclasses.replace(server, services=("etcd-events.service", "etcd.service")) for server in servers]
        assert content(both).get("vars", {}).get("etcd_cluster_name") == name
        assert "etcd_cluster_name" not in content(servers).get("vars", {})


def test_two_clusters_are_two_groups() -> None:
    servers = [*cluster(PLAIN, "a1", "a2", "a3"), *cluster(PLAIN, "b1", "b2", "b3", number=2)]
    groups = {"all": ["a1"], "patroni": ["b1", "b2", "b3", "other"], "etcd": ["a1", "a2", "a3"]}
    children = content(servers, groups)["children"]
    assert {name: list(group["hosts"]) for name, group in children.items()} == {
        "etcd_1": ["a1", "a2", "a3"],
        "patroni": ["b1", "b2", "b3"],
    }
    assert [group["vars"] for group in children.values()] == [
        {"etcd_cluster_name": "etcd_1"},
        {"etcd_cluster_name": "patroni"},
    ]


@pytest.mark.parametrize(
    ("groups", "expected"),
    [
        ({"etcd_2": ["a"]}, {"etcd_2": ["a"], "etcd_4": ["b"], "etcd_3": ["c"]}),
        ({"etcd_1": ["b"], "etcd_4": ["c"]}, {"etcd_5": ["a"], "etcd_1": ["b"], "etcd_4": ["c"]}),
    ],
)
def test_a_numbered_group_does_not_take_the_name_of_another_cluster(
    groups: dict[str, list[str]], expected: dict[str, list[str]]
) -> None:
    servers = [*cluster(PLAIN, "a"), *cluster(PLAIN, "b", number=2), *cluster(PLAIN, "c", number=3)]
    children = content(servers, groups)["children"]
    assert {name: list(group["hosts"]) for name, group in children.items()} == expected


def test_hosts_that_only_have_addresses_get_the_names_of_their_members() -> None:
    addresses = ["10.0.0.1", "10.0.0.2"]
    servers = cluster(PLAIN, *addresses, names=["etcd1", "etcd2"], addresses=addresses)
    (named,) = rename_hosts_after_members([servers])
    assert content(named)["hosts"] == {"etcd1": {"ansible_host": "10.0.0.1"}, "etcd2": {"ansible_host": "10.0.0.2"}}
    for other in (
        cluster(PLAIN, *addresses, names=["default", "default"]),
        cluster(PLAIN, "db1", "db2", names=["etcd1", "etcd2"]),
    ):
        assert rename_hosts_after_members([other]) == [other]


def test_a_host_that_is_added_to_a_single_member_gets_urls_of_its_own() -> None:
    (server,) = cluster(Tool(secure), "etcd1")
    server = dataclasses.replace(server, connection={"ansible_host": "192.0.2.11", "ansible_user": "admin"})
    group = content([server])
    variables = group["vars"]
    assert group["hosts"] == {"etcd1": {"ansible_host": "192.0.2.11"}}
    assert variables["etcd_settings"]["listen-peer-urls"] == "https://{{ ansible_host }}:2380"
    assert variables["etcd_settings"]["cert-file"] == "/tls/etcd1.crt"
    assert variables["ansible_user"] == "admin"


def test_another_tool_keeps_its_directory() -> None:
    servers = [change(server, "files", unmanaged=True) for server in cluster(PLAIN, *HOSTS)]
    assert content(servers)["vars"] == {"etcd_config_dir": "/etc/quorum-etcd"}


def test_hosts_that_differ_have_variables_of_their_own() -> None:
    first, *others = cluster(PLAIN, *HOSTS)
    process = first.observed.process
    assert process is not None
    environment = {**process.environment, "ETCD_LOG_LEVEL": "debug"}
    first = change(first, process=dataclasses.replace(process, environment=environment))
    hosts = content([first, *others])["hosts"]
    assert hosts == {"etcd1": {"etcd_settings": {"log-level": "debug"}}, "etcd2": None, "etcd3": None}


def test_variables_that_group_vars_would_override_are_set_for_each_host() -> None:
    """They have priority over what a group in the inventory sets."""
    overridden = {"etcd_data_dir": "/old", "etcd_client_port": "2379", "etcd_version": "3.5.1", "other": 1}
    servers = [dataclasses.replace(server, overridden=overridden) for server in cluster(PLAIN, *HOSTS)]
    own = {"etcd_data_dir": "/var/lib/etcd", "etcd_version": "3.5.26"}
    assert content(servers) == {"hosts": dict.fromkeys(HOSTS, own)}


@pytest.mark.parametrize(("group", "variables"), [("root", None), ("etcd", None), ("kv", {"etcd_group": "kv"})])
def test_the_group_of_the_data_is_kept(group: str, variables: dict[str, str] | None) -> None:
    servers = [
        change(server, directories=(dataclasses.replace(server.observed.directories[0], group=group),))
        for server in cluster(PLAIN, *HOSTS)
    ]
    assert content(servers).get("vars") == variables


def test_secrets_are_named() -> None:
    servers = [
        dataclasses.replace(server, connection={"ansible_user": "admin"}, secrets=("ansible_become_password",))
        for server in cluster(PLAIN, *HOSTS)
    ]
    text = render_inventory(build_cluster_groups(clusters_of(servers), {}, user="operator"))
    assert "# Not copied: ansible_become_password, etcd_auth_password." in text
    assert yaml.safe_load(text)["etcd"]["vars"] == {"ansible_user": "admin", "etcd_auth_user": "operator"}


@pytest.mark.parametrize("braces", ["{{6*7}}", "{% if 1 %}", "{#", "{"])
def test_braces_beside_the_name_of_a_host_are_no_template(braces: str) -> None:
    odd = Tool(lambda name, address: {**plain(name, address), "log-outputs": f"/var/log/{braces}{name}.log"})
    text = render_inventory(build_cluster_groups(clusters_of(cluster(odd, *HOSTS)), {}))
    assert text.count("log-outputs: ") == len(HOSTS), "each host has its own value"
    assert text.count("log-outputs: !unsafe ") == (0 if braces == "{" else len(HOSTS))


def test_braces_of_a_server_are_no_template() -> None:
    odd = Tool(lambda name, address: {**plain(name, address), "log-outputs": "/var/log/{{ x }}.log"})
    text = render_inventory(build_cluster_groups(clusters_of(cluster(odd, *HOSTS)), {}))
    assert 'log-outputs: !unsafe "/var/log/{{ x }}.log"' in text
    assert has_same_content(text, text.replace("# Made", "# Kept"))
    assert not has_same_content(text, text.replace("!unsafe", ""))
    assert not has_same_content(text, "a: [")


# --- refusals -----------------------------------------------------------------------------------------------------


def without_server(server: ObservedServer, **changes: t.Any) -> ObservedServer:
    data = dataclasses.replace(server.observed.data, state="absent", member_id="")
    return dataclasses.replace(change(server, process=None, local=None, data=data, **changes), services=())


def test_a_host_without_etcd_is_left_out() -> None:
    worker = without_server(cluster(PLAIN, "worker", number=2)[0])
    assert list(content([*cluster(PLAIN, *HOSTS), worker])["hosts"]) == [*HOSTS]


def test_a_proxy_is_no_second_host_of_a_member() -> None:
    """It gives the answers of the member that it passes requests on to."""
    servers = cluster(PLAIN, *HOSTS)
    process = servers[0].observed.process
    assert process is not None
    environment = {"ETCD_PROXY": "on", "ETCD_INITIAL_CLUSTER": "etcd1=http://192.0.2.11:2380"}
    proxy = change(servers[0], process=dataclasses.replace(process, environment=environment))
    assert list(content([*servers, dataclasses.replace(proxy, host="web1")])["hosts"]) == [*HOSTS]


def test_the_etcd_of_another_product_is_not_adopted() -> None:
    servers = cluster(PLAIN, *HOSTS)
    (other,) = cluster(PLAIN, "control1", number=2)
    other = change(other, "service", keeper=Supervisor("owner", "k3s", problem="its etcd is part of k3s"))
    other = dataclasses.replace(change(other, process=None, local=None), services=("",))
    assert list(content([*servers, other])["hosts"]) == [*HOSTS]
    (subject,) = refusals_by_code(refused([other]))["no-server"]
    assert mentions(subject, "control1", "k3s")


@pytest.mark.parametrize("address", ["192.0.2.11", "kv"])
def test_several_members_on_a_host_are_refused(address: str) -> None:
    """None of them is down, or on a host that is missing."""

    def settings(name: str, _address: str) -> dict[str, t.Any]:
        return {**plain(name, address), "initial-advertise-peer-urls": f"http://{address}:238{name[-1]}"}

    first, *_others = cluster(Tool(settings), *HOSTS, addresses=["192.0.2.11"] * 3)
    error = refused([dataclasses.replace(first, services=("etcd.service", "kv2.service", "kv3.service"))])
    assert refusals_by_code(error) == {"several-servers": ["etcd1"]}
    assert "with its own etcd_service" in error.remedy
    assert "remove" not in str(error)


def test_hosts_of_the_inventory_may_be_the_same_machine() -> None:
    units = [f"{host}.service" for host in HOSTS]
    servers = [
        dataclasses.replace(change(server, "service", name=server.host), services=tuple(units))
        for server in cluster(PLAIN, *HOSTS)
    ]
    variables = content(servers)["vars"]
    assert variables["etcd_service"] == "{{ inventory_hostname }}"
    assert "etcd_cluster_name" not in variables


def test_hosts_without_etcd_are_refused() -> None:
    error = refused([without_server(server) for server in cluster(PLAIN, "a", "b")], {"c": "is unreachable"})
    (subject,) = refusals_by_code(error)["no-server"]
    assert mentions(subject, "a, b, c ", "unreachable")


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"part": "system", "uid": 1000}, "not-root"),
        ({"part": "local", "healthy": False, "problem": "no leader"}, "unmanaged-member-down"),
        ({"part": "local", "members": None, "denied": True}, "unmanaged-member-down"),
        ({"process": None, "local": None}, "server-without-unit"),
    ],
)
def test_servers_that_cannot_be_described_are_refused(changes: dict[str, t.Any], code: str) -> None:
    first, *others = cluster(PLAIN, *HOSTS)
    assert refusals_by_code(refused([change(first, **changes), *others])) == {code: ["etcd1"]}


def test_a_server_with_authentication_needs_the_password() -> None:
    first, *others = cluster(PLAIN, *HOSTS)
    error = refused([change(first, "local", members=None, denied=True), *others])
    assert "etcd_auth_password" in error.remedy


def test_an_unsupported_version_is_refused() -> None:
    error = refused(cluster(Tool(plain, version="3.3.27"), "etcd1"))
    assert refusals_by_code(error) == {"version-unsupported": ["etcd1"]}


def test_a_member_that_is_down_is_refused() -> None:
    first, *others = cluster(PLAIN, *HOSTS)
    down = dataclasses.replace(change(first, process=None, local=None), services=())
    assert refusals_by_code(refused([down, *others])) == {"unmanaged-member-down": ["etcd1"]}


def test_a_member_without_a_host_is_refused() -> None:
    error = refused(cluster(PLAIN, *HOSTS)[:2], {"etcd3": "is unreachable"})
    assert refusals_by_code(error) == {"member-without-host": ["etcd3"]}
    assert "http://192.0.2.13:2380" in str(error)
    assert "etcd3 is unreachable" in str(error)


def test_a_learner_is_refused() -> None:
    """It returns no member list, whose reads need a vote. Its host may be absent."""
    servers = cluster(PLAIN, *HOSTS)
    members = tuple(dataclasses.replace(server.member, is_learner=server.host == "etcd3") for server in servers)
    *voters, learner = (change(server, "local", members=members) for server in servers)
    local = learner.observed.local
    assert local is not None
    assert local.status is not None
    status = dataclasses.replace(local.status, is_learner=True)
    learner = change(learner, "local", status=status, members=None, healthy=False)
    for observed in ([*voters, learner], [learner]):
        assert refusals_by_code(refused(observed)) == {"member-is-learner": ["etcd3"]}
    assert "member-is-learner" in refusals_by_code(refused(voters))


@pytest.mark.parametrize("services", [("etcd-events.service", "etcd-main.service"), ("etcd-main.service", "")])
def test_several_servers_on_a_host_need_etcd_service(services: tuple[str, ...]) -> None:
    first, *others = cluster(PLAIN, *HOSTS)
    observed: ObservedHost = dataclasses.replace(first.observed, process=None, local=None)
    both = dataclasses.replace(first, observed=observed, services=services)
    error = refused([both, *others])
    assert refusals_by_code(error) == {"several-servers": ["etcd1"]}
    assert "-e etcd_service=etcd-main" in error.remedy


@pytest.mark.parametrize("state", ["without data here", "unreachable", "rootless"])
def test_a_container_that_cannot_be_left_is_no_unhealthy_server(state: str) -> None:
    """Its data may be in the container itself, where the host finds none, or no port may lead to it."""
    (server,) = cluster(PLAIN, "etcd1")
    kind = "rootless" if state == "rootless" else "docker"
    keeper = Supervisor(kind, "kv", problem="its data ends with it", remedy="Mount a directory.")
    process = server.observed.process
    assert process is not None
    if state == "without data here":
        server = change(server, process=None, local=None)
        server = change(server, "service", keeper=keeper)
    else:
        server = change(server, process=dataclasses.replace(process, keeper=keeper))
        server = change(server, "local", healthy=state == "rootless")
    (refusal,) = refused([server]).refusals
    assert refusal.code == "adoption-differs"
    assert refusal.remedy == "Mount a directory."


def test_a_server_that_only_listens_on_unix_sockets_is_refused() -> None:
    (server,) = cluster(PLAIN, "etcd1")
    process = server.observed.process
    assert process is not None
    environment = {**process.environment, "ETCD_LISTEN_CLIENT_URLS": "unix:///run/kv/kv.sock"}
    server = change(server, process=dataclasses.replace(process, environment=environment))
    (refusal,) = refused([change(server, "local", healthy=False, problem="has no address")]).refusals
    assert (refusal.code, "Unix sockets" in refusal.reason) == ("adoption-differs", True)
    assert "listen-client-urls" in refusal.remedy


def test_servers_that_another_unit_could_not_run_are_refused() -> None:
    """``site`` would refuse their inventory, or the server could not start."""
    (server,) = cluster(PLAIN, "etcd1")
    process, path = server.observed.process, server.observed.data.path
    assert process is not None
    names = {**process.environment, "ETCD_ALLOWED_CN": "kv"}
    commented = {**process.environment, "ETCD_NAME": "kv # its name"}
    numbered = (ObservedPath(path, "1001", "1001", "0700"),)
    drop_ins = {"/etc/systemd/system/etcd.service.d/kv.conf": ("ExecStart",)}
    for changed, word in (
        (change(server, process=dataclasses.replace(process, environment=names)), "restrict clients with"),
        (change(server, process=dataclasses.replace(process, environment=commented)), "ETCD_NAME"),
        (
            change(server, process=dataclasses.replace(process, surroundings={"DynamicUser": ("yes",)})),
            "DynamicUser=no",
        ),
        (change(server, directories=numbered), "useradd --system --uid 1001 etcd-1001."),
        (change(server, directories=numbered, user=False), "useradd --system --uid 1001 etcd."),
        (change(server, "service", drop_ins=drop_ins), "systemctl edit --full etcd"),
        (change(server, "local", healthy=False, problem="HTTP: 404 page not found."), "library etcd3"),
    ):
        (refusal,) = refused([changed]).refusals
        assert (refusal.code, word in refusal.remedy) == ("adoption-differs", True)


def test_variables_in_drop_ins_are_settings() -> None:
    (server,) = cluster(PLAIN, "etcd1")
    drop_ins = {"/etc/systemd/system/etcd.service.d/kv.conf": ("ETCD_NAME",)}
    assert list(content([change(server, "service", drop_ins=drop_ins)])["hosts"]) == ["etcd1"]


def test_several_servers_in_containers_are_refused() -> None:
    """None of them has a unit to name."""
    (server,) = cluster(PLAIN, "etcd1")
    (refusal,) = refused([dataclasses.replace(without_server(server), services=("", "", ""))]).refusals
    assert (refusal.code, "runs 3 servers" in refusal.reason) == ("adoption-differs", True)


def test_a_failed_unit_without_data_is_refused() -> None:
    server = change(without_server(*cluster(PLAIN, "etcd1")), "service", state="failed")
    (refusal,) = refused([server]).refusals
    assert (refusal.code, "etcd.service does not run" in refusal.reason) == ("unmanaged-member-down", True)


@pytest.mark.parametrize(("held", "reason"), [(True, "PrivateTmp"), (False, "deleted")])
def test_data_that_is_deleted_with_its_server_is_refused(held: bool, reason: str) -> None:
    """With PrivateTmp, /tmp is another directory for the server."""
    (server,) = cluster(PLAIN, "etcd1")
    (refusal,) = refused([change(server, "data", state="absent", held=held)]).refusals
    assert refusal.code == "adoption-differs"
    assert reason in refusal.reason


def test_a_log_file_leaves_its_volume() -> None:
    outputs = "stderr,/var/lib/docker/volumes/kolla_logs/_data/etcd/etcd.log"
    tool = Tool(lambda name, address: {**plain(name, address), "log-outputs": outputs})
    assert content(cluster(tool, *HOSTS))["vars"]["etcd_settings"] == {"log-outputs": "stderr,/var/log/etcd/etcd.log"}


def test_single_members_with_the_same_ids_are_separate_clusters() -> None:
    """All servers with the default configuration of a package have the same IDs."""
    servers = [*cluster(PLAIN, "a1"), *cluster(PLAIN, "b1", addresses=["192.0.2.21"])]
    assert [[server.host for server in hosts] for hosts in clusters_of(servers)] == [["a1"], ["b1"]]


def test_tagged_strings_are_written_as_plain_text() -> None:
    """Since ansible-core 2.19, the user of ``-u root`` is such a string."""

    class Tagged(str):
        __slots__ = ()

    servers = [dataclasses.replace(one, connection={"ansible_user": Tagged("root")}) for one in cluster(PLAIN, *HOSTS)]
    assert content(servers)["vars"] == {"ansible_user": "root"}


@pytest.mark.parametrize("inside", ["http://0.0.0.0:2379", "http://localhost:2379"])
def test_a_container_advertises_the_port_that_its_host_has_published(inside: str) -> None:
    settings = {"name": "etcd1", "listen-client-urls": "http://127.0.0.1:32769", "advertise-client-urls": inside}
    (server,) = cluster(Tool(lambda _name, _address: settings), "etcd1")
    assert server.observed.process is not None
    keeper = Supervisor("docker", "kv", ports={"2379": ("127.0.0.1:32769",)})
    variables = content([change(server, process=dataclasses.replace(server.observed.process, keeper=keeper))])["vars"]
    assert variables["etcd_client_port"] == 32769
    assert ":2379" not in str(variables)
