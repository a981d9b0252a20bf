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
  - An unreadable file is returned as an empty one, and unreadable data as V(initialised) with a
    RV(server.data.problem). Run as root to read everything.
  - Secrets in environments are shown as C(***).
extends_documentation_fragment:
  - quorum.etcd._instance
  - quorum.etcd._connection
  - quorum.etcd._user
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
options:
  any_service:
    description:
      - If O(service) does not run an etcd server, describe the one that another systemd service runs, with the default
        directories for its name. See RV(server.service).
      - If there are several, O(service) is described, and RV(services) lists them.
    type: bool
    version_added: 1.1.0
    default: false
  version:
    description:
      - The desired version. If its minor version is newer than the running one, the log is checked for entries that the
        newer version cannot read, see RV(server.data.v2_index).
    type: str
  release_path:
    description: The directory of the etcd that is to run, if it is not in O(release_dir), such as C(/usr/bin).
    type: path
  package:
    description:
      - The distribution package that installs etcd in O(release_path). If it is not installed yet, the available
        version is returned, see RV(server.package).
    type: str
  tls_files:
    description:
      - The desired TLS files, by setting, such as V(peer-cert-file). Defaults to the present ones.
      - They are returned in RV(server.certificates). If the files for peers differ from those that the server has
        loaded, the module checks whether its peers would accept them, see RV(server.untrusted).
    type: dict
    default: {}
  last_entry:
    description: Whether to read the whole log, to find out how far it goes, see RV(server.data.last_index).
    type: bool
    default: false
  wal_dir:
    description:
      - The desired directory of the log. If this or O(data_dir) is another one than the present, RV(server.data.moves)
        has what the module M(quorum.etcd.server) is going to move.
    type: path
    version_added: 1.1.0
  backup_dir:
    description: A directory with snapshots of the cluster, see RV(server.backup).
    type: path
  cluster:
    description: The name of the cluster in O(backup_dir).
    type: str
    default: etcd
  backup_digest:
    description: A digest of the desired timer for snapshots.
    type: str
    default: ""
  host_tool_checksum:
    description:
      - The checksum of the collection's host tool, with which the installed tool is compared for RV(server.files.away).
      - The action plugin sets this option. Tasks need not set it.
    type: str
    version_added: 1.1.0
  moment:
    description: A time in seconds since the epoch, see RV(server.backup.reached).
    type: float
    version_added: 1.1.0
  verify_backup:
    description: Whether to read the newest snapshot and verify its checksum.
    type: bool
    default: false
  performance:
    description:
      - Whether to measure for two seconds how well the server performs, see RV(server.performance). This only reads.
    type: bool
    version_added: 1.1.0
    default: false
  ports:
    description: TCP ports that the host's firewall must open, see RV(server.firewall).
    type: list
    elements: int
    default: []
  python_requirements:
    description:
      - Also checks whether the Python library C(etcd3) for gRPC is installed, see RV(client_missing). These are the
        packages with which its virtual environment must have been made. The list is empty for one of the distribution.
    type: list
    elements: str
  endpoints:
    description:
      - Not used. The module connects to the address at which the server of this host listens, on loopback if possible.
      - Only exists so that C(module_defaults) of the action group also work for this module.
  ca_path:
    description:
      - Path to a PEM file with the certificate authorities to trust. Defaults to the one in the server's C(etcd.env) if
        it is readable, or else to those of the system.
      - If not set, the environment variable E(ETCDCTL_CACERT) is used.
  client_cert:
    description:
      - Path to the client certificate in PEM format. The file may also contain the key. Defaults to the server's own
        certificate in C(etcd.env) if it is readable with its key.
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

