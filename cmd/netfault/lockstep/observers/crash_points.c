/* crash_points: see crash_points.h. */
#include "cmd/netfault/lockstep/observers/crash_points.h"
#include "lib/core/fault/aimed.h"
#include "lib/format/plan/plan.h"
#include "cmd/netfault/sandbox/scratch.h"

enum { WARNINGS_MAX = 10, PAGE_BYTES = 4096 };

/* Returns nullptr unless the process is a node on a host. */
static struct host_calls *calls_of(const struct crash_points *points, const struct process *p)
{
	return points->calls && p->end->role == ROUTER_NODE ? &points->calls[p->index] : nullptr;
}

/* --- The start and the end of a run --- */

static void add_trigger(struct crash_points *points, const struct fault_order *given, const struct net_place *place)
{
	struct fault_order o = *given;

	o.nodes = triggers_resolve_nodes(points->network->traffic->net, points->network->seed, given);
	if (!o.for_ns && !fault_is_single_error(&o))
		o.for_ns = points->run->options->faults.model.heal_after_ns;
	triggers_add(&points->triggers, &o, place);
}

void crash_points_open(struct crash_points *points, struct disks *disks, struct census *census)
{
	struct cluster *cluster = disks->all->cluster;
	const struct net_options *o = cluster->run->options;
	size_t count;
	const struct fault_order *orders = net_orders(o, &count);

	*points = (struct crash_points){
		.run = cluster->run, .network = &cluster->network, .faults = &cluster->faults, .disks = disks, .census = census,
		.nodes = disks->all->nodes, .is_stopped = must_calloc(disks->all->count, sizeof(bool)),
	};
	if (!o->virtual_time.hosts)
		return;
	points->calls = must_calloc(points->nodes + 1, sizeof(*points->calls));
	points->triggers = (struct triggers){ .nodes = points->network->names, .node_count = points->nodes };
	points->aim = (struct aim){
		.net = points->network->traffic->net, .kinds = &points->kinds, .seed = o->faults.model.seed,
		.every_ns = o->faults.model.every_ns, .end_ns = least(o->faults.model.calm_ns, net_planned_end(o)),
	};
	aim_open(&points->aim, points->nodes, o->virtual_time.ready);
	for (size_t i = 0; i < count; i++)
		if (orders[i].trigger.call && orders[i].kind != FAULT_ORDER_STALL)
			add_trigger(points, &orders[i], o->faults.replayed ? nullptr : &o->faults.place[i]);
}

static void warn_of_trigger(struct crash_points *points, const struct triggers *all, const struct trigger *t)
{
	const struct fault_trigger *wanted = &t->order.trigger;
	const char *file = t->place ? t->place->file : points->run->options->faults.replay;
	const char *why = "its call was still in progress";
	uint64_t most = 0;

	for (size_t i = 0; i < all->node_count; i++)
		most = later(most, t->matches[i]);
	if (most <= wanted->skipped)
		why = scratch_text("it needs %ju matching call%s, and saw %ju", (uintmax_t)wanted->skipped + 1, wanted->skipped ? "s" : "",
				   (uintmax_t)most);
	run_warn_untested(points->run, scratch_text("%s:%zu: the trigger '%s %s%s%s' never fired: %s", file, t->order.line,
						    plan_moment_name[wanted->moment], plan_call_name[wanted->call],
						    *wanted->file ? " " : "", wanted->file, why));
}

void crash_points_warn(struct crash_points *points, const struct triggers *all)
{
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++)
		if (all->trigger[i].order.line && count++ < WARNINGS_MAX)
			warn_of_trigger(points, all, &all->trigger[i]);
	if (count > WARNINGS_MAX)
		run_warn_untested(points->run, scratch_text("%zu triggers in all never fired", count));
}

void crash_points_close(struct crash_points *points)
{
	for (size_t i = 0; points->calls && i < points->nodes; i++)
		calls_release(&points->calls[i]);
	free(points->calls);
	free(points->is_stopped);
	triggers_release(&points->triggers);
	aim_close(&points->aim);
	kinds_release(&points->kinds);
}

/* --- Reports --- */

static bool can_fire(const struct crash_points *points)
{
	return !fault_net_calm(points->aim.net) && (points->triggers.count || aim_is_active(&points->aim));
}

uint32_t crash_points_watched(const struct crash_points *points, const struct process *p)
{
	const struct host_calls *calls = calls_of(points, p);

	if (!calls || faults_are_held(points->faults))
		return 0;
	if (!can_fire(points))
		return points->network->trace ? 1U << FAULT_CALL_FLUSH : 0;
	/* The nemesis needs only the first send after each file call. */
	if (calls->unflushed.count && (!calls->has_sent || triggers_await_send(&points->triggers)))
		return ~(1U << FAULT_CALL_MODE);
	return ~(1U << FAULT_CALL_MODE | 1U << FAULT_CALL_SEND);
}

