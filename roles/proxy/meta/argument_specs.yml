# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Run a proxy for an etcd cluster
    description:
      - Runs C(etcd gateway) or C(etcd grpc-proxy) as a service that starts at boot. The service is only restarted if it
        has changed. The role needs no facts.
    author:
      - the quorum.etcd authors
    options:
      proxy_state:
        description: V(started) runs the proxy, V(absent) removes it.
        type: str
        choices: [started, absent]
        default: started
      proxy_kind:
        description:
          - The kind of proxy.
          - V(gateway) forwards TCP connections, so clients use gRPC, REST and TLS directly with the members. A gateway
            works as long as one member is available.
          - V(grpc-proxy) handles gRPC itself and coalesces the watches and leases of many clients. A gRPC proxy has no
            REST API, and presents itself as the only member.
        type: str
        choices: [gateway, grpc-proxy]
        default: gateway
      proxy_endpoints:
        description:
          - The members, as client URLs or V(HOST:PORT).
          - With O(proxy_state=started), either O(proxy_endpoints) or O(proxy_discovery_srv) is required.
        type: list
        elements: str
        default: []
      proxy_discovery_srv:
        description:
          - The DNS domain with the SRV records of the members' client URLs. The records are read when the proxy starts.
        type: str
        default: ""
      proxy_discovery_srv_name:
        description: The suffix of the service name in the SRV records.
        type: str
        default: ""
      proxy_insecure_discovery:
        description:
          - Whether to accept the members in the SRV records without verification. Otherwise, the proxy only uses
            members that have a TLS certificate for O(proxy_discovery_srv).
        type: bool
        default: false
      proxy_listen_address:
        description:
          - The IP address to listen on; V(0.0.0.0) and V(::) mean all addresses of the host.
          - Anyone who can connect to the proxy can connect to the members.
        type: str
        default: 127.0.0.1
      proxy_port:
        description: The port for clients.
        type: int
        default: 2379
      proxy_advertise_url:
        description:
          - The URL at which clients reach a V(grpc-proxy). The proxy advertises this URL as the client URL of the only
            member.
          - The default is built from O(proxy_listen_address) and O(proxy_port). The variable is required if the listen
            address is V(0.0.0.0) or V(::), which clients cannot connect to.
          - The proxy connects to this URL itself. If the proxy would reject its own certificate at its listen address,
            it advertises no URL, and lists the real members.
        type: str
        default: ""
      proxy_retry_delay:
        description: How long a V(gateway) waits before it retries a member that failed to respond, in seconds.
        type: int
        default: 5
      proxy_settings:
        description: Additional settings for C(etcd gateway start) or C(etcd grpc-proxy start), keyed by flag name.
        type: dict
        default: {}
      proxy_ca_path:
        description:
          - The path of the CA certificates that verify the members.
          - A V(gateway) only uses this file for O(proxy_discovery_srv), because its clients verify the members'
            certificates themselves.
        type: str
        default: ""
      proxy_client_cert:
        description: The path of the PEM client certificate that a V(grpc-proxy) presents to the members.
        type: str
        default: ""
      proxy_client_key:
        description: The path of the private key for O(proxy_client_cert).
        type: str
        default: ""
      proxy_server_cert:
        description:
          - The path of the PEM server certificate that a V(grpc-proxy) presents to its clients.
          - Without a server certificate, clients connect without TLS.
        type: str
        default: ""
      proxy_server_key:
        description: The path of the private key for O(proxy_server_cert).
        type: str
        default: ""
      proxy_server_ca_path:
        description:
          - The path of the CA certificates that verify the clients of a V(grpc-proxy). If it is set, clients must
            present a certificate.
        type: str
        default: ""
      proxy_allow_anonymous_clients:
        description:
          - Whether a V(grpc-proxy) with O(proxy_client_cert) may accept clients without a certificate. Anyone who can
            connect, such as every local user, then has the access of the proxy's certificate.
        type: bool
        default: false
        version_added: 2.0.0
      proxy_allow_shared_cache:
        description:
          - Whether a V(grpc-proxy) may serve a cluster that has authentication. Each client of the proxy can then read
            from the proxy's cache what any other user has read.
        type: bool
        default: false
        version_added: 2.0.0
      proxy_version:
        description:
          - The exact etcd version, such as V(3.6.18). 3.4 to 3.7 are supported.
          - If it is empty, an existing proxy keeps its version, and a new proxy uses the newest release that this
            collection knows.
        type: str
        default: ""
      proxy_install:
        description:
          - How etcd is installed.
          - V(release) installs the release O(proxy_version) from O(proxy_release_sources).
          - V(existing) uses the binary in O(proxy_release_path).
        type: str
        choices: [release, existing]
        default: release
      proxy_release_sources:
        description: Where to download releases from, in order of preference. See the module M(quorum.etcd.release).
        type: list
        elements: str
        default:
          - https://github.com/etcd-io/etcd/releases/download
          - https://storage.googleapis.com/etcd
      proxy_release_checksums:
        description: SHA-256 checksums of archives, by version and architecture. See the module M(quorum.etcd.release).
        type: dict
        default: {}
      proxy_release_cache:
        description:
          - A directory on the host in which downloaded archives are cached. If it is empty, archives are not kept.
        type: str
        default: ""
      proxy_release_dir:
        description: The directory that contains a subdirectory for each release.
        type: str
        default: /opt/etcd
      proxy_release_path:
        description:
          - The directory with the etcd binary to run.
          - By default, the subdirectory O(proxy_version) of O(proxy_release_dir), or C(/usr/local/bin) with
            O(proxy_install=existing).
        type: str
      proxy_service:
        description: The name of the systemd unit. It must be unique on a machine.
        type: str
        default: etcd-proxy
      proxy_start_timeout:
        description: How long the proxy may take to accept connections, in seconds.
        type: int
        default: 15
