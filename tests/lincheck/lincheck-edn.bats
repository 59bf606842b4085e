#!/usr/bin/env bats
# lincheck: the equality of EDN values, and the forms that Clojure's printer writes.
# bats file_tags=tool:lincheck,tier:quick,sanitized-long
# inputs: lincheck

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	PATH=$bin:$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

# pair PROCESS F ARGUMENT RESULT: prints one successful operation.
pair() {
	printf '{:process %s, :type :%s, :f :%s, :value %s}\n' "$1" invoke "$2" "$3" "$1" ok "$2" "$4"
}

# compare VERDICT: reads lines "A | B".  One history writes A and reads B as a value, and others do so the other way
# round, deep inside a value, in a list of a transaction, and in a log.  The last one uses A and B as keys.
compare() {
	local a b n=100
	while IFS='|' read -r a b; do
		n=$((n + 1))
		{ pair 0 write "$a" "$a" && pair 1 read nil "$b"; } >$n.value
		{ pair 0 write "$b" "$b" && pair 1 read nil "$a"; } >$n.reverse
		{ pair 0 write "#{0 {[$a] #{$a}}}" nil && pair 1 read nil "#{{[$b] #{$b}} 0}"; } >$n.deep
		{ pair 0 txn "[[:append 0 $a]]"{,} && pair 1 txn '[[:r 0 nil]]' "[[:r 0 [$b]]]"; } >$n.list
		printf '0 :%s\n' "invoke :write $a" "ok :write $a" 'invoke :read nil' "ok :read $b" >$n.log
		{ pair 0 write "[$a 1]"{,} && pair 1 read "[$b nil]" "[$b 1]"; } >$n.key
	done
	lincheck --json 1* 2>errors | jq -r '.history + " " + .verdict' >verdicts
	run diff verdicts <(printf "%s $1\n" 1*)
	assert_success
}

