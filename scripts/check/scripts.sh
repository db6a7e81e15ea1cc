#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Lints all shell scripts with shellcheck and all Python with ruff, whose rules are in ruff.toml. Checks the types
# of clients/python with mypy and of clients/typescript with tsc, and the workflows for GitHub with actionlint.
#
#   scripts/check/scripts.sh
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1

mapfile -t files < <(git ls-files --cached --others --exclude-standard | grep -v '^Tests/Vectors/')
mapfile -t shell < <(grep -lE '^#! ?/(usr/)?bin/(env )?(ba|da)?sh' -- "${files[@]}" 2>/dev/null)
mapfile -t python < <(printf '%s\n' "${files[@]}" | grep '\.py$')

shellcheck -x -S warning -- "${shell[@]}" || exit 1
.build/python/bin/ruff check --quiet -- "${python[@]}" || exit 1
.build/python/bin/python -m mypy --no-error-summary --cache-dir .build/mypy \
    --config-file clients/python/pyproject.toml clients/python/src || exit 1
tsc --project clients/typescript --noEmit || exit 1
if actionlint=$(PATH=$PATH:.build/tools/actionlint/bin command -v actionlint); then
    "$actionlint" .github/workflows/*.yml || exit 1
else
    printf 'check-scripts: actionlint is missing, so the workflows are not checked; install it, or micromamba\n'
    [[ -z ${RENCLAVE_REQUIRE_TOOLS:-} ]] || exit 1
fi
printf 'check-scripts: ok, %d shell scripts, %d Python files\n' "${#shell[@]}" "${#python[@]}"
