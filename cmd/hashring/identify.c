/* identify: reads the observations and scores every layout.  See identify.h. */
#include "cmd/hashring/identify.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "lib/base/os/stop.h"
#include "lib/core/ring/hash.h"
#include "cmd/hashring/identify/identify_owner.h"
#include "cmd/hashring/identify/identify_report.h"
#include "cmd/hashring/input/progress.h"

enum { UNKNOWN_SHOWN_MAX = 5 };

struct identify {
	struct state input;                     /* the nodes, and the numbering if they are from a state file */
	struct evidence evidence;
	struct owners owners;
	struct keys_conf keys;
	struct buf decoded;                     /* the keys of one batch */
	uint64_t line;                          /* the latest that was read */
	bool port_reported;
	struct numbering unknown;               /* the hashes of the unknown owners that were reported */
	struct memory memory;
};

static void add_trials(struct evidence *e, const struct state *given, const struct ring_conf *ring)
{
	/* Among equivalent layouts, nodes numbered from 0 suggest Kafka's partitions, and other names suggest servers. */
	const bool numbered = given->nodes.at[0].name_len == 1 && *given->nodes.at[0].name == '0';
	const struct ring_algo *algo;
	size_t room = 0;

	for (uint32_t i = 0; (algo = ring_algo_at(i)); i++) {
		struct trial_conf conf = { .nodes = given->nodes.at, .n = given->nodes.n, .ring = *ring };
		struct trial *trial = must_malloc(sizeof *trial);

		if (algo == given->algo)
			conf.ring.state = &given->numbering;
		progress_show("building the layout %s", ring_algo_name(algo));
		if (trial_too_large(algo, &conf)) {
			progress_erase();
			warn("skipping the layout %s: with weights that sum to %" PRIu64 " it needs too much memory",
			     ring_algo_name(algo), nodes_weight(&given->nodes));
		}
		if (!trial_init(trial, algo, &conf)) {
			free(trial);
			continue;
		}
		MUST_RESERVE(e->score, room, e->scores + 1);
		e->score[e->scores++] = (struct score){
			.trial = trial, .rank = numbered && ring_algo_traits(algo) & RING_PARTITIONED ? 0 : i + 1,
		};
	}
}

static bool is_space(char c)
{
	return c == ' ' || c == '\r';
}

static struct wire_text trimmed(struct wire_text text)
{
	while (text.len && is_space(text.p[text.len - 1]))
		text.len--;
	while (text.len && is_space(*text.p))
		text = (struct wire_text){ text.p + 1, text.len - 1 };
	return text;
}

/* The owner is the last field.  Of several owners, as -r prints them, the first counts.  Returns false if there is none. */
static bool split_line(struct wire_text line, struct ring_key *key, struct wire_text *owner)
{
	const char *tab = memrchr(line.p, '\t', line.len);
	struct wire_text field;

	if (!tab)
		return false;
	*key = (struct ring_key){ (const uint8_t *)line.p, (size_t)(tab - line.p) };
	field = (struct wire_text){ tab + 1, line.len - key->len - 1 };
	*owner = trimmed(word_before(&field, ','));
	return owner->len > 0;
}

/* Reports the first few distinct owners that are not nodes. */
static void warn_of_unknown(struct identify *id, struct wire_text owner)
{
	const int shown = owner.len < RING_NAME_BYTES_MAX ? (int)owner.len : RING_NAME_BYTES_MAX;
	const uint64_t hash = siphash((const uint8_t[16]){}, owner.p, owner.len);

	if (id->unknown.count == UNKNOWN_SHOWN_MAX || numbering_find(&id->unknown, hash) != INDEX_NONE)
		return;
	if (numbering_add(&id->unknown, &id->memory, hash) == INDEX_NONE)
		die_of_memory(sizeof hash);
	progress_erase();
	warn("stdin:%" PRIu64 ": the owner '%.*s' is not among the nodes: add it, or spell it as the nodes do", id->line, shown,
	     owner.p);
}

static uint32_t find_owner(struct identify *id, struct wire_text owner)
{
	const uint32_t found = owners_find(&id->owners, owner);
	const struct ring_node *node;

	if (found == RING_NONE) {
		id->evidence.unknown++;
		warn_of_unknown(id, owner);
		return RING_NONE;
	}
	node = &id->evidence.nodes->at[found];
	if (node->name_len != owner.len && !id->port_reported) {
		progress_erase();
		warn("stdin:%" PRIu64 ": reading the owner '%.*s' as the node '%.*s'; layouts hash the node's spelling", id->line,
		     (int)owner.len, owner.p, (int)node->name_len, node->name);
		id->port_reported = true;
	}
	return found;
}

