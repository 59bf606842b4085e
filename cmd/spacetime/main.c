/*
 * spacetime: what happened on a network, from its trace, as a picture or as text.  The options and how they are wired;
 * the work is in cmd/spacetime.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/os/init.h"
#include "lib/base/os/stop.h"
#include "cmd/spacetime/player/player.h"
#include "cmd/spacetime/spacetime.h"

enum option {
	OPT_TEXT_LINES = 256, OPT_ACROSS, OPT_LINEAR, OPT_TITLE, OPT_COLUMNS, OPT_FROM, OPT_TO, OPT_NODES, OPT_TYPES,
	OPT_NO_CLIENTS, OPT_MAX_EVENTS, OPT_SPOTLIGHT, OPT_PIXELS, OPT_PLAY, OPT_ANIMATE, OPT_KEY,
};

#define YEAR_NS (UINT64_C(365) * 24 * 3600 * 1000000000)
enum { EVENTS_MAX = 1000000, PIXELS_MIN = 800, PIXELS_MAX = 1000000 };

static const struct opt options[] = {
	{ OPT_PLAY, "play", NULL, "write an HTML page that plays the run", OPT_TEXT, NULL, "Output" },
	{ OPT_ANIMATE, "animate", NULL, "write a short run as an animated SVG", OPT_TEXT, NULL, NULL },
	{ OPT_TEXT_LINES, "text", NULL, "print one line per event instead of a diagram", OPT_TEXT, NULL, NULL },
	{ OPT_COLUMNS, "columns", "N", "cut the lines of --text at N columns (default 100)", OPT_TEXT, NULL, NULL },
	{ OPT_ACROSS, "across", NULL, "let time run from left to right instead of down", OPT_TEXT, NULL, NULL },
	{ OPT_LINEAR, "linear", NULL, "do not compress idle time", OPT_TEXT, NULL, NULL },
	{ OPT_PIXELS, "pixels", "N", "make the diagram at most N pixels high", OPT_TEXT, NULL, NULL },
	{ OPT_TITLE, "title", "TEXT", "set the title (default: the netfault command)", OPT_TEXT, NULL, NULL },
	{ OPT_FROM, "from", "T", "start at time T of the run, such as 150ms or 2s", OPT_TEXT, NULL, "Selection" },
	{ OPT_TO, "to", "T", "stop at time T", OPT_TEXT, NULL, NULL },
	{ OPT_SPOTLIGHT, "spotlight", "NAME@T", "highlight a node at time T, or a client's first request from T on, "
	  "and show the messages around it; append =TEXT for a label; repeatable", OPT_TEXT, NULL, NULL },
	{ OPT_NODES, "nodes", "LIST", "show these processes in this order, such as 'n*,c1'", OPT_LIST, NULL, NULL },
	{ OPT_TYPES, "types", "LIST", "show these message types, such as 'read*' or '!heartbeats'", OPT_LIST, NULL,
	  NULL },
	{ OPT_KEY, "key", "KEY", "show only the messages about this key; repeatable", OPT_TEXT, NULL, NULL },
	{ OPT_NO_CLIENTS, "no-clients", NULL, "hide clients and their messages", OPT_TEXT, NULL, NULL },
	{ OPT_MAX_EVENTS, "max-events", "N", "draw only N events (default 2000; fewer with --pixels or --spotlight)",
	  OPT_TEXT, NULL, NULL },
};

static const struct opt_tool tool = {
	.name = "spacetime",
	.usage = "spacetime [options] [TRACE] > DIAGRAM.svg\nspacetime --play [options] [TRACE] > PLAYER.html\n"
		 "spacetime --animate [options] [TRACE] > ANIMATION.svg\nspacetime --text [options] [TRACE]",
	.purpose = "Draw a trace from netfault --trace as a space-time diagram in SVG: one line per process, "
		   "and one arrow per message.  Or play the run in a browser, with the logs of Raft and Paxos.  "
		   "Without TRACE, read standard input.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 success, 2 usage error, 3 invalid trace, 4 system error.  See spacetime(1).",
	.brief = {
		.summary = "Draw a trace from netfault --trace as a space-time diagram, or play it in a\n"
			   "browser.",
		.examples = "netfault --lockstep --scratch --delay 5ms --until 1s --trace run.trace \\\n"
			    "-n 3 -- raft-node </dev/null  # record an election\n"
			    "spacetime --types '!heartbeats' run.trace >run.svg\n"
			    "spacetime --play run.trace >run.html",
		.options = "play animate text from to nodes types",
	},
	.has_free_operand = true,
};

struct setup {
	struct spacetime_options draw;
	const char *path;
	int output;                     /* OPT_TEXT_LINES, OPT_PLAY or OPT_ANIMATE; 0 for a diagram */
	const char *output_option;
	const char *picture_only;       /* a given option that only a diagram uses */
};

