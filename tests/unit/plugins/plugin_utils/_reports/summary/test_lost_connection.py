# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the cause that the summary gives for a host that has become unreachable."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.failures import LAST_TASK, read_failure

DURING_SHUTDOWN = """\
Data could not be sent to remote host "192.0.2.1". Make sure this host can be reached over ssh: \
Traceback (most recent call last):
  File "<frozen zipimport>", line 592, in _get_data
FileNotFoundError: [Errno 2] No such file or directory: '/tmp/payload.zip'"""


def test_the_traceback_of_a_module_on_a_host_that_shuts_down_is_not_the_cause() -> None:
    failure = read_failure("etcd1", {LAST_TASK: {"unreachable": True, "msg": DURING_SHUTDOWN}})
    (cause,) = failure.causes
    assert failure.is_unreachable
    assert cause not in DURING_SHUTDOWN
