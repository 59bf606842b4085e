#!/usr/bin/env bats
# A run's index.html in headless Chromium: it is complete without other files, and text from nodes stays text.
# bats file_tags=tool:netfault,tier:peers
# inputs: lincheck netfault simtime spacetime tests/fixtures/nodes/echo.c tests/fixtures/nodes/forgets.pl

# shellcheck disable=SC2016     # the page's script and the nodes' shells expand their dollars
load netfault.bash

hostile=$'</script></pre></title><img src=x onerror=alert(1)><script>alert(1)</script>]]>-->&amp;'

# inspect DIRECTORY: loads a copy of the page, away from its directory, and writes what Chromium sees to the file `seen`.
inspect() {
	local flags=(--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking
		--disable-component-update --disable-sync --user-data-dir="$PWD/profile")

	((EUID)) || flags+=(--no-sandbox)
	iconv -f UTF-8 -t UTF-8 "$1/index.html" >page.html
	cat >>page.html <<'END'
<script>onload = () => {
	const all = selector => [...document.querySelectorAll(selector)];
	document.body.textContent = "SEEN" + encodeURIComponent(JSON.stringify({
		verdict: all("h1")[0].textContent, command: all("#command")[0].textContent, text: document.body.innerText,
		scripts: all("script").length - 1, images: all("img").map(i => i.src.startsWith("data:") && i.naturalWidth > 0),
		requests: performance.getEntriesByType("resource").length, overflows: document.body.scrollWidth > innerWidth,
		faults: all("#chart rect").filter(r => r.getBBox().width > 0).map(r => r.textContent),
		lines: all("#chart .line").filter(l => l.getTotalLength() > 0).length,
	}));
}</script>
END
	timeout 120 chromium "${flags[@]}" --dump-dom "file://$PWD/page.html" 2>chromium.log |
		python3 -c 'import re, sys, urllib.parse as u; print(u.unquote(re.search("SEEN(%7B[^<]*)", sys.stdin.read())[1]))' >seen
	assert_equal "$(jq -c '[.scripts, .requests, .overflows]' seen)" '[0,0,false]'
}

# store OPTION...: lin-kv on a store that the environment controls, with one pause and a hostile argument.
store() {
	echo '{"at":"200ms","type":"pause","node":"n0","for":"100ms"}' >plan
	netfault --virtual --seed 1 --plan plan --workload lin-kv:time=2s --keep run "$@" -n 1 -- \
		perl "$BATS_TEST_DIRNAME/../fixtures/nodes/forgets.pl" "$hostile" </dev/null
}

@test "the page of a passing run has the verdict, the command, the chart with its faults, and one diagram" {
	run -0 store
	inspect run
	assert_equal "$(jq -r .verdict seen)" "${lines[0]}"
	assert_equal "$(jq -c '[.images, .lines, (.faults | unique)]' seen)" '[[true],3,["pause n0, 0.200 s to 0.300 s"]]'
	run -0 bash -c "$(jq -r .command seen)"
	cmp run/trace lin-kv/trace
}

@test "a value with markup stays text in the verdict and in both diagrams" {
	FORGET=100 READ='"]]></script><img src=x onerror=alert(1)>\u001b\u0000"' run -1 store
	inspect run
	assert_equal "$(jq -c .images seen)" '[true,true]'
	run jq -r .text seen
	assert_output --partial ']]></script><img src=x onerror=alert(1)>'
}

# bats test_tags=long
@test "a dead node's markup, control bytes and invalid UTF-8 stay text" {
	DIE=100 LAST=$hostile$'\e[2J\x01\xff\xc3 end' run -1 store
	inspect run
	assert_equal "$(jq -c .images seen)" '[true,true]'
	run jq -r .verdict seen
	assert_output --partial "$hostile"$'\xef\xbf\xbd[2J\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd end'
}
