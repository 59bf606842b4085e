/*
 * draw: derives a run's options from its seed.
 *
 * One seed in four uses all kinds of --nemesis. The others use a random subset, because some bugs appear only on a
 * mostly quiet network. The interval between faults also varies.
 *
 * With a workload, most seeds run one chain of faults under a light load. Such a run is short, so the search tries
 * many, and a failure is small before it is shrunk. Chains grow with the seed, as test cases do in QuickCheck.
 */
#include "lib/base/cli/date.h"
#include "lib/base/cli/duration.h"
#include "lib/base/os/shell.h"
#include "lib/core/fault/fault.h"
#include "lib/format/plan/plan.h"
#include "cmd/netfault/modes.h"
#include "cmd/netfault/seeds/inside.h"
#include "cmd/netfault/kit/settings.h"
#include "lib/base/os/script.h"

#include <stdio.h>
#include <stdlib.h>

enum {
	ALL_OF = 4,
	UNCHAINED_EVERY = 16,           /* a multiple of this has faults at random times, and the full load */
	IN_FLIGHT = 200,                /* the requests of one default timeout at a chain's highest rate */
	CHAIN_MIN = 3,
	SEEDS_PER_FAULT = 100,          /* the longest chain grows by one fault in this many seeds */
	GROWTH_CYCLE = 1000,            /* then it is short again, so that a range from 5000 on also starts small */
};

struct rng { struct fault_stream stream; uint64_t n; };

static uint64_t rng_below(struct rng *rng, uint64_t bound)
{
	return fault_below(rng->stream, rng->n++, bound);
}

/* A chain chooses among the kinds itself, so it gets the `whole` set. */
static unsigned choose_kinds(struct rng *rng, unsigned of, bool whole)
{
	unsigned kinds = 0;

	/* "all" omits link faults, so that a plain --seed keeps its faults. A search can include them. */
	if ((of & FAULT_NEMESIS_ALL) == FAULT_NEMESIS_ALL)
		of |= FAULT_NEMESIS_LINKS;
	if (whole || !rng_below(rng, ALL_OF))
		return of;
	while (!kinds)
		for (unsigned bits = of; bits; bits &= bits - 1)
			kinds |= rng_below(rng, 2) ? bits & -bits : 0;
	/* What a disk error has lost usually stays in the cache until a power failure. */
	if (kinds & FAULT_NEMESIS_DISK)
		kinds |= of & FAULT_NEMESIS_CRASH_ALL;
	return kinds;
}

/* A chain sets the length of the run. It could end before a time that the user gave, or last beyond it. */
static bool has_timing(const struct recipe *r)
{
	return r->plan.len || recipe_find(r, "plan until calm fault-chain");
}

/* Limits such as availability=99% suit only the user's faults. And a chain could block all requests of ops=N. */
static bool may_chain(const struct maelstrom_options *w, const struct recipe *r, const struct recipe *drawn)
{
	static const struct maelstrom_limits none;

	return w->workload && !memcmp(&w->limits, &none, sizeof(none)) && !w->ops &&
	       !has_timing(r) && !has_timing(drawn) && !recipe_find(drawn, "workload") && r->seed % UNCHAINED_EVERY;
}

static void choose_chain(const struct net_setup *o, struct rng *rng, struct recipe *r)
{
	static const char *const rate[] = { "10", "20", "20", "40" }, *const delay[] = { "1ms", "1ms", "5ms", "20ms" };
	uint64_t growth = r->seed % GROWTH_CYCLE / SEEDS_PER_FAULT;
	char number[32];

	snprintf(number, sizeof(number), "%ju", (uintmax_t)(CHAIN_MIN + rng_below(rng, 1 + growth)));
	recipe_add(r, "fault-chain", number);
	recipe_set_default(r, "rate", rate[rng_below(rng, 4)]);
	/* A node that is cut off holds its requests, and must still get more. But kafka's checks follow each client. */
	snprintf(number, sizeof(number), "%ju", (uintmax_t)later(2, IN_FLIGHT / later(o->options.topology.nodes, 1)));
	if (strcmp(maelstrom_workload_name(o->workload.workload), "kafka") != 0)
		recipe_set_default(r, "clients", number);
	/* Without a delay, a whole exchange takes no time, and no fault can start in the middle of it. */
	if (!recipe_find(r, "delay"))
		recipe_add(r, "delay", delay[rng_below(rng, 4)]);
}

static void choose_nemesis(const struct net_setup *o, bool chains, struct recipe *r)
{
	const struct fault_options *fault = &o->options.faults.model;
	struct rng rng = { fault_stream(r->seed, "seeds", "", 0, "", 0), 0 };
	char every[DURATION_BYTES];
	struct buf kinds = {};

	if (!fault->nemesis)
		return;
	chains &= fault->nemesis != FAULT_NEMESIS_STALL;
	plan_nemesis_print(&kinds, choose_kinds(&rng, fault->nemesis, chains));
	buf_putc(&kinds, '\0');
	recipe_add(r, "nemesis", kinds.at);
	buf_release(&kinds);
	/* From a quarter of --every to twice --every. In a chain, --every is only a time limit. */
	duration_write(every, chains ? fault->every_ns : (fault->every_ns / 4) << rng_below(&rng, 4));
	recipe_add(r, "every", every);
	if (chains)
		choose_chain(o, &rng, r);
}

