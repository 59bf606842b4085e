/*
 * hashring: which node owns each key.  The options and how they are wired; the
 * work is in cmd/hashring, the algorithms are in lib/core/ring.
 */
#include <string.h>

#include <sodium.h>

#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/os/init.h"
#include "lib/base/os/stop.h"
#include "cmd/hashring/job.h"
#include "cmd/hashring/nodes/mistake.h"
#include "lib/base/json/wire.h"

enum option {
	OPT_STATE = 256, OPT_UPDATE, OPT_NUMBERED, OPT_CAPACITY, OPT_POINTS, OPT_TABLE, OPT_KEY_FILE, OPT_BOUND,
	OPT_TOTAL, OPT_WARN_SIZE, OPT_JSON_KEY, OPT_LINE_MAX, OPT_JSON, OPT_JSON_SET, OPT_NULL, OPT_ONLY, OPT_SPLIT,
	OPT_STATS, OPT_DIFF, OPT_SUMMARY, OPT_EXPLAIN, OPT_DRAW, OPT_LIKE, OPT_SECTION, OPT_REPLICATION,
	OPT_RELOAD, OPT_HASH_TAG, OPT_ELSE, OPT_REQUESTS, OPT_NEEDS, OPT_TOP, OPT_SLOTS, OPT_LINES, OPT_ONLY_OLD,
	OPT_SPLIT_OLD, OPT_CSV, OPT_IDENTIFY, OPT_KEY_ENCODING, OPT_BLANKS, OPT_HEADER, OPT_END,
};

enum { BOUND_MILLIONTHS_MAX = 1000 * 1000000 };

/* What -a and --like take, filled from the table of algorithms. */
static char algorithms[1024], layouts[1024];

