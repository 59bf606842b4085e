/*
 * leases: their time, as a runtime counts it: who leads says so in the log, then gives each its full time anew, and ends those whose time
 * is over by a command.
 */
#include "tests/node/sim/world.h"

enum { LOOK_MS = 50 };

static void look_later(int n)
{
	world_at(world.now_ns + LOOK_MS * MS, LEASES_ARE_DUE, n, world.node[n].life, nullptr);
}

void leases_start(int n)
{
	world.node[n].leases.asked = world.node[n].leases.counts = 0;
	look_later(n);
}

/* Entries of earlier leaders that end leases may still be chosen; behind this one they end none. */
static void begin(int n)
{
	static const char text[] = "{\"type\":\"expire\"}";
	struct node *node = &world.node[n];

	if (node->leases.asked != node->led && machine_command(n, text, sizeof(text) - 1))
		node->leases.asked = node->led;
}

void leases_applied(int n)
{
	struct node *node = &world.node[n];

	if (!node->led || node->leases.counts == node->led || node->leases.asked != node->led)
		return;
	node->leases.counts = node->led;
	kv_leases_begin(node->kv, world_clock(n));
}

void leases_event(int n)
{
	struct node *node = &world.node[n];
	struct buf command = {};
	uint64_t next_ns;

	look_later(n);
	if (node->paused || !node->led)
		return;
	if (node->leases.counts != node->led) {
		if (kv_leases(node->kv))
			begin(n);
		return;
	}
	while (kv_lease_over(node->kv, world_clock(n), &command, &next_ns)) {
		machine_command(n, command.at, command.len);
		buf_clear(&command, 256);
	}
	buf_release(&command);
	/* Or a runtime that wakes then would wake for ever. */
	holds(next_ns > world_clock(n), "the next end of a lease is to come");
}
