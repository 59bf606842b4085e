/* loops: see loops.h */
#include "cmd/netfault/lockstep/loops.h"
#include "lib/base/cli/duration.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/lockstep/observers/spin.h"
#include "cmd/netfault/maelstrom/maelstrom.h"

#include <stdio.h>

enum {
	HOPS_MIN = 3,                   /* a message and its reply are not a loop */
	BLOCK = 1 << 13,
	SAMPLE_STEP = 127,              /* a prime, so that the samples do not follow the period of a loop */
	MESSAGES_PER_REQUEST = 8,       /* that a client's request justifies, per node */
	STREAK_MIN = 3 * BLOCK, GROWTH_MIN = 8,
	WINDOW = 1 << 19,
	SLOW_NS = 500,                  /* per message: with less, the clock hardly advances */
	MESSAGES_MAX = 1 << 22,         /* a run with a slow clock continues if it reaches --until with fewer */
	CROWDED_BYTES = 1 << 19,        /* with this backlog, a block may miss the longest chain */
	BACKLOG_BYTES = 8 << 20,
	TYPE_BYTES = 40,
};

void loops_init(struct loops *l, const struct processes *all, const struct agenda *agenda)
{
	static uint64_t window;         /* both runs of --twice need the same */

	if (!window)
		window = spin_limit(all, SPIN_LIMIT_MESSAGES, WINDOW);
	*l = (struct loops){ .all = all, .agenda = agenda, .window = window };
}

uint32_t loops_received(struct loops *l, const struct router_end *from, const struct router_end *to, struct wire_text line)
{
	static const char payload[] = ",\"data\":";

	if (!from || to->role != ROUTER_NODE)
		return 0;
	/* The acknowledgements of a long transfer do not answer anything. */
	if (l->all->run->options->virtual_time.hosts && !memmem(line.p, line.len, payload, strlen(payload)))
		return 0;
	if (from->role == ROUTER_CLIENT) {
		l->block.requests++;
		return 0;
	}
	/* A built-in service does not pass on the hops of its request. */
	return from->role == ROUTER_SERVICE ? l->last_hops + 1 : l->all->cluster->network.traffic->hops;
}

static void add_body(struct loop_streak *s, const struct wire_line *line)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;
	uint64_t hash = 0;

	for (bool more = wire_walk_object(&walk, line->body); more && wire_walk_member(&walk, &name, &value);)
		if (!wire_text_is(name, "msg_id") && !wire_text_is(name, "in_reply_to"))
			hash = fault_stream(hash, "", value.json.p, value.json.len, "", 0).key;
	for (size_t i = 0; i < s->bodies; i++)
		if (s->body[i] == hash)
			return;
	if (s->bodies < LOOPS_BODIES_MAX)
		s->body[s->bodies++] = hash;
}

static void add_name(struct loop_block *b, const struct process *p, const struct wire_line *line)
{
	static const char more[] = ", ...";
	const size_t len = strlen(b->names);
	char name[LOOPS_NAMES_BYTES];

	snprintf(name, sizeof(name), "'%.*s' from %s to %.*s", (int)least(line->type.len, TYPE_BYTES), line->type.p, p->end->name,
		 (int)line->dest.len, line->dest.p);
	if (strstr(b->names, name) || strstr(b->names, more))
		return;
	if (len + strlen(name) + 2 * sizeof(more) > sizeof(b->names))
		snprintf(b->names + len, sizeof(b->names) - len, "%s", more);
	else
		snprintf(b->names + len, sizeof(b->names) - len, "%s%s", len ? ", " : "", name);
}

static void warn_of_loop(struct loops *l)
{
	char text[SPIN_HINT_BYTES] = "";

	snprintf(text, sizeof(text), "the nodes keep answering each other, which slows virtual time: %s; "
		 "unless that is intended, ignore replies and messages that a node has already seen", l->names);
	spin_hint(SPIN_HINT_LOOP, text);
	l->has_warned = true;
}

void loops_fail(const struct loops *l, const struct process *p)
{
	struct run *run = l->all->run;
	char at[DURATION_BYTES];

	spin_lower_limit(l->all, SPIN_LIMIT_MESSAGES, least(l->window, STREAK_MIN + 2 * l->longest_streak));
	duration_write(at, run->now_ns / 1000000 * 1000000);
	if (!run->quiet)
		failure_warn(FAILURE_NODE, "", "the nodes never stop answering each other at virtual time %s: %s", at, l->names);
	if (run->options->cluster.workload)
		maelstrom_failed(run->options->cluster.workload, run->now_ns, p->end->name, "never stops answering messages");
	run_stop(run, EXIT_NO);
}

/* Judges the window that has just ended, and starts the next. */
static bool is_clock_stuck(struct loops *l)
{
	const uint64_t now_ns = l->all->run->now_ns, spent_ns = now_ns - l->streak.paced_from_ns;
	const uint64_t left_ns = later(l->agenda->until_ns, now_ns) - now_ns;
	/* Lockstep nodes are quick, so they may use long chains of any kind. */
	const bool may_end = l->streak.bodies == LOOPS_BODIES_MAX || !l->all->run->options->virtual_time.simtime;

	l->streak.paced_from_ns = now_ns;
	/* The runs that shrink a failure have a smaller window. */
	if (may_end && l->window == WINDOW && l->streak.messages < MESSAGES_MAX)
		return false;
	return spent_ns < SLOW_NS * l->window && left_ns / (MESSAGES_MAX / BLOCK) >= spent_ns / (l->window / BLOCK);
}

static void end_block(struct loops *l, const struct process *p)
{
	const size_t backlog = l->held_bytes + l->agenda->arrived.len + l->all->cluster->network.traffic->bytes;
	const bool serves_clients = (uint64_t)l->block.requests * MESSAGES_PER_REQUEST * l->all->nodes >= BLOCK;
	const uint32_t hops = l->block.hops_max;
	struct loop_streak *s = &l->streak;
	bool is_stuck, has_longer_chains, has_more_backlog;

	if (!s->first_hops || serves_clients || (hops < s->last_hops && backlog < CROWDED_BYTES)) {
		l->longest_streak = later(l->longest_streak, s->messages);
		*s = (struct loop_streak){
			.paced_from_ns = l->all->run->now_ns, .first_backlog = backlog, .first_hops = hops, .last_hops = hops,
		};
		return;
	}
	s->messages += BLOCK;
	s->last_hops = hops;
	is_stuck = s->messages % l->window == 0 && is_clock_stuck(l);
	has_longer_chains = hops >= s->first_hops + later(s->first_hops / 2, GROWTH_MIN);
	has_more_backlog = hops > s->first_hops && backlog >= later(2 * s->first_backlog, BACKLOG_BYTES);
	if (s->messages < STREAK_MIN || !(has_longer_chains || has_more_backlog))
		return;
	memcpy(l->names, l->block.names, sizeof(l->names));
	if (!l->has_warned)
		warn_of_loop(l);
	if (is_stuck)
		loops_fail(l, p);
}

void loops_sent(struct loops *l, const struct process *p, struct wire_text line, uint32_t hops)
{
	struct loop_block *b = &l->block;
	struct wire_line sample;

	l->last_hops = hops;
	if (hops < HOPS_MIN || p->run->over)
		return;
	if (hops > b->hops_max)
		b->hops_max = hops;
	if (++b->messages % SAMPLE_STEP == 0 && l->streak.messages && !message_parse(&sample, line.p, line.len)) {
		add_name(b, p, &sample);
		add_body(&l->streak, &sample);
	}
	if (b->messages < BLOCK)
		return;
	end_block(l, p);
	*b = (struct loop_block){};
}
