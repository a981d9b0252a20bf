# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Serve the DNS records of etcd clusters
    description:
      - Installs dnsmasq, which serves the SRV and address records of any number of etcd clusters and forwards all other
        queries. The role is idempotent, and can run on any number of hosts.
      - If another dnsmasq already serves DNS on the host, the records are added to its configuration as a separate
        file. O(dnsmasq_config), O(dnsmasq_upstream), O(dnsmasq_listen_addresses) and O(dnsmasq_ttl) then do not apply.
    author:
      - the quorum.etcd authors
    options: &options
      dnsmasq_state:
        description:
          - Whether the host serves the records.
          - With V(absent), the role stops the service, removes its files and restores the previous resolv.conf.
            Packages stay installed. The role fails instead if etcd members need names that no other nameserver
            resolves.
        type: str
        choices: [present, absent]
        default: present
      dnsmasq_service:
        description:
          - The name of the systemd unit that the role creates if no other dnsmasq serves DNS on the host. The role does
            not use the package's unit of the same name.
        type: str
        default: dnsmasq
      dnsmasq_config:
        description:
          - The configuration file of the role's own service. C(/etc/dnsmasq.conf) and C(/etc/dnsmasq.d) are not read.
        type: path
        default: /etc/dnsmasq-etcd.conf
      dnsmasq_etcd_domains:
        description: The domains with their members, one entry for each cluster.
        type: list
        elements: dict
        default: []
        options:
          domain:
            description: The domain, as in etcd's setting C(discovery-srv).
            type: str
            required: true
          service_name:
            description: As in etcd's setting C(discovery-srv-name).
            type: str
            default: ""
          tls:
            description: Whether members use TLS with each other. The SRV service is then C(_etcd-server-ssl).
            type: bool
            default: false
          client_tls:
            description:
              - Whether clients use TLS. The SRV service is then C(_etcd-client-ssl). By default, the value of C(tls).
            type: bool
          servers:
            description: The members.
            type: list
            elements: dict
            required: true
            options:
              name:
                description: The host name. A name without a dot is relative to the domain.
                type: str
                required: true
              addresses:
                description: The IP addresses of the host. If there are none, another DNS server must resolve the name.
                type: list
                elements: str
                default: []
              peer_port:
                description: The port for traffic between members.
                type: int
                default: 2380
              client_port:
                description: The port for clients.
                type: int
                default: 2379
      dnsmasq_addresses:
        description:
          - Where to store the members' address records. With V(host-records), they are in the dnsmasq configuration.
          - With V(hosts-file), they are in O(dnsmasq_hosts_file), which the host itself also uses. The other entries of
            that file are then served as well. The file is read when the service starts.
        type: str
        choices: [host-records, hosts-file]
        default: host-records
      dnsmasq_hosts_file:
        description: The hosts file for O(dnsmasq_addresses=hosts-file).
        type: path
        default: /etc/hosts
      dnsmasq_records:
        description:
          - Additional lines for the dnsmasq configuration, such as V(txt-record=example.com,hello).
          - A string is split at its line breaks, and not at commas.
        type: list
        elements: str
        default: []
      dnsmasq_upstream:
        description:
          - The IP addresses of the upstream nameservers, which resolve all other names.
          - If the list is empty, the host's current nameservers are used.
        type: list
        elements: str
        default: []
      dnsmasq_listen_addresses:
        description:
          - Addresses of the host to listen on, in addition to loopback.
          - If it is empty, dnsmasq listens on all addresses, but only answers etcd members and hosts in the same
            subnets. Otherwise, it answers everyone.
        type: list
        elements: str
        default: []
      dnsmasq_port:
        description: The port that dnsmasq listens on. The host's own resolver only supports port 53.
        type: int
        default: 53
      dnsmasq_ttl:
        description: How long clients may cache the records, in seconds.
        type: int
        default: 60
      dnsmasq_manage_resolv_conf:
        description:
          - Whether to set the nameservers in the host's C(/etc/resolv.conf) to O(dnsmasq_nameservers). See the module
            M(quorum.etcd.resolv_conf) for how it keeps name resolution working.
          - On a host that uses systemd-resolved, the clusters' domains are routed to these nameservers instead.
          - V(false) leaves the file unchanged.
        type: bool
        default: false
      dnsmasq_nameservers:
        description: The nameservers for C(/etc/resolv.conf).
        type: list
        elements: str
        default: [127.0.0.1]
      dnsmasq_fallback:
        description:
          - Whether to keep the host's previous nameservers as a fallback.
          - If the variable is not set, they are only kept if the host uses its own dnsmasq. A query to another host may
            get lost, and a fallback nameserver that does not know a member would then report that the name does not
            exist.
        type: bool
      dnsmasq_prove:
        description: Names that must resolve through O(dnsmasq_nameservers), in addition to the names of all members.
        type: list
        elements: str
        default: []
  resolver:
    short_description: Set a host's nameservers
    description:
      - Configures the resolver of a host that does not run dnsmasq. Uses O(dnsmasq_nameservers), O(dnsmasq_fallback),
        O(dnsmasq_prove) and O(dnsmasq_etcd_domains). O(dnsmasq_state=absent) restores the previous resolv.conf.
    author:
      - the quorum.etcd authors
    options: *options
