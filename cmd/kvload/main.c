/*
 * kvload: load for a key-value store.  The options and how they are wired; the work is in cmd/kvload.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/cli/overwrite.h"
#include "lib/base/cli/start.h"
#include "lib/base/os/init.h"
#include "lib/base/output.h"
#include "lib/client/exits.h"
#include "cmd/kvload/load.h"
#include "cmd/kvload/options.h"
#include "cmd/kvload/plot.h"
#include "cmd/kvload/report.h"
#include "cmd/kvload/series.h"
#include "cmd/kvload/transcript.h"
#include "lib/base/os/address.h"
#include "lib/base/os/own.h"

static const struct opt options[] = {
	{ 's', "server", "ADDR", "connect to unix:PATH or tcp:HOST:PORT, or use stdin and stdout if ADDR is - "
	  "(default $FAULTLINE_SERVER)", OPT_TEXT, NULL, "Server" },
	{ LOAD_OPT_TO, "to", "NODE", "send requests to NODE (default *: any node)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_NODES, "nodes", "LIST", "send each request to a random node of LIST", OPT_LIST, NULL, NULL },
	{ LOAD_OPT_PIN, "pin", NULL, "keep each client at one node of --nodes", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_LEADER, "leader", NULL, "find the leader and send requests to it", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_TIMEOUT, "timeout", "T", "wait T for a reply or connection (default 5s)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_RETRY, "retry", "T", "retry T after error 11 (default 5ms)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_SESSIONS, "sessions", NULL, "retry requests without a reply; the store applies each once",
	  OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_RESEND, "resend", "T", "with --sessions, retry after T (default 1s)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_EXEC, "exec", "ADAPTER", "run ADAPTER for each operation, as in ADAPTER write KEY VALUE; --mix "
	  "selects registers, sets, queues, locks, streams or transactions (default load: 10 per second on 3 keys)",
	  OPT_FILE, NULL, "Any other system" },
	{ LOAD_OPT_STAY, "stay", NULL, "keep ADAPTER running; it reads one operation per line", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_STRICT, "strict", NULL, "after the load, read every key at every node, and then probe with writes; "
	  "fail if a node does not serve, or if writes keep failing", OPT_TEXT, NULL, "Recovery" },
	{ LOAD_OPT_RECOVERY, "recovery", "T", "wait at least T for a failing or lagging replica in the final reads",
	  OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_CLIENTS, "clients", "N", "simulate N concurrent clients (default 1)", OPT_TEXT, NULL, "Load" },
	{ LOAD_OPT_THINK, "think", "T", "pause T on average between operations (default 0s; 10ms in virtual time)",
	  OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_RATE, "rate", "R", "start R operations per second, in an open loop", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_ARRIVALS, "arrivals", "HOW", "with --rate, space operations evenly (default) or at random",
	  OPT_CHOICE, "even poisson", NULL },
	{ LOAD_OPT_OPS, "ops", "N", "stop after N operations", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_TIME, "time", "T", "stop after T (default 10s)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_WARMUP, "warmup", "T", "run for T before measuring (default 0s)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_MIX, "mix", "MIX", "set the weights of read, write, cas, delete, txn, append, check, lock, "
	  "add, enqueue, dequeue, publish, poll and admin:NAME (default read=50,write=50)", OPT_LIST, NULL, "Operations" },
	{ LOAD_OPT_TXN_OPS, "txn-ops", "N", "limit a transaction to N operations (default 4)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_TAGS, "tags", "N", "prefix keys with N hash tags, one per transaction", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_KEYS, "keys", "N", "use N keys (default 10000)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_DISTRIBUTION, "distribution", "D", "choose keys by uniform (default), zipf or zipf:S",
	  OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_KEY_BYTES, "key-bytes", "N", "make keys N bytes long (default 16)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_VALUE_BYTES, "value-bytes", "N", "make values N bytes long (default 64; numbers with --history)",
	  OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_VALUES, "values", "N", "use only N distinct values (default: no repeats)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_FIRST_VALUE, "first-value", "N", "number the values from N (default 1)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_SEED, "seed", "N", "set the random seed, to repeat the same operations", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_LOCKSTEP, "lockstep", NULL, "use virtual time from netfault", OPT_TEXT, NULL, "Virtual time" },
	{ LOAD_OPT_NAME, "name", "NAME", "name the clients NAME.0, NAME.1 and so on", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_HISTORY, "history", "FILE", "record all operations for lincheck", OPT_FILE, NULL, "Output" },
	{ LOAD_OPT_PLOT, "plot", "PREFIX", "write PREFIX.data, and PREFIX.gnuplot to draw PREFIX.svg",
	  OPT_FILE, NULL, NULL },
	{ LOAD_OPT_PLOT_TRACE, "plot-trace", "TRACE", "shade the faults of a trace in the plot", OPT_FILE, NULL, NULL },
	{ LOAD_OPT_INTERVAL, "interval", "T", "plot one point per T (default 1s)", OPT_TEXT, NULL, NULL },
	{ LOAD_OPT_REDRAW, "redraw", NULL, "only rewrite PREFIX.gnuplot from PREFIX.data", OPT_TEXT, NULL, NULL },
	{ 'o', "output", "FILE", "write the results to FILE as JSON", OPT_FILE, NULL, NULL },
};

static const struct opt_guess guesses[] = {
	{ "--port --host --address --addr --connect --endpoint --endpoints --url --socket --peers --cluster",
	  "use --server tcp:HOST:PORT or --server unix:PATH" },
	{ "--concurrency --connections --conns --threads --workers -c", "set the number of concurrent clients with --clients N" },
	{ "--duration --time-limit", "set the length of the run with --time T" },
	{ "--requests --count --total -n", "set the number of operations with --ops N" },
	{ "--qps --rps", "set the operations per second with --rate R" },
	{ 0 },
};

static const struct opt_tool tool = {
	.name = "kvload",
	.usage = "kvload -s ADDR [options]\nkvload --exec ADAPTER [options]\n"
		 "kvload --redraw --plot PREFIX [--plot-trace TRACE]",
	.purpose = "Simulate concurrent clients of a key-value store, and measure throughput and latency.  "
		   "The results are a table on a terminal, and a JSON object otherwise.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 success, 1 no write or no final read of --exec succeeded, or --strict found a gap, "
		  "2 usage error, 3 invalid plot data or adapter output, 4 no connection, no reply or a failed write.  "
		  "See kvload(1).",
	.guesses = guesses,
	.brief = {
		.summary = "Simulate concurrent clients of a key-value store.  Measure throughput and\n"
			   "latency, or record a history for lincheck.",
		.examples = START_CLUSTER "\n"
			    "kvload -s unix:net --ops 1000 --keys 10 --history history  # for lincheck\n"
			    "kvload -s unix:net --clients 100 --mix write --time 1s  # measure writes",
		.options = "server clients rate ops time mix keys history",
	},
};

#define PROGRESS_NS UINT64_C(1000000000)

/* The second one ends at once: a file that cannot be written may hold us up. */
static void on_signal(int sig)
{
	if (load_stopped) {
		signal(sig, SIG_DFL);
		raise(sig);
	}
	load_stopped = sig;
}

