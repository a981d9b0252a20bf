---
bugfixes:
  - >-
    adopt - read etcd's configuration file with PyYAML, on the controller if the host does not have it. Merge keys
    (``<<``) and escape sequences were misread, so that a member could lose its peer certificates.
