---
bugfixes:
  - Remedies give a consent such as ``etcd_allow_downtime`` with ``-e``, for one run. Some remedies said to set the
    variable, which in the inventory consents to every later run.
  - The refusal ``unmanaged-member-down`` no longer advises a password on the command line.
  - The remedies of ``versions-differ``, ``host-unreachable``, ``package-scripts`` and ``cluster-lost`` name the
    variables, options and pages that they need.
minor_changes:
  - Plans omit lines that only repeat their turn, and messages name a host once if its member has the same name.
