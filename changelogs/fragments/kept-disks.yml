---
breaking_changes:
  - >-
    etcd role - without a quorum, members only start from kept data disks, or at new addresses, if
    ``etcd_old_machines_gone`` names their cluster and the run observes all hosts. The run is otherwise refused with
    ``old-machines-may-run``, because copies of disks could become a second cluster. After you have replaced most
    machines at once, or the machine of a single member, or after most addresses have changed, make sure that the old
    machines are gone, and add ``-e etcd_old_machines_gone=CLUSTER`` to one run. Remove the hosts of destroyed machines
    from the inventory first. Replacing one machine beside a quorum, and a cold start of unchanged machines, need no
    consent.
minor_changes:
  - server_info - return ``server.data.commit_index`` and ``server.data.voter_ids``.
bugfixes:
  - >-
    etcd role - outdated disks could outvote a newer disk in a cold start, which lost acknowledged writes. The run is
    now refused with ``data-outdated`` if a commit index proves that, or if a kept disk belongs to a removed member.
    With kept disks, exactly a quorum starts first, which includes the member with the newest WAL.
  - >-
    etcd role - a kept disk started beside a quorum that lacked the disk's committed writes, or although the disk was
    from a time with so few voters that its member could lead a second cluster. The run is now refused with
    ``data-outdated``.
  - >-
    etcd role - ``etcd_restore=survivors`` preferred outdated disks that had elected a leader to a disk with more
    committed writes.
  - >-
    etcd role - a copy of a disk started beside its running original if only the other members reached the original, if
    the stored names did not resolve, or if the member had moved since. The run is now refused with ``data-copied``, and
    ``cluster.json`` keeps the previous addresses until a member serves.
  - >-
    etcd role - without ``etcd_version``, kept disks on all machines were refused because the version could not be
    detected. They now start with the newest known release of the minor version in their data.
