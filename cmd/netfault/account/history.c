/* history: see account.h.  Pairs the lines of a history, and counts each operation for its nodes. */
#include "cmd/netfault/account/inside.h"
#include "lib/base/utf8.h"
#include "lib/core/kit/lower_bound.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { TYPE, F, KEY, VALUE, CODE, TIME, PROCESS, NODE, ADAPTER, OLDEST, FINAL, FIELDS };
enum { NAME_BYTES = 28, TARGETS_MAX = 1 << 16 };

enum outcome { SERVED, REFUSED, FAILED };

/* When a line was written.  Without a usable time, that is only known to be between two changes of the faults. */
struct moment {
	size_t changes;                 /* that precede it */
	uint64_t earliest_ns, latest_ns;
};

struct operation {
	bool is_pending;
	bool may_change, is_final;
	unsigned effect;
	uint64_t adapter;               /* as in account_add_contact */
	size_t node;                    /* that a line names; or the number of nodes */
	uint64_t line;                  /* of its invocation */
	struct moment start;
	uint32_t target[2];             /* its kind on any key, and on its own; INDEX_NONE: none */
	struct element_request request;
};

/* The node at which an operation failed, and the weight of that failure for its targets. */
struct evidence {
	unsigned weight;                /* see struct target */
	const struct tally *node;
};

struct reader {
	struct account *account;
	uint64_t origin_ns;
	uint64_t end_ns;
	uint64_t line, offset;          /* the number of the current line, and its position */
	struct wire_value field[FIELDS];
	struct memory memory;
	struct numbering processes;
	struct operation *operation;    /* by process */
	size_t room;
};

static struct wire_text text_of(const struct wire_value *v)
{
	return v->kind == WIRE_STRING ? (struct wire_text){ v->json.p + 1, v->json.len - 2 } : wire_text_of("");
}

/* A host can be slightly ahead of the network, so a time may lie beyond the end. */
static struct moment date(const struct reader *r)
{
	const struct account *a = r->account;
	uint64_t at_ns;
	size_t changes;

	if (wire_u64(&r->field[TIME], &at_ns) && (at_ns -= r->origin_ns) / 2 <= r->end_ns)
		return (struct moment){ account_changes_until(a, at_ns), at_ns, at_ns };
	changes = LOWER_BOUND(a->change, 0, a->changes, history_bytes, r->offset + 1);
	return (struct moment){
		changes, changes ? a->change[changes - 1].at_ns : 0, changes < a->changes ? a->change[changes].at_ns : r->end_ns,
	};
}

static enum coverage_phase phase_of(const struct account *a, struct moment m)
{
	return !m.changes ? COVERAGE_BEFORE : a->change[m.changes - 1].in_force ? COVERAGE_DURING : COVERAGE_AFTER;
}

static bool follows_faults(const struct account *a, struct moment m)
{
	return m.changes >= a->changes_to_last_start && phase_of(a, m) != COVERAGE_DURING;
}

/* Returns `otherwise` if the line names no node. */
static size_t find_node(const struct reader *r, size_t otherwise)
{
	for (size_t i = 0; r->field[NODE].kind && i < r->account->nodes; i++)
		if (wire_is(&r->field[NODE], r->account->node[i].name))
			return i;
	return otherwise;
}

/* --- Counting --- */

static void count_in_tally(const struct account *a, struct tally *t, const struct operation *op, struct moment end, bool succeeded)
{
	t->attempts++;
	if (succeeded) {
		t->successes++;
		t->succeeded_before |= !end.changes;
		t->successes_after += follows_faults(a, end);
		t->succeeded_ns = end.earliest_ns;
		t->failures = 0;
	} else if (follows_faults(a, op->start) && op->start.latest_ns >= t->succeeded_ns) {
		if (!t->failures)
			t->failing_line = op->line;
		t->failing_from_ns = t->failures++ ? least(t->failing_from_ns, op->start.latest_ns) : op->start.latest_ns;
		t->failing_until_ns = later(end.earliest_ns, t->failing_from_ns);
	}
}

static struct evidence count_at_node(struct account *a, size_t node, const struct operation *op, struct moment end, enum outcome outcome)
{
	struct account_node *n = &a->node[node];
	const struct tally *t = op->effect & EFFECT_WRITE ? &n->writes : &n->reads;

	if (op->effect & EFFECT_READ)
		count_in_tally(a, &n->reads, op, end, outcome == SERVED);
	if (op->effect & EFFECT_WRITE)
		count_in_tally(a, &n->writes, op, end, outcome == SERVED);
	n->final_reads += op->is_final && outcome == SERVED && follows_faults(a, end);
	n->has_refused = outcome == REFUSED;
	if (outcome == SERVED) {
		a->server_changes += node != a->last_server;
		a->last_server = node;
	}
	if (!t->successes_after || t->failures >= DOUBT_FAILURES)
		return (struct evidence){ 0, t };
	return (struct evidence){ outcome == FAILED ? 1 : REFUSAL_WEIGHT, t };
}

