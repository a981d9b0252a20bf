---
bugfixes:
  - adopt playbook - the inventory for a cluster that the collection manages keeps its backup schedule, name,
    directories, deployment and container options. The playbook says where on the hosts the secrets are, and runs fail
    until you have supplied them. Before, the next run ended the backups and deleted the stored restic password.
