# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the options that identify an etcd instance on a host (``instance_spec``)."""

from __future__ import annotations


class ModuleDocFragment:
    """The options for the service and its directories."""

    DOCUMENTATION = r"""
options:
  service:
    description:
      - The name of the systemd unit without C(.service), or of the Procfile entry.
      - Several instances on one machine need different services, directories and ports.
    type: str
    default: etcd
  deployment:
    description:
      - How the server runs. V(systemd) runs the etcd binary in a systemd unit.
      - V(docker) and V(podman) run a container in a systemd unit.
      - V(procfile) runs a Procfile entry with a Procfile runner, and does not need root.
    type: str
    choices:
      - systemd
      - docker
      - podman
      - procfile
    default: systemd
  config_dir:
    description: The directory that contains the environment files of the server and the symbolic link to its release.
    type: path
    default: /etc/etcd
  data_dir:
    description:
      - The data directory.
      - If the server is running, its actual data directory takes precedence. Otherwise, the data directory in its
        C(etcd.env) takes precedence.
    type: path
    default: /var/lib/etcd
  former_data_dir:
    description:
      - The current data directory of an unmanaged server in a container, if its data is to be moved to O(data_dir).
    type: path
    version_added: 1.1.0
  release_dir:
    description:
      - The directory with one subdirectory per release.
      - For V(docker) and V(podman), the image repository, such as V(gcr.io/etcd-development/etcd).
    type: path
    default: /opt/etcd
  procfile_dir:
    description:
      - The directory that contains the C(Procfile). It is the working directory of the servers. Its subdirectory C(log)
        contains their log files, and C(run) contains the PID files of their runners.
      - Required if O(deployment=procfile).
    type: path
  procfile_runner:
    description: The name or absolute path of the Procfile runner. It is called as C(RUNNER start SERVICE).
    type: str
    default: honcho
  owner:
    description:
      - The system user that the server runs as.
      - Ignored for a Procfile, whose servers run as the user that starts them.
    type: str
    default: etcd
  parsed_config_files:
    description:
      - The parsed content of etcd's configuration files. The controller parses these files for a host that lacks
        PyYAML.
      - The action plugin sets this option, except in a task with C(async). You do not need to set it.
    type: str
    version_added: 1.1.0
"""
