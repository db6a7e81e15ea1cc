#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Checks the separation of the two processes: that modules import only what Package.swift lists, what each executable
# contains, and that docs/internals/review.md lists exactly the dependencies of the enclave.
#
#   scripts/check/imports.sh               checks everything; needs the debug build
#   scripts/check/imports.sh --sources     checks only the sources; needs no build
#   scripts/check/imports.sh --release     checks only the executables of the release build
#   scripts/check/imports.sh --self-check  tests that the checks find planted violations
set -uo pipefail
export LC_ALL=C

cd "$(dirname "$0")/../.." || exit 1
failures=0
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
enclaves=(renclave-enclave renclave-enclave-dev renclave-enclave-server)
tools=(renclave genesis_key_generator)

# Libraries that an executable may load at run time: those of the system, then the Swift runtime of a debug build. Its
# concurrency library needs dispatch, but the enclave never starts its threads. Foundation is never allowed.
common='libc\.so\.6|libm\.so\.6|libgcc_s\.so\.1|libstdc\+\+\.so\.6|ld-linux-(x86-64\.so\.2|aarch64\.so\.1)'
common+='|libswift(Core|Glibc|SwiftOnoneSupport|Synchronization|_Concurrency|_RegexParser|_StringProcessing)\.so'
common+='|libFoundationEssentials\.so|lib(dispatch|swiftDispatch|BlocksRuntime)\.so'
secrets='lib(sodium|crypto|secp256k1|utf8proc)\.so\.[0-9]+'
gateway_libraries="^(?!($common)$)"
enclave_libraries="^(?!($common|$secrets)$)"
tool_libraries="^(?!($common|$secrets|libsqlite3\.so\.0)$)"

# Symbols that must not be in the gateway: those of libraries for secrets and of enclave modules. BoringSSL's symbols
# have a prefix, except for three hooks.
gateway_symbols='^(sodium_|crypto_|EVP_|OPENSSL_(?!memory_(alloc|free|get_size)$)|utf8proc_|renclave_(p256|aes256gcm)_)'
gateway_symbols+='|^\$s(11EnclaveCore|14EnclaveCommand|12SecretMemory|6Quorum|11Attestation|16NitroAttestation'
gateway_symbols+='|19EmulatedAttestation|7CSodium|9CUTF8Proc|13CConstantTime|10Primitives|11CPrimitives'
gateway_symbols+='|4X509|9SeedWords|7Wallets|6Chains|5Rules|8AuditLog|13MemberFormats)'
gateway_symbols+='|^(secp256k1|renclave_k256)_'
# Nor may it contain the console's page: the server of that page can have anything approved.
gateway_symbols+='|^renclave_console_'
# Nor code that loads libpq or the module of a token, or draws QR codes.
gateway_symbols+='|^renclave_(pkcs11|postgres)_|^qrcodegen_'
# Symbols that must not be in an enclave: network code, and code for tokens and QR codes.
enclave_symbols='^\$s[0-9]+_?(NIO|HTTPClient|HostGateway|TAPNetwork)'
enclave_symbols+='|^renclave_(network|pkcs11|postgres)_|^qrcodegen_|^_?(CNIO|c_nio_|catmc_)'
# Modules that belong to a level or a program: the module, an executable that has it, and all that must not have it.
confined_modules=(
    'RuleAnalysis renclave renclave-host renclave-enclave renclave-enclave-dev renclave-enclave-server'
    'StoredState renclave-enclave-server renclave-host renclave-enclave renclave-enclave-dev'
    'MachineIdentity renclave-enclave-server renclave-host renclave-enclave renclave-enclave-dev'
    'MachineCreation renclave renclave-host renclave-enclave renclave-enclave-dev renclave-enclave-server'
    'DevelopmentAttestation renclave-enclave-dev renclave-host renclave-enclave renclave-enclave-server'
    'EmulatedAttestation renclave-enclave-dev renclave-host renclave-enclave'
    'GatewayAPI renclave-host renclave-enclave renclave-enclave-dev renclave-enclave-server'
    'MemberFormats renclave renclave-host renclave-enclave renclave-enclave-dev renclave-enclave-server'
    'KeyImport renclave renclave-host renclave-enclave renclave-enclave-dev renclave-enclave-server'
)

# refuse <sentence> <findings>: reports a failure if there are findings.
refuse() {
    [[ -n $2 ]] || return 0
    failures=$((failures + 1))
    printf 'FAIL %s\n' "$1"
    head -n 10 <<<"$2" | sed 's/^/     /'
}

