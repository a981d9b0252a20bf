---
breaking_changes:
  - >-
    A new serial number in ``etcd_revoked_certificates`` also revokes every recorded certificate with the same key, and
    the task ``client_certificate`` fails for such a key. Earlier revocations are not extended, so no application loses
    its access with the upgrade. After the upgrade, run ``quorum.etcd.status``. If it reports the new finding
    ``revoked-key-accepted``, run the application's task once with ``replace_revoked: true``, restart the application,
    and then add the serial numbers from the finding to ``etcd_revoked_certificates``.
  - >-
    A cluster with a single voter restarts without ``etcd_allow_downtime`` after a revocation or a reduction of read
    access, as it does for any setting, because its open watches kept receiving new values. If the status reports
    ``watches-open`` for such a cluster, the next run of ``quorum.etcd.site`` restarts the member, so choose a time at
    which writes may pause.
  - >-
    With ``etcd_destroy_data``, ``quorum.etcd.destroy`` also deletes the cluster's data that restores, replacements,
    changes of ``etcd_data_dir`` or ``wal-dir`` and an earlier ``destroy`` have moved aside, and its plan names all
    other moved data. These directories had all keys. To keep such a directory, add a suffix to its name first, such as
    ``.keep``. Earlier releases did not record a change of the directories, so check a previous path other than
    ``/var/lib/SERVICE`` yourself.
security_fixes:
  - >-
    A revocation ends the access of the certificate's key. A renewal keeps the key, so a leaked key still worked with
    the application's other certificates.
minor_changes:
  - server_info - the option ``moved_data`` lets the collection observe the data that was moved aside.
bugfixes:
  - >-
    ``quorum.etcd.backup`` no longer deletes backups that the installed schedule keeps, on the hosts or in the restic
    repository. It used the run's ``etcd_backup_keep``, which is the default if the run does not see your variables. It
    now uses the longer retention, so a shorter retention only takes effect after ``quorum.etcd.site``.
  - >-
    With ``group_vars`` or ``host_vars`` that Ansible does not read, ``quorum.etcd.site`` is refused with
    ``variables-unread`` after it has started the stopped members. Neither that run nor a restore or a failover replaces
    an installed backup schedule any more.
