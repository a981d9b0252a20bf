---
# The texts of all refusals (failed preflight checks), in the order of docs/refusals.md. For each code, "page" is its
# section in that document, and "reason" and "remedy" are what a run prints. The code fills in the values in braces.
# {subject} is the host, member or cluster that is refused. A code with several reasons has a named entry for each case.

Backups and restores:
  data-would-be-lost:
    page: |
      The restore could discard data that is newer than the snapshot, either in the running cluster or on the disk of a
      stopped member. If the cluster is running, the message usually says how many revisions would be lost. To restore
      the snapshot anyway, add `-e etcd_allow_data_loss=true`. A dry run with `--check` does not need this option.

      A restore also needs this option if the members have
      [keys of the v2 API](backup.md#keys-of-the-v2-api-are-not-included), because it discards these keys even with
      `etcd_restore=survivors` and in a failover.

      A restore with `etcd_restore=survivors` needs the same option if [damaged data](damaged-data.md) may lack the last
      writes.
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
        If you are repeating an interrupted restore, run quorum.etcd.site to finish it. To restore again anyway, add -e
        etcd_allow_data_loss=true.
    disks:
      reason: "{subject} still has data that may be newer than the snapshot"
      remedy: >-
        To recover from the data that remains on the hosts, use -e etcd_restore=survivors. To restore the snapshot
        anyway, add -e etcd_allow_data_loss=true.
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
      You ran a restore with `etcd_restore=latest`, but the playbook found no snapshot of the cluster on the etcd hosts
      or on the controller. Set `etcd_restore` to [another source](disaster.md#choose-the-backup): the path of a
      snapshot file, `restic` for backups in a restic repository, or `survivors` for the data that remains on the
      members' disks.

      If you have destroyed a cluster and created it again, backups of
      [several clusters with the same name](files.md#which-backups-a-restore-uses) can exist. If the restore
      cannot tell which cluster you mean, it is refused, and the message lists the cluster IDs. Add the ID that you want
      to `etcd_restore`, as in `etcd_restore=latest@2ae5f1c40c3ad4e5`.
    none:
      reason: no snapshot of the cluster was found on its hosts or on the controller
      remedy: >-
        Set etcd_restore to the path of a snapshot on the controller, to restic for the newest snapshot in the restic
        repository, or to survivors to use the data that remains on the hosts.
    nothing-left:
      reason: no snapshot of the cluster was found on its hosts or on the controller, and no host has readable data
      remedy: >-
        If a disk is not mounted, mount it. Otherwise, set etcd_restore to the path of a snapshot on the controller, or
        to restic for the newest snapshot in the restic repository.
    gone:
      reason: nothing can be recovered from the damaged data on the hosts, and this run has found no snapshot
      remedy: >-
        If you have a backup, set etcd_restore to latest, to restic or to the path of a snapshot on the controller.
        Otherwise, the data is gone: quorum.etcd.destroy and quorum.etcd.site then create an empty cluster.
    uncertain:
      reason: it is not certain which cluster's backup to restore. There are backups of {clusters}
      remedy: >-
        To restore one of these clusters, add its ID: -e etcd_restore=latest@ID. Otherwise, set etcd_restore to the path
        of a snapshot on the controller, or to restic for the newest snapshot in the restic repository.

  copy-onto-original:
    page: |
      You ran a restore with `etcd_restore_as=copy`, but the hosts in the inventory have data of the cluster that the
      backup belongs to. The copy would overwrite its own original. Usually, the inventory of the
      [drill](disaster.md#practise-a-restore-or-make-a-copy) still has the original's addresses.
    reason: the hosts have data of the cluster {cluster_id}, so the copy would overwrite its original
    remedy: >-
      Use an inventory with other hosts. If these hosts are spare machines with leftover data, run quorum.etcd.destroy
      on them first. To copy another cluster, add its ID to etcd_restore: restic@ID. To restore this cluster, leave out
      etcd_restore_as.

  cluster-serves-elsewhere:
    page: |
      The hosts in the inventory have data of a cluster with a standby data center, and that cluster still serves on
      machines that are not in the inventory. A restore on these hosts would
      [fence](datacenters.md#fencing-no-split-brain) the serving members. This happens if you use a former member's
      machine for a drill without erasing its data.
    reason: the hosts have data of a cluster that still serves on {members}, which this restore would stop
    remedy: >-
      For a drill, run quorum.etcd.destroy on these hosts first. To stop the other members on purpose, add
      -e etcd_restore_as=replacement.

  snapshot-too-new:
    page: |
      The snapshot that you want to restore was taken with a newer minor version of etcd than `etcd_version`, and the
      older etcd cannot read the snapshot. Set `etcd_version` to a release of the snapshot's minor version.
    reason: the snapshot was taken with etcd {version}, and {wanted} on {subject} cannot start with it
    remedy: Set etcd_version to a release of {line}.

  quorum-present:
    page: |
      A restore with `etcd_restore=survivors` rebuilds a cluster after it has lost its quorum, but your cluster still
      has a quorum. To repair individual members, run `quorum.etcd.site`.
    reason: the cluster has a quorum, so there is no need to recover it from the data of surviving members
    remedy: Run quorum.etcd.site. To restore a snapshot instead, set etcd_restore to latest or to a file.

  backup-directory-unresponsive:
    page: |
      A backup or an upgrade must write a snapshot to `etcd_backup_dir`, but that directory's file system hangs or is
      not mounted on every healthy voter. For example, the directory may be on a network share whose server is down.
      Repair or mount the file system, or set `etcd_backup_dir` to another directory. Runs that need no snapshot
      continue with a warning.
    reason: the file system of etcd_backup_dir hangs or is not mounted on {hosts}, so no snapshot can be written
    remedy: Repair the file server or the disk and mount it, or set etcd_backup_dir to another directory.

  no-healthy-member:
    page: |
      Too few members are healthy for the playbook that you ran. A backup, a report of database usage or a restore of
      individual keys needs at least one healthy voter. A defragmentation or a reboot needs a quorum. Run
      `quorum.etcd.site` to start the members, and then repeat the refused playbook. If the quorum is permanently lost,
      [restore the cluster](disaster.md).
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
      The etcd binary or distribution package on a host has a different version than `etcd_version`. The playbook does
      not start an unexpected version, because a newer etcd could convert the data to a format that the previous version
      cannot read. Set `etcd_version` to the installed version, or install the version that you want.
    reason: "{program} is {installed}, but {version} is desired"
    remedy: >-
      Set etcd_version to {installed}, or install {version}. To let the collection install it, set etcd_install to
      release.

  quota-exceeded:
    page: |
      The database, or the snapshot that you want to restore, does not fit into the quota that the inventory sets
      (`quota-backend-bytes`, 2 GiB by default). If even one member exceeds its quota, etcd rejects all writes to the
      cluster with `database space exceeded`. Set a larger quota in `etcd_settings`, or compact and defragment the
      database first. Free space inside the database file counts toward the quota.
    reason: >-
      {subject} would stop all writes to the cluster: its database size is {size}, and quota-backend-bytes is {limit}
      ({limit_text})
    remedy: >-
      Set quota-backend-bytes in etcd_settings to at least {least}, or higher to leave room for growth. To use a smaller
      quota, first compact and defragment the database.

  drop-in-overrides-unit:
    page: |
      A systemd drop-in for etcd's unit overrides `ExecStart` or adds `ETCD_*` environment variables, so etcd would run
      with settings that differ from the inventory. Move these settings from the drop-in to `etcd_settings`. Other
      systemd options can stay in the drop-in.
    reason: "drop-ins on {subject} override the unit {service}: {overrides}"
    remedy: Remove these lines from the drop-in, and put etcd's settings into etcd_settings.

  port-taken:
    page: |
      Another process on the host uses a port that etcd needs. Stop and disable that process's service
      (`systemctl disable --now UNIT`), or choose other ports with `etcd_client_port` and `etcd_peer_port`. If the
      process is the etcd member that you want to manage, set `etcd_service` to the name of its systemd unit, so that
      the playbook recognizes the member.
    reason: "{subject}: {conflict}"
    remedy: >-
      Stop and disable the process that uses the port (systemctl disable --now UNIT), or set {settings}. If the process
      is this member, set etcd_service to its unit.

  address-without-interface:
    page: |
      etcd is configured to listen on an IP address that none of the host's network interfaces has. Correct
      `etcd_address`, or check for these causes:

      * If you derive `etcd_address` from Ansible facts, Ansible's fact cache may still have the host's old address. Run
        the playbook with `--flush-cache`.
      * If other machines reach the host through NAT, keep the external address in `etcd_address`. Set
        `etcd_listen_address` to the address of one of the host's interfaces, or to `0.0.0.0`.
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
      The file `/etc/hosts` on one member maps another member's host name to a loopback address. The first member would
      therefore connect to itself instead of the other member. Correct `/etc/hosts`, or set the other member's
      `etcd_address` to an IP address or a different host name.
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
      You asked to remove a member, but the inventory keeps that member under a new name. For example, you set
      `etcd_remove_members=etcd2`, but the host of etcd2 now has `etcd_name: etcd9`. To remove the member, delete its
      host from the inventory, or set `etcd_name` back to the member's current name. To rename the member, leave
      `etcd_remove_members` empty.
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
      Several members have the name that you gave in `etcd_remove_members`. If the member that you want to remove has no
      host in the inventory, give its member ID instead. If all of these members have hosts, first run
      `quorum.etcd.site` without `etcd_remove_members`. That run renames each member to the `etcd_name` of its host.
      Then remove the member by its new name.
    without-host:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: "To remove the member that has no host in the inventory, use its ID: -e etcd_remove_members={member_id}."
    on-hosts:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: Run once without etcd_remove_members, which gives each member its own etcd_name.

Hosts:
  hosts-missing:
    page: |
      A host that the playbook needs is unreachable or excluded from the run. To create or destroy a cluster, the
      playbook needs all of the cluster's hosts. To start a stopped cluster, it needs enough hosts for a quorum. Make
      the host reachable, and run the playbook without `--limit` and without `serial`. If the host no longer exists,
      delete it from the inventory.

      A restore is refused if a majority of the hosts is unreachable or excluded from the run, because these hosts could
      still have a quorum and accept writes. To restore anyway, make sure that etcd is stopped on these hosts, and add
      `-e etcd_allow_data_loss=true`. With that option, you accept losing all writes that are not in the backup.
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
      The members of a new cluster are configured to find each other through a
      [discovery service](discovery.md#the-discovery-service) (`etcd_bootstrap: discovery`), but no such service is
      configured. Add a host for the service to the inventory group `etcd_discovery` and include it in the run, or set
      `etcd_discovery_endpoints` to the client URLs of an existing service.
    reason: "{subject}: etcd_discovery_endpoints is empty, so members cannot find each other"
    remedy: >-
      Add a host to the group etcd_discovery and include it in the run, or set etcd_discovery_endpoints to the client
      URLs of your own or a public discovery service.

  members-not-observable:
    page: |
      The etcd servers are running, but the playbook cannot query them. It restarts nothing, because the cluster may be
      healthy. The remedy depends on why the queries fail:

      * If a certificate has expired or is invalid, install a valid certificate.
      * If [authentication](authentication.md) is enabled, set `etcd_auth_user` and `etcd_auth_password` to a user that
        has the etcd role `root`.
      * If you use separate CAs for servers and clients, or the members' certificates are not valid for client
        authentication,
        [give the playbook its own certificate files](tls.md#separate-cas-for-servers-and-clients).

      If you know that the cluster serves no clients although its etcd processes are running, a restart does no harm.
      Stop the processes with `quorum.etcd.stop`, and then run `quorum.etcd.site` to start them again.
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
      Hosts that have the same `etcd_cluster_name` in the inventory are members of different etcd clusters. If that is
      intended, give each cluster its own `etcd_cluster_name`. Otherwise,
      [resolve the split brain](disaster.md#split-brain-one-name-several-clusters): choose the cluster to keep, and run
      `quorum.etcd.site` with all members of the other clusters in `-e etcd_replace_members=NAME,…`.

      Hosts can form separate clusters even though they report the same cluster ID, for example if someone ran
      `etcdutl snapshot restore` on each host without `--initial-cluster`. To help you choose the cluster to keep, the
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
      This happens, for example, if your inventory includes a reused machine that is still a member of its old cluster.
      The playbook finds that cluster on the machine, and treats it as the cluster that your other hosts must join.
      First [remove the reused machine](membership.md#remove-a-member-scale-down) from its old cluster, using the old
      cluster's inventory.

      If you do want to add a host to a cluster whose members are mostly not in your inventory, add these members' hosts
      to the inventory. Alternatively, confirm the join with `-e etcd_replace_members=NAME`, where `NAME` is the new
      host's `etcd_name`.
    reason: >-
      {subject} would join the cluster of {here}, but most members of that cluster are missing from this inventory:
      {others}
    remedy: >-
      To take {here} out of that cluster, first run quorum.etcd.site with the other inventory and {leave}. To let
      {subject} join that cluster, add {join}.

  machine-shared:
    page: |
      `quorum.etcd.reboot` would reboot a machine that also runs an etcd server outside this run. The playbook has not
      checked whether that server's cluster keeps its quorum during the reboot. Omit `--limit`, or add the server to the
      inventory. If the server is in a separate inventory, run
      [`etcd-away --reboot`](reboots.md#reboots-by-other-programs) on the machine instead. That command checks the
      clusters of all local members before it reboots.
    reason: >-
      the machine of {subject} also runs an etcd server that is not part of this run ({others}), and the quorum of that
      server's cluster was not checked
    remedy: >-
      Run without --limit, and add that member to the inventory. If it is in another inventory, run etcd-away --reboot
      on the machine, which checks every cluster there. If that server may stop, set etcd_allow_downtime to true.

  machine-runs-ansible:
    page: |
      The Ansible controller is itself an etcd host that needs a reboot, and `quorum.etcd.reboot` cannot reboot the
      machine on which it runs. Reboot the controller yourself with the command in the message.

      If other machines also need a reboot, the playbook normally reboots them and skips the controller. However, if the
      controller's member is already stopped for a reboot, you must reboot the controller first.
    reason: "{subject} is the machine on which Ansible runs, so its reboot would end the run"
    remedy: "Reboot it yourself, as root on that machine: {command}"

  program-not-allowed:
    page: |
      SELinux would not let systemd execute the etcd binary, so the service would fail with `203/EXEC`. A binary
      inherits its SELinux label from its directory, and directories below `/srv`, `/data` or `/home`, for example, have
      unsuitable labels. Relabel the directory with the commands in the message. Alternatively, leave `etcd_release_dir`
      unset, so that etcd is installed in the default directory, `/opt/etcd`.
    reason: "SELinux does not let systemd run {program} on {subject}: {place} has the label {label}"
    remedy: >-
      As root on that host, run mkdir -p {directory} and restorecon -Rv {directory}. If the label does not change, run
      semanage fcontext -a -t bin_t '{directory}(/.*)?' and then restorecon again.

Data:
  log-beside-others:
    page: |
      A member runs in a container on a host with SELinux, and the parent directory of its `wal-dir` also contains files
      of other services. Whenever the container starts, Docker or Podman relabels that whole parent directory, so the
      other services would lose access to their files. Set `wal-dir` to a path with its own parent directory, as the
      message suggests. The next run moves the existing WAL there. If other services have already lost access, run
      `restorecon -RF` on their directories.
    reason: >-
      the container of {subject} would relabel {directory} for SELinux, and other services would lose access to their
      files there: {others}
    remedy: Set wal-dir in its etcd_settings to {log}.d/wal.

  path-untrusted:
    page: |
      A user other than root can modify etcd's configuration directory, its binaries, or a directory above them. That
      user could gain root privileges, because root reads and executes files there. The playbook
      [corrects some of these paths itself](files.md#file-ownership), but not the path in the message. Check that
      nobody has tampered with the files at that path, and then make the path owned by root and writable only by root.

      If etcd or another user must write to the directory that holds etcd's configuration or binaries, move these files
      instead: set `etcd_config_dir` and `etcd_release_dir` to directories that only root can modify.
    reason: "{path} on {subject} {problem}, so another user could replace what root reads or runs"
    remedy: >-
      Verify its content, then run `chown -h root: {path}` and `chmod go-w {path}` on that host. If etcd or other users
      must write to it, choose other directories for the configuration and the binaries.

  mount-missing:
    page: |
      A member's data directory is below a mount point, but the file system is not mounted there. The playbook does not
      create new data in that directory: mounting the file system later would hide the new data, and the unmounted disk
      may still hold a member's data. Mount the file system, and run the playbook again. If the file system no longer
      exists, remove its entry from `/etc/fstab`, or remove its systemd mount unit.
    reason: the new data of {subject} would be created in {path}, but {mounts} should be mounted there, and is not
    remedy: Mount the file system. If it no longer exists, remove it from /etc/fstab, or remove its mount unit.

  data-dir-taken:
    page: |
      A new member's data directory or WAL directory contains files that do not belong to etcd. The playbook would give
      the directory to etcd's user and close it to all other users, and etcd deletes the content of a new WAL directory.
      Set `etcd_data_dir` and the setting `wal-dir` to directories of their own, such as `/data/etcd` instead of
      `/data`, or move the other files away.
    reason: "the new data of {subject} would share a directory with files that do not belong to etcd: {files}"
    remedy: Set etcd_data_dir and wal-dir to directories of their own, or move the other files away.

  member-data-lost:
    page: |
      A member's data was deleted, or its disk is not mounted. The playbook does not start a member without its data,
      because the member has forgotten its raft votes and could vote twice in the same election. Mount or repair the
      disk. If the data is permanently lost, replace the member with `-e etcd_replace_members=NAME`. If you have enabled
      [automatic replacement](membership.md#replace-lost-members-automatically), the message says why it did not apply.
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

  member-data-damaged:
    page: |
      The files in a member's data directory are damaged or do not fit together. etcd would exit, or would run without
      writes that the member has acknowledged. If the other members have a quorum, replace the member with
      `-e etcd_replace_members=NAME`. Otherwise, [recover what is left](damaged-data.md) with
      `-e etcd_restore=survivors`.
    member:
      reason: "{damage}"
      remedy: "The other members have a quorum and all the data. To replace the member, run quorum.etcd.site {option}."
    quorum:
      reason: "{damage}"
      remedy: ""

  quorum-lost:
    page: |
      The cluster has lost its quorum, and starting the members would not bring it back, because too few of them still
      have their data. Mount or repair the missing disks. If the data is permanently lost,
      [restore the cluster](disaster.md).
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
    damaged:
      reason: the cluster cannot start, because no member is known to have intact data
      remedy: To recover what is left in the files, run quorum.etcd.restore -e etcd_restore=survivors.
    gone:
      reason: the cluster cannot start, and nothing can be recovered from the files in its data directories
      remedy: >-
        Without a backup, the data is gone. To restore the newest backup, run quorum.etcd.restore -e etcd_restore=latest
        -e etcd_allow_data_loss=true. If the backups are in a restic repository, use etcd_restore=restic instead.
    member:
      reason: "{subject} ({name}) has its data and {state}"
      remedy: ""

  data-of-another-member:
    page: |
      A host's data directory belongs to a different member or a different cluster. To let the host join as a new
      member, run `quorum.etcd.site` with `-e etcd_replace_members=NAME`. The playbook keeps the old data in a renamed
      directory.

      Before you replace a member, check whether the message says that its host has newer data than the running cluster.
      For example, you failed over from [data center](datacenters.md) A to B, but later B went down and the old cluster
      in A started again. The writes since the failover then exist only on B's hosts. The message says how to keep these
      writes.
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
      A host in the inventory was a member earlier, but that member has been removed from the cluster, and its data is
      gone. To let the host join as a new member, run `quorum.etcd.site` with `-e etcd_replace_members=NAME`.
    reason: "{subject} was removed from the cluster, and its data is missing ({path}){obstacles}"
    remedy: To add {subject} as a new member, run with {option}.

  data-copied:
    page: |
      Two hosts have the data of the same member, for example because one host was cloned from the other's disk image. A
      member must never run on two hosts. Run `quorum.etcd.site` with `-e etcd_replace_members=NAME`, where `NAME` is
      the `etcd_name` of the host that has the copy. That host then joins as a new member.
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
      The playbook cannot read a member's data directory. If permissions are the cause, run the playbook with
      `become: true`. If the disk is damaged, repair the disk or
      [replace the member](membership.md#replace-a-member-that-lost-its-disk). In a cluster without a quorum,
      [recover what is left](damaged-data.md) instead.
    member:
      reason: "the data of {subject} in {path} cannot be read: {problem}"
      remedy: >-
        If permissions are missing, run with become: true. If the disk is damaged, repair it, or stop the server and
        replace the member: {option}.
    quorum:
      reason: "the data of {subject} in {path} cannot be read: {problem}"
      remedy: >-
        If permissions are missing, run with become: true. If the disk is damaged, repair it, or recover what is left:
        run quorum.etcd.restore -e etcd_restore=survivors.

  data-dir-changed:
    page: |
      You changed `etcd_data_dir` of an existing member, but the playbook cannot
      [move the data](membership.md#give-a-member-another-disk) to the new directory. The message gives the cause: the
      new disk is too small or not mounted, the new directory contains other files, or the collection does not manage
      the server yet ([adopt it](takeover.md) first). Fix the cause, or set `etcd_data_dir` back to its previous value.
    reason: "the data of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Fix that problem, or set etcd_data_dir of {subject} to {path}.

  wal-dir-changed:
    page: |
      You changed `wal-dir` in the `etcd_settings` of an existing member, but the playbook cannot move the WAL to the
      new directory. The message gives the cause, such as too little space or an unmounted file system. Fix the cause,
      or set `wal-dir` back to its previous value.
    reason: "the WAL of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Fix that problem, or set wal-dir in the etcd_settings of {subject} back to its previous value.

  first-start-differs:
    page: |
      An earlier run was interrupted while it bootstrapped the cluster, and the inventory was changed afterwards. Some
      members already have data from that bootstrap, which no longer matches the inventory. Change the list of hosts,
      their addresses and `etcd_bootstrap_token` back to their previous values, and run the playbook again.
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
      A host runs several etcd servers, and `quorum.etcd.adopt` does not know which server to adopt. Select the server
      by its systemd unit:

      * If the host's servers belong to different clusters, adopt one cluster at a time. Each time, pass the server's
        unit in `-e etcd_service=UNIT`, and a new file for the generated inventory in `-e etcd_inventory_file=FILE`.
      * If the host's servers are members of the same cluster, give `quorum.etcd.adopt` an inventory with one host entry
        for each server. Set the same `ansible_host` in all entries, and set `etcd_service` in each entry to that
        server's unit.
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
      The etcd server that you want to [adopt](takeover.md) has no systemd unit of its own. It was started from a shell
      or by an unsupported process manager, or it shares a unit with other etcd servers. Run each server in its own
      systemd unit, and then repeat the adoption.
    reason: the etcd server of {subject} does not run in its own systemd service
    remedy: Run the server in its own systemd unit first.

  member-without-host:
    page: |
      The cluster has a member that runs on none of the hosts that you passed to `quorum.etcd.adopt`. Pass the hosts of
      all members with `-i`, from both data centers if the cluster has two. If the member is permanently gone, remove it
      with `etcdctl member remove`.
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
      The cluster that you want to adopt has a learner that this collection did not set up as a
      [standby member](datacenters.md). Promote the learner with `etcdctl member promote`, or remove it. If that learner
      is in a standby data center, remove it instead of promoting it: with voters in both data centers, losing either
      data center can cost the cluster its quorum.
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
      `quorum.etcd.adopt` generates an inventory file, but a file with that name and different content already exists.
      The playbook never overwrites the file. Add `--diff` to see the differences, or `-e etcd_inventory_file=FILE` to
      write the inventory to another file.
    reason: "{shown} exists, and differs from the running servers"
    remedy: The file is never overwritten. To see the differences, add --diff. To write another file, add {other}.

  inventory-not-writable:
    page: |
      `quorum.etcd.adopt` cannot write the inventory file. Set another path with `-e etcd_inventory_file=FILE`.
    reason: "{subject}: {problem}"
    remedy: Set another path with -e etcd_inventory_file=FILE.

  unmanaged-member-down:
    page: |
      A host has the data of an etcd server that this collection did not set up. The playbook cannot read that server's
      configuration, because the server is stopped, unhealthy or unresponsive. To keep the server and
      [let the collection manage it](takeover.md), start the server, and set `etcd_service` to the name of its systemd
      unit. To set up a new server instead, choose another `etcd_data_dir`, or rename the existing data directory.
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
      The playbook would [adopt](takeover.md) (start to manage) a member that another tool has set up. However, the
      inventory does not match the member's current name, URLs, directories or file owner. Set the inventory variables
      to the member's current values. There is one exception: if the member is down and its host has a new IP address,
      use the new address.

      You can also see this refusal if Docker, Podman or the kubelet
      [runs the member in a container](takeover.md#members-in-containers) in a way that the collection cannot adopt. The
      message says what to change.
    reason: "{subject} {state} and cannot be adopted: {reason}"
    remedy: "{remedy}"

  config-dir-taken:
    page: |
      The directory `etcd_config_dir` already contains a file `etcd.env` from another tool, such as etcdadm. The
      collection needs that file name, but does not overwrite the other tool's file. Set `etcd_config_dir` to another
      directory. `quorum.etcd.adopt` does that for you.
    reason: "{config_dir}/etcd.env on {subject} belongs to another tool"
    remedy: Set etcd_config_dir to another directory, such as {directory}.

  local-cluster-in-use:
    page: |
      The host already runs an etcd server that listens only on localhost, such as the server that Debian's package
      starts. Other members cannot reach that server, and the playbook does not replace it because it contains keys. To
      replace the server, save the keys that you need, stop the server, rename its data directory, and run the playbook
      again. To keep the server, [adopt](takeover.md) it as a single-member cluster with `etcd_address: localhost`.
    reason: >-
      {subject} already runs a separate etcd at localhost that has been written to, and other members could not reach it
      there (data in {path})
    remedy: >-
      Back up the data you need (etcdctl snapshot save FILE). Then stop and disable it (systemctl disable --now
      {service}), {move_aside}, and run again. To adopt it as a single member instead, set etcd_address to localhost and
      etcd_data_dir to {path}.

  adoption-before-upgrade:
    page: |
      The playbook would [adopt](takeover.md) (start to manage) a cluster and upgrade it in the same run. A member's WAL
      has entries that the new version cannot read, so the member must first take a raft snapshot that replaces these
      entries. The collection can trigger that snapshot only on a server that it already manages. Adopt the cluster with
      its current version, and upgrade it in a second run.
    reason: >-
      {subject} is not managed by this collection yet, and the upgrade to {new} needs a raft snapshot first, which only
      a managed server can take
    remedy: "Adopt it with its current version first: set etcd_version to a release of {old} and run again."

Members that join, move or leave:
  quorum-would-be-lost:
    page: |
      The cluster would lose its quorum if the playbook removed or replaced the members that you named, because too few
      of the remaining voters are healthy. Start the voters that are down, or remove or replace fewer members.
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
      A new member cannot join, because too many voters are down. With etcd older than 3.5.20, a new member joins
      directly as a voter. etcd accepts that member only if the healthy voters alone form a quorum of the enlarged
      cluster. Start the voters that are down. If they cannot start, replace them with `etcd_replace_members`, or remove
      them with `etcd_remove_members`.
    reason: >-
      {subject} cannot join: etcd does not add a member to {count} voters while these voters are unhealthy: {down}
    remedy: Start them first, or name them in etcd_replace_members or etcd_remove_members.

  learner-in-the-way:
    page: |
      A new member must join as a learner, but the cluster already has as many learners as etcd allows. The playbook
      cannot make room by promoting an existing learner, because that learner's host is unreachable or not part of the
      run. Make the host available, or remove the learner by its member ID with `-e etcd_remove_members=ID`.
    reason: "no member can be added: the cluster already has {count} of at most {places} learner(s): {details}"
    remedy: >-
      Make its host available, so that the learner can be promoted, or remove it by its ID: -e
      etcd_remove_members={member_id}.

  learner-limit-unknown:
    page: |
      The playbook cannot add [standby members](datacenters.md) (learners in a second data center) while a voter's host
      is unreachable or excluded from the run. That voter may still have etcd's default limit of one learner, and would
      then silently omit the other learners from its member list. Make the host available, and run the playbook again,
      so that it can check and raise the limit.
    reason: "{subject} cannot join as a standby yet: {members} could not be observed, and may allow only one learner"
    remedy: Make its host available, so that the member can restart with a higher limit, and run again.

  datacenter-not-ready:
    page: |
      You ran `quorum.etcd.switchover` to make the [standby data center](datacenters.md) the primary, but the cluster is
      not ready. Either the cluster has no quorum, or a standby member is unreachable, unhealthy or lagging behind. Run
      `quorum.etcd.site` to repair the members, and then repeat the switchover. If the primary data center is lost, use
      `quorum.etcd.failover` instead.

      A switchover between data centers is refused if any member runs etcd 3.6.0 to 3.6.3. The switchover removes the
      previous voters from the member list, and these releases can fail to restart after such a removal. Upgrade to
      3.6.4 or newer first.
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
      After a failover, the members of the lost data center must stop themselves when they return, or they could cause a
      split brain. To learn of the failover, they contact the current members at the addresses from before the failover.
      After this run, no member would be left at any of these addresses.

      Before you remove the current members or change their addresses,
      [let the members of the lost data center rejoin](datacenters.md#when-the-lost-data-center-returns). If the lost
      members are permanently gone, erase their data and name them in `etcd_remove_members`.
    reason: >-
      {subject} did not rejoin after a failover or restore, and nothing would fence them once {witnesses} leave or
      change their addresses
    remedy: >-
      Bring the lost hosts back and run quorum.etcd.site without this change. If they are permanently gone, erase their
      data and run with {option}.

  datacenter-not-lost:
    page: |
      You ran `quorum.etcd.failover`, but the cluster still has a quorum, so its primary data center is not lost. Use
      `quorum.etcd.switchover` instead, which loses no writes. If the link between the data centers is broken and you
      want to fail over anyway, first
      [stop the members in the primary data center](datacenters.md#failover-after-the-primary-data-center-is-lost).

      A failover is refused if `--limit` or `serial` excludes hosts from the run, because the playbook cannot check
      whether these hosts still serve clients.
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
      The inventory gives a member a peer URL that another member still uses, for example because two members swap
      addresses. etcd rejects duplicate peer URLs, so make the change in two runs of `quorum.etcd.site`. In the first
      run, move one of the two members to an unused address or peer port. In the second run, set the final addresses.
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
      The new TLS settings would split the cluster during the rolling restart: members that have restarted could not
      connect to members that have not. There are two possible causes:

      * You changed the peer URLs from `http` to `https` before all members run with peer certificates.
        [Enable TLS in two runs](tls.md#move-a-running-cluster-to-tls) instead.
      * You removed the peer certificates from `etcd_settings` while members still use `https` for their peer URLs. Add
        the certificate settings again.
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
      You replaced a CA file that the members use. During the rolling restart, members with the new CA and members with
      the old CA would reject each other's certificates. Restore the previous CA file and certificates, and then
      [rotate the CA in three steps](tls.md#rotate-your-own-ca).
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
      A member must restart, but the cluster would lose its quorum while that member is stopped. Either other members
      are down, or the cluster has only two voters. Start the members that are down, or set `etcd_allow_downtime: true`.
      If you allow downtime, the cluster accepts no writes until the restarted member is healthy.

      `quorum.etcd.reboot` reboots a member's machine only while all other voters are healthy. A bare quorum is not
      enough, because a reboot takes long, and another member could fail meanwhile. Run `quorum.etcd.site` to repair the
      unhealthy members first.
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
      `etcd_version` is more than one minor version away from the cluster's version, but etcd can change by only one
      minor version at a time. Set `etcd_version` to the adjacent minor version, run the playbook, and repeat until you
      reach your target.

      For an upgrade, `quorum.etcd.site` normally
      [goes through the intermediate versions](upgrades.md#over-several-minor-versions) by itself. It cannot do that for
      a downgrade, or if etcd comes from a package or your own binaries (`etcd_install: package` or `existing`).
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
      An [upgrade over several minor versions](upgrades.md#over-several-minor-versions) must include every member,
      because etcd raises the cluster version only after all members are upgraded. The member in the message is
      unreachable, excluded from the run, not in the inventory, or stopped for a reboot. Make the member available, and
      run the playbook without `--limit` and without `serial`. If the member is permanently gone, remove it with
      `etcd_remove_members`.
    reason: "{subject} would not be upgraded, because {reason}, and would block the second step of the upgrade"
    remedy: >-
      Bring it back, and run for all hosts of the cluster at once. If the member is permanently gone, remove it:
      {option}.

  release-too-old:
    page: |
      A member's patch release is too old for an upgrade to the next minor version. An upgrade to 3.6 must start from
      3.5.26 or newer, and an upgrade to 3.7 from 3.6.11 or newer. If you have listed the intermediate releases in
      `etcd_upgrade_through`, put a newer patch release there. If etcd comes from a package or your own binaries
      (`etcd_install: package` or `existing`), upgrade to a newer patch release in a separate run.
    reason: "{subject}: an upgrade to {new} must start from {floor} or newer, not from {before}"
    remedy: First upgrade to {floor} or a newer release of {old}, with etcd_upgrade_through or etcd_version.

  downgrade-not-allowed:
    page: |
      `etcd_version` is an older minor version than the cluster runs, and the playbook does not downgrade without
      confirmation. If you did not intend a downgrade, your copy of the inventory may be out of date. To downgrade, take
      a backup, and set `etcd_allow_downgrade: true`. You need no confirmation to revert an unfinished upgrade, in which
      some members still run the older version.
    reason: "{subject}: {after} is older than the running {old}, and downgrades are not allowed"
    remedy: >-
      If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
      {old}. To downgrade, back up the cluster and set etcd_allow_downgrade to true.

  downgrade-not-supported:
    page: |
      The playbook would downgrade the cluster from 3.5 to a release older than 3.4.32, and these releases cannot start
      with data that 3.5 has written. Set `etcd_version` to 3.4.32 or a newer 3.4 release. If you need an older release,
      restore a snapshot that was taken with 3.4.
    reason: "{subject}: {after} is older than the running {old}, and etcd can only be downgraded to {oldest} or newer"
    remedy: >-
      If you did not intend a downgrade, your inventory is out of date: update it, or set etcd_version to a release of
      {old}. To downgrade, set etcd_version to {oldest} or newer, or restore a snapshot taken with {new}.

  downgrade-needs-quorum:
    page: |
      You set `etcd_version` to an older minor version, but the cluster has no quorum, and etcd cannot downgrade without
      a quorum. Set `etcd_version` back to the version that the members have, and run `quorum.etcd.site` to start the
      cluster. Then downgrade in a second run.
    reason: "{subject}: {after} is older than the running {old}, and a downgrade needs a cluster with quorum"
    remedy: "Start the cluster with its current version first: set etcd_version to a release of {old}."

  downgrade-needs-member:
    page: |
      You set `etcd_version` to an older minor version, but a member is down, and etcd can downgrade only while all
      members are running. Start that member with the version that it already has, and then repeat the downgrade.
    reason: "{subject} is down, and must run {old} before it can be downgraded to {new}"
    remedy: Start {service} on that host, or set its etcd_version to a release of {old} first.

  snapshot-needs-quorum:
    page: |
      The cluster has no quorum, but this upgrade needs one. A member's WAL has old entries that the new version cannot
      read. The member must take a raft snapshot so that etcd no longer replays these entries, and that requires a
      quorum. Set `etcd_version` back to the version that the members have, and run `quorum.etcd.site` to start the
      cluster. Then upgrade in a second run.
    reason: >-
      {subject}: {new} cannot read the older WAL entries in {path} (up to index {index}), and {old} can only take the
      raft snapshot that replaces them while the cluster has quorum
    remedy: >-
      Start it with {old} first: set etcd_version of {subject} to a release of {old} and run. The next upgrade takes the
      snapshot.

  address-before-upgrade:
    page: |
      You changed a member's address and its `etcd_version` at the same time. Change only the address in one run, and
      upgrade in a second run.

      This upgrade cannot be combined with an address change, because the member's WAL has entries that the new version
      cannot read. The member must first take a raft snapshot with its old version and configuration, and that
      configuration listens on an address that the machine no longer has.
    reason: >-
      {subject}: the upgrade to {new} needs a raft snapshot first, but {before}, which must take it, can no longer
      listen on {addresses}
    remedy: "Change the address first: set etcd_version to a release of {old} and run. Then upgrade."

  log-not-checked:
    page: |
      Before an upgrade to 3.6 or newer, the module `quorum.etcd.server_info` must check each member's WAL for entries
      that the new version cannot read. That check was not done. If you call the module in your own tasks, pass the new
      version in its option `version`.
    reason: "{subject}: the WAL in {path} was not checked for compatibility with {new}"
    remedy: Pass the desired version to the module quorum.etcd.server_info.

  v2-data-left:
    page: |
      The playbook would upgrade a member to etcd 3.6, but the member's data contains keys or write requests of the old
      v2 API. etcd 3.6 does not start with such data. [Migrate and delete the v2 data](upgrades.md#data-of-the-v2-api)
      first.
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
      The playbook would upgrade the cluster from 3.5 to 3.6 while a member still serves the v2 API (`enable-v2`). A v2
      request sent to that member would crash the members that already run 3.6. First set `enable-v2: false` in
      `etcd_settings`, and run `quorum.etcd.site` with `etcd_version` still at 3.5. Then upgrade in a second run.
    reason: "{subject} runs with enable-v2, and v2 requests crash members that run {new}"
    remedy: First set etcd_version to {before}, take enable-v2 out of etcd_settings, and run. Then upgrade.

  upgrade-with-authentication:
    page: |
      etcd does not support an upgrade from 3.4 to 3.5, or a downgrade from 3.5 to 3.4, while authentication is enabled.
      Set `etcd_version` back, and follow the steps to
      [change the version with authentication disabled](authentication.md#upgrade-from-etcd-34-with-authentication).
    reason: "{subject}: etcd does not support a change from {before} to {after} with authentication enabled"
    remedy: >-
      First run with the previous etcd_version and -e etcd_auth=false. Then change the version with -e etcd_auth=false
      -e etcd_auth_user=, and run as usual afterwards.

TLS:
  clients-would-be-cut-off:
    page: |
      Changing `etcd_tls` directly between `false` and `true` would disconnect the clients, which are still configured
      for the previous value. First run the playbook with `etcd_tls: optional`, so that the members accept connections
      with and without TLS. Then reconfigure the clients, and run the playbook with the final value
      ([details](tls.md#enable-tls-on-a-running-cluster)).

      Making client certificates mandatory (mTLS) disconnects every client that has no certificate. The playbook cannot
      see which clients have a certificate, so it needs your confirmation. Give each application a certificate, and then
      confirm the change with `-e etcd_allow_downtime=true` for one run.

      If you adopt a member that runs in a container, the collection replaces that container with a systemd unit. Other
      containers that connect to the etcd container's name or IP address would be disconnected, so the adoption is
      refused. First
      [configure these containers to connect to an address of the host](takeover.md#members-in-containers).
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
      The controller does not have the cluster's CA in its CA directory (`etcd_tls_dir`), so it cannot issue
      certificates that the members trust. This happens if the cluster was created, or is being created, from another
      controller. Copy the CA directory from that controller, or set `etcd_tls_dir` to the directory's location. In an
      AWX or CI job that keeps no files between runs, pass the contents of the CA files in
      [`etcd_tls_authorities`](tls.md#the-ca-directory).

      If you have no copy of the cluster's current CAs, [create new CAs](tls.md#rotate-the-ca) with
      `-e etcd_tls_new_authority=true` for one run. If the CA directory (`etcd_tls_dir`) contains other CAs, such as
      outdated ones, rename the directory before that run.

      If another tool has issued the members' certificates, the collection does not have their CA. To keep these
      certificates, leave `etcd_tls` unset. Otherwise,
      [replace them with certificates from the collection](tls.md#replace-certificates-of-another-tool).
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
      The CA files on the controller (in `etcd_tls_dir`) changed while the playbook was running, so its plan is based on
      outdated files. Run the playbook again.
    reason: the certificate authorities in {subject} have changed since the plan was made
    remedy: Run again.

  clocks-differ:
    page: |
      A host's clock differs from the controller's clock by more than a day. One of the two machines could therefore
      reject a newly issued certificate as not yet valid or expired. Correct the clock that is wrong.
    reason: >-
      the clock of {subject} is {difference} {side} the controller's, so new certificates would not be valid for both
    remedy: Correct the clock that is wrong, for example with chrony, and run again.