static void on_cut_short(int sig)
{
	load_cut_short = sig;
}

/* --- The server --- */

/* One that is about to listen is waited for. */
static int reach(const struct load_setup *s, const struct address *a)
{
	const struct timespec nap = { .tv_nsec = 10000000 };
	const char *why = NULL;
	uint64_t naps = s->load.timeout_ns / 10000000;

	for (;;) {
		int fd;

		errno = 0;
		fd = address_connect(a, &why);
		if (fd >= 0)
			return fd;
		if ((errno != ENOENT && errno != ECONNREFUSED) || !naps-- || load_stopped)
			die(EXIT_SYSTEM, "cannot connect to '%s': %s", a->text, errno ? strerror(errno) : why);
		nanosleep(&nap, NULL);
	}
}

static void connect_server(struct load_setup *s)
{
	struct address a;
	const char *why;

	if (s->load.lockstep) {
		s->load.in = STDIN_FILENO;
		s->load.out = STDOUT_FILENO;
		return;
	}
	if (!strcmp(s->server, "-")) {
		s->load.in = own_descriptor(STDIN_FILENO);
		s->load.out = own_descriptor(STDOUT_FILENO);
		if (s->load.in < 0 || s->load.out < 0)
			die(EXIT_SYSTEM, "cannot use '%s': %s", s->load.in < 0 ? "stdin" : "stdout", strerror(errno));
		return;
	}
	if (address_parse(&a, s->server, &why))
		die_usage("-s '%s': %s", s->server, why);
	s->load.in = s->load.out = reach(s, &a);
	fcntl(s->load.in, F_SETFL, fcntl(s->load.in, F_GETFL) | O_NONBLOCK);
}

/* --- The files --- */

static void check_output(const struct load_setup *s, const char *argument, const char *path, const char *start)
{
	overwrite_refuse(argument, path, s->plot_trace);
	if (!s->load.exec && !strcmp(s->server, "-"))
		overwrite_refuse(argument, path, "-");
	for (size_t i = 0; i < s->load.argc; i++)
		overwrite_refuse_named(argument, path, start, s->load.argv[i]);
}

static void check_plot_file(const struct load_setup *s, const char *suffix)
{
	struct buf path = { 0 };

	buf_printf(&path, "%s%s%c", s->plot, suffix, '\0');
	check_output(s, s->plot, path.at, "# ");
	overwrite_refuse(s->output, s->output, path.at);
	overwrite_refuse(s->history, s->history, path.at);
	buf_release(&path);
}

