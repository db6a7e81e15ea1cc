#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the missing tools and libraries to build, run and test renclave on Debian 12, and says why each is needed.
# The PyPI tools in scripts/python-tools.txt go into .build/python, because Debian's Python does not accept them. The
# kernel for virtual machines and vhost-device-vsock, which Debian 12 lacks, are only unpacked, into .build/machine. So
# are promtool, whose package would start a server, and a Bitcoin node, into .build/tools. Debian has neither helm
# nor actionlint: with micromamba, they go there too.
#
#   scripts/setup.sh              installs everything to build, run and test
#   scripts/setup.sh --bench      installs the additional tools for the benchmark; with micromamba, also Vault
#   scripts/setup.sh --image      installs the additional tools for enclave images
#   scripts/setup.sh --nitro      installs the additional tools for their test; with micromamba, also glibc and Python
#   scripts/setup.sh --machine    installs the additional tools to run an enclave in a virtual machine
#   scripts/setup.sh --release    installs the tools for a release; those from PyPI go into .build/release-tools
#   scripts/setup.sh --server     installs the additional tools to test a server in a virtual machine
#   --check                       installs nothing; prints what is missing and exits with 1, or exits with 0
#   --build-only                  only the tools and libraries to build, run and call renclave
#   --debian-only                 only the packages that apt installs, which needs root
set -euo pipefail

swift_wanted=6.3

# Package, its command (- for a library), and the reason.
for_building='
git|git|Swift uses it to fetch libraries
binutils|readelf|links debug builds, and reads executables in the checks
libsodium-dev|-|locked memory and random numbers in the enclave
libssl-dev|-|SHA-2, HMAC and PBKDF2 in the enclave (libcrypto)
libsecp256k1-dev|-|keys and signatures of Bitcoin and Ethereum
libutf8proc-dev|-|Unicode normalisation of seed phrases and passphrases
libsqlite3-dev|-|the journal of payments in the signer
libp11-kit-dev|-|the header of PKCS#11, for keys on hardware tokens
libqrcodegen-dev|-|the QR code of an invitation, in the tool
curl|curl|sends the first requests of the README
jq|jq|reads their answers, and the versions of the Swift packages
'
for_machine='
python3|python3|starts virtual machines, and runs the scripts of tests
qemu-system-x86|qemu-system-x86_64|runs an enclave in a virtual machine
'
for_testing='
openssl|openssl|makes certificates for the tests of TLS
strace|strace|stops a process at each step of a signature, in a test
valgrind|valgrind|checks that operations on secrets run in constant time
iproute2|ip|creates the network namespaces of the network tests
nftables|nft|creates the NAT rules for the TAP device in the network tests
shellcheck|shellcheck|checks all shell scripts
haproxy|-|balances the load in the fleet test
docker-compose|docker-compose|checks the compose file
python3-yaml|-|reads the compose file in its check
bubblewrap|bwrap|runs the pods of the Helm chart, and the tool behind its wrappers
systemd|systemd-analyze|checks the systemd units
python3-seccomp|-|runs the processes under the system call filters of their units
dpkg-dev|dpkg-shlibdeps|builds the Debian packages
man-db|man|checks the manual pages
softhsm2|softhsm2-util|is the hardware token of a member in the tests
opensc|pkcs11-tool|creates and lists keys on that token
litecoind|litecoind|accepts the spends of Litecoin in a test
chromium|chromium|shows the console in its tests
chromium-driver|chromedriver|controls that browser
zbar-tools|zbarimg|reads the QR code of an invitation in a test
python3-venv|-|creates the environment for tools from PyPI
'
for_bench='
wrk|wrk|puts load on the servers
nodejs|node|runs a server to compare with
python3|python3|runs the benchmark
python3-venv|-|creates the environment for tools from PyPI
openssl|openssl|makes a certificate
haproxy|-|balances the load of a fleet
'
for_image='
gcc|gcc|compiles the kernel and QEMU
make|make|builds the kernel
flex|flex|builds the kernel
bison|bison|builds the kernel
bc|bc|builds the kernel
libelf-dev|-|builds the kernel
python3|python3|writes the image
'
for_release='
dpkg-dev|dpkg-shlibdeps|builds the Debian packages
python3-venv|-|creates the environment for tools from PyPI
'
for_nitro='
ninja-build|ninja|builds QEMU
pkg-config|pkg-config|builds QEMU
python3-venv|-|builds QEMU, and creates the environment for tools from PyPI
libglib2.0-dev|-|QEMU needs it
libfdt-dev|-|QEMU needs it
libcbor-dev|-|the emulated security module in QEMU
libgnutls28-dev|-|the emulated security module in QEMU
busybox|busybox|starts the parent instance in the test
systemd|systemctl|runs the acceptance script there
socat|socat|answers the heartbeat there, and passes requests to its gateway
bubblewrap|bwrap|runs the archive with the C library of Amazon Linux 2023
'
for_server='
swtpm|swtpm|is the TPM of the virtual machine
debootstrap|-|installs its Debian
iproute2|ip|creates its network
e2fsprogs|-|writes its disk
dpkg-dev|dpkg-shlibdeps|builds the Debian packages
python3-venv|-|creates the environment for tools from PyPI
'

