---
bugfixes:
  - etcd role - write the expiry metric for your own certificates too, so that the alert ``etcdCertificateExpires``
    covers them.
  - etcd role - check ``client-cert-file`` and ``peer-client-cert-file`` before a server starts with them.
  - status playbook - report the expiry of ``client-cert-file`` and ``peer-client-cert-file``, and name the file that
    expires.
  - etcd role - understand all of etcd's spellings of a boolean setting, such as ``ETCD_PEER_AUTO_TLS=True`` on an
    unmanaged server.
  - "status playbook - show why a server has exited if it has ``log-format: console``, or logs in the text format of
    etcd 3.4."
  - etcd role - an adoption no longer assumes that an empty ``Requires=`` or ``After=`` removes a unit's dependencies.
  - server - before the leader stops, prefer the voter with the smallest lag among equally suitable voters.
