---
# The catalog of findings. The most urgent finding comes first. docs/reference/findings.md is generated from this file.
#
# page: the section in that document, which explains the cause and links to a guide.
# problem: a clause that a run prints between the name of a member or cluster and the evidence.
# remedy: what a run advises. The code fills in the values in braces.
# cases: the remedies that replace "remedy" in special situations, by name.
# about: "performance" if only the status measures the finding. All other findings are about protection.
# member_changes: the codes of the changes that carry out the remedy if a plan makes them on the member's host.
# cluster_changes: the codes of the changes that carry out the remedy on any host.

restore-pending:
  page: |
    A restore or a failover has failed after hosts had received the restored data, and the restored cluster has never
    had a quorum. The finding also names the previous cluster if its members serve again. Repeat the command, or
    [abandon the restore](../guides/disaster.md#abandon-a-failed-restore).

    With fencing, the restored members stop within seconds of the failure, or about two minutes after a run was killed.
    A pending restore decides nothing about a later restore: `etcd_restore=latest` chooses among the previous cluster's
    backups, and `survivors` prefers the previous cluster's data unless the pending restore was made from the same
    state.
  problem: a restore has not taken effect
  remedy: To complete the restore, repeat the command that has failed.
  cases:
    previous-serves: >-
      To complete the restore, repeat the command that has failed. To keep the previous cluster, {rejoin}.

restore-replaced:
  page: |
    Hosts have the data of a restore that has failed, but a later restore of the cluster has had a quorum. Do not repeat
    the restore. Name these hosts' members in `etcd_replace_members`, so that they join the later cluster.
  problem: hosts have the data of a failed restore that a later restore has replaced
  remedy: Do not repeat the restore, which would lose the later writes. To keep the later cluster, {rejoin}.

previous-cluster-running:
  page: |
    Members that a restore or a failover has left behind answer with a previous ID of the cluster. If they have a
    quorum, they accept writes that this cluster never sees. Stop them, and
    [let them join again](../guides/disaster.md#if-a-machine-comes-back). If the restore was only a drill on a former
    member's machine, leave them running, and name them in `etcd_remove_members` for the drill's inventory.

    The status only knows the [recorded members](../guides/fencing.md#the-record-of-left-behind-members), and has these
    limits:

    * A left-behind member that does not share a peer CA with the cluster, as after a CA rotation without strict
      fencing, is only reported as a server that cannot be identified.
    * Without surviving data, the recorded members are as old as the backup. A backup that is recovered from a copy of a
      data directory may list no members.
    * A snapshot without its description has no cluster ID. The status then recognizes the previous cluster only if that
      cluster still had its first members.
    * Without fencing, the status cannot tell another restore of the same cluster from an unrelated cluster. It only
      notes the unknown cluster ID.
  problem: members that a restore has left behind are running
  remedy: Keep clients away from these machines. {rejoin}

certificate-expired:
  page: |
    A certificate that the member presents has expired, so new connections fail. This can be its server certificate, its
    peer certificate, or a separate client certificate (`client-cert-file`, `peer-client-cert-file`).
    [Renew the certificate](../guides/tls.md#rotate-certificates).
  problem: a certificate has expired
  remedy: Run quorum.etcd.site, or replace the certificate if it is your own.
  cases:
    with-ca: >-
      Run quorum.etcd.site, which renews a self-signed CA in etcd_tls_dir. Replace any other CA certificate beforehand,
      by a renewed certificate with the same key and name.
  member_changes: [certificates]

member-data-differs:
  page: |
    A backup has compared the members, and their keys differ at the same revision. If a majority of the voters agrees,
    the finding names the other member. [Replace that member](../guides/disaster.md#a-member-has-corrupt-data). Without
    a majority, it is unknown which member is wrong, so replace none yet.

    A backup above 32 MiB examines only two members, unless they differ. Scheduled backups reach every voter, because
    the voters take turns.

    The finding ends when the member is replaced, or when the same host's next backup finds no difference.
  problem: a backup has found different data
  remedy: Clients may read wrong values. While all other voters are running, {steps}
  cases:
    undecided: >-
      Clients may read wrong values. It is unknown which member is wrong, so replace none yet. Once all voters are
      running, run quorum.etcd.backup with --limit {host}, which compares them again. If there is still no majority,
      compare the keys with `etcdctl get --consistency=s` on each member, or restore a verified snapshot.

open-to-anyone:
  page: |
    A member accepts clients without a certificate at an address other than loopback, and authentication is off. Or a
    member accepts peers without a certificate at such an address, which authentication does not prevent. If a firewall
    admits only trusted hosts, accept the finding. Proxies are not judged.

    The collection's [discovery service](../guides/discovery.md#the-discovery-service) has no TLS, so protect that
    service with a firewall, or retire it.
  problem: anyone on the network can read and write all keys
  remedy: Require client certificates with etcd_tls, beginning with the value optional, or set etcd_auth to true.
  cases:
    peers: >-
      Require certificates with etcd_tls, beginning with the value optional. With your own certificates, use https and
      peer-trusted-ca-file for the peers. Authentication does not protect the peer port.
    self-signed: >-
      Members with self-signed peer certificates cannot change to etcd_tls one at a time. Adopt any unmanaged member
      first. Then run quorum.etcd.stop -e etcd_stop=true, remove the TLS settings and the https URLs from etcd_settings,
      set etcd_tls to true, and run quorum.etcd.site. Applications then need certificates from the collection's CA.
    discovery-service: >-
      The discovery service ignores etcd_tls. Let a firewall admit only the members, as etcd_firewall does, and add
      open-to-anyone to the service's etcd_accepted_findings. Or remove the service with quorum.etcd.destroy, because
      only new clusters need it (docs/guides/discovery.md).

watches-open:
  page: |
    A run has reduced read access or revoked a certificate, and this member has not restarted since then. etcd only
    checks access when a watch begins, so a client that has lost its access may still receive new values. The quorum
    needed the member, the run was interrupted, or it did not include the member's host. See
    [Open watches](../guides/authentication.md#open-watches).

    If the finding names revoked certificates, the member or gRPC proxy does not use the current revocation list yet,
    and these certificates still have their full access there.
  problem: clients that have lost access may still receive new values
  remedy: Run quorum.etcd.site, which restarts the member. If the quorum needs it, add -e etcd_allow_downtime=true.
  cases:
    proxy: Run quorum.etcd.site, which restarts the proxy with the current revocation list.
  member_changes: [server-restart, proxy-restart, member-remove, server-remove]

revocation-incomplete:
  page: |
    The cluster has [revoked](../guides/revocation.md) certificates, but a port of its members does not check the list.
    Either the peers trust a CA that also signs the certificates of clients, or the etcd release ignores the list for
    gRPC because of `listen-client-http-urls`.
  problem: revoked certificates still have access
  remedy: >-
    Rotate the CA, which gives the peers their own CA: run quorum.etcd.site with all members and -e
    etcd_tls_new_authority=true.
  cases:
    ignored: >-
      Delete that setting, or upgrade to the newest release of etcd 3.5 or of a later minor version. Then run
      quorum.etcd.site.

revoked-key-accepted:
  page: |
    A [revoked](../guides/revocation.md) certificate has the same key as a certificate that is still valid, so whoever
    has that key keeps its access. Either a release up to 3.0.0 has made the revocation, or the valid certificate was
    not in this copy of the record at that time. No run revokes that certificate by itself, because the application may
    be using it.
  problem: the key of a revoked certificate still has access
  remedy: >-
    If the application is to keep its access, first run its task client_certificate with replace_revoked: true, and
    restart the application. Then add these serial numbers to etcd_revoked_certificates, and run quorum.etcd.site.

proxy-lacks-revocations:
  page: |
    A gRPC proxy that you run with the role `proxy` has missed a [revocation](../guides/revocation.md#grpc-proxies). The
    members only see the proxy's own certificate, so the revoked certificates have full access through the proxy. If the
    proxy's play has run elsewhere, update this copy of the CA directory.

    To list the revoked serial numbers, run `openssl crl -inform DER -noout -text -in /etc/etcd/tls/quorum-revoked.crl`
    on a member.
  problem: a gRPC proxy accepts revoked certificates
  remedy: >-
    After quorum.etcd.site, run the play of that proxy, with the revoked serial numbers in etcd_revoked_certificates.
    If the proxy is gone, run `{command}`.
  cases:
    unrecorded: >-
      After quorum.etcd.site, run the play of that proxy, with the revoked serial numbers in etcd_revoked_certificates,
      and without client-crl-file in proxy_settings.

member-without-host:
  page: |
    A voter has no host in the inventory, and the other members do not reach it. This happens when a dynamic inventory
    drops a terminated machine. The voter still counts for the quorum, so the cluster survives one failure less.
    [Replace the machine](../guides/membership.md#replace-a-dead-machine). With `etcd_remove_missing_members`,
    `quorum.etcd.site` removes such a voter without being told its name.

    While the voter stays, `quorum.etcd.site` fails after its other work, even if you accept the finding. A run that has
    observed all hosts also fails if it cannot tell whether the voter is up. No voter counts as without a host while an
    absent host matches no member.
  problem: a voter is down, and has no host in the inventory
  remedy: >-
    If the machine still exists, start it, and add its host to the inventory. If the machine is gone, add any new host
    to the inventory, and run quorum.etcd.site with {option}. If the new host has the member's data disk, leave out this
    option.

host-unreachable:
  page: |
    Ansible cannot connect to a host of the cluster, or to a DNS host that still answers the members. For a member, the
    finding says whether the other members still reach it, and how many voters are left. If the machine is lost,
    [replace it](../guides/membership.md#replace-a-dead-machine). Only `quorum.etcd.status` reports this finding.
  problem: Ansible cannot reach the host
  remedy: Start or repair the machine.
  cases:
    member: >-
      Start or repair the machine. If the machine is lost, replace its host in the inventory, and run quorum.etcd.site
      with {remove}. If the new host has the same name, use {replace} instead.
    no-member: Start or repair the machine. Or replace its host in the inventory, and run quorum.etcd.site.

dns-host-down:
  page: |
    A [DNS host](../guides/dns.md#choose-the-dns-hosts) is unreachable, runs no dnsmasq, or
    [does not answer the members](#nameserver-down). Start the machine or
    [replace it](../guides/dns.md#replace-a-dead-dns-host), and run `quorum.etcd.site`.

    The finding says whether the members still resolve their peers. If they do not, **restart no member until DNS works
    again**.
  problem: the DNS host does not respond
  remedy: If the machine is down, start it or replace it in the inventory. Then run quorum.etcd.site.

nameserver-down:
  page: |
    A nameserver that is not a DNS host of the inventory does not answer the members. Repair that nameserver, or give
    the members another nameserver. If it is the first nameserver,
    [new members may be unable to join](../guides/dns.md#while-a-nameserver-is-down).

    The host of each running member looks up a peer's name at each nameserver that its server uses. The host skips this
    test if `/etc/hosts` has the names of all peers, and skips the nameservers after a loopback address in
    `/etc/resolv.conf`.
  problem: a nameserver does not respond
  remedy: Repair that nameserver, or give the members another nameserver.

proxy-down:
  page: |
    The [proxy](../guides/discovery.md#more-hosts-than-members) on a host without a member is not running, so the
    clients that use it cannot connect. Run `quorum.etcd.site`, which starts the proxy.
  problem: the proxy is not running
  remedy: Run quorum.etcd.site, which starts the proxy.
  member_changes: [proxy-start, proxy-remove]

peer-name-unresolved:
  page: |
    The member cannot resolve the name in the peer URL of another member, because the name is unknown, or because no
    nameserver answers within 12 seconds. If the name disappears at each boot, check whether a tool such as cloud-init
    rewrites `/etc/hosts`. If other members resolve the name, check the nameservers in this host's `/etc/resolv.conf`.
    With `dnsmasq_manage_resolv_conf: true`, a run of `quorum.etcd.site` that includes the host repairs that file.

    This finding and the next two can appear
    [although all members are healthy](../guides/plan.md#connections-between-members). Repair the connection before you
    restart a member. The host of each running member connects to every other member, with the resolver, the network and
    the peer certificates of its server. A failed connection to a member that is down, or that may be down, is not a
    finding.
  problem: the name of a peer has no address
  remedy: "{link_remedy}"

peer-unreachable:
  page: |
    The member cannot open a connection to the peer URL of another member, although that member is running. Usually, a
    firewall blocks the [peer port](../guides/production.md#firewall), the name resolves to a wrong address, or the
    other member listens on another address.
  problem: new connections to a peer fail
  remedy: "{link_remedy}"

peer-tls-failed:
  page: |
    The member reaches another member, but one of the two rejects the other's peer certificate. The certificate may have
    expired, be valid for another host, or come from a CA that the other side does not trust. The test uses the files
    that are on disk now, so it also finds a faulty renewal.

    The finding also appears if a server answers with TLS at an `http` peer URL, or without TLS at an `https` peer URL.
    This happens if a change of `etcd_tls` was interrupted. Run `quorum.etcd.site` to complete the change.
  problem: new TLS connections to a peer fail
  remedy: "{link_remedy} If the collection manages the certificates, run quorum.etcd.site."
  cases:
    wrong-scheme: "{link_remedy}"
  member_changes: [certificates]

start-blocked:
  page: |
    The server is running, but [would not start again](../guides/plan.md#checks-before-a-member-stops), for example
    because a key has become unreadable. Repair the cause that the finding names before the member stops or its host
    reboots.

    A fault does not block the operation that may repair it. `quorum.etcd.site` corrects the owner of the data, and
    rewrites a masked unit. A reboot may bring back a listen address, a file system that is read-only or not mounted,
    and files in `/run` or `/tmp`.
  problem: the server would not start again
  remedy: "{advice} Without a repair, the member stays down after its next stop."
  cases:
    needs-restore: >-
      Stop no member, because too few voters could start again. Run quorum.etcd.backup now. Then pause the clients'
      writes, take another backup, and run {command}.

fencing-stopped:
  page: |
    The [host tool](files.md#the-host-tool) cannot run, or the unit `etcd-fence.service` is not running, so nothing
    would [stop the member](../guides/fencing.md) after a restore. systemd restarts the unit after a crash or a
    signal, but not after `systemctl stop`. No metric shows this state, so there is no alert for it.

    If systemd cannot begin the check before a start, for example because the data disk is not mounted yet, it repeats
    the whole start. If the Python interpreter of the last run is gone, the check and the watcher use a Python 3.8 or
    newer in `/usr/bin`.
  problem: fencing does not work
  remedy: Run quorum.etcd.site, which does not restart the member for that.
  cases:
    failing: Remove the cause that `journalctl --unit={unit}` shows. systemd retries every ten seconds.
  member_changes: [server-files, server-start, server-restart]

fencing-incomplete:
  page: |
    A member cannot identify the server at another member's address, cannot resolve that member's host name, or sees
    that a left-behind member still serves. With strict fencing, repair this before the whole cluster next has to start,
    because its voters may then [wait](../guides/fencing.md#a-voter-that-waits).
  problem: fencing is incomplete
  remedy: >-
    Repair that member's host. If the cluster has a quorum without that member, you can instead stop the member
    permanently, and run quorum.etcd.site with -e etcd_remove_members=NAME. If a current member has taken its name, give
    its address instead.

member-crashing:
  page: |
    systemd has restarted the server at least three times in the last 24 hours, because the server has exited by itself
    or was killed. Planned restarts do not count, and neither do failed attempts before the first successful start. With
    Docker, systemd cannot tell these attempts from crashes. Find the cause with `journalctl --unit=etcd`. After the
    repair, `systemctl reset-failed etcd` or any planned restart ends the finding.
  problem: the server keeps crashing
  remedy: >-
    Remove the cause that the server's log shows. Run `journalctl --unit={service}` on its host to see the log, and
    after the repair `systemctl reset-failed {service}` to reset the count.

unit-disabled:
  page: |
    The collection's unit is not enabled, so the member will not return after a reboot. Run `quorum.etcd.site`, which
    enables the unit without a restart. Unmanaged servers are not judged.
  problem: the server will not start after a reboot
  remedy: Run quorum.etcd.site, which enables the unit.
  member_changes: [server-files, server-start, server-restart, member-remove, server-remove]

database-nearly-full:
  # yamllint disable rule:line-length
  page: |
    A member's database file has reached 80 % of `quota-backend-bytes`. At 100 %, etcd raises the alarm
    [`NOSPACE`](../guides/disaster.md#the-database-is-full-nospace), which replaces this finding.

    | Cause | Remedy |
    |---|---|
    | Unused space: less than 70 % of the quota is in use | Run `quorum.etcd.defragment`. |
    | Nothing compacts the history | Set `auto-compaction-retention`. After the first compaction, run `quorum.etcd.defragment`. |
    | Current keys or recent revisions | Raise the quota, or [find what fills the database](../guides/inspection.md#find-what-fills-the-database). |

    etcd does not report the size of the history, so the finding estimates the cause from the numbers of keys and
    revisions.
  # yamllint enable rule:line-length
  problem: the database is nearly full
  remedy: At 100 %, etcd rejects writes. {advice}

data-in-memory:
  # yamllint disable rule:line-length
  page: |
    A directory that the member needs for a restart is on a file system in memory: a tmpfs such as `/run`, a ramfs, a
    RAM disk, or an overlay that writes to such a file system. A directory in `/tmp` counts too, because many systems
    empty `/tmp` when they boot.

    | Directory | After a reboot | Remedy |
    |---|---|---|
    | The data directory or the WAL | The member has lost its data. A power failure of all hosts erases all keys. | [Move the data](../guides/membership.md#give-a-member-another-disk) to a disk. |
    | etcd's binaries | The member cannot start. | Change `etcd_release_dir` or `etcd_release_path`. |
    | `etcd_config_dir` | The member cannot start. | Copy the files to a disk, and mount that disk at the same path. |
    | Your own certificates, keys, revocation lists and token keys, or a container's mounted log directory | The member cannot start, unless another service provides the files at each boot. | Move the files, and change `etcd_settings` or `etcd_container_mounts`. |

    For an unmanaged server, or a server that runs from a Procfile, only data in memory is reported. Other log
    directories need no finding, because the unit creates them at each start. New revocation lists, token keys and
    container mounts are examined once the server uses them.

    Plans show this finding and [disk-space-low](#disk-space-low) as notes, for the directories that the members will
    use after the run.
  # yamllint enable rule:line-length
  problem: its files are in temporary storage
  remedy: Set etcd_data_dir, and any wal-dir in etcd_settings, to a permanent directory, and run quorum.etcd.site.
  cases:
    binaries: Set etcd_release_dir, or etcd_release_path, to a permanent directory, and run quorum.etcd.site.
    configuration: A run cannot move etcd_config_dir. Copy its files to a disk, and mount that disk in its place.
    named-files: >-
      Move these files to a permanent directory, correct etcd_settings or etcd_container_mounts, and run
      quorum.etcd.site. If another service provides the files at each boot, add data-in-memory to
      etcd_accepted_findings.

disk-space-low:
  page: |
    The file system of the data directory or the WAL has less free space than the member needs. etcd exits if it cannot
    write, and may have worked until then without an error. The finding says how much of that file system the backups
    hold, and which snapshots you can delete. Free some space, or
    [give the member another disk](../guides/membership.md#give-a-member-another-disk).

    Each file system needs free space for the parts that it holds:

    * **The WAL** needs `max-wals` + 2 files of 64 MB, less the present files, but at least one file. etcd keeps
      `max-wals` files (5 by default), allocates the next file in advance, and deletes old files only every 30 seconds.
    * **The database** needs the size of the largest database of the member or any voter, plus 16 MiB. etcd writes a
      snapshot from the leader, or a defragmented copy, next to the database. The file grows in steps of 16 MiB.
    * **A new database** needs that size once more, because a join, a restore or a move to another file system first
      has to write the database.

    With the default settings, a member of a new cluster therefore needs 443 MiB. This minimum includes neither growth
    of the database up to its quota, nor other members or backups on the same disk. etcd also keeps all WAL files since
    its last raft snapshot, which can be more than `max-wals` if values are large. To size a disk, follow the
    [production checklist](../guides/production.md#size-the-disks).
  problem: disk space is low
  remedy: Free or add space there, or choose a larger disk with etcd_data_dir or with wal-dir in etcd_settings.
  cases:
    backups: >-
      Free or add space there, or choose a larger disk with etcd_data_dir or with wal-dir in etcd_settings. With a
      shorter etcd_backup_keep, the backups take less space.{deletion}

data-in-volume:
  page: |
    The member's data is inside a Docker or Podman volume, which `volume prune` can delete even while the member runs.
    [Move the data](../guides/membership.md#give-a-member-another-disk) to a directory outside the volumes.
  problem: a container engine could delete the data
  remedy: Set etcd_data_dir to a directory outside its volumes, such as /var/lib/etcd, and run quorum.etcd.site.

backup-not-stored:
  page: |
    The host's last upload to the restic repository failed. Repair the repository, or correct `etcd_backup_restic` and
    run `quorum.etcd.site`. The finding ends with the next successful upload from that host.
  problem: the last upload to the repository failed
  remedy: >-
    Correct etcd_backup_restic and run quorum.etcd.site, or repair the repository. The host's next upload tries again.
  member_changes: [backup-repository, backup-credentials, backups-end]

repository-no-snapshot:
  page: |
    The repository has no snapshot of the cluster, and WAL archives alone cannot be restored. The members
    [upload a snapshot themselves](restic-repository.md#start-a-new-repository).
  problem: nothing can be restored from the repository
  remedy: Run quorum.etcd.backup.

repository-unreadable:
  page: |
    During the latest upload, restic [could not read](restic-repository.md#unreadable-entries) or list some entries of
    the repository.
  problem: the repository is not pruned, and a restore from it would stop
  remedy: Repair the storage or its permissions. If an entry is damaged, delete its file below snapshots/ there.

backup-stopped:
  page: |
    The backup timer or the WAL archiver is stopped or disabled. Run `quorum.etcd.site`, which starts both. After a
    boot, the archiver also waits until etcd has started, which needs a quorum. In that case, resolve the other findings
    first.

    The status also reports a running voter that has `etcd_backup_every` but no timer, for example after an interrupted
    restore. No other member takes the snapshots that are due in that voter's turns. `quorum.etcd.site` installs the
    timer.
  problem: scheduled backups are not running
  remedy: Run quorum.etcd.site.
  member_changes: [backup-units, backups-end]

backup-login-rejected:
  page: |
    Authentication is on, and etcd rejects the password or the certificate of the member's scheduled backups. Usually,
    somebody has enabled authentication or changed the password with `etcdctl`. Set
    [`etcd_auth_password`](../guides/authentication.md#the-user-that-playbooks-log-in-as), and run `quorum.etcd.site`. A
    login by certificate is only tested on hosts that have the gRPC client.
  problem: scheduled backups cannot log in
  remedy: Set etcd_auth_user and etcd_auth_password to a user with the role root, and run quorum.etcd.site.
  cases:
    unmanaged: Run the module quorum.etcd.backup_schedule with the name and password of a user with the role root.

backup-failed:
  page: |
    The member's last scheduled backup failed, and no other member has taken a snapshot since then. Find the cause with
    `journalctl --unit=etcd-backup` on that host, and run `systemctl start etcd-backup` after the repair. A run that
    ends an outage of the member or of the cluster repeats the failed snapshot by itself.
  problem: the last scheduled backup failed
  remedy: Remove the cause, and start that unit again with systemctl.
  member_changes: [backup-repeat]

backup-damaged:
  page: |
    A host's latest snapshot does not match its checksum. Delete the file that the finding names, and take a new
    snapshot with `quorum.etcd.backup`. If the damage recurs, check the disk.
  problem: a snapshot is damaged
  remedy: Remove the file, and run quorum.etcd.backup.

backup-overdue:
  page: |
    The latest snapshot on the hosts, or the end of their WAL archives, is older than three intervals
    (`etcd_backup_every` or `etcd_backup_log_every`), and older than 15 minutes. Find the cause with
    `journalctl --unit='*-backup*'` on the members.

    The time counts from the last restore or change of the schedule, so a first backup that is still due is no finding.
    Because members take turns, each host whose backups are unknown adds three intervals.
  problem: the backups on the hosts are overdue
  remedy: Run `journalctl --unit='*-backup*'` on the members, and remove the cause of the failed backups.

backup-unverified:
  # yamllint disable rule:line-length
  page: |
    Snapshots are taken, but none has been [verified](../guides/backup.md#how-a-snapshot-is-verified)
    within the limit of [backup-overdue](#backup-overdue). Their checksums are correct, but they may not restore, or may
    have the data of a damaged member. The finding quotes the reason for the latest snapshot:

    | Reason | Remedy |
    |---|---|
    | No test restore, or no space for the data of another member | Provide [space](../guides/backup.md#disk-space). |
    | Lack of memory | Provide [more memory](../guides/backup.md#memory). |
    | No other voter has returned its data | Start the other voters, and let each voter reach their client URLs. A loopback URL, or a URL that several voters share, does not count. |
    | The members have discarded the history | Compact less often than a backup takes. |
    | A member has other data | See [member-data-differs](#member-data-differs). |

    A member's hash replaces a second snapshot only if the hash blocks writes for at most half a second.

    The next verified snapshot ends the finding. To take it now, run `quorum.etcd.backup`.
  # yamllint enable rule:line-length
  problem: the snapshots stay unverified
  remedy: >-
    Free space for the test restore if it is lacking, and let each voter reach the client URL of another voter. Then run
    quorum.etcd.backup.
  cases:
    memory: Give the voters' hosts more memory, or move other programs to other machines. Then run quorum.etcd.backup.

repository-overdue:
  page: |
    The latest state that is [proven to be restorable](../guides/backup.md#verify-backups) from the repository exceeds
    the limit of [backup-overdue](#backup-overdue). Look for
    [failed or slow uploads](restic-repository.md#when-an-upload-fails-or-is-slow) in the same journal.
  problem: the backups in the repository are overdue
  remedy: Run `journalctl --unit='*-backup*'` on the members, and remove the cause of the failed or slow uploads.

backup-disk-too-small:
  page: |
    At the present sizes of the database and the WAL archive, the schedule needs
    [more space](../guides/backup.md#disk-space) than the file system of `etcd_backup_dir` has. The member keeps
    running, but its backups will stop or go unverified. Enlarge that file system, or choose another file system. If a
    shorter `etcd_backup_keep` or a [repository](../guides/backup.md#store-backups-off-site-with-restic) is enough, the
    finding says so. If the next snapshot already lacks room, it also names the snapshots that you can delete. `site`
    judges the schedule in the inventory, and the status judges the installed schedule.

    The forecast adds up what the member cannot delete, but not the future needs of other clusters on the file system:

    * The member's share of the snapshots, and one more verified snapshot. With a repository, only two snapshots count,
      and `site` prints a note if the other snapshots do not fit. Present snapshots count if they need more space.
    * The WAL archive. An archive that is younger than its retention is extrapolated with its median growth in its last
      3 to 24 whole hours.
    * The space for the next verified snapshot.

    Scheduled backups leave the free space of all members that the collection manages on the file system, and the
    datasets of a ZFS pool count as one file system. The daily snapshot also leaves a fifth of the file system free, at
    most 5 GiB, for other programs. With too little space, the backup gives way:

    * A snapshot needs one copy of the voters' largest database, or it fails.
    * Its test restore needs a second copy, and 160 MiB for a WAL, or the snapshot is not verified.
    * The comparison of a snapshot above 32 MiB needs a third copy, or it may be skipped.
    * The next piece of the WAL archive needs 16 MiB. The piece waits for up to two minutes, unless the disk is
      completely full. Then archiving pauses, which can leave a gap.
    * An upload to a repository on the member's file system needs the size of the snapshot or piece, or it fails.

    A verification, an upload and the snapshots of a version change may use the space for a restore.
  problem: the scheduled backups will not fit
  remedy: >-
    Enlarge that file system, or set etcd_backup_dir to a larger file system and run
    quorum.etcd.site.{alternatives}{deletion}

backup-metrics-missing:
  page: |
    The member's host lacks `etcd_backup_metrics_dir`, although another member's host has that directory. Usually, a
    machine was replaced, and the new machine has no
    [node_exporter](../guides/monitoring.md#backup-and-certificate-metrics). Its backups run, but no alert covers them
    or the member's certificates.
  problem: its backups and certificates have no metrics
  remedy: Install node_exporter on its host, as on the other members' hosts.

ca-key-missing:
  page: |
    The [CA directory](../guides/tls.md#the-ca-directory) has the CA certificates, but lacks a key. Git ignores keys
    that are not [encrypted](../guides/tls.md#encrypt-the-ca-keys-with-ansible-vault), so another clone may have their
    only copy. Without the keys, a run can neither add a member nor revoke a certificate, and a restore on empty
    machines needs [new CAs](../guides/tls.md#if-the-ca-directory-is-lost). Accept the finding on a controller that
    only monitors the cluster. CAs in `etcd_tls_authorities` cause no finding.
  problem: no certificate can be issued or renewed
  remedy: >-
    Copy the keys from a backup, or from the controller that has created them. If they are lost, rotate the CA with
    quorum.etcd.site -e etcd_tls_new_authority=true.

ca-key-locked:
  page: |
    The run's vault password does not decrypt the CA keys, usually because a change of the password has missed them.
    [Rekey](../guides/secrets.md#change-the-vault-password) the keys before a certificate needs a renewal.
  problem: no certificate can be issued or renewed
  remedy: Run ansible-vault rekey on these files while you still know the previous vault password.

certificate-expiring:
  page: |
    One of [the member's certificates](#certificate-expired) expires within 30 days.
    [Renew the certificate](../guides/tls.md#rotate-certificates) before then.
  problem: a certificate expires soon
  remedy: >-
    Run quorum.etcd.site before then, which renews the collection's certificates. If the certificate's path is in
    etcd_settings, you must renew the certificate yourself.
  cases:
    with-ca: >-
      Run quorum.etcd.site, which renews a self-signed CA in etcd_tls_dir. Replace any other CA certificate beforehand,
      by a renewed certificate with the same key and name.
  member_changes: [certificates]

application-certificate-expiring:
  page: |
    The newest [recorded](ca-directory.md#the-record-of-issued-certificates) certificate of an application has expired,
    or expires within 30 days. [Issue it again](../guides/applications.md#add-an-application). If it was renewed
    elsewhere, update this copy of the CA directory. If the application is gone, delete the directory that the finding
    names.
  problem: an application needs a new certificate
  remedy: >-
    Run the application's task quorum.etcd.client_certificate. The record may be stale, if the certificate was renewed
    from another clone or by a job. To forget the application, run `{command}`.

ca-rotation-unfinished:
  page: |
    The members still trust a previous CA, and accept every certificate that it has signed.
    [Finish the rotation](../guides/tls.md#rotate-the-ca).
  problem: a CA rotation is unfinished
  remedy: >-
    Once quorum.etcd.site has succeeded on all members, and all applications have new certificates, remove any
    previous-ca.crt there, and run quorum.etcd.site again.
  cluster_changes: [ca-distrust]

discovery-service-down:
  page: |
    A host of the group `etcd_discovery` is unreachable, or its server is stopped or unhealthy. Running clusters are not
    affected, so you can also [retire the service](../guides/discovery.md#retire-the-discovery-service). Only
    `quorum.etcd.status` reports this finding.
  problem: the discovery service does not respond
  remedy: Start the machine and run quorum.etcd.site, or delete the group etcd_discovery to retire the service.

release-has-bugs:
  page: |
    A member runs an etcd release with a [known bug](../guides/upgrades.md#known-bugs) that can lose data or bypass
    access control. [Upgrade](../guides/upgrades.md#upgrade) to the release that the finding names.
  problem: the etcd release has a known serious bug
  remedy: Set etcd_version to that release, and run quorum.etcd.site.

tls-setting-ineffective:
  page: |
    The member runs with a TLS setting, such as `client-cert-auth`, for a port that has no `https` URL. Use `https` for
    that port, or remove the setting.
  problem: TLS settings have no effect
  remedy: Use https in these URLs, or remove the settings from etcd_settings.

open-files-high:
  about: performance
  page: |
    The member uses more than 80% of its limit for file descriptors (open files and connections). etcd reserves 150
    descriptors for internal use. If clients use up the rest, new clients must wait until a connection closes. Run
    `ss -tnp` on the member's host to look for clients that leak connections. If the member runs in Docker or Podman,
    you can raise the `nofile` limit in `etcd_container_limits`.
  problem: the server is close to its limit of open files
  remedy: Reduce the connections of the clients that have the most, or raise the limit of the service.

memory-high:
  about: performance
  page: |
    More than 90% of the machine's RAM, or of the memory limit of etcd's service or container, is in use. Caches do not
    count as used memory. If the memory runs out, the kernel's OOM killer can kill etcd.
  problem: memory is almost used up
  remedy: Give it more memory, or move other programs to other machines.

processors-busy:
  about: performance
  page: |
    etcd's threads spend more time waiting for a CPU than running. This slows down every request and delays heartbeats,
    so followers may elect a new leader. Use `top` to look for other busy processes on the machine, and check for limits
    such as systemd's `CPUQuota`.

    A shortage of CPU makes even a fast disk appear slow. While a member is short of CPU, `quorum.etcd.status` therefore
    multiplies its latency limits for [disk-slow](#disk-slow) by five.
  problem: the CPUs are busy
  remedy: Give it more CPUs, or move other programs to other machines.

package-scripts:
  page: |
    Updating or removing the distribution's etcd package
    [can stop the member](adoption.md#what-other-tools-do-to-members), and delete its data or binary. Run
    `quorum.etcd.site`, which protects the member from most packages.
  problem: a package could stop the server, or delete its data or binary
  remedy: >-
    Run quorum.etcd.site, which prevents that. If the package is still reported, see
    docs/reference/adoption.md, under "What other tools do to members".
  member_changes: [server-files, server-start, server-restart]

disk-slow:
  about: performance
  page: |
    The disk's fsync latency, which delays every write, is too high. etcd [needs](https://etcd.io/docs/v3.6/faq) 99% of
    the writes to its write-ahead log (WAL) to finish within 10 ms, and 99% of its database commits within 25 ms.
    Network storage, spinning disks and disks shared with busy applications are often slower. Use an SSD, or
    [move the WAL to a dedicated disk](../guides/membership.md#give-a-member-another-disk).

    The measurement can miss a slow disk on an idle member. With fewer than 100 writes in two seconds, it uses all
    writes since etcd started, but only if there were at least 1,000, and the start was within 24 hours.

    `quorum.etcd.site` briefly tests the disk before a member's first start, and warns if it is slow. For a longer test,
    use fio:

    ```console
    $ fio --rw=write --ioengine=sync --fdatasync=1 --size=22m --bs=2300 --directory=/var/lib --name=etcd-test --unlink=1
    ```
  problem: the disk is slow
  remedy: Give etcd a faster disk, or a dedicated disk.

peer-address-missing:
  page: |
    The member connects to its peers from an address that is not in its peer certificate, such as a
    [floating address](../guides/tls.md#floating-addresses). The cluster usually keeps working over the connections in
    the other direction, but the member cannot send a snapshot to a new or lagging member. Run `quorum.etcd.site`, or
    add the address to your own peer certificate.
  problem: other members reject the member's connections
  remedy: Run quorum.etcd.site, or add the address to your own peer certificate.
  member_changes: [certificates]

network-slow:
  about: performance
  page: |
    The round-trip time between two members is longer than `heartbeat-interval`, which is 100 ms by default. Followers
    may then assume that the leader has failed, and start an election.
    [Raise the heartbeat interval and the election timeout](../guides/production.md#tune-for-a-slow-network).
  problem: the network between members is slow
  remedy: Set heartbeat-interval to more than the round trip, and election-timeout to ten times as much.

leader-unstable:
  about: performance
  page: |
    The leader has changed more than three times in the last hour. Writes fail during each election. Planned restarts of
    the leader also count as leader changes. Otherwise, look for [disk-slow](#disk-slow), [network-slow](#network-slow)
    and [processors-busy](#processors-busy), which delay the heartbeats.
  problem: the leader often changes
  remedy: Look for a slow disk or network, and for busy CPUs on the leader. Changes are counted for an hour.

member-lags:
  about: performance
  page: |
    The member applies writes too slowly. One second after the leader has reached a Raft index, the member is still more
    than 100 entries short of that index. Normal (linearizable) reads from this member are slow, and serializable reads
    return outdated values. Give the member the same disk, network and CPUs as the other members. For a standby member,
    check the link between the data centers.
  problem: the member lags behind the leader
  remedy: Give it the same disk, network and CPUs as the other members.

clock-differs:
  about: performance
  page: |
    The member's clock differs from the clocks of the other members by more than one second. Certificates may then
    appear invalid, and timestamps in logs are misleading. Synchronize the clocks, for example with chrony or
    systemd-timesyncd.
  problem: the clock differs
  remedy: Synchronize the clocks of all members, for example with chrony.

history-kept:
  about: performance
  page: |
    Nothing compacts the cluster's history: there are more than 100,000 old revisions, `auto-compaction-retention` is
    not set, and no client has requested a compaction for more than a day. etcd keeps all old values of keys until a
    compaction, so the database grows until it is [full](../guides/disaster.md#the-database-is-full-nospace).
    An existing cluster does not get [the default compaction](../reference/settings.md#compaction). A plan has a note
    with this code as soon as a member runs without compaction, unless `etcd_settings` has `auto-compaction-retention`.
  problem: the history is not compacted
  remedy: Set auto-compaction-retention, for example to 1h.

versions-differ:
  about: performance
  page: |
    The members run different versions of etcd, usually because an upgrade was not finished.
    [Finish it](../guides/upgrades.md#without-etcd_version) with `etcd_version` set.
  problem: members have different versions
  remedy: Set etcd_version to the version that all members should have, and run quorum.etcd.site for all members.

settings-differ:
  about: performance
  page: |
    The members have different values for the heartbeat interval, the election timeout, the database quota, request size
    limits or automatic compaction. The cluster's behavior then depends on which member is the leader, and on which
    member a client connects to.

    If somebody has changed a value by hand, the next run of `quorum.etcd.site` reverts it. To keep the value, first put
    it into `etcd_settings`.
  problem: members have different settings
  remedy: >-
    Put the values that you want into etcd_settings for all members, and remove any such settings from the unit's
    drop-ins. Then run quorum.etcd.site, which reverts manual changes to etcd.env.
