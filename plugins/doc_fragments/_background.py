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
      - The number of seconds after which the module returns even if its work is not finished. The work continues in the
        background, and the next call with the returned O(job) waits for it.
      - You do not need to set this option. By default, the task waits until the work is finished and shows its
        progress.
    type: float
    default: 0
    version_added: 1.1.0
  job:
    description: The ID of the background job to wait for, as returned by the call that started the job.
    type: str
    version_added: 1.1.0
"""
