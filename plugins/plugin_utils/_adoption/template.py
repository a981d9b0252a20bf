# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the type of the strings that a written inventory has as Jinja templates."""

from __future__ import annotations


class Template(str):
    """A string with Jinja expressions that Ansible must evaluate. Braces in other strings are literal."""
