# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test bootstrapping with a discovery service, including after failed attempts."""

from __future__ import annotations

import json
import re

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, VERSION, Cluster, Host, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

pytestmark = pytest.mark.soak

PASSWORD = "rather-secret-7319"
AUTHORITY = "/etc/ssl/registry.pem"
# Sets up a discovery service with TLS, and a user who may only read and write tokens.
SET_UP = f"""set -e
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=registry \
  -addext subjectAltName=IP:ADDRESS -keyout /etc/ssl/registry.key -out {AUTHORITY} 2>/dev/null
mkdir /opt/registry
curl --silent --fail SOURCE/v{VERSION}/etcd-v{VERSION}-linux-amd64.tar.gz |
  tar -xz --strip-components=1 -C /opt/registry
systemd-run --quiet --unit=registry --service-type=notify --property=Restart=no /opt/registry/etcd \
  --data-dir=/var/lib/registry --cert-file={AUTHORITY} --key-file=/etc/ssl/registry.key \
  --listen-client-urls=https://ADDRESS:2379 --advertise-client-urls=https://ADDRESS:2379
export ETCDCTL_ENDPOINTS=https://ADDRESS:2379 ETCDCTL_CACERT={AUTHORITY}
ctl=/opt/registry/etcdctl
$ctl user add root:registrar
$ctl role add finder
$ctl role grant-permission finder readwrite --prefix=true /_etcd/registry/
$ctl user add finder:{PASSWORD}
$ctl user grant-role finder finder
$ctl user grant-role root root
$ctl auth enable
"""


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster that is not deployed yet. etcd4 runs the discovery service."""
    made = make_cluster(members=3, spares=1, rolled_out=False, etcd_tls=True)
    address = made.hosts["etcd4"].address
    made.variables.update(
        etcd_bootstrap="discovery",
        etcd_discovery_endpoints=[f"https://{address}:2379"],
        etcd_discovery_user="finder",
        etcd_discovery_password=PASSWORD,
        etcd_discovery_ca_path=AUTHORITY,
    )
    source = made.variables["etcd_release_sources"][0]
    made.hosts["etcd4"].run(SET_UP.replace("ADDRESS", address).replace("SOURCE", source))
    certificate = made.hosts["etcd4"].run(f"cat {AUTHORITY}")
    for host in made.members:
        made.hosts[host].write(AUTHORITY, certificate)
    return made


def files_with_the_password(host: Host) -> str:
    """List the files that contain the password, except for the journal, to which etcd logs all its variables."""
    places = "/etc /opt /root /run /srv /tmp /usr/local /var /proc/[0-9]*/environ"
    pattern = f"{PASSWORD[:-1]}[{PASSWORD[-1]}]"
    return host.run(f"grep -rla --exclude-dir=journal '{pattern}' {places} 2>/dev/null", check=False)


def test_a_failed_discovery_is_repeated_and_leaves_no_token_or_password(cluster: Cluster) -> None:
    registry, third = cluster.hosts["etcd4"], cluster.hosts["etcd3"]
    assert "[discovery-password-logged]" in cluster.site(fails=True).messages
    cluster.variables["etcd_discovery_allow_logged_password"] = True
    cluster.site("--check")
    registry.run("systemctl kill --signal=STOP registry")
    run = cluster.site(fails=True)
    assert f"https://{registry.address}:2379" in run.messages
    registry.run("systemctl kill --signal=CONT registry")

    third.run(f"ip route add blackhole {registry.address}")
    run = cluster.site(fails=True, etcd_start_timeout=8)
    assert "discovery" in run.messages, "the error that etcd logged"
    for host in map(cluster.host, cluster.members):
        assert not host.run("pidof etcd; ls -d /var/lib/etcd/member/wal 2>/dev/null || true"), "it is left stopped"
        assert files_with_the_password(host).split() == ["/etc/etcd/bootstrap.env"]
        assert host.run("stat --format='%U %a' /etc/etcd/bootstrap.env") == "root 600\n"
    third.run(f"ip route del blackhole {registry.address}")

    cluster.site("--forks=1")  # makes servers wait in discovery for members that start later
    # etcd keeps its environment until it restarts. Only root and the service user can read that environment.
    assert {host: files_with_the_password(cluster.host(host)).split() for host in cluster.members} == {
        host: [f"/proc/{server.pid}/environ"] for host, server in cluster.servers().items()
    }
    left = f"/opt/registry/etcdctl --endpoints=https://{registry.address}:2379 --cacert={AUTHORITY}"
    assert not registry.run(f"{left} --user=root:registrar get --prefix --keys-only ''"), "no token is left"
    assert PASSWORD not in run.output
    assert PASSWORD not in json.dumps([one.result for one in run.results])


def test_a_listed_member_starts_without_the_discovery_service(cluster: Cluster) -> None:
    """A run that is interrupted right after it has added a member leaves this state."""
    first, third, registry = (cluster.hosts[name] for name in ("etcd1", "etcd3", "etcd4"))
    remove = f"etcdctl member remove {cluster.state()['etcd3'].id:x}"
    add = f"etcdctl member add etcd3 --learner --peer-urls=https://{third.address}:2380"
    third.run("systemctl stop etcd; rm -r /var/lib/etcd/member")
    eventually(lambda: "added" in first.run(f"{remove}; {add}", check=False), "etcd3 is added")

    registry.run("systemctl kill --signal=STOP registry")
    cluster.site()
    registry.run("systemctl kill --signal=CONT registry")

    assert not cluster.state()["etcd3"].learner
    assert not cluster.site().changes


def test_members_before_3_6_use_v2_discovery(cluster: Cluster) -> None:
    registry = cluster.hosts["etcd4"]
    registry.run("systemctl stop registry")
    cluster.reset()
    cluster.variables["etcd_version"] = ETCD_3_5
    cluster.inventory["etcd_discovery"] = {
        "hosts": {"registry": {"ansible_host": registry.address}},
        "vars": {**cluster.variables, "etcd_cluster_name": "registry", "etcd_settings": {"enable-v2": True}},
    }
    for name in [name for name in cluster.variables if name.startswith("etcd_discovery_")]:
        del cluster.variables[name]
    cluster.site()
    for server in cluster.servers().values():
        token = server.environment["ETCD_DISCOVERY"]
        assert token.startswith(f"http://{registry.address}:2379/v2/keys/_etcd/registry/")
    assert not cluster.site().changes
    keys = json.loads(registry.run(f"curl --silent http://{registry.address}:2379/v2/keys/_etcd/registry"))
    assert not keys["node"].get("nodes"), "no token is left"


def test_the_plays_in_the_readme_of_the_role_use_their_own_service(cluster: Cluster) -> None:
    cluster.reset()
    for name in [name for name in cluster.variables if name.startswith(("etcd_discovery_", "etcd_bootstrap"))]:
        del cluster.variables[name]
    cluster.variables["etcd_version"] = VERSION
    cluster.inventory["etcd_discovery"] = {
        "hosts": {"registry": {"ansible_host": cluster.hosts["etcd4"].address}},
        "vars": cluster.variables,
    }
    examples = re.findall(r"```yaml\n(.*?)```", (ROOT / "roles/etcd/README.md").read_text(), re.DOTALL)
    (plays,) = (yaml.safe_load(example) for example in examples if "etcd_discovery_hosts" in example)
    cluster.play(plays)
    for server in cluster.servers().values():
        assert cluster.hosts["etcd4"].address in server.environment["ETCD_DISCOVERY_ENDPOINTS"]
    assert not cluster.play(plays).changes
