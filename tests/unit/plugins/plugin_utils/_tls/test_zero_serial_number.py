# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test a CA with the serial number 0, as older kubeadm creates it."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    CA,
    IDENTIFIER,
    authority_of_openssl,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster
from ansible_collections.quorum.etcd.tests.unit.support.openssl import openssl


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("file_format", ["PEM", "DER"])
def test_runs_advise_a_rotation_instead_of_printing_a_python_warning(tmp_path: Path, file_format: str) -> None:
    authority_of_openssl(tmp_path, CA, IDENTIFIER, serial=0)
    openssl(tmp_path, "x509", "-in", "ca.crt", "-outform", file_format, "-out", "converted")
    (tmp_path / "converted").rename(tmp_path / "ca.crt")
    cluster = Cluster(tmp_path, revoked_certificates=("01",))
    cluster.now = NOW + YEAR
    cluster.run()
    (note,) = cluster.plan().notes
    assert mentions(note, f"{tmp_path}/ca.crt", "etcd_tls_new_authority")
    cluster.run(new_authority=True)
    assert not cluster.plan().notes