static const struct opt options[] = {
	{ 'n', "nodes", "LIST", "use these nodes, as NAME or NAME=WEIGHT: a,b=2,c", OPT_LIST, NULL, "Nodes" },
	{ 'f', "file", "FILE", "read the nodes from FILE: NAME [WEIGHT [ZONE]] per line", OPT_FILE, NULL, NULL },
	{ OPT_STATE, "state", "FILE", "read the numbered nodes of anchor, jump or slots from FILE", OPT_FILE, NULL, NULL },
	{ OPT_UPDATE, "update", NULL, "create or change the state file, then exit", OPT_TEXT, NULL, NULL },
	{ OPT_NUMBERED, "numbered", NULL, "number the nodes in list order, without a state file", OPT_TEXT, NULL, NULL },
	{ OPT_CAPACITY, "capacity", "N", "set the size of a new numbering for -a anchor or -a slots", OPT_TEXT, NULL, NULL },
	{ OPT_RELOAD, "reload", NULL, "reload the file of nodes when it changes", OPT_TEXT, NULL, NULL },
	{ 'a', "algorithm", "NAME", "place keys with this algorithm or layout, by default ring", OPT_CHOICE, algorithms, "Placement" },
	{ OPT_LIKE, "like", "NAME", "use the layout and read the configuration of nginx, haproxy, twemproxy, envoy-ring, "
	  "envoy-maglev, redis or cassandra", OPT_CHOICE, layouts, NULL },
	{ OPT_SECTION, "section", "NAME", "with --like: select an upstream, backend, pool or cluster", OPT_TEXT, NULL, NULL },
	{ OPT_REPLICATION, "replication", "MAP", "with cassandra: set the replicas per data centre, as dc1:3", OPT_LIST, NULL, NULL },
	{ OPT_POINTS, "points", "V", "with ring: set the virtual nodes per unit of weight (2048)", OPT_TEXT, NULL, NULL },
	{ OPT_TABLE, "table", "N", "with maglev, envoy-maglev: set the table size, a prime (65537)", OPT_TEXT, NULL, NULL },
	{ OPT_KEY_FILE, "key-file", "FILE", "key the hash with the secret in FILE (16 to 4096 bytes)", OPT_FILE, NULL, NULL },
	{ 'r', "replicas", "R", "print R owners per key, from distinct zones (1)", OPT_TEXT, NULL, NULL },
	{ OPT_BOUND, "bound", "C", "limit each node to C times its fair number of keys", OPT_TEXT, NULL, NULL },
	{ OPT_TOTAL, "total", "N", "with --bound: expect at most N keys, and read the input once", OPT_TEXT, NULL, NULL },
	{ OPT_WARN_SIZE, "warn-size", NULL, "warn if a ketama layout gives equal servers too few points", OPT_TEXT, NULL, NULL },
	{ '0', "null-input", NULL, "end input and output records with NUL", OPT_TEXT, NULL, "Keys" },
	{ 'k', "field", "N", "use field N of each line as the key; with --header, also a name", OPT_TEXT, NULL, NULL },
	{ 'd', "delimiter", "C", "separate fields by the byte C (TAB; with --csv, a comma)", OPT_TEXT, NULL, NULL },
	{ OPT_BLANKS, "blanks", NULL, "separate fields by runs of spaces and tabs, as awk does", OPT_TEXT, NULL, NULL },
	{ OPT_CSV, "csv", NULL, "parse fields as CSV (RFC 4180), which may be quoted", OPT_TEXT, NULL, NULL },
	{ OPT_HEADER, "header", NULL, "copy the first line to the output instead of routing it", OPT_TEXT, NULL, NULL },
	{ OPT_JSON_KEY, "json-key", "PATH", "use the value at PATH of each JSON line as the key, as user.id", OPT_TEXT, NULL, NULL },
	{ OPT_KEY_ENCODING, "key-encoding", "NAME", "decode binary keys before hashing them", OPT_CHOICE, "hex base64 uuid", NULL },
	{ OPT_HASH_TAG, "hash-tag", NULL, "hash only the {...} part of a key that has one", OPT_TEXT, NULL, NULL },
	{ OPT_ELSE, "else", "NODE", "assign lines without a key to NODE", OPT_TEXT, NULL, NULL },
	{ OPT_REQUESTS, "requests", NULL, "route faultline requests to the owner of their keys", OPT_TEXT, NULL, NULL },
	{ OPT_NEEDS, "needs", NULL, "with --requests: add slot conditions, so that slots can move", OPT_TEXT, NULL, NULL },
	{ OPT_LINE_MAX, "line-max", "SIZE", "refuse lines longer than SIZE (1M)", OPT_TEXT, NULL, NULL },
	{ OPT_JSON, "json", NULL, "print one JSON object per key", OPT_TEXT, NULL, "Output" },
	{ OPT_JSON_SET, "json-set", "PATH", "with --json-key: write the owner into the line at PATH", OPT_TEXT, NULL, NULL },
	{ OPT_NULL, "null", NULL, "end output records with NUL", OPT_TEXT, NULL, NULL },
	{ OPT_ONLY, "only", "NODE", "print only NODE's lines; with --diff, those that move to it", OPT_TEXT, NULL, NULL },
	{ OPT_SPLIT, "split", "DIR", "write each line to DIR/OWNER; with --diff, to the new owner", OPT_DIRECTORY, NULL, NULL },
	{ 'j', "threads", "N", "use N threads, and keep the order of the lines (1)", OPT_TEXT, NULL, NULL },
	{ OPT_STATS, "stats", NULL, "report how evenly the keys are distributed", OPT_TEXT, NULL, "Reports" },
	{ OPT_TOP, "top", "N", "with --stats: also report the N most frequent keys", OPT_TEXT, NULL, NULL },
	{ OPT_SLOTS, "slots", NULL, "print the owner of each slot; with --diff, the slots that move", OPT_TEXT, NULL, NULL },
	{ OPT_DIFF, "diff", NULL, "print the keys that move when the nodes OLD become NEW", OPT_TEXT, NULL, NULL },
	{ OPT_LINES, "lines", NULL, "with --diff: print the whole line instead of its key", OPT_TEXT, NULL, NULL },
	{ OPT_ONLY_OLD, "only-old", "NODE", "with --diff: print only the lines that leave NODE", OPT_TEXT, NULL, NULL },
	{ OPT_SPLIT_OLD, "split-old", "DIR", "with --diff: write each line that moves to DIR/OLD-OWNER", OPT_DIRECTORY, NULL, NULL },
	{ OPT_SUMMARY, "summary", NULL, "with --diff: count the moves; exit 1 if any is unnecessary", OPT_TEXT, NULL, NULL },
	{ OPT_EXPLAIN, "explain", "KEY", "show how KEY's owner is computed", OPT_TEXT, NULL, NULL },
	{ OPT_DRAW, "draw", NULL, "draw the distribution as SVG; with --diff, the moves", OPT_TEXT, NULL, NULL },
	{ OPT_IDENTIFY, "identify", NULL, "read lines KEY<TAB>OWNER and print the layouts that agree", OPT_TEXT, NULL, NULL },
};

