---
bugfixes:
  - reboot playbook - do not reboot a machine on which an interrupted run has left a package manager working. The run is
    refused with ``updates-running``.
  - site, status playbooks - say how a member returns that an interrupted reboot has left stopped. The summary said that
    nothing remained to be done, and a refusal only offered downtime.
  - site playbook - do not point a host at the DNS hosts if the run only decommissions it, and say how to remove the
    dnsmasq and the nameservers of a retired machine.
  - site playbook - do not say that anyone can read and write all keys if authentication is on and ``etcd_auth`` is
    unset, as after an adoption.
  - site playbook - do not advise removing hosts with members from the inventory if ``--limit`` selects only new hosts.
  - site playbook - do not list a directive as present in a unit that lacks it.
  - restore playbook - do not report the age of a copied file as the age of its snapshot, and say that a snapshot's path
    is read on the controller.
  - unadopt playbook, server - refuse with ``previous-unit-missing`` or ``previous-unit-outdated`` instead of failing
    without a code, and advise ``--limit`` for a member that has joined after the adoption.
  - server - do not advise repairing the other members if a healthy cluster of two voters needs downtime.
  - status playbook - say that ``quorum.etcd.site`` reverts a setting that was changed by hand, and do not show an unset
    quota as ``0``.