- name: Show the running program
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
    - The systemd services of all etcd servers on the machine, such as C(etcd.service). Empty for a server that runs in
      none.
    - Without O(any_service) the list is empty.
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
      description: The machine.
      type: dict
      contains:
        hostname:
          description: The host name of the machine.
          type: str
          sample: etcd1
        default_address:
          description: The source address of the default route, or else the only address. Empty if there is neither.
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
          description: Names for which C(/etc/hosts) has a loopback address, besides those like V(localhost).
          type: list
          elements: str
          sample: [etcd1.example.com, etcd1]
        temporary:
          description: The addresses that the privacy extensions of IPv6 replace after some days.
          type: list
          elements: str
          version_added: 1.1.0
          sample: ["2001:db8::4ee6:9692:b02d:3259"]
        boot_id:
          description: A random ID that the kernel draws at each boot.
          type: str
          version_added: 1.1.0
          sample: 5b1c0c2e-4f5c-4b0a-8a52-9b1f0a3f7c11
        pid_namespace:
          description: The number of the namespace of its processes. A container has one of its own.
          type: str
          version_added: 1.1.0
          sample: "4026531836"
        reboot:
          description: Why the machine needs a reboot, empty if it does not.
          type: list
          elements: str
          version_added: 1.1.0
          sample: [a newer kernel is installed]
        servers:
          description: All etcd processes on the machine, each with its systemd service if it has one.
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
          description: How often systemd has started it again by itself.
          type: int
          sample: 0
        enabled:
          description: Whether it starts at boot. For a Procfile the same as RV(server.service.exists).
          type: bool
          sample: true
        state:
          description: systemd's active state. For a Procfile V(active) or V(inactive).
          type: str
          sample: active
        main_pid:
          description: The process ID of the server, 0 if it is not running.
          type: int
          sample: 1234
        defined:
          description: When this collection's unit was last written, in seconds since the epoch. 0 if it does not exist.
          type: float
          sample: 1764425400.25
        drop_ins:
          description:
            - Drop-ins of the unit that affect how the server is started. Each has a list of the etcd variables that it
              sets, and of its directives C(ExecStart), C(UnsetEnvironment) and C(EnvironmentFile).
          type: dict
          sample: {"/etc/systemd/system/etcd.service.d/override.conf": ["ETCD_SNAPSHOT_COUNT"]}
        away:
          description:
            - Until when no run starts the server, in seconds since the epoch, since it was stopped for a reboot of its
              machine. V(0) if it was not.
          type: float
          version_added: 1.1.0
          sample: 0.0
        queued:
          description: Whether systemd has a job that starts the service, and has not started the main process yet.
          type: bool
          version_added: 1.1.0
          sample: false
        queued_behind:
          description: The units whose jobs the queued start waits for. Empty if it only waits for its own commands.
          type: list
          elements: str
          version_added: 1.1.0
          sample: [network-online.target, systemd-networkd-wait-online.service]
        error:
          description: The fatal error with which the server has exited, if it is not running.
          type: str
          version_added: 1.1.0
          sample: ""
        keeper:
          description:
            - What may start another server with the same data at any time, in a container that the collection has not
              set up. V(null) if there is nothing of the kind.
          type: dict
          version_added: 1.1.0
          contains: &keeper
            kind:
              description:
                - V(docker), V(podman) or V(kubelet). V(rootless) stands for others, such as the engine of a
                  user, and V(owner) for something that the server is part of, such as V(k3s).
              type: str
              sample: kubelet
            name:
              description: The container, the manifest of a static pod, or what the server is part of.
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
              description: Why the server cannot be adopted. Empty if it can.
              type: str
              sample: ""
            remedy:
              description: What to do then.
              type: str
              sample: ""
            ports:
              description:
                - Where the host publishes ports of the container, by the container's port. V(null) if it has no network
                  of its own.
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
          description: The variables in C(bootstrap.env), which exists until the member has formed.
          type: dict
          sample:
        unit:
          description: The content of the unit, or the Procfile entry. V(null) if it does not exist.
          type: str
          sample: "[Unit]\n..."
        definition:
          description: Another name of RV(server.files.unit).
          type: str
          sample: "[Unit]\n..."
        release:
          description: The target of the release link. V(null) if it does not exist.
          type: str
          sample: /opt/etcd/3.6.16
        previous:
          description: Whether there are previous files from an interrupted update.
          type: bool
          sample: false
        former:
          description: Another name of RV(server.files.previous).
          type: bool
          sample: false
        past_changes:
          description: The last changes that this collection has made to the instance, the newest last.
          type: list
          elements: dict
          version_added: 1.1.0
          contains:
            time:
              description: When it was changed, in seconds since the epoch.
              type: float
              sample: 1790000000.0
            text:
              description: What was done, and why.
              type: str
              sample: start (is down)
            run:
              description: The ID of the run that did it. Empty if it had none.
              type: str
              version_added: 1.1.0
              sample: 7d1f0c3b9a5e2468
        proxy:
          description:
            - Whether the host has a proxy, which is a unit with the name of the service and the suffix C(-proxy).
          type: bool
          sample: false
        unmanaged_proxy:
          description: Whether another tool has written a unit of that name.
          type: bool
          version_added: 1.1.0
          sample: false
        unmanaged:
          description: Whether the directory has an C(etcd.env) of another tool.
          type: bool
          version_added: 1.1.0
          sample: false
        guarded:
          description:
            - Whether the scripts of a distribution's package of etcd are kept from the server. Also V(true) if the
              server has none of the package's names, and where that is not possible.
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
    data:
      description: The data directory.
      type: dict
      contains:
        held:
          description:
            - Whether a process uses the directory although the service is not running, or the server has a log open
              although the directory has none.
          type: bool
          sample: false
        missing_mounts:
          description:
            - If there is no data, the mount points at its path where C(/etc/fstab) or a mount unit of systemd expects a
              file system, but nothing is mounted. V(null) if there is data, or if the configuration cannot be read.
          type: list
          elements: str
          version_added: 1.1.0
          sample:
        path:
          description: The path, from the running server, its C(etcd.env), or else O(data_dir).
          type: str
          sample: /var/lib/etcd
        wal_path:
          description: The path of the write-ahead log.
          type: str
          sample: /var/lib/etcd/member/wal
        state:
          description:
            - One of V(absent), V(empty), V(incomplete) (it has files, but no write-ahead log) and V(initialised).
          type: str
          sample: initialised
        member_id:
          description: The member ID in the write-ahead log.
          type: str
          sample: 8211f1d0f64f3269
        cluster_id:
          description: The cluster ID in the write-ahead log.
          type: str
          sample: ef37ad9dc622a7c4
        free:
          description:
            - The bytes that the file system of the data has left, or that of the log if there is less.
            - Only looked up if the server is down.
          type: int
          version_added: 1.1.0
          sample: 21474836480
        size:
          description: The size of the database file in bytes. Only looked up if the server is down.
          type: int
          version_added: 1.1.0
          sample: 25165824
        damage:
          description:
            - What the server has last reported about its data, if that is damaged or outdated.
          type: str
          version_added: 1.0.0
          sample: ""
        stuck_term:
          description:
            - The raft term that the server has learned from other members, if it has stored no entry of that term and
              has failed to join the cluster. Otherwise V(0).
          type: int
          version_added: 1.1.0
          sample: 0
        last_term:
          description: The raft term of the last entry in the log. Only read together with C(last_index).
          type: int
          sample: 0
        former_end:
          description:
            - The last entry that restored data has of the former cluster's log, by raft term and index, else V([0, 0]).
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
        restored:
          description: When the data was restored from a snapshot, in seconds since the epoch, else V(0).
          type: int
          sample: 0
        last_index:
          description:
            - The last raft index in the log. Only read if C(bootstrap.env) exists, if the server is not healthy, or
              with O(last_entry).
          type: int
          sample:
        peer_urls:
          description: The peer URLs of all members by ID, as the log has them. Only read together with C(last_index).
          type: dict
          version_added: 1.0.0
          sample: {}
        snapshot_index:
          description: The raft index of the newest snapshot, V(null) if there is none.
          type: int
          sample: 100001
        v2_index:
          description:
            - The raft index of the last request of the v2 API after the newest snapshot, 0 if there is none. Up to 3.5,
              etcd itself writes such requests. etcd 3.7 cannot read them.
            - V(null) unless the minor version of O(version) is newer than the running one.
          type: int
          sample: 0
        v2_reads:
          description:
            - Whether some of these requests leave no keys that etcd counts, such as health checks of 3.4 and tokens of
              a discovery registry. etcd 3.6 panics on them, until a snapshot covers them.
          type: bool
          sample: false
        v2_writes:
          description: Whether some of these requests are writes by clients. etcd 3.6 does not start with them.
          type: bool
          sample: false
        v2_keys:
          description: Whether the newest snapshot contains keys of the v2 API. etcd 3.6 does not start with them.
          type: bool
          sample: false
        promotion_index:
          description:
            - The raft index of the last promotion of a learner after the newest snapshot that is missing in the
              database, 0 if there is none. etcd 3.5.1 to 3.5.19 did not write promotions there, and 3.6 takes these
              members for learners until a snapshot covers them.
          type: int
          version_added: 1.1.0
          sample: 0
        unused:
          description:
            - Whether the data belongs to an etcd with default settings, as packages start it, without writes by
              clients.
          type: bool
          sample: false
        moves:
          description:
            - The directories of the data that have to move to the desired ones. Empty without O(wal_dir).
            - If the data is missing, and the desired directories have some that may be outdated, the directory from
              which it was moved by hand.
          type: list
          elements: dict
          version_added: 1.1.0
          contains:
            path:
              description: The present directory.
              type: str
              sample: /var/lib/etcd/member/wal
            target:
              description: The desired one.
              type: str
              sample: /ssd/etcd/wal
            size:
              description: How many bytes are copied.
              type: int
              sample: 320000640
            copied:
              description: Whether the target is on another file system. On the same one, the files are linked.
              type: bool
              sample: true
            problem:
              description: Why the directory cannot move, empty if it can.
              type: str
              sample: ""
        problem:
          description: What could not be read, and why.
          type: str
          sample: ""
    clock:
      description: The time of the host, in seconds since the epoch.
      type: float
      sample: 1790000000.25
    backup:
      description: The newest snapshot in O(backup_dir), and the timer that takes them. V(null) if there is neither.
      type: dict
      contains: &backup
        path:
          description: The file, empty if there is none.
          type: str
          sample: /var/backups/etcd/etcd-20261217T160000Z-etcd1.db
        member:
          description: The member that it was taken from.
          type: str
          sample: etcd1
        time:
          description: When it was taken, in seconds since the epoch.
          type: float
          sample: 1790000000.0
        revision:
          description: The revision of the last write in it.
          type: int
          sample: 53201
        size:
          description: Its size in bytes.
          type: int
          sample: 25165856
        version:
          description: The version of the member.
          type: str
          sample: 3.6.16
        proven:
          description: Whether the members had the same content.
          type: bool
          sample: true
        count:
          description: How many snapshots of the cluster there are.
          type: int
          sample: 24
        damaged:
          description: Newer snapshots whose checksum does not match, if O(verify_backup) is set.
          type: list
          elements: str
          sample: []
        moments:
          description: From when to when any moment can be restored with the archived log, in seconds since the epoch.
          type: list
          elements: list
          version_added: 1.1.0
          sample: [[1797523200.0, 1797526800.0]]
        term:
          description: The raft term of the last entry that the archived log had at the O(moment), V(0) without it.
          type: int
          version_added: 1.1.0
          sample: 0
        reached:
          description: The raft index that the archived log had at the O(moment), V(0) without it.
          type: int
          version_added: 1.1.0
          sample: 0
        revisions:
          description:
            - The lowest and the highest revision that the cluster can have had at the O(moment), V(0) if that is not
              known.
          type: list
          elements: int
          version_added: 1.1.0
          sample: [0, 0]
        scheduled:
          description: Whether there is a timer.
          type: bool
          sample: true
        current:
          description: Whether the timer is the desired one, see O(backup_digest).
          type: bool
          sample: true
        failed:
          description: Whether its last run has failed.
          type: bool
          sample: false
        problem:
          description: Why the snapshots on this host are unknown, such as a network share that does not answer.
          type: str
          version_added: 1.1.0
          sample: ""
        foreign_units:
          description: Units that have the names of the timer's, and belong to another tool.
          type: list
          elements: str
          version_added: 1.1.0
          sample: []
        stored:
          description:
            - When the host has last stored something in the restic repository, in seconds since the epoch; V(0) for
              never.
          type: float
          version_added: 1.1.0
          sample: 1797523260.0
        not_stored:
          description: Why it could not since then.
          type: str
          version_added: 1.1.0
          sample: ""
        identity:
          description: Whose backups these are.
          type: dict
          version_added: 1.1.0
          contains:
            ids:
              description: The IDs of the cluster, the last one first. Each restore gives it another.
              type: list
              elements: str
              sample: [2ae5f1c40c3ad4e5]
            addresses:
              description: Where its members reached each other.
              type: list
              elements: str
              sample: ["192.0.2.11:2380"]
            members:
              description: Their names.
              type: list
              elements: str
              sample: [etcd1]
    other_backups:
      description: The same for other clusters that are called O(cluster) and have snapshots in O(backup_dir).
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
          description: Its name.
          type: str
          sample: ufw
        closed:
          description: Those of the O(ports) that it does not open. For C(firewalld), those of its default zone.
          type: list
          elements: int
          sample: [2380]
        zones:
          description: Other zones of C(firewalld), with the host's addresses in them and their closed ports.
          type: list
          elements: dict
          version_added: 1.0.0
          contains:
            name:
              description: Its name.
              type: str
              sample: internal
            addresses:
              description: The host's addresses whose interface or network is in the zone.
              type: list
              elements: str
              sample: [192.0.2.11]
            closed:
              description: Those of the O(ports) that it does not open.
              type: list
              elements: int
              sample: [2380]
    policy:
      description: What SELinux and fapolicyd decide by when the server starts. V(null) on hosts without them.
      type: dict
      version_added: 1.1.0
      contains:
        labels:
          description:
            - The SELinux types of etcd's programs, and of the directory in which new ones are made.
            - Empty unless SELinux is enforcing.
          type: dict
          sample: {/opt/etcd: usr_t}
        beside_log:
          description:
            - Some of what else is in the directory above O(wal_dir), if the server is to run in a container. Its engine
              relabels all of that directory.
          type: list
          elements: str
          sample: []
        trusts:
          description: Whether fapolicyd is active, which only lets programs run that it trusts.
          type: bool
          sample: false
    fence:
      description:
        - What fencing finds when it asks the current and former members of the cluster.
        - V(null) unless the member is in one of two data centers.
      type: dict
      version_added: 1.1.0
      contains:
        record:
          description: What the member knows about its cluster before a restore or a failover.
          type: dict
          contains:
            members:
              description: The peer URLs of the former members, by name.
              type: dict
              sample: {fra1: "https://10.0.0.1:2380"}
            former_ids:
              description: The former IDs of the cluster.
              type: list
              elements: str
              sample: [cdf818194e3a8c32]
        stop:
          description: Why the member must not run. Empty unless the other data center has taken over.
          type: str
          sample: ""
        doubt:
          description: Why a stopped member would not start, without proof that the other data center serves.
          type: str
          sample: ""
        problems:
          description: What keeps the member from finding out whether the other data center serves.
          type: list
          elements: str
          sample: []
        related_ids:
          description: The IDs of other clusters that answer and were restored from the same origin.
          type: list
          elements: str
          sample: []
        serving_peers:
          description: The names of the members that answer for such a cluster, if that cluster has quorum.
          type: list
          elements: str
          sample: []
        watcher:
          description:
            - The state of the unit that checks a running member, which is V(running), V(outdated), V(missing) or
              V(failing).
            - Empty if the member is not running.
          type: str
          sample: running
    untrusted:
      description:
        - The reasons why peers could not connect to the server after a restart, by peer, because one would not accept
          the other's certificate.
        - Only checked if the server will load other TLS files, see O(tls_files).
      type: dict
      sample: {}
    certificates:
      description:
        - The certificate files in the server's settings and in O(tls_files), and those in the directory C(tls) beside
          its configuration.
      type: list
      elements: dict
      contains:
        path:
          description: The file.
          type: str
          sample: /etc/etcd/tls/server.crt
        text:
          description: The certificates in PEM format. Empty if the file cannot be read, or is longer than 32 KiB.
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
        - The available version of etcd in O(package). Empty if it is unknown, or if O(release_path) already contains
          etcd.
      type: str
      sample: ""
    releases:
      description:
        - The directories that contain etcd, in O(release_dir), O(release_path) and at the target of the release link.
      type: list
      elements: dict
      contains:
        path:
          description: The directory.
          type: str
          sample: /opt/etcd/3.6.16
        trusted:
          description: Whether only root can write its binaries. A run installs the release again if not.
          type: bool
          version_added: 1.1.0
          sample: true
        version:
          description: The version, from the directory's name or else from the program. Empty if unknown.
          type: str
          sample: 3.6.16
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
          description: Its owner.
          type: str
          sample: etcd
        group:
          description: Its group.
          type: str
          sample: etcd
        mode:
          description: Its octal mode.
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
          description: Who can change it.
          type: str
          sample: belongs to the user etcd
        correction:
          description: What a run does about it, V(take-over), V(rewrite), V(reinstall), V(move-aside) or V(refuse).
          type: str
          sample: take-over
    wal_neighbours:
      description: Some entries of other users in the parent of O(wal_dir), if that is outside the data directory.
      type: list
      elements: str
      version_added: 1.1.0
      sample: []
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
          description: The path of the running program. Empty if the module has no permission to read it.
          type: str
          sample: /opt/etcd/3.6.16/etcd
        environment:
          description: The environment variables that begin with C(ETCD_) or C(QUORUM_).
          type: dict
          sample: {"ETCD_NAME": "etcd1"}
        started:
          description: The start time, in seconds since the epoch.
          type: float
          sample: 1763964000.0
        replaced:
          description: Whether the file of the program has been replaced since it started.
          type: bool
          sample: false
        arguments:
          description: The command-line arguments.
          type: list
          elements: str
          sample: []
        proxy:
          description:
            - The HTTP proxy in the machine's environment through which the server connects to other members, without
              user and password.
            - Empty if there is none, or if C(NO_PROXY) contains the network or domain of the server.
          type: str
          sample: ""
        outdated:
          description: Files that are only read at startup, such as C(trusted-ca-file), and have changed since.
          type: list
          elements: str
          sample: []
        keeper:
          description:
            - What runs the server in a container that the collection has not set up, until its unit takes over. C(null)
              for other servers.
            - C(environment) then has the paths of the machine.
          type: dict
          version_added: 1.1.0
          contains: *keeper
        surroundings:
          description:
            - What a server that the collection does not manage has besides these settings, as directives of systemd.
              Empty for others.
            - Commands are without their arguments.
          type: dict
          version_added: 1.1.0
          sample: {LimitNOFILE: ["400000"], OnFailure: [alert.service]}
        package:
          description: The distribution's package with the program of such a server. Empty if there is none.
          type: str
          version_added: 1.1.0
          sample: etcd-server
    listeners:
      description: The processes that accept TCP connections on the machine. Only gathered while the server is down.
      type: list
      elements: dict
      contains:
        address:
          description: The address at which it listens.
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
          description: The name of its program.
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
          description: Whether it answers a linearizable read and there is no alarm V(CORRUPT).
          type: bool
          sample: true
        problem:
          description: What is wrong, or could not be read.
          type: str
          sample: ""
        versions:
          description: The versions of the server and the cluster. V(null) if it does not answer.
          type: dict
          contains:
            server:
              description: The server version.
              type: str
              sample: 3.6.16
            cluster:
              description: The cluster version. Empty until it is known.
              type: str
              sample: 3.6.0
        status:
          description: The status of the server, V(null) if it does not return it.
          type: dict
          contains:
            member_id:
              description: ID of its member.
              type: str
              sample: 8211f1d0f64f3269
            cluster_id:
              description: ID of its cluster.
              type: str
              sample: ef37ad9dc622a7c4
            version:
              description: Its version.
              type: str
              sample: 3.6.16
            leader_id:
              description: The member ID of the leader, empty if unknown.
              type: str
              sample: 91bc3c398fb3c146
            is_learner:
              description: Whether it is a learner, without a vote.
              type: bool
              sample: false
            db_size:
              description: Size of the database file in bytes.
              type: int
              sample: 20480
            db_size_in_use:
              description: The used part of the database, in bytes.
              type: int
              sample: 16384
            raft_index:
              description: Index of the last entry committed.
              type: int
              sample: 12
            raft_applied_index:
              description: Index of the last entry applied.
              type: int
              sample: 12
            revision:
              description: The revision of the last write.
              type: int
              sample: 53201
            raft_term:
              description: The current term.
              type: int
              sample: 2
            storage_version:
              description: Version of the database's schema.
              type: str
              sample: 3.6.0
            errors:
              description: Its alarms and errors.
              type: list
              elements: str
              sample: []
            downgrade:
              description: The target of a downgrade in progress, empty if there is none.
              type: str
              sample: ""
        members:
          description: The member list, as confirmed by a quorum. V(null) if it is not available.
          type: list
          elements: dict
          contains: &member
            id:
              description: Its ID.
              type: str
              sample: 8211f1d0f64f3269
            name:
              description: Its name. Empty until it has started.
              type: str
              sample: etcd1
            peer_urls:
              description: The URLs for other members.
              type: list
              elements: str
              sample: ["http://192.0.2.11:2380"]
            client_urls:
              description: The URLs for clients. Empty until it has started.
              type: list
              elements: str
              sample: ["http://192.0.2.11:2379"]
            is_learner:
              description: Whether it is a learner.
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
              description: V(NOSPACE) or V(CORRUPT).
              type: str
              sample: NOSPACE
        last_known:
          description: The member list when the server last had a leader. V(null) if it has one, or if this is unknown.
          type: list
          elements: dict
          contains: *member
        silent_peers:
          description: The IDs of the members that the server does not reach, if it is the leader.
          type: list
          elements: str
          version_added: 1.1.0
          sample: []
    performance:
      description: How well the server performs. V(null) if it does not serve its metrics.
      returned: O(performance) is set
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
              description: Some of the metrics that etcd has for Prometheus.
              type: dict
              sample: {"process_open_fds": 20}
        after:
          description: The same metrics at the end.
          type: dict
          contains: *metrics
        peers:
          description: The other members, as this one reaches them.
          type: list
          elements: dict
          contains:
            id:
              description: Its ID.
              type: str
              sample: 8211f1d0f64f3269
            round_trip:
              description: The seconds that a request takes.
              type: float
              sample: 0.0007
            ahead:
              description: By how many seconds its clock is ahead.
              type: float
              sample: 0.0001
        leader_changes:
          description: How often the leader has changed in the last hour.
          type: int
          sample: 0
        memory_used:
          description: Memory in use, in bytes, of the machine, or of a control group that is closer to its limit.
          type: int
          sample: 1073741824
        memory_limit:
          description: The limit of that memory, in bytes.
          type: int
          sample: 8589934592
        ran:
          description: The seconds that the threads of the server ran during the measurement.
          type: float
          sample: 0.12
        waited:
          description: The seconds that they had to wait for a processor.
          type: float
          sample: 0.01
