# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give the integration targets the caches of ``tests/lab/bin/ansible-playbook``.

ansible-test starts ansible-playbook itself. This file is a vars plugin only because Ansible loads such plugins early.
"""

from __future__ import annotations

import runpy
from pathlib import Path

from ansible.plugins.vars import BaseVarsPlugin

runpy.run_path(str(Path(__file__).resolve().parents[1] / "bin" / "ansible-playbook"))["use_shared_caches"]()


class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader: object, path: str, entities: object) -> dict[str, object]:
        return {}
