---
name: Something does not work
description: A run fails, or does what it should not
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: inventory
    attributes:
      label: Inventory
      description: The group `etcd` with its variables. Remove passwords.
      render: yaml
    validations:
      required: true
  - type: textarea
    id: output
    attributes:
      label: Command and output
      description: All of the output of a run with `-v`, and the output of `quorum.etcd.status`. Remove passwords.
      render: console
    validations:
      required: true
  - type: textarea
    id: logs
    attributes:
      label: Logs of the host that has failed
      description: "`journalctl --unit='etcd*'` from the time of the run, and `/etc/etcd/changes.log`"
      render: text
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: "`ansible --version`, `ansible-galaxy collection list quorum.etcd`, and the hosts' distribution"
      render: text
    validations:
      required: true
