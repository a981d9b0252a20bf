---
minor_changes:
  - kv lookup, members inventory plugin - add the options ``cluster_id``, ``transport`` and ``validate_certs``, which
    were ignored before. The inventory plugin also takes ``timeout``, ``login_user`` and ``login_password``.
  - kv lookup, members inventory plugin - fall back to gRPC like the modules, and warn about unknown options.
  - kv lookup, members inventory plugin - log in with ``ETCDCTL_USER`` and ``ETCDCTL_PASSWORD`` unless the options set
    the login. Both variables were ignored before.
  - modules and plugins with ``endpoints`` - accept commas within a list item, empty items and a trailing comma.
  - modules with ``endpoints`` - warn which user logs in if both ``user`` and ``login_user`` are set.
  - snapshot - use the next endpoint if an endpoint does not answer.
bugfixes:
  - cluster_info - ``complete`` is false if the member list cannot be read, for example without a login. It was true
    even while a member was down. A task with ``wait_for=complete`` that relied on this now fails, and names the cause.
  - cluster_info - ``quorum`` and ``healthy`` are true if a linearizable read succeeds, even if the host cannot reach
    the other members. They were false before. Use ``complete`` to decide whether a member can be stopped.
  - cluster_info - fail if a wrong certificate or ``cluster_id`` prevents the health checks. The module succeeded with
    ``quorum=false`` before. The failed result still has all return values.
  - cluster_info, members inventory plugin - do not list a gRPC proxy as a member. ``members`` is empty then, and the
    inventory plugin fails unless another endpoint is a member.
  - cluster_info, member, etcd role - do not count a member as healthy because a gRPC proxy has answered for it.
  - member - fail if the only endpoint is a gRPC proxy. With ``state=absent``, the task succeeded and the member stayed.
  - leader, member, snapshot, usage_info - name wrong connection options at once, instead of waiting or reporting an
    outage. ``snapshot`` now also connects in check mode.
  - defragment - defragment the member that owns ``data_dir``, instead of the member at the first endpoint. The module
    now fails if no endpoint leads directly to that member, or if ``cluster_id`` differs.
  - auth, defragment - accept endpoints of the form ``HOST:PORT``.
  - discovery_token, discovery_token_info - accept a space after a comma in ``endpoints`` with ``protocol=v2``.
  - snapshot - fail if the cluster does not have the ID in ``cluster_id``. The option was ignored before.
  - snapshot - report a gRPC proxy as such, instead of failing with a ``KeyError``.
  - snapshot - compare the snapshot with the members that the host can reach, also at ``endpoints``. If no advertised
    client URL was reachable, the module waited for several timeouts, and returned ``proven=false``.
  - snapshot - make ``validate_certs=false`` work with etcdctl 3.4.
  - modules with ``endpoints`` - do not repeat a password from the URL of an endpoint in the result. ``snapshot`` now
    rejects such a URL like the other modules.
  - modules with ``endpoints`` - fix a rare ``AssertionError`` when several members are queried over gRPC at once.
