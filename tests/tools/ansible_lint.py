# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run ansible-lint without its false errors about imports of playbooks with a templated name.

    python -m tests.tools.ansible_lint [ARGUMENT...]

ansible-lint takes such a template for a file name. Its syntax check does evaluate the template, and the imported
playbooks are linted as files of their own.
"""

from __future__ import annotations

import logging
import re
import runpy

_TEMPLATED_IMPORT_ERROR = re.compile(r"Failed to find .*\{\{.* playbook\.")


def _is_relevant(record: logging.LogRecord) -> bool:
    return not _TEMPLATED_IMPORT_ERROR.fullmatch(record.getMessage())


if __name__ == "__main__":
    logging.getLogger("ansiblelint.utils").addFilter(_is_relevant)
    runpy.run_module("ansiblelint", run_name="__main__", alter_sys=True)
