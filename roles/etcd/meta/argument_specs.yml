# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Manage etcd clusters
    description:
      - Observes every host once, makes a plan for each cluster, and changes members one at a time. The role is
        idempotent, and an interrupted run can be repeated.
    author:
      - the quorum.etcd authors
    options: &options
      etcd_hosts:
        description:
          - All inventory hosts that may be members, of any number of clusters. Hosts with the same O(etcd_cluster_name)
            form one cluster. Set it to the whole group, not to the hosts of the play, so that C(--limit) never shrinks
            a cluster.
          - By default, the hosts of the play. To create or restore a cluster, the hosts that C(--limit) excludes from
            the play count too.
        type: list
        elements: str
      etcd_cluster_name:
        description: The name of the host's cluster. Hosts with the same name form one cluster.
        type: str
        default: etcd
      etcd_datacenter:
        description:
          - The data center of the host, for a cluster with a standby data center. The members in the primary data
            center are voters. The standby members are learners until C(quorum.etcd.switchover) swaps the roles.
          - In a new cluster, the data center of the first host is the primary. Requires etcd 3.6 or newer.
          - Two data centers need O(etcd_bootstrap=static).
        type: str
        default: ""
      etcd_fencing:
        description:
          - Whether members stop themselves if a restore has replaced their cluster while they were away.
          - If the variable is not set, a member stops on proof of a newer cluster, and fencing is strict wherever
            O(etcd_datacenter) is set. A Procfile and etcd 3.4 then have no fencing.
          - V(true) makes fencing strict. Voters then also wait for unidentified servers, and runs keep an address and a
            CA that left-behind members know. Turning strict fencing on or off restarts the members one at a time.
          - V(false) turns fencing off, which is not possible with two data centers.
        type: bool
        version_added: 1.5.0
      etcd_switchover_to:
        description: The standby data center that C(quorum.etcd.switchover) makes the primary.
        type: str
        default: ""
      etcd_failover_to:
        description: The standby data center that C(quorum.etcd.failover) makes the primary after the primary is lost.
        type: str
        default: ""
      etcd_bootstrap:
        description:
          - How the members of a new cluster find each other.
          - They use the hosts of the inventory (V(static)), SRV records (V(dns)), or a discovery service
            (V(discovery)), which is another etcd cluster or a public service.
        type: str
        choices: [static, discovery, dns]
        default: static
      etcd_bootstrap_token:
        description:
          - The C(initial-cluster-token) of a new cluster.
          - If it is empty, each bootstrap uses a random token. With a fixed token, a cluster that is created again at
            the same addresses has the same member IDs. A member that starts from an old disk could then corrupt the new
            cluster.
        type: str
        default: ""
      etcd_discovery_protocol:
        description:
          - The protocol of the discovery service.
          - V(v3) requires etcd 3.6 or newer on the members. V(v2) requires 3.4 to 3.6 on the members, and a discovery
            service that runs 3.4 or 3.5 with C(enable-v2). V(public) uses a public service with the v2 protocol.
          - If it is empty, V(v3) is used if O(etcd_version) supports it, otherwise V(v2).
        type: str
        choices: ["", v3, v2, public]
        default: ""
      etcd_discovery_hosts:
        description:
          - The inventory hosts that run the discovery service. This role must have run on these hosts earlier in the
            same run.
          - The playbooks use the group C(etcd_discovery).
        type: list
        elements: str
        default: []
      etcd_discovery_endpoints:
        description:
          - The client URLs of the discovery service, or the URL of the public service.
          - By default, the client URLs of O(etcd_discovery_hosts).
        type: list
        elements: str
      etcd_discovery_token:
        description:
          - The discovery token, which may contain letters, digits, dots, dashes and underscores.
          - If it is empty, each bootstrap uses a new token. A token can only be used once.
        type: str
        default: ""
      etcd_discovery_size:
        description:
          - How many hosts become members, in inventory order. The remaining hosts run a proxy (role
            P(quorum.etcd.proxy#role)). Existing members stay members. If you increase the number, the next hosts join.
          - V(0) makes all hosts members.
        type: int
        default: 0
      etcd_discovery_user:
        description: The user for a V(v3) discovery service that requires authentication.
        type: str
        default: ""
      etcd_discovery_password:
        description:
          - The password of O(etcd_discovery_user).
          - Requires O(etcd_discovery_allow_logged_password). Prefer O(etcd_discovery_client_cert).
        type: str
        default: ""
      etcd_discovery_allow_logged_password:
        description:
          - Whether a bootstrap may use O(etcd_discovery_password), although etcd writes that password to its log at the
            first start.
        type: bool
        default: false
        version_added: 2.0.0
      etcd_discovery_ca_path:
        description: The path on each host of the CA certificates that verify the discovery service.
        type: str
        default: ""
      etcd_discovery_client_cert:
        description: The path on each host of the client certificate for the discovery service.
        type: str
        default: ""
      etcd_discovery_client_key:
        description: The path on each host of the private key for O(etcd_discovery_client_cert).
        type: str
        default: ""
      etcd_proxy_kind:
        description:
          - The kind of proxy on the hosts that O(etcd_discovery_size) leaves out of the cluster.
          - V(gateway) forwards TCP connections, and supports gRPC and REST. V(grpc-proxy) only supports gRPC, coalesces
            the watches and leases of many clients, and presents itself as the only member.
          - For other proxy settings, use the variables of the role P(quorum.etcd.proxy#role).
        type: str
        choices: [gateway, grpc-proxy]
        default: gateway
      etcd_proxy_allow_shared_cache:
        description:
          - Whether a V(grpc-proxy) may serve a cluster that has authentication. Each client of the proxy can then read
            from the proxy's cache what any other user has read.
        type: bool
        default: false
        version_added: 2.0.0
      etcd_dns_domain:
        description: The domain with the SRV records of the members.
        type: str
        default: ""
      etcd_dns_service_name:
        description: A suffix for C(_etcd-server) in the SRV record names, so that several clusters can share a domain.
        type: str
        default: ""
      etcd_dns_hosts:
        description:
          - The inventory hosts that serve the DNS records. The role P(quorum.etcd.dnsmasq#role) must have run on these
            hosts first, with the result of the filter P(quorum.etcd.dns_domains#filter).
          - The playbooks use the result of the lookup P(quorum.etcd.dns_hosts#lookup). Leave the list empty if DNS is
            managed elsewhere.
          - With O(etcd_tls=optional), clients get the SRV records for C(http). If C(--limit) excludes all members, the
            run cannot see their scheme, and follows the inventory.
        type: list
        elements: str
        default: []
      etcd_dns_addresses:
        description:
          - The IPv4 or IPv6 addresses that this host's name must resolve to on every member before the first start.
          - If the list is empty and O(etcd_dns_hosts) serve the records, the record gets the address that a static
            bootstrap would choose for O(etcd_address). If the list is empty and DNS is managed elsewhere, the addresses
            are not checked.
        type: list
        elements: str
        default: []
      etcd_dns_timeout:
        description: How long to wait for correct DNS records before the first start, in seconds.
        type: int
        default: 30
      etcd_version:
        description:
          - The exact etcd version, such as V(3.6.18). 3.4 to 3.7 are supported.
          - If it is empty, running members keep their version, and a host that joins installs the oldest version in the
            cluster. A new cluster uses the newest release that this collection knows, or the installed version with
            O(etcd_install=package) and O(etcd_install=existing). If only kept data disks are left, their members get
            the newest known release of the minor version in their data.
          - One run can do a rolling upgrade across any number of minor versions. A downgrade is limited to one minor
            version at a time.
        type: str
        default: ""
      etcd_upgrade_through:
        description:
          - The intermediate releases of an upgrade across several minor versions. An example is V([3.5.37, 3.6.18]).
            Use it if your mirror does not have all releases.
          - For a minor version that is not in the list, the newest release that this collection knows is used.
        type: list
        elements: str
        default: []
        version_added: 1.1.0
      etcd_auth:
        description:
          - Whether authentication (RBAC) is enabled in the cluster. A run enables or disables authentication after it
            has changed the members.
          - If the variable is not set, authentication stays as it is. A run then refuses O(etcd_users) for a new
            cluster, and if authentication is off.
        type: bool
      etcd_auth_user:
        description:
          - The etcd user that the collection logs in as if authentication is enabled. The user needs the role C(root).
          - By default, C(root) if O(etcd_auth_password) is set.
          - You can set the user before authentication is enabled.
        type: str
      etcd_auth_password:
        description:
          - The password of O(etcd_auth_user). When O(etcd_auth=true) enables authentication, it becomes the password of
            C(root).
          - Use a long random password. ansible-core 2.22 and newer mask it wherever its characters occur in the output,
            which can reveal a common word.
        type: str
        default: ""
      etcd_auth_new_password:
        description:
          - A new password for O(etcd_auth_user), which is set at the end of the run. Define it in an Ansible Vault
            file, and move its value to O(etcd_auth_password) afterwards.
        type: str
        default: ""
      etcd_users:
        description:
          - "The etcd users to manage, by name. An example is C({app: {password: SECRET, readwrite: [/app/*]}}). Users
            that are not listed are not changed."
          - Each user has C(password) or C(certificate=true), and lists its permitted keys under C(read), C(write) or
            C(readwrite). C(state=absent) removes the user.
          - A key that ends in C(*) matches all keys with that prefix.
        type: dict
        default: {}
      etcd_name:
        description: The member's name.
        type: str
        default: "{{ inventory_hostname }}"
      etcd_address:
        description:
          - The IP address or host name at which clients and other members reach the member. The value may use facts,
            such as C(ansible_facts.default_ipv4.address) or C(ansible_facts.eth1.ipv4.address); the playbooks then
            gather facts.
          - If it is empty, an existing member keeps its address as long as the host has that address. A new member uses
            C(ansible_host) if that is, or resolves to, an address of the host itself. Otherwise, it uses the address of
            the default route.
          - With O(etcd_bootstrap=dns), the default is O(etcd_name) in the domain O(etcd_dns_domain), in lower case. If
            O(etcd_name) is a full name, a new member uses that name.
        type: str
        default: ""
      etcd_client_port:
        description: The port for clients.
        type: int
        default: 2379
      etcd_peer_port:
        description: The port for traffic between members.
        type: int
        default: 2380
      etcd_firewall:
        description:
          - Whether to open ports in C(ufw) or C(firewalld), if either is active. These ports are O(etcd_client_port)
            and O(etcd_peer_port), and dnsmasq's port on DNS hosts. A port is opened for all addresses, unless a rule
            already opens it for specific addresses.
          - The ports of the discovery service are only opened for its own hosts and for the group C(etcd).
          - Requires the collection C(community.general) for C(ufw), and C(ansible.posix) for C(firewalld).
        type: bool
        default: false
      etcd_verify_ports:
        description:
          - Whether to verify that the members resolve and reach each other's peer URLs. The checks run before a first
            start, a change of a URL, a restart or a reboot, and afterwards. The quorum gate applies in any case.
        type: bool
        default: true
      etcd_listen_address:
        description:
          - The IP address to listen on, in addition to the loopback address for clients. Set it if O(etcd_address) is
            not an address of the host itself, for example behind NAT.
          - If it is empty, O(etcd_address) is used if that is an IP address. Otherwise, the member listens on
            V(0.0.0.0), or on V(::) if the host has IPv6 addresses in DNS.
        type: str
        default: ""
      etcd_tls:
        description:
          - Whether connections use mutual TLS (mTLS). Both sides then present a certificate, which the collection
            creates, installs and renews.
          - V(optional) also accepts clients without TLS on the same port. Use it as an intermediate step when you
            enable or disable TLS in a running cluster.
          - If it is empty, a running cluster keeps its current mode. A new cluster uses TLS, unless its members only
            listen on loopback addresses, or O(etcd_settings) contains C(http) URLs, your own certificates or
            C(auto-tls=true). A new cluster whose peers would then listen on the network without TLS needs V(false).
            So does a run that turns off TLS with your own certificates.
        type: raw
        default: ""
      etcd_tls_dir:
        description:
          - The directory on the controller that holds the cluster's CAs. Do not lose it, and keep it secret. The
            private keys are encrypted if the run has a vault password.
          - By default, C(.etcd/pki/CLUSTER) next to the inventory. If an earlier version of the collection created
            C(pki/CLUSTER), that directory is used instead. Hosts that belong to no inventory, such as hosts from
            C(add_host), use the directory next to the first inventory of the run.
        type: str
      etcd_tls_names:
        description:
          - Additional host names and IP addresses (SANs) for the server certificates. An example is the name of a load
            balancer. Wildcards such as C(*.example.com) are allowed.
        type: list
        elements: str
        default: []
      etcd_tls_member_lifetime:
        description:
          - How long the members' certificates are valid, from V(90d) to V(7300d). Only a run renews them, after half of
            that time.
          - By default, they last as long as a CA that the collection has created, and three years under any other CA.
        type: str
        default: ""
        version_added: 2.0.0
      etcd_tls_authorities:
        description:
          - The contents of the CA files, for controllers that keep no files between runs. The dictionary is keyed by
            the file names in O(etcd_tls_dir), which are C(ca.crt), C(ca.key), C(peer-ca.crt) and C(peer-ca.key).
        type: dict
        default: {}
      etcd_revoked_certificates:
        description:
          - The serial numbers of client certificates that the members and gRPC proxies reject, as OpenSSL or the status
            prints them. The members restart one at a time, to end open connections.
          - A new serial number also revokes all recorded certificates that have the same key.
          - A revocation is permanent. Deleting a serial number from this list has no effect.
        type: list
        elements: str
        default: []
        version_added: 2.0.0
      etcd_tls_new_authority:
        description:
          - Whether to rotate the CAs. This also replaces the members' private keys. Set the variable for one run, with
            C(-e). Applications can use certificates from the previous CA until you remove C(previous-ca.crt) from
            O(etcd_tls_dir).
        type: bool
        default: false
      etcd_connect_ca_path:
        description:
          - The path on each host of the CA certificate that verifies the servers. The default is the setting
            C(trusted-ca-file).
          - Only applies if you provide your own certificates. Playbook runs, backups and C(etcdctl) use this file.
        type: str
        default: ""
        version_added: 1.1.0
      etcd_connect_client_cert:
        description:
          - The path on each host of the client certificate for playbook runs, backups and C(etcdctl). The default is
            the setting C(client-cert-file) or C(cert-file).
          - Only applies if you provide your own certificates.
        type: str
        default: ""
        version_added: 1.1.0
      etcd_connect_client_key:
        description: The path on each host of the private key for O(etcd_connect_client_cert).
        type: str
        default: ""
        version_added: 1.1.0
      etcd_settings:
        description:
          - Any etcd settings, keyed by the name of the command-line flag. The value V(null) removes a setting, for
            example from a dictionary that was merged with C(combine). Settings that every member needs cannot be
            removed.
          - The settings are validated for the member's version before any host is changed. C(advertise-client-urls)
            must be reachable from other hosts, like O(etcd_address).
          - Without C(auto-compaction-retention), a new cluster compacts after one hour, and an existing cluster keeps
            the value that its members run with. A restore on empty hosts follows the snapshot's description.
        type: dict
        default: {}
      etcd_deployment:
        description:
          - How the members run.
          - With V(systemd), each member runs as a systemd unit.
          - With V(docker) and V(podman), each member runs in a container that a systemd unit manages. See
            O(etcd_image).
          - With V(procfile), members run from a Procfile, without root. Each member has its own runner process.
        type: str
        choices: [systemd, docker, podman, procfile]
        default: systemd
      etcd_install:
        description:
          - How etcd is installed.
          - V(release) installs the release O(etcd_version) from O(etcd_release_sources).
          - V(package) installs the Debian or Ubuntu package. O(etcd_version) must match the package, or be empty.
          - V(existing) uses the binaries in O(etcd_release_path).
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
        description:
          - A directory on the host in which downloaded archives are cached. If it is empty, archives are not kept.
        type: str
        default: ""
      etcd_release_dir:
        description:
          - The directory that contains a subdirectory for each release, by default C(/opt/etcd).
          - For containers, the default is the repository of O(etcd_image). For a Procfile, the default is C(releases)
            in O(etcd_procfile_dir).
        type: str
      etcd_release_path:
        description:
          - The directory with the etcd binaries to run.
          - By default, the subdirectory O(etcd_version) of O(etcd_release_dir). With O(etcd_install=package), the
            default is C(/usr/bin) instead, and with O(etcd_install=existing) it is C(/usr/local/bin).
        type: str
      etcd_image:
        description:
          - The container image, with its tag. By default, the official image C(gcr.io/etcd-development/etcd) of
            O(etcd_version).
          - With a digest (V(NAME:TAG@sha256:...)), only that exact image is accepted from any source.
          - A member runs the image that this name refers to when the member is updated. If the name later refers to
            another image, the next run applies that image.
        type: str
      etcd_image_sources:
        description:
          - Where to pull the image from, in order of preference. The pulled image is tagged as O(etcd_image). See the
            module M(quorum.etcd.image).
          - Nothing is pulled if the container engine already has O(etcd_image) with the right O(etcd_version).
          - By default, the official images of O(etcd_version). These are C(gcr.io/etcd-development/etcd),
            C(quay.io/coreos/etcd) and C(registry.k8s.io/etcd).
        type: list
        elements: str
      etcd_image_registries:
        description:
          - Options for image registries, keyed by host and port. C(ca) is the certificate of a registry's private CA,
            and C(insecure) allows connections without TLS. See the module M(quorum.etcd.image).
        type: dict
        default: {}
      etcd_image_timeout:
        description: The timeout for pulling the image from each source, in seconds.
        type: int
        default: 300
      etcd_container_engine_install:
        description:
          - Whether to install the container engine if it is missing. Docker is available on Debian and Ubuntu, and
            Podman also on the Red Hat family.
          - Otherwise, the run fails on hosts without the container engine.
        type: bool
        default: false
      etcd_container_network:
        description:
          - The network mode of the container.
          - With V(host), the container uses the host's network.
          - With V(bridge), the container uses a separate network, and publishes the client and peer ports on the
            address that etcd would listen on.
        type: str
        choices: [host, bridge]
        default: host
      etcd_container_nameservers:
        description:
          - The IP addresses of the nameservers for the container. By default, the container engine uses the nameservers
            in the host's C(/etc/resolv.conf), without loopback addresses if the container has its own network.
          - With O(etcd_bootstrap=dns) and O(etcd_container_network=bridge), the default is up to three of
            O(etcd_dns_hosts), beginning with the host itself. With another bootstrap, a container keeps these
            nameservers while a peer URL of its cluster has a host name.
        type: list
        elements: str
      etcd_container_mounts:
        description:
          - Additional host directories to mount into the container. Use them for certificates, for example.
            C(DIRECTORY) and C(DIRECTORY:TARGET) are mounted read-only. C(DIRECTORY:TARGET:OPTIONS) is read-only only if
            the options include C(ro), as in C(ro,z).
          - The data directory is always mounted, at the same path as on the host.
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
          - Additional options for C(docker run) or C(podman run), one per item. Examples are C(--memory=2g) and
            C(--memory 2g).
          - Values are passed unchanged, so do not quote or escape them for a shell.
        type: list
        elements: str
        default: []
      etcd_service:
        description:
          - The name of the systemd unit and its container, or of the entry in the Procfile. It must be unique on a
            machine, and cannot be changed for an existing member.
          - By default, V(etcd). For a Procfile, the default is O(etcd_name).
        type: str
      etcd_config_dir:
        description:
          - The directory for the member's environment files. It must be unique on a machine.
          - By default, a directory named after O(etcd_service) in C(/etc). For a Procfile, that directory is in
            O(etcd_procfile_dir).
        type: str
      etcd_data_dir:
        description:
          - The data directory. It must be unique on a machine. If you change it, the next run moves the data when it
            restarts the member. A new member is refused if the directory contains other files. Files that you add later
            stay when the data is deleted or moved aside, but only etcd's user can reach them. Hidden files, and files
            with names like etcd's own, such as C(*.tmp), count as part of the data.
          - By default, a directory named after O(etcd_service) in C(/var/lib). For a Procfile, that directory is below
            O(etcd_procfile_dir).
        type: str
      etcd_former_data_dir:
        description:
          - The previous data directory of an unmanaged server in a container. Adoption moves the data from there to
            O(etcd_data_dir).
          - The playbook C(quorum.etcd.adopt) sets it if the data is in a volume, which the container engine may delete,
            or in a home or temporary directory. It has no effect after the member is adopted.
        type: str
        default: ""
      etcd_user:
        description:
          - The system user that runs etcd. The user is created if it is missing. If the value is empty, etcd runs as
            the user that Ansible connects as.
          - By default, V(etcd), or empty for a Procfile.
        type: str
      etcd_group:
        description: The group of O(etcd_user), by default with the same name.
        type: str
      etcd_procfile_dir:
        description:
          - The directory for the Procfile and all files of its members. Required with O(etcd_deployment=procfile).
        type: str
        default: ""
      etcd_procfile_runner:
        description: The executable that runs an entry of the Procfile. It is called with C(start) and the entry's name.
        type: str
        default: honcho
      etcd_python_client:
        description:
          - How to install the Python gRPC client library C(etcd3) on the host. The library is only needed if etcd's
            HTTP gateway cannot be used; see the guide on the modules. The role verifies that the library can be
            imported.
          - V(package) installs Debian's C(python3-etcd3). V(venv) creates a virtual environment in C(/opt/etcd/python),
            where the modules find the library.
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
          - The names or IDs of members to remove. Their servers are stopped and disabled, and their data is moved
            aside.
          - The O(etcd_name) of a host decommissions that host, and a new or restored cluster leaves the host out.
          - Also the names or peer addresses (C(HOST:PORT)) of members that a restore or a failover has left behind, and
            that the cluster may forget. A restore or a failover forgets no member, because a dead machine can still
            return with its data.
          - An address never removes a current member. Once another member or host has had the name of a left-behind
            member, only the address refers to the left-behind member, so a repeated removal does not forget it.
          - A name that matches no member only causes a note, so that the run can be repeated.
          - A run decides once what each value refers to. If the run first has to start a cluster without a quorum, the
            plan after that start decides.
          - If O(etcd_name) depends on the position of a host in the inventory, deleting a host renames the later hosts.
            That rename waits for a run without this variable, so that a repeated run cannot remove the wrong member.
        type: list
        elements: str
        default: []
      etcd_replace_members:
        description:
          - The names of members to replace with new members, on the same host or another host. Existing data is moved
            aside.
          - A member that still has its data is not replaced. Names of members of other clusters in the play are
            ignored.
        type: list
        elements: str
        default: []
      etcd_replace_lost:
        description:
          - Whether to replace a member that has lost its data, even if O(etcd_replace_members) does not name it.
          - Only one member is replaced at a time, and only while all other members are healthy. The member is not
            replaced if a file system that C(/etc/fstab) or a systemd mount unit configures for its data is not mounted.
        type: bool
        default: false
      etcd_remove_missing_members:
        description:
          - Whether to remove a voter that is down and has no host in the inventory, even if O(etcd_remove_members)
            does not name it.
          - All hosts must be observed, all other voters must be healthy, and none of them may reach the voter during
            15 seconds. Either a host without any sign of data must join in the same run, or at least three voters must
            remain. A learner is only removed if it also keeps such a host from joining.
          - A run removes at most one member in this way, and no member if a host has O(etcd_datacenter). A new host
            with the name or the peer URL of a member needs O(etcd_replace_lost) instead.
          - With this option, a run that ends with exactly two voters fails after its other work.
        type: bool
        default: false
      etcd_allow_downtime:
        description:
          - Whether to restart, reboot or defragment a member even if the cluster loses its quorum meanwhile. This
            applies to a two-member cluster, for example.
          - Also permits a change of TLS or authentication that would cut off clients.
        type: bool
        default: false
      etcd_skip_start_checks:
        description:
          - The codes of the start checks that only warn in this run. Use it if a refusal wrongly predicts that a server
            could not start. The checks of the data files cannot be skipped.
          - If the quorum needs the member, as in a cluster of one member, O(etcd_allow_downtime) is also required.
          - V(cluster-maybe-replaced) starts the voters that fencing keeps waiting. Use it only if no restore or
            failover has replaced the cluster.
        type: list
        elements: str
        default: []
        choices:
          - address-without-interface
          - binary-unusable
          - cluster-maybe-replaced
          - config-file-unusable
          - container-cannot-start
          - directory-inaccessible
          - log-file-unwritable
          - peer-certificate-invalid
          - program-not-allowed
          - tls-file-unusable
          - token-key-unusable
          - unit-cannot-start
        version_added: 1.4.0
      etcd_allow_downgrade:
        description:
          - Whether O(etcd_version) may downgrade the cluster to the previous minor version.
          - Reverting an unfinished upgrade does not require this variable.
          - From 3.6 on, the run first asks etcd to lower the cluster version. If that takes longer than
            O(etcd_gate_timeout), the run cancels the downgrade, and all members keep running.
        type: bool
        default: false
      etcd_skip_version_snapshot:
        description:
          - Whether a change of etcd's minor version begins without a snapshot. Otherwise, the run first writes a
            snapshot to O(etcd_backup_dir), which expires O(etcd_backup_keep) after the change is complete.
          - A run that resumes or reverts an unfinished change takes no snapshot. If you repeat a failed change, the new
            snapshot replaces the earlier snapshot once it is verified, or in the next run if another host had to take
            it.
          - With O(etcd_backup_every), the change also ends with a snapshot. With the default schedule, only a downgrade
            does, because etcd cannot restore the snapshots of a later minor version.
        type: bool
        default: false
        version_added: 2.0.0
      etcd_allow_lockout:
        description:
          - Whether the members may stop trusting a CA although a recorded application has no newer certificate. Set the
            variable for one run, with C(-e).
        type: bool
        default: false
        version_added: 2.0.0
      etcd_allow_data_loss:
        description:
          - Whether a restore may replace the data of a running cluster or data that may be newer than the backup,
            discard keys of the v2 API, or lose the last writes in damaged data. Only allowed in runs that restore a
            single cluster.
          - Also lets a restore, or a run of C(quorum.etcd.site) that completes a failed restore, replace a cluster
            whose left-behind members serve clients.
        type: bool
        default: false
      etcd_start_empty:
        description:
          - The names of lost clusters that a new, empty cluster may replace.
          - Without this consent, a cluster that the controller has recorded is only created again after
            C(quorum.etcd.destroy). Clusters in a Procfile and the discovery service need no consent.
          - Also applies to hosts whose data directories were emptied. A cluster with a quorum ignores the consent.
          - The run must observe all hosts. It is refused if a host runs etcd or shows a sign of data, such as a disk
            that is not mounted, or if a recorded member answers outside the inventory.
          - Does not confirm that the CAs next to the inventory belong to the cluster. A cluster that is rebuilt from
            fresh clones of the project therefore needs its own O(etcd_tls_dir).
          - For a cluster that is rebuilt regularly, set the consent in that cluster's C(group_vars). In a shared job,
            C(-e) would also apply to any other cluster of the same name.
        type: list
        elements: str
        default: []
        version_added: 2.0.0
      etcd_old_machines_gone:
        description:
          - The names of clusters whose members no longer run on their previous machines, or at their previous
            addresses, and never will again.
          - Without a quorum, members only start from kept data disks, or at new addresses, with this consent. The run
            must observe all hosts, and is still refused if it finds a sign of the original members, or outdated disks.
            A cluster with a quorum ignores the consent.
          - Pass the consent with C(-e) for one run. With a copy of a disk whose original may still run, the consent
            creates a second cluster with the same ID.
        type: list
        elements: str
        default: []
        version_added: 4.0.0
      etcd_destroy:
        description: The names of the clusters that C(quorum.etcd.destroy) removes permanently.
        type: list
        elements: str
        default: []
      etcd_destroy_data:
        description:
          - Whether the data of destroyed clusters is deleted instead of moved aside, together with their data that
            earlier runs have moved aside, and their snapshots of the default schedule and of version changes on the
            hosts.
        type: bool
        default: false
      etcd_backup_every:
        description:
          - The interval between scheduled snapshots of the cluster, such as V(15m), V(1h) or V(1d). The healthy members
            take the snapshots in rotation, and each member stores them on its own disk.
          - By default, the cluster takes one snapshot a day, without a WAL archive. This default schedule never uploads
            to O(etcd_backup_restic), and expires only its own snapshots and those of version changes. It does not apply
            to a Procfile, or to a host with another tool's backups. It also needs C(etcdctl), and an absolute
            O(etcd_backup_dir) outside C(/tmp) to which no other user can write.
          - The interval must be minutes that divide an hour, hours that divide a day, or V(1d).
          - V(off) or an empty string schedules no snapshots.
        type: str
      etcd_backup_log_every:
        description:
          - How often each member archives its write-ahead log (WAL), if O(etcd_backup_every) is an interval. The WAL
            archive, which point-in-time recovery needs, is stored next to the snapshots. With a restic repository, this
            interval is also the recovery point objective (RPO) for the loss of all disks.
          - V(0) or V(false) disables WAL archiving.
          - Each member takes an extra snapshot when it starts archiving or resumes after a gap, and its archive can be
            restored from that snapshot on. In a new or restored cluster, the archives on the hosts can be restored at
            once. The members take turns in uploading their archives.
        type: str
        default: 1m
      etcd_backup_keep:
        description:
          - How long snapshots and the WAL archive are kept, such as V(12h), V(7d) or V(4w). A restic repository keeps
            them up to a day longer.
          - A wrong clock expires nothing early. Each member keeps its newest and its newest verified snapshot at any
            age. While it has room, it also keeps as many snapshots as it takes in this period, with their WAL archive.
          - If its disk is full, a member deletes the oldest snapshots that have expired or that the repository holds,
            and uploads other snapshots to delete them.
          - The WAL archive stays for one more O(etcd_backup_every). After a long downtime of a host, its backups stay
            longer.
          - The playbook C(quorum.etcd.backup) expires backups with the retention of the installed schedule, or with
            this variable if that is longer. If the variable is empty, the playbook expires nothing.
        type: str
        default: 7d
      etcd_backup_dir:
        description:
          - The directory for snapshots on the members' hosts. Scheduled snapshots cannot be stored in C(/tmp).
          - By default, C(/var/backups/etcd). For a Procfile, the default is C(backups) in O(etcd_procfile_dir).
        type: path
      etcd_backup_restic:
        description:
          - Environment variables for restic, to also store each snapshot in a restic repository. Examples are
            C(RESTIC_REPOSITORY) and C(RESTIC_PASSWORD). The repository is created if it does not exist.
          - Except for a Procfile, C(quorum.etcd.site) then requires O(etcd_backup_every) to be an interval or V(off).
          - The package C(restic) is installed unless the binary is in C(/usr/bin) or C(/usr/local/bin).
        type: dict
        default: {}
      etcd_backup_metrics_dir:
        description:
          - The directory of node_exporter's textfile collector. If the directory exists, metrics about each snapshot
            and about the expiry of the member's certificates are written there.
        type: path
        default: /var/lib/prometheus/node-exporter
      etcd_backup_fetch_dir:
        description:
          - The directory on the controller to which C(quorum.etcd.backup) copies the snapshot. If it is empty, the
            snapshot is not copied.
          - By default, C(.etcd/backups/CLUSTER) next to the inventory. If an earlier version of the collection created
            C(backups/CLUSTER), that directory is used instead.
        type: str
      etcd_restore:
        description:
          - The source that C(quorum.etcd.restore) restores from.
          - V(2026-12-21T14:05) restores that point in time, if the WAL archive covers it (O(etcd_backup_log_every)). A
            time without a time zone is in the controller's local time.
          - V(latest) restores the newest backup on the members' hosts, or the newest snapshot in
            O(etcd_backup_fetch_dir).
          - V(restic) restores the newest backup in O(etcd_backup_restic), and V(restic@2026-12-21T14:05) restores a
            point in time from that repository.
          - V(survivors) recovers a cluster that has permanently lost its quorum, from the data of the surviving
            members.
          - V(PATH) restores a snapshot, a database file or a data directory on the controller, which may be packed with
            gzip, xz, zip or tar.
          - A backup taken after a restore is newer than every backup before that restore. Between two restores, the
            higher revision decides, then the raft term, the raft index, and only then the timestamp. C(restic snapshots
            --json) shows these numbers in the field C(excludes).
          - If a backup needs an etcd release that is no longer on the host, the restore installs that release.
        type: str
        default: ""
      etcd_restore_as:
        description:
          - Whether a cluster that is restored on other machines is a V(copy) of the original, or its V(replacement).
          - A V(copy) is a drill or a staging cluster, which never takes its original's place.
          - A V(replacement) declares that the original is gone, so that its backups expire with O(etcd_backup_keep).
            The status then reports if its members return.
          - If the variable is empty, the restored cluster counts as a copy if the original makes another backup, and
            otherwise as its replacement.
          - If it is not certain that the original is gone, the replacement expires the original's backups only after
            the original has made no backup for 30 days.
        type: str
        default: ""
      etcd_restore_leases:
        description:
          - Whether a restore or a failover should V(keep) or V(end) the leases that were granted for at most 15
            minutes. Such leases hold locks and the registrations of services. Set this variable for one run only.
          - V(end) leaves out these leases and their keys, so that no lock returns to a former holder.
          - If the variable is empty, a restore ends the leases, but a restore from survivors, a failover and a copy
            keep them.
          - The variable has no effect with O(etcd_restore_keys).
        type: str
        default: ""
      etcd_restore_skip_entries:
        description:
          - The IDs of entries in the restic repository that a restore does without if restic cannot read them. Any
            other unreadable entry stops the restore, because it may have the newest data.
        type: list
        elements: str
        default: []
      etcd_restore_keys:
        description:
          - The key prefixes to restore into the running cluster, such as V(/app/), instead of a full restore. Other
            keys are not changed. If the variable is not set, the whole cluster is restored.
          - Keys below C(/quorum.etcd/) are skipped.
        type: list
        elements: str
      etcd_restore_keys_overwrite:
        description:
          - Whether O(etcd_restore_keys) also overwrites keys whose current value differs. With V(false), only missing
            keys are restored.
          - If the variable is not set and such keys exist, the run lists them, and changes nothing.
        type: bool
      etcd_restore_keys_expired:
        description:
          - Whether O(etcd_restore_keys) also restores keys that have lost their lease, such as released locks. A
            missing key gets its lease from the backup. If that lease has ended, the key never expires.
        type: bool
        default: false
        version_added: 2.0.0
      etcd_restore_keys_delete:
        description: Whether O(etcd_restore_keys) also deletes keys with these prefixes that are not in the snapshot.
        type: bool
        default: false
      etcd_usage_snapshot:
        description:
          - A snapshot file on the controller that C(quorum.etcd.usage) analyzes instead of the running clusters. It
            can be in any format that O(etcd_restore) accepts. The variable only works as an extra variable (C(-e)).
        type: str
        default: ""
      etcd_accepted_findings:
        description:
          - The codes of the findings that you accept. They are not reported, and do not fail the status.
          - A finding about the whole cluster is only accepted if all of its hosts list the code.
        type: list
        elements: str
        default: []
        choices:
          - application-certificate-expiring
          - backup-damaged
          - backup-disk-too-small
          - backup-failed
          - backup-login-rejected
          - backup-metrics-missing
          - backup-not-stored
          - backup-overdue
          - backup-stopped
          - backup-unverified
          - ca-key-locked
          - ca-key-missing
          - ca-rotation-unfinished
          - certificate-expired
          - certificate-expiring
          - clock-differs
          - data-in-memory
          - data-in-volume
          - database-nearly-full
          - discovery-service-down
          - disk-slow
          - disk-space-low
          - dns-host-down
          - fencing-incomplete
          - fencing-stopped
          - history-kept
          - host-unreachable
          - leader-unstable
          - member-crashing
          - member-data-differs
          - member-lags
          - member-without-host
          - memory-high
          - nameserver-down
          - network-slow
          - open-files-high
          - open-to-anyone
          - package-scripts
          - peer-address-missing
          - peer-name-unresolved
          - peer-tls-failed
          - peer-unreachable
          - previous-cluster-running
          - processors-busy
          - proxy-down
          - proxy-lacks-revocations
          - release-has-bugs
          - repository-no-snapshot
          - repository-overdue
          - repository-unreadable
          - restore-pending
          - restore-replaced
          - revocation-incomplete
          - revoked-key-accepted
          - settings-differ
          - start-blocked
          - tls-setting-ineffective
          - unit-disabled
          - versions-differ
          - watches-open
      etcd_gate_timeout:
        description:
          - How long to wait before stopping a member until the cluster keeps its quorum without that member, in
            seconds.
          - The wait also applies to an unhealthy voter, which may still be voting. If no voter is healthy, a restart
            cannot make the outage worse, so the run waits only for three election timeouts, and at least 3 seconds.
        type: int
        default: 60
      etcd_start_timeout:
        description:
          - How long to wait for a started member that is not healthy and makes no progress, in seconds.
          - Receiving a snapshot always counts as progress. A server in an endless loop is busy too, so its use of the
            CPU and the disk counts only up to a limit that grows with the data.
        type: int
        default: 120
      etcd_shutdown_wait:
        description:
          - The maximum time that a machine delays its shutdown until all other voting members are healthy, in
            seconds. V(0) disables the delay.
          - If authentication is enabled, the host needs scheduled backups (O(etcd_backup_every)), because it only
            stores credentials for them.
        type: int
        default: 0
  backup:
    short_description: Back up etcd clusters
    description: Takes one snapshot of each cluster, verifies the snapshot, and copies it to the controller.
    author:
      - the quorum.etcd authors
    options: *options
  restore:
    short_description: Restore etcd clusters
    description:
      - Restores clusters from a snapshot, to a point in time, or from the data of surviving members. Members keep
        serving clients until the new data is prepared. Check mode does a test restore and does not change the clusters.
    author:
      - the quorum.etcd authors
    options: *options
  switchover:
    short_description: Switch over to the standby data center
    description:
      - Makes the members in O(etcd_switchover_to) the voters while the cluster serves clients. The other members become
        standby members.
    author:
      - the quorum.etcd authors
    options: *options
  failover:
    short_description: Fail over to the standby data center
    description:
      - Stops the reachable servers in the lost data center, and restores the cluster in O(etcd_failover_to) from the
        newest surviving data.
    author:
      - the quorum.etcd authors
    options: *options
  usage:
    short_description: Show what fills the databases of etcd clusters
    description: Shows the number and size of keys by prefix, the largest keys, and the most frequently written keys.
    author:
      - the quorum.etcd authors
    options: *options
  history:
    short_description: Show who changed what, and when
    description:
      - Reads from the WAL archive which keys, users and members were changed, and by whom. One host of each cluster
        reads its archive, without sending requests to the cluster.
      - Requires an interval in O(etcd_backup_every), and only covers the time since that interval was set.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_history_keys:
        description: The key prefixes whose changes are shown, such as V(/app/). By default, all changes are shown.
        type: list
        elements: str
        default: []
      etcd_history_since:
        description:
          - The start of the period to show, as a time such as V(2026-12-21T14:05), or as an age such as V(30m), V(2h)
            or V(3d).
          - A time without a time zone is in the controller's local time.
        type: str
        default: 1h
      etcd_history_until:
        description:
          - The end of the period to show, in the format of O(etcd_history_since), by default the current time.
        type: str
        default: ""
      etcd_history_user:
        description: The etcd user whose changes are shown. If it is empty, the changes of all users are shown.
        type: str
        default: ""
      etcd_history_kind:
        description:
          - The kinds of changes to show, any of V(keys), V(users), V(members), V(alarms) and V(compactions). V(users)
            includes changes to roles, permissions and authentication.
          - By default, only V(keys) if O(etcd_history_keys) is set, and otherwise all kinds except V(compactions).
        type: list
        elements: str
        default: []
      etcd_history_values:
        description:
          - Whether to also show the values of keys. Values may be secrets, so they are only printed on the screen and
            never written to Ansible's logs.
        type: bool
        default: false
      etcd_history_order:
        description: Whether to list the V(oldest) or the V(newest) change first.
        type: str
        choices: [oldest, newest]
        default: oldest
      etcd_history_limit:
        description: The maximum number of changes to show. The first changes in O(etcd_history_order) are shown.
        type: int
        default: 100
      etcd_history_cluster_id:
        description:
          - A current or previous ID of the cluster. Only needed if all members have lost their data, and other clusters
            with the same name use the same repository.
        type: str
        default: ""
  defragment:
    short_description: Defragment etcd clusters
    description:
      - Releases the free space in the members' databases, one member at a time, and clears the C(NOSPACE) alarm.
    author:
      - the quorum.etcd authors
    options: *options
  destroy:
    short_description: Destroy etcd clusters
    description:
      - Permanently removes the clusters in O(etcd_destroy). The servers and their files are removed, and their data is
        moved aside or deleted. Installed releases and the backups that you have asked for are kept.
    author:
      - the quorum.etcd authors
    options: *options
  adopt:
    short_description: Write the inventory of running clusters
    description:
      - Observes the etcd servers that run on the hosts of the play, regardless of how they were set up, and writes an
        inventory that matches their current configuration. Nothing is changed on the hosts.
    author:
      - the quorum.etcd authors
    options:
      etcd_service:
        description:
          - The systemd unit to describe, if a host runs several etcd servers.
        type: str
        default: etcd
      etcd_auth_user:
        description: The etcd user that the collection logs in as if authentication is enabled.
        type: str
      etcd_auth_password:
        description: The password of O(etcd_auth_user). The password is not written to the inventory.
        type: str
        default: ""
      etcd_inventory_file:
        description:
          - The file on the controller to which C(quorum.etcd.adopt) writes the inventory. An existing file is never
            overwritten.
          - By default, C(inventory.yml) next to the current inventory, or in the working directory if the inventory is
            a host list.
        type: str
        default: ""
  unadopt:
    short_description: Return adopted members to their previous units
    description:
      - Runs each server with the unit that ran it before its adoption, and keeps the current data. The cluster must
        have a quorum once the member has started. If a member is not healthy with its previous unit, the member returns
        to the collection's unit.
    author:
      - the quorum.etcd authors
    options: *options
  reboot:
    short_description: Reboot the machines of etcd clusters
    description:
      - Does a rolling reboot of the machines that need a reboot, or of the hosts in O(etcd_reboot), one machine per
        cluster at a time. A member is only stopped when all other voters are healthy, and the next machine waits until
        that member is healthy again.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_reboot:
        description:
          - The hosts to reboot, or V(all), by default the hosts that need a reboot. A host needs a reboot after a
            kernel update, for example.
        type: list
        elements: str
        default: []
      etcd_reboot_tasks:
        description:
          - A task file to run on each machine after its member has stopped and before it reboots. Use it to install
            updates, for example. The path is relative to the working directory.
          - If a task fails, the member is started again, and the run ends for its cluster.
        type: str
        default: ""
      etcd_reboot_timeout:
        description: How long a machine may take to reboot, in seconds.
        type: int
        default: 600
  stop:
    short_description: Stop etcd servers
    description:
      - Stops the servers on the hosts of the play, and stops the leader of each cluster last. Data and files are kept.
      - Checks whether the clusters keep their quorum. O(etcd_stop) says when the run asks for a confirmation.
    author:
      - the quorum.etcd authors
    options:
      <<: *options
      etcd_stop:
        description:
          - Whether to stop without a confirmation. The run asks for a confirmation without C(--limit), and whenever a
            cluster would lose its quorum. It does not ask in check mode.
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
      etcd_status_fail:
        description:
          - Whether the status fails if a cluster is unhealthy or has a finding about protection. The status file is
            written first.
        type: bool
        default: false
