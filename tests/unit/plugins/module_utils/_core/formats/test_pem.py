# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats import pem

CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----"


@pytest.mark.parametrize("ending", ["", "\n", " \t\r\n", "\ntext"])
def test_a_ca_file_needs_no_final_newline(ending: str) -> None:
    assert not pem.find_ca_fault((CERTIFICATE + ending).encode(), may_be_empty=False)


@pytest.mark.parametrize("ending", [CERTIFICATE, '"\n', "\r"])
def test_text_after_the_end_marker_hides_a_certificate_until_it_is_separated(ending: str) -> None:
    text = CERTIFICATE + ending
    assert pem.find_ca_fault(text.encode(), may_be_empty=False)
    assert pem.find_certificate_fault(text.encode())
    assert not pem.has_skipped_certificate(pem.separate_certificate_markers(text))
