# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the values of the internal variables of the role ``etcd``."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import os
import re
import subprocess
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import FENCING_OFF_COMMENT, digest
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import render_template
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import render_unit as unit_text
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan, Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import encode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._proxies.proxy_variables import derive_proxy_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import APPLY, INSTALL_CLIENT, READ_USERS
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import TASKS
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import observe, world
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import plan_hosts
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired
from ansible_collections.quorum.etcd.tests.unit.support import roles
from ansible_collections.quorum.etcd.tests.unit.support.compat import load_templates, trust_as_template

ROLE = Path(__file__).parents[3] / "roles" / "etcd"

HOSTS: dict[str, dict[str, str]] = {
    "a": {"ansible_host": "192.0.2.1"},
    "b": {"ansible_host": "192.0.2.2"},
    "c": {"ansible_host": "2001:db8::3"},
    "d": {"ansible_host": "192.0.2.4"},
    "named": {"ansible_host": "ns.example.com"},
    "local": {"ansible_host": "127.0.0.1"},
    "bare": {},
    "192.0.2.9": {},
}
HOSTVARS = {name: {"inventory_hostname": name, **known} for name, known in HOSTS.items()}


def value_of(variable: str, **given: t.Any) -> t.Any:
    """Evaluate a variable of the role, with ``given`` overriding the defaults."""
    return roles.value_of("etcd", variable, hostvars=HOSTVARS, **given)


@pytest.mark.parametrize(
    ("host", "network", "bootstrap", "dns", "expected"),
    [
        ("d", "bridge", "dns", ["a", "b"], ["192.0.2.1", "192.0.2.2"]),
        ("b", "bridge", "dns", ["a", "b", "c"], ["192.0.2.2", "192.0.2.1", "2001:db8::3"]),
        ("d", "bridge", "dns", ["a", "b", "c", "d"], ["192.0.2.4", "192.0.2.1", "192.0.2.2"]),
        ("d", "bridge", "dns", ["named", "local", "bare", "b", "192.0.2.9"], ["192.0.2.2", "192.0.2.9"]),
        ("d", "bridge", "dns", [], []),
        ("d", "bridge", "static", ["a"], []),
        ("d", "host", "dns", ["a"], []),
    ],
)
def test_containers_on_a_bridge_use_the_dns_hosts(
    host: str, network: str, bootstrap: str, dns: list[str], expected: list[str]
) -> None:
    found = value_of(
        "etcd_container_nameservers",
        inventory_hostname=host,
        etcd_container_network=network,
        etcd_bootstrap=bootstrap,
        etcd_dns_hosts=dns,
    )
    assert found == expected


@pytest.mark.parametrize(
    ("peer", "expected"), [("etcd2.example.com", ["192.0.2.1"]), ("192.0.2.2", []), ("[2001:db8::2]", [])]
)
@pytest.mark.parametrize("is_running", [True, False])
def test_a_container_keeps_its_dns_hosts_while_a_peer_has_a_name(
    peer: str, expected: list[str], is_running: bool
) -> None:
    urls = [f"https://{peer}:2380"]
    server = encode(observe(world(formed=True))["etcd1"])
    server["files"]["unit"] = "ExecStart=podman run --dns=192.0.2.1 --dns=198.51.100.53 etcd"
    if is_running:
        server["local"]["members"][1]["peer_urls"] = urls
        server["data"]["peer_urls"] = {"b2": ["https://outdated.example.com:2380"]}
    else:
        server["local"] = None
        server["data"]["peer_urls"] = {"b2": urls}
    given = {"etcd_container_network": "bridge", "etcd_dns_hosts": ["a"], "__etcd_observed": {"server": server}}
    assert value_of("etcd_container_nameservers", **given) == expected


