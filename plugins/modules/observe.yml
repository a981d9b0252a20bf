# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: observe
  short_description: (internal) Validate the variables of a host, and gather its observed and desired state
  version_added: 0.1.0
  description:
    - Validates the variables as M(quorum.etcd.validate) does, and runs M(quorum.etcd.server_info) on the host. Then
      evaluates the variables that describe the desired member, because some of them depend on the observed state.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
    - Register the result as C(__etcd_observed), where M(quorum.etcd.plan) and M(quorum.etcd.status) read it.
  extends_documentation_fragment:
    - quorum.etcd._instance
    - quorum.etcd._connection
    - quorum.etcd._user
    - quorum.etcd._attributes
    - quorum.etcd._info_module
    - quorum.etcd._action_group
  options:
    spec:
      description:
        - The name of a variable that maps fields of RV(spec) to the variables that provide their values. A field that
          is not mapped comes from the variable with the prefix C(etcd_), such as C(etcd_data_dir) for the field
          C(data_dir).
        - These variables can refer to the observed state as C(__etcd_observed). Options of this module that are not set
          are derived from the variables.
      type: str
      required: true
    operation:
      description:
        - What the run does with the cluster. The task fails if that needs root privileges and the task has none,
          except with O(for_status).
      type: str
      default: converge
      version_added: 1.4.0
    validated:
      description: Whether the variables have already been validated in this run.
      type: bool
      default: false
    for_status:
      description:
        - Whether the result is only for M(quorum.etcd.status).
        - If V(true), only the variables that a status needs are validated and evaluated, and RV(spec) only contains the
          fields that a status reads. The module then also verifies the last backup and measures the performance of the
          server.
      type: bool
      default: false
    defers_failure:
      description:
        - Whether to return an empty result instead of a failure, because a later task observes the host again.
      type: bool
      default: false
      version_added: 1.4.0
    preliminary:
      description:
        - Whether a later play runs this module again before the cluster is planned.
        - If V(true), RV(spec) only contains the fields that the plays for DNS and the summary read. The later task
          evaluates the whole spec, and does not validate the values again.
      type: bool
      default: false
      version_added: 1.5.0
    reuse:
      description: Whether to reuse a preliminary observation of the same running server, and not contact the host.
      type: bool
      default: false
      version_added: 1.5.0
    version:
      description:
        - The desired version, see O(quorum.etcd.server_info#module:version).
      type: str
    release_path:
      description: See O(quorum.etcd.server_info#module:release_path).
      type: path
    package:
      description: See O(quorum.etcd.server_info#module:package).
      type: str
    installs_client:
      description:
        - Whether the role installs the Python library for gRPC. If so, the module checks that the host has the right
          version.
      type: bool
      default: false
    reads_users:
      description:
        - Whether to read the authentication and the users that the variables manage. Only the first member of each
          cluster reads them, and no member does with C(--tags install).
      type: bool
      default: false
    users_fallback:
      description:
        - Makes this host read the users, even if it is not the first member. See
          RV(quorum.etcd.plan#module:users_fallbacks).
      type: dict
    restic:
      description: The environment variables of restic. They are needed to check whether the backup timer is up to date.
      type: dict
      default: {}
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.server_info
    - module: quorum.etcd.plan
EXAMPLES: |
  - name: Observe the host
    quorum.etcd.observe:
      spec: __etcd_spec
    register: __etcd_observed
RETURN:
  preliminary:
    description: The value of O(preliminary). M(quorum.etcd.plan) ignores a result in which it is V(true).
    returned: success
    type: bool
    version_added: 1.5.0
    sample: false
  for_status:
    description: The value of O(for_status). M(quorum.etcd.plan) ignores a result in which it is V(true).
    returned: success
    type: bool
    sample: false
  server:
    description: The observed state, see RV(quorum.etcd.server_info#module:server).
    returned: success
    type: dict
    sample: {"nonce": "6f1d0c3b9a57e482"}
  spec:
    description: The desired state of the member, as a mapping of fields to the values of the variables.
    returned: success
    type: dict
    sample: {"cluster": "etcd", "name": "etcd1", "address": "192.0.2.11"}
  address:
    description: The address at which other hosts reach this one, unless a variable sets another address.
    returned: success
    type: str
    sample: 192.0.2.11
  pipelining:
    description:
      - Whether Ansible's pipelining is used for the host. The role uses the same setting for its other modules.
    returned: success
    type: bool
    sample: true
  version:
    description: The version of the host's member, empty if there is none.
    returned: success
    type: str
    sample: 3.6.18
  follows:
    description:
      - Whether the desired version of this host is provisional, because it has to follow the version of the cluster.
    returned: success
    type: bool
    sample: false
