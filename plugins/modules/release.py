#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: release
short_description: Install an etcd release
version_added: 0.1.0
description:
  - Installs C(etcd), C(etcdctl) and, from 3.5 on, C(etcdutl) of one version into a separate directory, from the first
    source that provides them.
  - Verifies the SHA-256 checksum of every archive before unpacking it. If the checksum does not match, the next source
    is tried.
  - Creates the directory atomically, by a rename. An existing release is verified by the SHA-256 checksum of each
    binary, without contacting a source. If the release is incomplete or was changed, it is replaced.
  - Concurrent runs for the same directory are safe.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._background
attributes:
  check_mode:
    support: full
    details:
      - Checks whether the sources have the release, without downloading it. Fails if none of them does.
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  version:
    description: The exact version, such as V(3.6.18).
    type: str
    required: true
  dest:
    description:
      - The directory of the release, such as V(/opt/etcd/3.6.18). Missing parent directories are created.
      - If the directory contains anything other than a release, the module fails without changing it.
    type: path
    required: true
  owner:
    description:
      - The user of the etcd service. If the parent directory of O(dest) belongs to this user, its owner is changed to
        root before a release is installed.
      - If any other user can change that directory, the module fails.
    type: str
    default: etcd
    version_added: 1.1.0
  sources:
    description:
      - The sources to try, in this order.
      - An C(http), C(https) or C(file) URL is the base URL of a mirror with the layout of the upstream releases,
        C(URL/v3.6.18/etcd-v3.6.18-linux-amd64.tar.gz), or the URL of the archive itself.
      - A C(controller) URL, such as V(controller:///srv/etcd), is a directory with archives or a mirror on the
        controller. The archive is copied to the host if it is needed.
      - V(go) builds the release from the Go module proxy (environment variable E(GOPROXY)). This requires etcd 3.5.0 or
        newer. An installed Go is used if it is new enough. If not, a toolchain is downloaded from the proxy for this
        build only.
    type: list
    elements: str
    default:
      - https://github.com/etcd-io/etcd/releases/download
      - https://storage.googleapis.com/etcd
  passwords_from:
    description:
      - URLs that contain the passwords for the O(sources) whose password is V(********).
      - The action plugin moves passwords from O(sources) to this option, so that they are not logged. You do not need
        to set it.
    type: list
    elements: str
    version_added: 1.1.0
  checksums:
    description:
      - The SHA-256 checksums of archives, keyed by version and architecture.
      - The module looks for a checksum in this option first, then in the upstream checksums that the collection
        includes, and then in the file C(SHA256SUMS) next to the archive. An archive without a known checksum is never
        used.
      - An C(http) source is only used if this option or the collection has the checksum. Otherwise, an C(https) source
        other than etcd's own locations causes a warning.
      - Builds with V(go) are verified by Go's checksum database instead.
    type: dict
  arch:
    description:
      - The architecture, as in the names of the upstream archives, such as V(amd64). Defaults to the architecture of
        the host.
    type: str
  timeout:
    description:
      - Seconds to wait for a source's response, and for more data during a download.
      - Does not limit the total time of a download or build.
    type: float
    default: 10
  cache:
    description:
      - A directory in which downloaded and built archives are kept. It is tried before the O(sources).
      - The cache has the layout of a mirror, so you can serve it as a mirror. Builds are kept in the subdirectory
        C(go), and are only used if V(go) is one of the O(sources).
    type: path
  internal:
    description:
      - Details of a plan, from the role P(quorum.etcd.etcd#role). Do not set this option, because its content can
        change in any release.
    type: dict
    default: {}
    version_added: 2.0.0
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - name: etcd releases
    description: The upstream releases.
    link: https://github.com/etcd-io/etcd/releases
"""

EXAMPLES = r"""
- name: Install a release from upstream
  quorum.etcd.release:
    version: 3.6.18
    dest: /opt/etcd/3.6.18

- name: Install a release from a mirror, or build it if the mirror is not available
  quorum.etcd.release:
    version: 3.6.18
    dest: /opt/etcd/3.6.18
    sources:
      - https://mirror.example.com/etcd
      - go

- name: Install a release from a directory on the host, with a custom checksum
  quorum.etcd.release:
    version: 3.6.18
    dest: /opt/etcd/3.6.18
    sources:
      - file:///srv/etcd
    checksums:
      3.6.18:
        amd64: "{{ etcd_sha256 }}"
"""

RETURN = r"""
version:
  description: The version.
  returned: success
  type: str
  sample: 3.6.18
dest:
  description: The directory of the release.
  returned: success
  type: str
  sample: /opt/etcd/3.6.18
arch:
  description: The architecture.
  returned: success
  type: str
  sample: amd64
binaries:
  description: The path of each binary, keyed by name. C(etcdutl) exists from etcd 3.5 on.
  returned: success
  type: dict
  sample:
    etcd: /opt/etcd/3.6.18/etcd
    etcdctl: /opt/etcd/3.6.18/etcdctl
    etcdutl: /opt/etcd/3.6.18/etcdutl
source:
  description:
    - The source of the installed release, V(go) if it was built.
    - Empty in check mode if the release is not installed yet. The last item of RV(attempts) then names the source.
  returned: success
  type: str
  sample: https://storage.googleapis.com/etcd
checksum:
  description: The SHA-256 checksum of the release's archive. Empty if there was no archive.
  returned: success
  type: str
  sample: ffe840ff9295808e88cce2794a18a5ac87f12a5203c8314d0bf6aa119b41bac5
attempts:
  description: The sources that were tried, in order. Empty if the release was already installed.
  returned: success, and failure if sources were tried
  type: list
  elements: dict
  contains:
    source:
      description: The source, without the user name and password of its URL.
      type: str
      sample: https://github.com/etcd-io/etcd/releases/download
    ok:
      description: Whether the source provided the release.
      type: bool
      sample: false
    reason:
      description: The reason why the source did not provide the release.
      type: str
      sample: SHA256SUMS timed out after 10 s
waiting:
  description: Whether the work continues in the background, see O(return_after).
  returned: after O(return_after) seconds
  type: bool
  version_added: 1.1.0
  sample: true
job:
  description: The ID of the background job. Pass it as O(job) in the next call.
  returned: after O(return_after) seconds
  type: str
  version_added: 1.1.0
  sample: quorum.etcd-5f2d1c3b9a5e2468
progress:
  description: A description of the job's progress.
  returned: after O(return_after) seconds
  type: str
  version_added: 1.1.0
  sample: installs etcd 3.6.18, 12.0 MiB so far
internal:
  description: Details for the role P(quorum.etcd.etcd#role), which can change in any release.
  returned: success, if O(internal) is set
  type: dict
  version_added: 2.0.0
  sample: {}
closed:
  description: RV(quorum.etcd.peer_ports#module:closed), if O(internal) has asked the module to test the ports first.
  returned: failure of that test
  type: dict
  version_added: 3.0.0
  sample: {"etcd3": "timed out"}
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Set dest to a directory without other files.
"""

import functools
import os
import re
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.model import RunCommand, dataclass_from_mapping
from ..module_utils._core.url_passwords import with_password
from ..module_utils._deployment.releases.desired import (
    UPSTREAM,
    DesiredRelease,
    binary_names,
    desired_release,
    password_masks,
)
from ..module_utils._deployment.releases.download import UrlFetcher
from ..module_utils._deployment.releases.go_build import GoBuilder
from ..module_utils._deployment.releases.release import InstallResult, Release, describe_progress, ensure
from ..module_utils._deployment.releases.sources import NOT_CACHED
from ..module_utils._module_support.argspec import ArgumentSpec, diff_entry, run_module
from ..module_utils._module_support.background import OPTIONS, run_in_background
from ..module_utils._module_support.compat import mask


def argument_spec() -> ArgumentSpec:
    """Return the options for the download and the background job."""
    own = {
        "version": {"type": "str", "required": True},
        "dest": {"type": "path", "required": True},
        "owner": {"type": "str", "default": "etcd"},
        "sources": {"type": "list", "elements": "str", "default": list(UPSTREAM)},
        "passwords_from": {"type": "list", "elements": "str", "no_log": True},
        "checksums": {"type": "dict"},
        "arch": {"type": "str"},
        "timeout": {"type": "float", "default": 10},
        "cache": {"type": "path"},
        "internal": {"type": "dict", "default": {}},
        **OPTIONS,
    }
    return ArgumentSpec(own)


def _diff_side(release: Release | None) -> dict[str, t.Any]:
    """Return the version and the file names of a release, as one side of the diff."""
    if release is None:
        return {"version": "", "files": []}
    return {"version": release.version, "files": sorted(release.files)}


def _build_result(desired: DesiredRelease, outcome: InstallResult) -> dict[str, t.Any]:
    """Build the module's result from the outcome of the installation."""
    names, before = binary_names(desired.version), _diff_side(outcome.before)
    after = {"version": str(desired.version), "files": sorted(names)} if outcome.changed else before
    return {
        "changed": outcome.changed,
        "version": str(desired.version),
        "dest": desired.dest,
        "arch": desired.arch,
        "binaries": {name: os.path.join(desired.dest, name) for name in names},
        "source": outcome.after.source if outcome.after else "",
        "checksum": outcome.after.checksum if outcome.after else "",
        "attempts": [attempt._asdict() for attempt in outcome.attempts],
        "diff": diff_entry(desired.dest, before, after),
    }


def _source_warnings(desired: DesiredRelease, outcome: InstallResult) -> list[str]:
    """Return a warning for each source that failed."""
    cache = desired.cache
    return [
        f"{attempt.source} did not provide etcd {desired.version}: {attempt.reason}."
        for attempt in outcome.attempts
        if not (attempt.ok or (attempt.source == cache and attempt.reason.startswith(NOT_CACHED)))
    ]


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Install the release unless it is installed, and return the result or the progress of the background job."""
    known_urls = module.params["passwords_from"] or ()
    params = {**module.params, "sources": [with_password(url, known_urls) for url in module.params["sources"]]}
    mask(module, password_masks([*params["sources"], *re.split("[,|]", os.environ.get("GOPROXY", ""))]))
    run = functools.partial(module.run_command, handle_exceptions=False)
    machine, cache = os.uname().machine, params["cache"] or ""
    fetcher = UrlFetcher(params["timeout"])
    desired = desired_release(
        **{name: params[name] for name in ("version", "dest", "sources", "checksums")},
        machine=machine,
        arch=params["arch"] or "",
        cache=cache,
    )

    check_host = _prepare_host_check(params["internal"].get("host_check"), run)

    def install() -> dict[str, t.Any]:
        """Download or build the release unless it is installed, and return the result with its warnings."""
        warnings = check_host().get("warnings", [])
        outcome = ensure(
            desired,
            fetcher=fetcher,
            run=run,
            builder=GoBuilder(run=run, fetcher=fetcher, environ=os.environ, machine=machine, cache=cache),
            check_mode=module.check_mode,
            service_user=params["owner"],
        )
        warnings += [*outcome.warnings, *_source_warnings(desired, outcome)]
        return {**_build_result(desired, outcome), "warnings": warnings}

    result = run_in_background(install, lambda: describe_progress(desired), params)
    key_options = params["internal"].get("keys")
    return _with_keys(result, module, key_options) if key_options and not result.get("waiting") else result


def _prepare_host_check(options: t.Mapping[str, t.Any] | None, run: RunCommand) -> t.Callable[[], dict[str, t.Any]]:
    """Return a function that tests a new member's ports and disk, which saves a run of the module ``peer_ports``.

    The background job calls that function, but cannot import its code.
    """
    if not options:
        return dict
    from ..module_utils._rollout.host_check import check_host  # imported late: for new members

    return functools.partial(check_host, options, run)


def _with_keys(result: dict[str, t.Any], module: AnsibleModule, options: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Create a new member's private keys as the module ``certificate_files`` does, which saves a run of that module."""
    from ..module_utils._instance.tls.install_files import FilesRequest, install_files  # imported late: for new members

    request = dataclass_from_mapping(FilesRequest, options)
    created = install_files(request, module.run_command, check_mode=module.check_mode)
    return {
        **result,
        "changed": result["changed"] or created["changed"],
        "internal": {"public_keys": created["public_keys"]},
    }


def main() -> None:
    """Parse the options, install the etcd release unless it is installed, and exit with the result."""
    run_module(act, argument_spec())


if __name__ == "__main__":
    main()