/* The history and the rows of the plot are inputs too, because kvload reads them back. */
static void check_files(const struct load_setup *s)
{
	check_output(s, s->output, s->output, "{\"seconds\":");
	check_output(s, s->history, s->history, "{\"process\":");
	overwrite_refuse(s->output, s->output, s->history);
	if (s->plot) {
		check_plot_file(s, ".data");
		check_plot_file(s, ".gnuplot");
	}
}

/* --- The results --- */

static FILE *open_output(const struct load_setup *s)
{
	FILE *out = s->output ? fopen(s->output, "we") : !strcmp(s->server, "-") ? stderr : stdout;

	if (!out)
		die(EXIT_SYSTEM, "cannot open '%s': %s", s->output, strerror(errno));
	return out;
}

static void report(const struct load_setup *s, FILE *out, const struct load_result *r)
{
	if (!s->output && isatty(fileno(out)))
		report_table(out, &s->load, r);
	else
		report_json(out, &s->load, r);
	if (s->output)
		output_close(&(struct output){ .path = s->output, .file = out });
}

/* --- The history --- */

static void open_history(struct load_setup *s, struct transcript *t)
{
	if (!s->history)
		return;
	transcript_open(t, s->history, s->load.exec ? &s->load.place : NULL);
	s->load.transcript = t;
}

/* --- The plot, and the progress --- */

static FILE *open_series(struct load_setup *s)
{
	bool watched = isatty(STDERR_FILENO) && !s->load.lockstep;
	FILE *rows = s->plot ? plot_open(s->plot) : NULL;

	if (rows)
		s->load.series = series_new(rows, NULL, s->interval_ns, NULL);
	if (watched)
		s->load.series = series_new(NULL, stderr, PROGRESS_NS, s->load.series);
	return rows;
}

static void close_series(const struct load_setup *s, FILE *rows, const struct load_result *r)
{
	series_free(s->load.series);
	if (!rows)
		return;
	plot_close(rows, s->plot, r);
	plot_script(s->plot, s->plot_trace, PLOT_PATIENCE_MS);
}

static void catch_signals(bool strict)
{
	struct sigaction action = { .sa_handler = on_signal };

	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	if (strict)
		sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = on_cut_short, .sa_flags = SA_RESTART }, NULL);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_DFL);       /* if it is ignored, the adapters' exit statuses are lost */
}

/* Names the nodes of netfault that are down, if the run has achieved nothing. */
static _Noreturn void die_of_server(const struct load_setup *s, const struct load_result *r, const char *trouble)
{
	struct buf cause = { 0 };
	struct address address;
	const char *why;

	if (!r->ops && !s->load.lockstep && !address_parse(&address, s->server, &why)) {
		json_t *exits = exits_query(&address, 1, s->load.timeout_ns, true);

		exits_describe(&cause, exits);
		json_decref(exits);
	}
	buf_putc(&cause, '\0');
	die(EXIT_SYSTEM, "'%s': %s%s", s->server, trouble, cause.at);
}

static _Noreturn void end(const struct load_setup *s, const struct load_result *r, const char *trouble)
{
	if (trouble && s->load.exec)
		die(EXIT_NO, "'%s': %s", s->server, trouble);
	if (trouble)
		die_of_server(s, r, trouble);
	if (load_stopped) {
		flush_output();
		signal(load_stopped, SIG_DFL);
		raise(load_stopped);
	}
	if (!r->ops && !s->load.exec)
		die_of_server(s, r, "no operation completed");
	if (r->has_gap && s->fails_on_gap)
		die(EXIT_NO, "'%s': the run fails under --strict, because it did not show a full recovery", s->server);
	finish(EXIT_DONE);
}

int main(int argc, char **argv)
{
	static struct load_result result;
	static struct load_setup setup;
	static struct transcript history;
	const char *trouble;
	struct opt_state o;
	FILE *out, *rows;

	hold_descriptors();
	init_if_first(argv);
	opt_init(&o, &tool, argc, argv);
	load_setup_read(&setup, &o);
	if (setup.redraw) {
		plot_script(setup.plot, setup.plot_trace, 0);
		finish(EXIT_DONE);
	}
	check_files(&setup);
	catch_signals(setup.load.strict);
	if (!setup.load.exec)
		connect_server(&setup);
	open_history(&setup, &history);
	rows = open_series(&setup);
	out = open_output(&setup);
	trouble = load_run(&setup.load, &result);
	signal(SIGPIPE, SIG_DFL);
	if (setup.history)
		transcript_close(&history);
	if (result.leftovers)
		warn("'%s': the store was not empty, or has another writer: a key had a value that this run did not "
		     "write, so lincheck can reject this history of a correct store; use an empty store, or check it "
		     "together with the other histories", setup.history);
	report(&setup, out, &result);
	close_series(&setup, rows, &result);
	if (history.why)
		die(EXIT_SYSTEM, "cannot write '%s': %s", setup.history, strerror(history.why));
	end(&setup, &result, trouble);
}
