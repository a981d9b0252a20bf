---
bugfixes:
  - etcd role - a cold start was refused with ``quorum-lost`` if the only running member had missed the removal of a
    voter, although the remaining voters had a quorum.
