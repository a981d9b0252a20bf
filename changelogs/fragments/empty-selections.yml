---
bugfixes:
  - history - warn about a key prefix, a user or a cluster ID that matches nothing, and suggest what was probably meant.
  - site, restore - note a name in ``etcd_remove_members`` that leaves no host out of a new or restored cluster.
  - site, destroy - warn if a named member or cluster is skipped because no host of its cluster is in the run.
  - stop, unadopt - name each host on which there is no server to stop or to return.
  - adopt - note a host whose only server is described although ``etcd_service`` names another unit.
  - unadopt - a member in a Procfile is refused as not adopted, instead of causing an error about ``procfile_dir``.
