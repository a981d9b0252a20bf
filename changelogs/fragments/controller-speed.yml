---
minor_changes:
  - etcd role - the controller needs less CPU time for each host, because it prepares the host tool once for each run.
