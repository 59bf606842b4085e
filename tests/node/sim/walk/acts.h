/*
 * acts: what a walk does next, as a line.  Each run has a weight of its own for each act, and none for some ("Swarm testing",
 * Groce and others, 2012): what one word undoes, a run without it can reach.
 */
#ifndef TESTS_WALK_ACTS_H
#define TESTS_WALK_ACTS_H

struct act {
	void (*f)(void);
	int weight;
	bool always;            /* without it nothing goes on */
};

/* --- Whom --- */

/* One time in three that which was picked last: faults are found where several things happen to one node. */
static int picked;

static int any_node(void)
{
	if (!picked || !one_in(3))
		picked = 1 + (int)below((uint64_t)world.nodes);
	return picked;
}

/* One that runs; 0: none does. */
static int any_up(void)
{
	int n = any_node();

	for (int i = 0; i < world.nodes; i++, n = n % world.nodes + 1)
		if (world.shell[n].alive)
			return n;
	return 0;
}

/* One that believes to lead, also in vain; else one that runs. */
static int any_leader(void)
{
	int n = any_node();

	for (int i = 0; i < world.nodes; i++, n = n % world.nodes + 1)
		if (leads(n))
			return n;
	return any_up();
}

/* --- Time --- */

/* Leases trust clocks. */
static void ask_to_lead(int n)
{
	say_line(world.options.lease_reads || one_in(4) ? "timeout n%d" : "early n%d", n);
}

static void act_timeout(void)
{
	ask_to_lead(one_in(3) ? any_leader() : any_up());
}

static void act_tick(void)
{
	static const int ms[] = { 1, 5, 14, 30, 60, 90, 120, 300 };
	int for_ms = ms[below(8)];

	/* One after the other they go to the end of it: what is right of leases then is not told from what is wrong. */
	if (!world.options.lease_reads && one_in(2))
		say_line("tick * %dms", for_ms);
	else
		say_line("tick n%d %dms", any_up(), for_ms);
}

static void act_stabilize(void)
{
	perform("stabilize");
}

/* --- The network --- */

static const struct packet *any_packet(void)
{
	const struct packet *p;
	uint64_t count = 0;

	for (p = world.flight.first; p; p = p->next)
		count++;
	if (count == 0)
		return nullptr;
	count = below(count);
	for (p = world.flight.first; count--; p = p->next)
		;
	return p;
}

static void act_deliver(void)
{
	const struct packet *p = any_packet();

	if (p)
		say_line("deliver n%d>n%d%s", p->from, p->to, one_in(3) ? " 1" : "");
}

static void act_befall(void)
{
	static const char *const what[] = { "drop", "drop", "duplicate", "duplicate", "delay", "hold", "hold" };
	const struct packet *p = any_packet();
	const char *which, *does;

	if (!p)
		return;
	which = one_in(3) ? nullptr : one_in(2) ? "1" : type_text[p->m.type];
	does = what[below(7)];
	if (which)
		say_line("%s n%d>n%d %s", does, p->from, p->to, which);
	else
		say_line("%s n%d>n%d", does, p->from, p->to);
}

static void act_release(void)
{
	if (world.held.first)
		perform("release");
}

static void cut_groups(void)
{
	uint64_t sides = below(UINT64_C(1) << world.nodes);

	for (int i = 1; i <= world.nodes; i++)
		for (int j = 1; j <= world.nodes; j++)
			if ((sides >> (i - 1) & 1) != (sides >> (j - 1) & 1))
				say_line("cut n%d>n%d", i, j);
}

/* Who hears whom changes by a link, a way or a node, or falls into groups. */
static void act_cut(void)
{
	int a = any_node(), b = any_node();
	const char *verb = world.cut[a][b] ? "heal" : "cut";

	switch (below(8)) {
	case 0: case 1: case 2:
		say_line("%s n%d>n%d", verb, a, b);
		say_line("%s n%d>n%d", verb, b, a);
		break;
	case 3:
		say_line("%s n%d>n%d", verb, a, b);
		break;
	case 4:
		say_line("cut n%d>*", a);
		say_line("cut *>n%d", a);
		break;
	case 5:
		say_line("heal n%d>*", a);
		say_line("heal *>n%d", a);
		break;
	case 6:
		perform("heal");
		cut_groups();
		break;
	default:
		perform("heal");
	}
}

/* --- Nodes and disks --- */

