# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        tier: [first-tier, second-tier]
    container:
      image: swift:6.3.1-bookworm
      # The tests create namespaces and TAP devices, and wait for the ends of orphaned processes.
      options: --privileged --init
    steps:
      - name: Install what the checkout and make need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # "make setup" installs helm and actionlint with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # It saves building the Swift packages and installing the tools. A new checkout's own modules are compiled again.
      - uses: actions/cache@v4
        with:
          path: .build
          key: >-
            ${{ matrix.tier }}-${{
            hashFiles('.github/workflows/ci.yml', 'Package.swift', 'scripts/*.*', 'scripts/package/*.txt') }}
      - name: Download the published test vectors
        run: |
          scripts/test/fetch-vectors.sh .build/vectors
          echo "RENCLAVE_VECTORS=$PWD/.build/vectors" >>"$GITHUB_ENV"
      - run: .ci/run ${{ matrix.tier }}
