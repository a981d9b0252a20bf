---
# What is wrong with variables, settings and files on the controller, and what to do about it. Values in braces come
# from the checks. A variable with several errors has a name for each case; what applies to several variables has a word
# of its own.

account:
  problem: "{name!r} is not a valid account name."
  remedy: >-
    Use up to 31 letters from a to z, digits, dots and dashes, and begin with a letter. Numeric IDs are not supported.

alerts:
  problem: alerts is not what Alertmanager sends.
  remedy: "Use {{{{ event.payload.alerts | tojson | urlencode }}}}."

authority:
  early:
    problem: "The authority in {path} is valid only from {begin:%Y-%m-%d %H:%M} UTC on."
    remedy: Correct the controller's clock if it is wrong.
  expired:
    problem: "The authority in {path} expired on {end:%Y-%m-%d}."
    remedy: >-
      Renew its certificate with the same key and name, as `openssl x509 -signkey` does. Or run once with -e
      etcd_tls_new_authority=true on a machine that keeps etcd_tls_dir. If there is a previous-ca.crt in it, move the
      directory aside first.
  names:
    problem: "The authority {name} may not sign certificates for {rejected} (name constraints)."
    remedy: Use an authority that may.
  no-certificate:
    problem: "{path} cannot be used: {error}."
    remedy: Put a certificate there, in PEM or DER format.
  none:
    problem: "{path} is not the certificate of an authority."
    remedy: Put the authority's own certificate there.
  other-key:
    problem: "The private key beside {path} belongs to another certificate."
    remedy: Restore the key. If the file has several certificates, put the one of the key first.
  rejected:
    problem: "Members would reject certificates of the authority in {path}: {problem}."
    remedy: "Use another authority, or keep certificates of your own: then leave etcd_tls out."
  unreadable-key:
    problem: "The private key of {path} cannot be read: {error}."
    remedy: It must be in PEM format without a password of its own; Ansible Vault may encrypt the file.

auto-compaction-retention:
  problem: "{retention!r} is a duration, but the mode revision needs a number of revisions."
  remedy: Set the number of revisions to keep, or set auto-compaction-mode to periodic.

certificate:
  problem: has https URLs, but {certificate} is not set.
  remedy: Set {certificate} and {key}, too.

checkpoints:
  problem: cannot persist lease checkpoints, since they are disabled.
  remedy: Enable {other}, too.

choice:
  problem: "{value!r} is not a valid value."
  remedy: "Choose one of: {choices}."

cipher-suites:
  problem: cannot be configured with tls-min-version TLS1.3.
  remedy: "Remove it: the suites of TLS 1.3 are fixed."

control-characters:
  problem: contains control characters.
  remedy: Remove them.

dir:
  hidden:
    problem: "{directory} is not visible to the unit that takes the snapshots (PrivateTmp)."
    remedy: Use a directory elsewhere, such as one in /var/backups.

directory:
  container:
    problem: "{path!r} cannot be mounted into a container."
    remedy: Use only letters from a to z, digits, dots, dashes, underscores and slashes.
  hidden:
    problem: "{path} is in {hidden}, which is not visible to the unit (ProtectHome, PrivateTmp)."
    remedy: Use a directory elsewhere, such as one in /var/lib.
  relative:
    problem: "{path!r} is not a normalised absolute path."
    remedy: Begin it with /, and do not use //, /./ or /../ in it.
  root:
    problem: "{path!r} is the root directory."
    remedy: Use a dedicated directory.

election-timeout:
  beats:
    problem: "{election} ms is less than five heartbeat intervals of {heartbeat} ms."
    remedy: Set it to {timeout}, and heartbeat-interval to a tenth of that at most.
  long:
    problem: "{election} ms exceeds etcd's maximum."
    remedy: Set it to {longest_election} or less, and heartbeat-interval to a tenth of that at most.

enable-log-rotation:
  problem: needs exactly one file in log-outputs.
  remedy: Set log-outputs to a file.

enable-v2:
  problem: cannot be combined with v2-deprecation.
  remedy: Keep one of them.

etcd_address:
  by-dns:
    problem: "{address} is an IP address, but SRV records need host names."
    remedy: Use the name in the records, or leave the variable unset. Addresses belong in etcd_dns_addresses.
  name:
    problem: "{address!r} is not a valid host name for a record."
    remedy: Remove scheme and port. If the variable is unset, the name is etcd_name in etcd_dns_domain.

