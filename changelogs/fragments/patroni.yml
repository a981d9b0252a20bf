---
breaking_changes:
  - >-
    etcd role - a run that would turn authentication on while clients are connected is refused with
    ``clients-would-be-cut-off`` if none of the users in ``etcd_users`` exists yet, and one of them has a password.
    First create the users with ``etcd_auth: false``, and give the clients their credentials. If the clients already
    have them, add ``-e etcd_allow_downtime=true`` to that one run.
minor_changes:
  - >-
    etcd role - the plan names the connected clients before authentication is turned on. The warning came afterwards.
  - >-
    etcd role - if Patroni is connected, the plan of a restore says that its configuration and its pause go back, and
    what ``synchronous_mode`` needs.
  - >-
    The Patroni example switches the primary over before ``quorum.etcd.reboot`` reboots its machine, and installs
    Patroni 5.0.0. Its guide covers a lost cluster, restores, authentication, replaced machines, and Debian's Patroni.
bugfixes:
  - >-
    etcd role - after a restore or a failover with authentication, the requests of clients that still had a simple token
    of the previous cluster hung until the raft index had caught up, so that Patroni never logged in again. The restored
    cluster now begins at a higher raft index, and rejects these tokens at once.
