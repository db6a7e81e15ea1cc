#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds the manual as a site with search, in .build/site. It fails on a broken link, also on one in a message or an
# alert, and on a page that docs/index.md does not list.
#
#   scripts/docs/build.sh
set -euo pipefail

cd "$(dirname "$0")/../.."
.build/python/bin/python scripts/docs/manual.py . .build/site
printf 'To read it: python3 -m http.server --bind 127.0.0.1 --directory .build/site\n'
