---
minor_changes:
  - >-
    peer_ports - add the options ``resolves``, ``resolve_timeout``, ``server_pid``, ``listening``, ``names_only`` and
    ``client_urls``.
  - >-
    server - add the options ``verify_ports``, ``peer_check``, ``excused_peers`` and ``repairs_connections``, the phase
    ``check``, and the return value ``peer_urls``.
  - server_info - add the option ``verify_ports``, and the return values ``links`` and ``files.client_files``.
bugfixes:
  - >-
    etcd - a peer URL that the other members cannot resolve or reach no longer takes the cluster down. The URL is tested
    before it enters the member list, and a member whose move fails gets its previous URL back.
  - >-
    etcd, reboot - a restart, a join or a reboot is only complete once the member and the other voters have connected to
    each other. Otherwise the run stops before the next member, and rolls back if it can.
  - >-
    etcd, reboot - a member is not stopped if it could not reconnect to its peers, for example after their certificates
    were replaced with unusable files. The same applies to ``etcd-away``.
  - etcd - a voter is no longer left at a new client URL that cannot be reached.
  - etcd - roll back in time if the new server rejects its peers because of a name restriction or a revocation list.
  - etcd - do not advise downtime if a running member only seems to be down because its client URL cannot be reached.
  - etcd - a new peer URL no longer promotes a standby member.
  - etcd - a rollback after a change of ``etcd_user`` gives the data back to the previous user.
  - >-
    etcd - refuse an ``etcd_backup_dir`` or ``etcd_release_dir`` that is the data directory. The directory was given to
    root, after which no member could start.
  - etcd - name ``etcd_service`` or ``etcd_config_dir`` as the cause if the variable has changed for a running member.
  - etcd - write new ``etcd_connect_*`` paths to ``etcdctl.env`` at once, instead of at the next restart.
