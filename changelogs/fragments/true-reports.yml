---
bugfixes:
  - status, site - report the quorum as unknown if a host was not observed and no other host can list the members. A
    cluster that still served, with a member outside the inventory, was reported as having no quorum.
  - site - the summary no longer calls a member not healthy after the run has repaired the member's peer URL.
