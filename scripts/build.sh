#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs SwiftPM with the project's flags. Other flags in the same folder would make it compile everything again.
#
#   scripts/build.sh NAME…               builds these in release mode, and shows only the important output
#   scripts/build.sh --quick NAME…       the same in debug mode, which the tests then reuse
#   scripts/build.sh --debug [OPTION…]   "swift build", in debug mode
#   scripts/build.sh --test [OPTION…]    "swift test", in debug mode
#
# A NAME is an executable. Before several, name their set from Package.swift, TrialPair or AllPrograms, which compiles
# them in parallel.
#
#   RENCLAVE_SYMBOLS=1       keeps the names of functions in release mode, and adds line numbers in debug mode
#   RENCLAVE_PORTABLE=1      links for systems that have only glibc 2.34 and libgcc, such as Amazon Linux 2023 (x86-64)
#   RENCLAVE_INCREMENTAL=1   in debug mode, compiles only changed files, not their modules; the first build is slower
#
# Every build uses the Swift packages of scripts/package/swift-packages.txt, and fails with any others.
#
# It hides the linker's warnings about functions of the C library that would load more libraries at run time, even in a
# static executable. They are linked in but never called: the enclave resolves no host names, and reads the files of
# users and groups itself.
set -uo pipefail

cd "$(dirname "$0")/.." || exit 1
toolchain=$(swiftc -print-target-info | sed -n 's,.*"runtimeResourcePath": "\(.*\)/lib/swift".*,\1,p')

