---
breaking_changes:
  - >-
    etcd role - with ``etcd_remove_missing_members``, a run that ends with exactly two voters fails after its other
    work. Such a run used to succeed after a new machine had died before its join, so that a pipeline destroyed the next
    machine and ended the quorum. If a cluster is meant to have two voters, delete the variable from its inventory.
bugfixes:
  - >-
    etcd role - a voter whose machine has vanished without closing its connections no longer counts as up. Before etcd
    3.5.37, 3.6.18 and 3.7.5, a run in the next minutes refused to replace the voter, or, without ``etcd_verify_ports``,
    succeeded and left the dead voter in the cluster.
  - >-
    etcd role - if a member cannot become healthy because the majority is lost, the error names the missing voters and
    ``etcd_restore=survivors``, also after the member has restarted.
  - >-
    fencing - a start check that has run out of time gets a last, fresh attempt of 15 seconds, so that a left-behind
    member does not start unchecked after a stalled disk has recovered. ``quorum.etcd.site`` updates existing members
    without a restart.
  - >-
    documentation - the cloud example accepts the tag ``Leaving: true`` as a YAML boolean, and machines without tags. If
    you have copied ``examples/cloud/inventory/2-groups.yml``, copy the file again. The guide shows a complete file for
    the inventory plugin ``aws_ec2``, and the file names that other plugins require.
