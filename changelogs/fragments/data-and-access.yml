---
bugfixes:
  - >-
    ``quorum.etcd.backup`` no longer deletes backups that the installed schedule keeps, on the hosts or in the restic
    repository. It used the run's ``etcd_backup_keep``, which is the default if the run does not see your variables. It
    now only uses that variable without a schedule, so a shorter retention takes effect after ``quorum.etcd.site``.
  - >-
    With ``group_vars`` or ``host_vars`` that Ansible does not read, ``quorum.etcd.site`` is refused with
    ``variables-unread`` after it has started the stopped members. Neither that run nor a restore or a failover replaces
    an installed backup schedule any more.
