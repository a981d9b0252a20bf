# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import StepAction
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.default_remedies import with_remedy


@pytest.mark.parametrize("action", ["backup", "provide", "prepare", "restore", "verify"])
def test_a_failure_without_a_remedy_gets_a_remedy(action: StepAction) -> None:
    result = with_remedy({"failed": True, "msg": "It broke.", "remedy": ""}, action)
    assert result["remedy"]
    assert result["msg"] == f"It broke. {result['remedy']}"


@pytest.mark.parametrize(
    "result", [{"changed": True}, {"failed": True, "msg": "It broke. Mend it.", "remedy": "Mend it."}]
)
def test_other_results_stay_as_they_are(result: dict[str, object]) -> None:
    assert with_remedy(result, "backup") == result
