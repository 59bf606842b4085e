/*
 * slow_disk: elections, leadership and memory while a flush is slow or never ends.
 *
 *     {"type":"flushing"}
 *
 * A vote must be durable before it is sent, so a flush that outlasts the election timeout would void every election.
 * A node whose vote waits for the disk therefore sends `flushing` to all members, repeatedly.  The sender and each
 * receiver postpone their next election by one timeout.  With fast disks nothing is sent and no timer changes.
 *
 * A disk that is busy for far longer than usual is hung.  Its node stops sending `flushing`, starts no election, and
 * transfers leadership if it leads.  None of this affects safety: it only delays ticks and drops messages.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <inttypes.h>

static const uint64_t HUNG_LEAST_NS = 3 * UINT64_C(1000000000), USUAL_MOST_NS = 2 * UINT64_C(1000000000);
enum { HUNG_TIMEOUTS = 10, HUNG_FLUSHES = 5, NOTICES_A_TIMEOUT = 4 };

static bool is_hung(const struct node *n)
{
	uint64_t busy = n->now_ns - n->slow.began_ns;
	uint64_t usual = n->slow.took_ns < USUAL_MOST_NS ? n->slow.took_ns : USUAL_MOST_NS;

	return (n->flushing || n->preparing) && busy >= HUNG_LEAST_NS && busy >= HUNG_FLUSHES * usual &&
	       busy >= HUNG_TIMEOUTS * n->options->election_max_ns;
}

/* --- Memory --- */

/* A hung leader holds writes back at any backlog: the successor must catch up, and its disk may be slow. */
bool slow_disk_backlog(const struct node *n)
{
	return store_pending(n->store) + n->batch_bytes >= NODE_BACKLOG_BYTES || is_hung(n);
}

/* Twice the backlog, so that a leader that has stopped proposing can still hand over and learn of its successor. */
bool slow_disk_overrun(const struct node *n)
{
	return store_pending(n->store) / 2 >= NODE_BACKLOG_BYTES;
}

/* --- Elections --- */

void node_vote_recorded(struct node *n)
{
	if (n->records_durable >= n->slow.vote_records)
		n->slow.notice_ns = n->now_ns + n->options->election_min_ns / NOTICES_A_TIMEOUT;
	n->slow.vote_records = n->records;
}

/* The timeout is random, or all nodes would start their next election at the same moment. */
void slow_disk_wait(struct node *n)
{
	const struct node_options *o = n->options;
	uint64_t range = o->election_max_ns - o->election_min_ns + 1;

	if (n->now_ns + o->election_min_ns > n->patient_until_ns)
		n->patient_until_ns = n->now_ns + o->election_min_ns + node_directory_seed(n) % range;
}

static void send_notice(struct node *n, const char *name)
{
	struct buf *b = node_send(n, name, false);

	buf_puts(b, "\"type\":\"flushing\"");
	node_send_end(n, b);
}

static void send_notices(struct node *n)
{
	struct standing is;

	driver_standing(n, &is);
	for (uint32_t i = 0; i < is.members.count; i++)
		if (strcmp(is.members.member[i].name, n->id))
			send_notice(n, is.members.member[i].name);
	if (*n->slow.candidate && !members_find(&is.members, n->slow.candidate))
		send_notice(n, n->slow.candidate);
	n->slow.notice_ns = n->now_ns + n->options->election_min_ns / NOTICES_A_TIMEOUT;
	slow_disk_wait(n);
}

bool slow_disk_stuck(const struct node *n)
{
	return is_hung(n) || slow_disk_overrun(n);
}

/* --- A turn --- */

static void hand_over(struct node *n)
{
	n->slow.hand_over_ns = n->now_ns + 2 * n->options->election_max_ns;
	if (driver_event(n, &(struct event){ .kind = EVENT_TRANSFER, .name = "" })->refused)
		return;
	if (n->slow.warned_of_ns != n->slow.began_ns)
		warn("node '%s' is transferring leadership: its disk has not completed a flush for %" PRIu64 " s",
		     n->id, (n->now_ns - n->slow.began_ns) / 1000000000);
	n->slow.warned_of_ns = n->slow.began_ns;
}

void slow_disk_turn(struct node *n)
{
	if (n->now_ns >= slow_disk_deadline(n))
		send_notices(n);
	if (is_hung(n) && n->leads && !n->transferring && n->now_ns >= n->slow.hand_over_ns)
		hand_over(n);
}

uint64_t slow_disk_deadline(const struct node *n)
{
	return n->records_durable < n->slow.vote_records && !*n->leader && !is_hung(n) ? n->slow.notice_ns : UINT64_MAX;
}