static void count_alone(struct account_node *n, const struct operation *op, struct moment end)
{
	if (op->effect & EFFECT_READ)
		n->reads.alone_ns = end.earliest_ns;
	if (op->effect & EFFECT_WRITE)
		n->writes.alone_ns = end.earliest_ns;
}

/* A node that did not reply has failed, even if the client then succeeded at another one. */
static struct evidence count_at_nodes(struct account *a, const struct operation *op, struct moment end, enum outcome outcome)
{
	bool is_counted = false;
	struct evidence most = { 0, nullptr }, e;
	size_t repliers = 0, replier = 0;

	for (size_t i = 0; a->contacts.count && op->node == a->nodes && i < a->nodes; i++) {
		const bool replied = account_had_contact(a, op->adapter, i, true, op->start.earliest_ns, end.latest_ns);

		if (!replied && !account_had_contact(a, op->adapter, i, false, op->start.earliest_ns, end.latest_ns))
			continue;
		e = count_at_node(a, i, op, end, replied ? outcome : FAILED);
		most = e.weight > most.weight ? e : most;
		is_counted |= replied || outcome != SERVED;
		repliers += replied;
		replier = replied ? i : replier;
	}
	if (repliers == 1 && outcome == SERVED && follows_faults(a, end))
		count_alone(&a->node[replier], op, end);
	return is_counted ? most : count_at_node(a, a->nodes == 1 ? 0 : op->node, op, end, outcome);
}

static void count_at_target(const struct account *a, struct target *t, const struct operation *op, struct moment end, bool succeeded,
			    struct evidence e)
{
	const uint64_t successes = op->effect & EFFECT_WRITE ? a->writes : a->reads, failures = t->tally.failures;

	if (!succeeded && (!e.weight || (successes == t->successes && !t->is_lock)))
		return;
	count_in_tally(a, &t->tally, op, end, succeeded);
	t->weight = succeeded ? 0 : t->weight + e.weight * (t->tally.failures - failures);
	t->node = e.node;
	t->successes = succeeded ? 0 : successes;
}

/* Returns the number of the line's target, or INDEX_NONE if there are too many.  `key` is nullptr for all keys. */
static uint32_t find_target(struct account *a, const struct wire_value *f, const struct wire_value *key)
{
	const uint64_t hash = hash_of_value(f) + (key ? 3 * hash_of_value(key) : 0);
	uint32_t number = numbering_find(&a->targets, hash);
	struct target *t;

	if (number != INDEX_NONE || a->targets.count == TARGETS_MAX)
		return number;
	number = must_number(&a->targets, &a->memory, hash);
	MUST_RESERVE(a->target, a->target_room, a->targets.count);
	t = &a->target[number];
	*t = (struct target){ .is_lock = wire_is(f, "acquire") };
	snprintf(t->name, sizeof(t->name), "%.*s%s%.*s", (int)utf8_prefix(f->json.p, f->json.len, NAME_BYTES), f->json.p,
		 key ? " on key " : "", key ? (int)utf8_prefix(key->json.p, key->json.len, NAME_BYTES) : 0, key ? key->json.p : "");
	return number;
}

/* A missing key, a mismatch and a lock that has another owner are results that the node has read. */
static bool is_negative_result(const struct reader *r)
{
	uint64_t code;

	if (!wire_is(&r->field[TYPE], "fail"))
		return false;
	if (!wire_u64(&r->field[CODE], &code))
		return wire_is(&r->field[F], "acquire");
	return code == WIRE_NO_KEY || code == WIRE_PRECONDITION;
}

/* A read that has timed out fails too, but without a definite error. */
static bool is_refusal(const struct reader *r)
{
	uint64_t code;

	return wire_is(&r->field[TYPE], "fail") && wire_u64(&r->field[CODE], &code) && code != WIRE_TIMEOUT;
}

/* --- Lines --- */

static void invoke(const struct reader *r, struct operation *op, struct moment at)
{
	const struct wire_value *field = r->field;

	*op = (struct operation){
		.is_pending = true, .effect = effect_of(text_of(&field[F]), field[VALUE].kind ? field[VALUE].json : wire_text_of("")),
		.node = find_node(r, r->account->nodes), .line = r->line, .start = at, .is_final = field[FINAL].kind != WIRE_ABSENT,
		.request = elements_invoke(&r->account->elements, &field[F], &field[KEY], &field[VALUE]),
	};
	op->target[0] = field[F].kind ? find_target(r->account, &field[F], nullptr) : INDEX_NONE;
	op->target[1] = field[F].kind && field[KEY].kind ? find_target(r->account, &field[F], &field[KEY]) : INDEX_NONE;
	op->may_change = op->effect & EFFECT_WRITE || op->request.kind == ELEMENT_DEQUEUE;
	if (wire_u64(&field[ADAPTER], &op->adapter))
		op->adapter++;
}

