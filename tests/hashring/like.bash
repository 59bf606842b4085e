# like: the configurations that the suites of hashring --like build from tests/fixtures/data/*.rules.
#
# Each line of those files is VERDICT|HASHED|RULE. The verdict is "warns" if the rule changes the owners, else "quiet".

# haproxy_backend NAME BALANCE RULE: prints a backend with the rule on line 2.
haproxy_backend() {
	printf '%s\n' "backend $1" "$3" 'mode http' "balance $2" 'hash-type consistent' 'stick-table type string size 10'
	printf 'server s%d unix@origin.sock cookie c%d\n' {1..5}{,}
}

# nginx_site NAME KEY RULE: prints an upstream, and a server with the rule on line 2. PASS in the rule is its proxy_pass.
nginx_site() {
	printf '%s\n' "server { listen unix:$1.sock;" "${3//PASS/proxy_pass http://$1;}" '}' "upstream $1 { hash $2 consistent;"
	printf 'server unix:s%d max_fails=0;\n' {1..5}
	echo '}'
}
