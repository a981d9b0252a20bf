# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out which etcd releases a host could install, with the modules ``release`` and ``image`` in check mode."""

from __future__ import annotations

import posixpath
import typing as t

from ..module_utils._core.choices import CONTAINER_ENGINES
from ..module_utils._core.errors import InvalidInput
from ..module_utils._core.image_name import ImageName
from ..module_utils._deployment.releases.desired import GO
from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.transfer import CopyingAction
from ..plugin_utils._desired.releases.etcd_releases import DEFAULT_RELEASE
from ..plugin_utils._desired.releases.fallback import (
    AVAILABLE,
    MISSING,
    UNKNOWN,
    choose_release,
    describe_fallback,
    next_to_look_for,
)
from .release import with_checksums, with_separate_passwords


class ActionModule(CopyingAction):
    """An action that looks for releases, and installs nothing."""

    def act(self, options: Result, variables: Result) -> Result:
        """Return the availability of each release, or choose the release of a new proxy.

        :raises InvalidInput: the task is not in check mode, in which case the modules would install the releases.
        """
        if not self._task.check_mode:
            raise InvalidInput("The task needs check_mode: true.")
        if options["releases"] is None:
            return self._choose_default_release(options, variables)
        return {"changed": False, "availability": self._look_for(options["releases"], options, variables)}

    def _choose_default_release(self, options: Result, variables: Result) -> Result:
        """Return the default release or its fallback in ``version``, with a warning for a fallback."""
        availability: dict[str, str] = {}
        answers = {variables["inventory_hostname"]: availability}
        while candidate := next_to_look_for(DEFAULT_RELEASE.line, answers):
            path = posixpath.join(options["release_dir"], str(candidate))
            release = {"version": str(candidate), "release": path, "sources": options["sources"]}
            availability.update(self._look_for([release], options, variables))
        chosen = choose_release(DEFAULT_RELEASE.line, answers)
        result = {"changed": False, "availability": availability, "version": str(chosen)}
        if chosen != DEFAULT_RELEASE:
            remedy = f"Make sure that the sources have {DEFAULT_RELEASE}, and set proxy_version to {DEFAULT_RELEASE}."
            result["warnings"] = [f"The new proxy gets {describe_fallback(chosen, answers)}. {remedy}"]
        return result

    def _look_for(self, releases: t.Sequence[Result], options: Result, variables: Result) -> dict[str, str]:
        """Return the availability of the releases by version."""
        is_image = options["deployment"] in CONTAINER_ENGINES
        self.module = "image" if is_image else "release"
        build_options = _image_options if is_image else _release_options
        availability = {}
        for release in releases:
            result = super().act(build_options(release, options), variables)
            availability[release["version"]] = judge_availability(result, release, is_image=is_image)
            if _needs_build(result):
                show(
                    f"{variables['inventory_hostname']}: etcd {release['version']} must be built from source, "
                    "which takes a few minutes"
                )
        return availability


def _needs_build(result: Result) -> bool:
    """Return whether the module ``release`` would build the release, according to its result in check mode."""
    return any(attempt.get("ok") and attempt.get("source") == GO for attempt in result.get("attempts") or ())


def _release_options(release: Result, options: Result) -> Result:
    """Return the options of the module ``release``."""
    shared = {name: options[name] for name in ("checksums", "cache", "passwords_from") if options[name]}
    own = {"version": release["version"], "dest": release["release"], "sources": release["sources"]}
    return with_checksums(with_separate_passwords({**shared, **own}))


def _image_options(release: Result, options: Result) -> Result:
    """Return the options of the module ``image``."""
    own = {"version": release["version"], "name": release["release"], "sources": release["sources"]}
    return {"engine": options["deployment"], "registries": options["registries"], **own}


def judge_availability(result: Result, release: Result, *, is_image: bool) -> str:
    """Convert a module's result in check mode to ``AVAILABLE``, ``MISSING`` or ``UNKNOWN``.

    Check mode does not open an image or an archive, so only its name can show which version it contains.
    """
    tagged_version = ImageName.parse(release["release"]).version if is_image else ""
    if result.get("failed") or tagged_version not in ("", release["version"]):
        return MISSING
    if not result.get("changed"):
        return AVAILABLE
    # A file on the controller has no attempt.
    attempt = (result.get("attempts") or [{"source": result.get("source")}])[-1]
    source = str(attempt.get("source"))
    if is_image:
        names_version = release["version"] in source and release["version"] in release["release"]
        return AVAILABLE if names_version and not attempt.get("reason") else UNKNOWN
    is_other_archive = source.endswith(".tar.gz") and release["version"] not in source
    return MISSING if is_other_archive else AVAILABLE
