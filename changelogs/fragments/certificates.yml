---
breaking_changes:
  - >-
    etcd role - the certificates of members last as long as a CA that the collection has created. The first run replaces
    them, and restarts no member. To keep three years, set ``etcd_tls_member_lifetime`` to ``1095d``.
  - >-
    etcd role - the ``.gitignore`` of the CA directory excludes CA keys that are not encrypted, so new clones lack them.
    Keys that git already tracks stay tracked. To commit the keys, run with a vault password, or use ``git add --force``.
bugfixes:
  - >-
    etcd role, client_certificate - a certificate that expires together with its CA is no longer issued again and again.
security_fixes:
  - >-
    etcd role - a CA rotation without a vault password fails instead of replacing encrypted CA keys by unencrypted keys.
