---
bugfixes:
  - >-
    etcd role - a voter that cannot rule out a failover keeps checking, and starts when the doubt ends. It stayed down
    after a passing problem, such as a wrong clock on another host.
  - >-
    etcd role - fencing stops a member at the first answer from a newer cluster. An address that dropped packets delayed
    the stop by up to 80 seconds.
  - >-
    etcd role - report the address of a lost member even if its name is in use again at another address. To drop the
    address, name it as ``HOST:PORT`` in ``etcd_remove_members``.
  - >-
    failover playbook - refuse to run if the primary data center answers with a quorum on its peer ports, even if no
    standby member is running and Ansible cannot log in to the primary.
security_fixes:
  - >-
    etcd role - if a cluster got TLS after a restore or a failover, a server without a certificate at a previous
    member's address could stop the cluster. Fencing now queries these addresses with TLS.
