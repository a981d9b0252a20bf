# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start and stop servers on the loopback interface, with the ``etcd`` binary in ``PATH``.

    etcd_server.py start                                a single member, in a new temporary DIRECTORY
    etcd_server.py start-cluster DIRECTORY              the members infra1, infra2 and infra3 of another cluster
    etcd_server.py join DIRECTORY FILE                  the member whose environment variables are in FILE
    etcd_server.py start-v2-discovery DIRECTORY BINARY  a v2 discovery service, and a stand-in for a public service
    etcd_server.py kill DIRECTORY NAME                  kill one server
    etcd_server.py stop DIRECTORY                       kill all servers, and remove the directory

The commands that choose URLs print them as JSON.
"""

from __future__ import annotations

import contextlib
import http.server
import json
import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import typing as t
import urllib.parse
import urllib.request
from pathlib import Path

# If ansible-test is killed, no handler stops the servers.
_LIFETIME_SECONDS = 900
_POLL_INTERVAL_SECONDS = 0.05
_REQUEST_TIMEOUT_SECONDS = 5
_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))

Settings = dict[str, str]
"""The environment variables of a server."""


def find_free_urls(count: int) -> list[str]:
    """Return URLs with different ports at which nothing listens."""
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _number in range(count)]
        return [f"http://127.0.0.1:{listener.getsockname()[1]}" for listener in listeners]


def is_healthy(client_url: str) -> bool:
    try:
        with _OPENER.open(f"{client_url}/health", timeout=_REQUEST_TIMEOUT_SECONDS) as response:
            return bool(json.load(response)["health"] == "true")
    except OSError:
        return False


def member_settings(name: str, client_url: str, peer_urls: t.Mapping[str, str]) -> Settings:
    """Return the settings for a member of a new cluster. ``peer_urls`` has the URLs of all members by name."""
    return {
        "ETCD_NAME": name,
        "ETCD_LISTEN_CLIENT_URLS": client_url,
        "ETCD_ADVERTISE_CLIENT_URLS": client_url,
        "ETCD_LISTEN_PEER_URLS": peer_urls[name],
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer_urls[name],
        "ETCD_INITIAL_CLUSTER": ",".join(f"{member}={url}" for member, url in peer_urls.items()),
    }


def launch(directory: Path, settings: Settings, binary: str = "etcd") -> subprocess.Popen[bytes]:
    """Start a server in its own process group, and record the group in a PID file."""
    name = settings["ETCD_NAME"]
    options = [f"--data-dir={directory / name}", "--unsafe-no-fsync", "--bcrypt-cost=4"]
    with (directory / f"{name}.log").open("wb") as log:
        process = subprocess.Popen(
            ["timeout", str(_LIFETIME_SECONDS), binary, *options],
            env={"PATH": os.environ["PATH"], **settings},
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
    (directory / f"{name}.pid").write_text(str(process.pid))
    return process


def run_servers(directory: Path, *servers: Settings, binary: str = "etcd") -> None:
    """Start servers, and wait until they are healthy."""
    processes = [launch(directory, settings, binary) for settings in servers]
    for settings in servers:
        while not is_healthy(settings["ETCD_ADVERTISE_CLIENT_URLS"]):
            for exited, process in zip(servers, processes):
                if process.poll() is not None:
                    log = (directory / f"{exited['ETCD_NAME']}.log").read_text(errors="replace")
                    sys.exit(f"etcd has exited:\n{log}")
            time.sleep(_POLL_INTERVAL_SECONDS)


def create_certificate(directory: Path, name: str, *options: str) -> tuple[str, str]:
    """Create a certificate for the loopback address, and return the paths of the certificate and of its key."""
    certificate, key = str(directory / f"{name}.crt"), str(directory / f"{name}.key")
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    request += ["-addext", "subjectAltName=IP:127.0.0.1", *options]
    subprocess.run([*request, "-out", certificate, "-keyout", key], check=True, capture_output=True)
    return certificate, key


def start() -> None:
    """Start a single member, which has one client URL with TLS and one without."""
    directory = Path(tempfile.mkdtemp(prefix="etcd-target-"))
    client_url, tls_url, peer_url, unused_url = find_free_urls(4)
    tls_url = tls_url.replace("http:", "https:")
    try:
        # This certificate is both the CA and the login of root.
        certificate, key = create_certificate(directory, "root", "-subj", "/CN=root")
        # With a common name, etcd could attribute the anonymous requests to its HTTP gateway to that user.
        server_certificate, server_key = create_certificate(
            directory, "server", "-subj", "/O=etcd", "-CA", certificate, "-CAkey", key
        )
        tls_settings = {
            "ETCD_LISTEN_CLIENT_URLS": f"{client_url},{tls_url}",
            "ETCD_CERT_FILE": server_certificate,
            "ETCD_KEY_FILE": server_key,
            "ETCD_TRUSTED_CA_FILE": certificate,
            "ETCD_CLIENT_CERT_AUTH": "true",
        }
        run_servers(directory, {**member_settings("n1", client_url, {"n1": peer_url}), **tls_settings})
    except BaseException:
        stop(directory)
        raise
    urls = {"client_url": client_url, "tls_url": tls_url, "peer_url": peer_url, "unused_url": unused_url}
    print(json.dumps({**urls, "certificate": certificate, "key": key, "directory": str(directory)}))


def start_cluster(directory: Path) -> None:
    names = ("infra1", "infra2", "infra3")
    urls = find_free_urls(9)
    client_urls, peer_urls = dict(zip(names, urls[:3])), dict(zip(names, urls[3:6]))
    # Otherwise etcd rejects changes of the membership in the first five seconds.
    without_delay = {"ETCD_STRICT_RECONFIG_CHECK": "false"}
    servers = [{**member_settings(name, client_urls[name], peer_urls), **without_delay} for name in names]
    run_servers(directory, *servers)
    print(json.dumps({"client_urls": client_urls, "unused_urls": urls[6:]}))


def join(directory: Path, file: str) -> None:
    run_servers(directory, dict(line.split("=", 1) for line in Path(file).read_text().splitlines()))


def start_v2_discovery(directory: Path, binary: str) -> None:
    client_url, peer_url = find_free_urls(2)
    settings = {**member_settings("v2", client_url, {"v2": peer_url}), "ETCD_ENABLE_V2": "true"}
    run_servers(directory, settings, binary=binary)
    tokens_url = f"{client_url}/v2/keys/_etcd/registry"
    public_url = start_public_service(directory, tokens_url)
    print(json.dumps({"client_url": client_url, "tokens_url": tokens_url, "public_url": public_url}))


def start_public_service(directory: Path, tokens_url: str) -> str:
    """Start a process that answers ``/new?size=N`` with the URL of a new token, and return the URL of the process."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            (size,) = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)["size"]
            token_url = f"{tokens_url}/{secrets.token_hex(16)}"
            request = urllib.request.Request(f"{token_url}/_config/size?value={size}", method="PUT")
            _OPENER.open(request, timeout=_REQUEST_TIMEOUT_SECONDS).close()
            self.send_response(200)
            self.end_headers()
            self.wfile.write(token_url.encode())

    server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
    pid = os.fork()
    if pid == 0:
        os.setsid()
        signal.alarm(_LIFETIME_SECONDS)
        # Ansible waits until the script's output is closed.
        for descriptor in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        server.serve_forever()
    (directory / "public.pid").write_text(str(pid))
    return f"http://127.0.0.1:{server.server_port}"


def kill(directory: Path, name: str) -> None:
    pid_file = directory / f"{name}.pid"
    with contextlib.suppress(ProcessLookupError):
        os.killpg(int(pid_file.read_text()), signal.SIGKILL)
    pid_file.unlink()


def stop(directory: Path) -> None:
    for pid_file in directory.glob("*.pid"):
        kill(directory, pid_file.stem)
    shutil.rmtree(directory)


def main(command: str, *arguments: str) -> None:
    commands: dict[str, t.Callable[..., None]] = {
        "start-cluster": start_cluster,
        "join": join,
        "start-v2-discovery": start_v2_discovery,
        "kill": kill,
        "stop": stop,
    }
    if command == "start":
        start()
    else:
        commands[command](Path(arguments[0]), *arguments[1:])


if __name__ == "__main__":
    main(*sys.argv[1:])
