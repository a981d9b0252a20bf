# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the application and the playbooks that the guides to applications and monitoring assume."""

from __future__ import annotations

import re
import textwrap

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Host

UNIT = """\
[Service]
User=app
ExecStart=/bin/sleep infinity
"""


def read_playbook(name: str) -> str:
    """Return the playbook ``NAME.yml`` from the guide of the same name."""
    page = (ROOT / "docs" / "guides" / f"{name}.md").read_text()
    (playbook,) = re.findall(rf"(?ms)^ *# {name}\.yml\n(.*?)^ *```$", page)
    return textwrap.dedent(playbook)


def install_application(host: Host) -> None:
    """Create the system user and the service ``app``."""
    host.write("/etc/systemd/system/app.service", UNIT)
    host.run("useradd --system app; systemctl daemon-reload")