def proxy_variable(name: str, scheme: str = "http", server_cert: str = "", **given: t.Any) -> t.Any:
    """Evaluate a variable with which the role includes the role ``proxy``, for members that use ``scheme``."""
    connections = Connections((scheme,), scheme, files=scheme == "https")
    spec = dataclasses.replace(roles.member_spec(**given), connections=connections)
    derived = derive_proxy_variables(spec, desired_member(spec), [], {"ca_path": "/tls/ca.crt"})
    (include,) = load_templates(ROLE / "tasks" / "apply" / "run_proxy.yml")
    return value_of(
        name,
        **include["vars"],
        __etcd_plan={"tasks": {"run_proxy": {"options": derived}}},
        proxy_server_cert=server_cert,
    )


@pytest.mark.parametrize(
    ("listen", "address", "expected"),
    [
        ("", "", "192.0.2.1"),
        ("", "198.51.100.1", "198.51.100.1"),
        ("", "2001:db8::1", "2001:db8::1"),
        ("", "a.example.com", "0.0.0.0"),
        ("203.0.113.1", "a.example.com", "203.0.113.1"),
    ],
)
def test_published_ports_and_proxies_are_where_a_member_would_listen(listen: str, address: str, expected: str) -> None:
    given = {"etcd_address": address} if address else {}
    assert proxy_variable("proxy_listen_address", etcd_listen_address=listen, **given) == expected


@pytest.mark.parametrize(
    ("members", "certificate", "expected"),
    [
        ("http", "", "http://192.0.2.1:2379"),
        ("http", "/etc/proxy.crt", "https://192.0.2.1:2379"),
        ("https", "", "http://192.0.2.1:2379"),
        ("https", "/etc/proxy.crt", "https://192.0.2.1:2379"),
    ],
)
def test_the_proxy_url_has_the_scheme_of_the_proxy(members: str, certificate: str, expected: str) -> None:
    assert proxy_variable("proxy_advertise_url", members, certificate) == expected


@pytest.mark.parametrize(("kind", "scheme"), [("grpc-proxy", "https"), ("gateway", "http")])
def test_only_a_grpc_proxy_uses_the_certificates_of_its_host(kind: str, scheme: str) -> None:
    certificates = proxy_variable("__proxy_certificates", "https", etcd_proxy_kind=kind)
    assert certificates == ({"ca_path": "/tls/ca.crt"} if kind == "grpc-proxy" else {})
    assert proxy_variable("proxy_advertise_url", "https", etcd_proxy_kind=kind) == f"{scheme}://192.0.2.1:2379"


def test_a_proxy_for_members_in_containers_runs_from_a_release() -> None:
    given = {"etcd_deployment": "docker", "etcd_install": "package", "etcd_version": "3.6.16"}
    assert proxy_variable("proxy_install", **given) == "release"
    assert proxy_variable("proxy_release_path", **given) == "/opt/etcd/3.6.16"


def unit_of(deployment: str, variables: dict[str, t.Any] | None = None, **settings: t.Any) -> list[str]:
    """Return the lines of the unit for these etcd settings and role variables."""
    known = {
        "etcd_settings": {name.replace("_", "-"): value for name, value in settings.items()},
        "etcd_group": "db",
        "etcd_deployment": deployment,
        "etcd_procfile_dir": "/srv/etcd",
        "hostvars": HOSTVARS,
    }
    return unit_text(roles.member_spec(**{**known, **(variables or {})})).splitlines()


OWN_FILES = {"cert_file": "/etc/pki/a.crt", "key_file": "/etc/pki/a.key", "log_outputs": ["/var/log/etcd/a.log"]}


@pytest.mark.parametrize(
    ("deployment", "given"),
    [
        (
            "docker",
            {
                "etcd_container_network": "bridge",
                "etcd_container_nameservers": ["192.0.2.1", "192.0.2.2"],
                "etcd_container_mounts": ["/etc/pki", "/srv/a:/b:ro,z"],
                "etcd_container_limits": ["nofile=1:2"],
                "etcd_container_options": ["--label=a=b,c", "--memory=2g"],
                "etcd_client_port": 12379,
                "etcd_settings": {"data-dir": "/data", "wal-dir": "/srv/wal/etcd"},
            },
        ),
        ("systemd", {"etcd_settings": {"log-outputs": ["/var/log/etcd/a.log"], "data-dir": "/data"}}),
    ],
)
def test_variables_given_as_strings_render_the_same_unit(deployment: str, given: dict[str, t.Any]) -> None:
    text = {name: value if isinstance(value, str) else json.dumps(value) for name, value in given.items()}
    expected = unit_of(deployment, given)
    assert expected != unit_of(deployment)
    assert unit_of(deployment, text) == expected


