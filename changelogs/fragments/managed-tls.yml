---
security_fixes:
  - etcd role - ``client-cert-auth``, ``trusted-ca-file``, ``client-crl-file`` and their forms for peers no longer turn
    TLS off for a new cluster. A cluster that was created with such a setting stays without TLS, and each run warns
    about the setting. To enable TLS, begin with ``etcd_tls=optional``.
minor_changes:
  - etcd role - ``etcd_tls=true`` accepts ``client-cert-auth=true``, ``client-crl-file``, their forms for peers, and
    ``https`` URLs in ``etcd_settings``. The members' certificates include the names in ``advertise-client-urls``.
  - etcd role - refuse to create an empty cluster with TLS settings that cannot take effect, such as
    ``client-cert-auth`` or ``cert-file`` without an ``https`` URL.