remedy:
  description: What to do next.
  returned: failure
  type: str
  sample: Set password.
"""

import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.model import encode
from ..module_utils._instance.instance import (
    connector,
    instance_of,
    instance_that_runs,
    paths_of,
    running_servers,
    service_of,
)
from ..module_utils._instance.observe import BackupPlace, observe
from ..module_utils._instance.performance import measure
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._machine.unresponsive import require_responsive
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_of,
    connection_spec,
    instance_spec,
    run_module,
)


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Observe the etcd instance on this host, and return the observed state as the module's result."""
    params, run = module.params, module.run_command
    instance = instance_of(params)
    require_responsive([instance.config_dir, instance.data_dir, params["wal_dir"], instance.release_dir])
    servers = running_servers(instance.service, run) if params["any_service"] else []
    instance = instance_that_runs(instance, servers)
    connect = connector(instance, connection_of(params), run, transport=params["transport"])
    backup = BackupPlace(
        *(params[name] for name in ("backup_dir", "cluster", "backup_digest", "verify_backup", "moment"))
    )
    wanted: dict[str, t.Any] = {name: params[name] or "" for name in ("version", "release_path", "package", "wal_dir")}
    observed = observe(
        instance,
        run=run,
        connect=connect,
        **wanted,
        tls_files=params["tls_files"],
        last_entry=params["last_entry"],
        ports=params["ports"],
        backup=backup if backup.directory else None,
    )
    if observed.process is None and len(servers) == 1 and servers[0].keeper is not None:
        service_found = dataclasses.replace(observed.service, keeper=servers[0].keeper)
        observed = dataclasses.replace(observed, service=service_found)
    warnings = []
    if observed.process is not None and not observed.process.executable:
        warnings.append(
            f"Process {observed.process.pid} belongs to another user, so its program and settings cannot be read. "
            "Set become: true."
        )
    if observed.backup is not None and observed.backup.problem:
        warnings.append(f"The backups on {observed.system.hostname} are unknown: {observed.backup.problem}")
    missing = False
    if params["python_requirements"] is not None:
        from ..module_utils._client.grpc import is_installed  # imported late: few hosts need it

        missing = not is_installed(params["python_requirements"])
    server = encode(observed)
    server["files"].update(definition=observed.files.unit, former=observed.files.previous)
    if params["performance"]:
        service, on_host = service_of(instance, run), paths_of(instance, observed.files.unit or "")
        performance = measure(observed, connect, service, on_host)
        server["performance"] = None if performance is None else encode(performance)
    services = [other.unit for other in servers]
    return {"server": server, "services": services, "client_missing": missing, "warnings": warnings}


def main() -> None:
    own = {
        "any_service": {"type": "bool", "default": False},
        "version": {"type": "str"},
        "release_path": {"type": "path"},
        "package": {"type": "str"},
        "tls_files": {"type": "dict", "default": {}},
        "last_entry": {"type": "bool", "default": False},
        "wal_dir": {"type": "path"},
        "backup_dir": {"type": "path"},
        "cluster": {"type": "str", "default": "etcd"},
        "backup_digest": {"type": "str", "default": "", "no_log": True},
        "host_tool_checksum": {"type": "str"},
        "verify_backup": {"type": "bool", "default": False},
        "moment": {"type": "float"},
        "performance": {"type": "bool", "default": False},
        "ports": {"type": "list", "elements": "int", "default": []},
        "python_requirements": {"type": "list", "elements": "str"},
    }
    run_module(with_controller_parser(act), ArgumentSpec(own, instance_spec(), connection_spec()))


if __name__ == "__main__":
    main()
