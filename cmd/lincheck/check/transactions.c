/* Checks all transactions of a history in one checker. */
#include "cmd/lincheck/check/inside.h"

static bool keep_order(struct check *c, const struct serial *s)
{
	struct judgement *j = c->judgement;
	const uint32_t *order;

	if (!MEMORY_NEW(&j->memory, j->order, 1))
		return false;
	j->orders = 1;
	order = serial_order(s, &j->order->count);
	j->order->at = JUDGE_KEEP(c, order, j->order->count);
	return j->order->at;
}

static bool keep_contradiction(struct check *c, struct serial *s)
{
	uint64_t give_up_ns = judge_give_up_ns(c);
	struct judgement *j = c->judgement;
	struct judge_contradiction *to;
	const struct serial_step *step;
	const uint32_t *member;
	enum serial_state state;

	do
		state = serial_contradict(s, JUDGE_STEPS);
	while (state == SERIAL_AGAIN && monotonic_ns() < give_up_ns);
	if (!MEMORY_NEW(&j->memory, to, 1))
		return false;
	j->contradiction = to;
	j->contradictions = 1;
	to->level = c->options->level;
	to->any_time = history_untimed(c->history);
	to->least = state == SERIAL_NO;
	step = serial_contradiction(s, &to->steps);
	to->step = JUDGE_KEEP(c, step, to->steps);
	if (serial_at_any_time(s))
		j->weaker = JUDGE_NO;
	member = serial_members(s, &to->members);
	to->member = JUDGE_KEEP(c, member, to->members);
	return to->step && to->member;
}

/*
 * Runs the checker until it decides or time is up.  The check of a weaker level after a no has a time limit of its own.
 */
static enum judge_lack run(struct check *c, struct serial *s, bool *fits)
{
	static const enum judge_lack lack[] = {
		[SERIAL_YES] = JUDGE_NOTHING, [SERIAL_NO] = JUDGE_NOTHING, [SERIAL_AGAIN] = JUDGE_TIME,
		[SERIAL_NO_MEMORY] = JUDGE_MEMORY, [SERIAL_UNDECIDED] = JUDGE_ORDERS,
	};
	uint64_t until = c->wrong ? judge_give_up_ns(c) : UINT64_MAX;
	enum serial_state state;

	do {
		state = serial_run(s, JUDGE_STEPS);
		judge_progress(c);
	} while (state == SERIAL_AGAIN && !judge_is_late(c) && monotonic_ns() < until);
	*fits = state == SERIAL_YES;
	return lack[state];
}

/* Returns NULL if there is not enough memory to start. */
static struct serial *begin(struct check *c, enum judge_level level, bool any_time)
{
	static const enum serial_level as[] = {
		[JUDGE_STRICT] = SERIAL_SERIALIZABLE, [JUDGE_SERIALIZABLE] = SERIAL_SERIALIZABLE, [JUDGE_SNAPSHOT] = SERIAL_SNAPSHOT,
		[JUDGE_READ_COMMITTED] = SERIAL_READ_COMMITTED, [JUDGE_READ_UNCOMMITTED] = SERIAL_READ_UNCOMMITTED,
	};
	struct serial_options o = { .memory_max = c->options->memory_max, .any_time = any_time, .level = as[level] };
	size_t bytes = history_bytes(c->history);
	const struct serial_txn *txn;
	uint32_t count;

	txn = history_transactions(c->history, &count);
	if (level == JUDGE_READ_UNCOMMITTED)
		o.failed = history_failures(c->history, &o.failures);
	if (o.memory_max && o.memory_max <= bytes)
		return NULL;
	o.memory_max -= o.memory_max ? bytes : 0;
	return serial_new(txn, count, &o);
}

/* Checks one level.  Keeps the order if it is wanted, and the contradiction if this is the requested level. */
static enum judge_lack judge_level(struct check *c, enum judge_level level, bool any_time, bool *fits)
{
	struct serial *s = begin(c, level, any_time);
	enum judge_lack lack;
	bool kept = true;

	*fits = false;
	if (!s)
		return JUDGE_MEMORY;
	lack = run(c, s, fits);
	if (*fits && c->options->want_order && !c->wrong)
		kept = keep_order(c, s);
	if (!lack && !*fits && level == c->options->level && (any_time || level == JUDGE_STRICT)) {
		c->wrong = true;
		kept = keep_contradiction(c, s);
	}
	judge_count(c, serial_figures(s).steps, 0, serial_figures(s).bytes_max, false);
	serial_free(s);
	return kept ? lack : JUDGE_MEMORY;
}

/*
 * An order that respects real time is valid at the weaker levels too and is the quickest to find, so it is tried first.
 * Without invocations that is the order of the lines: a guess, which can only lead to a yes.
 */
void judge_transactions(struct check *c)
{
	struct judgement *j = c->judgement;
	uint32_t count;
	bool fits;

	history_transactions(c->history, &count);
	j->keys = 1;
	j->operations = count;
	j->level = c->options->level;
	if (j->level == JUDGE_STRICT && (j->problem_line = history_untimed(c->history))) {
		snprintf(j->problem, sizeof(j->problem), "the history has no invocations, so real time is unknown: use "
			 "--level serializable, snapshot-isolation, read-committed or read-uncommitted");
		return;
	}
	j->lack = judge_level(c, j->level, j->level >= JUDGE_READ_COMMITTED, &fits);
	if ((j->level == JUDGE_SERIALIZABLE || j->level == JUDGE_SNAPSHOT) && !fits)
		j->lack = judge_level(c, j->level, true, &fits);
	else if (c->wrong && j->level == JUDGE_STRICT && j->weaker == JUDGE_UNKNOWN && !judge_level(c, JUDGE_SERIALIZABLE, true, &fits))
		j->weaker = fits ? JUDGE_YES : JUDGE_NO;
	j->keys_unknown = j->lack != JUDGE_NOTHING;
}
