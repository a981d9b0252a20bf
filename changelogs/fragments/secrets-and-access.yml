# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - collection archive - ``ansible-galaxy collection build`` and an installation from a checkout no longer include the
    inventories, CA keys and snapshots that were saved in the checkout. Check archives that you have distributed.
  - roles - a host can no longer override role variables with a second fact that has the prefix ``ansible_``, or with
    facts such as ``inventory_dir``. A fact with the name of a role variable now fails the run even if another variable
    takes precedence.
  - adopt playbook - do not write values from fully encrypted files or from lookups to the inventory.
  - backups - mask a password with an unencoded ``/``, ``?`` or ``#`` in the URL of a restic repository.
  - etcd role - treat a group named ``staff`` like root only if it is Debian's own group with the GID 50.
  - server_info - do not follow another user's symbolic link from a certificate's path to a file of root.
minor_changes:
  - playbooks - several Unix users can share a project. In a directory that has the setgid bit and is writable by its
    group, new CA keys and copies of snapshots are readable by that group.
  - status playbook - add the finding ``peer-address-missing``.
  - etcd role - link ``etcdutl`` from ``/usr/local/bin``.
bugfixes:
  - etcd role - replace a member's certificates, without a restart, if they lack an address from which the member
    connects to its peers, such as a floating address.
  - etcd role - do not count the CPU time of rejected TLS handshakes as the progress of a starting member.
  - etcd role - refuse ``cipher-suites`` without a suite for the certificate's key, which locked out TLS 1.2 clients. A
    member that already runs with such a list only causes a note.
  - release - name ``noexec`` and ``etcd_release_dir`` instead of the download source if etcd may not be executed.
  - backups - do not write snapshots and the WAL archive below a file system that is configured but not mounted.
