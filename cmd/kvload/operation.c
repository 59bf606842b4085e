/*
 * operation: how operations begin, are asked for, and end.
 *
 * Invariant: an operation that is told as failed is one of which no request may have happened, nor may yet.
 */
#include "cmd/kvload/inside.h"
#include "cmd/kvload/series.h"
#include "lib/base/clock.h"
#include "lib/core/kit/heap.h"

#include <stdio.h>

enum { STATUS_EVERY_MS = 10 };

/* --- The leader --- */

static void ask_leader(struct load *l)
{
	struct client *c = l->finder;

	if (l->options->node_count || c->state == CLIENT_ASKING ||
	    (c->msg_id && l->now < c->asked_ns + STATUS_EVERY_MS * LOAD_MS))
		return;
	c->msg_id++;
	operation_put_src(l, c);
	buf_printf(&l->out, "\",\"dest\":\"*\",\"body\":{\"type\":\"status\",\"msg_id\":%ju}}\n", (uintmax_t)c->msg_id);
	client_move(l, c, CLIENT_ASKING);
}

static void take_leader(struct load *l, const char *line, size_t len)
{
	char leader[WIRE_NAME_BYTES_MAX + 1];
	size_t n = answer_leader(line, len, leader);

	client_move(l, l->finder, CLIENT_THINKING);
	if (!n)
		return;
	operation_set_dest(l->dest, leader, n);
	l->dests = 1;
}

/* --- Pauses --- */

static bool wakes_before(const void *context, const void *left, const void *right)
{
	const struct client *a = *(struct client *const *)left, *b = *(struct client *const *)right;

	(void)context;
	return a->asked_ns < b->asked_ns || (a->asked_ns == b->asked_ns && a < b);
}

static const struct heap_order by_waking = { .size = sizeof(struct client *), .before = wakes_before };

void client_think(struct load *l, struct client *c, uint64_t mean_ns)
{
	client_move(l, c, CLIENT_THINKING);
	c->asked_ns += workload_below(&l->draws, 2 * mean_ns + 1);
	heap_put(&by_waking, NULL, l->thinking, l->thinkers + 1, l->thinkers, &c);
	l->thinkers++;
}

/* --- The beginning --- */

bool operation_over(const struct load *l)
{
	const struct load_options *o = l->options;

	if (load_stopped || l->over || (o->ops && l->begun >= o->ops))
		return true;
	if (!o->rate)
		return l->now >= l->end_ns;
	/* What has arrived in time is begun later, but not for ever. */
	return l->arrival.next_ns >= l->end_ns ||
	       (l->end_ns != LOAD_NEVER && l->now >= l->end_ns + (o->exec ? 0 : o->timeout_ns));
}

/* When the next operation is begun, if that is now: the time that its own counts from. */
static bool may_begin(struct load *l, uint64_t *began_ns)
{
	if (operation_over(l) || l->probes.holding)
		return false;
	*began_ns = l->now;
	if (!l->options->rate)
		return true;
	*began_ns = l->arrival.next_ns;
	if (*began_ns > l->now)
		return false;
	arrival_advance(&l->arrival);
	return true;
}

static void note_first(struct load *l, const struct client *c)
{
	snprintf(l->result->first_src, sizeof(l->result->first_src), "%s%d", l->prefix, (int)(c - l->client));
	l->result->first_s = ((double)l->now - (double)l->measure_ns) / 1e9;
}

void operation_start(struct load *l, struct client *c)
{
	c->open = false;
	c->again = 0;
	leftovers_start(&l->leftovers, &c->op);
	operation_tell(l, &c->op, c->process, HISTORY_LINE_INVOKE, NULL);
	(l->options->exec ? adapter_ask : operation_ask)(l, c);
}

static void start_new(struct load *l, struct client *c)
{
	c->lease += c->op.kind == WORKLOAD_LOCK;
	if (has_session(l, c))
		c->seq++;
	operation_start(l, c);
}

void operation_start_unmeasured(struct load *l, struct client *c)
{
	l->thinkers = 0;
	c->measured = false;
	c->began_ns = l->now;
	c->op.phase = l->phase;
	if (l->lanes)
		operation_note_node(c, l->dest[c->dest].node);
	start_new(l, c);
}

