# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    A lost data center could serve again next to the data center that had taken over, if the new cluster had gained
    members, used the operator's own certificates, or had a new CA. An unrelated cluster on the lost machines could stop
    the cluster that was serving. Fencing now follows three rules that the manual states, and the status, the plan and
    the journal report whatever keeps it from working. No member is restarted for this.
  - >-
    Fencing works with fapolicyd, a fenced member is not restarted in a loop by systemd 243 to 245, and slow DNS no
    longer delays the start of a member.
  - A successful ``quorum.etcd.failover`` exits with 0, although the lost hosts are unreachable.
  - A switchover is refused with etcd 3.6.0 to 3.6.3, which may not start again afterwards.
minor_changes:
  - >-
    After a failover, the previous CA for peers stays trusted, and the last member that the lost members know cannot be
    removed, until the lost members have rejoined or were named in ``etcd_remove_members``.
