---
ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: "The first stable release. If you used a development version\
        \ (0.1.0), read ``docs/reference/porting.md``.\n\n* ``quorum.etcd.site`` creates,\
        \ changes, upgrades and downgrades clusters of etcd 3.4 to 3.7, and adopts\n\
        \  existing clusters.\n* Members run under systemd, in Docker or Podman, or\
        \ from a Procfile. They bootstrap from the inventory, DNS or\n  a discovery\
        \ service.\n* The collection manages TLS certificates, authentication and\
        \ users.\n* Backups are verified snapshots, optionally stored with restic.\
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
      release_summary: 'Act on these points when you upgrade. ``docs/reference/porting.md``
        has all steps.


        * Make the configuration, the binaries and the backup directory writable only
        by root.

        * Remove other users from the group ``etcd_group``, which can now read the
        members'' keys.

        * Provide disk space for the WAL archive, which scheduled backups now include.


        This release adds point-in-time recovery, standby data centers, rolling reboots
        and inventory generation for existing clusters. It also fixes several security
        problems.'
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
      release_summary: 'Act on these points when you upgrade. ``docs/reference/porting.md``
        has all steps.


        * Upgrade all controllers before you restore a cluster or fail over.

        * If a copy shares its original''s restic repository, run ``quorum.etcd.site``
        on the copy first.

        * Check archives of the collection that you have built, and your git repository,
        for CA keys.

        * Enable TLS on clusters that you have created with ``auto-tls`` or ``peer-auto-tls``
        set to ``false``.


        This release corrects recovery from damaged data, and after restores, drills
        and failovers. It also adds a tutorial and a production example.'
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
      release_summary: 'Act on these points when you upgrade. ``docs/reference/porting.md``
        has all steps.


        * If you have rotated the CA because a key had leaked, rotate it again.

        * Enable TLS on clusters that you have created with ``client-cert-auth``,
        but without your own certificates.

        * Prune append-only restic repositories with ``--keep-within`` instead of
        ``--keep-last``.


        This release verifies that a member can start and reach its peers before it
        stops the member, and that a stored backup can be restored. The plan lists
        more kinds of changes, and each run ends with a summary.'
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
        - resolv_conf - accept nameservers that resolve a member's short name through
          a search domain.
        - resolv_conf - add ``options timeout:1 attempts:5`` by default if the host
          has several remote nameservers and no timeout of its own. etcd could not
          join a cluster while the first nameserver was silent. No member restarts.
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
        - site - no longer refuse restarts, and ``etcd-away``, if members have different
          addresses on the same machine.
        - site - refuse a join with ``members-down`` if etcd would reject the join
          because a member is dead, instead of waiting for the join to fail.
        - site - replace a dead member that was the first DNS host, instead of refusing
          nameservers that lack its name.
        - site - restart a container whose copy of ``/etc/hosts`` lacks the name of
          a peer, instead of refusing both the join and the restart.
        - site - restart members while their first nameserver is silent. Name lookups
          no longer count against the timeout of a request in any module.
        - site - with ``etcd_discovery_size``, the run that removes a member also
          fills the vacancy.
        - site, status - do not report that the directory of a new cluster lacks the
          CA that the members trust, and do not skip the check of the CA keys for
          that reason.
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
        - documentation - the short description of a plugin that serves only the collection's
          roles and playbooks begins with ``(internal)``. Plugins that were released
          as public stay compatible.
        - etcd and dnsmasq roles - the refusals of the quorum gate, the start checks,
          the connection checks and the DNS checks have codes, which the failed task
          returns in ``refusals``.
        - etcd role - add ``etcd_skip_start_checks``, which turns the listed start
          checks into warnings for one run. The module ``server`` has the option ``skip_start_checks``,
          and ``etcd-away`` has the flag ``--skip-start-checks``.
        - etcd role - with ``etcd_verify_ports=false``, the plan only warns if a peer
          would reject a member's new certificates, and the playbook ``unadopt`` does
          not test the certificates of the previous unit.
        - restore, failover - set up dnsmasq and the members' resolvers if the inventory
          has DNS hosts, and test the members' names before any server stops or starts.
          A cluster with ``etcd_bootstrap=dns`` is restored onto blank machines in
          one run.
        - server - return ``cluster_id`` after a bootstrap.
        - server_info - add the return value ``server.internal``, whose content can
          change in any release.
        - site - a new DNS host also serves the names that other DNS hosts retain
          for members.
        - site - no longer print a finding whose remedy is in the run's own plan,
          or a note that repeats ``open-to-anyone``.
        - site - note when a cluster of several members begins to depend on a single
          DNS host.
        - site - the run that creates a cluster records the cluster's ID in ``cluster.json``,
          so that you can commit the project without a second run.
        - status - report dead machines and their consequences with the findings ``host-unreachable``,
          ``dns-host-down``, ``nameserver-down``, ``proxy-down`` and ``discovery-service-down``,
          which ``etcd_status_fail`` counts. The playbook now also connects to the
          DNS hosts and the discovery service.
      release_summary: 'Act on these points when you upgrade. ``docs/reference/porting.md``
        has all steps.


        * Update scripts that react only to the outcome ``failed``. Some of these
        runs now have the outcome ``refused``.

        * Add ``--become`` to dry runs that lack root privileges.

        * Expect ``etcd_status_fail`` to count dead DNS hosts, proxies and discovery
        services.


        This release keeps a cluster manageable after the loss of a member, a DNS
        host or the discovery service.'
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
  1.5.0:
    changes:
      bugfixes:
        - adopt playbook - do not write ``etcd_allow_downtime`` into the inventory
          of a cluster with one or two voters, where it let all later runs give up
          the quorum. For two voters, the playbook prints the option for the next
          run. Delete the variable from inventories that earlier versions have generated.
        - auth, defragment - accept endpoints of the form ``HOST:PORT``.
        - backup playbook - do not refuse a backup because of an unknown name in ``etcd_replace_members``.
        - cluster_info - ``complete`` is false if the member list cannot be read,
          for example without a login. It was true even while a member was down. A
          task with ``wait_for=complete`` that relied on this now fails, and names
          the cause.
        - cluster_info - ``quorum`` and ``healthy`` are true if a linearizable read
          succeeds, even if the host cannot reach the other members. They were false
          before. Use ``complete`` to decide whether a member can be stopped.
        - cluster_info - fail if a wrong certificate or ``cluster_id`` prevents the
          health checks. The module succeeded with ``quorum=false`` before. The failed
          result still has all return values.
        - cluster_info, member, etcd role - do not count a member as healthy because
          a gRPC proxy has answered for it.
        - cluster_info, members inventory plugin - do not list a gRPC proxy as a member.
          ``members`` is empty then, and the inventory plugin fails unless another
          endpoint is a member.
        - defragment - defragment the member that owns ``data_dir``, instead of the
          member at the first endpoint. The module now fails if no endpoint leads
          directly to that member, or if ``cluster_id`` differs.
        - defragment, reboot, unadopt playbooks - allow downtime only if all hosts
          of a cluster have ``etcd_allow_downtime``.
        - destroy playbook - refuse if the hosts of a cluster disagree about ``etcd_destroy``
          or ``etcd_destroy_data``. The first host decided for all hosts, and could
          delete the data of hosts with ``etcd_destroy_data=false``.
        - discovery_token, discovery_token_info - accept a space after a comma in
          ``endpoints`` with ``protocol=v2``.
        - dnsmasq role - answer members in other subnets also if the DNS host has
          no D-Bus.
        - dnsmasq role - do not write the line ``None`` into the configuration if
          there are no records and ``dnsmasq_addresses`` is ``hosts-file``.
        - dnsmasq role - install ``iproute2`` with dnsmasq on Debian, which the role
          needs to find members in other subnets.
        - documentation - end the reset of a lost root password with a run of ``quorum.etcd.site``.
          If you have reset the password without such a run, scheduled snapshots fail
          until you update ``etcd_auth_password`` and run the playbook.
        - documentation - restore deleted Kubernetes objects from a time before their
          deletion, instead of from ``latest``.
        - endpoints and scrape_targets filters - use the client URLs that the inventory
          plugin ``members`` has found, unless ``etcd_address`` or ``etcd_settings``
          determine the URLs. ``endpoints`` failed for such hosts. ``scrape_targets``
          returned the host of the peer URL, and took the port and the scheme from
          variables or their defaults.
        - etcd role - a suggested ``-e etcd_remove_members`` or ``-e etcd_replace_members``
          keeps the names that the run was given. Stopped hosts with unusable data
          share one option. If suggested options would override each other, the output
          says how to combine them.
        - etcd role - do not pass a host's IP address to the controller's resolver.
        - etcd role - during a CA rotation without a cross-signature, refuse a new
          address that the member's certificate would lack (``address-not-certified``),
          or give a member that is down a certificate from the new CA. The plan warns
          of other missing names, and of members that applications cannot use yet.
        - etcd role - if ``previous-ca.crt`` was deleted before the members trusted
          the new CA, say how to put the file back, instead of advising another rotation.
          The finding ``ca-rotation-unfinished`` no longer advises that early deletion.
        - etcd role - install Docker's command and Podman's nftables on Debian 13.
          On minimal hosts, also install D-Bus for Podman, and the CA certificates
          that downloads need.
        - etcd role - match hosts to members in the status and the summary as the
          plan does. They counted a member twice if it was replaced or added again
          with ``etcdctl``, and the summary counted unreachable hosts without a member.
        - etcd role - name the cause if a certificate is not trusted because it has
          the subject of its CA, and do not report such a peer certificate as a broken
          connection.
        - etcd role - read a unit with a byte order mark or an escaped backslash,
          and a comment that ends with a backslash in an environment file, as the
          host's systemd does.
        - etcd role - recognize a certificate or CA file that etcd cannot read because
          text follows an end marker, as after joining files without a final newline.
          A member with such a file is no longer stopped.
        - etcd role - recognize a full disk and missing root privileges if the host
          or the controller uses another language.
        - etcd role - refuse ``etcd_tls_new_authority`` and ``etcd_auth_new_password``
          if only some hosts of a cluster set them.
        - etcd role - refuse before any change to install Podman or the etcd package
          on Debian 11 and on Ubuntu up to 22.04, and Podman on Amazon Linux 2023
          without the repository SPAL.
        - etcd role - replace a dead machine in one run with ``etcd_remove_members``
          if the new machine has its address.
        - etcd role - request no package for a container engine that works, and accept
          ``etcd_container_engine_install`` on any distribution if the engine is installed.
        - etcd role - respect ``etcd_discovery_size`` if ``etcd_replace_members``
          names the host of a removed member. Without a vacancy, the host runs a proxy.
        - etcd role - respect a consent such as ``etcd_allow_data_loss`` that the
          inventory sets to ``false`` for a host that is unreachable or excluded from
          the run.
        - etcd role - tell a clone from before a CA rotation to update, instead of
          reporting the new CAs as an unfinished rotation. Such a clone could also
          undo a rotation whose first run had not reached all members.
        - etcd role - write the snapshot before an upgrade to the ``etcd_backup_dir``
          of the host that takes the snapshot, instead of using the first host's value.
        - kv - if another client writes a different value during the task, ``previous``
          and ``existed`` describe the key that the module has overwritten, instead
          of the key that it has read first.
        - leader, member, snapshot, usage_info - name wrong connection options at
          once, instead of waiting or reporting an outage. ``snapshot`` now also connects
          in check mode.
        - member - fail if the only endpoint is a gRPC proxy. With ``state=absent``,
          the task succeeded and the member stayed.
        - member - fail with ``state=absent`` if ``name``, ``id`` and ``peer_urls``
          match different members. The module removed the member with that ID or these
          URLs.
        - member - fail with ``state=absent`` if ``peer_urls`` have the host of the
          member with that ``name``, but another scheme or port. The task succeeded,
          and the member stayed. In other cases, warn if a member with that name stays,
          or if the selected member has another name.
        - member - return ``initial_cluster`` instead of failing if a task that has
          added a second voter to etcd before 3.5.20 is repeated before that voter
          starts. This requires that authentication is disabled.
        - modules with ``endpoints`` - fix a rare ``AssertionError`` when several
          members are queried over gRPC at once.
        - reboot and unadopt playbooks - connect with the files in ``etcd_connect_ca_path``,
          ``etcd_connect_client_cert`` and ``etcd_connect_client_key``.
        - reboot playbook - do not reboot a machine on which an interrupted run has
          left a package manager working. The run is refused with ``updates-running``.
        - reboot playbook - reboot a host that has no D-Bus.
        - reboot playbook - start the member after ``etcd_reboot_tasks`` have removed
          the Python that Ansible has discovered, also with a fact cache. If the member
          stays stopped, the summary says so, and names ``etcd-away --back``.
        - reboot, stop playbooks - do not apply the first host's ``etcd_reboot`` or
          ``etcd_stop`` to the other hosts.
        - restore and failover playbooks - a repeated run says that the earlier restore
          has taken effect, and which clients to restart. An interruption could hide
          that advice.
        - restore playbook - do not count the preallocated end of a surviving database
          against ``quota-backend-bytes``.
        - restore playbook - if the quorum has returned, the refusal ``quorum-present``
          names the members that are no longer in the inventory. Its previous advice
          made their replacements join as well.
        - restore playbook - name and record the previous members that are no longer
          in the inventory. If their machines returned, they formed a second cluster,
          and the status did not notice.
        - restore playbook - refuse if the hosts disagree about the source, the keys
          to restore, ``etcd_restore_keys_overwrite``, ``etcd_restore_keys_delete``
          or ``etcd_restore_skip_entries``, and the restore would use that variable.
        - restore playbook - search the ``etcd_backup_fetch_dir`` of all reachable
          hosts. If the hosts had different directories, ``etcd_restore=latest`` could
          miss the newest snapshot, depending on the order of the inventory.
        - restore playbook - warn before any data is replaced, and in a dry run, if
          the backup does not accept the inventory's login. The plan no longer promises
          to set the root password, and the remedy covers a lost previous password.
        - restore, failover playbooks - once a recovery that replaces a cluster is
          verified, all reachable DNS hosts list exactly the restored members in their
          SRV records. These records used to lead clients to the lost members. A restore
          that may be a drill keeps the records, and its summary says how to switch
          them.
        - role - return ``*`` instead of ``[, )`` for the built-in permission of the
          role ``root``, and no longer report a change in every run of a task that
          lists this permission.
        - site playbook - do not add a removed member to the SRV records, and do not
          withdraw a running member that the inventory lacks. A new host gets its
          SRV records once it has joined.
        - site playbook - do not point a host at the DNS hosts if the run only decommissions
          it, and say how to remove the dnsmasq and the nameservers of a retired machine.
        - site playbook - refuse an outdated inventory with ``dns-address-wrong``
          if it would point a running member's name at the machine that the member
          has replaced.
        - site playbook - refuse to give the SRV records of a running cluster to a
          drill that shares its domain and DNS host.
        - site playbook - remove the file in ``.etcd/dns`` of a DNS host that is no
          longer in the inventory.
        - snapshot - compare the snapshot with the members that the host can reach,
          also at ``endpoints``. If no advertised client URL was reachable, the module
          waited for several timeouts, and returned ``proven=false``.
        - snapshot - fail if the cluster does not have the ID in ``cluster_id``. The
          option was ignored before.
        - snapshot - make ``validate_certs=false`` work with etcdctl 3.4.
        - snapshot - report a gRPC proxy as such, instead of failing with a ``KeyError``.
        - status playbook - report the quorum as unknown instead of lost if members
          outside the inventory may have a quorum.
        - unadopt playbook - treat an empty ``etcd_gate_timeout``, ``etcd_start_timeout``,
          ``etcd_allow_downtime`` or ``etcd_verify_ports`` as unset, as the playbook
          ``site`` does.
        - unadopt playbook, server - do not restart a running member that reaches
          too few voters for a quorum. The run is refused with ``unadopt-needs-quorum``.
          A failure no longer blames the previous unit if the quorum is missing, or
          if the server is not healthy with the collection's unit either.
        - unadopt playbook, server - refuse with ``previous-unit-missing`` or ``previous-unit-outdated``
          instead of failing without a code, and advise ``--limit`` for a member that
          has joined after the adoption.
      minor_changes:
        - adopt playbook - write ``etcd_fencing`` for a cluster that has fencing and
          no standby members.
        - backup playbook - take the snapshot from a healthy member if another host
          cannot be observed, for example because its root disk is full. The run still
          fails for that host.
        - dnsmasq - add the return values ``previous_addresses`` and ``outdated_srv``.
          The description of a changed name lists only the records that differ.
        - dnsmasq - return the firewall that blocks the port in ``blocked_by``.
        - documentation - add a guide for teams and CI jobs, a guide to using the
          modules with an existing cluster, and a table of all alerts.
        - etcd role - add ``etcd_fencing``, with which members stop themselves if
          a restore has replaced their cluster. Fencing required ``etcd_datacenter``
          before. It needs etcd 3.5 or newer, and does not work with a Procfile.
        - etcd role - if a cluster is refused, only the result of its first host has
          the texts of the refusals. The other hosts keep ``code`` and ``subject``,
          and refer to the first host.
        - etcd role - say in the summary which CA files to keep or commit, and name
          the next step of a CA rotation. In a CI job, the plan warns that new CA
          keys may be lost.
        - kv - accept Base64 with line breaks.
        - kv - add ``force=false``, which only creates missing keys, and ``cas``,
          which fails unless the key has a given revision. Both are atomic.
        - kv - add the option ``data``, which writes the differing keys of a dictionary
          in few transactions.
        - kv - warn if a write detaches a key from its lease, or stores a missing
          value as the text ``null``.
        - kv lookup, members inventory plugin - add the options ``cluster_id``, ``transport``
          and ``validate_certs``, which were ignored before. The inventory plugin
          also takes ``timeout``, ``login_user`` and ``login_password``.
        - kv lookup, members inventory plugin - fall back to gRPC like the modules,
          and warn about unknown options.
        - kv lookup, members inventory plugin - log in with ``ETCDCTL_USER`` and ``ETCDCTL_PASSWORD``
          unless the options set the login. Both variables were ignored before.
        - member - in check mode, warn that etcd may reject a new member while a voter
          is not healthy.
        - member - promote and remove a member by its unique ``name``.
        - modules and plugins with ``endpoints`` - accept commas within a list item,
          empty items and a trailing comma.
        - modules with ``endpoints`` - warn which user logs in if both ``user`` and
          ``login_user`` are set.
        - resolv_conf - drop the inherited options ``rotate`` and ``no-reload``. If
          the first of several nameservers is on another host, also drop ``single-request``
          and ``single-request-reopen``, and lower the timeout to one second. These
          options made etcd's lookups fail. The plan names each option that changes,
          and ``state=absent`` restores it.
        - server_info - add the option ``stored_members``, and the keys ``resolved``
          and ``unfenced`` of ``server.fence.record``.
        - site playbook - a run with DNS hosts or a discovery service needs fewer
          tasks and less CPU time on the controller.
        - site playbook - leave out the plays for DNS or for the discovery service
          if the inventory only has a group for the other service. A playbook that
          imports ``quorum.etcd.site`` keeps these plays.
        - snapshot - use the next endpoint if an endpoint does not answer.
        - status playbook - add ``is_member`` to each row.
        - status playbook - add the finding ``previous-cluster-running`` for members
          that return after a restore. ``etcd_status_fail`` counts this finding.
      release_summary: 'Act on these points when you upgrade. ``docs/reference/porting.md``
        has all steps.


        * If ``quorum.etcd.adopt`` has written ``etcd_allow_downtime`` into your inventory,
        delete it. It lets every run give up the quorum.

        * If you have restored a cluster, make sure that the machines which that restore
        has left behind cannot start etcd.

        * Check the key ranges in your permissions. Ranges from ``etcdctl role get``
        granted the wrong keys, which the next run corrects.

        * Set variables such as ``etcd_destroy_data`` for all hosts of a cluster.
        The first host decided for all hosts, and could delete the data of the others.
        Such a run is now refused.

        * Check the tasks that rely on ``complete``, ``quorum`` or ``healthy`` of
        ``cluster_info``, whose values have been corrected.


        This release keeps a cluster safe when members return after a restore, when
        somebody has changed the member list by hand, or when a copy of the project
        is outdated. Fencing no longer requires a standby data center, and the modules
        work better with clusters that others have built.'
      security_fixes:
        - auth - show ``roles`` in the diff of an existing user whose roles change.
          The diff hid revoked roles.
        - auth, role, etcd role - fail if a permission opens a range without closing
          it, as happens when Ansible splits the single string ``[/a, /c)`` at its
          comma. The parts were granted as single keys. A single key that begins with
          ``[`` is now also rejected if it contains a comma or no ``]``.
        - auth, role, etcd role - grant the right keys for ranges that are copied
          from ``etcdctl role get``. ``[/m, <open ended>`` granted a single key with
          that name, and ``[/app/, /app0) (prefix /app/)`` also granted ``/app0``.
          The next run corrects such permissions.
        - modules with ``endpoints`` - do not repeat a password from the URL of an
          endpoint in the result. ``snapshot`` now rejects such a URL like the other
          modules.
    fragments:
      - 1.5.0.yml
      - advice-after-changes-by-hand.yml
      - advice-after-combined-events.yml
      - ca-rotation-guidance.yml
      - complete-advice.yml
      - connections.yml
      - consents.yml
      - current-hosts.yml
      - dns-follows-membership.yml
      - keys-members-and-accounts.yml
      - lighter-dns-run.yml
      - lost-members.yml
      - manual.yml
      - outdated-inventory.yml
      - release-gate.yml
      - restored-password.yml
      - roster.yml
      - server-options.yml
      - unadopt-without-quorum.yml
    modules:
      - description: List the users and roles of a cluster
        name: auth_info
        namespace: ''
    plugins:
      filter:
        - description: (internal) Choose the nameservers of a container in a bridge
            network
          name: container_nameservers
          namespace: null
        - description: (internal) List the client URLs of a self\-hosted discovery
            service
          name: discovery_urls
          namespace: null
        - description: (internal) Tell whether a failover expects a data center to
            be unreachable
          name: is_lost_datacenter
          namespace: null
    release_date: '2027-01-03'
  1.6.0:
    changes:
      bugfixes:
        - auth_info - while authentication is disabled, no longer cause requests that
          etcd's alerts count as failed.
        - backup, defragment and usage playbooks, restore of keys - a wrong ``etcd_auth_password``
          is refused as ``members-not-observable``, with the login as its remedy.
          The refusal ``no-healthy-member`` used to advise starting or restoring the
          cluster.
        - backup, snapshot - name the login if etcd rejects the user, or requires
          a user.
        - defragment playbook - also defragment a database that only its unused space
          keeps at 80 % of the quota or more.
        - defragment playbook and module - report that the history was discarded if
          the defragmentation of a full database then fails, for example because a
          member is down. The summary said that nothing was changed.
        - discovery_token - if only some members have registered, the remedy now says
          how to finish the bootstrap, or to stop these members before another token
          is used. The playbook in the guide to the modules can be repeated in that
          case.
        - documentation - ``SECURITY.md`` says that an adoption with ``-vvv`` can
          show secrets from a server's configuration file, if the host lacks ``python3-yaml``.
        - documentation - each module says that its host needs Python 3.8 or newer.
        - documentation - say that etcd's official archives have not been tested.
        - etcd role - a change of ``etcd_tls`` from ``true`` directly to ``false``,
          with ``etcd_allow_downtime``, no longer fails because of an untrusted certificate.
        - etcd role - omit ``no-new-privileges`` for Podman if AppArmor has a profile
          for ``crun``, because the combination denies network sockets on Ubuntu 24.04.
          Running members are not restarted.
        - etcd role - show the JSON string to write if ``log-rotation-config-json``
          is a mapping.
        - etcd role - the unit that watches a member with fencing now returns after
          ``SIGTERM``. The next run replaces that unit without restarting the member.
        - etcd role, backup_schedule - if a scheduled snapshot lacks disk space, a
          member makes room by deleting its oldest snapshots that have expired, or
          that the restic repository holds. The WAL archive is kept for all of ``etcd_backup_keep``.
        - etcd role, backup_schedule - scheduled backups leave etcd the free space
          that ``disk-space-low`` asks for. They could fill the disks of all members
          at the same time, which ended the quorum. With less space, a snapshot is
          not verified or fails, the WAL archive pauses, and an upload to a repository
          on the member's file system fails.
        - etcd role, server - the start check ``tls-file-unusable`` now detects certificate
          requests in a CA file, and certificates with OpenSSL's trust settings. etcd
          exits with both. The status reports such a file as ``start-blocked``.
        - examples - all examples except ``kubernetes`` and ``local`` set ``auto-compaction-retention``,
          and only ``local`` has a fixed ``etcd_bootstrap_token``. If you have copied
          an example, make the same changes. A new setting causes a rolling restart,
          whereas the removal of the token restarts no member.
        - fencing - keep a restarting voter waiting if another restore of its cluster
          has served. A voter that had been down for less than a minute started anyway.
        - fencing - never let a boot complete a restore or a failover that has failed
          or was interrupted. If the previous members had returned meanwhile, fencing
          stopped them, and their acknowledged writes were missing from the cluster.
          Restored members now get their first quorum only during a run, and version
          1.5.0 cannot complete such a restore.
        - fencing - remember the ID of a restore on the controller even if the restore
          fails on some hosts. A later restore from other hosts could get a lower
          ID, so that fencing stopped the later cluster in favour of the earlier cluster.
        - fencing - start a voter after a short reboot or power cut despite an unidentified
          server at another member's address, if running members of its cluster form
          a majority with the voter. While such a server answers, an idle cluster
          writes an empty entry each minute, from which a voter can tell how long
          it was away.
        - history_info, history playbook - from the restic repository, do not list
          what a replaced cluster has archived after the restore or the failover.
          To read these changes, name the ID of the replaced cluster.
        - history_info, history playbook - read all stored changes from the restic
          repository. Changes were reported as not known if the period began before
          the first stored snapshot, or continued in the WAL archive of a new member
          or of a restored cluster.
        - member, cluster_info, leader - messages show the peer URLs of a member that
          has never started. A promotion by name reports such a learner instead of
          a wrong name.
        - modules, kv lookup, members inventory plugin - read the ``ETCDCTL_*`` variables
          as ``etcdctl`` does. Empty variables count as unset, ``ETCDCTL_USER`` is
          not split at a colon if ``ETCDCTL_PASSWORD`` has another password, and ``ETCDCTL_INSECURE_TRANSPORT=false``
          selects TLS for ``HOST:PORT``.
        - playbooks - do not give a line of a traceback as the cause if a host shuts
          down during a task.
        - playbooks - the summary no longer calls a member healthy if its data was
          deleted or moved while its server runs.
        - restore - a dry run now ends with ``etcd_allow_data_loss`` whenever the
          real run needs it, and the summary of a drill no longer advises restarting
          the applications or erasing the original's members.
        - restore - a repeated restore could record members that have fencing as members
          without fencing.
        - restore - if the old machines returned after a recovery without ``etcd_restore_as``,
          a drill with ``etcd_restore_as=copy`` used their backups without asking.
          The drill now asks for the cluster ID.
        - restore and failover playbooks - keep the members that ``etcd_remove_members``
          names in the record of left-behind members. The run deleted their entries,
          so that the status did not report them when they returned as a second cluster.
          If you have named dead machines in such a run, erase their data or disable
          their etcd service.
        - restore playbook - name the newest backup if ``etcd_restore=survivors``
          finds no data, and name the hosts that could not be searched. The refusal
          denied snapshots for which the run had not looked.
        - restore playbook - say why the newest WAL archive in the restic repository
          cannot restore a point in time. If another member's last upload ended earlier,
          the error only gave the times of that upload, as if nothing later could
          be restored.
        - restore, failover - ``survivors@ID`` could choose a later restore of the
          named cluster. Data with exactly that ID now takes precedence.
        - restore, failover - if a run failed before the restore had taken effect,
          its summary still said that fencing would stop the previous members. The
          summary now says that the previous cluster may serve clients.
        - restore, site - a restore, or a run that completes a failed restore, could
          stop a previous cluster that served clients again, and lose its writes.
          The run now asks the members that the restore leaves out, and is refused
          as ``data-would-be-lost`` if they serve, unless you set ``etcd_allow_data_loss``.
          While a restore is pending, ``etcd_restore_as=replacement`` does not override
          that refusal.
        - server and server_info modules - read etcd's log from the file in ``log-outputs``
          if the journal does not get it. A failed start had no cause. The log of
          a Procfile member is now also read in the formats other than JSON.
        - server_info - fix a rare failure with ``RuntimeError`` and the message ``release
          unlocked lock``.
        - site - after a failed restore, the refusal ``clusters-mixed`` also offers
          to keep the previous cluster.
        - site - if an interrupted restore had left data on a new host, the refusal
          ``unmanaged-member-down`` advised starting a server that never existed.
          The refusal now names the pending restore.
        - site - the summary no longer calls a member not healthy after the run has
          repaired the member's peer URL.
        - site and restore playbooks - do not repeat the run's ``etcd_remove_members``
          and ``etcd_replace_members`` in notes and findings. On a later day, such
          a command could remove a member that had taken one of these names.
        - site and status playbooks - find the member of an unreachable host if another
          member has the same name, as during a rename.
        - site playbook - do not use the discovery service or the SRV records to start
          a member that is already listed, or to resume a bootstrap. With discovery,
          such a run left an unused token at the service and failed with ``'' is not
          a valid discovery token``, for example after an interrupted join.
        - site playbook - keep a left-behind member in the record when the removal
          of a member with the same name is repeated. Once its name was reused, only
          its address drops the left-behind member.
        - site playbook - publish no SRV record for a host that only has a copy of
          another member's data.
        - site playbook - start members that are listed but have never started one
          at a time. With etcd older than 3.6, two such members could block each other
          until the run failed, for example after an interrupted bootstrap of five
          members.
        - site playbook - the remedies for data of the v2 API say to stop only one
          member at a time for the check.
        - site, status, defragment and restore playbooks - do not advise stopping
          or replacing single members if a majority has lost, unreadable or corrupt
          data. After the WAL files of all members were deleted, the advice led to
          ``destroy``, although a backup and a restore keep all keys.
        - snapshot, scheduled backups - flush and delete large files in small steps.
          With a large database, a backup on the member's disk could delay the member's
          writes for almost an election timeout.
        - srv_info, resolv_conf and dnsmasq modules - name the Python interpreter
          that lacks dnspython. On RHEL 8, the advised package is for another Python.
        - status - a server in a restart loop is no longer described as waiting for
          its start, and its error is shown.
        - status - a snapshot that a member has contradicted is no longer described
          as not compared with the members.
        - status - report ``backup-stopped`` for a running voter that has ``etcd_backup_every``
          but no backup timer, for example after an interrupted restore. The snapshots
          of that voter's turns were missing without a finding.
        - status playbook - do not advise regaining the quorum of one cluster while
          the hosts are in several clusters. For a machine that had returned after
          a restore, the advice was to bring back the rest of the previous cluster,
          which can cause a split brain.
        - status playbook - do not say that the member of an interrupted join is not
          in the inventory if a host without data may own that member. With DNS names
          or ``etcd_address``, the status advised only the member's removal.
        - status playbook - mention drop-ins in the remedy of ``settings-differ``,
          because ``site`` does not revert them.
        - status, monitoring, modules, documentation - the advice for the alarm ``CORRUPT``
          includes stopping the member and moving its data aside, without which ``etcd_replace_members``
          keeps the member.
        - status, site - report the quorum as unknown if a host was not observed and
          no other host can list the members. A cluster that still served, with a
          member outside the inventory, was reported as having no quorum.
        - status, site - the finding ``disk-space-low`` no longer asks voters for
          space for the larger database of a standby member.
        - unadopt playbook - stop if a host becomes unreachable while its member is
          returned. The playbook continued with the next member.
      minor_changes:
        - backup, snapshot - if two snapshots of a large database differ, the other
          voters are compared too. The snapshot is kept if most of the compared members
          agree with it.
        - discovery_token_info - return ``environment``, with which the missing members
          of an unfinished bootstrap can start.
        - documentation - the README begins with the commands and the main limits.
          Restores, your own certificates, the findings, the alert rules and the porting
          guide have their own pages, and there is a new page of concepts.
        - documentation - the reference of variables shows the effective default of
          a variable that is not set.
        - etcd role - give the number to write for a value such as ``5s`` or ``8GiB``
          in a setting or a timeout that takes a plain number, and warn about settings
          that are implausibly small for their unit.
        - etcd role - warn if a container has no writable mount for a file in ``log-outputs``.
          With log rotation, the whole log was lost silently.
        - etcd role and server module - add the start check ``cluster-maybe-replaced``
          to ``etcd_skip_start_checks`` and ``skip_start_checks``. Skipping it starts
          all voters that fencing keeps waiting.
        - examples - every example has a ``site.yml``, and the example ``two-clusters``
          shows an inventory with several clusters.
        - monitoring - add the alert ``etcdMemberCrashing``. Update your copy of ``etcd.rules.yml``.
        - release - pin the checksums of the amd64 archives of etcd 3.5.35, 3.6.16
          and 3.7.3. If your mirror has your own build of one of these versions, add
          its checksum to ``etcd_release_checksums``.
        - restore - if a restore may be a drill, its plan names ``etcd_restore_as``.
        - restore, failover - the summary of a failed run says if the restore is pending.
        - server_info module - return ``server.fence.record.replaced``, the addresses
          of the left-behind members whose names were reused.
        - site - the plan of a new cluster has a note if ``etcd_settings`` lacks ``auto-compaction-retention``.
        - site - the summary of a run without changes names the findings, instead
          of saying that nothing is left to do.
        - site and restore playbooks - the plan says what each value of ``etcd_remove_members``
          refers to, and the rest of the run keeps that meaning.
        - site playbook - refuse a container engine that the unit cannot use, such
          as Docker's snap, as ``engine-unsupported``. The run pulled the image, and
          then failed to start the member.
        - status, site - add the finding ``backup-disk-too-small``, which fails ``etcd_status_fail``.
          It reports a backup schedule that will not fit on a member's disk, also
          in the run that sets the schedule. If a repository keeps the snapshots that
          do not fit, ``site`` only prints a note.
        - status, site - add the findings ``database-nearly-full``, ``member-data-differs``,
          ``member-crashing``, ``unit-disabled`` and ``backup-login-rejected``, each
          of which fails ``etcd_status_fail``.
        - status, site - report the findings ``fencing-stopped``, ``fencing-incomplete``
          and ``restore-pending``, which make ``etcd_status_fail`` fail the status.
        - status, site - the finding ``disk-space-low`` says how much of the file
          system the backups hold.
      release_summary: "Act on these points when you upgrade. ``docs/reference/porting.md``\
        \ has all steps, and lists the new findings and\nrefusals.\n\n* Check the\
        \ roles in which you have lowered a permission. If another permission of the\
        \ role begins with the same key,\n  such as ``/app`` and ``/app*``, its users\
        \ may still have the previous access.\n* If members have advertised HTTP URLs\
        \ on a network that you do not trust, change the passwords. Tasks with HTTPS\n\
        \  endpoints could send them to these URLs in clear text.\n* If you have named\
        \ dead machines in ``etcd_remove_members`` during a restore or a failover,\
        \ erase their data or\n  disable their etcd service. The status cannot report\
        \ their return.\n* With scheduled backups, check the size of the disks. To\
        \ leave etcd its free space, a member now deletes local\n  snapshots that\
        \ the repository holds, and stops its backups earlier.\n* Run ``quorum.etcd.site``\
        \ once for each cluster, which updates the backups and fencing on the hosts.\
        \ The upgrade\n  itself restarts no member.\n* Run ``quorum.etcd.status``\
        \ before a scheduled check does, because nine new findings fail ``etcd_status_fail``.\n\
        * Check the scripts that restore a cluster. A restore now needs ``etcd_allow_data_loss``\
        \ if members that it leaves out\n  serve clients. With fencing, a boot no\
        \ longer completes a failed restore.\n\nWith this release, the status warns\
        \ before a database is full or the backups run out of space, and reports members\n\
        that keep crashing or have different data. Backups no longer fill a member's\
        \ disk, and they flush and delete large\nfiles in small steps, so that the\
        \ member's writes do not stall.\n"
      security_fixes:
        - cluster_info, defragment, leader, member, snapshot, etcd role - if a task
          uses HTTPS, its password and token are no longer sent in clear text to HTTP
          URLs that the members advertise. This also applies to scheduled backups
          and ``etcd-away``, once ``quorum.etcd.site`` has run. Change the password
          if members have advertised HTTP URLs on a network that you do not trust.
          To log in at a member without HTTPS, add its URL to ``endpoints``.
        - discovery_token, discovery_token_info - with HTTPS endpoints, the login
          is no longer sent to a token's HTTP URL.
        - role, auth, etcd role - lowering a permission now takes the previous access
          away if another permission of the role begins with the same key, such as
          ``/app`` and ``/app*``. Before, the task succeeded, but users kept their
          access. The next run that lists the role's permissions repairs the role,
          and ``auth_info`` shows the access that etcd really grants. While such a
          permission is lowered, requests for its keys can fail for a moment.
    fragments:
      - backup-disk-space.yml
      - ca-file-labels.yml
      - coming-failures.yml
      - discarded-history.yml
      - examples.yml
      - fencing-rules.yml
      - fitting-advice.yml
      - history-from-repository.yml
      - late-first-starts.yml
      - logins-keep-tls.yml
      - lowered-permissions.yml
      - manual-structure.yml
      - missing-backup-timer.yml
      - paced-backups.yml
      - pending-restores.yml
      - pinned-checksums.yml
      - point-in-time-cause.yml
      - quorum-advice.yml
      - release-summary.yml
      - removal-targets.yml
      - soak-marker.yml
      - status-empty-host.yml
      - summary-deleted-data.yml
      - thread-pool-during-fork.yml
      - true-reports.yml
      - unadopt-lost-host.yml
      - unfinished-joins.yml
    release_date: '2027-01-05'
  2.0.0:
    changes:
      breaking_changes:
        - Modules no longer look for a missing ``ca_path``, ``client_cert`` or ``client_key``
          in ``.etcd/pki`` if the path names ``pki``. The inventory plugin ``members``
          no longer does so either, and no longer tries the working directory. Correct
          the paths.
        - Runs no longer wait for simultaneous runs of version 1.0.0 or earlier, and
          a run without root privileges no longer waits for a run as root. Upgrade
          all controllers together.
        - The ``etcd-away`` of version 1.0.0 can no longer stop the member of another
          cluster that this version manages on the same machine. Run ``site`` for
          all clusters that share a machine. That restarts no member.
        - The internal modules ``peer_ports``, ``run_module`` and ``validate``, the
          lookups ``dns_hosts``, ``dns_usage`` and ``required_group``, and the filter
          ``typed`` can now change in any release, like all other internal plugins.
          Use the collection's roles and playbooks instead of calling these plugins.
        - backups - scheduled snapshots and the WAL archive leave the room that a
          restore needs, which is twice the database plus 320 MiB on the file system
          of the data. On a disk without that room, they pause. Before you upgrade,
          run ``quorum.etcd.site`` with ``--check``. If it reports ``backup-disk-too-small``,
          enlarge the disk or shorten ``etcd_backup_keep``. The previous behavior
          cannot be kept, because such backups could not be restored on their disk.
        - cluster_info - fail if ``endpoints`` is empty, like the other modules, instead
          of reporting an unhealthy cluster without members. Name at least one endpoint.
        - demo - ``make demo`` and the tests in a checkout need Python 3.15, and use
          ansible-core 2.22. Install that Python before you run them. The requirements
          for controllers and hosts are unchanged.
        - dnsmasq role - a string in ``dnsmasq_records`` is split at its line breaks,
          because records contain commas. To keep several options that commas have
          separated, write them as a list.
        - etcd - without ``etcd_fencing``, members now have fencing on proof. A member
          stops, or does not start, if it finds a newer restore of its cluster, and
          only a run completes a failed restore. The first run turns this on without
          a restart, and adds one Python process to each host. A Procfile and etcd
          3.4 stay without fencing. To keep the previous behaviour, set ``etcd_fencing``
          to ``false``. The value ``true`` and data centers keep their stricter rules.
        - etcd role - ``etcd_firewall`` opens the ports of the discovery service only
          to the addresses that the inventory has for the groups ``etcd`` and ``etcd_discovery``.
          Existing rules stay, so delete a rule for all sources yourself. If a member
          connects from another address, set its ``etcd_address``, or open the port
          with a rule of your own.
        - etcd role - ``etcd_proxy_kind=grpc-proxy`` is refused with authentication
          (``proxy-shares-cache``), because the proxy answers all users from one cache.
          Use ``gateway``, or set ``etcd_proxy_allow_shared_cache`` to keep the proxy.
        - etcd role - ``etcd_tls_names`` may have 32 KiB of names in total, or about
          1,000 names. Replace longer lists with wildcard names.
        - etcd role - ``quorum.etcd.site`` refuses ``etcd_backup_restic`` without
          ``etcd_backup_every``, which scheduled no backups. To upload backups, set
          ``etcd_backup_every`` to an interval. To keep the previous behaviour, set
          it to ``off``. Restores and Procfiles are not affected.
        - etcd role - a bootstrap with ``etcd_discovery_user`` is refused, because
          etcd logs ``etcd_discovery_password``. Use ``etcd_discovery_client_cert``,
          or set ``etcd_discovery_allow_logged_password`` to ``true`` to keep the
          previous behavior. Existing clusters are not affected.
        - etcd role - a change of etcd's minor version now begins with a snapshot
          in ``etcd_backup_dir``, unless the run resumes or reverts a change. If the
          cluster is stopped or not yet adopted, the run is refused, so first run
          with the current ``etcd_version``. To keep the previous behaviour, set ``etcd_skip_version_snapshot``
          to true.
        - etcd role - a new cluster discards old revisions after one hour, unless
          ``etcd_settings`` has ``auto-compaction-retention``. Set that to ``0`` to
          keep the whole history as before. Existing clusters keep their settings
          and their history, also on new members.
        - etcd role - a new cluster whose peers would listen on the network without
          TLS is refused (``peer-port-open``) unless ``etcd_tls`` is ``false``. An
          ``http`` URL in ``etcd_settings``, or certificates only for clients, opened
          the peer port without notice. Set ``etcd_tls`` to ``false`` to keep the
          previous behaviour. Existing clusters keep their mode.
        - etcd role - a run refuses ``etcd_users`` if ``etcd_auth`` is unset and the
          cluster is new or has authentication off (``permissions-not-enforced``),
          because etcd then ignores the permissions. Set ``etcd_auth`` to ``true``
          to enforce them, or to ``false`` to keep the previous behaviour.
        - etcd role - a run that closes a member's ``http`` listener in favor of TLS
          is refused (``clients-would-be-cut-off``), even if the member also serves
          TLS or has your own certificates. Only the step from ``etcd_tls=optional``
          to ``true`` needs no consent. Set ``etcd_allow_downtime`` for that run to
          keep the previous behaviour.
        - etcd role - a run that retires a CA is refused while a recorded application
          has no newer certificate. To retire the CA anyway, set ``etcd_allow_lockout``.
        - etcd role - an existing cluster refuses a TLS setting in ``etcd_settings``
          that cannot take effect or locks clients out, unless a member already has
          it. For example, ``client-cert-auth=false`` with the collection's certificates
          stopped all logins by certificate. Remove the setting. Members keep the
          values that they have, and these settings never block a restore.
        - etcd role - deleting ``auto-compaction-retention`` from ``etcd_settings``
          no longer turns compaction off, because members keep the value that they
          run with. Set it to ``0`` instead.
        - etcd role - the ``.gitignore`` of the CA directory excludes CA keys that
          are not encrypted, so new clones lack them. Keys that git already tracks
          stay tracked. To commit the keys, run with a vault password, or use ``git
          add --force``.
        - etcd role - the certificates of members last as long as a CA that the collection
          has created. The first run replaces them, and restarts no member. A gRPC
          proxy restarts to load its certificate. To keep three years, set ``etcd_tls_member_lifetime``
          to ``1095d``.
        - etcd role - the finding ``open-to-anyone`` also reports a peer port that
          needs no certificate, even with authentication, and then fails ``etcd_status_fail``.
          Enable TLS, or add the code to ``etcd_accepted_findings``.
        - etcd role - without ``etcd_backup_every``, new and existing clusters now
          take one verified snapshot a day, in ``etcd_backup_dir``. No member restarts.
          This default schedule has no WAL archive, never uploads, and expires only
          its own snapshots, which ``quorum.etcd.destroy`` keeps. With authentication,
          it stores the password of ``etcd_auth_user`` on each voter. It does not
          apply to a Procfile, or to a host with another tool's backups. To keep the
          previous behaviour, or to end a schedule, set ``etcd_backup_every`` to ``off``.
        - etcd role - without ``etcd_hosts``, the hosts that ``--limit`` excludes
          from the play count as missing when the role creates or restores a cluster,
          so it no longer builds a cluster from a part of its hosts. If the play has
          hosts that are not meant for etcd, list the members in ``etcd_hosts``.
        - etcd role, backup_schedule - scheduled backups refuse an environment variable
          such as ``$USER`` in ``etcd_backup_dir`` or ``path``. The schedule took
          it literally, whereas the playbooks expanded it. Choose a path without the
          variable, and move the snapshots there.
        - etcd, proxy - a run no longer falls back to etcd 3.5.35, 3.6.16 or 3.7.3
          if the sources lack the recommended release, because these releases can
          lose data. This affects new clusters and proxies without a version, restores
          onto empty hosts, and the intermediate steps of upgrades. Add 3.5.37, 3.6.18
          and 3.7.5 to your mirror, or choose the releases with ``etcd_version``,
          ``etcd_upgrade_through`` and ``proxy_version``.
        - kv - a write keeps the lease of an existing key, instead of making the key
          permanent with a warning. To make a key permanent, delete it before you
          write it.
        - kv, kv_info, kv lookup - ``kv`` refuses a key with a value above 32 MiB.
          JSON values may be nested 100 levels deep; read and write deeper values
          as text.
        - member, etcd role - adding a second voter to a cluster older than etcd 3.5.20
          is refused, because the cluster has no quorum until the new member starts.
          Upgrade etcd first, or set ``allow_downtime`` or ``etcd_allow_downtime``
          to ``true`` to keep the previous behavior.
        - modules with ``endpoints``, kv lookup, members inventory - a task without
          ``login_user`` fails if ``ETCDCTL_USER`` contains a colon and ``ETCDCTL_PASSWORD``
          has another password. To keep a name with a colon, pass it in ``login_user``.
        - proxy role and module - a gRPC proxy with ``proxy_client_cert`` must have
          ``proxy_server_cert`` and ``proxy_server_ca_path``, because every local
          user could use its certificate. A gRPC proxy is also refused if its members
          have authentication, and a new gRPC proxy if no member answers. To keep
          the previous behaviour, set ``proxy_allow_anonymous_clients`` and ``proxy_allow_shared_cache``,
          which are ``allow_anonymous_clients`` and ``allow_shared_cache`` in the
          module.
        - release - a build with an ``http`` URL in ``GOPROXY`` always verifies the
          source code with Go's checksum database. If the hosts cannot reach ``sum.golang.org``,
          directly or through the proxy, serve the proxy over HTTPS.
        - release, etcd, proxy - an archive from an ``http`` source is only installed
          if its checksum is pinned, because root runs its binaries. Installed releases
          are not affected, but new hosts, upgrades and restores onto empty hosts
          are. To keep using the mirror, add the line that the error prints to ``etcd_release_checksums``
          or ``proxy_release_checksums``, or serve the mirror over HTTPS.
        - restore playbook, etcd role - ``etcd_restore_keys_overwrite`` has no default
          any more. If keys have a different value than in the backup, the run lists
          them and changes nothing. Set the variable to ``false`` to keep the current
          values, or to ``true`` to keep the previous behavior.
        - restore playbook, restore_keys - keys whose lease has ended, such as released
          locks, are listed and left out. To restore them without a lease as before,
          set ``etcd_restore_keys_expired`` or the option ``expired`` to ``true``.
          A deleted key whose lease still exists is restored with that lease.
        - restore_keys - ``overwrite`` has no default any more, and the module fails
          without a change if keys have a different value than in the snapshot. Set
          the option to ``true`` to keep the previous behavior.
        - site playbook, etcd role - a run on empty hosts is refused if the controller
          has recorded the cluster, unless the playbook ``destroy`` of this release
          has removed the cluster. Restore a backup, or name the cluster in ``etcd_start_empty``
          to create an empty cluster as before. If you recreate test machines, run
          ``destroy`` or delete the directory ``.etcd`` with them. Clusters without
          a default CA directory get their record with the next run.
        - stop playbook, etcd role - with ``--limit``, the run asks for a confirmation
          if a cluster would lose its quorum, or if its other members cannot be checked.
          Set ``etcd_stop`` to ``true`` to stop without a question as before.
      bugfixes:
        - adopt playbook - do not crash if a server's settings have an unreadable
          duration.
        - backup_schedule - with ansible-core 2.22, ``--diff`` shows the timer and
          the configuration instead of ``$REDACTED$``.
        - backups - a clock that is ahead by less than the retention no longer shortens
          the WAL archive or deletes snapshots. Snapshots that a wrong clock has dated
          expire after the usual time.
        - backups - a process that was starting a program when its unit stopped no
          longer ignores the signal and writes a traceback to the journal.
        - backups - a restic repository that has filled the member's disk is pruned.
        - backups - a snapshot is only deleted before its time if the repository has
          its file with the right size. An entry of a failed upload, or one that ``restic
          repair`` had emptied, counted as a copy.
        - backups - a snapshot without a test restore records its revision, instead
          of revision 0.
        - backups - on Btrfs, ZFS and XFS, a snapshot is verified after a deletion
          has made room for it. If a deletion frees nothing, the member stops deleting
          snapshots before their time.
        - backups - on ZFS, backups leave the member's free space if they are in another
          dataset of the same pool.
        - backups - snapshots that were never uploaded no longer stop all later backups
          on a full disk. The member uploads them when it needs their room, also to
          a repository that was repaired, emptied or added later.
        - backups - the error for a full backup disk also advises a larger file system,
          because a shorter retention frees nothing on a disk without backups.
        - backups - the last verified snapshot no longer keeps the WAL archive beyond
          ``etcd_backup_keep``, which could fill the disk and pause the archive for
          good.
        - backups - the snapshot of a cluster's only voter is verified by its test
          restore, whatever the size of the database.
        - backups - with several voters, a snapshot is only verified if another voter
          confirms it. In an idle cluster that had compacted its latest revision,
          no snapshot was verified, or the snapshot of a damaged member was verified
          and the snapshots of the intact members were rejected.
        - dnsmasq role - ``dnsmasq_config`` may contain spaces, quotes and ``%``.
          A relative path or an environment variable, with which the service could
          not start, is refused.
        - etcd role - ``client-cert-allowed-hostname`` is compared with the certificates
          of the members and the operator before a restart, and the error names a
          value that admits them. Modules switch to gRPC for such a server, because
          the setting breaks etcd's HTTP gateway.
        - etcd role - a cold start was refused with ``quorum-lost`` if the only running
          member had missed the removal of a voter, although the remaining voters
          had a quorum.
        - etcd role - a colon in ``etcd_data_dir`` no longer makes the creation of
          the service user fail, or causes a false ``start-blocked``.
        - etcd role - a member's certificate above 32 KiB is no longer reported as
          missing, and replaced in every run.
        - etcd role - a plan that changes the members names the new endpoints, even
          if no client is connected to a member that leaves.
        - etcd role - a relative path in the ``etcdctl`` of a container no longer
          refers to the member's data directory.
        - etcd role - a run fails if it leaves work undone. A run that had to repeat
          a cold start or the installation of certificates could succeed without starting
          or changing the members.
        - etcd role - a variable that is given as a string with thousands of nested
          brackets causes an error instead of a traceback.
        - etcd role - accept ``enable-v2=false`` for etcd 3.6 and newer, because the
          upgrade guide asks for that value.
        - etcd role - if etcd already runs under another unit than ``etcd_service``,
          the refusal and the summary name that server and ``quorum.etcd.adopt``,
          and no longer advise moving its files.
        - etcd role - overlapping listen URLs, such as ``listen-metrics-urls`` at
          the client port, are refused before a member stops.
        - etcd role - the plan says that a new backup schedule stores the password
          of ``etcd_auth_user`` on the hosts, and a dry run says that the CA keys
          will be encrypted.
        - etcd role - the remedy of ``peer-name-unresolved`` says that a container
          needs a restart after ``/etc/resolv.conf`` was corrected.
        - etcd role - the summary says how often a member has restarted in a run with
          several plans.
        - etcd role - the summary shows the remedies of all errors.
        - etcd role - with ``etcd_allow_downtime``, the plan no longer says that the
          quorum holds during a restart if the quorum depends on an unreachable host.
        - etcd role - without ``etcd_tls``, a run no longer turns TLS off for members
          that have the collection's certificates and your own ``peer-trusted-ca-file``.
          The run is refused until you remove that setting.
        - etcd role, client_certificate - a certificate that expires together with
          its CA is no longer issued again and again.
        - etcd role, dnsmasq role - a failure of apt names the packages that were
          to be installed.
        - etcd role, dnsmasq role, proxy role - variables can read facts through ``hostvars``,
          including the facts of other members, in all playbooks. Such facts were
          undefined unless the play had gathered them.
        - etcd role, server module - if etcd rejects a peer for its source address,
          as with a wildcard certificate without PTR records, the remedy names the
          ways to correct that.
        - modules - authentication could appear to be disabled if the common name
          in a member's server certificate was the name of an etcd user with read
          access. The module ``auth`` then failed with ``state=enabled``, and did
          nothing with ``state=disabled``. Managed server certificates have no common
          name, and were not affected.
        - modules with ``endpoints``, kv lookup, members inventory - a reply above
          128 MiB, or with deeply nested JSON, causes an error that names the endpoint,
          instead of exhausting the memory or asking for a bug report.
        - release - the error for a mismatch with a pinned checksum says how to accept
          your own build.
        - restore - ``etcd_restore=latest`` no longer chooses the data of a restore
          that has never had a quorum, and ``survivors`` prefers the previous cluster's
          data to such a restore of a backup. The snapshot of restored data becomes
          a backup only once the restored cluster has a quorum.
        - restore - a restore that lacks disk space names the file system, and the
          space that all of its steps need. With ``etcd_restore=restic``, it restored
          the last snapshot without the later writes instead, and with a point in
          time, it claimed that the repository had no WAL archive. The test start
          no longer demands room for a second copy of the data.
        - restore - ask for ``etcd_allow_data_loss`` before a backup replaces the
          data of a pending restore from survivors, or the data of a restored cluster
          that the collection no longer manages.
        - restore playbook - after a restore without an unreachable host, the summary
          advises ``quorum.etcd.site``. It advised repeating the restore, which could
          discard new writes.
        - restore playbook - on empty machines that a drill without ``etcd_restore_as``
          had used, a restore took the drill's backups without asking if production
          had since been restored or had failed over, and its previous backups had
          expired. The restore now asks for the ID.
        - restore playbook - the plan shows the time at which a WAL archive has ended,
          also if archiving was turned off less than an hour ago. The plan used to
          show the present time, and the host then refused ``etcd_restore=latest``.
        - scrape_targets filter - use the host of a URL in ``etcd_settings``, instead
          of combining its port with ``etcd_address``.
        - server_info - without ``schedule_digests``, ``server.backup.current`` is
          always false. It was true for a disabled timer.
        - server_info, status, backup, adopt - a quota in another notation, such as
          ``8e9`` in a configuration file or ``0x200000000`` in a flag, no longer
          ends the run. A quota that cannot be read counts as unknown.
        - site - a new member with the name of a left-behind member no longer hides
          the finding ``fencing-incomplete`` about that left-behind member.
        - site - a note about the disk of one member no longer hides the same finding
          about another member or cluster.
        - site - the crashes of a member that the run removes are no longer listed
          as ``not checked``.
        - status - ``backup-disk-too-small`` counts a verified snapshot that outlives
          the retention, and snapshots that were taken out of turn. It no longer demands
          the space of snapshots with hard links twice.
        - status - no longer advise repeating a failed restore that a later restore
          has replaced, which lost the later writes. The new finding ``restore-replaced``
          names the members to replace.
        - status, site - a unit that another unit names, as in ``After=etcd.service``,
          is no longer reported as ``unit-disabled`` after the first run.
      known_issues:
        - host tool - a call that is still loading its code when a run updates the
          tool fails. If that call is the fencing check before a start, a left-behind
          member starts, and fencing only stops the member after some seconds.
      minor_changes:
        - auth, role, user - warn that open watches continue if a change takes read
          access away.
        - backup_schedule - when a schedule ends or loses its repository, the host
          keeps the variables of restic in ``backup.env.removed-TIME``, because they
          may include the last copy of the repository's password.
        - backups - a member that is short of disk space deletes the snapshots that
          have expired or that the repository holds, without waiting for its next
          turn. If that is not enough, ``disk-space-low`` and ``backup-disk-too-small``
          name the snapshots that you can delete.
        - client_certificate - the module records its certificates in the CA directory,
          returns ``serial_number``, and replaces a revoked certificate only with
          ``replace_revoked``. The status lists the recorded applications, and reports
          ``application-certificate-expiring``.
        - etcd role - ``etcd_revoked_certificates`` revokes client certificates without
          a CA rotation.
        - etcd role - after the last step of a CA rotation, the summary names the
          addresses whose certificates the members have rejected.
        - etcd role - the plan names the known serious bugs of each release that it
          would install, also for a new cluster.
        - history_info, history playbook - need about a third less CPU time for transactions
          such as those of Kubernetes.
        - release - no longer warn about a missing pinned checksum for etcd's own
          HTTPS locations and for local files.
        - server_info - the result has ``server.fence.peer_problems``, which names
          the member that each problem is about.
        - server_info - the return value ``disks[].size`` is the size of the file
          system.
        - server_info - the return values ``backup.proven_at`` and ``backup.unproven``
          say when the latest verified snapshot was taken, and why the newest snapshot
          is not verified.
        - status - list the users that ``etcd_users`` does not have, also in ``unlisted_users``.
        - status - the finding ``backup-metrics-missing`` reports a host without ``etcd_backup_metrics_dir``
          if another member's host has that directory. Install node_exporter there,
          or add the code to ``etcd_accepted_findings``.
        - status - the new finding ``backup-unverified`` reports a cluster whose scheduled
          snapshots stay unverified.
      release_summary: ".. list-table::\n   :header-rows: 1\n\n   * - Changed default\n\
        \     - To keep the previous behavior\n   * - New and existing clusters take\
        \ one verified snapshot a day. With authentication, each voter stores the\n\
        \       password of ``etcd_auth_user``.\n     - ``etcd_backup_every: \"off\"\
        ``\n   * - New and existing clusters have fencing on proof, which adds one\
        \ Python process to each host. Only a run\n       completes a failed restore.\n\
        \     - ``etcd_fencing: false``\n   * - The certificates of members last as\
        \ long as a CA that the collection has created. The first run replaces the\n\
        \       certificates, and restarts gRPC proxies.\n     - ``etcd_tls_member_lifetime:\
        \ 1095d``\n   * - Git ignores CA keys that are not encrypted, unless it already\
        \ tracks them.\n     - ``git add --force``, or use a vault password\n   *\
        \ - A new cluster discards old revisions after one hour.\n     - ``auto-compaction-retention:\
        \ 0`` in ``etcd_settings``\n   * - A change of etcd's minor version begins\
        \ with a snapshot, and is refused if the cluster is stopped or not yet\n \
        \      adopted.\n     - ``etcd_skip_version_snapshot: true``\n   * - A run\
        \ on empty hosts creates no empty cluster in place of a cluster that the controller\
        \ has recorded.\n     - Name the cluster in ``etcd_start_empty``.\n   * -\
        \ A restore of keys changes nothing if keys have another value than in the\
        \ backup.\n     - ``etcd_restore_keys_overwrite: true``, or ``overwrite: true``\n\
        \   * - A restore of keys leaves out keys whose lease has ended.\n     - ``etcd_restore_keys_expired:\
        \ true``, or ``expired: true``\n   * - ``quorum.etcd.stop`` with ``--limit``\
        \ asks for a confirmation if the cluster would lose its quorum, or cannot\n\
        \       be checked.\n     - ``etcd_stop: true``\n   * - ``kv`` keeps the lease\
        \ of a key that it writes.\n     - Delete the key before you write it.\n \
        \  * - A run fails if the sources lack the recommended release, instead of\
        \ using an older release.\n     - Set ``etcd_version``, ``etcd_upgrade_through``\
        \ or ``proxy_version``.\n   * - An archive from an ``http`` mirror needs a\
        \ pinned checksum.\n     - Add the printed line to ``etcd_release_checksums``\
        \ or ``proxy_release_checksums``.\n   * - ``etcd_firewall`` opens the discovery\
        \ service only to the hosts of the groups ``etcd`` and ``etcd_discovery``.\n\
        \     - Open the ports with a rule of your own.\n\nNone of these defaults\
        \ restarts a member. When you upgrade:\n\n* Upgrade all controllers together.\n\
        * Run ``quorum.etcd.site`` for each cluster, first with ``--check``. The dry\
        \ run names what the new defaults will do,\n  and the configurations that\
        \ are now refused.\n* Run ``quorum.etcd.status`` before a scheduled check\
        \ does, because new findings fail ``etcd_status_fail``.\n* If you have taken\
        \ read access from a user, restart the members that have run since then. Open\
        \ watches still receive\n  new values.\n* If tasks of ``kv`` without ``no_log``\
        \ have written secrets, the secrets may be in the hosts' journals.\n* If your\
        \ own tasks call the modules, replace the names that were removed.\n\n``docs/reference/porting.md``\
        \ has all steps.\n"
      removed_features:
        - leader - remove the return value ``former``. Read ``previous``.
        - proxy - remove the alias ``definition``. Write ``unit``.
        - required_group - remove the option ``instead``, which no playbook of the
          collection uses.
        - resolv_conf - remove the alias ``prove``. Write ``verify_names``.
        - server - remove the aliases ``definition``, ``gated``, ``together`` and
          ``handover``, and ``action=settle``. Write ``unit``, ``wait_for_quorum``,
          ``simultaneous``, ``transfer_to`` and ``action=sync_files``. Read the return
          value ``rolled_back`` instead of ``put_back``.
        - server_info - remove the option ``backup_digest``, which had no use. Delete
          it from your tasks.
        - server_info - remove the return values ``server.files.definition`` and ``server.files.former``.
          Read ``server.files.unit`` and ``server.files.previous``.
      security_fixes:
        - adopt playbook - keep your own ``client-crl-file`` and ``peer-crl-file``
          of a cluster that has the collection's certificates. The inventory lacked
          these settings, so the next run let revoked certificates in again.
        - etcd role - a CA rotation without a vault password fails instead of replacing
          encrypted CA keys by unencrypted keys.
        - etcd role - a run that enables authentication in a running cluster, or takes
          read access from a user, restarts the members one at a time, because etcd
          keeps sending new values to open watches. If the quorum needs a member,
          the finding ``watches-open`` remains until a run has ``etcd_allow_downtime``.
          If you have taken access away with an earlier release, restart the members
          that have run since then.
        - etcd role, backup_schedule - write ``backup.json``, the units of the backups
          and their link to Python again if another user can change them, because
          root's backups rely on these files.
        - kv - ``value`` and ``data`` no longer appear in the host's journal, or in
          the output with ``-vvv``. Change the secrets that tasks without ``no_log``
          have written, if others can read these logs.
        - modules with ``endpoints``, kv lookup, members inventory - a password in
          ``ETCDCTL_USER`` no longer appears in logs as a part of the user name if
          ``ETCDCTL_PASSWORD`` has another password.
        - snapshot, restore_keys - if a task names HTTP on loopback and then HTTPS,
          etcdctl no longer sends the login to HTTP URLs on the network that members
          advertise.
    fragments:
      - adopt-revocation-lists.yml
      - advice.yml
      - authentication-behind-the-gateway.yml
      - certificates.yml
      - closed-by-default.yml
      - cold-start-after-removal.yml
      - compaction.yml
      - daily-snapshot.yml
      - drill-after-replacement.yml
      - ended-wal-archive.yml
      - fencing.yml
      - history-speed.yml
      - host-tool-update.yml
      - interrupted-backups.yml
      - keys-and-clients.yml
      - lost-clusters.yml
      - one-interface.yml
      - plans-and-remedies.yml
      - python-of-the-demo.yml
      - release-sources.yml
      - release-summary.yml
      - retention.yml
      - schedule-diff.yml
      - stop-quorum.yml
      - tls-settings.yml
      - upgrade-trials.yml
      - verified-snapshots.yml
      - version-change-snapshot.yml
      - wording.yml
    modules:
      - description: (internal) Record on a member that users lose read access now
        name: access_marker
        namespace: ''
    plugins:
      filter:
        - description: (internal) Quote an argument of a command in a systemd unit
          name: unit_word
          namespace: null
    release_date: '2027-01-09'
  3.0.0:
    changes:
      breaking_changes:
        - client_certificate - if several clusters of one name have CA directories
          next to an inventory, an address alone no longer selects a cluster. If the
          task fails with "can mean several clusters", run ``quorum.etcd.site`` with
          the same inventory, which updates ``cluster.json``. If the inventory lacks
          the members, add the cluster's inventory file with ``-i``.
        - destroy playbook - with ``etcd_destroy_data``, the playbook also deletes
          the cluster's snapshots of the default schedule (``*-default.db``) and of
          version changes on the hosts, which have the same keys as the data. To keep
          a backup, run ``quorum.etcd.backup`` before you destroy the cluster. Snapshots
          that you have asked for stay, and so do the snapshots that release 2.0.0
          has taken for version changes.
        - etcd role - ``etcd_revoked_certificates`` is refused with ``revocation-ineffective``
          on etcd 3.4 with ``listen-client-http-urls``, where gRPC ignores the list.
          Delete that setting, or upgrade to etcd 3.5.32 or newer.
        - etcd role - ``quorum.etcd.site`` fails after its other work if a voter has
          no host in the inventory, and the other members do not reach it. A run that
          has observed all hosts also fails if it cannot tell whether such a voter
          is up. Start the voter and add its host to the inventory, name the voter
          in ``etcd_remove_members``, or set ``etcd_remove_missing_members``.
        - etcd role - a member with a kept data disk takes the name in the inventory,
          instead of being refused with ``adoption-differs``. To keep the previous
          name, set ``etcd_name``. Another minor version than the cluster's is refused
          with ``kept-data-differs`` instead of ``adoption-differs``.
        - etcd role - a run that turns TLS off or makes it optional is refused with
          ``tls-would-go-off`` while ``etcd_tls`` is unset. To turn off TLS with your
          own certificates, or to add an ``http`` URL on the network, pass ``-e etcd_tls=false``
          to that run.
        - etcd role - an upgrade over several minor versions needs a verified snapshot,
          and so stops if the host lacks the memory for the test restore. Give the
          host more memory, or set ``etcd_version`` to each minor version in turn.
        - etcd role - if fencing refuses the start of a left-behind member, the unit
          is now ``failed`` instead of ``inactive``, and ``systemctl start`` fails.
          Adapt scripts that expect the previous state. A drop-in that resets ``ExecStartPre``
          now also removes the check before the start.
        - etcd role - new serial numbers in ``etcd_revoked_certificates`` are refused
          with ``revocation-ineffective`` while the members trust a client CA for
          their peers, as after replacing the certificates of kubeadm or kubespray.
          Run ``quorum.etcd.site`` once with ``-e etcd_tls_new_authority=true``, which
          gives the peers their own CA.
        - etcd role - the new finding ``ca-key-missing`` reports a CA directory without
          its keys, and fails a check with ``etcd_status_fail``. On a controller that
          only monitors the cluster, add it to ``etcd_accepted_findings``.
        - etcd role - the snapshots of a change of etcd's minor version expire ``etcd_backup_keep``
          after the change is complete, also with the default schedule or without
          a schedule. Their names end in ``-before-VERSION.db`` or ``-after-VERSION.db``.
          To keep the state before a change for longer, run ``quorum.etcd.backup``
          first, whose copy on the controller never expires. The snapshots that release
          2.0.0 has taken for version changes look like requested backups, so delete
          them yourself.
        - etcd role - the snapshots of a change of etcd's minor version leave the
          free space that the member needs. If the snapshot before the change does
          not fit, no member is changed. Free space, set ``etcd_backup_dir`` to another
          file system, or set ``etcd_skip_version_snapshot``.
        - etcd role, client_certificate - a path below ``pki`` or ``backups`` that
          does not exist no longer stands for the same path below ``.etcd``. If ``authority``,
          ``etcd_tls_dir``, ``etcd_backup_fetch_dir`` or ``etcd_restore`` has such
          a path, insert ``.etcd/``, as in ``.etcd/pki/etcd``. Directories that still
          are at their earlier place stay in use.
        - history_info, snapshot - a history query, and a snapshot with ``moment``,
          are refused with ``memory-short`` if their temporary etcd server would take
          memory that a member on the host needs. Give the host more memory, or stop
          other programs on it. Restores are never refused for this reason.
        - proxy role - a gRPC proxy whose own ``client-crl-file`` in ``proxy_settings``
          lacks a revoked certificate is refused with ``revocation-ineffective``.
          Delete that setting, because the role now installs the list.
        - restore - a restore on empty hosts is refused with ``tls-mode-unknown``
          if ``etcd_tls`` is unset, nothing shows that the cluster had TLS, and either
          ``etcd_settings`` has TLS settings without certificates or URLs, or members
          with a loopback ``etcd_address`` listen on the network. Set ``etcd_tls``
          to ``true`` or ``false``.
        - restore - a restored cluster discards old revisions after one hour if neither
          its members, the snapshot's description nor ``cluster.json`` show which
          compaction it had, as with an earlier release's snapshot on empty hosts.
          To keep all revisions, set ``auto-compaction-retention`` to ``0`` in ``etcd_settings``
          before the restore.
        - restore - empty hosts that listen only on loopback addresses get TLS if
          the snapshot's cluster had TLS, or if there is a CA directory. To restore
          without TLS, set ``etcd_tls=false``.
        - restore_keys, restore playbook - a key that had a lease in the backup, and
          is now missing or no longer attached to that lease, is listed in ``expired``
          and left out, even if the lease still exists. Restoring such a key took
          a released lock again. To restore these keys, such as deleted service registrations,
          set ``expired`` or ``etcd_restore_keys_expired`` to ``true``, with prefixes
          that contain no locks.
        - site - ``etcd_start_empty`` no longer creates an empty cluster while a recorded
          member of the previous cluster answers outside the inventory. Stop the previous
          machines first, or give the new cluster another name.
        - site - a run is refused with ``variables-unread`` if ``group_vars`` or ``host_vars``
          that Ansible does not read, next to an importing playbook or in the working
          directory, would change a variable of the role. Such a run only printed
          a note. Move the files next to the inventory and review the plan with ``--check``,
          or delete these variables from the files.
        - site - a run that removes or replaces a DNS host is refused with ``member-cannot-be-spared``
          if a container asks that host, and its restart would end the quorum. For
          a cluster with two voters, add ``-e etcd_allow_downtime=true`` to that run.
          You no longer have to restart the containers yourself afterwards.
      bugfixes:
        - backup - a dry run no longer creates ``.etcd/backups`` on the controller.
        - client_certificate - the first dry run of a project no longer fails because
          an earlier play has not created the CA.
        - etcd role - ``etcdctl.env`` and the note about tolerated failures include
          the members that have no host in the inventory.
        - etcd role - a CA with the serial number 0, as from older versions of kubeadm,
          no longer causes a Python warning. The plan advises a CA rotation instead.
        - etcd role - a call of the host tool no longer fails if a run replaces the
          tool at the same time. That can still happen once, when the tool of an earlier
          release is replaced.
        - etcd role - a changed ``etcd_service`` is refused in the plan with ``service-renamed``.
          The run planned a second unit for the member, and reported an outage of
          a running member.
        - etcd role - a host that ``etcd_remove_members`` names gets no new certificates
          after an earlier run has removed its member.
        - etcd role - a member that starts without a configuration, or that joins
          in a run with ``--limit``, gets the compaction of the observed members if
          they agree, and include the leader or a majority of the voters. If no host
          has a configuration, the member gets the compaction that ``cluster.json``
          now records.
        - etcd role - a run no longer advises checking the peer certificates because
          etcd has rejected a client's certificate.
        - etcd role - a run whose cold start fails on one member now leaves the users
          to the next run. It could reduce access without marking the members, so
          that no later run ended the open watches of the clients that had lost access.
        - etcd role - a run whose first plan is refused no longer changes the controller's
          directories. It could create or rotate the CAs although it said that nothing
          was changed.
        - etcd role - a schedule with ``etcd_backup_every`` no longer expires the
          snapshot before a change of etcd's minor version on the host while that
          change is unfinished.
        - etcd role - an upgrade or a downgrade that is attempted repeatedly no longer
          keeps a snapshot of each attempt. A verified snapshot replaces the snapshots
          of the earlier attempts.
        - etcd role - fencing no longer ends when the Python interpreter of the last
          run is removed, because the host tool then uses the system's Python. A check
          before the start that fails is repeated, and a check that hangs has a time
          limit.
        - etcd role - find the data on a host without a configuration if the member
          has a separate ``wal-dir``.
        - etcd role - if the leader had received a raft snapshot since its last start,
          as a new member often does, a dead member could count as connected, and
          a running member as disconnected. A plan could then promise a join that
          etcd rejected. ``silent_peers`` in the result of ``server_info`` had the
          same fault.
        - etcd role - read the users through another member if the first host has
          data, but no configuration and therefore no certificates.
        - etcd role - refuse to start a cloned data disk on a host without a configuration
          (``data-copied``) if its member answers on another machine, or if its cluster
          answers outside the inventory and no quorum is observed.
        - etcd role - the members no longer restart only because the plan could not
          read the users.
        - etcd role - the plan lists the settings in which a replaced member differs
          from its predecessor, also without ``--diff``.
        - etcd role - the plan no longer promises a join that depends on a voter without
          a host whose state is unknown. The refusal ``members-down`` prints the option
          that removes a voter without a host.
        - etcd role - the plan says that ``etcd_tls_new_authority`` has no effect
          in the run that replaces the certificates of another tool.
        - etcd role - the summary no longer lists work as done that the run has skipped
          because another host had failed, such as the backup schedules after a failed
          change of the password.
        - etcd role - the watcher of fencing did not start with systemd before version
          243, as on RHEL 8, and later runs failed with "Failed to create bus message".
        - etcd role - voters whose first snapshot of the default schedule has failed
          take turns, instead of all repeating the attempt at the same time every
          day.
        - etcd role - with an unfinished upgrade over several minor versions, a cold
          start without one of the members no longer asks for ``etcd_allow_downtime``,
          and no longer announces steps that the run cannot take.
        - etcd role - with fencing, which is the default, a member stayed down if
          systemd could not run the check before the start, as when the data disk
          was mounted late or the lookup of its user failed. systemd now repeats the
          start. ``quorum.etcd.site`` corrects the unit without a restart of etcd.
        - etcd role, snapshot - the test restore of a snapshot no longer exhausts
          the memory of a small host, which stalled the member and left no backup.
          If the test does not fit, also within a cgroup's limit, or is killed, the
          snapshot is kept as not verified, after its checksum was checked. The finding
          ``backup-unverified`` then names the lack of memory. The next run updates
          the backup units without a restart of etcd.
        - playbooks - the summary no longer says that a DNS host was changed several
          times if several of its records changed.
        - proxy role - a gRPC proxy whose server certificate is not from a CA in ``proxy_server_ca_path``,
          as in the role's README, exited every six seconds while the run succeeded.
          Such a proxy now advertises no URL, and so lists the real members. If a
          proxy exits because it cannot connect to its ``proxy_advertise_url``, the
          run fails.
        - release, discovery_token, discovery_token_info, alert remedies - with Python
          3.13 or newer and ansible-core 2.17 or newer, accept a mirror, registry,
          discovery service or Alertmanager whose CA lacks the key usage extension,
          as etcd does.
        - restore - a cluster that is restored on empty hosts keeps its compaction,
          which the description of each new snapshot records. Such a cluster never
          compacted, so its database grew until it was full.
        - restore - a fresh clone finds the backups of the recorded cluster on machines
          with new names and addresses.
        - restore - a restore without one of the hosts records the new cluster ID
          in the CA directory's ``cluster.json``.
        - restore - if the kernel kills a temporary etcd server, the error names the
          signal. The restore no longer takes that for damaged data, and no longer
          falls back to an older state.
        - restore, failover - the plan lists each setting that the run changes on
          a member, as the plan of ``site`` does.
        - restore, restore_keys - report a damaged Zstandard entry of a zip file as
          a damaged backup, instead of as a bug.
        - server - when the data directory gets a new owner, leave ``lost+found``
          and hard links to the files of other users unchanged.
        - site - ``etcdctl.env`` no longer keeps a removed member, and no longer loses
          the members outside ``--limit``.
        - site - a cluster that was created again on other machines keeps its CAs
          if ``cluster.json`` still has the previous ID. The run used to rotate the
          CAs in a new directory.
        - site - a fresh clone of a project no longer creates new CAs for a cluster
          whose machines all have new names and addresses. It uses the recorded CAs
          with ``etcd_start_empty``, and otherwise asks.
        - site - a new cluster in another group of the same inventory file no longer
          gets the CAs of the first cluster.
        - site - a run that removes, replaces or moves members updates ``cluster.json``,
          even if the run fails later.
        - site - a run with ``--tags install`` no longer changes the CAs of an existing
          cluster.
        - site - end the warning ``Type 'frozenset' is unsupported in variable storage``
          of runs with DNS hosts.
        - site - restart members in containers, one at a time, before a DNS host that
          they ask is removed, and after such a host has left the inventory or changed
          its address. The containers kept the previous nameserver, so the cluster
          lost its quorum when the members next had to reconnect. The first run also
          restarts the containers that an earlier version has left in that state.
        - status playbook - the finding ``fencing-stopped``, which fails ``etcd_status_fail``,
          now also reports a host tool that cannot run.
        - status playbook - the finding ``memory-high`` also considers the memory
          limit of a host that is a container.
        - usage, backup, defragment and destroy playbooks, and restores of keys -
          with ``etcd_firewall``, these operations no longer open ports that the firewall
          blocks.
      minor_changes:
        - The manual explains each subject in its guide, beside the commands. The
          pages of ``docs/explanations``, and the reference pages on timeouts, size
          limits, security audits and the outcome file, are now sections of the guides
          or of the reference. The guides keep their names and anchors.
        - auth - return ``access_reduced``.
        - auth, user - also warn of open watches if a password or a login method changes.
        - destroy playbook - the plan names the backups that remain.
        - dnsmasq - add the return value ``resolver``.
        - documentation - add the guide "Cloud machines and image rollouts", and the
          project ``examples/cloud``, whose inventory builds the group ``etcd`` from
          tags.
        - etcd role - a change of etcd's minor version ends with a turn that begins
          the retention of its snapshot. Its changes have the code ``snapshot-retention``.
        - etcd role - a first rollout needs two module runs fewer on each host. The
          task that unpacks the release first tests the ports and the disk, and the
          task that starts a new cluster also installs a backup schedule that has
          neither a login nor a repository. The errors of these tests, and the diff
          of the schedule, appear under these tasks.
        - etcd role - a new machine with a member's kept data disk starts like a stopped
          member, with or without a quorum, and also with another host name, address
          or user ID. If all machines are new, the controller's record must have the
          data's cluster ID as its current ID.
        - etcd role - add ``etcd_remove_missing_members``. With this lasting consent,
          ``quorum.etcd.site`` removes a voter that is down and has no host in the
          inventory, so that a pipeline can replace machines without naming their
          members.
        - etcd role - the default schedule takes its first snapshot a minute after
          its installation, instead of during the run. If the host reboots before
          that snapshot, the new unit ``SERVICE-backup-first.timer`` takes the snapshot
          a minute after the boot. To take the snapshot at once, run ``systemctl start
          SERVICE-backup``.
        - etcd role - the finding ``release-has-bugs`` reports two further bugs in
          etcd's authorization. The bypass during an alarm is fixed in etcd 3.5.36.
          The read access beyond a permitted key is fixed in etcd 3.5.37, 3.6.18 and
          3.7.5.
        - etcd role, proxy role, status playbook - plans, findings and refusals count
          revoked certificates if there are more than three, instead of listing their
          serial numbers.
        - member - add the option ``unreachable_for``, which only removes a member
          that the other voters do not reach.
        - playbooks - if the group ``etcd`` has no hosts, the error shows ``-e etcd_inventory_group``,
          and how an inventory plugin builds that group.
        - playbooks - the summary has one action on each line of ``done``, ``not done``
          and its other lists of work.
        - resolv_conf - add the return value ``resolver``.
        - roles - the task that gathers facts, and the turns of hosts without a step,
          report ``ok`` instead of ``skipping``, because ansible-core deprecates the
          return value ``skipped``.
        - roles, modules - a long task prints one line of progress for each host at
          a time. The lines come after 30 seconds, after 1, 2, 4 and 8 minutes, and
          then every 5 minutes.
        - server, backup_schedule - reload systemd only if it would otherwise use
          an outdated unit, and after enabling a unit.
        - server_info - return ``silent_peers_unknown``.
        - site - ``etcd_start_empty`` also replaces a cluster whose data directories
          were emptied, if the run observes all hosts, and no host runs etcd or shows
          a sign of data. The refusal ``quorum-lost`` names this consent, or says
          why it does not apply.
        - site - the plan has a note if members do not compact, and ``etcd_settings``
          has no ``auto-compaction-retention``. To silence the note, set the retention,
          or add ``history-kept`` to ``etcd_accepted_findings``.
        - snapshot, snapshot_info - a snapshot has the new field ``compaction``.
        - status playbook - add the finding ``member-without-host`` for a voter that
          is down and has no host in the inventory. ``quorum.etcd.site`` reports the
          finding too.
      release_summary: 'To upgrade, update all controllers together, and run ``quorum.etcd.site``
        for each cluster, first with ``--check``.

        That run corrects fencing and the scheduled backups on the hosts without a
        restart of etcd. If you revoke

        certificates, also run the plays of your gRPC proxies. Before the upgrade,
        read the section "From 2.0.0 to 3.0.0" of

        ``docs/reference/porting.md``, which lists the changed behavior, the new refusals,
        and the findings that can fail a

        scheduled check.


        With this release, a cluster outlives its machines. A pipeline can replace
        the machines one at a time without naming

        their members, a kept data disk starts on a new machine, and a fresh clone
        of the project keeps the cluster''s CAs.

        Backups yield to a member that needs the memory or the disk space, and a failure
        of the fencing check no longer keeps

        a member down.

        '
      security_fixes:
        - client_certificate - an application got a certificate from another cluster's
          CA if a host in its inventory had an address that this cluster's record
          still listed. If only the recorded addresses are outdated, the inventory
          file now decides.
        - etcd role - a changed password or login method of ``root``, or of a user
          with read access, now restarts the members one at a time. Watches that were
          opened with the previous credentials kept receiving new values. If a restart
          would interrupt writes, the finding ``watches-open`` remains until you run
          ``site`` with ``etcd_allow_downtime``. If you have changed a leaked password
          with an earlier release, restart the members that have run since then.
        - etcd role - a reused address no longer leads to another cluster's CAs or
          snapshot copies, gives a copy the CAs of its original, or lets ``-e etcd_tls_dir``
          delete another cluster's ``cluster.json``.
        - etcd role - a revoked certificate still passed the peer port if one CA signed
          the certificates of clients and peers. The new finding ``revocation-incomplete``
          reports earlier revocations that a port does not check.
        - etcd role - if the paths of your own certificates are missing from ``etcd_settings``,
          a run no longer turns TLS off, and no longer adds a member without TLS to
          a cluster with TLS.
        - proxy role - a gRPC proxy in your own play accepted revoked certificates.
          The role now installs the revocation list, and records the proxy, so that
          the new finding ``proxy-lacks-revocations`` names it after a revocation.
          Run the play of each gRPC proxy once. If that play has neither the cluster's
          inventory nor a task ``client_certificate``, set ``etcd_tls_dir`` for the
          proxy's host.
        - restore - a restore on empty hosts no longer turns TLS off because ``etcd_settings``
          has ``client-cert-auth`` or a similar setting. It uses TLS if the snapshot's
          description has ``https`` peer URLs, or if the cluster has a CA directory.
          If you have restored such a cluster with an earlier release, check its URLs
          with ``quorum.etcd.status``.
    fragments:
      - access.yml
      - backup-memory.yml
      - cloud-guide.yml
      - compaction.yml
      - container-nameservers.yml
      - fencing.yml
      - first-rollout.yml
      - fresh-clones.yml
      - interrupted-rounds.yml
      - keep-protection.yml
      - kept-data-disks.yml
      - manual-corrections.yml
      - manual-pages.yml
      - manual-recovery.yml
      - missing-members.yml
      - planning.yml
      - release-summary.yml
      - release-trials.yml
      - revocation.yml
      - shorter-output.yml
      - snapshot-expiry.yml
    modules:
      - description: (internal) Delete snapshots that nobody has asked for, or begin
          their retention
        name: snapshot_retention
        namespace: ''
    release_date: '2027-01-10'
