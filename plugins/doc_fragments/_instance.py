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
      - How the server is run. V(systemd) is a systemd unit.
      - V(docker) and V(podman) are a systemd unit that runs a container.
      - V(procfile) is a Procfile entry that is run by a Procfile runner, without root.
    type: str
    choices:
      - systemd
      - docker
      - podman
      - procfile
    default: systemd
  config_dir:
    description: The directory with the environment files and the link to the release.
    type: path
    default: /etc/etcd
  data_dir:
    description: The data directory. That of a running server, or else in its C(etcd.env), takes precedence.
    type: path
    default: /var/lib/etcd
  former_data_dir:
    description:
      - Where a server in a container that another tool runs has its data, if O(data_dir) is where it is to move.
    type: path
    version_added: 1.1.0
  release_dir:
    description:
      - The directory with one subdirectory per release.
      - For V(docker) and V(podman), the repository of the images, such as V(gcr.io/etcd-development/etcd).
    type: path
    default: /opt/etcd
  procfile_dir:
    description:
      - The directory with the C(Procfile). It is the working directory of the servers, and contains their logs in
        C(log) and the PID files of their runners in C(run).
      - Required if O(deployment=procfile).
    type: path
  procfile_runner:
    description: The name or absolute path of the Procfile runner. It is called as C(RUNNER start SERVICE).
    type: str
    default: honcho
  owner:
    description: The system user of the server. Not used for a Procfile, whose servers run as the user that starts them.
    type: str
    default: etcd
  parsed_config_files:
    description:
      - The settings of etcd's configuration files, which the controller parses for a host without PyYAML.
      - The action plugin sets this option, except in a task with C(async). Tasks need not set it.
    type: str
    version_added: 1.1.0
"""
