/*
 * cluster: the number that identifies a cluster created from existing data.
 *
 * A cluster created from a backup or from a single node may meet nodes of the former cluster.  Those have the same
 * names, an old majority and perhaps a higher term, so they would overwrite it.  The new cluster therefore has a
 * number, the backup's or a random one, which its nodes put into every message between them:
 *
 *     {"src":"n1","dest":"n2","body":{"type":"append_entries",...,"cluster":72}}
 *
 * Invariants: a node accepts no message with another number.  A cluster that started empty has no number, nor do its
 * messages.  The number is in each segment, and is logged before anything that is acknowledged under it.
 *
 * A blank node has neither an entry nor a vote: it is a joiner, or it lost its directory.  It adopts the number of
 * whichever leader sends it the log, so a late message from a former cluster does it no harm.
 *
 * Two restores of one backup have the same number.  The cluster id (identity.c) tells those apart.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <sodium.h>

#define BEGIN "{\"cluster\":"
static const uint64_t REPORT_EVERY_NS = 60 * UINT64_C(1000000000);

uint64_t cluster_draw(const struct node *n)
{
	uint64_t number;

	if (n->options->lockstep)
		number = node_directory_seed(n);
	else
		randombytes_buf(&number, sizeof(number));
	return number % WIRE_NUMBER_MAX + 1;
}

void cluster_set(struct node *n, uint64_t number)
{
	n->cluster = number;
	node_record_number(n, BEGIN, number, "}");
}

void node_new_cluster(struct node *n)
{
	cluster_set(n, cluster_draw(n));
	identity_found(n, n->log.last);
}

void cluster_record(struct node *n)
{
	if (n->cluster)
		node_record_number(n, BEGIN, n->cluster, "}");
	identity_record(n);
}

bool cluster_load(uint64_t *number, struct wire_text json)
{
	struct wire_walk w = { json.p, json.p + json.len };

	return WIRE_TAKE(&w, BEGIN) && wire_take_u64(&w, number) && WIRE_TAKE(&w, "}") && wire_walk_ended(&w);
}

static void refuse(struct node *n, const struct wire_line *line, const char *why, const char *whom)
{
	n->strangers++;
	if (n->now_ns < n->refusal_due_ns)
		return;
	n->refusal_due_ns = n->now_ns + REPORT_EVERY_NS;
	warn("node '%s' takes nothing from '%.*s', which %s: start %s with an empty directory, and --restore or --join", n->id,
	     (int)line->src.len, line->src.p, why, whom);
}

void cluster_refuse(struct node *n, const struct wire_line *line)
{
	refuse(n, line, node_sender(line) == IDENTITY_LEGACY ? "runs an older release or belongs to another cluster" :
	       "belongs to another cluster", "each node of the cluster that you give up");
}

bool node_knows(struct node *n, const struct wire_line *line, bool blank, bool from_leader)
{
	uint64_t number = wire_line_number(WIRE_NAMES("cluster"), line);

	blank &= !n->receiving;         /* a whole snapshot waits to be loaded */
	if (number != n->cluster && !blank)
		refuse(n, line, n->cluster ? "does not belong to this new cluster" : "belongs to a new cluster",
		       n->cluster ? "that one" : "this one");
	else if (number != n->cluster && from_leader)
		cluster_set(n, number);
	return number == n->cluster && identity_admits(n, line, blank, from_leader);
}
