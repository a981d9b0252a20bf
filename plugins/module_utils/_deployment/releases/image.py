# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install a container image into an engine, from the first source that passes verification.

The image is tagged with the desired name only after it has been verified, so that name never stays on a wrong or
incomplete image.
"""

from __future__ import annotations

import dataclasses
import json
import os
import re
import typing as t
import urllib.parse

from ..._core.address import parse_url
from ..._core.errors import InvalidInput, ReleaseError, ServiceError
from ..._core.image_name import ImageName
from ..._machine.files import read_text, reporting_os_errors, write_atomically
from ..containers import Engine
from .archive import disk_space, reports_full_disk
from .desired import OTHER_VERSION_REMEDY, SCHEME, Attempt, OnController, is_on_controller

if t.TYPE_CHECKING:
    from .download import UrlFetcher

# --- Checking whether a registry has an image, without pulling it ---

_MANIFESTS = ("vnd.oci.image.index.v1", "vnd.oci.image.manifest.v1", "vnd.docker.distribution.manifest.list.v2")
_ACCEPT_HEADER = ", ".join(f"application/{kind}+json" for kind in (*_MANIFESTS, "vnd.docker.distribution.manifest.v2"))
_HOSTS = {"docker.io": "registry-1.docker.io"}
_MAX_TOKEN_BYTES = 1 << 20


def registry_has_image(image: ImageName, fetcher: UrlFetcher, *, insecure: bool = False) -> bool | None:
    """Return whether the image registry has the image, or ``None`` if it needs a login or cannot be reached.

    The registry is asked directly, because not every engine has a command for this. Pulling is left to the engine,
    which has the logins, mirrors and certificates.

    :param insecure: connect without TLS.
    """
    path = image.repository.partition("/")[2]
    scheme, host = "http" if insecure else "https", _HOSTS.get(image.registry, image.registry)
    url = f"{scheme}://{host}/v2/{path}/manifests/{image.digest or image.tag}"
    headers = {"Accept": _ACCEPT_HEADER}
    try:
        fetcher.check_exists(url, headers=headers)
    except ReleaseError as error:
        challenge = error.details.get("challenge", "")
        if not challenge:
            return False if error.details.get("missing") else None
    else:
        return True
    try:
        token = _anonymous_token(challenge, fetcher)
    except (ReleaseError, ValueError, KeyError):
        return None
    try:
        fetcher.check_exists(url, headers={**headers, "Authorization": f"Bearer {token}"})
    except (ReleaseError, ValueError) as error:
        return False if isinstance(error, ReleaseError) and error.details.get("missing") else None
    return True


def _anonymous_token(challenge: str, fetcher: UrlFetcher) -> str:
    """Request the token that registries require even for public images, following a ``WWW-Authenticate`` header.

    :raises ReleaseError: the request fails.
    :raises KeyError: the header has no realm, or the answer has no token.
    :raises ValueError: the answer is not a JSON object.
    """
    options = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
    query = urllib.parse.urlencode({key: options[key] for key in ("service", "scope") if key in options})
    answer = json.loads(fetcher.read(f"{options['realm']}?{query}", limit=_MAX_TOKEN_BYTES))
    if not isinstance(answer, dict):
        raise ValueError("the answer is not a JSON object")
    return str(answer.get("token") or answer["access_token"])


# --- Installing an image ---

_CERTIFICATE_DIRECTORIES = {"docker": "/etc/docker/certs.d", "podman": "/etc/containers/certs.d"}
_CA_FILE = "quorum-etcd.crt"
_IMAGE_SPACE_BYTES = 150 * 10**6  # for the layers of an image, both compressed and unpacked


@dataclasses.dataclass(frozen=True)
class RegistrySettings:
    """The settings of an image registry. ``ca`` is its CA certificate, as PEM or a path. ``insecure`` turns TLS off."""

    ca: str = ""
    insecure: bool = False


@dataclasses.dataclass(frozen=True)
class DesiredImage:
    """The desired image and its sources.

    ``sources`` are image names and paths of archives, and ``timeout`` is the limit in seconds for each source.
    ``version`` is the version that the image's etcd must report, or empty to accept any version.
    """

    name: ImageName
    sources: tuple[ImageName | str, ...]
    registries: t.Mapping[str, RegistrySettings] = dataclasses.field(default_factory=dict)
    version: str = ""
    timeout: float = 300.0


@dataclasses.dataclass(frozen=True)
class InstallResult:
    """The result of ``ensure``.

    ``before`` and ``after`` are image IDs, and are empty if there is no such image. ``after`` is also empty if check
    mode would install the image. ``source`` is the source that provided the image, or would provide it in check mode.
    """

    changed: bool
    before: str = ""
    after: str = ""
    source: str = ""
    attempts: tuple[Attempt, ...] = ()


class _SourceFailed(Exception):
    """The failure of one source. The message completes a sentence that begins with the name of the source."""


def desired_image(
    *,
    name: str,
    sources: t.Sequence[str],
    registries: t.Mapping[str, t.Any] | None = None,
    version: str = "",
    timeout: float = 300.0,
) -> DesiredImage:
    """Validate the module's options and return the desired image. The default source is the image's name.

    ``registries`` maps host names to the settings ``ca`` and ``insecure``.

    :raises InvalidInput: the name, a source or a registry entry is malformed, or ``timeout`` is not positive. The
        message lists all problems.
    """
    errors: list[str] = []
    parsed: ImageName | None = None
    parsed_sources: list[ImageName | str] = []
    try:
        parsed = ImageName.parse(name)
    except ValueError as error:
        errors.append(f"name: {error}.")
    for source in sources or [name]:
        try:
            parts = parse_url(source)
            if is_on_controller(source):
                parsed_sources.append(source)
            elif parts.scheme == "file" and not parts.netloc and parts.path.startswith("/"):
                parsed_sources.append(parts.path)
            else:
                parsed_sources.append(ImageName.parse(source, tag=parsed.tag if parsed else "latest"))
        except ValueError:
            errors.append(f"sources: {source!r} is not an image name, a file:// URL or a {SCHEME}:// URL.")
    parsed_registries: dict[str, RegistrySettings] = {}
    for host, settings in (registries or {}).items():
        if not isinstance(settings, dict) or set(settings) - {"ca", "insecure"} or "/" in host:
            errors.append(f"registries: {host!r} must be a host name with the keys ca and insecure only.")
            continue
        insecure = str(settings.get("insecure", False)).lower() in ("true", "yes", "1", "on")
        parsed_registries[str(host)] = RegistrySettings(ca=str(settings.get("ca") or ""), insecure=insecure)
    if timeout <= 0:
        errors.append(f"timeout: must be greater than 0, not {timeout:g}.")
    if errors or parsed is None:
        raise InvalidInput(" ".join(errors), remedy="See the module's documentation for valid values.")
    number = re.sub(r"\Av(?=\d)", "", version)  # tags start with "v", but etcd reports its version without it
    return DesiredImage(parsed, tuple(parsed_sources), parsed_registries, number, timeout)


def ensure(desired: DesiredImage, engine: Engine, *, fetcher: UrlFetcher, check_mode: bool = False) -> InstallResult:
    """Pull or load the desired image, unless the engine already has an image of that name that passes verification.

    A pull also installs the CA certificate that is configured for its registry.

    In check mode, nothing is installed and the engine may be missing. The first source that does not certainly lack the
    image counts as a success, for which ``fetcher`` asks the registries.

    :raises ReleaseError: the engine is not installed, a registry's CA certificate cannot be installed, or all sources
        failed. In the last case, ``details["attempts"]`` has the reasons.
    :raises OnController: the next source is on the controller.
    :raises ServiceError: the engine does not answer, or does not work at all.
    """
    if not (engine.present or check_mode):
        raise ReleaseError(
            f"{engine.name} is not installed.",
            remedy="Install it, or set etcd_container_engine_install to true.",
            missing=engine.name,
        )
    before = engine.image_id(str(desired.name))
    attempts: list[Attempt] = []
    if before:
        try:
            _verify(before, desired, engine)
            return InstallResult(changed=False, before=before, after=before)
        except _SourceFailed as failure:
            attempts.append(Attempt("the existing image", ok=False, reason=str(failure)))
    for source in desired.sources:
        if isinstance(source, str) and is_on_controller(source):
            raise OnController(source)
        shown = f"file://{source}" if isinstance(source, str) else str(source)
        try:
            doubt = _check_source(source, desired, fetcher) if check_mode else ""
            image = "" if check_mode else _install(source, desired, engine)
        except _SourceFailed as failure:
            attempts.append(Attempt(shown, ok=False, reason=str(failure)))
            continue
        attempts.append(Attempt(shown, ok=True, reason=doubt))
        return InstallResult(changed=True, before=before, after=image, source=shown, attempts=tuple(attempts))
    reasons = "; ".join(f"{attempt.source} {attempt.reason}" for attempt in attempts)
    message = f"No source provided the image {desired.name}: {reasons}."
    remedy = f"Fix one of these sources, or set another source in etcd_image_sources. {OTHER_VERSION_REMEDY}"
    if reports_full_disk(reasons):
        message = (
            f"A disk is full: {disk_space(engine.storage_directory() or '/', needed=_IMAGE_SPACE_BYTES)}. {message}"
        )
        remedy = f"Free disk space, for example with `{engine.name} image prune`."
    else:
        engine_error = "" if check_mode else engine.find_daemon_error()
        if engine_error:
            raise ServiceError(f"{engine.name} does not work: {engine_error}.", remedy=engine.repair_advice)
    raise ReleaseError(message, remedy=remedy, attempts=[attempt._asdict() for attempt in attempts])


def _install(source: ImageName | str, desired: DesiredImage, engine: Engine) -> str:
    """Load or pull the image from one source, verify it, and tag it with the desired name. Return the image ID.

    A string ``source`` is the path of an archive.
    """
    name = str(desired.name)
    before = engine.image_id(name)
    image = _load(source, desired, engine) if isinstance(source, str) else _pull(source, desired, engine)
    try:
        _verify(image, desired, engine)
    except _SourceFailed:
        if not before and engine.image_id(name):  # the rejected image arrived under the desired name
            engine.call("image", "rm", desired.name.tagged)
        raise
    _tag(image, desired.name, engine)
    return image


def _check_source(source: ImageName | str, desired: DesiredImage, fetcher: UrlFetcher) -> str:
    """Raise ``_SourceFailed`` if the archive ``source`` does not exist, or the registry reports the image as missing.

    :returns: the reason why the source could not be checked, or an empty string if the source exists.
    """
    if isinstance(source, str):
        if not os.path.isfile(source):
            raise _SourceFailed("does not exist")
        return ""
    insecure = desired.registries.get(source.registry, RegistrySettings()).insecure
    has_image = registry_has_image(_with_desired_digest(source, desired), fetcher, insecure=insecure)
    if has_image is None:
        return "was not checked, because its registry needs a login or cannot be reached"
    if not has_image:
        raise _SourceFailed("does not exist in its registry")
    return ""


def _with_desired_digest(source: ImageName, desired: DesiredImage) -> ImageName:
    """Return the source's image name with the digest of the desired image, unless the source has its own digest."""
    return source if source.digest else source._replace(digest=desired.name.digest)


