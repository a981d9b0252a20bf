---
# The texts of all refusals (failed preflight checks), in the order of docs/refusals.md. For each code, "page" is its
# section in that document, and "reason" and "remedy" are what a run prints. The code fills in the values in braces.
# {subject} is the host, member or cluster that is refused. A code with several reasons has a named entry for each case.

Backups and restores:
  data-would-be-lost:
    page: |
      The cluster, or the disk of a stopped member, may have newer data than the snapshot, and the restore would discard
      that data. For a running cluster, the message usually says how many revisions would be lost. To restore the
      snapshot anyway, add `-e etcd_allow_data_loss=true`. A dry run with `--check` does not need this option.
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
        If you are repeating an interrupted restore, run quorum.etcd.site to finish it. To restore again anyway, add -e
        etcd_allow_data_loss=true.
    disks:
      reason: "{subject} still has data that may be newer than the snapshot"
      remedy: >-
        To recover from the data that remains on the hosts, use -e etcd_restore=survivors. To restore the snapshot
        anyway, add -e etcd_allow_data_loss=true.

  snapshot-missing:
    page: |
      `etcd_restore=latest` found no snapshot of the cluster, neither on the hosts nor next to the inventory.
      [Choose another source](disaster.md#choose-the-backup) in `etcd_restore`: the path of a snapshot file, `restic`
      for the restic repository, or `survivors` for the data that remains on the members' disks.

      The restore is also refused if [several clusters with this name](ownership.md#several-clusters-with-the-same-name)
      have backups and the choice is ambiguous, for example because the cluster was recently created again. The message
      lists the cluster IDs. Choose the cluster whose backup you want, as in `etcd_restore=latest@2ae5f1c40c3ad4e5`.
    none:
      reason: no snapshot of the cluster was found on its hosts or on the controller
      remedy: >-
        Set etcd_restore to the path of a snapshot on the controller, to restic for the newest snapshot in the restic
        repository, or to survivors to use the data that remains on the hosts.
    nothing-left:
      reason: no snapshot of the cluster was found on its hosts or on the controller, and no host has data
      remedy: >-
        If a disk is not mounted, mount it. Otherwise, set etcd_restore to the path of a snapshot on the controller, or
        to restic for the newest snapshot in the restic repository.
    uncertain:
      reason: it is not certain which cluster's backup to restore. There are backups of {clusters}
      remedy: >-
        To restore one of these clusters, add its ID: -e etcd_restore=latest@ID. Otherwise, set etcd_restore to the path
        of a snapshot on the controller, or to restic for the newest snapshot in the restic repository.

  snapshot-too-new:
    page: |
      The snapshot was taken with a newer minor version of etcd than `etcd_version`, and the older version cannot read
      it. Set `etcd_version` to a release of the snapshot's minor version.
    reason: the snapshot was taken with etcd {version}, and {wanted} on {subject} cannot start with it
    remedy: Set etcd_version to a release of {line}.

  quorum-present:
    page: |
      You ran a restore with `etcd_restore=survivors`, but the cluster has a quorum. That value is only for rebuilding a
      whole cluster that has lost its quorum. To repair individual members, run `quorum.etcd.site`.
    reason: the cluster has a quorum, so there is no need to recover it from the data of surviving members
    remedy: Run quorum.etcd.site. To restore a snapshot instead, set etcd_restore to latest or to a file.

  backup-directory-unresponsive:
    page: |
      The file system of `etcd_backup_dir` does not respond on any healthy member, for example because the server of a
      network share is down. Backups and upgrades are refused, because they must write a snapshot there. Other runs
      continue with a warning. Repair the file system, or set `etcd_backup_dir` to another directory.
    reason: the file system of etcd_backup_dir does not answer on {hosts}, so no snapshot can be written
    remedy: Repair the file server or the disk, or set etcd_backup_dir to another directory.

  no-healthy-member:
    page: |
      Either no voter is healthy, which prevents a backup, a usage report or a restore of individual keys, or the
      cluster has no quorum, which prevents a defragmentation or a reboot. Run `quorum.etcd.site` to start the members,
      and then repeat the refused playbook. If the quorum is permanently lost, [restore the cluster](disaster.md).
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
      remedy: Run quorum.etcd.site to start the members. To reboot anyway, set etcd_allow_downtime to true.

  destroy-unconfirmed:
    page: |
      You ran `quorum.etcd.destroy` without naming the cluster in `etcd_destroy`. To confirm that you want to destroy
      the cluster, add `-e etcd_destroy=CLUSTER`, where `CLUSTER` is its `etcd_cluster_name`.
    reason: this would permanently shut down the cluster, and remove it from {hosts}
    remedy: If this is intended, add {option}.

Variables:
  variable-invalid:
    page: |
      A variable has an invalid value, or the variables of several members contradict each other. Each line of the
      message names the host and the variable, and says what is valid.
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

  installed-version-differs:
    page: |
      The installed binary or package has a different version than `etcd_version`. The run does not start that binary,
      because a newer etcd may change the data so that the previous version can no longer read it. Set `etcd_version` to
      the installed version, or install the desired version.
    reason: "{program} is {installed}, but {version} is desired"
    remedy: >-
      Set etcd_version to {installed}, or install {version}. To let the collection install it, set etcd_install to
      release.

  quota-exceeded:
    page: |
      The database is larger than the desired `quota-backend-bytes` (2 GiB by default). If even one member exceeds its
      quota, etcd rejects all writes to the cluster with `database space exceeded`. The quota applies to the size of the
      database file, including the free space in that file. Set a larger quota in `etcd_settings`, or compact and
      defragment the database first. In a restore, the snapshot must fit into the quota in the same way.
    reason: >-
      {subject} would stop all writes to the cluster: its database size is {size}, and quota-backend-bytes is {limit}
      ({limit_text})
    remedy: >-
      Set quota-backend-bytes in etcd_settings to at least {least}, or higher to leave room for growth. To use a smaller
      quota, first compact and defragment the database.

  drop-in-overrides-unit:
    page: |
      A systemd drop-in for etcd's unit overrides `ExecStart` or adds `ETCD_*` environment variables, so etcd would run
      with other settings than the inventory has. Move these settings from the drop-in to `etcd_settings`. Other systemd
      options can stay in the drop-in.
    reason: "drop-ins on {subject} override the unit {service}: {overrides}"
    remedy: Remove these lines from the drop-in, and put etcd's settings into etcd_settings.

  port-taken:
    page: |
      Another process uses a port that a server needs. Stop and disable that process (`systemctl disable --now UNIT`),
      or choose other ports with `etcd_client_port` and `etcd_peer_port`. If the process is the etcd member that you
      want to manage, and only its unit has a different name, set `etcd_service` to that name.
    reason: "{subject}: {conflict}"
    remedy: >-
      Stop and disable the process that uses the port (systemctl disable --now UNIT), or set {settings}. If the process
      is this member, set etcd_service to its unit.

  address-without-interface:
    page: |
      No network interface of the host has the address on which its server should listen. The message lists the
      addresses that the host has.

      * If `etcd_address` comes from Ansible facts, the cached facts are outdated. Add `--flush-cache`.
      * If the address is reached through NAT, keep `etcd_address`, and set `etcd_listen_address` to an address of the
        host or to `0.0.0.0`.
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
      On one host, `/etc/hosts` maps the host name of another member to a loopback address, so the host would connect to
      itself instead of that member. Correct the file, or set `etcd_address` of the other member to another name or an
      IP address.
    reason: "{subject} resolves {local} to itself: its /etc/hosts has a loopback address for the name of {host}"
    remedy: Correct /etc/hosts on {subject}, or set etcd_address of {host} to another name or an IP address.

  named-twice:
    page: |
      The same name is in both `etcd_replace_members` and `etcd_remove_members`. Remove the name from one of the two
      variables.
    reason: "{subject} is in both etcd_replace_members and etcd_remove_members"
    remedy: Remove the name from one of the two variables.

  unknown-member:
    page: |
      `etcd_replace_members` contains a name that is not the `etcd_name` of any host. The message lists the valid names.
    reason: no host of this cluster has the etcd_name {subject} (etcd_replace_members)
    remedy: Use one of {names}.

  member-kept-and-removed:
    page: |
      `etcd_remove_members` names a member whose host stays in the inventory under another `etcd_name`. The run cannot
      tell whether you want to remove the member or rename it. To remove the member, take its host out of the inventory,
      or restore the previous `etcd_name`. To rename the member, leave `etcd_remove_members` empty.
    same-name:
      reason: >-
        member {subject} ({member_id}) is in etcd_remove_members, but it runs on {host}, which stays in the cluster as
        {name}{heirs}
      remedy: To remove the member, name {name} in etcd_remove_members.
    renamed:
      reason: >-
        member {subject} ({member_id}) is in etcd_remove_members, but it runs on {host}, which stays in the cluster as
        {name}{heirs}
      remedy: >-
        To remove the member, set etcd_name of {host} back to {former}, or take the host out of the inventory. If you
        only want to rename members, leave etcd_remove_members empty.

  name-ambiguous:
    page: |
      A name in `etcd_remove_members` matches several members. To remove a member that has no host in the inventory, use
      its member ID instead of its name. If all matching members have hosts, first run `quorum.etcd.site` without
      `etcd_remove_members`. That run renames each member to the `etcd_name` of its host, and you can then remove the
      member by its new name.
    without-host:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: "To remove the member that has no host in the inventory, use its ID: -e etcd_remove_members={member_id}."
    on-hosts:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: Run once without etcd_remove_members, which gives each member its own etcd_name.

Hosts:
  hosts-missing:
    page: |
      A host that the run needs is unreachable or excluded from the run. Creating or destroying a cluster needs all of
      its hosts. Starting a cluster whose members are down needs enough hosts for a quorum. Make the host reachable, and
      run for all hosts at once: omit `--limit`, and remove `serial` from the play. If the host no longer exists, remove
      it from the inventory.

      A restore is refused if a majority of the hosts is unreachable or excluded from the run, because these hosts may
      still serve clients. To restore anyway, make sure that etcd is stopped on these hosts, and add
      `-e etcd_allow_data_loss=true`. That option accepts the loss of any writes that the backup lacks.
    destroy:
      reason: "{absent}, and its member would be left behind"
      remedy: >-
        To destroy the whole cluster, make all hosts available and run without --limit. If a host no longer exists,
        remove it from the inventory. To remove only some members, use etcd_remove_members.
    start:
      reason: "{subject} {why}, but {what} needs every host of the cluster"
      remedy: >-
        Make the host available, and run without --limit and without a serial smaller than the cluster. If the host is
        not needed, remove it from the inventory.
    quorum:
      reason: "{subject} {why}"
      remedy: Make the missing hosts available, and run without --limit or serial.
    restore:
      reason: "{hosts} cannot be observed, and may still serve clients"
      remedy: Make sure that their servers are stopped. To restore anyway, add -e etcd_allow_data_loss=true.

  registry-missing:
    page: |
      A new cluster has `etcd_bootstrap: discovery`, but the run knows no
      [discovery service](discovery.md#the-discovery-service) for it. Include a host of the group `etcd_discovery` in
      the run, or set `etcd_discovery_endpoints` to the client URLs of an existing service.
    reason: "{subject}: etcd_discovery_endpoints is empty, so members cannot find each other"
    remedy: >-
      Add a host to the group etcd_discovery and include it in the run, or set etcd_discovery_endpoints to the client
      URLs of your own or a public discovery service.

  members-not-observable:
    page: |
      The servers are running, but they reject the run's requests, for example because a certificate has expired. The
      cluster may be healthy, so the run does not restart anything. Install valid certificates. If
      [authentication](authentication.md) is enabled, set `etcd_auth_user` and `etcd_auth_password` to a user with the
      etcd role `root`. If you know that the cluster is down anyway, stop its servers with `quorum.etcd.stop`, so that
      the next run can start them again.

      The run also cannot query the servers if you use separate CAs for server and client certificates, or if the
      members' certificates are not valid for client authentication. In these cases,
      [give the run other certificate files to connect with](certificates.md#separate-cas-for-servers-and-clients).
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
        (quorum.etcd.stop) and run again.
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
      Hosts with the same `etcd_cluster_name` belong to different clusters. If that is intended, give each cluster its
      own name. Otherwise, [resolve the split brain](disaster.md#split-brain-one-name-several-clusters): choose the
      cluster to keep, and list all members of the other clusters in `-e etcd_replace_members=NAME,…`.

      Separate clusters can have the same cluster ID, for example if `etcdutl snapshot restore` was run without options
      on each host. The message then shows the revision of each cluster. A higher revision only means that a cluster has
      had more writes, not that it has the right data.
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
      A new host would join a cluster whose members are mostly missing from the inventory. This can happen when the
      inventory also has a reused machine that is still a member of another cluster. The run then takes that cluster for
      the inventory's cluster, and would add the inventory's other hosts to it. In that case, first
      [remove the machine's member](membership.md#remove-a-member-scale-down) from the other cluster, using that
      cluster's inventory.

      If the new host really should join a cluster whose members are mostly missing from the inventory, add the hosts of
      these members to the inventory. Alternatively, confirm the join with `-e etcd_replace_members=NAME`, where `NAME`
      is the new host's `etcd_name`.
    reason: >-
      {subject} would join the cluster of {here}, but most members of that cluster are missing from this inventory:
      {others}
    remedy: >-
      To take {here} out of that cluster, first run quorum.etcd.site with the other inventory and {leave}. To let
      {subject} join that cluster, add {join}.

  machine-shared:
    page: |
      A machine that needs a reboot also runs an etcd server that is not part of this run. That server may belong to
      another cluster, which could lose its quorum. Run without `--limit`, or add that server to the inventory. If the
      server is in a separate inventory, run [`etcd-away --reboot`](reboots.md#reboots-by-other-programs) on the
      machine. That command checks the quorum of every cluster there.
    reason: >-
      the machine of {subject} also runs an etcd server that is not part of this run ({others}), and the quorum of that
      server's cluster was not checked
    remedy: >-
      Run without --limit, and add that member to the inventory. If it is in another inventory, run etcd-away --reboot
      on the machine, which checks every cluster there. If that server may stop, set etcd_allow_downtime to true.

  machine-runs-ansible:
    page: |
      `quorum.etcd.reboot` would have to reboot the Ansible controller, which would end the run. Normally, the playbook
      skips the controller and reboots the other machines. It refuses if the controller is the only machine to reboot,
      or if the member on the controller is already stopped for a reboot. Reboot the controller yourself with the
      command in the message.
    reason: "{subject} is the machine on which Ansible runs, so its reboot would end the run"
    remedy: "Reboot it yourself, as root on that machine: {command}"

  program-not-allowed:
    page: |
      SELinux is enforcing, and the etcd binary has, or would inherit from its directory, a label that systemd may not
      execute. This is the case below `/srv`, `/data` and `/home`, for example. The unit would fail with `203/EXEC`.
      Label the directory for binaries with the commands in the message, or leave `etcd_release_dir` unset.
    reason: "SELinux does not let systemd run {program} on {subject}: {place} has the label {label}"
    remedy: >-
      As root on that host, run mkdir -p {directory} and restorecon -Rv {directory}. If the label does not change, run
      semanage fcontext -a -t bin_t '{directory}(/.*)?' and then restorecon again.

Data:
  log-beside-others:
    page: |
      The parent directory of a container's `wal-dir` also contains files of other services. On a host with SELinux, the
      container engine relabels that whole directory for this container at every start, so the other services would lose
      access to their files. Give the WAL its own parent directory, as the message suggests. The run moves the WAL of an
      existing member there. If other services have already lost access, run `restorecon -RF` on their directories.
    reason: >-
      the container of {subject} would relabel {directory} for SELinux, and other services would lose access to their
      files there: {others}
    remedy: Set wal-dir in its etcd_settings to {log}.d/wal.

  path-untrusted:
    page: |
      A user other than root can modify the configuration directory, the release directory, an etcd binary, or one of
      their parent directories. Root reads and executes files there, so that user could gain root privileges. A run
      corrects [paths that the service user owns](production.md#file-ownership), but not the path in the message. Verify
      the content of that path and make it owned and writable only by root, or choose other directories. If etcd needs
      to write there, keep the data and the WAL in different directories from the configuration and the binaries.
    reason: "{path} on {subject} {problem}, so another user could replace what root reads or runs"
    remedy: >-
      Verify its content, then run `chown -h root: {path}` and `chmod go-w {path}` on that host. If etcd or other users
      must write to it, choose other directories for the configuration and the binaries.

  mount-missing:
    page: |
      The run would create a member's data below a mount point whose file system is not mounted. A later mount would
      hide the new data, and the unmounted disk may still contain a member's data. Mount the file system and run again.
      If the file system no longer exists, remove its entry from `/etc/fstab`, or remove its mount unit.
    reason: the new data of {subject} would be created in {path}, but {mounts} should be mounted there, and is not
    remedy: Mount the file system. If it no longer exists, remove it from /etc/fstab, or remove its mount unit.

  member-data-lost:
    page: |
      A member's data was deleted, or its disk is not mounted. The run does not start a member without its data, because
      the member could contradict its earlier votes. Mount or repair the disk. If the data is lost, run with
      `-e etcd_replace_members=NAME`. If [`etcd_replace_lost`](membership.md#replace-a-member-that-lost-its-disk) is
      set, the message says why the member was not replaced automatically.
    member:
      reason: >-
        {loss}. It is member {member} and has joined the cluster before, so it must not start without its
        data{obstacles}
      remedy: >-
        If its data is on another disk or an unmounted file system, make the data available and run again. If the data
        is lost, replace the member: {option}.
    quorum:
      reason: "{loss}"
      remedy: ""

  quorum-lost:
    page: |
      The cluster has no quorum, and too few members still have their data to form a quorum. Mount or repair the disks.
      If the data is lost, [restore the cluster](disaster.md).
    cluster:
      reason: >-
        the cluster has no quorum: only {count} of {size} members are known to have their data, and {needed} are needed
      remedy: >-
        Restore the missing disks and run again. If they are permanently lost, run quorum.etcd.restore with -e
        etcd_restore=survivors, which keeps the remaining data, or with -e etcd_restore=latest.
    nothing-left:
      reason: "the cluster has no quorum: none of its {size} members is known to have its data"
      remedy: >-
        Restore the missing disks and run again. If they are permanently lost, run quorum.etcd.restore with -e
        etcd_restore=latest.
    member:
      reason: "{subject} ({name}) has its data and {state}"
      remedy: ""

  data-of-another-member:
    page: |
      The host has the data of another member or another cluster. To let the host join as a new member, run with
      `-e etcd_replace_members=NAME`. The run keeps the old data in a renamed directory.

      The host's data may come from a more recent restore or failover than the data of the running cluster. For example,
      you failed over to the host's [data center](datacenters.md), that data center then became unreachable, and the old
      cluster started again. In that case, the message also says how to keep the newer data.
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
    unlisted:
      reason: >-
        {subject} is not a member of this cluster, but has data of member {member_id} of cluster {cluster_id} in {path}
      remedy: To add {subject} as a new member, run with {option}. Its existing data is moved aside.

  member-was-removed:
    page: |
      The host's member was removed from the cluster, and the host has no data. To let the host join as a new member,
      run with `-e etcd_replace_members=NAME`.
    reason: "{subject} was removed from the cluster, and its data is missing ({path}){obstacles}"
    remedy: To add {subject} as a new member, run with {option}. Its existing data is moved aside.

  data-copied:
    page: |
      Two hosts have the data of the same member, for example because one host was cloned from a disk image of the
      other. Only one of the two may ever run. Name the host that has the copy in `-e etcd_replace_members=NAME`. That
      host then joins as a new member.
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

  data-unreadable:
    page: |
      The run cannot read a member's data directory. Run with `become: true`. If the disk is damaged, repair it or
      replace the member.
    reason: "the data of {subject} in {path} cannot be read: {problem}"
    remedy: >-
      If permissions are missing, run with become: true. If the disk is damaged, repair it, or stop the server and
      replace the member: {option}.

  data-dir-changed:
    page: |
      `etcd_data_dir` of an existing member has changed, but the run
      [cannot move the data there](membership.md#give-a-member-another-disk). The message gives the cause: there is too
      little space, the target contains other files, a file system is not mounted, or another tool still runs the
      server. Fix the cause, or restore the previous value.
    reason: "the data of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Fix that problem, or set etcd_data_dir of {subject} to {path}.

  wal-dir-changed:
    page: |
      The setting `wal-dir` of an existing member has changed, but the run cannot move the WAL there. The message gives
      the cause, such as too little space or an unmounted file system. Fix the cause, or restore the previous value.
    reason: "the WAL of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Fix that problem, or set wal-dir in the etcd_settings of {subject} back to its previous value.

  first-start-differs:
    page: |
      The first start of the cluster was interrupted, and the inventory has changed since. The data that some members
      have already written no longer matches the inventory. Change the hosts, their addresses and `etcd_bootstrap_token`
      back to their previous values, and run again.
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
      None of the hosts that you passed to `quorum.etcd.adopt` runs etcd. Pass the hosts of the cluster's members.
    reason: "no host runs an etcd server: {subject}"
    remedy: Pass the hosts of the members with -i, as a list (-i 'HOST1,HOST2,') or as an inventory.

  not-root:
    page: |
      `quorum.etcd.adopt` has no root privileges on a host, so it cannot read the settings of the running etcd server.
      Add `--become`, or connect as root.
    reason: "{subject} was read without root privileges, which are needed to see the settings of another user's server"
    remedy: Add --become, or connect as root.

  several-servers:
    page: |
      A host runs several etcd servers.

      * If the servers belong to different clusters, adopt one cluster at a time. Select its unit with
        `-e etcd_service=UNIT`, and the inventory file to write with `-e etcd_inventory_file=FILE`.
      * If the servers are members of the same cluster, pass `quorum.etcd.adopt` an inventory with one host for each
        server. Give all these hosts the same `ansible_host`, and each host its own `etcd_service`.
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
      A server was started from a shell or by an unsupported process manager, or one systemd service runs several
      servers. Run each server in its own systemd unit before you adopt it.
    reason: the etcd server of {subject} does not run in its own systemd service
    remedy: Run the server in its own systemd unit first.

  member-without-host:
    page: |
      The cluster has a member that runs on none of the hosts that you passed to `quorum.etcd.adopt`. Add the member's
      host to `-i`. If the member is permanently gone, remove it with `etcdctl member remove`. For a cluster in two data
      centers, pass the hosts of both.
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
      The cluster that you want to adopt has a learner, and that learner is not a [standby member](datacenters.md) that
      this collection has set up. Promote the learner with `etcdctl member promote`, or remove it. Never promote a
      learner in a standby data center: with voters in both data centers, the loss of either data center can stop all
      writes.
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
      The cluster that you want to adopt runs a version of etcd outside the supported range, 3.4 to 3.7. Upgrade an
      older cluster before you adopt it. A newer cluster needs a newer version of the collection.
    reason: "{subject} runs etcd {version}"
    remedy: >-
      The collection supports releases of {lines}. Upgrade an older etcd first. For a newer etcd, upgrade the
      collection.

  inventory-differs:
    page: |
      The inventory file that `quorum.etcd.adopt` would write already exists with different content, and is never
      overwritten. Add `--diff` to see the differences, or `-e etcd_inventory_file=FILE` to write another file.
    reason: "{shown} exists, and differs from the running servers"
    remedy: The file is never overwritten. To see the differences, add --diff. To write another file, add {other}.

  inventory-not-writable:
    page: |
      `quorum.etcd.adopt` cannot write the inventory file. Set another path with `-e etcd_inventory_file=FILE`.
    reason: "{subject}: {problem}"
    remedy: Set another path with -e etcd_inventory_file=FILE.

  unmanaged-member-down:
    page: |
      A host has the data of an etcd server that the collection did not set up. That server is stopped, is unhealthy or
      cannot be queried, so the run cannot determine how it is configured. To [adopt](takeover.md) the server, start it,
      and set `etcd_service` to the name of its unit. To set up a new server instead, set another `etcd_data_dir`, or
      rename the existing data directory.
    data:
      reason: "{subject} has the data of a member in {path}, but its server does not run"
      remedy: Start it ({command}). If it is no longer a member, leave the host out.
    listed:
      reason: member {member} ({peer_urls}) does not run on {subject}
      remedy: Start it. If it is permanently gone, remove the member.
    denied:
      reason: "the server of {subject} cannot be read: {problem}"
      remedy: Add -e etcd_auth_password=PASSWORD, with the password of the etcd user root.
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
      The run would adopt a member that another tool has set up, but the member's name, URLs, directories or file owner
      differ from the inventory. Set the variables to the member's current values
      ([how to adopt a cluster](takeover.md)). A new address is accepted only if the member is down and its host no
      longer has the old address, as after a reinstallation that kept the data.

      This code is also used if a [member runs in a container](takeover.md#members-in-containers), and its setup in
      Docker, Podman or the kubelet prevents the adoption. The message then says what to change.
    reason: "{subject} {state} and cannot be adopted: {reason}"
    remedy: "{remedy}"

  config-dir-taken:
    page: |
      `etcd_config_dir` contains an `etcd.env` that another tool, such as etcdadm, has written. The collection does not
      overwrite that file. Set `etcd_config_dir` to another directory. `quorum.etcd.adopt` does this automatically.
    reason: "{config_dir}/etcd.env on {subject} belongs to another tool"
    remedy: Set etcd_config_dir to another directory, such as {directory}.

  local-cluster-in-use:
    page: |
      The host runs an etcd server that contains keys and only listens on localhost, such as the server that Debian's
      package starts. Other members cannot join it. Save the keys that you need, stop the server, rename its data
      directory, and run again. Alternatively, adopt the server as a single-member cluster with
      `etcd_address: localhost`.
    reason: >-
      {subject} already runs a separate etcd at localhost that has been written to, and other members could not reach it
      there (data in {path})
    remedy: >-
      Back up the data you need (etcdctl snapshot save FILE). Then stop and disable it (systemctl disable --now
      {service}), {move_aside}, and run again. To adopt it as a single member instead, set etcd_address to localhost and
      etcd_data_dir to {path}.

  adoption-before-upgrade:
    page: |
      The run would [adopt](takeover.md) and upgrade a cluster at the same time. This upgrade needs a raft snapshot
      first, to replace WAL entries that the new version cannot read. The collection can trigger that snapshot only on a
      server that it already manages. Adopt the cluster with its current version, and upgrade it in a second run.
    reason: >-
      {subject} is not managed by this collection yet, and the upgrade to {new} needs a raft snapshot first, which only
      a managed server can take
    remedy: "Adopt it with its current version first: set etcd_version to a release of {old} and run again."

Members that join, move or leave:
  quorum-would-be-lost:
    page: |
      A member cannot be removed or replaced, because too few of the remaining voters are healthy to form a quorum.
      Start these voters, or remove or replace fewer members.
    reason: "{subject} cannot {word}: only {healthy} of the {others} remaining voters are healthy"
    remedy: Repair the other members first, or name fewer members.

  last-voter:
    page: |
      The run would remove or replace the cluster's only voter, and the cluster would be lost. Add other members first.
      To remove the whole cluster, use `quorum.etcd.destroy`.
    reason: "{subject} cannot {word}: it is the only voter, and the cluster would be lost"
    remedy: Add other members first. To remove the whole cluster, use quorum.etcd.destroy.

  members-down:
    page: |
      A host would join as a voter, but the healthy voters are too few to form a quorum of the enlarged cluster, so etcd
      would reject the new member. Start the voters that are down, or name them in `etcd_replace_members` or
      `etcd_remove_members`.
    reason: >-
      {subject} cannot join: etcd does not add a member to {count} voters while these voters are unhealthy: {down}
    remedy: Start them first, or name them in etcd_replace_members or etcd_remove_members.

  learner-in-the-way:
    page: |
      A new member would join as a learner, but the cluster has reached its limit of learners. The run cannot promote
      the existing learner, because that learner's host is not available. Make the host available, or remove the learner
      with `-e etcd_remove_members=ID`.
    reason: "no member can be added: the cluster already has {count} of at most {places} learner(s): {details}"
    remedy: >-
      Make its host available, so that the learner can be promoted, or remove it by its ID: -e
      etcd_remove_members={member_id}.

  learner-limit-unknown:
    page: |
      A [standby member](datacenters.md) would join, but the run cannot reach some existing members to check how many
      learners they allow. Standby members are learners, and a member with etcd's default limit of one learner would
      silently omit the other learners from its member list. Make the hosts of the existing members available, and run
      again.
    reason: "{subject} cannot join as a standby yet: {members} could not be observed, and may allow only one learner"
    remedy: Make its host available, so that the member can restart with a higher limit, and run again.

  datacenter-not-ready:
    page: |
      You started a switchover while the cluster has no quorum, or while a member of the standby data center is
      unavailable, unhealthy or lagging behind. Run `quorum.etcd.site`, and then repeat the switchover. If the primary
      data center is lost, use `quorum.etcd.failover` instead.

      A switchover is also refused if members run a release of etcd 3.6 before 3.6.4, because these releases may fail to
      restart afterwards. Upgrade the members first.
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
      After a failover, the members of the lost data center have not rejoined. This run would remove the last member
      whose address they know, or change that address. When the lost members return, they must reach a member at a known
      address to learn of the failover and stop. Otherwise, they would serve clients again, which is a split brain.
      [Let the lost members rejoin](datacenters.md#when-the-lost-data-center-returns) first. If they are permanently
      gone, erase their data and list them in `etcd_remove_members`.
    reason: >-
      {subject} did not rejoin after a failover or restore, and nothing would fence them once {witnesses} leave or
      change their addresses
    remedy: >-
      Bring the lost hosts back and run quorum.etcd.site without this change. If they are permanently gone, erase their
      data and run with {option}.

  datacenter-not-lost:
    page: |
      You ran `quorum.etcd.failover`, but the cluster still has a quorum, so its primary data center is not lost. Use
      `quorum.etcd.switchover`, which loses no writes. If only the link between the two data centers is broken,
      [stop the primary's members first](datacenters.md#failover-after-the-primary-data-center-is-lost), and then fail
      over.

      A failover is also refused if `--limit` or `serial` excludes hosts, because these hosts may still serve clients.
    quorum:
      reason: "{subject} does not take over: the cluster has a quorum, according to {hosts}"
      remedy: >-
        Run quorum.etcd.switchover with -e etcd_switchover_to={subject}. If the link between the data centers is broken,
        stop the members of the other data center (quorum.etcd.stop with --limit), and repeat the failover.
    excluded:
      reason: "{subject} does not take over: {hosts} {why}, and may still serve clients"
      remedy: Run without --limit and serial. Hosts that cannot be reached may stay in the inventory.

  peer-url-taken:
    page: |
      A member would use a peer URL that another member still has, and etcd rejects duplicate peer URLs. First move one
      of the two members to an unused address. Then set the final addresses, and run again.
    move:
      reason: "{subject} cannot move to {urls}: {holder} still has this peer URL at that point"
      remedy: >-
        Move one of the two members to an unused address first (etcd_address or etcd_peer_port) and run. Then set the
        desired addresses and run again.
    join:
      reason: "{subject} cannot join at {urls}: {holder} still has this peer URL at that point"
      remedy: >-
        If that member is moving, run without the new host first. If it is permanently gone, remove it with
        etcd_remove_members. Otherwise give the new host a different address.

  join-version-differs:
    page: |
      A new member would run a version of etcd that is not compatible with the cluster. Set the new member's
      `etcd_version` to a release of the cluster's minor version.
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
      The new settings would keep the restarted members from connecting to the members that have not restarted yet.
      Either the peer URLs would change between `http` and `https` in a single run, or `etcd_settings` lacks the
      certificates that the members currently use. Restore the previous settings, or
      [move to TLS in two runs](certificates.md#move-a-running-cluster-to-tls).
    moving:
      reason: >-
        {subject} cannot switch to TLS for peers yet: {blind} run without peer-trusted-ca-file and could not connect to
        them
      remedy: >-
        First set peer-trusted-ca-file, peer-cert-file and peer-key-file on all members, keep http in listen-peer-urls,
        and run. Then change listen-peer-urls to https and run again.
    losing:
      reason: >-
        {subject} would run without peer-trusted-ca-file and could not connect to {with_tls}, which still use TLS for
        peers
      remedy: Set peer-trusted-ca-file, peer-cert-file and peer-key-file as they were.

  authority-replaced:
    page: |
      A CA file was replaced, so the members would reject each other's certificates until all of them have restarted.
      Restore the previous files, and [rotate the CA in three steps](certificates.md#rotate-your-own-ca).
    restart:
      reason: >-
        {subject} could not reconnect to {others} after its restart, since their certificates do not match: {problem}
      remedy: >-
        Rotate a CA in three runs: first install a file with both CAs, then the new certificates, then the new CA alone.
        Restore the previous certificates until the first run is done.
    loaded:
      reason: "{subject} has not loaded the current {outdated}"
      remedy: >-
        Rotate a CA in three runs: first install a file with both CAs, then the new certificates, then the new CA alone.
        Restore the previous certificates until the first run is done.

  member-cannot-be-spared:
    page: |
      A member must restart, but the cluster would lose its quorum without that member. Start the members that are down,
      or set `etcd_allow_downtime: true`. If you allow downtime, the cluster accepts no writes until the restarted
      member is healthy.

      `quorum.etcd.reboot` refuses to reboot a machine while any other member is unhealthy, even if the cluster would
      keep its quorum, because a reboot can take a long time.
    others-down:
      reason: "{subject} must restart, but the cluster would lose its quorum: {reason}"
      remedy: "Repair the other members first, or set etcd_allow_downtime to true: writes then stop during the restart."
    too-few:
      reason: "{subject} must restart, but the cluster would lose its quorum: {reason}"
      remedy: "Set etcd_allow_downtime to true: writes then stop during the restart."
    reboot:
      reason: "{subject} cannot reboot without putting the quorum at risk: {reason}"
      remedy: >-
        Run quorum.etcd.site to repair the other members. To reboot anyway, set etcd_allow_downtime to true: writes may
        then stop until the machine is back.

Versions:
  minor-version-skipped:
    page: |
      `etcd_version` is more than one minor version away from the cluster's version, and etcd can only change by one
      minor version at a time. Set `etcd_version` to a release of the next minor version, and repeat until you reach the
      target.

      With the default `etcd_install: release`, one run of `quorum.etcd.site` upgrades through all intermediate versions
      by itself. You therefore see this refusal for downgrades, for restores, and with `etcd_install: package` or
      `existing`.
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
      A member is unreachable, excluded from the run, missing from the inventory or stopped for a reboot, and an
      [upgrade over several minor versions](upgrades.md#over-several-minor-versions) needs all members. Make the member
      available, and run for all hosts at once: omit `--limit`, and remove `serial` from the play. If the member is
      permanently gone, remove it.
    reason: "{subject} would not be upgraded, because {reason}, and would block the second step of the upgrade"
    remedy: >-
      Bring it back, and run for all hosts of the cluster at once. If the member is permanently gone, remove it:
      {option}.

  release-too-old:
    page: |
      A member's patch release is too old for an upgrade to the next minor version. An upgrade to 3.6 must start from
      3.5.26 or newer, and an upgrade to 3.7 from 3.6.11 or newer. A run normally upgrades to the required release
      first. It cannot do so if `etcd_upgrade_through` names an older release, or if `etcd_install` is `package` or
      `existing`. Correct `etcd_upgrade_through`, or upgrade to the required release in a separate run.
    reason: "{subject}: an upgrade to {new} must start from {floor} or newer, not from {before}"
    remedy: First upgrade to {floor} or a newer release of {old}, with etcd_upgrade_through or etcd_version.

  downgrade-not-allowed:
    page: |
      `etcd_version` is older than the running version, for example because your checkout of the inventory predates an
      upgrade. To downgrade, take a backup, and set `etcd_allow_downgrade: true`. You do not need this variable to
      revert an incomplete upgrade.
    reason: "{subject}: {after} is older than the running {old}, and downgrades are not allowed"
    remedy: >-
      If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
      {old}. To downgrade, back up the cluster and set etcd_allow_downgrade to true.

  downgrade-not-supported:
    page: |
      The run would downgrade the cluster from 3.5 to a release before 3.4.32, which does not start with the data of
      3.5. Set `etcd_version` to 3.4.32 or a newer release of 3.4, keep the current version, or restore a snapshot that
      was taken with the older version.
    reason: "{subject}: {after} is older than the running {old}, and etcd can only be downgraded to {oldest} or newer"
    remedy: >-
      If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
      {old}. To downgrade, set etcd_version to {oldest} or newer, or restore a snapshot taken with {new}.

  downgrade-needs-quorum:
    page: |
      `etcd_version` asks for a downgrade, but the cluster has no quorum, which etcd needs to lower the cluster version.
      Set `etcd_version` back to the current version, and run `quorum.etcd.site` to start the cluster. Then downgrade.
    reason: "{subject}: {after} is older than the running {old}, and a downgrade needs a cluster with quorum"
    remedy: "Start the cluster with its current version first: set etcd_version to a release of {old}."

  downgrade-needs-member:
    page: |
      `etcd_version` asks for a downgrade, but a member is down, and etcd lowers the cluster version only while all
      members are running. Start that member with its current version, and then downgrade.
    reason: "{subject} is down, and must run {old} before it can be downgraded to {new}"
    remedy: Start {service} on that host, or set its etcd_version to a release of {old} first.

  snapshot-needs-quorum:
    page: |
      The cluster has no quorum, and the run would upgrade a member whose WAL has entries that the new version cannot
      read. A raft snapshot must replace these entries first, and taking that snapshot needs a quorum. Set
      `etcd_version` back to the current version, and run `quorum.etcd.site` to start the cluster. Then upgrade.
    reason: >-
      {subject}: {new} cannot read the older WAL entries in {path} (up to index {index}), and {old} can only take the
      raft snapshot that replaces them while the cluster has quorum
    remedy: >-
      Start it with {old} first: set etcd_version of {subject} to a release of {old} and run. The next upgrade takes the
      snapshot.

  address-before-upgrade:
    page: |
      The run would change a member's address and upgrade the member at the same time. The new version cannot read some
      of the member's WAL entries, so the member must first take a raft snapshot with its current version and
      configuration. That configuration no longer works, because the machine has a new address. First change the address
      without changing the version, and then upgrade.
    reason: >-
      {subject}: the upgrade to {new} needs a raft snapshot first, but {before}, which must take it, can no longer
      listen on {addresses}
    remedy: "Change the address first: set etcd_version to a release of {old} and run. Then upgrade."

  log-not-checked:
    page: |
      The run would upgrade a member to 3.6 or newer, but the member's WAL was not searched for entries that the new
      version cannot read. The module `quorum.etcd.server_info` does that search. If you call the module yourself, set
      its option `version` to the new version.
    reason: "{subject}: the WAL in {path} was not checked for compatibility with {new}"
    remedy: Pass the desired version to the module quorum.etcd.server_info.

  v2-data-left:
    page: |
      The run would upgrade a member to etcd 3.6, but the member's data contains keys or write requests of the v2 API,
      with which 3.6 does not start. [Migrate and delete the v2 data](upgrades.md#data-of-the-v2-api) first.
    keys:
      reason: "{subject}: {path} contains keys made through etcd's v2 API, and {new} refuses to start with them"
      remedy: >-
        Stay on {old} for now. Copy the v2 keys you need to the v3 API and delete them, set enable-v2 to false, and wait
        until clients have written more than snapshot-count times, so that the WAL has no v2 requests left. To check,
        stop the member and run etcdutl check v2store. If no client needs the keys, set v2-deprecation to
        write-only-skip-check instead (3.6.13 and newer): etcd then starts without checking.
    writes:
      reason: "{subject}: {path} contains writes made through etcd's v2 API, and {new} refuses to start with them"
      remedy: >-
        Stay on {old} for now. Copy the v2 keys you need to the v3 API and delete them, set enable-v2 to false, and wait
        until clients have written more than snapshot-count times, so that the WAL has no v2 requests left. To check,
        stop the member and run etcdutl check v2store.

  v2-api-enabled:
    page: |
      The run would upgrade the cluster from 3.5 while a member still runs with `enable-v2`, and v2 requests would crash
      the members that already run the new version. First set `enable-v2: false` in `etcd_settings`, and run
      `quorum.etcd.site` with `etcd_version` still at 3.5. Then upgrade in a second run.
    reason: "{subject} runs with enable-v2, and v2 requests crash members that run {new}"
    remedy: First set etcd_version to {before}, take enable-v2 out of etcd_settings, and run. Then upgrade.

  upgrade-with-authentication:
    page: |
      The run would upgrade from 3.4 to 3.5, or downgrade from 3.5 to 3.4, while authentication is enabled. etcd does
      not support that. Restore the previous `etcd_version`, and
      [disable authentication for the version change](authentication.md#upgrade-from-etcd-34-with-authentication).
    reason: "{subject}: etcd does not support a change from {before} to {after} with authentication enabled"
    remedy: >-
      First run with the previous etcd_version and -e etcd_auth=false. Then change the version with -e etcd_auth=false
      -e etcd_auth_user=, and run as usual afterwards.

TLS:
  clients-would-be-cut-off:
    page: |
      `etcd_tls` was changed to `true` while clients connect without TLS, or to `false` while they connect with TLS.
      First set it to `optional`, so that the members accept both kinds of connections. Then reconfigure the clients,
      and set the final value ([details](tls.md#enable-tls-on-a-running-cluster)).

      The run is also refused if clients use TLS without a client certificate, and the members would start to require
      client certificates (mTLS). First give each application a certificate. Then run once with
      `-e etcd_allow_downtime=true` to confirm the change, because the run cannot see which clients have a certificate.

      An adoption is refused while other containers connect to the name or address of the member's container, which the
      adoption stops. First [point these containers to an address of the host](takeover.md#members-in-containers).
    mode:
      reason: the clients of {subject} connect {served} TLS, and would be cut off
      remedy: >-
        First set etcd_tls to optional and run: members then serve both kinds of clients. Reconfigure the clients, and
        run with the final value. To cut them off anyway, set etcd_allow_downtime to true.
    certificate:
      reason: the clients of {subject} currently need no certificate, and would be cut off if they have none
      remedy: Give each application a certificate first. Then set etcd_allow_downtime to true for one run.
    containers:
      reason: >-
        {containers} on {subject} would be cut off, because they reach etcd through the network of its container, which
        the adoption replaces by a systemd unit
      remedy: >-
        Publish the client port at an address of the host that containers can reach, such as the address of the Docker
        bridge, and change these containers to that address. Then run quorum.etcd.adopt again. If they no longer need
        etcd, stop them.

  authority-missing:
    page: |
      The members trust a CA that is missing from this controller's CA directory (`etcd_tls_dir`), or another controller
      has started to create the cluster with its own CAs. Copy the CA directory from the controller that set up the
      cluster, or point `etcd_tls_dir` to it. AWX and CI jobs that start from a fresh checkout can pass the contents of
      the files in [`etcd_tls_authorities`](tls.md#the-ca-directory).

      If the cluster's CA directory is lost, [create new CAs](tls.md#rotate-the-ca) by running once with
      `-e etcd_tls_new_authority=true`. If `etcd_tls_dir` contains other CAs, such as an outdated copy, rename that
      directory first.

      If another tool has issued the members' certificates, either leave `etcd_tls` unset to keep them, or
      [replace them](tls.md#replace-certificates-of-another-tool).
    directory:
      reason: "{location} a certificate authority that {state} {subject}"
      remedy: >-
        Copy the directory from where the cluster was first set up, or set etcd_tls_dir to it. A job that starts without
        these files can pass their contents in etcd_tls_authorities. If the directory is lost, {aside}run once with -e
        etcd_tls_new_authority=true.
    join:
      reason: >-
        {subject} cannot join yet: the members do not accept the new CA, because the previous CA has not signed it
      remedy: >-
        Take {subject} out of the inventory and run, then add the hosts again. If a member's host was lost, name the
        member in etcd_remove_members in the first of these runs.
    chain:
      reason: >-
        {rejecting} trust the CAs in {path} for members, but {subject} has no certificate chain from the current CA to
        any of these CAs
      remedy: Append the certificates of the intermediate CAs to {clients}.crt, and to {peers}.crt if that file exists.
    untrusted:
      reason: "{subject} run without peer-trusted-ca-file, and would reject other members' new certificates"
      remedy: >-
        Leave etcd_tls unset for now, and run. To change the certificates afterwards, stop all members with the playbook
        quorum.etcd.stop, set etcd_tls to true, and run again.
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
      The CA files in `etcd_tls_dir` on the controller changed after the run had computed its plan. Run the playbook
      again, so that it plans with the current files.
    reason: the certificate authorities in {subject} have changed since the plan was made
    remedy: Run again.

  clocks-differ:
    page: |
      The clocks of a host and of the controller differ by more than a day, so a new certificate would not be valid on
      both machines. Correct the clock that is wrong.
    reason: >-
      the clock of {subject} is {difference} {side} the controller's, so new certificates would not be valid for both
    remedy: Correct the clock that is wrong, for example with chrony, and run again.
