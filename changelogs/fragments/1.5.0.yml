---
release_summary: >-
  This release keeps a cluster safe when its machines differ from the inventory, for example when previous members
  return after a restore, when somebody has changed the member list by hand, or when a copy of the project is outdated.
  Fencing no longer requires a standby data center, and the modules work better with clusters that others have built.
  Read ``docs/guides/upgrading-the-collection.md`` before you upgrade, because some results have been corrected, such as
  ``complete`` of ``cluster_info``.
