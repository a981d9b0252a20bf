# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create certificates with the program ``openssl``.

Use this module if a test is about the certificates that operators get from openssl, or if the test also runs on the
oldest Python of the hosts, where ``cryptography`` is not installed. All other tests use ``pki.py``.
"""

from __future__ import annotations

import secrets
import subprocess
import tempfile
import typing as t
from pathlib import Path

MEMBER_EXTENSIONS = ("basicConstraints=critical,CA:FALSE", "extendedKeyUsage=serverAuth,clientAuth")


def openssl(directory: Path, *arguments: str, given: bytes = b"") -> bytes:
    """Run openssl in a directory with ``given`` as its input, and return its output."""
    return subprocess.run(["openssl", *arguments], cwd=directory, input=given, check=True, capture_output=True).stdout


def create_self_signed(directory: Path, name: str, *options: str, subject: str = "", key_type: str = "ec") -> None:
    """Write ``NAME.key`` and ``NAME.crt``, which openssl marks as a CA by default.

    :param options: further options of ``openssl req``.
    :param key_type: ``ec``, ``ed25519``, or like ``rsa:2048``.
    """
    openssl(directory, *_request_arguments(name, subject, key_type), "-x509", "-out", f"{name}.crt", *options)


def issue_certificate(
    directory: Path,
    name: str,
    *options: str,
    extensions: t.Sequence[str],
    key_type: str = "ec",
) -> None:
    """Write ``NAME.key`` and ``NAME.crt``, signed by the CA in the directory's ``ca.crt`` and ``ca.key``.

    :param options: further options of ``openssl x509``.
    """
    request = openssl(directory, *_request_arguments(name, "", key_type))
    if "-set_serial" not in options:
        options = (*options, "-set_serial", str(secrets.randbits(159)))
    with tempfile.NamedTemporaryFile() as extension_file:
        Path(extension_file.name).write_text("\n".join(extensions))
        signing = ["-CA", "ca.crt", "-CAkey", "ca.key", "-extfile", extension_file.name]
        openssl(directory, "x509", "-req", *signing, "-out", f"{name}.crt", *options, given=request)


def _request_arguments(name: str, subject: str, key_type: str) -> list[str]:
    curve = ["-pkeyopt", "ec_paramgen_curve:P-256"] if key_type == "ec" else []
    return ["req", "-nodes", "-newkey", key_type, *curve, "-keyout", f"{name}.key", "-subj", subject or f"/CN={name}"]