@pytest.mark.parametrize(
    ("deployment", "settings", "expected"),
    [
        ("systemd", {}, "d3c3baac95b67cbc"),
        ("systemd", OWN_FILES, "93576ab4471aea0f"),
        ("docker", OWN_FILES, "4ef443defb36de16"),
        ("podman", OWN_FILES, "e2d737fd0366cd51"),
        ("procfile", OWN_FILES, "0f99a8ebbdd25150"),
    ],
)
def test_released_units_stay_the_same(deployment: str, settings: dict[str, t.Any], expected: str) -> None:
    """A changed unit restarts the members of existing clusters, unless the digest ignores the changed lines."""
    without_fencing = unit_of(deployment, {"etcd_fencing": False}, **settings)
    lines = [line for line in without_fencing if line != FENCING_OFF_COMMENT.strip()]
    assert digest("\n".join(unit_of(deployment, **settings))) == digest("\n".join(lines))
    assert digest("\n".join(without_fencing)) == digest("\n".join(lines))
    later = [line for line in lines if line.startswith("RestartForceExitStatus=")]
    later += render_template("resume.conf", service="etcd").splitlines()
    assert digest("\n".join(lines)) == digest("\n".join(line for line in lines if line not in later))
    text = re.sub(r"if find .*; exit; fi; ", "", "\n".join(line for line in lines if line not in later))
    assert digest(text) == digest("\n".join(lines))
    assert hashlib.sha256(text.encode()).hexdigest()[:16] == expected


LOW_PORT = ["CapabilityBoundingSet=CAP_NET_BIND_SERVICE", "AmbientCapabilities=CAP_NET_BIND_SERVICE"]
MEMORY = ["LimitMEMLOCK=infinity", "CapabilityBoundingSet=CAP_IPC_LOCK", "AmbientCapabilities=CAP_IPC_LOCK"]
ALL_FILES = ["CapabilityBoundingSet=CAP_DAC_OVERRIDE", "AmbientCapabilities=CAP_DAC_OVERRIDE"]


@pytest.mark.parametrize(
    ("variables", "settings", "lines", "options"),
    [
        ({}, {"memory_mlock": True}, MEMORY, ["--cap-add=IPC_LOCK"]),
        ({}, {"experimental_memory_mlock": "True"}, MEMORY, ["--cap-add=IPC_LOCK"]),
        ({}, {"memory_mlock": False}, [], []),
        ({"etcd_client_port": 443}, {}, LOW_PORT, ["--cap-add=NET_BIND_SERVICE"]),
        ({}, {"listen_metrics_urls": "http://0.0.0.0:80"}, LOW_PORT, ["--cap-add=NET_BIND_SERVICE"]),
        ({"etcd_user": "root"}, {}, [], []),
        ({"etcd_user": "root"}, {"client_crl_file": "/etc/pki/a.crl"}, ALL_FILES, ["--cap-add=DAC_OVERRIDE"]),
        ({}, {"trusted_ca_file": "/home/ca/a.crt"}, ["ProtectHome=read-only"], []),
        ({}, {"log_outputs": ["stderr", "/root/a.log"]}, ["ProtectHome=read-only"], []),
        ({}, {"auth_token": "jwt,pub-key=/srv/a,priv-key=/run/user/0/a"}, ["ProtectHome=read-only"], []),
        ({}, {"cert_file": "/var/tmp/a.crt"}, ["PrivateTmp=no"], []),
        ({"etcd_config_dir": "/home/etcd"}, {}, ["ProtectHome=read-only"], []),
        ({"etcd_install": "existing", "etcd_release_path": "/tmp/bin"}, {}, ["PrivateTmp=no"], []),
    ],
)
def test_a_unit_grants_what_settings_need(
    variables: dict[str, t.Any], settings: dict[str, t.Any], lines: list[str], options: list[str]
) -> None:
    usual = {*LOW_PORT, *ALL_FILES, *MEMORY, "ProtectHome=read-only", "PrivateTmp=no"}
    assert [line for line in unit_of("systemd", variables, **settings) if line in usual] == lines
    container = started_with(unit_of("podman", variables, **settings))
    assert [word for word in container if word.startswith("--cap-add")] == options


