# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a mock of Amazon EC2 on loopback, and the environment in which AWS clients reach nothing else."""

from __future__ import annotations

import contextlib
import json
import os
import socket
import subprocess
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.integration.support import free_port
from ansible_collections.quorum.etcd.tests.system.harness import DIE_WITH_PARENT, eventually
from ansible_collections.quorum.etcd.tests.tools.environment import CLOUD

_REGION = "eu-central-1"
# boto3 is only installed in the environment of the mock.
_CALL_BOTO3 = """
import boto3, json, sys
print(json.dumps(getattr(boto3.client("ec2"), sys.argv[1])(**json.loads(sys.argv[2])), default=str))
"""


class MockEc2:
    """A client of the mock on a port.

    :ivar environment: the variables that lead boto3 to the mock, and hide the user's own AWS configuration.
    """

    def __init__(self, port: int) -> None:
        url = f"http://127.0.0.1:{port}"
        self._subnet_id = ""
        self.environment = {
            "AWS_ACCESS_KEY_ID": "dummy",
            "AWS_SECRET_ACCESS_KEY": "dummy",
            "AWS_CONFIG_FILE": os.devnull,
            "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
            "AWS_DEFAULT_REGION": _REGION,
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ENDPOINT_URL": url,  # for boto3
            "AWS_URL": url,  # for amazon.aws
            "AWS_MAX_ATTEMPTS": "1",
            "no_proxy": "127.0.0.1",
        }

    def call(self, operation: str, **arguments: object) -> t.Any:
        command = [CLOUD.program("python"), "-c", _CALL_BOTO3, operation, json.dumps(arguments)]
        return json.loads(subprocess.check_output(command, env=self.environment))

    def create_subnet(self, network: str) -> None:
        """Create the subnet of all later instances."""
        vpc_id = self.call("create_vpc", CidrBlock=network)["Vpc"]["VpcId"]
        self._subnet_id = self.call("create_subnet", VpcId=vpc_id, CidrBlock=network)["Subnet"]["SubnetId"]

    def launch(self, address: str, **tags: str) -> str:
        """Create a running instance, and return its ID."""
        answer = self.call(
            "run_instances",
            ImageId="ami-12345678",
            MinCount=1,
            MaxCount=1,
            SubnetId=self._subnet_id,
            PrivateIpAddress=address,
        )
        instance_id = str(answer["Instances"][0]["InstanceId"])
        self.add_tags(instance_id, **tags)
        return instance_id

    def add_tags(self, instance_id: str, **tags: str) -> None:
        pairs = [{"Key": key, "Value": value} for key, value in tags.items()]
        self.call("create_tags", Resources=[instance_id], Tags=pairs)


@contextlib.contextmanager
def run_mock_ec2(log_file: Path) -> t.Iterator[MockEc2]:
    """Run moto's server during the ``with`` block."""
    port = free_port()
    mock = MockEc2(port)
    command = [*DIE_WITH_PARENT, CLOUD.program("moto_server"), "--host=127.0.0.1", f"--port={port}"]
    environment = {**mock.environment, "PATH": os.defpath, "MOTO_EC2_LOAD_DEFAULT_AMIS": "false"}
    with log_file.open("wb") as log, subprocess.Popen(command, env=environment, stdout=log, stderr=log) as server:

        def is_listening() -> bool:
            assert server.poll() is None, log_file.read_text()
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        try:
            eventually(is_listening, "the mock listens")
            yield mock
        finally:
            server.terminate()