static void complete(const struct reader *r, struct operation *op, struct moment at)
{
	struct account *a = r->account;
	const bool is_ok = wire_is(&r->field[TYPE], "ok"), is_negative = is_negative_result(r);
	const enum outcome outcome = is_ok || is_negative ? SERVED : is_refusal(r) ? REFUSED : FAILED;
	/* A lock that is never granted again has failed, although each reply is a result. */
	const bool succeeded = is_ok || (is_negative && !wire_is(&r->field[F], "acquire"));
	struct evidence evidence;

	op->is_pending = false;
	op->node = find_node(r, op->node);
	if (is_negative)
		op->effect = EFFECT_READ;
	evidence = count_at_nodes(a, op, at, outcome);
	a->reads += outcome == SERVED && op->effect & EFFECT_READ;
	a->writes += outcome == SERVED && op->effect & EFFECT_WRITE;
	for (size_t i = 0; i < 2 && op->target[i] != INDEX_NONE; i++)
		count_at_target(a, &a->target[op->target[i]], op, at, succeeded, evidence);
	a->changing += op->may_change && !wire_is(&r->field[TYPE], "fail");
	a->coverage->counts.unknown += op->may_change && wire_is(&r->field[TYPE], "info");
	if (!is_ok)
		return;
	a->coverage->counts.succeeded[phase_of(a, at)]++;
	a->write_before_fault |= at.changes < a->changes_to_last_start && op->effect & EFFECT_WRITE;
	elements_succeed(&a->elements, &op->request, &r->field[VALUE], &r->field[OLDEST]);
}

static struct operation *operation_of_process(struct reader *r)
{
	const struct wire_value *process = &r->field[PROCESS];
	const uint32_t known = r->processes.count, number = must_number(&r->processes, &r->memory, hash_of_value(process));

	MUST_RESERVE(r->operation, r->room, r->processes.count);
	if (number == known)
		r->operation[number].is_pending = false;
	return &r->operation[number];
}

static void read_line(struct reader *r, struct wire_text line)
{
	struct account *a = r->account;
	struct coverage_counts *counts = &a->coverage->counts;
	struct json_scan error;
	struct operation *op;
	struct moment at;
	bool is_invocation;

	r->line++;
	/* A workload's history is netfault's own. */
	if (!a->options->cluster.workload && (*line.p != '{' || !wire_alone(line.p, line.len, &error).kind))
		return;
	wire_body(WIRE_NAMES("type", "f", "key", "value", "code", "time", "process", "node", "adapter", "oldest", "final"), line,
		  r->field);
	/* The expiry of a lease is not an operation of a client. */
	if (r->field[TYPE].kind != WIRE_STRING || wire_is(&r->field[F], "expire") || wire_is(&r->field[PROCESS], "nemesis"))
		return;
	counts->histories = 1;
	is_invocation = wire_is(&r->field[TYPE], "invoke");
	if (wire_is(&r->field[F], "admin")) {
		counts->actions += is_invocation;
		counts->actions_succeeded += wire_is(&r->field[TYPE], "ok");
		if (!is_invocation && !wire_is(&r->field[TYPE], "fail"))
			elements_excuse(&a->elements);
		return;
	}
	at = date(r);
	if (a->options->virtual_time.hosts)
		recovery_add(&a->recovery, line, follows_faults(a, at));
	op = operation_of_process(r);
	/* A history may consist of completions only. */
	if (is_invocation || !op->is_pending)
		invoke(r, op, is_invocation ? at : (struct moment){ at.changes, 0, at.latest_ns });
	if (!is_invocation)
		complete(r, op, at);
}

void account_read(struct account *a, const char *path, uint64_t origin_ns, uint64_t end_ns)
{
	struct reader r = { .account = a, .origin_ns = origin_ns, .end_ns = end_ns };
	struct stat st;
	FILE *history;
	char *text = nullptr;
	size_t room = 0;

	/* Opening a FIFO would block. */
	if (stat(path, &st) || !S_ISREG(st.st_mode) || !(history = fopen(path, "re")))
		return;
	for (ssize_t len; (len = getline(&text, &room, history)) > 0; r.offset += (uint64_t)len)
		read_line(&r, (struct wire_text){ text, strcspn(text, a->options->cluster.workload ? "\n" : "\r\n") });
	for (const struct operation *op = r.operation; op < r.operation + r.processes.count; op++) {
		a->changing += op->is_pending && op->may_change;
		a->coverage->counts.unknown += op->is_pending && op->may_change;
	}
	memory_release(&r.memory);
	free(r.operation);
	free(text);
	fclose(history);
}
