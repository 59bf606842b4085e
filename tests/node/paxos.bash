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
