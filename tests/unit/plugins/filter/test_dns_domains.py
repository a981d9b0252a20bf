# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleError, AnsibleUndefinedVariable

from ansible_collections.quorum.etcd.plugins.filter.dns_domains import dns_domains


class Factless(dict[str, t.Any]):
    """Variables that are made of facts that were not gathered."""

    def get(self, key: str, default: t.Any = None) -> t.Any:
        if key in ("etcd_dns_addresses", "snapshot-count"):
            raise AnsibleUndefinedVariable("'ansible_default_ipv4' is undefined")
        return super().get(key, default)


def test_variables_that_need_missing_facts_are_reported() -> None:
    hosts = {"etcd1": Factless(etcd_bootstrap="dns", etcd_dns_domain="example.com")}
    with pytest.raises(AnsibleError, match=r"ansible_default_ipv4.*etcd_address"):
        dns_domains(["etcd1"], hosts)


def test_settings_that_do_not_matter_may_use_facts() -> None:
    settings = Factless({"snapshot-count": "", "listen-peer-urls": "http://192.0.2.1:2380"})
    hosts = {"etcd1": {"etcd_bootstrap": "dns", "etcd_dns_domain": "example.com", "etcd_settings": settings}}
    (found,) = dns_domains(["etcd1"], hosts)
    assert found["tls"] is False


def test_invalid_variables_are_reported() -> None:
    with pytest.raises(AnsibleError, match="etcd1: etcd_dns_domain"):
        dns_domains(["etcd1"], {"etcd1": {"etcd_bootstrap": "dns"}})
