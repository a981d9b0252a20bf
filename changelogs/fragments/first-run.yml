---
minor_changes:
  - site - the run that creates a cluster records the cluster's ID in ``cluster.json``, so that you can commit the
    project without a second run.
  - server - return ``cluster_id`` after a bootstrap.
bugfixes:
  - site, status - do not report that the directory of a new cluster lacks the CA that the members trust, and do not
    skip the check of the CA keys for that reason.
