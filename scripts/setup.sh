#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the missing tools and libraries to build, run and test renclave on Debian 12 or 13, and says why each is
# needed. The PyPI tools in scripts/python-*.txt go into .build/python, an environment of Debian's own Python.
# Programs of other Debian releases are only unpacked, into .build/machine and .build/tools. So is promtool, whose
# package would start a server. Only conda-forge has helm, Kubernetes, actionlint, Biome, Compose 5 and Vault. They
# are installed if micromamba is on the PATH; otherwise their tests say that they are skipped.
#
#   scripts/setup.sh              installs everything to build, run and test
#   scripts/setup.sh --bench      installs the additional tools for the benchmark; with micromamba, also Vault
#   scripts/setup.sh --cluster    installs Kubernetes' control plane for the chart's tests, with micromamba (650 MB)
#   scripts/setup.sh --image      installs the additional tools for enclave images
#   scripts/setup.sh --nitro      installs the additional tools for their test; with micromamba, also glibc and Python
#   scripts/setup.sh --machine    installs the additional tools to run an enclave in a virtual machine
#   scripts/setup.sh --node       installs Kubernetes and CoreDNS, to run the chart's pods, with micromamba
#   scripts/setup.sh --packages   installs the additional tools to build the Debian packages
#   scripts/setup.sh --release    installs the tools for a release; those from PyPI go into .build/release-tools
#   scripts/setup.sh --server     installs the additional tools to test on a fresh Debian, also in a virtual machine
#   --check                       installs nothing; prints what is missing and exits with 1, or exits with 0
#   --build-only                  only the tools and libraries to build, run and call renclave
#   --first-tier                  only what `make test` needs
#   --debian-only                 only the packages that apt installs, which needs root
#   --quiet                       prints nothing if nothing is missing
#
# On another system, it lists the packages. Install their equivalents, and set RENCLAVE_OWN_PACKAGES=1.
set -euo pipefail

swift_wanted=6.3