static const struct opt_guess guesses[] = {
	{ "--peers --servers --hosts --members --cluster --backends --shards", "list the nodes with --nodes a,b,c" },
	{ "--vnodes --vnode --virtual-nodes --virtual --tokens --num-tokens",
	  "set the virtual nodes per unit of weight with --points, as in: hashring -n a,b,c --points 160 alice" },
	{ "--add --add-node --join", "--diff compares the old and the new list of nodes, as in: seq 100 | hashring --diff a,b,c a,b,c,d" },
	{ "--remove --remove-node --delete --drop --leave --without",
	  "--diff compares the old and the new list of nodes, as in: seq 100 | hashring --diff a,b,c a,b" },
	{ "--replication-factor --rf --copies",
	  "print several owners per key with --replicas, as in: hashring -n a,b,c --replicas 2 alice" },
	{ "--weight --weights", "append the weight to the node's name, as in: hashring -n a,b=2,c alice" },
	{ "--keys --lookup --get --find", "pass the keys as operands or on standard input, as in: hashring -n a,b,c alice bob" },
	{ "--hex --base64 --uuid --binary --encoding --decode --key-format",
	  "decode binary keys with --key-encoding, as in: hashring -n a,b,c --key-encoding hex 00ff" },
	{ "--balance --distribution", "report the balance with --stats, as in: seq 1000 | hashring -n a,b,c --stats" },
	{ 0 },
};

static const struct opt_tool tool = {
	.name = "hashring",
	.usage = "hashring (-n LIST | -f FILE | --state FILE) [options] [KEY ...]\n"
		 "hashring --diff OLD NEW [options] [KEY ...]\n"
		 "hashring --identify (-n LIST | -f FILE) [options]",
	.purpose = "Maps keys to nodes by consistent hashing, or as another program does. "
		   "Prints KEY<TAB>NODE for each KEY, or for each line of standard input. OLD and NEW are lists of nodes, or files.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 done, 1 unnecessary moves or no layout identified, 2 usage, 3 bad input, 4 system.  "
		  "See hashring(1), and hashring-layouts(7) for the layout of your client.",
	.guesses = guesses,
	.brief = {
		.summary = "Map keys to nodes by consistent hashing.  Prints KEY<TAB>NODE for each KEY, or\n"
			   "for each line of standard input.",
		.examples = "hashring -n a,b,c alice bob  # print the owner of each key\n"
			    "seq 1000 | hashring -n a,b=2,c --stats  # check the balance\n"
			    "seq 1000 | hashring --diff a,b,c a,b,c,d  # list the keys that move to d",
		.options = "nodes file like points replicas field only stats diff",
	},
};

static const struct ring_algo *algorithm(const struct opt_state *o)
{
	const struct ring_algo *a = ring_algo_find(o->argument);
	const char *names[64] = { NULL };
	const char *near, *advice = mistake_in_algorithm(o->argument);

	if (a)
		return a;
	if (advice)
		die_usage("%s '%s': no such algorithm: %s", o->given, o->argument, advice);
	for (size_t i = 0; i < 63 && ring_algo_at(i); i++)
		names[i] = ring_algo_name(ring_algo_at(i));
	near = opt_near(o->argument, names);
	if (near)
		die_usage("%s '%s': no such algorithm: did you mean '%s'?", o->given, o->argument, near);
	die_usage("%s '%s': no such algorithm: for the layout of a client or framework, see the table of clients in "
		  "hashring-layouts(7)", o->given, o->argument);
}

/* A line `hash-type consistent` alone has the avalanche. */
static void like(struct job *j, const struct opt_state *o)
{
	j->fleet.like = true;
	j->fleet.algo = !strcmp(o->argument, "haproxy") ? ring_algo_find("haproxy-avalanche") : algorithm(o);
	if (!(ring_algo_traits(j->fleet.algo) & RING_COMPAT))
		die_usage("%s '%s': --like reads other programs' nodes; select this algorithm with -a", o->given, o->argument);
}

