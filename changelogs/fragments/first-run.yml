---
minor_changes:
  - site - the run that creates a cluster records the cluster's ID in ``cluster.json``, so that you can commit the
    project without a second run.
  - server - return ``cluster_id`` after a bootstrap.
bugfixes:
  - site, status - do not report that the directory of a new cluster lacks the CA that the members trust, and do not
    skip the check of the CA keys for that reason.
    This was a regression in 1.3.0.
  - roles - name the role's variables instead of a module's options in remedies, such as ``etcd_release_dir`` instead of
    ``dest``.
  - release - say how to use a mirror that has a private CA or needs a login.
  - dnsmasq, proxy, resolv_conf - if a change needs root privileges that the task lacks, say so before any change, also
    in check mode.
  - playbooks - ask for ``--become`` before any change if a run lacks the root privileges that it needs (refusal
    ``not-root``). Previously, the summary could report a healthy cluster as down, and offer a restore.
