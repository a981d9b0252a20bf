# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

---
name: Weekly

"on":
  schedule:
    - cron: 17 3 * * 1
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/make.yml
    with:
      target: test-all

  etcd-releases:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Report new releases of etcd, and missing checksums
        shell: bash
        run: python3 -m tests.tools.upstream check | tee -a "$GITHUB_STEP_SUMMARY"

  list-parts:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: List this week's parts of the soak test
        id: list
        shell: bash
        run: |
          names=$(python3 -m tests.tools.soak --rotation --list | cut -d ' ' -f 1)
          parts=$(jq --raw-input --null-input -c '[inputs]' <<<"$names")
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  soak:
    needs: list-parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list-parts.outputs.parts) }}
    uses: ./.github/workflows/make.yml
    with:
      target: soak
      part: ${{ matrix.part }}
