# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces the values that differ between two runs of a situation with placeholders."""

from __future__ import annotations

import hashlib
import re
import typing as t
from pathlib import Path

from cryptography import x509

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.compat import ansible_setting

PROJECT = "<project>"

_DATE = r"\d{4}-\d\d-\d\d(?:[ T]\d\d:\d\d(?::\d\d)?(?:\.\d+)?(?:Z| UTC)?)?"
_UNIX_TIME = r"\b[12]\d{9}(?:\.\d+)?\b"
_TIME = re.compile(f"{_DATE}|{_UNIX_TIME}")
# IDs of members and clusters, tokens, serial numbers and digests. An ID has no leading zeros.
_HEXADECIMAL = re.compile(r"(?<![0-9A-Za-z])[0-9a-f]{12,}(?![0-9A-Za-z])")
# Plans sort the names of CAs by this random suffix, so the suffixes cannot be numbered.
_CA_NAME_SUFFIX = re.compile(r' [0-9a-f]{8}(?=")')
_PROCESS_MARK = re.compile(r"\.quorum\.etcd-[^/\s]+")


class Masks:
    """The placeholders of one record. Equal IDs get the same number, in the order of their first appearance."""

    def __init__(self, project_directory: Path) -> None:
        self._paths = {str(project_directory): PROJECT, str(ansible_setting("DEFAULT_LOCAL_TMP")): "<temporary>"}
        self._numbers: dict[str, int] = {}

    def apply(self, text: str) -> str:
        return _HEXADECIMAL.sub(self._name_id, _CA_NAME_SUFFIX.sub(" <suffix>", self._mask_paths_and_times(text)))

    def sort(self, texts: t.Iterable[str]) -> list[str]:
        """Sort texts in an order that does not depend on their random parts."""
        return sorted(texts, key=lambda text: _HEXADECIMAL.sub(self._name_known_id, text))

    def abbreviate_file(self, text: str) -> str:
        """Return the names in certificates, the serial numbers in a revocation list, or the digest of another file."""
        if text.startswith("-----BEGIN X509 CRL-----"):
            serial_numbers = sorted(entry.serial_number for entry in x509.load_pem_x509_crl(text.encode()))
            return f"<revoked:{','.join(f'{number:X}' for number in serial_numbers)}>"
        if text.startswith("-----BEGIN CERTIFICATE-----"):
            return f"<{'+'.join(map(_describe_certificate, x509.load_pem_x509_certificates(text.encode())))}>"
        stable = _HEXADECIMAL.sub("", self._mask_paths_and_times(text))
        return f"<file:{hashlib.sha256(stable.encode()).hexdigest()[:6]}>"

    def _mask_paths_and_times(self, text: str) -> str:
        for path, placeholder in self._paths.items():
            text = text.replace(path, placeholder)
        return _TIME.sub("<time>", _PROCESS_MARK.sub("", text))

    def _name_id(self, match: re.Match[str]) -> str:
        self._numbers.setdefault(match[0], len(self._numbers) + 1)
        return self._name_known_id(match)

    def _name_known_id(self, match: re.Match[str]) -> str:
        return f"<id{self._numbers.get(match[0], '')}>"


def _describe_certificate(certificate: x509.Certificate) -> str:
    if certificate.extensions.get_extension_for_class(x509.BasicConstraints).value.ca:
        return "CA"
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return f"certificate:{','.join(sorted(str(name.value) for name in names))}"
