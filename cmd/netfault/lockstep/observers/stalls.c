/* stalls: see stalls.h. */
#include "cmd/netfault/lockstep/observers/stalls.h"
#include "lib/base/stable_sort.h"
#include "lib/core/fault/aimed.h"
#include "lib/format/plan/plan.h"

enum { CHOSEN_MAX = FAULT_ORDERS_MAX / 2 };     /* so that a replay has room for the other faults */

static struct cluster *cluster_of(const struct stalls *s)
{
	return s->disks->all->cluster;
}

/* --- The start and the end of a run --- */

/* The fault model does not know of stalls, so a planned heal becomes their duration.  Returns 0 if the stall never ends. */
static uint64_t duration_of(const struct net_options *options, const struct fault_order *stall)
{
	size_t count;
	const struct fault_order *orders = net_orders(options, &count);
	uint64_t for_ns = stall->for_ns ? stall->for_ns : options->faults.model.heal_after_ns;

	for (const struct fault_order *o = orders; stall->id && o < orders + count; o++) {
		const bool is_later = o->at_ns > stall->at_ns || (o->at_ns == stall->at_ns && o > stall);

		if (o->kind == FAULT_ORDER_HEAL && o->id == stall->id && is_later)
			for_ns = least(for_ns ? for_ns : FAULT_NEVER, later(1, o->at_ns - stall->at_ns));
	}
	return for_ns;
}

static void add_planned(struct stalls *s, const struct fault_order *given, const struct net_place *place)
{
	struct planned_stall *p = &s->planned[s->planned_count++];

	*p = (struct planned_stall){ .order = *given, .place = place };
	p->order.nodes = triggers_resolve_nodes(cluster_of(s)->network.traffic->net, cluster_of(s)->network.seed, given);
	if (!fault_is_single_stall(given))
		p->order.for_ns = duration_of(cluster_of(s)->run->options, given);
}

static int compare_times(const void *one, const void *other)
{
	const struct planned_stall *a = one, *b = other;

	return (a->order.at_ns > b->order.at_ns) - (a->order.at_ns < b->order.at_ns);
}

void stalls_open(struct stalls *s, struct disks *disks)
{
	const struct processes *all = disks->all;
	const struct net_options *o = all->run->options;
	size_t count;
	const struct fault_order *orders = net_orders(o, &count);

	*s = (struct stalls){
		.disks = disks, .names = must_calloc(all->count + 1, sizeof(*s->names)), .last_ns = must_calloc(all->count + 1, sizeof(uint64_t)),
	};
	if (!net_has_stalls(o))
		return;
	for (size_t i = 0; i < all->count; i++)
		s->names[i] = all->process[i].end->name;
	s->triggers = (struct triggers){ .nodes = s->names, .node_count = all->count };
	s->planned = must_calloc(count + 1, sizeof(*s->planned));
	if (o->faults.model.nemesis & FAULT_NEMESIS_STALL)
		s->planned[s->planned_count++].order = (struct fault_order){ .kind = FAULT_ORDER_STALL, .trigger.call = FAULT_CALL_ANY };
	for (size_t i = 0; i < count; i++)
		if (orders[i].kind == FAULT_ORDER_STALL)
			add_planned(s, &orders[i], o->faults.replayed ? nullptr : &o->faults.place[i]);
	stable_sort(s->planned, s->planned_count, sizeof(*s->planned), compare_times);
}

void stalls_close(struct stalls *s)
{
	for (size_t i = 0; i < s->planned_count; i++) {
		fault_order_release(&s->planned[i].order);
		stall_aim_free(s->planned[i].aim);
	}
	triggers_release(&s->triggers);
	free(s->planned);
	free(s->last_ns);
	free(s->names);
}

/* --- Planned stalls --- */

