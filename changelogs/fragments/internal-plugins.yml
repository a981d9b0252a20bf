---
minor_changes:
  - documentation - the short description of a plugin that serves only the collection's roles and playbooks begins with
    ``(internal)``. Plugins that were released as public stay compatible.