static size_t observe(void *self, struct flow_work *work, const struct ring_key *record, size_t n)
{
	struct identify *id = self;
	struct evidence *e = &id->evidence;
	struct ring_key key[FLOW_BATCH];
	uint32_t observed[FLOW_BATCH];
	size_t keys = 0;

	if (n && !id->line && mark_utf16(record->p, record->len)) {
		flow_fail(work, EXIT_DATA, "the input is UTF-16: convert it to UTF-8");
		return 0;
	}
	encoding_reserve(id->keys.encoding, &id->decoded, record, n);
	for (size_t i = 0; i < n; i++) {
		const size_t mark = mark_utf8(record[i].p, record[i].len);      /* of each file that was concatenated */
		const struct wire_text line = { (const char *)record[i].p + mark, record[i].len - mark };
		struct wire_text owner;
		const char *error;

		id->line++;
		if (!trimmed(line).len)
			continue;
		if (!split_line(line, &key[keys], &owner)) {
			flow_fail(work, EXIT_DATA, "the line has no owner: --identify reads a key, a tab and the key's owner");
			return i;
		}
		error = keys_hashed(&id->keys, &id->decoded, &key[keys]);
		if (error) {
			flow_fail(work, EXIT_DATA, "%s", error);
			return i;
		}
		observed[keys] = find_owner(id, owner);
		if (observed[keys] != RING_NONE)
			sample_add(&e->sample, key[keys], observed[keys], id->line);
		keys++;
	}
	e->keys += keys;
	for (uint32_t i = 0; i < e->scores && keys; i++) {
		progress_show("checking key %" PRIu64 " against %u layouts", e->keys, e->scores);
		e->score[i].explained += trial_explained(e->score[i].trial, key, observed, keys);
	}
	return n;
}

static void identify_free(struct identify *id)
{
	for (uint32_t i = 0; i < id->evidence.scores; i++) {
		trial_release(id->evidence.score[i].trial);
		free(id->evidence.score[i].trial);
	}
	free(id->evidence.score);
	sample_release(&id->evidence.sample);
	buf_release(&id->decoded);
	owners_release(&id->owners);
	memory_release(&id->memory);
	state_release(&id->input);
	free(id);
}

void identify_check(const struct job *j)
{
	if (j->operands)
		die_usage("'%s': --identify takes no operands: it reads lines KEY<TAB>OWNER from standard input", j->operand[0]);
	if (j->fleet.file && !strcmp(j->fleet.file, "-"))
		die_usage("--file -: --identify reads the observations from standard input, so the nodes must be in a file");
	if (j->key_file && !strcmp(j->key_file, "-"))
		die_usage("--key-file -: --identify reads the observations from standard input, so the secret must be in a file");
}

enum exit_status identify_run(const struct job *j)
{
	struct identify *id = must_calloc(1, sizeof *id);
	const struct flow_sink sink = { .self = id, .batch = observe };
	struct fleet_conf fleet = j->fleet;
	struct flow_input input;
	bool identified;

	id->keys = (struct keys_conf){ .encoding = j->keys.encoding, .tag = j->hash_tag };
	/* The limit on nodes is that of the default ring.  With more --points, only that layout is skipped. */
	fleet.ring.points = 0;
	id->input.nodes.limit_of = "--identify";
	fleet_load_nodes(&id->input, &fleet);
	id->evidence.nodes = &id->input.nodes;
	owners_init(&id->owners, &id->input.nodes);
	progress_start();
	add_trials(&id->evidence, &id->input, &j->fleet.ring);
	progress_erase();
	if (!id->evidence.scores)
		die(j->fleet.file ? EXIT_DATA : EXIT_USAGE, "%s: every node has weight 0, so no key has an owner",
		    j->fleet.file ? j->fleet.file : "--nodes");
	input = job_input(j);
	input.table = input.delimiter == '\n';
	input.progress = false;         /* the time depends on the keys, not on their bytes */
	stop_input(input.fd);
	flow_run(&input, &sink, 1);
	progress_erase();
	if (!id->evidence.keys) {
		stop_input_end();
		die(EXIT_DATA, "stdin: the input is empty: --identify reads lines with a key, a tab and the key's owner");
	}
	identified = identify_report(&id->evidence, &j->fleet.ring, j->json, j->end_out);
	identify_free(id);
	stop_input_end();
	return identified ? EXIT_DONE : EXIT_NO;
}
