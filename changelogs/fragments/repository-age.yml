# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - backups - an upload of the WAL archive reads only new data, and a restore from a restic repository downloads only
    the part of the archive that it replays.
  - backups - the members prune the restic repository after every 60 uploads, also while a member is down, and clean
    restic's cache. The first pruning of an old repository deletes thousands of files, and delays uploads meanwhile.
  - etcd role, restore module - add ``etcd_restore_skip_entries`` and the option ``skip_entries``, to restore although
    restic cannot read the named entries.
bugfixes:
  - etcd role - new restic variables are no longer reported as unable to write because several hosts test them at once.
  - restore playbook - a restore stops if restic cannot read an entry of the repository. Before, it could return older
    data without a notice. Nothing is pruned meanwhile, and the finding ``repository-unreadable`` reports it.
  - backups - with restic 0.11, uploads wait for a lock, and remove a stale lock. With restic before 0.14, a repository
    that several hosts have created at once is repaired.
  - backups - errors of restic 0.18 and newer are plain text, and a restic that is too old for the repository is named.
  - docs - the commands for append-only repositories use ``--keep-within`` instead of ``--keep-last``, with which a
    forged entry could displace the real WAL archives. Update your scripts.
