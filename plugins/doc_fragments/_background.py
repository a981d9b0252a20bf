# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the options of modules that continue their work in the background (``background.OPTIONS``)."""

from __future__ import annotations


class ModuleDocFragment:
    """The options ``return_after`` and ``job``."""

    DOCUMENTATION = r"""
options:
  return_after:
    description:
      - Seconds after which the module returns although its work is not done. That goes on in the background, and the
        next call with the returned O(job) waits for it.
      - Tasks need not set this. They wait until the work is done, and show how far it is.
    type: float
    default: 0
    version_added: 1.1.0
  job:
    description: The work to wait for, as returned by the call that has begun it.
    type: str
    version_added: 1.1.0
"""
