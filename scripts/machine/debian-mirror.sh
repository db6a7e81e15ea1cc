#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Prints the URL of the Debian mirror that this machine uses.
set -euo pipefail

# shellcheck disable=SC2016 # apt replaces these names
mirror=$(apt-get indextargets --format '$(RELEASE) $(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' |
    awk '$1 !~ /-security$/ && !found++ { print $2 }')
if [[ -z $mirror ]]; then
    printf 'apt has no package list from a Debian mirror. On Debian, run "apt-get update" as root.\n' >&2
    exit 1
fi
printf '%s\n' "$mirror"
