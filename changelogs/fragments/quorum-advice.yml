---
bugfixes:
  - status playbook - do not advise regaining the quorum of one cluster while the hosts are in several clusters. For a
    machine that had returned after a restore, the advice was to bring back the rest of the previous cluster, which
    can cause a split brain.
