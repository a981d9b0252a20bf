# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The plugin whose EXAMPLES run, such as modules/member.
run_examples_plugin: ""
# Text in the examples, and the text to use instead. All addresses and system paths must be replaced.
run_examples_replacements: {}
# Task files that run before an example, by the name of the example.
run_examples_preparations: {}
# The names of the examples that do not run.
run_examples_skipped: []
# The documented return values that no example returns.
run_examples_never_returned: []
run_examples_check_mode: false
