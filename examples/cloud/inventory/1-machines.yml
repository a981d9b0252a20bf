# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Let Terraform write this file, or replace it with the file of your cloud's inventory plugin, whose name must have the
# plugin's suffix. docs/guides/cloud.md shows 1-machines.aws_ec2.yml.
all:
  hosts:
    ip-192-0-2-11: {ansible_host: 192.0.2.11, cloud_tags: {Role: etcd}}
    ip-192-0-2-12: {ansible_host: 192.0.2.12, cloud_tags: {Role: etcd}}
    ip-192-0-2-13: {ansible_host: 192.0.2.13, cloud_tags: {Role: etcd}}
    ip-192-0-2-21: {ansible_host: 192.0.2.21, cloud_tags: {Role: app}}
