---
trivial:
  - etcd role - the controller prepares the host tool once for each run, instead of once for each host and turn.
