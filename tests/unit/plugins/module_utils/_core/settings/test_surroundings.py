# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a server has besides its settings is known, wherever it comes from."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.surroundings import (
    container_directives,
    custom_unit_directives,
    lost_directives,
    parse_directives,
    process_directives,
)

BUSY = """\
[Unit]
Description = a store
After=network.target vault-agent.service
Before = flannel.service
Conflicts=etcd.service etcd2.service
OnFailure=page@%n.service
[Service]
Environment=TOKEN=hunter2
# more than the default
Nice=-5
Nice=-10
ExecStartPre=/bin/mkdir -p /srv/kv
ExecStartPre=-/usr/local/bin/fetch-secret --password hunter2
ExecStart=/usr/bin/numactl --interleave=all \\
  # with all memory
  /usr/local/bin/etcd --name kv
ExecStopPost=/usr/local/bin/announce down
LimitNOFILE=400000
CPUWeight=500
CPUWeight=
PrivateNetwork=yes
PrivateTmp=yes
ProtectSystem=full
[Install]
WantedBy=multi-user.target patroni.service
"""
PACKAGED = """\
[Unit]
Description=etcd - highly-available key value store
After=network.target
Wants=network-online.target
[Service]
Environment=DAEMON_ARGS= ETCD_NAME=%H
EnvironmentFile=-/etc/default/%p
Type=notify
User=etcd
PermissionsStartOnly=true
ExecStart=/usr/bin/etcd $DAEMON_ARGS
Restart=on-abnormal
LimitNOFILE=65536
[Install]
WantedBy=multi-user.target
Alias=etcd2.service
"""


def test_custom_directives_of_a_unit_are_listed() -> None:
    assert custom_unit_directives(BUSY) == {
        "After": ["vault-agent.service"],
        "Before": ["flannel.service"],
        "OnFailure": ["page@%n.service"],
        "Nice": ["-10"],
        "ExecStartPre": ["/usr/local/bin/fetch-secret"],
        "ExecStart": ["/usr/bin/numactl"],
        "ExecStopPost": ["/usr/local/bin/announce"],
        "LimitNOFILE": ["400000"],
        "PrivateNetwork": ["yes"],
        "WantedBy": ["patroni.service"],
    }


def test_directives_that_only_start_etcd_are_not_custom() -> None:
    command = "/sbin/runuser -u kv -- \\\n  /opt/kv/etcd-v3.5.9 \\\n   # where\n --data-dir=/srv/kv\n--name=kv \\\\\n"
    assert custom_unit_directives(f"ExecStart={command}") == {}
    assert (
        custom_unit_directives(
            "DynamicUser=no\nSyslogIdentifier=%N\nRequiresMountsFor=%t/containers\nExecStop=/etc/init.d/etcd stop"
        )
        == {}
    )
    assert custom_unit_directives("DynamicUser=yes\nExecStart=/opt/kv/etcd3") == {"DynamicUser": ["yes"]}


def test_directives_of_a_packaged_unit_are_not_lost() -> None:
    assert lost_directives(custom_unit_directives(PACKAGED), parse_directives("LimitNOFILE=65536")) == {}


@pytest.mark.parametrize(
    ("after", "lost"),
    [
        ("", {"LimitNOFILE": ("400000",), "ExecStopPost": ("/bin/a", "/bin/b")}),
        ("LimitNOFILE=65536\nExecStopPost=/bin/a", {"LimitNOFILE": ("400000",), "ExecStopPost": ("/bin/b",)}),
        ("LimitNOFILE=infinity\nExecStopPost=/bin/a x\nExecStopPost=-/bin/b", {}),
        ("LimitNOFILE=1024:500000\nExecStopPost=/bin/b\nExecStopPost=/bin/a", {}),
    ],
)
def test_directives_that_the_new_unit_lacks_are_lost(after: str, lost: dict[str, tuple[str, ...]]) -> None:
    """Lines that a drop-in sets are there afterwards, too."""
    assert (
        lost_directives({"LimitNOFILE": ["400000"], "ExecStopPost": ["/bin/a", "/bin/b"]}, parse_directives(after))
        == lost
    )


def test_the_limits_of_a_container_are_those_of_a_unit() -> None:
    limits = {"Memory": 536870912, "NanoCpus": 1500000000, "CpusetCpus": "", "OomScoreAdj": 0}
    assert container_directives({"HostConfig": limits}) == {"MemoryMax": ["536870912"], "CPUQuota": ["150%"]}
    assert container_directives({}) == {}


def test_the_environment_and_output_of_a_process_become_directives() -> None:
    """A shell may have set variables and written the log."""
    environment = {"GOGC": "50", "GOMAXPROCS": "4", "PATH": "/bin", "ETCD_NAME": "kv", "HOME": "/"}
    assert process_directives(environment, ("/dev/null", "/var/log/kv.log"), 4) == {
        "Environment": ["GOGC=50"],
        "StandardError": ["append:/var/log/kv.log"],
    }
    assert process_directives({"GOMAXPROCS": "2"}, ("socket:[1]", "pipe:[2]"), 4) == {"Environment": ["GOMAXPROCS=2"]}


@pytest.mark.parametrize(
    ("command", "kept"),
    [
        ("/usr/bin/env docker create --name=etcd image", []),
        ("-/usr/bin/env sh -c '/usr/bin/env docker stop etcd 2>/dev/null || true'", []),
        ("/bin/sh -c 'docker rm etcd; mkdir -p /srv/etcd'", []),
        ("/usr/bin/env /usr/local/bin/notify --token=secret", ["/usr/local/bin/notify"]),
        ("/usr/bin/env TOKEN=secret notify", ["/usr/bin/env"]),
        ("/bin/sh -c 'docker rm etcd && notify'", ["/bin/sh"]),
    ],
)
def test_hooks_that_only_handle_the_container_are_not_to_be_kept(command: str, kept: list[str]) -> None:
    assert custom_unit_directives(f"[Service]\nExecStartPre={command}\n").get("ExecStartPre", []) == kept
