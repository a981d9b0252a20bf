---
bugfixes:
  - unadopt playbook, server - do not restart a running member that reaches too few voters for a quorum. The run is
    refused with ``unadopt-needs-quorum``. A failure no longer blames the previous unit if the quorum is missing, or if
    the server is not healthy with the collection's unit either.
  - unadopt playbook - correct the wording of the summary for several members.
  - site playbook - name the promotion of an existing learner in the plan and the summary, which only reported a start.
  - site, status playbooks - the remedy for a peer name that does not resolve also covers a wrong ``/etc/resolv.conf``.
  - site playbook - the refusal ``member-data-lost`` no longer says both that a member may not have finished its first
    start, and that the member has joined the cluster.