/* All that is on its way is there, and on the disks. */
static void act_round(void)
{
	if (world.flight.first)
		perform("deliver");
	for (int n = 1; n <= world.nodes; n++)
		if (world.shell[n].alive && world.dirty[n])
			say_line("persist n%d", n);
}

static void act_persist(void)
{
	int n = any_up();

	if (n && (world.dirty[n] || world.shell[n].held.first))
		say_line("persist n%d", n);
}

static void act_crash(void)
{
	say_line("crash n%d", one_in(2) ? any_leader() : any_up());
}

static void act_restart(void)
{
	int n = any_node();

	for (int i = 0; i < world.nodes && world.shell[n].alive; i++)
		n = n % world.nodes + 1;
	say_line("restart n%d", n);
}

static void act_snapshot(void)
{
	int n = any_up();
	const struct shell *s = &world.shell[n];

	if (!n || s->applied <= s->memory.snapshot.index)
		return;
	if (one_in(4))          /* the log stays */
		say_line("snapshot n%d %d %d", n, (int)s->applied, (int)s->memory.base + 1);
	else
		say_line("snapshot n%d %d", n, (int)s->applied);
}

static void act_install(void)
{
	for (int n = 1; n <= world.nodes; n++)
		if (world.shell[n].alive && world.shell[n].loading.index) {
			say_line(one_in(12) ? "spoil n%d" : "install n%d", n);
			return;
		}
}

/* A disk is lost, and the node is back at once or later. */
static void act_wipe(void)
{
	int n = one_in(2) ? any_leader() : any_up();

	if (n && say_line("crash n%d", n) && say_line("wipe n%d", n) && one_in(2))
		say_line("restart n%d", n);
}

/* --- What is asked --- */

static void act_propose(void)
{
	int many = one_in(4) ? 2 + (int)below(20) : 1;

	if (many > 1)
		say_line("propose n%d v%d*%d", any_leader(), done.count, many);
	else
		say_line("propose n%d v%d", any_leader(), done.count);
}

static void act_read(void)
{
	say_line("read n%d", any_leader());
}

/* Who is meant may ask to lead before it hears of that. */
static void act_change(void)
{
	int leader = any_leader(), n = any_node();
	bool joins = one_in(2);

	if (!say_line(joins ? "join n%d n%d" : "leave n%d n%d", leader, n) || !one_in(3))
		return;
	for (int some = (int)below(6); some > 0; some--)
		act_deliver();
	ask_to_lead(n);
}

static void act_transfer(void)
{
	int n = any_node(), leader = any_leader();

	say_line("transfer n%d n%d", leader, n);
}

static void act_down(void)
{
	int n = any_up(), gone = any_node();

	if (n != gone)
		say_line("down n%d n%d", n, gone);
}

/* --- A walk --- */

static const struct act acts[] = {
	{ act_timeout, 20, true }, { act_stabilize, 12, false }, { act_deliver, 40, true }, { act_persist, 15, true },
	{ act_round, 15, false }, { act_tick, 6, false }, { act_befall, 8, false }, { act_release, 2, false }, { act_cut, 10, false },
	{ act_crash, 3, false }, { act_restart, 6, true }, { act_wipe, 4, false }, { act_snapshot, 6, false }, { act_install, 10, true },
	{ act_propose, 12, false }, { act_read, 5, false }, { act_change, 6, false }, { act_transfer, 3, false }, { act_down, 1, false },
	OWN_ACTS
};

enum { ACTS = sizeof(acts) / sizeof(*acts) };

static void walk(uint64_t seed)
{
	static const int times[] = { 0, 0, 1, 1, 1, 3 };
	uint64_t weight[ACTS], sum = 0, left;

	drawn = seed * UINT64_C(0xd1342543de82ef95);
	picked = 0;
	for (int i = 0; i < ACTS; i++) {
		weight[i] = (uint64_t)acts[i].weight * (uint64_t)times[below(6)];
		if (acts[i].always && !weight[i])
			weight[i] = (uint64_t)acts[i].weight;
		sum += weight[i];
	}
	walker.begin();
	for (left = 20 + below(one_in(8) ? 500 : 130); left > 0; left--) {
		uint64_t at = below(sum);
		int i = 0;

		while (at >= weight[i])
			at -= weight[i++];
		acts[i].f();
	}
	if (one_in(30))
		come_to_rest();
}

#endif
