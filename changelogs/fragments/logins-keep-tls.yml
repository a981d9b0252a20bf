---
security_fixes:
  - >-
    cluster_info, defragment, leader, member, snapshot, etcd role - if a task uses HTTPS, its password and token are no
    longer sent in clear text to HTTP URLs that the members advertise. This also applies to scheduled backups and
    ``etcd-away``, once ``quorum.etcd.site`` has run. Change the password if members have advertised HTTP URLs on a
    network that you do not trust. To log in at a member without HTTPS, add its URL to ``endpoints``.
  - discovery_token, discovery_token_info - with HTTPS endpoints, the login is no longer sent to a token's HTTP URL.
bugfixes:
  - >-
    modules, kv lookup, members inventory plugin - read the ``ETCDCTL_*`` variables as ``etcdctl`` does. Empty variables
    count as unset, ``ETCDCTL_USER`` is not split at a colon if ``ETCDCTL_PASSWORD`` has another password, and
    ``ETCDCTL_INSECURE_TRANSPORT=false`` selects TLS for ``HOST:PORT``.
  - >-
    etcd role - a change of ``etcd_tls`` from ``true`` directly to ``false``, with ``etcd_allow_downtime``, no longer
    fails because of an untrusted certificate.
