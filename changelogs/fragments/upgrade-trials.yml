---
bugfixes:
  - etcd role - without ``etcd_tls``, a run no longer turns TLS off for members that have the collection's certificates
    and your own ``peer-trusted-ca-file``. The run is refused until you remove that setting.
  - etcd role - the plan says that a new backup schedule stores the password of ``etcd_auth_user`` on the hosts, and a
    dry run says that the CA keys will be encrypted.
  - etcd role - the remedy of ``peer-name-unresolved`` says that a container needs a restart after ``/etc/resolv.conf``
    was corrected.
