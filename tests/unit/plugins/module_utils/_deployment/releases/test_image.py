# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, ReleaseError, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import CALL_TIMEOUT_SECONDS, Engine
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases import image as _image
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.download import UrlFetcher
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.image import (
    InstallResult,
    desired_image,
    ensure,
    install_registry_ca,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NAME = "gcr.io/etcd-development/etcd:v3.6.16"
RIGHT, OLD = "sha256:" + "75" * 32, "sha256:" + "5f" * 32
DIGEST = "sha256:" + "a8" * 32
PEM = "-----BEGIN CERTIFICATE-----\nx\n-----END CERTIFICATE-----"


class Fake(Engine):
    """An engine, and the registries and archives that it reaches: what is there by name, as ID."""

    def __init__(self, name: str = "podman", remote: dict[str, str] | None = None) -> None:
        super().__init__(name, lambda *_args, **_options: (1, "", ""))
        self.remote = remote or {}
        self.names: dict[str, str] = {}
        self.versions = {RIGHT: "3.6.16", OLD: "3.6.14"}
        self.calls: list[tuple[str, ...]] = []
        self.limits: dict[str, float] = {}
        self.there = True
        self.daemon_error = ""

    @property
    def present(self) -> bool:
        return self.there

    def call(self, *words: str, timeout: float = CALL_TIMEOUT_SECONDS) -> tuple[int, str, str]:
        self.calls.append(words)
        self.limits[words[0]] = timeout
        if words[0] == "info":
            return 0, f"{self.remote['info']}\n", ""
        if words[0] == "image":
            del self.names[words[-1]]
            return 0, "", ""
        if words[0] == "tag":
            self.names[words[2]] = words[1]
            return 0, "", ""
        source = words[-1].partition("=")[2] if words[0] == "load" else words[-1]
        found = self.remote.get(source, "Error: dial tcp: no route to host")
        if found == "slow":
            raise ServiceError(f"{words[0]} did not answer within {timeout:g} s.")
        if not found.startswith("sha256:"):
            return 125, "", f"Trying...\n{found}\n"
        self.names[source] = found
        return 0, (f"Loaded image: {source}\n" if words[0] == "load" else ""), ""

    def find_daemon_error(self) -> str:
        return self.daemon_error

    def image_id(self, name: str) -> str:
        return self.names.get(name.partition("@")[0] if "@" in name else name, "")

    def pulled_image_id(self, name: t.Any) -> str:
        return self.names.get(name.pullable, "")

    def digests(self, image: str) -> tuple[str, ...]:
        return (DIGEST,) if image == RIGHT and self.name == "podman" else ()

    def read_etcd_version(self, image: str) -> tuple[str, str]:
        return self.versions.get(image, ""), "Error: crun: setrlimit: not permitted"


class Registries(UrlFetcher):
    """Only those without TLS can be reached, and have these images."""

    def __init__(self, images: t.Sequence[str]) -> None:
        self.images = images

    def read(self, url: str, *, limit: int) -> bytes:
        raise AssertionError(url)

    def check_exists(self, url: str, *, headers: dict[str, str] | None = None) -> None:
        name = url.partition("://")[2].replace("/v2/", "/").replace("/manifests/", ":")
        if name not in self.images:
            raise ReleaseError("no answer", missing=url.startswith("http:"))


def reconcile(
    engine: Fake,
    *sources: str,
    name: str = NAME,
    check_mode: bool = False,
    images: t.Sequence[str] = (),
    **options: t.Any,
) -> InstallResult:
    desired = desired_image(name=name, sources=sources, version=options.pop("version", "3.6.16"), **options)
    return ensure(desired, engine, fetcher=Registries(images), check_mode=check_mode)


def test_first_working_source_is_used() -> None:
    engine = Fake(remote={"mirror:5000/etcd:v3.6.16": RIGHT, "quay.io/coreos/etcd:v3.6.16": RIGHT})
    outcome = reconcile(engine, NAME, "mirror:5000/etcd", "quay.io/coreos/etcd:v3.6.16")
    assert (outcome.changed, outcome.after, outcome.source) == (True, RIGHT, "mirror:5000/etcd:v3.6.16")
    assert engine.names[NAME] == RIGHT
    assert [(attempt.source, attempt.ok) for attempt in outcome.attempts] == [
        (NAME, False),
        ("mirror:5000/etcd:v3.6.16", True),
    ]
    for version in ("3.6.16", "v3.6.16"):
        again = reconcile(engine, NAME, version=version)
        assert (again.changed, again.before, again.attempts) == (False, RIGHT, ())


@pytest.mark.parametrize("check_mode", [False, True])
def test_image_with_another_version_is_replaced(check_mode: bool) -> None:
    engine = Fake(remote={NAME: RIGHT})
    engine.names[NAME] = OLD
    outcome = reconcile(engine, check_mode=check_mode)
    assert (outcome.changed, outcome.before) == (True, OLD)
    assert engine.names[NAME] == (OLD if check_mode else RIGHT)
    engine = Fake()
    engine.names[NAME] = OLD
    if not check_mode:
        with pytest.raises(ReleaseError, match=r"3\.6\.14.*3\.6\.16; .*pulled"):
            reconcile(engine)


def test_all_failures_are_reported() -> None:
    engine = Fake(remote={"a.example/etcd:v3.6.16": OLD, "b.example/etcd:v3.6.16": "slow", "c.example/etcd:v1": RIGHT})
    engine.versions[RIGHT] = ""
    with pytest.raises(ReleaseError) as caught:
        reconcile(
            engine, NAME, "a.example/etcd", "b.example/etcd", "c.example/etcd:v1", "file:///no/such.tar", timeout=7
        )
    assert caught.value.message == (
        f"No source provided the image {NAME}: "
        f"{NAME} cannot be pulled (dial tcp: no route to host); "
        "a.example/etcd:v3.6.16 contains etcd 3.6.14, not 3.6.16; "
        "b.example/etcd:v3.6.16 timed out after 7 s; "
        "c.example/etcd:v1 has no etcd in its PATH that runs on this machine (crun: setrlimit: not permitted); "
        "file:///no/such.tar does not exist."
    )
    assert len(caught.value.details["attempts"]) == 5
    assert NAME not in engine.names


def test_the_sources_are_not_blamed_for_a_stopped_daemon() -> None:
    engine = Fake("docker")
    engine.daemon_error = "Cannot connect to the Docker daemon"

    def restart_docker() -> InstallResult:
        engine.daemon_error, engine.names = "", {NAME: RIGHT}
        return reconcile(engine, NAME)

    tried(lambda: reconcile(engine, NAME), restart_docker, mentions=["systemctl restart docker"])


def test_a_refused_image_does_not_keep_its_name() -> None:
    """The next run would take it for the right one."""
    engine = Fake(remote={NAME: OLD})
    with pytest.raises(ReleaseError):
        reconcile(engine)
    assert NAME not in engine.names


def test_full_disk_is_reported_with_the_engines_storage(tmp_path: Path) -> None:
    """Podman tries an archive in several formats, and the last one has nothing to do with it."""
    archive = tmp_path / "etcd.tar"
    archive.write_bytes(b"")
    output = "Error: no format fits:\n * docker-archive: write /etcd: no space left on device\n * dir: not a directory"
    engine = Fake(remote={str(archive): output, "info": str(tmp_path)})
    with pytest.raises(ReleaseError) as caught:
        reconcile(engine, f"file://{archive}")
    assert caught.value.message.startswith(f"A disk is full: {tmp_path} has ")
    assert mentions(caught.value.message, f"file://{archive}", "write /etcd")

    def free_space() -> None:
        engine.remote[str(archive)] = RIGHT
        reconcile(engine, f"file://{archive}")

    tried(
        lambda: reconcile(engine, f"file://{archive}"),
        free_space,
        mentions=["podman image prune"],
    )


def test_one_source_is_enough() -> None:
    tried(
        lambda: reconcile(Fake(remote={"mirror:5000/etcd:v3.6.16": RIGHT})),
        lambda: reconcile(Fake(remote={NAME: RIGHT})),
        lambda: reconcile(Fake(remote={"mirror:5000/etcd:v3.6.16": RIGHT}), "mirror:5000/etcd"),
        mentions=["etcd_image_sources"],
    )


def test_load_an_archive(tmp_path: Path) -> None:
    archive = tmp_path / "etcd.tar"
    archive.write_bytes(b"")
    engine = Fake(remote={str(archive): RIGHT})
    assert reconcile(engine, f"file://{archive}").source == f"file://{archive}"
    assert engine.names[NAME] == RIGHT
    engine = Fake(remote={str(archive): "Error: broken"})
    with pytest.raises(ReleaseError, match=r"cannot be loaded \(broken\)"):
        reconcile(engine, f"file://{archive}")


@pytest.mark.parametrize(
    "output",
    ["Loaded image: etcd:a\nLoaded image: etcd:b\n", "Loaded image(s): etcd:a,etcd:b\n"],
    ids=["lines", "list"],
)
def test_an_archive_may_have_several_tags_of_one_image(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, output: str
) -> None:
    archive = tmp_path / "etcd.tar"
    archive.write_bytes(b"")
    engine = Fake()
    call = engine.call
    monkeypatch.setattr(
        engine, "call", lambda *words, **_options: (0, output, "") if words[0] == "load" else call(*words)
    )
    engine.names = {"etcd:a": RIGHT, "etcd:b": RIGHT}
    assert reconcile(engine, f"file://{archive}").after == RIGHT
    engine.names = {"etcd:a": RIGHT, "etcd:b": OLD}
    with pytest.raises(ReleaseError, match="contains 2 images instead of one"):
        reconcile(engine, f"file://{archive}")


def test_timeout_applies_to_each_source(tmp_path: Path) -> None:
    archive = tmp_path / "etcd.tar"
    archive.write_bytes(b"")
    engine = Fake(remote={str(archive): "slow", NAME: RIGHT})
    outcome = reconcile(engine, f"file://{archive}", NAME, timeout=7)
    assert outcome.attempts[0].reason == "timed out after 7 s"
    assert (outcome.after, engine.limits) == (RIGHT, {"load": 7, "pull": 7, "tag": CALL_TIMEOUT_SECONDS})


def test_engine_that_times_out_is_not_a_failure_of_a_source(monkeypatch: pytest.MonkeyPatch) -> None:
    engine = Engine("podman", lambda *_args, **_options: (124, "", ""))
    monkeypatch.setattr("shutil.which", lambda name: name)
    desired = desired_image(name=NAME, sources=[])
    with pytest.raises(ServiceError, match=r"`podman image inspect .*` timed out after 30 s"):
        ensure(desired, engine, fetcher=Registries(()))


def test_pinned_image_is_pulled_by_digest() -> None:
    engine = Fake(remote={f"mirror.example/etcd@{DIGEST}": RIGHT})
    outcome = reconcile(engine, "mirror.example/etcd", name=f"{NAME}@{DIGEST}")
    assert outcome.after == RIGHT
    assert engine.calls == [
        ("pull", "--quiet", f"mirror.example/etcd@{DIGEST}"),
        ("tag", RIGHT, NAME),
    ]


def test_archive_is_rejected_for_a_pinned_image(tmp_path: Path) -> None:
    archive = tmp_path / "etcd.tar"
    archive.write_bytes(b"")
    engine = Fake("docker", remote={str(archive): RIGHT})
    with pytest.raises(ReleaseError, match=f"file://{archive} .*{DIGEST}"):
        reconcile(engine, f"file://{archive}", name=f"{NAME}@{DIGEST}")


PLAIN: dict[str, t.Any] = {"registries": {"mirror:5000": {"insecure": True}}, "check_mode": True}


@pytest.mark.parametrize("there", [True, False])
def test_check_mode_finds_a_source_and_fetches_nothing(there: bool) -> None:
    engine = Fake(remote={"mirror:5000/etcd:v3.6.16": RIGHT})
    engine.there = there
    found = reconcile(engine, "file:///no.tar", "mirror:5000/etcd", NAME, images=["mirror:5000/etcd:v3.6.16"], **PLAIN)
    assert (found.changed, found.after, found.source) == (True, "", "mirror:5000/etcd:v3.6.16")
    assert engine.calls == []


def test_check_mode_fails_if_no_source_has_the_image() -> None:
    with pytest.raises(ReleaseError, match=r"file:///no\.tar .*; mirror:5000/etcd:v3\.6\.16 .*registry"):
        reconcile(Fake(), "file:///no.tar", "mirror:5000/etcd", images=["mirror:5000/etcd:v3.6.14"], **PLAIN)


def test_check_mode_accepts_registries_that_need_a_login() -> None:
    assert reconcile(Fake(), "mirror:5000/etcd", NAME, **PLAIN).source == NAME


def test_engine_is_not_installed() -> None:
    engine = Fake()
    engine.there = False
    with pytest.raises(ReleaseError, match="podman is not installed") as caught:
        reconcile(engine)
    assert caught.value.details["missing"] == "podman", "with etcd_container_engine_install, the role installs it"

    def install() -> InstallResult:
        engine.there = True
        engine.remote[NAME] = RIGHT
        return reconcile(engine)

    tried(
        lambda: reconcile(engine),
        install,
        mentions=["etcd_container_engine_install"],
    )


def test_registries_without_tls_work_with_podman_and_need_a_docker_setting() -> None:
    registries = {"10.0.0.1:5000": {"insecure": "true"}}
    engine = Fake("podman", {"10.0.0.1:5000/etcd:v3.6.16": RIGHT})
    reconcile(engine, "10.0.0.1:5000/etcd", registries=registries)
    assert engine.calls[0] == ("pull", "--quiet", "--tls-verify=false", "10.0.0.1:5000/etcd:v3.6.16")
    problem = "http: server gave HTTP response to HTTPS client"
    engine = Fake("docker", {"10.0.0.1:5000/etcd:v3.6.16": problem})
    with pytest.raises(ReleaseError, match=r'"insecure-registries": \["10.0.0.1:5000"\] in /etc/docker/daemon.json'):
        reconcile(engine, "10.0.0.1:5000/etcd", registries=registries)


def test_the_ca_of_a_registry_is_installed_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_image, "_CERTIFICATE_DIRECTORIES", {"docker": str(tmp_path)})
    engine = Fake("docker", {"r.example:5000/etcd:v3.6.16": RIGHT})
    reconcile(engine, "r.example:5000/etcd", registries={"r.example:5000": {"ca": PEM}})
    written = tmp_path / "r.example:5000" / "quorum-etcd.crt"
    assert written.read_text() == PEM + "\n"
    assert oct(written.stat().st_mode & 0o777) == "0o644"
    file = tmp_path / "ca.pem"
    file.write_text(PEM + "\n")
    before = written.stat().st_ino
    install_registry_ca("r.example:5000", str(file), str(tmp_path))
    assert written.stat().st_ino == before, "it is not written again"
    tried(
        lambda: install_registry_ca("r.example:5000", str(tmp_path / "none.pem"), str(tmp_path)),
        lambda: install_registry_ca("r.example:5000", PEM, str(tmp_path)),
        lambda: install_registry_ca("r.example:5000", str(file), str(tmp_path)),
    )
    with pytest.raises(ReleaseError, match="Not a directory"):
        install_registry_ca("r.example:5000", PEM, str(file))
    with pytest.raises(ReleaseError, match="cannot be installed"):
        install_registry_ca("r.example:5000", f"{PEM}\n# über", str(tmp_path))
    assert [path.name for path in written.parent.iterdir()] == [written.name]
    assert written.read_text() == PEM + "\n"


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ({"name": "Etcd"}, "name: 'Etcd'"),
        ({"sources": ["https://a/b"]}, "sources: 'https://a/b'"),
        ({"sources": ["http://[::1/etcd"]}, "sources: 'http://[::1/etcd'"),
        ({"sources": ["file://host/a"]}, "sources: 'file://host/a'"),
        ({"registries": {"a": {"tls": False}}}, "registries: 'a'"),
        ({"registries": {"a/b": {}}}, "registries: 'a/b'"),
        ({"timeout": 0}, "timeout: "),
    ],
)
def test_invalid_image_options_are_refused(options: dict[str, t.Any], said: str) -> None:
    with pytest.raises(InvalidInput, match=re.escape(said)):
        desired_image(**{"name": NAME, "sources": [], **options})
    valid: dict[str, t.Any] = {
        "name": NAME,
        "sources": ["file:///a"],
        "registries": {"a": {"insecure": True}},
        "timeout": 1,
    }
    tried(
        lambda: desired_image(**{"name": NAME, "sources": [], **options}),
        lambda: desired_image(**{"name": NAME, "sources": [], **{name: valid[name] for name in options}}),
    )
