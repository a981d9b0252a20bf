# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - etcd role - a new cluster uses TLS even if ``etcd_settings`` sets ``auto-tls`` or ``peer-auto-tls`` to ``false``, as
    the Kubernetes STIG requires. Such a cluster was created without TLS, and ``etcd_tls=true`` was refused. An existing
    cluster stays without TLS until you set ``etcd_tls``.
