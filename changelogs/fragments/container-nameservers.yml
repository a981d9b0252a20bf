# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    site - restart members in containers, one at a time, before a DNS host that they ask is removed, and after such a
    host has left the inventory or changed its address. The containers kept the previous nameserver, so the cluster lost
    its quorum when the members next had to reconnect. The first run also restarts the containers that an earlier
    version has left in that state.
  - site - end the warning ``Type 'frozenset' is unsupported in variable storage`` of runs with DNS hosts.
minor_changes:
  - dnsmasq - add the return value ``resolver``.
  - resolv_conf - add the return value ``resolver``.
breaking_changes:
  - >-
    site - a run that removes or replaces a DNS host is refused with ``member-cannot-be-spared`` if a container asks
    that host, and its restart would end the quorum. For a cluster with two voters, add ``-e etcd_allow_downtime=true``
    to that run. You no longer have to restart the containers yourself afterwards.
