---
minor_changes:
  - >-
    roles, modules - a long task prints one line of progress for each host at a time. The lines come after 30 seconds,
    after 1, 2, 4 and 8 minutes, and then every 5 minutes.
  - playbooks - the summary has one action on each line of ``done``, ``not done`` and its other lists of work.
  - >-
    etcd role, proxy role, status playbook - plans, findings and refusals count revoked certificates if there are more
    than three, instead of listing their serial numbers.
bugfixes:
  - playbooks - the summary no longer says that a DNS host was changed several times if several of its records changed.
trivial:
  - tests - add ``make release-soak``, a fixed sample for each release, and ``make rotation`` for the other soak tests.
