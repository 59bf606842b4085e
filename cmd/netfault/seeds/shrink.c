/*
 * shrink: minimizes a failing run while it still fails in the same way.
 *
 * The faults in the run's trace become a plan, which replaces --nemesis. A run without hosts is first cut at the time
 * of its failure. Delta debugging (Zeller, Hildebrandt: "Simplifying and Isolating Failure-Inducing Input", 2002) then removes
 * the faults that are not needed: first all, then halves, quarters, and single ones. A workload's requests follow,
 * again by delta debugging, and then the clients. Bisection serves where the time is unknown, and for the requests of
 * client processes, of which only the last ones can be removed.
 *
 * The shrunk run must pass once the bug is fixed, but a judge or a client may fail only because a run is too short. So
 * if the run has either, a shorter run counts only if an equally short control run, which normally passes, still passes.
 * A control has no faults, and so cannot show what a recovery needs. Therefore hosts keep their --until, a fault keeps the
 * line that ends it, and a run with faults is cut only if lincheck or nothing judges it. The load of hosts with faults is
 * shortened only if the run reaches its judge, because kvload fails unless the servers recover in time.
 */
#include "lib/base/cli/duration.h"
#include "lib/base/pattern.h"
#include "cmd/netfault/maelstrom/arrivals.h"
#include "cmd/netfault/modes.h"
#include "cmd/netfault/seeds/shrinker.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NUMBER_BYTES = 32, CONTROLS_MAX = 3, REQUEST_ITEMS_MAX = 100000 };

static const uint64_t MS = 1000000, RECOVERY_NS_MAX = 5000000000;
static const uint64_t WRITE_NS = 100000000;     /* the time that a write is assumed to take at most */

/* --- Reading the original run --- */

static uint64_t ms_after(uint64_t ns)
{
	return (ns / MS + 1) * MS;
}

/* Removes the requests that are due after the load. A trace's count also includes setup messages and final reads. */
static void limit_requests(struct shrinker *s)
{
	if (s->workload)
		s->requests = arrivals_before(s->workload, s->until_ns, s->requests);
	for (size_t i = 0; i < s->items.count; i++)
		s->items.item[i].off |= s->items.item[i].number > s->requests;
}

/* A workload is shortened through its load phase, which ends with the faults. */
static void measure(struct shrinker *s, struct extent e)
{
	s->requests = s->workload && s->workload->ops ? least(e.requests, s->workload->ops) : e.requests;
	s->calm_ns = recipe_find(&s->base, "hosts") ? e.calm_ns : 0;
	s->until_ns = ms_after(s->workload && e.calm_ns ? e.calm_ns : e.end_ns);
	if (s->workload && !recipe_find(&s->base, "fault-chain"))
		s->until_ns = least(ms_after(e.end_ns), s->workload->time_ns);
	limit_requests(s);
}

/* Repeats the run and reads its trace. Returns true if it fails in the same way. */
static bool record(struct shrinker *s, const struct recipe *r, const struct net_setup *net)
{
	int fd = must_memfd();
	struct recipe traced = recipe_copy(r);
	bool again;

	recipe_add(&traced, "trace", memfd_path(fd));
	again = shrinker_holds(s, &traced, nullptr);
	if (again) {
		struct extent extent = items_read_trace(&s->items, memfd_path(fd));

		if (!s->workload)
			items_add_late_ends(&s->items, net, &extent);
		measure(s, extent);
	}
	recipe_release(&traced);
	close(fd);
	return again;
}

/* --- Reducing duration, clients and requests --- */

/* The settings that determine the size of a workload. */
static const char load_time[] = "time", load_clients[] = "clients";
/* The --time of client hosts that run kvload. Unlike --until, it shortens a run without cutting off the final reads. */
static const char hosts_time[] = "kvload";
/* The --client to remove, by its position. */
static const char spare_client[] = "client";

static void set_number(struct recipe *r, const char *option, uint64_t number)
{
	char text[DURATION_BYTES + NUMBER_BYTES];

	if (modes_lists("time until calm", option))
		duration_write(text, number);
	else
		snprintf(text, sizeof(text), "%ju", (uintmax_t)number);
	if (option == load_time || option == load_clients) {
		recipe_set(r, option, text);
		return;
	}
	recipe_remove(r, option);
	recipe_add(r, option, text);
}

static bool is_faultless(const struct shrinker *s)
{
	return !items_left(&s->items, ITEM_FAULT) && !items_left(&s->items, ITEM_OPTION);
}

