---
bugfixes:
  - backup_schedule - with ansible-core 2.22, ``--diff`` shows the timer and the configuration instead of
    ``$REDACTED$``.