def _call_engine(desired: DesiredImage, engine: Engine, *words: str) -> tuple[int, str, str]:
    """Call the engine with the timeout for one source, and return its exit code, stdout and stderr.

    A timeout raises ``_SourceFailed``, so that the next source is tried.
    """
    try:
        return engine.call(*words, timeout=desired.timeout)
    except ServiceError as error:
        raise _SourceFailed(f"timed out after {desired.timeout:g} s") from error


def _load(path: str, desired: DesiredImage, engine: Engine) -> str:
    """Load an archive in the format of ``docker save`` into the engine, and return the ID of its only image.

    The image may have several tags, which the engine reports on separate lines or as a comma-separated list.
    """
    if not os.path.isfile(path):
        raise _SourceFailed("does not exist")
    code, out, problem = _call_engine(desired, engine, "load", f"--input={path}")
    if code:
        raise _SourceFailed(f"cannot be loaded ({_extract_reason(problem or out)})")
    loaded = re.findall(r"^Loaded image(?:\(s\)| ID)?: *(\S+)\s*$", out, re.MULTILINE)
    images = list({engine.image_id(name) for names in loaded for name in names.split(",") if name})
    if len(images) != 1 or not images[0]:
        raise _SourceFailed(f"contains {len(images)} images instead of one")
    return images[0]