/* lincheck accepts any prefix of a correct history.  Another judge may wait for something. */
static bool has_own_judge(const struct shrinker *s)
{
	const char *judge = recipe_find(&s->base, "judge");

	return judge && !pattern_matches("^([^ ]*/)?lincheck [^;&|]*$", judge);
}

/* A limit applies to a fraction or a quantile of the load, so a correct node can exceed it in a part of that load. */
static bool exceeds_limit(const struct shrinker *s)
{
	return s->workload && s->verdict->failure.source == FAILURE_JUDGE && !recipe_find(&s->base, "judge");
}

/* Such a run shows that its clients have finished, although the bug has occurred. */
static bool reaches_lincheck(const struct shrinker *s)
{
	return s->verdict->failure.source == FAILURE_JUDGE && !has_own_judge(s);
}

/* Finds a control that passes: the run without its faults or, if it has none or still fails, another seed. */
static void find_control(struct shrinker *s)
{
	for (uint64_t i = 0; i < CONTROLS_MAX && s->needs_control && !s->controlled && !shrinker_is_over(s); i++) {
		recipe_release(&s->control);
		s->control = recipe_copy(&s->base);
		if (i || is_faultless(s))
			set_number(&s->control, "seed", s->base.seed + i + 1);
		s->controlled = shrinker_holds(s, nullptr, &s->control);
	}
}

/* Returns the calm for a shorter load, so that hosts keep their time to recover; FAULT_NEVER if the load has none. */
static uint64_t calm_of(const struct shrinker *s, uint64_t load_ns)
{
	const uint64_t recovery_ns_max = reaches_lincheck(s) ? RECOVERY_NS_MAX : FAULT_NEVER;

	if (!s->calm_ns || s->calm_ns > s->load_ns)
		return FAULT_NEVER;
	return least(s->calm_ns, load_ns - least(load_ns, least(s->load_ns - s->calm_ns, recovery_ns_max)));
}

static struct recipe resized(const struct shrinker *s, const struct recipe *from, const char *option, uint64_t number)
{
	struct recipe r = recipe_copy(from);

	if (option == spare_client)
		recipe_remove_one(&r, option, number);
	else if (option != hosts_time)
		set_number(&r, option, number);
	else if (recipe_limit_load(&r, number) && calm_of(s, number) != FAULT_NEVER)
		set_number(&r, "calm", calm_of(s, number));
	return r;
}

/* If every seed fails, there is no control.  An earlier --until is then still safe for an exit, and for lincheck's verdict. */
static bool is_safe_cut(const struct shrinker *s, const char *option)
{
	const bool exits = s->verdict->failure.source == FAILURE_NODE && !has_own_judge(s);

	return !strcmp(option, "until") && recipe_find(&s->base, "judge") && (exits || reaches_lincheck(s));
}

/* Changes the base and the control, and keeps the change if the run still fails. */
static bool try_size(struct shrinker *s, const char *option, uint64_t number)
{
	struct recipe base = resized(s, &s->base, option, number), control = resized(s, &s->control, option, number);
	const bool may_try = s->controlled || !s->needs_control || is_safe_cut(s, option);
	bool fails = may_try && shrinker_holds(s, &base, s->controlled ? &control : nullptr);

	recipe_release(fails ? &s->base : &base);
	recipe_release(fails ? &s->control : &control);
	if (fails) {
		s->base = base;
		s->control = control;
	}
	return fails;
}

/* Bisects for the smallest value that still fails, to within an eighth. */
static uint64_t find_least(struct shrinker *s, const char *option, uint64_t most, uint64_t unit)
{
	uint64_t found = most, too_few = 0;

	while (found - too_few > found / 8 + unit && !shrinker_is_over(s)) {
		uint64_t middle = (too_few + found) / 2 / unit * unit;

		if (try_size(s, option, middle))
			found = middle;
		else
			too_few = middle;
	}
	return found;
}

/* Another judge than lincheck may check the recovery, and only a calm tells how long that may take. */
static bool may_shorten_hosts(const struct shrinker *s)
{
	if (is_faultless(s) || reaches_lincheck(s))
		return true;
	return s->verdict->failure.source == FAILURE_JUDGE && calm_of(s, s->load_ns) != FAULT_NEVER;
}

/*
 * kvload fails if no write succeeds, and a fixed server may reject the writes that the faulty one has acknowledged.  So a short
 * load needs a write before the first fault.  The control shows that, if it passes with a load that ends before that fault.
 */
