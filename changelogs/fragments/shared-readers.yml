---
bugfixes:
  - etcd role - write the expiry metric for your own certificates too, so that the alert ``etcdCertificateExpires`` covers them.
  - etcd role - check ``client-cert-file`` and ``peer-client-cert-file`` before a server starts with them.
  - status playbook - report the expiry of ``client-cert-file`` and ``peer-client-cert-file``, and name the file that expires.
  - etcd role - understand all of etcd's spellings of a boolean setting, such as ``ETCD_PEER_AUTO_TLS=True`` on an unmanaged server.
