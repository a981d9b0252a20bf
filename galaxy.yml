---
namespace: quorum
name: etcd
version: 3.0.0
readme: README.md
authors:
  - the quorum.etcd authors
description: Create, change, upgrade, back up and repair etcd clusters
license:
  - GPL-3.0-or-later
tags:
  - database
  - infrastructure
  - linux
  - etcd
  - cluster
dependencies: {}
# The collection has no public repository. Ansible Galaxy requires this URL before it accepts a collection.
repository: ""
# Users save inventories, keys and snapshots in their checkout. "manifest" could list the files to include, but would
# make every installation from source depend on distlib. In these patterns, "*" also matches "/".
build_ignore:
  # Hidden files, which include .etcd, and keys and snapshots anywhere.
  - "*/.*"
  - "*/pki"
  - "*/backups"
  - "*.key"
  - "*.pem"
  - "*.db"
  - "*.db.*"
  - "*.bak"
  - "*.orig"
  # Inventories next to the playbooks.
  - playbooks/inventor*
  - playbooks/hosts*
  - "*/group_vars"
  - "*/host_vars"
  # Top-level entries that do not begin like an entry of the collection, such as inventory.yml, prod.yml and tests.
  - "[!CLRScdempr]*"
  - c[!h]*
  - d[!o]*
  - do[!c]*
  - doc[!s]*
  - e[!x]*
  - m[!e]*
  - p[!l]*
  - r[!o]*
  - playbook.*
  - example.*
  # An example has only ansible.cfg, inventories, site.yml and switchover.yml. The files of an inventory directory have
  # numbers.
  - examples/*/[!ais1-3]*
  - examples/*/[1-3][!-]*
  - examples/*/a[!n]*
  - examples/*/s[!iw]*
  - examples/*/sw[!i]*
  # The sources of the documentation site.
  - docs/docsite/antsibull-docs.cfg
  - docs/docsite/conf.py
  - docs/docsite/navigation.md
  - docs/docsite/static
