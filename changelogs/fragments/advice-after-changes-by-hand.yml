---
bugfixes:
  - restore playbook - if the quorum has returned, the refusal ``quorum-present`` names the members that are no longer
    in the inventory. Its previous advice made their replacements join as well.
  - etcd role - the refusal ``member-cannot-be-spared`` names absent hosts that could join first, instead of only
    offering downtime. A plan no longer claims that the quorum holds if that depends on an unreachable host.
  - status playbook - show the peer URL of a member that was added by hand and has never started, and how to remove it.
