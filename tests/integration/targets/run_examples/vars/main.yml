# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible caches an included file by its name, so each plugin needs its own file.
run_examples_file: "{{ setup_etcd_server.directory }}/examples-{{ run_examples_plugin | basename }}.yml"
