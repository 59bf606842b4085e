#!/usr/bin/env bats
# hashring: however it is asked for, a key has one owner; for every algorithm, over fleets and keys drawn from a seed.
# bats file_tags=tool:hashring,tier:rest,unsanitized
# inputs: hashring

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

algorithms() {
	hashring --complete zsh -a ''
}

# Servers at several ports, with weights where the algorithm takes them.
draw_nodes() {
	local i count=$((2 + RANDOM % 40)) weight=1
	for ((i = 0; i < count; i++)); do
		case $1 in
		couchbase | redis | cassandra | mcrouter | pymemcache | rendezvous-hash | kafka | librdkafka | sarama | *_ch) ;;
		*) weight=$((1 + RANDOM % 3)) ;;
		esac
		echo "10.$((RANDOM % 256)).$((RANDOM % 256)).$i:$((11211 + RANDOM % 2)) $weight"
	done
}

draw_keys() {
	local i
	for ((i = 0; i < $1; i++)); do
		printf 'k%x.%d{%d}\n' $RANDOM $i $((RANDOM % 50))
	done
}

@test "look-up, batch, threads, replicas and --explain name one owner" {
	for algorithm in $(algorithms); do
		RANDOM=7
		draw_nodes "$algorithm" >nodes
		draw_keys 300 >keys
		ask=(hashring -a "$algorithm" -f nodes)
		case $algorithm in
		anchor | jump | slots) ask+=(--numbered) ;;
		esac
		"${ask[@]}" <keys >expected
		"${ask[@]}" -j 3 <keys | cmp - expected
		"${ask[@]}" -r 2 <keys | sed 's/,.*//' | cmp - expected
		xargs "${ask[@]}" <keys | cmp - expected
		while IFS=$'\t' read -r key owner; do
			[ "$("${ask[@]}" "$key")" = "$key	$owner" ] && [ "$("${ask[@]}" --explain "$key" | awk '$1 == "node" { print $2 }')" = "$owner" ] ||
				fail "$algorithm: '$key' belongs to $owner in a batch"
		done < <(head -n $((CHECK_QUICK ? 1 : 12)) expected)
	done
}
