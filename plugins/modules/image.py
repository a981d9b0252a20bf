#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: image
short_description: Pull an etcd image into Docker or Podman
version_added: 0.1.0
description:
  - Pulls an image into a container engine and tags it with O(name). The sources are tried in order.
  - Tags the image only after its version and digest were verified. If they differ from the requested version and
    digest, the next source is tried.
  - Does not contact a source if the engine already has the image with this name, version and digest. If the version or
    digest differs, the name is moved to the new image.
  - Uses the engine's command line, and requires no Python library on the host.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._background
attributes:
  check_mode:
    support: full
    details:
      - Checks whether the registries have the image, without pulling it. Fails if none of the sources has the image.
      - If a registry requires a login or a certificate that only the engine has, the module assumes that the registry
        has the image.
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  engine:
    description: The container engine.
    type: str
    choices: [docker, podman]
    required: true
  name:
    description:
      - The name of the image, such as V(gcr.io/etcd-development/etcd:v3.6.18).
      - If the tag is followed by a digest (V(NAME:TAG@sha256:...)), only the image with that digest is accepted, from
        any source. Archives without a digest cannot be verified and are then not used.
    type: str
    required: true
  sources:
    description:
      - The sources to try, in this order. Each source is the name of an image in a registry, or the C(file://) URL of
        an archive on the host, as created by C(docker save). The tag of an image defaults to the tag of O(name).
      - An archive with a C(controller://) URL is copied from the controller if it is needed.
      - If empty, O(name) is the only source.
    type: list
    elements: str
    default: []
  registries:
    description:
      - The settings of registries, keyed by host and port, such as V(registry.example:5000).
      - C(ca) is the certificate of the registry's private CA, either in PEM format or as the path of a file on the
        host. The module writes it to C(quorum-etcd.crt) in the engine's C(certs.d) directory for this registry.
      - C(insecure=true) allows a registry without TLS. Podman applies this to a single pull. Docker also requires the
        registry in C(insecure-registries) of its daemon, which this module does not change.
      - The engine uses the credentials that C(docker login) or C(podman login) has stored.
    type: dict
    default: {}
  version:
    description: The version that the etcd binary in the image must report. If not set, the version is not verified.
    type: str
  timeout:
    description: Timeout for each source, in seconds.
    type: float
    default: 300
seealso:
  - module: quorum.etcd.server
  - module: quorum.etcd.release
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Pull an image, from a mirror if the public registries are not available
  quorum.etcd.image:
    engine: podman
    name: gcr.io/etcd-development/etcd:v3.6.18
    sources:
      - gcr.io/etcd-development/etcd:v3.6.18
      - quay.io/coreos/etcd:v3.6.18
      - registry.example:5000/mirror/etcd
    registries:
      registry.example:5000:
        ca: /etc/ssl/certs/example.pem
    version: 3.6.18

- name: Load an image from an archive that was copied to the host
  quorum.etcd.image:
    engine: docker
    name: gcr.io/etcd-development/etcd:v3.6.18
    sources: [file:///srv/etcd-v3.6.18.tar]
"""

RETURN = r"""
id:
  description: The ID of the image, empty in check mode if it has not been pulled yet.
  returned: success
  type: str
  sample: sha256:9bcdfd481dedddf7dea51d59d139c0fb684fba5354998e589246511459506d10
name:
  description: The full name of the image.
  returned: success
  type: str
  sample: gcr.io/etcd-development/etcd:v3.6.18
source:
  description: The source of the image. Empty if the engine already had it.
  returned: success
  type: str
  sample: quay.io/coreos/etcd:v3.6.18
attempts:
  description:
    - The sources that were tried, in order. If the engine already had an unsuitable image, that image is listed as
      C(the present image).
  returned: success, and failure if sources were tried
  type: list
  elements: dict
  contains:
    source:
      description: The source.
      type: str
    ok:
      description: Whether the source provided the image.
      type: bool
    reason:
      description:
        - The reason why the source did not provide the image.
        - In check mode, also the reason why a registry could not be checked. RV(attempts[].ok) is then true.
      type: str
missing:
  description: The name of the container engine that is not installed.
  version_added: 1.1.0
  returned: if that is the cause of the failure
  type: str
  sample: docker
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
  sample: pulls the image gcr.io/etcd-development/etcd:v3.6.18
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.choices import CONTAINER_ENGINES
from ..module_utils._deployment.containers import Engine
from ..module_utils._deployment.releases.download import UrlFetcher
from ..module_utils._deployment.releases.image import DesiredImage, InstallResult, desired_image, ensure
from ..module_utils._module_support.argspec import ArgumentSpec, diff_entry, run_module
from ..module_utils._module_support.background import OPTIONS, run_in_background

_REGISTRY_TIMEOUT_SECONDS = 10.0  # only used in check mode


def build_result(desired: DesiredImage, outcome: InstallResult) -> dict[str, t.Any]:
    """Build the result of a pull: ``changed``, ``id``, ``name``, ``source``, ``attempts`` and ``diff``."""
    after = outcome.after or ("to be pulled" if outcome.changed else "")
    sides = (f"{side}\n" if side else "" for side in (outcome.before, after))
    return {
        "changed": outcome.changed,
        "id": outcome.after,
        "name": str(desired.name),
        "source": outcome.source,
        "attempts": [attempt._asdict() for attempt in outcome.attempts],
        "diff": diff_entry(str(desired.name), *sides),
    }


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Pull the image unless the engine has it, and return the result or the progress of the background job."""
    params = {**module.params, "version": module.params["version"] or ""}
    desired = desired_image(**{name: params[name] for name in ("name", "sources", "registries", "version", "timeout")})
    engine, fetcher = Engine(params["engine"], module.run_command), UrlFetcher(_REGISTRY_TIMEOUT_SECONDS)

    def install() -> dict[str, t.Any]:
        """Pull the image unless the engine has it or this is check mode, and build the module's result."""
        return build_result(desired, ensure(desired, engine, fetcher=fetcher, check_mode=module.check_mode))

    return run_in_background(install, lambda: f"pulls the image {desired.name}", params)


def main() -> None:
    """Parse the options, pull the etcd image unless the container engine has it, and exit with the result."""
    own = {
        "engine": {"type": "str", "choices": list(CONTAINER_ENGINES), "required": True},
        "name": {"type": "str", "required": True},
        "sources": {"type": "list", "elements": "str", "default": []},
        "registries": {"type": "dict", "default": {}},
        "version": {"type": "str"},
        "timeout": {"type": "float", "default": 300.0},
        **OPTIONS,
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
