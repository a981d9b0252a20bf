# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    etcd role - one run can now change both ``etcd_user`` and ``etcd_data_dir``. The moved files kept their previous
    owner, so the member did not start, and was rolled back.
  - >-
    etcd role - a changed ``etcd_config_dir`` is refused with ``config-dir-changed``. The member was adopted again, and
    its keys and backup credentials stayed behind in the previous directory.
