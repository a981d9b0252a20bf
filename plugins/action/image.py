# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``image``, and copies an image archive from the controller if that is the next source."""

from __future__ import annotations

from ..plugin_utils._ansible.transfer import CopyingAction


class ActionModule(CopyingAction):
    """The action for the module ``image``."""

    module = "image"
