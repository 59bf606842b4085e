/*
 * delay_watch: makes flow control measure the links when writes take longer than usual.
 *
 * Flow control ignores short messages below FLOW_UNMEASURED_RATE, so they could queue without limit in a slower network.
 * The class follows one write at a time: an entry until its commit, or a forwarded request until its reply.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/wait_class.h"

#include <stdlib.h>

static const uint64_t PAUSE_NS = 10'000'000;

enum {
	DELAYS_PER_TIMEOUT = 4,
	LATER_BYTES_MIN = 1024,         /* with fewer behind it, a write is not delayed by the load */
};

struct delay_watch {
	uint64_t epoch;
	bool leads;
	uint64_t mark, marked_ns;       /* the write is complete once this position is; 0: there is none */
	uint64_t log_bytes;             /* storage_total_bytes at that time */
	uint64_t pause_end_ns;          /* the next write is followed from then on */
	uint64_t least_ns;              /* the shortest wait in this epoch */
};

static struct queue *open_class(struct requests *r)
{
	r->delay_watch = must_calloc(1, sizeof(*r->delay_watch));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->delay_watch);
}

static void watch(struct requests *r)
{
	const struct queue *forwarded = r->queue[WAIT_CLASS_forwarded];
	uint64_t complete = r->view->leads ? r->view->commit : forwarded->popped, now_ns = r->env->now_ns;
	struct delay_watch *w = r->delay_watch;

	if (w->epoch != r->view->epoch || w->leads != r->view->leads)
		*w = (struct delay_watch){ .epoch = r->view->epoch, .leads = r->view->leads, .least_ns = r->env->options->election_min_ns };
	if (complete < w->mark) {
		uint64_t later_bytes = r->view->leads ? storage_total_bytes(r->storage) - w->log_bytes : forwarded->bytes.len;

		if (later_bytes >= LATER_BYTES_MIN &&
		    now_ns - w->marked_ns > w->least_ns + r->env->options->election_min_ns / DELAYS_PER_TIMEOUT)
			outbox_measure_idle_links(r->outbox);
		return;
	}
	if (w->mark) {
		w->least_ns = earlier(w->least_ns, now_ns - w->marked_ns);
		w->mark = 0;
		w->pause_end_ns = now_ns + PAUSE_NS;
		return;
	}
	w->mark = r->view->leads ? storage_last_index(r->storage) : queue_position(forwarded, nullptr);
	if (w->mark <= complete)
		w->mark = 0;
	w->marked_ns = now_ns;
	w->log_bytes = storage_total_bytes(r->storage);
}

static void turn(struct requests *r)
{
	if (r->env->now_ns >= r->delay_watch->pause_end_ns)
		watch(r);
}

const struct wait_class delay_watch_class = { .open = open_class, .close = close_class, .turn = turn };
