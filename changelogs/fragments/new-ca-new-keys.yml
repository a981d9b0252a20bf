---
security_fixes:
  - etcd role, client_certificate - a CA rotation replaces the private keys of members and applications. The new CA
    used to certify the previous keys, so a leaked key kept working with the new certificate. If you have rotated the
    CA because a key had leaked, rotate it again.
  - etcd role, client_certificate - a run from an outdated copy of the CA directory no longer makes members or
    applications trust a retired CA again. The role refuses with the code ``authority-retired``.
minor_changes:
  - certificate_files - add the option ``replace_keys``, which replaces a private key together with its certificate.
bugfixes:
  - etcd role - one run repairs expired certificates. The run waits for etcd's HTTP gateway to reconnect, instead of
    failing with the advice to set ``etcd_python_client``.
