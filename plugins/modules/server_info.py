#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: server_info
short_description: Gather facts about an etcd server on a host
version_added: 0.1.0
description:
  - Gathers facts about one instance of etcd on a host, including the machine, releases, files, service, running
    process, data directory, and the server's own status.
  - Does not fail if something is down, missing or unreadable.
  - An unreadable file is returned as an empty file. An unreadable data directory is returned as V(initialised), with
    the reason in RV(server.data.problem). Run the module as root to read everything.
  - Secrets in environments are shown as C(***).
extends_documentation_fragment:
  - quorum.etcd._instance
  - quorum.etcd._connection
  - quorum.etcd._user
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
options:
  any_service:
    description:
      - Whether to look for another systemd service that runs an etcd server, if O(service) does not run one. The module
        then describes that server, with the default directories for its service name. See RV(server.service).
      - If there are several such services, the module describes O(service), and RV(services) lists the services.
      - If the collection has written the service's unit, the unit overrides O(deployment) and O(config_dir).
    type: bool
    version_added: 1.1.0
    default: false
  version:
    description:
      - The desired version. If its minor version is newer than the running version, the WAL is checked for entries that
        the newer version cannot read, see RV(server.data.v2_index).
    type: str
  release_path:
    description: The directory of the desired etcd binary, if it is outside O(release_dir), such as C(/usr/bin).
    type: path
  package:
    description:
      - The distribution package that installs etcd in O(release_path). If it is not installed yet, the available
        version is returned, see RV(server.package).
    type: str
  tls_files:
    description:
      - The paths of the desired TLS files, keyed by setting, such as V(peer-cert-file). Defaults to the current files.
      - The certificates are returned in RV(server.certificates). If the peer files differ from the files that the
        server has loaded, the module checks whether the peers would accept the new files, see RV(server.untrusted).
    type: dict
    default: {}
  last_entry:
    description: Whether to read the whole WAL to find its last entry, see RV(server.data.last_index).
    type: bool
    default: false
  stored_members:
    description:
      - Whether to read the members that the data lists, and to resolve their host names. The collection's restore needs
        the result, which is part of RV(server.internal).
    type: bool
    default: false
    version_added: 1.5.0
  moved_data:
    description:
      - Whether to find and identify the data that was moved aside. The collection needs the result to destroy a
        cluster, and it is part of RV(server.internal).
    type: bool
    default: false
    version_added: 4.0.0
  wal_dir:
    description:
      - The desired WAL directory. If this option or O(data_dir) differs from the current directory,
        RV(server.data.moves) lists what M(quorum.etcd.server) would move.
    type: path
    version_added: 1.1.0
  backup_dir:
    description: A directory with snapshots of the cluster, see RV(server.backup).
    type: path
  cluster:
    description: The name of the cluster in O(backup_dir).
    type: str
    default: etcd
  schedule_digests:
    description:
      - The digests of the desired backup schedule's files and variables, see RV(server.schedule.differences).
      - Requires O(backup_dir). The role sets this option. You do not need to set it.
    type: dict
    version_added: 1.3.0
  schedule_keep_seconds:
    description: The retention of the desired backup schedule, see RV(server.schedule.expiring).
    type: int
    default: 0
    version_added: 1.3.0
  host_tool_checksum:
    description:
      - The checksum of the collection's host tool. The installed tool is compared with it, see RV(server.files.away).
      - The action plugin sets this option. You do not need to set it.
    type: str
    version_added: 1.1.0
  moment:
    description:
      - A point in time to look up in the WAL archive, in seconds since the epoch. See RV(server.backup.reached).
    type: float
    version_added: 1.1.0
  verify_backup:
    description: Whether to read the newest snapshot and verify its checksum.
    type: bool
    default: false
  performance:
    description:
      - Whether to measure the performance of the server for two seconds, see RV(server.performance). The measurement
        only reads.
    type: bool
    version_added: 1.1.0
    default: false
  ports:
    description: TCP ports that the host's firewall must open, see RV(server.firewall).
    type: list
    elements: int
    default: []
  verify_ports:
    description: Whether to open a new connection to the peer URL of each other member, see RV(server.links).
    type: bool
    version_added: 1.3.0
    default: false
  check_start:
    description:
      - Whether to check that the running server could start again with its present configuration, see
        RV(server.obstacles).
      - For a server in a container, the module runs a test container, which is removed when it exits.
    type: bool
    version_added: 1.3.0
    default: false
  check_start_files:
    description: Whether to make the checks of O(check_start), except that no test container is started.
    type: bool
    version_added: 1.3.0
    default: false
  users:
    description:
      - If set, the module also reads whether authentication is enabled, and these etcd users, see RV(server.accounts).
      - V(root) and O(user) are always read too. If O(new_password) is set, the module tests a login with it.
    type: list
    elements: dict
    version_added: 1.3.0
    suboptions:
      name:
        description: The name of the user.
        type: str
        required: true
      password:
        description: A password with which the module tests a login.
        type: str
      certificate:
        description: Whether to test that the user has no password.
        type: bool
        default: false
  users_endpoints:
    description:
      - The client URLs of other members through which to read O(users). By default, the server of this host is asked.
    type: list
    elements: str
    version_added: 1.3.0
    default: []
  python_requirements:
    description:
      - If set, the module also checks whether the Python library C(etcd3) for gRPC is installed, see
        RV(client_missing).
      - The list contains the packages with which the library's virtual environment must have been created. Use an empty
        list if the library comes from a distribution package.
    type: list
    elements: str
  endpoints:
    description:
      - Not used. The module connects to the address at which the server of this host listens, on loopback if possible.
      - Only exists so that C(module_defaults) of the action group also work for this module.
  ca_path:
    description:
      - Path to a PEM file with the CA certificates to trust. Defaults to the CA file in the server's C(etcd.env) if
        that file is readable, and otherwise to the CA certificates of the system.
      - If not set, the environment variable E(ETCDCTL_CACERT) is used.
  client_cert:
    description:
      - Path to the client certificate in PEM format. The file may also contain the key. Defaults to the server's own
        certificate in C(etcd.env), if that certificate and its key are readable.
      - If not set, the environment variable E(ETCDCTL_CERT) is used.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.cluster_info
    description: Retrieves the state of a whole cluster.
"""

EXAMPLES = r"""
- name: Gather facts about the host's etcd
  quorum.etcd.server_info:
  register: observed

- name: Show the running executable
  ansible.builtin.debug:
    msg: "{{ observed.server.process.executable if observed.server.process else 'not running' }}"

- name: Gather facts about an instance in a Procfile
  quorum.etcd.server_info:
    deployment: procfile
    service: infra1
    procfile_dir: "{{ playbook_dir }}/run"
    config_dir: "{{ playbook_dir }}/run/infra1"
    data_dir: "{{ playbook_dir }}/run/infra1/data"
    release_dir: "{{ playbook_dir }}/releases"
"""

RETURN = r"""
client_missing:
  description: Whether the gRPC client library has to be installed. Always false without O(python_requirements).
  returned: success
  type: bool
  sample: false
services:
  description:
    - The systemd services of all etcd servers on the machine, such as C(etcd.service). The list has an empty string for
      a server that runs outside a service.
    - The list is empty unless O(any_service=true).
  returned: success
  type: list
  elements: str
  version_added: 1.1.0
  sample: [etcd.service]