def test_a_unit_grants_capabilities_for_files_without_a_restart() -> None:
    """A server that could not read its files would not be running."""
    for deployment in ("systemd", "docker", "podman"):
        unit = "\n".join(unit_of(deployment, {"etcd_user": "root"}, **OWN_FILES))
        without = "".join(line for line in unit.splitlines(keepends=True) if "DAC_OVERRIDE" not in line)
        assert without != unit
        assert digest(unit) == digest(without)


@pytest.mark.parametrize(
    ("limits", "expected"), [([], "--ulimit=memlock=-1:-1"), (["memlock=1:1"], "--ulimit=memlock=1:1")]
)
def test_docker_needs_a_limit_for_locked_memory(limits: list[str], expected: str) -> None:
    words = started_with(unit_of("docker", {"etcd_container_limits": limits}, memory_mlock=True))
    assert [word for word in words if word.startswith("--ulimit")] == [expected]


@pytest.mark.parametrize(
    ("settings", "writable"),
    [
        ({}, ["/var/lib/etcd"]),
        ({"data_dir": "/data", "wal_dir": None}, ["/data"]),
        ({"wal_dir": "/srv/wal/etcd"}, ["/var/lib/etcd", "/srv/wal"]),
        ({"wal_dir": "/srv/wal/etcd/"}, ["/var/lib/etcd", "/srv/wal"]),
        ({"wal_dir": "/var/lib/etcd/log/wal"}, ["/var/lib/etcd"]),
        ({"wal_dir": "/var/lib/etcd-wal/wal"}, ["/var/lib/etcd", "/var/lib/etcd-wal"]),
        ({"wal_dir": "/wal"}, ["/var/lib/etcd", "/wal"]),
    ],
)
def test_the_parent_of_a_separate_log_directory_is_writable(settings: dict[str, t.Any], writable: list[str]) -> None:
    assert f"ReadWritePaths={' '.join(writable)}" in unit_of("systemd", **settings)
    for engine in ("docker", "podman"):
        mounts = [line for line in unit_of(engine, **settings) if "--volume" in line]
        assert mounts.pop(0) == "  --volume=/etc/etcd/tls:/etc/etcd/tls:ro,z \\"
        assert mounts == [f"  --volume={path}:{path}:Z \\" for path in writable]


@pytest.mark.parametrize(
    ("outputs", "directories"),
    [
        (None, []),
        (["stderr", "default", "systemd/journal", "/dev/stdout", "/top.log", 7], []),
        (["stderr", "/var/log/etcd/a.log", "/var/log/etcd/b.log"], ["/var/log/etcd"]),
        (["/var/log/a:1,b=2/ä.log"], ["/var/log/a:1,b=2"]),
        ("stderr, /var/log/etcd/a.log,/srv/log/b.log", ["/var/log/etcd", "/srv/log"]),
        (7, []),
    ],
)
def test_directories_of_log_files_are_created_and_writable(outputs: t.Any, directories: list[str]) -> None:
    lines = unit_of("systemd", {"etcd_fencing": False}, log_outputs=outputs)
    assert "ReadWritePaths=" + " ".join(["/var/lib/etcd"] + [f"-{path}" for path in directories]) in lines
    assert [line.rpartition("; ")[2] for line in lines if line.startswith("ExecStartPre=+/bin/sh -c ")] == [
        f"test -e {path} || exec install -d -m 0700 -o etcd -g db {path}'" for path in directories
    ]
    assert lines[0].startswith("# ")


