---
bugfixes:
  - unadopt playbook - treat an empty ``etcd_gate_timeout``, ``etcd_start_timeout``, ``etcd_allow_downtime`` or
    ``etcd_verify_ports`` as unset, as the playbook ``site`` does.
  - reboot and unadopt playbooks - connect with the files in ``etcd_connect_ca_path``, ``etcd_connect_client_cert`` and
    ``etcd_connect_client_key``.
  - etcd role - explain that ``etcd_datacenter`` counts as not set if its value is ``no``, ``0`` or a similar word.
