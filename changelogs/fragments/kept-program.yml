---
minor_changes:
  - The test of a new member's disk lasts half a second on more disks, and not three.
bugfixes:
  - Late patch releases of ansible-core 2.16 to 2.18 warned in each run that an attribute will be removed.
