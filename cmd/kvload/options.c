/* options: see options.h */
#include "cmd/kvload/options.h"
#include "lib/base/clock.h"
#include "lib/base/cli/duration.h"
#include "lib/base/cli/start.h"
#include "lib/base/err.h"
#include "lib/base/json/text.h"
#include "lib/base/json/wire.h"
#include "lib/base/os/arrival.h"
#include "lib/base/path.h"
#include "lib/core/kit/digits.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <wordexp.h>

#define MS UINT64_C(1000000)
#define SECOND UINT64_C(1000000000)
#define HOUR (3600 * SECOND)
#define FIRST_VALUE_MAX UINT64_C(1000000000000000)       /* far enough from the last that a number in JSON can be */

enum { ZIPF_MILLIONTHS = 990000, ZIPF_MAX_MILLIONTHS = 10000000, LOCKSTEP_THINK_MS = 10, EXEC_RATE = 10 };

/* The defaults, and what FAULTLINE_LOCKSTEP, FAULTLINE_SEED and FAULTLINE_STRICT ask for. */
static void set_defaults(struct load_setup *s)
{
	const char *lockstep = getenv("FAULTLINE_LOCKSTEP"), *seed = getenv("FAULTLINE_SEED");
	const char *strict = getenv("FAULTLINE_STRICT");

	*s = (struct load_setup){
		.interval_ns = SECOND,
		.load = {
			.clients = 1, .timeout_ns = 5 * SECOND, .retry_ns = 5 * MS, .resend_ns = SECOND,
			.lockstep = lockstep && !strcmp(lockstep, "1"),
			.strict = strict && *strict && strcmp(strict, "0") != 0,
			.workload = { .weight = { 50, 50 }, .value_bytes = 64, .txn_ops = 4 },
		},
	};
	if (seed && *seed) {
		const char *end = digits_read(seed, NULL, &s->load.workload.seed);

		s->seeded = true;
		if (!end || *end)
			die_usage("FAULTLINE_SEED '%s': must be a whole number", seed);
	}
}

/* --- One by one --- */

/* Returns the weight of one part of the mix, which is KIND or KIND=WEIGHT. */
static uint32_t take_weight(const struct opt_state *o, const char *part)
{
	size_t len = strcspn(part, ","), name = strcspn(part, ",=");
	uint64_t weight = 1;

	if ((name < len && digits_read(part + name + 1, NULL, &weight) != part + len) || weight > WORKLOAD_WEIGHT_MAX)
		die_usage("%s '%s': '%.*s': a weight must be a whole number up to %d", o->given, o->argument,
			  (int)len, part, WORKLOAD_WEIGHT_MAX);
	return (uint32_t)weight;
}

/* Takes admin:NAME with an optional weight.  A space may replace the colon, as in the adapter's operation. */
static void take_action(const struct opt_state *o, struct workload_options *w, const char *part)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
	const char *after = part + strlen("admin"), *name = after + strspn(after, ": ");
	size_t len = strcspn(name, ",=");
	struct workload_action *action = &w->action[w->actions];

	if (name == after || !len || len > WORKLOAD_ACTION_BYTES_MAX || strspn(name, allowed) != len)
		die_usage("%s '%s': write admin:NAME, where NAME has 1 to %d letters, digits, - or _", o->given,
			  o->argument, WORKLOAD_ACTION_BYTES_MAX);
	if (w->actions++ == WORKLOAD_ACTIONS_MAX)
		die_usage("%s: more than %d admin actions", o->given, WORKLOAD_ACTIONS_MAX);
	*action = (struct workload_action){ .weight = take_weight(o, part) };
	memcpy(action->name, name, len);
	w->weight[WORKLOAD_ADMIN] += action->weight;
}

/* Takes one part of the mix, and returns its end. */
static const char *take_part(const struct opt_state *o, struct workload_options *w, const char *part)
{
	size_t len = strcspn(part, ","), name = strcspn(part, ",=");

	if (!strncmp(part, "admin", strlen("admin"))) {
		take_action(o, w, part);
		return part + len;
	}
	for (int i = 0; i < WORKLOAD_KINDS; i++) {
		if (!wire_text_is((struct wire_text){ part, name }, workload_kind_name[i]))
			continue;
		w->weight[i] = take_weight(o, part);
		return part + len;
	}
	die_usage("%s '%s': '%.*s' must be read, write, cas, delete, txn, append, check, lock or add; "
		  "queues have enqueue and dequeue, streams publish and poll, and operators admin:NAME", o->given,
		  o->argument, (int)name, part);
}

