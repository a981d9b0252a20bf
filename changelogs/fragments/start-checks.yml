---
bugfixes:
  - server - before a restart, do not take a wildcard such as ``*.prod.example.com`` in a peer certificate as valid for
    the name ``etcd1.prod``.
  - server - refuse to restart a member with etcd 3.6 or newer if that version cannot read the member's revocation list,
    and print the command that converts a list in PEM format.
  - server - do not roll back to the previous minor version if no member answers, but the database shows that the
    cluster has been upgraded.
  - server - a member with the container option ``--userns=host`` can restart again if Docker runs with
    ``userns-remap``.
    This was a regression in 1.3.0.
  - status playbook - no longer report ``start-blocked`` for a file that an unmanaged container has in its image.
  - status playbook - report that etcd 3.4 is affected by GHSA-xg4h-6gfc-h4m8 and GHSA-6vch-q96h-7gc3.
