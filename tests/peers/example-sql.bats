#!/usr/bin/env bats
# faultline sql: SQLite, replicated (faultline-examples(7)).

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../cli/eventually.bash

# One cluster serves all tests, in their order.
setup_file() {
	local bin
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8 DIR="$BATS_FILE_TMPDIR/a b'c"
	faultline sql start
}

teardown_file() {
	faultline sql stop
}

sql() {
	timeout 100 faultline sql "$@"
}

net() {
	(cd "$DIR" && timeout 100 kv -s unix:net "$@")
}

leader() {
	net status | jq -r 'select(.role == "leader").id'
}

# How many answers, at all nodes, were not those that clients got.
differences() {
	net wait caught-up
	net status | jq -s 'map(.answers_differ) | add'
}

@test "rows are printed with tabs, errors go to standard error, and the status is 1" {
	sql "CREATE TABLE person (name, age, picture); INSERT INTO person VALUES ('Ann', 41, NULL), ('Bo''b;
.shell touch shell', 7.5, x'4142')"
	run sql 'SELECT * FROM person; SELECT count(*) FROM person -- not all'
	assert_output $'Ann\t41\t
Bo\'b;\n.shell touch shell\t7.5\tb\'AB\'
2'
	run sql 'SELECT 1; SELECT nope'
	assert_failure 1
	assert_output 'sql: no such column: nope'
	assert_equal "$(sql 'SELECT nope' 2>/dev/null)" ''
	assert_equal "$(sql $'-- a note\nSELECT 1')" 1
	run sql stop person
	assert_failure 1
	assert_output 'sql: near "stop": syntax error'
}

@test "where its folder cannot be, nothing is started" {
	cd "$BATS_TEST_TMPDIR"
	DIR=/dev/null/sql run faultline sql start
	assert_failure
	assert_output --partial "/dev/null"
	assert_equal "$(ls)" ''
}

@test "on a terminal the rows are a table" {
	run script -qc "faultline sql \"SELECT name, age, char(27) AS x FROM person WHERE age = 41\"" /dev/null </dev/null
	assert_output $'name  age  x\r\nAnn   41   ?\r'
	run script -qc 'faultline sql' /dev/null <<<$'SELECT 1 + \n 1 AS two; \nSELECT nope;\nexit\nSELECT 3;'
	assert_success
	assert_output --regexp $'two\r\n2\r\n.*no such column: nope'
	refute_line --regexp '^3'
}

@test "what cannot be done changes nothing but what stands before it, and stops no node" {
	sql 'CREATE TABLE step (n)'
	for case in \
		'INSERT INTO step VALUES (1); INSERT INTO nowhere VALUES (1)|no such table: nowhere' \
		'BEGIN; INSERT INTO step VALUES (2); INSERT INTO nowhere VALUES (1); COMMIT|no such table: nowhere' \
		"BEGIN; INSERT INTO step VALUES (2)|the end is missing, such as a quote or COMMIT" \
		"INSERT INTO step VALUES ('2)|the end is missing, such as a quote or COMMIT" \
		'.shell touch shell|near ".": syntax error' \
		'.open x|near ".": syntax error' \
		"ATTACH 'x' AS x|too many attached databases - max 0" \
		"SELECT zeroblob(2000000) FROM person|more than 3 MB of rows: use LIMIT"; do
		run sql "${case%|*}"
		assert_failure 1
		assert_output "sql: ${case##*|}"
	done
	run sql 'SELECT * FROM step'
	assert_output 1
	run find "$DIR" -name x -o -name shell
	assert_output ''
	run net apply '{"no":"string"}'
	assert_output --partial '"error":'
}

# as_sql: reads SIZE TAB NAME lines, and prints SQL that puts them into the table file.
as_sql() {
	echo 'BEGIN; CREATE TABLE file (size INTEGER, name TEXT PRIMARY KEY);'
	sed "s/'/''/g; s/\([0-9]*\)\t\(.*\)/INSERT INTO file VALUES (\1, '\2');/"
	echo 'COMMIT;'
}

# Does this command get the same answer from every node?
same_everywhere() {
	local before
	before=$(differences)
	sql "$1" >/dev/null
	[ "$(differences)" = "$before" ]
}

@test "a large table outlives the crash of a node, and the end of all" {
	cd "$BATS_TEST_TMPDIR"
	find /usr/include -type f -printf '%s\t%p\n' | sort -k 2 >files
	as_sql <files | sql
	net --to n1 snapshot
	net net crash n1
	sql "INSERT INTO file VALUES (0, 'while n1 was away')"
	net net restart n1
	same_everywhere 'SELECT * FROM file'
	sql stop
	sql start
	sql "DELETE FROM file WHERE name LIKE 'while%'; SELECT * FROM file ORDER BY name" | cmp - files
}

begun() {
	[ "$(sql 'SELECT count(*) FROM once')" -gt 0 ]
}

@test "each command happens once, though the leader is killed while they come" {
	cd "$BATS_TEST_TMPDIR"
	sql 'CREATE TABLE once (n)'
	local writers=()
	for writer in 1 2 3; do
		for n in 1 2 3 4 5 6 7 8; do sql "INSERT INTO once VALUES ($writer$n)"; done &
		writers+=($!)
	done
	eventually begun
	net net crash "$(leader)" for 1s
	for writer in "${writers[@]}"; do wait "$writer"; done
	run sql 'SELECT count(*), count(DISTINCT n) FROM once'
	assert_output $'24\t24'
}

@test "a query that never ends is ended, and stops nobody" {
	sql 'WITH RECURSIVE r(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM r) SELECT sum(x) FROM r' 2>"$BATS_TEST_TMPDIR/never" &
	local never=$!
	for n in 1 2 3; do
		run sql "SELECT $n"
		assert_output "$n"
	done
	run wait $never
	assert_failure 1
	assert_equal "$(<"$BATS_TEST_TMPDIR/never")" 'sql: interrupted'
}

@test "copies that differ are told with the command that shows it, and renew makes them equal" {
	sql 'SELECT random()'
	sql 'CREATE TABLE luck AS SELECT random() AS n'
	run same_everywhere 'SELECT n FROM luck'
	assert_failure
	for command in 'SELECT random()' 'SELECT n FROM luck'; do
		run grep -c "another answer here than its client got: \"$command\"" "$DIR/log"
		assert_success
	done
	sql renew
	same_everywhere 'SELECT n FROM luck'
	sql stop
	sql start
	same_everywhere 'SELECT n FROM luck'
}
