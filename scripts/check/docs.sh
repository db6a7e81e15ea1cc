#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Checks that every package or public type, function, subscript and static member in Sources has a documentation comment
# directly above it. Stored properties and memberwise initializers need none, and neither do members whose protocol
# documents them. (swift-format's own rule checks only public declarations.)
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
mapfile -t files < <(find Sources -name '*.swift' | sort)
undocumented=$(awk '
    BEGIN {
        words = "([a-z]+(\\([a-z]+\\))? )*"
        kinds = "struct|enum|class|actor|protocol|func|var|let|init|subscript|typealias|case|macro|associatedtype"
        declaration = "^ *" words "(package|public) " words "(" kinds ")[^A-Za-z]"
    }
    # Identifies a member by its name, and a function also by its first parameter.
    function member(line) {
        if (sub(/.*(typealias|associatedtype) /, "", line) && match(line, /^[A-Za-z]+/)) return substr(line, 1, RLENGTH)
        if (match(line, /init\?\([^:)]*/)) return substr(line, RSTART, RLENGTH)
        return match(line, /(func|var|let) [A-Za-z]+(\([^:)]*)?/) ? substr(line, RSTART + 4, RLENGTH - 4) : ""
    }
    function declares(line) {
        gsub(/@[A-Za-z_]+(\([^)]*\))? */, "", line)
        if (line !~ /static/ && line ~ /package (((file)?private\(set\) )?(let|var) |init\()/) return 0
        return line ~ declaration && line !~ /import /
    }
    /^(package |public )?protocol / { inProtocol = 1 }
    /^}/ { inProtocol = 0 }
    pass == 1 && inProtocol && documented && member($0) != "" { demanded[member($0)] }
    pass == 2 && !documented && declares($0) && !(member($0) in demanded) { print FILENAME ":" FNR ":" $0 }
    # Attributes on separate lines may stand between the comment and the declaration.
    !/^ *@[A-Za-z_]+(\([^)]*\))?$/ { documented = /^ *\/\/\// }
' pass=1 "${files[@]}" pass=2 "${files[@]}")

if [[ -n $undocumented || ${#files[@]} -eq 0 ]]; then
    printf 'FAIL these declarations have no documentation comment\n%s\n' "$undocumented"
    exit 1
fi
printf 'check-docs: ok, %d files\n' "${#files[@]}"