static void note_keys(uint8_t *used, const struct op *op)
{
	if (!workload_is_txn(op->kind))
		used[op->key / 8] |= 1 << op->key % 8;
	for (uint32_t i = 0; workload_is_txn(op->kind) && i < op->micros; i++)
		used[op->micro[i].key / 8] |= 1 << op->micro[i].key % 8;
}

static bool begin(struct load *l, struct client *c)
{
	if (!may_begin(l, &c->began_ns))
		return false;
	if (c->op.stage != LOCK_IN_DOUBT)
		workload_draw(l->workload, &c->op);
	if (c->op.kind == WORKLOAD_POLL)
		cursors_aim(l->cursors, &c->op);
	c->measured = c->began_ns >= l->measure_ns;
	if (l->used_keys)
		note_keys(l->used_keys, &c->op);
	l->begun += c->measured;
	if (!*l->result->first_src)
		note_first(l, c);
	start_new(l, c);
	return true;
}

static void begin_idle(struct load *l)
{
	struct client *c;

	while (l->thinkers && l->now >= l->thinking[0]->asked_ns) {
		c = l->thinking[0];
		heap_remove(&by_waking, NULL, l->thinking, l->thinkers--, 0);
		client_move(l, c, CLIENT_IDLE);
		if (c->op.stage == LOCK_HELD)
			lock_release(l, c);
	}
	while ((c = LINKED_FIRST(&l->list[CLIENT_IDLE], struct client, link)) && begin(l, c))
		;
}

/* --- The end --- */

/* An answer that tells what the store has. */
static void record(struct load *l, const struct client *c)
{
	struct load_result *r = l->result;
	uint64_t gap = l->now - (l->last_answer_ns > l->measure_ns ? l->last_answer_ns : l->measure_ns);

	r->ops++;
	histogram_add(&r->latency_ns[c->op.kind], l->now - c->began_ns);
	r->seconds_ns = l->now - l->measure_ns;
	if (gap > r->gap_ns && l->now < l->end_ns)
		r->gap_ns = gap;
	series_add(l->options->series, l->now, l->now - c->began_ns);
}

static void record_trouble(struct load *l, const struct client *c, bool unknown)
{
	if (!c->measured)
		return;
	l->result->unknown += unknown;
	l->result->failed += !unknown;
	series_add_error(l->options->series, l->now);
}

/*
 * The client goes on, after an operation of unknown outcome as another process, and after one that did not use up its
 * place in the session in another session.
 */
static void go_on(struct load *l, struct client *c)
{
	if (!l->options->think_ns) {
		client_move(l, c, CLIENT_IDLE);
		begin(l, c);
		return;
	}
	client_think(l, c, l->options->think_ns);
}

void operation_tell(struct load *l, const struct op *op, uint64_t process, enum history_line_type type,
		    const struct answer *a)
{
	if (l->options->transcript && op->stage != LOCK_IN_DOUBT)
		transcript_add(l->options->transcript, l->workload, op, process, type, a, l->now);
}

static bool is_register_write(const struct op *op)
{
	return op->phase == PHASE_LOAD && (op->kind == WORKLOAD_WRITE || op->kind == WORKLOAD_CAS);
}

static void end_answered(struct load *l, struct client *c, const struct answer *a)
{
	enum history_line_type type = a->code == ANSWER_OK ? HISTORY_LINE_OK : HISTORY_LINE_FAIL;

	/* That a lease had ended is told by the lease: this code would say that nobody has the lock. */
	operation_tell(l, &c->op, c->process, type, c->op.kind == WORKLOAD_LOCK ? NULL : a);
	if (c->op.kind == WORKLOAD_LOCK)
		lock_end(l, c, type);
	leftovers_check(&l->leftovers, &c->op, a);
	if (a->code == ANSWER_OK)
		workload_done(l->workload, &c->op);
	if (c->measured)
		record(l, c);
	l->last_answer_ns = l->now;
	if (a->code == ANSWER_OK && is_register_write(&c->op))
		l->failed_writes = 0;
	if (c->op.kind != WORKLOAD_ADMIN)
		c->failing = c->op.phase == PHASE_PROBE && a->code != ANSWER_OK && c->op.kind != WORKLOAD_CAS;
	go_on(l, c);
}

