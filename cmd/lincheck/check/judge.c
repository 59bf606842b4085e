/*
 * judge: keys are taken one after the other by as many threads as are wanted, each with a checker of its own.
 *
 * Invariant: keys are taken in the order of `turn`, and once one is found wrong none behind it is begun (unless all are wanted):
 * so the first in that order which is wrong is found, whichever thread is the fastest.
 */
#include "cmd/lincheck/check/inside.h"
#include "lib/core/kit/sort.h"
#include "lib/core/lin/validate.h"
#include "cmd/lincheck/report/kind.h"
#include "cmd/lincheck/check/objects.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { CONTRADICT_S = 30 };             /* for the least contradiction, where no deadline says otherwise */

/* --- One checker --- */

bool judge_is_late(const struct check *c)
{
	return c->options->deadline_ns && monotonic_ns() >= c->options->deadline_ns;
}

/* True if a key of an earlier turn was found wrong, and later keys are not wanted. */
static bool is_off(struct check *c, uint32_t turn)
{
	return !c->options->all && atomic_load(&c->first_wrong) < turn;
}

bool judge_must_stop(struct check *c, uint32_t turn)
{
	judge_progress(c);
	return judge_is_late(c) || is_off(c, turn);
}

uint64_t judge_give_up_ns(const struct check *c)
{
	uint64_t until = monotonic_ns() + CONTRADICT_S * NS_PER_S, deadline = c->options->deadline_ns;

	return deadline && deadline < until ? deadline : until;
}

void *judge_keep(struct check *c, const void *from, uint32_t *count, size_t size)
{
	void *to;

	pthread_mutex_lock(&c->lock);
	to = memory_resize(&c->judgement->memory, NULL, *count, size);
	pthread_mutex_unlock(&c->lock);
	if (!to)
		*count = 0;
	return *count ? memcpy(to, from, *count * size) : to;
}

void judge_refuse(struct check *c, const char *problem, uint64_t line)
{
	struct judgement *j = c->judgement;

	pthread_mutex_lock(&c->lock);
	if (!*j->problem || line < j->problem_line) {
		snprintf(j->problem, sizeof(j->problem), "%s", problem);
		j->problem_line = line;
	}
	pthread_mutex_unlock(&c->lock);
}

/* Keeps the reason that counting found, if any.  Without memory for it, the members alone explain the contradiction. */
static void keep_count(struct check *c, const struct lin *lin, struct judge_contradiction *to)
{
	struct lin_count n;

	/* If no operation can have made the change, there is nothing to count. */
	if (!lin_count_reason(lin, &n) || !(n.able_count + n.held_count))
		return;
	n.value = JUDGE_KEEP(c, n.value, n.values);
	n.shown = JUDGE_KEEP(c, n.shown, n.shown_count);
	n.able = JUDGE_KEEP(c, n.able, n.able_count);
	n.held = JUDGE_KEEP(c, n.held, n.held_count);
	if (n.value && n.shown && n.able && n.held)
		to->count = n;
}

/* Until it is the least, or time is up. */
static void contradict_key(struct check *c, struct lin *lin, struct judge_contradiction *to)
{
	uint64_t give_up_ns = judge_give_up_ns(c);
	enum lin_state state;
	const uint32_t *member;

	do
		state = lin_contradict(lin, JUDGE_STEPS);
	while (state == LIN_AGAIN && monotonic_ns() < give_up_ns);
	to->least = state == LIN_NO;
	to->any_time = lin_figures(lin).unique;
	member = lin_contradiction(lin, &to->members);
	to->member = JUDGE_KEEP(c, member, to->members);
	keep_count(c, lin, to);
}

bool judge_share(const struct check *c, size_t *bytes)
{
	size_t max = c->options->memory_max, used = history_bytes(c->history) + atomic_load(&c->order_bytes);

	*bytes = 0;
	if (!max)
		return true;
	if (used >= max)
		return false;
	*bytes = (max - used) / c->jobs;
	return *bytes > 0;
}

void judge_count(struct check *c, uint64_t steps, uint64_t configurations_max, size_t bytes_max, bool by_values)
{
	struct judge_figures *all = &c->judgement->figures;

	pthread_mutex_lock(&c->lock);
	all->steps += steps;
	all->unique += by_values;
	all->searched += !by_values;
	if (configurations_max > all->configurations_max)
		all->configurations_max = configurations_max;
	if (bytes_max > c->checker_bytes_max)
		c->checker_bytes_max = bytes_max;
	pthread_mutex_unlock(&c->lock);
}

