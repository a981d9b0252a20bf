---
namespace: quorum
name: etcd
version: 1.1.0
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
build_ignore:
  - .ansible
  - .cache
  - .ci
  - .config
  - .github
  - .gitignore
  - .hypothesis
  - .ruff_cache
  - .venv
  - .yamllint
  - ansible.cfg
  - changelogs/.plugin-cache.yaml
  - docs/docsite/antsibull-docs.cfg
  - docs/docsite/conf.py
  - docs/docsite/navigation.md
  - docs/docsite/static
  - Makefile
  - molecule
  - pyproject.toml
  - requirements.txt
  - tests
