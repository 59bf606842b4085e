#!/usr/bin/env bats
# The commands servers, crash and restart of the example systems.
# bats file_tags=tool:faultline,tier:peers
# inputs: faultline hashring kv netfault raft-node build/share/faultline/examples

load ../lib/setup

teardown() {
	example stop
}

example() {
	faultline "$name" "$@" 3>&-
}

start() {
	name=$1
	export DIR=$PWD/d
	unset SERVERS SERVER
	example start
}

assert_down() {
	run -0 example servers
	assert_equal "$(awk '$2 == "down" { print $1 }' <<<"$output" | xargs)" "$*"
}

# crash SERVER: also checks that both commands can be repeated, and that start leaves the server down.
crash() {
	run -2 example crash nobody
	assert_output --regexp "^$name: there is no .*server 'nobody'"
	example restart "$1"
	example crash "$1"
	example crash "$1"
	example start
	assert_down "$1"
}

# needs_majority SERVER COMMAND...: the command fails while this second node is down, and works after its restart.
needs_majority() {
	run -0 example crash "$1"
	assert_output --partial 'a majority'
	run -4 example "${@:2}"
	assert_output --regexp "^$name: a majority"
	example restart "$1"
	eventually example "${@:2}"
}

@test "cache: a crashed server stays down, and stores values after its restart" {
	start cache
	crash 2
	run -1 example hot 0
	example restart "$DIR/2.sock"
	assert_down
	example put 60 $'-a \\n\tb'
	example put -k ü 99999
	run -0 example get 60 -k
	assert_output $'-a \\n\tb\nü'
	example crash 1
	run -0 example stop
	assert_output ''
	assert_equal "$(ls -A "$DIR")" ''
}

# bats test_tags=long
@test "cache: keys move from and to a list of one server" {
	start cache
	printf '%s\tv\n' {1..10} | SERVERS=$DIR/1.sock example put
	example move "$DIR/1.sock"
	example get {1..10}
	SERVERS=$DIR/2.sock=2 example move "$(example start)"
	SERVERS=$DIR/2.sock example get {1..10}
	run -4 sh -c 'faultline cache servers >/dev/full'
	assert_output 'cache: cannot write to standard output: No space left on device'
}

# bats test_tags=long
@test "database: status covers all groups while a node is down, and a full start ends the crash" {
	start database
	crash meta/n1
	run -4 example status
	assert_line b:
	needs_majority meta/n2 list
	example crash meta/n2
	assert_down meta/n1 meta/n2
	example stop
	example start
	kill "$(<d/groups/b/pid)"
	flock d/groups/b/pid true
	assert_down b/n1 b/n2 b/n3
}

# bats test_tags=long
@test "filestore: a crashed host gets no copies until its restart, and a lost directory is down" {
	start filestore
	crash east1
	run -0 example put - greeting <<<hello
	assert_output 'filestore: cannot write to east1, which may be down or full'
	assert_equal "$(ls d/east1)" ''
	example restart east1
	example repair
	example scrub
	rm -r d/east1
	assert_down east1
	run -1 example scrub
	assert_line --index 0 "filestore: the host 'east1' is down"
	run -4 example restart east1
	example crash n1
	needs_majority n2 get greeting
}

@test "sql: renew is refused while one node is down, and SQL while two are" {
	start sql
	crash n1
	run -4 example renew
	needs_majority n2 'SELECT 1'
	example restart n1
	assert_down
}
