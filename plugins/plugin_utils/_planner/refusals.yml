---
# The texts of all refusals (failed preflight checks), in the order of docs/reference/refusals.md. For each code, "page"
# is its section in that document, and "reason" and "remedy" are what a run prints. The code fills in the values in
# braces. "page" explains the cause and links to a guide. It does not repeat the remedy, which the user has just read.
# {subject} is the host, member or cluster that is refused. A code with several reasons has a named entry for each case.
# A code that only hosts report has only "page". Its reason and remedy are in module_utils.

Backups and restores:
  data-would-be-lost:
    page: |
      The restore could discard newer data, the writes of left-behind members that serve clients,
      [keys of the v2 API](../guides/backup.md#keys-of-the-v2-api-are-not-included), or the last writes in
      [damaged data](../guides/damaged-data.md), so it needs
      [your confirmation](../guides/restore.md#restore-a-cluster-from-a-backup).

      Left-behind members count as serving if they answer the hosts and have a quorum, or if a majority of the hosts is
      unreachable or excluded.

      Deleted v2 keys count until etcd's next raft snapshot. Hidden v2 keys, whose path begins with `/_`, do not count.
    damaged:
      reason: "{source} can be restored, but later writes may be lost: {loss}{note}"
      remedy: To restore that state, add -e etcd_allow_data_loss=true.
    newer-backup:
      reason: "{source} can be restored, but a backup is newer: {backup}. Later writes may be lost: {loss}"
      remedy: To restore the backup, run quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true.
    revisions:
      reason: the cluster is running at revision {revision}, and {lost} would be lost
      remedy: To restore anyway, add -e etcd_allow_data_loss=true.
    foreign:
      reason: the cluster is running, and its data would be replaced with the data of ANOTHER CLUSTER, {foreign}
      remedy: To restore anyway, add -e etcd_allow_data_loss=true.
    restored:
      reason: >-
        the cluster is running, and has already been restored since the snapshot was taken. Later writes would be lost
      remedy: >-
        If you are repeating an interrupted restore, run quorum.etcd.site to finish it. {client_advice} To restore
        again anyway, add -e etcd_allow_data_loss=true.
    disks:
      reason: "{subject} still has data that may be newer than the snapshot"
      remedy: >-
        To recover from the data that remains on the hosts, use -e etcd_restore=survivors. To restore the snapshot
        anyway, add -e etcd_allow_data_loss=true.
    left-behind:
      reason: "members that the restore leaves out serve clients now: {members}. Their writes would be lost"
      remedy: >-
        To keep that cluster, put its members into the inventory, and run quorum.etcd.site. To replace it anyway, add
        -e etcd_allow_data_loss=true.
    pending:
      reason: >-
        a restore is pending, but the members that it leaves out serve clients now: {members}. Their writes would be
        lost
      remedy: >-
        To keep that cluster, add its members to the inventory, and run quorum.etcd.site with {option}. To complete the
        restore anyway, add -e etcd_allow_data_loss=true.
    replaced:
      reason: >-
        the hosts have the data of a failed restore, but a later restore serves clients now: {members}. Their writes
        would be lost
      remedy: >-
        To keep that cluster, add its members to the inventory, and run quorum.etcd.site with {option}. To use the older
        data anyway, add -e etcd_allow_data_loss=true.
    v2:
      reason: >-
        there is data of the v2 API on {subject}, and the restored cluster would have no v2 keys. They would only remain
        in the data directories that the restore moves aside
      remedy: To restore anyway, add -e etcd_allow_data_loss=true.
    v2-unknown:
      reason: >-
        the data on {subject} may have keys of the v2 API (enable-v2), and the restored cluster would have no v2 keys.
        They would only remain in the data directories that the restore moves aside
      remedy: To restore anyway, add -e etcd_allow_data_loss=true.

  snapshot-missing:
    page: |
      The restore found no [backup](../guides/restore.md#choose-the-backup) of the cluster, or
      [cannot tell which cluster you mean](../guides/restore.md#which-backups-a-restore-uses). For hosts without data,
      the first of these that matches identifies the cluster: the IDs in `cluster.json`, the members' addresses, the
      members' names, and the cluster's name.

      If the backups of two clusters could be yours, the refusal lists their IDs, and you
      [name the ID](../guides/restore.md#choose-the-backup) of your cluster. This happens in these situations:

      * **You recover production on machines that a copy has used.** The machines belong to the copy, but you probably
        want the backups of the original.
      * **You recover on new machines, and an earlier drill ran without `etcd_restore_as`.** The backups do not show
        whether that cluster was a drill, or has replaced production.
      * **You recover on empty machines for the second time, and the first recovery ran without `etcd_restore_as`.** If
        `cluster.json` has only the IDs from before the first recovery, that recovery looks like a drill.
        `quorum.etcd.backup` adds the current ID to the file.
      * **You start a drill after you have moved or recovered production without `etcd_restore_as`.** If the old cluster
        has made another backup since, today's production looks like its copy. The drill stops asking once the old
        cluster's backups lead by 12 hours.
      * **You have recently started an empty cluster in place of a lost cluster.** The hosts belong to the empty
        cluster, but your data is in the
        [backups of the lost cluster](../guides/restore.md#an-empty-cluster-was-started-on-the-new-machines). The
        restore stops asking once the empty cluster's backups cover at least 12 hours, and at least half as long a
        period as the lost cluster's backups.
    none:
      reason: "no snapshot of the cluster was found on the hosts of this run or on the controller{limit}"
      remedy: >-
        Set etcd_restore to the path of a snapshot on the controller, to restic for the newest snapshot in the restic
        repository, or to survivors to use the data that remains on the hosts.
    nothing-left:
      reason: >-
        no snapshot of the cluster was found on the hosts of this run or on the controller, and none of these hosts has
        readable data{limit}
      remedy: >-
        If a disk is not mounted, mount it. Otherwise, set etcd_restore to the path of a snapshot on the controller, or
        to restic for the newest snapshot in the restic repository.
    gone:
      reason: "nothing can be recovered from the damaged data on the hosts, and this run has found no snapshot{limit}"
      remedy: >-
        If you have a backup, set etcd_restore to latest, to restic or to the path of a snapshot on the controller.
        Otherwise, the data is gone: quorum.etcd.destroy and quorum.etcd.site then create an empty cluster.
    only-backup:
      reason: "the hosts of this run have no data of the cluster that can be restored, but there is a backup: {backup}"
      remedy: >-
        If a disk is not mounted, mount it. Otherwise, restore the backup: run quorum.etcd.restore -e
        etcd_restore=latest -e etcd_allow_data_loss=true.
    serving:
      reason: the cluster still serves, but no host of this run has data files that can be restored
      remedy: >-
        Stop no member. Run quorum.etcd.backup now. Then pause the clients' writes, take another backup, and run
        quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true.
    uncertain:
      reason: it is not certain which cluster's backup to restore. There are backups of {clusters}
      remedy: >-
        To restore one of these clusters, add its ID: -e etcd_restore=latest@ID. Otherwise, set etcd_restore to the path
        of a snapshot on the controller, or to restic for the newest snapshot in the restic repository.

  copy-onto-original:
    page: |
      A [copy](../guides/restore.md#practise-a-restore-or-make-a-copy) would overwrite its original. Usually, the
      copy's inventory still has the original's addresses.
    reason: the hosts have data of the cluster {cluster_id}, so the copy would overwrite its original
    remedy: >-
      Use an inventory with other hosts. If these hosts are spare machines with leftover data, run quorum.etcd.destroy
      on them first. To copy another cluster, add its ID to etcd_restore: restic@ID. To restore this cluster, leave out
      etcd_restore_as.

  cluster-serves-elsewhere:
    page: |
      The restore would [fence](../guides/fencing.md) members that still serve on other
      machines. This happens if you use a former member's machine for a drill without erasing its data.
    reason: the hosts have data of a cluster that still serves on {members}, which this restore would stop
    remedy: >-
      For a drill, run quorum.etcd.destroy on these hosts first. To stop the other members on purpose, add
      -e etcd_restore_as=replacement.

  snapshot-too-new:
    page: |
      etcd cannot read a snapshot from a newer minor version than `etcd_version`.
    reason: the snapshot was taken with etcd {version}, and {wanted} on {subject} cannot start with it
    remedy: Set etcd_version to a release of {line}.

  quorum-present:
    page: |
      `etcd_restore=survivors` is only for a cluster that has lost its quorum.
    same-hosts:
      reason: the cluster has a quorum, so there is no need to recover it from the data of surviving members
      remedy: Run quorum.etcd.site. To restore a snapshot instead, set etcd_restore to latest or to a file.
    restored:
      reason: the cluster has a quorum and needs no recovery. The restore of {time} has taken effect
      remedy: >-
        Run quorum.etcd.site. If that restore was interrupted, also attend to the clients. {client_advice} To restore a
        snapshot instead, set etcd_restore to latest or to a file.
    other-hosts:
      reason: "the cluster has a quorum and needs no recovery, but these members are not in the inventory: {members}"
      remedy: >-
        If their machines have returned, put them back into the inventory in place of any replacements. Then run
        quorum.etcd.site. If members are gone for good, add -e etcd_remove_members=NAMES.

  backup-directory-unresponsive:
    page: |
      A backup or a change of the minor version needs a snapshot, but the file system of `etcd_backup_dir` hangs or is
      not mounted on every healthy voter.
    reason: the file system of etcd_backup_dir hangs or is not mounted on {hosts}, so no snapshot can be written
    remedy: Repair the file server or the disk and mount it, or set etcd_backup_dir to another directory.

  memory-short:
    page: |
      A history query, or a snapshot of an earlier point in time, needs a temporary etcd server, which would take
      [memory that a member on the host needs](../guides/backup.md#memory).

      The server must fit into the machine's available memory without swap, and below the limit of each cgroup that
      contains the backup. The limit of the member's own unit or container does not matter. With
      `vm.overcommit_memory=2`, the server must also fit below the kernel's `CommitLimit`, because the member would exit
      at that limit. If the host reports no memory statistics, the server starts. Other programs can grow meanwhile, so
      the host stops the server as soon as the kernel evicts that server's code.

  no-healthy-member:
    page: |
      A backup, a report of database usage or a restore of individual keys needs a healthy voter. A defragmentation or a
      reboot needs a quorum.
    backup:
      reason: no member is healthy, so no snapshot can be taken
      remedy: >-
        Run quorum.etcd.site to start the members. If the quorum is permanently lost, run quorum.etcd.restore with -e
        etcd_restore=survivors, which recovers the cluster from the remaining data.
    usage:
      reason: no member is healthy, so the keys cannot be read
      remedy: >-
        Run quorum.etcd.site to start the members, or read a snapshot on the controller: -e etcd_usage_snapshot=PATH.
    keys:
      reason: no member is healthy, and individual keys can only be restored to a running cluster
      remedy: Run quorum.etcd.site to start the members. To restore everything, leave out etcd_restore_keys.
    defragment:
      reason: the cluster has no quorum, and defragmenting would not bring it back
      remedy: Run quorum.etcd.site to start the members.
    reboot:
      reason: the cluster has no quorum, and a reboot could delay its recovery
      remedy: Run quorum.etcd.site to start the members. To reboot anyway, add -e etcd_allow_downtime=true.

  keys-differ:
    page: |
      Some keys have changed since the backup, so a
      [restore of keys](../guides/restore.md#keys-were-deleted-by-mistake) needs to know which values to keep.

  destroy-unconfirmed:
    page: |
      `etcd_destroy` does not name the
      [cluster to destroy](../guides/operations.md#destroy-a-cluster-and-uninstall-etcd).
    reason: this would permanently shut down the cluster, and remove it from {hosts}
    remedy: If this is intended, add {option}.

Variables:
  variable-invalid:
    page: |
      A variable has an invalid value, or the variables of several members contradict each other.

      If the hosts of a cluster disagree about a variable that permits harm, the result depends on the playbook:

      * `site`, a full `restore`, `switchover` and `failover` are refused if the hosts disagree about `etcd_allow_*`,
        `etcd_remove_members`, `etcd_replace_*`, `etcd_tls_new_authority`, or whether `etcd_auth_new_password` is set.
      * A `restore` of keys is refused if the hosts disagree about `etcd_restore` or `etcd_restore_keys*`, and a
        `restore` from restic if they disagree about `etcd_restore_skip_entries`.
      * `destroy` is refused if the hosts disagree about `etcd_destroy` or `etcd_destroy_data`.
      * `defragment`, `reboot` and `unadopt` allow no downtime if the hosts disagree about `etcd_allow_downtime`.
      * `reboot` fails before any change if a host is only selected by the `etcd_reboot` of other hosts.
      * `stop` asks for a confirmation if the hosts disagree about `etcd_stop`.

      None of these disagreements blocks a backup. A host that is unreachable or excluded with `--limit` disagrees only
      if the inventory explicitly sets a boolean variable to `false` for that host. `stop` ignores such hosts.
    tls-dir:
      reason: >-
        etcd_tls_dir is empty because the hosts are not in an inventory file, and TLS needs a directory for the
        cluster's certificate authorities
      remedy: >-
        Set etcd_tls_dir to a permanent directory on the controller. For a cluster without TLS, set etcd_tls to false.
    tls-key:
      reason: >-
        {host} uses {path} with the key {key_path}. A new certificate would overwrite that certificate, but its key
        would be {key}
      remedy: >-
        Leave etcd_tls unset for now, copy the certificate and the key to another directory, point etcd_settings to the
        copies, and run again. Then set etcd_tls.
    common-name:
      reason: >-
        members with peer-cert-allowed-cn would reject each other, because the certificates that the collection issues
        have no common name
      remedy: >-
        Remove peer-cert-allowed-cn from etcd_settings. If members currently run with it, leave etcd_tls unset for the
        run that removes it.
    hostname:
      reason: >-
        members with peer-cert-allowed-hostname would reject each other, because the certificates that the collection
        issues are not valid for {hostnames}
      remedy: Add the name to etcd_tls_names.

  permissions-not-enforced:
    page: |
      The inventory has users in `etcd_users`, but `etcd_auth` is unset, and authentication is off. etcd then ignores
      all permissions. Restores, failovers and runs that start a stopped member are never refused for this reason. See
      [Enable authentication](../guides/authentication.md#enable-authentication).
    new:
      reason: every client could read and delete all keys, because etcd_users has no effect without authentication
      remedy: >-
        Set etcd_auth to true, and etcd_auth_password to a password for root. To only create the users, set etcd_auth
        to false.
    running:
      reason: every client can read and delete all keys, because etcd_users has no effect while authentication is off
      remedy: >-
        Set etcd_auth to false until all clients have their credentials. Then set etcd_auth to true, and
        etcd_auth_password to a password for root.

  installed-version-differs:
    page: |
      The installed binary or package differs from `etcd_version`. An unexpected newer etcd could convert the data to a
      format that the previous version cannot read.
    reason: "{program} is {installed}, but {version} is desired"
    remedy: >-
      Set etcd_version to {installed}, or install {version}. To let the collection install it, set etcd_install to
      release.

  quota-exceeded:
    page: |
      The database or snapshot, including its free space, exceeds `quota-backend-bytes`. If even one
      member exceeds its quota, the cluster rejects all writes.
    reason: >-
      {subject} would stop all writes to the cluster: its database size is {size}, and quota-backend-bytes is {limit}
      ({limit_text})
    remedy: >-
      Set quota-backend-bytes in etcd_settings to at least {least}, or higher to leave room for growth. To use a smaller
      quota, first compact and defragment the database.

  drop-in-overrides-unit:
    page: |
      A systemd drop-in overrides `ExecStart` or adds `ETCD_*` variables, so etcd's settings would differ from the
      inventory. Other systemd options can stay.
    reason: "drop-ins on {subject} override the unit {service}: {overrides}"
    remedy: Remove these lines from the drop-in, and put etcd's settings into etcd_settings.

  engine-unsupported:
    page: |
      A member's unit runs `/usr/bin/docker` and requires `docker.service`, or it runs `/usr/bin/podman`. The engine on
      the host is installed in another way, for example as a snap.
    docker:
      reason: "{subject} has a command docker, but no {missing}, which the member's unit needs"
      remedy: >-
        Install Docker from a package, such as docker.io or docker-ce, because its snap is not supported. If the command
        docker runs Podman, set etcd_deployment to podman.
    podman:
      reason: "{subject} has a command podman, but no {missing}, which the member's unit needs"
      remedy: Install Podman from a package, or create {missing} as a symbolic link to the installed podman.

  service-renamed:
    page: |
      `etcd_service` differs from the service under which the member was set up. The member may be healthy. To give it
      another service name, [remove the member](../guides/membership.md), and add it again with the new name.
    unit:
      reason: the member on {subject} is set up as the service {previous}, not as {service}
      remedy: >-
        Set etcd_service to {previous}, because a service cannot be renamed. For a second member on this host, choose
        other directories and ports.
    process:
      reason: "{subject} has no service {service}, but a running server uses its data in {path}"
      remedy: Set etcd_service to the service of that server, because a service cannot be renamed.

  port-taken:
    page: |
      Another process on the host uses a port that etcd or dnsmasq needs.
    process:
      reason: "{subject}: {conflict}"
      remedy: >-
        If the process is this member, set etcd_service to its unit: a service cannot be renamed. Otherwise, stop and
        disable the process that uses the port (systemctl disable --now UNIT), or set {settings}.
    etcd:
      reason: "{subject} already runs etcd: {conflict}"
      remedy: >-
        To keep the running etcd and its data, run quorum.etcd.adopt, or set etcd_service to its unit if this collection
        has installed it. If you do not need that etcd, stop and disable it (systemctl disable --now UNIT). To run a
        second server beside it, set {settings}.

  address-without-interface:
    page: |
      etcd would listen on an address that the host does not have, for example because of NAT or outdated facts in
      Ansible's cache.
    setting:
      reason: "{subject} cannot listen on {address}: none of its interfaces has this address (they have {present})"
      remedy: Set {settings} to an address of the host, or to 0.0.0.0.
    variable:
      reason: "{subject} cannot listen on {address}: none of its interfaces has this address (they have {present})"
      remedy: >-
        Correct etcd_address. If it comes from Ansible facts, the cached facts are outdated: add --flush-cache. If the
        address is reached through NAT, keep it and set etcd_listen_address to an address of the host, or to 0.0.0.0.

  name-is-loopback:
    page: |
      `/etc/hosts` maps another member's name to a loopback address, so a member would connect to itself.
    reason: "{subject} resolves {local} to itself: its /etc/hosts has a loopback address for the name of {host}"
    remedy: Correct /etc/hosts on {subject}, or set etcd_address of {host} to another name or an IP address.

  named-twice:
    page: |
      The same name is in both `etcd_replace_members` and `etcd_remove_members`.
    reason: "{subject} is in both etcd_replace_members and etcd_remove_members"
    remedy: Remove the name from one of the two variables.

  unknown-member:
    page: |
      `etcd_replace_members` contains a name that is not the `etcd_name` of any host.
    reason: no host of this cluster has the etcd_name {subject} (etcd_replace_members)
    remedy: Use one of {names}.

  host-instead-of-member:
    page: |
      `etcd_remove_members` contains the inventory name of a host whose member has another `etcd_name`.
    removable:
      reason: "{subject} (etcd_remove_members) is the name of a host, whose member has the name {name}"
      remedy: To remove that member, use {option}. To keep the member, remove {subject} from etcd_remove_members.
    last:
      reason: >-
        {subject} (etcd_remove_members) is the name of a host, whose member has the name {name}. Without the named
        members, the cluster would have no voter
      remedy: Remove {subject} from etcd_remove_members. To remove the whole cluster, use quorum.etcd.destroy.

  member-kept-and-removed:
    page: |
      You asked to remove a member, but the inventory keeps that member under a new `etcd_name`.
    same-name:
      reason: >-
        member {subject} ({member_id}) is in etcd_remove_members, but it belongs to {host}, which stays in the cluster
        as {name}{heirs}
      remedy: To remove the member, use {option}.
    renamed:
      reason: >-
        member {subject} ({member_id}) is in etcd_remove_members, but it belongs to {host}, which stays in the cluster
        as {name}{heirs}
      remedy: >-
        To remove the member, set etcd_name of {host} back to {former}, or take the host out of the inventory. If you
        only want to rename members, leave etcd_remove_members empty.

  name-ambiguous:
    page: |
      Several members have the name that you gave in `etcd_remove_members`.
    without-host:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: "To remove the member that has no host in the inventory, use its ID: {option}."
    on-hosts:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: Run once without etcd_remove_members, which gives each member its own etcd_name.

  variables-unread:
    page: |
      A file in `group_vars` or `host_vars` would change a variable of the role, but Ansible does not read the file. It
      is in the working directory, or next to a playbook that
      [imports `quorum.etcd.site`](../../roles/etcd/README.md#use-the-role-in-your-own-playbook), and the inventory is
      elsewhere. A value that cannot be evaluated only counts if nothing else sets the variable.

      `quorum.etcd.site` starts stopped members before it is refused. A restore, a switchover or a failover finishes
      with a note, and the voters keep their installed backup schedules. A run that cannot decrypt the file, or whose
      working directory is world-writable, only prints the note.
    reason: "Ansible does not read {subject} for this play, so the run would ignore its values of {names}"
    remedy: >-
      Move the directories group_vars and host_vars next to the inventory, or use the role quorum.etcd.etcd in a play of
      your own. If these values are not meant for this cluster, delete them from the file, or override them with -e.

Hosts:
  hosts-missing:
    page: |
      A required host is unreachable, or excluded by `--limit` or `serial`. Creating or destroying a cluster needs all
      hosts, and starting it needs enough hosts for a quorum. A restore is refused if a majority of the hosts is
      missing, because these hosts could still accept writes, which the restore would lose.

      A new member can only join if a healthy voter is in the same run and batch. Otherwise, the run cannot tell a join
      from the creation of a cluster.
    destroy:
      reason: "{absent}, and its member would be left behind"
      remedy: >-
        To destroy the whole cluster, make all hosts available and run again without --limit. If a host no longer
        exists, remove it from the inventory. To remove only some members, run quorum.etcd.site with -e
        etcd_remove_members=NAMES.
    start:
      reason: "{subject} {why}, but {need}"
      remedy: >-
        Make the host available, and run again without --limit and without a serial smaller than the cluster. Remove
        the host from the inventory only if it has never had a member, because blank hosts alone create a new cluster.
        If your own play also has hosts that are not meant for etcd, list the members in etcd_hosts.
    quorum:
      reason: "{subject} {why}"
      remedy: Make the missing hosts available, and run again without --limit or serial.
    nearly-empty:
      reason: >-
        {member} has no writes in its WAL, and another member cannot be observed: starting the cluster now
        could lose writes that only the other member has
      remedy: >-
        Make sure that the hosts of all members are available and in the inventory, and run without --limit or serial.
        If a host is permanently lost, run quorum.etcd.restore -e etcd_restore=survivors.
    restore:
      reason: "{hosts} cannot be observed, and may still serve clients"
      remedy: Make sure that their servers are stopped. To restore anyway, add -e etcd_allow_data_loss=true.

  registry-missing:
    page: |
      The cluster has `etcd_bootstrap: discovery`, but no
      [discovery service](../guides/discovery.md#the-discovery-service).
    reason: "{subject}: etcd_discovery_endpoints is empty, so members cannot find each other"
    remedy: >-
      With quorum.etcd.site, the group etcd_discovery needs a host that is reachable and included in the run. In your
      own playbook, set etcd_discovery_hosts to the hosts on which an earlier play has set up the service, with etcd_tls
      set to false. Or set etcd_discovery_endpoints to the client URLs of an existing or a public discovery service.

  discovery-password-logged:
    page: |
      The members would log in to the [discovery service](../guides/discovery.md#the-discovery-service) with a password,
      which etcd writes to its log.
    reason: "{subject}: etcd would write etcd_discovery_password to its log at the first start"
    remedy: >-
      Set etcd_discovery_client_cert and etcd_discovery_client_key instead of etcd_discovery_user and
      etcd_discovery_password. To accept that the log has the password, set etcd_discovery_allow_logged_password to
      true.

  members-not-observable:
    page: |
      The playbook cannot query the running servers, usually because it lacks a
      [login](../guides/authentication.md#the-user-that-playbooks-log-in-as) or
      [suitable certificates](../guides/own-certificates.md#separate-cas-for-servers-and-clients). It restarts
      nothing, because the cluster may be healthy. If you know that the cluster serves no clients, run
      `quorum.etcd.stop -e etcd_stop=true`, and then `quorum.etcd.site`.
    certificates:
      reason: "{subject} is running and may be healthy, but the run cannot connect to it: {problem}"
      remedy: >-
        Set etcd_connect_ca_path to a file on the hosts that contains the CA of the server certificate. If the server
        requires a client certificate, set etcd_connect_client_cert and etcd_connect_client_key, too. Replace the server
        certificate if it has expired or is not valid for the host in advertise-client-urls.
    query:
      reason: "{subject} is running, but its health cannot be queried: {problem}"
      remedy: >-
        Install certificates that allow the run to connect, or set their paths in etcd_connect_ca_path,
        etcd_connect_client_cert and etcd_connect_client_key. If the cluster is down anyway, stop the servers
        (quorum.etcd.stop -e etcd_stop=true) and run again.
    common-name:
      reason: "{subject} is healthy, but does not list the members{problem}"
      remedy: >-
        With authentication enabled, etcd's HTTP gateway rejects client certificates that have a common name. Use
        certificates without a common name, or set etcd_python_client, which installs the Python packages for gRPC.
    gateway:
      reason: "{subject} is healthy, but its HTTP gateway is off or unusable{problem}"
      remedy: Set etcd_python_client, which installs the Python packages for gRPC.
    denied:
      reason: "{subject} is healthy, but does not list the members{problem}"
      remedy: Set etcd_auth_user and etcd_auth_password to a user with the role root.
    no-list:
      reason: "{subject} is healthy, but does not list the members{problem}"
      remedy: Run again. If the problem persists, check etcdctl --endpoints={endpoint} member list on the host.

  clusters-mixed:
    page: |
      Hosts with the same `etcd_cluster_name` are members of
      [different clusters](../guides/disaster.md#split-brain-one-name-several-clusters). These clusters can even have
      the same ID, for example if someone ran `etcdutl snapshot restore` on each host without `--initial-cluster`. The
      message then shows each cluster's revision. A higher revision means more writes, but not necessarily the data that
      you want.
    same-id:
      reason: "the hosts serve as separate clusters with the same ID, and each accepts writes: {details}"
      remedy: >-
        To keep the data of {kept}, run quorum.etcd.site with {option}: the data of the listed members is moved aside.
        To keep another cluster, list all members that are not in that cluster instead. To replace all data with a
        snapshot, run quorum.etcd.restore with -e etcd_restore=FILE -e etcd_allow_data_loss=true.
    members:
      reason: "the hosts are in different clusters: {details}"
      remedy: >-
        If this is intended, set a different etcd_cluster_name for each cluster. If not, choose the cluster to keep, and
        run quorum.etcd.site with the option that replaces all other members and moves their data aside: {options}.
    same-names:
      reason: "the hosts are in different clusters, with members of the same name: {details}"
      remedy: Run with one inventory at a time (-i), or set a different etcd_cluster_name for each cluster.

  cluster-of-others:
    page: |
      A new host would join a cluster whose members are mostly not in your inventory, so it may be the wrong cluster.
      This happens if you reuse a machine without [removing it](../guides/membership.md#remove-a-member-scale-down) from
      its old cluster.
    reason: >-
      {subject} would join the cluster of {here}, but most members of that cluster are missing from this inventory:
      {others}
    remedy: >-
      To take {here} out of that cluster, first run quorum.etcd.site with the other inventory and {leave}. To let
      {subject} join that cluster, add {join}.

  machine-shared:
    page: |
      A machine that would [reboot](../guides/reboots.md) also runs an etcd server outside this run, whose cluster could
      lose its quorum.
    reason: >-
      the machine of {subject} also runs an etcd server that is not part of this run ({others}), and the quorum of that
      server's cluster was not checked
    remedy: >-
      Run without --limit, and add that member to the inventory. If it is in another inventory, run etcd-away --reboot
      on the machine, which checks every cluster there. If that server may stop, add -e etcd_allow_downtime=true.

  machine-runs-ansible:
    page: |
      `quorum.etcd.reboot` [cannot reboot the controller](../guides/reboots.md#reboot-the-machines-of-a-cluster). If the
      controller's member is already stopped for a reboot, reboot the controller first.
    reason: "{subject} is the machine on which Ansible runs, so its reboot would end the run"
    remedy: "Reboot it yourself, as root on that machine: {command}"

  updates-running:
    page: |
      A package manager is working on a machine whose member is down, for example because a run of `quorum.etcd.reboot`
      [was interrupted](../guides/reboots.md#if-the-run-is-interrupted) during your update tasks.
    reason: "a package manager is working on {subject}, and a reboot could leave its packages half installed"
    remedy: >-
      Wait until the updates have finished, and run again. If they belong to an interrupted run, use the options of that
      run, so that the other machines get their updates too.

  program-not-allowed:
    page: |
      [SELinux](tested.md#selinux) would not let systemd execute the etcd binary (`203/EXEC`).
    reason: "SELinux does not let systemd run {program} on {subject}: {place} has the label {label}"
    remedy: >-
      As root on that host, run mkdir -p {directory} and restorecon -Rv {directory}. If the label does not change, run
      semanage fcontext -a -t bin_t '{directory}(/.*)?' and then restorecon again.

Data:
  log-beside-others:
    page: |
      A container would [relabel](../guides/containers.md#selinux) other services' files in the parent directory of
      `wal-dir`. If these services have already lost access, run `restorecon -RF` on their directories.
    reason: >-
      the container of {subject} would relabel {directory} for SELinux, and other services would lose access to their
      files there: {others}
    remedy: Set wal-dir in its etcd_settings to {log}.d/wal.

  not-root:
    page: |
      Ansible runs on a host as an ordinary user. The playbooks need root privileges to manage a system service, and to
      read the settings and the data of another user's server. Your own [Procfile](../guides/procfile.md) members need
      none.
    service:
      reason: Ansible has no root privileges, which it needs to manage the etcd service
      remedy: &become "Add --become, or set ansible_become: true in the inventory."
    hidden:
      reason: Ansible has no root privileges, which it needs to read the settings and the data of etcd
      remedy: *become
    adoption:
      reason: >-
        {subject} was read without root privileges, which are needed to see the settings of another user's server
      remedy: *become

  path-untrusted:
    page: |
      A user other than root can modify etcd's configuration or binaries, and
      [could become root](files.md#file-ownership). For the same reason, neither these files nor `etcd_backup_dir` may
      be inside a directory that etcd writes to: the data directory, `wal-dir`, or the parent of `wal-dir`. For
      `etcd_backup_dir`, each directory above these counts too if etcd's user owns it.
    binary:
      reason: &untrusted "{path} on {subject} {problem}, so another user could replace what root reads or runs"
      remedy: "Verify its content, then run `chown -h root: {path}` and `chmod go-w {path}` on that host."
    configuration:
      reason: *untrusted
      remedy: >-
        A member cannot change its etcd_config_dir. Move everything that other users or services need out of {path}, and
        verify the rest. Then run `chown -h root: {path}` and `chmod go-w {path}` on that host.
    directory:
      reason: *untrusted
      remedy: >-
        Keep the configuration and the binaries outside {path}, in directories that only root can change. Their
        variables are etcd_config_dir, etcd_release_dir and etcd_release_path.
    nested:
      reason: "{variable} on {subject} must belong to root, but {path} is inside {parent}, which etcd writes to"
      remedy: Set {variable} to a directory outside {parent}, or give etcd another directory for its data or WAL.

  mount-missing:
    page: |
      A file system for a member's data is not mounted. That file system may still hold data, and mounting it later
      would hide any new data.
    reason: the new data of {subject} would be created in {path}, but {mounts} should be mounted there, and is not
    remedy: Mount the file system. If it no longer exists, remove it from /etc/fstab, or remove its mount unit.

  wal-dir-unusable:
    page: |
      etcd creates a new WAL next to `wal-dir`, and then renames it. So `wal-dir` must not be a mount point, and etcd
      must be able to write to its parent. The playbook creates a missing parent, but changes no existing directory.
    outside:
      reason: "etcd on {subject} cannot create its WAL in {path}, because {problem}"
      remedy: Set wal-dir in etcd_settings to {suggestion}.
    inside:
      reason: "etcd on {subject} cannot create its WAL in {path}, because {problem}"
      remedy: >-
        Mount that file system at {mount_point} instead, because a restore replaces the whole data directory. Then set
        wal-dir in etcd_settings to {suggestion}.

  data-dir-taken:
    page: |
      A new member's data directory or WAL directory contains other files. The playbook would close the directory to all
      users except etcd's, and etcd deletes the content of a new WAL directory.
    files:
      reason: "the new data of {subject} would share a directory with files that do not belong to etcd: {files}"
      remedy: Set etcd_data_dir and wal-dir to directories of their own, or move the other files away.
    etcd:
      reason: "{subject} already runs etcd, which may use these files in the new member's directory: {files}"
      remedy: >-
        Leave the files in place. To manage the running etcd, run quorum.etcd.adopt. For a second server, set
        etcd_data_dir and wal-dir to directories of their own.

  member-data-lost:
    page: |
      A member's [data was deleted](../guides/membership.md#replace-a-member-that-lost-its-disk), or its disk is not
      mounted. Without its data, the member could vote twice in the same election, so it is not started.

      The member cannot bootstrap a second cluster by itself either. After its first start, `initial-cluster` lists only
      the member, and `initial-cluster-state` is `existing`, which makes etcd exit if it finds no data.
    member:
      reason: >-
        {loss}. The cluster lists it as member {member}, which may have voted or stored writes, and therefore must not
        start without its data{obstacles}
      remedy: >-
        If its data is on another disk or an unmounted file system, make the data available and run again. If the data
        is lost, replace the member: {option}.
    majority:
      reason: "{loss}. The voters that have their data are too few for a quorum{obstacles}"
      remedy: >-
        Stop no member, and run quorum.etcd.backup now. If the data was moved or is hidden by a mount, make it available
        and run again. Otherwise, replace these members in one run of quorum.etcd.site, with {option}. If that is
        refused, restore the backup with quorum.etcd.restore.
    all:
      reason: >-
        {loss}. No voter has its data, so the cluster serves only until its servers stop. While they run,
        etcd_start_empty does not apply
      remedy: >-
        Stop no member, and run quorum.etcd.backup now. If the data was moved or is hidden by a mount, make it available
        and run again. Otherwise, pause the clients' writes, take another backup, and run quorum.etcd.restore -e
        etcd_restore=latest -e etcd_allow_data_loss=true.
    quorum:
      reason: "{loss}"
      remedy: ""

  member-data-damaged:
    page: |
      A member's [data is damaged](../guides/damaged-data.md). etcd would exit, or would run without writes that the
      member has acknowledged.
    member:
      reason: "{damage}"
      remedy: "The other members have a quorum and all the data. To replace the member, run quorum.etcd.site {option}."
    quorum:
      reason: "{damage}"
      remedy: ""

  quorum-lost:
    page: |
      Too few of the inventory's members have their data to
      [regain the quorum](../guides/disaster.md#the-quorum-is-lost-permanently). A member whose host you have deleted
      from the inventory counts for the quorum until you
      [remove the member](../guides/membership.md#remove-a-member-scale-down). If no host has data, `etcd_start_empty`
      can [replace the cluster](ca-directory.md#the-record-of-a-lost-cluster) with an empty cluster.

      In a [cold start](../guides/plan.md#cold-start), a member that has lost its data stays down. If etcd1 and etcd2
      have stored a write, and etcd2 then loses its disk, a quorum of etcd2 and etcd3 would lose that write. Such a
      member counts among the voters even if it was a learner, because the run cannot tell whether it was promoted.

      A new voter has no data either, and counts towards the majority in two cases:

      * **A voter that has started, but has received no data since**, counts if the run can observe all members.
        Otherwise, an unobserved member might have the only copy of a write.
      * **A voter that was added, but has never started**, counts if at least half of the voters have their data. The
        other voters are then too few to have acknowledged a write on their own.
    not-in-inventory:
      reason: "the inventory has no host for these voters, which still count for the quorum: {members}"
      remedy: >-
        Start etcd on the machines of these voters. Then add their hosts to the inventory, or remove the voters with
        {option}.
    minority:
      reason: "the cluster has no quorum: this run has the data of {count} of {size} voters, and {needed} are needed"
      remedy: >-
        Only if the other voters are permanently lost, run quorum.etcd.restore with -e etcd_restore=survivors, which
        keeps the remaining data.
    cluster:
      reason: >-
        the cluster has no quorum: only {count} of {size} members are known to have their data, and {needed} are needed
      remedy: >-
        Restore the missing disks and run again. If they are permanently lost, run quorum.etcd.restore with -e
        etcd_restore=survivors, which keeps the remaining data, or with -e etcd_restore=latest.
    unstarted:
      reason: >-
        the cluster has no quorum, because it waits for a member that was added but has never started: {members}. No
        host of this run has that peer URL
      remedy: >-
        If the URL is right, add its host to the inventory and run again. Otherwise, run quorum.etcd.restore with -e
        etcd_restore=survivors, which keeps the data and forgets that member.
    nothing-left:
      reason: "the cluster has no quorum: none of its {size} members is known to have its data"
      remedy: >-
        Restore the missing disks and run again. If they are permanently lost, run quorum.etcd.restore with -e
        etcd_restore=latest. If the backups are in a restic repository, use etcd_restore=restic instead.
    damaged:
      reason: the cluster cannot start, because no member is known to have intact data
      remedy: To recover what is left in the files, run quorum.etcd.restore -e etcd_restore=survivors.
    gone:
      reason: the cluster cannot start, and nothing can be recovered from the files in its data directories
      remedy: >-
        Without a backup, the data is gone. To restore the newest backup, run quorum.etcd.restore -e etcd_restore=latest
        -e etcd_allow_data_loss=true. If the backups are in a restic repository, use etcd_restore=restic instead.
    emptied:
      reason: no host of the cluster {subject} runs etcd or shows a sign of data
      remedy: To give up the data, and create an empty cluster instead, add {option} to this one run.
    not-empty:
      reason: "etcd_start_empty cannot replace the cluster {subject} with an empty cluster, because {obstacles}"
      remedy: ""
    consent-void:
      reason: &void "etcd_start_empty does not apply to the cluster {subject}, because {obstacles}"
      remedy: Only if you want to give up any data that is left, run quorum.etcd.destroy {option} first.
    consent-lacks-hosts:
      reason: *void
      remedy: Only if a machine is permanently lost, delete its host from the inventory, and run again.
    member:
      reason: "{member} has its data and {state}"
      remedy: ""

  data-of-another-member:
    page: |
      A host's data belongs to [a removed member](../guides/membership.md#if-a-removed-machine-comes-back) or to another
      cluster. Before you replace the member, check whether the message says that this data is newer than the running
      cluster, as it can be
      [after a failover](../guides/datacenters.md#if-the-second-data-center-is-lost-too).
    listed:
      reason: >-
        {subject} has the data of member {member_id} of cluster {cluster_id} in {path}, but {name} is listed as {listed}
      remedy: >-
        The data belongs to a removed member or to another cluster. If the data of {name} is on another disk, mount that
        disk. Otherwise, replace the member: {option}. The existing data is moved aside.
    newer:
      reason: >-
        {subject} has data of cluster {cluster_id} in {path}, which was restored later than the running cluster, and has
        accepted writes since
      remedy: >-
        To keep the newer cluster, start its other members: fencing then stops the members of the older cluster. To keep
        the older cluster, add {option}: the writes that exist only in the newer cluster are moved aside with its data.
    removed:
      reason: "{subject} was removed from this cluster, but still has the data of its member {member_id} in {path}"
      remedy: >-
        The inventory may be outdated. To clean up the host, run with {cleanup}, and then delete it from the inventory.
        To use it again, run with {option}: it joins as a new member{or_proxy}. Both options move its data aside.
    replaced:
      reason: >-
        {subject} has the data of member {member_id} in {path}, which was removed from this cluster. Member {listed} at
        {urls} has taken its place
      remedy: >-
        The inventory may be outdated: if that member runs on another machine, update the inventory. If its data is on
        another disk, mount that disk. Otherwise, replace the member: {option}. The existing data is moved aside.
    unlisted:
      reason: >-
        {subject} is not a member of this cluster, but has data of member {member_id} of cluster {cluster_id} in {path}
      remedy: To add {subject} as a new member, run with {option}. Its existing data is moved aside.

  member-was-removed:
    page: |
      A host's member was removed from the cluster, and its data is gone.
    reason: "{subject} was removed from the cluster, and its data is missing ({path}){obstacles}"
    remedy: To add {subject} as a new member, run with {option}.

  data-copied:
    page: |
      Two machines have the data of the same member, for example because a disk was cloned. A member must never run on
      two machines, and cloned disks must not become a second cluster. Before a host without a configuration starts
      from a member's data, it therefore connects to the peer URLs in that data, and the running members try to reach
      that member. A server that requires a client certificate counts as a member, unless its own certificate is known
      to be from another CA. With `etcd_old_machines_gone`, the hosts also ask the addresses in the controller's record,
      just before they would change their servers.
    replaceable:
      reason: >-
        {other} and {subject} both have the data of member {member} ({member_id}): one is a copy, and only one may ever
        run
      remedy: "Let {subject} join as a new member: {option}. Its copy is moved aside."
    unknown:
      reason: >-
        {other} and {subject} both have the data of member {member} ({member_id}): one is a copy, and only one may ever
        run
      remedy: >-
        Let the host with the copy join as a new member: {option} if that is {subject}, or {other_option} if it is
        {other}. The copy is moved aside.
    answers:
      reason: "{subject} has the data of member {member_id}, but that member seems to run at {url}"
      remedy: >-
        To move the member, stop that server for good, and attach its own disk to {subject}: a clone may lack
        acknowledged writes. A new member needs an empty disk. To copy the cluster, restore a backup on empty hosts.
    cluster-answers:
      reason: >-
        {subject} has data of the cluster {cluster_id}, whose members seem to run outside the inventory, at {urls}
      remedy: >-
        If {subject} belongs to that cluster, add the other machines to the inventory, and run without --limit. To
        create a copy of the cluster, restore a backup on empty hosts.

  old-machines-may-run:
    page: |
      The cluster has no quorum, and members would start from [kept disks](../guides/cloud.md#keep-the-data-disks), or
      [at new addresses](../guides/disaster.md#the-machines-have-new-addresses). Copies of the disks or machines look
      the same. Their originals may serve behind a firewall, or start again later, so only you can rule out a second
      cluster with the same ID.
    unconfirmed:
      reason: >-
        the cluster {subject} has no quorum, and members would start on new machines or at new addresses ({hosts}). The
        run cannot see whether their old machines still run
      remedy: >-
        If the old machines are destroyed, or these are the same machines, add {option} to this one run. Do NOT add it
        if a disk or machine is a copy, or if an old machine is only stopped, unreachable or missing from the inventory:
        two clusters would accept writes. To copy a cluster, restore a backup on empty hosts.
    hosts-missing:
      reason: >-
        no observed member of the cluster {subject} has a quorum, and members would start on new machines or at new
        addresses ({hosts}), but {absent}
      remedy: >-
        Run on all hosts of the cluster, without --limit and serial. If a machine is gone for good, remove its host from
        the inventory.

  data-outdated:
    page: |
      A disk is older than its member's last state, for example because the disk was made from a disk snapshot. Without
      a quorum, the run compares the WALs on all observed hosts, including the standby members. With a quorum, the run
      compares the kept disks with the running voters. Members that merely lag, and entries that were never committed,
      cause no refusal.
    majority:
      reason: >-
        outdated disks could outvote the disk of {newest}, and acknowledged writes would be lost: {newest} has committed
        the raft index {index}, but other WALs end earlier ({ends})
      remedy: >-
        Attach the members' own, current disks. If these disks are lost, restore the cluster from the disk of {newest}
        with quorum.etcd.restore -e etcd_restore=survivors.
    removed:
      reason: >-
        {subject} has the disk of member {member_id}, which was removed from the cluster, as the WAL on {newest} shows
      remedy: Attach the disk of a current member to {subject}, or remove {subject} from the inventory.
    quorum:
      reason: >-
        the running members have started from outdated disks, and lack acknowledged writes: the disk of {subject} has
        committed the raft index {index}, but the cluster is only at {end}
      remedy: >-
        To get these writes back, and lose the writes since that start, stop the running members, and run
        quorum.etcd.restore -e etcd_restore=survivors. To keep the running cluster instead, {move_aside} on {subject},
        and replace its member.
    fewer-voters:
      reason: >-
        the disk of {subject} is from a time when the cluster had fewer voters, so its member could lead a second
        cluster with the same ID
      remedy: >-
        Attach the member's own, current disk. If that disk is lost, {move_aside} on {subject}, and replace its member.

  kept-data-differs:
    page: |
      A host has a member's data but no configuration, like a new machine with a kept disk. The member must first start
      with the cluster's minor version and TLS mode, because a change of either needs the previous server.
    version:
      reason: "{subject} has data of a cluster that runs etcd {line}, but would start with {version}"
      remedy: Set etcd_version to a release of {line}, and run. Change the version afterwards.
    tls:
      reason: the data on {subject} has the peer URL {stored}, but the member would start at {desired}
      remedy: Set etcd_tls and the TLS settings as they were before, and run. Change them afterwards.

  data-unreadable:
    page: |
      The playbook cannot read a member's data directory, because it lacks permissions or the
      [disk is damaged](../guides/damaged-data.md).
    member:
      reason: "the data of {subject} in {path} cannot be read: {problem}"
      remedy: >-
        If permissions are missing, add --become. If the disk is damaged, repair it, or stop the server and
        replace the member: {option}.
    majority:
      reason: "the data of {subject} in {path} cannot be read: {problem}"
      remedy: >-
        If permissions are missing, add --become. Otherwise, stop no member, because too few voters could start again.
        Run quorum.etcd.backup now, repair the disks, and run quorum.etcd.restore -e etcd_restore=latest -e
        etcd_allow_data_loss=true.
    quorum:
      reason: "the data of {subject} in {path} cannot be read: {problem}"
      remedy: >-
        If permissions are missing, add --become. If the disk is damaged, repair it, or recover what is left:
        run quorum.etcd.restore -e etcd_restore=survivors.

  data-dir-changed:
    page: |
      The playbook cannot [move a member's data](../guides/membership.md#give-a-member-another-disk) to the new
      `etcd_data_dir`. It moves the data of an unmanaged server only after you have [adopted](../guides/takeover.md) the
      server.
    reason: "the data of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Fix that problem, or set etcd_data_dir of {subject} to {path}.

  wal-dir-changed:
    page: |
      The playbook cannot [move a member's WAL](../guides/membership.md#give-a-member-another-disk) to the new
      `wal-dir`.
    reason: "the WAL of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Fix that problem, or set wal-dir in the etcd_settings of {subject} back to its previous value.

  cluster-lost:
    page: |
      No voter has data, but a standby member or [the controller's record](ca-directory.md#the-record-of-a-lost-cluster)
      shows that the cluster has existed, and was not destroyed. Applications would take a new, empty cluster for
      their own cluster. `etcd_start_empty` does not apply while a host shows a sign of data, or while a recorded member
      answers outside the inventory.
    recorded:
      reason: "no host has the data of the cluster {subject}, but the cluster has existed: {record}"
      remedy: >-
        If a disk is not mounted or an address is wrong, correct that. If the data is lost, restore a backup with
        quorum.etcd.restore -e etcd_restore=latest -e etcd_restore_as=replacement. If the backups are in a restic
        repository, use etcd_restore=restic instead. To create an empty cluster, add {option} to this one run.
    signs-of-data:
      reason: "the cluster {subject} has existed, and no empty cluster may replace it, because {obstacles}"
      remedy: >-
        If a disk is not attached or not mounted, correct that. To recover from the data that is left, run
        quorum.etcd.restore -e etcd_restore=survivors. Only if you want to give up that data, run quorum.etcd.destroy
        {option} first.

  first-start-differs:
    page: |
      The inventory was changed after an interrupted bootstrap, and no longer matches the data that some members already
      have.
    reason: >-
      {subject} has data from an interrupted bootstrap in {path} that does not match the variables: it is member
      {member_id} of cluster {cluster_id}{token}
    remedy: >-
      Set the hosts, etcd_address, etcd_peer_port and etcd_bootstrap_token back to what they were and run again. To
      start over instead, if nothing was ever written to that cluster, stop the service on the hosts that do not match
      and move their data directories aside (mv DIRECTORY/member DIRECTORY/.aside-member).

Adopting a cluster:
  no-server:
    page: |
      None of the hosts that you passed to `quorum.etcd.adopt` runs etcd.
    reason: "no host runs an etcd server: {subject}"
    remedy: Pass the hosts of the members with -i, as a list (-i 'HOST1,HOST2,') or as an inventory.

  several-servers:
    page: |
      A host runs [several etcd servers](../guides/takeover.md#the-generated-inventory), and `etcd_service` does not
      select a server.
    clusters:
      reason: "{subject} runs {count} etcd servers: {servers}"
      remedy: >-
        Adopt one cluster at a time, each into its own inventory file: -e etcd_service={example} -e
        etcd_inventory_file=FILE.
    members:
      reason: "{subject} also runs {servers}, of which one may be member {member} ({peer_urls})"
      remedy: >-
        Pass an inventory with a host for each server, all with the same ansible_host, and each with its own
        etcd_service.

  server-without-unit:
    page: |
      A server [has no systemd unit](adoption.md#how-etcd-is-started), or shares its unit with other servers.
    reason: the etcd server of {subject} does not run in its own systemd service
    remedy: Run the server in its own systemd unit first.

  member-without-host:
    page: |
      A member runs on none of the hosts that you passed to `quorum.etcd.adopt`.
    member:
      reason: member {subject} ({peer_urls}) runs on none of the hosts{absent}
      remedy: >-
        Add its host to the hosts that you pass with -i. If the host is permanently gone, remove the member (etcdctl
        member remove).
    voters:
      reason: "{subject} is a standby member in {datacenter}, and none of the hosts runs a voter that lists it"
      remedy: >-
        Add the hosts of the primary data center to the hosts that you pass with -i. If that data center is lost, write
        the inventory yourself, with etcd_datacenter for all hosts, and run quorum.etcd.failover. If the member was
        removed, leave its host out.

  member-is-learner:
    page: |
      The cluster has a learner that this collection did not set up as a [standby member](../guides/datacenters.md). If
      the learner is in a standby data center, remove it instead of promoting it: with voters in both data centers,
      losing either data center can cost the cluster its quorum.
    single:
      reason: member {subject} ({member_id}) is a learner, without a vote
      remedy: Promote it first (etcdctl member promote {member_id}), or remove it.
    datacenters:
      reason: >-
        member {subject} ({member_id}) is a learner but not a standby member, in a cluster that is set up for two data
        centers. A join or a switchover was interrupted
      remedy: >-
        Remove it (etcdctl member remove {member_id}), and leave its host out. Add the host to the new inventory
        afterwards, with its etcd_datacenter.

  version-unsupported:
    page: |
      The cluster runs a version of etcd outside the supported range, 3.4 to 3.7.
    reason: "{subject} runs etcd {version}"
    remedy: >-
      The collection supports releases of {lines}. Upgrade an older etcd first. For a newer etcd, upgrade the
      collection.

  inventory-differs:
    page: |
      `quorum.etcd.adopt` does not overwrite an
      [existing inventory file](../guides/takeover.md#the-generated-inventory).
    reason: "{shown} exists, and differs from the running servers"
    remedy: The file is never overwritten. To see the differences, add --diff. To write another file, add {other}.

  inventory-not-writable:
    page: |
      `quorum.etcd.adopt` cannot write the inventory file.
    reason: "{subject}: {problem}"
    remedy: Set another path with -e etcd_inventory_file=FILE.

  unmanaged-member-down:
    page: |
      An unmanaged server is stopped, unhealthy or unresponsive, so the playbook cannot read its configuration to
      [adopt](../guides/takeover.md) it. If an interrupted restore has left data on a host without a server, repeat the
      restore, or [abandon it](../guides/disaster.md#abandon-a-failed-restore).
    restored:
      reason: "{subject} has the data of a pending restore in {path}, but that restore has not set up its server"
      remedy: >-
        Repeat the restore that has failed. If the previous cluster serves again, quorum.etcd.status says how to keep
        that cluster.
    data:
      reason: "{subject} has the data of a member in {path}, but its server does not run"
      remedy: Start it ({command}). If it is no longer a member, leave the host out.
    listed:
      reason: member {member} ({peer_urls}) does not run on {subject}
      remedy: Start it. If it is permanently gone, remove the member.
    denied:
      reason: "the server of {subject} cannot be read: {problem}"
      remedy: >-
        Set etcd_auth_password to the password of the etcd user root, in a YAML file that only you can read, and add
        -e @FILE.
    stored-login:
      reason: "the server of {subject} cannot be read: {problem}"
      remedy: >-
        Set etcd_auth_password to ETCDCTL_PASSWORD from {config_dir}/backup.env on the host, in a YAML file that only
        you can read, and add -e @FILE. If ETCDCTL_USER there is not root, also set etcd_auth_user to that name.
    unhealthy:
      reason: "the server of {subject} cannot be read: {problem}"
      remedy: A cluster can only be adopted while all of its members are healthy. Repair it first.
    unlisted:
      reason: >-
        {subject} has unmanaged data in {path} (member {member_id} of cluster {cluster_id}, no {config_dir}/etcd.env),
        and its server {state}: a member can only be adopted while it is healthy, or while the other members list it
      remedy: >-
        {remedy} To leave it alone, choose another etcd_data_dir. To discard it, stop its server and {move_aside}.

  adoption-differs:
    page: |
      The inventory [does not match the member](../guides/takeover.md#check-the-plan) that would be adopted, or the
      member runs in an [unsupported container](adoption.md#containers). Use the member's current values,
      unless the member is down and its host has a new IP address.
    reason: "{subject} {state} and cannot be adopted: {reason}"
    remedy: "{remedy}"

  config-dir-changed:
    page: |
      The collection has set up the member with another `etcd_config_dir`. That directory also holds the member's keys,
      and a run does not move it.
    reason: "{subject} runs with the configuration in {current}, not in {config_dir}"
    remedy: Set etcd_config_dir to {current}.

  config-dir-taken:
    page: |
      `etcd_config_dir` already contains a file `etcd.env` from another tool, such as etcdadm.
    reason: "{config_dir}/etcd.env on {subject} belongs to another tool"
    remedy: Set etcd_config_dir to another directory, such as {directory}.

  local-cluster-in-use:
    page: |
      Clients have written to an etcd server on the host's localhost, such as the server of
      [Debian's package](../guides/takeover.md#a-member-installed-by-debians-package).
    reason: >-
      {subject} already runs a separate etcd at localhost that has been written to, and other members could not reach it
      there (data in {path})
    remedy: >-
      Back up the data you need (etcdctl snapshot save FILE). Then stop and disable it (systemctl disable --now
      {service}), {move_aside}, and run again. To adopt it as a single member instead, set etcd_address to localhost and
      etcd_data_dir to {path}.

  adoption-before-upgrade:
    page: |
      This [upgrade](../guides/upgrades.md#between-minor-versions) needs a raft snapshot first, which the collection can
      trigger only on a server that it already manages.
    reason: >-
      {subject} is not managed by this collection yet, and the upgrade to {new} needs a raft snapshot first, which only
      a managed server can take
    remedy: "Adopt it with its current version first: set etcd_version to a release of {old} and run again."

  previous-unit-missing:
    page: |
      `quorum.etcd.unadopt` has no unit to which it could return a member, usually because the member
      [has joined after the adoption](../guides/takeover.md#undo-an-adoption-after-members-have-joined).

  previous-unit-outdated:
    page: |
      `quorum.etcd.unadopt` would start a unit whose etcd version or TLS settings
      [no longer fit the cluster](../guides/takeover.md#undo-an-adoption).

  unadopt-needs-quorum:
    page: |
      `quorum.etcd.unadopt` does not restart a member that reaches
      [too few voters for a quorum](../guides/takeover.md#undo-an-adoption-while-members-are-down), because the member
      could not become healthy with its previous unit. The playbook first waits for the voters for `etcd_start_timeout`
      seconds.

      A stopped member is not refused. The playbook starts its previous unit. If no quorum forms, the playbook starts
      the collection's unit instead, and fails with the names of the missing voters.

Members that join, move or leave:
  quorum-would-be-lost:
    page: |
      Too few healthy voters would remain if the members that you named were removed or replaced.
    reason: "{subject} cannot {word}: only {healthy} of the {others} remaining voters are healthy"
    remedy: Repair the other members first, or name fewer members.

  last-voter:
    page: |
      The run would remove or replace the cluster's only voter.
    leave:
      reason: "{subject} cannot leave: it is the only voter, and the cluster would be lost"
      remedy: Add other members first. To remove the whole cluster, use quorum.etcd.destroy.
    replace:
      reason: "{subject} cannot be replaced: no other voter would remain, and the cluster would be lost"
      remedy: >-
        Stop no member. Run quorum.etcd.backup now. Then pause the clients' writes, take another backup, and run
        quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true, which gives all members new data.

  members-down:
    page: |
      etcd adds a member, even a learner, only if the healthy voters alone form a quorum of the enlarged cluster. Before
      3.5.30 and 3.6.11, all voters must be healthy. One run can
      [remove a dead member and add a new member](../guides/membership.md#replace-a-dead-machine). A join is
      also refused if it depends on a voter without a host, and the run cannot tell whether that voter is up.
    on-hosts:
      reason: >-
        {subject} cannot join: etcd does not add a member to {count} voters while these voters are unhealthy: {down}
      remedy: >-
        Start these voters, and run again. If their machines are permanently lost, name the voters with -e
        etcd_remove_members=NAMES. If only their data is lost, name the voters with -e etcd_replace_members=NAMES.
    without-host:
      reason: >-
        {subject} cannot join: etcd does not add a member to {count} voters while these voters are unhealthy: {down}.
        The inventory has no host for {missing}{obstacles}
      remedy: Start these voters, and run again. If the machine of {missing} is gone, run again with {option}.
    unknown:
      reason: >-
        {subject} can only join while {missing} is up, which is unknown. The inventory has no host for
        {missing}{obstacles}
      remedy: >-
        Run again with all hosts, so that the leader shows which members it reaches. If the machine of {missing} is
        gone, run again with {option}.

  learner-in-the-way:
    page: |
      The cluster already has as many learners as etcd allows. The playbook cannot promote a learner whose host is
      unreachable or not part of the run.
    reason: "no member can be added: the cluster already has {count} of at most {places} learner(s): {details}"
    remedy: >-
      Make its host available, so that the learner can be promoted, or remove it by its ID: {option}.

  learner-limit-unknown:
    page: |
      [Standby members](../guides/datacenters.md) cannot join while a voter's host is absent. That voter may still have
      etcd's default limit of one learner, and would silently omit the other learners from its member list.
    reason: "{subject} cannot join as a standby yet: {members} could not be observed, and may allow only one learner"
    remedy: Make its host available, so that the member can restart with a higher limit, and run again.

  datacenter-not-ready:
    page: |
      The cluster does not meet the requirements of a [switchover](../guides/datacenters.md#planned-switchover).
    members:
      reason: "{subject} cannot take over: {reasons}"
      remedy: Run quorum.etcd.site, which repairs what it can, and then repeat the switchover.
    version:
      reason: >-
        {subject} cannot take over: {hosts} would not restart reliably afterwards, because of a bug in etcd before
        {version}
      remedy: Set etcd_version to {version} or newer, run quorum.etcd.site, and then repeat the switchover.
    no-quorum:
      reason: "{subject} cannot take over: the cluster has no quorum, which a switchover needs"
      remedy: >-
        Run quorum.etcd.site. If the other data center is lost, run quorum.etcd.failover with -e
        etcd_failover_to={subject}.

  lost-members-unfenced:
    page: |
      With strict fencing, no member would keep an address that the
      [left-behind members](../guides/datacenters.md#if-the-lost-data-center-never-returns) know, so they could cause a
      split brain.
    reason: >-
      {subject} did not rejoin after a failover or restore, and nothing would fence them once {witnesses} leave or
      change their addresses
    remedy: >-
      Bring the lost hosts back and run quorum.etcd.site without this change. If they are permanently gone, erase their
      data and run with {option}.

  datacenter-not-lost:
    page: |
      A [failover](../guides/datacenters.md#failover-after-the-primary-data-center-is-lost) is refused while the cluster
      has a quorum, or if `--limit` or `serial` excludes hosts that could still serve clients.
    quorum:
      reason: "{subject} does not take over: the cluster has a quorum, according to {hosts}"
      remedy: >-
        Run quorum.etcd.switchover with -e etcd_switchover_to={subject}. If the link between the data centers is broken,
        stop the members of the other data center (quorum.etcd.stop -e etcd_stop=true with --limit), and repeat the
        failover.
    excluded:
      reason: "{subject} does not take over: {hosts} {why}, and may still serve clients"
      remedy: Run without --limit and serial. Hosts that cannot be reached may stay in the inventory.

  peer-url-taken:
    page: |
      etcd rejects a peer URL that another member still uses, so two members cannot swap addresses in one run. A host
      also refuses a new peer URL at which another server answers.
    move:
      reason: "{subject} cannot move to {urls}: {holder} still has this peer URL at that point"
      remedy: >-
        Move one of the two members to an unused address first (etcd_address or etcd_peer_port) and run. Then set the
        desired addresses and run again.
    join:
      reason: "{subject} cannot join at {urls}: {holder} still has this peer URL at that point"
      remedy: >-
        If that member is moving, run without the new host first. If it is permanently gone, remove it with -e
        etcd_remove_members=NAME. Otherwise give the new host a different address.

  join-version-differs:
    page: |
      A new member would run a version of etcd that is not compatible with the cluster.
    cluster:
      reason: "{subject} cannot join with {after}: the cluster runs {line}"
      remedy: Set its etcd_version to a release of {line}, and upgrade it later.
    log:
      reason: >-
        {subject} cannot join with {after}: that version cannot read all raft entries that members with {line} may send
        ({older})
      remedy: Set its etcd_version to a release of {line}, or upgrade the other members first.

  peers-would-lose-tls:
    page: |
      Enabling or disabling TLS between the members
      [takes two runs](../guides/own-certificates.md#move-a-running-cluster-to-tls).
    moving:
      reason: >-
        {subject} cannot switch to TLS for peers yet: {blind} run without peer-trusted-ca-file and could not connect to
        them
      remedy: >-
        First set peer-trusted-ca-file, peer-cert-file and peer-key-file on all members, keep http in listen-peer-urls,
        and run. Then change listen-peer-urls to https and run again.
    losing:
      reason: >-
        {subject} would run without {trust} and could not connect to {with_tls}, which still use TLS for peers
      remedy: Set {settings} in etcd_settings as they were.

  authority-replaced:
    page: |
      Members with the new and the old CA would reject each other, unless you
      [rotate in three steps](../guides/own-certificates.md#rotate-your-own-ca).
    restart:
      reason: >-
        {subject} could not reconnect to {others} after its restart, since their certificates do not match: {problem}
      remedy: >-
        Correct a file that is wrong. Rotate a CA in three runs: first install a file with both CAs, then the new
        certificates, then the new CA alone. Restore the previous certificates until the first run is done. If you are
        sure that the members can connect, set etcd_verify_ports: false.
    loaded:
      reason: "{subject} has not loaded the current {outdated}"
      remedy: >-
        Rotate a CA in three runs: first install a file with both CAs, then the new certificates, then the new CA alone.
        Restore the previous certificates until the first run is done.

  peer-unreachable:
    page: |
      A running member cannot [open a new connection](../guides/plan.md#connections-between-members) to another member,
      as it must after a restart. Or a host cannot resolve or reach the peer URL of a new member. A member that reaches
      a voter's current client URL also tests the voter's new client URL.

      The tests resolve names as the member's server does, which may be inside a container:

      * **Before a join, a promotion or a change of a URL**, each healthy member resolves the peer URL, and connects to
        it. After a failure, no member is changed.
      * **Before a healthy member stops**, the member and the other voters connect to each other, with the certificates
        that the member will start with. The other voters must not depend on the member to reach each other.
      * **After a restart**, the member reaches each running voter, and each of these voters has connected to the new
        process. A voter also still listens at its client URL. After a failure, the run restores the previous files and
        the member's peer URL.
      * **After a join, a reboot, or a move from an address that the machine no longer has**, the test is the same.
        After a failure, the server keeps running, and a learner stays a learner.

      A temporary listener stands in for a server that does not listen at its new URL yet, or that exits before it is
      replaced. A dry run starts no listener, so it takes a refused connection for an open port.

      A reboot, or a restart with other peer settings, may repair a connection, so the member with the most failing
      connections goes first. A member that is down or unhealthy is started without tests, unless it joins or moves.

      The tests have these limits:

      * Behind NAT, only etcd's log shows which peer has connected. With a `log-level` above `info`, or a log file, any
        connection from an unknown address counts for all peers.
      * Members at several addresses of one machine all connect from the same address. The peer's own metrics then show
        whether it has connected. If etcd's log does not show that after a restart, the turn first
        [waits for the connections](../guides/plan.md#a-turn-of-a-rolling-restart) until its timeout.
      * A container engine publishes ports past the host's firewall. With more than two voters, a new port of a
        container in a bridge network is therefore only tested after the restart.
      * Hosts outside the run, as with `--limit` or `serial`, test no new URL. A restart still proves the URL
        afterwards. If the member needs no restart, the plan warns.
      * Members that reach their peers through an HTTP proxy are not checked.
    restart:
      reason: "{problem}, so a restart would end connections that cannot be opened again"
      remedy: "{repair} If you are sure that the members can connect, set etcd_verify_ports: false."
    move:
      reason: "{problem}, so {subject} keeps the peer URL at which that member reaches it"
      remedy: >-
        {repair} To change the URLs of several members, include all hosts in the run. If you are sure that the members
        can connect, set etcd_verify_ports: false.
  member-cannot-be-spared:
    page: |
      The cluster would [lose its quorum](../guides/plan.md#safety-rules) while a member restarts, or
      [joins as a second voter](../guides/membership.md#add-a-member-scale-up). A reboot even
      requires that all other voters are healthy, because it takes long, and another member could fail meanwhile.
    others-down:
      reason: "{subject} must restart, but the cluster would lose its quorum: {reason}"
      remedy: "Repair the other members first, or add -e etcd_allow_downtime=true: writes then stop during the restart."
    too-few:
      reason: "{subject} must restart, but the cluster would lose its quorum: {reason}"
      remedy: "Add -e etcd_allow_downtime=true: writes then stop during the restart."
    absent-host:
      reason: >-
        {subject} must restart, but the cluster would lose its quorum: {reason}. These hosts of the inventory have no
        member, and were not observed: {hosts}
      remedy: >-
        Run again with these hosts reachable and included, so that they can join first. Or add -e
        etcd_allow_downtime=true: writes then stop during the restart.
    second-voter:
      reason: >-
        {subject} must join as a voter, because etcd is older than {version}, so the only voter would lose its quorum
        until {subject} has started
      remedy: >-
        Upgrade the cluster to {version} or newer before you add hosts. Or add -e etcd_allow_downtime=true: if the new
        server cannot start, the cluster stays down.
    unchecked:
      reason: start checks are skipped, but the quorum depends on the start of {subject}
      remedy: >-
        Repair what the checks report, and leave out etcd_skip_start_checks. Or also add -e etcd_allow_downtime=true: if
        the server cannot start, the cluster stays down.
    reboot:
      reason: "{subject} cannot reboot without putting the quorum at risk: {reason}"
      remedy: >-
        Run quorum.etcd.site to repair the other members. To reboot anyway, add -e etcd_allow_downtime=true: writes may
        then stop until the machine is back.

Versions:
  minor-version-skipped:
    page: |
      etcd can change by only one minor version at a time. The playbook
      [takes several steps](../guides/upgrades.md#over-several-minor-versions) only in an upgrade, and only if it
      installs etcd itself.
    up:
      reason: "{subject}: etcd cannot go from {before} to {after} in one step"
      remedy: >-
        Upgrade one minor version at a time: first set etcd_version to a release of {next}. With etcd_install: release,
        quorum.etcd.site takes all steps in one run.
    down:
      reason: "{subject}: etcd cannot go from {before} down to {after} in one step"
      remedy: >-
        If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
        {old}. To downgrade, go one minor version at a time: first set etcd_version to a release of {next}.

  member-not-upgraded:
    page: |
      An [upgrade over several minor versions](../guides/upgrades.md#over-several-minor-versions) must include every
      member, because etcd raises the cluster version only after all members are upgraded.
    reason: "{subject} would not be upgraded, because {reason}, and would block the second step of the upgrade"
    remedy: >-
      Bring it back, and run for all hosts of the cluster at once. If the member is permanently gone, remove it:
      {option}.

  release-too-old:
    page: |
      A member's patch release is [too old for the next minor version](../guides/upgrades.md#between-minor-versions).
    reason: "{subject}: an upgrade to {new} must start from {floor} or newer, not from {before}"
    remedy: First upgrade to {floor} or a newer release of {old}, with etcd_upgrade_through or etcd_version.

  downgrade-not-allowed:
    page: |
      A [downgrade](../guides/upgrades.md#downgrade) to an older minor version needs your confirmation.
    reason: "{subject}: {after} is older than the running {old}, and downgrades are not allowed"
    remedy: >-
      If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
      {old}. To downgrade, back up the cluster and add -e etcd_allow_downgrade=true.

  downgrade-not-supported:
    page: |
      [Older releases of 3.4](../guides/upgrades.md#downgrade) cannot start with data that 3.5 has written.
    reason: "{subject}: {after} is older than the running {old}, and etcd can only be downgraded to {oldest} or newer"
    remedy: >-
      If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
      {old}. To downgrade, set etcd_version to {oldest} or newer, or restore a snapshot taken with {new}.

  downgrade-needs-quorum:
    page: |
      etcd cannot downgrade a cluster that has no quorum.
    reason: "{subject}: {after} is older than the running {old}, and a downgrade needs a cluster with quorum"
    remedy: "Start the cluster with its current version first: set etcd_version to a release of {old}."

  downgrade-needs-member:
    page: |
      etcd can downgrade only while all members are running.
    reason: "{subject} is down, and must run {old} before it can be downgraded to {new}"
    remedy: Start {service} on that host, or set its etcd_version to a release of {old} first.

  version-change-needs-snapshot:
    page: |
      A [change of the minor version](../guides/upgrades.md#the-snapshot-before-the-change) begins with a snapshot,
      which needs a quorum and a member that the collection manages.
    no-quorum:
      reason: the minor version changes, but the cluster has no quorum for the snapshot that comes first
      remedy: >-
        Start the cluster first: run with etcd_version set to its current version. To change the version without a
        snapshot, add -e etcd_skip_version_snapshot=true.
    unmanaged:
      reason: the minor version changes, but an unmanaged server cannot take the snapshot that comes first
      remedy: >-
        Adopt the cluster first: run with etcd_version set to its current version. To change the version without a
        snapshot, add -e etcd_skip_version_snapshot=true.

  snapshot-needs-quorum:
    page: |
      This [upgrade](../guides/upgrades.md#between-minor-versions) needs a raft snapshot first, which a member can take
      only while the cluster has a quorum.

      A member needs the raft snapshot in these cases:

      * Before 3.6, if the member joined as a learner under 3.5.1 to 3.5.19. It could fail with
        `too many learner members in cluster`.
      * Before 3.6, if the WAL has v2 requests for discovery tokens, or the v2 read requests that the health checks of
        3.4 leave behind.
      * Before 3.7, if etcd would replay entries that 3.5 or an older version has written.
    reason: >-
      {subject}: {new} cannot read the older WAL entries in {path} (up to index {index}), and {old} can only take the
      raft snapshot that replaces them while the cluster has quorum
    remedy: >-
      Start it with {old} first: set etcd_version of {subject} to a release of {old} and run. The next upgrade takes the
      snapshot.

  address-before-upgrade:
    page: |
      This upgrade cannot be combined with an address change. The member must first take a raft snapshot with its old
      configuration, which listens on an address that the machine no longer has.
    reason: >-
      {subject}: the upgrade to {new} needs a raft snapshot first, but {before}, which must take it, can no longer
      listen on {addresses}
    remedy: "Change the address first: set etcd_version to a release of {old} and run. Then upgrade."

  log-not-checked:
    page: |
      Before an upgrade to 3.6 or newer, the module `server_info` must check the WAL.
    reason: "{subject}: the WAL in {path} was not checked for compatibility with {new}"
    remedy: Pass the desired version to the module quorum.etcd.server_info.

  v2-data-left:
    page: |
      [Data of the v2 API](../guides/upgrades.md#data-of-the-v2-api) blocks the upgrade to 3.6.
    keys:
      reason: "{subject}: {path} contains keys made through etcd's v2 API, and {new} refuses to start with them"
      remedy: >-
        Stay on {old} for now. Copy the v2 keys you need to the v3 API and delete them, set enable-v2 to false, and wait
        until clients have written more than snapshot-count times, so that the WAL has no v2 requests left. To check,
        stop one member at a time, and run etcdutl check v2store. If no client needs the keys, you need not delete them:
        after a run without enable-v2, upgrade with v2-deprecation set to write-only-skip-check (3.6.13 and newer).
    writes:
      reason: "{subject}: {path} contains writes made through etcd's v2 API, and {new} refuses to start with them"
      remedy: >-
        Stay on {old} for now. Copy the v2 keys you need to the v3 API and delete them, set enable-v2 to false, and wait
        until clients have written more than snapshot-count times, so that the WAL has no v2 requests left. To check,
        stop one member at a time, and run etcdutl check v2store.

  v2-api-enabled:
    page: |
      A member still has `enable-v2`. During the upgrade, a [v2 request](../guides/upgrades.md#data-of-the-v2-api) would
      crash the members that already run 3.6.
    reason: "{subject} runs with enable-v2, and v2 requests crash members that run {new}"
    remedy: First set etcd_version to {before}, take enable-v2 out of etcd_settings, and run. Then upgrade.

  upgrade-with-authentication:
    page: |
      A change between etcd 3.4 and 3.5 requires you to
      [disable authentication](../guides/authentication.md#upgrade-from-etcd-34-with-authentication).
    reason: "{subject}: etcd does not support a change from {before} to {after} with authentication enabled"
    remedy: >-
      First run with the previous etcd_version and -e etcd_auth=false. Then change the version with -e etcd_auth=false
      -e etcd_auth_user=, and run as usual afterwards.

TLS:
  clients-would-be-cut-off:
    page: |
      The change would disconnect clients, for one of these reasons:

      * `etcd_tls` changes directly between `false` and `true`, instead of
        [by way of `optional`](../guides/tls.md#enable-tls-on-a-running-cluster).
      * A member stops accepting clients without TLS, for example at an `http` URL on loopback. Only the step from
        `etcd_tls: optional` to `true` needs no consent.
      * Client certificates become mandatory, and the playbook cannot see which clients have a certificate.
      * One run would create the first users, at least one of them with a password, and turn authentication on while
        clients are connected, instead of [in steps](../guides/authentication.md#enable-authentication).
      * An adoption replaces a container that
        [other containers connect to](../guides/takeover.md#members-in-containers).
    mode:
      reason: the clients of {subject} connect {served} TLS, and would be cut off
      remedy: >-
        First set etcd_tls to optional and run: members then serve both kinds of clients. Reconfigure the clients, and
        run with the final value. To cut them off anyway, add -e etcd_allow_downtime=true.
    listener:
      reason: clients that connect to {subject} without TLS, at {urls}, would be cut off
      remedy: >-
        For now, leave etcd_tls unset, and keep these URLs in listen-client-urls, next to an https URL. Change the
        clients to https. Then repeat this change with -e etcd_allow_downtime=true.
    certificate:
      reason: the clients of {subject} currently need no certificate, and would be cut off if they have none
      remedy: Give each application a certificate first. Then run again with -e etcd_allow_downtime=true.
    login:
      reason: >-
        authentication would be turned on before any user of etcd_users exists, which would cut off the connected
        clients: {clients}
      remedy: >-
        First set etcd_auth: false and run, which creates the users. Then give the clients their credentials. Then set
        etcd_auth: true and run again. If the clients already have their credentials, or may be cut off, add
        -e etcd_allow_downtime=true.
    containers:
      reason: >-
        {containers} on {subject} would be cut off, because they reach etcd through the network of its container, which
        the adoption replaces by a systemd unit
      remedy: >-
        Publish the client port at an address of the host that containers can reach, such as the address of the Docker
        bridge, and change these containers to that address. Then run quorum.etcd.adopt again. If they no longer need
        etcd, stop them.

  tls-would-go-off:
    page: |
      A member would accept connections without TLS where it has required TLS so far, or where all other members require
      TLS, although `etcd_tls` is unset. Usually, `etcd_settings` has lost
      [your own certificates](../guides/own-certificates.md#use-your-own-certificates), because Ansible replaces a
      dictionary as a whole.
    reason: "{subject} would accept {side} without TLS, although the cluster uses TLS for {side}"
    remedy: >-
      If you use your own certificates, put them and their https URLs back into etcd_settings: a value in -e, host_vars
      or a play replaces the whole dictionary. With the collection's certificates, set etcd_tls to true or optional. To
      turn TLS off, add -e etcd_tls=false.

  tls-mode-unknown:
    page: |
      A restore on hosts without a configuration [cannot tell](../guides/restore.md#tls-of-the-restored-cluster) whether
      the cluster must have TLS. A wrong choice would either expose the keys or cut the clients off. Either
      `etcd_settings` has a TLS setting such as `client-cert-auth` without certificates, or members with a loopback
      `etcd_address` listen on the network.

      The restore is not refused if the cluster has a CA directory, or if the snapshot's `.json` file or the data on the
      hosts has `https` peer URLs. The plan is made before the restic repository is read, so the `.json` files in the
      repository do not count.
    settings:
      reason: >-
        etcd_settings has {settings}, but neither the backup nor a CA directory shows that the cluster had TLS
      remedy: To restore the cluster with TLS, set etcd_tls to true. To restore it without TLS, set etcd_tls to false.
    listener:
      reason: "{subject} would serve the restored keys to the network without TLS"
      remedy: To restore the cluster with TLS, set etcd_tls to true. To restore it without TLS, set etcd_tls to false.

  peer-port-open:
    page: |
      The members of a new cluster would accept peers from the network without TLS, although `etcd_tls` is not `false`.
      Usually, `etcd_settings` has an `http` URL, or your own certificates only for clients, and either turns the
      collection's certificates off. Anyone who reaches that port can pose as a member, and etcd 3.5 also serves keys
      there. Existing and restored clusters keep their mode, with the finding
      [`open-to-anyone`](findings.md#open-to-anyone).
    reason: the peer port of {subject} would be open to the network without TLS, so anyone could read and write all keys
    remedy: >-
      Use only https URLs in etcd_settings, or remove the URLs. With your own certificates, also give the peers a
      certificate and https in listen-peer-urls. For a cluster without TLS, set etcd_tls to false.

  proxy-lends-certificate:
    page: |
      A gRPC proxy would use its own client certificate for clients that have no certificate. See
      [Run a gRPC proxy](../../roles/proxy/README.md#run-a-grpc-proxy).

  proxy-shares-cache:
    page: |
      The cluster has or may have authentication, but a gRPC proxy answers all its clients from one cache, without
      checking their permissions. See [Run a gRPC proxy](../../roles/proxy/README.md#run-a-grpc-proxy).
    reason: the gRPC proxy on {subject} would let each client read what other users have read, despite authentication
    remedy: >-
      Set etcd_proxy_kind to gateway. If all clients of the proxy may read the same keys, set
      etcd_proxy_allow_shared_cache to true.

  authority-missing:
    page: |
      The controller lacks the cluster's [CA directory](../guides/tls.md#the-ca-directory), so it cannot issue
      certificates that the members trust. Usually, this clone is older than a CA rotation, `previous-ca.crt` was
      deleted before the first step of a rotation had succeeded, the cluster was created from another controller, or
      [another tool issued its certificates](../guides/own-certificates.md#replace-certificates-of-another-tool). If
      the directory is lost, [rotate the CA](../guides/tls.md#rotate-the-ca).
    directory:
      reason: "{location} a certificate authority that {state} {subject}"
      remedy: >-
        Copy the directory from where the cluster was first set up, or set etcd_tls_dir to it. In a clone of a project,
        pull the latest commits, because someone may have rotated the CA. A job that starts without these files can pass
        their contents in etcd_tls_authorities. If the directory is lost, {aside}run once with -e
        etcd_tls_new_authority=true.
    previous:
      reason: >-
        previous-ca.crt is missing from {subject}, but the first step of the CA rotation is unfinished: the members do
        not trust the new CA yet
      remedy: >-
        Put previous-ca.crt back, from git or as a copy of {path} on a member. Then run quorum.etcd.site on all members,
        and keep the file until the summary tells you to delete it.
    outdated:
      reason: "{subject} is an outdated copy: a CA rotation has replaced its CAs"
      remedy: >-
        Update this copy of the project, for example with git pull, and run again without etcd_tls_new_authority. The
        new CAs are where the rotation ran. Only if they are lost, move {subject} aside, and run again.
    join:
      reason: >-
        {subject} cannot join yet: the members do not accept the new CA, because the previous CA has not signed it
      remedy: >-
        Take {subject} out of the inventory and run, then add the hosts again. If a member's host was lost, add -e
        etcd_remove_members=NAME to the first of these runs.
    chain:
      reason: >-
        {rejecting} trust the CAs in {path} for members, but {subject} has no certificate chain from the current CA to
        any of these CAs
      remedy: Append the certificates of the intermediate CAs to {clients}.crt, and to {peers}.crt if that file exists.
    untrusted:
      reason: &no-peer-ca "{subject} run without peer-trusted-ca-file, and would reject other members' new certificates"
      remedy: >-
        To change the certificates, stop all members with quorum.etcd.stop -e etcd_stop=true, and run again with
        etcd_tls set to true. To keep the certificates, leave etcd_tls unset, and keep their settings in etcd_settings.
    untrusted-unmanaged:
      reason: *no-peer-ca
      remedy: >-
        First adopt the members: leave etcd_tls unset, keep their TLS settings in etcd_settings, and run. To change the
        certificates afterwards, stop all members with quorum.etcd.stop -e etcd_stop=true, remove these settings, set
        etcd_tls to true, and run again.
    issuer:
      reason: >-
        {hosts} have certificates from the CA {issuer}, which is not the CA in {subject}: members with old and new
        certificates would reject each other
      remedy: >-
        To keep the current certificates, leave etcd_tls unset and configure them in etcd_settings. To replace them, put
        the certificate and the key of that CA into {subject} as {name}.crt and {name}.key, and run again. Then run once
        with -e etcd_tls_new_authority=true.
    clients:
      reason: "{accepting} accept client certificates from the CAs in {path}, and these CAs are not in {subject}"
      remedy: Put a copy of that file into {subject}/accepted.

  authority-changed:
    page: |
      The CA files on the controller changed after the playbook had made its plan.
    reason: the certificate authorities in {subject} have changed since the plan was made
    remedy: Run again.

  address-not-certified:
    page: |
      A member has a new address, but must keep its certificate during a
      [CA rotation without a cross-signature](../guides/tls.md#rotate-the-ca).
    server:
      reason: >-
        the server certificate of {subject} would lack the new address {address}, because the CA rotation is unfinished
      remedy: >-
        Keep the previous address until all applications have new certificates, and you have deleted
        {path}/previous-ca.crt. If the change cannot wait, run quorum.etcd.stop --limit {subject}, and run again:
        only applications that trust the new CA can then use {subject}.
    server-needed:
      reason: >-
        the server certificate of {subject} would lack the new address {address}, because the CA rotation is unfinished.
        The cluster may need {subject} for its quorum
      remedy: >-
        Keep the previous address, or finish the rotation: give all applications new certificates, delete
        {path}/previous-ca.crt, and run again.
    peer:
      reason: >-
        the peer certificate of {subject} would lack the new address {address}, because the other members do not trust
        the new CA yet
      remedy: >-
        Run again with the previous address, and change the address afterwards. If the previous address is gone, add
        {option}, and let the host join again in the following run.

  authority-retired:
    page: |
      The members have finished a [CA rotation](../guides/tls.md#rotate-the-ca), but this copy of the CA directory still
      has `previous-ca.crt`. Usually, the run started in an outdated clone of the project.
    reason: >-
      members no longer trust the CA {name}, and previous-ca.crt in {subject} would make them accept its certificates
      again
    remedy: >-
      Update this copy of the project, for example with git pull, or remove previous-ca.crt. To trust that CA again,
      move the file into {subject}/accepted.

  application-would-be-locked-out:
    page: |
      The [last step of a CA rotation](../guides/tls.md#rotate-the-ca) would lock out an application in the
      [record of issued certificates](ca-directory.md#the-record-of-issued-certificates).
    previous-ca:
      reason: the newest certificate of {subject} is from the CA {ca}, which the members would stop trusting
      remedy: >-
        Issue new certificates with quorum.etcd.client_certificate, and restart these applications. If a colleague has
        done that, update {path}, for example with git pull. To lock them out, add -e etcd_allow_lockout=true.
    unknown:
      reason: the members would stop trusting a CA, and {subject} in the record of issued certificates cannot be read
      remedy: Repair or delete that file. To continue without the record, add -e etcd_allow_lockout=true.

  revocation-ineffective:
    page: |
      `etcd_revoked_certificates` is set, but the collection's [revocation list](../guides/revocation.md) would not keep
      these clients out. The role `proxy` also refuses a gRPC proxy whose own `client-crl-file` lacks a revocation.
    own-list:
      reason: etcd_settings has its own client-crl-file on {subject}, and etcd reads only one revocation list
      remedy: >-
        Revoke the certificates in your own list, and delete etcd_revoked_certificates. Or add the serial numbers of
        your list to that variable, and delete the setting.
    unmanaged:
      reason: the collection does not manage the certificates of {subject}, so it cannot revoke a certificate there
      remedy: >-
        Delete etcd_revoked_certificates for this cluster. With your own certificates, name your CA's revocation list as
        client-crl-file in etcd_settings.
    plain:
      reason: clients need no certificate to connect to {subject} from the network
      remedy: >-
        Set etcd_tls to true, and remove http URLs other than loopback from etcd_settings. To keep such access, delete
        etcd_revoked_certificates.
    ignored:
      reason: with listen-client-http-urls, the etcd release on {subject} accepts revoked certificates for gRPC
      remedy: Delete that setting, or upgrade to the newest release of etcd 3.5 or of a later minor version.
    peers:
      reason: &shared-ca >-
        the members trust the client CA {ca} for their peers too, so the peer port would still accept {subject}
      remedy: >-
        Rotate the CA, which gives the peers their own CA: run quorum.etcd.site with all members and -e
        etcd_tls_new_authority=true. If the previous CA for peers must stay trusted, because a member is down or left
        behind, remove the new serial numbers from etcd_revoked_certificates until that member is back or removed.
    adopted:
      reason: *shared-ca
      remedy: >-
        First run quorum.etcd.site without these serial numbers in etcd_revoked_certificates, which replaces the
        certificates of the previous tool. Then add the serial numbers again, and run with -e
        etcd_tls_new_authority=true.

  certificate-not-revocable:
    page: |
      `etcd_revoked_certificates` has the serial number of a member or a CA. Only
      [the certificates of clients](../guides/revocation.md) can be revoked.
    member:
      reason: "{subject} is a certificate of the member {owner}, which needs it to reach the other members"
      remedy: &rotate-instead >-
        Delete that serial number from etcd_revoked_certificates. If the key has leaked, rotate the CA with -e
        etcd_tls_new_authority=true.
    ca:
      reason: "{subject} is the certificate of the CA {owner}, so its revocation could lock out every client"
      remedy: *rotate-instead

  clocks-differ:
    page: |
      A host's clock differs from the controller's clock by more than a day, so one of the machines could reject a new
      certificate.
    reason: >-
      the clock of {subject} is {difference} {side} the controller's, so new certificates would not be valid for both
    remedy: Correct the clock that is wrong, for example with chrony, and run again.

Start checks on a host:
  unit-cannot-start:
    page: |
      The unit is masked, or the unit or a drop-in needs a unit, group, program or path that is not available.

  systemd-busy:
    page: |
      systemd would queue the server's start behind other jobs, which did not finish within `etcd_start_timeout`.

  container-cannot-start:
    page: |
      Docker or Podman does not work, or lacks the image or the source of a volume. Before a restart, the host runs
      `etcd --version` in a test container with the member's image and kind of network.

      | Fault | Blocks a restart | Blocks a reboot |
      |---|---|---|
      | The engine does not answer, or cannot start the test container | yes | no |
      | The engine or the image is missing | yes | yes |
      | With Podman, the source of a mount is missing. Docker creates an empty directory instead. | yes | yes |
      | `/etc/docker/daemon.json` is not valid JSON | no | yes |

      A dry run starts no test container. The test container has none of your limits or mounts. Of your
      `etcd_container_options`, it gets only `--userns=host`, which Docker's `userns-remap` requires on the host's
      network. Certificates and other files are checked on the host if `etcd_container_mounts` provides them, but not if
      they come from the image or from another option.

  binary-unusable:
    page: |
      The etcd binary is missing, or the server's user cannot execute it.

  installed-version-unknown:
    page: |
      The etcd binary that would start does not report its version. A newer version could upgrade the data irreversibly.

  directory-inaccessible:
    page: |
      The server's user may not enter a directory above the binary, or above a file that the server reads.

  config-file-unusable:
    page: |
      The file in the setting `config-file` is missing or unreadable.

  tls-file-unusable:
    page: |
      A certificate, key, CA file or revocation list is missing, unreadable or invalid, or a certificate does not fit
      its key.

  peer-certificate-invalid:
    page: |
      The peer certificate has expired, or is valid for none of the member's peer URLs.

  cluster-maybe-replaced:
    page: |
      Fencing [keeps a voter waiting](../guides/fencing.md#a-voter-that-waits), because it cannot rule out that a
      restore or a failover has replaced the cluster. Unlike the other checks, this check is part of each start. While
      its own cluster has no quorum, a voter waits if it finds:

      * a newer cluster that has served before, but has no quorum now;
      * any other restore of its cluster that has a quorum;
      * only with strict fencing, a stranger at a current member's address.

      A stranger does not delay a voter that was only briefly away:

      * After a **restart**, the voter starts if it has been down for less than a minute.
      * After a **reboot or a power cut**, the voter starts if running members of its cluster form a majority with it,
        and its last write to disk was at most ten minutes ago. The voter's clock and the clocks of these members must
        all agree on that. While a member sees a stranger, it keeps an idle cluster writing an empty entry each minute.
        With authentication, that needs the login of the [scheduled backups](../guides/backup.md#the-daily-snapshot).

      A waiting voter starts when its own cluster has a quorum, when the other server rejoins that cluster, or when the
      stranger has been silent for a minute. It keeps waiting if a restored cluster falls silent, because that cluster
      may have accepted writes. `quorum.etcd.site` begins a new start, which does not remember the earlier answers.

  token-key-unusable:
    page: |
      A key in the setting `auth-token` is missing, unreadable or invalid.

  log-file-unwritable:
    page: |
      The server could neither append to nor create a file in `log-outputs`.

  listen-address-unusable:
    page: |
      The test of a new peer URL could not listen at the member's address and port.

  data-files-unusable:
    page: |
      The database or the WAL was deleted, moved or made read-only while the server was running. The process may hold
      the only copy of the data, so this check cannot be skipped.

The quorum gate and concurrent runs:
  cluster-locked:
    page: |
      The host did not get the cluster lock within `etcd_gate_timeout`, usually because another run holds the lock. Or
      the lock expired before the host could stop its server.

  lock-not-writable:
    page: |
      The cluster lock cannot be written, because etcd rejects the user or the database is full.

  member-not-queryable:
    page: |
      Another voter is running, but the host cannot query its health, and so cannot prove that the quorum would hold.

  member-drained:
    page: |
      The server was stopped for a reboot of its machine, and the machine has not rebooted yet.

  member-not-adopted:
    page: |
      A container engine or the kubelet runs the server, and would start it again after a drain.

  plan-outdated:
    page: |
      The server's configuration or health has changed since the plan was made.

DNS:
  srv-records-wrong:
    page: |
      The SRV records that a host receives do not match the inventory. etcd could silently form a smaller cluster.

  dns-address-wrong:
    page: |
      A changed record would point a member's name at an address at which the member does not answer. The inventory may
      be [outdated](../guides/dns.md#an-outdated-inventory), and have a machine that was replaced.

      The playbook sets up DNS before it plans the cluster, so it compares the inventory with the member list first.
      Other differences are not refused:

      * A host that is not a member gets its address record, but no SRV records until it has joined.
      * A member that is not in the inventory keeps its address record. It keeps its SRV records too, unless it is down
        or the cluster has no quorum.

      The comparison ignores the member lists of hosts that have missed a restore, and has these limits:

      * The run must reach a current member. It cannot recognize a previous cluster that has a quorum from that
        cluster's hosts alone.
      * Without a quorum, a host only loses its SRV records if it has data, and the host with the longest log does not
        list it.
      * A new address on an absent host is accepted if a server answers there, because the member may have both
        addresses.
      * The refusal needs the [connection tests](../guides/plan.md#turn-the-connection-tests-off).

  dns-record-in-use:
    page: |
      The run would remove the records of members that are not in this inventory, and that may be running. These members
      count as stopped only if all their peer ports refuse connections from the DNS host, and none of their client ports
      is open. A firewall that rejects the DNS host at both ports therefore defeats this check.

  dns-name-taken:
    page: |
      A restore or a failover would point the names of another cluster's members at new machines. A name gets a new
      address only if neither its previous member nor any of that member's peers outside the inventory accepts
      connections from the DNS host. With `etcd_restore_as: copy`, no name gets a new address.

  nameserver-in-use:
    page: |
      Members may depend on a nameserver that the run would remove, move or stop using. While members use the names,
      `dnsmasq_state: absent` is refused in any of these cases:

      * No other nameserver resolves the names.
      * A member's host or container still has the DNS host as a nameserver.
      * A member's host is absent, so its nameservers are unknown.

      If the role `dnsmasq` does not know the members' URLs, it assumes that the members need the names, unless all
      their peer ports refuse connections, and the host itself has no member with these names. On a member's host, the
      role also refuses to set or restore nameservers that lack a name in the cluster's URLs.

      `dnsmasq_port` must stay 53, and `dnsmasq_listen_addresses` must keep each address that members use as a
      nameserver. While a member's host is absent, no listen address can be removed.

  nameserver-unusable:
    page: |
      The nameservers do not answer, or do not resolve names that the members need.

  resolver-has-split-zones:
    page: |
      systemd-resolved routes other domains to its global nameservers, which the run would replace.

  previous-resolver-missing:
    page: |
      The run would restore a host's previous `/etc/resolv.conf`, but the saved copy of that file has been deleted.

  dns-service-conflicts:
    page: |
      The host already has a DNS service that the role can neither extend nor replace:

      * The configuration of its dnsmasq has no `conf-dir`.
      * Its `dnsmasq.service` serves only DHCP, is masked, or was written by hand. To run a dedicated dnsmasq next to
        that service, set `dnsmasq_service` to another name.
      * `dnsmasq_service` has changed while the role's own dnsmasq runs.