@test "equal EDN values compare equal in values, sets, map keys, lists and keys" {
	compare yes <<-'.'
		#{{:a 1 :b 2} {:a 2 :b 1}}        | #{{:b 2 :a 1} {:b 1 :a 2}}
		{{:a 1 :b 2} 1, #{1 2} 2, nil 3}  | {nil 3, #{2 1} 2, {:b 2 :a 1} 1}
		{1 :a, "1" :b, :x 1, "x" 2, x 3}  | {x 3, "x" 2, :x 1, "1" :b, 1 :a}
		#{1.0 2.5 10.0}                   | #{1e1 2.50 10E-1}
		#{"A" "B" "\n"}                   | #{"B" "\u0041" "\12"}
		#{\A \space \,}                   | #{\u0041 \u0020 \u002c}
		(1 [2 3] 4)                       | [1 (2 3) 4]
		[31 -31 0 7]                      | [0x1F -0X1fN -0 +7N]
		[1.5M 1000M 0M -0.01M]            | [1.50M 1E+3M 0.00M -1e-2M]
		[1/2 ##Inf ##-Inf ##NaN]          | [+1/2 ##Inf ##-Inf ##NaN]
		{:a/b :c, :d 2, e/f 3, a/g 4, 5 6} | #:a{:b :c, :_/d 2, e/f 3, g 4, 5 6}
		#my.Rec{:a 1 :b 2}                | #my.Rec {:b 2 :a 1}
		#inst "2020-01-01T00:30:00.500-00:00" | #inst "2019-12-31T23:00:00.500000000-01:30"
		#inst "2020-01-01T00:00:00.000-00:00" | #inst "2020-01-01T00:00:00Z"
		#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6" | #uuid "F81D4FAE-7DEC-11D0-A765-00A0C91E6BF6"
		#object[java.time.Duration 0x1b "PT1S"] | #object[java.time.Duration 0x2c "PT1S"]
		[#"\d+\"\\" #'a/b 1]              | [#"\d+\"\\" #'a/b 1]
		[1 2 3]                           | ^{:line 1} [1 #_ #_ 8 9 2 #_ #a/b #{7} ^:x ^String 3]
		#a/b 1                            | #a/b #_ 2 1
	.
}

@test "different EDN values compare different in values, sets, map keys, lists and keys" {
	compare no <<-'.'
		#{{:a 1 :b 2} {:a 2 :b 1}}        | #{{:a 1 :b 1} {:a 2 :b 2}}
		#{1 2}                            | [1 2]
		#{}                               | []
		#{}                               | {}
		#{1}                              | {"#set" [1]}
		:a                                | "a"
		:a                                | a
		\a                                | "a"
		:w                                | "w"
		:append                           | "append"
		[:a "a" 1]                        | [:a "a (string)" 1]
		{1 :a}                            | {"1" :a}
		{:a 1}                            | {"a" 1}
		{nil 1}                           | {:null 1}
		{:b 1}                            | #:a{:b 1}
		#:a{:b 1}                         | #:c{:b 1}
		1                                 | 1.0
		1                                 | 1M
		1.5                               | 1.5M
		10M                               | 1M
		0.1M                              | 0.10000000000000000001M
		9007199254740992N                 | 9007199254740993N
		0x10                              | 10
		1/2                               | "1/2"
		##Inf                             | ##-Inf
		##Inf                             | Inf
		#"a"                              | "a"
		#"\n"                             | #"\u000a"
		#'a/b                             | a/b
		#my.Rec{:a 1}                     | {:a 1}
		#my.Rec{:a 1}                     | #my.Other{:a 1}
		#inst "2020-01-01T00:00:00.000-00:00" | "2020-01-01T00:00:00.000-00:00"
		#inst "2020-01-01T00:00:00Z"      | #inst "2020-01-01T00:00:00+01:00"
		#inst "2020-01-01T00:00:00Z"      | #inst "2020-01-01T00:00:00.000000001Z"
		#object[a.B 0x1b "x"]             | #object[a.B 0x1b "y"]
	.
}

@test "anything that Clojure prints is accepted in fields that no verdict needs" {
	cat >history.edn <<-'.'
		^{:run 1} [#_{:type :broken}
		 #jepsen.history.Op{:type :invoke, :f :write, :value 1, :process 0, :fn #'a.b/c, :at #inst "2020"}
		 {:type :info, :f :write, :value 1, :process 0,
		  :error [:timeout #object[java.net.Socket 0x1b2c3d4e "Socket[unconnected]"] #"[\w;]+\"" \; \) ##NaN],
		  :exception #error {
		   :cause "reset\n"
		   :data {:status 1, "status" 2, 3 4, "3" 5, :key with spaces, :bytes #object["[B" 0x7f "[B@7f"]}
		   :via [{:type java.net.SocketException, :at [a.b$c__1 invoke "b.clj" -2]}]
		   :agent #object[clojure.lang.Atom 0xe0 {:status :ready, :val #:a{:b 1.5M}}]}}
		 ^:checked {:type :invoke, :f :read, :value nil, :process 1}
		 {:type :ok, :f :read, :value 1, :process 1}
		 #_{:type :ok, :f :read, :value 2, :process 1}]
		#_[1 2]
	.
	run --separate-stderr lincheck history.edn
	assert_success
	assert_output 'linearizable: 2 operations'
	run --separate-stderr lincheck --json <(sed 's/:read, :value 1/:read, :value 2/' history.edn)
	assert_failure 1
	assert_equal "$(jq -c '.contradictions[0].operations[-1].lines' <<<"$output")" '[10,11]'
}

@test "keywords and strings keep their plain names for --key and --json" {
	{ pair 0 write '[:x "a"]'{,} && pair 1 read '[:x nil]' '[:x :a]'; } >history.edn
	run --separate-stderr lincheck --json --key x history.edn
	assert_failure 1
	assert_equal "$(jq -c '.contradictions[0] | [.key, .operations[-1].value]' <<<"$output")" '["x","a (keyword)"]'
}

@test "a string key named like a micro-operation does not hide that micro-operation" {
	{ pair 0 txn '[[:r "w" nil] [:w "w" 1]]'{,} && pair 1 read '[[:r "w" nil]]' '[[:r "w" 1]]'; } >history.edn
	run --separate-stderr lincheck history.edn
	assert_output 'strictly serializable: 2 transactions'
}

@test "models and --initial see sets as arrays and decimals as numbers" {
	{ pair 0 add '{:a 1 :b 2}'{,} && pair 0 add 1 1 && pair 1 read nil '#{1 {:b 2 :a 1}}'; } >set.edn
	run -0 lincheck --model set set.edn
	{ pair 0 add 5M 5M && pair 1 read nil 5M; } >counter.edn
	run -0 lincheck --model counter counter.edn
	pair 1 read nil '#{2 1}' >initial.edn
	run -0 lincheck --initial '[1,2]' initial.edn
}

@test "a set differs from a vector as an element of a built-in model, and with a scalar --initial" {
	{ pair 0 enqueue '#{1 2}'{,} && pair 1 dequeue nil '#{2 1}'; } >same.edn
	run -0 lincheck --model queue same.edn
	{ pair 0 enqueue '#{1 2}'{,} && pair 1 dequeue nil '[1 2]'; } >queue.edn
	run -1 lincheck --model queue queue.edn
	{ pair 0 add '#{1}'{,} && pair 0 add '[1]'{,} && pair 1 read nil '#{[1] #{1} 0}'; } >set.edn
	run -0 lincheck --model set --initial '[0]' set.edn
	{ pair 0 write '#{1 2}'{,} && pair 1 read nil '[1 2]'; } >register.edn
	run -1 lincheck --pairs value --initial 0 register.edn
}

@test "an invalid or oversized EDN value is status 3 with its line" {
	local value problem
	while IFS='|' read -r value problem; do
		{ pair 0 write 1 1 && pair 0 write "$value" nil; } >bad.edn
		run --separate-stderr lincheck bad.edn
		assert_failure 3
		assert_regex "${stderr-}" "line [34]: $problem"
	done <<-.
		0xg|invalid number
		1/|invalid number
		1e|invalid number
		0x10000000000000000|a hexadecimal number has more than 64 bits
		[#a/b]|no form follows a tag
		{#{1 2} 1, #{2 1} 2}|.*twice
		#{"\\q" 1}|.*escape
		$(printf '{%.0s' {1..60})"a" 1$(printf '} 1%.0s' {1..59})}|a map key is longer than 1048576 bytes
	.
}

@test "the names in an EDN history count against --memory" {
	seq 20000 | sed 's/.*/{:process :nemesis, :type :info, :f :kill, :value :node&}/' >names.edn
	run -4 lincheck --memory 200K names.edn
}
