# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow ``docs/guides/secrets.md`` on the tutorial's project, and try everything that a former colleague has kept.

The tests continue each other's work, so they only pass together and in this order.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import itertools
import json
import re
import shlex
import shutil
import typing as t
from pathlib import Path

import pytest
import yaml
from ansible.parsing.vault import AnsibleVaultError, VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.system.backups import s3_server
from ansible_collections.quorum.etcd.tests.system.harness import (
    VERSION,
    Cluster,
    Host,
    HostCommandError,
    MakeCluster,
    eventually,
)
from ansible_collections.quorum.etcd.tests.system.tutorial import page
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import Reader, prepare_reader

pytestmark = pytest.mark.soak

SECTIONS = page.read_sections("secrets.md")
PROJECT, DESCRIPTION, CREATION = 2, 3, 4
CLIENT_PORT, PEER_PORT = 2379, 2380
VAULT, CA_DIRECTORY = "group_vars/all/vault.yml", ".etcd/pki/etcd"
ENCRYPTED_FILES = (VAULT, f"{CA_DIRECTORY}/ca.key", f"{CA_DIRECTORY}/peer-ca.key")
NEW_ROOT_PASSWORD, NEW_RESTIC_PASSWORD = "new-root-password", "new-restic-password"
APPLICATION, PROMETHEUS = "/etc/app/etcd/client", "/etc/prometheus/etcd/client"
SERVER, PEER = "/etc/etcd/tls/server", "/etc/etcd/tls/peer"
ACKNOWLEDGED = "/tmp/acknowledged"


@dataclasses.dataclass(frozen=True)
class Credential:
    """A private key with a certificate, and the machine and the port at which to try them."""

    name: str
    machine: Host
    port: int
    key: str
    certificate: str

    def is_accepted(self, member: Host) -> bool:
        """Return whether a member answers a request with this key and certificate."""
        command = (
            "cat > /tmp/tried.pem; curl --http1.1 --silent --insecure --noproxy '*' --cert /tmp/tried.pem"
            f" https://{member.address}:{self.port}/version"
        )
        return "etcdserver" in self.machine.run(command, given=self.key + self.certificate, check=False)


