/*
 * read_index: the leader's side of a follower's read.
 *
 * The follower forwards {"type":"read_index"}.  That passes the read barrier here, and its reply is the barrier's index.
 * The `index` field has that number plus 1, because 0 means that there is none.
 */
#include "lib/node/requests/read.h"

#include <inttypes.h>
#include <stdio.h>

static bool receive(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	if (!from->forward || !wire_text_is(type, "read_index"))
		return false;
	read_barrier(r, WAIT_CLASS_read_index, from, body);
	return true;
}

static void resume(struct requests *r, const struct origin *from, struct wire_text body, uint64_t index)
{
	char fields[64];

	(void)body;
	snprintf(fields, sizeof(fields), "\"type\":\"read_index_ok\",\"index\":%" PRIu64, index + 1);
	outbox_reply(r->outbox, from, wire_text_of(fields));
}

const struct wait_class read_index_class = { .receive = receive, .resume = resume };
