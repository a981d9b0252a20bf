---
bugfixes:
  - >-
    proxy role - a gRPC proxy whose server certificate is not from a CA in ``proxy_server_ca_path``, as in the role's
    README, exited every six seconds while the run succeeded. Such a proxy now advertises no URL, and so lists the real
    members. If a proxy exits because it cannot connect to its ``proxy_advertise_url``, the run fails.
  - >-
    etcd role - with an unfinished upgrade over several minor versions, a cold start without one of the members no
    longer asks for ``etcd_allow_downtime``, and no longer announces steps that the run cannot take.
  - >-
    etcd role - the plan says that ``etcd_tls_new_authority`` has no effect in the run that replaces the certificates of
    another tool.
  - restore - a restore without one of the hosts records the new cluster ID in the CA directory's ``cluster.json``.
  - >-
    etcd role - ``etcdctl.env`` and the note about tolerated failures include the members that have no host in the
    inventory.