python_tools=.build/python
python_list=scripts/python-tools.txt
release_tools=.build/release-tools
release_list=scripts/package/release-tools.txt
machine=.build/machine
tools=.build/tools

say() { printf '%s\n' "$*" >&2; }

installed() {
    local package=$1 command=$2
    if [[ $command != - ]]; then
        command -v "$command" >/dev/null
    else
        [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]]
    fi
}

# Whether the first version (6.3.1) is at least the second (6.3).
at_least() { [[ $(printf '%s\n%s\n' "$2" "$1" | sort -V | head -n 1) == "$2" ]]; }

swift_problem() {
    local version
    if ! command -v swift >/dev/null; then
        printf 'Swift is not on the PATH; renclave needs Swift %s or newer: https://www.swift.org/install/linux' \
            "$swift_wanted"
        return
    fi
    version=$(swift --version 2>/dev/null | sed -n 's/.*Swift version \([0-9][0-9.]*\).*/\1/p' | head -n 1)
    if [[ -z $version ]] || ! at_least "$version" "$swift_wanted"; then
        printf 'Swift %s is installed; renclave needs %s or newer: https://www.swift.org/install/linux' \
            "${version:-of an unknown version}" "$swift_wanted"
    fi
}

install() {
    local sudo=() command
    command="apt-get install -y --no-install-recommends $*"
    if [[ $(id -u) -ne 0 ]] && command -v sudo >/dev/null; then
        sudo=(sudo)
    elif [[ $(id -u) -ne 0 ]]; then
        say "This needs root, and sudo is not installed. Run this command as root, then try again:"
        say "    $command"
        exit 1
    fi
    say "Running: ${sudo[*]}${sudo:+ }$command"
    if ! "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"; then
        say "Refreshing the package lists and trying once more."
        "${sudo[@]}" apt-get update
        "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"
    fi
}

# Whether exactly the tools and versions in the list are installed.
has_python_tools() { cmp -s "$python_list" "$python_tools/installed.txt"; }

has_release_tools() { cmp -s "$release_list" "$release_tools/installed.txt"; }

# install_python_tools <list> <folder>
install_python_tools() {
    say "Installing the tools of $1 into $2."
    python3 -m venv --clear "$2"
    "$2/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps -r "$1"
    cp "$1" "$2/installed.txt"
}

has_machine() { [[ -f $machine/vmlinuz && -x $machine/vhost-device-vsock ]]; }

install_machine() {
    local kernel packages=$machine/packages
    say "Unpacking a kernel and vhost-device-vsock into $machine."
    rm -rf "$packages"
    scripts/fetch-packages.sh "$packages" bookworm-security linux-image-cloud-amd64 &&
        kernel=$(dpkg-deb --field "$packages"/linux-image-cloud-*.deb Depends) &&
        scripts/fetch-packages.sh "$packages" bookworm-security "${kernel%% *}" &&
        scripts/fetch-packages.sh "$packages" forky vhost-device-vsock &&
        dpkg-deb --extract "$packages/${kernel%% *}"_*.deb "$packages" &&
        dpkg-deb --extract "$packages"/vhost-device-vsock_*.deb "$packages" &&
        mkdir -p "$machine/modules" &&
        find "$packages/lib" -name 'virtio*.ko' -exec cp -t "$machine/modules" {} + &&
        find "$packages/lib" -name '*vsock*.ko' -exec cp -t "$machine/modules" {} + &&
        cp "$packages"/usr/bin/vhost-device-vsock "$machine" &&
        cp "$packages"/boot/vmlinuz-* "$machine/vmlinuz" &&
        rm -r "$packages"
}

has_promtool() { command -v promtool >/dev/null || [[ -x $tools/bin/promtool ]]; }

install_promtool() {
    say "Unpacking promtool into $tools."
    mkdir -p "$tools/bin"
    scripts/fetch-packages.sh "$PWD/$tools" bookworm prometheus &&
        dpkg-deb --fsys-tarfile "$tools"/prometheus_*.deb |
        tar -x -C "$tools" --strip-components=2 ./usr/bin/promtool &&
        rm "$tools"/prometheus_*.deb
}

has_bitcoind() { [[ -x $tools/bin/bitcoind ]]; }

