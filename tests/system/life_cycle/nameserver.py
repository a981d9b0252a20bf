# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Serves the DNS records of a life cycle, like the nameserver of an operator's organization."""

from __future__ import annotations

import contextlib
import socketserver
import threading
import typing as t

import dns.flags
import dns.message
import dns.rcode
import dns.rdatatype
import dns.rrset

Records = dict[tuple[str, str], list[str]]
"""The values of DNS records, by name and record type."""

_PORT = 53


@contextlib.contextmanager
def serve(address: str, records: Records) -> t.Iterator[None]:
    """Answer queries during the ``with`` block, which may change ``records``. Other names do not exist."""

    class Handler(socketserver.DatagramRequestHandler):
        def handle(self) -> None:
            self.wfile.write(_answer(dns.message.from_wire(self.rfile.read()), records).to_wire())

    with socketserver.UDPServer((address, _PORT), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def _answer(query: dns.message.Message, records: Records) -> dns.message.Message:
    (question,) = query.question
    name = question.name.to_text(omit_final_dot=True).lower()
    values = records.get((name, dns.rdatatype.to_text(question.rdtype)))

    response = dns.message.make_response(query, recursion_available=True)
    response.flags |= dns.flags.AA
    if values:
        response.answer.append(dns.rrset.from_text_list(question.name, 0, "IN", question.rdtype, values))
    elif all(name != known_name for known_name, _type in list(records)):
        response.set_rcode(dns.rcode.NXDOMAIN)
    return response
