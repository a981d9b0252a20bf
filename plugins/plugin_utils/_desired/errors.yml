---
# The messages for errors in variables, settings and files on the controller: each has a problem and a remedy. The
# checks fill in the values in braces. An entry is named after its variable, and has a case for each kind of error if
# there are several. An error that applies to several variables has a descriptive name instead.

account:
  problem: "{name!r} is not a valid account name."
  remedy: >-
    Use up to 31 letters from a to z, digits, dots and dashes, and begin with a letter. Numeric IDs are not supported.

alerts:
  problem: alerts does not have the format that Alertmanager sends.
  remedy: "Use {{{{ event.payload.alerts | tojson | urlencode }}}}."

allowed-clients:
  gateway:
    problem: "{settings} breaks etcd's HTTP gateway, so the playbooks need gRPC."
    remedy: Set etcd_python_client to package, or remove {settings}.
  managed:
    problem: "{settings} rejects a certificate that the playbooks or the operator connect with."
    remedy: Set {settings} to {names}.
  own:
    problem: "{settings} rejects {path}, which the playbooks connect with on {host}."
    remedy: >-
      Use a name that this certificate is valid for, or set etcd_connect_client_cert and etcd_connect_client_key to a
      certificate with an allowed name.
  single:
    problem: >-
      {settings} rejects a certificate that the playbooks or the operator connect with, and this version of etcd
      allows only one name.
    remedy: Remove {settings}. With etcd {version} or newer, you can set it to {names}.

authority:
  early:
    problem: The CA in {path} is not valid until {begin:%Y-%m-%d %H:%M} UTC.
    remedy: Correct the controller's clock if it is wrong.
  expired:
    problem: The CA in {path} expired on {end:%Y-%m-%d}.
    remedy: >-
      Renew its certificate with the same key and name, as `openssl x509 -signkey` does. Or run once with -e
      etcd_tls_new_authority=true on a machine where etcd_tls_dir is persistent. If that directory contains a
      previous-ca.crt, move the directory aside first.
  names:
    problem: The CA {name} may not sign certificates for {rejected} (name constraints).
    remedy: Use a CA that may sign these names.
  no-certificate:
    problem: "{path} cannot be used: {error}."
    remedy: Put a certificate there, in PEM or DER format.
  none:
    problem: "{path} is not a CA certificate."
    remedy: Put the CA's own certificate there.
  other-key:
    problem: The private key next to {path} belongs to another certificate.
    remedy: Restore the key. If the file has several certificates, put the certificate that matches the key first.
  rejected:
    problem: "Members would reject certificates from the CA in {path}: {problem}."
    remedy: Use another CA. To provide your own certificates instead, leave etcd_tls unset.
  unreadable-key:
    problem: "The private key of {path} cannot be read: {error}."
    remedy: The key must be in PEM format without a passphrase. The file may be encrypted with Ansible Vault.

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
  data:
    problem: "{path} holds the member's data, so it cannot belong to root."
    remedy: Use separate directories.
  container:
    problem: "{path!r} cannot be mounted into a container."
    remedy: Use only letters from a to z, digits, dots, dashes, underscores and slashes.
  hidden:
    problem: "{path} is in {hidden}, which is not visible to the unit (ProtectHome, PrivateTmp)."
    remedy: Use a directory elsewhere, such as one in /var/lib.
  relative:
    problem: "{path!r} is not a normalized absolute path."
    remedy: Begin it with /, and do not use //, /./ or /../ in it.
  root:
    problem: "{path!r} is the root directory."
    remedy: Use a dedicated directory.

election-timeout:
  beats:
    problem: "{election} ms is less than five heartbeat intervals of {heartbeat} ms."
    remedy: Set it to {timeout}, and heartbeat-interval to at most a tenth of that.
  long:
    problem: "{election} ms exceeds etcd's maximum."
    remedy: Set it to {longest_election} or less, and heartbeat-interval to at most a tenth of that.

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
  repository:
    problem: is not set, although etcd_backup_restic is. The default schedule never uploads to a repository.
    remedy: >-
      To upload the backups, set it to an interval, such as 1h. On a copy or a drill that only restores from the
      repository, set it to off.
  procfile:
    problem: scheduled backups need a systemd timer, which the deployment procfile does not have.
    remedy: Remove it, and run quorum.etcd.backup regularly, for example from cron.

