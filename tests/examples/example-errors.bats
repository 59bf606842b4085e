#!/usr/bin/env bats
# The example systems report a user's mistakes in their own words, with the documented statuses.  No server starts.
# bats file_tags=tool:faultline,tier:peers
# inputs: faultline hashring kv netfault raft-node build/share/faultline/examples

load ../lib/setup

setup() {
	common_setup
	export DIR=$PWD/d
	unset SERVERS SERVER
}

# refused STATUS TEXT EXAMPLE ARGUMENT...
refused() {
	run "-$1" "$FAULTLINE_BIN/faultline" "${@:3}"
	assert_output --regexp "^$3: .*$2"
	refute_output --regexp 'line [0-9]+:|(env|dd|mkdir|mktemp|numfmt|jq|kv|hashring): '
}

@test "unknown commands and wrong operands give status 2, and create nothing" {
	for example in cache database filestore sql; do
		refused 2 "unknown command 'strat'" "$example" strat
		refused 2 "unknown option '-x'" "$example" -x
		refused 2 "$example crash SERVER" "$example" crash
		refused 2 "operands for 'stop'" "$example" stop now
	done
	[ ! -e "$DIR" ]
}

@test "an unusable DIR gives status 2" {
	touch f
	for example in cache database filestore sql; do
		DIR=f refused 2 'as DIR: Not a directory' "$example" start
		DIR=f/x refused 2 'as DIR: Not a directory' "$example" start
		DIR='' HOME='' XDG_DATA_HOME='' refused 2 'set DIR or HOME' "$example" stop
	done
}

@test "a system that is not running names the command that starts it" {
	refused 2 'faultline cache start' cache crash 1
	refused 4 'faultline database start' database crash a/n1
	refused 4 'faultline filestore start' filestore servers
	refused 4 'faultline sql start' sql restart n1
}

@test "database quotes its socket in the command for a key" {
	DIR="$PWD/my db" refused 2 'my. db/front put' database put k v
}

@test "cache refuses an invalid key, value, number or server list" {
	refused 2 'put KEY VALUE' cache put apple
	refused 2 'invalid key' cache put 'a b' 1
	refused 2 'invalid key' cache put '' 1
	refused 2 newline cache put a $'1\nb\t2'
	refused 2 'invalid TTL' cache put a 1 5s
	refused 2 'invalid number' cache start many
	SERVERS=$PWD/none refused 2 'previous value of SERVERS' cache move 3
	SERVERS=a:x refused 2 'invalid SERVERS' cache get a
	SERVERS=$PWD/s refused 2 'invalid server list' cache move ,
	SERVERS=$PWD/s TMPDIR=$PWD/none refused 2 TMPDIR cache put a 1
}

@test "a missing file, a directory as input and an invalid variable are named" {
	refused 1 'No such file' filestore put none
	refused 2 'Is a directory' filestore put .
	refused 2 'Is a directory' filestore put - name <.
	refused 2 'Is a directory' cache put <.
	refused 2 'Is a directory' sql <.
	refused 2 '<FILE' sql dump.sql
	CHUNK=99999999999999T refused 2 'invalid CHUNK' filestore put /dev/null
	SERVER=unix: refused 2 'invalid SERVER' filestore list
	SQL_CPU_SECONDS=x refused 2 'invalid SQL_CPU_SECONDS' sql start
}

@test "database and filestore name a missing program" {
	mkdir path
	ln -s /usr/bin/* path/
	for program in jq flock setsid awk; do
		mv "path/$program" hidden
		PATH=$PWD/path refused 2 "cannot find '$program'" database start
		PATH=$PWD/path refused 2 "cannot find '$program'" filestore start
		mv hidden "path/$program"
	done
}
