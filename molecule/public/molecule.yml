# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs examples/discovery-public, with a test host in the place of the public discovery service.
# The other settings are in .config/molecule/config.yml, and the other playbooks in molecule/shared.
scenario:
  name: public
  test_sequence: [destroy, create, prepare, converge, idempotence, verify, destroy]

ansible:
  playbooks:
    converge: ${MOLECULE_PROJECT_DIRECTORY}/examples/discovery-public/site.yml
    prepare: prepare.yml
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory_service.yml
