# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Manage etcd clusters
    description:
      - Observes every host once, plans for each cluster as a whole, and changes members one at a time. It can be run
        again at any time.
    author:
      - the quorum.etcd authors
    options: &options
      etcd_hosts:
        description:
          - All inventory hosts that may be members, of any number of clusters. Hosts with the same O(etcd_cluster_name)
            form one cluster. Set the whole group, not the hosts of the play, so that a limit never shrinks a cluster.
          - By default the hosts of the play.
        type: list
        elements: str
      etcd_cluster_name:
        description: Hosts with the same name form one cluster.
        type: str
        default: etcd
      etcd_datacenter:
        description:
          - The data center of the host. If the hosts of a cluster are in two, the members in one of them serve, and
            those in the other one stand by as learners until C(quorum.etcd.switchover) changes sides.
          - At first, the data center of the first host serves. Needs etcd 3.6 or newer.
        type: str
        default: ""
      etcd_switchover_to:
        description: The data center that C(quorum.etcd.switchover) lets serve instead of the present one.
        type: str
        default: ""
      etcd_failover_to:
        description: The data center that C(quorum.etcd.failover) lets serve, since the other one is lost.
        type: str
        default: ""
      etcd_bootstrap:
        description:
          - How members find each other at the first start.
          - V(static) uses the hosts of the inventory. V(discovery) uses a registry in another etcd, or a public
            service. V(dns) uses SRV records.
        type: str
        choices: [static, discovery, dns]
        default: static
      etcd_bootstrap_token:
        description:
          - The C(initial-cluster-token) of a new cluster.
          - If it is empty, each bootstrap uses a random token. A fixed token yields the same member IDs if a cluster is
            created again at the same addresses; an old disk that comes back could then corrupt it.
        type: str
        default: ""
      etcd_discovery_protocol:
        description:
          - V(v3) needs members of 3.6 or newer. V(v2) needs members of 3.4 to 3.6 and a registry of 3.4 or 3.5 with
            C(enable-v2). V(public) uses a public service with the v2 protocol.
          - If it is empty, V(v3) is used if O(etcd_version) supports it, otherwise V(v2).
        type: str
        choices: ["", v3, v2, public]
        default: ""
      etcd_discovery_hosts:
        description:
          - Inventory hosts that run the registry. This role must have run on them earlier in the same run.
          - The playbook uses the group C(etcd_discovery).
        type: list
        elements: str
        default: []
      etcd_discovery_endpoints:
        description:
          - The client URLs of the registry, or the URL of the public service.
          - By default those of O(etcd_discovery_hosts).
        type: list
        elements: str
      etcd_discovery_token:
        description:
          - The discovery token. It may have letters, digits, dots, dashes and underscores.
          - If it is empty, each bootstrap uses a new token. A token can only be used once.
        type: str
        default: ""
      etcd_discovery_size:
        description:
          - How many hosts of the inventory become members, beginning with the first. The others run a proxy (role
            P(quorum.etcd.proxy#role)). Existing members stay members. With a larger number, the next hosts join.
          - V(0) makes all hosts members.
        type: int
        default: 0
      etcd_discovery_user:
        description: The user for the registry, if it requires authentication (V(v3)).
        type: str
        default: ""
      etcd_discovery_password:
        description:
          - The password of O(etcd_discovery_user).
          - It appears in no task result, but etcd writes it to its log at the first start.
        type: str
        default: ""
      etcd_discovery_ca_path:
        description: The file on each host with the certificate authorities for the registry's certificate.
        type: str
        default: ""
      etcd_discovery_client_cert:
        description: The file on each host with the client certificate for the registry.
        type: str
        default: ""
      etcd_discovery_client_key:
        description: The file on each host with the key of O(etcd_discovery_client_cert).
        type: str
        default: ""
      etcd_proxy_kind:
        description:
          - The proxy for hosts beyond O(etcd_discovery_size).
          - V(gateway) forwards connections, for gRPC and REST. V(grpc-proxy) only supports gRPC, combines the watches
            and leases of many clients, and presents itself as the only member.
          - For its other settings use the variables of the role P(quorum.etcd.proxy#role).
        type: str
        choices: [gateway, grpc-proxy]
        default: gateway
      etcd_dns_domain:
        description: The domain with the SRV records of the members.
        type: str
        default: ""
      etcd_dns_service_name:
        description: The suffix of C(_etcd-server) in the records' names, to have several clusters in one domain.
        type: str
        default: ""
      etcd_dns_hosts:
        description:
          - Inventory hosts that serve the records. The role P(quorum.etcd.dnsmasq#role) must have run on them before,
            with the result of the filter P(quorum.etcd.dns_domains#filter).
          - The playbook uses the group C(dns). Leave it empty if the DNS is managed elsewhere.
        type: list
        elements: str
        default: []
      etcd_dns_addresses:
        description:
          - The IPv4 or IPv6 addresses that this host's name must resolve to on every member before the first start.
          - If it is empty, C(ansible_host) is used if that is an address and O(etcd_dns_hosts) serve the records. In a
            DNS that is managed elsewhere, addresses are not compared then.
        type: list
        elements: str
        default: []
      etcd_dns_timeout:
        description: How long to wait for correct records before the first start, in seconds.
        type: int
        default: 30
      etcd_version:
        description:
          - The exact version, such as V(3.6.16). 3.4 to 3.7 are supported.
          - If it is empty, running members keep their version, and a host that joins gets the oldest version in the
            cluster. A new cluster gets the newest release that this collection knows, or the installed version for
            O(etcd_install=package) and O(etcd_install=existing).
          - Members are upgraded over any number of minor versions in one run. A downgrade goes one minor version at a
            time.
        type: str
        default: ""
      etcd_upgrade_through:
        description:
          - The releases for the steps of an upgrade over several minor versions, such as V([3.5.33, 3.6.14]), for a
            mirror that does not have all releases.
          - By default, and for minor versions that it lacks, the newest one that this collection knows.
        type: list
        elements: str
        default: []
        version_added: 1.1.0
      etcd_auth:
        description:
          - Whether the cluster has authentication enabled. A run enables or disables it after the turns.
          - If it is not set, authentication stays as it is.
        type: bool
      etcd_auth_user:
        description:
          - The etcd user for a cluster with authentication. It needs the role C(root).
          - By default C(root), if O(etcd_auth_password) is set.
          - It can be set before authentication is enabled.
        type: str
      etcd_auth_password:
        description:
          - The password of O(etcd_auth_user). With O(etcd_auth=true), root gets it when authentication is enabled.
          - Ansible masks it in all results, so it must not be part of a name, path or number on the hosts.
        type: str
        default: ""
      etcd_auth_new_password:
        description:
          - The password that O(etcd_auth_user) gets at the end of this run, with C(-e). Set O(etcd_auth_password) to it
            afterwards.
        type: str
        default: ""
      etcd_users:
        description:
          - "Users by name, such as C({app: {password: SECRET, readwrite: [/app/*]}}). Others stay as they are."
          - Each has C(password) or C(certificate=true), and the keys that it may C(read), C(write) or C(readwrite).
            With C(state=absent) it is removed.
          - A key may end in C(*), which stands for all keys that begin so.
        type: dict
        default: {}
      etcd_name:
        description: The member's name.
        type: str
        default: "{{ inventory_hostname }}"
      etcd_address:
        description:
          - The IP address or name at which others reach the member. It may use facts, such as
            C(ansible_facts.default_ipv4.address) or C(ansible_facts.eth1.ipv4.address); the playbooks then gather
            them.
          - If it is empty, a member keeps its address as long as the host has it. A new one gets C(ansible_host) if
            that is an address of the host itself, or a name for one, and else the address of the default route.
          - With O(etcd_bootstrap=dns) it is O(etcd_name) in O(etcd_dns_domain), in lower case.
        type: str
        default: ""
      etcd_client_port:
        description: The port for clients.
        type: int
        default: 2379
      etcd_peer_port:
        description: The port for other members.
        type: int
        default: 2380
      etcd_firewall:
        description:
          - Whether to open O(etcd_client_port) and O(etcd_peer_port), and on DNS hosts dnsmasq's port, in C(ufw) or
            C(firewalld), if one of them is active. They are opened for all addresses, unless a rule for some
            addresses exists already.
          - Needs the collection C(community.general) for C(ufw), and C(ansible.posix) for C(firewalld).
        type: bool
        default: false
      etcd_verify_ports:
        description:
          - Whether to verify, before a member starts for the first time, that all members reach each other's
            O(etcd_peer_port).
        type: bool
        default: true
      etcd_listen_address:
        description:
          - The IP address to listen on, in addition to the loopback address for clients. Set it if O(etcd_address) is
            not an address of the host itself, for example behind NAT.
          - If it is empty, O(etcd_address) is used if it is an IP address, otherwise V(0.0.0.0), or V(::) if the host
            has IPv6 addresses in DNS.
        type: str
        default: ""
      etcd_tls:
        description:
          - Whether connections are encrypted, and both sides show a certificate. The collection creates certificates,
            installs and renews them.
          - V(optional) also lets clients connect without TLS, at the same port. Use it as an intermediate step to
            change a running cluster.
          - If it is empty, a running cluster keeps what it has. A new one gets TLS, unless its members only listen on
            loopback addresses, or O(etcd_settings) has URLs or certificates of your own.
        type: raw
        default: ""
      etcd_tls_dir:
        description:
          - The directory on the controller with the cluster's certificate authorities. Keep it, and keep it secret. Its
            keys are encrypted if the run has a vault password.
          - By default C(.etcd/pki/CLUSTER) beside the inventory, or C(pki/CLUSTER) if an earlier version has created
            it. For hosts that belong to no inventory, such as those of C(add_host), it is beside the first inventory of
            the run.
        type: str
      etcd_tls_names:
        description: Further names and addresses at which clients reach the members, such as that of a load balancer.
          They may have a wildcard, as in C(*.example.com).
        type: list
        elements: str
        default: []
      etcd_tls_authorities:
        description:
          - The files of O(etcd_tls_dir) as texts by name (C(ca.crt), C(ca.key), C(peer-ca.crt), C(peer-ca.key)), for
            controllers that keep no files.
        type: dict
        default: {}
      etcd_tls_new_authority:
        description:
          - Replace the certificate authorities. Set it for one run, with C(-e). Applications can use the previous one
            until you remove C(previous-ca.crt) from O(etcd_tls_dir).
        type: bool
        default: false
      etcd_connect_ca_path:
        description:
          - The file on each host with the CA of the server certificates, by default C(trusted-ca-file).
          - Only for certificates of your own. Runs, backups and C(etcdctl) verify the members with it.
        type: str
        default: ""
        version_added: 1.1.0
      etcd_connect_client_cert:
        description:
          - The file on each host with the client certificate of runs, backups and C(etcdctl), by default
            C(client-cert-file) or C(cert-file).
          - Only for certificates of your own.
        type: str
        default: ""
        version_added: 1.1.0
      etcd_connect_client_key:
        description: The file on each host with the key of O(etcd_connect_client_cert).
        type: str
        default: ""
        version_added: 1.1.0
      etcd_settings:
        description:
          - Any of etcd's settings, by the name of its flag. V(null) removes a setting, for example one from a
            dictionary that was merged with C(combine). Settings that every member needs cannot be removed.
          - They are validated for the member's version before any host is changed. Other hosts must be able to use
            C(advertise-client-urls), as they must O(etcd_address).
        type: dict
        default: {}
      etcd_deployment:
        description:
          - V(systemd) runs each member as a systemd unit.
          - V(docker) and V(podman) run each member in a container that a unit manages. See O(etcd_image).
          - V(procfile) runs members from a Procfile, without root. Each has its own runner process.
        type: str
        choices: [systemd, docker, podman, procfile]
        default: systemd
      etcd_install:
        description:
          - V(release) installs a release of O(etcd_version), see O(etcd_release_sources).
          - V(package) installs the package of Debian or Ubuntu. O(etcd_version) must match it, or be empty.
          - V(existing) uses the program in O(etcd_release_path).
        type: str
        choices: [release, package, existing]
        default: release
      etcd_release_sources:
        description: Where to download releases from, in order of preference. See the module M(quorum.etcd.release).
        type: list
        elements: str
        default:
          - https://github.com/etcd-io/etcd/releases/download
          - https://storage.googleapis.com/etcd
      etcd_release_checksums:
        description: SHA-256 checksums of archives, by version and architecture. See the module M(quorum.etcd.release).
        type: dict
        default: {}
      etcd_release_cache:
        description: A directory on the host in which archives are kept. If it is empty, they are not kept.
        type: str
        default: ""
      etcd_release_dir:
        description:
          - The directory that contains a directory for each release, by default C(/opt/etcd).
          - For containers it is the repository of O(etcd_image), for a Procfile C(releases) in O(etcd_procfile_dir).
        type: str
      etcd_release_path:
        description:
          - The directory of the release to run.
          - By default O(etcd_version) in O(etcd_release_dir); C(/usr/bin) for O(etcd_install=package),
            C(/usr/local/bin) for O(etcd_install=existing).
        type: str
      etcd_image:
        description:
          - The container image with its tag. By default the official image of O(etcd_version),
            C(gcr.io/etcd-development/etcd).
          - With a digest (V(NAME:TAG@sha256:...)), only that exact image is accepted from any source.
          - A member runs the image that has this name when its turn comes. If the name later refers to another image, a
            further run applies it.
        type: str
      etcd_image_sources:
        description:
          - Where to pull the image from, in order of preference. It is then tagged as O(etcd_image). See the module
            M(quorum.etcd.image).
          - Nothing is pulled if the engine already has O(etcd_image) with the right O(etcd_version).
          - By default the official images C(gcr.io/etcd-development/etcd) and C(quay.io/coreos/etcd) of
            O(etcd_version).
        type: list
        elements: str
      etcd_image_registries:
        description:
          - Options for registries, by host and port. C(ca) is the certificate of their own authority, C(insecure)
            allows connections without TLS. See the module M(quorum.etcd.image).
        type: dict
        default: {}
      etcd_image_timeout:
        description: The timeout for each source, in seconds.
        type: int
        default: 300
      etcd_container_engine_install:
        description:
          - Whether to install Docker (Debian and Ubuntu) or Podman (also Red Hat and its relatives) if it is missing.
          - Otherwise the run fails on hosts without it.
        type: bool
        default: false
      etcd_container_network:
        description:
          - V(host) uses the host's network.
          - V(bridge) uses a separate network and publishes the ports for clients and members on the address that etcd
            would listen on.
        type: str
        choices: [host, bridge]
        default: host
      etcd_container_nameservers:
        description:
          - The IP addresses of nameservers for the container. By default engines use those in the host's
            C(/etc/resolv.conf), except loopback addresses if the container has its own network.
          - With O(etcd_bootstrap=dns) and O(etcd_container_network=bridge) the default is up to three of
            O(etcd_dns_hosts), beginning with the host itself.
        type: list
        elements: str
      etcd_container_mounts:
        description:
          - Further directories of the host to mount into the container, for example with certificates. C(DIRECTORY) and
            C(DIRECTORY:TARGET) are mounted read-only. C(DIRECTORY:TARGET:OPTIONS) is only read-only if the options
            include C(ro), as in C(ro,z).
          - The data directory is always mounted, with the same path inside and outside.
        type: list
        elements: str
        default: []
      etcd_container_limits:
        description:
          - Resource limits of the container, in the format of the engine's C(--ulimit). By default the engine's own
            limits apply.
        type: list
        elements: str
        default: []
      etcd_container_options:
        description:
          - Further options for the engine's C(run), one per item, such as C(--memory=2g) or C(--memory 2g).
          - Values are passed unchanged, so do not quote or escape them for a shell.
        type: list
        elements: str
        default: []
      etcd_service:
        description:
          - The name of the unit, of its container, or of the entry in the Procfile. It must be unique on a machine.
          - By default V(etcd); with a Procfile O(etcd_name).
        type: str
      etcd_config_dir:
        description:
          - The directory of the environment files. It must be unique on a machine.
          - By default the directory named after O(etcd_service) in C(/etc), or in O(etcd_procfile_dir) for a Procfile.
        type: str
      etcd_data_dir:
        description:
          - The data directory. It must be unique on a machine. If it changes, the member's turn moves the data there.
          - By default the directory named after O(etcd_service) in C(/var/lib), or below O(etcd_procfile_dir) for a
            Procfile.
        type: str
      etcd_former_data_dir:
        description:
          - Where the data of a member is whose container another tool runs, if its adoption moves it to
            O(etcd_data_dir).
          - The playbook C(quorum.etcd.adopt) sets it for volumes, which engines delete, and for home and
            temporary directories. It has no meaning once the member is adopted.
        type: str
        default: ""
      etcd_user:
        description:
          - The system user that runs etcd. It is created if it is missing. If it is empty, etcd runs as the user that
            Ansible connects as.
          - By default V(etcd), for a Procfile empty.
        type: str
      etcd_group:
        description: The group of O(etcd_user), by default with the same name.
        type: str
      etcd_procfile_dir:
        description:
          - The directory of the Procfile and all files of its members. Required with O(etcd_deployment=procfile).
        type: str
        default: ""
      etcd_procfile_runner:
        description: The program that runs an entry of the Procfile. It is called with C(start) and the entry's name.
        type: str
        default: honcho
      etcd_python_client:
        description:
          - How to install the Python library C(etcd3) on the host, for gRPC. It is only needed if etcd's HTTP gateway
            cannot be used, see the guide on transports. The role verifies that the library can be imported.
          - V(package) installs Debian's C(python3-etcd3). V(venv) creates a virtual environment in C(/opt/etcd/python),
            where the modules find it.
        type: str
        choices: ["", package, venv]
        default: ""
      etcd_python_requirements:
        description: The Python packages for O(etcd_python_client=venv).
        type: list
        elements: str
        default: [etcd3==0.12.0, grpcio, protobuf]
      etcd_remove_members:
        description:
          - Names or IDs of members to remove. Their servers are stopped and disabled, and their data is moved aside.
          - Names without a member are ignored.
        type: list
        elements: str
        default: []
      etcd_replace_members:
        description:
          - Names of members to replace by new ones, on the same host or another. Existing data is moved aside.
          - A member that still has its data is not replaced. Names of members of other clusters in the play are
            ignored.
        type: list
        elements: str
        default: []
      etcd_replace_lost:
        description:
          - Whether to replace a member that has lost its data, although O(etcd_replace_members) does not name it.
          - This is only done for one member at a time, while all others are healthy, and if no mount that
            C(/etc/fstab) or a mount unit of systemd configures for the data is missing.
        type: bool
        default: false
      etcd_allow_downtime:
        description: Whether to restart a member even if the cluster loses quorum meanwhile, as a cluster of two does.
        type: bool
        default: false
      etcd_allow_downgrade:
        description:
          - Whether an older minor version in O(etcd_version) may downgrade the cluster, by one minor version at a time.
          - An unfinished upgrade can be reverted without it.
        type: bool
        default: false
      etcd_allow_data_loss:
        description:
          - Whether a restore may replace data that is newer than the snapshot. Only for runs that restore one cluster.
        type: bool
        default: false
      etcd_destroy:
        description:
          - The names of the clusters that C(quorum.etcd.destroy) takes down for good.
        type: list
        elements: str
        default: []
      etcd_destroy_data:
        description: Whether the data of destroyed clusters is deleted instead of moved aside.
        type: bool
        default: false
      etcd_backup_every:
        description:
          - Take a snapshot of the cluster in each period of this length, such as V(15m), V(1h) or V(1d). The healthy
            members take turns, each on its own disk.
          - If it is empty or V(off), none are taken.
        type: str
        default: ""
      etcd_backup_log_every:
        description:
          - Where O(etcd_backup_every) is set, each member also archives its log beside the snapshots, so that any
            moment can be restored. This is how often, and how much is lost with all disks if there is a restic
            repository.
          - V(0) or V(false) turns it off.
        type: str
        default: 1m
      etcd_backup_keep:
        description:
          - How long snapshots and the log after them are kept, such as V(12h), V(7d) or V(4w), in a restic
            repository up to a day longer.
          - The newest snapshots, as many as are taken in this time, are never removed, even if the clock is wrong.
        type: str
        default: 7d
      etcd_backup_dir:
        description:
          - The directory for snapshots on the members' hosts. Scheduled ones cannot be in C(/tmp).
          - By default C(/var/backups/etcd), or C(backups) in O(etcd_procfile_dir).
        type: path
      etcd_backup_restic:
        description:
          - Environment variables of restic, such as C(RESTIC_REPOSITORY) and C(RESTIC_PASSWORD), to also store each
            snapshot in its repository. The repository is created if it does not exist.
        type: dict
        default: {}
      etcd_backup_metrics_dir:
        description:
          - The directory of node_exporter's textfile collector. If it exists, each snapshot is reported there, and
            when the member's certificates expire.
        type: path
        default: /var/lib/prometheus/node-exporter
      etcd_backup_fetch_dir:
        description:
          - The directory on the controller to which C(quorum.etcd.backup) copies the snapshot. If it is empty, there is
            no copy.
          - By default C(.etcd/backups/CLUSTER) beside the inventory, or C(backups/CLUSTER) if an earlier version has
            created it.
        type: str
      etcd_restore:
        description:
          - What C(quorum.etcd.restore) restores.
          - V(2026-12-21T14:05) is that moment, if the log was archived then (O(etcd_backup_log_every)). Without a time
            zone, it is the local time of the controller.
          - V(latest) is the newest that the members' hosts have, or the newest snapshot in O(etcd_backup_fetch_dir).
            V(restic) is the newest in O(etcd_backup_restic), and V(restic@2026-12-21T14:05) a moment from there.
            V(survivors) brings back a cluster that has lost its quorum for good, from the data that is left.
          - V(PATH) is a snapshot on the controller.
        type: str
        default: ""
      etcd_restore_keys:
        description:
          - Only restore keys that begin with one of these, such as V(/app/), while the cluster serves. Everything else
            stays as it is. If it is not set, everything is restored.
          - Keys below C(/quorum.etcd/) are left out.
        type: list
        elements: str
      etcd_restore_keys_overwrite:
        description:
          - Whether O(etcd_restore_keys) also writes keys that have another value now. Otherwise, only missing keys come
            back.
        type: bool
        default: true
      etcd_restore_keys_delete:
        description: Whether O(etcd_restore_keys) also deletes keys that the snapshot does not have.
        type: bool
        default: false
      etcd_usage_snapshot:
        description:
          - A snapshot on the controller that C(quorum.etcd.usage) reads instead of the clusters. Only for extra
            variables (C(-e)).
        type: str
        default: ""
      etcd_gate_timeout:
        description: How long a member waits until the cluster can spare it, in seconds.
        type: int
        default: 60
      etcd_start_timeout:
        description: How long a started member may take to become healthy, in seconds.
        type: int
        default: 120
      etcd_shutdown_wait:
        description:
          - How many seconds a machine that shuts down waits at most until the cluster can spare its member. With V(0),
            it does not wait.
          - With authentication, O(etcd_backup_every) must be set, too, since hosts have no other login.
        type: int
        default: 0
  backup:
    short_description: Back up etcd clusters
    description: Takes one snapshot of each cluster, proves it, and copies it to the controller.
    author:
      - the quorum.etcd authors
    options: *options
  restore:
    short_description: Restore etcd clusters
    description:
      - Restores clusters from a snapshot, or from the data that is left. Members keep serving until the new data is
        prepared. In check mode the restore is rehearsed.
    author:
      - the quorum.etcd authors
    options: *options
  switchover:
    short_description: Let another data center serve
    description:
      - The members in O(etcd_switchover_to) take over while the cluster serves. The others stand by afterwards.
    author:
      - the quorum.etcd authors
    options: *options
  failover:
    short_description: Let the data center serve that is left
    description:
      - Stops what can be reached of the lost data center, and restores the cluster in O(etcd_failover_to) from the
        newest data that is left.
    author:
      - the quorum.etcd authors
    options: *options
  usage:
    short_description: Show what fills the databases of etcd clusters
    description:
      - Shows the keys and their size by what their names begin with, the largest and the most often written ones.
    author:
      - the quorum.etcd authors
    options: *options
  history:
    short_description: Show who changed what, and when
    description:
      - Reads from the archived log which keys, users and members were changed, and by whom. One host of each cluster
        does that, and the cluster is not asked.
      - Only works where O(etcd_backup_every) is set, for the time since then.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_history_keys:
        description: What the names of the keys begin with, such as V(/app/). By default, all changes count.
        type: list
        elements: str
        default: []
      etcd_history_since:
        description:
          - From when on changes are shown, such as V(2026-12-21T14:05), or how long ago that was, such as V(30m), V(2h)
            or V(3d).
          - Without a time zone, it is the local time of the controller.
        type: str
        default: 1h
      etcd_history_until:
        description: Until when, in the same way. By default, that is now.
        type: str
        default: ""
      etcd_history_user:
        description: Only show the changes of this user of etcd.
        type: str
        default: ""
      etcd_history_kind:
        description:
          - Which changes to show, some of V(keys), V(users), V(members), V(alarms) and V(compactions). V(users) are
            also those of roles, permissions and authentication.
          - By default only V(keys) if O(etcd_history_keys) is set, and else all but V(compactions).
        type: list
        elements: str
        default: []
      etcd_history_values:
        description:
          - Whether to show the values of keys, too. They may be secrets, and are only on the screen, in no log of
            Ansible's.
        type: bool
        default: false
      etcd_history_order:
        description: Whether the V(oldest) or the V(newest) change is the first one.
        type: str
        choices: [oldest, newest]
        default: oldest
      etcd_history_limit:
        description: How many changes to show at most. Those that come first in the O(etcd_history_order) count.
        type: int
        default: 100
      etcd_history_cluster_id:
        description:
          - One of the IDs that the cluster has had. Only needed if all members have lost their data, and others with
            the same name use the same repository.
        type: str
        default: ""
  defragment:
    short_description: Defragment etcd clusters
    description:
      - Gives free space in the members' databases back, one member at a time, and ends the alarm C(NOSPACE).
    author:
      - the quorum.etcd authors
    options: *options
  destroy:
    short_description: Destroy etcd clusters
    description:
      - Takes the clusters in O(etcd_destroy) down for good. The servers are removed with their files, and their data is
        moved aside or deleted. Backups and installed releases stay.
    author:
      - the quorum.etcd authors
    options: *options
  adopt:
    short_description: Write the inventory of running clusters
    description:
      - Observes the etcd servers that run on the hosts of the play, whatever has set them up, and writes an inventory
        with which this role leaves them as they are. Nothing is changed on the hosts.
    author:
      - the quorum.etcd authors
    options:
      etcd_service:
        description:
          - The systemd unit to describe, if a host runs several etcd servers.
        type: str
        default: etcd
      etcd_auth_user:
        description: The etcd user, if the clusters require one.
        type: str
      etcd_auth_password:
        description: The password of O(etcd_auth_user). It is not written.
        type: str
        default: ""
      etcd_inventory_file:
        description:
          - The file on the controller to which C(quorum.etcd.adopt) writes the inventory. An existing one is never
            overwritten.
          - By default C(inventory.yml) beside the present inventory, or in the current directory for a list of hosts.
        type: str
        default: ""
  unadopt:
    short_description: Return adopted members to their former units
    description:
      - Puts the units in charge again that ran the servers before they were adopted, with the present data. The other
        members must have a quorum. If a former unit is not healthy, its member runs as before.
    author:
      - the quorum.etcd authors
    options: *options
  reboot:
    short_description: Reboot the machines of etcd clusters
    description:
      - Reboots the machines that need it, or those in O(etcd_reboot), one of each cluster at a time. Each stops its
        member when all others are healthy, and the next one waits until it is healthy again.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_reboot:
        description:
          - The hosts to reboot, or V(all). By default those that need it, after an update of their kernel for example.
        type: list
        elements: str
        default: []
      etcd_reboot_tasks:
        description:
          - A file with tasks to run on each machine before it reboots, while its member is stopped, such as updates.
            The path is relative to the working directory.
          - If they fail, the member is started again, and the run ends for its cluster.
        type: str
        default: ""
      etcd_reboot_timeout:
        description: How many seconds a machine may take to reboot.
        type: int
        default: 600
  stop:
    short_description: Stop etcd servers
    description:
      - Stops the servers of the hosts in the play, the leader of each cluster last. Data and files are kept.
      - It does not check whether the clusters can spare them. Without C(--limit), it asks for a confirmation.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_stop:
        description:
          - Whether to stop all clusters of the inventory without a confirmation. Not needed with C(--limit) or in check
            mode.
        type: bool
        default: false
  status:
    short_description: Show the status of etcd clusters
    description: Observes every host once and prints a table for each cluster. It changes nothing.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_status_file:
        description: A file on the controller to write the status to, as JSON. If it is empty, none is written.
        type: str
        default: ""