etcd_cluster_name:
  several:
    problem: "{listed} are one cluster."
    remedy: >-
      Use one name for all of its members. To move a host to another cluster, first remove its member with -e
      etcd_remove_members=NAME, while the host still has its current etcd_cluster_name.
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
  remedy: >-
    Install it on the host, and set the variable to false. Podman must be version 4 or newer. On Amazon Linux 2023, it
    is in the repository SPAL, which the package spal-release enables.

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
    problem: at most two data centers are supported, but the hosts are in {names}.
    remedy: With three or more data centers, let the members in all of them vote, and leave etcd_datacenter unset.
  unset:
    problem: "is not set for {hosts}. The values 0, false, no, none and off count as not set, even in quotes."
    remedy: Set it for all members of the cluster, or for none.
  version:
    problem: standby members need etcd 3.6 or newer, because earlier releases allow only one learner ({versions}).
    remedy: Upgrade first, then set etcd_datacenter.

etcd_deployment:
  proxy:
    problem: this host runs a proxy because it is beyond etcd_discovery_size, but procfile does not support proxies.
    remedy: Use systemd, or remove the host from the inventory.

etcd_discovery_endpoints:
  problem: has {number} URLs, but the protocol public takes only one.
  remedy: Set the one URL of the public service.

etcd_discovery_protocol:
  invalid:
    problem: "{protocol!r} is not a valid protocol."
    remedy: Leave it unset, or use v3 with etcd 3.6 or newer, and v2 or public before 3.7.
  too-new:
    problem: v3 needs etcd 3.6, but {version} is desired.
    remedy: Use v2.
  too-old:
    problem: "{version} ignores the v2 protocol and would start as a single-member cluster."
    remedy: Use v3.

etcd_discovery_size:
  problem: "{discovery_size} is not a valid number of members."
  remedy: Use 0 for all hosts.

etcd_discovery_token:
  problem: is a discovery URL, but the protocol v3, which is the default from etcd 3.6 on, needs a token.
  remedy: >-
    Set etcd_discovery_protocol to public, and etcd_version to a release before 3.7, which has no discovery URLs. Or
    use a service for the protocol v3, and leave the token unset.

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

etcd_fencing:
  datacenters:
    problem: is false, but without fencing, both data centers could serve clients after a failover.
    remedy: Remove etcd_fencing, or set it to true.
  procfile:
    problem: fencing needs a systemd unit, which a Procfile does not have ({hosts}).
    remedy: Remove etcd_fencing, or set etcd_deployment to systemd, docker or podman.
  version:
    problem: fencing needs etcd 3.5 or newer ({versions}).
    remedy: Upgrade first, then set etcd_fencing.

etcd_failover_to:
  problem: "{value!r} is not a data center with a reachable host of this cluster."
  remedy: Use {names}.

etcd_hosts:
  absent:
    problem: "{host} was not observed in this run. Nothing was changed."
    remedy: Run the whole playbook, without --start-at-task and --step. Finished work is not repeated.
  failed:
    problem: "{headline}, since {failed} failed before the plan was made."
    remedy: >-
      Check the error of the failed task, fix the cause and run again. To continue without a machine that is down, set
      gather_facts: false in the play, and do not run any task before the role.
  failed-in-playbook:
    problem: "{headline}, since {failed} failed before the plan was made."
    remedy: Fix the cause on {failed}, and run again.
  incomplete:
    problem: "{host} is not in etcd_hosts, so its cluster cannot be planned."
    remedy: Set etcd_hosts to all hosts of the cluster. The playbook uses the group etcd.
  unknown:
    problem: "etcd_hosts has names that are not in the inventory: {hosts}. Nothing was changed."
    remedy: Correct the name, or add the host to the inventory.
  unobserved:
    problem: "{headline}, since {failed} could not be observed."
    remedy: Fix the cause on {failed} and run again. To continue without a host, exclude it with --limit.

etcd_image:
  version:
    problem: the tag of {image} is version {tagged}, but {version} is desired.
    remedy: Set etcd_version and leave etcd_image unset.

etcd_install:
  no-package:
    problem: only Debian 12, Ubuntu 24.04 and their later releases have a usable etcd package.
    remedy: Set it to release, or install etcd and set it to existing.
  proxy:
    problem: >-
      this host runs a proxy because it is beyond etcd_discovery_size, but the package would start a server next to the
      proxy.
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
  disputed:
    problem: "etcd_reboot: only the variables of other hosts select {hosts}. Nothing was changed."
    remedy: "Give all hosts the same value, for example with -e etcd_reboot={selected}."
  unknown:
    problem: "etcd_reboot: there is no {names} in this run. Nothing was changed."
    remedy: "Use {all}, or some of {hosts}."

