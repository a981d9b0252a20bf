# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates a role's variables and the tags of the run."""

from __future__ import annotations

import typing as t

from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.arguments import ValidatingAction
from ..plugin_utils._ansible.compat import enclosing_includes


class ActionModule(ValidatingAction):
    """An action for roles and task files that do not run ``observe``, which also validates the variables."""

    def act(self, arguments: Result, variables: Result) -> Result:
        """Validate the role's variables, and return the result of the validation."""
        required_tag = arguments["required_tag"]
        if required_tag in variables.get("ansible_skip_tags", ()):
            role = variables["ansible_role_name"]
            text = f"All tasks of the role {role} have the tag {required_tag}. Run without --skip-tags {required_tag}."
            return {"failed": True, "msg": text}
        if arguments["names_only"]:
            return self.validate(variables, only=())[0]
        result = self.validate(variables)[0]
        selected = set(variables.get("ansible_run_tags", ()))
        lost = [] if required_tag in selected else find_unapplied_include_tags(self._task, selected)
        if lost and not result.get("failed"):
            warning = (
                f"Only the variables were validated: --tags {lost[0]} selects the include, which does not pass "
                f"its tags on to the role. Add apply: {{tags: {lost[0]}}} to include_role, or use import_role."
            )
            result["warnings"] = [warning]
        return result


def find_unapplied_include_tags(task: t.Any, selected: set[str]) -> list[str]:
    """Return the sorted ``selected`` tags of the innermost include around a task."""
    tags = next((include.tags for include in enclosing_includes(task)), ())
    return [] if selected.intersection(task.tags) else sorted(selected.intersection(tags))
