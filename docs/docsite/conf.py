# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Configure Sphinx for the site that ``make docsite`` builds."""

from __future__ import annotations

import typing as t
from pathlib import Path

import yaml
from docutils import nodes

_GALAXY = yaml.safe_load((Path(__file__).parents[2] / "galaxy.yml").read_text())

project = "quorum.etcd"
author = "the quorum.etcd authors"
project_copyright = f"2026, {author}"
version = release = _GALAXY["version"]

extensions = ["myst_parser", "sphinx_antsibull_ext"]
myst_heading_anchors = 4  # headings get the same anchors as on GitHub

highlight_language = "text"

html_theme = "sphinx_rtd_theme"
html_static_path = ["static"]
html_css_files = ["site.css"]
html_title = f"{project} {release}"
html_short_title = project
html_show_sphinx = False
html_copy_source = False
html_use_index = False

# The labels in Ansible's own documentation that generated pages refer to. Intersphinx would need network access.
_ANSIBLE = {
    "action_plugins": "plugins/action.html",
    "ansible_configuration_settings": "reference_appendices/config.html",
    "common_return_values": "reference_appendices/common_return_values.html",
}


def _link_ansible(_app: t.Any, _environment: t.Any, node: t.Any, text: nodes.Node) -> nodes.reference | None:
    page = _ANSIBLE.get(node["reftarget"])
    return page and nodes.reference("", "", text, refuri=f"https://docs.ansible.com/ansible/latest/{page}")


def setup(app: t.Any) -> None:
    """Register the handler that resolves references to Ansible's documentation."""
    app.connect("missing-reference", _link_ansible)
