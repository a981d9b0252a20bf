---
breaking_changes:
  - etcd role - new serial numbers in ``etcd_revoked_certificates`` are refused with ``revocation-ineffective`` while
    the members trust a client CA for their peers, as after replacing the certificates of kubeadm or kubespray. Run
    ``quorum.etcd.site`` once with ``-e etcd_tls_new_authority=true``, which gives the peers their own CA.
  - etcd role - ``etcd_revoked_certificates`` is refused with ``revocation-ineffective`` on etcd 3.4 with
    ``listen-client-http-urls``, where gRPC ignores the list. Delete that setting, or upgrade to etcd 3.5.32 or newer.
security_fixes:
  - etcd role - a revoked certificate still passed the peer port if one CA signed the certificates of clients and peers.
    The new finding ``revocation-incomplete`` reports earlier revocations that a port does not check.
minor_changes:
  - etcd role - the finding ``release-has-bugs`` knows two further bugs of etcd's authorization, which 3.5.36, and
    3.5.37, 3.6.18 and 3.7.5 have fixed.
