/* progress: see progress.h */
#include "lib/node/requests/progress.h"
#include "lib/base/err.h"
#include "lib/node/requests/overtake.h"

#include <inttypes.h>
#include <stdlib.h>

static const uint64_t REPORT_MAX_NS = 500 * UINT64_C(1000000);
enum { RECENT_REPORTS = 4, RESTARTS_MAX = 2 };

struct progress_times {
	uint64_t applied;               /* the applied index at machine_ns */
	uint64_t machine_ns;            /* the last turn in which the state machine advanced, or had nothing to do */
	uint64_t reported_ns;           /* the last check for requests to report */

	/* Each new leader sends the uncommitted entries again.  That is no progress if one leader after another fails. */
	uint64_t epoch, commit;         /* of the last leader, and of the last turn */
	uint64_t restarts;              /* the new leaders since the oldest of these entries began to wait */

	/* These take long to compute, and are valid for one turn. */
	bool has_log, has_registers;
	uint64_t log_ns, registers_ns;
};

static uint64_t report_interval_ns(const struct requests *r)
{
	return earlier(r->env->options->request_timeout_ns / 8, REPORT_MAX_NS);
}

bool progress_is_recent(const struct requests *r, uint64_t progress_ns)
{
	return progress_ns && progress_ns + RECENT_REPORTS * report_interval_ns(r) > r->env->now_ns;
}

/* --- Quorums --- */

/* The sets have one bit per position in the configuration. */
struct transfers {
	uint64_t voters;
	uint64_t ready;                 /* the voters that need no transfer */
	uint64_t moved_ns[MEMBERS_MAX]; /* of each voter */
};

/* The latest time since which data has moved for enough voters to complete a quorum. */
static uint64_t time_of_quorum(const struct requests *r, const struct transfers *t)
{
	uint64_t latest_ns = 0;

	for (size_t i = 0; i < MEMBERS_MAX; i++) {
		uint64_t subset = t->ready;

		if (t->moved_ns[i] <= latest_ns)
			continue;
		for (size_t other = 0; other < MEMBERS_MAX; other++)
			if (t->moved_ns[other] >= t->moved_ns[i])
				subset |= UINT64_C(1) << other;
		if (consensus_is_quorum(r->consensus, subset, t->voters))
			latest_ns = t->moved_ns[i];
	}
	return latest_ns;
}

static uint64_t log_delivered_ns(const struct requests *r)
{
	uint64_t needed = earlier(r->view->commit + 1, storage_last_index(r->storage));
	struct transfers t = {};
	struct standing standing;

	consensus_standing(r->consensus, &standing);
	for (size_t i = 0; i < standing.members.count; i++) {
		const struct member *m = &standing.members.member[i];

		if (!m->voter)
			continue;
		t.voters |= UINT64_C(1) << i;
		if (env_is_self(r->env, m->name) || standing.match[i] > needed)
			t.ready |= UINT64_C(1) << i;
		t.moved_ns[i] = outbox_entries_delivered_ns(r->outbox, m->name);
	}
	return time_of_quorum(r, &t);
}

/* A stalled follower drops the entries that arrive. */
static uint64_t log_arrived_ns(const struct requests *r)
{
	uint64_t entries_ns = space_is_stalled(r->space) ? 0 : outbox_arrived_ns(r->outbox, r->view->leader, LANE_ENTRIES);

	return later(entries_ns, outbox_arrived_ns(r->outbox, r->view->leader, LANE_TRANSFERS));
}

uint64_t progress_of_log(struct requests *r)
{
	struct progress_times *p = r->progress_times;

	if (p->restarts > RESTARTS_MAX)
		return 0;
	if (!p->has_log)
		p->log_ns = earlier(r->view->leads ? log_delivered_ns(r) : log_arrived_ns(r), p->machine_ns);
	p->has_log = true;
	return p->log_ns;
}

uint64_t progress_of_entry(struct requests *r, const struct waiting *w)
{
	(void)w;
	return progress_of_log(r);
}

static uint64_t registers_moved_ns(const struct requests *r)
{
	struct transfers t = {};
	struct members members;

	consensus_members(r->consensus, &members);
	for (size_t i = 0; i < members.count; i++) {
		const struct member *m = &members.member[i];

		if (!m->voter)
			continue;
		t.voters |= UINT64_C(1) << i;
		/* It is not known here who has answered already, but a leader shows that a quorum is alive. */
		if (env_is_self(r->env, m->name) || *r->view->leader)
			t.ready |= UINT64_C(1) << i;
		t.moved_ns[i] = later(outbox_delivered_ns(r->outbox, m->name, LANE_OTHER),
				      outbox_arrived_ns(r->outbox, m->name, LANE_OTHER));
	}
	return time_of_quorum(r, &t);
}

