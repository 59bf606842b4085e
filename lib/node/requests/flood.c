/* flood: see flood.h. */
#include "lib/node/requests/flood.h"
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"

#include <stdlib.h>

static const uint64_t GAP_NS = 100'000'000, PAUSE_NS = 250'000'000;

struct flood {
	uint64_t refused_ns;            /* when this node, as the leader, last refused a forwarded write */
	uint64_t passed_ns;             /* when, as a follower, it last forwarded a write of a flood */
	uint64_t epoch, len, until_ns;  /* a leader announces that length until then, and a follower refuses it */
};

static void start(struct requests *r, uint64_t len, uint64_t duration_ns)
{
	r->flood->epoch = r->view->epoch;
	r->flood->len = len;
	r->flood->until_ns = r->env->now_ns + duration_ns;
}

static bool is_active(const struct requests *r)
{
	return r->env->now_ns < r->flood->until_ns && r->flood->epoch == r->view->epoch;
}

/* --- The leader --- */

void flood_note_refusal(struct requests *r, size_t len)
{
	if (r->env->now_ns - r->flood->refused_ns < GAP_NS)
		start(r, len, r->env->options->heartbeat_ns);
	r->flood->refused_ns = r->env->now_ns;
}

uint64_t flood_announced_len(const struct requests *r)
{
	return is_active(r) && r->view->leads ? r->flood->len : 0;
}

/* --- A follower --- */

void flood_receive(struct requests *r, uint64_t len)
{
	start(r, len, PAUSE_NS);
}

/* The leader has extra room for the other writes. */
static bool is_similar(uint64_t len, uint64_t flood_len)
{
	return len >= flood_len / 2 && len <= flood_len + flood_len / 16 && backlog_is_short(len) == backlog_is_short(flood_len);
}

/* One write per gap still goes to the leader, so that the occasional writes at one follower do not suffer for a flood at another. */
bool flood_refuse(struct requests *r, const struct origin *from, size_t len)
{
	struct flood *f = r->flood;

	if (!is_active(r) || !is_similar(len, f->len))
		return false;
	if (r->env->now_ns - f->passed_ns >= GAP_NS) {
		f->passed_ns = r->env->now_ns;
		return false;
	}
	outbox_reply_unavailable(r->outbox, from, REASON_BUSY, "too many writes are waiting for the links of the leader to its followers");
	return true;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->flood = must_calloc(1, sizeof(*r->flood));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->flood);
}

const struct wait_class flood_class = { .open = open_class, .close = close_class };
