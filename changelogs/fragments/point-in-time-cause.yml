---
bugfixes:
  - restore playbook - say why the newest WAL archive in the restic repository cannot restore a point
    in time. If another member's last upload ended earlier, the error only gave the times of that upload, as if nothing
    later could be restored.
