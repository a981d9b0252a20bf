---
bugfixes:
  - playbooks - the summary no longer calls a member healthy if its data was deleted or moved while its server runs.
