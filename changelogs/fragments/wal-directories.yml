---
bugfixes:
  - restore - a missing parent of ``wal-dir`` is created for etcd's user, so that the member can be replaced later.
  - restore - refuse a disk that is mounted at ``member/wal``, which the restore moved aside with the previous data.
  - site - warn before the first start of a member whose WAL a restore could not replace.