/* Without an answer of the store: as failed, if nothing of it may happen. */
static void end_without(struct load *l, struct client *c, int code)
{
	operation_tell(l, &c->op, c->process, c->open ? HISTORY_LINE_INFO : HISTORY_LINE_FAIL,
		       &(struct answer){ .code = code });
	if (c->op.kind == WORKLOAD_LOCK)
		lock_end(l, c, HISTORY_LINE_INFO);
	record_trouble(l, c, c->open);
	c->failing |= c->op.kind != WORKLOAD_ADMIN;
	if (is_register_write(&c->op)) {
		l->failed_writes++;
		l->failed_key = c->op.key;
	}
	if (c->open) {
		workload_lost(l->workload, &c->op);
		c->process = l->processes++;
	}
	if (has_session(l, c)) {
		c->session++;
		c->seq = 0;
	}
	go_on(l, c);
}

/* --- Answers --- */

static bool leaves_open(int code)
{
	return code == WIRE_TIMEOUT || code == WIRE_CRASH || code >= LOAD_CODES - 1;
}

/* The first request has not brought the answer: from now on it counts how long the operation may take. */
static void note_until(const struct load *l, struct client *c)
{
	if (!c->again && c->state == CLIENT_ASKING)
		c->until_ns = c->asked_ns + l->options->timeout_ns;
}

/* Not where the next answer, if it takes as long as this one, would come too late: so far nothing has happened, and that is known. */
static void retry(struct load *l, struct client *c)
{
	note_until(l, c);
	if (!c->open && l->now + (l->now - c->asked_ns) > c->until_ns) {
		end_without(l, c, WIRE_UNAVAILABLE);
		return;
	}
	client_move(l, c, CLIENT_RETRYING);
	ask_leader(l);
	finder_doubt(l, c, false);
}

static bool is_final(int code)
{
	return code == ANSWER_OK || code == WIRE_NO_KEY || code == WIRE_PRECONDITION;
}

void operation_take_code(struct load *l, struct client *c, const struct answer *a)
{
	int code = a->code;

	if (code != ANSWER_OK && c->measured)
		l->result->error[code < LOAD_CODES ? code : LOAD_CODES - 1]++;
	if (is_final(code)) {
		end_answered(l, c, a);
		return;
	}
	c->open |= leaves_open(code);
	if (code == WIRE_UNAVAILABLE || (l->options->sessions && leaves_open(code)))
		retry(l, c);
	else
		end_without(l, c, code);
}

/* With sessions all requests of an operation are the same one: whichever has an answer that ends it. */
static bool is_answer(const struct load *l, const struct client *c, const struct answer *a)
{
	if (c->state == CLIENT_ASKING && a->msg_id == c->msg_id)
		return true;
	return l->options->sessions && (c->state == CLIENT_ASKING || c->state == CLIENT_RETRYING) && is_final(a->code) &&
	       a->msg_id + c->again >= c->msg_id && a->msg_id <= c->msg_id;
}

/* A request tests the node that it names, even if another one replies for that node.  But `dest` may be empty, or a group. */
static bool is_chosen_by_network(const char *dest, const char *src)
{
	const size_t len = strlen(dest);

	return len ? !strncmp(src, dest, len) && src[len] == '.' : strcmp(src, "net") != 0;
}

void operation_answer(struct load *l, const char *line, size_t len)
{
	struct answer a;
	struct client *c;
	bool reads, wanted = l->options->transcript || l->members || l->options->workload.weight[WORKLOAD_LOCK];

	if (!answer_read(&a, line, len, l->prefix, l->prefix_len, wanted) || a.client > l->options->clients)
		return;
	c = &l->client[a.client];
	if (c == l->finder && l->members) {
		members_take(l, &a, line, len);
		return;
	}
	if (c == l->finder && l->probes.enabled) {
		finder_take(l, &a, line, len);
		return;
	}
	finder_resume(l, &a);
	if (!is_answer(l, c, &a))
		return;                 /* it came too late, or twice */
	if (c == l->finder) {
		take_leader(l, line, len);
		return;
	}
	if (l->options->transcript && is_chosen_by_network(c->node, a.src))
		operation_note_node(c, a.src);
	/* It may have happened; what it has read we are not told. */
	reads = c->op.kind == WORKLOAD_READ || workload_is_txn(c->op.kind);
	if (l->options->transcript && reads && a.code == ANSWER_OK && !a.read.p)
		a.code = WIRE_CRASH;
	if (!reads)
		a.read = (struct wire_text){ NULL, 0 };
	if (c->op.kind != WORKLOAD_LOCK || !lock_answer(l, c, &a))
		operation_take_code(l, c, &a);
}