etcd_restore:
  clusters:
    problem: "etcd_restore: the hosts have data of several clusters: {listed}."
    remedy: "Add the ID of the cluster to restore: -e etcd_restore=survivors@ID."
  copies:
    problem: "etcd_restore: {path} cannot be read: {error}. It may have the latest snapshot."
    remedy: Make it readable, or set etcd_restore to a time or a snapshot.
  day:
    problem: "etcd_restore: {day} has no time of day. ansible-playbook treats a space as the end of a value."
    remedy: "Write the time after a T: -e etcd_restore={day}T14:05"
  empty:
    problem: etcd_restore is empty, so it is unknown what to restore.
    remedy: >-
      Run with -e etcd_restore=latest, or with the path of a snapshot on this machine. If the quorum is permanently
      lost, use -e etcd_restore=survivors.
  moment:
    problem: "etcd_restore: {moment} cannot be restored from the hosts. {kept}"
    remedy: >-
      If the cluster has a restic repository, add restic@ before the time. Otherwise, set etcd_restore to another
      time, or to a snapshot.
  time:
    problem: "etcd_restore: {when!r} is not a time."
    remedy: "Write it like this: restic@2026-12-21T14:05"
  unreadable:
    problem: "etcd_restore: {path} cannot be read on the controller: {error}."
    remedy: >-
      Copy the snapshot to the controller, together with its .json file if there is one, and name the copy. Or set
      etcd_restore to a point in time, or to latest, restic or survivors.

etcd_service:
  other-tool:
    problem: >-
      this host runs a proxy because it is beyond etcd_discovery_size, but another tool has set up
      {service}-proxy.service.
    remedy: Disable and remove that unit, or set etcd_service to another name for this host.
  shared:
    problem: "{pair} and share the service {service}."
    remedy: Use a different service name for each host.

etcd_shutdown_wait:
  problem: needs etcd credentials on the hosts, which are only stored there for scheduled backups.
  remedy: Set etcd_backup_every to an interval, or unset etcd_shutdown_wait.

etcd_switchover_to:
  alone:
    problem: the observed hosts of this cluster are not in two data centers.
    remedy: Set etcd_datacenter for all hosts, run quorum.etcd.site, and run this playbook again without --limit.
  unknown:
    problem: "{value!r} is not a data center of this cluster."
    remedy: Use {names}.

etcd_revoked_certificates:
  problem: "{text!r} is not the serial number of a certificate."
  remedy: Use the hexadecimal digits that `openssl x509 -noout -serial -in FILE` or quorum.etcd.status prints.

etcd_tls:
  conflict:
    problem: needs other values for {settings} than etcd_settings has.
    remedy: Remove these settings from etcd_settings.
  own:
    problem: sets {settings}, which etcd_settings also sets.
    remedy: Remove them from etcd_settings, or leave etcd_tls unset to keep your own certificates.

etcd_tls_authorities:
  problem: The CAs have to change, but they come from etcd_tls_authorities, which a run cannot update.
  remedy: Run once from a machine where etcd_tls_dir is persistent, then update the variable.

etcd_tls_dir:
  encrypted:
    problem: "{file} is encrypted, and cannot be decrypted."
    remedy: Run with the vault password that it was encrypted with (--vault-id, --ask-vault-pass).
  lost:
    problem: New CAs in {path} would be lost when this job's files are deleted.
    remedy: >-
      Set etcd_tls_dir to a directory below one of AWX's "Paths to expose to isolated jobs". Or run once from a machine
      where etcd_tls_dir is persistent, and give the job the contents of the files in etcd_tls_authorities.
  missing:
    problem: "{file} is missing."
    remedy: Name the cluster's etcd_tls_dir. The playbook quorum.etcd.site creates it with the cluster.
  plaintext:
    problem: "{file} is encrypted, and this run would replace it by an unencrypted key, which git may track."
    remedy: Run with a vault password (--vault-id, --ask-vault-pass). If the password is lost, use a new password.
  read-only:
    problem: "{path} on the controller cannot be written: {error}."
    remedy: Set etcd_tls_dir to a persistent directory on the controller that this user can write.
  unsigned:
    problem: "{file} is missing, and certificates cannot be signed without it."
    remedy: >-
      Copy it from where the cluster was first set up. Git has no copy of a key that is not encrypted. If it is lost,
      run once with -e etcd_tls_new_authority=true on a machine where etcd_tls_dir is persistent. If that directory
      contains a previous-ca.crt, move the directory aside first.

