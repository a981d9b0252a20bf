# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The cluster is defined in examples/local/inventory.yml. It runs as a separate user without any privileges.
local:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
  vars:
    root: "{{ lookup('env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    user: quorum-etcd-local
    home: /tmp/quorum-etcd-local
    place: "{{ home }}/.local/share/quorum-etcd/local"
    network: /run/netns/{{ user }}
    endpoints: 127.0.0.1:12379,127.0.0.1:22379,127.0.0.1:32379
    etcdctl: "{{ as_user + [place ~ '/infra1/release/etcdctl', '--endpoints=' ~ endpoints] }}"
    # In its own network namespace, so that it does not conflict with other clusters on this machine. Not as root,
    # except for read access: the checkout and its Python may only be readable by root.
    as_user:
      - nsenter
      - --net={{ network }}
      - setpriv
      - --reuid={{ user }}
      - --regid={{ user }}
      - --clear-groups
      - --no-new-privs
      # Otherwise access(2), with which Ansible checks an inventory file, ignores the capability.
      - --securebits=+no_setuid_fixup
      - --inh-caps=-all,+dac_read_search
      - --ambient-caps=-all,+dac_read_search
      - --bounding-set=-all,+dac_read_search
      - env
      - -i
      - HOME={{ home }}
      - USER={{ user }}
      - LOGNAME={{ user }}
      - LANG=C.UTF-8
      - PATH={{ ansible_playbook_python | dirname }}:/usr/local/bin:/usr/bin:/bin
      - ANSIBLE_COLLECTIONS_PATH={{ root }}/.cache
      - ANSIBLE_NOCOLOR=1
    play: "{{ as_user + ['ansible-playbook', '--inventory=' ~ root ~ '/examples/local/inventory.yml'] }}"
