---
minor_changes:
  - documentation - the README begins with the commands and the main limits. Restores, your own certificates, the
    findings, the alert rules and the porting guide have their own pages, and there is a new page of concepts.
  - documentation - the reference of variables shows the effective default of a variable that is not set.
bugfixes:
  - documentation - say that etcd's official archives have not been tested.
  - documentation - ``SECURITY.md`` says that an adoption with ``-vvv`` can show secrets from a server's configuration
    file, if the host lacks ``python3-yaml``.
  - documentation - each module says that its host needs Python 3.8 or newer.
trivial:
  - etcd role - the remedy for a project that belongs to a colleague names the guide for teams.
