---
bugfixes:
  - unadopt playbook - stop if a host becomes unreachable while its member is returned. The playbook continued with the
    next member.
