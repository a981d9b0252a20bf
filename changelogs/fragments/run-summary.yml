# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - playbooks - every playbook that changes a cluster ends with a summary of what was done, what was not done, the last
    known state, the cause of a failure and the next step. It replaces the task ``Show the members``.
  - etcd role - the task of a turn is named after its work, such as ``Restart etcd2 (1 of 3)``, instead of ``Take turn
    1``. The plan lists a change that all steps have in common once.
  - modules - an unexpected error is reported as a bug, with its place and the collection's version. ``-v`` prints its
    traceback, and one line for each module call.
bugfixes:
  - server module - a failed start is no longer explained with a routine log line. The remedy names the log, the setting
    that uses a busy port, or the MTU if the handshakes of peers time out.
  - etcd role - if a member that was added but never started has cost the quorum, the refusal names its peer URL instead
    of missing disks.
  - etcd role - in Docker without TLS, ``etcdctl`` no longer warns of empty variables, once a run has rewritten it.
