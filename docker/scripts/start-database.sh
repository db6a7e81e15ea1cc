#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs Debian's PostgreSQL with its files in FOLDER. The first start creates the database "journal" and its owner
# "signer", with the password in DATABASE_PASSWORD. No other user can log in over the network.
#
#   start-database.sh FOLDER [OPTION of postgres…]
set -euo pipefail

umask 077
data=${1:?usage: start-database.sh FOLDER [OPTION…]}/data
versions=(/usr/lib/postgresql/*/bin)
PATH=${versions[-1]}:$PATH

# The folder gets its name last, so that a crash leaves no half of a database.
create() {
    local new=$data.new password=${DATABASE_PASSWORD:-}
    if [[ -z $password || $password == *$'\n'* ]]; then
        echo 'start-database: Set DATABASE_PASSWORD in docker/.env to a single-line password.' >&2
        exit 2
    fi
    rm -rf "$new"
    initdb --pgdata "$new" --encoding UTF8 --no-locale --data-checksums --auth peer --no-instructions >/dev/null
    printf '%s\n' 'local all all peer' 'host journal signer all scram-sha-256' >"$new/pg_hba.conf"
    printf '%s\n' "CREATE USER signer PASSWORD '${password//\'/\'\'}'" 'CREATE DATABASE journal OWNER signer' |
        postgres --single -D "$new" -c exit_on_error=on -c log_min_error_statement=panic postgres >/dev/null
    sync "$new/pg_hba.conf"
    mv -T "$new" "$data"
    sync "${data%/*}"
}

[[ -e $data ]] || create
unset DATABASE_PASSWORD
exec postgres -D "$data" "${@:2}"
