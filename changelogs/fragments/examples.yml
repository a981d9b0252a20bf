---
minor_changes:
  - examples - every example has a ``site.yml``, and the example ``two-clusters`` shows an inventory with several
    clusters.
bugfixes:
  - examples - all examples except ``kubernetes`` and ``local`` set ``auto-compaction-retention``, and only ``local``
    has a fixed ``etcd_bootstrap_token``. If you have copied an example, make the same changes. A new setting causes a
    rolling restart, whereas the removal of the token restarts no member.
