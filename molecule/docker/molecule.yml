# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs examples/docker: three members in Docker containers, with an image from a private registry.
# The other settings are in .config/molecule/config.yml, and the other playbooks in molecule/shared.
scenario:
  name: docker
  test_sequence: [destroy, create, prepare, converge, idempotence, verify, destroy]

ansible:
  playbooks:
    converge: ${MOLECULE_PROJECT_DIRECTORY}/examples/docker/site.yml
    prepare: prepare.yml