static char delimiter(const struct opt_state *o)
{
	if (!strcmp(o->argument, "\\t"))
		return '\t';
	if (strlen(o->argument) != 1)
		die_usage("%s '%s': must be one byte (or \\t)", o->given, o->argument);
	return *o->argument;
}

/* A name stands for field 1 until the header is read. */
static void parse_field(struct job *j, const struct opt_state *o)
{
	const bool is_number = *o->argument && !o->argument[strspn(o->argument, "0123456789")];

	j->column = is_number ? NULL : o->argument;
	j->keys.field = is_number ? opt_number(o, 1, UINT32_MAX) : 1;
}

static enum encoding key_encoding(const struct opt_state *o)
{
	static const char *const names[] = { "hex", "base64", "uuid", NULL };
	static const enum encoding encodings[] = { ENCODING_HEX, ENCODING_BASE64, ENCODING_UUID };

	return encodings[opt_choice(o, "encoding", o->argument, names)];
}

static const struct json_path *json_path(const struct opt_state *o, struct json_path *path)
{
	json_path_release(path);
	if (json_path_init(path, o->argument))
		die_usage("%s '%s': must be field names separated by dots, at most %d", o->given, o->argument,
			  JSON_PATH_PARTS_MAX);
	return path;
}

static void take_option(struct job *j, const struct opt_state *o, int id)
{
	switch (id) {
	case 'n': j->fleet.list = o->argument; break;
	case 'f': j->fleet.file = o->argument; break;
	case OPT_STATE: j->fleet.state = o->argument; break;
	case OPT_UPDATE: j->update = true; break;
	case OPT_NUMBERED: j->fleet.numbered = true; break;
	case OPT_CAPACITY: j->fleet.capacity = (uint32_t)opt_number(o, 1, RING_BUCKETS_MAX); break;
	case 'a': j->fleet.algo = algorithm(o); break;
	case OPT_LIKE: like(j, o); break;
	case OPT_SECTION: j->fleet.section = o->argument; break;
	case OPT_REPLICATION: j->fleet.replication = o->argument; break;
	case OPT_POINTS: j->fleet.ring.points = (uint32_t)opt_number(o, 1, 1000000); break;
	case OPT_TABLE: j->fleet.ring.table = (uint32_t)opt_number(o, 2, RING_SLOTS_MAX); break;
	case OPT_KEY_FILE: j->key_file = o->argument; break;
	case 'r': j->copies = o->argument; j->replicas = (uint32_t)opt_number(o, 1, RING_REPLICAS_MAX); break;
	case OPT_BOUND: j->bound = opt_millionths(o, 1000000, BOUND_MILLIONTHS_MAX); break;
	case OPT_TOTAL: j->total = opt_number(o, 1, (uint64_t)1 << 53); break;
	case OPT_WARN_SIZE: j->fleet.warn_size = true; break;
	case '0': j->end_in = j->end_out = '\0'; break;
	case 'k': parse_field(j, o); break;
	case 'd': j->keys.separator = delimiter(o); break;
	case OPT_BLANKS: j->keys.blanks = true; break;
	case OPT_HEADER: j->has_header = true; break;
	case OPT_CSV: j->keys.csv = true; break;
	case OPT_JSON_KEY: j->keys.path = json_path(o, &j->key_path); break;
	case OPT_KEY_ENCODING: j->keys.encoding = key_encoding(o); break;
	case OPT_LINE_MAX: j->line_bytes_max = opt_size(o, 1, FLOW_LINE_BYTES_MAX); break;
	case OPT_JSON: j->json = true; break;
	case OPT_JSON_SET: j->keys.set = json_path(o, &j->set_path); break;
	case OPT_NULL: j->end_out = '\0'; break;
	case OPT_ONLY: j->only = opt_last(o, j->only); break;
	case OPT_SPLIT: j->split = o->argument; break;
	case 'j': j->threads = (unsigned)opt_number(o, 1, FLOW_THREADS_MAX); break;
	case OPT_STATS: j->stats = true; break;
	case OPT_DIFF: j->diff = true; break;
	case OPT_SUMMARY: j->summary = true; break;
	case OPT_EXPLAIN: j->explain = o->argument; break;
	case OPT_DRAW: j->draw = true; break;
	case OPT_IDENTIFY: j->identify = true; break;
	case OPT_RELOAD: j->reload = true; break;
	case OPT_HASH_TAG: j->hash_tag = true; break;
	case OPT_ELSE: j->other = o->argument; break;
	case OPT_REQUESTS: j->requests = true; break;
	case OPT_NEEDS: j->needs = true; break;
	case OPT_TOP: j->top = (uint32_t)opt_number(o, 1, 1000000); break;
	case OPT_SLOTS: j->slots = true; break;
	case OPT_LINES: j->lines = true; break;
	case OPT_ONLY_OLD: j->only_old = opt_last(o, j->only_old); break;
	case OPT_SPLIT_OLD: j->split_old = o->argument; break;
	}
}

