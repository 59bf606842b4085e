# For suites in which n1 is a paxos-node and its peers are scripted.  Load it after node.bash.

scene_options=(--nodes "n1,n2,n3" --seed 1 --data d --election-timeout 100ms-101ms --heartbeat 50ms)

# paxos_setup: for setup().
paxos_setup() {
	[ "$NODE" = paxos-node ] || skip "for paxos-node"
	node_setup
}

# founder_scene <SCENE: n1 is an initial member of three, and votes from the start.
founder_scene() {
	"$NODE" --id n1 "${scene_options[@]}" --founding --lockstep </dev/null
	play "${scene_options[@]}"
}

# leader_scene <SCENE: the same, and n1 leads in ballot 1 from 202 ms on.
leader_scene() {
	founder_scene <<-.
		0 net {"type":"tick"}
		> *
		200 net {"type":"tick"}
		> *
		201 n2 {"type":"promise","ballot":[1,"n1"],"from":1,"accepted":[],"chosen":0,"pre":true,"incarnation":2}
		> *
		202 n2 {"type":"promise","ballot":[1,"n1"],"from":1,"accepted":[],"chosen":0,"incarnation":2}
		> *
		$(cat)
	.
}

# with_nonce FUNCTION <SCENE: plays the scene twice.  The second time, NONCE is the nonce of the node's first request for registers.
with_nonce() {
	local nonce
	cat >with-nonce
	(sed s/NONCE/1/ with-nonce | "$1") >/dev/null 2>&1 || true
	nonce=$(jq -s 'map(.body | select(.type == "sync").nonce | values)[0] // 1' scene.out)
	rm -r d
	"$1" < <(sed "s/NONCE/$nonce/" with-nonce)
}

# sync_ok MS NODE FIELDS: the replies to the core's request for registers, and to the request with a nonce.
sync_ok() {
	printf '%s %s {"type":"sync_ok","epoch":1,"after":"","registers":[],%s%s}\n' "$1" "$2" "$3" '' "$1" "$2" "$3" ',"nonce":NONCE'
}
