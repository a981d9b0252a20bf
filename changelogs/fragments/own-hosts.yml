# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site and reboot playbooks - add the variable ``etcd_dns_group`` and the group ``etcd_dnsmasq``, which choose the
    hosts that serve the DNS records. The new lookup ``dns_hosts`` returns these hosts.
  - resolv_conf and dnsmasq - add the option ``domains``, which routes domains through systemd-resolved instead of
    replacing ``/etc/resolv.conf``.
  - all playbooks - warn about a variable whose name is one typing error away from a variable of the collection.
  - etcd role - accept ``etcd_version`` with a leading ``v``, and a final slash in ``etcd_procfile_dir`` and
    ``etcd_release_dir``. Adding or removing the final slash of a directory no longer restarts the members.
  - destroy playbook - with ``etcd_firewall``, name the ports that stay open, and the command that closes them.
bugfixes:
  - site and reboot playbooks - do not connect to the hosts of the group ``dns`` unless the inventory asks for DNS
    service. ``site`` installed dnsmasq on these hosts, and ``reboot`` rebooted them.
  - site, adopt and unadopt playbooks - run on the group that ``etcd_inventory_group`` names. They ignored the variable,
    and ran on the group ``etcd``.
  - all playbooks - refuse to run on hosts outside ``etcd_inventory_group`` if that variable is set in the inventory,
    where it cannot select the hosts.
  - dnsmasq role - ``dnsmasq_manage_resolv_conf`` keeps the split DNS of systemd-resolved, and works with
    ``nss-resolve``. The next run restores the link ``/etc/resolv.conf`` on hosts where an earlier version replaced it.
  - dnsmasq - hold queries until the restart of dnsmasq has finished. Queries during the restart were refused.
  - srv_info - do not report a refused or failed query as a missing record, and explain why systemd-resolved does not
    resolve a ``.local`` domain.
  - etcd and dnsmasq roles - wait ten minutes instead of two for the dpkg lock.
  - etcd role and server - refuse a new member whose data directory or WAL directory contains other files. The whole
    data directory was moved aside.
  - restore and destroy playbooks - leave files in the data directory that do not belong to etcd. They were moved aside
    or deleted with the data.
  - all playbooks - refuse an ``etcd_hosts`` that leaves out a host of the group. The variable was ignored.
  - server - keep an existing file ``/etc/sysusers.d/USER.conf``.
  - server_info - hide the value of ``discovery-proxy``, which can contain a password.
  - etcd role - do not refuse the loopback addresses of members on one machine if that machine gains or loses an
    address while the members are observed.
