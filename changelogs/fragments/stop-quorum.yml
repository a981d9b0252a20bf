---
breaking_changes:
  - stop playbook, etcd role - with ``--limit``, the run asks for a confirmation if a cluster would lose its quorum, or
    if its other members cannot be checked. Set ``etcd_stop`` to ``true`` to stop without a question as before.
