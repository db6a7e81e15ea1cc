#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests the systemd units, "make install", "make uninstall", "make deb", the fixed versions of Swift packages, and both
# processes under the system call filters of their units.
#
# It replaces the release build with small programs that call the executables that checks.sh finds, so it takes only
# seconds. "make test-deb" installs real packages on a booted system.
#
# shellcheck disable=SC2154 # checks.sh sets the variables
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
# shellcheck source=scripts/lib/checks.sh
. scripts/lib/checks.sh
programs=(genesis_key_generator renclave renclave-enclave renclave-enclave-dev renclave-enclave-server renclave-host)
export SOURCE_DATE_EPOCH=1700000000

make_stand_ins() {
    local name kind
    mkdir "$folder/bin"
    for name in "${programs[@]}"; do
        [[ $name == renclave-enclave* ]] && kind=-static || kind=-pie
        cc -s "$kind" -DPROGRAM="\"$bin_dir/$name\"" -x c -o "$folder/bin/$name" - <<<'
            #include <unistd.h>
            int main(int count, char **words) { (void)count; execv(PROGRAM, words); return 127; }
        ' || exit 1
    done
    export RENCLAVE_BIN_DIR=$folder/bin RENCLAVE_POLICY=$folder/renclave.policy.json
    sha256sum "$folder/bin/renclave-enclave" >"$RENCLAVE_POLICY"
}

# expected_files <prefix> <folder of the units>
expected_files() {
    local documents=(CHANGELOG.md LICENSE THIRD-PARTY-NOTICES.md) rules=(examples/rules/*.json)
    find docs -type f -printf "644 $1/share/doc/renclave/%P\n"
    printf '755 %s\n' "${programs[@]/#/$1/bin/}" "$1"/lib/renclave/{make-{users,token},rotate-log}
    printf '755 %s\n' "$1"/lib/renclave/wait-for-{clock,identity}
    printf '644 %s\n' "$1"/{lib/renclave/enclave-server.conf,share/renclave/renclave-server.policy.json}
    printf "644 $2/%s\n" renclave-{certificate,clock,identity,rotate}.service renclave-{certificate,rotate}.timer
    printf "644 $2/%s\n" renclave-reconcile.{service,timer}
    printf "644 $1/share/man/man1/%s.1\n" "${programs[@]}"
    printf "644 $2/%s\n" renclave-{enclave,host,network,signer@}.service nftables.service.d/renclave.conf
    printf "644 $1/share/doc/renclave/%s\n" "${documents[@]}" examples/{nitro,private-root,production,renclave}.conf
    printf "644 $1/share/doc/renclave/examples/%s\n" "${rules[@]##*/}"
    printf '644 %s\n' "$1/lib/sysusers.d/renclave.conf" "$1/share/renclave/renclave.policy.json" \
        /etc/renclave/renclave.conf
}

# test_install <prefix> <folder of the units>
test_install() {
    local -x DESTDIR=$folder/root PREFIX=$1
    clean "make install to $1 succeeds without output" "$(scripts/package/install.sh 2>&1)"
    clean "it installs these files to $1, with these modes" \
        "$(diff <(expected_files "$@" | sort) <(cd "$DESTDIR" && find . -type f -printf '%m /%P\n' | sort))"
    clean "every user can read its folders" "$(find "$DESTDIR" -mindepth 1 -type d ! -perm 755)"
    clean "the units call the executables in $1" "$(grep -h '^Exec' "$DESTDIR$2"/*{.service,/renclave.conf} \
        "$DESTDIR$1"/lib/renclave/*.conf |
        grep -vE "^Exec[A-Za-z]*=(-?$1/(bin|lib)/renclave|[-+]*/bin/(sh|mkdir|chmod|chown|cp) |$)")"
    clean "make uninstall succeeds without output" "$(scripts/package/install.sh --uninstall 2>&1)"
    clean "it removes all files" "$(find "$DESTDIR" -type f -o -path '*/[a-z]*/renclave' ! -path "$DESTDIR$1")"

    scripts/package/install.sh
    echo 'LOG_LEVEL=debug' >>"$DESTDIR/etc/renclave/renclave.conf"
    scripts/package/install.sh
    equal "changed settings stay, and make uninstall says so" \
        "Kept this file because you changed it: $DESTDIR/etc/renclave/renclave.conf" \
        "$(scripts/package/install.sh --uninstall 2>&1)"
    equal "… and nothing else stays" "$DESTDIR/etc/renclave/renclave.conf:LOG_LEVEL=debug" \
        "$(grep -r '^[^#]' "$DESTDIR")"
    rm -r "$DESTDIR"
}

