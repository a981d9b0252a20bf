---
bugfixes:
  - etcd role - if a member is not in the inventory, say that the inventory may be outdated, name the member below the
    summary's table, and no longer call the member dead when a run removes it.
