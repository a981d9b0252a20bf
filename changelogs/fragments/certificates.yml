---
breaking_changes:
  - >-
    etcd role - the certificates of members last as long as a CA that the collection has created. The first run replaces
    them, and restarts no member. A gRPC proxy restarts to load its certificate. To keep three years, set
    ``etcd_tls_member_lifetime`` to ``1095d``.
  - >-
    etcd role - the ``.gitignore`` of the CA directory excludes CA keys that are not encrypted, so new clones lack them.
    Keys that git already tracks stay tracked. To commit the keys, run with a vault password, or use ``git add
    --force``.
  - >-
    etcd role - a run that retires a CA is refused while a recorded application has no newer certificate. To retire the
    CA anyway, set ``etcd_allow_lockout``.
minor_changes:
  - >-
    etcd role - ``etcd_revoked_certificates`` revokes client certificates without a CA rotation.
  - >-
    etcd role - after the last step of a CA rotation, the summary names the addresses whose certificates the members
    have rejected.
  - >-
    client_certificate - the module records its certificates in the CA directory, returns ``serial_number``, and
    replaces a revoked certificate only with ``replace_revoked``. The status lists the recorded applications, and
    reports ``application-certificate-expiring``.
bugfixes:
  - >-
    etcd role, client_certificate - a certificate that expires together with its CA is no longer issued again and again.
security_fixes:
  - >-
    etcd role - a CA rotation without a vault password fails instead of replacing encrypted CA keys by unencrypted keys.
