---
breaking_changes:
  - etcd role - new serial numbers in ``etcd_revoked_certificates`` are refused with ``revocation-ineffective`` while
    the members trust a client CA for their peers, as after replacing the certificates of kubeadm or kubespray. Run
    ``quorum.etcd.site`` once with ``-e etcd_tls_new_authority=true``, which gives the peers their own CA.
  - etcd role - ``etcd_revoked_certificates`` is refused with ``revocation-ineffective`` on etcd 3.4 with
    ``listen-client-http-urls``, where gRPC ignores the list. Delete that setting, or upgrade to etcd 3.5.32 or newer.
  - client_certificate - if several clusters of one name have CA directories next to an inventory, an address alone no
    longer selects a cluster. If the task fails with "can mean several clusters", run ``quorum.etcd.site`` with the same
    inventory, which updates ``cluster.json``. If the inventory lacks the members, add the cluster's inventory file with
    ``-i``.
  - proxy role - a gRPC proxy whose own ``client-crl-file`` in ``proxy_settings`` lacks a revoked certificate is refused
    with ``revocation-ineffective``. Delete that setting, because the role now installs the list.
  - etcd role - the new finding ``ca-key-missing`` reports a CA directory without its keys, and fails a check with
    ``etcd_status_fail``. On a controller that only monitors the cluster, add it to ``etcd_accepted_findings``.
bugfixes:
  - etcd role - a CA with the serial number 0, as from older versions of kubeadm, no longer causes a Python warning. The
    plan advises a CA rotation instead.
  - client_certificate - the first dry run of a project no longer fails because an earlier play has not created the CA.
security_fixes:
  - proxy role - a gRPC proxy in your own play accepted revoked certificates. The role now installs the revocation list,
    and records the proxy, so that the new finding ``proxy-lacks-revocations`` names it after a revocation. Run the play
    of each gRPC proxy once. If that play has neither the cluster's inventory nor a task ``client_certificate``, set
    ``etcd_tls_dir`` for the proxy's host.
  - client_certificate - an application got a certificate from another cluster's CA if a host in its inventory had an
    address that this cluster's record still listed. If only the recorded addresses are outdated, the inventory file now
    decides.
  - etcd role - a reused address no longer leads to another cluster's CAs or snapshot copies, gives a copy the CAs of
    its original, or lets ``-e etcd_tls_dir`` delete another cluster's ``cluster.json``.
  - etcd role - a revoked certificate still passed the peer port if one CA signed the certificates of clients and peers.
    The new finding ``revocation-incomplete`` reports earlier revocations that a port does not check.
minor_changes:
  - etcd role - the finding ``release-has-bugs`` knows two further bugs of etcd's authorization, which 3.5.36, and
    3.5.37, 3.6.18 and 3.7.5 have fixed.
