#!/usr/bin/env bats
# faultline crash-test: SQLite keeps its reported commits only if it flushes them.
# shellcheck disable=SC2016
# bats file_tags=tool:netfault,tool:faultline,tier:long
# inputs: faultline netfault simtime

load crash-test

# commits SYNCHRONOUS ASSERTION...
commits() {
	"${@:2}" --setup 'sqlite3 db "create table t (n)"' \
		--check '[ "$(sqlite3 db "select *, (select count(*) from t) >= $(wc -l <"$FAULTLINE_STDOUT") from pragma_integrity_check")" = "ok|1" ]' \
		-- sqlite3 db "pragma synchronous=$1" 'insert into t values (1)' '.shell echo 1' 'insert into t values (2)' '.shell echo 2'
}

@test "SQLite is safe with synchronous=EXTRA" { commits EXTRA is_safe; }
@test "SQLite loses commits with synchronous=OFF" { commits OFF is_unsafe fsync; }