/* Warns if an option that users may expect to accumulate replaces its earlier argument. */
static void warn_repeated(const struct opt_state *o, int id, const char *earlier)
{
	const char *remedy;

	switch (id) {
	case 'f': remedy = "to use the nodes of both files, join them: -f <(cat FILE1 FILE2)"; break;
	case 'k': case OPT_JSON_KEY: remedy = "the key is a single field; join several fields first, for example with awk or jq"; break;
	case OPT_SECTION: case OPT_STATE: case OPT_EXPLAIN: remedy = "run hashring once for each"; break;
	default: return;
	}
	if (earlier && strcmp(earlier, o->argument) != 0)
		warn("%s '%s' replaces the earlier '%s': only the last one counts; %s", o->given, o->argument, earlier,
		     remedy);
}

static const struct { int option, others[20]; } exclusive[] = {
	{ OPT_LIKE, { 'a', OPT_STATE } },
	{ OPT_REPLICATION, { 'r' } },
	{ 'n', { 'f' } },
	{ OPT_JSON_SET, { OPT_JSON } },
	{ OPT_JSON_KEY, { 'k', OPT_CSV } },
	{ OPT_BLANKS, { 'd', OPT_CSV, OPT_JSON_KEY } },
	{ OPT_HEADER, { OPT_REQUESTS, OPT_SLOTS, OPT_DRAW, OPT_EXPLAIN, OPT_UPDATE } },
	{ OPT_TOP, { OPT_BOUND } },
	{ OPT_KEY_ENCODING, { OPT_SLOTS, OPT_REQUESTS } },
	{ OPT_ELSE, { OPT_DIFF, OPT_SLOTS, OPT_TOP, OPT_DRAW, OPT_EXPLAIN, OPT_UPDATE } },
	/* Slots are the keys then. */
	{ OPT_SLOTS, { OPT_JSON_KEY, 'k', OPT_JSON, OPT_DRAW, OPT_EXPLAIN, OPT_UPDATE, OPT_BOUND, OPT_TOP, 'r', OPT_LINES } },
	{ OPT_RELOAD, { OPT_DIFF, OPT_STATS, OPT_DRAW, OPT_EXPLAIN, OPT_SPLIT, OPT_UPDATE, OPT_SLOTS, OPT_BOUND, 'j' } },
	{ OPT_REQUESTS, { OPT_JSON_KEY, 'k', OPT_JSON, OPT_STATS, OPT_DIFF, OPT_DRAW, OPT_EXPLAIN, OPT_SPLIT, OPT_ONLY, OPT_UPDATE,
			  OPT_SLOTS, OPT_BOUND, 'r', OPT_REPLICATION, '0', OPT_NULL, 'j' } },
};

/* given: by the options' ids. */
static void check_exclusive(const bool *given)
{
	for (size_t i = 0; i < sizeof exclusive / sizeof *exclusive; i++)
		for (const int *other = exclusive[i].others; *other; other++)
			if (given[exclusive[i].option] && given[*other])
				die_usage("--%s and --%s exclude each other", opt_name(&tool, exclusive[i].option),
					  opt_name(&tool, *other));
}