enum judge_lack judge_keep_order(struct check *c, uint32_t turn, const uint32_t *order, uint32_t count)
{
	struct judge_order *to = &c->judgement->order[turn];

	to->key = c->turn[turn];
	to->count = count;
	to->at = JUDGE_KEEP(c, order, to->count);
	atomic_fetch_add(&c->order_bytes, count * sizeof(*to->at));
	return to->at ? JUDGE_NOTHING : JUDGE_MEMORY;
}

/* What there was not enough of to decide; `wrong` is filled where the answer is no. */
static enum judge_lack try_key(struct check *c, uint32_t turn, struct judge_contradiction *wrong)
{
	struct lin_options o = { .want_order = c->options->want_order };
	enum lin_state state = LIN_AGAIN;
	enum judge_lack lack = JUDGE_NOTHING;
	struct lin_figures figures;
	const struct lin_op *op;
	struct lin *lin;
	uint32_t count;

	op = history_ops(c->history, c->turn[turn], &count);
	lin = judge_share(c, &o.memory_max) ? lin_new_unchecked(op, count, &o) : NULL;
	if (!lin)
		return JUDGE_MEMORY;
	while (state == LIN_AGAIN && !lack) {
		state = lin_run(lin, JUDGE_STEPS);
		if (state == LIN_AGAIN && judge_must_stop(c, turn))
			lack = JUDGE_TIME;
	}
	if (state == LIN_NO_MEMORY)
		lack = JUDGE_MEMORY;
	if (state == LIN_YES && o.want_order) {
		const uint32_t *order = lin_order(lin, &count);

		lack = judge_keep_order(c, turn, order, count);
	}
	if (state == LIN_NO) {
		wrong->key = c->turn[turn];
		contradict_key(c, lin, wrong);
		lack = wrong->member ? JUDGE_NOTHING : JUDGE_MEMORY;
	}
	figures = lin_figures(lin);
	judge_count(c, figures.steps, figures.configurations_max, figures.bytes_max, figures.unique);
	lin_free(lin);
	return lack;
}

/* --- Keys --- */

void judge_progress(struct check *c)
{
	if (c->options->progress && pthread_equal(pthread_self(), c->main))
		c->options->progress(atomic_load(&c->done), c->judgement->keys);
}

/* Unless all are wanted, keeps only the contradiction of the earliest turn. */
static void add_wrong(struct check *c, struct judge_contradiction *wrong, uint32_t turn)
{
	struct judgement *j = c->judgement;
	uint32_t at = c->options->all ? j->contradictions : 0;

	if (turn < atomic_load(&c->first_wrong))
		atomic_store(&c->first_wrong, turn);
	c->wrong = true;
	if (is_off(c, turn) || !MEMORY_RESERVE(&j->memory, j->contradiction, j->contradiction_room, at + 1))
		return;
	j->contradiction[at] = *wrong;
	j->contradictions = at + 1;
}

static void judge_turn(struct check *c, uint32_t turn)
{
	struct judge_contradiction wrong = { .key = UINT32_MAX };
	enum judge_lack lack;

	if (judge_is_late(c))
		lack = JUDGE_TIME;
	else if (history_has_streams(c->history))
		lack = judge_stream(c, turn, &wrong);
	else
		lack = history_has_calls(c->history) ? objects_try(c, turn, &wrong) : try_key(c, turn, &wrong);
	pthread_mutex_lock(&c->lock);
	if (wrong.key != UINT32_MAX)
		add_wrong(c, &wrong, turn);
	else if (lack && !is_off(c, turn)) {
		c->judgement->keys_unknown++;
		if (lack != JUDGE_TIME || !c->judgement->lack)
			c->judgement->lack = lack;
	}
	pthread_mutex_unlock(&c->lock);
	atomic_fetch_add(&c->done, 1);
	judge_progress(c);
}

static void *work(void *check)
{
	struct check *c = check;

	for (;;) {
		uint32_t turn = atomic_fetch_add(&c->next, 1);

		if (turn >= c->judgement->keys || is_off(c, turn))
			return NULL;
		judge_turn(c, turn);
	}
}

