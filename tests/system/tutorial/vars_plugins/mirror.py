# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make test hosts download etcd from their mirror instead of GitHub, without a change to the tutorial's files."""

from __future__ import annotations

import json
import os
import typing as t

from ansible.plugins.vars import BaseVarsPlugin


class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader: object, path: str, entities: object) -> dict[str, t.Any]:
        return dict(json.loads(os.environ["TUTORIAL_MIRROR_VARIABLES"]))
