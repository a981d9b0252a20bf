---
bugfixes:
  - restore playbook - warn before any data is replaced, and in a dry run, if the backup does not accept the inventory's
    login. The plan no longer promises to set the root password, and the remedy covers a lost previous password.
