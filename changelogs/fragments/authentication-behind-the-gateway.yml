---
bugfixes:
  - modules - authentication could appear to be disabled if the common name in a member's server certificate was the
    name of an etcd user with read access. The module ``auth`` then failed with ``state=enabled``, and did nothing with
    ``state=disabled``. Managed server certificates have no common name, and were not affected.
