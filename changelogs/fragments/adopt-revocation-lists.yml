---
security_fixes:
  - adopt playbook - keep your own ``client-crl-file`` and ``peer-crl-file`` of a cluster that has the collection's
    certificates. The inventory lacked these settings, so the next run let revoked certificates in again.