# --- sources ------------------------------------------------------------------------------------------------------

# Prints module and import for all that is allowed.
allowed_imports() {
    swift package --scratch-path "$work" dump-package |
        jq -r '.targets[] | .name as $name | .dependencies[] | "\($name) \((.byName // .product)[0])"'
    printf '%s\n' '.* (FoundationEssentials|Glibc|Swift|Synchronization)' \
        '(HostGateway|renclave-host|VerifiedLog) Dispatch'
}

# Begins each line, which is a path below Sources, with its module instead of its group.
without_groups() {
    sed -E 's,^(Base|Keys|Signing|Levels|Web|Client|Members|Payments|Books|Tool/Commands|Tool|Programs)/,,'
}

# foreign_imports <folder of the modules>: prints module and import for all that is not allowed.
foreign_imports() {
    local before='^\s*(@\w+(\([^)]*\))?\s+)*((public|package|internal|fileprivate|private)\s+)?'
    local kind='((struct|class|enum|protocol|func|var|let|typealias)\s+)?'
    grep -roP --include='*.swift' "${before}import\s+$kind\K\w+" "$1" | sed "s,^$1/,," | without_groups |
        sed 's,/[^:]*:, ,' | sort -u | grep -vxEf <(allowed_imports)
}

# foreign_headers <folder of the modules>: only the modules of the libraries for secrets may include their headers. The
# implementations of CPrimitives and CKeystore use libcrypto, but their public headers must not expose it.
foreign_headers() {
    grep -rE --include='*.[ch]' '^\s*#\s*(include|import)\s*[<"](sodium|openssl|utf8proc)' "$1" |
        grep -vE "^$1/(Keys/(CSodium|CUTF8Proc)/|(Keys/CPrimitives|Members/CKeystore)/[^/]*:.*openssl)"
}

check_sources() {
    refuse "imports that Package.swift does not list, or of Foundation or Dispatch" "$(foreign_imports Sources)"
    refuse "headers of libraries for secrets" "$(foreign_headers Sources)"
}

# --- executables --------------------------------------------------------------------------------------------------

# find_executables [options of swift build]
find_executables() {
    local all=(renclave-host "${enclaves[@]}" "${tools[@]}") missing
    bin_dir=$(swift build "$@" --show-bin-path) || exit 1
    missing=$(ls "${all[@]/#/$bin_dir/}" 2>&1 >/dev/null)
    refuse "executables are not built" "$missing"
    [[ -z $missing ]]
}

