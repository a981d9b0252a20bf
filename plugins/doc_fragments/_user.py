# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the credentials of modules that connect to etcd."""

from __future__ import annotations


class ModuleDocFragment:
    """The options for the user and its password. Modules list this fragment after ``_connection``."""

    DOCUMENTATION = r"""
options:
  user:
    description:
      - The etcd user to log in as, if authentication is enabled. Membership changes and maintenance require the role
        V(root).
      - With C(module_defaults) for the action group, use the names O(login_user) and O(login_password), both there and
        in tasks. If both names are set, O(login_user) takes precedence.
      - If not set, the name in the environment variable E(ETCDCTL_USER) is used, which may have the format
        C(name:password) if C(ETCDCTL_PASSWORD) is unset or empty.
    type: str
    aliases:
      - login_user
  password:
    description:
      - The password of O(user). Required if O(user) is set.
      - If not set, the environment variable E(ETCDCTL_PASSWORD) is used, or the password in E(ETCDCTL_USER).
    type: str
    aliases:
      - login_password
  new_password:
    description:
      - A second password of O(user), which is tried if etcd rejects O(password).
      - Use this option during a password change, when either password may be the valid one.
    type: str
    version_added: 1.1.0
"""
