/* fleet: see fleet.h */
#include "cmd/hashring/layout/fleet.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/stat.h>

#include "lib/base/cli/opt.h"
#include "cmd/hashring/nodes/census.h"
#include "cmd/hashring/nodes/mistake.h"
#include "cmd/hashring/nodes/relay.h"
#include "cmd/hashring/layout/fleet_read.h"
#include "cmd/hashring/config/envoy/like_envoy.h"
#include "cmd/hashring/layout/warnings.h"

unsigned fleet_cpu(void)
{
	unsigned cpu = 0;

#ifdef __x86_64__
	const char *limit = getenv("FAULTLINE_CPU");

	if (limit && !strcmp(limit, "scalar"))
		return 0;
	if (__builtin_cpu_supports("avx2"))
		cpu |= RING_CPU_AVX2;
	if ((!limit || strcmp(limit, "avx2") != 0) && __builtin_cpu_supports("avx512f")
	    && __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl")
	    && __builtin_cpu_supports("avx512bw"))
		cpu |= RING_CPU_AVX512;
#endif
	return cpu;
}

/* fleet_fail for a usage error. */
#define FAIL_USAGE(f, ...) (fleet_fail(f, EXIT_USAGE, __VA_ARGS__), (f)->usage = true, -1)

/* Most refusals are about weights, so the message names the heaviest node. */
static int fail_unsupported(struct fleet_fault *f, const struct ring_algo *algo, const struct nodes *nodes)
{
	const struct ring_node *heaviest = nodes->at;
	char example[RING_NAME_BYTES_MAX + 64] = "";

	for (uint32_t i = 0; i < nodes->n; i++)
		heaviest = nodes->at[i].weight > heaviest->weight ? &nodes->at[i] : heaviest;
	if (heaviest->weight > 1)
		snprintf(example, sizeof example, " (node '%.*s' has weight %u)", (int)heaviest->name_len, heaviest->name,
			 heaviest->weight);
	return fleet_fail(f, EXIT_USAGE, "%s does not support these nodes; it accepts %s%s", ring_algo_name(algo),
			  ring_algo_takes(algo), example);
}

/* Turns an error of the ring module into a message. */
static int fail_ring(struct fleet_fault *f, int rc, const struct ring_algo *algo, const struct fleet_conf *conf,
		     const struct nodes *nodes)
{
	uint64_t weight = nodes_weight(nodes);

	switch (rc) {
	case RING_ENOMEM:
		return fleet_fail(f, EXIT_SYSTEM, "cannot allocate the %s of %u nodes", ring_algo_name(algo), nodes->n);
	case RING_EDRAINED:
		if (conf->like)
			return fleet_fail(f, EXIT_DATA, "%s: no server can own keys: each is down, is a backup or has weight 0",
					  conf->file ? conf->file : "--nodes");
		return fleet_fail(f, conf->file ? EXIT_DATA : EXIT_USAGE, "%s: every node has weight 0: no key has an owner",
				  conf->file ? conf->file : conf->list_name ? conf->list_name : conf->list ? "--nodes" : conf->state);
	case RING_ETOOBIG:
		if (!strcmp(ring_algo_name(algo), "ring"))
			return fleet_fail(f, EXIT_USAGE, "the total weight of %llu, at %u points per unit, exceeds the limit of %d points; "
					  "use fewer --points or smaller weights", (unsigned long long)weight,
					  conf->ring.points ? conf->ring.points : RING_POINTS_DEFAULT, RING_POINTS_MAX);
		if (ring_algo_traits(algo) & RING_TABLE)
			return fleet_fail(f, EXIT_USAGE, "a capacity of %u is invalid for %u nodes: "
					  "%s needs at least one slot per node, and at most %d slots",
					  conf->capacity ? conf->capacity : RING_SLOTS_MAX, nodes->n, ring_algo_name(algo),
					  RING_SLOTS_MAX);
		if (ring_algo_traits(algo) & RING_NUMBERED)
			return fleet_fail(f, EXIT_USAGE, "the total weight of %llu exceeds the limit of %d buckets",
					  (unsigned long long)weight, RING_BUCKETS_MAX);
		return fleet_fail(f, EXIT_USAGE, "%u nodes with a total weight of %llu need more points in %s than the limit of %d",
				  nodes->n, (unsigned long long)weight, ring_algo_name(algo), RING_POINTS_MAX);
	case RING_ETABLE:
		return fleet_fail(f, EXIT_USAGE, "--table %u: the table of %s must be a prime number and at least the number of nodes (%u)",
				  conf->ring.table ? conf->ring.table : RING_TABLE_DEFAULT, ring_algo_name(algo), nodes->n);
	case RING_EFULL:
		return fleet_fail(f, EXIT_USAGE, "%s: the capacity is too small for a total weight of %llu; a larger --capacity "
				  "needs a new state file, which moves keys", conf->state ? conf->state : ring_algo_name(algo),
				  (unsigned long long)weight);
	default:
		return fail_unsupported(f, algo, nodes);
	}
}