etcd_backup_every:
  other-tool:
    problem: another tool has written {units}.
    remedy: Disable its timer and remove these files, or rename them. Or unset etcd_backup_every.
  procfile:
    problem: a Procfile has no timers.
    remedy: Remove it, and run quorum.etcd.backup regularly, for example from cron.

etcd_cluster_name:
  several:
    problem: "{listed} are one cluster."
    remedy: >-
      Use one name for all of its members. To move a host to another cluster, first remove its member with
      etcd_remove_members, while it still has the name of the present one.
  unknown:
    problem: >-
      the etcd_cluster_name of {host} is unknown: the host was not observed, and the variable cannot be
      evaluated without facts: {error}.
    remedy: Set etcd_cluster_name without using facts, enable a fact cache, or make the host available.

etcd_config_dir:
  problem: "{config_dir} is inside the data directory, {data_dir}."
  remedy: Use separate directories.

etcd_container_engine_install:
  problem: "{deployment} cannot be installed from the packages of this distribution."
  remedy: Install it on the host, and set the variable to false.

etcd_container_mounts:
  problem: "{mount!r} is not of the form DIRECTORY, DIRECTORY:TARGET or DIRECTORY:TARGET:OPTIONS."
  remedy: Use plain absolute paths.

etcd_container_nameservers:
  problem: "{nameserver!r} is not an IP address."
  remedy: List IP addresses of nameservers.

etcd_container_options:
  invalid:
    problem: "{option!r} is not a valid option."
    remedy: Write it as on the command line, such as --memory=2g, without control characters.
  own:
    problem: "{name} is reserved: the unit uses it to find and run the container."
    remedy: Remove it.

etcd_datacenter:
  bootstrap:
    problem: "with two data centers, members cannot find each other by {bootstrap}."
    remedy: "Use etcd_bootstrap: static."
  many:
    problem: "{names} are more than two."
    remedy: With three or more, let members in all of them vote, and leave etcd_datacenter out.
  unset:
    problem: "is not set for {hosts}."
    remedy: Set it for all members of the cluster, or for none.
  version:
    problem: "members that stand by need etcd 3.6 or newer, as earlier releases allow a single learner ({versions})."
    remedy: Upgrade first, then set etcd_datacenter.

etcd_deployment:
  proxy:
    problem: procfile does not support proxies, and this host is beyond etcd_discovery_size.
    remedy: Use systemd, or remove the host from the inventory.

etcd_discovery_endpoints:
  problem: has {number} URLs.
  remedy: Set the one URL of the public service.

etcd_discovery_protocol:
  invalid:
    problem: "{protocol!r} is not a valid protocol."
    remedy: Leave it out, or use v3 from etcd 3.6 on, and v2 or public before 3.7.
  too-new:
    problem: v3 needs etcd 3.6, but {version} is desired.
    remedy: Use v2.
  too-old:
    problem: "{version} ignores the v2 protocol and would start as a cluster of one."
    remedy: Use v3.

etcd_discovery_size:
  problem: "{discovery_size} is not a valid number of members."
  remedy: Use 0 for all hosts.

etcd_dns_addresses:
  problem: "{listed_address!r} is not an IP address."
  remedy: List the addresses of the host.

etcd_dns_domain:
  invalid:
    problem: "{domain!r} is not a valid domain."
    remedy: Set the domain of the SRV records.
  shared:
    problem: the clusters {clusters} use the same SRV records of {domain}.
    remedy: Set a different etcd_dns_service_name for each.

etcd_dns_service_name:
  problem: "{service_name!r} is not valid in a record's name."
  remedy: Use letters and digits.

etcd_failover_to:
  problem: "{value!r} is no data center with a host of this cluster that can be reached."
  remedy: Use {names}.

etcd_hosts:
  absent:
    problem: "{host} was not observed in this run. Nothing was changed."
    remedy: Run the whole playbook, without --start-at-task and --step. Finished work is not repeated.
  failed:
    problem: "{headline}, since {failed} failed before the plan was made."
    remedy: >-
      Check the error of the failed task, fix the cause and run again. To go on without a machine that is down, set
      gather_facts: false in the play, and let no task come before the role.
  incomplete:
    problem: "{host} is not in etcd_hosts, so its cluster cannot be planned."
    remedy: Set etcd_hosts to all hosts of the cluster. The playbook uses the group etcd.
  unknown:
    problem: "etcd_hosts has {hosts}, which the inventory does not have. Nothing was changed."
    remedy: Correct the name, or add the host to the inventory.

etcd_image:
  version:
    problem: the tag of {image} is version {tagged}, but {version} is desired.
    remedy: Set etcd_version and leave etcd_image unset.

