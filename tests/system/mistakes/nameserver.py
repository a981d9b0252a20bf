# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Answer every DNS query with "no such name". This program runs on a test host, and keeps lookups inside the lab."""

from __future__ import annotations

import socket

_HEADER_BYTES = 12
_TYPE_AND_CLASS_BYTES = 4
# The flags of a response with the code NXDOMAIN, followed by the counts: one question and no records.
_NO_SUCH_NAME = bytes.fromhex("8183 0001 0000 0000 0000")


def main() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as listener:
        listener.bind(("0.0.0.0", 53))
        while True:
            query, client = listener.recvfrom(4096)
            question_end = query.index(b"\0", _HEADER_BYTES) + 1 + _TYPE_AND_CLASS_BYTES
            listener.sendto(query[:2] + _NO_SUCH_NAME + query[_HEADER_BYTES:question_end], client)


if __name__ == "__main__":
    main()