# Bitcoin Knots is in a later Debian, so it runs with that one's loader and libraries.
install_bitcoind() {
    local root=$PWD/$tools/bitcoind package libraries
    libraries=$root/usr/lib/$(uname -m)-linux-gnu
    say "Unpacking a Bitcoin node into $tools."
    rm -rf "$root"
    scripts/fetch-packages.sh "$root" forky bitcoin-knots libbsd0 libc6 libcom-err2 \
        libevent-{core,extra,pthreads}-2.1-7t64 libgcc-s1 libgssapi-krb5-2 libk5crypto3 libkeyutils1 libkrb5-3 \
        libkrb5support0 libmd0 libnorm1t64 libpgm-5.3-0t64 libsodium26 libsqlite3-0 libstdc++6 libzmq5 || return
    for package in "$root"/*.deb; do dpkg-deb --extract "$package" "$root" && rm "$package" || return; done
    mkdir -p "$tools/bin"
    printf '#!/bin/bash\nexec %q --library-path %q %q "$@"\n' "$libraries"/ld-linux-*.so.? "$libraries" \
        "$root/usr/bin/bitcoind" >"$tools/bin/bitcoind" && chmod +x "$tools/bin/bitcoind"
}

# Without micromamba there is nothing to install, and the tests of the chart say that they were skipped.
has_helm() { command -v helm >/dev/null || [[ -x $tools/helm/bin/helm ]] || ! command -v micromamba >/dev/null; }

install_helm() {
    say "Installing helm into $tools."
    micromamba create --quiet --yes --prefix "$PWD/$tools/helm" --channel conda-forge kubernetes-helm=4.2.0
}

has_actionlint() {
    command -v actionlint >/dev/null || [[ -x $tools/actionlint/bin/actionlint ]] || ! command -v micromamba >/dev/null
}

install_actionlint() {
    say "Installing actionlint into $tools."
    micromamba create --quiet --yes --prefix "$PWD/$tools/actionlint" --channel conda-forge actionlint=1.7.12
}

has_glibc() { [[ -x $tools/glibc/bin/python3.9 ]] || ! command -v micromamba >/dev/null; }

install_glibc() {
    say "Installing glibc 2.34 and Python 3.9, as Amazon Linux 2023 has them, into $tools."
    micromamba create --quiet --yes --prefix "$PWD/$tools/glibc" --channel conda-forge sysroot_linux-64=2.34 libgcc \
        python=3.9
}

# Without micromamba, the benchmark says that it leaves Vault out.
has_vault() { command -v vault >/dev/null || [[ -x $tools/vault/bin/vault ]] || ! command -v micromamba >/dev/null; }

install_vault() {
    say "Installing Vault, to compare with, into $tools."
    micromamba create --quiet --yes --prefix "$PWD/$tools/vault" --channel conda-forge vault=2.0.1
}

cd "$(dirname "$0")/.."
check=false
wanted=$for_building$for_machine$for_testing
# What is not installed as a package.
parts=(python_tools machine promtool bitcoind helm actionlint)
for option in "$@"; do
    case $option in
        --check) check=true ;;
        --bench) wanted=$for_bench parts=(python_tools vault) ;;
        --image) wanted=$for_image parts=() ;;
        --nitro) wanted=$for_machine$for_nitro parts=(python_tools machine glibc) ;;
        --machine) wanted=$for_machine parts=(machine) ;;
        --release) wanted=$for_building$for_image$for_release parts=(release_tools) ;;
        --server) wanted=$for_machine$for_server parts=(python_tools) ;;
        --build-only) wanted=$for_building parts=() ;;
        --debian-only) parts=() ;;
        *)
            say "usage: scripts/setup.sh [--check] [--debian-only]"
            say "           [--bench | --image | --nitro | --machine | --release | --server | --build-only]"
            exit 2
            ;;
    esac
done

missing=()
reasons=()
while IFS='|' read -r package command reason; do
    if [[ -n $package ]] && ! installed "$package" "$command"; then
        missing+=("$package")
        reasons+=("$(printf '  %-16s %s' "$package" "$reason")")
    fi
done <<<"$wanted"
problem=$(swift_problem)

if [[ ${#missing[@]} -gt 0 ]]; then
    say "Missing:"
    printf '%s\n' "${reasons[@]}" >&2
fi
[[ -z $problem ]] || say "$problem"
missing_parts=()
for part in "${parts[@]}"; do
    "has_$part" || missing_parts+=("$part")
done
if $check; then
    [[ ${#missing_parts[@]} -eq 0 ]] || say "Missing in .build: ${missing_parts[*]}"
    [[ ${#missing[@]} -eq 0 && ${#missing_parts[@]} -eq 0 && -z $problem ]]
    exit
fi
if [[ ${#missing[@]} -gt 0 ]]; then
    if ! command -v apt-get >/dev/null; then
        say "apt-get is missing. Install the packages above with this system's package manager."
        exit 1
    fi
    install "${missing[@]}"
fi
[[ -z $problem ]] || exit 1
for part in "${missing_parts[@]}"; do
    case $part in
        python_tools) install_python_tools "$python_list" "$python_tools" ;;
        release_tools) install_python_tools "$release_list" "$release_tools" ;;
        machine) install_machine || say "Virtual machines cannot run here: their parts could not be fetched." ;;
        promtool) install_promtool || say "The alerts cannot be tested here: promtool could not be fetched." ;;
        bitcoind) install_bitcoind || say "The signer for Bitcoin cannot be tested here: no node could be fetched." ;;
        glibc) install_glibc || say "The archive cannot be tested here: glibc 2.34 could not be fetched." ;;
        vault) install_vault || say "The benchmark cannot compare with Vault here: it could not be fetched." ;;
        actionlint) install_actionlint || say "The workflows cannot be checked here: actionlint is not fetched." ;;
        helm) install_helm || say "The Helm chart cannot be tested here: helm could not be fetched." ;;
    esac
done
say "Everything is installed."
