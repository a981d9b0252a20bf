# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  This release verifies that a member can start and reach its peers before it stops the member, and that a stored backup
  can be restored. The plan lists more kinds of changes, and each run ends with a summary. Read
  ``docs/upgrading-the-collection.md`` before you upgrade.

minor_changes:
  - >-
    backups - upload and download only the necessary parts of the WAL archive, and prune the restic repository also
    while a member is down.
  - >-
    etcd role - accept ``client-cert-auth``, ``client-crl-file`` and ``https`` URLs in ``etcd_settings`` together with
    ``etcd_tls=true``.
  - >-
    etcd role - list changes to users, backups, CAs, fencing, DNS, firewalls, packages and proxies in the plan, and warn
    if a change removes protection.
  - >-
    etcd role - use etcd 3.7.5 for new clusters, and 3.5.37 and 3.6.18 as steps of an upgrade. Add
    ``registry.k8s.io/etcd`` to ``etcd_image_sources``.
  - >-
    modules - report an unexpected error as a bug, with its location. For the new options and return values of
    ``certificate_files``, ``dnsmasq``, ``peer_ports``, ``resolv_conf``, ``resolv_conf_info``, ``restore``, ``server``
    and ``server_info``, see ``ansible-doc``.
  - outcome callback - add the keys ``changes``, ``findings`` and ``not_checked``.
  - >-
    playbooks - end with a summary of what was done, the cause of a failure and the next step, instead of the task
    ``Show the members``. Name the task of each turn after its work.
  - playbooks - warn about names and prefixes that match nothing, and about variables that the bootstrap ignores.
  - >-
    status and site playbooks - report findings about backups, certificates, disks and connections between members. Add
    ``etcd_accepted_findings`` and ``etcd_status_fail``.

security_fixes:
  - >-
    backups - the commands for append-only repositories use ``--keep-within``. With ``--keep-last``, a forged entry
    could displace the real WAL archives. Update your scripts.
  - >-
    dns_domains, nameservers and scrape_targets filters, dns_hosts lookup - a host can no longer override the
    collection's variables with facts.
  - >-
    etcd role - a CA rotation now replaces the private keys, and an outdated CA directory can no longer bring back a
    retired CA. If you have rotated the CA because a key had leaked, rotate it again.
  - etcd role - a standby member with your own certificates no longer serves its own host without TLS.
  - >-
    etcd role - ``client-cert-auth`` and similar settings no longer create a cluster without TLS. Enable TLS on clusters
    that were created with such settings.

bugfixes:
  - adopt and reboot playbooks - do not mistake the temporary server that verifies a backup for another etcd server.
  - adopt playbook - keep the backups, directories and deployment of a cluster that the collection already manages.
  - backups - wait 15 seconds instead of 2 for the login, so that a busy member does not make a snapshot fail.
  - backups - handle the locks and errors of old and new versions of restic, and schedule backups on replaced members.
  - backups - complete the creation of a restic repository if several hosts were interrupted while they created it.
  - dnsmasq role - keep the names, and refuse to remove the DNS hosts, that members still use.
  - dnsmasq role - support full names, NAT addresses and other subnets, and route only served names to dnsmasq.
  - documentation - warn that kubespray's ``reset.yml`` and ``remove-node.yml`` destroy adopted members.
  - etcd role - after an outage, do not form a quorum that could lose the writes of a missing member.
  - etcd role - change ``etcd_user`` and ``etcd_data_dir`` in one run, and refuse a changed ``etcd_config_dir``.
  - etcd role - do not roll back the slow restart of a healthy member after the host's clock was set back.
  - etcd role - do not start a member with a damaged WAL, and do not mistake intact data for damaged data.
  - etcd role - repair expired certificates in one run, and start members again after Docker was stopped and started.
  - etcd role - test a new peer URL or client URL first. An unreachable peer URL could take the cluster down.
  - etcd role - wait for the right cluster version after an interrupted downgrade.
  - modules - wait longer than 0.1 seconds for a gRPC connection. A busy or distant server was reported as unreachable.
  - >-
    restore playbook - do not skip entries after a damaged length field in a WAL, or replay entries that a later leader
    has discarded. Reject a copied database whose revisions have gaps.
  - >-
    restore playbook - stop if restic cannot read an entry, instead of restoring older data. Use
    ``etcd_restore_skip_entries`` to continue.
  - >-
    restore playbook - support a ``wal-dir`` inside the data directory, and the WAL archive of a member without a
    snapshot. Use the backups of the named cluster for ``latest@ID`` and ``restic@ID``.
  - scrape_targets filter - use ``ansible_ssh_host``, and a member's actual scheme and role.
  - >-
    site and reboot playbooks - do not stop a member that could not start again or reconnect to its peers. Continue with
    the next member only after the members have connected to each other.
  - status playbook - call a backup stored only if the repository can restore it.

known_issues:
  - >-
    etcd role - the collection includes no checksums for the etcd releases that it selects by default. Unless you set
    ``etcd_release_checksums``, the role verifies these archives against the ``SHA256SUMS`` file from the same server,
    and prints a warning.
