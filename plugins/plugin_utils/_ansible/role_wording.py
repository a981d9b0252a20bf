# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reword the failure of a module for the user of a role, who sets variables instead of the module's options.

A module cannot name the variables itself: users also call it directly, and the roles have different variables for the
same option. ``test_role_wording.py`` finds remedies that are missing here, and phrases that no module writes any more.
"""

from __future__ import annotations

import re
import typing as t

Phrases = t.Mapping[str, str]

_CONNECTION = {
    "ca_path": "etcd_connect_ca_path",
    "client_cert": "etcd_connect_client_cert",
    "client_key": "etcd_connect_client_key",
    "login_user and login_password": "etcd_auth_user and etcd_auth_password",
    "not user.": "not etcd_auth_user.",
    "Log in with a user and its password.": "Set etcd_auth_user and etcd_auth_password.",
    "the user and password of the login": "etcd_auth_user and etcd_auth_password",
}
_MEMBERSHIP = {
    "set allow_downtime to true": "add -e etcd_allow_downtime=true",
    "host, or add other URLs of these members to endpoints.": "host.",
    "wait_timeout": "etcd_gate_timeout",
    "Use endpoints of a single cluster.": "Run quorum.etcd.status, which shows the cluster of each host.",
    "and use client URLs of voters as endpoints": "for example with quorum.etcd.site",
    "Use client URLs of its voters as endpoints, and start those that are down.": "Start the voters that are down.",
}
_MEMBER_VERSIONS = "etcd_version, or etcd_upgrade_through for an intermediate release of an upgrade"
_KEY_OWNER = {"Set become: true, or leave owner and group out.": "Add --become, or correct etcd_user and etcd_group."}
_VALID_VALUES = {"the module's documentation": "the documentation of these variables"}

COMMON_PHRASES: Phrases = {
    **_CONNECTION,
    **_MEMBERSHIP,
    "Set procfile_dir.": "Set etcd_procfile_dir.",
    "Pull or load it with the module quorum.etcd.image first.": "Run quorum.etcd.site, which installs the image.",
    "Check with quorum.etcd.cluster_info": "Check with quorum.etcd.status",
}
PHRASES_BY_MODULE: t.Mapping[str, Phrases] = {
    "auth": {
        "Set user to root, and password": "Set etcd_auth_user to root, and etcd_auth_password",
        "from users": "from etcd_users",
        "set password and new_password": "set etcd_auth_password and etcd_auth_new_password",
    },
    "certificate_files": _KEY_OWNER,
    "defragment": {
        "Run this on the member's host, and set data_dir to its": "Set etcd_data_dir to the member's data",
        "Add the client URL of that member to endpoints, or correct data_dir.": "Correct etcd_data_dir.",
    },
    "discovery_token": {
        "ca_path": "etcd_discovery_ca_path",
        "client_cert": "etcd_discovery_client_cert",
        "client_key": "etcd_discovery_client_key",
        "login_user and login_password": "etcd_discovery_user and etcd_discovery_password",
        "not user.": "not etcd_discovery_user.",
        "Log in with a user and its password.": "Set etcd_discovery_user and etcd_discovery_password.",
        "the user and password of the login": "etcd_discovery_user and etcd_discovery_password",
        "Correct user and password.": "Correct etcd_discovery_user and etcd_discovery_password.",
        "Set endpoints": "Set etcd_discovery_endpoints",
        "correct endpoints": "correct etcd_discovery_endpoints",
        "Check the token and the endpoints.": "Check etcd_discovery_token and etcd_discovery_endpoints.",
        "Check the token.": "Check etcd_discovery_token.",
        "Correct the token": "Correct etcd_discovery_token",
        # The role restarts its own waiting members with the new token.
        "To finish that bootstrap, start the missing members with the settings that discovery_token_info returns. "
        "To start over, stop the registered members first, because they keep waiting with this token.": (
            "That bootstrap has not finished."
        ),
        "Use another token": "Use another etcd_discovery_token",
        "Omit the token": "Remove etcd_discovery_token",
        "omit the token": "remove that variable",
        "Set token": "Set etcd_discovery_token",
        "Set size": "Set etcd_discovery_size",
        "use the protocol v3": "set etcd_discovery_protocol to v3",
    },
    "history_info": {
        "Correct since and until.": "Correct etcd_history_since and etcd_history_until.",
        "Set limit": "Set etcd_history_limit",
        "Set programs to the directory that contains the etcd binary.": "Run without --check, which installs etcd.",
    },
    "image": {**_VALID_VALUES, "sources:": "etcd_image_sources:", "registries:": "etcd_image_registries:"},
    "release": {
        **_KEY_OWNER,
        **_VALID_VALUES,
        "a dest": "a directory (etcd_release_dir)",
        "another dest": "another etcd_release_dir",
        "dest:": "etcd_release_path:",
        "sources:": "etcd_release_sources:",
        "checksums:": "etcd_release_checksums:",
    },
    "resolv_conf": {
        "at least one, or use state: absent": "dnsmasq_nameservers, or set dnsmasq_manage_resolv_conf to false"
    },
    "restore_keys": {
        "set overwrite to false": "add -e etcd_restore_keys_overwrite=false",
        "set overwrite to true": "add -e etcd_restore_keys_overwrite=true",
    },
    "server": {"Use phase=start before phase=wait, or phase=turn.": "Run again."},
}


def reword_for_role(module: str, failure: t.Mapping[str, t.Any], roles: t.Container[str]) -> dict[str, t.Any]:
    """Return a module's failed result with variables instead of options in its message, remedy and refusals.

    :param roles: the task's role, and the roles that have included that role.
    """
    phrases = {**COMMON_PHRASES, **PHRASES_BY_MODULE.get(module, {})}
    # A path or a longer name, such as /etc/ssl/client_key.pem, stays unchanged.
    pattern = re.compile(rf"(?<![^\s(])({'|'.join(map(re.escape, phrases))})(?![\w/-]|\.\w)")
    # The role etcd sets the variables of the role proxy from its own variables.
    has_proxy_variables = "quorum.etcd.proxy" in roles and "quorum.etcd.etcd" not in roles

    def reword(text: str) -> str:
        reworded = pattern.sub(lambda found: phrases[found[0]], text)
        if not has_proxy_variables:
            return reworded
        return reworded.replace(_MEMBER_VERSIONS, "proxy_version").replace("etcd_release_", "proxy_release_")

    result = {**failure, **{key: reword(str(failure[key])) for key in ("msg", "remedy") if key in failure}}
    if "refusals" in failure:
        result["refusals"] = [
            {**refusal, "reason": reword(refusal["reason"]), "remedy": reword(refusal["remedy"])}
            for refusal in failure["refusals"]
        ]
    if result.get("msg") != failure.get("msg"):
        result.pop("exception", None)  # ansible-core 2.19 and newer would print the original message from there
    return result
