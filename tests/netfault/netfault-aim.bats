#!/usr/bin/env bats
# netfault --hosts: the nemesis aims at file calls, and a search finds, shrinks and reports the planted bugs.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: kvload lincheck netfault simtime spacetime tests/fixtures/crash-points/store.py tests/fixtures/nodes/echo.c

load netfault
load disk

# store BUG OPTION...
store() {
	local store="/usr/bin/python3 -IS $BATS_TEST_DIRNAME/../fixtures/crash-points/store.py"
	timeout 900 netfault --hosts --lose-unsynced --until 30s --ready "echo read 0 | $store adapter | grep -q ok" \
		--client "c1=kvload --exec '$store adapter' --stay --mix read=0,add --keys 1 --rate 20 --time 4s --history history" \
		--judge 'lincheck --model set history' -n "n1=$store server $1" "${@:2}"
}

# finds BUG NEMESIS [OPTION...]
finds() {
	run -1 store "$1" --nemesis "$2" --every 1s --calm 4s --seeds 1-40 --shrink 0s --keep kept "${@:3}"
	[[ $output == *'fails: lincheck: lost write'* ]]
}

# bats test_tags=long
@test "a search finds the gap between unlink and rename, shrinks the run to it, and names it" {
	finds unlink kill --shrink 10m
	[[ $output == *'crash point   kill on n1 after unlink snapshot, before rename new to snapshot, at '* ]]
	[ "$(jq -c '[.type, .before, .file]' kept/plan)" = '["kill","rename","new"]' ]
	run -1 sh -c "${lines[-1]}"
	[[ $output == *'lost write'* ]]
}

# bats test_tags=long
@test "a search finds a log that is emptied too early" { finds truncate kill; }
# bats test_tags=long
@test "a search finds a recovery that must not be interrupted" { finds recovery kill; }
# bats test_tags=long
@test "a search finds a reply that precedes the write" { finds reply kill; }
@test "a search finds a torn write" { finds torn kill --jobs 1; }
# bats test_tags=long
@test "a search finds a retried flush" { finds retry disk,crash-all; }
# bats test_tags=long
@test "a search finds an ignored error of a rename" { finds rename disk,crash-all; }

# bats test_tags=long
@test "a correct store passes, with the same count of crash points for any --jobs" {
	for jobs in 1 3; do store none --nemesis kill,crash-all,disk --every 1s --calm 3s --seeds 1-5 --jobs $jobs &>"out$jobs"; done
	cmp out1 out3
	[[ $(<out1) =~ saw\ ([0-9]+)\ kinds\ of\ crash\ point,\ and\ tested\ ([0-9]+) ]]
	((0 < BASH_REMATCH[2] && BASH_REMATCH[2] <= BASH_REMATCH[1]))
}

@test "aimed faults repeat under --twice and --replay" {
	for seed in $(seq "$(scaled 2 1)"); do
		store none --nemesis all,disk --every 500ms --calm 3s --seed "$seed" --twice --trace trace
		grep -q '"event":"trigger"' trace
		store none --replay trace --trace again
		cmp <(tail -n +2 trace) <(tail -n +2 again)
	done
}

@test "the one rename among ten thousand appends is hit" {
	node <<-'EOF'
		if os.path.exists("log"): at(99)
		log, new = create("log"), create("new"); at(0.3)
		for i in range(10000):
		    os.write(log, b"1")
		    if i == 7000: os.rename("new", "snapshot")
	EOF
	run -1 netfault --hosts --nemesis kill --every 1s --until 2s --ready true --seeds 1-20 --jobs 1 --shrink 0s -n 1 \
		--judge '! grep -q "rename new t[o] snapshot" trace' -- ./node
	[[ $output == *'crash point   kill on n1 '*'rename new to snapshot'* ]]
}

@test "numbers, hashes and temporary names do not make new kinds" {
	node <<-'EOF'
		import tempfile, uuid
		for i in range(40):
		    create(f"wal-{i}"); create(f"{i:016X}.seg"); create(str(uuid.uuid4())); tempfile.mkstemp(dir=".")
	EOF
	run -0 netfault --hosts --nemesis kill --every 1h --until 1s --seeds 1-3 -n 1 -- ./node
	[[ $output == *'saw 5 kinds of crash point, and tested 0'* ]]
}

@test "the nemesis fails neither sync nor, for lack of space, a write to allocated blocks" {
	node <<-'EOF'
		f = create("f")
		for i in range(50): at(i / 10); show(os.pwrite, f, b"1", 0); os.sync()
	EOF
	: >plan
	for seed in 3 5 6 15; do
		results $seed --nemesis disk --every 200ms >&2
		jq -r 'select(.event == "trigger") | .fault | "\(.error) \(.before)"' trace
	done >errors
	[ "$(sort -u errors)" = 'EIO write' ]
}

# bats test_tags=long
@test "aimed crashes leave a majority running" {
	netfault --hosts --scratch --seed 2 --nemesis crash,kill --every 200ms --until 5s --trace trace -n 3 -- \
		sh -c 'while sleep 0.05; do echo >$HOSTNAME; done'
	grep -q '"event":"trigger"' trace
	jq -se '[foreach (.[] | select(.at < 5e9)) as $e (0; . + {start: 1, death: -1}[$e.event // ""]) | .] | .[4:] | min == 2' trace
}

@test "some disk stalls exceed 10 s, and none exceeds 30 s or the calm" {
	for seed in 1 2 3 4 5 6; do
		netfault --hosts --seed $seed --nemesis disk --every 2s --calm 200s --until 300s --trace trace -n 1 -- sleep 999
		jq -s 'map(select(.fault.type == "disk")) | [.[:-1], .[1:]] | transpose[] | {end: .[1].at, ns: (.[1].at - .[0].at), ends: .[0].ends}' trace
	done | jq -se 'map(select(.ends | not)) | (map(.ns) | max | . > 10e9 and . <= 30e9) and all(.end <= 200e9)'
}

@test "seeds vary the delay unless the user has set one" {
	delays() {
		netfault --hosts --seeds 1-8 --until 1ms --judge "head -n 1 trace >>'$PWD/headers'" "$@" -n 2 -- sleep 9 >&2
		jq -r '.options | .[(index("--delay") // length) + 1]' headers | sort -u | xargs && rm headers
	}
	[ "$(delays | wc -w)" -gt 2 ]
	[ "$(delays --delay 3ms)" = 3ms ]
	[ "$(delays --link 'n1>n2:delay=3ms')" = null ]
}
