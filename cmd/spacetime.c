/*
 * spacetime: what happened on a network, from its trace, as a picture or as text.  The options and how they are wired;
 * the work is in lib/spacetime.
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
#include "lib/base/os/stop.h"
#include "lib/spacetime/spacetime.h"

enum option {
	OPT_TEXT_LINES = 256, OPT_ACROSS, OPT_LINEAR, OPT_TITLE, OPT_COLUMNS, OPT_FROM, OPT_TO, OPT_NODES, OPT_TYPES,
	OPT_NO_CLIENTS, OPT_MAX_EVENTS, OPT_SPOTLIGHT, OPT_PIXELS,
};

#define YEAR_NS (UINT64_C(365) * 24 * 3600 * 1000000000)
enum { EVENTS_MAX = 1000000, PIXELS_MIN = 800, PIXELS_MAX = 1000000 };

static const struct opt options[] = {
	{ OPT_TEXT_LINES, "text", NULL, "print one line per event instead of a diagram", OPT_TEXT, NULL, "Output" },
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
	{ OPT_NO_CLIENTS, "no-clients", NULL, "hide clients and their messages", OPT_TEXT, NULL, NULL },
	{ OPT_MAX_EVENTS, "max-events", "N", "draw only N events (default 2000; fewer with --pixels or --spotlight)",
	  OPT_TEXT, NULL, NULL },
};

static const struct opt_tool tool = {
	.name = "spacetime",
	.usage = "spacetime [options] [TRACE] > DIAGRAM.svg\nspacetime --text [options] [TRACE]",
	.purpose = "Draw a trace from netfault --trace as a space-time diagram in SVG: one line per process, "
		   "and one arrow per message.  Without TRACE, read standard input.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 success, 2 usage error, 3 invalid trace, 4 system error.  See spacetime(1).",
};

struct setup {
	struct spacetime_options draw;
	const char *path;
	bool text;
	const char *picture_only;       /* an option given that text has no use for */
};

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

static void take_option(struct setup *s, const struct opt_state *o, int id)
{
	struct spacetime_options *draw = &s->draw;

	switch (id) {
	case OPT_TEXT_LINES: s->text = true; break;
	case OPT_COLUMNS: draw->columns = (unsigned)opt_number(o, SPACETIME_COLUMNS_MIN, SPACETIME_COLUMNS_MAX); break;
	case OPT_ACROSS: draw->across = true; s->picture_only = "--across"; break;
	case OPT_LINEAR: draw->linear = true; s->picture_only = "--linear"; break;
	case OPT_TITLE: draw->title = o->argument; s->picture_only = "--title"; break;
	case OPT_FROM: draw->from_ns = duration_option(o, 0, YEAR_NS); break;
	case OPT_TO: draw->to_ns = duration_option(o, 0, YEAR_NS); break;
	case OPT_NODES: list(o); draw->nodes = o->argument; break;
	case OPT_TYPES: list(o); draw->types = o->argument; break;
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
	if (s->text && s->picture_only)
		die_usage("%s cannot be used with --text", s->picture_only);
	if (s->draw.spots && (s->draw.from_ns || s->draw.to_ns != UINT64_MAX || s->draw.linear))
		die_usage("--spotlight cannot be used with --from, --to or --linear");
	if (s->draw.pixels && s->draw.across)
		die_usage("--pixels cannot be used with --across");
	if (s->draw.columns && !s->text)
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

static void write_text(const struct setup *s, struct spacetime *text, struct trace_reader *r)
{
	struct trace_event e;
	int rc;

	while ((rc = trace_next(r, &e)) > 0) {
		spacetime_text_add(text, &e, stdout);
		if (may_block())
			flush_output();
	}
	if (rc < 0)
		torn_line(s, r);
}

static void write_picture(const struct setup *s, struct spacetime *picture, struct trace_reader *r)
{
	const struct spacetime_spot *spot;
	struct trace_event e;
	char excess[128];
	struct wire_text nobody;
	int rc;

	while ((rc = trace_next(r, &e)) > 0)
		spacetime_add(picture, &e);
	if (rc < 0)
		spacetime_torn(picture, torn_line(s, r));
	if (spacetime_nobody(picture, &nobody))
		die_usage("--nodes '%.*s': no such process in '%s'", (int)nobody.len, nobody.p, shown(s));
	spot = spacetime_unmatched(picture);
	if (spot)
		die_usage("--spotlight '%.*s': '%s' shows no such node or request at or after that time",
			  (int)spot->name.len, spot->name.p, shown(s));
	if (spacetime_excess(picture, excess, sizeof excess))
		warn("'%s': %s (see --from, --to, --types and --max-events)", shown(s), excess);
	spacetime_svg(picture, stdout);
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
	struct spacetime *model;

	hold_descriptors();
	stop_init();
	parse(&setup, argc, argv);
	if (!strcmp(setup.path, "-") && isatty(STDIN_FILENO))
		warn("reading a trace from the terminal");
	open_trace(setup.path);
	reader = trace_reader_open("-");
	setup.draw.colour = isatty(STDOUT_FILENO) && !(no_colour && *no_colour);
	model = spacetime_new(&setup.draw);
	if (setup.text)
		write_text(&setup, model, reader);
	else
		write_picture(&setup, model, reader);
	spacetime_free(model);
	trace_reader_free(reader);
	finish(EXIT_DONE);
}
