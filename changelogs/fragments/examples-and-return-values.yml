---
bugfixes:
  - discovery_token - also return ``exists``, ``full`` and ``usable`` on success, as documented.
  - >-
    member - the example now sets ``name``, without which etcd rejects the returned ``initial_cluster``, and can run
    in check mode.
  - auth, kv - correct the examples that made a following example fail.
trivial:
  - All modules document the return value ``remedy``.
  - Each Molecule scenario prepares what it needs, so that ``molecule test`` works in a fresh clone.