/* Reads the tokens that follow the node names, and the replication factors of the data centres. */
static int set_cassandra(struct fleet *fl, const struct fleet_conf *conf, struct fleet_fault *fault)
{
	struct state *s = &fl->state;
	struct nodes_fault f;
	int replicas;
	uint32_t bad = like_tokens(&s->like, &s->nodes);

	if (bad != RING_NONE)
		return fleet_fail(fault, EXIT_USAGE, "%s does not support the node '%.*s'; it accepts %s", ring_algo_name(s->algo),
				  (int)s->nodes.at[bad].name_len, s->nodes.at[bad].name, ring_algo_takes(s->algo));
	if (!conf->replication)
		return 0;
	replicas = like_replication(&s->like, &s->nodes, conf->replication, &f);
	if (replicas < 0)
		return FAIL_USAGE(fault, "--replication: %s", f.why);
	fl->replicas = (uint32_t)replicas;
	if (s->like.set.copies < fl->replicas)
		warn("%u replicas requested, but there are nodes for only %u", fl->replicas, s->like.set.copies);
	return 0;
}

static int build(struct fleet *fl, const struct fleet_conf *conf, struct fleet_fault *f)
{
	struct ring_conf ring = conf->ring;
	struct state *s = &fl->state;
	unsigned traits = ring_algo_traits(s->algo);
	int rc;

	warnings_check_layout(s, conf->like);
	relay_check_instances(s->algo, &s->nodes);
	envoy_check_table(&s->like, ring.table);
	if (traits & RING_TOKENED && set_cassandra(fl, conf, f))
		return -1;
	s->like.set.zeros_count = conf->like && ring_algo_zero(s->algo) == RING_ZERO_COUNTS;
	s->like.set.weighed = conf->like && s->nodes.weighed && !strcmp(ring_algo_name(s->algo), "spymemcached");
	s->like.set.passes_full = conf->like && !strncmp(ring_algo_name(s->algo), "haproxy", 7);
	s->like.set.lazy = conf->lazy;
	ring.set = &s->like.set;

	if (!(traits & (RING_LISTED | RING_NUMBERED)))
		nodes_sort(&s->nodes);
	if (traits & RING_NUMBERED) {
		if (!s->numbering.bucket) {
			rc = ring_state_init(&s->numbering, s->algo, s->nodes.at, s->nodes.n, conf->capacity);
			if (rc != RING_OK)
				return fail_ring(f, rc, s->algo, conf, &s->nodes);
			s->key_print = state_key_print(ring.key);
		}
		if (s->key_print != state_key_print(ring.key))
			return fleet_fail(f, EXIT_USAGE, "'%s' was created with a different --key-file; "
					  "use the same secret, or every key would move",
					  conf->state ? conf->state : conf->file);
		ring.state = &s->numbering;
	}
	rc = ring_new(&fl->ring, s->algo, &ring, s->nodes.at, s->nodes.n);
	if (rc != RING_OK)
		return fail_ring(f, rc, s->algo, conf, &s->nodes);
	if (conf->warn_size)
		warnings_check_size(fl);
	return 0;
}

/* The algorithm that the options name, or the default. */
static const struct ring_algo *algo_of(const struct fleet_conf *conf)
{
	return conf->algo ? conf->algo : ring_algo_at(0);
}

/* Derives the numbering of `is` from that of `was`. */
static int change(const struct state *was, struct state *is, const struct fleet_conf *conf, struct fleet_fault *f)
{
	uint32_t *kept = nodes_kept(&was->nodes, &is->nodes);
	int rc = ring_state_change(&is->numbering, was->algo, &was->numbering, kept, was->nodes.n, is->nodes.at,
				   is->nodes.n);

	free(kept);
	if (rc != RING_OK)
		return fail_ring(f, rc, was->algo, conf, &is->nodes);
	is->algo = was->algo;
	is->key_print = was->key_print;
	return 0;
}

