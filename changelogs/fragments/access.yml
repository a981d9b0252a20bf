---
security_fixes:
  - >-
    etcd role - a changed password or login method of ``root``, or of a user with read access, now restarts the members
    one at a time. Watches that were opened with the previous credentials kept receiving new values. If a restart would
    interrupt writes, the finding ``watches-open`` remains until you run ``site`` with ``etcd_allow_downtime``. If you
    have changed a leaked password with an earlier release, restart the members that have run since then.
breaking_changes:
  - >-
    restore_keys, restore playbook - a key that had a lease in the backup, and is now missing or no longer attached to
    that lease, is listed in ``expired`` and left out, even if the lease still exists. Restoring such a key took a
    released lock again. To restore these keys, such as deleted service registrations, set ``expired`` or
    ``etcd_restore_keys_expired`` to ``true``, with prefixes that contain no locks.
  - >-
    etcd role, client_certificate - a path below ``pki`` or ``backups`` that does not exist no longer stands for the
    same path below ``.etcd``. If ``authority``, ``etcd_tls_dir``, ``etcd_backup_fetch_dir`` or ``etcd_restore`` has
    such a path, insert ``.etcd/``, as in ``.etcd/pki/etcd``. Directories that still are at their earlier place stay in
    use.
minor_changes:
  - >-
    roles - the task that gathers facts, and the turns of hosts without a step, report ``ok`` instead of ``skipping``,
    because ansible-core deprecates the return value ``skipped``.
  - auth - return ``access_reduced``.
  - auth, user - also warn of open watches if a password or a login method changes.
bugfixes:
  - etcd role - the members no longer restart only because the plan could not read the users.
  - >-
    release, discovery_token, discovery_token_info, alert remedies - with Python 3.13 or newer and ansible-core 2.17 or
    newer, accept a mirror, registry, discovery service or Alertmanager whose CA lacks the key usage extension, as etcd
    does.
  - etcd role - a client with a rejected certificate no longer causes a remedy about the certificates of peers.
  - restore, restore_keys - report a damaged Zstandard entry of a zip file as a damaged backup, instead of as a bug.
