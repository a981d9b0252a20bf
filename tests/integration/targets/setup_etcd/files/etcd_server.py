# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start or stop a single-member cluster on the loopback interface, with the ``etcd`` binary in ``PATH``.

    etcd_server.py start
    etcd_server.py stop PROCESS_GROUP DIRECTORY

``start`` prints the server's URLs, process group and temporary directory as JSON.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

# If ansible-test is killed, no handler stops the server.
_LIFETIME_SECONDS = 900
_POLL_INTERVAL_SECONDS = 0.05
_REQUEST_TIMEOUT_SECONDS = 5


def find_free_urls(count: int) -> list[str]:
    """Return URLs with different ports at which nothing listens."""
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _number in range(count)]
        return [f"http://127.0.0.1:{listener.getsockname()[1]}" for listener in listeners]


def is_healthy(client_url: str) -> bool:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"{client_url}/health", timeout=_REQUEST_TIMEOUT_SECONDS) as response:
            return bool(json.load(response)["health"] == "true")
    except OSError:
        return False


def start() -> None:
    """Start the server, and wait until it is healthy."""
    directory = Path(tempfile.mkdtemp(prefix="etcd-target-"))
    client_url, peer_url, unused_url = find_free_urls(3)
    command = [
        "timeout",
        str(_LIFETIME_SECONDS),
        "etcd",
        "--name=n1",
        f"--data-dir={directory / 'data'}",
        f"--listen-client-urls={client_url}",
        f"--advertise-client-urls={client_url}",
        f"--listen-peer-urls={peer_url}",
        f"--initial-advertise-peer-urls={peer_url}",
        f"--initial-cluster=n1={peer_url}",
        "--unsafe-no-fsync",
        "--bcrypt-cost=4",
    ]
    log_file = directory / "log"
    with log_file.open("wb") as log:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    while not is_healthy(client_url):
        if process.poll() is not None:
            output = log_file.read_text(errors="replace")
            shutil.rmtree(directory)
            sys.exit(f"etcd has exited:\n{output}")
        time.sleep(_POLL_INTERVAL_SECONDS)
    urls = {"client_url": client_url, "peer_url": peer_url, "unused_url": unused_url}
    print(json.dumps({**urls, "process_group": process.pid, "directory": str(directory)}))


def stop(process_group: int, directory: str) -> None:
    """Kill the server, and remove its files."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process_group, signal.SIGKILL)
    shutil.rmtree(directory)


if __name__ == "__main__":
    if sys.argv[1] == "start":
        start()
    else:
        stop(int(sys.argv[2]), sys.argv[3])