uint64_t progress_of_registers(struct requests *r)
{
	struct progress_times *p = r->progress_times;

	if (!p->has_registers)
		p->registers_ns = registers_moved_ns(r);
	p->has_registers = true;
	return p->registers_ns;
}

/* --- Reports to clients and followers --- */

size_t progress_count(struct requests *r, struct wire_text client)
{
	size_t count = 0;

	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++) {
		if (!r->class[i]->progress)
			continue;
		for (struct waiting *w = queue_front(r->queue[i]); w; w = queue_next(r->queue[i], w))
			count += !w->done && wire_text_equal(waiting_origin(w).src, client) &&
				 progress_is_recent(r, r->class[i]->progress(r, w));
	}
	return count;
}

/* The forwarded requests to report. */
struct report {
	const struct waiting **request;
	size_t count, room;
};

static int compare_forwards(const void *left, const void *right)
{
	const struct waiting *a = *(const struct waiting *const *)left, *b = *(const struct waiting *const *)right;

	if (a->process != b->process)
		return a->process < b->process ? -1 : 1;
	if (a->src_len != b->src_len)
		return a->src_len < b->src_len ? -1 : 1;
	if (!wire_text_equal(waiting_origin(a).src, waiting_origin(b).src))
		return memcmp(waiting_origin(a).src.p, waiting_origin(b).src.p, a->src_len);
	return (a->forward > b->forward) - (a->forward < b->forward);
}

static bool have_same_sender(const struct waiting *a, const struct waiting *b)
{
	return a->process == b->process && wire_text_equal(waiting_origin(a).src, waiting_origin(b).src);
}

/* Sends one message for the sorted requests of one sender. */
static void send_report(struct requests *r, const struct waiting *const *request, size_t count)
{
	struct origin to = waiting_origin(request[0]);
	char peer[WIRE_NAME_BYTES_MAX + 1];
	struct buf *b = overtake_begin_reply(r, &to, peer);

	buf_puts(b, "],\"pending\":[");
	for (size_t first = 0, last = 0; first < count; first = ++last) {
		while (last + 1 < count && request[last + 1]->forward == request[last]->forward + 1)
			last++;
		buf_printf(b, "%s[%" PRIu64 ",%" PRIu64 "]", first ? "," : "", request[first]->forward,
			   request[last]->forward);
	}
	buf_putc(b, ']');
	outbox_end(r->outbox);
}

/* Collects the forwarded requests of a class that have waited since the last report, and made progress since then. */
static void collect(struct requests *r, size_t class, struct report *report)
{
	uint64_t since_ns = r->progress_times->reported_ns, timeout_ns = r->env->options->request_timeout_ns;

	for (struct waiting *w = queue_front(r->queue[class]); w; w = queue_next(r->queue[class], w)) {
		if (w->done || !w->forward || (!w->admin && w->deadline_ns > since_ns + timeout_ns) ||
		    r->class[class]->progress(r, w) <= since_ns)
			continue;
		MUST_RESERVE(report->request, report->room, report->count + 1);
		report->request[report->count++] = w;
	}
}

static void report_to_followers(struct requests *r)
{
	struct report report = {};

	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++)
		if (r->class[i]->progress)
			collect(r, i, &report);
	if (report.count)
		qsort(report.request, report.count, sizeof(*report.request), compare_forwards);
	for (size_t first = 0, end = 0; first < report.count; first = end) {
		while (end < report.count && have_same_sender(report.request[first], report.request[end]))
			end++;
		send_report(r, report.request + first, end - first);
	}
	free(report.request);
}

/* --- The class, which has no requests of its own --- */

static struct queue *open_class(struct requests *r)
{
	r->progress_times = must_calloc(1, sizeof(*r->progress_times));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->progress_times);
}

static void count_restarts(struct requests *r)
{
	struct progress_times *p = r->progress_times;

	if (*r->view->leader && r->view->epoch != p->epoch) {
		p->epoch = r->view->epoch;
		p->restarts++;
	}
	if (p->restarts && (r->view->commit != p->commit || r->view->commit >= storage_last_index(r->storage)))
		p->restarts = 0;
	p->commit = r->view->commit;
}

/* Reports need no timer, because the acknowledgments of a running transfer cause turns. */
static void turn(struct requests *r)
{
	struct progress_times *p = r->progress_times;
	uint64_t now_ns = r->env->now_ns, applied = apply_index(r->apply);

	if (applied != p->applied || applied >= r->view->commit)
		p->machine_ns = now_ns;
	p->applied = applied;
	p->has_log = p->has_registers = false;
	count_restarts(r);
	if (!r->view->leads || now_ns - p->reported_ns < report_interval_ns(r))
		return;
	report_to_followers(r);
	p->reported_ns = now_ns;
}

const struct wait_class progress_times_class = { .open = open_class, .close = close_class, .turn = turn };
