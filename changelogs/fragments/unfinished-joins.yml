---
minor_changes:
  - discovery_token_info - return ``environment``, with which the missing members of an unfinished bootstrap can start.
bugfixes:
  - >-
    discovery_token - if only some members have registered, the remedy now says how to finish the bootstrap, or to stop
    these members before another token is used. The playbook in the guide to the modules can be repeated in that case.
  - >-
    member, cluster_info, leader - messages show the peer URLs of a member that has never started. A promotion by name
    reports such a learner instead of a wrong name.
