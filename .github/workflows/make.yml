# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

---
name: Run a make target

"on":
  workflow_call:
    inputs:
      target:
        description: The make target.
        type: string
        required: true
      part:
        description: The part of the soak test.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The test hosts need root on Debian, and are containers themselves.
    container:
      image: python:3.15-slim-bookworm
      options: --privileged --init --shm-size=4g
    steps:
      - name: Install the tools
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git make python3 python3-venv
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          git config --system --add safe.directory "$GITHUB_WORKSPACE/.git"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some tests run earlier releases of the collection
          persist-credentials: false
      - name: Run the target
        run: make "$TARGET"
        env:
          TARGET: ${{ inputs.target }}
          PART: ${{ inputs.part }}
          SEED: ${{ github.run_id }} # the parts that share a folder need the same seed
      - name: Save the logs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ inputs.target }}-${{ inputs.part }}
          path: .cache/logs
          include-hidden-files: true