etcd_install:
  no-package:
    problem: only Debian and Ubuntu have a package of etcd that can be used.
    remedy: Set it to release, or install etcd and set it to existing.
  proxy:
    problem: the package would start a server next to the proxy, and this host is beyond etcd_discovery_size.
    remedy: Set it to release or existing for this host.

etcd_listen_address:
  problem: "{listen_address!r} is not an IP address. etcd cannot listen on host names."
  remedy: Use an IP address of the host, or 0.0.0.0 for all interfaces.

etcd_name:
  problem: "{name!r} contains a comma, an equals sign or a space, which etcd's member lists do not allow."
  remedy: Use letters, digits, dots and dashes.

etcd_peer_port:
  problem: "{peer_port} is also etcd_client_port."
  remedy: Use a different port.

etcd_reboot:
  unknown:
    problem: "etcd_reboot: there is no {names} in this run. Nothing was changed."
    remedy: "Use {all}, or some of {hosts}."

etcd_restore:
  clusters:
    problem: "etcd_restore: the hosts have data of several clusters: {listed}."
    remedy: "Add the ID of the one to restore: -e etcd_restore=survivors@ID."
  copies:
    problem: "etcd_restore: {path} cannot be read: {error}. It may have the latest snapshot."
    remedy: Make it readable, or set etcd_restore to a time or a snapshot.
  day:
    problem: "etcd_restore: {day} has no time of day. ansible-playbook takes a space for the end of a value."
    remedy: "Write the time after a T: -e etcd_restore={day}T14:05"
  empty:
    problem: etcd_restore is empty, so it is unknown what to restore.
    remedy: >-
      Run with -e etcd_restore=latest, or with the path of a snapshot on this machine. If the quorum is
      lost for good, use -e etcd_restore=survivors.
  moment:
    problem: "etcd_restore: {moment} cannot be restored from the hosts. {kept}"
    remedy: "A restic repository may have it: add restic@ before the time."
  time:
    problem: "etcd_restore: {when!r} is not a time."
    remedy: "Write it like this: restic@2026-12-21T14:05"
  unreadable:
    problem: "etcd_restore: {path} cannot be read: {error}."
    remedy: Set it to a snapshot on this machine, to latest, restic or survivors.

etcd_service:
  other-tool:
    problem: another tool has set up {service}-proxy.service, and this host is beyond etcd_discovery_size.
    remedy: Disable and remove that unit, or set etcd_service to another name for this host.
  shared:
    problem: "{pair} and share the service {service}."
    remedy: Use a different one for each.

etcd_shutdown_wait:
  problem: needs a login on the hosts, which only scheduled backups have.
  remedy: Set etcd_backup_every, or leave it out.

etcd_switchover_to:
  alone:
    problem: the hosts of this cluster that were observed are not in two data centers.
    remedy: Set etcd_datacenter for all of them, run quorum.etcd.site, and run this without a limit.
  unknown:
    problem: "{value!r} is no data center of this cluster."
    remedy: Use {names}.

etcd_tls:
  problem: sets {settings}, which etcd_settings set, too.
  remedy: Take them out, or leave etcd_tls out to keep certificates of your own.

etcd_tls_authorities:
  problem: The certificate authorities come from etcd_tls_authorities, and would have to change.
  remedy: Run once from a machine that keeps etcd_tls_dir, then update the variable.

etcd_tls_dir:
  encrypted:
    problem: "{file} is encrypted, and cannot be decrypted."
    remedy: Run with the vault password that it was encrypted with (--vault-id, --ask-vault-pass).
  lost:
    problem: "New certificate authorities in {path} would be lost with this job's files."
    remedy: >-
      Set etcd_tls_dir to a directory below one of AWX's "Paths to expose to isolated jobs". Or run once from a machine
      that keeps it, and give the job the files' texts in etcd_tls_authorities.
  missing:
    problem: "{file} is missing."
    remedy: Name the cluster's etcd_tls_dir. The playbook quorum.etcd.site creates it with the cluster.
  read-only:
    problem: "{path} cannot be written: {error}."
    remedy: Set etcd_tls_dir to a directory that this user keeps.
  unsigned:
    problem: "{file} is missing, and certificates cannot be signed without it."
    remedy: >-
      Copy it from where the cluster was first set up. If it is lost, run once with -e etcd_tls_new_authority=true on a
      machine that keeps etcd_tls_dir. If there is a previous-ca.crt in it, move the directory aside first.

