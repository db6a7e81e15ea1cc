#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Checks that the operations on secrets in CConstantTime have no branch and no memory address that depends on a secret.
# valgrind runs them with the secrets marked as undefined, compiled with the same compiler as the product. To test the
# check itself, it must also report a comparison that returns early and a product that uses a table of logarithms.
set -euo pipefail

cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The product's C code is compiled by the clang that comes with Swift.
compiler=$(dirname "$(readlink -f "$(command -v swift)")")/clang
for level in -O0 -O2; do
    "$compiler" "$level" -Wall -Wextra -Werror -ISources/Keys/CConstantTime/include \
        Tests/ConstantTime/check.c Sources/Keys/CConstantTime/*.c -o "$work/check"
    for leak in '' comparison product; do
        [[ -z $leak ]] && wanted=0 || wanted=9
        code=0
        valgrind --quiet --error-exitcode=9 "$work/check" ${leak:+"$leak"} >"$work/log" 2>&1 || code=$?
        if ((code != wanted)); then
            cat "$work/log"
            echo "FAIL valgrind ended with $code, not $wanted, for ${leak:+a leaky }${leak:-the operations} ($level)"
            exit 1
        fi
    done
done
echo "constant time: ok (-O0, -O2), and a leaky comparison and a leaky product are reported"
