---
breaking_changes:
  - restore playbook, etcd role - ``etcd_restore_keys_overwrite`` has no default any more. If keys have a different
    value than in the backup, the run lists them and changes nothing. Set the variable to ``false`` to keep the current
    values, or to ``true`` to keep the previous behavior.
  - restore_keys - ``overwrite`` has no default any more, and the module fails without a change if keys have a different
    value than in the snapshot. Set the option to ``true`` to keep the previous behavior.
  - restore playbook, restore_keys - keys whose lease has ended, such as released locks, are listed and left out. To
    restore them without a lease as before, set ``etcd_restore_keys_expired`` or the option ``expired`` to ``true``.
    A deleted key whose lease still exists is restored with that lease.
