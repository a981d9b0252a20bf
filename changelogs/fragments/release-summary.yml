---
release_summary: |
  To upgrade, update all controllers together, and run ``quorum.etcd.site`` for each cluster, first with ``--check``.
  That run corrects fencing and the scheduled backups on the hosts without a restart of etcd. If you revoke
  certificates, also run the plays of your gRPC proxies. Before the upgrade, read the section "From 2.0.0 to 3.0.0" of
  ``docs/reference/porting.md``, which lists the changed behavior, the new refusals, and the findings that can fail a
  scheduled check.

  With this release, a cluster outlives its machines. A pipeline can replace the machines one at a time without naming
  their members, a kept data disk starts on a new machine, and a fresh clone of the project keeps the cluster's CAs.
  Backups yield to a member that needs the memory or the disk space, and a failure of the fencing check no longer keeps
  a member down.