static void set_output(struct setup *s, int output, const char *option)
{
	if (s->output && s->output != output)
		die_usage("%s cannot be used with %s", option, s->output_option);
	s->output = output;
	s->output_option = option;
}

static void list(const struct opt_state *o)
{
	size_t len = strlen(o->argument);

	if (!len || o->argument[0] == ',' || o->argument[len - 1] == ',' || strstr(o->argument, ",,"))
		die_usage("%s '%s': must be a comma-separated list of names", o->given, o->argument);
}

static void add_spot(struct spacetime_options *draw, const struct opt_state *o)
{
	const char *end = strchrnul(o->argument, '='), *sign = memrchr(o->argument, '@', (size_t)(end - o->argument));
	struct spacetime_spot spot = { { o->argument, sign ? (size_t)(sign - o->argument) : 0 }, 0, end + !!*end };

	if (!spot.name.len || !duration_read(sign + 1, (size_t)(end - sign - 1), &spot.at))
		die_usage("%s '%s': must be NAME@TIME or NAME@TIME=LABEL, such as c1@150ms", o->given, o->argument);
	if (draw->spots == SPACETIME_SPOTS_MAX)
		die_usage("%s can be given at most %d times", o->given, SPACETIME_SPOTS_MAX);
	draw->spot[draw->spots++] = spot;
}

static void add_key(struct spacetime_options *draw, const char *key)
{
	draw->key = must_realloc(draw->key, (draw->keys + 1) * sizeof *draw->key);
	draw->key[draw->keys++] = key;
}

static void take_option(struct setup *s, const struct opt_state *o, int id)
{
	struct spacetime_options *draw = &s->draw;

	switch (id) {
	case OPT_TEXT_LINES: set_output(s, id, "--text"); break;
	case OPT_PLAY: set_output(s, id, "--play"); break;
	case OPT_ANIMATE: set_output(s, id, "--animate"); break;
	case OPT_COLUMNS: draw->columns = (unsigned)opt_number(o, SPACETIME_COLUMNS_MIN, SPACETIME_COLUMNS_MAX); break;
	case OPT_ACROSS: draw->across = true; s->picture_only = "--across"; break;
	case OPT_LINEAR: draw->linear = true; s->picture_only = "--linear"; break;
	case OPT_TITLE: draw->title = o->argument; break;
	case OPT_FROM: draw->from_ns = duration_option(o, 0, YEAR_NS); break;
	case OPT_TO: draw->to_ns = duration_option(o, 0, YEAR_NS); break;
	case OPT_NODES: list(o); draw->nodes = o->argument; break;
	case OPT_TYPES: list(o); draw->types = o->argument; break;
	case OPT_KEY: add_key(draw, o->argument); break;
	case OPT_NO_CLIENTS: draw->no_clients = true; break;
	case OPT_MAX_EVENTS: draw->events_max = opt_number(o, 1, EVENTS_MAX); s->picture_only = "--max-events"; break;
	case OPT_PIXELS: draw->pixels = opt_number(o, PIXELS_MIN, PIXELS_MAX); s->picture_only = "--pixels"; break;
	case OPT_SPOTLIGHT: add_spot(draw, o); s->picture_only = "--spotlight"; break;
	}
}

static void parse(struct setup *s, int argc, char **argv)
{
	struct opt_state o;
	int id;

	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1)
		take_option(s, &o, id);
	if (argc - o.operand > 1)
		die_usage("'%s': only one trace can be given", argv[o.operand + 1]);
	s->path = o.operand < argc ? argv[o.operand] : "-";
	if (s->draw.to_ns < s->draw.from_ns)
		die_usage("--to is before --from");
	if (s->output && s->picture_only)
		die_usage("%s cannot be used with %s", s->picture_only, s->output_option);
	if (s->output == OPT_TEXT_LINES && s->draw.title)
		die_usage("--title cannot be used with --text");
	if (s->draw.spots && (s->draw.from_ns || s->draw.to_ns != UINT64_MAX || s->draw.linear))
		die_usage("--spotlight cannot be used with --from, --to or --linear");
	if (s->draw.pixels && s->draw.across)
		die_usage("--pixels cannot be used with --across");
	if (s->draw.columns && s->output != OPT_TEXT_LINES)
		die_usage("--columns requires --text");
}

static const char *shown(const struct setup *s)
{
	return strcmp(s->path, "-") ? s->path : "stdin";
}

/* After trace_next failed: exits, unless the last line is torn, as a killed run leaves it.  Returns that line. */
static uint64_t torn_line(const struct setup *s, const struct trace_reader *r)
{
	uint64_t line;
	const char *why = trace_reader_error(r, &line);

	if (!line)
		die(EXIT_SYSTEM, "cannot read '%s': %s", shown(s), why);
	if (!trace_reader_torn(r))
		die(EXIT_DATA, "'%s', line %ju: %s", shown(s), (uintmax_t)line, why);
	warn("'%s', line %ju: the last line is incomplete", shown(s), (uintmax_t)line);
	return line;
}

