# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The role observes every host, makes one plan for each cluster, and applies that plan. The plan selects the files in
# apply/ that run. A host with nothing to do runs none of these files. For a new cluster, the main steps are:
#
#   apply/verify_ports.yml       checks that the members can reach each other
#   apply/install.yml            installs etcd from one of these sources, as etcd_install and etcd_deployment say:
#     install/release.yml          the release archive, unpacked into /opt/etcd/VERSION (default)
#     install/package.yml          the distribution's package
#     install/existing.yml         binaries that are already on the host
#     install/image.yml            a container image, for Docker or Podman
#   apply/turn.yml               installs the members' certificates, unless TLS is off
#   apply/bootstrap.yml          prepares one of these methods, as etcd_bootstrap says:
#     bootstrap/static.yml         the members get each other's URLs from the inventory (default)
#     bootstrap/discovery.yml      the members register at a discovery service
#     bootstrap/dns.yml            the members look up SRV records
#   apply/turn_together.yml      ends each method: writes the members' settings and units, and starts all members
#   apply/manage_users.yml       creates users and turns on authentication, if configured
#   apply/schedule_backups.yml   installs the backup timers, unless backups are off
#
# To save module runs, the module that unpacks the release usually does the work of verify_ports.yml too, and the module
# that starts a member does the work of schedule_backups.yml.
#
# In a running cluster, apply/turn.yml takes the place of the bootstrap. It adds, restarts or removes one member in each
# turn.

# These two tasks only run with --tags or --skip-tags. They report tags that would skip the tasks below.
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __etcd_facts
  tags: &only_with_tags "{{ 'never' if ansible_run_tags | list == ['all'] and not ansible_skip_tags else 'always' }}"

- name: Validate the tags and variables
  quorum.etcd.validate:
    required_tag: install
  tags: *only_with_tags

# All tasks have the tag, because the plan decides what --tags install leaves out.
- name: Converge the clusters
  tags: install
  vars:
    __etcd_installs_client: true
  block:
    - name: Observe the host
      ansible.builtin.import_tasks: observe.yml

    # With --tags install, the plan only installs etcd, and starts, restarts and removes no member.
    - name: Plan the cluster, and apply the plan
      ansible.builtin.import_tasks: plan.yml
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: summarize.yml
