---
breaking_changes:
  - >-
    ``etcd_start_empty`` no longer confirms that the CAs in ``.etcd/pki`` belong to the cluster, so a fresh clone with
    new machines asks. For a cluster that is rebuilt regularly, move ``.etcd/pki/etcd`` to a directory such as
    ``.etcd/pki/staging``, and name that directory in ``etcd_tls_dir`` and in the option ``authority`` of
    ``client_certificate``. If the project began as a copy of another cluster's project, delete the copied directory
    instead, and rotate the CAs of the other cluster.
  - >-
    In a fresh clone or a moved project, a restore on new machines asks whether the CAs in ``.etcd/pki`` belong to the
    cluster. Add ``-e etcd_restore_as=replacement``, or ``-e etcd_restore_as=copy`` for new CAs.
security_fixes:
  - >-
    A copy or a fork of a project no longer gets the original's CAs through ``etcd_start_empty`` or a restore. The
    certificates of the copy's members gave access to the original cluster.
bugfixes:
  - >-
    ``etcd_start_empty`` yields to signs of data on hosts without a configuration, such as a database whose WAL disk is
    not attached yet.
  - >-
    ``etcd_start_empty`` starts no second cluster beside a rebuilt cluster whose ID the record lacks. A server with a
    certificate from the cluster's own CA at a recorded address now causes the refusal ``cluster-lost``.
  - >-
    If all voters were on empty machines and a standby member still had the data, ``site`` created an empty cluster
    without consent. The run is now refused with ``cluster-lost``.
