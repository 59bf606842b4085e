/*
 * read_index: the leader's side of a follower's read.
 *
 * The follower forwards {"type":"read_index"}.  That passes the read barrier here, and its reply is the barrier's index.
 * The `index` field has that number plus 1, because 0 means that there is none.  The index includes the follower's earlier
 * writes, unless the request has "unordered":true.
 */
#include "lib/node/requests/overtake.h"
#include "lib/node/requests/read.h"
#include "lib/node/requests/upgrade_wait.h"

#include <inttypes.h>
#include <stdio.h>

/* The request serves all clients of a follower, so under rights it has an account of its own. */
enum { FOLLOWERS_ID = 1 };

static bool receive(struct requests *r, const struct origin *origin, struct wire_text type, struct wire_text body)
{
	struct origin follower = *origin, *from = &follower;
	struct wire_value unordered;

	if (!from->forward || !wire_text_is(type, "read_index"))
		return false;
	if (r->env->counters->rights_checksum)
		from->account = ledger_account(&r->ledger, FOLLOWERS_ID);
	wire_body(WIRE_NAMES("unordered"), body, &unordered);
	if (wire_true(&unordered))
		read_barrier_unordered(r, WAIT_CLASS_read_index, from, body);
	else if (upgrade_wait_has_write_of(r, from))
		upgrade_wait_push(r, from, body);
	else
		read_barrier(r, WAIT_CLASS_read_index, from, body);
	return true;
}

static void resume(struct requests *r, const struct origin *from, struct wire_text body, uint64_t index)
{
	char fields[64];

	(void)body;
	snprintf(fields, sizeof(fields), "\"type\":\"read_index_ok\",\"index\":%" PRIu64, index + 1);
	if (!overtake_reply(r, from, wire_text_of(fields)))
		outbox_reply(r->outbox, from, wire_text_of(fields));
}

const struct wait_class read_index_class = { .receive = receive, .resume = resume };
