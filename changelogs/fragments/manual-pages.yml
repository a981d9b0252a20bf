# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The manual explains each subject in its guide, beside the commands. The pages of ``docs/explanations``, and the
    reference pages on timeouts, size limits, security audits and the outcome file, are now sections of the guides or of
    the reference. The guides keep their names and anchors.
