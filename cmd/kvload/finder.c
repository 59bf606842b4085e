/* finder: see finder.h */
#include "cmd/kvload/inside.h"

#include <stdio.h>
#include <string.h>

enum {
	ROUND_MS = 250,                 /* between rounds of probes */
	STAY_MS = 100,                  /* errors do not replace a node sooner, because an election affects all nodes */
	TIMEOUTS_MAX = 10,              /* after so many fruitless searches, assume that the server ignores the probes */
};

/* --- Sending --- */

void finder_send(struct load *l, const char *dest, const char *type, uint64_t msg_id)
{
	operation_put_src(l, l->finder);
	buf_puts(&l->out, "\",\"dest\":");
	wire_put_string(&l->out, dest, strlen(dest));
	buf_printf(&l->out, ",\"body\":{\"type\":\"%s\",\"msg_id\":%ju", type, (uintmax_t)msg_id);
	if (!strcmp(type, "read")) {
		buf_puts(&l->out, ",\"stale\":true,\"stamp\":true,\"key\":");
		workload_put_first_key(l->workload, &l->out);
	}
	buf_puts(&l->out, "}}\n");
}

static void send_probe(struct load *l, const char *dest, uint64_t round, enum finder_step step)
{
	finder_send(l, dest, step == FINDER_READ ? "read" : "status", FINDER_STEPS * (round - 1) + step);
}

/* Probes the voters except `skip`, or that node if there is no other.  False: the status names no voter. */
static bool probe_voters(struct load *l, const struct wire_line *status, uint64_t round, const char *skip)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value voters, voter;
	struct wire_walk walk;
	size_t count = 0, sent = 0;

	wire_line_body(WIRE_NAMES("voters"), status, &voters);
	if (!voters.kind || !wire_walk_init(&walk, voters.json))
		return false;
	while (wire_walk_next(&walk, &voter)) {
		count++;
		if (!wire_string(&voter, name, WIRE_NAME_BYTES_MAX) || !strcmp(name, skip))
			continue;
		send_probe(l, name, round, FINDER_NAMED);
		sent++;
	}
	if (count && !sent)
		send_probe(l, skip, round, FINDER_NAMED);
	return count;
}

/* --- Searches --- */

static void start_search(struct load *l, bool holding)
{
	struct finder *f = &l->probes;

	f->holding |= holding;
	if (f->searching)
		return;
	f->searching = true;
	f->undecided = false;
	f->first_round = f->round + 1;
	f->again_ns = l->now;
	f->until_ns = l->now + l->options->timeout_ns / 2;
}

static void end_search(struct finder *f)
{
	f->searching = f->holding = false;
}

void finder_init(struct load *l)
{
	const struct load_options *o = l->options;

	/* In virtual time the network is netfault, and probes would change the run of a seed. */
	l->probes.enabled = !o->lockstep && !o->exec && o->node_count == 1 && !strcmp(o->nodes[0], "*");
	if (l->probes.enabled)
		start_search(l, true);
}

void finder_turn(struct load *l)
{
	struct finder *f = &l->probes;

	if (f->searching && l->now >= f->until_ns) {
		end_search(f);
		f->undecided = !*f->node && (f->broadcast || ++f->timeouts <= TIMEOUTS_MAX);
	}
	if (!f->searching || l->now < f->again_ns)
		return;
	f->again_ns = l->now + ROUND_MS * LOAD_MS;
	send_probe(l, "*", ++f->round, FINDER_READ);
}

void finder_resume(struct load *l, const struct answer *a)
{
	if (l->probes.undecided && a->code != WIRE_UNAVAILABLE)
		start_search(l, l->probes.broadcast);
}

void finder_doubt(struct load *l, const struct client *c, bool silent)
{
	struct finder *f = &l->probes;

	/* A request that is older than the choice went to another node. */
	if (*f->node && c->asked_ns >= f->chosen_ns && (silent || l->now >= f->chosen_ns + STAY_MS * LOAD_MS))
		start_search(l, silent);
}

/* --- Replies --- */

/* Returns true for the first reply to a probe for "*".  A reply from a second node proves a broadcast network. */
static bool is_first(struct load *l, uint64_t round, enum finder_step step, const char *src)
{
	struct finder *f = &l->probes;
	struct finder_reply *first = &f->first[step];

	if (round > first->round) {
		first->round = round;
		snprintf(first->src, sizeof(first->src), "%s", src);
		return true;
	}
	if (round == first->round && !f->broadcast && strcmp(first->src, src) != 0) {
		f->broadcast = true;
		start_search(l, true);
	}
	return false;
}

static void choose(struct load *l, const char *node)
{
	struct finder *f = &l->probes;

	snprintf(f->node, sizeof(f->node), "%s", node);
	f->chosen_ns = l->now;
	operation_set_dest(l->dest, node, strlen(node));
}

static void take_read(struct load *l, const struct wire_line *reply, uint64_t round, const char *src)
{
	struct finder *f = &l->probes;
	struct wire_value stamp;

	wire_line_body(WIRE_NAMES("stamp"), reply, &stamp);
	if (stamp.kind) {
		send_probe(l, "*", round, FINDER_STATUS);
		return;
	}
	if (f->broadcast)
		choose(l, src);
	end_search(f);
}

void finder_take(struct load *l, const struct answer *a, const char *line, size_t len)
{
	struct finder *f = &l->probes;
	uint64_t round = a->msg_id / FINDER_STEPS + 1;
	enum finder_step step = (enum finder_step)(a->msg_id % FINDER_STEPS);
	char src[WIRE_NAME_BYTES_MAX + 1];
	struct wire_line reply;
	bool first;

	if (round > f->round || a->code == WIRE_UNAVAILABLE || wire_parse(&reply, line, len))
		return;
	snprintf(src, sizeof(src), "%.*s", (int)reply.src.len, reply.src.p);
	first = step != FINDER_NAMED && is_first(l, round, step, src);
	if (!f->searching || round < f->first_round)
		return;
	if (step == FINDER_READ) {
		if (first)
			take_read(l, &reply, round, src);
	} else if (a->code != ANSWER_OK) {
		end_search(f);
	} else if (step == FINDER_STATUS) {
		if (round > f->named_round && probe_voters(l, &reply, round, *f->node ? f->node : src))
			f->named_round = round;
	} else if (f->broadcast) {
		choose(l, src);
		end_search(f);
	} else if (round == f->first[FINDER_STATUS].round) {
		end_search(f);          /* is_first cannot have noticed a second reply in an older round */
	}
}
