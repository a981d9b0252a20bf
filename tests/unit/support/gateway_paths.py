# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the etcd RPCs that the collection uses, with their paths in the HTTP gateway."""

from __future__ import annotations

PATHS = {
    "Auth/AuthDisable": "/v3/auth/disable",
    "Auth/AuthEnable": "/v3/auth/enable",
    "Auth/AuthStatus": "/v3/auth/status",
    "Auth/Authenticate": "/v3/auth/authenticate",
    "Auth/RoleAdd": "/v3/auth/role/add",
    "Auth/RoleDelete": "/v3/auth/role/delete",
    "Auth/RoleGet": "/v3/auth/role/get",
    "Auth/RoleGrantPermission": "/v3/auth/role/grant",
    "Auth/RoleRevokePermission": "/v3/auth/role/revoke",
    "Auth/UserAdd": "/v3/auth/user/add",
    "Auth/UserChangePassword": "/v3/auth/user/changepw",
    "Auth/UserDelete": "/v3/auth/user/delete",
    "Auth/UserGet": "/v3/auth/user/get",
    "Auth/UserGrantRole": "/v3/auth/user/grant",
    "Auth/UserList": "/v3/auth/user/list",
    "Auth/UserRevokeRole": "/v3/auth/user/revoke",
    "Cluster/MemberAdd": "/v3/cluster/member/add",
    "Cluster/MemberList": "/v3/cluster/member/list",
    "Cluster/MemberPromote": "/v3/cluster/member/promote",
    "Cluster/MemberRemove": "/v3/cluster/member/remove",
    "Cluster/MemberUpdate": "/v3/cluster/member/update",
    "KV/Compact": "/v3/kv/compaction",
    "KV/DeleteRange": "/v3/kv/deleterange",
    "KV/Put": "/v3/kv/put",
    "KV/Range": "/v3/kv/range",
    "KV/Txn": "/v3/kv/txn",
    "Lease/LeaseGrant": "/v3/lease/grant",
    "Lease/LeaseLeases": "/v3/lease/leases",
    "Lease/LeaseRevoke": "/v3/lease/revoke",
    "Lease/LeaseTimeToLive": "/v3/lease/timetolive",
    "Maintenance/Alarm": "/v3/maintenance/alarm",
    "Maintenance/Defragment": "/v3/maintenance/defragment",
    "Maintenance/Downgrade": "/v3/maintenance/downgrade",
    "Maintenance/HashKV": "/v3/maintenance/hashkv",
    "Maintenance/MoveLeader": "/v3/maintenance/transfer-leadership",
    "Maintenance/Status": "/v3/maintenance/status",
}