static bool writes_before_faults(struct shrinker *s)
{
	uint64_t first_ns = FAULT_NEVER;
	struct recipe control;
	bool passes;

	for (const struct item *item = s->items.item; item < s->items.item + s->items.count; item++)
		if (item->kind == ITEM_FAULT && !item->off && item->fault.kind != FAULT_ORDER_STALL)
			first_ns = least(first_ns, item->fault.at_ns);
	if (first_ns == FAULT_NEVER)
		return true;
	if (!s->controlled || first_ns <= WRITE_NS)
		return false;
	control = recipe_copy(&s->control);
	recipe_limit_load(&control, first_ns - WRITE_NS);
	recipe_remove(&control, "judge");
	passes = shrinker_holds(s, nullptr, &control);
	recipe_release(&control);
	return passes;
}

/* Shortens the load of hosts. Faults after the earlier calm never start, so they are removed without a run. */
static void shorten_hosts(struct shrinker *s)
{
	uint64_t calm_ns;

	if (!s->load_ns || !may_shorten_hosts(s) || !writes_before_faults(s))
		return;
	calm_ns = calm_of(s, find_least(s, hosts_time, s->load_ns, 100 * MS));
	for (size_t i = 0; i < s->items.count; i++)
		s->items.item[i].off |= s->items.item[i].fault.at_ns > calm_ns;
}

/* Cuts the run at the time of its failure. If that is unknown, or is after a workload's load, `bisect` searches. */
static void shorten(struct shrinker *s, bool bisect)
{
	const char *option = s->workload ? load_time : "until";
	uint64_t cut_ns = ms_after(s->failed_ns);

	if (s->failed_ns && cut_ns <= s->until_ns && try_size(s, option, cut_ns))
		s->until_ns = cut_ns;
	else if (bisect)
		s->until_ns = find_least(s, option, s->until_ns, MS);
	limit_requests(s);
}

/* A run keeps one client process, because it would otherwise end differently. */
static void drop_clients(struct shrinker *s)
{
	if (s->workload)
		(void)find_least(s, load_clients, s->workload->clients, 1);
	/* A client may be needed for a recovery, unless the run reaches lincheck without it. */
	if (!is_faultless(s) && !reaches_lincheck(s))
		return;
	for (size_t i = recipe_count(&s->base, "client"); i-- && recipe_count(&s->base, "client") > 1 && !shrinker_is_over(s);)
		(void)try_size(s, spare_client, i);
}

/* Turns a workload's requests into items. Returns false if the run then fails differently or not at all. */
static bool select_requests(struct shrinker *s)
{
	size_t before = s->items.count;

	if (!s->workload || s->needs_control || s->requests > REQUEST_ITEMS_MAX)
		return false;
	items_add_requests(&s->items, s->requests);
	if (try_size(s, load_time, s->until_ns))
		return true;
	s->items.count = before;
	return false;
}

/* --- The whole search --- */

static bool fails_as_plan(struct shrinker *s, const struct recipe *original)
{
	if (recipe_find(&s->base, "fault-chain"))
		set_number(&s->base, load_time, s->until_ns);
	recipe_remove(&s->base, "nemesis every fault-chain heal-after plan");
	/* The plan may have had the calm, which the final reads of hosts depend on. */
	if (s->calm_ns)
		set_number(&s->base, "calm", s->calm_ns);
	buf_release(&s->base.plan);
	items_move_options(&s->items, &s->base, original);
	return shrinker_holds(s, &s->base, nullptr);
}

/* The faults come first, because runs of hosts are slow, and a trigger may fire later without the other faults. */
static void reduce_hosts(struct shrinker *s)
{
	shrinker_drop_items(s, false);
	if (items_left(&s->items, ITEM_FAULT) > 1 && !shrinker_is_over(s))
		shrinker_isolate_trigger(s);
	for (size_t i = 0; i < s->items.count && !shrinker_is_over(s); i++)
		if (!s->items.item[i].off)
			shrinker_generalize_file(s, &s->items.item[i].fault.damage);
	if (may_shorten_hosts(s) && (s->load_ns || recipe_count(&s->base, "client") > 1))
		find_control(s);
	shorten_hosts(s);
	drop_clients(s);
}

/* A shrunk run covers little, so --strict would fail it even after the fix.  The option stays if its final reads find the bug. */
static void drop_strict(struct shrinker *s)
{
	struct recipe lax;

	if (!recipe_find(&s->base, "strict"))
		return;
	lax = recipe_copy(&s->base);
	recipe_remove(&lax, "strict");
	if (shrinker_holds(s, &lax, nullptr))
		recipe_remove(&s->base, "strict");
	recipe_release(&lax);
}

