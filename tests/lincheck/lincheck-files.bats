#!/usr/bin/env bats
# lincheck: histories of other programs as they are, what it says that it takes them for, and what decides where nothing in them does.
# bats file_tags=tool:lincheck,tier:quick,sanitized-only
# inputs: lincheck

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	PATH=$bin:$PATH
	cd "$BATS_TEST_TMPDIR" || return
	# Two keys; the last read of key 1 is stale.
	cat >history.edn <<-'.'
		; a run of yesterday
		[{:process 0, :type :invoke, :f :write, :value [1 3], :index 0, :time 12}
		 {:process :nemesis, :type :info, :f :kill, :value #{"n1"}, :index 1, :time 13}
		 {:process 0, :type :ok, :f :write, :value [1 3], :index 2, :time 14}
		 #jepsen.history.Op{:process 1, :type :invoke, :f :read, :value [2 nil], :index 3, :time 15}
		 {:process 1, :type :ok, :f :read, :value [2 nil], :index 4, :time 16}
		 {:process 1, :type :invoke, :f :read, :value [1 nil], :index 5, :time 17}
		 {:process 1, :type :ok, :f :read, :value [1 nil], :index 6, :time 18}]
	.
}

# The same in JSON: one line an operation.
as_json() {
	sed '1d; s/#jepsen.history.Op//; s/#{"n1"}/"n1"/; s/^[[ ]*//; s/]$//; s/\([0-9]\) \([0-9n]\)/\1,\2/g; s/nil/null/g
		s/:\([a-z]*\)\([, }]\)/"\1"\2/g; s/\("[a-z]*"\) \(["0-9[]\)/\1:\2/g' history.edn
}

# said VERDICT-LINE NOTICE: of lincheck's last run.
said() {
	assert_failure 1
	assert_line --index 1 --regexp "$1"
	assert_equal "$(head -n 1 <<<"${stderr-}")" "lincheck: $2"
}

@test "Jepsen's EDN is read as it is, with its keys and lines" {
	run --separate-stderr lincheck history.edn
	said '^  2-4  *client 0 ' "'history.edn' is read as Jepsen's EDN; [a,b] is a key and its value (--pairs)"
	assert_line --index 2 --regexp '^  7-8  *client 1 '
	# Maps alone, out of a pipe, and as Windows saves them.
	sed '1d; s/^[[ ]//; s/]$//' history.edn >maps.edn
	run --separate-stderr lincheck < <(cat maps.edn)
	said '^  1-3  *client 0 ' "'stdin' is read as Jepsen's EDN; [a,b] is a key and its value (--pairs)"
	{ printf '\xff\xfe' && sed 's/$/\r/' history.edn | iconv -t UTF-16LE; } >windows.edn
	run --separate-stderr lincheck windows.edn
	said '^  2-4  *client 0 ' "'windows.edn' is read as Jepsen's EDN; [a,b] is a key and its value (--pairs)"
}

@test "JSON is read as lines, as an array, and over many lines" {
	as_json >lines.json
	run --separate-stderr lincheck lines.json
	said '^  1-3  *client 0 ' "'lines.json' is read as Jepsen's JSON; [a,b] is a key and its value (--pairs)"
	jq -s . lines.json >pretty.json
	run --separate-stderr lincheck pretty.json
	said '^  2-2.  *client 0 ' "'pretty.json' is read as a JSON document; [a,b] is a key and its value (--pairs)"
	jq -sc . lines.json >array.json
	run --separate-stderr lincheck array.json
	said '^  1-3  *client 0 ' "'array.json' is read as a JSON document; operations that share a line get the next line numbers; \
[a,b] is a key and its value (--pairs)"
}

@test "the lines of a log are read, and those between them are not" {
	printf '%s\n' 'INFO  jepsen.core - begins' $'INFO  jepsen.util - 0\t:invoke\t:write\t3' $'INFO  jepsen.util - 0\t:ok\t:write\t3' \
		$'INFO  jepsen.util - :nemesis\t:info\t:start\tnil' 'INFO  jepsen.util - 1   :invoke :cas    [1 2]' \
		$'INFO  jepsen.util - 1\t:info\t:cas\t:timed-out' $'INFO  jepsen.util - 2\t:invoke\t:read\tnil' \
		$'INFO  jepsen.util - 2\t:ok\t:read\tnil' >jepsen.log
	run --separate-stderr lincheck jepsen.log
	said '^  2-3  *client 0 ' "'jepsen.log' is read as a Jepsen log"
}

@test "transactions of Elle need no f, and no process" {
	cat >elle.edn <<-'.'
		{:index 0 :type :invoke :value [[:append 5 1] [:r 6 nil]]}
		{:index 1 :type :ok     :value [[:append 5 1] [:r 6 []]]}
		{:index 2 :type :invoke :value [[:r 5 nil]]}
		{:index 3 :type :ok     :value [[:r 5 [1]]]}
	.
	run --separate-stderr lincheck elle.edn
	assert_success
	assert_output 'strictly serializable: 2 transactions'
	sed 's/:r 5 \[1\]/:r 5 []/' elle.edn >stale.edn
	run --separate-stderr lincheck stale.edn
	assert_failure 1
}

@test "what a key has in the beginning is what --initial says" {
	printf '{"process":1,"type":"%s","f":"read","key":"x","value":5}\n' invoke ok >five
	run --separate-stderr lincheck five
	assert_failure 1
	run --separate-stderr lincheck --initial 5 five
	assert_success
	assert_equal "$stderr" ''
	run --separate-stderr lincheck --initial 6 five
	assert_failure 1
	# Of the keys of transactions, too.
	printf '{"process":1,"type":"%s","f":"txn","value":[["r","x",5],["w","x",6],["r","x",6]]}\n' invoke ok >txn
	run --separate-stderr lincheck --initial 5 txn
	assert_success
	run --separate-stderr lincheck txn
	assert_failure 1
	# Knossos: who reads nil where nothing is nil does not know what he read.
	printf '{:process 1, :type :%s, :f :read, :value nil}\n' invoke ok >nil.edn
	run --separate-stderr lincheck --initial 5 nil.edn
	assert_success
	assert_equal "$stderr" "lincheck: 'nil.edn' is read as Jepsen's EDN; reads of nil are ignored (--initial)"
}

# make_histories SEED: 200 small ones of a register that begins as 0, in N.begun; in N.written it is written first.
make_histories() {
	awk -v seed="$1" '
	function say(process, type, f, value) {
		line = sprintf("{\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",\"value\":%s}", process, type, f, value)
		print line >(n ".written")
		if (process != 9)
			print line >(n ".begun")
	}
	function any() { return int(3 * rand()) }
	function begin(p) {
		f[p] = name[1 + any()]
		from[p] = any()
		to[p] = any()
		say(p, "invoke", f[p], f[p] == "read" ? "null" : f[p] == "write" ? to[p] : "[" from[p] "," to[p] "]")
	}
	function end(p) {
		if (f[p] == "read")
			say(p, "ok", "read", rand() < 0.2 ? any() : state)
		else if (f[p] == "write")
			say(p, "ok", "write", state = to[p])
		else if (state != from[p])
			say(p, "fail", "cas", "null")
		else
			say(p, "ok", "cas", "[" from[p] "," (state = to[p]) "]")
		f[p] = ""
	}
	BEGIN {
		srand(seed)
		split("read write cas", name)
		for (n = 100; n < 300; n++) {
			state = 0
			split("", f)
			say(9, "invoke", "write", 0)
			say(9, "ok", "write", 0)
			for (i = 0; i < 14; i++)
				if (f[p = any()]) end(p); else begin(p)
			close(n ".written")
			close(n ".begun")
		}
	}'
}

@test "a value of the beginning is as if it had been written first" {
	local seed=${SEED:-$RANDOM} cas
	echo "SEED=$seed"
	make_histories "$seed"
	for cas in other nothing; do
		lincheck --json --failed-cas $cas --initial 0 -- *.begun 2>/dev/null | jq -r .verdict >begun || true
		lincheck --json --failed-cas $cas -- *.written 2>/dev/null | jq -r .verdict >written || true
		assert_equal "$(sort -u begun | tr '\n' ' ')" 'no yes '
		run diff begun written
		assert_success
	done
}

@test "a cas that failed for no known reason says what --failed-cas says" {
	printf '{:process 1 :type %s :f :cas :value [nil 1]}\n' :invoke :fail >cas.edn
	run --separate-stderr lincheck cas.edn
	assert_success
	assert_equal "$(head -n 1 <<<"$stderr")" \
		"lincheck: 'cas.edn' is read as Jepsen's EDN; a cas that failed without a reason is ignored (--failed-cas)"
	run --separate-stderr lincheck --failed-cas nothing cas.edn
	assert_success
	assert_equal "$(head -n 1 <<<"$stderr")" "lincheck: 'cas.edn' is read as Jepsen's EDN"
	run --separate-stderr lincheck --failed-cas other cas.edn
	assert_failure 1
	# Beside a transaction, too.
	printf '{:process 1 :type %s :f :txn :value [[:w 2 1]]}\n' :invoke :ok >>cas.edn
	run --separate-stderr lincheck --failed-cas other cas.edn
	assert_failure 1
}

@test "with --initial a cas that found another value may have found that one" {
	printf '{"process":1,"type":"%s","f":"cas","value":[1,2],"key":"x","code":22}\n' invoke fail >cas
	run --separate-stderr lincheck --initial 0 cas
	assert_success
	run --separate-stderr lincheck --initial 1 cas
	assert_failure 1
	printf '{"process":1,"type":"%s","f":"txn","value":[["w","y",1]]}\n' invoke ok >>cas
	run --separate-stderr lincheck --initial 0 cas
	assert_success
	run --separate-stderr lincheck --initial 1 cas
	assert_failure 1
}

@test "where nothing decides between two readings that differ, an option has to" {
	printf '{:process 1 :type %s :f :cas :value [nil [nil 1]]}\n' :invoke :ok >cas.edn
	run --separate-stderr lincheck cas.edn
	assert_failure 3
	assert_equal "$(tail -n 1 <<<"$stderr")" \
		"lincheck: 'cas.edn': [a,b] may be [key,value] or a plain value: use --pairs key or --pairs value"
	run --separate-stderr lincheck --pairs key cas.edn
	assert_output 'linearizable: 1 operation'
	run --separate-stderr lincheck --pairs value cas.edn
	assert_success
}

@test "a file that ends too early, or is wrong, is exit 3 with its line" {
	bad() {
		run --separate-stderr lincheck bad
		assert_failure 3
		assert_equal "$(tail -n 1 <<<"$stderr")" "lincheck: 'bad', $1"
	}
	head -c -5 history.edn >bad
	bad 'line 8: the input ends inside a form'
	head -n 4 history.edn >bad
	bad 'line 5: the list of operations is not closed'
	sed 's/:read, :value \[2 nil\], :index 4/:read, :value [2 nil), :index 4/' history.edn >bad
	bad 'line 6: unmatched bracket'
	sed 's/:process 1, :type :invoke/:type :invoke/' history.edn >bad
	bad 'line 6: a completion of process 1 has no invocation'
	as_json | jq -sc . | head -c 200 >bad
	bad 'line 1: the input ends inside an object'
}

@test "memory has its limit for one long line, too" {
	yes '{:process 1, :type :invoke, :f :write, :value 1}, {:process 1, :type :ok, :f :write, :value 1}' | head -n 20000 | tr -d '\n' >maps
	{ printf '[' && cat maps && printf ']'; } >long.edn
	run --separate-stderr lincheck long.edn
	assert_output 'linearizable: 20000 operations'
	run --separate-stderr lincheck --memory 500K long.edn
	assert_failure 4
}

@test "the client and node fields do not affect a verdict" {
	printf '{"process":1,"type":"%s","f":"%s","key":"x","value":%s}\n' \
		invoke write 1 ok write 1 invoke read null ok read 2 >plain
	run --separate-stderr lincheck --json plain
	assert_failure 1
	expected=$output
	for filter in '. + {client: "c1", node: "n1"}' '{node: {value: 1}, client: [.type]} + .'; do
		run --separate-stderr lincheck --json < <(jq -c "$filter" plain)
		assert_output "$expected"
	done
}

@test "an unfinished transaction that contradicts its own condition counts as aborted" {
	printf '{"process":%s,"type":"%s","f":"txn","value":%s}\n' 1 invoke '[["w","y",3],["is","y",1]]' \
		2 invoke '[["r","y",null]]' 2 ok '[["r","y",3]]' >aborted
	run -0 lincheck --level read-uncommitted aborted
	run -1 lincheck --level read-committed aborted
	assert_output --partial 'aborted read'
}
