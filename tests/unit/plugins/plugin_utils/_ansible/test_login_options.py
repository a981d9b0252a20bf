# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.login_options import check_login_options
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_two_different_users_cause_a_warning() -> None:
    (warning,) = check_login_options("kv", {"login_user": "root", "user": "app"})
    assert warning.index("root") < warning.index("app")
    assert check_login_options("kv", {"login_user": "root", "user": "root"}) == []


def test_remedy_for_the_wrong_login_options_of_the_module_user() -> None:
    tried(
        lambda: check_login_options("user", {"name": "app", "user": "root", "password": "secret"}),
        lambda: check_login_options("user", {"name": "app", "login_user": "root", "login_password": "secret"}),
        mentions=["login_user", "login_password"],
    )
