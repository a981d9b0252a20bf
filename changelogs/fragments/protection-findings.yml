---
minor_changes:
  - >-
    playbooks ``status`` and ``site`` - report the same findings about protection: failed and overdue backups, a
    repository without a snapshot, a cluster that anyone can write to, expired certificates, an unfinished CA rotation,
    CA keys that the vault password does not decrypt, TLS settings without effect, etcd releases with serious bugs, and
    members that could not come back. These findings replace the status lines about failed and damaged backups and
    about expiring certificates.
  - role ``etcd`` - add the variables ``etcd_accepted_findings`` and ``etcd_status_fail``.
  - outcome callback - add the keys ``findings`` and ``not_checked``.
  - server_info - add the option ``check_start_files``, and return ``repository`` and ``auth_enabled``.
bugfixes:
  - >-
    playbook ``status`` - call a backup stored only if an upload has shown that the repository can restore it. The line
    says ``not checked`` until ``site`` has updated the backup units, and a member has uploaded a backup.
  - playbook ``status`` - do not report a failed backup if another member has taken the snapshot.
  - playbook ``status`` - say that empty machines have no data, instead of no quorum.
  - scheduled backups - upload a snapshot to a new repository at once, so that the repository can be restored.
  - playbook ``restore`` - do not offer a cluster of which the repository has only WAL archives.