static void take_mix(const struct opt_state *o, struct workload_options *w)
{
	static const uint32_t none[WORKLOAD_KINDS];

	memset(w->weight, 0, sizeof(w->weight));
	w->actions = 0;
	for (const char *end = take_part(o, w, o->argument); *end;)
		end = take_part(o, w, end + 1);
	if (!memcmp(w->weight, none, sizeof(none)))
		die_usage("%s '%s': all weights are 0", o->given, o->argument);
}

static void take_distribution(const struct opt_state *o, struct workload_options *w)
{
	struct opt_state exponent = *o;
	uint64_t s = ZIPF_MILLIONTHS;

	w->zipf = 0;
	if (!strcmp(o->argument, "uniform"))
		return;
	if (!strncmp(o->argument, "zipf:", 5)) {
		exponent.argument += 5;
		s = opt_millionths(&exponent, 1, ZIPF_MAX_MILLIONTHS);
	} else if (strcmp(o->argument, "zipf") != 0) {
		die_usage("%s '%s': must be uniform, zipf or zipf:S", o->given, o->argument);
	}
	w->zipf = (double)s / 1e6;
}

static void check_name(const struct opt_state *o, const char *name, size_t max)
{
	if (!*name || strlen(name) > max || !json_utf8(name, strlen(name)))
		die_usage("%s '%s': a name must be UTF-8 of 1 to %zu bytes", o->given, o->argument, max);
}

static void take_nodes(struct load_setup *s, const struct opt_state *o)
{
	struct load_options *l = &s->load;

	free(s->node_text);
	s->node_text = must_strdup(o->argument);
	l->node_count = 0;
	for (char *rest = s->node_text, *name; (name = strsep(&rest, ","));) {
		check_name(o, name, WIRE_NAME_BYTES_MAX);
		if (l->node_count == LOAD_NODES_MAX)
			die_usage("%s: more than %d nodes", o->given, LOAD_NODES_MAX);
		l->nodes[l->node_count++] = name;
	}
}

static void take_arrivals(const struct opt_state *o, struct load_setup *s)
{
	struct load_options *l = &s->load;

	s->arrivals = true;
	l->poisson = !strcmp(o->argument, "poisson");
	if (!l->poisson && strcmp(o->argument, "even") != 0)
		die_usage("%s '%s': must be even or poisson", o->given, o->argument);
}

/* What is a plain character in every name on the way. */
static void take_name(const struct opt_state *o, struct load_options *l)
{
	check_name(o, o->argument, LOAD_NAME_BYTES_MAX);
	for (const char *p = o->argument; *p; p++)
		if (*p == '"' || *p == '\\' || (unsigned char)*p < ' ')
			die_usage("%s '%s': must not contain quotes, backslashes or control characters", o->given,
				  o->argument);
	l->name = o->argument;
}