static void aim_at(struct crash_points *points, const struct process *p, const struct file_call *c)
{
	struct fault_order o;

	/* In a replay, the trigger must not match an earlier call with the same time. */
	if (c->at_ns == calls_of(points, p)->last_ns[c->type] || triggers_any_stopped(&points->triggers) ||
	    !aim_choose(&points->aim, c, &o))
		return;
	if (!plan_mentions(&o, p->end->name) && points->nodes > 1)
		snprintf(o.trigger.host, sizeof(o.trigger.host), "%s", p->end->name);
	add_trigger(points, &o, nullptr);
	fault_order_release(&o);
}

static void begin_call(struct crash_points *points, const struct process *p, const struct call_report *report, uint64_t at_ns,
		       struct call_verdict *verdict)
{
	struct host_calls *calls = calls_of(points, p);
	struct file_call c = {
		.id = report->id, .at_ns = at_ns, .type = report->call, .node = p->index, .process = report->process,
		.path = disk_relative_path(points->disks, report->paths), .spans_pages = report->bytes > PAGE_BYTES,
		.new_path = disk_relative_path(points->disks, report->paths + strlen(report->paths) + 1),
	};

	if (c.type == FAULT_CALL_SEND)
		c.path = calls->unflushed.use[calls->unflushed.count - 1].path;
	if (can_fire(points)) {
		c.flushes_writes = c.type == FAULT_CALL_FLUSH && calls_is_unflushed(calls, c.path);
		c.kind = kinds_count(&points->kinds, &c, calls_previous(calls, &c)->kind);
		aim_at(points, p, &c);
		triggers_match(&points->triggers, calls, &c, verdict);
	}
	calls_add(calls, &c);
}

static void trace_flush_end(struct crash_points *points, const struct process *p, const struct file_use *flush, uint64_t end_ns,
			    const char *result)
{
	const uint64_t start_ns = points->faults->origin_ns + flush->at_ns;

	if (points->network->trace)
		trace_flushed(network_trace(points->network), points->run->now_ns,
			      &(struct trace_disk_flush){ p->end->name, flush->path, result, start_ns, later(start_ns, end_ns) });
}

struct call_verdict crash_points_judge(struct crash_points *points, const struct process *p, const struct call_report *report)
{
	const uint64_t now_ns = later(clock_when(&p->time.clock, report->now_ns), points->run->now_ns);
	const struct file_use *flush = calls_find_flush(calls_of(points, p), report->id);
	struct call_verdict verdict = {};

	if (report->moment == FAULT_BEFORE) {
		begin_call(points, p, report, now_ns - points->faults->origin_ns, &verdict);
	} else if (report->moment == FAULT_AFTER && flush) {
		trace_flush_end(points, p, flush, now_ns, report->has_failed ? "failed" : "ok");
		calls_end_flush(calls_of(points, p), flush, !report->has_failed);
	}
	if (can_fire(points))
		triggers_reach(&points->triggers, p->index, report, &verdict);
	if (verdict.error)
		verdict.evicts = disk_expect_error(&points->disks->disk[p->index], report->call == FAULT_CALL_FLUSH);
	points->is_stopped[p->index] = verdict.stops;
	verdict.watched = crash_points_watched(points, p);
	return verdict;
}

/* --- Faults --- */

static void fire(struct crash_points *points, const struct process *p, const struct trigger *t)
{
	t->kind->is_tested = true;
	if (points->network->trace)
		trace_trigger(network_trace(points->network), points->run->now_ns, p->end->name, t->point, &t->order);
	if (fault_is_single_error(&t->order)) {
		points->faults->has_started_any = true;
		census_faults(points->census, &(struct fault_out){ &t->order, 1 });
	} else if (!fault_net_calm(points->network->traffic->net)) {
		(void)faults_order(points->faults, &t->order, &(uint64_t){ 0 });
	}
}

/* All triggers are removed first, because a crash would make the others wait again. */
void crash_points_fire(struct crash_points *points, const struct process *p)
{
	struct triggers stopped = triggers_remove_stopped(&points->triggers, p->index);

	points->is_stopped[p->index] = false;
	for (size_t i = 0; i < stopped.count; i++)
		fire(points, p, &stopped.trigger[i]);
	triggers_release(&stopped);
}

void crash_points_exited(struct crash_points *points, const struct process *p)
{
	struct host_calls *calls = calls_of(points, p);

	if (!calls)
		return;
	/* A flush that would start now has not started. */
	for (size_t i = 0; i < calls->flushing.count; i++)
		if (points->faults->origin_ns + calls->flushing.use[i].at_ns < points->run->now_ns)
			trace_flush_end(points, p, &calls->flushing.use[i], points->run->now_ns, "interrupted");
	calls_forget_processes(calls);
	aim_note_exit(&points->aim, p->index);
	triggers_unbind(&points->triggers, p->index);
	points->is_stopped[p->index] = false;
}

void crash_points_power_cut(struct crash_points *points, const struct process *p)
{
	if (calls_of(points, p))
		calls_release(calls_of(points, p));
}
