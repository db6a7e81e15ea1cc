#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Checks rules that swift-format does not cover, in all texts: licence lines, lengths, and forbidden words.
#
#   scripts/check/format.sh
set -uo pipefail
export LC_ALL=C.UTF-8 # columns are characters, not bytes

cd "$(dirname "$0")/../.." || exit 1
failures=0

# Published and generated tables are data.
texts=(':!Tests/Vectors' ':!Package.resolved')
sources=('*.swift' '*.[ch]' '*.sh' '*.py' '*.[jt]s' '*.[cm][jt]s' '*.lua' '*.pml' '*.modulemap' '.ci/*' Makefile
    '*Dockerfile*' 'Sources/Tool/CConsolePage/Page/*' "${texts[@]}")
visible=(':(glob)[A-Z]*.md' Makefile clients docs docker packaging scripts Sources Tests/System ':!*/Wordlists/*'
    ':!*/check/format.sh')

# report <rule> [lines that break it]
report() {
    [[ -n ${2:-} ]] || return 0
    failures=$((failures + 1))
    printf 'FAIL %s\n' "$1"
    head -n 20 <<<"$2" | sed 's/^/     /'
}

# refuse <rule> <pattern> <files…>: no line may match.
refuse() { report "$1" "$(git grep --untracked -nIP -e "$2" -- "${@:3}" | cut -c 1-160)"; }

registries='npmjs[.](org|com)|yarnpkg[.]com|pypi[.]org|pythonhosted[.]org|crates[.]io|rubygems[.]org|golang[.]org'
registries+='|maven[.]org|maven[.]apache[.]org|nuget[.]org|packagist[.]org|hex[.]pm|hackage[.]haskell[.]org'
unclear='\b([Aa]new|[Ww]hoever|[Ss]omebody|[Aa]nybody|(an|the) own|(be|is|are|was) born|(that|which) (is|are) none)\b'

mapfile -t files < <(git grep --untracked -lI '' -- "${sources[@]}")
# The two lines may stand after one line that must come first.
report "the two licence lines are not at the top" "$(awk '
    FNR <= 3 { sub("^(//|#|--|/[*]|<!--| +) ", ""); top[FILENAME] = top[FILENAME] "|" $0 }
    END {
        lines = "^([|][^|]*)?[|]SPDX-License-Identifier: MIT[|]Copyright [(]c[)] the renclave authors"
        for (name in top) if (top[name] !~ lines) print name
    }' "${files[@]}")"
report "files of more than 400 lines" "$(git grep --untracked -cI '' -- "${sources[@]}" ':!Package.swift' \
    ':!*/Wordlists/*' | awk -F : '$2 > 400')"
report "more than 20 files in scripts, beside its folders" "$(find scripts -maxdepth 1 -type f | tail -n +21)"
refuse "lines of more than 120 columns" '^.{121}' "${sources[@]}"
refuse "tabs, or spaces at the end of a line" '[[:blank:]]$|^ *\t' "${sources[@]}" ':!Makefile'
refuse "markers of unfinished work" '\b(TO''DO|FIX''ME|X''XX)\b' "${texts[@]}"
refuse "host names of package registries" "$registries" "${texts[@]}"
refuse "words that are hard to read; say it plainly" "$unclear" "${visible[@]}"
if ((failures > 0 || ${#files[@]} == 0)); then
    printf 'check-format: %d rules broken in %d source files\n' "$failures" "${#files[@]}"
    exit 1
fi
printf 'check-format: ok, %d source files\n' "${#files[@]}"