def _pull(source: ImageName, desired: DesiredImage, engine: Engine) -> str:
    """Install the registry's CA certificate if one is configured, pull the image, and return the image ID."""
    source = _with_desired_digest(source, desired)
    registry = desired.registries.get(source.registry, RegistrySettings())
    if registry.ca:
        install_registry_ca(source.registry, registry.ca, _CERTIFICATE_DIRECTORIES[engine.name])
    options = ["--tls-verify=false"] if registry.insecure and engine.name == "podman" else []
    code, out, problem = _call_engine(desired, engine, "pull", "--quiet", *options, source.pullable)
    if code:
        raise _SourceFailed(_pull_failure(problem or out, source, registry, engine))
    image = engine.pulled_image_id(source)
    if not image:
        raise _SourceFailed(f"was pulled, but {engine.name} does not have it")
    return image


def _pull_failure(problem: str, source: ImageName, registry: RegistrySettings, engine: Engine) -> str:
    """Describe a failed pull in a phrase that follows the source's name, such as ``cannot be pulled (REASON)``.

    ``problem`` is the engine's output.
    """
    text = _extract_reason(problem)
    if engine.name == "docker" and "server gave HTTP response to HTTPS client" in problem:
        how = f'"insecure-registries": ["{source.registry}"] in /etc/docker/daemon.json, then systemctl reload docker'
        text = f"has no TLS, which must be allowed in Docker's configuration: {how}"
        return text if registry.insecure else f"{text} ({_extract_reason(problem)})"
    return f"cannot be pulled ({text})"


