# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: validate
  short_description: (internal) Validate the variables of a role
  version_added: 0.1.0
  description:
    - Validates the variables of the role that contains this task, against the role's argument specification.
    - Does not connect to the host. If the variables use facts, M(quorum.etcd.needed_facts) must run first.
    - Variables for lists and dictionaries can also be empty, or be strings, as they are in an INI inventory or with
      C(-e NAME=VALUE). See the filter P(quorum.etcd.typed#filter).
    - This module is part of the roles of this collection, and is not meant to be used without them.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    names_only:
      description: Whether to only check for misspelled names of variables, and not to validate the values.
      type: bool
      default: false
      version_added: 1.2.0
    required_tag:
      description: A tag that all tasks of the role have. The module fails if this tag is skipped with C(--skip-tags).
      type: str
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Validate the variables
    quorum.etcd.validate:
RETURN:
  msg:
    description: The errors in the variables, one on each line.
    returned: failure
    type: str
    sample: "Variables are not valid, and nothing was changed:\netcd_client_port is not an integer: x"
