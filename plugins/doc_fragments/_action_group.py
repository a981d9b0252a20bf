# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action group of the modules that connect to etcd."""

from __future__ import annotations


class ModuleDocFragment:
    """The attribute ``action_group``. Modules list this fragment after ``_attributes``."""

    DOCUMENTATION = r"""
options: {}
attributes:
  action_group:
    description: Use C(group/quorum.etcd.etcd) in C(module_defaults) to set the connection options of all modules
      that connect to etcd.
    support: full
    membership:
      - quorum.etcd.etcd
"""