static void take(struct load_setup *s, int id, const struct opt_state *o)
{
	struct load_options *l = &s->load;
	struct workload_options *w = &l->workload;

	if (id == 's' || id == LOAD_OPT_TO || id == LOAD_OPT_NODES || id == LOAD_OPT_PIN || id == LOAD_OPT_LEADER ||
	    id == LOAD_OPT_RETRY || id == LOAD_OPT_SESSIONS || id == LOAD_OPT_RESEND ||
	    id == LOAD_OPT_VALUE_BYTES || id == LOAD_OPT_NAME || id == LOAD_OPT_PLOT_TRACE || id == LOAD_OPT_REDRAW)
		s->not_exec = opt_name(o->tool, id);
	switch (id) {
	case LOAD_OPT_EXEC: l->exec = o->argument; break;
	case LOAD_OPT_STAY: l->stay = true; break;
	case LOAD_OPT_RECOVERY: l->recovery_ns = duration_option(o, MS, HOUR); break;
	case LOAD_OPT_STRICT: l->strict = s->fails_on_gap = true; break;
	case 's': s->server = o->argument; break;
	case 'o': s->output = o->argument; break;
	case LOAD_OPT_TO: s->to = o->argument; check_name(o, s->to, WIRE_NAME_BYTES_MAX); break;
	case LOAD_OPT_NODES: take_nodes(s, o); break;
	case LOAD_OPT_PIN: l->pins = true; break;
	case LOAD_OPT_LEADER: s->leader = true; break;
	case LOAD_OPT_TIMEOUT: l->timeout_ns = duration_option(o, MS, HOUR); break;
	case LOAD_OPT_RETRY: l->retry_ns = duration_option(o, MS, HOUR); break;
	case LOAD_OPT_SESSIONS: l->sessions = true; break;
	case LOAD_OPT_RESEND: l->resend_ns = duration_option(o, MS, HOUR); s->resend = true; break;
	case LOAD_OPT_CLIENTS: l->clients = (uint32_t)opt_number(o, 1, LOAD_CLIENTS_MAX); break;
	case LOAD_OPT_THINK: l->think_ns = duration_option(o, 0, HOUR); s->thought = true; break;
	case LOAD_OPT_RATE: l->rate = opt_millionths(o, ARRIVAL_RATE_MIN, ARRIVAL_RATE_MAX); break;
	case LOAD_OPT_ARRIVALS: take_arrivals(o, s); break;
	case LOAD_OPT_OPS: l->ops = opt_number(o, 1, WIRE_NUMBER_MAX); break;
	case LOAD_OPT_TIME: l->time_ns = duration_option(o, MS, 24 * HOUR); break;
	case LOAD_OPT_WARMUP: l->warmup_ns = duration_option(o, 0, 24 * HOUR); break;
	case LOAD_OPT_MIX: take_mix(o, w); break;
	case LOAD_OPT_TXN_OPS: w->txn_ops = (uint32_t)opt_number(o, 1, WORKLOAD_TXN_OPS_MAX); break;
	case LOAD_OPT_TAGS: w->tags = (uint32_t)opt_number(o, 1, WORKLOAD_KEYS_MAX); break;
	case LOAD_OPT_KEYS: w->keys = opt_number(o, 1, WORKLOAD_KEYS_MAX); break;
	case LOAD_OPT_DISTRIBUTION: take_distribution(o, w); break;
	case LOAD_OPT_KEY_BYTES: w->key_bytes = (size_t)opt_number(o, 1, WORKLOAD_KEY_BYTES_MAX); break;
	case LOAD_OPT_VALUE_BYTES:
		w->value_bytes = (size_t)opt_number(o, 0, WORKLOAD_VALUE_BYTES_MAX);
		s->valued = true;
		break;
	case LOAD_OPT_VALUES: w->values = opt_number(o, 1, WIRE_NUMBER_MAX); break;
	case LOAD_OPT_FIRST_VALUE: w->first_value = opt_number(o, 1, FIRST_VALUE_MAX); break;
	case LOAD_OPT_SEED: w->seed = opt_number(o, 0, WIRE_NUMBER_MAX); s->seeded = true; break;
	case LOAD_OPT_LOCKSTEP: l->lockstep = true; break;
	case LOAD_OPT_NAME: take_name(o, l); break;
	case LOAD_OPT_HISTORY: s->history = o->argument; break;
	case LOAD_OPT_PLOT: s->plot = o->argument; break;
	case LOAD_OPT_PLOT_TRACE: s->plot_trace = o->argument; break;
	case LOAD_OPT_REDRAW: s->redraw = true; break;
	case LOAD_OPT_INTERVAL: s->interval_ns = duration_option(o, MS, HOUR); break;
	}
}

/* --- Together --- */

static void settle_keys(struct workload_options *w, bool exec)
{
	size_t digits = (size_t)snprintf(NULL, 0, "%ju", (uintmax_t)w->keys - 1);

	if (!w->key_bytes)
		w->key_bytes = exec ? digits : 16;
	if (w->tags > w->keys)
		die_usage("--tags %ju: there are only %ju keys", (uintmax_t)w->tags, (uintmax_t)w->keys);
	if (digits > w->key_bytes)
		die_usage("--key-bytes %zu: %ju keys need %zu bytes", w->key_bytes, (uintmax_t)w->keys, digits);
	if (!exec && (w->weight[WORKLOAD_APPEND] || w->weight[WORKLOAD_CHECK] || w->weight[WORKLOAD_LOCK]) &&
	    digits + 1 > w->key_bytes)
		die_usage("--key-bytes %zu: %ju keys of %s need %zu bytes", w->key_bytes, (uintmax_t)w->keys,
			  w->weight[WORKLOAD_APPEND] ? "lists" : w->weight[WORKLOAD_CHECK] ? "counters" : "locks", digits + 1);
}

