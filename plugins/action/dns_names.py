# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates the variables of the role dnsmasq, and lists the names that the role serves."""

from __future__ import annotations

from ..module_utils._core.model import encode
from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.arguments import ValidatingAction
from ..plugin_utils._ansible.compat import mark_unsafe
from ..plugin_utils._desired.dns_names import list_dns_names
from ..plugin_utils._desired.parse import to_list


class ActionModule(ValidatingAction):
    """An action that reads variables instead of options, because it validates the variables first."""

    def act(self, arguments: Result, variables: Result) -> Result:
        """Return the names, and the rendered records if the task asks for the records."""
        validation, host_variables = self.validate(variables)
        if validation.get("failed"):
            return validation
        names = list_dns_names(
            host_variables["__dnsmasq_domains"],
            other_records=map(str, host_variables["__dnsmasq_other_records"]),
            prove=map(str, to_list(host_variables.get("dnsmasq_prove"))),
        )
        result = {**validation, **encode(names)}
        if arguments["render"]:
            with_names = host_variables.with_overrides({"__dnsmasq_names": mark_unsafe(result)})
            result["records"] = str(with_names[arguments["render"]] or "").strip()
        return result
