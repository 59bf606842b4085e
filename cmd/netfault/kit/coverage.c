/* coverage: see coverage.h */
#include "cmd/netfault/kit/coverage.h"
#include "cmd/netfault/kit/settings.h"

#include <stdio.h>
#include <string.h>

void coverage_add_chance_gap(struct coverage *c, const char *text)
{
	const size_t len = strlen(c->chance_gaps);

	if (!strstr(c->chance_gaps, text) && len + strlen(text) + 1 < sizeof(c->chance_gaps))
		snprintf(c->chance_gaps + len, sizeof(c->chance_gaps) - len, "%s\n", text);
}

void coverage_add(struct coverage_counts *sum, const struct coverage_counts *c)
{
	sum->runs += c->runs;
	sum->histories += c->histories;
	sum->with_gap += c->with_gap;
	sum->faults += c->faults;
	sum->stalls += c->stalls;
	for (int phase = 0; phase < COVERAGE_PHASES; phase++)
		sum->succeeded[phase] += c->succeeded[phase];
	sum->unknown += c->unknown;
	sum->unreturned += c->unreturned;
	sum->compacted += c->compacted;
	sum->writes_recovered += c->writes_recovered;
	sum->nodes_recovered += c->nodes_recovered;
	sum->leader_only += c->leader_only;
	sum->actions += c->actions;
	sum->actions_succeeded += c->actions_succeeded;
	sum->disk_exits += c->disk_exits;
	for (size_t i = 0; i < least(c->nodes, COVERAGE_NODES_MAX); i++) {
		/* With --draw, runs can have different nodes.  The result must not depend on their order. */
		if (i >= sum->nodes || strcmp(c->node[i].name, sum->node[i].name) < 0)
			memcpy(sum->node[i].name, c->node[i].name, sizeof(c->node[i].name));
		sum->node[i].reads += c->node[i].reads;
		sum->node[i].writes += c->node[i].writes;
	}
	sum->nodes = (uint32_t)later(sum->nodes, c->nodes);
}

static void put_count(struct buf *b, const char *before, uint64_t count, const char *noun)
{
	buf_printf(b, "%s%ju %s%s", before, (uintmax_t)count, noun, count == 1 ? "" : "s");
}

static void put_nodes(struct buf *b, const struct coverage_counts *c)
{
	for (size_t i = 0; i < least(c->nodes, COVERAGE_NODES_MAX); i++)
		buf_printf(b, "%s%s %ju/%ju", i ? ", " : "; reads/writes: ", c->node[i].name, (uintmax_t)c->node[i].reads,
			   (uintmax_t)c->node[i].writes);
	if (c->nodes > COVERAGE_NODES_MAX)
		put_count(b, " and ", c->nodes - COVERAGE_NODES_MAX, "more node");
}

static void put_recovered(struct buf *b, const struct coverage_counts *c, uint64_t runs, const char *yes, const char *no)
{
	buf_puts(b, runs ? yes : no);
	if (runs && (c->writes_recovered < c->runs || c->nodes_recovered < c->runs) && c->runs > 1)
		buf_printf(b, " in %ju of %ju seeds", (uintmax_t)runs, (uintmax_t)c->runs);
}

static void put_faults(struct buf *b, const struct coverage_counts *c)
{
	put_count(b, "", c->faults, "fault");
	if (c->stalls)
		put_count(b, ", with ", c->stalls, "stall");
}

void coverage_put(struct buf *b, const struct coverage_counts *c, bool has_gaps)
{
	const uintmax_t before = c->succeeded[COVERAGE_BEFORE], during = c->succeeded[COVERAGE_DURING];
	const uintmax_t after = c->succeeded[COVERAGE_AFTER];

	if (!c->histories) {
		put_faults(b, c);
		buf_puts(b, "; no operations to count, because no client wrote JSON lines to the file 'history'");
		return;
	}
	put_count(b, "", before + during + after, "operation");
	buf_printf(b, " succeeded: %ju before, %ju during and %ju after ", before, during, after);
	put_faults(b, c);
	put_nodes(b, c);
	buf_puts(b, c->faults ? "; after the last fault, " : "; at the end, ");
	put_recovered(b, c, c->writes_recovered, "writes succeeded", "no write succeeded");
	buf_puts(b, !c->writes_recovered == !c->nodes_recovered ? " and " : ", but ");
	put_recovered(b, c, c->nodes_recovered, c->leader_only ? "each node served or refused as a follower" : "each node served",
		      "not every node served");
	put_count(b, "; ", c->unknown, "unknown outcome");
	if (c->unreturned)
		put_count(b, ", ", c->unreturned, "unreturned element");
	if (c->compacted)
		put_count(b, ", ", c->compacted, "compacted event");
	if (!has_gaps && c->writes_recovered == c->runs && c->nodes_recovered == c->runs)
		buf_puts(b, "; no gaps");
}
