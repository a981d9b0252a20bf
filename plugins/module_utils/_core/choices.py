# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the values of options that both the controller and the modules have to know."""

from __future__ import annotations

CONTAINER_ENGINES = ("docker", "podman")
DISCOVERY_PROTOCOLS = ("v3", "v2", "public")

# The option ``downgrade`` of the module ``server`` has this value, in place of a minor version, to cancel a downgrade.
CANCEL_DOWNGRADE = "cancel"

# What an update does if its server is healthy, but is not connected with the other members in both directions.
NO_PEER_CHECK, FAIL_UNLESS_CONNECTED, ROLL_BACK_UNLESS_CONNECTED = "none", "fail", "roll_back"