static void check_server(struct load_setup *s)
{
	const struct load_options *l = &s->load;
	const char *list = l->lockstep ? "-" : getenv("FAULTLINE_SERVER");

	start_require_server(s->server || l->lockstep);
	/* kv may have several there, parted by commas: the first. */
	if (!s->server && list) {
		char *rest = must_strdup(list);

		s->server = strsep(&rest, ",");
	}
	if (l->lockstep && strcmp(s->server, "-") != 0)
		die_usage("-s '%s': in virtual time the server must be - (stdin and stdout)", s->server);
	if (s->leader && s->to)
		die_usage("--leader and --to exclude each other");
	if (l->node_count && (s->leader || s->to))
		die_usage("--nodes and %s exclude each other", s->to ? "--to" : "--leader");
}

/* A lock is judged by itself: lincheck --model lock. */
static void check_history(const struct load_setup *s)
{
	const struct workload_options *w = &s->load.workload;

	for (int i = 0; i < WORKLOAD_KINDS && s->history && w->weight[WORKLOAD_LOCK]; i++)
		if (w->weight[i] && (workload_is_register(i) || workload_is_txn(i)))
			die_usage("--history: lincheck cannot check lock and %s in one --mix", workload_kind_name[i]);
}

/* netfault runs clients in a scratch directory, so a word may name a file in the user's directory. */
static void split_command(struct load_options *l)
{
	const char *home = getenv("FAULTLINE_HOME");
	wordexp_t words;
	struct stat file;

	if (wordexp(l->exec, &words, WRDE_NOCMD) || !(l->argc = words.we_wordc))
		die_usage("--exec '%s': must be a program and its arguments; put shell code into a script", l->exec);
	l->argv = must_calloc(l->argc + WORKLOAD_WORDS_MAX + 1, sizeof(*l->argv));
	for (size_t i = 0; i < l->argc; i++) {
		char *word = words.we_wordv[i], *there = home ? path_of(home, word) : NULL;
		bool missing = there && *word != '/' && (i || strchr(word, '/')) && access(word, F_OK);

		l->argv[i] = must_strdup(missing && !stat(there, &file) && S_ISREG(file.st_mode) ? there : word);
		free(there);
	}
	wordfree(&words);
	if (strchr(*l->argv, '/') && access(*l->argv, X_OK))
		die(EXIT_USAGE, "cannot run adapter '%s': %s", *l->argv, strerror(errno));
}

/* An adapter's keys are all of one type: streams, lists, sets, queues, locks or registers. */
static bool fits_adapter(const struct workload_options *w, enum workload_kind kind)
{
	if (kind == WORKLOAD_ADMIN)
		return true;
	if (workload_has_streams(w))
		return kind == WORKLOAD_PUBLISH || kind == WORKLOAD_POLL;
	if (w->weight[WORKLOAD_APPEND])
		return kind == WORKLOAD_APPEND;
	if (w->weight[WORKLOAD_ADD])
		return kind == WORKLOAD_ADD || kind == WORKLOAD_READ;
	if (workload_has_queues(w))
		return kind == WORKLOAD_ENQUEUE || kind == WORKLOAD_DEQUEUE;
	if (w->weight[WORKLOAD_LOCK])
		return kind == WORKLOAD_LOCK;
	return workload_is_register(kind);
}

