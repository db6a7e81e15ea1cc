#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Lints the shell scripts among the files with shellcheck, Python with ruff (see ruff.toml), and GitHub workflows with
# actionlint. If a file belongs to a client or the payout backend, it checks that project's types with mypy or tsc.
#
#   scripts/check/scripts.sh FILE…
set -euo pipefail

cd "$(dirname "$0")/../.."
: "${1:?usage: scripts/check/scripts.sh FILE…}"
files=("$@")

matching() { printf '%s\n' "${files[@]}" | grep -E "$1"; }

mapfile -t shell < <(grep -lE '^#! ?/(usr/)?bin/(env )?(ba|da)?sh' -- "${files[@]}")
mapfile -t python < <(matching '\.py$')
mapfile -t workflows < <(matching '^\.github/workflows/')

[[ ${#shell[@]} -eq 0 ]] || shellcheck -x -S warning -- "${shell[@]}"
[[ ${#python[@]} -eq 0 ]] || .build/python/bin/ruff check --quiet -- "${python[@]}"
if matching '^clients/python/' >/dev/null; then
    .build/python/bin/python -m mypy --no-error-summary --cache-dir .build/mypy \
        --config-file clients/python/pyproject.toml clients/python/src
fi
if matching '^clients/typescript/' >/dev/null; then tsc --project clients/typescript --noEmit; fi
if [[ ! -d .build/tools/@types/node ]]; then
    printf 'check-scripts: @types/node is missing, so the payout backend is not type-checked; run "make setup"\n'
    [[ -z ${RENCLAVE_REQUIRE_TOOLS:-} ]] || exit 1
elif matching '^(clients/typescript|examples/payout-backend)/' >/dev/null; then
    tsc --project scripts/check/tsconfig.example.json
fi
if actionlint=$(PATH=$PATH:.build/tools/actionlint/bin command -v actionlint); then
    [[ ${#workflows[@]} -eq 0 ]] || "$actionlint" "${workflows[@]}"
else
    printf 'check-scripts: actionlint is missing, so the workflows are not checked; install it, or micromamba\n'
    [[ -z ${RENCLAVE_REQUIRE_TOOLS:-} ]] || exit 1
fi
printf 'check-scripts: ok, %d shell scripts, %d Python files\n' "${#shell[@]}" "${#python[@]}"
