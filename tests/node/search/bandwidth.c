/* The bandwidth of each link. A link sends one line at a time, and the other lines wait in its queue. */
#include "tests/node/search/world.h"

#include <sys/param.h>

static struct queue {
	uint64_t empty_ns;              /* when the last line has left */
	uint64_t throttled_ns;          /* until then the link has the following rate */
	uint64_t throttled_kbit;
} queues[NODES][NODES];

static nodeset shared_uplinks;
static bool has_throttled;

static struct queue *queue_of(const struct node *from, const struct node *to)
{
	if (from->bit & shared_uplinks)
		to = from;
	return &queues[from - world.node][to - world.node];
}

uint64_t bandwidth_time_ns(uint64_t bytes, uint64_t kbit)
{
	return kbit ? bytes * 8 * MS / kbit : 0;
}

static uint64_t bytes_in(uint64_t ns, uint64_t kbit)
{
	return ns * kbit / (8 * MS);
}

static uint64_t queued_bytes(const struct queue *q)
{
	uint64_t change_ns = MAX(world.now_ns, MIN(q->throttled_ns, q->empty_ns));

	if (q->empty_ns <= world.now_ns)
		return 0;
	return bytes_in(change_ns - world.now_ns, q->throttled_kbit) + bytes_in(q->empty_ns - change_ns, set.rate_kbit);
}

bool bandwidth_is_limited(const struct node *from, const struct node *to)
{
	return set.rate_kbit || queue_of(from, to)->throttled_ns > world.now_ns;
}

bool bandwidth_has_been_limited(void)
{
	return set.rate_kbit || has_throttled;
}

uint64_t bandwidth_delay_ns(const struct node *from, const struct node *to)
{
	return MAX(queue_of(from, to)->empty_ns, world.now_ns) - world.now_ns;
}

bool bandwidth_is_free(const struct node *from, const struct node *to, uint64_t since_ns)
{
	const struct queue *q = queue_of(from, to);

	return !set.rate_kbit && MAX(q->throttled_ns, q->empty_ns) <= since_ns;
}

uint64_t bandwidth_enqueue(const struct node *from, const struct node *to, uint64_t bytes, uint64_t ready_ns)
{
	struct queue *q = queue_of(from, to);
	uint64_t at_ns = MAX(ready_ns, q->empty_ns);

	if (set.queue_bytes && queued_bytes(q) > set.queue_bytes)
		return NEVER;
	if (at_ns < q->throttled_ns) {
		uint64_t throttled_bytes = MIN(bytes, bytes_in(q->throttled_ns - at_ns, q->throttled_kbit));

		at_ns += bandwidth_time_ns(throttled_bytes, q->throttled_kbit);
		bytes -= throttled_bytes;
		if (bytes)
			at_ns = q->throttled_ns;
	}
	q->empty_ns = at_ns + bandwidth_time_ns(bytes, set.rate_kbit);
	return q->empty_ns;
}

void bandwidth_throttle(nodeset from, nodeset to, uint64_t ns, uint64_t kbit)
{
	has_throttled |= from;
	EACH_NODE(a, from)
		EACH_NODE(b, to) {
			queue_of(a, b)->throttled_ns = world.now_ns + ns;
			queue_of(a, b)->throttled_kbit = kbit;
		}
}

void bandwidth_share_uplinks(nodeset nodes)
{
	shared_uplinks = nodes;
}

void bandwidth_reset(void)
{
	memset(queues, 0, sizeof(queues));
}
