# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - modules - ansible-core 2.22 and newer now also mask short passwords and the values of restic's variables in the
    output, wherever the same characters occur. Registered results stay exact.
bugfixes:
  - modules - keep the traceback of a ``SyntaxError`` that does not prove that the host's Python is too old.
security_fixes:
  - etcd role - also refuse facts that replace role variables on a host that is excluded by ``--limit``, is unreachable
    or has failed. Such a fact could move the host to another cluster, so all clusters of the play are left unchanged.