static void check_identify(const bool *given)
{
	static const bool allowed[OPT_END] = {
		[OPT_IDENTIFY] = true, ['n'] = true, ['f'] = true, [OPT_JSON] = true, ['0'] = true, [OPT_NULL] = true,
		[OPT_HASH_TAG] = true, [OPT_KEY_FILE] = true, [OPT_POINTS] = true, [OPT_LINE_MAX] = true,
		[OPT_KEY_ENCODING] = true,
	};

	for (int id = 0; id < OPT_END && given[OPT_IDENTIFY]; id++)
		if (given[id] && !allowed[id])
			die_usage("--%s cannot be used with --identify, which tries every layout on lines KEY<TAB>OWNER",
				  opt_name(&tool, id));
}

/* Those of --like are among those of -a, and --help has them once. */
static void add_choices(void)
{
	const struct ring_algo *a;

	for (size_t i = 0; (a = ring_algo_at(i)); i++) {
		if (ring_algo_traits(a) & RING_COMPAT)
			strcat(strcat(layouts, " "), ring_algo_name(a));
		strcat(strcat(algorithms, i ? " " : ""), ring_algo_name(a));
	}
}

static void settle_fields(struct job *j)
{
	struct keys_conf *keys = &j->keys;

	if (j->column && !j->has_header)
		die_usage("--field '%s': must be a whole number from 1 to %u, or with --header the name of a column", j->column,
			  UINT32_MAX);
	if ((keys->separator || keys->csv || keys->blanks) && !keys->field)
		die_usage("%s needs --field N, the number of the field that has the key",
			  keys->csv ? "--csv" : keys->blanks ? "--blanks" : "--delimiter");
	if (keys->blanks)
		keys->separator = ' ';
	if (!keys->separator)
		keys->separator = keys->csv ? ',' : '\t';
	if (keys->csv && strchr("\"\r\n", keys->separator))
		die_usage("--csv: the delimiter cannot be a quote or a line break");
}

/*
 * True if the ring can wait for the keys, which may be few.  Threads share the ring, and --stats and --draw use all its points.
 * A router must reply promptly to every request.  --split must not empty its files and then find that memory is short.
 */
static bool can_be_lazy(const struct job *j)
{
	const bool threads = j->threads > 1 && j->operands == (j->diff ? 2 : 0);

	return !(threads || j->stats || j->draw || j->requests || j->reload || j->split || j->split_old);
}

static void parse(struct job *j, int argc, char **argv)
{
	bool given[OPT_END] = { 0 };
	const char *argument[OPT_END] = { 0 };
	struct opt_state o;
	int id;

	*j = (struct job){
		.replicas = 1, .threads = 1, .end_in = '\n', .end_out = '\n',
	};
	add_choices();
	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1) {
		warn_repeated(&o, id, argument[id]);
		argument[id] = o.argument;
		given[id] = true;
		take_option(j, &o, id);
	}
	check_identify(given);
	check_exclusive(given);
	if (!j->line_bytes_max)
		j->line_bytes_max = j->requests ? WIRE_LINE_BYTES_MAX : FLOW_LINE_BYTES_DEFAULT;
	settle_fields(j);
	j->operand = argv + o.operand;
	j->operands = argc - o.operand;
	j->literal = !strcmp(argv[o.operand - 1], "--");
	job_check(j);
	if (j->fleet.like && ring_algo_traits(j->fleet.algo) & RING_TOKENED && !j->fleet.replication)
		j->fleet.replication = j->copies;       /* SimpleStrategy */
	if (j->key_file)
		fleet_key(j->key_file, j->fleet.ring.key);
	if (j->bound && !j->fleet.algo && !j->fleet.state)
		j->fleet.algo = ring_algo_find("hrw");
	j->fleet.ring.cpu = fleet_cpu();
	j->fleet.lazy = can_be_lazy(j);
}

int main(int argc, char **argv)
{
	struct job job;
	enum exit_status status;

	hold_descriptors();
	init_if_first(argv);
	stop_init();
	if (sodium_init() < 0)
		die(EXIT_SYSTEM, "cannot start libsodium");
	parse(&job, argc, argv);
	if (job.has_header)
		job_read_header(&job);
	status = job_run(&job);
	buf_release(&job.header);
	json_path_release(&job.key_path);
	json_path_release(&job.set_path);
	finish(status);
}