test_refusals() {
    local -x DESTDIR=$folder/other
    echo 'of another enclave' >"$folder/old.json"
    RENCLAVE_POLICY=$folder/old.json scripts/package/install.sh
    clean "measurements of another enclave are not installed" \
        "$(find "$DESTDIR" -name old.json -o -name renclave.policy.json)"
    DESTDIR=$folder/none
    equal "without executables make install says so" \
        "install: $folder/renclave does not exist; run \"make build\" first" \
        "$(RENCLAVE_BIN_DIR=$folder scripts/package/install.sh 2>&1)"
    equal "PREFIX must be an absolute path" \
        'install: PREFIX must be an absolute path without spaces, commas, % or &' \
        "$(PREFIX=usr scripts/package/install.sh 2>&1)"
    clean "… and nothing is installed" "$(ls "$DESTDIR" 2>/dev/null)"
}

# test_unit <name> <exposure that systemd may find, in tenths>
test_unit() {
    sed "s,/usr/bin/,$folder/bin/," "packaging/systemd/$1.service" >"$folder/units/$1.service"
    clean "systemd accepts every line of $1.service" \
        "$(systemd-analyze verify --man=no --recursive-errors=no "$folder/units/$1.service" 2>&1)"
    clean "the exposure of $1.service is at most $2 tenths" "$(systemd-analyze security --no-pager --offline=true \
        --threshold="$2" "packaging/systemd/$1.service" >"$folder/output" || grep Overall "$folder/output")"
}

test_units() {
    mkdir -p "$folder/units/nftables.service.d"
    test_unit renclave-enclave 6
    test_unit renclave-host 14
    test_unit renclave-network 18
    test_unit renclave-signer@ 15
    test_unit renclave-reconcile 15
    equal "each caller's journal is in the state directory of its unit" 'renclave-signer/%i renclave-signer/%i' \
        "$(sed -nE 's,^(StateDirectory=|Environment=RENCLAVE_SIGNER_STATE=%S/),,p' \
            packaging/systemd/renclave-signer@.service | xargs)"
    printf '[Service]\nType=oneshot\nExecStart=/bin/true\n' >"$folder/units/nftables.service"
    sed 's,/usr/bin/renclave,/bin/true,' packaging/systemd/nftables.service.d/renclave.conf \
        >"$folder/units/nftables.service.d/renclave.conf"
    clean "systemd accepts every line that is added to nftables.service" \
        "$(systemd-analyze verify --man=no --recursive-errors=no "$folder/units/nftables.service" 2>&1)"
    clean "the gateway's unit starts no enclave, which would end the bridge on the parent of a Nitro enclave" \
        "$(grep -nE '^(Wants|Requires|Requisite|BindsTo|Upholds)=.*renclave' \
            packaging/systemd/renclave-host.service)"
    equal "the gateway stops before its enclave, to hand the grant over, and starts with it" "After PartOf WantedBy" \
        "$(sed -n 's/^\(\w*\)=.*renclave-enclave.service.*/\1/p' packaging/systemd/renclave-host.service | xargs)"
    clean "systemd restarts after errors that a later start may not have" \
        "$(grep -nE '^RestartPreventExitStatus=.*\<(69|70|75)\>' packaging/systemd/*.service)"
    clean "no unit changes the user ids by which the processes recognise each other" \
        "$(grep -nE '^(PrivateUsers|DynamicUser)=' packaging/systemd/renclave-{enclave,host}.service)"
}

test_server_units() {
    local units=$folder/server name
    mkdir -p "$units/renclave-enclave.service.d"
    for name in renclave-{enclave,certificate,clock,identity,rotate}.service renclave-{certificate,rotate}.timer \
        renclave-reconcile.{service,timer} enclave-server.conf; do
        sed "s,/usr/bin/,$folder/bin/,; s,/usr/lib/renclave/,$PWD/packaging/systemd/," "packaging/systemd/$name" \
            >"$units/$name"
    done
    mv "$units/enclave-server.conf" "$units/renclave-enclave.service.d"
    clean "systemd accepts every line of a server's units" \
        "$(systemd-analyze verify --man=no --recursive-errors=no "$units"/*.{service,timer} 2>&1)"
    run "a server's enclave is as confined as the trial's" \
        systemd-analyze security --no-pager --offline=true --threshold=6 "$units/renclave-enclave.service"
}

# make_users <check> <expected output> <user> <group>: stand-ins provide this user and group, and refuse every change.
make_users() {
    printf '%s\n' "$3" >"$folder/users/passwd"
    printf '%s\n' "$4" >"$folder/users/group"
    equal "$1" "$2" "$(PATH=$folder/users:$PATH packaging/systemd/make-users /dev/null 2>&1)"
}

