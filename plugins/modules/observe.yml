# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: observe
  short_description: Validate the variables of a host, and gather its observed and desired state
  version_added: 0.1.0
  description:
    - Validates the variables like M(quorum.etcd.validate), runs M(quorum.etcd.server_info) on the host, and then
      evaluates the variables that describe the desired member, as some of them depend on the observed state.
    - Part of the role P(quorum.etcd.etcd#role), and not meant to be used without it. M(quorum.etcd.plan) and
      M(quorum.etcd.status) read its result, which must be registered as C(__etcd_observed).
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
        - The name of the variable that maps fields of the spec to variables with other names. A field C(data_dir) comes
          from C(etcd_data_dir) otherwise.
        - Variables can use the observed state as C(__etcd_observed). The other options follow from them if not set.
      type: str
      required: true
    validated:
      description: Whether the run has validated the variables before.
      type: bool
      default: false
    for_status:
      description:
        - Whether the result is only for M(quorum.etcd.status).
        - If V(true), only the variables that a status needs are validated and evaluated, RV(spec) has only the cluster,
          the version and the name, and the module also verifies the last backup and measures the server.
      type: bool
      default: false
    earlier:
      description:
        - A result from earlier in the same run. If it is of the same running server, the host is not observed again.
      type: dict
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
      description: Whether the role installs the library for gRPC, so that the host must have the right one.
      type: bool
      default: false
    restic:
      description: The variables of restic with their values, with which the timer for snapshots is compared.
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
    description: The values of the variables, by field.
    returned: success
    type: dict
    sample: {"cluster": "etcd", "name": "etcd1", "address": "192.0.2.11"}
  address:
    description: The address at which other hosts reach this one, unless a variable sets another address.
    returned: success
    type: str
    sample: 192.0.2.11
  pipelining:
    description: Whether the host takes modules through the connection. The role then runs all others in the same way.
    returned: success
    type: bool
    sample: true
  version:
    description: The version of the host's member, empty if there is none.
    returned: success
    type: str
    sample: 3.6.16
  follows:
    description: Whether the version of this host depends on that of its cluster.
    returned: success
    type: bool
    sample: false
