---
bugfixes:
  - site playbook - start members that are listed but have never started one at a time. With etcd older than 3.6, two
    such members could block each other until the run failed, for example after an interrupted bootstrap of five
    members.
  - site playbook - do not use the discovery service or the SRV records to start a member that is already listed, or to
    resume a bootstrap. With discovery, such a run left an unused token at the service and failed with ``'' is not a
    valid discovery token``, for example after an interrupted join.