test_users() {
    local there='make-users: the user renclave-' stranger='renclave-enclave:x:5:100::/:/usr/sbin/nologin'
    mkdir "$folder/users"
    printf '#!/bin/sh\necho "changed: $*"\nexit 9\n' >"$folder/users/systemd-sysusers"
    printf '#!/bin/sh\ngrep "^$2" "%s/$1" || exit 2\n' "$folder/users" >"$folder/users/getent"
    chmod +x "$folder"/users/*
    make_users "a user who can log in is not used for the gateway" \
        "${there}host already exists and can log in; rename that user or set its shell to nologin" \
        'renclave-host:x:5:6::/:/bin/sh' 'renclave:x:6:'
    there+='enclave already exists, but its primary group is not renclave; rename that user first'
    make_users "nor a user with another group for the enclave" "$there" "$stranger" 'renclave:x:6:'
    make_users "nor if the group renclave does not exist" "$there" "$stranger" ''
    make_users "nor a person's group for the services" \
        'make-users: the group renclave already exists and contains the user renclave; rename that group first' \
        'renclave:x:1000:1000::/home/renclave:/bin/bash' 'renclave:x:1000:'
    make_users "correct users are accepted" 'changed: /dev/null' \
        'renclave-host:x:5:6::/:/usr/sbin/nologin' 'renclave:x:6:'
}

# Both processes must accept the settings template, unchanged and with every line enabled. The socket's folder is a
# file, and the address is of no machine, so the start fails after the settings are read.
test_template() {
    local name program
    sed -n 's/^#\([A-Z_]*=.\)/\1/p' packaging/renclave.conf >"$folder/all.conf"
    for name in packaging/renclave.conf "$folder/all.conf" Tests/Vectors/files/1/renclave.conf; do
        for program in renclave-enclave-dev renclave-host; do
            clean "$program accepts ${name#"$folder/"}" "$(CONFIG_FILE=$name ENCLAVE_SOCKET=/dev/null/none \
                HOST_ADDRESS=192.0.2.1 timeout 20 "$program" 2>&1 | grep -E 'there is no setting|allowed:|own line')"
        done
    done
}

test_packages() {
    local package file root others
    run "make deb succeeds" scripts/package/build-deb.sh "$folder/first"
    run "… and again" env TZ=Asia/Tokyo scripts/package/build-deb.sh "$folder/second"
    clean "both times give the same packages" "$(diff -rq "$folder/first" "$folder/second")"
    for package in renclave renclave-server; do
        root=$folder/$package
        file=$(echo "$folder/first/${package}"_*.deb)
        dpkg-deb -R "$file" "$root"
        clean "all files of $package belong to root" "$(dpkg-deb -c "$file" | grep -v ' root/root ')"
        clean "its files have the right modes" "$(cd "$root" && find . -type f ! -perm 644 \
            ! \( -perm 755 \( -path './usr/bin/*' -o -path './DEBIAN/p*' -o -path './usr/lib/renclave/*' \) \))"
        clean "its checksums are correct and complete" "$(cd "$root" && md5sum --quiet -c DEBIAN/md5sums 2>&1
            diff <(find . -type f ! -path './DEBIAN/*' -printf '%P\n' | sort) <(cut -c 35- DEBIAN/md5sums | sort))"
        # For https, time zones, the services' users, and the TPM.
        [[ $package == renclave ]] && others='ca-certificates, tzdata' || others='ca-certificates, passwd, tpm2-tools'
        clean "it depends on $others, the C library, and only expected packages" "$(dpkg-deb -f "$file" Depends |
            grep -vE "^$others, libc6 \(>= [0-9.]+\)(, lib[a-z0-9-]+ \([^)]*\))*$")"
        for file in "$root"/usr/share/man/man1/*; do
            clean "the manual page ${file##*/} has no errors" \
                "$(MANROFFSEQ='' MANWIDTH=80 man --warnings -E UTF-8 -l -Tutf8 -Z "$file" 2>&1 >/dev/null)"
        done
    done
    clean "members get the whole manual" \
        "$(diff -r -x copyright -x changelog.gz docs "$folder/renclave/usr/share/doc/renclave" 2>&1)"
    equal "members get the measurements of the enclave's image" "$(<"$RENCLAVE_POLICY")" \
        "$(<"$folder/renclave/usr/share/renclave/renclave.policy.json")"
    equal "… and those of the server's enclave" \
        "$(renclave-enclave-server --measurements; sha256sum <"$root/usr/bin/renclave-enclave-server")" \
        "$(jq -r '(.measurements[0] | to_entries[] | "\(.value) \(.key | ascii_upcase)"), "\(.application_hash)  -"' \
            "$folder/renclave/usr/share/renclave/renclave-server.policy.json")"
    clean "dpkg treats the files in /etc as configuration files" "$(cd "$folder/renclave-server" &&
        diff <(find etc -type f -printf '/%p\n' | sort) DEBIAN/conffiles)"
    ! command -v lintian >/dev/null || clean "lintian finds no problems" "$(lintian --allow-root --fail-on none \
        --suppress-tags mismatched-override,unused-override "$folder"/first/*.deb 2>&1)"
}

