---
minor_changes:
  - >-
    site - ``etcd_start_empty`` also replaces a cluster whose data directories were emptied, if the run observes all
    hosts, and no host runs etcd or shows a sign of data. The refusal ``quorum-lost`` names this consent, or says why
    it does not apply.
  - >-
    playbooks - if the group ``etcd`` has no hosts, the error shows ``-e etcd_inventory_group``, and how an inventory
    plugin builds that group.
breaking_changes:
  - >-
    site - ``etcd_start_empty`` no longer creates an empty cluster while a recorded member of the previous cluster
    answers outside the inventory. Stop the previous machines first, or give the new cluster another name.
bugfixes:
  - >-
    site - a fresh clone of a project no longer creates new CAs for a cluster whose machines all have new names and
    addresses. It uses the recorded CAs with ``etcd_start_empty``, and otherwise asks.
  - >-
    site - a cluster that was created again on other machines keeps its CAs if ``cluster.json`` still has the previous
    ID. The run used to rotate the CAs in a new directory.
  - >-
    site - a new cluster in another group of the same inventory file no longer gets the CAs of the first cluster.
  - >-
    restore - a fresh clone finds the backups of the recorded cluster on machines with new names and addresses.
  - >-
    site - a run that removes, replaces or moves members updates ``cluster.json``, even if the run fails later.
  - site - ``etcdctl.env`` no longer keeps a removed member, and no longer loses the members outside ``--limit``.
  - site - a run with ``--tags install`` no longer changes the CAs of an existing cluster.
  - backup - a dry run no longer creates ``.etcd/backups`` on the controller.
