# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``cluster_info``."""

from __future__ import annotations

from ..plugin_utils._ansible.action import ModuleAction


class ActionModule(ModuleAction):
    """An action that passes its options to the module, and filters the result."""

    module = "cluster_info"
