---
security_fixes:
  - >-
    etcd role - a changed password or login method of ``root``, or of a user with read access, now restarts the members
    one at a time. Watches that were opened with the previous credentials kept receiving new values. If a restart would
    interrupt writes, the finding ``watches-open`` remains until you run ``site`` with ``etcd_allow_downtime``. If you
    have changed a leaked password with an earlier release, restart the members that have run since then.
minor_changes:
  - auth - return ``access_reduced``.
  - auth, user - also warn of open watches if a password or a login method changes.
bugfixes:
  - etcd role - the members no longer restart only because the plan could not read the users.
