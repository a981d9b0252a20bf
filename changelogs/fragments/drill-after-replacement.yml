---
bugfixes:
  - restore playbook - on empty machines that a drill without ``etcd_restore_as`` had used, a restore took the drill's
    backups without asking if production had since been restored or had failed over, and its previous backups had
    expired. The restore now asks for the ID.
