---
# What the collection knows about etcd's releases. CONTRIBUTING.md explains how to update this file.

# The supported minor versions, from the oldest to the newest.
#
# recommended:     the release for intermediate steps of an upgrade. The newest is the default for new clusters.
# upgrade_floor:   the oldest release that may be upgraded to this minor version.
# downgrade_floor: the oldest release of this minor version that a cluster may be downgraded to.
# end_of_support:  the last day on which the etcd project publishes fixes, if that day has been announced.
minor_versions:
  "3.4":
    recommended: 3.4.45
    downgrade_floor: 3.4.32
    end_of_support: 2026-06-01
    sources:
      - https://etcd.io/blog/2026/june-patch-release/
      - https://etcd.io/docs/v3.5/downgrades/downgrade_3_5/
  "3.5":
    recommended: 3.5.37
    end_of_support: 2027-07-08  # one year after the release of 3.7.0
    sources:
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.5.37.info
      - https://etcd.io/blog/2026/etcd-370-beta/
  "3.6":
    recommended: 3.6.18
    # etcd's upgrade guide asks for 3.5.32, which adds tools for v2 data. The collection checks for v2 data itself.
    upgrade_floor: 3.5.26
    sources:
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.6.18.info
      - https://etcd.io/blog/2025/zombie_members_upgrade/
      - https://etcd.io/docs/v3.7/upgrades/upgrade_3_6/
  "3.7":
    recommended: 3.7.5
    upgrade_floor: 3.6.11
    sources:
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.7.5.info
      - https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/

# Bugs that can lose data or break security, from the most to the least serious. A finding names the first that applies.
#
# summary:    completes the sentence "etcd 3.5.2 has a known serious bug: …".
# fixed_in:   the first release with the fix, for each minor version. Its earlier releases count as affected.
# unfixed_in: the minor versions that have the bug in all their releases.
#
# Other minor versions are not known to be affected.
serious_bugs:
  inconsistent-data:
    summary: a member that is killed under load can lose committed writes
    fixed_in: [3.5.3]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/README.md#v35-data-corruption-issue
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
  single-member-durability:
    summary: a cluster with one member can lose acknowledged writes
    fixed_in: [3.4.21, 3.5.5]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.4.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
  revision-after-defragmentation:
    summary: a crash during a defragmentation can leave the members with different revisions
    fixed_in: [3.5.6]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
  snapshot-during-defragmentation:
    summary: a member that receives a snapshot during a defragmentation can corrupt its data
    fixed_in: [3.4.38, 3.5.23, 3.6.5]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.4.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.6.md
  authorization-bypass:
    summary: clients can bypass authorization (CVE-2026-33413, CVE-2026-33343)
    fixed_in: [3.4.42, 3.5.28, 3.6.9]
    sources:
      - https://etcd.io/blog/2026/mar20-patch-release/
  authorization-during-alarm:
    summary: during a NOSPACE or CORRUPT alarm, any user can bypass authorization
    fixed_in: [3.5.36]
    unfixed_in: ["3.4"]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
  empty-range-end:
    summary: a user with access to one key can read the keys after that key
    fixed_in: [3.5.37, 3.6.18, 3.7.5]
    unfixed_in: ["3.4"]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.6.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.7.md
  watch-permissions:
    summary: a user can watch keys without permission (GHSA-xg4h-6gfc-h4m8)
    fixed_in: [3.5.33, 3.6.14, 3.7.1]
    unfixed_in: ["3.4"]  # 3.4.45 has the code that 3.5.33 corrected in watch.go
    sources:
      - https://etcd.io/blog/2026/july-23-patch-release/
  transaction-permissions:
    summary: a transaction can read keys without permission (CVE-2026-44283)
    fixed_in: [3.4.44, 3.5.30, 3.6.11]
    sources:
      - https://etcd.io/blog/2026/may-patch-release/
  revocation-list-ignored:
    summary: with listen-client-http-urls, gRPC accepts revoked certificates (GHSA-3wh4-j44w-pg92)
    fixed_in: [3.5.32, 3.6.13, 3.7.0]
    unfixed_in: ["3.4"]  # 3.4.45 has the code that 3.5.32 corrected in serve.go
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.6.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.7.md
  unfinished-handshakes:
    summary: unfinished TLS handshakes can exhaust a server (GHSA-6vch-q96h-7gc3)
    fixed_in: [3.5.33, 3.6.14, 3.7.1]
    unfixed_in: ["3.4"]  # 3.4.45 has the code that 3.5.33 corrected in listener_tls.go
    sources:
      - https://etcd.io/blog/2026/july-23-patch-release/
  received-snapshot-not-synced:
    summary: a crash of the host can lose the snapshot that a member has just received from the leader
    fixed_in: [3.5.35, 3.6.15, 3.7.2]
    unfixed_in: ["3.4"]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.6.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.7.md
      - https://github.com/etcd-io/etcd/blob/v3.4.45/etcdserver/api/snap/db.go
  defragmentation-not-synced:
    summary: a crash of the host after a defragmentation can bring back the previous database file
    fixed_in: [3.5.37, 3.6.18, 3.7.5]
    unfixed_in: ["3.4"]
    sources:  # the function defrag in backend.go, compared with the preceding release
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.5.37.zip
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.6.18.zip
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.7.5.zip
      - https://github.com/etcd-io/etcd/blob/v3.4.45/mvcc/backend/backend.go

# Bugs that the collection avoids, so that they need no finding. The fields are the same as above. Modules cannot read
# this file on a host, so they repeat the versions that they need, and a unit test compares both.
avoided_bugs:
  promotion-not-stored:
    summary: the promotion of a learner is not written to the database
    fixed_in: [3.5.20]
    unfixed_in: ["3.4"]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
  update-promotes-learner:
    summary: a change of its peer URLs promotes a learner
    fixed_in: [3.5.31, 3.6.12]
    unfixed_in: ["3.4"]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.5.md
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.6.md
  no-start-after-removal:
    summary: a member may not start again after the removal of a member that was promoted
    fixed_in: [3.6.4]
    sources:
      - https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-3.6.md
  panic-on-v2-metadata:
    summary: a member panics if its WAL has the v2 requests with which members of 3.5 publish themselves
    fixed_in: [3.7.4]
    sources:  # the function Apply in apply.go, compared with the preceding release
      - https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/v3.7.4.zip