def test_the_directory_of_a_unix_socket_is_created_and_writable() -> None:
    urls = "http://127.0.0.1:2379,unix:///run/kv/kv.sock"
    lines = unit_of("systemd", listen_client_urls=urls)
    assert "ReadWritePaths=/var/lib/etcd -/run/kv" in lines


def started_with(unit: t.Sequence[str]) -> list[str]:
    """Return the arguments that the container engine receives after systemd and the shell have parsed the unit."""
    text = "\n".join(unit).replace("\\\n", " ")
    (quoted,) = re.findall(r"(?m)^ExecStart=/bin/sh -c '((?:[^'\\]|\\.)*)'$", text)
    script = re.sub(r"\\(.)", lambda found: {"n": "\n"}.get(found[1], found[1]), quoted)
    assert not re.search(r"%(?!%)", script.replace("%%", ""))
    script = script.replace("%%", "%").replace("$$", "$")
    script = re.sub(r"exec /usr/bin/\w+", "exec printf '%s\\\\0'", script)
    environment = {"QUORUM_USER": "1:2", "QUORUM_IMAGE_ID": "sha256:1"}
    shell = subprocess.run(["/bin/sh", "-c", script], capture_output=True, text=True, check=True, env=environment)
    return shell.stdout.split("\0")[:-1]


@pytest.mark.parametrize(
    ("option", "words"),
    [
        ("--memory=2g", ["--memory=2g"]),
        ("--memory 2g", ["--memory", "2g"]),
        ("--label=note=it's", ["--label=note=it's"]),
        ('--label note=it\'s a "b"', ["--label", 'note=it\'s a "b"']),
        ("--label=share=100%", ["--label=share=100%"]),
        ("--env=A=$HOME ${HOME} $$ `id`", ["--env=A=$HOME ${HOME} $$ `id`"]),
        ("--label=path=C:\\new\\", ["--label=path=C:\\new\\"]),
        ("--label=two\nlines", ["--label=two\nlines"]),
        ("--label=*;&|<>", ["--label=*;&|<>"]),
    ],
)
def test_container_options_are_passed_unchanged(option: str, words: list[str]) -> None:
    given = {
        "etcd_container_options": [option],
        "etcd_container_limits": ["nofile=1 2"],
        "etcd_container_mounts": ["/a:/b:ro,x'y"],
    }
    for engine in ("docker", "podman"):
        found = started_with(unit_of(engine, given))
        start = found.index("--volume=/a:/b:ro,x'y") + 1
        assert found[start : start + len(words)] == words
        assert found[start + len(words)] == "--env=HTTP_PROXY="
        assert "--ulimit=nofile=1 2" in found


def test_plain_options_leave_a_unit_as_it_was() -> None:
    lines = unit_of("docker", {"etcd_container_options": ["--memory=2g", "--cpu-shares 512"]})
    assert "  --memory=2g \\" in lines
    assert "  --cpu-shares 512 \\" in lines


@pytest.mark.parametrize(
    ("deployment", "without"),
    [
        ("systemd", "UnsetEnvironment={} {} {} {} {} {}\n"),
        ("docker", "  --env={}= --env={}= --env={}= --env={}= --env={}= --env={}= \\\n"),
        ("podman", "  --env={}= --env={}= --env={}= --env={}= --env={}= --env={}= \\\n"),
        ("procfile", "unset {} {} {} {} {} {}; "),
    ],
)
def test_proxy_variables_of_the_machine_are_unset_without_a_restart(deployment: str, without: str) -> None:
    proxies = [f"{kind}_PROXY" for kind in ("HTTP", "HTTPS", "ALL")]
    without = without.format(*proxies, *(name.lower() for name in proxies))
    unit = "\n".join(unit_of(deployment))
    assert without in unit
    assert digest(unit) == digest(unit.replace(without, ""))


