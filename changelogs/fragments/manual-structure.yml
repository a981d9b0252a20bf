---
minor_changes:
  - documentation - the README begins with the commands and the main limits. Restores, your own certificates, the
    findings, the alert rules and the porting guide have their own pages, and there is a new page of concepts.
  - documentation - the reference of variables shows the effective default of a variable that is not set.
bugfixes:
  - documentation - the table of symptoms gives all three steps that replace a member with corrupt data.
  - documentation - say that etcd's official archives have not been tested.
trivial:
  - etcd role - the remedy for a project that belongs to a colleague names the guide for teams.
