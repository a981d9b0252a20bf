# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection with other versions of ansible-core, with Mitogen, and with the tags of a larger playbook."""

from __future__ import annotations

import copy
import json
import re
import shutil
import sysconfig
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import SITE, Cluster, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.system.steps import use_ansible
from ansible_collections.quorum.etcd.tests.tools import environment

ROOT_PASSWORD, APP_PASSWORD = "password-of-the-root-user", "apple"
KEY = "/apps/apple"
MITOGEN = {
    "ANSIBLE_STRATEGY": "mitogen_linear",
    "ANSIBLE_STRATEGY_PLUGINS": f"{sysconfig.get_path('purelib')}/ansible_mitogen/plugins/strategy",
}


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(members=2, rolled_out=False)


@pytest.fixture(autouse=True)
def _blank_hosts(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[None]:
    """Give each test its own cluster, inventory and Ansible."""
    for name in ("inventory", "python", "ansible_settings"):
        monkeypatch.setattr(cluster, name, copy.deepcopy(getattr(cluster, name)))
    yield
    cluster.reset()
    shutil.rmtree(cluster.variables["etcd_tls_dir"], ignore_errors=True)


def use_modules(cluster: Cluster) -> dict[str, t.Any]:
    """Return a play that calls modules with passwords, and writes all registered results to a file."""
    files = {"ca_path": "ca.crt", "client_cert": "operator.crt", "client_key": "operator.key"}
    connection = {
        **{option: f"{cluster.variables['etcd_tls_dir']}/{name}" for option, name in files.items()},
        "endpoints": [cluster.client_url("etcd1")],
        "user": "app",
        "password": APP_PASSWORD,
    }
    on_controller = {"delegate_to": "localhost", "vars": {"ansible_python_interpreter": cluster.python}}
    failing = {"config_dir": "/nowhere", "user": "root", "password": ROOT_PASSWORD}
    registered = "{{ hostvars[inventory_hostname] | dict2items | selectattr('key', 'match', '__etcd_|result_') }}"
    tasks = [
        {"quorum.etcd.kv": {**connection, "key": KEY, "value": "red"}, **on_controller},
        {"quorum.etcd.kv_info": {**connection, "key": KEY}, "register": "result_of_read", **on_controller},
        {"quorum.etcd.snapshot": failing, "register": "result_of_failure", "ignore_errors": True},
        {"ansible.builtin.copy": {"content": registered, "dest": "/root/registered"}},
    ]
    return {"hosts": "etcd1", "gather_facts": False, "tasks": tasks}


@pytest.mark.parametrize(
    "ansible",
    ["2.16", "2.19", "2.22", *(pytest.param(name, marks=pytest.mark.soak) for name in ("mitogen", "newest"))],
)
def test_each_ansible_deploys_all_features_without_deprecations_or_leaks(cluster: Cluster, ansible: str) -> None:
    if ansible == "mitogen":
        cluster.ansible_settings.update(MITOGEN)
    else:
        use_ansible(cluster, environment.NEWEST if ansible == "newest" else environment.CORES[ansible])
    cluster.members["etcd1"]["etcd_datacenter"], cluster.members["etcd2"]["etcd_datacenter"] = "fra", "ams"
    cluster.variables.update(
        etcd_tls=True,
        etcd_auth=True,
        etcd_auth_password=ROOT_PASSWORD,
        etcd_users={"app": {"password": APP_PASSWORD, "readwrite": ["/apps/*"]}},
        etcd_backup_every="1h",
    )
    first = cluster.site("-vvv", "--diff")
    later = cluster.play(
        [{"import_playbook": "quorum.etcd.backup"}, {"import_playbook": SITE}, use_modules(cluster)], "-v"
    )
    assert [one.action for one in later.changes] == ["turn", "kv", "copy"], "the second run of site changes nothing"

    voter = cluster.hosts["etcd1"]
    registered = voter.run("cat /root/registered")
    assert KEY in registered, "a key is not garbled by the password that it contains"
    assert "result_of_failure" in registered
    journal = voter.run("journalctl --no-pager")
    for run in (first, later):
        deprecations = [line for line in run.output.splitlines() if "DEPRECATION" in line]
        # Ansible deprecates all third-party strategy plugins.
        assert [line for line in deprecations if "Use of strategy plugins" not in line] == []
        assert ROOT_PASSWORD not in run.output + json.dumps([one.result for one in run.results])
    assert ROOT_PASSWORD not in registered + journal

    for host in cluster.hosts.values():
        assert host.run("systemctl is-active etcd etcd-fence").split() == ["active", "active"]
        host.run("/etc/etcd/away --fence")
    voter.run("systemctl start etcd-backup")
    eventually(lambda: voter.run("find /var/backups/etcd/etcd.log -type f", check=False), "the WAL is archived")


@pytest.mark.soak
def test_an_unsupported_ansible_core_is_refused(cluster: Cluster) -> None:
    use_ansible(cluster, environment.TOO_OLD)
    role = [{"hosts": "etcd", "gather_facts": False, "roles": ["quorum.etcd.etcd"]}]
    for playbook in (SITE, role):
        output = cluster.play(playbook, fails=True).output
        assert re.search(r"ansible-core 2\.16 .* 2\.15", output)
        assert "Unexpected Exception" not in output


def test_the_tags_of_a_larger_playbook_select_the_role(cluster: Cluster, *, is_soak: bool) -> None:
    play, role = {"hosts": "etcd", "gather_facts": False}, "quorum.etcd.etcd"
    applied = {"ansible.builtin.include_role": {"name": role, "apply": {"tags": "etcd"}}, "tags": "etcd"}
    tagged = (
        {"import_playbook": SITE, "tags": "etcd"},
        {**play, "tags": "etcd", "roles": [role]},
        {**play, "roles": [{"role": role, "tags": "etcd"}]},
        {**play, "tasks": [applied]},
    )
    del cluster.members["etcd2"]
    assert not cluster.play([tagged[0]], "--tags=web").remote_tasks("etcd1")
    assert "--skip-tags install" in cluster.site("--skip-tags=install", fails=True).messages
    not_applied = {"ansible.builtin.include_role": {"name": role}, "tags": "etcd"}
    assert "apply: {tags: etcd}" in cluster.play([{**play, "tasks": [not_applied]}], "--tags=etcd").output
    assert cluster.play([tagged[0]], "--tags=etcd").changes
    for playbook in tagged[1:] if is_soak else tagged[-1:]:
        assert cluster.play([playbook], "--tags=etcd", "--check", etcd_settings={"snapshot-count": 5000}).changes


def test_root_runs_no_file_of_another_user(cluster: Cluster) -> None:
    """Files are planted in a configuration directory of the service user, and in the home of the login user."""
    del cluster.members["etcd2"]
    host = cluster.hosts["etcd1"]
    host.run(
        "useradd --system etcd; install -d -o etcd -g etcd -m 0700 /etc/etcd /opt/etcd;"
        """echo 'open("/root/marker", "w")' | tee /etc/etcd/away /root/calendar.py; chown etcd /etc/etcd/away"""
    )
    try:
        cluster.site("--check")
        cluster.site()
    finally:
        host.run("rm /root/calendar.py")
    host.run("test ! -e /root/marker")
    paths = "/etc/etcd /etc/etcd/away /opt/etcd /opt/etcd/quorum-etcd.pyz"
    assert set(host.run(f"stat --format=%U {paths}").split()) == {"root"}


@pytest.mark.soak
def test_no_target_syslog_reaches_the_modules(cluster: Cluster) -> None:
    del cluster.members["etcd2"]
    host = cluster.hosts["etcd1"]

    def count_logged_calls() -> int:
        return host.run("journalctl --sync; journalctl --no-pager").count("Invoked with")

    before = count_logged_calls()
    cluster.ansible_settings["ANSIBLE_NO_TARGET_SYSLOG"] = "true"
    cluster.site("--check")
    assert count_logged_calls() == before
    del cluster.ansible_settings["ANSIBLE_NO_TARGET_SYSLOG"]
    cluster.site("--check")
    assert count_logged_calls() > before