# Package, its command (- for a library), and the reason.
for_building='
g++|-|provides the C and C++ headers and libraries that Swift needs
libncurses6|-|Swift needs it to start
libxml2|-|Swift needs it to start
ca-certificates|-|verifies the servers that host the Swift packages
git|git|Swift uses it to fetch libraries
binutils|readelf|links debug builds, and reads executables in the checks
libsodium-dev|-|locked memory and random numbers in the enclave
libssl-dev|-|SHA-2, HMAC and PBKDF2 in the enclave (libcrypto)
libsecp256k1-dev|-|keys and signatures of Bitcoin and Ethereum
libutf8proc-dev|-|Unicode normalisation of seed phrases and passphrases
libsqlite3-dev|-|stores the payment journal in the signer
libp11-kit-dev|-|the PKCS#11 header, for keys on hardware tokens
libqrcodegen-dev|-|generates QR codes for invitations
curl|curl|sends the example requests in the README
jq|jq|parses JSON responses and Swift package versions
'
for_packages='
dpkg-dev|dpkg-shlibdeps|builds the Debian packages
python3|-|writes their manual pages
'
for_machine='
python3|-|starts virtual machines
qemu-system-x86|qemu-system-x86_64|runs an enclave in a virtual machine
'
for_first_tier='
procps|pgrep|finds the processes that tests have started
openssl|openssl|creates certificates for the TLS tests
valgrind|valgrind|checks that operations on secrets run in constant time
spin|spin|checks the protocol models, and simulates them for the Swift tests
gcc|gcc|preprocesses those models, and compiles their checkers
haproxy|-|balances the load in the fleet test
docker-compose|docker-compose|checks the compose file
python3-yaml|-|reads the compose file in its check
softhsm2|softhsm2-util|emulates a hardware token in the tests
opensc|pkcs11-tool|creates and lists keys on that token
postgresql|-|stores the signer journal in the tests
libpq5|-|connects the signer to that database
chromium|chromium|shows the console in its tests
chromium-driver|chromedriver|controls that browser
nodejs|node|runs the tests of the console and of the TypeScript client
python3-venv|-|creates the environment for tools from PyPI
'
for_other_checks='
openssh-client|ssh-keygen|signs release checksums in a test
iproute2|ip|creates the network namespaces of the network tests
nftables|nft|creates the NAT rules for the TAP device in the network tests
shellcheck|shellcheck|checks all shell scripts
strace|strace|stops a process at each step of a signature, in a test
bubblewrap|bwrap|runs the pods of the Helm chart, and the tool behind its wrappers
systemd|systemd-analyze|checks the systemd units
python3-seccomp|-|runs the processes under the system call filters of their units
dpkg-dev|dpkg-shlibdeps|builds the Debian packages
man-db|man|checks the manual pages
pgbouncer|-|pools connections to the signer journal in a test
litecoind|litecoind|validates Litecoin transactions in a test
node-typescript|tsc|checks and compiles the TypeScript client
npm|npm|packs it, and installs the package without a registry
zbar-tools|zbarimg|reads invitation QR codes in a test
'
for_bench='
wrk|wrk|puts load on the servers
nodejs|node|runs a server to compare with
python3-venv|-|creates the environment for tools from PyPI
openssl|openssl|creates a certificate
haproxy|-|balances the load of a fleet
strace|strace|counts the disk flushes of a signer
'
for_image='
gcc|gcc|compiles the kernel and QEMU
make|make|builds the kernel
flex|flex|builds the kernel
bison|bison|builds the kernel
bc|bc|builds the kernel
libelf-dev|-|builds the kernel
python3|-|writes the image
'
for_release='
openssh-client|ssh-keygen|signs the checksums
node-typescript|tsc|compiles the TypeScript client
npm|npm|packs it
python3-venv|-|creates the environment for tools from PyPI
'
for_nitro='
ninja-build|ninja|builds QEMU
pkg-config|pkg-config|builds QEMU
dpkg-dev|dpkg-source|unpacks its source
python3-pip|-|downloads its build system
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
debootstrap|-|installs a fresh Debian
swtpm|swtpm|emulates a TPM for a virtual machine
iproute2|ip|creates its network
e2fsprogs|-|writes its disk
python3-venv|-|creates the environment for tools from PyPI
'

# Not the first python3 on the PATH: another version would hide packages that users cannot install.
python=/usr/bin/python3
python_tools=.build/python
python_list=scripts/python-tools.txt
extras_list=scripts/python-extras.txt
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

list_missing() {
    say "Missing:"
    printf '%s\n' "${reasons[@]}" >&2
}

# give_up <cause>
give_up() {
    say "$1 Setup supports Debian 12 and 13."
    say "On another system, install the equivalents of these Debian packages, then set RENCLAVE_OWN_PACKAGES=1:"
    say "    ${missing[*]}"
    exit 1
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
    "${sudo[@]}" apt-get -qq update || say "Some package lists could not be refreshed. Continuing anyway."
    "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"
}

# environment_of <list>: what an environment was made from.
environment_of() { "$python" --version 2>/dev/null && cat "$1"; }

has_python_tools() { environment_of "$python_list" | cmp -s - "$python_tools/installed.txt"; }

has_python_extras() { has_python_tools && cmp -s "$extras_list" "$python_tools/extras.txt"; }

has_release_tools() { environment_of "$release_list" | cmp -s - "$release_tools/installed.txt"; }

# pip_install <list> <folder>: most modules are never imported, so each is compiled on first use instead.
pip_install() {
    say "Installing the tools listed in $1 into $2."
    "$2/bin/python" -m pip install --quiet --disable-pip-version-check --no-compile --no-deps -r "$1"
}

# install_python_tools <list> <folder>
install_python_tools() {
    "$python" -m venv --clear "$2"
    pip_install "$1" "$2"
    environment_of "$1" >"$2/installed.txt"
}

install_python_extras() {
    pip_install "$extras_list" "$python_tools"
    cp "$extras_list" "$python_tools/extras.txt"
}