static bool sets_delay(const struct net_setup *o)
{
	for (size_t i = 0; i < o->orders; i++)
		if (o->order[i].settings.set & FAULT_SET_DELAY)
			return true;
	return o->options.faults.model.settings.set & FAULT_SET_DELAY;
}

/* With the hosts' constant 1 ms, requests never overtake each other, and a reply rarely beats a flush.  Odd seeds keep it. */
static void choose_delay(struct recipe *r)
{
	static const char *const delay[] = { "exponential:2ms", "200us", "uniform:1ms,5ms", "exponential:500us" };

	if (r->seed % 2 == 0)
		recipe_add(r, "delay", delay[fault_below(fault_stream(r->seed, "delay", "", 0, "", 0), 0, sizeof(delay) / sizeof(*delay))]);
}

/* --- The command of --draw --- */

/* A line is an option, or a fault of a plan. */
static void parse_line(struct recipe *r, const char *line)
{
	if (*line == '{')
		buf_printf(&r->plan, "%s\n", line);
	else if (!strcmp(line, "--start=now"))
		recipe_add(r, "start", date_now());
	else if (!strncmp(line, "--", 2))
		recipe_add(r, line + 2, nullptr);
	else if (*line)
		die(EXIT_USAGE, "--draw: '%s' must be --OPTION, --OPTION=ARGUMENT or a fault", line);
}

static void run_draw_command(const struct seeds_options *o, const char *seed, struct recipe *r)
{
	struct buf printed = {};
	char *rest;

	setenv("FAULTLINE_SEED", seed, 1);
	if (!shell_reads(nullptr, o->draw, "draw", &printed)) {
		const char *fault = script_fault_of_command(o->draw, nullptr);

		die(EXIT_USAGE, "--draw '%s' fails for seed %s%s%s", o->draw, seed,
		    fault ? ": " : "", fault ? fault : "");
	}
	unsetenv("FAULTLINE_SEED");
	buf_putc(&printed, '\0');
	rest = printed.at;
	for (char *line; (line = strsep(&rest, "\n"));)
		parse_line(r, line);
	buf_release(&printed);
}

/* This process has consumed a pipe, so the run gets the faults that were read from all plans. */
static void embed_plans(struct recipe *r, const struct net_setup *net)
{
	recipe_remove(r, "plan");
	for (size_t i = 0; i < net->orders; i++) {
		if (!net->place[i].file)
			continue;
		plan_print(&r->plan, &net->order[i], true);
		buf_putc(&r->plan, '\n');
	}
}

struct recipe recipe_for_seed(const struct seeds_options *o, uint64_t seed)
{
	struct recipe r = { .seed = seed, .argv = o->net->options.topology.argv }, drawn = { .argv = nullptr };
	char number[32];

	snprintf(number, sizeof(number), "%ju", (uintmax_t)seed);
	recipe_add(&r, "seed", number);
	for (const struct net_word *w = o->net->word; w->name; w++)
		recipe_add(&r, w->name, w->argument);
	/* These options apply to the search as a whole, or each seed chooses their values. */
	recipe_remove(&r, "seeds jobs draw shrink budget keep-going keep stop nemesis every");
	/* Runs must not see each other's files. */
	if (recipe_find(&r, "workload"))
		recipe_add(&r, "keep", "/dev/null");
	else if (!recipe_find(&r, "scratch judge"))
		recipe_add(&r, "scratch", nullptr);
	if (o->net->plan_is_piped)
		embed_plans(&r, o->net);
	if (o->draw)
		run_draw_command(o, number, &drawn);
	choose_nemesis(o->net, may_chain(&o->net->workload, &r, &drawn), &r);
	if (o->net->options.virtual_time.hosts && !sets_delay(o->net) && !recipe_find(&drawn, "delay"))
		choose_delay(&r);
	recipe_append(&r, &drawn);
	recipe_release(&drawn);
	return r;
}

/* Returns what sets_delay would return for the command of a shrunk recipe. */
static bool recipe_sets_delay(const struct recipe *r)
{
	bool sets = recipe_find(r, "delay");
	struct fault_order order;
	struct plan_error error;

	for (const char *word = nullptr; (word = buf_next_string(&r->words, word));)
		sets |= modes_lists("link", word) && strstr(word, "delay=");
	for (size_t at = 0, len; at < r->plan.len; at += len + 1) {
		len = (size_t)((const char *)memchr(r->plan.at + at, '\n', r->plan.len - at) - (r->plan.at + at));
		if (plan_parse(&order, r->plan.at + at, len, false, &error))
			continue;
		sets |= (order.settings.set & FAULT_SET_DELAY) != 0;
		fault_order_release(&order);
	}
	return sets;
}

struct recipe recipe_with_seed(const struct recipe *shrunk, uint64_t seed)
{
	struct recipe r = recipe_copy(shrunk);
	char number[32];

	r.seed = seed;
	snprintf(number, sizeof(number), "%ju", (uintmax_t)seed);
	recipe_remove(&r, "seed");
	recipe_add(&r, "seed", number);
	if (recipe_find(&r, "hosts") && !recipe_sets_delay(&r))
		choose_delay(&r);
	return r;
}