etcd_connect:
  relative:
    problem: "{path!r} is not an absolute path."
    remedy: Set it to the absolute path of a file on the host.
  pair:
    problem: is empty, but {other} is set.
    remedy: Set both variables, or neither.
  managed:
    problem: only applies to your own certificates, but the members get their certificates from the collection.
    remedy: Delete it. To use your own certificates, leave etcd_tls unset and name the files in etcd_settings.

etcd_tls_member_lifetime:
  problem: "{value!r} is not a duration from {shortest}d to {longest}d."
  remedy: Write a number of days or weeks, such as 365d. For certificates that last as long as the CA, delete it.

etcd_tls_names:
  problem: "{name!r} is neither a host name nor an IP address."
  remedy: Write it without scheme, port and path. Write an internationalized name in Punycode (xn--…).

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
    problem: "{version} cannot bootstrap by DNS without TLS: it fails if there are no SRV records for TLS."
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
  remedy: Remove it. It is only supported for single-member clusters.

listeners:
  loopback:
    problem: has only loopback addresses, but the member's peer URL is {url}.
    remedy: Use an address that the other hosts can reach.
  overlap:
    problem: "{url} overlaps with {other_url} in {other}, so etcd could not start."
    remedy: Use another port for one of these URLs, or remove it.
  no-port:
    problem: has no URL with port {peer_port}, but the member's peer URL is {url}.
    remedy: Add one, or correct etcd_peer_port.

log-outputs:
  problem: default cannot be combined with other outputs.
  remedy: Use stderr instead.

obstacle:
  problem: "the user {user} cannot read {path}, because of {reason}."
  remedy: >-
    {create}Give the group of {user} access, or set etcd_user to the owner if that also owns the data. If you are sure
    that the server can read the file, add -e etcd_skip_start_checks=tls-file-unusable.

one-place:
  problem: the upgrade needs the versions {versions}, but all of them would come from {place}.
  remedy: Use etcd_version in the value, so that it differs for each version.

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
  remedy: Use a different value for each host.

shared-address:
  problem: "{hosts} share {what} {value}, as machines behind a NAT do."
  remedy: "Set it for each host to an address at which the other hosts can reach it: {others}."

shared-directory:
  problem: "{pair}, and the {kind} of one host is inside the other's ({path}, {other})."
  remedy: Use separate directories that are not nested.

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

too-many-names:
  problem: has names of {length:,} characters in total, and the limit for a certificate is {limit:,}.
  remedy: Replace the names of one domain with a wildcard, such as *.example.com.

timeout:
  problem: "{seconds} s is not a valid timeout."
  remedy: Set {least} or more.

tls-setting:
  own:
    problem: "{settings} cannot take effect, because no URL in {listener} uses https."
    remedy: Use https in {listener}, with {certificate} and {key}. For a port without TLS, remove {settings}.
  plain:
    problem: "{settings} cannot take effect, because no URL in {listener} uses https."
    remedy: >-
      Set etcd_tls to true, and remove any http URLs from etcd_settings. For a cluster without TLS, remove {settings}.
  replaces:
    problem: The collection manages the certificates, and needs its own values for {settings}.
    remedy: >-
      Remove {settings}. With managed TLS, clients always need a certificate, even if they log in with a password. To
      accept clients of another CA, put its certificate into accepted/ in etcd_tls_dir.
  suite:
    problem: >-
      {settings} has no {algorithm} suite, which the member's certificate needs, so TLS 1.2 clients cannot connect.
    remedy: Add TLS_ECDHE_{algorithm}_WITH_AES_128_GCM_SHA256.

tls-min-version:
  problem: "{lowest} is higher than tls-max-version, {highest}."
  remedy: Swap them.

upgrade:
  problem: "The snapshot before the upgrade to {version} could not be verified: {problem}."
  remedy: >-
    Remove the cause, such as a full disk, and run again. An upgrade by one minor version also accepts an unverified
    snapshot, so you can instead set etcd_version to each minor version in turn.
