---
release_summary: >-
  This release fixes regressions of 1.3.0, most of which refused configurations that work. It also keeps a cluster
  manageable after the loss of a member, a DNS host or the discovery service, and makes plans and summaries clearer.
  Read ``docs/guides/upgrading-the-collection.md`` before you upgrade, because some runs now have the outcome
  ``refused`` instead of ``failed``.
