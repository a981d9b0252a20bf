---
minor_changes:
  - >-
    etcd and proxy roles - a new cluster or proxy without a version gets etcd 3.7.5, and upgrades pass through 3.5.37
    and 3.6.18. Running clusters keep their version. If the sources lack one of these releases, the run warns, and uses
    3.7.3, 3.5.35 or 3.6.16 as before.
  - release - the warning about an unpinned checksum prints the line to add to the inventory.
  - image - in check mode, ``reason`` in ``attempts`` says if a registry could not be checked.
