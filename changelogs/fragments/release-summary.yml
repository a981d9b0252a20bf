---
release_summary: |
  .. list-table::
     :header-rows: 1

     * - Changed default
       - To keep the previous behavior
     * - New and existing clusters take one verified snapshot a day. With authentication, each voter stores the
         password of ``etcd_auth_user``.
       - ``etcd_backup_every: "off"``
     * - New and existing clusters have fencing on proof, which adds one Python process to each host. Only a run
         completes a failed restore.
       - ``etcd_fencing: false``
     * - The certificates of members last as long as a CA that the collection has created. The first run replaces the
         certificates, and restarts gRPC proxies.
       - ``etcd_tls_member_lifetime: 1095d``
     * - Git ignores CA keys that are not encrypted, unless it already tracks them.
       - ``git add --force``, or use a vault password
     * - A new cluster discards old revisions after one hour.
       - ``auto-compaction-retention: 0`` in ``etcd_settings``
     * - A change of etcd's minor version begins with a snapshot, and is refused if the cluster is stopped or not yet
         adopted.
       - ``etcd_skip_version_snapshot: true``
     * - A run on empty hosts creates no empty cluster in place of a cluster that the controller has recorded.
       - Name the cluster in ``etcd_start_empty``.
     * - A restore of keys changes nothing if keys have another value than in the backup.
       - ``etcd_restore_keys_overwrite: true``, or ``overwrite: true``
     * - A restore of keys leaves out keys whose lease has ended.
       - ``etcd_restore_keys_expired: true``, or ``expired: true``
     * - ``quorum.etcd.stop`` with ``--limit`` asks for a confirmation if the cluster would lose its quorum, or cannot
         be checked.
       - ``etcd_stop: true``
     * - ``kv`` keeps the lease of a key that it writes.
       - Delete the key before you write it.
     * - A run fails if the sources lack the recommended release, instead of using an older release.
       - Set ``etcd_version``, ``etcd_upgrade_through`` or ``proxy_version``.
     * - An archive from an ``http`` mirror needs a pinned checksum.
       - Add the printed line to ``etcd_release_checksums`` or ``proxy_release_checksums``.
     * - ``etcd_firewall`` opens the discovery service only to the hosts of the groups ``etcd`` and ``etcd_discovery``.
       - Open the ports with a rule of your own.

  None of these defaults restarts a member. When you upgrade:

  * Upgrade all controllers together.
  * Run ``quorum.etcd.site`` for each cluster, first with ``--check``. The dry run names what the new defaults will do,
    and the configurations that are now refused.
  * Run ``quorum.etcd.status`` before a scheduled check does, because new findings fail ``etcd_status_fail``.
  * If you have taken read access from a user, restart the members that have run since then. Open watches still receive
    new values.
  * If tasks of ``kv`` without ``no_log`` have written secrets, the secrets may be in the hosts' journals.
  * If your own tasks call the modules, replace the names that were removed.

  ``docs/reference/porting.md`` has all steps.
