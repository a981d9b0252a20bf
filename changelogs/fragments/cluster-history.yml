# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - restore - add the variable ``etcd_restore_as``. ``copy`` restores a drill or a staging copy with its own CAs, and
    ``replacement`` declares that the original cluster is gone.
  - restore, failover - the cluster has the users of the inventory afterwards, as after ``quorum.etcd.site``.
  - restore - after a recovery on empty hosts, the lost cluster's backups are kept until it has made no backup for 30
    days, unless ``etcd_restore_as=replacement`` is set.
bugfixes:
  - restore - a cluster that was restored on other machines no longer shadows, prunes or fences its original. If it is
    not certain which cluster is meant, the restore lists the candidates.
  - restore, history, status - the WAL archive of a lost data center no longer counts for times after the failover.
  - failover - the new primary data center takes scheduled backups at once.
  - failover - the last failover wins against restores that the other data center has made in the meantime.
  - backup_schedule - the WAL archives of former members expire from the restic repository.
