#!/usr/bin/env bats
# The report of a search: the logs in index.html, the number of lost writes, and the rows of transactions.
# bats file_tags=tool:netfault,tier:quick,sanitized-long
# inputs: lincheck netfault simtime spacetime tests/fixtures/nodes/echo.c

# shellcheck disable=SC2016 # the nodes' shells expand their dollars
load netfault

# search NODE-SCRIPT OPTION...: one seed of one host, whose report goes to ./found.
search() {
	netfault --hosts -n 1 --until 10s --seeds 1 --shrink 0s --keep found "${@:2}" -- sh -c "$1" </dev/null
}

# Prints the excerpt of the first log in the page.
excerpt() {
	sed -n "/<pre class='log'>/,/^<\/pre>/{p;/^<\/pre>/q}" found/index.html
}

@test "index.html shows a log around the last fault and the failure, with times, and links to the whole log" {
	echo '{"at":"2050ms","type":"isolate","node":"n1","for":"1s"}' >plan
	run -1 search 'for i in $(seq 70); do echo "line $i"; sleep 0.1; done; exit 9' --plan plan
	grep -q "<a href='node-logs/n1.log'>node-logs/n1.log</a> (70 lines)" found/index.html
	run excerpt
	assert_line --index 0 --partial '[16 lines omitted]'
	assert_line --index 5 --regexp '^ +2\.0[0-9]{5} line 21$'
	assert_line --index 6 --regexp '^<mark> +2\.050000 the last fault: isolate n1</mark>$'
	assert_line --index 22 --partial '[19 lines omitted]'
	assert_line --index 37 --regexp ' line 70$'
	assert_line --index 38 --regexp '^<mark> +7\.[0-9]+ the failure</mark>$'
}

@test "a log's markup, control bytes, invalid UTF-8 and long lines are escaped and bounded" {
	run -1 search 'printf "%0100000d\n" $(seq 30); printf "</pre><b>\033\0\377&\n"; exec sleep 99' --judge false
	iconv -f UTF-8 -t UTF-8 found/index.html >/dev/null
	run excerpt
	assert_line --regexp $' &lt;/pre&gt;&lt;b&gt;(\xef\xbf\xbd){3}&amp;$'
	assert [ "${#output}" -lt 6000 ]
}

@test "the report gives the number of lost appends, and the steps of the transactions" {
	cat >lost <<-'.'
		{"process":1,"type":"invoke","f":"txn","value":[["append","x",1],["append","x",2]],"time":1}
		{"process":1,"type":"ok","f":"txn","value":[["append","x",1],["append","x",2]],"time":2}
		{"process":2,"type":"invoke","f":"txn","value":[["r","x",null]],"time":3}
		{"process":2,"type":"ok","f":"txn","value":[["r","x",[]]],"time":4}
	.
	run -1 search "cp '$PWD/lost' history; exec sleep 99" --judge 'lincheck history'
	assert_line --regexp '^seed 1 fails: lincheck: 2 of 2 acknowledged writes are lost; '
	assert_line '  lost writes   2 of 2 acknowledged: 1, 2'
	assert_line --partial ': txn append x 1, append x 2 -> ok at '
	grep -q 'lost writes   2 of 2' found/index.html
}

@test "the report gives the position of a publish, even if it equals the value" {
	cat >stream <<-'.'
		{"process":1,"type":"invoke","f":"publish","key":"a","value":1,"time":1}
		{"process":1,"type":"ok","f":"publish","key":"a","value":1,"time":2}
		{"process":2,"type":"invoke","f":"publish","key":"a","value":2,"time":3}
		{"process":2,"type":"ok","f":"publish","key":"a","value":1,"time":4}
	.
	run -1 search "cp '$PWD/stream' history; exec sleep 99" --judge 'lincheck --model stream history'
	assert_line --partial ': publish key a value 1 -> ok 1 at '
}
