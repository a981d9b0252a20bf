# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - etcd role - the plan lists changes to trusted CAs, TLS, fencing, peer URLs, firewall rules, packages and proxies. It
    names CAs instead of their hashed files, and says ``nothing to do`` only if nothing changes.
  - etcd role - warn if a change removes protection, such as turning TLS or fencing off.
  - etcd role - run the tasks for a proxy only if the proxy must change.
  - outcome callback - add the key ``changes``, which lists the planned changes with stable codes.
  - dnsmasq role - print the changes to records, services and resolver settings.
  - dnsmasq, resolv_conf - add the return value ``changes``.
  - server_info - add the return values ``server.container_engines`` and ``server.proxy``.
