# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# The tools run with Python 3.9 or newer, and find the interpreters that the tests need.
PYTHON ?= python3
STAGES = $(PYTHON) -m tests.tools.stages
SOAK_PARTS = $(PYTHON) -m tests.tools.soak
DEMO = $(PYTHON) -m tests.tools.demo

.DEFAULT_GOAL := help
.PHONY: help setup lock quick lint docsite unit units sanity integration system machines molecule bench test test-all gate release-soak rotation soak samples mutation demo demo-stop clean

help: ## list the targets
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' $(MAKEFILE_LIST) | expand -t 14
	@printf '\nParts of the soak test, as in "make soak PART=backups":\n'
	@$(SOAK_PARTS) --list

setup: ## create .venv and .cache; the other targets do this when they need to
	@$(STAGES) $@

lock: ## update the lock files after a change of requirements.in or tests/requirements/*.in (needs uv)
	@$(PYTHON) -m tests.tools.lock_files $(OPTIONS)

quick: ## linters and unit tests, within a minute
	@$(STAGES) $@

lint: ## ruff, mypy, yamllint, ansible-lint, and whether the collection can be published
	@$(STAGES) $@

docsite: ## the documentation's site, in .cache/docsite/html
	@$(STAGES) $@

unit: ## unit tests, with one version of ansible-core
	@$(STAGES) $@

units: ## unit tests, ansible-core 2.16, 2.19 and 2.22, and hosts' Python 3.8
	@$(STAGES) $@

sanity: ## ansible-test sanity, ansible-core 2.16 and 2.22
	@$(STAGES) $@

integration: ## modules and plans against real etcd on loopback, with pytest and ansible-test
	@$(STAGES) build-etcd modules releases $@ all-targets

system: ## whole clusters on test hosts (root; installs podman)
	@$(STAGES) releases lab $@

machines: ## a first rollout on a real kernel, with SELinux and simulated power cuts (root)
	@$(STAGES) releases lab $@

molecule: ## all scenarios on test hosts (root; installs podman)
	@$(STAGES) releases lab $@

bench: ## measure rollouts, backups and restores (root)
	@$(STAGES) releases lab
	@$(STAGES) $@

test: ## after every change: ruff, mypy, unit tests, modules against etcd 3.6, and a local cluster
	@$(STAGES) $@

test-all: test ## before you submit a change: "make test", more linters, and clusters on test hosts (as root, installs podman)
	@$(STAGES) remaining

gate: ## before each release: "make test-all" and the longer tests (root); resumes after an interruption
	@$(SOAK_PARTS) --gate

release-soak: ## before each release: a fixed sample of the soak test (root); resumes after an interruption
	@$(SOAK_PARTS) --release-soak

rotation: ## once a week: this week's parts of the soak test; resumes after an interruption
	@$(SOAK_PARTS) --rotation $(if $(SEED),--seed=$(SEED))

soak: ## the slow tests, which take many hours, or one PART of them, with a new or a given SEED; resumes after an interruption
	@$(SOAK_PARTS) $(if $(SEED),--seed=$(SEED)) $(PART)

samples: setup ## run the common tasks of the manual, and rewrite the samples of their output (root)
	@$(STAGES) releases lab
	@REWRITE_SAMPLES=1 .venv/bin/python -m pytest --soak tests/system/guides/test_readme.py tests/system/guides/test_guides.py \
		tests/system/guides/test_credentials.py \
		tests/system/adoption/test_adopt.py::test_the_commands_of_the_manual_adopt_a_cluster \
		tests/system/datacenters/test_failover.py \
		tests/system/tutorial/test_tutorial.py::test_the_page_shows_the_summary_of_the_first_run
	@$(PYTHON) -m tests.tools.picture

mutation: setup ## put a random sample of faults into the code, and list those that no unit test notices
	@.venv/bin/python -m tests.tools.mutation $(OPTIONS)

demo: ## a three-member cluster on this machine
	@$(DEMO) start

demo-stop: ## stop the demo's members; their data stays
	@$(DEMO) stop

clean: demo-stop ## stop the demo, and remove all generated files
	@$(DEMO) stop .cache/molecule/local
	rm -rf .venv .cache .ansible .hypothesis .ruff_cache