has_machine() { [[ -f $machine/vmlinuz && -x $machine/vhost-device-vsock ]]; }

install_machine() {
    say "Unpacking a kernel and vhost-device-vsock into $machine."
    scripts/machine/unpack-kernel.sh bookworm "$machine/kernel" &&
        mkdir -p "$machine/modules" &&
        find "$machine/kernel" \( -name 'virtio*.ko' -o -name '*vsock*.ko' \) -exec cp -t "$machine/modules" {} + &&
        mv "$machine/kernel/vmlinuz" "$machine" &&
        rm -r "$machine/kernel" &&
        scripts/machine/unpack-program.sh "$machine/vhost-device-vsock" forky vhost-device-vsock
}

has_qemu() { [[ -x $machine/qemu-system-x86_64 ]]; }

# Debian 12's QEMU emulates a whole system far more slowly.
install_qemu() {
    say "Unpacking Debian 13's QEMU into $machine."
    scripts/machine/unpack-program.sh "$machine/qemu-system-x86_64" trixie qemu-system-{x86,common,data} seabios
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

has_node_types() { [[ -f $tools/@types/node/index.d.ts ]]; }

# Only Debian's build of Node includes them, and these are the ones of the oldest Node that the client supports.
install_node_types() {
    say "Unpacking Node's type declarations into $tools."
    mkdir -p "$tools"
    scripts/fetch-packages.sh "$PWD/$tools" bookworm nodejs &&
        dpkg-deb --fsys-tarfile "$tools"/nodejs_*.deb |
        tar -x -C "$tools" --strip-components=4 ./usr/share/nodejs/@types/node &&
        rm "$tools"/nodejs_*.deb
}

has_bitcoind() { [[ -x $tools/bin/bitcoind ]]; }

install_bitcoind() {
    say "Unpacking a Bitcoin node into $tools."
    scripts/machine/unpack-program.sh "$tools/bin/bitcoind" forky bitcoin-knots
}

# from_conda <part> <packages…>
from_conda() {
    say "Installing ${*:2} into $tools/$1."
    micromamba create --quiet --yes --prefix "$PWD/$tools/$1" --override-channels --channel conda-forge "${@:2}"
}

# Without micromamba there is nothing to install, and the tests that need such a tool say that they were skipped.
lacks_conda() { ! command -v micromamba >/dev/null; }

has_helm() { command -v helm >/dev/null || [[ -x $tools/helm/bin/helm ]] || lacks_conda; }

has_kubernetes() { [[ -x $tools/kubernetes/bin/kube-apiserver ]] || lacks_conda; }

has_coredns() { [[ -x $tools/coredns/bin/coredns ]] || lacks_conda; }

has_actionlint() { command -v actionlint >/dev/null || [[ -x $tools/actionlint/bin/actionlint ]] || lacks_conda; }

has_biome() { command -v biome >/dev/null || [[ -x $tools/biome/bin/biome ]] || lacks_conda; }

has_vault() { command -v vault >/dev/null || [[ -x $tools/vault/bin/vault ]] || lacks_conda; }

has_compose() { [[ -x $tools/compose/bin/docker-compose ]] || lacks_conda; }

# glibc 2.34 and Python 3.9, as Amazon Linux 2023 has them.
has_glibc() { [[ -x $tools/glibc/bin/python3.9 ]] || lacks_conda; }

cd "$(dirname "$0")/.."
check=false quiet=false debian_only=false
wanted=$for_building$for_first_tier$for_other_checks
# What is not installed as a package.
parts=(python_tools python_extras promtool bitcoind helm actionlint biome node_types)
for option in "$@"; do
    case $option in
        --check) check=true ;;
        --quiet) quiet=true ;;
        --bench) wanted=$for_machine$for_bench parts=(python_tools machine vault) ;;
        --cluster) wanted='' parts=(helm kubernetes) ;;
        --image) wanted=$for_image parts=() ;;
        --nitro) wanted=$for_machine$for_nitro parts=(python_tools machine glibc) ;;
        --machine) wanted=$for_machine parts=(machine) ;;
        --node) wanted='' parts=(helm kubernetes coredns) ;;
        --packages) wanted=$for_packages parts=() ;;
        --release) wanted=$for_building$for_packages$for_image$for_release parts=(release_tools node_types) ;;
        --server) wanted=$for_packages$for_server parts=(python_tools qemu compose) ;;
        --build-only) wanted=$for_building parts=() ;;
        --first-tier) wanted=$for_building$for_first_tier parts=(python_tools) ;;
        --debian-only) debian_only=true ;;
        *)
            say "usage: scripts/setup.sh [--check] [--debian-only] [--quiet]"
            say "       [--bench | --cluster | --image | --nitro | --machine | --packages | --release | --server |"
            say "        --node | --build-only | --first-tier]"
            exit 2
            ;;
    esac