# versions <option> <jq filter>: runs a copy of versions.sh in a project whose one package is a local repository. The
# filter changes what SwiftPM says that it has fetched.
versions() {
    local project=$folder/versions
    jq -n --arg address "$project/.build/checkouts/one" --arg commit "$(git -C "$project/.build/checkouts/one" \
        rev-parse HEAD)" '{object: {dependencies: [{packageRef: {location: $address}, subpath: "one",
        state: {checkoutState: {version: "1.0.0", revision: $commit}}}]}} | .object.dependencies |= '"($2)" \
        >"$project/.build/workspace-state.json"
    PATH=$project:$PATH "$project/scripts/package/versions.sh" "$1" 2>&1 | sed "s,$project/.build/checkouts/,," |
        tail -n 1
}

test_versions() {
    local project=$folder/versions one=$folder/versions/.build/checkouts/one
    local git=(git -C "$one" -c user.name=test -c user.email=test@renclave.invalid)
    install -D -t "$project/scripts/package" scripts/package/versions.sh
    ln -s /bin/true "$project/swift"
    git init --quiet "$one" && "${git[@]}" commit --quiet --allow-empty -m one && "${git[@]}" tag -a -m one v1.0.0
    echo "$one 2.0.0" >"$project/scripts/package/swift-packages.txt"
    equal "a listed version must exist" \
        'versions: one has no version 2.0.0; correct scripts/package/swift-packages.txt' "$(versions --pin .)"
    echo "$one 1.0.0" >"$project/scripts/package/swift-packages.txt"
    equal "a listed version is fixed to the commit of its tag" "$("${git[@]}" rev-parse HEAD)" \
        "$(versions --pin .; jq -r '.pins[].state.revision' "$project/Package.resolved")"
    equal "a build with another version fails" '  in use: one 1.0.1' \
        "$(versions --check '.[0].state.checkoutState.version = "1.0.1"')"
    equal "… and one with a package that is not listed" '  in use: two 1.0.0' \
        "$(versions --check '. + map(.packageRef.location = "two")')"
    touch "$one/Added.swift"
    equal "… and one with a changed package" 'versions: .build/checkouts/one was changed; remove it, and build again' \
        "$(versions --check .)"
    clean "the list has each package of Package.swift" "$(comm -23 <(grep -oP 'package\(url: "\K[^"]+' Package.swift |
        sort) <(cut -d ' ' -f 1 scripts/package/swift-packages.txt | sort))"
}

# Tests the API, ceremonies and forwarding, while any system call that the units refuse ends the process.
test_filters() {
    local filter=$root/scripts/test/run-filtered.py unit=$root/packaging/systemd/renclave name said
    clean "the filter is active" "$("$filter" "$unit-enclave.service" /usr/bin/python3 -c \
        'import socket; socket.socket(socket.AF_INET); print("a socket of IPv4")' 2>/dev/null)"
    mkdir "$folder/filtered"
    ln -s "$bin_dir"/{renclave,genesis_key_generator} "$folder/filtered"
    for name in enclave-dev host; do
        # With a group, so that the enclave also changes the socket's group.
        printf '#!/bin/sh\nexport ENCLAVE_SOCKET_GROUP=%d\nexec %q %q %q "$@"\n' "$(id -g)" "$filter" \
            "$unit-${name%-dev}.service" "$bin_dir/renclave-$name" >"$folder/filtered/renclave-$name"
        chmod +x "$folder/filtered/renclave-$name"
    done
    for name in project/test_running.py quorum/test_life_cycle.py::test_an_instance_forwards_its_key; do
        said=$(RENCLAVE_BIN_DIR=$folder/filtered .build/python/bin/python -B -m pytest "Tests/System/$name" 2>&1) &&
            said=''
        clean "$name passes under the filters" "$said"
    done
}

prepare
forget_settings
make_stand_ins
test_install /usr/local /usr/local/lib/systemd/system
test_install /usr /usr/lib/systemd/system
test_install /opt/renclave /etc/systemd/system
test_refusals
test_units
test_server_units
test_users
test_template
test_packages
test_versions
test_filters
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
