# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the Python that hosts need."""

from __future__ import annotations


class ModuleDocFragment:
    """The requirement of all modules. ansible-core 2.16 also supports older versions of Python."""

    DOCUMENTATION = r"""
options: {}
requirements:
  - Python >= 3.8 on the host
"""
