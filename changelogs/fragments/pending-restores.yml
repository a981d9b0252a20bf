---
minor_changes:
  - status, site - report the findings ``fencing-stopped``, ``fencing-incomplete`` and ``restore-pending``, which make
    ``etcd_status_fail`` fail the status.
  - restore, failover - the summary of a failed run says if the restore is pending.
  - restore - if a restore may be a drill, its plan names ``etcd_restore_as``.
bugfixes:
  - restore, site - a restore, or a run that completes a failed restore, could stop a previous cluster that served
    clients again, and lose its writes. The run now asks the members that the restore leaves out, and is refused as
    ``data-would-be-lost`` if they serve, unless you set ``etcd_allow_data_loss``. While a restore is pending,
    ``etcd_restore_as=replacement`` does not override that refusal.
  - site - after a failed restore, the refusal ``clusters-mixed`` also offers to keep the previous cluster.
  - restore, failover - ``survivors@ID`` could choose a later restore of the named cluster. Data with exactly that ID
    now takes precedence.
  - restore - a repeated restore could record members that have fencing as members without fencing.
  - restore - if the old machines returned after a recovery without ``etcd_restore_as``, a drill with
    ``etcd_restore_as=copy`` used their backups without asking. The drill now asks for the cluster ID.
  - restore - a dry run now ends with ``etcd_allow_data_loss`` whenever the real run needs it, and the summary of a
    drill no longer advises restarting the applications or erasing the original's members.
  - etcd role - the unit that watches a member with fencing now returns after ``SIGTERM``. The next run replaces that
    unit without restarting the member.
  - restore, failover - if a run failed before the restore had taken effect, its summary still said that fencing would
    stop the previous members. The summary now says that the previous cluster may serve clients.
  - site - if an interrupted restore had left data on a new host, the refusal ``unmanaged-member-down`` advised starting
    a server that never existed. The refusal now names the pending restore.