done
! $debian_only || parts=()

missing=()
reasons=()
[[ -z ${RENCLAVE_OWN_PACKAGES:-} ]] || wanted=''
while IFS='|' read -r package command reason; do
    if [[ -n $package && " ${missing[*]} " != *" $package "* ]] && ! installed "$package" "$command"; then
        missing+=("$package")
        reasons+=("$(printf '  %-16s %s' "$package" "$reason")")
    fi
done <<<"$wanted"
missing_parts=()
for part in "${parts[@]}"; do
    "has_$part" || missing_parts+=("$part")
done

[[ ${#missing[@]} -eq 0 ]] || list_missing
if ! $check && [[ ${#missing[@]} -gt 0 ]]; then
    command -v apt-get >/dev/null || give_up "This system has no apt-get."
    install "${missing[@]}" || give_up "apt-get could not install them."
    missing=()
fi
# Swift can tell its version only once it has its libraries.
problem=$(swift_problem)
[[ -z $problem ]] || say "$problem"
if $check; then
    [[ ${#missing_parts[@]} -eq 0 ]] || say "Missing in .build: ${missing_parts[*]}"
    [[ ${#missing[@]} -eq 0 && ${#missing_parts[@]} -eq 0 && -z $problem ]]
    exit
fi
[[ -z $problem ]] || exit 1

# The Makefile puts this folder first on the PATH.
mkdir -p .build/system-python
ln -sf "$python" .build/system-python/python3
for part in "${missing_parts[@]}"; do
    case $part in
        python_tools) install_python_tools "$python_list" "$python_tools" ;;
        python_extras) install_python_extras ;;
        release_tools) install_python_tools "$release_list" "$release_tools" ;;
        qemu) install_qemu ;;
        machine) install_machine || say "Virtual machines cannot run here: their components could not be downloaded." ;;
        promtool) install_promtool || say "The alerts cannot be tested here: promtool could not be fetched." ;;
        node_types) install_node_types || say "The payout backend cannot be checked here: Node's types are missing." ;;
        bitcoind) install_bitcoind || say "The Bitcoin signer cannot be tested here: no node could be fetched." ;;
        glibc) from_conda glibc sysroot_linux-64=2.34 libgcc python=3.9 || say "The archive cannot be tested here." ;;
        vault) from_conda vault vault=2.0.1 || say "The benchmark cannot compare with Vault here." ;;
        actionlint) from_conda actionlint actionlint=1.7.12 || say "The workflows cannot be checked here." ;;
        biome) from_conda biome biome=2.4.10 || say "JavaScript cannot be linted here." ;;
        helm) from_conda helm kubernetes-helm=4.2.0 || say "The Helm chart cannot be tested here." ;;
        kubernetes)
            from_conda kubernetes etcd=3.4.16 kubernetes-{server,client}=1.34.3 ||
                say "The Helm chart cannot be tested on a control plane here."
            ;;
        coredns) from_conda coredns coredns=1.8.4 || say "The chart cannot be tested under a kubelet here." ;;
        compose) from_conda compose docker-compose=5.5 || say "Compose 5 cannot be tested here." ;;
    esac
done
$quiet || say "Everything is installed."
