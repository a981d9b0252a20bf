---
breaking_changes:
  - The internal modules ``peer_ports``, ``run_module`` and ``validate``, the lookups ``dns_hosts``, ``dns_usage`` and
    ``required_group``, and the filter ``typed`` can now change in any release, like all other internal plugins. Use the
    collection's roles and playbooks instead of calling these plugins.
  - cluster_info - fail if ``endpoints`` is empty, like the other modules, instead of reporting an unhealthy cluster
    without members. Name at least one endpoint.
  - Modules no longer look for a missing ``ca_path``, ``client_cert`` or ``client_key`` in ``.etcd/pki`` if the path
    names ``pki``. The inventory plugin ``members`` no longer does so either, and no longer tries the working directory.
    Correct the paths.
  - Runs no longer wait for simultaneous runs of version 1.0.0 or earlier, and a run without root privileges no longer
    waits for a run as root. Upgrade all controllers together.
  - The ``etcd-away`` of version 1.0.0 can no longer stop the member of another cluster that this version manages on the
    same machine. Run ``site`` for all clusters that share a machine. That restarts no member.
removed_features:
  - server - remove the aliases ``definition``, ``gated``, ``together`` and ``handover``, and ``action=settle``. Write
    ``unit``, ``wait_for_quorum``, ``simultaneous``, ``transfer_to`` and ``action=sync_files``. Read the return value
    ``rolled_back`` instead of ``put_back``.
  - proxy - remove the alias ``definition``. Write ``unit``.
  - resolv_conf - remove the alias ``prove``. Write ``verify_names``.
  - leader - remove the return value ``former``. Read ``previous``.
  - server_info - remove the return values ``server.files.definition`` and ``server.files.former``. Read
    ``server.files.unit`` and ``server.files.previous``.
  - server_info - remove the option ``backup_digest``, which had no use. Delete it from your tasks.
  - required_group - remove the option ``instead``, which no playbook of the collection uses.
bugfixes:
  - server_info - without ``schedule_digests``, ``server.backup.current`` is always false. It was true for a disabled
    timer.
