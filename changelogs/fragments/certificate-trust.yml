---
security_fixes:
  - >-
    The CA signed every name in a member's present certificate, whoever had signed that. Names are now kept only from
    a certificate that verifies against a known CA, and the plan lists the names that new certificates add or omit. A
    CA that the collection did not create signs a host's own host name only if the inventory has it; add other names
    to ``etcd_tls_names``.
  - >-
    A host that reported another cluster's ID or CA files got certificates from that cluster's CA. If the inventory
    file is renamed and all addresses change at the same time, the run now asks for ``etcd_tls_dir``.
  - >-
    Files of trusted CAs on members are compared by content and repaired, and a CA that only one member trusts is no
    longer copied to the controller and the other members.
  - >-
    Root owns the members' certificates and keys, and the service reads the keys through ``etcd_group``. The next run
    corrects existing files without a restart. Remove users from that group who must not read the keys.
  - >-
    client_certificate - an application that owned a directory in ``path`` could get the private key of another
    application through a symbolic link.
  - >-
    server_info - a private key in the same file as a certificate is no longer returned.
  - >-
    Local users can no longer block certificate changes by locking the directory, and the wait for another run is
    limited.
  - >-
    With several vault identities, the keys of the CAs were encrypted with the first one. They now use
    ``ANSIBLE_VAULT_ENCRYPT_IDENTITY``, which is required in this case. Use ``ansible-vault rekey`` for existing keys.