server:
  description: The observed state.
  returned: success
  type: dict
  contains:
    nonce:
      description: A random value that identifies this result.
      type: str
      sample: 6f1d0c3b9a57e482
    system:
      description: Facts about the machine.
      type: dict
      contains:
        hostname:
          description: The host name of the machine.
          type: str
          sample: etcd1
        default_address:
          description:
            - The source address of the default route, or else the machine's only address. Empty if there is neither.
          type: str
          sample: 192.0.2.11
        addresses:
          description: All addresses except loopback and link-local ones.
          type: list
          elements: str
          sample: [192.0.2.11]
        architecture:
          description: The architecture, as in the names of etcd's releases.
          type: str
          sample: amd64
        os_family:
          description: The OS family, as in Ansible's facts. Empty if unknown.
          type: str
          sample: Debian
        distribution:
          description: The C(ID) in C(/etc/os-release).
          type: str
          sample: debian
        distribution_version:
          description: The C(VERSION_ID) in C(/etc/os-release).
          type: str
          sample: "12"
        service_manager:
          description: V(systemd) if it is running, or else empty.
          type: str
          sample: systemd
        uid:
          description: The ID of the user that runs the module.
          type: int
          sample: 0
        own_names:
          description:
            - The names that C(/etc/hosts) maps to a loopback address, excluding standard names such as V(localhost).
          type: list
          elements: str
          sample: [etcd1.example.com, etcd1]
        temporary:
          description: The temporary IPv6 addresses (privacy extensions), which are replaced after a few days.
          type: list
          elements: str
          version_added: 1.1.0
          sample: ["2001:db8::4ee6:9692:b02d:3259"]
        sources:
          description: The source address of the host's connections, by destination. The most specific network applies.
          type: dict
          version_added: 1.2.0
          sample: {0.0.0.0/0: 192.0.2.11, 198.51.100.0/24: 198.51.100.11}
        boot_id:
          description: The random ID that the kernel generates at each boot.
          type: str
          version_added: 1.1.0
          sample: 5b1c0c2e-4f5c-4b0a-8a52-9b1f0a3f7c11
        pid_namespace:
          description: The number of the PID namespace. A container has its own PID namespace.
          type: str
          version_added: 1.1.0
          sample: "4026531836"
        reboot:
          description: The reasons why the machine needs a reboot. Empty if it needs no reboot.
          type: list
          elements: str
          version_added: 1.1.0
          sample: [a newer kernel is installed]
        servers:
          description: All etcd servers on the machine, as a mapping of process IDs to their systemd services, if any.
          type: dict
          version_added: 1.1.0
          sample: {"1234": etcd.service}
    service:
      description: The service that runs the server.
      type: dict
      contains:
        name:
          description: The name of the systemd unit or Procfile entry.
          type: str
          sample: etcd
        exists:
          description: Whether the unit or entry exists.
          type: bool
          sample: true
        restarts:
          description: The number of times that systemd has restarted the service automatically.
          type: int
          sample: 0
        enabled:
          description: Whether the service starts at boot. For a Procfile, the same as RV(server.service.exists).
          type: bool
          sample: true
        state:
          description: The C(ActiveState) of the systemd unit. For a Procfile, V(active) or V(inactive).
          type: str
          sample: active
        main_pid:
          description: The process ID of the server, 0 if it is not running.
          type: int
          sample: 1234
        defined:
          description:
            - The time at which the collection's unit was last written, in seconds since the epoch. V(0) if the unit
              does not exist.
          type: float
          sample: 1764425400.25
        drop_ins:
          description:
            - The drop-in files of the unit that affect how the server starts. Each file has a list of the etcd
              variables that it sets, and of the directives C(ExecStart), C(UnsetEnvironment) and C(EnvironmentFile)
              that it contains.
          type: dict
          sample: {"/etc/systemd/system/etcd.service.d/override.conf": ["ETCD_SNAPSHOT_COUNT"]}
        away:
          description:
            - If the server was drained for a reboot, the time until which no run starts it, in seconds since the epoch.
              Otherwise V(0).
          type: float
          version_added: 1.1.0
          sample: 0.0
        queued:
          description: Whether systemd has a start job for the service, but has not started the main process yet.
          type: bool
          version_added: 1.1.0
          sample: false
        queued_behind:
          description:
            - The units whose jobs delay the queued start. Empty if the service only waits for its own commands.
          type: list
          elements: str
          version_added: 1.1.0
          sample: [network-online.target, systemd-networkd-wait-online.service]
        fenced:
          description:
            - The reason why fencing keeps the queued start waiting. The server starts by itself when that reason ends.
            - Empty unless the start is waiting for fencing.
          type: str
          version_added: 1.1.0
          sample: ""
        error:
          description:
            - The fatal error with which the server has exited.
            - Only determined if the server is not running, or was restarted automatically and does not answer.
          type: str
          version_added: 1.1.0
          sample: ""
        keeper:
          description:
            - The supervisor of an unmanaged container that may start another server on the same data at any time.
              V(null) if there is no such supervisor.
          type: dict
          version_added: 1.1.0
          contains: &keeper
            kind:
              description:
                - The type of the supervisor, V(docker), V(podman) or V(kubelet).
                - V(rootless) stands for any other container engine, such as a user's own engine. V(owner) stands for a
                  product that embeds the server, such as V(k3s).
              type: str
              sample: kubelet
            name:
              description:
                - The name of the container, the manifest of the static pod, or the product that embeds the server.
              type: str
              sample: /etc/kubernetes/manifests/etcd.yaml
            restarts:
              description: The restart policy of the container. Empty if there is none.
              type: str
              sample: ""
            unit:
              description: The systemd unit that runs the container. Empty if there is none.
              type: str
              sample: ""
            problem:
              description: The reason why the server cannot be adopted. Empty if it can be adopted.
              type: str
              sample: ""
            remedy:
              description: A suggestion for how to fix that problem.
              type: str
              sample: ""
            ports:
              description:
                - The host addresses at which the container's ports are published, keyed by container port. V(null) if
                  the container has no network of its own.
              type: dict
              version_added: 1.1.0
              sample: {"2379": ["127.0.0.1:2379"]}
    files:
      description: The files of the instance.
      type: dict
      contains:
        environment:
          description: The variables in C(etcd.env). V(null) if the file does not exist.
          type: dict
          sample: {"ETCD_NAME": "etcd1"}
        bootstrap:
          description:
            - The variables in C(bootstrap.env). That file exists until the member is part of a running cluster.
          type: dict
          sample:
        unit:
          description: The content of the unit, or the Procfile entry. V(null) if it does not exist.
          type: str
          sample: "[Unit]\n..."
        release:
          description: The target of the release link. V(null) if it does not exist.
          type: str
          sample: /opt/etcd/3.6.18
        previous:
          description: Whether an interrupted update has left a copy of the previous files.
          type: bool
          sample: false
        past_changes:
          description: The last changes that this collection has made to the instance, with the newest change last.
          type: list
          elements: dict
          version_added: 1.1.0
          contains:
            time:
              description: The time of the change, in seconds since the epoch.
              type: float
              sample: 1790000000.0
            text:
              description: What was done, and why.
              type: str
              sample: start (is down)
            run:
              description: The ID of the run that made the change. Empty if the run had no ID.
              type: str
              version_added: 1.1.0
              sample: 7d1f0c3b9a5e2468
        proxy:
          description:
            - Whether the host has a proxy, which is a unit with the name of the service and the suffix C(-proxy).
          type: bool
          sample: false
        unmanaged_proxy:
          description: Whether another tool has written a unit with the name of the proxy.
          type: bool
          version_added: 1.1.0
          sample: false
        unmanaged:
          description: Whether the configuration directory contains an C(etcd.env) that another tool has written.
          type: bool
          version_added: 1.1.0
          sample: false
        guarded:
          description:
            - Whether the server is protected from the scripts of the distribution's etcd package, which could stop the
              server or delete its data.
            - Also V(true) if the server uses none of the same names as the package, or if no protection is possible on
              this host.
          type: bool
          version_added: 1.1.0
          sample: true
        package:
          description: An installed package whose scripts could stop the server or delete its data, empty if none.
          type: str
          version_added: 1.1.0
          sample: ""
        away:
          description: Whether the command C(etcd-away) of this instance and the host tool are up to date.
          type: bool
          version_added: 1.1.0
          sample: true
        client_files:
          description: The certificate files in C(etcdctl.env), keyed by variable. V(null) if the file does not exist.
          type: dict
          version_added: 1.3.0
          sample: {"ETCDCTL_CACERT": "/etc/pki/etcd/ca.crt"}
    data:
      description: The data directory.
      type: dict
      contains:
        held:
          description:
            - Whether a process uses the directory although the service is not running, or the server has a WAL file
              open although the directory contains no WAL.
          type: bool
          sample: false
        missing_mounts:
          description:
            - If there is no data, the mount points on the path of the data directory at which nothing is mounted,
              although C(/etc/fstab) or a systemd mount unit expects a file system. V(null) if there is data, or if the
              mount configuration cannot be read.
          type: list
          elements: str
          version_added: 1.1.0
          sample:
        other_files:
          description:
            - If there is no data, up to three paths in O(data_dir) and the WAL directory that do not belong to etcd.
          type: list
          elements: str
          version_added: 1.2.0
          sample:
            - /data/postgresql
        path:
          description:
            - The path of the data directory. It is taken from the running server, or else from its C(etcd.env), or else
              from O(data_dir).
          type: str
          sample: /var/lib/etcd
        wal_path:
          description: The path of the write-ahead log (WAL).
          type: str
          sample: /var/lib/etcd/member/wal
        state:
          description:
            - One of V(absent), V(empty), V(incomplete) (etcd has files there, but no WAL) and V(initialised).
          type: str
          sample: initialised
        member_id:
          description: The member ID in the WAL.
          type: str
          sample: 8211f1d0f64f3269
        cluster_id:
          description: The cluster ID in the WAL.
          type: str
          sample: ef37ad9dc622a7c4
        free:
          description:
            - The free space in bytes on the file system of the data directory, or on the file system of the WAL if that
              has less.
            - Only determined if the server is not running, or was restarted automatically and does not answer.
          type: int
          version_added: 1.1.0
          sample: 21474836480
        size:
          description: The size of the database file in bytes. Only determined if the server is down.
          type: int
          version_added: 1.1.0
          sample: 25165824
        damage:
          description:
            - The last error that the server has logged about damaged or outdated data, or else
              RV(server.data.salvage.fault). Empty if there is neither.
          type: str
          version_added: 1.0.0
          sample: ""
        salvage:
          description:
            - What a restore can recover, if the files in the data directory are damaged. Null if no damage was found.
            - The files are only examined while the server is not healthy.
          type: dict
          version_added: 1.1.0
          contains:
            fault:
              description: What is wrong with the files.
              type: str
              sample: the WAL in /var/lib/etcd/member/wal is missing
            source:
              description:
                - The files that can be used, which are V(database and WAL), V(database) or V(WAL). Empty if nothing
                  can be recovered.
              type: str
              sample: database
            term:
              description: The Raft term of the last entry that can be recovered, or V(0) if it is unknown.
              type: int
              sample: 7
            index:
              description: The Raft index of the last entry that can be recovered.
              type: int
              sample: 918221
            revision:
              description: The revision of the database, or V(0) if the database is not used.
              type: int
              sample: 53201
            entries:
              description: The number of Raft entries that are replayed from the WAL.
              type: int
              sample: 0
            loss:
              description: Why later writes may be lost. Empty if every write of this member can be recovered.
              type: str
              sample: the WAL in /var/lib/etcd/member/wal is missing
            peer_urls:
              description: The peer URLs of the members that the database lists, by member ID.
              type: dict
              sample: {"8211f1d0f64f3269": ["https://192.0.2.11:2380"]}
            may_be_lagging:
              description:
                - Whether the only fault is an intact WAL that ends before the database. A follower of etcd 3.6 or newer
                  can be in that state after a crash, without any damage.
              type: bool
              version_added: 1.3.0
              sample: false
        stuck_term:
          description:
            - The Raft term that the server has learned from other members, if the server has stored no entry of that
              term and has failed to join the cluster. Otherwise V(0).
          type: int
          version_added: 1.1.0
          sample: 0
        last_term:
          description: The Raft term of the last entry in the WAL. Only read together with RV(server.data.last_index).
          type: int
          sample: 0
        commit_index:
          description:
            - The highest Raft index that the WAL records as committed. Later entries may be committed too.
            - Only read together with RV(server.data.last_index).
          type: int
          version_added: 4.0.0
          sample: 0
        voter_ids:
          description: The IDs of the voters at RV(server.data.commit_index).
          type: list
          elements: str
          version_added: 4.0.0
          sample: []
        former_end:
          description:
            - For restored data, the Raft term and index of the last entry that the data contains from the previous
              cluster. Otherwise V([0, 0]).
          type: list
          elements: int
          version_added: 1.1.0
          sample: [0, 0]
        former_ids:
          description: The IDs that the cluster had before its data was restored.
          type: list
          elements: str
          version_added: 1.1.0
          sample: []
        branches:
          description:
            - The restores that led to the cluster, the last restore first.
            - Each restore has these fields, separated by colons. The new cluster ID, the parent's ID, the kind
              (V(replacement), V(copy) or V(unknown)), the time in seconds since the epoch, and the cluster ID,
              revision, term and index of the restored state. A number of V(0) is unknown.
          type: list
          elements: str
          version_added: 1.2.0
          sample: []
        restored:
          description:
            - The time at which the data was restored from a snapshot, in seconds since the epoch. V(0) if it was not
              restored.
          type: int
          sample: 0
        last_index:
          description:
            - The last Raft index in the WAL. Only read if C(bootstrap.env) exists, if the server is not healthy, or if
              O(last_entry=true).
          type: int
          sample:
        peer_urls:
          description:
            - The peer URLs of all members according to the WAL, keyed by member ID. Only read together with
              RV(server.data.last_index).
          type: dict
          version_added: 1.0.0
          sample: {}
        snapshot_index:
          description: The index of the newest Raft snapshot, V(null) if there is none.
          type: int
          sample: 100001
        v2_index:
          description:
            - The Raft index of the last v2 API request after the newest Raft snapshot, V(0) if there is none. Up to
              version 3.5, etcd itself writes such requests. etcd 3.7 cannot read them.
            - V(null) with etcd 3.6 or newer, unless the minor version of O(version) is newer than the running version.
          type: int
          sample: 0
        v2_reads:
          description:
            - Whether some of these v2 requests leave no keys that etcd counts as v2 data, such as the health checks of
              etcd 3.4 and the tokens of a discovery service. etcd 3.6 panics on such requests until a Raft snapshot
              covers them.
          type: bool
          sample: false
        v2_writes:
          description:
            - Whether some of these v2 requests are writes by clients. etcd 3.6 does not start with such writes.
          type: bool
          sample: false
        v2_keys:
          description:
            - Whether the newest Raft snapshot contains keys of the v2 API. etcd 3.6 does not start with such keys.
          type: bool
          sample: false
        promotion_index:
          description:
            - The Raft index of the last learner promotion that is newer than the newest Raft snapshot and is missing
              from the database. V(0) if there is none.
            - etcd 3.5.1 to 3.5.19 did not write promotions to the database, so etcd 3.6 treats these members as
              learners until a Raft snapshot covers the promotions.
          type: int
          version_added: 1.1.0
          sample: 0
        unused:
          description:
            - Whether the data belongs to a server that has the default settings of a distribution package, and to which
              no client has written.
          type: bool
          sample: false
        moves:
          description:
            - The data and WAL directories that have to be moved to the desired paths. Empty unless O(wal_dir) is set.
            - If the data is missing, and the desired directories contain data that may be outdated, the list names the
              directory from which the data was moved by hand.
          type: list
          elements: dict
          version_added: 1.1.0
          contains:
            path:
              description: The current directory.
              type: str
              sample: /var/lib/etcd/member/wal
            target:
              description: The desired directory.
              type: str
              sample: /ssd/etcd/wal
            size:
              description: The number of bytes to copy.
              type: int
              sample: 320000640
            copied:
              description:
                - Whether the files are copied, because the target is on another file system. Otherwise, they are
                  hard-linked.
              type: bool
              sample: true
            problem:
              description: The reason why the directory cannot be moved. Empty if it can be moved.
              type: str
              sample: ""
        problem:
          description: What could not be read, and why.
          type: str
          sample: ""
    clock:
      description: The current time on the host, in seconds since the epoch.
      type: float
      sample: 1790000000.25
    backup:
      description: The newest snapshot in O(backup_dir), and the backup timer. V(null) if there is neither.
      type: dict
      contains: &backup
        path:
          description: The path of the snapshot. Empty if there is no snapshot.
          type: str
          sample: /var/backups/etcd/etcd-20261217T160000Z-etcd1.db
        member:
          description: The member from which the snapshot was taken.
          type: str
          sample: etcd1
        time:
          description: The time at which the snapshot was taken, in seconds since the epoch.
          type: float
          sample: 1790000000.0
        revision:
          description: The revision of the last write in the snapshot.
          type: int
          sample: 53201
        size:
          description: The size of the snapshot in bytes.
          type: int
          sample: 25165856
        version:
          description: The etcd version of the member.
          type: str
          sample: 3.6.18
        proven:
          description:
            - Whether the snapshot was verified, see RV(quorum.etcd.snapshot#module:snapshot.proven).
          type: bool
          sample: true
        proven_at:
          description: When the latest verified snapshot was taken, in seconds since the epoch. V(0) if there is none.
          type: float
          version_added: 2.0.0
          sample: 1790000000.0
        unproven:
          description: Why the snapshot is not verified, or an empty string.
          type: str
          version_added: 2.0.0
          sample: ""
        count:
          description: The number of snapshots of the cluster.
          type: int
          sample: 24
        damaged:
          description: Newer snapshots whose checksum does not match. Only checked if O(verify_backup=true).
          type: list
          elements: str
          sample: []
        moments:
          description:
            - The time ranges that point-in-time recovery can restore from the WAL archive, each with its start and end
              in seconds since the epoch.
          type: list
          elements: list
          version_added: 1.1.0
          sample: [[1797523200.0, 1797526800.0]]
        term:
          description:
            - The Raft term of the last archived WAL entry at the time in O(moment). V(0) if that option is not set.
          type: int
          version_added: 1.1.0
          sample: 0
        reached:
          description:
            - The Raft index of the last archived WAL entry at the time in O(moment). V(0) if that option is not set.
          type: int
          version_added: 1.1.0
          sample: 0
        revisions:
          description:
            - The lowest and the highest revision that the cluster could have had at the time in O(moment). V(0) stands
              for an unknown revision.
          type: list
          elements: int
          version_added: 1.1.0
          sample: [0, 0]
        scheduled:
          description: Whether the backup timer exists.
          type: bool
          sample: true
        current:
          description: Whether the backup timer matches O(schedule_digests). V(false) without that option.
          type: bool
          sample: true
        failed:
          description: Whether the last scheduled backup has failed.
          type: bool
          sample: false
        failed_at:
          description: When the failed backup started, in seconds since the epoch. V(0) if that is unknown.
          type: float
          version_added: 1.3.0
          sample: 0.0
        scheduled_at:
          description: When the schedule was last changed, in seconds since the epoch. V(0) without a schedule.
          type: float
          version_added: 1.3.0
          sample: 1797523200.0
        problem:
          description: Why the snapshots on this host are unknown, such as a network share that does not answer.
          type: str
          version_added: 1.1.0
          sample: ""
        foreign_units:
          description: The units that have the same names as the backup units, but belong to another tool.
          type: list
          elements: str
          version_added: 1.1.0
          sample: []
        stored:
          description:
            - The time at which the host last stored a backup in the restic repository, in seconds since the epoch. V(0)
              if it never has.
          type: float
          version_added: 1.1.0
          sample: 1797523260.0
        not_stored:
          description: The reason why the host has failed to store backups in the repository since then.
          type: str
          version_added: 1.1.0
          sample: ""
        not_stored_at:
          description: The time of that failure, in seconds since the epoch. V(0) without a failure.
          type: float
          version_added: 1.3.0
          sample: 0.0
        listed_at:
          description: When an upload from this host last listed the repository, in seconds since the epoch, or V(0).
          type: float
          version_added: 1.3.0
          sample: 1797523265.0
        unread:
          description: What restic could not read in that listing. Empty if the listing was complete.
          type: str
          version_added: 1.3.0
          sample: ""
        identity:
          description: The identity of the cluster that the backups belong to.
          type: dict
          version_added: 1.1.0
          contains:
            ids:
              description: The IDs of the cluster, newest first. Each restore gives the cluster a new ID.
              type: list
              elements: str
              sample: [2ae5f1c40c3ad4e5]
            addresses:
              description: The peer addresses of the cluster's members.
              type: list
              elements: str
              sample: ["192.0.2.11:2380"]
            members:
              description: The names of the cluster's members.
              type: list
              elements: str
              sample: [etcd1]
        branches:
          description: The restores that led to the cluster, see RV(server.data.branches).
          type: list
          elements: str
          version_added: 1.2.0
          sample: []
        has_peer_tls:
          description: Whether the description of the snapshot has a peer URL with C(https).
          type: bool
          version_added: 3.0.0
          sample: true
        compaction:
          description: The settings for compaction in the description of the snapshot, or V(null) if it has none.
          type: dict
          version_added: 3.0.0
          sample: {"auto-compaction-retention": "1h"}
    backup_parts:
      description:
        - RV(server.backup) for each ID that the cluster has had, the newest first. Empty if all backups have one ID.
      type: list
      elements: dict
      version_added: 1.2.0
      contains: *backup
    other_backups:
      description:
        - The backups of other clusters that have the name in O(cluster) and have snapshots in O(backup_dir), in the
          format of RV(server.backup).
      type: list
      elements: dict
      version_added: 1.1.0
      contains: *backup
    firewall:
      description:
        - The firewall that is active on the host, C(ufw) or C(firewalld). V(null) if there is neither.
        - Only observed if O(ports) is set.
      type: dict
      contains:
        name:
          description: The name of the firewall.
          type: str
          sample: ufw
        closed:
          description: The O(ports) that the firewall blocks. For C(firewalld), the ports that its default zone blocks.
          type: list
          elements: int
          sample: [2380]
        zones:
          description: The other zones of C(firewalld) that contain addresses of the host.
          type: list
          elements: dict
          version_added: 1.0.0
          contains:
            name:
              description: The name of the zone.
              type: str
              sample: internal
            addresses:
              description: The host's addresses whose interface or network is in the zone.
              type: list
              elements: str
              sample: [192.0.2.11]
            closed:
              description: The O(ports) that the zone blocks.
              type: list
              elements: int
              sample: [2380]
    policy:
      description:
        - The facts by which SELinux and fapolicyd decide whether the server may start. V(null) if the host has neither.
      type: dict
      version_added: 1.1.0
      contains:
        labels:
          description:
            - The SELinux types of the etcd binaries, and of the directory in which new binaries are installed.
            - Empty unless SELinux is enforcing.
          type: dict
          sample: {/opt/etcd: usr_t}
        beside_log:
          description:
            - Up to three unrelated entries in the parent directory of O(wal_dir), if the server is to run in a
              container. The container engine relabels that whole directory.
          type: list
          elements: str
          sample: []
        trusts:
          description: Whether fapolicyd is active. fapolicyd only allows trusted binaries to run.
          type: bool
          sample: false
    fence:
      description:
        - The result of the fencing check, which queries the current and previous members of the cluster.
        - V(null) unless the member has fencing.
      type: dict
      version_added: 1.1.0
      contains:
        record:
          description: What the member has recorded about its cluster before a restore or a failover.
          type: dict
          contains:
            members:
              description: The peer URLs of the previous members, keyed by name.
              type: dict
              sample: {fra1: "https://10.0.0.1:2380"}
            former_ids:
              description: The previous IDs of the cluster.
              type: list
              elements: str
              sample: [cdf818194e3a8c32]
            resolved:
              description: The IP addresses and ports that left-behind members had, keyed by their host names and ports.
              type: dict
              sample: {"fra1.example.com:2380": ["10.0.0.1:2380"]}
              version_added: 1.5.0
            unfenced:
              description: The peer addresses of the left-behind members that fencing is not known to stop.
              type: list
              elements: str
              sample: []
              version_added: 1.5.0
            replaced:
              description: The peer addresses of the left-behind members whose names another member or host has had
                since. C(etcd_remove_members) drops such a member from the record only by its address.
              type: list
              elements: str
              sample: []
              version_added: 1.6.0
        stop:
          description: The reason why the member must not run. Empty unless a restored cluster has taken over.
          type: str
          sample: ""
        doubt:
          description:
            - The reason why a stopped member would not start, although it is not certain that a restored cluster has
              taken over.
          type: str
          sample: ""
        problems:
          description:
            - The problems that prevent the member from finding out whether a restored cluster serves clients.
          type: list
          elements: str
          sample: []
        peer_problems:
          description: The entries of RV(server.fence.problems) that are about another member, each with that member.
          type: list
          elements: dict
          version_added: 2.0.0
          contains:
            problem:
              description: The text of the entry.
              type: str
              sample: the address of etcd3 (https://etcd3:2380) cannot be resolved
            name:
              description: The name of the other member.
              type: str
              sample: etcd3
            url:
              description: The peer URL at which the other member was asked.
              type: str
              sample: https://etcd3:2380
            is_listed:
              description: V(false) if the other member only belonged to the cluster before a restore.
              type: bool
              sample: true
        related_ids:
          description: The IDs of other clusters that answer and were restored from the same origin.
          type: list
          elements: str
          sample: []
        serving_peers:
          description:
            - The names of the other members that answer with a quorum, for the member's own cluster or for a cluster in
              RV(server.fence.related_ids).
          type: list
          elements: str
          sample: []
        watcher:
          description:
            - The state of the fencing unit that checks the running member, one of V(running), V(outdated), V(missing)
              and V(failing).
            - Empty if the member is not running.
          type: str
          sample: running
    untrusted:
      description:
        - The reason why each peer could not connect to the server after a restart, keyed by peer. In each case, one
          side would reject the certificate of the other side.
        - Only checked if the server is going to load different TLS files, see O(tls_files).
      type: dict
      sample: {}
    internal:
      description:
        - Further observations for the roles of this collection. The content of this key can change in any release, so
          do not rely on it.
      type: dict
      version_added: 1.4.0
      sample: {}
    links:
      description:
        - With O(verify_ports=true), the result of a new connection to each other member. The module resolves names and
          connects as the running server does, with the peer certificates that are on disk now.
        - A member is left out if the result is unknown. A healthy learner has no member list, and so has entries only
          with O(check_start=true).
      type: list
      elements: dict
      version_added: 1.3.0
      contains:
        member_id:
          description: The ID of the other member.
          type: str
          sample: 8211f1d0f64f3269
        url:
          description: The peer URL of the other member.
          type: str
          sample: https://etcd2.example.com:2380
        fault:
          description:
            - Empty if the connection works. Otherwise V(unresolved) for a name without an address, V(unreachable) for a
              blocked port, V(closed) if the client port accepts no connection either, V(tls) for a rejected
              certificate, or V(scheme) if the server uses the other scheme than its URL.
          type: str
          sample: unresolved
        problem:
          description: The error, empty if the connection works.
          type: str
          sample: no such host
    disks:
      description:
        - The file systems of the present data directory, WAL directory and release, and of O(data_dir), O(wal_dir),
          O(config_dir), O(release_dir) and O(release_path).
        - The list also has the directories of certificates, keys and other files that the server needs for a start.
        - A directory that does not exist yet has the file system of its nearest ancestor.
        - A directory is left out if it cannot be read, or if its file system is configured but not mounted.
      type: list
      elements: dict
      version_added: 1.3.0
      contains:
        path:
          description: The directory.
          type: str
          sample: /var/lib/etcd/member/wal
        mount_point:
          description: The mount point of the file system.
          type: str
          sample: /var
        device:
          description:
            - The major and minor number of the device, which are equal for all mounts of a file system.
            - For ZFS, the value is C(zfs:POOL), because the datasets of a pool share their free space.
          type: str
          sample: "254:1"
        file_system:
          description: The type of the file system.
          type: str
          sample: ext4
        in_memory:
          description: Whether the file system is known to keep its files only in memory, as a tmpfs does.
          type: bool
          sample: false
        free:
          description: The bytes that are available to users other than root. V(null) if the file system has no size.
          type: int
          sample: 21474836480
        wal_size:
          description: The bytes that are allocated for the WAL files in the directory.
          type: int
          sample: 128000000
        size:
          description: The size of the file system in bytes. V(null) if the file system has no size.
          type: int
          sample: 53687091200
          version_added: 2.0.0
    auth_enabled:
      description:
        - Whether authentication is enabled.
        - V(null) if that is unknown. A server is only asked if it accepts clients from the network without a
          certificate.
      type: bool
      version_added: 1.3.0
      sample: true
    repository:
      description:
        - What this host's backups have last found in the restic repository. The module itself does not contact the
          repository. V(null) if the host has no such record.
      type: dict
      version_added: 1.3.0
      contains:
        location:
          description: The value of C(RESTIC_REPOSITORY) without credentials, or of C(RESTIC_REPOSITORY_FILE).
          type: str
          sample: s3:https://s3.example.com/etcd
        cluster_id:
          description: The ID of the cluster whose backups were looked for.
          type: str
          sample: 2ae5f1c40c3ad4e5
        checked:
          description: The time of the record, in seconds since the epoch.
          type: float
          sample: 1797523265.0
        snapshot_time:
          description: When the latest stored snapshot was taken. V(0) if the repository has no snapshot of the cluster.
          type: float
          sample: 1797523200.0
        restorable_until:
          description: The time of the latest state that the stored snapshot and WAL archive can restore.
          type: float
          sample: 1797523260.0
    schedule:
      description:
        - The backup schedule that is installed for the instance. V(null) if there is no schedule.
        - A setting that the host's files lack is V(0) or empty.
      type: dict
      version_added: 1.3.0
      contains:
        cluster:
          description: The name of the cluster in the backups.
          type: str
          sample: etcd
        every:
          description: The interval between snapshots, in seconds.
          type: int
          sample: 3600
        log_every:
          description: The interval at which the WAL is archived, in seconds. V(0) if it is not archived.
          type: int
          sample: 60
        keep:
          description: The retention, in seconds.
          type: int
          sample: 604800
        directory:
          description: The backup directory.
          type: str
          sample: /var/backups/etcd
        metrics_dir:
          description: The directory for the backup metrics.
          type: str
          sample: /var/lib/prometheus/node-exporter
        default:
          description:
            - Whether this is the role's default schedule, which applies while
              O(quorum.etcd.etcd#role:main:etcd_backup_every) is not set.
          type: bool
          sample: false
          version_added: 2.0.0
        variables:
          description:
            - The environment variables of restic and etcdctl in C(backup.env). Values and parts of the repository's
              location that may be secret are masked.
          type: dict
          sample: {RESTIC_REPOSITORY: "s3:https://s3.example.com/etcd", RESTIC_PASSWORD: "********"}
        differences:
          description:
            - The files and variables that differ from O(schedule_digests). V(null) without that option.
            - The list also has V(stopped) if a unit is not running or not enabled, V(host_tool) if the units run an
              outdated host tool, V(directory_owner) if O(backup_dir) must be given to root, and V(secrets_exposed) if
              other users have access to C(backup.env).
          type: list
          elements: str
          sample: [environment, environment.RESTIC_PASSWORD]
        expiring:
          description:
            - How many of the cluster's snapshots in O(backup_dir) are older than O(schedule_keep_seconds).
            - V(null) unless that is shorter than RV(server.schedule.keep), and the directory can be read.
          type: int
          sample: 48
    has_restic:
      description: Whether C(restic) is in C(/usr/local/bin) or C(/usr/bin).
      type: bool
      version_added: 1.3.0
      sample: true
    container_engines:
      description: Which of C(docker) and C(podman) are installed.
      type: list
      elements: str
      version_added: 1.3.0
      sample: [podman]
    proxy:
      description: The proxy that this collection has set up. V(null) if there is none, or if its unit is not valid.
      type: dict
      version_added: 1.3.0
      contains:
        unit_digest:
          description: A digest of the proxy's unit.
          type: str
          sample: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
        settings:
          description: The proxy's C(binary), C(kind), C(members) and C(address), and for a gRPC proxy C(TLS).
          type: dict
          sample: {"kind": "gateway", "address": "192.0.2.14:2379"}
        running:
          description: Whether the proxy has a process.
          type: bool
          sample: true
        enabled:
          description: Whether the proxy starts at boot.
          type: bool
          sample: true
        outdated:
          description: Whether the proxy must start or restart to run with its unit, binary and certificates.
          type: bool
          sample: false
    obstacles:
      description:
        - With O(check_start) or O(check_start_files), the proven reasons why the running server would not start again.
      type: list
      elements: dict
      version_added: 1.3.0
      contains:
        problem:
          description: What prevents the start.
          type: str
          sample: /etc/etcd/tls/peer.key does not exist
        remedy:
          description: The repair that helps.
          type: str
          sample: Restore /etc/etcd/tls/peer.key.
    accounts:
      description:
        - The authentication and the users of the cluster.
        - V(null) without O(users), or if neither a healthy voter on this host nor O(users_endpoints) can be asked.
      type: dict
      version_added: 1.3.0
      contains:
        enabled:
          description: Whether authentication is enabled.
          type: bool
          sample: true
        problem:
          description: Why the users could not be read. If it is not empty, the other values mean nothing.
          type: str
          sample: ""
        users:
          description: The users that were asked for.
          type: list
          elements: dict
          contains:
            name:
              description: The name of the user.
              type: str
              sample: app
            roles:
              description: The roles of the user, or V(null) if the user does not exist.
              type: list
              elements: str
              sample: [app]
            login:
              description:
                - The outcome of the test login, which is V(accepted), V(refused), or V(certificate) if the user has no
                  password. Empty if no login was tested, as when authentication is disabled.
              type: str
              sample: accepted
            permissions:
              description: The permissions of the role that has the user's name, or V(null) if there is no such role.
              type: list
              elements: dict
              contains:
                access:
                  description: V(read), V(write) or V(readwrite).
                  type: str
                  sample: readwrite
                key:
                  description: The first key, in Base64.
                  type: str
                  sample: L2FwcC8=
                range_end:
                  description: The end of the range, in Base64. Empty for a single key.
                  type: str
                  sample: L2FwcDA=
    certificates:
      description:
        - The certificate files in the server's settings, in O(tls_files), and in the directory C(tls) next to the
          server's configuration files.
      type: list
      elements: dict
      contains:
        path:
          description: The path of the file.
          type: str
          sample: /etc/etcd/tls/server.crt
        text:
          description:
            - The certificates in PEM format. Empty if the file cannot be read, or is longer than 1 MiB. For CA files
              that the collection does not manage, the limit is 32 KiB.
          type: str
          sample: "-----BEGIN CERTIFICATE-----…"
        settings:
          description: The settings that refer to the file.
          type: list
          elements: str
          sample: [cert-file]
        problem:
          description: Why the server cannot use the file, such as a key that belongs to another certificate.
          type: str
          sample: ""
        obstacle:
          description: The file or directory that the server's user cannot read, if the collection does not manage it.
          type: str
          version_added: 1.1.0
          sample: ""
        unsafe:
          description: What is wrong with the owner or mode of a file that the collection manages, or of its directory.
          type: str
          version_added: 1.1.0
          sample: /etc/etcd/tls/server.crt belongs to the user etcd
        key_group:
          description: The group that can read the private key, if the collection manages the file.
          type: str
          version_added: 1.1.0
          sample: etcd
    package:
      description:
        - The version of etcd that O(package) would install. Empty if the version is unknown, or if O(release_path)
          already contains etcd.
      type: str
      sample: ""
    releases:
      description:
        - The directories that contain an etcd binary. The module looks in O(release_dir), in O(release_path), and at
          the target of the release link.
      type: list
      elements: dict
      contains:
        path:
          description: The directory.
          type: str
          sample: /opt/etcd/3.6.18
        trusted:
          description: Whether only root can change the binaries. If not, the next run installs the release again.
          type: bool
          version_added: 1.1.0
          sample: true
        version:
          description: The version, from the name of the directory or else from the binary. Empty if unknown.
          type: str
          sample: 3.6.18
    directories:
      description: The existing directories of the instance.
      type: list
      elements: dict
      contains:
        path:
          description: The directory.
          type: str
          sample: /var/lib/etcd
        owner:
          description: The owner of the directory.
          type: str
          sample: etcd
        group:
          description: The group of the directory.
          type: str
          sample: etcd
        mode:
          description: The permissions of the directory, in octal.
          type: str
          sample: "0700"
    unsafe_paths:
      description:
        - The paths in and above the configuration and release directories that root relies on, but that another user
          can change. Empty unless the module runs as root.
      type: list
      elements: dict
      version_added: 1.1.0
      contains:
        path:
          description: The file or directory.
          type: str
          sample: /etc/etcd
        reason:
          description: The reason why another user can change the path.
          type: str
          sample: belongs to the user etcd
        correction:
          description:
            - How a run corrects the path, one of V(take-over), V(rewrite), V(reinstall), V(move-aside) and V(refuse).
          type: str
          sample: take-over
    wal_neighbours:
      description:
        - Some of the entries that other users own in the parent directory of O(wal_dir), if O(wal_dir) is outside the
          data directory.
      type: list
      elements: str
      version_added: 1.1.0
      sample: []
    wal_dir_problem:
      description: Why etcd could not create a new WAL in O(wal_dir). Empty if no reason is known.
      type: str
      version_added: 1.3.0
      sample: ""
    clients:
      description:
        - The established TCP connections to the client ports of the server, at the time of the observation.
        - V(null) if the server is not running, or if the remote user may not see the server's sockets.
      type: dict
      version_added: 1.1.0
      contains:
        incoming:
          description:
            - Up to 100 clients of this server. Local clients come first, then the clients with the most connections.
            - The server itself, this module and the backup units of the collection are left out.
          type: list
          elements: dict
          contains: &client
            address:
              description: The IP address of the client. Behind NAT or a proxy, this is the address of the proxy.
              type: str
              sample: 192.0.2.21
            server_address:
              description: The IP address that the client has dialed. Empty if a container's network hides it.
              type: str
              sample: 192.0.2.11
            server_port:
              description: The port that the client has dialed.
              type: int
              sample: 2379
            connections:
              description: The number of connections.
              type: int
              sample: 2
            local:
              description: Whether the client is a process of this host.
              type: bool
              sample: true
            command:
              description: The name of a local client's process, without its arguments.
              type: str
              sample: patroni
            unit:
              description: The systemd service of a local client that is not in a container.
              type: str
              sample: patroni.service
            container:
              description: The container of a local client, by its name in Docker or Podman, or else by its short ID.
              type: str
              sample: ""
            host:
              description: The inventory host that has the address of a remote client. Empty if there is none.
              type: str
              sample: ""
        outgoing:
          description:
            - Up to 100 processes of this host that are connected to a client port elsewhere, such as on another member.
            - The entries have the same keys as RV(server.clients.incoming).
          type: list
          elements: dict
          contains: *client
        own_destinations:
          description: The addresses of other servers to which the collection's own units on this host are connected.
          type: list
          elements: str
          sample: []
        unlisted:
          description: The number of clients that did not fit into RV(server.clients.incoming).
          type: int
          sample: 0
        unlisted_connections:
          description: The number of connections of the unlisted clients.
          type: int
          sample: 0
        dependents:
          description: The running systemd units that stop together with the server, for example due to C(Requires=).
          type: list
          elements: str
          sample: [kube-apiserver.service]
    user:
      description: Whether the user O(owner) exists. Always true for a Procfile.
      type: bool
      sample: true
    process:
      description: The running server, V(null) if there is none.
      type: dict
      contains:
        pid:
          description: The process ID.
          type: int
          sample: 1234
        executable:
          description: The path of the running binary. Empty if the module has no permission to read it.
          type: str
          sample: /opt/etcd/3.6.18/etcd
        environment:
          description: The environment variables that begin with C(ETCD_) or C(QUORUM_).
          type: dict
          sample: {"ETCD_NAME": "etcd1"}
        started:
          description: The start time, in seconds since the epoch.
          type: float
          sample: 1763964000.0
        replaced:
          description: Whether the binary has been replaced since the process started.
          type: bool
          sample: false
        arguments:
          description: The command-line arguments.
          type: list
          elements: str
          sample: []
        proxy:
          description:
            - The HTTP proxy from the machine's environment through which the server connects to other members. The user
              name and password are removed from the URL.
            - Empty if there is none, or if C(NO_PROXY) contains the network or domain of the server.
          type: str
          sample: ""
        outdated:
          description:
            - The files that the server only reads at startup, such as C(trusted-ca-file), and that have changed since
              it started.
          type: list
          elements: str
          sample: []
        keeper:
          description:
            - The supervisor that runs the server in an unmanaged container, until the collection's unit replaces the
              supervisor. V(null) for other servers.
            - For such a server, the paths in RV(server.process.environment) are translated to paths on the host.
          type: dict
          version_added: 1.1.0
          contains: *keeper
        surroundings:
          description:
            - For an unmanaged server, its configuration apart from etcd's settings, such as limits, expressed as
              systemd directives. Empty for other servers.
            - Commands are listed without their arguments.
          type: dict
          version_added: 1.1.0
          sample: {LimitNOFILE: ["400000"], OnFailure: [alert.service]}
        package:
          description:
            - For an unmanaged server, the distribution package that contains its binary. Empty if there is none.
          type: str
          version_added: 1.1.0
          sample: etcd-server
    listeners:
      description: The processes that accept TCP connections on the machine. Only gathered while the server is down.
      type: list
      elements: dict
      contains:
        address:
          description: The address at which the process listens.
          type: str
          sample: 127.0.0.1
        port:
          description: The port.
          type: int
          sample: 2379
        pid:
          description: The process ID, 0 if the module has no permission to read it.
          type: int
          sample: 812
        program:
          description: The name of the process's executable.
          type: str
          sample: etcd
        unit:
          description: The systemd service of the process, if any.
          type: str
          sample: old-etcd.service
    local:
      description: The status that the server returns, V(null) if it is not running.
      type: dict
      contains:
        denied:
          description: Whether the server requires a client certificate or a user.
          type: bool
          sample: false
        endpoint:
          description: The endpoint that was used.
          type: str
          sample: http://127.0.0.1:2379
        healthy:
          description: Whether the server answers a linearizable read and there is no V(CORRUPT) alarm.
          type: bool
          sample: true
        problem:
          description: What is wrong, or could not be read.
          type: str
          sample: ""
        versions:
          description: The versions of the server and the cluster. V(null) if the server does not answer.
          type: dict
          contains:
            server:
              description: The server version.
              type: str
              sample: 3.6.18
            cluster:
              description: The cluster version. Empty until it is known.
              type: str
              sample: 3.6.0
        status:
          description: The server's response to a status request. V(null) if the request failed.
          type: dict
          contains:
            member_id:
              description: The member ID.
              type: str
              sample: 8211f1d0f64f3269
            cluster_id:
              description: The cluster ID.
              type: str
              sample: ef37ad9dc622a7c4
            version:
              description: The etcd version of the server.
              type: str
              sample: 3.6.18
            leader_id:
              description: The member ID of the leader, empty if unknown.
              type: str
              sample: 91bc3c398fb3c146
            is_learner:
              description: Whether the member is a learner, which does not vote.
              type: bool
              sample: false
            db_size:
              description: The size of the database file in bytes.
              type: int
              sample: 20480
            db_size_in_use:
              description: The used part of the database, in bytes.
              type: int
              sample: 16384
            raft_index:
              description: The Raft index of the last committed entry.
              type: int
              sample: 12
            raft_applied_index:
              description: The Raft index of the last applied entry.
              type: int
              sample: 12
            revision:
              description: The revision of the last write.
              type: int
              sample: 53201
            raft_term:
              description: The current Raft term.
              type: int
              sample: 2
            storage_version:
              description: The version of the database schema.
              type: str
              sample: 3.6.0
            errors:
              description: The alarms and errors that the server reports.
              type: list
              elements: str
              sample: []
            downgrade:
              description: The target version of a downgrade in progress, empty if there is none.
              type: str
              sample: ""
        members:
          description: The member list, as confirmed by a quorum. V(null) if it is not available.
          type: list
          elements: dict
          contains: &member
            id:
              description: The member ID.
              type: str
              sample: 8211f1d0f64f3269
            name:
              description: The name of the member. Empty until the member has started.
              type: str
              sample: etcd1
            peer_urls:
              description: The URLs at which other members reach the member.
              type: list
              elements: str
              sample: ["http://192.0.2.11:2380"]
            client_urls:
              description: The URLs at which clients reach the member. Empty until the member has started.
              type: list
              elements: str
              sample: ["http://192.0.2.11:2379"]
            is_learner:
              description: Whether the member is a learner, which does not vote.
              type: bool
              sample: false
        alarms:
          description: The active alarms of the cluster.
          type: list
          elements: dict
          contains:
            member_id:
              description: The ID of the member with the alarm.
              type: str
              sample: 8211f1d0f64f3269
            kind:
              description: The type of the alarm, V(NOSPACE) or V(CORRUPT).
              type: str
              sample: NOSPACE
        last_known:
          description:
            - The member list at the time when the server last had a leader. V(null) if the server has a leader now, or
              if the list is unknown.
          type: list
          elements: dict
          contains: *member
        silent_peers:
          description: If the server is the leader, the IDs of the members that it cannot reach.
          type: list
          elements: str
          version_added: 1.1.0
          sample: []
        silent_peers_unknown:
          description: Whether the server is the leader, but has not shown which members it reaches.
          type: bool
          version_added: 3.0.0
          sample: false
    performance:
      description: Performance measurements of the server. V(null) if the server does not serve its metrics.
      returned: if O(performance=true)
      type: dict
      version_added: 1.1.0
      contains:
        before:
          description: Metrics of the server at the start of the measurement.
          type: dict
          contains: &metrics
            time:
              description: The host's time, in seconds since the epoch.
              type: float
              sample: 1790000000.25
            series:
              description: A selection of etcd's Prometheus metrics.
              type: dict
              sample: {"process_open_fds": 20}
        after:
          description: The same metrics at the end of the measurement.
          type: dict
          contains: *metrics
        peers:
          description: Measurements of the connections from this member to the other members.
          type: list
          elements: dict
          contains:
            id:
              description: The member ID.
              type: str
              sample: 8211f1d0f64f3269
            round_trip:
              description: The round-trip time of a request to the member, in seconds.
              type: float
              sample: 0.0007
            ahead:
              description: The number of seconds by which the member's clock is ahead of this host's clock.
              type: float
              sample: 0.0001
        leader_changes:
          description: The number of leader changes in the last hour.
          type: int
          sample: 0
        memory_used:
          description:
            - The memory in use on the machine, in bytes. If a control group is closer to its limit than the machine is,
              the memory in use in that control group.
          type: int
          sample: 1073741824
        memory_limit:
          description: The limit that applies to RV(server.performance.memory_used), in bytes.
          type: int
          sample: 8589934592
        ran:
          description: The CPU time that the server's threads used during the measurement, in seconds.
          type: float
          sample: 0.12
        waited:
          description: The time that the server's threads waited for a CPU during the measurement, in seconds.
          type: float
          sample: 0.01
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Set password.
"""

import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.client import Client
from ..module_utils._core.accounts import ObservedAccounts
from ..module_utils._core.model import ObservedHost, encode
from ..module_utils._instance.instance import (
    Instance,
    build_connect_function,
    build_service,
    host_path_mapper,
    instance_from_params,
    match_managed_unit,
    match_running_server,
    running_servers,
)
from ..module_utils._instance.observe import BackupQuery, Query, observe
from ..module_utils._instance.warning_signs import with_warning_signs
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._machine.process import is_program_running
from ..module_utils._machine.unresponsive import require_responsive
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    instance_spec,
    run_module,
)


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Observe the etcd instance on this host, and return the observed state as the module's result."""
    params, run = module.params, module.run_command
    instance = instance_from_params(params)
    require_responsive([instance.config_dir, instance.data_dir, params["wal_dir"], instance.release_dir])
    servers = running_servers(instance.service, run) if params["any_service"] else []
    if params["any_service"]:
        instance = match_managed_unit(match_running_server(instance, servers), run)
    connection = dataclasses.replace(connection_from_params(params), reads_before_login=True)
    connect = build_connect_function(instance, connection, run, transport=params["transport"])
    backup = BackupQuery(
        directory=params["backup_dir"],
        cluster=params["cluster"],
        verifies=params["verify_backup"],
        moment=params["moment"],
        schedule_digests=params["schedule_digests"],
        keep_seconds=params["schedule_keep_seconds"],
    )
    query = Query(
        version=params["version"] or "",
        release_path=params["release_path"] or "",
        package=params["package"] or "",
        wal_dir=params["wal_dir"] or "",
        tls_files=params["tls_files"] or {},
        last_entry=params["last_entry"],
        stored_members=params["stored_members"],
        moved_data=params["moved_data"],
        ports=params["ports"],
        verify_ports=params["verify_ports"],
        verify_stored_peers=params["check_start"],
        backup=backup if backup.directory else None,
    )
    observed = observe(instance, query, run=run, connect=connect)
    if observed.process is None and len(servers) == 1 and servers[0].keeper is not None:
        service_found = dataclasses.replace(observed.service, keeper=servers[0].keeper)
        observed = dataclasses.replace(observed, service=service_found)
    observed = with_warning_signs(
        observed,
        instance.config_dir,
        connection,
        lambda login, url: build_connect_function(instance, login, run, transport=params["transport"])(url),
        run,
    )
    if params["check_start"] or params["check_start_files"]:
        from ..module_utils._instance.restartability import observe_obstacles  # imported late: not all runs need it

        obstacles = observe_obstacles(instance, observed, run, tests_engine=params["check_start"])
        observed = dataclasses.replace(observed, obstacles=obstacles)
    if params["performance"]:
        internal = dataclasses.replace(observed.internal, runs_dnsmasq=is_program_running("dnsmasq"))
        observed = dataclasses.replace(observed, internal=internal)
    if params["performance"] and params["user"]:
        from ..module_utils._instance.accounts import list_user_names  # imported late: only the status needs it

        internal = dataclasses.replace(observed.internal, user_names=list_user_names(observed, connect))
        observed = dataclasses.replace(observed, internal=internal)
    if params["users"] is not None:
        observed = dataclasses.replace(observed, accounts=read_users(module, instance, observed))
    warnings = []
    if observed.process is not None and not observed.process.executable:
        warnings.append(
            "The etcd process belongs to another user, so its executable and settings cannot be read. "
            "Add --become, or set ansible_become: true in the inventory."
        )
    if observed.backup is not None and observed.backup.problem:
        warnings.append(f"The backups on {observed.system.hostname} are unknown: {observed.backup.problem}")
    missing = False
    if params["python_requirements"] is not None:
        from ..module_utils._client.grpc import is_installed  # imported late: few hosts need it

        missing = not is_installed(params["python_requirements"])
    server = encode(observed)
    if params["performance"]:
        from ..module_utils._instance.performance import measure  # imported late: few runs need it

        service, on_host = build_service(instance, run), host_path_mapper(instance, observed.files.unit or "")
        performance = measure(observed, connect, service, on_host, run)
        server["performance"] = None if performance is None else encode(performance)
    services = [other.unit for other in servers]
    return {"server": server, "services": services, "client_missing": missing, "warnings": warnings}


def read_users(module: AnsibleModule, instance: Instance, observed: ObservedHost) -> ObservedAccounts | None:
    """Read the users in the option ``users`` from the cluster that the observed instance belongs to."""
    from ..module_utils._instance.accounts import observe_accounts  # imported late: one host of a cluster needs it

    params = module.params

    def connect(endpoint: str, cluster_id: str) -> Client:
        connection = dataclasses.replace(connection_from_params(params), cluster_id=cluster_id)
        return build_connect_function(instance, connection, module.run_command, transport=params["transport"])(endpoint)

    return observe_accounts(observed, params, connect)


def main() -> None:
    """Parse the module's options, run ``act``, and exit with its result or error."""
    user = {
        "name": {"type": "str", "required": True},
        "password": {"type": "str", "no_log": True},
        "certificate": {"type": "bool", "default": False},
    }
    own = {
        "any_service": {"type": "bool", "default": False},
        "version": {"type": "str"},
        "release_path": {"type": "path"},
        "package": {"type": "str"},
        "tls_files": {"type": "dict", "default": {}},
        "last_entry": {"type": "bool", "default": False},
        "stored_members": {"type": "bool", "default": False},
        "moved_data": {"type": "bool", "default": False},
        "wal_dir": {"type": "path"},
        "backup_dir": {"type": "path"},
        "cluster": {"type": "str", "default": "etcd"},
        "schedule_digests": {"type": "dict", "no_log": True},
        "schedule_keep_seconds": {"type": "int", "default": 0},
        "host_tool_checksum": {"type": "str"},
        "verify_backup": {"type": "bool", "default": False},
        "moment": {"type": "float"},
        "performance": {"type": "bool", "default": False},
        "ports": {"type": "list", "elements": "int", "default": []},
        "verify_ports": {"type": "bool", "default": False},
        "check_start": {"type": "bool", "default": False},
        "check_start_files": {"type": "bool", "default": False},
        "users": {"type": "list", "elements": "dict", "options": user},
        "users_endpoints": {"type": "list", "elements": "str", "default": []},
        "python_requirements": {"type": "list", "elements": "str"},
    }
    run_module(with_controller_parser(act), ArgumentSpec(own, instance_spec(), connection_spec()))


if __name__ == "__main__":
    main()
