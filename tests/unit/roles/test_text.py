# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that any text that a user enters reaches the program that reads it unchanged.

Each property passes text through a writer, and parses the result with the real reader or by the reader's rules.
"""

from __future__ import annotations

import datetime as dt
import json
import locale
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible import context
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.utils.context_objects import CLIArgs
from ansible.utils.display import get_text_width
from ansible.utils.vars import load_extra_vars
from hypothesis import given, settings
from hypothesis import strategies as st
from prometheus_client.parser import text_string_to_metric_families

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import instance_binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import write_metrics
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import (
    parse,
    parse_raw,
    render_quoted,
    render_raw,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.etcdctl_wrapper import (
    Command,
    render_command,
    render_environment,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.text import (
    escape_unprintable,
    format_extra_vars_option,
    format_table,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import note_change, past_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import ClusterGroup, render_inventory
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.backup import render_schedule_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import render_unit
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import (
    with_etcdctl_environment,
    write_operator_files,
)
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

# Characters that are special to one of the readers, and some letters that are not.
TRICKY = st.text("\\\"'`$%#;=,:{}()[]<>&|*?!~^@-_ /äßЖ中é\u0301\u200b\u00a0\u2028👍nuxe0", max_size=12)
TEXT = st.one_of(TRICKY, st.text(st.characters(blacklist_categories=("Cc", "Cs")), max_size=20))
ANY_TEXT = st.one_of(TEXT, st.text(max_size=20).filter(lambda text: not re.search("[\ud800-\udfff]", text)))
NOW = dt.datetime(2026, 12, 21, tzinfo=dt.timezone.utc)
# Tests that start a program use few examples, each with many values.
FEW = settings(max_examples=15)
VARIABLES = st.lists(TEXT, min_size=5, max_size=30).map(lambda texts: {f"ETCD_{i}": one for i, one in enumerate(texts)})


def shell(script: str) -> dict[str, str]:
    """Run a shell script that ends with ``env -0``, and return the environment that it prints."""
    done = subprocess.run(["/bin/sh", "-c", script], env={}, capture_output=True, check=True)
    return dict(line.split("=", 1) for line in done.stdout.decode().split("\0")[:-1])


def directives(unit: str) -> list[tuple[str, str]]:
    """Parse the directives of a unit as systemd does, dropping comments and joining continued lines."""
    lines = [line for line in unit.split("\n") if not line.startswith(("#", ";"))]
    pairs = (line.partition("=") for line in "\n".join(lines).replace("\\\n", " ").split("\n") if line)
    return [(name, value.strip()) for name, _equals, value in pairs]


@given(TEXT, TEXT)
def test_environment_files_preserve_any_value(first: str, second: str) -> None:
    variables = {"ETCD_A": first, "ETCD_B": second}
    assert parse(render_quoted(variables)) == variables
    assert parse_raw(render_raw(variables)) == variables


@FEW
@given(VARIABLES, TEXT)
def test_shells_and_scheduled_backups_read_the_connection(variables: dict[str, str], proxy: str) -> None:
    variables["NO_PROXY"] = proxy
    with tempfile.TemporaryDirectory() as place:
        path = Path(place, "etcdctl.env")
        path.write_text(render_environment(variables))
        assert shell(f". {path}; exec env -0").items() >= {**variables, "NO_PROXY": f"{proxy},"}.items()
        Path(place, "release").mkdir()
        assert instance_binaries(place).connection == variables


@FEW
@given(TEXT.map(lambda name: name.replace("/", "")).filter(lambda name: name not in {"", ".", ".."}))
def test_the_operators_command_finds_its_certificate_in_any_directory(name: str) -> None:
    with tempfile.TemporaryDirectory() as place:
        directory = Directory(os.path.join(place, name))
        directory.apply(Update("etcd"), NOW)
        write_operator_files(directory, ["https://a:2379"], NOW)
        found = shell(with_etcdctl_environment(directory, "exec env -0"))
        assert Path(found["ETCDCTL_CERT"]).read_text().startswith("-----BEGIN")


@FEW
@given(VARIABLES)
def test_the_etcdctl_wrapper_preserves_any_variable_and_argument(variables: dict[str, str]) -> None:
    options = [f"OPTION_{name}={value}" for name, value in variables.items()]
    found = shell(render_command(Command("", ("/usr/bin/env", "-0", *options)), variables))
    assert found.items() >= {**variables, **{f"OPTION_{name}": value for name, value in variables.items()}}.items()


@FEW
@given(VARIABLES)
def test_a_procfile_entry_preserves_any_variable(variables: dict[str, str]) -> None:
    with tempfile.TemporaryDirectory() as place:
        Path(place, "etcd.env").write_text(render_quoted(variables))
        Path(place, "release").mkdir()
        Path(place, "release", "etcd").write_text("#!/bin/sh\nexec env -0\n")
        Path(place, "release", "etcd").chmod(0o755)
        entry = render_unit(spec(deployment="procfile", config_dir=place, data_dir=f"{place}/data"))
        assert shell(entry.partition(":")[2]).items() >= variables.items()


@pytest.mark.long
@pytest.mark.parametrize("deployment", ["systemd", "docker", "podman"])
def test_the_name_of_a_cluster_changes_nothing_else_in_its_unit(deployment: str) -> None:
    plain = directives(render_unit(spec(deployment=deployment, release="quay.io/etcd:v3.6.16")))

    @given(TEXT)
    def check(name: str) -> None:
        unit = render_unit(spec(deployment=deployment, release="quay.io/etcd:v3.6.16", cluster=name))
        assert directives(unit) == plain

    check()


@given(TEXT)
def test_the_files_of_scheduled_backups_preserve_any_name_and_password(name: str) -> None:
    options = {"service": "etcd", "config_dir": "/etc/etcd", "every": "1h", "log_every": "1m", "keep": "7d"}
    options["directory"] = "/b"
    files = render_schedule_files({**options, "cluster": name, "metrics": "", "environment": {"RESTIC_PASSWORD": name}})
    plain = render_schedule_files({**options, "cluster": "x", "metrics": "", "environment": {}})
    assert json.loads(files["config"])["cluster"] == name
    assert parse(files["environment"]).get("RESTIC_PASSWORD", "") == name
    for unit in ("service", "timer", "log_service"):
        read, expected = directives(files[unit]), directives(plain[unit])
        description = next(value for key, value in read if key == "Description")
        assert "%" not in description.replace("%%", "")
        assert f'the etcd cluster "{name}"' in description.replace("%%", "%")
        kept = [pair for pair in read if pair[0] not in {"Description", "OnCalendar"}]
        assert kept == [pair for pair in expected if pair[0] not in {"Description", "OnCalendar"}]


@given(ANY_TEXT, TEXT)
def test_metrics_preserve_any_cluster_name(cluster: str, member: str) -> None:
    with tempfile.TemporaryDirectory() as place:
        config = BackupConfig(cluster=cluster, service="etcd", metrics_dir=place, every_seconds=3600)
        write_metrics(config, Snapshot("", cluster, "c1", member, "", 7, 5.0, 3))
        (path,) = Path(place).iterdir()
        found = [one for family in text_string_to_metric_families(path.read_bytes().decode()) for one in family.samples]
    assert {one.name: one.value for one in found}["etcd_backup_revision"] == 7
    assert [one.labels for one in found] == [{"cluster": cluster, "service": "etcd", "cluster_id": "c1"}] * 4


@FEW
@given(TEXT.filter(bool), TEXT.filter(lambda name: 0 < len(name.encode()) <= 64))
def test_certificates_accept_any_cluster_and_user_name(cluster: str, user: str) -> None:
    authority = certificates.generate_ca(cluster, NOW)
    name = certificates.common_name(authority.certificate)
    assert cluster.startswith(name.rpartition(" ")[0])
    signed = certificates.sign(authority, certificates.make_key()[1], ["a"], NOW, server=False, common_name=user)
    assert certificates.common_name(certificates.read_certificates(signed)[0]) == user


def test_openssl_reads_the_same_names() -> None:
    program = shutil.which("openssl")
    if program is None:
        pytest.skip("there is no openssl")
    text = certificates.to_pem(certificates.generate_ca('Кластер конфигурации СПб, 100% \\ "a"', NOW).certificate)
    command = [program, "x509", "-noout", "-subject", "-nameopt", "utf8,sep_multiline"]
    shown = subprocess.run(command, input=text, capture_output=True, text=True, check=True).stdout
    assert "CN=Кластер конфигурации СПб" in shown


# Include text that YAML would read as a number, a boolean or a line break.
VALUE = st.one_of(
    ANY_TEXT, st.sampled_from(["007", "1e3", "1_0", "0x1f", "12:30", "yes", "null", "~", "=", "\x7f", "a\x85b"])
)


class _YamlLoader(yaml.SafeLoader):
    """A YAML loader that also reads text that is marked so that Ansible does not template it."""


_YamlLoader.add_constructor("!unsafe", lambda _loader, node: str(node.value))


@FEW
@given(st.lists(VALUE.filter(bool), min_size=5), VALUE, VALUE)
def test_an_adopted_inventory_preserves_any_value(names: list[str], value: str, remark: str) -> None:
    groups = [
        ClusterGroup(name, {f"h{name}": {"ansible_a": value}}, {"etcd_b": {"c": value}, "d": [value]}, (remark,))
        for name in dict.fromkeys(["other", *names])
    ]
    text = render_inventory(groups)
    read = yaml.load(text, _YamlLoader)["etcd"]["children"]
    assert read == {group.name: {"hosts": dict(group.hosts), "vars": dict(group.variables)} for group in groups}


@FEW
@given(st.lists(VALUE.filter(bool), min_size=5))
def test_a_printed_extra_variable_reaches_the_playbook_unchanged(texts: list[str]) -> None:
    assert _variable(format_extra_vars_option("x", texts)) in (texts, ",".join(texts))
    for text in texts:
        assert _variable(format_extra_vars_option("x", text)) == text
        assert _variable(format_extra_vars_option("x", [text])) in ([text], text)


def _variable(option: str) -> t.Any:
    """Return the value of ``x`` that a playbook receives if ``option`` is typed in a shell."""
    words = shlex.split(option)
    assert words[0] == "-e"
    loader = DataLoader()
    with mock.patch.object(context, "CLIARGS", CLIArgs({"extra_vars": tuple(words[1:])})):
        load_extra_vars.__dict__.pop("extra_vars", None)  # Ansible caches the result of the first call
        return Templar(loader).template(load_extra_vars(loader)["x"])


@FEW
@given(ANY_TEXT)
def test_no_text_breaks_the_log_of_changes(text: str) -> None:
    with tempfile.TemporaryDirectory() as place:
        for moment in (1.0, 2.0):
            note_change(place, text, moment)
        assert [change.time for change in past_changes(place)] == [1.0, 2.0]
        assert all(line.isprintable() for line in Path(place, "changes.log").read_text().split("\n"))


@given(st.lists(st.tuples(ANY_TEXT, ANY_TEXT, st.just("end")), min_size=1, max_size=4))
def test_escaped_text_is_printable(rows: list[tuple[str, str, str]]) -> None:
    assert all(line.isprintable() for row in rows for cell in row for line in escape_unprintable(cell).split("\n"))


@given(st.lists(st.text("ab ä中日本한é\u0301👍", max_size=8).map(lambda text: f"a{text}"), min_size=2, max_size=5))
def test_columns_of_a_table_begin_below_each_other(cells: list[str]) -> None:
    former = locale.setlocale(locale.LC_CTYPE)
    locale.setlocale(locale.LC_CTYPE, "C.UTF-8")
    try:
        assert len({get_text_width(line) for line in format_table([(cell, "end") for cell in cells])}) == 1
    finally:
        locale.setlocale(locale.LC_CTYPE, former)


def test_unprintable_text_is_shown_as_in_code() -> None:
    assert escape_unprintable("a\x1b[31m\u202e\r\nb") == "a\\x1b[31m\\u202e\\r\nb"
    assert format_table([("\t", "b"), ("中", "b")]) == ["  \\t  b", "  中  b"]


@FEW
@given(st.lists(TEXT.filter(lambda text: text and text == text.strip()), min_size=5))
def test_container_options_reach_the_engine_unchanged(texts: list[str]) -> None:
    """systemd reads the line, then a shell, then the engine."""
    options = tuple(f"--label={text}" for text in texts)
    unit = render_unit(spec(deployment="podman", release="quay.io/etcd:v3.6.16", container_options=options))
    start = dict(directives(unit))["ExecStart"]
    script = re.sub(r"\\(.)", r"\1", start.partition(" -c '")[2][:-1]).replace("%%", "%").replace("$$", "$")
    script = script.replace("exec /usr/bin/podman", "exec printf '%s\\0'")
    done = subprocess.run(["/bin/sh", "-c", script], env={}, capture_output=True, check=True)
    assert {*options} <= {*done.stdout.decode().split("\0")}