etcd_connect:
  relative:
    problem: "{path!r} is not an absolute path."
    remedy: Set it to the absolute path of a file on the host.
  pair:
    problem: is empty, but {other} is set.
    remedy: Set both variables, or neither.
  managed:
    problem: is only for certificates of your own, and the members get certificates of the collection.
    remedy: Delete it. To use certificates of your own, leave etcd_tls out and name them in etcd_settings.

etcd_tls_names:
  problem: "{name!r} is neither a host name nor an IP address."
  remedy: Write it without scheme, port and path, and an international name as DNS has it (xn--…).

etcd_upgrade_through:
  problem: "{through!r} is not a release of {lines}."
  remedy: Use exact versions, such as {example}.

etcd_version:
  apart:
    problem: members of a cluster may differ by one minor version at most ({versions_by_host}).
    remedy: Set it for the group.
  form:
    problem: "{given!r} is not a valid version."
    remedy: Use {version}.
  no-tls:
    problem: "{version} cannot form a cluster without TLS by DNS: it fails if there are no SRV records for TLS."
    remedy: "Use a release of 3.5 or newer, or etcd_bootstrap: static."
  unsupported:
    problem: "{version} is not supported."
    remedy: Use a release of a supported minor version, such as {releases}.

every:
  problem: a day cannot be divided into periods of {every}.
  remedy: Use minutes that divide an hour, hours that divide a day, or 1d.

host-whitelist:
  problem: "does not include {hosts}: health checks there would be rejected."
  remedy: Add the missing names.

listen-client-http-urls:
  problem: moves /health away from the client URLs, where the other members check it before a restart.
  remedy: Remove it. It is only supported for clusters of one member.

listeners:
  loopback:
    problem: has only loopback addresses, but the member's peer URL is {url}.
    remedy: Use an address that the other hosts can reach.
  no-port:
    problem: has no URL with port {peer_port}, but the member's peer URL is {url}.
    remedy: Add one, or correct etcd_peer_port.

log-outputs:
  problem: default cannot be combined with other outputs.
  remedy: Use stderr instead.

obstacle:
  problem: "the user {user} cannot read {path}, because of {reason}."
  remedy: "{create}Give the group of {user} access, or set etcd_user to the owner if that also owns the data."

one-place:
  problem: "{place} cannot be {versions} at the same time, and the upgrade needs each."
  remedy: Use etcd_version in it.

pair:
  problem: has no effect without {missing}.
  remedy: Set {missing}, too.

peer-cert-allowed-hostname:
  problem: cannot be combined with peer-cert-allowed-cn.
  remedy: Keep one of them.

port:
  problem: "{port} is not a valid port."
  remedy: Use a number from 1 to 65535.

received:
  problem: "received is {text}, which cannot be read as a time."
  remedy: "Use {{{{ event.meta.received_at }}}}."

sampling-rate:
  problem: "{samples} is not between 0 and {million}."
  remedy: Set the number of samples per million.

service-name:
  problem: "{name!r} is not a valid service name."
  remedy: Use letters from a to z, digits, dots and dashes, without .service at the end.

shared:
  problem: "{hosts} share {what} {value}."
  remedy: Use a different one for each.

shared-address:
  problem: "{hosts} share {what} {value}, as machines behind a NAT do."
  remedy: "Set it for each to an address at which the others reach it: {others}."

shared-directory:
  problem: "{pair}, and one's {kind} is inside the other's ({path}, {other})."
  remedy: Use separate directories, neither of them in the other.

shared-ports:
  problem: "{pair} and both listen on port {ports}."
  remedy: Use different ports.

strategy:
  everywhere:
    problem: >-
      With the strategy {strategy} (strategy in {place}), hosts do not wait for each other, and several
      members could stop at the same time.
    remedy: Remove this setting, or run with ANSIBLE_STRATEGY=linear in the environment.
  play:
    problem: >-
      With the strategy {strategy} (of this play), hosts do not wait for each other, and several members
      could stop at the same time.
    remedy: "Set strategy: linear in the play."

successor:
  problem: cannot be combined with {successor}.
  remedy: Keep {successor} only.

timeout:
  problem: "{seconds} s is not a valid timeout."
  remedy: Set {least} or more.

tls-min-version:
  problem: "{lowest} is higher than tls-max-version, {highest}."
  remedy: Swap them.

upgrade:
  problem: "The snapshot before the upgrade to {version} is not proven: {problem}."
  remedy: >-
    Remove the cause, such as a full disk, and run again. An upgrade by one minor version needs no snapshot:
    set etcd_version to each in turn.