@pytest.mark.parametrize(
    ("listens", "scheme"),
    [
        ("https://192.0.2.1:2379,https://127.0.0.1:2379", "https"),
        ("https://192.0.2.1:2379,http://127.0.0.1:2379", "http"),
        ("http://0.0.0.0:2379,https://0.0.0.0:2379", "http"),
    ],
)
def test_etcdctl_in_a_container_connects_as_its_server_listens(listens: str, scheme: str) -> None:
    unit = "\n".join(unit_of("docker")).replace("\\\n", " ").replace("$$", "$")
    script = unit.partition("ExecStart=/bin/sh -c '")[2].partition("'\n")[0]
    script = script.replace("exec /usr/bin/docker run", "printf '%s\\n'").replace("${QUORUM_USER}", "1")
    environment = {
        "PATH": os.environ["PATH"],
        "ETCD_LISTEN_CLIENT_URLS": listens,
        "ETCD_TRUSTED_CA_FILE": "/tls/ca.crt",
        "ETCD_CERT_FILE": "/tls/own.crt",
        "ETCD_KEY_FILE": "/tls/own.key",
    }
    words = subprocess.run(["sh", "-c", script], env=environment, capture_output=True, text=True, check=True).stdout
    assert re.findall(r"--env=ETCDCTL_(.*)", words) == [
        *("CACERT=/tls/ca.crt", "CERT=/tls/own.crt", "KEY=/tls/own.key", f"ENDPOINTS={scheme}://127.0.0.1:2379")
    ]


def options_of(unit: t.Sequence[str], option: str) -> list[str]:
    """Return the values of an option of the container engine's ``run`` command."""
    return re.findall(rf"--{option}=(\S+)", "\n".join(unit))


@pytest.mark.parametrize(
    ("given", "endpoint"),
    [
        ({}, "127.0.0.1:2379"),
        ({"etcd_address": "2001:db8::1"}, "[::1]:2379"),
        ({"etcd_listen_address": "::"}, "127.0.0.1:2379"),
        ({"etcd_address": "2001:db8::1", "etcd_container_network": "bridge"}, "127.0.0.1:2379"),
        ({"etcd_settings": {"listen-client-urls": "https://192.0.2.1:2379"}}, "192.0.2.1:2379"),
        ({"etcd_settings": {"listen-client-urls": "https://192.0.2.1:2379,http://127.0.0.1:81"}}, "127.0.0.1:81"),
        # a certificate of the user
        ({"etcd_settings": {"listen-client-urls": "https://127.0.0.1:2379,https://192.0.2.1:2379"}}, "192.0.2.1:2379"),
        ({"etcd_settings": {"listen-client-urls": "https://0.0.0.0:2379"}}, "127.0.0.1:2379"),
    ],
)
def test_etcdctl_in_a_container_connects_where_its_server_listens(given: dict[str, t.Any], endpoint: str) -> None:
    assert options_of(unit_of("docker", given), "env=ETCDCTL_ENDPOINTS") == [f"$$scheme://{endpoint}"]


@pytest.mark.parametrize(
    ("given", "published"),
    [
        ({}, ["192.0.2.1:2379", "127.0.0.1:2379", "192.0.2.1:2380"]),
        ({"etcd_address": "2001:db8::1"}, ["[2001:db8::1]:2379", "[::1]:2379", "[2001:db8::1]:2380"]),
        ({"etcd_listen_address": "0.0.0.0"}, ["0.0.0.0:2379", "0.0.0.0:2380"]),
        ({"etcd_listen_address": "127.0.0.1"}, ["127.0.0.1:2379", "127.0.0.1:2380"]),
        ({"etcd_listen_address": "::"}, ["[::]:2379", "0.0.0.0:2379", "[::]:2380", "0.0.0.0:2380"]),
        (
            {
                "etcd_bootstrap": "dns",
                "etcd_dns_domain": "example.com",
                "etcd_address": "a.example.com",
                "etcd_dns_addresses": ["192.0.2.1", "2001:db8::1"],
            },
            ["[::]:2379", "0.0.0.0:2379", "[::]:2380", "0.0.0.0:2380"],
        ),
    ],
)
def test_ports_are_published_where_the_server_would_listen(given: dict[str, t.Any], published: list[str]) -> None:
    unit = unit_of("docker", {"etcd_container_network": "bridge", **given})
    assert options_of(unit, "publish") == [f"{one}:{one.rpartition(':')[2]}" for one in published]


