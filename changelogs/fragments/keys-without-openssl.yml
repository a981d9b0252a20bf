---
bugfixes:
  - certificate_files - a member with TLS can now be set up on a host without ``openssl``. ``ssh-keygen``, which the
    module uses instead, refused to read the member's keys because of their permissions.
