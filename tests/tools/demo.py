# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start or stop a three-member cluster on this machine. All of its files are in the checkout.

    python -m tests.tools.demo start
    python -m tests.tools.demo stop [DIRECTORY]
    python -m tests.tools.demo prepare

The Molecule scenario "local" uses ``prepare`` and ``stop`` for its own cluster, whose Procfile is in DIRECTORY.
"""

from __future__ import annotations

import shlex
import subprocess
import sys
import typing as t
from pathlib import Path

from . import environment
from .environment import CACHE, PLAIN, ROOT

INVENTORY = "examples/local/inventory.yml"
DIRECTORY = CACHE / "demo" / "local"
ENVIRONMENT = {"ETCD_LOCAL_DIR": str(DIRECTORY), "ANSIBLE_HOME": str(CACHE / "ansible")}
CLIENT_PORTS = (12379, 22379, 32379)
ENDPOINTS = ",".join(f"http://127.0.0.1:{port}" for port in CLIENT_PORTS)

NEXT_STEPS = """
Talk to it:    {etcdctl} --endpoints={endpoints} put greeting hello
Change it:     edit {inventory}, and run "make demo" again
Stop it:       make demo-stop

Other playbooks, such as the status in the summary above, only find the demo with these variables:
{variables} .venv/bin/ansible-playbook -i {inventory} quorum.etcd.status
"""


def play(playbook: str) -> None:
    """Run a playbook of the collection with the local inventory.

    :raises SystemExit: the playbook failed.
    """
    command = [PLAIN.program("ansible-playbook"), f"quorum.etcd.{playbook}", "-i", INVENTORY]
    code = subprocess.run(command, cwd=ROOT, env={**environment.variables(), **ENVIRONMENT}, check=False).returncode
    if code:
        raise SystemExit(code)


def find_etcdctl() -> str:
    """Return the path of the first member's etcdctl, relative to the checkout."""
    found = sorted(DIRECTORY.glob("*/release/etcdctl"))
    if not found:
        raise SystemExit(f"demo: no etcdctl below {DIRECTORY.relative_to(ROOT)}")
    return str(found[0].relative_to(ROOT))


def prepare() -> None:
    """Install ansible-core and honcho in ``.venv``, and make the collection available to Ansible."""
    environment.ensure(PLAIN)
    environment.link_collection()


def start() -> None:
    prepare()
    play("site")
    etcdctl = find_etcdctl()
    for words in (("member", "list", "--write-out=table"), ("endpoint", "health")):
        print(f"\n$ etcdctl {' '.join(words)}", flush=True)
        subprocess.run([etcdctl, f"--endpoints={ENDPOINTS}", *words], cwd=ROOT, check=True)
    variables = f"ETCD_LOCAL_DIR={shlex.quote(str(DIRECTORY))} ANSIBLE_COLLECTIONS_PATH={CACHE.relative_to(ROOT)}"
    print(NEXT_STEPS.format(etcdctl=etcdctl, endpoints=ENDPOINTS, inventory=INVENTORY, variables=variables).rstrip())


def stop(directory: Path = DIRECTORY) -> None:
    """Stop the running members with the collection's own code."""
    environment.link_collection()
    sys.path.insert(0, str(CACHE))
    from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService

    for pid_file in sorted(directory.glob("run/*.pid")):
        ProcfileService(str(directory), pid_file.stem, refuse_command).stop()
        print(f"stopped {pid_file.stem}")


def refuse_command(args: list[str], **_options: t.Any) -> t.NoReturn:
    raise RuntimeError(f"stopping takes no command: {args}")


def main(words: t.Sequence[str]) -> None:
    actions = {"start": start, "stop": stop, "prepare": prepare}
    if len(words) == 2 and words[0] == "stop":
        stop(Path(words[1]).absolute())
    elif len(words) == 1 and words[0] in actions:
        actions[words[0]]()
    else:
        raise SystemExit("usage: demo start | stop [DIRECTORY] | prepare")


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except (environment.SetupError, subprocess.CalledProcessError) as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
