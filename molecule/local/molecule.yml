# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs examples/local: three members on this machine, from a Procfile. This scenario needs neither root nor Debian.
# The other settings are in .config/molecule/config.yml.
scenario:
  name: local

ansible:
  playbooks:
    converge: ${MOLECULE_PROJECT_DIRECTORY}/examples/local/site.yml
    create: create.yml
    destroy: destroy.yml
    verify: verify.yml
