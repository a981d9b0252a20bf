---
bugfixes:
  - defragment playbook and module - report that the history was discarded if the defragmentation of a full database
    then fails, for example because a member is down. The summary said that nothing was changed.
