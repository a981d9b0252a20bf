---
breaking_changes:
  - etcd role - a run refuses ``etcd_users`` if ``etcd_auth`` is unset and the cluster is new or has authentication off
    (``permissions-not-enforced``), because etcd then ignores the permissions. Set ``etcd_auth`` to ``true`` to enforce
    them, or to ``false`` to keep the previous behaviour.
security_fixes:
  - etcd role - a run that enables authentication in a running cluster, or takes read access from a user, restarts the
    members one at a time, because etcd keeps sending new values to open watches. If the quorum needs a member, the
    finding ``watches-open`` remains until a run has ``etcd_allow_downtime``. If you have taken access away with an
    earlier release, restart the members that have run since then.
minor_changes:
  - auth, role, user - warn that open watches continue if a change takes read access away.
  - status - list the users that ``etcd_users`` does not have, also in ``unlisted_users``.
