#!/usr/bin/env bats
# hashring --diff --summary: ideal_share is a lower bound, with any weights, zones and replicas.
# bats file_tags=tool:hashring,tier:quick
# inputs: hashring

load ../lib/setup

# random_change SEED: writes the files `old` and `new`.  Nodes join, leave, and change their weight or zone.
random_change() {
	awk -v seed="$1" '
		function below(n) { return int(rand() * n) }
		function node(i) { return "n" i " " (i == 1) + below(4) ^ 2 " z" below(zones) }
		BEGIN {
			srand(seed)
			zones = 1 + below(4)
			for (i = 2 + below(9); i; i--) {
				line = node(i)
				if (i == 1 || below(6)) print line >"old"
				if (i == 1 || below(6)) print (below(6) ? line : node(i)) >"new"
			}
		}'
}

@test "with replicas, ideal_share equals the nodes' net gains and never exceeds moved_share" {
	algorithms=(ring hrw ketama gomemcache nginx)
	seq 500 >keys
	for ((seed = 1; seed <= (CHECK_QUICK ? 15 : 400); seed++)); do
		random_change $seed
		options=(-a "${algorithms[seed % 5]}" -r $((2 + seed % 3)))
		{
			hashring "${options[@]}" -f old --stats <keys >old.json
			hashring "${options[@]}" -f new --stats <keys >new.json
			hashring "${options[@]}" --diff --summary -j 2 old new <keys >diff.json || (($? == 1))
		} 2>warnings
		old=$(<old.json) new=$(<new.json) diff=$(<diff.json)
		echo "[$seed, [${old//$'\n'/,}], [${new//$'\n'/,}], ${diff##*$'\n'}]" >>cases
	done
	# shellcheck disable=SC2016 # the variables are jq's
	run -0 jq -r '. as [$seed, $old, $new, $diff] | ($old[:-1] | map({(.node): .keys}) | add) as $before |
		($new[:-1] | map([.keys - ($before[.node] // 0), 0] | max) | add / $diff.keys) as $gain |
		select($diff.ideal_share > $diff.moved_share or ($diff.ideal_share - $gain | fabs) > 1e-6) |
		"seed \($seed): gain \($gain), \($diff)"' cases
	assert_output ''
}

@test "with one owner per key, ideal_share depends only on the weights" {
	for count in 0 1 10 1000; do
		for points in 1 32 2048; do
			run -0 hashring --points $points --diff --summary a,b=2 a,b=2,d < <(seq $count)
			assert_line --partial '"ideal_share":0.250000,'
		done
	done
}

@test "a third node in one of three zones needs a ninth of the replicas" {
	printf '%s 1 %s\n' a1 a a2 a b1 b b2 b c1 c c2 c >old
	{ cat old; echo a3 1 a; } >new
	seq 20000 | hashring -a hrw -r 3 --diff --summary old new | jq -se '.[-1].ideal_share - 1 / 9 | fabs < 0.005'
}
