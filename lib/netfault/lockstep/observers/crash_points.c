/* crash_points: see crash_points.h. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/core/fault/aimed.h"
#include "lib/format/plan/plan.h"

enum { WARNINGS_MAX = 10 };

static size_t node_of(const struct party *p)
{
	return (size_t)(p - p->l->party);
}

/* Returns NULL unless the party is a node on a host. */
static struct host_calls *calls_of(const struct party *p)
{
	return p->l->points.calls && p->end.role == ROUTER_NODE ? &p->l->points.calls[node_of(p)] : NULL;
}

/* --- The start and the end of a run --- */

static void add_trigger(struct lockstep *l, const struct fault_order *given, const struct net_place *place)
{
	const struct fault_stream draws = fault_stream(l->cluster.network.seed, "trigger", "", 0, "", 0);
	struct fault_order o = *given;

	o.nodes = fault_names_drawn(l->cluster.network.traffic->net, given, (struct fault_stream){ fault_bits(draws, given->line) });
	if (!o.nodes)
		die_of_memory(strlen(given->nodes));
	if (!o.for_ns && !fault_is_single_error(&o))
		o.for_ns = l->options->faults.model.heal_after_ns;
	triggers_add(&l->points.triggers, &o, place);
}

void crash_points_open(struct lockstep *l)
{
	const struct net_options *o = l->options;
	size_t count = o->faults.model.order_count;
	const struct fault_order *orders = o->faults.replayed ? trace_replay_orders(o->faults.replayed, &count) : o->faults.model.orders;
	struct crash_points *points = &l->points;

	if (!o->virtual_time.hosts)
		return;
	points->calls = must_calloc(l->nodes + 1, sizeof(*points->calls));
	points->triggers = (struct triggers){ .nodes = l->cluster.network.names, .node_count = l->nodes };
	points->aim = (struct aim){
		.net = l->cluster.network.traffic->net, .kinds = &points->kinds, .seed = o->faults.model.seed, .every_ns = o->faults.model.every_ns,
		.end_ns = least(o->faults.model.calm_ns, o->until_ns),
	};
	aim_open(&points->aim, l->nodes, o->virtual_time.ready);
	for (size_t i = 0; i < count; i++)
		if (orders[i].trigger.call)
			add_trigger(l, &orders[i], o->faults.replayed ? NULL : &o->faults.place[i]);
}

static void warn_of_trigger(struct lockstep *l, const struct trigger *t)
{
	const struct fault_trigger *wanted = &t->order.trigger;
	const char *why = "its call was still in progress";
	uint64_t most = 0;

	for (size_t i = 0; i < l->nodes; i++)
		most = later(most, t->matches[i]);
	if (most <= wanted->skipped)
		why = scratch_text("it needs %ju matching call%s, and saw %ju", (uintmax_t)wanted->skipped + 1, wanted->skipped ? "s" : "",
				   (uintmax_t)most);
	run_warn_untested(&l->run, scratch_text("%s:%zu: the trigger '%s %s%s%s' never fired: %s", t->place ? t->place->file : l->options->faults.replay,
					  t->order.line, plan_moment_name[wanted->moment], plan_call_name[wanted->call],
					  *wanted->file ? " " : "", wanted->file, why));
}

void crash_points_warn(struct lockstep *l)
{
	const struct triggers *all = &l->points.triggers;
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++)
		if (all->trigger[i].order.line && count++ < WARNINGS_MAX)
			warn_of_trigger(l, &all->trigger[i]);
	if (count > WARNINGS_MAX)
		run_warn_untested(&l->run, scratch_text("%zu triggers in all never fired", count));
}

void crash_points_close(struct lockstep *l)
{
	for (size_t i = 0; l->points.calls && i < l->nodes; i++)
		calls_release(&l->points.calls[i]);
	free(l->points.calls);
	triggers_release(&l->points.triggers);
	aim_close(&l->points.aim);
	kinds_release(&l->points.kinds);
}

/* --- Reports --- */

static bool can_fire(const struct crash_points *points)
{
	return !fault_net_calm(points->aim.net) && (points->triggers.count || aim_is_active(&points->aim));
}

uint32_t crash_points_watched(const struct party *p)
{
	const struct crash_points *points = &p->l->points;
	const struct host_calls *calls = calls_of(p);

	if (!calls || p->l->readiness.waiting)
		return 0;
	if (!can_fire(points))
		return p->l->cluster.network.trace ? 1U << FAULT_CALL_FLUSH : 0;
	/* The nemesis needs only the first send after each file call. */
	if (calls->unflushed.count && (!calls->has_sent || triggers_await_send(&points->triggers)))
		return ~(1U << FAULT_CALL_MODE);
	return ~(1U << FAULT_CALL_MODE | 1U << FAULT_CALL_SEND);
}