# link_statically <folder> <libraries…>: the linker takes a library from the first folder that has it, and this one has
# only static ones.
link_statically() {
    local library
    rm -f "$1"/*.a
    mkdir -p "$1" || exit 1
    for library in "${@:2}"; do
        ln -sf "$(clang -print-file-name="lib$library.a")" "$1" || exit 1
    done
    flags+=(-Xlinker "-L$1")
}

release_flags() {
    local static
    mapfile -t static < <(grep -v '^#' scripts/package/static-libraries.txt)
    # By default, Swift's static libraries export every symbol, which keeps unused code in the executable.
    flags=(-c release --static-swift-stdlib -Xlinker --no-export-dynamic)
    [[ -n ${RENCLAVE_SYMBOLS:-} ]] || flags+=(-Xlinker -s)
    flags+=(-debug-info-format none)
    # Without this, each module puts a hash into the executable that differs in every build of the same code.
    flags+=(-Xswiftc -Xfrontend -Xswiftc -disable-incremental-llvm-codegen)
    # The C code of the Swift packages names its files in errors and assertions. The folder of the build stays out.
    flags+=(-Xcc "-ffile-prefix-map=$(pwd -P)=.")
    # With a section for each function, the linker drops the unused ones, public ones too.
    flags+=(-Xswiftc -Xfrontend -Xswiftc -function-sections -Xswiftc -Xfrontend -Xswiftc -internalize-at-link)
    flags+=(-Xcc -ffunction-sections -Xcc -fdata-sections -Xswiftc -use-ld=lld)
    if [[ -n ${RENCLAVE_PORTABLE:-} ]]; then
        portable=$PWD/.build/portable
        link_statically "$portable" "${static[@]}" crypto sodium sqlite3
        clang -O2 -fPIC -fno-builtin -c packaging/archive/hypot.c -o "$portable/hypot.o" || exit 1
        flags+=(-Xlinker "$portable/hypot.o" -Xlinker --wrap=hypot -Xlinker --wrap=hypotf)
        return
    fi
    link_statically "$PWD/.build/static" "${static[@]}"
    if printf 'glibc 2.36\n%s\n' "$(getconf GNU_LIBC_VERSION)" | sort --version-sort --check=quiet; then
        # Saves 2 MB in the gateway (DT_RELR). Gateway and tools then need glibc 2.36, which the Debian packages name
        # themselves, because dpkg-shlibdeps does not notice.
        flags+=(-Xlinker -z -Xlinker pack-relative-relocs)
    fi
}

debug_flags() {
    flags=(--explicit-target-dependency-import-check error --disable-index-store -Xswiftc -use-ld=lld)
    # SwiftPM looks for tests in the index, so Package.swift has the test targets alone write it.
    RENCLAVE_TEST_INDEX=$(swift build --show-bin-path)/index/store || exit 1
    export RENCLAVE_TEST_INDEX
    # The compiler's driver looks for the libraries beside the frontend.
    install -D scripts/lib/swift-frontend.sh .build/frontend/bin/swift-frontend || exit 1
    ln -sfn "$toolchain/lib" .build/frontend/lib || exit 1
    export SWIFT_DRIVER_SWIFT_FRONTEND_EXEC=$PWD/.build/frontend/bin/swift-frontend
    export RENCLAVE_SWIFT_FRONTEND=$toolchain/bin/swift-frontend
    flags+=(-Xlinker -rpath -Xlinker "$toolchain/lib/swift/linux") # for sandboxes that don't see this folder
    # A backtrace still names its functions. For a debugger, use "swift build --scratch-path" with another folder.
    flags+=(-debug-info-format none)
    [[ -z ${RENCLAVE_SYMBOLS:-} ]] || flags+=(-Xswiftc -gline-tables-only)
    flags+=(-Xlinker "--script=$PWD/scripts/lib/without-modules.ld")
    [[ -z ${RENCLAVE_INCREMENTAL:-} ]] || return 0
    # Otherwise several compilers share a module, and each reads all its declarations and expands their macros. That
    # doubles the work. With threads, the one compiler still writes an object for each file, as SwiftPM expects.
    flags+=(-Xswiftc -whole-module-optimization -Xswiftc -no-emit-module-separately-wmo)
    flags+=(-Xswiftc -num-threads -Xswiftc "$(nproc)")
}

terminal=0
[[ ! -t 1 ]] || terminal=1

show() {
    local awk=(awk)
    # Debian's awk otherwise waits until it has read a whole block.
    [[ $(awk -W version 2>&1) != mawk* ]] || awk+=(-W interactive)
    "${awk[@]}" -v terminal="$terminal" '
        /in statically linked applications requires|the use of .mktemp. is dangerous/ { next }
        /dependency .* is not used by any target/ { next }
        /found [0-9]+ file\(s\) which are unhandled/ { skip = 1; next }
        skip && /^    \// { next }
        { skip = 0 }
        # Progress: one changing line on a terminal, every hundredth line in a log.
        /^\[[0-9]+\/[0-9]+\]/ {
            if (terminal) printf "\r\033[K%s", substr($0, 1, 78)
            else if (++count % 100 == 1) print
            fflush()
            next
        }
        { if (terminal) printf "\r\033[K"; print; fflush() }
    '
}

log=$(mktemp) || exit 1
trap 'rm -f "$log"' EXIT
build_all() {
    swift "$action" "${flags[@]}" "$@" "${options[@]}" 2>&1 | tee "$log" | sed -u "$notices"
}

build_products() {
    local name kind
    for name in "${products[@]}"; do
        kind=--product
        [[ ! $name =~ ^[A-Z] ]] || kind=--target
        swift build "${flags[@]}" "$@" "$kind" "$name" 2>&1 | tee "$log" | sed -u "$notices" | show || return
    done
}

build() { "$builder" "$@" && scripts/package/versions.sh --check; }

notices="/^warning: ignoring '-enable-batch-mode'/d; /^remark: Incremental compilation has been/d"
scripts/package/versions.sh --pin || exit 1
case ${1:-} in
    --debug | --test)
        builder=build_all action=build optimisation=-O0 options=("${@:2}")
        [[ $1 == --debug ]] || action='test'
        debug_flags
        ;;
    --quick)
        printf '%s\n' 'This is the quick debug build, which "make test" reuses. It signs more slowly than a release.' \
            'For the optimized build, add OPTIMIZED=1, or run "make build".'
        builder=build_products optimisation=-O0 products=("${@:2}")
        debug_flags
        ;;
    *)
        builder=build_products optimisation=-O2 products=("$@")
        release_flags
        ;;
esac

# swift-crypto and swift-nio-ssl each contain BoringSSL, whose 500 files spend almost half of their time in the same
# headers of C++. Precompiling those changes no byte of the result.
headers=$PWD/.build/precompiled/standard$optimisation
precompile() {
    mkdir -p "${headers%/*}"
    printf '#include <%s>\n' algorithm array atomic memory optional string_view type_traits utility >"$headers.h"
    "${CC:-$toolchain/bin/clang}" -x c++-header -std=c++17 "$optimisation" -fblocks -fPIC \
        -fpch-instantiate-templates "$headers.h" -o "$headers.pch"
}

if [[ -f $headers.pch ]] || precompile; then
    build -Xcxx -include-pch -Xcxx "$headers.pch" && exit
    # The compiler refuses them after an upgrade, or if a package asks for another version of C++.
    grep -qE 'error: .*(precompiled|PCH|AST file)' "$log" || exit 1
    rm -f "$headers.pch"
    printf 'The precompiled headers do not fit. Building without them.\n'
fi
build