/* --- Time --- */

static uint64_t patience_ns(const struct load *l)
{
	const struct load_options *o = l->options;

	return o->sessions && o->resend_ns < o->timeout_ns ? o->resend_ns : o->timeout_ns;
}

static void send_again(struct load *l, struct client *c)
{
	l->result->retries += c->measured;
	c->again++;
	if (c->op.stage == LOCK_QUEUED)
		c->op.stage = LOCK_ASKED;       /* the reply to a lease request reports the current state */
	operation_ask(l, c);
}

static void give_up_late(struct load *l)
{
	struct client *c;

	while ((c = LINKED_FIRST(&l->list[CLIENT_ASKING], struct client, link)) && l->now >= c->asked_ns + patience_ns(l)) {
		if (c == l->finder) {
			client_move(l, c, CLIENT_THINKING);
			continue;
		}
		adapter_stop(c, false);
		l->failure = "timed out";
		c->open = true;
		note_until(l, c);
		finder_doubt(l, c, true);
		if (l->options->sessions && l->now < c->until_ns && !load_stopped) {
			send_again(l, c);
		} else {
			l->result->unanswered += c->measured;
			end_without(l, c, ANSWER_OK);
		}
		ask_leader(l);
	}
}

static void ask_again(struct load *l)
{
	struct client *c;

	while ((c = LINKED_FIRST(&l->list[CLIENT_RETRYING], struct client, link)) && l->now >= c->asked_ns + l->options->retry_ns) {
		if (load_stopped || l->now >= c->until_ns || ((l->over || l->now >= l->end_ns) && !c->open))
			end_without(l, c, WIRE_UNAVAILABLE);
		else
			send_again(l, c);
	}
}

void operation_turn(struct load *l)
{
	give_up_late(l);
	ask_again(l);
	if (!l->dests)
		ask_leader(l);
	if (l->began)
		begin_idle(l);
}

void operation_give_up(struct load *l, struct client *c)
{
	if (!client_is_busy(c))
		return;
	adapter_stop(c, false);
	c->open |= c->state == CLIENT_ASKING;
	end_without(l, c, c->open ? ANSWER_OK : WIRE_UNAVAILABLE);
}

void operation_abandon(struct load *l)
{
	for (const struct client *c = l->client; c < l->finder; c++) {
		if (c->state == CLIENT_ASKING)
			operation_tell(l, &c->op, c->process, HISTORY_LINE_INFO, NULL);
		if (c->state == CLIENT_RETRYING)
			operation_tell(l, &c->op, c->process, c->open ? HISTORY_LINE_INFO : HISTORY_LINE_FAIL,
				       &(struct answer){ .code = c->open ? ANSWER_OK : WIRE_UNAVAILABLE });
	}
}

static uint64_t list_due(const struct load *l, enum client_state state, uint64_t wait_ns)
{
	const struct client *oldest = LINKED_FIRST(&l->list[state], struct client, link);

	return oldest ? oldest->asked_ns + wait_ns : LOAD_NEVER;
}

uint64_t operation_due(const struct load *l)
{
	uint64_t due = earlier(list_due(l, CLIENT_ASKING, patience_ns(l)),
			       list_due(l, CLIENT_RETRYING, l->options->retry_ns));

	if (!l->dests || l->probes.searching)
		due = earlier(due, l->now + STATUS_EVERY_MS * LOAD_MS);
	if (l->thinkers && (l->holders || !operation_over(l)))
		due = earlier(due, l->thinking[0]->asked_ns);
	if (!l->began || operation_over(l) || l->probes.holding)
		return due;
	if (l->options->rate && l->list[CLIENT_IDLE].first)
		due = earlier(due, l->arrival.next_ns);
	return earlier(due, l->end_ns + (l->options->rate && l->end_ns != LOAD_NEVER ? l->options->timeout_ns : 0));
}