static void work_together(struct check *c)
{
	pthread_t thread[JUDGE_JOBS_MAX];
	unsigned n = 0;

	while (n + 1 < c->jobs && !pthread_create(&thread[n], NULL, work, c))
		n++;
	work(c);
	while (n)
		pthread_join(thread[--n], NULL);
}

static uint32_t operations_of(const struct history *h, uint32_t key)
{
	uint32_t n;

	if (history_has_calls(h))
		history_calls(h, key, &n);
	else
		history_ops(h, key, &n);
	return n;
}

/* False: memory. */
static bool make_turns(struct check *c)
{
	const struct judge_options *o = c->options;
	struct judgement *j = c->judgement;
	uint32_t keys = (uint32_t)history_keys(c->history), *spare;
	uint64_t *operations;

	if (!MEMORY_NEW(&j->memory, c->turn, keys) || !MEMORY_NEW(&j->memory, spare, keys) ||
	    !MEMORY_NEW(&j->memory, j->order, o->want_order ? keys : 0) || !MEMORY_NEW(&j->memory, operations, keys))
		return false;
	for (uint32_t i = 0; i < keys; i++) {
		operations[i] = !o->one_key || i == o->key ? operations_of(c->history, i) : 0;
		j->operations += operations[i];
		if (operations[i])
			c->turn[j->keys++] = i;
	}
	sort_by_key(operations, sizeof(*operations), c->turn, spare, j->keys);
	memory_free(&j->memory, operations);
	memory_free(&j->memory, spare);
	j->orders = o->want_order ? j->keys : 0;
	c->jobs = o->jobs < j->keys ? o->jobs : j->keys;
	c->jobs += !c->jobs;
	return true;
}

static void judge_keys(struct check *c)
{
	struct judgement *j = c->judgement;

	if (!make_turns(c)) {
		j->lack = JUDGE_MEMORY;
		j->keys_unknown++;
	} else {
		work_together(c);
	}
}

static int by_last_line(const void *va, const void *vb)
{
	const struct judge_contradiction *a = va, *b = vb;
	uint64_t x = a->last_line - 1, y = b->last_line - 1;    /* one without members comes last */

	return x != y ? (x > y) - (x < y) : (a->key > b->key) - (a->key < b->key);
}

/* The weaker levels allow a stale last read, so it proves no loss there. */
static void count_lost_writes(struct judgement *j, const struct history *h, const struct judge_options *o)
{
	if (history_has_transactions(h) && o->level == JUDGE_STRICT)
		lost_writes_of_transactions(&j->lost, h);
	if (!o->model || (strcmp(o->model, "set") != 0 && strcmp(o->model, "log") != 0))
		return;
	for (uint32_t key = 0; key < history_keys(h); key++)
		if (!o->one_key || key == o->key)
			lost_writes_of_key(&j->lost, h, key);
}

void judge(struct judgement *j, const struct history *h, const struct judge_options *o)
{
	struct check c = { .judgement = j, .history = h, .options = o, .jobs = 1, .lock = PTHREAD_MUTEX_INITIALIZER };

	assert(o->jobs >= 1 && o->jobs <= JUDGE_JOBS_MAX);
	*j = (struct judgement){ .verdict = JUDGE_YES, .weaker = JUDGE_UNKNOWN };
	atomic_init(&c.first_wrong, UINT32_MAX);
	c.main = pthread_self();
	if (history_has_transactions(h))
		judge_transactions(&c);
	else
		judge_keys(&c);
	if (j->contradictions)
		count_lost_writes(j, h, o);
	for (uint32_t i = 0; i < j->contradictions; i++)
		kind_explain(h, &j->contradiction[i], &j->lost);
	if (j->contradictions > 1)
		qsort(j->contradiction, j->contradictions, sizeof(*j->contradiction), by_last_line);
	if (c.wrong)
		j->verdict = JUDGE_NO;
	else if (j->keys_unknown)
		j->verdict = JUDGE_UNKNOWN;
	j->figures.bytes_max = history_bytes(h) + c.jobs * c.checker_bytes_max + atomic_load(&c.order_bytes);
}

void judge_release(struct judgement *j)
{
	for (uint32_t i = 0; i < j->contradictions; i++)
		free(j->contradiction[i].why);
	memory_release(&j->memory);
}