def test_unset_authentication_is_valid_for_every_ansible() -> None:
    """Before ansible-core 2.19, an omitted value is a text, and Ansible's own validation refuses that."""
    assert roles.variables("etcd")["etcd_auth"] is None


def test_sources_of_images_have_the_version_that_an_empty_variable_stands_for() -> None:
    assert roles.member_spec(etcd_version="").image_sources[0] == "gcr.io/etcd-development/etcd:v3.6.16"


@pytest.mark.parametrize(
    ("file", "results", "installs"),
    [
        ("install/image.yml", {"__etcd_pulled": {}}, False),
        ("install/image.yml", {"__etcd_pulled": {"missing": "docker"}}, True),
        ("apply/prepare_bridge.yml", {"__etcd_bridge_test": {"skipped": True}}, False),
        ("apply/prepare_bridge.yml", {"__etcd_bridge_test": {"rc": 0}}, False),
        ("apply/prepare_bridge.yml", {"__etcd_bridge_test": {"rc": 126}}, True),
    ],
)
def test_an_engine_that_works_gets_no_packages(file: str, results: dict[str, t.Any], installs: bool) -> None:
    """Debian's package conflicts with docker-ce, and all containers would stop at the same time."""
    (task,) = (task for task in load_templates(ROLE / "tasks" / file) if "ansible.builtin.include_tasks" in task)
    templar = Templar(DataLoader(), roles.variables("etcd", **results))
    conditions = task["when"] if isinstance(task["when"], list) else [task["when"]]
    assert all(templar.template(trust_as_template(f"{{{{ {condition} }}}}")) for condition in conditions) == installs


@pytest.mark.parametrize(
    ("password", "failed", "schedules"),
    [("new", [], True), ("new", ["b"], True), ("new", ["a"], False), ("", ["a"], True)],
)
def test_timers_get_no_password_that_was_not_set(password: str, failed: list[str], schedules: bool) -> None:
    """One host changes the password, and a failure on that host does not stop the other hosts."""
    (task,) = load_templates(ROLE / "tasks" / "apply" / "schedule_backups.yml")
    hosts = ["a", "b", "c"]
    given: dict[str, t.Any] = {"ansible_play_hosts_all": hosts}
    given["ansible_play_hosts"] = [host for host in hosts if host not in failed]
    spec = roles.member_spec(etcd_auth_new_password=password)
    specs = tuple(dataclasses.replace(spec, host=host) for host in hosts)
    cluster = Cluster("etcd", specs, dict.fromkeys(hosts, observe(world())["etcd1"]), (), ())
    given["__etcd_plan"] = plan_hosts(cluster, Plan("etcd", "nothing"))["c"]
    assert is_done(task, given) == schedules


@pytest.mark.parametrize(
    ("action", "rehearses", "expected"),
    [("switchover", True, False), ("switchover", False, True), ("restart", True, True)],
)
def test_check_mode_contacts_no_members_whose_ports_are_closed(action: str, rehearses: bool, expected: bool) -> None:
    (task,) = load_templates(ROLE / "tasks" / "apply" / "turn.yml")
    assert is_done(task, {"__etcd_step": {"action": action}, "ansible_check_mode": rehearses}) == expected


def is_done(task: t.Mapping[str, t.Any], given: dict[str, t.Any]) -> bool:
    """Return whether the ``when`` conditions of a task are met."""
    templar = Templar(DataLoader(), roles.variables("etcd", **given))
    conditions = [task["when"]] if isinstance(task["when"], str) else task["when"]
    results = [templar.template(trust_as_template(f"{{{{ {condition} }}}}")) for condition in conditions]
    assert {type(result) for result in results} == {bool}, "ansible-core refuses any other since 2.19"
    return all(results)


