---
breaking_changes:
  - etcd role - a run refuses ``etcd_users`` if ``etcd_auth`` is unset and the cluster is new or has authentication off
    (``permissions-not-enforced``), because etcd then ignores the permissions. Set ``etcd_auth`` to ``true`` to enforce
    them, or to ``false`` to keep the previous behaviour.
