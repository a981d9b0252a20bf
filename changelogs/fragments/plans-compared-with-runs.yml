---
trivial:
  - tests - compare the plan of a dry run with the effects of the real run, for each variable of the role ``etcd``.