static int load_nodes(struct state *s, const struct fleet_conf *conf, struct fleet_fault *f)
{
	const char *given = conf->list_name ? conf->list_name : "--nodes";
	char out[48] = "";
	uint32_t servers;

	s->nodes.algo = s->like.algo = conf->algo;
	s->nodes.like = conf->like;
	if (!conf->state && !conf->numbered)
		s->nodes.live_max = census_live_max(algo_of(conf), &conf->ring);
	s->like.section = conf->section;
	s->like.path = conf->file;
	if (conf->list ? fleet_read_list(&s->nodes, given, conf->list, f) : fleet_read_file(s, conf->file, f))
		return -1;
	if (!conf->like)
		return 0;
	s->algo = s->like.algo;
	servers = s->nodes.n - s->like.placeholders;
	if (s->like.out)
		snprintf(out, sizeof out, ", %u of them down or backup", s->like.out);
	warn("%s: %s: %u server%s%s", conf->list ? given : conf->file,
	     *s->like.summary ? s->like.summary : ring_algo_name(s->algo), servers, servers == 1 ? "" : "s", out);
	return 0;
}

static int check_algo(const struct fleet_conf *conf, const struct state *s, const char *path, struct fleet_fault *f)
{
	if (conf->algo && !conf->like && conf->algo != s->algo)
		return fleet_fail(f, EXIT_USAGE, "'%s' is a state file for %s, not for %s", path, ring_algo_name(s->algo),
				  ring_algo_name(conf->algo));
	return 0;
}

static int load_state(struct state *s, const struct fleet_conf *conf, struct fleet_fault *f)
{
	if (access(conf->state, F_OK) && errno == ENOENT)
		return fleet_fail(f, EXIT_USAGE, "cannot open '%s': %s; use --update to create it", conf->state, strerror(ENOENT));
	if (fleet_read_file(s, conf->state, f))
		return -1;
	if (!s->algo)
		return fleet_fail(f, EXIT_DATA, "%s: not a state file (it does not begin with 'hashring-state')", conf->state);
	return check_algo(conf, s, conf->state, f);
}

/* A node list given together with a state file must match that file. */
static int check_list(const struct state *s, const struct state *listed, const struct fleet_conf *conf, struct fleet_fault *f)
{
	uint32_t *kept = nodes_kept(&listed->nodes, &s->nodes), i = 0;

	while (i < listed->nodes.n && kept[i] != RING_NONE)
		i++;
	free(kept);
	if (i < listed->nodes.n)
		return fleet_fail(f, EXIT_USAGE, "'%s' has no node '%.*s'; use --update to add it", conf->state,
				  (int)listed->nodes.at[i].name_len, listed->nodes.at[i].name);
	i = nodes_differing(&s->nodes, &listed->nodes);
	if (i == RING_NONE)
		return 0;
	return fleet_fail(f, EXIT_USAGE, "'%s' differs from the list: node '%.*s' is not listed, or has another weight or zone; "
			  "use --update to change the file", conf->state, (int)s->nodes.at[i].name_len, s->nodes.at[i].name);
}

static int load(struct fleet *fl, const struct fleet_conf *conf, struct fleet_fault *f)
{
	struct state *s = &fl->state, listed = { 0 };
	int rc;

	if (conf->state) {
		if (load_state(s, conf, f))
			return -1;
		rc = conf->list || conf->file ? load_nodes(&listed, conf, f) || check_list(s, &listed, conf, f) : 0;
		state_release(&listed);
		return rc ? -1 : build(fl, conf, f);
	}
	s->nodes.capacity = conf->capacity;
	if (load_nodes(s, conf, f) || (s->algo && check_algo(conf, s, conf->file, f)))
		return -1;
	if (!s->algo)
		s->algo = algo_of(conf);
	if (!s->numbering.bucket && !conf->numbered && (ring_algo_traits(s->algo) & RING_NUMBERED))
		return FAIL_USAGE(f, "%s numbers its nodes: use --state FILE to store the numbering (create it with --update), "
				  "or --numbered to use the order of the list", ring_algo_name(s->algo));
	return build(fl, conf, f);
}

int fleet_try(struct fleet *fl, const struct fleet_conf *conf, struct fleet_fault *f)
{
	*fl = (struct fleet){ 0 };
	if (!load(fl, conf, f))
		return 0;
	fleet_release(fl);
	return -1;
}

void fleet_load(struct fleet *fl, const struct fleet_conf *conf)
{
	struct fleet_fault f;

	fleet_or_die(fleet_try(fl, conf, &f), &f);
}

void fleet_load_nodes(struct state *s, const struct fleet_conf *conf)
{
	struct fleet_fault f;

	fleet_or_die(load_nodes(s, conf, &f), &f);
}