def _verify(image: str, desired: DesiredImage, engine: Engine) -> None:
    """Raise ``_SourceFailed`` unless the image has the desired digest and etcd version, where these are specified."""
    if desired.name.digest and desired.name.digest not in engine.digests(image):
        raise _SourceFailed(f"does not have the digest {desired.name.digest}")
    if not desired.version:
        return
    version, problem = engine.read_etcd_version(image)
    if not version:
        raise _SourceFailed(f"has no etcd in its PATH that runs on this machine ({_extract_reason(problem)})")
    if version != desired.version:
        raise _SourceFailed(f"contains etcd {version}, not {desired.version}")


def _tag(image: str, name: ImageName, engine: Engine) -> None:
    """Tag an image with ``name``, without its digest."""
    code, out, problem = engine.call("tag", image, name.tagged)
    if code:
        raise _SourceFailed(f"cannot be tagged as {name.tagged} ({_extract_reason(problem or out)})")


def install_registry_ca(registry: str, ca: str, directory: str) -> None:
    """Install the CA certificate of an image registry in an engine's certificate ``directory``.

    The engine reads that directory for each pull. ``ca`` is PEM content or the path of a file.

    :raises ReleaseError: the certificate cannot be read or written, or is not ASCII.
    """
    path = os.path.join(directory, registry, _CA_FILE)
    try:
        if "-----BEGIN " not in ca:
            with open(ca, encoding="ascii") as stream:
                ca = stream.read()
        text = ca.rstrip("\n") + "\n"
        text.encode("ascii")  # reject non-ASCII content now, as reading it from a file would
    except (OSError, UnicodeError) as error:
        raise ReleaseError(
            f"The CA certificate of {registry} cannot be installed: {error}.",
            remedy="Set the registry's ca to a certificate in PEM format, or to the path of a file on the host.",
        ) from error
    if read_text(path) != text:
        with reporting_os_errors(path, "written", ReleaseError):
            os.makedirs(os.path.dirname(path), mode=0o755, exist_ok=True)
            write_atomically(path, text, 0o644)


def _extract_reason(text: str) -> str:
    """Return the line of an engine's output about a full disk, or else the last line, without its error prefix."""
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    last = next(filter(reports_full_disk, lines), lines[-1] if lines else "no reason given")
    return re.sub(r"^(Error: |Error response from daemon: )+", "", last).rstrip(".,")
