# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the credentials of modules that use the option ``password`` for the user that they manage."""

from __future__ import annotations


class ModuleDocFragment:
    """The options ``login_user`` and ``login_password``. Modules list this fragment after ``_connection``."""

    DOCUMENTATION = r"""
options:
  login_user:
    description:
      - The etcd user to log in as, if authentication is enabled. The user needs the role V(root).
      - In C(module_defaults) for the action group, use the option names O(login_user) and O(login_password).
      - If not set, the name in the environment variable E(ETCDCTL_USER) is used, which may have the format
        C(name:password) if C(ETCDCTL_PASSWORD) is unset or empty.
    type: str
  login_password:
    description:
      - The password of O(login_user). Required if O(login_user) is set.
      - If not set, the environment variable E(ETCDCTL_PASSWORD) is used, or the password in E(ETCDCTL_USER).
    type: str
"""
