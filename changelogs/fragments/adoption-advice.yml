---
minor_changes:
  - etcd role - add ``etcd_connect_ca_path``, ``etcd_connect_client_cert`` and ``etcd_connect_client_key``, for clusters
    whose server certificates have another CA than their client certificates.
  - etcd role - warn about a value that ends with a comment of an INI inventory, and about a user whose name is too long
    for a client certificate.
  - kv lookup - accept ``login_user`` and ``login_password``, as the modules do.
security_fixes:
  - etcd role - a renewed CA certificate keeps its name constraints and extended key usage.
bugfixes:
  - adopt playbook - recognise standby members and write ``etcd_datacenter``, instead of advising to promote them.
  - adopt playbook - adopt members whose certificates lack ``127.0.0.1`` or whose log file is in a volume, explain how
    to rename members with the same name, and no longer fail with ``--user`` on ansible-core 2.19.
  - site playbook - refuse hosts that serve as separate clusters with the same ID with ``clusters-mixed``, for example
    after ``etcdutl snapshot restore`` on each host. ``etcd_replace_members`` makes them one cluster again.
  - site playbook - a suggested ``etcd_replace_members`` keeps the names that were already given.