static void load_either(struct state *s, const char *which, const char *text, struct fleet_conf *conf)
{
	struct fleet_fault f;
	struct stat st;
	bool there = !stat(text, &st) && !S_ISDIR(st.st_mode);
	/* A server's name may be the path of its socket, and a list may have several such paths. */
	bool file = there ? !S_ISSOCK(st.st_mode) : strchr(text, '/') && !strpbrk(text, ",=");

	conf->list = file ? NULL : text;
	conf->list_name = which;
	conf->file = file ? text : NULL;
	fleet_or_die(load_nodes(s, conf, &f), &f);
	if (s->algo)
		fleet_or_die(check_algo(conf, s, text, &f), &f);
}

void fleet_load_two(struct fleet *was, struct fleet *is, const struct fleet_conf *given, const char *was_text,
		    const char *is_text)
{
	struct fleet_conf conf = *given;
	struct fleet_fault f;
	bool file;

	*was = *is = (struct fleet){ 0 };
	load_either(&was->state, "OLD", was_text, &conf);
	if (!was->state.algo)
		was->state.algo = algo_of(&conf);
	fleet_or_die(build(was, &conf, &f), &f);
	file = conf.file;
	conf.numbered = was->state.numbering.bucket != NULL;
	load_either(&is->state, "NEW", is_text, &conf);
	if (!file)
		mistake_missing_file("OLD", was_text, conf.file);
	if (!conf.file)
		mistake_missing_file("NEW", is_text, file);
	if (!is->state.algo && was->state.numbering.bucket)
		fleet_or_die(change(&was->state, &is->state, &conf, &f), &f);
	else if (!is->state.algo)
		is->state.algo = was->state.algo;
	if (is->state.algo != was->state.algo && !conf.like)
		die(EXIT_USAGE, "'%s' uses %s, but '%s' uses %s; --diff needs the same algorithm in both",
		    was_text, ring_algo_name(was->state.algo), is_text,
		    ring_algo_name(is->state.algo));
	fleet_or_die(build(is, &conf, &f), &f);
}

/* How many buckets changed owner. */
static uint32_t moved_buckets(const struct state *was, const struct state *is)
{
	uint32_t *kept = nodes_kept(&was->nodes, &is->nodes);
	uint32_t moved = 0;

	for (uint32_t b = 0; b < was->numbering.buckets || b < is->numbering.buckets; b++) {
		uint32_t x = b < was->numbering.buckets ? was->numbering.bucket[b] : RING_NONE;
		uint32_t y = b < is->numbering.buckets ? is->numbering.bucket[b] : RING_NONE;

		moved += (x == RING_NONE ? RING_NONE : kept[x]) != y || (x == RING_NONE) != (y == RING_NONE);
	}
	free(kept);
	return moved;
}

void fleet_update(const struct fleet_conf *conf)
{
	struct fleet fl = { 0 };
	struct state was = { 0 };
	struct fleet_fault f;
	const char *what;
	int begun;

	fl.state.nodes.capacity = conf->capacity;
	fleet_or_die(load_nodes(&fl.state, conf, &f), &f);
	begun = state_begin(conf->state);
	if (fl.state.algo)
		die(EXIT_USAGE, "'%s' is a state file: --update takes a list of nodes", conf->file);
	if (!access(conf->state, F_OK)) {
		fleet_or_die(load_state(&was, conf, &f), &f);
		if (conf->capacity && conf->capacity != was.numbering.buckets)
			die_usage("--capacity applies only to a new state file; '%s' exists and has a capacity of %u", conf->state,
				  was.numbering.buckets);
		fleet_or_die(change(&was, &fl.state, conf, &f), &f);
	} else {
		fl.state.algo = algo_of(conf);
		if (!(ring_algo_traits(fl.state.algo) & RING_NUMBERED))
			die_usage("%s does not use --state: only anchor, jump and slots have a state file",
				  ring_algo_name(fl.state.algo));
	}
	fleet_or_die(build(&fl, conf, &f), &f);
	state_save(&fl.state, begun);
	what = ring_algo_traits(fl.state.algo) & RING_TABLE ? "slots" : "buckets";
	warnings_check_numbering(&fl.state);
	if (was.algo)
		warn("changed '%s': %u nodes, %u of %u %s changed owner", conf->state, fl.state.nodes.n,
		     moved_buckets(&was, &fl.state), was.numbering.buckets > fl.state.numbering.buckets
		     ? was.numbering.buckets : fl.state.numbering.buckets, what);
	else
		warn("created '%s': %u nodes, %u %s", conf->state, fl.state.nodes.n, fl.state.numbering.buckets, what);
	state_release(&was);
	fleet_release(&fl);
}

void fleet_release(struct fleet *fl)
{
	ring_free(fl->ring);
	state_release(&fl->state);
	*fl = (struct fleet){ 0 };
}
