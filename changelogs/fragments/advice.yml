---
bugfixes:
  - etcd role - a run fails if it leaves work undone. A run that had to repeat a cold start or the installation of
    certificates could succeed without starting or changing the members.
  - etcd role, dnsmasq role, proxy role - variables can read facts through ``hostvars``, including the facts of other
    members, in all playbooks. Such facts were undefined unless the play had gathered them.
  - etcd role - if etcd already runs under another unit than ``etcd_service``, the refusal and the summary name that
    server and ``quorum.etcd.adopt``, and no longer advise moving its files.
  - etcd role - the summary shows the remedies of all errors.
  - etcd role, server module - if etcd rejects a peer for its source address, as with a wildcard certificate without PTR
    records, the remedy names the ways to correct that.
  - etcd role, dnsmasq role - a failure of apt names the packages that were to be installed.
  - restore playbook - after a restore without an unreachable host, the summary advises ``quorum.etcd.site``. It advised
    repeating the restore, which could discard new writes.
