---
minor_changes:
  - etcd role - add ``etcd_skip_start_checks``, which turns the listed start checks into warnings for one run. The
    module ``server`` has the option ``skip_start_checks``, and ``etcd-away`` has the flag ``--skip-start-checks``.
  - etcd and dnsmasq roles - the refusals of the quorum gate, the start checks, the connection checks and the DNS checks
    have codes, which the failed task returns in ``refusals``.
  - etcd role - with ``etcd_verify_ports=false``, the plan only warns if a peer would reject a member's new
    certificates, and the playbook ``unadopt`` does not test the certificates of the previous unit.
bugfixes:
  - outcome callback - report ``refused`` instead of ``failed`` if the quorum gate, a start check, a connection check or
    a DNS check stops a step before the step has changed its host.