static void aim_at(struct party *p, const struct file_call *c)
{
	struct crash_points *points = &p->l->points;
	struct fault_order o;

	/* In a replay, the trigger must not match an earlier call with the same time. */
	if (c->at_ns == calls_of(p)->last_ns[c->type] || triggers_any_stopped(&points->triggers) || !aim_choose(&points->aim, c, &o))
		return;
	if (!plan_mentions(&o, p->end.name) && p->l->nodes > 1)
		snprintf(o.trigger.host, sizeof(o.trigger.host), "%s", p->end.name);
	add_trigger(p->l, &o, NULL);
	fault_order_release(&o);
}

static void begin_call(struct party *p, const struct call_report *report, uint64_t at_ns, struct call_verdict *verdict)
{
	struct crash_points *points = &p->l->points;
	struct host_calls *calls = calls_of(p);
	struct file_call c = {
		.id = report->id, .at_ns = at_ns, .type = report->call, .node = node_of(p), .process = report->process,
		.path = disk_relative_path(p->l, report->paths), .spans_pages = report->spans_pages,
		.new_path = disk_relative_path(p->l, report->paths + strlen(report->paths) + 1),
	};

	if (c.type == FAULT_CALL_SEND)
		c.path = calls->unflushed.use[calls->unflushed.count - 1].path;
	if (can_fire(points)) {
		c.flushes_writes = c.type == FAULT_CALL_FLUSH && calls_is_unflushed(calls, c.path);
		c.kind = kinds_count(&points->kinds, &c, calls_previous(calls, &c)->kind);
		aim_at(p, &c);
		triggers_match(&points->triggers, calls, &c, verdict);
	}
	calls_add(calls, &c);
}

static void trace_flush_end(struct party *p, const struct file_use *flush, uint64_t end_ns, const char *result)
{
	const uint64_t start_ns = p->l->cluster.faults.origin_ns + flush->at_ns;

	if (p->l->cluster.network.trace)
		trace_flushed(network_trace(&p->l->cluster.network), p->l->run.now_ns,
			      &(struct trace_disk_flush){ p->end.name, flush->path, result, start_ns, later(start_ns, end_ns) });
}

struct call_verdict crash_points_judge(struct party *p, const struct call_report *report)
{
	const uint64_t now_ns = later(clock_when(&p->clock, report->now_ns), p->l->run.now_ns);
	const struct file_use *flush = calls_find_flush(calls_of(p), report->id);
	struct call_verdict verdict = { 0 };

	if (report->moment == FAULT_BEFORE) {
		begin_call(p, report, now_ns - p->l->cluster.faults.origin_ns, &verdict);
	} else if (report->moment == FAULT_AFTER && flush) {
		trace_flush_end(p, flush, now_ns, report->has_failed ? "failed" : "ok");
		calls_end_flush(calls_of(p), flush, !report->has_failed);
	}
	if (can_fire(&p->l->points))
		triggers_reach(&p->l->points.triggers, node_of(p), report, &verdict);
	if (verdict.error)
		verdict.evicts = disk_expect_error(p, report->call == FAULT_CALL_FLUSH);
	p->at_point = verdict.stops;
	verdict.watched = crash_points_watched(p);
	return verdict;
}

/* --- Faults --- */

static void fire(struct party *p, const struct trigger *t)
{
	t->kind->is_tested = true;
	if (p->l->cluster.network.trace)
		trace_trigger(network_trace(&p->l->cluster.network), p->l->run.now_ns, p->end.name, t->point, &t->order);
	if (fault_is_single_error(&t->order)) {
		p->l->cluster.faults.has_started_any = true;
		census_faults(p->l, &(struct fault_out){ &t->order, 1 });
	} else if (!fault_net_calm(p->l->cluster.network.traffic->net)) {
		(void)faults_order(&p->l->cluster.faults, &t->order, &(uint64_t){ 0 });
	}
}

/* All triggers are removed first, because a crash would make the others wait again. */
void crash_points_fire(struct party *p)
{
	struct triggers stopped = triggers_remove_stopped(&p->l->points.triggers, node_of(p));

	p->at_point = false;
	for (size_t i = 0; i < stopped.count; i++)
		fire(p, &stopped.trigger[i]);
	triggers_release(&stopped);
}

void crash_points_exited(struct party *p)
{
	struct host_calls *calls = calls_of(p);

	if (!calls)
		return;
	/* A flush that would start now has not started. */
	for (size_t i = 0; i < calls->flushing.count; i++)
		if (p->l->cluster.faults.origin_ns + calls->flushing.use[i].at_ns < p->l->run.now_ns)
			trace_flush_end(p, &calls->flushing.use[i], p->l->run.now_ns, "interrupted");
	calls_forget_processes(calls);
	aim_note_exit(&p->l->points.aim, node_of(p));
	triggers_unbind(&p->l->points.triggers, node_of(p));
	p->at_point = false;
}

void crash_points_power_cut(struct party *p)
{
	if (calls_of(p))
		calls_release(calls_of(p));
}
