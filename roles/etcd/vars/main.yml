# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The playbooks set these variables for each group of hosts. They cannot use the public variables, which extra variables
# (-e) would override for all groups.
__etcd_hosts: "{{ etcd_hosts | quorum.etcd.typed('list') }}"
__etcd_other_hosts: []
__etcd_bootstrap: "{{ etcd_bootstrap }}"
__etcd_tls: "{{ etcd_tls }}"
__etcd_discovery_hosts: "{{ etcd_discovery_hosts | quorum.etcd.typed('list') }}"
__etcd_dns_hosts: "{{ etcd_dns_hosts | quorum.etcd.typed('list') }}"

# --- The defaults of public variables. Only the selected entry of a table is evaluated. ---

__etcd_services:
  systemd: etcd
  docker: etcd
  podman: etcd
  procfile: "{{ etcd_name | regex_replace('[^A-Za-z0-9_-]', '-') }}"
__etcd_config_dirs:
  systemd: "/etc/{{ etcd_service }}"
  docker: "/etc/{{ etcd_service }}"
  podman: "/etc/{{ etcd_service }}"
  procfile: "{{ __etcd_procfile_dir }}/{{ etcd_service }}"
__etcd_data_dirs:
  systemd: "/var/lib/{{ etcd_service }}"
  docker: "/var/lib/{{ etcd_service }}"
  podman: "/var/lib/{{ etcd_service }}"
  procfile: "{{ __etcd_procfile_dir }}/{{ etcd_service }}/data"
__etcd_backup_dirs:
  systemd: /var/backups/etcd
  docker: /var/backups/etcd
  podman: /var/backups/etcd
  procfile: "{{ __etcd_procfile_dir }}/backups"
__etcd_release_dirs:
  systemd: /opt/etcd
  docker: "{{ __etcd_image_repository }}"
  podman: "{{ __etcd_image_repository }}"
  procfile: "{{ __etcd_procfile_dir }}/releases"
__etcd_users:
  systemd: etcd
  docker: etcd
  podman: etcd
  procfile: ""
__etcd_release_paths:
  release: "{{ etcd_release_dir | regex_replace('/+$') }}/{{ etcd_version | regex_replace('^v') }}"
  package: /usr/bin
  existing: /usr/local/bin
__etcd_container_nameservers:
  bridge: >-
    {{ __etcd_dns_hosts | quorum.etcd.container_nameservers(hostvars, host=inventory_hostname,
    bootstrap=__etcd_bootstrap, server=__etcd_observed.server | default(none),
    keep_unobserved=not etcd_dns_hosts | quorum.etcd.typed('list')) }}
__etcd_procfile_dir: "{{ etcd_procfile_dir | regex_replace('/+$') }}"
__etcd_image_repository: "{{ etcd_image | regex_replace('@.*$') | regex_replace(':[^:/]*$') }}"
# The official images of etcd 3.4 have a tag for each architecture. The plain tag is only for amd64.
__etcd_official_tag: >-
  v{{ etcd_version | regex_replace('^v') }}{{ '-' ~ __etcd_architecture
  if etcd_version | string is match('v?3[.]4[.]') and __etcd_architecture in ['arm64', 'ppc64le'] else '' }}
# Hosts from add_host have no inventory directory, and hosts from a host list (--inventory=HOST,) have the string
# "None". The run keeps the files of these hosts next to its first inventory.
__etcd_first_inventory: "{{ ansible_inventory_sources | default([], true) | select('exists') | first | default('') }}"
__etcd_inventory_dir: >-
  {{ inventory_dir if inventory_dir | default('') | string is abs
  else (__etcd_first_inventory if __etcd_first_inventory is directory else __etcd_first_inventory | dirname) }}

# --- What the role installs ---

__etcd_installs:
  systemd: "{{ __etcd_plan.spec.install }}"
  procfile: "{{ __etcd_plan.spec.install }}"
  docker: image
  podman: image
# The packages for each component, by OS family. The plan refuses to install a component that is not listed.
__etcd_packages:
  Debian:
    etcd: [etcd-server, etcd-client]
    docker: [docker.io, ca-certificates]
    podman: [podman, ca-certificates]
    dnspython: [python3-dnspython]
  RedHat:
    podman: [podman]
    dnspython: [python3-dns]
