# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Restores clusters from the source in etcd_restore: a point in time, latest, survivors, restic, or a file on the
# controller. With --check, it does a test restore and does not change the clusters.
#
# The lookup leaves out the plays for DNS if the inventory has no group for DNS, so that the run prints no empty plays.
- name: Restore the clusters
  ansible.builtin.import_playbook: "_restore{{ lookup('quorum.etcd.site', 'recovery_suffix') }}.yml"
