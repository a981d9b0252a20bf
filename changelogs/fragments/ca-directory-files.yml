# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - etcd role - keep the lines of an existing ``.gitignore`` in ``etcd_tls_dir``. The role replaced the file whenever it
    issued ``operator.crt``, which removed patterns such as ``*.key``. If you had such patterns and your CA keys are not
    encrypted, check that the keys were not committed.
  - etcd role - read CA keys in DER format that are shorter than 130 bytes, such as Ed25519 keys and P-256 keys in SEC 1
    format.
