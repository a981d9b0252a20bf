# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Added to the example: a directory that "make demo" does not use, whatever ETCD_LOCAL_DIR is. The ports in host_vars
# also differ from the demo's ports.
lab_checkout: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
lab_directory: "{{ lookup('ansible.builtin.env', 'QUORUM_ETCD_LAB_HOME', default=lab_checkout ~ '/.cache/molecule') }}"
etcd_procfile_dir: "{{ lab_directory }}/local"
etcd_procfile_runner: "{{ lab_checkout }}/.venv/bin/honcho"

# The release that "make test" builds.
etcd_version: "{{ lab_releases.minor_versions['3.6'].recommended }}"
lab_releases: "{{ lookup('ansible.builtin.file', lab_releases_file) | from_yaml }}"
lab_releases_file: "{{ lab_checkout }}/plugins/plugin_utils/_desired/releases/etcd_releases.yml"

# The releases that other tests have built, followed by the example's sources.
etcd_release_sources:
  - file://{{ lab_checkout | urlencode }}/.cache/mirror
  - https://github.com/etcd-io/etcd/releases/download
  - https://storage.googleapis.com/etcd
  - go