# What the engines need, but their packages only recommend. apt installs the packages that the host's release has.
__etcd_engine_additions:
  docker: [docker-cli]
  podman: [netavark, aardvark-dns, iptables, nftables]
# Debian packages with the gRPC client library, and the directory of its virtual environment, where the modules find it.
__etcd_python_packages:
  package: [python3-etcd3]
  venv: [python3-venv, python3-packaging]
__etcd_python_dir: /opt/etcd/python

# --- The spec ---

# The fields of a host's spec (MemberSpec) that do not come from the variable of the same name. quorum.etcd.observe
# evaluates and parses all of them after the observation. Tasks read them from the plan, as __etcd_plan.spec.
__etcd_spec:
  bootstrap: __etcd_bootstrap
  packages: __etcd_family_packages
  architecture: __etcd_architecture
  tls: __etcd_tls
  data_dir: __etcd_data_dir
  address: __etcd_desired_address
  dns_hosts: __etcd_dns_hosts
  reached_at: __etcd_reached_at
  token: __etcd_token_setting
  has_ignored_token: __etcd_has_ignored_token
  discovery_hosts: __etcd_discovery_hosts
  release: __etcd_release
  backup_restic: __etcd_restic
__etcd_family_packages: "{{ __etcd_packages[__etcd_observed.server.system.os_family] | default({}) }}"
__etcd_architecture: "{{ __etcd_observed.server.system.architecture | default('') }}"
__etcd_data_dir: "{{ (etcd_settings | quorum.etcd.typed('dict'))['data-dir'] | default(etcd_data_dir, true) }}"
# With DNS, quorum.etcd.observe derives the default from etcd_name and etcd_dns_domain.
__etcd_desired_address: >-
  {{ etcd_address | default('' if __etcd_bootstrap == 'dns' else __etcd_observed.address, true) }}
__etcd_reached_at: "{{ ansible_host | default(inventory_hostname) }}"
__etcd_token_setting: "{{ etcd_discovery_token if __etcd_bootstrap == 'discovery' else etcd_bootstrap_token }}"
__etcd_has_ignored_token: >-
  {{ (etcd_bootstrap_token if __etcd_bootstrap == 'discovery' else etcd_discovery_token) | default('', true) != '' }}
__etcd_release: "{{ etcd_image if __etcd_in_container else etcd_release_path }}"
# The restic environment variables that have a value. The values may be secrets.
__etcd_restic: >-
  {{ etcd_backup_restic | quorum.etcd.typed('dict') | dict2items | rejectattr('value', 'in', ['', none]) | items2dict }}

# --- Values that tasks read ---

__etcd_in_container: "{{ etcd_deployment in ['docker', 'podman'] }}"
# The role's unit takes precedence over the distribution package's unit of the same name.
__etcd_takes_its_name: "{{ __etcd_plan.spec.service == 'etcd' and __etcd_plan.spec.deployment == 'systemd' }}"
__etcd_made_plans: >-
  {{ __etcd_plans | default(undef(hint='There is no plan. Run without --start-at-task and --step.')) }}
# Whether the cluster is planned again after this plan. plugin_utils/_run/rounds.py explains the rounds.
__etcd_plans_again: >-
  {{ __etcd_plan.next_round.reason != '' and __etcd_plan.next_round.required_hosts is subset(ansible_play_hosts)
  and not ansible_check_mode }}
# The names of the host's tasks that may run now. plugin_utils/_run/tasks.py describes the tasks.
__etcd_due_tasks: >-
  {{ __etcd_plan.tasks | dict2items | selectattr('value.required_hosts', 'subset', ansible_play_hosts)
  | rejectattr('value.yields_to_next_round', 'in', [true] if __etcd_plans_again else [])
  | map(attribute='key') | list }}
# The proxy's unit. quorum.etcd.plan evaluates this variable together with the variables of the role proxy.
__etcd_proxy_unit: "{{ lookup('ansible.builtin.template', role_path ~ '/../proxy/templates/systemd.j2') }}"
# Converted variables for tasks that run without a plan.
__etcd_user: "{{ etcd_auth_user | quorum.etcd.typed('text') }}"
__etcd_status_file: "{{ etcd_status_file | quorum.etcd.typed('text') }}"