/* Checks the options of --exec, and sets the defaults that differ with it. */
static void settle_exec(struct load_setup *s)
{
	struct load_options *l = &s->load;
	struct workload_options *w = &l->workload;

	if (s->not_exec || l->lockstep)
		die_usage("--exec and --%s exclude each other", s->not_exec ? s->not_exec : "lockstep");
	if (l->clients > LOAD_ADAPTERS_MAX)
		die_usage("--clients %ju: --exec allows at most %d", (uintmax_t)l->clients, LOAD_ADAPTERS_MAX);
	for (enum workload_kind kind = 0; kind < WORKLOAD_KINDS; kind++)
		if (w->weight[kind] && !fits_adapter(w, kind))
			die_usage("--mix has %s: --exec takes read,write,cas or read,add, or append alone for "
				  "transactions; also read,write,cas,delete or enqueue,dequeue, or lock alone, or publish,poll",
				  workload_kind_name[kind]);
	if (w->values && workload_has_streams(w))
		die_usage("--values does not apply to streams, which need unique values");
	split_command(l);
	if (!l->rate && !s->thought)
		l->rate = EXEC_RATE * UINT64_C(1000000);
	l->poisson |= !s->arrivals;
	w->adapter = true;
	s->server = l->exec;
}

static void check(const struct load_setup *s)
{
	const struct load_options *l = &s->load;

	if (l->ops && l->time_ns)
		die_usage("--ops and --time exclude each other");
	if (l->rate && s->thought && l->think_ns)
		die_usage("--rate and --think exclude each other: an open loop has no pauses");
	if (s->arrivals && !l->rate)
		die_usage("--arrivals needs --rate");
	if (s->plot_trace && !s->plot)
		die_usage("--plot-trace needs --plot");
	if (s->plot_trace && l->lockstep && !s->redraw)
		die_usage("--plot-trace in virtual time needs the finished trace: use --redraw after the run");
	if (s->redraw && !s->plot)
		die_usage("--redraw needs --plot");
	if (s->redraw && s->history)
		die_usage("--redraw and --history exclude each other: --redraw sends no requests");
}

/* Released versions accept these combinations, so scripts may rely on them. */
static void warn_ignored(const struct load_setup *s)
{
	const struct workload_options *w = &s->load.workload;

	if (s->resend && !s->load.sessions)
		warn("--resend has no effect without --sessions");
	if (w->values && w->first_value && !w->weight[WORKLOAD_APPEND])
		warn("--first-value has no effect with --values, unless --mix has append");
	if (s->redraw && s->output)
		warn("--output has no effect with --redraw");
}

void load_setup_read(struct load_setup *s, struct opt_state *o)
{
	struct load_options *l = &s->load;
	struct workload_options *w = &l->workload;

	set_defaults(s);
	for (int id; (id = opt_next(o)) != -1;)
		take(s, id, o);
	if (o->operand < o->argc)
		die_usage("'%s': kvload takes no operands", o->argv[o->operand]);
	if (!w->keys)
		w->keys = l->exec ? 3 : 10000;
	if (l->exec)
		settle_exec(s);
	else if (l->stay)
		die_usage("--stay needs --exec");
	else if (l->recovery_ns && !l->strict)
		die_usage("--recovery needs --exec or --strict");
	for (enum workload_kind kind = 0; kind < WORKLOAD_KINDS && !l->exec; kind++)
		if (w->weight[kind] && workload_needs_adapter(kind))
			die_usage("--mix %s needs --exec", workload_kind_name[kind]);
	check(s);
	settle_keys(w, l->exec);
	check_history(s);
	warn_ignored(s);
	if (s->redraw)
		return;
	check_server(s);
	if (!l->node_count && !s->leader)
		l->nodes[l->node_count++] = s->to ? s->to : "*";
	if (!l->ops && !l->time_ns)
		l->time_ns = 10 * SECOND;
	/* In virtual time answers may cost nothing, and the clients would ask for ever at one moment. */
	if (l->lockstep && !s->thought && !l->rate)
		l->think_ns = LOCKSTEP_THINK_MS * MS;
	l->workload.numbers = (s->history || l->exec) && !s->valued;
	if (l->workload.numbers)
		l->workload.value_bytes = 0;
	/* Another run with this seed must not be taken for a repetition of this one. */
	if ((l->sessions || l->workload.weight[WORKLOAD_LOCK]) && !l->lockstep && getrandom(&l->session_nonce, sizeof(uint32_t), 0) < 0)
		l->session_nonce = (uint64_t)time(NULL);
	if (!l->lockstep)
		l->epoch_ns = clock_read_ns(CLOCK_REALTIME) - monotonic_ns();
	/* As short as people can copy it. */
	if (!s->seeded && getrandom(&l->workload.seed, sizeof(uint32_t), 0) < 0)
		l->workload.seed = (uint64_t)time(NULL);
}
