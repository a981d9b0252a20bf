---
# The reasons not to change anything, in the order of docs/refusals.md. Each code has the text of that page, and the
# reason and the remedy that a run prints. Values in braces come from the code; {subject} is what the refusal is about.
# A code with several reasons has a name for each case.

Backups and restores:
  data-would-be-lost:
    page: |
      The cluster or a remaining disk has newer data than the snapshot. The message contains the number of revisions
      that would be lost. To restore the snapshot nevertheless, add `-e etcd_allow_data_loss=true`. This is not needed
      with `--check`.
    revisions:
      reason: the cluster serves at revision {revision}, and {lost} would be lost
      remedy: To restore all the same, add -e etcd_allow_data_loss=true.
    foreign:
      reason: the cluster serves, and its data would be replaced by that of ANOTHER CLUSTER, {foreign}
      remedy: To restore all the same, add -e etcd_allow_data_loss=true.
    restored:
      reason: the cluster serves, and was restored after the snapshot was taken. Later writes would be lost
      remedy: >-
        If that was this restore, and its run was interrupted, run quorum.etcd.site. To restore all the same, add -e
        etcd_allow_data_loss=true.
    disks:
      reason: "{subject} still has data that may be newer than the snapshot"
      remedy: >-
        With -e etcd_restore=survivors, everything that is left is kept. To restore all the same, add -e
        etcd_allow_data_loss=true.

  snapshot-missing:
    page: |
      With `etcd_restore=latest`, there is no snapshot of the cluster on the hosts or next to the inventory. Set
      `etcd_restore` to a file, to `restic` or to `survivors`.

      If there are backups of other clusters with this name, or it is not certain which are the cluster's own, they are
      listed with their IDs. Choose one: `etcd_restore=latest@2ae5f1c40c3ad4e5`. That is needed after a cluster was
      made anew, for the backups of the former one. While it is new, it is needed for its own, too: on the worst day,
      [an empty cluster](disaster.md#an-empty-cluster-was-started-on-the-new-machines) may stand in the place of the
      lost one.
    none:
      reason: no snapshot of the cluster was found on its hosts or on the controller
      remedy: >-
        Set etcd_restore to the path of a snapshot on this machine, to restic for the newest one in the restic
        repository, or to survivors to use the data that is left on the hosts.
    nothing-left:
      reason: no snapshot of the cluster was found on its hosts or on the controller, and no host has data
      remedy: >-
        If a disk is not mounted, mount it. Else, set etcd_restore to the path of a snapshot on this machine, or to
        restic for the newest one in the restic repository.
    uncertain:
      reason: it is not certain which cluster's backup is meant. There are those of {clusters}
      remedy: >-
        If one of them is meant, add its ID: -e etcd_restore=latest@ID. If not, set etcd_restore to the path of a
        snapshot on this machine, or to restic for the newest one in the restic repository.

  snapshot-too-new:
    page: |
      The snapshot was taken with a newer minor version than `etcd_version`, which cannot read it. Set a newer
      `etcd_version`.
    reason: the snapshot is of etcd {version}, and {wanted} on {subject} cannot start with it
    remedy: Set etcd_version to a release of {line}.

  quorum-present:
    page: |
      `etcd_restore=survivors` is only for clusters without a quorum, and this one has a quorum. There is nothing to
      recover.
    reason: the cluster has a quorum, so there is nothing to recover from the data of single members
    remedy: Run quorum.etcd.site. To go back to a snapshot, set etcd_restore to latest or to a file.

  backup-directory-unresponsive:
    page: |
      The file system of `etcd_backup_dir` does not answer on any healthy member, as when the server of a network share
      is down. Backups and upgrades need it. Other runs continue with a warning.
    reason: the file system of etcd_backup_dir does not answer on {hosts}, so no snapshot can be written
    remedy: Repair its server or disk, or set etcd_backup_dir to another directory.

  no-healthy-member:
    page: |
      A snapshot needs a healthy member. Run `quorum.etcd.site` first.
    backup:
      reason: no member is healthy, so there is none to take a snapshot from
      remedy: >-
        Run quorum.etcd.site to start the members. If the quorum is lost for good, quorum.etcd.restore with -e
        etcd_restore=survivors brings the cluster back from the data that is left.
    usage:
      reason: no member is healthy, so there is none to read the keys from
      remedy: >-
        Run quorum.etcd.site to start the members, or read a snapshot on this machine: -e etcd_usage_snapshot=PATH.
    keys:
      reason: no member is healthy, and single keys are only restored while the cluster serves
      remedy: Run quorum.etcd.site to start the members. To restore everything, leave out etcd_restore_keys.
    defragment:
      reason: the cluster has no quorum, and defragmenting would not bring it back
      remedy: Run quorum.etcd.site to start the members.
    reboot:
      reason: the cluster has no quorum, and a reboot could delay its return
      remedy: >-
        Run quorum.etcd.site to start the members. To reboot nevertheless, set etcd_allow_downtime to true.

  destroy-unconfirmed:
    page: |
      `quorum.etcd.destroy` only destroys the clusters that you name. Add `-e etcd_destroy=CLUSTER`.
    reason: this would take the cluster down for good, and remove it from {hosts}
    remedy: If this is intended, add {option}.

Variables:
  variable-invalid:
    page: |
      A variable is not valid, or variables of several members contradict each other. Each line contains the host, the
      variable and a valid value.
    tls-dir:
      reason: >-
        etcd_tls_dir is empty, since the hosts are in no inventory file, and TLS needs a directory for the cluster's
        certificate authorities
      remedy: Set it to a directory on the controller that is kept. For a cluster without TLS, set etcd_tls to false.
    tls-key:
      reason: >-
        {host} uses {path} with the key {key_path}. A new certificate would replace that one, and its key would be
        {key}
      remedy: >-
        Leave etcd_tls out for now, copy certificate and key to another directory, name the copies in etcd_settings,
        and run. Then set etcd_tls.
    common-name:
      reason: >-
        members with peer-cert-allowed-cn would reject each other, since a certificate of the collection has no common
        name
      remedy: Take it out of etcd_settings. If members run with it, leave etcd_tls out for that run.
    hostname:
      reason: >-
        members with peer-cert-allowed-hostname would reject each other, since a certificate of the collection is not
        valid for {hostnames}
      remedy: Add the name to etcd_tls_names.

  installed-version-differs:
    page: |
      The installed program or package has a different version than `etcd_version`. It is not started, as a newer etcd
      may make a rollback impossible. Set `etcd_version` to the installed version, or install the desired one.
    reason: "{program} is {installed}, but {version} is desired"
    remedy: >-
      Set etcd_version to {installed}, or install {version}. With etcd_install set to release, the collection installs
      it.

  quota-exceeded:
    page: |
      The database is larger than the desired `quota-backend-bytes`, which is 2 GiB if it is not set. With such a quota
      on a single member, etcd rejects all writes to the cluster. The size of the file counts, including free space in
      it. Set a larger quota in `etcd_settings`, or compact and defragment the database first. A snapshot that is
      restored needs as much space.
    reason: >-
      {subject} would end all writes to the cluster: its database has {size}, and quota-backend-bytes is {limit}
      ({limit_text})
    remedy: >-
      Set quota-backend-bytes in etcd_settings to {least} at least, and to more if the database is to grow. For a
      smaller one, first compact and defragment.

  drop-in-overrides-unit:
    page: |
      A drop-in of the unit sets `ExecStart`, or etcd variables that the unit does not set. Move them to
      `etcd_settings`. Other options in drop-ins are allowed.
    reason: "drop-ins on {subject} override the unit {service}: {overrides}"
    remedy: Remove this from the drop-in, and put etcd's settings into etcd_settings.

  port-taken:
    page: |
      Another process uses a port that a server needs. Stop it permanently (`systemctl disable --now UNIT`), or set
      `etcd_client_port` and `etcd_peer_port`. If it is the same member with another unit, set `etcd_service`.
    reason: "{subject}: {conflict}"
    remedy: >-
      Stop and disable the process that uses the port (systemctl disable --now UNIT), or set {settings}. If it is the
      member itself, set etcd_service to its unit.

  address-without-interface:
    page: |
      The host does not have the address at which its server should listen. The message lists those that it has.

      * If `etcd_address` comes from Ansible's facts, these are from a cache and outdated. Add `--flush-cache`.
      * If the address is reached through NAT, keep `etcd_address`, and set `etcd_listen_address` to an address of the
        host or to `0.0.0.0`.
    setting:
      reason: "{subject} cannot listen on {address}: none of its interfaces has this address (they have {present})"
      remedy: Set {settings} to an address of the host, or to 0.0.0.0.
    variable:
      reason: "{subject} cannot listen on {address}: none of its interfaces has this address (they have {present})"
      remedy: >-
        Correct etcd_address. If it comes from Ansible's facts, these are from a cache and outdated: add --flush-cache.
        If the address is reached through NAT, keep it and set etcd_listen_address to an address of the host, or to
        0.0.0.0.

  name-is-loopback:
    page: |
      On one host, `/etc/hosts` maps the name of another member to a loopback address, so it would connect to itself.
      Correct the file, or set `etcd_address` of the other member to another name or an IP address.
    reason: "{subject} resolves {local} to itself: its /etc/hosts has a loopback address for the name of {host}"
    remedy: Correct /etc/hosts on {subject}, or set etcd_address of {host} to another name or an IP address.

  named-twice:
    page: |
      `etcd_replace_members` and `etcd_remove_members` contain the same name. Delete one of them.
    reason: "{subject} is in both etcd_replace_members and etcd_remove_members"
    remedy: Remove it from one of them.

  unknown-member:
    page: |
      `etcd_replace_members` contains a name that no host's member has. The message lists the valid names.
    reason: no host of this cluster has the etcd_name {subject} (etcd_replace_members)
    remedy: Use one of {names}.

  member-kept-and-removed:
    page: |
      `etcd_remove_members` names a member whose host stays in the inventory under another `etcd_name`. To remove it,
      take the host out of the inventory, or set its `etcd_name` back. To rename it, leave `etcd_remove_members` empty.
    same-name:
      reason: >-
        member {subject} ({member_id}) is in etcd_remove_members, but it runs on {host}, which stays in the cluster as
        {name}{heirs}
      remedy: To remove it, name {name} in etcd_remove_members.
    renamed:
      reason: >-
        member {subject} ({member_id}) is in etcd_remove_members, but it runs on {host}, which stays in the cluster as
        {name}{heirs}
      remedy: >-
        To remove it, set etcd_name of {host} back to {former}, or take the host out of the inventory. To rename
        members only, leave etcd_remove_members empty.

  name-ambiguous:
    page: |
      Several members have a name that is in `etcd_remove_members`. Use the ID of the one that has no host in the
      inventory.
    without-host:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: "Name the member without a host in the inventory by its ID: -e etcd_remove_members={member_id}."
    on-hosts:
      reason: "{count} members have the name {subject} (etcd_remove_members): {details}"
      remedy: Run once without etcd_remove_members, which gives each member its own etcd_name.

Hosts:
  hosts-missing:
    page: |
      A first start needs all hosts of the cluster, but one is unreachable or excluded. Make it available, run without
      `--limit` and with a `serial` of at least the size of the cluster, or delete the host from the inventory.
    destroy:
      reason: "{absent}, and its member would be left behind"
      remedy: >-
        To destroy the whole cluster, run without --limit and make all hosts available; remove a host that is gone from
        the inventory. To remove only some members, use etcd_remove_members.
    start:
      reason: "{subject} {why}, but {what} needs every host of the cluster"
      remedy: >-
        Make the host available, and run without --limit and without a serial smaller than the cluster; or remove it
        from the inventory.
    quorum:
      reason: "{subject} {why}"
      remedy: Make the missing hosts available, and run without --limit or serial.
    restore:
      reason: "{hosts} cannot be observed, and may still serve clients"
      remedy: Make sure that they are stopped. To restore all the same, add -e etcd_allow_data_loss=true.

  registry-missing:
    page: |
      A first start with discovery needs a registry. Include a host of the group `etcd_discovery` in the run, or set
      `etcd_discovery_endpoints`.
    reason: "{subject}: etcd_discovery_endpoints is empty, so members cannot find each other"
    remedy: >-
      Add a host to the group etcd_discovery and include it in the run, or set etcd_discovery_endpoints to the
      registry's client URLs or a public service.

  members-not-observable:
    page: |
      Servers run, but reject requests, for example because a certificate has expired. The cluster may be healthy, so
      nothing is changed. Install valid certificates, and set `etcd_auth_user` if [authentication](authentication.md)
      is enabled. If the cluster is down, run `quorum.etcd.stop` first.

      If the server certificate has another CA than `trusted-ca-file`, or is no client certificate, name
      [the files with which runs connect](certificates.md#separate-cas-for-servers-and-clients).
    certificates:
      reason: "{subject} is running and may be healthy, but the run cannot connect to it: {problem}"
      remedy: >-
        Set etcd_connect_ca_path to a file on the hosts with the CA of the server certificate. If the server requires a
        client certificate, set etcd_connect_client_cert and etcd_connect_client_key, too. A server certificate that has
        expired, or lacks the host of advertise-client-urls, must be replaced.
    query:
      reason: "{subject} is running, but its health cannot be queried: {problem}"
      remedy: >-
        Install certificates with which it can be queried, or name them in etcd_connect_ca_path,
        etcd_connect_client_cert and etcd_connect_client_key. If the cluster is down anyway, stop the servers
        (quorum.etcd.stop) and run again.
    common-name:
      reason: "{subject} is healthy, but does not list the members{problem}"
      remedy: >-
        With authentication on, etcd's HTTP gateway refuses client certificates with a common name. Use certificates
        without one, or set etcd_python_client, which installs what gRPC needs.
    gateway:
      reason: "{subject} is healthy, but its HTTP gateway is off or unusable{problem}"
      remedy: Set etcd_python_client, which installs what gRPC needs.
    denied:
      reason: "{subject} is healthy, but does not list the members{problem}"
      remedy: Set etcd_auth_user and etcd_auth_password to a user with the role root.
    no-list:
      reason: "{subject} is healthy, but does not list the members{problem}"
      remedy: Run again. If it persists, check etcdctl --endpoints={endpoint} member list on the host.

  clusters-mixed:
    page: |
      Hosts with the same `etcd_cluster_name` belong to different clusters. If that is intended, set a different name
      for each. If not, as after a [restore](disaster.md) while other members were cut off, choose the cluster that you
      keep, and let the members of the others join it: `-e etcd_replace_members=NAME,…`. Their servers are stopped, and
      their data is moved aside.

      Separate clusters can have the same ID, for example after `etcdutl snapshot restore` without options on each host.
      The message then shows the revision of each cluster. A higher revision means more writes, not the right writes.
    same-id:
      reason: "the hosts serve as separate clusters with the same ID, and each accepts writes: {details}"
      remedy: >-
        To keep the data of {kept}, run quorum.etcd.site with {option}: the data of these members is moved aside. To
        keep another cluster, name all members except its own. To replace all data by a snapshot, run
        quorum.etcd.restore with -e etcd_restore=FILE -e etcd_allow_data_loss=true.
    members:
      reason: "the hosts are in different clusters: {details}"
      remedy: >-
        If this is intended, set a different etcd_cluster_name for each cluster. If not, run quorum.etcd.site with an
        option that names all members of the others, whose data is moved aside: {options}.
    same-names:
      reason: "the hosts are in different clusters, with members of the same name: {details}"
      remedy: Run with one inventory at a time (-i), or set a different etcd_cluster_name for each cluster.

  cluster-of-others:
    page: |
      A host would join a cluster whose members are mostly in no inventory of the run. A machine may have been taken
      from another cluster without having left it. Then remove its member with the inventory of that cluster. If the
      host is to join this cluster nevertheless, add the hosts of the others to the inventory, or name the new one: `-e
      etcd_replace_members=NAME`.
    reason: >-
      {subject} would join the cluster that {here} is in, and most of its members are in no inventory of this run:
      {others}
    remedy: >-
      If {here} is to leave that cluster, first run quorum.etcd.site with the other inventory and {leave}. If {subject}
      is to join it, add {join}.

  machine-shared:
    page: |
      A machine that is to reboot also runs an etcd that the run does not know, and that may belong to another cluster.
      Run without `--limit`, or add its member to the inventory. If it has an inventory of its own, run
      [`etcd-away --reboot`](operations.md#reboots-by-other-programs) on the machine, which asks all clusters there.
    reason: >-
      the machine of {subject} also runs an etcd that this run does not know ({others}), and its cluster was not asked
    remedy: >-
      Run without --limit, and add that member to the inventory. If it is in another inventory, run etcd-away --reboot
      on the machine, which asks all clusters there. If it may stop, set etcd_allow_downtime to true.

  machine-runs-ansible:
    page: |
      The only machine that is to reboot is the one on which Ansible runs, and the run would end with it. Or its member
      is stopped for a reboot that is yet to come. Reboot it with the command in the message.
    reason: "{subject} is the machine on which Ansible runs, and the run would end with its reboot"
    remedy: "Reboot it there as root: {command}"

  program-not-allowed:
    page: |
      SELinux is enforcing, and does not let systemd run programs with the label that etcd has, or would get where it is
      to be installed, as below `/srv`, `/data` and `/home`: the unit would fail with `203/EXEC`. Give the directory the
      label of programs with the commands in the message, or leave `etcd_release_dir` unset.
    reason: "SELinux does not let systemd run {program} on {subject}: {place} has the label {label}"
    remedy: >-
      As root there, run mkdir -p {directory} and restorecon -Rv {directory}. If the label stays, run semanage fcontext
      -a -t bin_t '{directory}(/.*)?' and the same again.

Data:
  log-beside-others:
    page: |
      The directory above the `wal-dir` of a container belongs to others, too. On a host with SELinux, the engine gives
      all of it a label for this container at each start, and other services lose access. Choose a directory of its own,
      as in the message. The log of a member that runs already moves there. If others have lost access, `restorecon -RF`
      on their directories gives it back.
    reason: "the container of {subject} would take {directory} from others with SELinux: {others}"
    remedy: Set wal-dir in its etcd_settings to {log}.d/wal.

  path-untrusted:
    page: |
      Another user can change the configuration directory, the release directory, a binary of etcd, or a directory above
      them. Root reads and runs files there, so this user could become root. A run corrects
      [what belongs to the service user](production.md#file-ownership), but not this path. Verify its content and give
      it to root, or choose other directories. If etcd needs to write there, keep the data and the WAL apart from the
      configuration and the binaries.
    reason: "{path} on {subject} {problem}, so another user could replace what root reads or runs"
    remedy: >-
      Verify its content, then run `chown -h root: {path}` and `chmod go-w {path}` there. If etcd or others must write
      to it, choose other directories for the configuration and the binaries.

  mount-missing:
    page: |
      A member is to get new data in a directory for which a file system is configured, but not mounted. The data would
      be hidden once it is, and the disk may have that of a member. Mount it and run again. If it is gone for good,
      remove it from `/etc/fstab`, or its mount unit.
    reason: "the new data of {subject} belongs into {path}, but {mounts} should be mounted there, and is not"
    remedy: Mount it. If there is no such file system any more, remove it from /etc/fstab, or its mount unit.

  member-data-lost:
    page: |
      A member's data was deleted or is not mounted. It is not started without data, as it could vote against its
      earlier votes. Mount or repair the disk. If the data is lost, run with `-e etcd_replace_members=NAME`. With
      [`etcd_replace_lost`](operations.md#replace-a-member-that-lost-its-disk), the message has the reason why the
      member was not replaced.
    member:
      reason: >-
        {loss}. It is member {member} and has joined the cluster before, so it must not start without its
        data{obstacles}
      remedy: >-
        If its data is on another disk or a missing mount, restore that and run again. If the data is lost, replace the
        member: {option}.
    quorum:
      reason: "{loss}"
      remedy: ""

  quorum-lost:
    page: |
      There is no quorum, and too few members have their data. Mount or repair the disks. If the data is lost, [restore
      the cluster](disaster.md).
    cluster:
      reason: >-
        the cluster has no quorum: only {count} of {size} members are known to have their data, and {needed} are needed
      remedy: >-
        Restore the missing disks and run again. If they are lost for good, run quorum.etcd.restore with -e
        etcd_restore=survivors, which keeps everything that is left, or with -e etcd_restore=latest.
    nothing-left:
      reason: "the cluster has no quorum: none of its {size} members is known to have its data"
      remedy: >-
        Restore the missing disks and run again. If they are lost for good, run quorum.etcd.restore with -e
        etcd_restore=latest.
    member:
      reason: "{subject} ({name}) has its data and {state}"
      remedy: ""

  data-of-another-member:
    page: |
      The host has the data of another member or cluster. To move it aside and let the host join as a new member, run
      with `-e etcd_replace_members=NAME`. If its cluster was restored later than the present one, as after a failover
      to [another data center](datacenters.md) that was silent meanwhile, the message also says how to keep that.
    listed:
      reason: >-
        {subject} has the data of member {member_id} of cluster {cluster_id} in {path}, but {name} is listed as
        {listed}
      remedy: >-
        The data is a removed member's or another cluster's. If that of {name} is on another disk, put it back. If not,
        replace the member: {option}. The present data is moved aside.
    newer:
      reason: >-
        {subject} has data of cluster {cluster_id} in {path}, which was restored later than the present one, and has
        accepted writes since
      remedy: >-
        To keep the newer cluster, start the others of its members: those of the present one make way then. To keep the
        present one, add {option}: what was only written to the newer one is moved aside.
    unlisted:
      reason: >-
        {subject} is not a member of this cluster, but has data of member {member_id} of cluster {cluster_id} in {path}
      remedy: "To add {subject} as a new member, name it: {option}. Its present data is moved aside."

  member-was-removed:
    page: |
      The host was removed from the cluster, and has no data. To let it join as a new member, run with `-e
      etcd_replace_members=NAME`.
    reason: "{subject} was removed from the cluster, and its data is missing ({path}){obstacles}"
    remedy: "To add {subject} as a new member, name it: {option}. Its present data is moved aside."

  data-copied:
    page: |
      Two hosts have the data of the same member, for example since one was made from an image of the other. Only one
      of them may run. To move the copy aside and let its host join as a new member, run with `-e
      etcd_replace_members=NAME`.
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
      The data is not readable. Run with `become: true`. If the disk is damaged, repair it or replace the member.
    reason: "the data of {subject} in {path} cannot be read: {problem}"
    remedy: >-
      If permissions are missing, run with become: true. If the disk is damaged, repair it, or stop the server and
      replace the member: {option}.

  data-dir-changed:
    page: |
      `etcd_data_dir` of a formed member has changed, and its data
      [cannot move there](operations.md#give-a-member-another-disk): there is too little space, other files are in the
      way, a file system is not mounted, or another tool still runs the server.
    reason: "the data of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Correct that, or set etcd_data_dir of {subject} to {path}.

  wal-dir-changed:
    page: |
      The same as `data-dir-changed`, for the setting `wal-dir`.
    reason: "the log of {subject} cannot move from {path} to {target}: {problem}"
    remedy: Correct that, or set wal-dir in the etcd_settings of {subject} back.

  first-start-differs:
    page: |
      An interrupted first start has left data that does not match the inventory. Set the hosts, their addresses and
      `etcd_bootstrap_token` to their previous values.
    reason: >-
      {subject} has data of an interrupted first start in {path} that does not match the variables: it is member
      {member_id} of cluster {cluster_id}{token}
    remedy: >-
      Set the hosts, etcd_address, etcd_peer_port and etcd_bootstrap_token back to what they were and run again. To
      start over instead, if nothing was ever written to that cluster, stop the service on the hosts that do not match
      and move their data directories aside (mv DIRECTORY/member DIRECTORY/.aside-member).

Adopting a cluster:
  no-server:
    page: |
      No host that was given to `quorum.etcd.adopt` runs etcd. Give the hosts of the members.
    reason: "no host runs an etcd server: {subject}"
    remedy: Give the hosts of the members with -i, as a list (-i 'HOST1,HOST2,') or as an inventory.

  not-root:
    page: |
      The settings of a running server can only be read as root. Add `--become`, or connect as root.
    reason: "{subject} was read without root, which cannot see the settings of another user's server"
    remedy: Add --become, or connect as root.

  several-servers:
    page: |
      A host runs several etcd servers. If they belong to several clusters, adopt one at a time: name its unit with
      `-e etcd_service=UNIT`, and a file with `-e etcd_inventory_file=FILE`. If they are members of the same cluster,
      give `quorum.etcd.adopt` an inventory with a host for each of them, which have the same `ansible_host`, and an
      `etcd_service` of their own.
    clusters:
      reason: "{subject} runs {count} etcd servers: {servers}"
      remedy: >-
        Adopt one cluster at a time, each to a file of its own: -e etcd_service={example} -e etcd_inventory_file=FILE.
    members:
      reason: "{subject} also runs {servers}, of which one may be member {member} ({peer_urls})"
      remedy: >-
        Give an inventory with a host for each server, all with the same ansible_host, and each with its etcd_service.

  server-without-unit:
    page: |
      A server was started from a shell or by a supervisor, or a systemd service runs several. Give it a systemd unit of
      its own first.
    reason: no systemd service runs the etcd server of {subject} alone
    remedy: Run it by a systemd unit of its own first.

  member-without-host:
    page: |
      The cluster has a member that runs on none of the given hosts. Add its host. If the member is gone for good,
      remove it with `etcdctl member remove`. For a cluster in two data centers, give the hosts of both.
    member:
      reason: member {subject} ({peer_urls}) runs on none of the hosts{absent}
      remedy: >-
        Add its host to those that you give with -i. If it is gone for good, remove the member (etcdctl member remove).
    voters:
      reason: "{subject} is a standby member in {datacenter}, and none of the hosts runs a voter that lists it"
      remedy: >-
        Add the hosts of the data center that serves to those that you give with -i. If that data center is lost, write
        the inventory yourself, with etcd_datacenter for all hosts, and run quorum.etcd.failover. If the member was
        removed, leave its host out.

  member-is-learner:
    page: |
      A learner is only adopted if it is a [standby member](datacenters.md) of this collection. Promote any other
      learner with `etcdctl member promote`, or remove it. Never promote a learner in a standby data center: with voters
      on both sides, the loss of either side can stop all writes.
    single:
      reason: member {subject} ({member_id}) is a learner, without a vote
      remedy: Promote it first (etcdctl member promote {member_id}), or remove it.
    datacenters:
      reason: >-
        member {subject} ({member_id}) is a learner but no standby member, in a cluster that is set up for two data
        centers. A join or a switchover was interrupted
      remedy: >-
        Remove it (etcdctl member remove {member_id}), and leave its host out. Add the host to the new inventory
        afterwards, with its etcd_datacenter.

  version-unsupported:
    page: |
      The collection runs etcd 3.4 to 3.7. Upgrade an older cluster first. A newer cluster needs a newer collection.
    reason: "{subject} runs etcd {version}"
    remedy: Supported are releases of {lines}. Upgrade an older etcd first. For a newer etcd, upgrade the collection.

  inventory-differs:
    page: |
      The inventory that `quorum.etcd.adopt` would write exists, and is not the same. `--diff` shows the differences,
      and `-e etcd_inventory_file=FILE` writes another file.
    reason: "{shown} exists, and differs from the running servers"
    remedy: It is never overwritten. To see the differences, add --diff. To write another file, add {other}.

  inventory-not-writable:
    page: |
      The inventory cannot be written. Set another path with `-e etcd_inventory_file=FILE`.
    reason: "{subject}: {problem}"
    remedy: Set another path with -e etcd_inventory_file=FILE.

  unmanaged-member-down:
    page: |
      There is data of a server that was not created by this collection and does not run. Its configuration is
      therefore unknown. Start it, and set `etcd_service` to the name of its unit. Or set another `etcd_data_dir`, or
      move the data aside.
    data:
      reason: "{subject} has the data of a member in {path}, but its server does not run"
      remedy: Start it ({command}). If it is no longer a member, leave the host out.
    listed:
      reason: member {member} ({peer_urls}) does not run on {subject}
      remedy: Start it. If it is gone for good, remove the member.
    denied:
      reason: "the server of {subject} cannot be read: {problem}"
      remedy: Add -e etcd_auth_password=PASSWORD, of the user root.
    unhealthy:
      reason: "the server of {subject} cannot be read: {problem}"
      remedy: A cluster is adopted while all of its members are healthy. Repair it first.
    unlisted:
      reason: >-
        {subject} has unmanaged data in {path} (member {member_id} of cluster {cluster_id}, no {config_dir}/etcd.env),
        and its server {state}: a member is only adopted while it is healthy, or while the others list it
      remedy: >-
        {remedy} To leave it alone, choose another etcd_data_dir. To discard it, stop its server and {move_aside}.

  adoption-differs:
    page: |
      An unmanaged member has a different name, different URLs or directories, or another owner than in the inventory.
      Set the variables to its present values ([how to adopt a cluster](takeover.md)). Only a reinstalled machine with
      its former data may have another address. The code also means that what runs a [member in a
      container](takeover.md#members-in-containers) could not hand it over.
    reason: "{subject} {state} and cannot be adopted: {reason}"
    remedy: "{remedy}"

  config-dir-taken:
    page: |
      `etcd_config_dir` has an `etcd.env` of another tool, as etcdadm writes it. The collection does not overwrite it.
      Set `etcd_config_dir` to another directory; `quorum.etcd.adopt` does so by itself.
    reason: "{config_dir}/etcd.env on {subject} is a file of another tool"
    remedy: Set etcd_config_dir to another directory, such as {directory}.

  local-cluster-in-use:
    page: |
      The host has an etcd that only listens on localhost, as from Debian's package, and contains keys. Other members
      cannot join it. Save the keys that you need, stop it, move its data aside, and run again. Or adopt it as a
      cluster of its own, with `etcd_address: localhost`.
    reason: >-
      {subject} already runs a separate etcd at localhost that has been written to, and other members could not reach
      it there (data in {path})
    remedy: >-
      Back up the data you need (etcdctl snapshot save FILE). Then stop and disable it (systemctl disable --now
      {service}), {move_aside}, and run again. To adopt it as a single member instead, set etcd_address to localhost
      and etcd_data_dir to {path}.

  adoption-before-upgrade:
    page: |
      The upgrade of an unmanaged cluster needs a raft snapshot. Adopt it with its present version first.
    reason: >-
      {subject} is not managed by this collection yet, and the upgrade to {new} needs a raft snapshot first, which only
      a managed server can take
    remedy: "Adopt it with its present version first: set etcd_version to a release of {old} and run."

Members that join, move or leave:
  quorum-would-be-lost:
    page: |
      A member cannot be removed or replaced, since too few of the others are healthy. Start them, or name fewer
      members.
    reason: "{subject} cannot {word}: only {healthy} of the {others} remaining voters are healthy"
    remedy: Restore the other members first, or name fewer members.

  last-voter:
    page: |
      The only voter cannot be removed. Let other members join first. To end the cluster, use `quorum.etcd.destroy`.
    reason: "{subject} cannot {word}: it is the only voter, and the cluster would be lost"
    remedy: Add other members first. To end the whole cluster, use quorum.etcd.destroy.

  members-down:
    page: |
      etcd does not add a member while others are down. Start, replace or remove them.
    reason: "{subject} cannot join: etcd adds no member to {count} voters while these are unhealthy: {down}"
    remedy: Start them first, or name them in etcd_replace_members or etcd_remove_members.

  learner-in-the-way:
    page: |
      The cluster has a learner without an available host, and no room for another one. Make its host available, or
      remove it with `-e etcd_remove_members=ID`.
    reason: "no member can be added: the cluster already has {count} of at most {places} learner(s): {details}"
    remedy: >-
      Make its host available, so that it is promoted, or remove it by its ID: -e etcd_remove_members={member_id}.

  learner-limit-unknown:
    page: |
      Members of a second data center join as learners, and a member that allows a single one would silently list fewer
      members than the others. Some could not be observed, so their limit is not known.
    reason: >-
      {subject} cannot stand by yet: {members} could not be observed, and may list a single learner only
    remedy: Make its host available, so that it restarts with another limit, and run again.

  datacenter-not-ready:
    page: |
      A data center only takes over if it is complete, healthy and up to date.
    members:
      reason: "{subject} cannot take over: {reasons}"
      remedy: Run quorum.etcd.site, which repairs what it can, and then this again.
    version:
      reason: >-
        {subject} cannot take over: {hosts} would not restart reliably afterwards, because of a bug in etcd before
        {version}
      remedy: Set etcd_version to {version} or newer, run quorum.etcd.site, and then this again.
    no-quorum:
      reason: "{subject} cannot take over: the cluster has no quorum that could hand over"
      remedy: >-
        Run quorum.etcd.site. If the other data center is lost, run quorum.etcd.failover with -e
        etcd_failover_to={subject}.

  lost-members-unfenced:
    page: |
      Members that were lost in a failover learn about it from the members whose addresses they know. Without any of
      these members, the lost data center would serve again when it returns.
    reason: >-
      {subject} did not rejoin after a failover or restore, and nothing would fence them once {witnesses} leave or
      change their addresses
    remedy: >-
      Bring the lost hosts back and run quorum.etcd.site without this change. If they are gone for good, erase their
      data and run with {option}.

  datacenter-not-lost:
    page: |
      `quorum.etcd.failover` is for a cluster whose serving data center is lost. While there is a quorum, use
      `quorum.etcd.switchover`, which loses nothing. If the link between the two data centers is broken, first stop the
      members that serve: a run that sees them stopped also has all that they knew.
    quorum:
      reason: "{subject} does not take over: the cluster has a quorum, as {hosts} shows"
      remedy: >-
        Run quorum.etcd.switchover with -e etcd_switchover_to={subject}. If the link between the data centers is broken,
        stop the members of the other one (quorum.etcd.stop with --limit), and run this again.
    excluded:
      reason: "{subject} does not take over: {hosts} {why}, and may serve"
      remedy: Run without --limit and serial. Hosts that cannot be reached may stay in the inventory.

  peer-url-taken:
    page: |
      A member's new peer URL is still that of another member. Change one of them to an unused address first, and run
      again for each.
    move:
      reason: "{subject} cannot move to {urls}: {holder} still has this peer URL at that point"
      remedy: >-
        Move one of the two to an unused address first (etcd_address or etcd_peer_port) and run, then set the desired
        addresses and run again.
    join:
      reason: "{subject} cannot join at {urls}: {holder} still has this peer URL at that point"
      remedy: >-
        If that member is moving, run without the new host first. If it is gone for good, remove it with
        etcd_remove_members. Otherwise give the new host a different address.

  join-version-differs:
    page: |
      Set the new member's `etcd_version` to a release of the cluster's minor version.
    cluster:
      reason: "{subject} cannot join with {after}: the cluster runs {line}"
      remedy: Set its etcd_version to a release of {line}, and upgrade it later.
    log:
      reason: >-
        {subject} cannot join with {after}: it could not read everything that members with {line} may send ({older})
      remedy: Set its etcd_version to a release of {line}, or upgrade the other members first.

  peers-would-lose-tls:
    page: |
      Peer URLs would change between http and https, or `etcd_settings` lack the certificates that members have, and
      members could not connect to each other meanwhile. Put the settings back, or change to TLS in two runs
      ([TLS](certificates.md#move-a-running-cluster-to-tls)).
    moving:
      reason: >-
        {subject} cannot switch to TLS for peers yet: {blind} run without peer-trusted-ca-file and could not connect to
        them
      remedy: >-
        First set peer-trusted-ca-file, peer-cert-file and peer-key-file on all members, keep http in listen-peer-urls,
        and run. Then change it to https and run again.
    losing:
      reason: >-
        {subject} would run without peer-trusted-ca-file and could not connect to {with_tls}, which still use TLS for
        peers
      remedy: Set peer-trusted-ca-file, peer-cert-file and peer-key-file as they were.

  authority-replaced:
    page: |
      The file of a certificate authority was replaced, and members would reject each other's certificates until all
      have restarted. Install a file with both authorities first, and run after each step
      ([TLS](certificates.md#change-the-certificate-authority)).
    restart:
      reason: >-
        {subject} could not reconnect to {others} after its restart, since their certificates do not match: {problem}
      remedy: >-
        Replace a certificate authority in three runs: first a file with both authorities, then the new certificates,
        then the new authority alone. Put the previous certificates back until the first run is done.
    loaded:
      reason: "{subject} has not loaded the present {outdated}"
      remedy: >-
        Replace a certificate authority in three runs: first a file with both authorities, then the new certificates,
        then the new authority alone. Put the previous certificates back until the first run is done.

  member-cannot-be-spared:
    page: |
      A member must restart, but the others have no quorum without it. Start the others, or set `etcd_allow_downtime:
      true`. Then there are no writes until it is healthy.

      A machine only reboots while all other members are healthy, as it may be away for long.
    others-down:
      reason: "{subject} must restart, but the cluster cannot spare it: {reason}"
      remedy: >-
        Restore the other members first, or set etcd_allow_downtime to true: writes then stop during the restart.
    too-few:
      reason: "{subject} must restart, but the cluster cannot spare it: {reason}"
      remedy: "Set etcd_allow_downtime to true: writes then stop during the restart."
    reboot:
      reason: "{subject} would reboot, but the cluster cannot spare it: {reason}"
      remedy: >-
        Run quorum.etcd.site to restore the other members. To reboot nevertheless, set etcd_allow_downtime to true:
        writes may then stop until the machine is back.

Versions:
  minor-version-skipped:
    page: |
      Downgrades go one minor version at a time. So do upgrades if the collection does not install etcd
      (`etcd_install: package` or `existing`), and restores. Set `etcd_version` to a release of the next minor version,
      or `etcd_install: release`, with which one run goes up to any version.
    up:
      reason: "{subject}: etcd cannot go from {before} to {after} in one step"
      remedy: >-
        Go one minor version at a time: first set etcd_version to a release of {next}. With etcd_install: release,
        quorum.etcd.site does that in one run.
    down:
      reason: "{subject}: etcd cannot go from {before} down to {after} in one step"
      remedy: >-
        If nobody means to go back, the inventory is older than the cluster: use the present one, or set etcd_version to
        a release of {old}. To go back, do it one minor version at a time: first set etcd_version to a release of
        {next}.

  member-not-upgraded:
    page: |
      An [upgrade over several minor versions](upgrades.md#over-several-minor-versions) needs all members, and one of
      them is unreachable, excluded from the run, not in the inventory, or stopped for a reboot. Bring it back and run
      for all hosts at the same time, without `--limit` and `serial`. If it is gone for good, remove it.
    reason: "{subject} would keep the cluster from the second step of the upgrade, since {reason}"
    remedy: >-
      Bring it back, and run for all hosts of the cluster at once. If the member is gone for good, remove it: {option}.

  release-too-old:
    page: |
      Upgrades to 3.6 need 3.5.26 or newer, and upgrades to 3.7 need 3.6.11 or newer. A run goes there first by itself,
      unless `etcd_upgrade_through` has an older release, or the collection does not install etcd.
    reason: "{subject}: {new} can only be installed over {floor} or newer, not over {before}"
    remedy: First go to {floor} or a newer release of {old}, with etcd_upgrade_through or etcd_version.

  downgrade-not-allowed:
    page: |
      `etcd_version` is older than the running version, as in a checkout from before an upgrade. To go back, take a
      backup, and set `etcd_allow_downgrade: true`. To revert an incomplete upgrade, this is not needed.
    reason: "{subject}: {after} is older than the running {old}, and downgrades are not allowed"
    remedy: >-
      If nobody means to go back, the inventory is older than the cluster: use the present one, or set etcd_version to a
      release of {old}. To go back, back up the cluster and set etcd_allow_downgrade to true.

  downgrade-not-supported:
    page: |
      Releases before 3.4.32 do not start with the data of 3.5. Choose a newer release of 3.4, keep the version, or
      restore a snapshot that was taken with the older one.
    reason: "{subject}: {after} is older than the running {old}, and etcd can only go back to {oldest} and newer"
    remedy: >-
      If nobody means to go back, the inventory is older than the cluster: use the present one, or set etcd_version to a
      release of {old}. To go back, set etcd_version to one of these, or restore a snapshot taken with {new}.

  downgrade-needs-quorum:
    page: |
      A downgrade needs a quorum. Start the cluster with its present version first.
    reason: "{subject}: {after} is older than the running {old}, and a downgrade needs a cluster with quorum"
    remedy: "Start the cluster with its present version first: set etcd_version to a release of {old}."

  downgrade-needs-member:
    page: |
      A downgrade needs all members, and one is down. Start it with its present version first.
    reason: "{subject} is down, and must run {old} before it can be downgraded to {new}"
    remedy: Start {service} there, or set its etcd_version to a release of {old} first.

  snapshot-needs-quorum:
    page: |
      3.7 cannot read log entries of older versions, and the necessary raft snapshot needs a quorum. Start the cluster
      with 3.6 first.
    reason: >-
      {subject}: {new} cannot read the older entries of the log in {path} (up to index {index}), and {old} can only
      take the snapshot that replaces them while the cluster has quorum
    remedy: >-
      Start it with {old} first: set etcd_version of {subject} to a release of it and run. The next upgrade takes the
      snapshot.

  address-before-upgrade:
    page: |
      The machine has a new address, and the upgrade needs a raft snapshot, which the previous version takes with its
      previous configuration. Change the address with the present version first, then upgrade.
    reason: >-
      {subject}: the upgrade to {new} needs a raft snapshot by {before} first, which can no longer listen on
      {addresses}
    remedy: "Change the address first: set etcd_version to a release of {old} and run. Then upgrade."

  log-not-checked:
    page: |
      The log was not searched for entries that the new version cannot read. Set `version` of the module
      `quorum.etcd.server_info` to the new version.
    reason: "{subject}: the log in {path} was not checked for compatibility with {new}"
    remedy: Pass the desired version to the module quorum.etcd.server_info.

  v2-data-left:
    page: |
      3.6 does not start with keys or write requests of the v2 API. [Copy and delete
      them](upgrades.md#data-of-the-v2-api) first.
    keys:
      reason: "{subject}: {path} contains keys made through etcd's v2 API, and {new} refuses to start with them"
      remedy: >-
        Go no further than {old} for now. Copy the v2 keys you need to the v3 API and delete them, set enable-v2 to
        false, and wait until clients have written more than snapshot-count times, so that the log has no v2 requests
        left. To check, stop the member and run etcdutl check v2store. If no client needs them, set v2-deprecation to
        write-only-skip-check instead (3.6.13 and newer): etcd then starts without checking.
    writes:
      reason: "{subject}: {path} contains writes made through etcd's v2 API, and {new} refuses to start with them"
      remedy: >-
        Go no further than {old} for now. Copy the v2 keys you need to the v3 API and delete them, set enable-v2 to
        false, and wait until clients have written more than snapshot-count times, so that the log has no v2 requests
        left. To check, stop the member and run etcdutl check v2store.

  v2-api-enabled:
    page: |
      A member still has `enable-v2`, and its requests would stop members with the new version. Set it to false on all
      members, and run with 3.5 first.
    reason: "{subject} runs with enable-v2, and v2 requests crash members that run {new}"
    remedy: First set etcd_version to {before}, take enable-v2 out of etcd_settings, and run. Then upgrade.

  upgrade-with-authentication:
    page: |
      etcd does not support the upgrade from 3.4 to 3.5 with authentication, nor the downgrade. Set the previous
      `etcd_version`, and [disable authentication](authentication.md#disable-authentication) first.
    reason: "{subject}: etcd does not support a change from {before} to {after} with authentication enabled"
    remedy: >-
      First run with the former etcd_version and -e etcd_auth=false. Then change the version with -e etcd_auth=false -e
      etcd_auth_user=, and run as usual afterwards.

TLS:
  clients-would-be-cut-off:
    page: |
      `etcd_tls` was changed to `true` although clients do not use TLS, or to `false` although they do. Set it to
      `optional` first, with which members support both. Change the clients, then set the final value
      ([TLS](tls.md#change-a-running-cluster-to-tls)).

      It is also refused if clients use TLS without a certificate, as they need one then. Give each application a
      certificate, and run once with `-e etcd_allow_downtime=true`.
    mode:
      reason: the clients of {subject} connect {served} TLS, and would be cut off
      remedy: >-
        First set etcd_tls to optional and run: members then serve both kinds of clients. Change the clients, and run
        with the final value. To cut them off, set etcd_allow_downtime to true.
    certificate:
      reason: the clients of {subject} need no certificate so far, and would be cut off without one
      remedy: Give each application a certificate first. Then set etcd_allow_downtime to true for one run.

  authority-missing:
    page: |
      Members trust a certificate authority that is not in `etcd_tls_dir`, or another controller has started to create
      the cluster. Copy the directory from that controller, or set `etcd_tls_dir` to it. Jobs of AWX or a CI system,
      which begin with a fresh checkout, can have the texts of its files in
      [`etcd_tls_authorities`](tls.md#the-directory-of-the-authorities). If the directory is lost, run once with `-e
      etcd_tls_new_authority=true`. If there is another one in its place, such as an old copy, move that aside first.

      If the members have certificates of another tool, keep these by leaving `etcd_tls` out, or [replace
      them](tls.md#replace-certificates-of-another-tool).
    directory:
      reason: "{location} a certificate authority that {state} {subject}"
      remedy: >-
        Copy the directory from where the cluster was first set up, or set etcd_tls_dir to it. A job that begins without
        files can have their texts in etcd_tls_authorities. If the directory is lost, {aside}run once with -e
        etcd_tls_new_authority=true.
    join:
      reason: >-
        {subject} cannot join yet: the members do not accept the new certificate authority, which the previous one has
        not signed
      remedy: >-
        Take {subject} out of the inventory and run, then add the hosts again. If a member's host was lost, name the
        member in etcd_remove_members in the first of these runs.
    chain:
      reason: >-
        {rejecting} accept members by the authorities in {path}, and no certificates in {subject} lead from the present
        authority to one of those
      remedy: Append those of its issuers below the root to {clients}.crt, and to {peers}.crt if there is one.
    untrusted:
      reason: "{subject} run without peer-trusted-ca-file, and would reject other members' new certificates"
      remedy: >-
        Leave etcd_tls out for now, and run. To change the certificates then, stop all members with the playbook
        quorum.etcd.stop, set etcd_tls to true, and run again.
    issuer:
      reason: >-
        {hosts} have certificates of the authority {issuer}, which is not the one in {subject}: members with these and
        members with new ones would reject each other
      remedy: >-
        To keep the present certificates, leave etcd_tls out and name them in etcd_settings. To replace them, put the
        authority's own certificate and key into {subject} as {name}.crt and {name}.key, and run again. Then run once
        with -e etcd_tls_new_authority=true.
    clients:
      reason: "{accepting} accept clients with certificates of authorities in {path}, which are not in {subject}"
      remedy: Put a copy of that file into {subject}/accepted.

  authority-changed:
    page: |
      The files in `etcd_tls_dir` changed during the run. Run again.
    reason: the certificate authorities in {subject} have changed since the plan was made
    remedy: Run again.

  clocks-differ:
    page: |
      The clocks of a host and of the controller differ by more than a day, so no new certificate would be valid for
      both. Correct the wrong one.
    reason: >-
      the clock of {subject} is {difference} {side} the controller's, so new certificates would not be valid for both
    remedy: Correct the clock that is wrong, for example with chrony, and run again.
