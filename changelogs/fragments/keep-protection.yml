---
security_fixes:
  - restore - a restore on empty hosts no longer turns TLS off because ``etcd_settings`` has ``client-cert-auth`` or a
    similar setting. It uses TLS if the snapshot's description has ``https`` peer URLs, or if the cluster has a CA
    directory. If you have restored such a cluster with an earlier release, check its URLs with ``quorum.etcd.status``.
  - etcd - a run whose ``etcd_settings`` has lost your own certificates no longer turns TLS off, and no longer adds a
    member without TLS to a cluster with TLS.
bugfixes:
  - restore, failover - the plan lists each setting that the run changes on a member, as the plan of ``site`` does.
  - etcd - the plan lists the settings in which a replaced member differs from its predecessor, also without ``--diff``.
  - etcd - a changed ``etcd_service`` is refused in the plan with ``service-renamed``. The run planned a second unit for
    the member, and reported an outage of a running member.
breaking_changes:
  - restore - a restore on empty hosts is refused with ``tls-mode-unknown`` if ``etcd_tls`` is unset, nothing shows that
    the cluster had TLS, and either ``etcd_settings`` has TLS settings without certificates or URLs, or members with a
    loopback ``etcd_address`` listen on the network. Set ``etcd_tls`` to ``true`` or ``false``.
  - restore - empty hosts that listen only on loopback addresses get TLS if the snapshot's cluster had TLS, or if there
    is a CA directory. To restore without TLS, set ``etcd_tls=false``.
  - etcd - a run that turns TLS off or makes it optional is refused with ``tls-would-go-off`` while ``etcd_tls`` is
    unset. To turn off TLS with your own certificates, or to add an ``http`` URL on the network, pass
    ``-e etcd_tls=false`` to that run.
  - site - a run is refused with ``variables-unread`` if ``group_vars`` or ``host_vars`` that Ansible does not read,
    next to an importing playbook or in the working directory, would change a variable of the role. Such a run only
    printed a note. Move the files next to the inventory and review the plan with ``--check``, or delete these variables
    from the files.
