/* faults: see faults.h */
#include "cmd/netfault/cluster/faults.h"
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/maelstrom/maelstrom.h"
#include "lib/core/fault/kinds.h"

#include <assert.h>

static void note_recovery(const struct faults *f)
{
	if (f->run->options->cluster.workload)
		maelstrom_recovered(f->run->options->cluster.workload);
}

static void apply_to_ends(const struct faults *f, const struct fault_order *o)
{
	for (struct wire_text name = { .p = o->nodes }; *name.p; name.p += name.len + (name.p[name.len] != '\0')) {
		struct router_end *e;

		name.len = strcspn(name.p, ",|");
		e = ends_find(&f->members->router->ends, name);
		if (!e || (e->role != ROUTER_NODE && e->role != ROUTER_TCP))
			continue;
		if (e->role == ROUTER_NODE && (o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME))
			handshake_set_paused(members_get(f->members, e), o->kind == FAULT_ORDER_PAUSE);
		e->ops->apply_fault(e, o);
	}
}

static bool is_real_time(const struct faults *f)
{
	return !f->run->options->lockstep;
}

/* Virtual time has its census for this. */
static void add_to_account(const struct faults *f, const struct fault_out *applied)
{
	uint64_t started = 0;

	for (size_t i = 0; i < applied->count; i++)
		started += account_is_fault(&applied->orders[i]);
	account_add_change(f->run->options->trial.account, f->run->now_ns, started, fault_net_count(f->network->traffic->net, ~0U),
			   UINT64_MAX);
}

/* The model has already applied the faults of the network. */
static void apply_orders(struct faults *f, const struct fault_out *out)
{
	assert(!f->is_applying);
	f->is_applying = true;
	for (size_t i = 0; f->network->trace && i < out->count; i++)
		trace_fault(network_trace(f->network), f->run->now_ns, &out->orders[i]);
	for (size_t i = 0; i < out->count; i++) {
		const struct fault_order *o = &out->orders[i];

		f->has_started_any |= o->kind != FAULT_ORDER_CALM;
		if (o->kind == FAULT_ORDER_CALM)
			note_recovery(f);
		else if (fault_is_of_node(o->kind) && o->nodes)
			apply_to_ends(f, o);
	}
	if (f->engine->faults_applied)
		f->engine->faults_applied(f->engine->owner, out);
	if (is_real_time(f) && f->run->options->trial.account && out->count)
		add_to_account(f, out);
	f->is_applying = false;
}

/* Returns the fault model's next deadline on the run's clock. */
static uint64_t next_deadline(const struct faults *f)
{
	const uint64_t deadline_ns = fault_net_deadline(f->network->traffic->net);

	if (f->network->traffic->faults_held || deadline_ns == FAULT_NEVER)
		return FAULT_NEVER;
	return f->origin_ns + deadline_ns;
}

/*
 * Applies the faults that are due, and returns the time that it has reached. Real time takes one deadline per step, so
 * that a brief reset of a proxy does not start and end in one step. It takes one step even if the turn has none left.
 */
static uint64_t advance(struct faults *f)
{
	struct fault_net *net = f->network->traffic->net;
	struct fault_out out;
	uint64_t until_ns;

	do {
		until_ns = is_real_time(f) ? least(next_deadline(f), f->run->now_ns) : f->run->now_ns;
		fault_net_advance(net, until_ns - f->origin_ns, &out);
		apply_orders(f, &out);
		f->steps_left -= f->steps_left > 0;
	} while (until_ns < f->run->now_ns && f->steps_left);
	return next_deadline(f) <= f->run->now_ns ? until_ns : f->run->now_ns;
}

/* An order takes effect immediately, ahead of the overdue faults for which this turn has no steps left. */
const char *faults_order(struct faults *f, const struct fault_order *o, uint64_t *id)
{
	struct fault_net *net = f->network->traffic->net;
	struct fault_out out;
	uint64_t at_ns;
	const char *why;

	*id = 0;
	run_update_clock(f->run);
	at_ns = is_real_time(f) && next_deadline(f) <= f->run->now_ns ? advance(f) : f->run->now_ns;
	why = fault_net_order(net, at_ns - f->origin_ns, o, &out);
	if (why)
		return why;
	for (size_t i = 0; i < out.count; i++)
		if (!out.orders[i].ends && out.orders[i].kind == o->kind)
			*id = out.orders[i].id;
	apply_orders(f, &out);
	return nullptr;
}

static uint64_t next_step(const struct faults *f)
{
	return f->network->chain && !fault_net_calm(f->network->traffic->net) ? chain_due(f->network->chain) : FAULT_NEVER;
}

/* As in Maelstrom, faults start only after all nodes are ready. */
uint64_t faults_deadline(const struct faults *f)
{
	if (f->run->options->cluster.maelstrom && !f->handshake->all_ready)
		return FAULT_NEVER;
	return least(next_deadline(f), next_step(f));
}

static uint64_t apply_for_chain(void *faults, const struct fault_order *o)
{
	uint64_t id;

	(void)faults_order(faults, o, &id);
	return id;
}

void faults_apply_due(struct faults *f)
{
	(void)advance(f);
	if (next_step(f) <= f->run->now_ns && chain_step(f->network->chain, f->run->now_ns, apply_for_chain, f))
		note_recovery(f);
}

void faults_hold(struct faults *f)
{
	f->network->traffic->faults_held = true;
}

void faults_start(struct faults *f)
{
	f->network->traffic->faults_held = false;
	f->origin_ns = f->run->now_ns;
	if (f->network->trace)
		trace_ready(network_trace(f->network), f->run->now_ns);
}

bool faults_are_held(const struct faults *f)
{
	return f->network->traffic->faults_held;
}
