---
breaking_changes:
  - etcd role - a run refuses ``etcd_users`` if ``etcd_auth`` is unset and the cluster is new or has authentication off
    (``permissions-not-enforced``), because etcd then ignores the permissions. Set ``etcd_auth`` to ``true`` to enforce
    them, or to ``false`` to keep the previous behaviour.
  - etcd role - a new cluster whose peers would listen on the network without TLS is refused (``peer-port-open``) unless
    ``etcd_tls`` is ``false``. An ``http`` URL in ``etcd_settings``, or certificates only for clients, opened the peer
    port without notice. Set ``etcd_tls`` to ``false`` to keep the previous behaviour. Existing clusters keep their
    mode.
  - etcd role - the finding ``open-to-anyone`` also reports a peer port that needs no certificate, even with
    authentication, and then fails ``etcd_status_fail``. Enable TLS, or add the code to ``etcd_accepted_findings``.
  - etcd role - ``etcd_proxy_kind=grpc-proxy`` is refused with authentication (``proxy-shares-cache``), because the
    proxy answers all users from one cache. Use ``gateway``, or set ``etcd_proxy_allow_shared_cache`` to keep the proxy.
  - proxy role and module - a gRPC proxy with ``proxy_client_cert`` must have ``proxy_server_cert`` and
    ``proxy_server_ca_path``, because every local user could use its certificate. A gRPC proxy is also refused if its
    members have authentication, and a new gRPC proxy if no member answers. To keep the previous behaviour, set
    ``proxy_allow_anonymous_clients`` and ``proxy_allow_shared_cache``, which are ``allow_anonymous_clients`` and
    ``allow_shared_cache`` in the module.
  - etcd role - ``etcd_firewall`` opens the ports of the discovery service only to the addresses that the inventory has
    for the groups ``etcd`` and ``etcd_discovery``. Existing rules stay, so delete a rule for all sources yourself. If a
    member connects from another address, set its ``etcd_address``, or open the port with a rule of your own.
security_fixes:
  - etcd role - a run that enables authentication in a running cluster, or takes read access from a user, restarts the
    members one at a time, because etcd keeps sending new values to open watches. If the quorum needs a member, the
    finding ``watches-open`` remains until a run has ``etcd_allow_downtime``. If you have taken access away with an
    earlier release, restart the members that have run since then.
minor_changes:
  - auth, role, user - warn that open watches continue if a change takes read access away.
  - status - list the users that ``etcd_users`` does not have, also in ``unlisted_users``.
  - status - the finding ``backup-metrics-missing`` reports a host without ``etcd_backup_metrics_dir`` if another
    member's host has that directory. Install node_exporter there, or add the code to ``etcd_accepted_findings``.
bugfixes:
  - etcd role - a plan that changes the members names the new endpoints, even if no client is connected to a member that
    leaves.
  - etcd role - the summary says how often a member has restarted in a run with several plans.
  - release - the error for a mismatch with a pinned checksum says how to accept your own build.
