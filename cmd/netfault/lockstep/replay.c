/* replay: see replay.h */
#include "cmd/netfault/lockstep/replay.h"

#include <sys/stat.h>

static bool from_client(const struct replay *r, struct wire_text src)
{
	const struct router_end *e = ends_find(&r->cluster->router.ends, src);

	return !e || e->role != ROUTER_NODE;
}

void replay_open(struct replay *r, struct cluster *cluster)
{
	const char *path = cluster->run->options->faults.replay;
	struct trace_reader *reader;
	struct trace_event e;
	struct stat st;
	bool follows_request = false;
	size_t room = 0;

	*r = (struct replay){ .cluster = cluster };
	/* A pipe was consumed when the options were parsed. */
	if (!path || stat(path, &st) || !S_ISREG(st.st_mode) || !(reader = trace_reader_open(path)))
		return;
	while (trace_next(reader, &e) > 0) {
		if (e.kind != TRACE_FAULT)
			follows_request = e.kind == TRACE_DELIVER && wire_text_is(e.dest, "net") && from_client(r, e.src);
		if (e.kind != TRACE_FAULT || !follows_request || e.ends)
			continue;
		MUST_RESERVE(r->requested_ns, room, r->count + 1);
		r->requested_ns[r->count++] = e.at;
	}
	trace_reader_free(reader);
}

void replay_close(struct replay *r)
{
	free(r->requested_ns);
}

bool replay_waits(struct replay *r, uint64_t at_ns)
{
	while (r->next < r->count && r->requested_ns[r->next] < at_ns)
		r->next++;
	return r->next < r->count && r->requested_ns[r->next] == at_ns;
}

bool replay_find(struct replay *r, enum fault_kind kind, uint64_t *id)
{
	const uint64_t now_ns = r->cluster->run->now_ns;
	const struct fault_order *orders;
	size_t count;

	faults_apply_due(&r->cluster->faults);
	orders = trace_replay_orders(r->cluster->network.replay, &count);
	while (r->next_order < count && orders[r->next_order].at_ns < now_ns)
		r->next_order++;
	for (size_t i = r->next_order; i < count && orders[i].at_ns == now_ns; i++)
		if (orders[i].kind == kind) {
			*id = orders[i].id;
			r->next_order = i + 1;
			return true;
		}
	return false;
}