@pytest.mark.parametrize(
    ("version", "architecture", "tag"),
    [("3.4.45", "arm64", "v3.4.45-arm64"), ("v3.4.45", "amd64", "v3.4.45"), ("3.5.35", "arm64", "v3.5.35")],
)
def test_the_default_images_fit_the_architecture(version: str, architecture: str, tag: str) -> None:
    observed = {"server": {"system": {"architecture": architecture}}}
    sources = value_of("etcd_image_sources", etcd_version=version, __etcd_observed=observed)
    assert sources == [
        f"{name}/etcd:{tag}" for name in ("gcr.io/etcd-development", "quay.io/coreos", "registry.k8s.io")
    ]


def test_installing_a_package_removes_no_other() -> None:
    files = [path for path in ROLE.parent.rglob("tasks/**/*.yml") if "builtin.apt:" in path.read_text()]
    tasks = [task for file in files for entry in load_templates(file) for task in entry.get("block", [entry])]
    options = [task["ansible.builtin.apt"] for task in tasks if "name" in task.get("ansible.builtin.apt", {})]
    assert len(options) == 4
    assert all(option["fail_on_autoremove"] for option in options)


def test_files_are_included_by_paths_that_need_no_results() -> None:
    """Before ansible-core 2.19, the path is evaluated for each import further inside, without any results."""
    (block,) = (task for task in load_templates(ROLE / "tasks" / "plan" / "apply.yml") if "block" in task)
    templar = Templar(DataLoader(), roles.variables("etcd"))
    for include in (load_templates(ROLE / "tasks" / "plan.yml")[-1], block["block"][0]):
        assert Path(templar.template(include["ansible.builtin.include_tasks"])).is_file()


def test_each_file_that_a_plan_names_exists() -> None:
    continuations = {APPLY, INSTALL_CLIENT, READ_USERS, "repeat_skipped"}
    assert {path.stem for path in (ROLE / "tasks" / "plan").iterdir()} == continuations
    planned = {*(task.file or task.name for task in TASKS), "turn", "turn_together", "bootstrap"}
    assert {path.stem for path in (ROLE / "tasks" / "apply").iterdir()} == planned


def test_a_plan_has_exactly_the_fields_that_the_role_and_its_turns_read() -> None:
    files = [path for folder in ("roles", "playbooks") for path in (ROLE.parents[1] / folder).rglob("*.yml")]
    read_by_role = set(re.findall(r"\b__etcd_plan\.(\w+)", "\n".join(path.read_text() for path in files)))
    turn = (ROLE.parents[1] / "plugins/plugin_utils/_turn").glob("*.py")
    others = ("action/users.py", "plugin_utils/_dns/view.py")
    actions = [*turn, *(ROLE.parents[1] / "plugins" / name for name in others)]
    read_by_actions = set(re.findall(r'\bplan(?:\.|\[")(\w+)', "\n".join(path.read_text() for path in actions)))
    fields = {field.name for field in dataclasses.fields(HostPlan)}
    encoded = encode_host_plan(HostPlan(make_desired(1))).keys()  # includes derived values
    assert read_by_role <= fields | encoded
    assert fields - read_by_role - read_by_actions == set()


def test_no_result_takes_the_name_of_a_variable() -> None:
    """The result would override the variable for the rest of the run, even on hosts that skipped the task."""
    loader = DataLoader()
    known = {name for folder in ("defaults", "vars") for name in loader.load_from_file(str(ROLE / folder / "main.yml"))}
    words = "\n".join(path.read_text() for path in (ROLE / "tasks").rglob("*.yml"))
    registered = set(re.findall(r"^ +register: (\w+)$", words, re.MULTILINE))
    assert "__etcd_token" in registered
    assert not registered & known