@dataclasses.dataclass(frozen=True)
class Colleague:
    """What a former colleague has kept."""

    project: Path
    vault_password_file: Path
    vault: dict[str, t.Any]
    credentials: list[Credential]
    master_key: str


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return three fresh machines, and etcd4 for the S3 server. The harness runs no playbook on them."""
    return make_cluster(spares=1, rolled_out=False)


@pytest.fixture(scope="module")
def machines(cluster: Cluster) -> list[Host]:
    return [cluster.host(member) for member in cluster.members]


@pytest.fixture(scope="module")
def s3(cluster: Cluster) -> s3_server.S3Server:
    return s3_server.S3Server(cluster.hosts["etcd4"], s3_server.install_seaweedfs())


@pytest.fixture(scope="module")
def reader(machines: list[Host], s3: s3_server.S3Server, tmp_path_factory: pytest.TempPathFactory) -> Reader:
    """Return a reader whose cluster runs, and whose application writes a key every two seconds."""
    reader = prepare_reader(machines, s3, tmp_path_factory.mktemp("controller"))
    reader.follow(PROJECT)
    reader.follow(DESCRIPTION)
    reader.run(page.read_steps()[CREATION][0])
    put = f"{etcdctl_command(machines, APPLICATION)} put /app/$number written"
    loop = f"for number in $(seq 9999); do {put} && echo $number $(date +%s) >> {ACKNOWLEDGED}; sleep 2; done"
    machines[0].write("/usr/local/bin/application", loop)
    machines[0].run("systemd-run --unit=application --uid=app sh /usr/local/bin/application")
    eventually(lambda: read_acknowledged(machines[0]), "the application writes")
    return reader


@pytest.fixture(scope="module")
def colleague(reader: Reader, machines: list[Host], tmp_path_factory: pytest.TempPathFactory) -> Colleague:
    """Copy the project, the vault password and every private key, and sign further certificates with the CA keys."""
    directory = tmp_path_factory.mktemp("colleague")
    project = Path(shutil.copytree(reader.project, directory / "etcd", symlinks=True))
    password_file = Path(shutil.copy(find_vault_password_file(reader), directory))
    operator = [(project / CA_DIRECTORY / f"operator.{suffix}").read_text() for suffix in ("key", "crt")]
    credentials = [*read_credentials(machines), Credential("operator", machines[0], CLIENT_PORT, *operator)]
    now = dt.datetime.now(dt.UTC)
    for kind, port in (("ca", CLIENT_PORT), ("peer-ca", PEER_PORT)):
        stem = project / CA_DIRECTORY / kind
        ca_key = decrypt(stem.with_suffix(".key"), password_file)
        authority = certificates.load_ca(stem.with_suffix(".crt").read_text(), ca_key, now, path=kind)
        key, public_key = certificates.make_key()
        signed = certificates.sign(authority, public_key, [machines[0].address], now, common_name="root")
        credentials.append(Credential(f"signed with {kind}.key", machines[0], port, key, signed))
    vault = read_vault(reader)

    def read_master_key() -> str:
        return run_restic(machines[0], vault["vault_restic"], "cat masterkey", check=False)

    eventually(read_master_key, "the first backup has created the repository")
    return Colleague(project, password_file, vault, credentials, read_master_key())


def etcdctl_command(members: t.Sequence[Host], stem: str) -> str:
    endpoints = ",".join(f"https://{member.address}:{CLIENT_PORT}" for member in members)
    files = f"--cacert /etc/app/etcd/ca.crt --cert {stem}.crt --key {stem}.key"
    return f"/opt/etcd/{VERSION}/etcdctl --dial-timeout 30s --command-timeout 30s --endpoints {endpoints} {files}"


def read_acknowledged(machine: Host) -> dict[str, int]:
    """Return the Unix time of each acknowledged write, by key."""
    lines = machine.run(f"cat {ACKNOWLEDGED}", check=False).splitlines()
    return {f"/app/{number}": int(seconds) for number, seconds in map(str.split, lines)}


def read_credentials(machines: t.Sequence[Host]) -> list[Credential]:
    places = [(machine, stem) for machine in machines for stem in (SERVER, PEER)]
    return [
        Credential(
            f"{stem} on {machine.name}",
            machine,
            PEER_PORT if stem == PEER else CLIENT_PORT,
            machine.run(f"cat {stem}.key"),
            machine.run(f"cat {stem}.crt"),
        )
        for machine, stem in (*places, (machines[0], APPLICATION), (machines[1], PROMETHEUS))
    ]


def list_accepted(credentials: t.Iterable[Credential], members: t.Sequence[Host]) -> list[tuple[str, str]]:
    return [(tried.name, member.name) for tried in credentials for member in members if tried.is_accepted(member)]


def find_vault_password_file(reader: Reader) -> Path:
    return Path(reader.environment["HOME"], ".etcd-vault-password")


def decrypt(path: Path, password_file: Path) -> str:
    vault = VaultLib([("default", VaultSecret(password_file.read_bytes().strip()))])
    return str(vault.decrypt(path.read_bytes()).decode())


def read_vault(reader: Reader) -> dict[str, t.Any]:
    return dict(yaml.safe_load(decrypt(reader.project / VAULT, find_vault_password_file(reader))))


def run_with_editor(reader: Reader, block: str, vault: t.Mapping[str, t.Any]) -> str:
    """Run a block in which ``ansible-vault edit`` replaces the content of the vault."""
    edited = Path(reader.environment["HOME"], "edited.yml")
    edited.write_text(yaml.safe_dump(dict(vault)))
    return reader.run(f"export EDITOR='cp {edited}'\n{block}")


def run_restic(machine: Host, variables: t.Mapping[str, str], arguments: str, *, check: bool = True) -> str:
    exports = "".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items())
    return machine.run("sh", given=f"{exports}restic --no-cache --no-lock {arguments}", check=check)


def test_the_steps_for_a_colleague_are_tested_in_their_order() -> None:
    steps = re.findall(r"(?m)^\d\. \[(.+?)\]", page.PAGE.with_name("secrets.md").read_text())
    assert steps.pop(1) == "Replace all private keys"  # its commands are on the page for teams
    assert [*steps, "Change only the restic password"] == list(SECTIONS)


def test_the_colleague_has_access_at_first(colleague: Colleague, machines: list[Host]) -> None:
    assert len(list_accepted(colleague.credentials, machines[2:])) == len(colleague.credentials)


def test_the_old_vault_password_opens_nothing(reader: Reader, colleague: Colleague) -> None:
    (block,) = SECTIONS["Change the vault password"]
    reader.run(block)
    for name in ENCRYPTED_FILES:
        before = decrypt(colleague.project / name, colleague.vault_password_file)
        assert decrypt(reader.project / name, find_vault_password_file(reader)) == before
        with pytest.raises(AnsibleVaultError):
            decrypt(reader.project / name, colleague.vault_password_file)


def test_no_old_private_key_is_accepted(reader: Reader, colleague: Colleague, machines: list[Host]) -> None:
    commands = page.read_commands("teams.md")["Rotate the CA in a team"]
    rotate, delete_previous_ca, retire = (command for command in commands if not command.startswith("git "))
    assert "replaces server.key and peer.key" in reader.run(rotate)
    reader.run(delete_previous_ca)
    reader.run(retire)

    current = read_credentials(machines)
    assert len(list_accepted(current, machines)) == len(current) * len(machines)
    assert list_accepted(colleague.credentials, machines) == []
    public = [*(new.certificate for new in current), (reader.project / CA_DIRECTORY / "operator.crt").read_text()]
    assert [old.name for old in colleague.credentials for text in public if certificates.is_pair(text, old.key)] == []
    assert machines[0].run("grep -c BEGIN /etc/app/etcd/ca.crt") == "1\n"
    for name in ENCRYPTED_FILES:
        with pytest.raises(AnsibleVaultError):
            decrypt(reader.project / name, colleague.vault_password_file)


def test_the_old_root_password_is_rejected(reader: Reader, colleague: Colleague, machines: list[Host]) -> None:
    apply, move = SECTIONS["Change the root password"]
    vault = read_vault(reader)
    run_with_editor(reader, apply, {**vault, "etcd_auth_new_password": NEW_ROOT_PASSWORD})
    run_with_editor(reader, move, {**vault, "vault_root_password": NEW_ROOT_PASSWORD})

    list_users = f"{etcdctl_command(machines, SERVER)} user list --user root --password"
    assert machines[0].run(f"{list_users} {NEW_ROOT_PASSWORD}").split() == ["app", "root"]
    with pytest.raises(HostCommandError, match="authentication failed"):
        machines[0].run(f"{list_users} {colleague.vault['vault_root_password']}")


def test_no_old_secret_opens_the_new_backups(
    reader: Reader, colleague: Colleague, machines: list[Host], s3: s3_server.S3Server
) -> None:
    (block,) = SECTIONS["Move the backups to a new repository"]
    old = colleague.vault["vault_restic"]
    new = {
        **s3.restic_variables(s3_server.SECOND_KEY),
        "RESTIC_REPOSITORY": f"{old['RESTIC_REPOSITORY']}-new",
        "RESTIC_PASSWORD": NEW_RESTIC_PASSWORD,
    }
    run_with_editor(reader, block, {**read_vault(reader), "vault_restic": new})
    s3.revoke(s3_server.FULL_ACCESS)

    eventually(lambda: ".db" in run_restic(machines[0], new, "snapshots", check=False), "restic lists a snapshot")
    assert json.loads(run_restic(machines[0], new, "cat masterkey")) != json.loads(colleague.master_key)
    with pytest.raises(HostCommandError, match="wrong password"):
        run_restic(machines[0], {**new, "RESTIC_PASSWORD": old["RESTIC_PASSWORD"]}, "snapshots")
    old_key = {name: value for name, value in old.items() if name.startswith("AWS_")}
    with pytest.raises(HostCommandError, match=r"(?i)access ?key|denied"):
        run_restic(machines[0], {**new, **old_key}, "snapshots")


def test_a_run_from_the_old_project_changes_nothing(reader: Reader, colleague: Colleague, machines: list[Host]) -> None:
    """A team member with an outdated clone still has a login on the hosts."""
    servers = [machine.server() for machine in machines]
    environment = {**reader.environment, "ANSIBLE_VAULT_PASSWORD_FILE": str(colleague.vault_password_file)}
    outdated = dataclasses.replace(reader, project=colleague.project, environment=environment)
    output = outdated.run("ansible-playbook -i inventory.yml site.yml  # fails")
    assert "[authority-missing]" in output
    assert re.findall(r"changed=(\d+)", output) == ["0"] * len(machines)
    assert [machine.server() for machine in machines] == servers


def test_a_new_restic_password_keeps_the_master_key(reader: Reader, machines: list[Host]) -> None:
    change, apply = SECTIONS["Change only the restic password"]
    vault = read_vault(reader)
    master_key = run_restic(machines[0], vault["vault_restic"], "cat masterkey")
    new = {**vault["vault_restic"], "RESTIC_PASSWORD": "third-restic-password"}
    typed = f"{new['RESTIC_PASSWORD']}\n"
    eventually(lambda: "saved new key" in reader.run(f"{change.strip()} || true", typed=typed), "restic gets the lock")
    run_with_editor(reader, apply, {**vault, "vault_restic": new})
    assert run_restic(machines[0], new, "cat masterkey") == master_key
    reader.run("ansible-playbook -i inventory.yml quorum.etcd.backup")


def test_the_status_has_no_finding_afterwards(reader: Reader) -> None:
    reader.run("ansible-playbook -i inventory.yml quorum.etcd.status -e etcd_status_fail=true")


@pytest.mark.usefixtures("reader")
def test_the_application_has_lost_no_write(machines: list[Host]) -> None:
    count = len(read_acknowledged(machines[0]))
    eventually(lambda: len(read_acknowledged(machines[0])) > count, "the application still writes")
    machines[0].run("systemctl stop application")
    acknowledged = read_acknowledged(machines[0])
    stored = machines[0].run(f"{etcdctl_command(machines, APPLICATION)} get /app/ --prefix --keys-only").split()
    times = sorted(acknowledged.values())
    longest_gap_seconds = max(later - earlier for earlier, later in itertools.pairwise(times))
    print(f"{len(acknowledged)} acknowledged writes, at most {longest_gap_seconds} s apart")
    assert acknowledged.keys() <= set(stored)
