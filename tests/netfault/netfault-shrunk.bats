#!/usr/bin/env bats
# netfault --seeds: a shrunk run leaves a fixed program the load and the time that it needs to pass.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kvload lincheck netfault raft-node simtime spacetime

load search

# bats test_tags=long
@test "the shrunk load of a node that died leaves the fixed node time to recover" {
	script server '[ -e lock ] && exit 1 # BUG' '[ -e lock ] && sleep 2' ': >lock; exec socat -u TCP-LISTEN:7,fork,reuseaddr /dev/null'
	echo '{"at":"0s","type":"kill","node":"n1","for":"500ms"}' >plan
	script adapter 'exec socat -u /dev/null TCP:n1:7 2>/dev/null'
	for calm in '' --calm=4s; do
		failing_search --hosts -n 1 --plan plan --ready './adapter && sleep 0.1' $calm --seeds 1 \
			--client 'c1=kvload --exec ./adapter --clients 1 --keys 1 --mix write --rate 2 --time 5s' -- ./server
		tail -n 1 report >"command$calm"
	done
	sed -i /BUG/d server
	run -0 sh command
	run -0 sh command--calm=4s
}

# bats test_tags=long
@test "the shrunk load has a successful write, although the fix fails those during the fault" {
	script server ': >"$([ -e started ] && echo lossy || echo started)"; sleep 1; rm -f lossy; exec sleep 99'
	script adapter 'case $1 in read) cat value 2>/dev/null; exit 0 ;; esac' '[ -e lossy ] && exit 0 # BUG' '[ ! -e lossy ] && echo $3 >value'
	echo '{"at":"0s","type":"restart","node":"n1"}' >plan
	failing_search --hosts -n 1 --plan plan --ready 'sleep 0.1' --seeds 1 --judge 'lincheck history' \
		--client 'c1=sleep 0.1; kvload --exec ./adapter --clients 1 --keys 1 --mix read,write --rate 10 --time 3s --history history' -- ./server
	sed -i /BUG/d adapter
	run -0 sh -c "$(tail -n 1 report)"
}

# bats test_tags=long
@test "a user's judge keeps the whole time between the calm and the end of the load" {
	script server 'rm -f up' '[ -e lock ] && exec sleep 99 # BUG' '[ -e lock ] && sleep 7' ': >lock; : >up; exec sleep 99'
	echo '{"at":"1s","type":"kill","node":"n1","for":"100ms"}' >plan
	local calms=(--calm=2s '')
	calms=("${calms[@]:0:$(scaled 2 1)}")
	for calm in "${calms[@]}"; do
		failing_search --hosts -n 1 --plan plan ${calm:+"$calm"} --seeds 1 --judge 'test -e up' \
			--client 'c1=kvload --exec true --clients 1 --keys 1 --mix write --rate 1 --time 10s' -- ./server
		tail -n 1 report >"command$calm"
	done
	sed -i /BUG/d server
	for calm in "${calms[@]}"; do
		run -0 sh "command$calm"
	done
}

# bats test_tags=long
@test "no run of the shrinking writes to the current directory, not even the one without the judge" {
	script server 'echo server >>data; exec sleep 99'
	echo '{"at":"1s","type":"kill","node":"n1","for":"100ms"}' >plan
	echo mine | tee data >history
	failing_search --hosts -n 1 --plan plan --calm 2s --seeds 1 --judge 'test "$(wc -l <data)" = 1' \
		--client 'c1=kvload --exec true --clients 1 --keys 1 --mix write --rate 2 --time 3s --history history' -- ./server
	assert_equal "$(cat data history)" $'mine\nmine'
}

@test "with a silent judge, the verdict quotes no client, and the printed command repeats the trace" {
	failing_search --hosts -n n1='sleep 9' --client 'c1=echo noise' --judge false --seeds 1 --shrink 0s --keep found
	assert_line --index 0 'seed 1 fails: the judge ended with status 1'
	run -1 sh -c "$(tail -n 1 report | sed 's/netfault /&--keep again /')"
	cmp <(sed 's/"--keep[^,]*,//' found/trace) <(sed 's/"--keep[^,]*,//' again/trace)
}

@test "the verdict quotes the judge's reason even if empty lines follow it" {
	failing_search --hosts -n n1='sleep 9' --client 'c1=echo noise' --judge 'echo bad; echo; false' --seeds 1 --shrink 0s
	assert_line --index 0 'seed 1 fails: bad; the judge ended with status 1'
}

@test "a workload that exceeds a limit keeps its whole load" {
	echo '{"at":"100ms","type":"crash","node":"*","for":"500ms"}' >plan
	failing_search --lockstep --workload lin-kv:time=2s,timeout=50ms,availability=99% --plan plan --seeds 1 -n 1 -- raft-node --quiet
	assert_regex "${lines[-1]}" ' --workload lin-kv:time=2s,timeout=50ms,availability=99% '
}

# bats test_tags=long
@test "shrinking does not prolong a fault by removing the line that ends it" {
	script server 'exec socat TCP-LISTEN:7,fork,reuseaddr SYSTEM:date\ +%Y'
	script other '[ -e lock ] && : >wrong # BUG' ': >lock; exec sleep 99'
	script client 'sleep 4; year=$(timeout 1 socat -u TCP:n1:7 - 2>/dev/null); sleep 5; [ "$year" = 2023 ] && [ ! -e wrong ]'
	local left
	left=$(scaled 99 1)
	while ((left--)) && IFS='|' read -r option start end; do
		cp other n2
		printf '{"at":"%s","type":%s}\n' 1s "$start" 2s "$end" 3s '"restart","node":"n2"' >plan
		failing_search --hosts -n n1=./server -n n2=./n2 --plan plan "$option" --seeds 1 --client c1=./client
		sed -i /BUG/d n2
		run -0 sh -c "$(tail -n 1 report)" </dev/null
	done <<-'END'
		--calm=8s|"pause","node":"n1"|"resume","node":"n1"
		--scratch|"link","link":"c1>n1","loss":"100%"|"link","link":"c1>n1","loss":"0"
		--scratch|"skew","node":"n1","offset":"2000h"|"skew","node":"n1","offset":"0s"
		--link=c1>n1:loss=100%|"pause","node":"n2","for":"1ms"|"link","link":"c1>n1","loss":"0"
		--loss=100%|"pause","node":"n2","for":"1ms"|"heal","id":1000000
	END
}
