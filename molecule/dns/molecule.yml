# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs examples/dns: three members that find each other through SRV records, which dnsmasq serves.
# The other settings are in .config/molecule/config.yml, and the other playbooks in molecule/shared.
scenario:
  name: dns

ansible:
  playbooks:
    converge: ${MOLECULE_PROJECT_DIRECTORY}/examples/dns/site.yml
