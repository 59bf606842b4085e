#!/usr/bin/env bats
# faultline sql: SQLite, replicated (faultline-sql(7)).
# bats file_tags=tool:faultline,tier:peers
# inputs: faultline kv netfault raft-node build/share/faultline/examples

# shellcheck disable=SC2030,SC2031 # some tests set DIR for themselves
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

# One cluster serves all tests, in their order.
setup_file() {
	local bin
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8 DIR="$BATS_FILE_TMPDIR/a b'c"
	faultline sql start
}

setup() {
	endless='WITH RECURSIVE r(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM r)'
	replica=$(dirname "$(faultline)")/examples/sql-replica
	cd "$BATS_TEST_TMPDIR" || return
}

# A test that starts a cluster of its own keeps it in the directory `own`.
teardown() {
	[ ! -d "$BATS_TEST_TMPDIR/own" ] || DIR=$BATS_TEST_TMPDIR/own faultline sql stop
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

# Restarts the cluster with an election timeout that outlasts the pauses of a busy machine.
restart_with_steady_leader() {
	printf '#!/bin/bash\nexec %q "$@" --election-timeout 1s\n' "$(command -v raft-node)" >raft-node
	chmod +x raft-node
	sql stop
	PATH=$PWD:$PATH "${replica%/*}/sql" start 3>&-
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
	run sql 'stop person'
	assert_failure 1
	assert_output 'sql: near "stop": syntax error'
}

@test "where its folder cannot be, nothing is started" {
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
		"BEGIN; INSERT INTO step VALUES (2)|the transaction was rolled back: COMMIT is missing" \
		"SAVEPOINT s; INSERT INTO step VALUES (2)|the transaction was rolled back: COMMIT is missing" \
		"INSERT INTO step VALUES ('2)|incomplete statement: a quote, a comment or a trigger is not closed" \
		'.shell touch shell|near ".": syntax error' \
		'.open x|near ".": syntax error' \
		"ATTACH 'x' AS x|ATTACH and VACUUM are not supported" \
		"VACUUM INTO 'x'|ATTACH and VACUUM are not supported" \
		"INSERT INTO step VALUES (2) RETURNING zeroblob(2000000)|the result is larger than 4 MB: use LIMIT" \
		"SELECT zeroblob(2000000) FROM person|the result is larger than 4 MB: use LIMIT"; do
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

@test "quoted names, strings and comments may contain quotes, comment markers and semicolons" {
	run -0 sql <<-'END'
		CREATE TABLE "it's"([a -- b], `c /* ;`, "d""';"); -- it's "open [
		/* ' " ` [ ; -- */ INSERT INTO [it's] VALUES ('"; --', '/* [', '`''');
		CREATE TRIGGER "end;" AFTER DELETE ON `it's` BEGIN SELECT ';'; SELECT CASE 1 WHEN 1 THEN 2 END; END;
		SELECT "a -- b", [c /* ;], `d"';` FROM "it's"; SELECT 4-2/2
	END
	assert_output $'"; --\t/* [\t`\'\n3'
	run -0 sql $'--it\'s\nSELECT 1'
	assert_output 1
	run -0 sql <<<$'\xef\xbb\xbfCREATE TEMP TRIGGER m AFTER DELETE ON step BEGIN\r\nSELECT 1;\r\nEND;\r\nSELECT 2;\r'
	assert_output 2
	run -1 sql <<<$'-- a note\rSELECT 1;\r'
	assert_output --partial 'lines end with CR alone'
}

@test "a dump with triggers, blobs, views, statistics and virtual tables is imported whole" {
	sqlite3 old.db <<-'END'
		CREATE TABLE "owner's"(id INTEGER PRIMARY KEY AUTOINCREMENT, [a--b] TEXT CHECK ([a--b] NOT LIKE 'x%'), data);
		CREATE TABLE audit(note);
		CREATE INDEX trimmed ON "owner's"(trim([a--b], ';'));
		CREATE TRIGGER noted AFTER INSERT ON "owner's" BEGIN INSERT INTO audit VALUES ('one;'); -- it's the first
			INSERT INTO audit VALUES (new.id); END;
		CREATE VIEW `v'` AS SELECT id, hex([a--b]), quote(data) FROM "owner's";
		CREATE VIRTUAL TABLE words USING fts5(body);
		INSERT INTO "owner's"([a--b], data) VALUES ('a;' || char(13, 10) || '-- é', x'00ff27'), ('/*', 1e999),
			('', randomblob(100000));
		INSERT INTO words VALUES ('red fox'), ('blue hen');
		ANALYZE;
	END
	sqlite3 old.db .dump | sql
	local check="INSERT INTO \"owner's\"(data) VALUES (1); SELECT * FROM [v']; SELECT * FROM audit;
		SELECT * FROM words('fox'); PRAGMA integrity_check"
	sql "$check" | cmp - <(sqlite3 -tabs old.db "$check")
}

@test "results with a NUL, infinity or invalid UTF-8 do not make a node skip the command" {
	run -0 sql "SELECT 1e999, -1e999, 1e999 - 1e999, 99999999999999999999, 9223372036854775807"
	assert_output $'inf\t-inf\t\t1e+20\t9223372036854775807'
	sql "SELECT 'a' || char(0) || 'b'" | cmp - <(printf 'a\0b\n')
	run -1 sql "SELECT CAST(x'ff' AS TEXT)"
	assert_output --partial 'Could not decode to UTF-8'
	run -3 sql < <(printf 'SELECT 1; \0')
	assert_line --partial 'sql: the SQL must be UTF-8 text'
	run -0 net apply '"SELECT 1; \u0000"'
	assert_output --partial 'contains a NUL'
	run -1 grep -E 'Traceback|machine' "$DIR/log"
}

# requests COMMAND...: prints the lines with which a node passes these commands to its replica.
requests() {
	local command
	for command; do
		printf %s "$command" | jq -Rsc '{index: 1, command: .}'
	done
}

# Runs one replica under the current rules.
current_replica() {
	{ echo '{"index":1,"command":{"rules":2}}' && cat; } | "$replica" | tail -n +2
}

# replies COMMAND...: prints the error or the rows with which one replica replies to each command.
replies() {
	requests "$@" | current_replica | summarize
}

summarize() {
	jq -r '.error // (.tables // empty | map(.[1:][][]) | join(" "))'
}

@test "a replica replies with an error to every command that Python cannot handle" {
	{
		printf '{"index":1,"command":%s}\n' null '["SELECT 1"]' "$(printf 9%.0s {1..5000})" \
			"$(printf '[%.0s' {1..2000})$(printf ']%.0s' {1..2000})" '"SELECT \"\ud800\""'
		requests 'SELECT ?' 'SELECT :name' "SELECT json_extract('{}', CAST(x'ff' AS TEXT))" \
			"SELECT CAST(x'ff' AS TEXT) LIKE 'a'" 'SELECT char(55296)' 'SELECT abs(-9223372036854775807 - 1)'
	} | current_replica >out
	run -0 jq -sc 'map(keys[])|[length, unique]' out
	assert_output '[11,["error"]]'
}

# bats test_tags=long
@test "the step limit covers large values, costly functions and compilation, and ends them before the CPU limit" {
	local large="printf('%.*c', 4000000, 'a')" chain
	chain=$(seq 20000 | awk '{ printf ", c%d AS (SELECT * FROM c%d)", $1, $1 - 1 }')
	run -0 replies \
		"WITH RECURSIVE r(s) AS (SELECT 'a' UNION ALL SELECT s || 'a' FROM r) SELECT count(*) FROM r" \
		"$endless SELECT sum(length(zeroblob(8000000 + x % 2) || 'a')) FROM r" \
		"SELECT $large LIKE '%' || substr($large, 1, 40000) || 'b'" \
		"SELECT $large GLOB '*' || substr($large, 1, 40000) || 'b'" \
		"SELECT instr($large, substr($large, 2000000) || 'b')" \
		"SELECT replace($large, substr($large, 2000000) || 'b', '')" \
		"SELECT ltrim($large, printf('%.100000c', 'b') || 'a')" \
		"SELECT printf('%d %*.*c', 1, 2, '2000000000', 'a')" \
		"WITH c0 AS (SELECT 1)$chain SELECT * FROM c20000"
	assert_output "$(yes 'interrupted: the command needs more than 100 million steps' | head -n 9)"
}

# bats test_tags=long
@test "the statements of a command share one step limit, and it ends them at the same point after a restore" {
	local fill="CREATE TABLE t(a); CREATE TABLE big AS SELECT zeroblob(9000000)" many
	many=$(yes "INSERT INTO t SELECT length(zeroblob(4000000) || 'a');" | head -n 2000)
	{ requests "$fill" && echo '{"snapshot":true}' && requests "$many" 'SELECT count(*) FROM t'; } | current_replica >first
	{ sed -n 2p first | jq -c '{restore: .snapshot, index: 1}' && requests "$many" 'SELECT count(*) FROM t'; } |
		current_replica >second
	cmp <(tail -n 2 first) <(tail -n 2 second)
	run -0 summarize <second
	assert_output --regexp $'^interrupted: .*\n[0-9]{3}$'
}

@test "the functions that are charged in advance return what SQLite returns" {
	local query="SELECT 'Ab' LIKE 'a_', 'a%' LIKE 'a!%' ESCAPE '!', x'61' LIKE 'a', quote(NULL LIKE 'a'),
		'é' GLOB '[é]', instr(x'0001', x'01'), instr(1.5, '.'), hex(replace('a' || char(0) || 'b', 'b', 1e100)),
		trim('xax', 'x'), printf('%.*c|%d|%5.2f|%q', 3, 'x', 2000000000, 2.5, 'it''s'), quote(printf());
		PRAGMA case_sensitive_like = ON; SELECT 'a' LIKE 'A'"
	run -0 replies "$query" "SELECT 'a' LIKE 'A'"
	assert_output "$(sqlite3 -separator ' ' :memory: "$query" | paste -sd ' ')"$'\n1'
}

@test "a function whose result would be invalid UTF-8 is named in the error" {
	run -0 replies "SELECT hex(replace(x'e9ff41', x'41', x'42'))" "SELECT hex(printf('%.1s', 'é'))" \
		"SELECT hex(substr(x'e9ff41', 1, 2) || x'42'), printf('%!.1s', 'éa')"
	assert_output 'replace() cannot return text that is not valid UTF-8: use substr() and || on bytes
printf() cannot return text that is not valid UTF-8: use substr() and || on bytes
E9FF42 é'
}

# bats test_tags=long
@test "memory, values, results and the database are limited, and a full database fits into a snapshot" {
	{
		requests "$endless SELECT x, zeroblob(100000) FROM r ORDER BY -x" \
			"CREATE TEMP TABLE t AS $endless SELECT zeroblob(100000) FROM r" \
			'SELECT zeroblob(17000000)' \
			"CREATE TABLE t(a); CREATE VIEW v AS SELECT $(seq -f '1 AS c%099g' -s , 1000) WHERE 0" \
			"$(yes 'SELECT * FROM v;' | head -n 50)" \
			"$(yes 'INSERT INTO t VALUES (zeroblob(100000));' | head -n 500)" \
			'CREATE TRIGGER again BEFORE DELETE ON t BEGIN DELETE FROM t; END;
				PRAGMA recursive_triggers = ON; DELETE FROM t' \
			'SELECT count(*) FROM t'
		echo '{"snapshot":true}'
	} | current_replica >out
	run -0 summarize < <(head -n 8 out)
	assert_output 'the command needs more than 512 MiB of memory
the command needs more than 512 MiB of memory
string or blob too big: a value or row has at most 16 MiB

the result is larger than 4 MB: use LIMIT
database or disk is full: the database holds at most 40 MB
too many levels of trigger recursion
407'
	(($(tail -n 1 out | wc -c) < 60 << 20))
}

@test "no pragma, temporary object or open transaction affects a later command or a snapshot" {
	run -0 replies 'PRAGMA hard_heap_limit = 1' 'PRAGMA main."Soft_Heap_Limit"(1)' "PRAGMA temp_store_directory = '.'" \
		'PRAGMA max_page_count = 100000' 'PRAGMA schema_version = 1' 'SELECT * FROM pragma_schema_version' \
		"SELECT fts3_tokenizer('simple')" 'SELECT * FROM sqlite_stmt'
	assert_equal "$(grep -c '^[^ ].* is not supported$' <<<"$output")" 8
	requests "PRAGMA encoding = 'UTF-16'; PRAGMA page_size = 65536; PRAGMA journal_mode = WAL; CREATE TABLE t(a)" \
		'PRAGMA locking_mode = EXCLUSIVE; INSERT INTO t VALUES (1); CREATE TEMP TABLE t(b); PRAGMA query_only = ON' \
		'PRAGMA journal_mode = OFF; PRAGMA cache_size = 1; SAVEPOINT s; INSERT INTO t VALUES (zeroblob(5000000))' \
		"INSERT INTO t VALUES (2); PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'junk'" \
		"PRAGMA writable_schema = ON; UPDATE sqlite_schema SET rootpage = 1" >in
	echo '{"snapshot":true}' >>in
	current_replica <in >out
	run -0 summarize <out
	assert_output '

the transaction was rolled back: COMMIT is missing
the command was undone: it damaged the database through PRAGMA writable_schema
the command was undone: it damaged the database through PRAGMA writable_schema'
	{
		tail -n 1 out | jq -c '{restore: .snapshot, index: 1}'
		requests 'INSERT INTO t VALUES (3); SELECT a FROM t; PRAGMA integrity_check'
	} | current_replica >restored
	run -0 summarize <restored
	assert_output '1 3 ok'
}

@test "a failed statement keeps only the changes that its conflict clause keeps" {
	run -0 replies 'CREATE TABLE t(a INTEGER PRIMARY KEY, b INT) STRICT' 'INSERT OR FAIL INTO t(a) VALUES (1), (1)' \
		'INSERT INTO t(a) VALUES (2), (2)' "INSERT OR IGNORE INTO t(a) VALUES (3), ('x')" \
		"INSERT OR IGNORE INTO t VALUES (4, 4), (5, 'x')" 'SELECT a FROM t'
	assert_equal "${lines[-1]}" 1
}

# bats test_tags=long
@test "work that cannot be counted ends at the CPU limit, and all nodes skip the command and stay up" {
	export DIR=$PWD/own
	SQL_CPU_SECONDS=1 sql start
	sql 'CREATE TABLE t AS SELECT hex(zeroblob(4000000)) AS a'
	run ! sql "DELETE FROM t WHERE 0; CREATE TABLE skipped(a); $endless SELECT sum(length(a)) FROM r CROSS JOIN t"
	run -0 sql 'SELECT name FROM sqlite_schema'
	assert_output t
	assert_equal "$(differences)" 0
	run -1 grep '^netfault' "$DIR/log"
}

@test "the log and the snapshots of an earlier release are replayed by the rules of that release" {
	local quoted="CREATE TABLE t(\"it's\"); INSERT INTO t VALUES ('new')" cluster
	export DIR=$PWD/own
	mkdir own
	# Until it receives {"rules":2}, such a replica behaves and writes snapshots as the earlier releases do.
	env -C own netfault -n 3 --listen unix:net -- raft-node --data '{id}' --machine "exec ${replica@Q}" \
		</dev/null &>log 3>&- &
	cluster=$!
	net -t 60s apply --raw 'CREATE TABLE first(a); PRAGMA hard_heap_limit = 1'
	net -t 60s wait caught-up
	net --to n1 snapshot
	net -t 60s apply --raw "$quoted" >failed
	net -t 60s apply --raw "CREATE TABLE t(a); INSERT INTO t VALUES ('old')"
	kill "$cluster"
	wait "$cluster" || true
	grep -q error failed
	sql start
	sql "ALTER TABLE t RENAME TO old; $quoted"
	net --to n2 snapshot
	sql "INSERT INTO t(\"it's\") VALUES (''''); SELECT 1"
	sql stop
	sql start
	run -0 sql 'SELECT * FROM old; SELECT * FROM t'
	assert_output $'old\nnew\n\''
	assert_equal "$(differences)" 0
}

# bats test_tags=long
@test "a cluster that an earlier release started keeps its rules and its rows when its nodes restart" {
	local node
	export DIR=$PWD/own
	mkdir own
	(
		cd own && exec 9>>pid && flock 9
		PATH=$PATH:${replica%/*} setsid netfault -n 3 --restart --listen unix:net -- \
			raft-node --data '{id}' --machine 'exec sql-replica' </dev/null &>log 3>&- &
		echo $! >pid
	)
	sql 'CREATE TABLE t(a)'
	for node in n1 n2 n3; do
		net net crash "$node"
		net net restart "$node"
		net -t 60s wait caught-up
	done
	sql start
	run -1 sql "INSERT INTO t SELECT 1 AS \"it's\"; INSERT INTO t VALUES ('refused')"
	sql "INSERT INTO t VALUES ('kept')"
	sql stop
	sql start
	run -0 sql "SELECT a AS \"it's\" FROM t; SELECT 'current'"
	assert_output $'kept\ncurrent'
	assert_equal "$(differences)" 0
}

@test "a command that arrives during start waits for the current rules" {
	local start client
	export DIR=$PWD/own
	mkdir modules
	# Python imports this module first, so start pauses in its check of Python.
	printf '%s\n' 'import os, time' "open('$PWD/paused', 'w').close()" \
		"while not os.path.exists('$PWD/resume'): time.sleep(0.02)" >modules/sitecustomize.py
	PYTHONPATH=$PWD/modules sql start 3>&- &
	start=$!
	eventually test -e paused
	sql "SELECT 1 AS \"it's\"; SELECT '2'" >out 3>&- &
	client=$!
	eventually grep -q -- "-> FLOCK .*:$(stat -c %i own) " /proc/locks || echo 'the command did not wait' >>problems
	touch resume
	wait "$start"
	wait "$client"
	assert_equal "$(<out)" $'1\n2'
	assert [ ! -e problems ]
}

@test "a snapshot determines the rules, whatever the replica ran before" {
	local probe="SELECT 1 AS \"it's\"; SELECT '2'"
	"$replica" <<<'{"snapshot":true}' | jq -c '{restore: .snapshot, index: 1}' >old
	current_replica <<<'{"snapshot":true}' | jq -c '{restore: .snapshot, index: 1}' >new
	requests "$probe" >query
	cat query new query old query >in
	"$replica" <in >out
	run -0 jq -sc 'map(keys[])' out
	assert_output '["error","restored","tables","restored","error"]'
}

@test "under the rules of version 1, a command that would end the replica gets an error" {
	sed 's/^VERSION_1_MEMORY_BYTES_MAX = .*/VERSION_1_MEMORY_BYTES_MAX = 64 << 20/' "$replica" >lowered
	{
		requests "PRAGMA hard_heap_limit = 1; CREATE VIEW v AS SELECT $(seq -f '1 AS c%099g' -s , 1000) WHERE 0" \
			"$(yes 'SELECT * FROM v;' | head -n 50)" \
			"PRAGMA temp_store = MEMORY; $endless SELECT x, zeroblob(100000) FROM r ORDER BY -x" \
			"SELECT fts3_tokenizer('t', zeroblob(8))" 'SELECT zeroblob(9000000)' 'SELECT 1' \
			'PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; CREATE TABLE t(a); SELECT nope' \
			"PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'junk'"
		echo '{"snapshot":true}'
	} | python3 lowered >out
	run -0 summarize < <(sed -n 2,6p out)
	assert_output 'the command has run, but its result is larger than 4 MB
the command needs more than 64 MiB of memory
user-defined function raised exception
more than 3 MB of rows: use LIMIT
1'
	tail -n 1 out | jq -e 'has("snapshot")'
}

@test "a missing program, and a python3 without sqlite3, are named before anything is started" {
	local faultline program
	faultline=$(command -v faultline)
	export DIR=$PWD/own
	mkdir path modules
	ln -s /usr/bin/* path/
	for program in python3 jq flock setsid; do
		mv "path/$program" hidden
		PATH=$PWD/path run -2 "$faultline" sql start
		assert_output "sql: cannot find '$program': install it, or add it to PATH"
		mv hidden "path/$program"
	done
	echo 'raise ImportError("No module named _sqlite3")' >modules/sqlite3.py
	PYTHONPATH=$PWD/modules run -2 sql start
	assert_output --regexp "^sql: 'python3' must be version 3.11 or later, .*No module named _sqlite3\$"
	assert_equal "$(ls own)" pid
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

# bats test_tags=long
@test "a large table outlives the crash of a node, and the end of all" {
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
	restart_with_steady_leader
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

# bats test_tags=long
@test "a query that never ends is ended, and stops nobody" {
	sql "$endless SELECT sum(x) FROM r" 2>"$BATS_TEST_TMPDIR/never" &
	local never=$!
	for n in 1 2 3; do
		run sql "SELECT $n"
		assert_output "$n"
	done
	run wait $never
	assert_failure 1
	assert_equal "$(<"$BATS_TEST_TMPDIR/never")" 'sql: interrupted: the command needs more than 100 million steps'
}

@test "copies that differ are told with the command that shows it, and renew makes them equal" {
	restart_with_steady_leader
	sql 'SELECT random()'
	sql 'CREATE TABLE luck AS SELECT random() AS n'
	run same_everywhere 'SELECT n FROM luck'
	assert_failure
	for command in 'SELECT random()' 'SELECT n FROM luck'; do
		run grep -c "differs from the reply that the client received: \"$command\"" "$DIR/log"
		assert_success
	done
	sql renew
	same_everywhere 'SELECT n FROM luck'
	sql stop
	sql start
	same_everywhere 'SELECT n FROM luck'
}