/* Is there nothing to read yet?  What was read before and is not taken yet does not count: then one flush is too many. */
static bool may_block(void)
{
	struct pollfd in = { .fd = STDIN_FILENO, .events = POLLIN };

	return poll(&in, 1, 0) == 0;
}

static void check_keys(const struct setup *s, const struct spacetime *model)
{
	if (s->draw.keys && !spacetime_has_key(model))
		warn("--key '%s': no message in '%s' is about this key%s", s->draw.key[0], shown(s),
		     s->draw.keys > 1 ? " or the other keys" : "");
}

static void write_text(const struct setup *s, struct trace_reader *r)
{
	struct spacetime *text = spacetime_new(&s->draw);
	struct trace_event e;
	int rc;

	while ((rc = trace_next(r, &e)) > 0) {
		spacetime_text_add(text, &e, stdout);
		if (may_block())
			flush_output();
	}
	if (rc < 0)
		torn_line(s, r);
	check_keys(s, text);
	spacetime_free(text);
}

static void check_nodes(const struct setup *s, const struct spacetime *model)
{
	struct wire_text item;

	if (spacetime_nobody(model, &item))
		die_usage("--nodes '%.*s': no such process in '%s'", (int)item.len, item.p, shown(s));
}

static _Noreturn void refuse_selection(const struct setup *s, const struct player_excess *excess)
{
	char remedy[64] = "", time[DURATION_BYTES];

	if (excess->at_ns > s->draw.from_ns) {
		uint64_t last_ns = excess->at_ns - 1, rounded_ns = last_ns - last_ns % 1000000;

		duration_write(time, rounded_ns > s->draw.from_ns ? rounded_ns : last_ns);
		snprintf(remedy, sizeof remedy, "use --to %s, or ", time);
	}
	die_usage("'%s': %s shows at most %ju %s: %sselect less with --from, --nodes or --types", shown(s), s->output_option,
		  (uintmax_t)excess->limit, excess->unit, remedy);
}

static void write_player(const struct setup *s, struct trace_reader *r)
{
	struct player *player = player_new(&s->draw, s->output == OPT_PLAY ? PLAYER_HTML : PLAYER_SVG);
	struct player_excess excess;
	struct trace_event e;
	int rc;

	while ((rc = trace_next(r, &e)) > 0)
		if (!player_add(player, &e, &excess))
			refuse_selection(s, &excess);
	if (rc < 0)
		torn_line(s, r);
	check_nodes(s, player_model(player));
	check_keys(s, player_model(player));
	player_write(player, stdout);
	player_free(player);
}

static void write_picture(const struct setup *s, struct trace_reader *r)
{
	struct spacetime *picture = spacetime_new(&s->draw);
	const struct spacetime_spot *spot;
	struct trace_event e;
	char excess[128];
	int rc;

	while ((rc = trace_next(r, &e)) > 0)
		spacetime_add(picture, &e);
	if (rc < 0)
		spacetime_torn(picture, torn_line(s, r));
	check_nodes(s, picture);
	check_keys(s, picture);
	spot = spacetime_unmatched(picture);
	if (spot)
		die_usage("--spotlight '%.*s': '%s' shows no such node or request at or after that time",
			  (int)spot->name.len, spot->name.p, shown(s));
	if (spacetime_excess(picture, excess, sizeof excess))
		warn("'%s': %s (see --from, --to, --types and --max-events)", shown(s), excess);
	spacetime_svg(picture, stdout);
	spacetime_free(picture);
}

/* A file becomes standard input, which may_block looks at. */
static void open_trace(const char *path)
{
	int fd;

	if (!strcmp(path, "-"))
		return;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || dup2(fd, STDIN_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	close(fd);
}

int main(int argc, char **argv)
{
	struct setup setup = { .draw = { .to_ns = UINT64_MAX } };
	const char *no_colour = getenv("NO_COLOR");
	struct trace_reader *reader;

	hold_descriptors();
	init_if_first(argv);
	stop_init();
	parse(&setup, argc, argv);
	if (!strcmp(setup.path, "-") && isatty(STDIN_FILENO))
		warn("reading a trace from the terminal");
	open_trace(setup.path);
	reader = trace_reader_open("-");
	setup.draw.colour = isatty(STDOUT_FILENO) && !(no_colour && *no_colour);
	if (setup.output == OPT_TEXT_LINES)
		write_text(&setup, reader);
	else if (setup.output)
		write_player(&setup, reader);
	else
		write_picture(&setup, reader);
	trace_reader_free(reader);
	free(setup.draw.key);
	finish(EXIT_DONE);
}
