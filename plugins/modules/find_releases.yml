# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: find_releases
  short_description: (internal) Find out which etcd releases a host could install
  version_added: 1.3.0
  description:
    - Checks the sources of each release as M(quorum.etcd.release) and M(quorum.etcd.image) do in check mode, and
      installs nothing. The task needs C(check_mode).
    - This module is part of the roles P(quorum.etcd.etcd#role) and P(quorum.etcd.proxy#role), and is not meant to be
      used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    releases:
      description:
        - The releases to look for, from RV(quorum.etcd.plan#module:release_questions).
        - Without this option, the module looks for the default release and its fallbacks, and returns RV(version).
      type: list
      elements: dict
    release_dir:
      description: The directory that contains the host's releases. Only used without O(releases).
      type: str
      default: /opt/etcd
    sources:
      description: See O(quorum.etcd.release#module:sources). Only used without O(releases).
      type: list
      elements: str
      default: []
    deployment:
      description: How etcd runs. With V(docker) and V(podman), the releases are images.
      type: str
      default: systemd
    passwords_from:
      description: See O(quorum.etcd.release#module:passwords_from).
      type: list
      elements: str
    checksums:
      description: See O(quorum.etcd.release#module:checksums).
      type: dict
    cache:
      description: See O(quorum.etcd.release#module:cache).
      type: str
    registries:
      description: See O(quorum.etcd.image#module:registries).
      type: dict
      default: {}
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.plan
EXAMPLES: |
  - name: Look for the releases
    quorum.etcd.find_releases:
      releases: "{{ __etcd_plans.release_questions[inventory_hostname] }}"
    check_mode: true
    register: __etcd_found_releases
RETURN:
  availability:
    description:
      - For each version, V(available) if the release is installed or a source has it, V(missing) if every source has
        failed, or V(unknown) if only an installation could tell.
    returned: success
    type: dict
    sample: {"3.7.5": "missing", "3.7.3": "available"}
  version:
    description: The release to install.
    returned: without O(releases)
    type: str
    sample: 3.7.3
