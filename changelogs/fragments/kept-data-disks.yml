---
minor_changes:
  - >-
    etcd role - a new machine with a member's kept data disk starts like a stopped member, with or without a quorum,
    and also with another host name, address or user ID. If all machines are new, the controller's record must have the
    data's cluster ID as its current ID.
breaking_changes:
  - >-
    etcd role - a member with a kept data disk takes the name in the inventory, instead of being refused with
    ``adoption-differs``. To keep the previous name, set ``etcd_name``. Another minor version than the cluster's is
    refused with ``kept-data-differs`` instead of ``adoption-differs``.
bugfixes:
  - >-
    etcd role - refuse to start a cloned data disk on a host without a configuration (``data-copied``) if its member
    answers on another machine, or if its cluster answers outside the inventory and no quorum is observed.
  - >-
    etcd role - find the data on a host without a configuration if the member has a separate ``wal-dir``.
  - >-
    etcd role - read the users through another member if the first host has data, but no configuration and therefore no
    certificates.
  - >-
    server - when the data directory gets a new owner, leave ``lost+found`` and hard links to the files of other users
    unchanged.