static void reduce(struct shrinker *s)
{
	const enum failure_source source = s->verdict->failure.source;

	s->needs_control = (source != FAILURE_NODE && source != FAILURE_WORKLOAD && !(source == FAILURE_GAP && s->workload)) ||
			   recipe_find(&s->base, "judge client");
	/* A workload's limits suit only its whole load. */
	if (!s->needs_control)
		recipe_set(&s->base, "messages median max availability", nullptr);
	if (source != FAILURE_GAP)
		drop_strict(s);
	s->whole = recipe_copy(&s->base);
	shrinker_reduce_stalls(s);
	if (recipe_find(&s->base, "hosts")) {
		reduce_hosts(s);
		return;
	}
	/* A strict run needs its ending, which an earlier --until would cut off. */
	if (!s->workload && recipe_find(&s->base, "strict")) {
		shrinker_drop_items(s, false);
		return;
	}
	if (has_own_judge(s) || exceeds_limit(s)) {
		shrinker_drop_items(s, false);
		if (!is_faultless(s) || exceeds_limit(s))
			return;
	}
	find_control(s);
	shorten(s, true);
	shrinker_drop_items(s, false);
	if (select_requests(s)) {
		/* Fewer requests change the nodes' timing, so a fault that was needed may now be removed. */
		while (shrinker_drop_items(s, true)) {
			shorten(s, false);
			if (!shrinker_drop_items(s, false))
				break;
		}
		s->requests = items_left(&s->items, ITEM_REQUEST);
	}
	/* Clients come last. When all are busy, requests wait or move to other nodes, and so depend on each other. */
	drop_clients(s);
	if (!s->workload)
		s->requests = find_least(s, "requests", s->requests, 1);
}

static struct run_size size_of(const struct shrinker *s)
{
	return (struct run_size){ items_left(&s->items, ITEM_FAULT), s->requests, s->until_ns };
}

/* A shrunk run ends as early as it can, so the smallest delay would hide its failure.  The other seeds get the whole run. */
static struct regression try_other_seeds(struct shrinker *s, const struct recipe *shrunk, const struct net_options *o)
{
	struct items faults = s->items;
	struct regression found;

	while (faults.count && faults.item[faults.count - 1].kind == ITEM_REQUEST)
		faults.count--;
	shrinker_generalize_stalls(s, o);
	found = regression_find(s->pool, items_put(&faults, &s->whole), s->verdict);
	if (found.failed || shrinker_is_over(s))
		return found;
	recipe_release(&found.recipe);
	return regression_find(s->pool, recipe_copy(shrunk), s->verdict);
}

struct shrunk shrink(struct pool *pool, const struct seeds_options *o, struct recipe *r, const struct verdict *v)
{
	const struct opt_state load = { .given = "--workload", .argument = recipe_find(r, "workload") };
	struct shrinker s = { .pool = pool, .verdict = v };
	struct maelstrom_options workload;
	struct shrunk shrunk = { .runs = 0 };
	struct recipe original = { .argv = nullptr };   /* the items point into it */
	bool again;

	if (!o->shrink_ns)
		return shrunk;
	if (load.argument) {
		maelstrom_read(&workload, &load);
		workload.seed = r->seed;
		s.workload = &workload;
	}
	pool->runs = 0;
	pool->seed = r->seed;
	pool->started_ns = monotonic_ns();
	pool->until_ns = pool->started_ns + o->shrink_ns - o->shrink_ns / 4;    /* the rest is for other seeds */
	s.base = recipe_copy(r);
	s.load_ns = o->net->options.virtual_time.hosts ? recipe_limit_load(&s.base, FAULT_NEVER) : 0;
	again = record(&s, r, o->net);
	shrunk.before = size_of(&s);
	shrunk.reduced = again && fails_as_plan(&s, r);
	if (shrunk.reduced) {
		reduce(&s);
		original = *r;
		*r = items_put(&s.items, &s.base);
	}
	if (pool->halted_ns) {
		shrunk.obstacle = pool->signal ? "a signal has stopped the search" : "the budget has ended; search this seed alone";
	} else if (shrinker_is_over(&s)) {
		shrunk.obstacle = pool->broken.len ? "a system error has stopped it"
						   : "the time ran out; raise --shrink";
	} else if (!shrunk.reduced) {
		shrunk.obstacle = again ? "the run passes when a plan replaces the nemesis"
					: "the failure did not occur a second time";
	}
	shrunk.after = size_of(&s);
	shrunk.runs = pool->runs;
	pool->until_ns = pool->started_ns + o->shrink_ns;
	if (shrunk.reduced && !pool->broken.len)
		shrunk.regression = try_other_seeds(&s, r, &o->net->options);
	pool->until_ns = 0;
	items_release(&s.items);
	recipe_release(&original);
	recipe_release(&s.base);
	recipe_release(&s.whole);
	recipe_release(&s.control);
	return shrunk;
}
