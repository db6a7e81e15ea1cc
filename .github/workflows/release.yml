# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
name: Release

on:
  push:
    tags: ['v*']
  # A trial run, which publishes nothing.
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  # This job runs no action but GitHub's own, and cannot write to the repository.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: swift:6.3.1-bookworm
      # The test of the packages creates namespaces.
      options: --privileged --init
    steps:
      - name: Install what the checkout and make need
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the product's version
        if: github.event_name == 'push'
        run: grep -F "static let product = \"${GITHUB_REF_NAME#v}\"" Sources/Protocol/Version.swift
      # A tag finds the cache of a trial run on main. "make test-reproducible" builds the enclaves again without it.
      - uses: actions/cache@v4
        with:
          path: .build
          key: release-${{ hashFiles('.github/workflows/release.yml', 'Package.swift', 'scripts/**', 'packaging/machine/*') }}
      - run: make release
      - run: make test-release
      - run: make test-reproducible
      # The action leaves out folders whose name begins with a dot.
      - run: cp -r .build/release-files release-files
      - uses: actions/upload-artifact@v4
        with:
          name: built-files
          path: release-files
          if-no-files-found: error

  # The job above runs in a container, which has no engine.
  image:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: built-files
          path: .build/release-files
      - run: make release-image
      - run: cp -r .build/release-files release-files
      - uses: actions/upload-artifact@v4
        with:
          name: release-files
          path: release-files
          if-no-files-found: error

  publish:
    needs: [test, image]
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release-files
      - run: sha256sum --check SHA256SUMS
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          changes="$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md"
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "renclave ${GITHUB_REF_NAME#v}" \
            --notes "Read [the changelog]($changes) before you upgrade." ./*
