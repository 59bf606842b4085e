/*
 * locks: a client takes a lock, holds it as long as it thinks, and gives it back.
 *
 *     lease {lock} --> has it ----------------------------------> release --> it is over
 *                  \-> stands in the queue --> watch --> event -/
 *
 * To ask for a lease again does no harm: the answer is what is so.  Who gives up says nothing, and its lease ends by itself.
 */
#include "lib/kvload/inside.h"

#include <assert.h>

enum { TTL_MIN_MS = 100 };

/* As long as an operation may take: who waits keeps its place, but for the moments in which that ends late. */
static uint64_t ttl_ms(const struct load *l)
{
	uint64_t ms = l->options->timeout_ns / LOAD_MS;

	return ms > TTL_MIN_MS ? ms : TTL_MIN_MS;
}

void lock_put(struct load *l, uint32_t i)
{
	static const char *const type[] = { "lease", "watch", "release" };
	const struct client *c = &l->client[i];

	assert(c->op.stage <= LOCK_HELD);
	buf_printf(&l->out, "\"type\":\"%s\",\"msg_id\":%ju,\"%s\":", type[c->op.stage], (uintmax_t)c->msg_id,
		   c->op.stage == LOCK_QUEUED ? "value" : "lease");
	operation_put_id(l, i, c->lease);
	if (c->op.stage == LOCK_HELD)
		return;
	buf_puts(&l->out, c->op.stage == LOCK_ASKED ? ",\"lock\":" : ",\"key\":");
	workload_put_lock(l->workload, &c->op, &l->out);
	if (c->op.stage == LOCK_ASKED)
		buf_printf(&l->out, ",\"ttl\":%ju", (uintmax_t)ttl_ms(l));
	else
		buf_printf(&l->out, ",\"from\":%ju,\"for\":%ju", (uintmax_t)c->op.from, (uintmax_t)ttl_ms(l));
}

/* --- It has the lock --- */

/* Nobody answers this: it has no number. */
static void end_watch(struct load *l, uint32_t i)
{
	operation_address(l, i, l->client[i].dest);
	buf_printf(&l->out, "\"type\":\"unwatch\",\"watch\":%ju}}\n", (uintmax_t)l->client[i].msg_id);
}

static void give_back(struct load *l, uint32_t i)
{
	struct client *c = &l->client[i];

	c->seq += l->options->sessions;
	if (l->options->transcript)
		transcript_invoke(l->options->transcript, l->workload, &c->op, c->process, l->now);
	operation_ask(l, i);
}

/* From now on its lease may end without it: see faultline-models(7). */
static void begin_witness(struct load *l, struct client *c)
{
	c->op.stage = LOCK_EXPIRED;
	if (l->options->transcript)
		transcript_invoke(l->options->transcript, l->workload, &c->op, c->witness, l->now);
	c->op.stage = LOCK_HELD;
}

static void take(struct load *l, uint32_t i, uint64_t token)
{
	struct client *c = &l->client[i];
	struct buf text = { 0 };

	c->op.to = token;
	buf_u64(&text, token);
	operation_tell(l, c, HISTORY_LINE_OK, &(struct answer){ .code = ANSWER_OK, .read = { text.at, text.len } });
	buf_release(&text);
	if (c->op.stage == LOCK_QUEUED)
		end_watch(l, i);
	begin_witness(l, c);
	c->open = false;
	c->again = 0;
	c->held_ns = l->now;
	if (!l->options->think_ns) {
		give_back(l, i);
		return;
	}
	l->holders++;
	client_think(l, i);
}

void lock_release(struct load *l, uint32_t i)
{
	l->holders--;
	/* What it thought is no time that the store took. */
	l->client[i].began_ns += l->now - l->client[i].held_ns;
	give_back(l, i);
}

/* --- Answers --- */

/* Its lease is in the queue, and gets the lock in its turn, whether or not anybody waits for it. */
static void queue(struct load *l, uint32_t i, uint64_t index)
{
	struct client *c = &l->client[i];

	c->op.stage = LOCK_QUEUED;
	c->op.from = index;
	c->open = true;
	operation_ask(l, i);
}

bool lock_answer(struct load *l, uint32_t i, struct answer *a)
{
	struct client *c = &l->client[i];

	if (c->op.stage == LOCK_HELD)
		return false;
	if (a->code != ANSWER_OK) {
		if (c->op.stage == LOCK_QUEUED)         /* nobody watches: it asks again how things are */
			a->code = WIRE_UNAVAILABLE;
		return false;
	}
	if (a->token)
		take(l, i, a->token);
	else if (c->op.stage == LOCK_ASKED && a->index)
		queue(l, i, a->index);
	return true;
}

void lock_again(struct client *c)
{
	if (c->op.kind == WORKLOAD_LOCK && c->op.stage == LOCK_QUEUED)
		c->op.stage = LOCK_ASKED;
}

void lock_end(struct load *l, uint32_t i, enum history_line_type type)
{
	static const struct answer nothing = { .code = ANSWER_OK };
	struct client *c = &l->client[i];

	if (c->op.stage != LOCK_HELD)
		return;
	c->op.stage = LOCK_EXPIRED;
	if (type == HISTORY_LINE_INFO)
		c->witness = l->processes++;
	else if (l->options->transcript)
		transcript_end(l->options->transcript, l->workload, &c->op, c->witness,
			       type == HISTORY_LINE_OK ? HISTORY_LINE_FAIL : HISTORY_LINE_OK, &nothing, l->now);
	c->op.stage = LOCK_ASKED;
}