# needed <executable>: the libraries that it loads.
needed() { readelf -d "$bin_dir/$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]$/\1/p'; }

# check_libraries <pattern> <executables…>
check_libraries() {
    local name
    for name in "${@:2}"; do
        refuse "$name loads forbidden libraries" "$(needed "$name" | grep -P "$1")"
        # The Unicode data reveals a statically linked Foundation, even in a stripped executable.
        refuse "$name contains Foundation" "$(grep -oam 1 -E 'icudt[0-9]{2}' "$bin_dir/$name")"
    done
}

# module_traces <module>: prints the traces of a module in an executable. Even a stripped one has the name of each
# module with a type, as a string of its own, for reflection.
module_traces() { grep -zoaPm 1 "(?<![A-Za-z]{2})$1\$|\\\$s${#1}$1" | tr -d '\0'; }

# check_module <module> <an executable that has it, which tests the check itself> <executables that must not…>
check_module() {
    local name
    [[ -n $(module_traces "$1" <"$bin_dir/$2") ]] || refuse "the check of $1 finds nothing in" "$2"
    for name in "${@:3}"; do
        refuse "$name contains the module $1" "$(module_traces "$1" <"$bin_dir/$name")"
    done
}

# Prints the traces of SQLite, loaded or linked statically: the name of its library, or the header of its files.
sqlite_traces() { grep -oam 1 -E 'libsqlite3\.so|SQLite format 3'; }

check_sqlite() {
    local name
    [[ -n $(sqlite_traces <"$bin_dir/renclave") ]] || refuse "the check of SQLite finds nothing in" renclave
    for name in renclave-host "${enclaves[@]}"; do
        refuse "$name contains SQLite" "$(sqlite_traces <"$bin_dir/$name")"
    done
}

# Nothing calls CMachine, so an enclave also links without it. In a virtual machine, it would then crash before main.
check_machine() {
    local name
    for name in "${enclaves[@]}"; do
        readelf --sections "$bin_dir/$name" | grep -F PREINIT_ARRAY >/dev/null ||
            refuse "CMachine, which prepares a virtual machine, is not linked into" "$name"
    done
}

# Tests step the signer's time in a debug build. A release must have no such control.
clock_traces() { grep -oam 1 -E 'RENCLAVE_TEST_CLOCK|SteppedClock' "$bin_dir/renclave"; }

check_loading() {
    local name row
    check_sqlite
    check_machine
    for row in "${confined_modules[@]}"; do check_module $row; done
    check_libraries "$gateway_libraries" renclave-host
    check_libraries "$enclave_libraries" "${enclaves[@]}"
    check_libraries "$tool_libraries" "${tools[@]}"
    for name in renclave-enclave renclave-enclave-server; do
        refuse "$name contains the development root" "$(root_traces <"$bin_dir/$name")"
    done
    # This tests the check itself.
    [[ -n $(root_traces <"$bin_dir/renclave-enclave-dev") ]] ||
        refuse "the check of the root finds nothing in" renclave-enclave-dev
}

# The lines of hexadecimal digits of the development root.
root_digits() {
    sed -nE 's/^ +([0-9a-f]{64,96})\\?$/\1/p' Sources/Levels/DevelopmentAttestation/DevelopmentRoot.swift
}

# Prints the parts of the development root in an executable: the words of its subject, or its certificate or key, as
# hexadecimal digits or as bytes. Line feeds are replaced on both sides, because grep matches within lines.
root_traces() {
    local pattern
    pattern=$(root_digits | sed -E 'p; s/../\\x&/g; s/\\x0a/\\x0b/g' | paste -sd '|')
    tr '\n' '\v' | grep -oaP "INSECURE development root|$pattern" | cat -v
}

check_symbols() {
    local name
    [[ -n $(clock_traces) ]] || refuse "the check of the stepped clock finds nothing in" renclave
    for name in renclave-host "${enclaves[@]}"; do
        nm "$bin_dir/$name" | awk '{ print $NF }' >"$work/$name"
        [[ $(wc -l <"$work/$name") -gt 1000 ]] || refuse "there are no readable symbols in" "$name"
    done
    refuse "the gateway contains code of the enclave" "$(grep -P "$gateway_symbols" "$work/renclave-host")"
    refuse "an enclave has network, token or QR code" "$(cd "$work" && grep -P "$enclave_symbols" "${enclaves[@]}")"
}

# linked_packages <executable>: the packages whose modules are linked into it, from the linker's list of files.
linked_packages() {
    local module package
    sed -n 's|.*/\([^/]*\)\.build/.*|\1|p' "$bin_dir/$1.product/Objects.LinkFileList" | sort -u |
        while read -r module; do
            [[ -z $(find Sources -maxdepth 2 -type d -name "${module//_/[_-]}") ]] || continue
            package=$(grep -rshoPm 1 --include=sources --include='*.d' 'checkouts/\K[^/]+' \
                "$bin_dir/$module.build"/{sources,} | head -n 1)
            printf '%s\n' "${package:-unknown: $module}"
        done
}

check_dependencies() {
    local name linked table
    linked=$(for name in "${enclaves[@]}"; do
        linked_packages "$name"
        needed "$name" | grep -E "$secrets" | sed 's/\.so.*//'
    done | sort -u)
    table=$(sed -n '/<!-- enclave-dependencies -->/,/<!-- \/enclave-dependencies -->/s/^|[^`]*`\([^`]*\)`.*/\1/p' \
        docs/internals/review.md | sort -u)
    [[ $linked == *libsodium* ]] || refuse "cannot read the dependencies of the enclave; found" "$linked."
    refuse "the enclave contains (<), but the table of docs/internals/review.md lists (>)" \
        "$(diff <(echo "$linked") <(echo "$table") | grep '^[<>]')"
}

# --- self-check ---------------------------------------------------------------------------------------------------

# same <what> <expected lines> <lines>
same() { refuse "self-check: $1" "$(diff <(echo "$2") <(echo "$3"))"; }

# finds <pattern> <words that it must find> <words that it must not find>
finds() { same "the pattern $1" "$(printf '%s\n' $2)" "$(printf '%s\n' $2 $3 | grep -P "$1")"; }

self_check() {
    local parts
    finds "$gateway_libraries" 'libsodium.so.23 libcrypto.so.3 libFoundation.so libssl.so.3 libsqlite3.so.0' \
        'libc.so.6 libswiftCore.so'
    finds "$enclave_libraries" 'libcurl.so.4 libFoundation.so lib_FoundationICU.so libz.so.1 libssl.so.3
        libsqlite3.so.0' \
        'libc.so.6 libFoundationEssentials.so libdispatch.so libsodium.so.23 libcrypto.so.3'
    finds "$tool_libraries" 'libFoundation.so libssl.so.3' 'libc.so.6 libcrypto.so.3 libsqlite3.so.0'
    finds "$gateway_symbols" 'sodium_malloc crypto_auth EVP_DigestInit_ex OPENSSL_cleanse OPENSSL_memory_allocate
        $s11EnclaveCore8MnemonicV $s12SecretMemory0A5ArenaC $s6Quorum5ShareV $s11Attestation8DocumentV
        $s19EmulatedAttestation4RootV $s7CSodiumMXM $s10Primitives4P256O $s11CPrimitivesMXM
        renclave_p256_sign $s4X50911CertificateV renclave_console_html $s13MemberFormats8Argon2idO' \
        'CNIOBoringSSL_EVP_DigestInit OPENSSL_memory_alloc $s8Protocol11AttestationV $s7NIOCore main'
    finds "$enclave_symbols" '$s7NIOCore10ByteBufferV $s8NIOPosixMXM CNIOLinux_mmsg
        $s10HTTPClientAAC $s11HostGateway5RouteV' '$s7Logging6LoggerV sodium_malloc $s11EnclaveCore8MnemonicV'
    same "a stripped module" StoredState "$(printf '\xffStoredState\0' | module_traces StoredState)"
    same "a module's symbol" '$s11StoredState' "$(printf '\0$s11StoredState4FileV\0' | module_traces StoredState)"
    same "a static SQLite" 'SQLite format 3' "$(sqlite_traces <"$(clang -print-file-name=libsqlite3.a)" | sort -u)"
    same "other names" '' "$(printf 'hasStoredState\0StoredStates\0' | module_traces StoredState)"

    mkdir -p "$work"/planted/{EnclaveCore,HostGateway,Base/CLinux,Keys/CPrimitives/include}
    printf '%s\n' 'import Foundation' '  @_spi(Some) package import NIOCore // why' 'internal import Quorum' \
        'import struct Dispatch.DispatchTime' '// import Crypto' 'important X509' 'import FoundationEssentials' |
        tee "$work"/planted/{EnclaveCore,HostGateway}/Planted.swift >/dev/null
    same "imports" $'EnclaveCore Dispatch\nEnclaveCore Foundation\nEnclaveCore NIOCore
HostGateway Foundation\nHostGateway Quorum' "$(foreign_imports "$work/planted")"
    echo '#include <openssl/evp.h>' |
        tee "$work"/planted/{Base/CLinux,Keys/CPrimitives,Keys/CPrimitives/include}/planted.h >/dev/null
    same "headers" $'Base/CLinux/planted.h\nKeys/CPrimitives/include/planted.h' \
        "$(foreign_headers "$work/planted" | sed "s,$work/planted/,,; s/:.*//" | sort)"

    # Each line of the root, as digits and as bytes, between other bytes.
    parts=$(root_digits | sed 'p; s/../\\x&/g')
    same "the development root" "$(wc -l <<<"$parts")" "$(printf '\x7f\n%b\x00' $parts | root_traces | wc -l)"
    # These bytes are in every certificate with this curve.
    same "another certificate" '' \
        "$(printf '\x30\x76\x30\x10\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x05\x2b\x81\x04\x00\x22' | root_traces)"
}

case ${1:-} in
    --self-check) self_check ;;
    --sources) check_sources ;;
    --release) find_executables -c release && { check_loading; refuse "the tool can step time" "$(clock_traces)"; } ;;
    '')
        check_sources
        find_executables && { check_loading; check_symbols; check_dependencies; }
        ;;
    *)
        printf 'usage: scripts/check/imports.sh [--sources | --release | --self-check]\n' >&2
        exit 2
        ;;
esac
if ((failures > 0)); then
    printf 'check-imports%s: %d failed\n' "${1:+ $1}" "$failures"
    exit 1
fi
printf 'check-imports%s: ok\n' "${1:+ $1}"
