---
ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: "The first stable release. If you used a development version\
        \ (0.1.0), read ``docs/guides/upgrading-the-collection.md``.\n\n* ``quorum.etcd.site``\
        \ creates, changes, upgrades and downgrades clusters of etcd 3.4 to 3.7, and\
        \ adopts\n  existing clusters.\n* Members run under systemd, in Docker or\
        \ Podman, or from a Procfile. They bootstrap from the inventory, DNS or\n\
        \  a discovery service.\n* The collection manages TLS certificates, authentication\
        \ and users.\n* Backups are verified snapshots, optionally stored with restic.\
        \ ``quorum.etcd.restore`` recovers from a\n  snapshot or a surviving member.\n\
        * Modules, a lookup, an inventory plugin, Prometheus alert rules and a Grafana\
        \ dashboard are included."
    release_date: '2026-12-21'
  1.1.0:
    changes:
      breaking_changes:
        - etcd role - refuse configuration directories, binaries and backup directories
          that an unrelated user can modify. Files that belong to ``etcd_user`` are
          given to root automatically.
        - etcd role - require ``ANSIBLE_VAULT_ENCRYPT_IDENTITY`` to encrypt CA keys
          if there are several vault identities, and ``etcd_tls_dir`` for TLS without
          an inventory file.
      bugfixes:
        - Patroni example - install a Patroni version that keeps its primary when
          etcd rejects its token.
        - backup playbook - an unmounted share or a mistyped location no longer becomes
          a new restic repository.
        - backup playbook - back up large databases, for which ``etcdctl`` needs more
          than 15 seconds.
        - defragment - do not remove files in check mode.
        - dnsmasq role - do not remove the records of another inventory's members.
        - dnsmasq role - do not remove the user's lines from the hosts file if the
          role's block has lost its end marker.
        - etcd role - ``etcd_container_engine_install`` no longer replaces ``docker-ce``,
          which stopped all containers.
        - etcd role - concurrent runs that replace the same member no longer remove
          its data.
        - etcd role - do not stop a member that is still receiving or reading data
          after ``etcd_start_timeout``.
        - etcd role - members keep running, and keep their data, when a distribution's
          etcd package is updated or removed.
        - etcd role - new members serve at ``ansible_host`` if the host has that address,
          and never at a temporary IPv6 address.
        - etcd role - refuse certificates and CAs that etcd would reject, and a quota
          below the size of the database.
        - etcd role - require ``etcd_allow_downtime`` to restart an unresponsive member
          whose vote the cluster needs. Such a restart could cost the quorum.
        - etcd role - start the units again that stop with etcd because of ``Requires=``,
          ``BindsTo=`` or ``PartOf=``.
        - restore playbook - a cluster that is restored on new machines keeps its
          CAs and its backup schedule.
        - restore playbook - select the newest backup by revision instead of by the
          clock, and never select the backup of another cluster only because it has
          the same name.
      major_changes:
        - adopt playbook - generate the inventory for an existing cluster, including
          members in Docker, Podman and kubeadm's static pods. The playbook ``unadopt``
          undoes an adoption.
        - etcd role - add point-in-time recovery, such as ``etcd_restore=2026-12-21T14:05``.
          If backups are scheduled, each member now also archives its WAL, unless
          ``etcd_backup_log_every`` is 0.
        - etcd role - add standby members in a second data center (``etcd_datacenter``),
          with the playbooks ``switchover`` and ``failover``, and with fencing against
          a split brain.
        - reboot playbook - reboot the hosts of a cluster one at a time. The command
          ``etcd-away`` and the variable ``etcd_shutdown_wait`` protect the quorum
          during reboots that other tools start.
      minor_changes:
        - alerts rulebook - repair clusters with Event-Driven Ansible when Prometheus
          alerts fire.
        - etcd role - add ``etcd_replace_lost``, which replaces a member that has
          lost its data automatically.
        - etcd role - add the ``etcd_connect_*`` variables, for clusters with separate
          CAs for servers and clients.
        - etcd role - move a member's data or WAL to another disk when ``etcd_data_dir``
          or ``wal-dir`` changes.
        - etcd role - print what a long task is doing at least every 30 seconds.
        - etcd role - show the connected clients in ``status`` and ``server_info``,
          and warn in the plan if a change affects them.
        - etcd role - support ansible-core 2.22 and the strategy ``mitogen_linear``,
          and use pipelining by default.
        - etcd role - upgrade across several minor versions in one run, and downgrade
          from etcd 3.5 to 3.4.32 or newer.
        - history and usage playbooks - show who changed which key, and which keys
          fill the database.
        - restore playbook - add ``etcd_restore_keys``, which restores a key prefix
          into a running cluster.
        - status playbook - report why a cluster is slow or a member is down, and
          which hosts need a reboot.
      release_summary: This release adds point-in-time recovery, standby data centers,
        rolling reboots and inventory generation for existing clusters. It also fixes
        several security problems. Read ``docs/guides/upgrading-the-collection.md``
        before you upgrade.
      security_fixes:
        - auth, release - passwords of users and mirrors no longer appear in results
          or logs.
        - backup playbook - errors no longer show a part of a password with ``@``
          in the URL of a restic repository.
        - client_certificate - an application can no longer obtain another application's
          private key through a symbolic link.
        - etcd role - a compromised host can no longer make the controller send, include
          or write arbitrary files, or obtain certificates for arbitrary names or
          from another cluster's CA.
        - etcd role - a renewed CA certificate keeps its name constraints and extended
          key usage.
        - etcd role - clusters with the same name, and copies of a project, no longer
          share a CA unnoticed. The next runs separate existing clusters.
        - etcd role - the service user can no longer gain root privileges through
          binaries, configuration files or symbolic links. Temporary etcd servers
          run without root privileges, and backup units run in a sandbox.
        - release - warn if an archive has no pinned checksum, and do not follow redirects
          from ``https`` to ``http``.
        - server_info - do not return a private key that is in the same file as a
          certificate.
    modules:
      - description: Show who changed which key, and when.
        name: history_info
        namespace: ''
      - description: Restore keys from a snapshot or a point in time into a running
          cluster.
        name: restore_keys
        namespace: ''
      - description: Show which keys use the space in a database or a snapshot.
        name: usage_info
        namespace: ''
    plugins:
      callback:
        - description: Write the outcome of a run to a file.
          name: outcome
          namespace: null
    release_date: '2026-12-26'
  1.2.0:
    changes:
      bugfixes:
        - adopt playbook - read merge keys and escape sequences in etcd's configuration
          file correctly.
        - backups - do not write below a file system that is not mounted.
        - etcd role - fence outdated members sooner, and start a voter again once
          a failover is ruled out.
        - etcd role - refuse cipher suites that lock out clients, and add floating
          addresses to peer certificates.
        - etcd role - set up TLS on hosts without ``openssl``, and replace or remove
          hosts that have a package's unused etcd.
        - failover playbook - take backups at once, and refuse to run while the primary
          data center has a quorum.
        - playbooks - respect ``etcd_inventory_group``, and leave other files in data
          and configuration directories alone.
        - restore and failover playbooks - do not discard v2 keys or a remaining database
          without ``etcd_allow_data_loss``.
        - restore and history playbooks - use the correct times after a power cut,
          a stalled archiver or a failover.
        - restore playbook - a restored copy no longer prunes, shadows or fences its
          original.
        - site and reboot playbooks - no longer change or reboot unrelated hosts in
          a group named ``dns``.
        - site playbook - refuse to start a damaged member, and name the recovery
          that fits the damage.
      minor_changes:
        - playbooks - warn about misspelled variables, and let several Unix users
          share a project.
        - restore and failover playbooks - apply the inventory's users.
        - restore playbook - add ``etcd_restore_as``, which declares a restore to
          be a ``copy`` or a ``replacement``.
        - restore playbook - recover damaged data from a member's database or WAL,
          and accept data directories and compressed backups.
        - site playbook - add ``etcd_dns_group``, and work with systemd-resolved.
      release_summary: This release corrects recovery from damaged data, and after
        restores, drills and failovers. It also adds a tutorial and a production example.
        Read ``docs/guides/upgrading-the-collection.md`` before you upgrade, because
        some unsafe configurations are now refused.
      security_fixes:
        - adopt playbook, backups, server_info - do not reveal values from encrypted
          files, or passwords in URLs.
        - collection archive - omit inventories, CA keys and snapshots that were saved
          in the checkout. Check archives that you have distributed.
        - etcd role - ``auto-tls`` or ``peer-auto-tls`` set to ``false`` no longer
          creates a cluster without TLS. Set ``etcd_tls`` for such clusters.
        - etcd role - a host can no longer override role variables with facts, and
          a server without a certificate can no longer fence a cluster that uses TLS.
        - etcd role - keep your lines in the CA directory's ``.gitignore``. Check
          that no unencrypted CA key was committed.
        - etcd role - trust only Debian's own group ``staff``, and do not follow another
          user's link to a file of root.
    fragments:
      - 1.2.0.yml
    plugins:
      filter:
        - description: List the addresses of the hosts that serve DNS records
          name: nameservers
          namespace: null
      lookup:
        - description: List the hosts on which the playbooks serve DNS records
          name: dns_hosts
          namespace: null
    release_date: '2026-12-26'
  1.3.0:
    changes:
      bugfixes:
        - adopt and reboot playbooks - do not mistake the temporary server that verifies
          a backup for another etcd server.
        - adopt playbook - keep the backups, directories and deployment of a cluster
          that the collection already manages.
        - backups - complete the creation of a restic repository if several hosts
          were interrupted while they created it.
        - backups - handle the locks and errors of old and new versions of restic,
          and schedule backups on replaced members.
        - backups - wait 15 seconds instead of 2 for the login, so that a busy member
          does not make a snapshot fail.
        - dnsmasq role - keep the names, and refuse to remove the DNS hosts, that
          members still use.
        - dnsmasq role - support full names, NAT addresses and other subnets, and
          route only served names to dnsmasq.
        - documentation - warn that kubespray's ``reset.yml`` and ``remove-node.yml``
          destroy adopted members.
        - etcd role - after an outage, do not form a quorum that could lose the writes
          of a missing member.
        - etcd role - change ``etcd_user`` and ``etcd_data_dir`` in one run, and refuse
          a changed ``etcd_config_dir``.
        - etcd role - do not roll back the slow restart of a healthy member after
          the host's clock was set back.
        - etcd role - do not start a member with a damaged WAL, and do not mistake
          intact data for damaged data.
        - etcd role - repair expired certificates in one run, and start members again
          after Docker was stopped and started.
        - etcd role - test a new peer URL or client URL first. An unreachable peer
          URL could take the cluster down.
        - etcd role - wait for the right cluster version after an interrupted downgrade.
        - modules - wait longer than 0.1 seconds for a gRPC connection. A busy or
          distant server was reported as unreachable.
        - restore playbook - do not skip entries after a damaged length field in a
          WAL, or replay entries that a later leader has discarded. Reject a copied
          database whose revisions have gaps.
        - restore playbook - stop if restic cannot read an entry, instead of restoring
          older data. Use ``etcd_restore_skip_entries`` to continue.
        - restore playbook - support a ``wal-dir`` inside the data directory, and
          the WAL archive of a member without a snapshot. Use the backups of the named
          cluster for ``latest@ID`` and ``restic@ID``.
        - scrape_targets filter - use ``ansible_ssh_host``, and a member's actual
          scheme and role.
        - site and reboot playbooks - do not stop a member that could not start again
          or reconnect to its peers. Continue with the next member only after the
          members have connected to each other.
        - status playbook - call a backup stored only if the repository can restore
          it.
      known_issues:
        - etcd role - the collection includes no checksums for the etcd releases that
          it selects by default. Unless you set ``etcd_release_checksums``, the role
          verifies these archives against the ``SHA256SUMS`` file from the same server,
          and prints a warning.
      minor_changes:
        - backups - upload and download only the necessary parts of the WAL archive,
          and prune the restic repository also while a member is down.
        - etcd role - accept ``client-cert-auth``, ``client-crl-file`` and ``https``
          URLs in ``etcd_settings`` together with ``etcd_tls=true``.
        - etcd role - list changes to users, backups, CAs, fencing, DNS, firewalls,
          packages and proxies in the plan, and warn if a change removes protection.
        - etcd role - use etcd 3.7.5 for new clusters, and 3.5.37 and 3.6.18 as steps
          of an upgrade. Add ``registry.k8s.io/etcd`` to ``etcd_image_sources``.
        - modules - report an unexpected error as a bug, with its location. For the
          new options and return values of ``certificate_files``, ``dnsmasq``, ``peer_ports``,
          ``resolv_conf``, ``resolv_conf_info``, ``restore``, ``server`` and ``server_info``,
          see ``ansible-doc``.
        - outcome callback - add the keys ``changes``, ``findings`` and ``not_checked``.
        - playbooks - end with a summary of what was done, the cause of a failure
          and the next step, instead of the task ``Show the members``. Name the task
          of each turn after its work.
        - playbooks - warn about names and prefixes that match nothing, and about
          variables that the bootstrap ignores.
        - status and site playbooks - report findings about backups, certificates,
          disks and connections between members. Add ``etcd_accepted_findings`` and
          ``etcd_status_fail``.
      release_summary: This release verifies that a member can start and reach its
        peers before it stops the member, and that a stored backup can be restored.
        The plan lists more kinds of changes, and each run ends with a summary. Read
        ``docs/guides/upgrading-the-collection.md`` before you upgrade.
      security_fixes:
        - backups - the commands for append-only repositories use ``--keep-within``.
          With ``--keep-last``, a forged entry could displace the real WAL archives.
          Update your scripts.
        - dns_domains, nameservers and scrape_targets filters, dns_hosts lookup -
          a host can no longer override the collection's variables with facts.
        - etcd role - ``client-cert-auth`` and similar settings no longer create a
          cluster without TLS. Enable TLS on clusters that were created with such
          settings.
        - etcd role - a CA rotation now replaces the private keys, and an outdated
          CA directory can no longer bring back a retired CA. If you have rotated
          the CA because a key had leaked, rotate it again.
        - etcd role - a standby member with your own certificates no longer serves
          its own host without TLS.
    fragments:
      - 1.3.0.yml
    modules:
      - description: Listen at a future peer port while the other members test it
        name: peer_listener
        namespace: ''
    plugins:
      filter:
        - description: List the client URLs of a cluster's members
          name: endpoints
          namespace: null
      lookup:
        - description: Describe which DNS names and nameservers the etcd members use
          name: dns_usage
          namespace: null
        - description: Select the plays and the hosts of the playbook site
          name: site
          namespace: null
    release_date: '2026-12-31'
  1.4.0:
    changes:
      bugfixes:
        - backup_schedule - correct the owner and mode of ``backup.env`` if other
          users can read its passwords.
        - backup_schedule - write the metric for the expiry of certificates for unmanaged
          servers too.
        - dnsmasq - keep the records of another inventory's member whose client port
          is open, even if a firewall rejects connections to its peer port.
        - dnsmasq, proxy, resolv_conf - if a change needs root privileges that the
          task lacks, say so before any change, also in check mode.
        - etcd role - a member whose name has only an IPv6 address can join while
          it listens at ``0.0.0.0``.
        - etcd role - allow a listen address that no interface has, if the sysctl
          ``ip_nonlocal_bind`` is set and the address is not in the member's peer
          URLs.
        - etcd role - an adoption no longer assumes that an empty ``Requires=`` or
          ``After=`` removes a unit's dependencies.
        - etcd role - check ``client-cert-file`` and ``peer-client-cert-file`` before
          a server starts with them.
        - etcd role - the finding ``data-in-memory`` also covers etcd's binaries,
          the configuration directory, your own certificates and keys, a container's
          log directory, and directories in ``/tmp``.
        - etcd role - understand all of etcd's spellings of a boolean setting, such
          as ``ETCD_PEER_AUTO_TLS=True`` on an unmanaged server.
        - etcd role - with ``serial``, the summary of a later batch lists the changes
          of that batch, instead of reporting that nothing was changed.
        - etcd role - write the expiry metric for your own certificates too, so that
          the alert ``etcdCertificateExpires`` covers them.
        - outcome callback - report ``refused`` instead of ``failed`` if the quorum
          gate, a start check, a connection check or a DNS check stops a step before
          the step has changed its host.
        - playbooks - ask for ``--become`` before any change if a run lacks the root
          privileges that it needs (refusal ``not-root``). Previously, the summary
          could report a healthy cluster as down, and offer a restore.
        - release - say how to use a mirror that has a private CA or needs a login.
        - resolv_conf - accept nameservers that resolve a member's short name through
          a search domain.
        - resolv_conf - add ``options timeout:1 attempts:5`` by default if the host
          has several remote nameservers and no timeout of its own. etcd could not
          join a cluster while the first nameserver was silent. No member restarts.
        - restore - the summary of a dry run says that a running cluster needs ``etcd_allow_data_loss``.
        - roles - name the role's variables instead of a module's options in remedies,
          such as ``etcd_release_dir`` instead of ``dest``.
        - server - a member with the container option ``--userns=host`` can restart
          again if Docker runs with ``userns-remap``.
        - server - a single member can restart without its revocation list for peers.
        - server - before a restart, do not take a wildcard such as ``*.prod.example.com``
          in a peer certificate as valid for the name ``etcd1.prod``.
        - server - before the leader stops, prefer the voter with the smallest lag
          among equally suitable voters.
        - server - do not refuse a restart for a file that a service with ``WantedBy``
          or ``RequiredBy``, or a hook with ``ReadWritePaths`` or ``PermissionsStartOnly``,
          may provide, or that a container may read with ``--cap-add``.
        - server - do not refuse a restart for peer certificates that etcd accepts,
          such as certificates with 1024-bit RSA keys or for ``*.internal``, or for
          the names in a certificate that a TLS proxy hides from the peers.
        - server - do not roll back to the previous minor version if no member answers,
          but the database shows that the cluster has been upgraded.
        - server - refuse to restart a member with etcd 3.6 or newer if that version
          cannot read the member's revocation list, and print the command that converts
          a list in PEM format.
        - server - remove the temporary file that a run leaves if it is killed while
          it writes ``package-guard``.
        - server_info - find out that authentication is off without a failing login,
          which could fire etcd's alert ``etcdHighNumberOfFailedGRPCRequests``.
        - site - go on to the clusters if all DNS hosts are unreachable.
        - site - manage running clusters while the discovery service is unreachable,
          and say how to retire the service.
        - site - no longer advise ``/etc/hosts`` for a name that a container in a
          bridge network cannot resolve.
        - site - no longer claim that anyone can write to a cluster without TLS if
          ``etcd_auth`` is true.
        - site - no longer refuse restarts, and ``etcd-away``, if members have different
          addresses on the same machine.
        - site - print the summary of a run with DNS hosts once, and include the changes
          to DNS and unreachable DNS hosts.
        - site - refuse a join with ``members-down`` if etcd would reject the join
          because a member is dead, instead of waiting for the join to fail.
        - site - replace a dead member that was the first DNS host, instead of refusing
          nameservers that lack its name.
        - site - restart a container whose copy of ``/etc/hosts`` lacks the name of
          a peer, instead of refusing both the join and the restart.
        - site - restart members while their first nameserver is silent. Name lookups
          no longer count against the timeout of a request in any module.
        - site - say that two members tolerate no failure.
        - site - the refusal ``quorum-lost`` names the voters that the inventory lacks,
          and advises starting them before a restore.
        - site - the summary names a removed member whose host is not available, and
          no longer lists that member as unknown.
        - site - the summary no longer lists installations as not done if a later
          check has failed, and no longer asks to reach a host whose member the run
          has removed.
        - site - with ``etcd_discovery_size``, the run that removes a member also
          fills the vacancy.
        - site, status - do not report that the directory of a new cluster lacks the
          CA that the members trust, and do not skip the check of the CA keys for
          that reason.
        - site, status - no longer advise ``etcd_tls`` for the discovery service,
          which ignores that variable.
        - status - report ``peer-name-unresolved`` if the lookup of a peer's name
          times out.
        - status playbook - measure the latency to a container's peers from the container's
          network.
        - status playbook - no longer report ``start-blocked`` for a file that an
          unmanaged container has in its image.
        - status playbook - no longer report ``start-blocked`` for an unmanaged container
          because of a unit that does not start the container, such as the masked
          unit of a package.
        - status playbook - report ``peer-tls-failed`` if a server does not use the
          scheme of its peer URL. The module ``server_info`` returns such a link with
          the fault ``scheme``.
        - status playbook - report that etcd 3.4 is affected by GHSA-xg4h-6gfc-h4m8
          and GHSA-6vch-q96h-7gc3.
        - status playbook - report the expiry of ``client-cert-file`` and ``peer-client-cert-file``,
          and name the file that expires.
        - 'status playbook - show why a server has exited if it has ``log-format:
          console``, or logs in the text format of etcd 3.4.'
        - the demo in a checkout now works with Python 3.10 and 3.14, and no longer
          begins with a deprecation warning.
      minor_changes:
        - dnsmasq - add the return value ``retained_names``.
        - documentation - show each common task with its edit of the inventory, its
          command, and the plan and summary of a real run. The README links to these
          tasks.
        - documentation - sort the pages of ``docs`` into the folders ``guides``,
          ``explanations``, ``reference`` and ``development``, and add a reference
          of the playbooks.
        - documentation - the short description of a plugin that serves only the collection's
          roles and playbooks begins with ``(internal)``. Plugins that were released
          as public stay compatible.
        - etcd and dnsmasq roles - the refusals of the quorum gate, the start checks,
          the connection checks and the DNS checks have codes, which the failed task
          returns in ``refusals``.
        - etcd role - a run that chooses the release announces a build from source
          before the build starts.
        - etcd role - add ``etcd_skip_start_checks``, which turns the listed start
          checks into warnings for one run. The module ``server`` has the option ``skip_start_checks``,
          and ``etcd-away`` has the flag ``--skip-start-checks``.
        - etcd role - with ``etcd_verify_ports=false``, the plan only warns if a peer
          would reject a member's new certificates, and the playbook ``unadopt`` does
          not test the certificates of the previous unit.
        - release - the progress lines say when etcd is being built from source.
        - restore, failover - set up dnsmasq and the members' resolvers if the inventory
          has DNS hosts, and test the members' names before any server stops or starts.
          A cluster with ``etcd_bootstrap=dns`` is restored onto blank machines in
          one run.
        - server - return ``cluster_id`` after a bootstrap.
        - server_info - add the return value ``server.internal``, whose content can
          change in any release.
        - site - a new DNS host also serves the names that other DNS hosts retain
          for members.
        - site - if a server does not start, print only the last three messages of
          its log, unless the run has ``-v``.
        - site - no longer print a finding whose remedy is in the run's own plan,
          or a note that repeats ``open-to-anyone``.
        - site - note when a cluster of several members begins to depend on a single
          DNS host.
        - site - plans say what will happen, as in ``install etcd 3.6.18 on etcd1``,
          and a removal names the member that leaves. The title ``converge`` is now
          ``planned changes``. In the outcome file, some descriptions change, but
          no code.
        - site - the plan notes that the host of a removed member keeps its nameservers.
        - site - the run that creates a cluster records the cluster's ID in ``cluster.json``,
          so that you can commit the project without a second run.
        - site - the summary says how to replace an unreachable member or proxy.
        - status - report dead machines and their consequences with the findings ``host-unreachable``,
          ``dns-host-down``, ``nameserver-down``, ``proxy-down`` and ``discovery-service-down``,
          which ``etcd_status_fail`` counts. The playbook now also connects to the
          DNS hosts and the discovery service.
      release_summary: This release keeps a cluster manageable after the loss
        of a member, a DNS host or the discovery service, and makes plans and summaries
        clearer. Read ``docs/guides/upgrading-the-collection.md`` before you upgrade,
        because some runs now have the outcome ``refused`` instead of ``failed``.
    fragments:
      - 1.4.0.yml
      - common-tasks.yml
      - connection-checks.yml
      - controller-speed.yml
      - dead-machines.yml
      - dead-nameservers.yml
      - demo.yml
      - dns-recovery.yml
      - first-run.yml
      - host-refusals.yml
      - internal-plugins.yml
      - manual.yml
      - peer-probe.yml
      - screens.yml
      - shared-readers.yml
      - start-checks.yml
      - temporary-files.yml
      - unnoticed-risks.yml
      - unusual-setups.yml
    release_date: '2027-01-02'
