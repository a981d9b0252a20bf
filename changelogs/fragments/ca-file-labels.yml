---
bugfixes:
  - >-
    etcd role, server - the start check ``tls-file-unusable`` now detects certificate requests in a CA file, and
    certificates with OpenSSL's trust settings. etcd exits with both. The status reports such a file as
    ``start-blocked``.
