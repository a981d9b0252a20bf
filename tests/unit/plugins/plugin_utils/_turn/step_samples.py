# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides samples of the options of each kind of step."""

from __future__ import annotations

import dataclasses

from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore, WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.unrequested_snapshots import Origin, SnapshotOwner
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    ArchivedMoment,
    BackupDestination,
    BackupOptions,
    DefragmentOptions,
    DestroyOptions,
    KeptSnapshot,
    PrepareOptions,
    ProvideOptions,
    RestoreKeysOptions,
    RestoreOptions,
    RetentionOptions,
    SnapshotOnController,
    SnapshotOnHost,
    SnapshotSize,
    StartAfterReconnecting,
    StartWithoutWaiting,
    StepOptions,
    StopOptions,
    SwitchoverOptions,
    UsageOptions,
    VerifyOptions,
)

PREPARE = PrepareOptions(
    SnapshotOnController(),
    name="etcd1",
    peer_urls=("http://a:2380",),
    rehearse=True,
    quota_bytes=100,
    initial_cluster="etcd1=http://a:2380",
    token="etcd-1",
    revision_bump=1000,
    former_ids=("c1",),
    branches=("a branch",),
    former_end=(2, 30),
    has_history_file=False,
)
RESTIC = ProvideOptions(
    "restic", download=True, wanted=WantedCluster(("c1",), is_recorded=True), restore=Restore("copy")
)
KEYS = RestoreKeysOptions(SnapshotOnController(), ("/app/",), overwrite=True, delete=False)
OWNERS = (SnapshotOwner("c1", "etcd"),)
OPTIONS: list[tuple[str, StepOptions]] = [
    ("restart", None),
    ("start", None),
    ("start", StartWithoutWaiting()),
    ("start", StartAfterReconnecting({"a1": ("http://a:2380",)})),
    ("backup", BackupOptions()),
    ("backup", BackupOptions(BackupDestination("/srv", "/etc/etcd", "etcd"))),
    ("backup", BackupOptions(BackupDestination("/srv", "/etc/etcd", "etcd"), Origin("before", "3.7"))),
    ("retention", RetentionOptions(BackupDestination("/srv", "/etc/etcd", "etcd"), OWNERS, ("a.db",), "3.7")),
    ("provide", ProvideOptions("data", "/var/lib/etcd", keep=True, allow_data_loss=True)),
    ("provide", ProvideOptions("moment", "/srv", wanted=WantedCluster(("c1",)), moment=900.5)),
    ("provide", ProvideOptions("moment", "/srv", wanted=WantedCluster(), complete=True)),
    ("provide", RESTIC),
    ("prepare", PREPARE),
    ("prepare", dataclasses.replace(PREPARE, snapshot=SnapshotOnHost("/srv/a.db"))),
    ("prepare", dataclasses.replace(PREPARE, snapshot=KeptSnapshot(), has_history_file=True)),
    ("prepare", dataclasses.replace(PREPARE, snapshot=SnapshotSize(0))),
    ("restore", RestoreOptions()),
    ("restore", RestoreOptions(stop_after=("http://b:2380",), publishes_base=True)),
    ("verify", VerifyOptions()),
    ("restore-keys", KEYS),
    ("restore-keys", dataclasses.replace(KEYS, source=SnapshotOnHost("/srv/a.db"))),
    ("restore-keys", dataclasses.replace(KEYS, source=ArchivedMoment(900.5, "/srv", "etcd"))),
    ("restore-keys", dataclasses.replace(KEYS, source=ProvideOptions("convert", "/srv/a.tgz", keep=True))),
    ("defragment", DefragmentOptions(compact=True, disarm=True)),
    ("usage", UsageOptions(("http://a:2379",))),
    ("switchover", SwitchoverOptions(coming=("b1",), leaving=("a1",))),
    ("stop", StopOptions()),
    ("destroy", DestroyOptions(delete_data=True)),
    ("destroy", DestroyOptions(delete_data=True, backup_dir="/srv", snapshot_owners=OWNERS)),
]
