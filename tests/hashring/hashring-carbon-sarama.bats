#!/usr/bin/env bats
# hashring computes the same owners as Debian's carbon and sarama, for up to 100000 keys per fleet.
# bats file_tags=tool:hashring,tier:peers
# inputs: hashring tests/hashring/carbon_owners.py tests/hashring/sarama.go

load ../lib/setup

# agrees LAYOUT REPLICAS diverse|any DESTINATION...
agrees() {
	{ seq -f 'web%.0f.cpu' "$(scaled 90000 2700)"; seq -f 'café.€.%.0f;dc=1' "$(scaled 10000 300)"; } >keys
	/usr/bin/python3 -W ignore "$BATS_TEST_DIRNAME/carbon_owners.py" "$@" <keys >theirs
	printf '%s\n' "${@:4}" | awk -v rule="$3" '{ print $1, 1, (rule == "any" ? NR : "-") }' >nodes
	hashring -a "$1" -r "$2" -f nodes <keys | cmp - theirs
	run -0 --separate-stderr hashring --identify -f nodes < <(tail -n 2000 theirs)
	assert_line --index 0 "$1"$'\t1.000000\t2000/2000'
}

@test "carbon_ch agrees for instances, IPv6 and one replica per host" {
	agrees carbon_ch 3 diverse 10.0.0.{1..8}:2004:{a,b,1} plain:2004 plain:2104: '[2001:db8::1]:2004:a' '[::1]:2004'
}

# bats test_tags=long
@test "carbon_ch agrees without DIVERSE_REPLICAS" {
	agrees carbon_ch 3 any g{1,2}:2004:{a..d}
}

@test "fnv1a_ch agrees if there are fewer hosts than replicas" {
	agrees fnv1a_ch 3 diverse g1:2004:a g1:2104:b g2:2004:c
}

# Equal instances have equal points, and the instance i928 has a point at position 65535.
@test "fnv1a_ch agrees if all points collide, also beyond the last position" {
	agrees fnv1a_ch 3 diverse g{1..4}:2004:{i928,b} h{1..3}:2004
}

# relay_differences LAYOUT [INSTANCE]: prints how many of 2000 owners among 20 nodes differ from carbon-c-relay's.
relay_differences() {
	seq -f 'web%.0f.cpu' 2000 >keys
	seq 20 | sed "s/.*/127.0.0.&:2003${2:+=$2&}/" >servers
	printf '%s\n' "cluster main $1" "$(<servers)" ';' 'match * send to main;' >relay.conf
	carbon-c-relay -t -f relay.conf <keys | awk '/^ +127[.]/ { print $1 }' | tail -n 2000 >theirs
	hashring -a "$1" -f <(tr '=' : <servers) <keys 2>/dev/null | cut -f 2 | cut -d : -f 1,2 |
		paste - theirs | awk '$1 != $2 { n++ } END { print n + 0 }'
}

@test "carbon-c-relay differs as hashring-layouts(7) states" {
	assert [ "$(relay_differences fnv1a_ch)" -gt 1000 ]
	for layout in carbon_ch fnv1a_ch; do
		differences=$(relay_differences $layout i)
		assert [ "$differences" -gt 0 ]
		assert [ "$differences" -le 20 ]
	done
}

# The build takes 10 CPU seconds.  hashring-placement.bats checks that the owners of this layout do not change.
# bats test_tags=long
@test "sarama agrees for binary and empty keys" {
	GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$PWD/cache CGO_ENABLED=0 go build -o sarama "$BATS_TEST_DIRNAME/sarama.go"
	for partitions in 3 12 64 1000; do
		./sarama $partitions >theirs
		seq 0 $((partitions - 1)) >nodes
		cut -f1 theirs | hashring -a sarama -f nodes --key-encoding hex | cmp - theirs
	done
	run -0 --separate-stderr hashring --identify -n 0,1,2 --key-encoding hex < <(./sarama 3)
	assert_line --index 0 $'sarama\t1.000000\t100000/100000'
}
