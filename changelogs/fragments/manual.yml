---
minor_changes:
  - >-
    documentation - sort the pages of ``docs`` into the folders ``guides``, ``explanations``, ``reference`` and
    ``development``, and add a reference of the playbooks.