/* Each call is compared with all triggers, so a stall becomes one only when it is due. */
static void start_due(struct stalls *s, uint64_t at_ns)
{
	const struct net_options *o = cluster_of(s)->run->options;

	for (; s->started < s->planned_count && s->planned[s->started].order.at_ns <= at_ns; s->started++) {
		struct planned_stall *p = &s->planned[s->started];

		if (fault_is_single_stall(&p->order)) {
			triggers_add(&s->triggers, &p->order, p->place);
			p->order.nodes = nullptr;
		} else {
			p->aim = stall_aim_new(&p->order, cluster_of(s)->network.seed, least(o->faults.model.calm_ns, net_planned_end(o)));
		}
	}
	while (s->expired < s->started && !s->planned[s->expired].aim)
		s->expired++;
}

const struct triggers *stalls_left(struct stalls *s)
{
	start_due(s, FAULT_NEVER);
	return &s->triggers;
}

/* Returns true if one of the lasting stalls chooses the call. */
static bool choose(struct stalls *s, const struct file_call *c, struct fault_order *chosen)
{
	for (struct planned_stall *p = s->planned + s->expired; p < s->planned + s->started; p++) {
		const struct fault_order *o = &p->order;

		if (!p->aim || c->at_ns < o->at_ns)
			continue;
		if (o->for_ns && c->at_ns - o->at_ns >= o->for_ns) {
			stall_aim_free(p->aim);
			p->aim = nullptr;
		} else if (triggers_is_match(o, s->names[c->node], nullptr, c) && stall_aim_choose(p->aim, c, chosen)) {
			return true;
		}
	}
	return false;
}

/* --- Reports --- */

bool stalls_are_watching(const struct stalls *s, const struct process *p)
{
	const struct cluster *cluster = p->all->cluster;

	return s->planned_count && !faults_are_held(&cluster->faults) && !fault_net_calm(cluster->network.traffic->net);
}

static void begin_call(struct stalls *s, const struct process *p, const struct call_report *report, uint64_t at_ns,
		       struct call_verdict *verdict)
{
	const struct file_call c = {
		.id = report->id, .at_ns = at_ns, .type = report->call, .node = p->index, .process = report->process, .caller = &report->caller,
		.path = disk_relative_path(s->disks, report->paths),
		.new_path = disk_relative_path(s->disks, report->paths + strlen(report->paths) + 1),
	};
	struct fault_order o;

	start_due(s, at_ns);
	/* In a replay, the trigger must not match an earlier call with the same time. */
	if (at_ns != s->last_ns[p->index] && s->count < CHOSEN_MAX && choose(s, &c, &o)) {
		o.nodes = must_strdup(p->end->name);
		triggers_add(&s->triggers, &o, nullptr);
	}
	s->last_ns[p->index] = at_ns;
	triggers_match(&s->triggers, nullptr, &c, verdict);
}

/* simtime carries out a stall by itself, so the turn need not end.  The event has the time of the turn's start. */
struct call_verdict stalls_judge(struct stalls *s, const struct process *p, const struct call_report *report)
{
	struct cluster *cluster = cluster_of(s);
	const uint64_t at_ns = later(clock_when(&p->time.clock, report->now_ns), p->run->now_ns) - cluster->faults.origin_ns;
	struct call_verdict verdict = {};
	struct triggers reached;

	if (!stalls_are_watching(s, p))
		return verdict;
	if (report->moment == FAULT_BEFORE)
		begin_call(s, p, report, at_ns, &verdict);
	triggers_reach(&s->triggers, p->index, report, &verdict);
	reached = triggers_remove_stopped(&s->triggers, p->index);
	for (const struct trigger *t = reached.trigger; t < reached.trigger + reached.count; t++) {
		verdict.stall_ns = later(verdict.stall_ns, t->order.stall_ns);
		s->count++;
		if (cluster->network.trace)
			trace_trigger(network_trace(&cluster->network), p->run->now_ns, p->end->name, t->point, &t->order);
	}
	triggers_release(&reached);
	return verdict;
}

void stalls_exited(struct stalls *s, const struct process *p)
{
	triggers_unbind(&s->triggers, p->index);
}
