#!/usr/bin/env bats
# The recipe hosts-sqlite and its adapter.
# bats file_tags=tool:netfault,tier:peers,unsanitized
# inputs: kvload lincheck netfault simtime spacetime cmd/faultline/examples/*sqlite*
# shellcheck disable=SC2154 # setup.bash sets top, and bats sets stderr

load ../lib/setup

recipe() { "$top/cmd/faultline/examples/hosts-sqlite" "$@"; }
adapter() { "$top/cmd/faultline/examples/sqlite-adapter" "$@"; }

# A library that reports the version 3.99.9, in a directory with a space in its name.
make_other_library() {
	local library
	library=$(ldd /usr/bin/sqlite3 | awk '/libsqlite3/ { print $3 }')
	mkdir 'other lib'
	LC_ALL=C sed 's/\x003\.[0-9][0-9]\.[0-9]\x00/\x003.99.9\x00/' "$library" >'other lib/libsqlite3.so.0'
}

@test "hosts-sqlite tests the library that LD_LIBRARY_PATH selects" {
	make_other_library
	LD_LIBRARY_PATH="$PWD/other lib" run -0 recipe /usr/bin/sqlite3 --seed 1 --calm 0s --keep kept
	assert_line 'ready: SQLite 3.99.9'
	assert_line --regexp '^linearizable: [0-9]{3} operations'
}

@test "hosts-sqlite fails if the database is corrupt, although no commit is lost" {
	cat >damage <<-'.'
	#!/bin/sh
	sqlite3 -cmd '.timeout 5000' db 'create table spare (n); pragma writable_schema = on; delete from sqlite_master where name = "spare"'
	.
	chmod +x damage
	run -1 recipe --seeds 1 --calm 0s --shrink 0s --client c2=./damage
	assert_line --regexp '^seed 1 fails: .*the database is corrupt: .*[Pp]age [0-9]+'
}

@test "hosts-sqlite refuses a program without a shared SQLite library, and a missing library" {
	run -2 recipe /bin/sh
	assert_output "hosts-sqlite: '/bin/sh' does not load a shared SQLite library: give the path of a libsqlite3.so.0"
	run -2 recipe ./libsqlite3.so.0
	assert_output "hosts-sqlite: cannot find libsqlite3.so.0 at './libsqlite3.so.0'"
}

@test "sqlite-adapter reports the corruption that an operation has found, even if it is gone at the check" {
	adapter create
	cp db intact
	dd if=/dev/zero of=db bs=4096 seek=1 count=2 conv=notrunc status=none
	run -0 --separate-stderr adapter <<<'read 0'
	assert_output unknown
	cp intact db
	run -1 adapter check
	assert_output 'sqlite-adapter: the database is corrupt: database disk image is malformed'
}

@test "sqlite-adapter reports a busy database as fail, which is not corruption" {
	adapter create
	run -0 --separate-stderr sqlite3 db 'begin immediate' ".shell echo add 0 1 | '$top/cmd/faultline/examples/sqlite-adapter'"
	assert_output fail
	adapter check
}

# bats test_tags=long
@test "hosts-sqlite finds the WAL-reset bug of SQLite 3.40.1" {
	[[ $(/usr/bin/sqlite3 --version) == '3.40.1 '* ]] || skip 'SQLite 3.40.1 is not installed'
	run -1 recipe /usr/bin/sqlite3 --shrink 0s
	assert_line --regexp '^seed [0-9]+ fails: .*(lost write|stale read|the database is corrupt)'
}
