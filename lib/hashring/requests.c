/* requests: see requests.h. place.h routes a single request. */
#include "lib/hashring/requests.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/line.h"
#include "lib/base/stop.h"
#include "lib/hashring/place.h"
#include "lib/hashring/reload.h"

enum {
	READ_BYTES = 1 << 16,           /* the capacity of a pipe */
	KEEP_BYTES = 1 << 20,
	TELL_SECONDS = 60,              /* between two warnings about bad input */
	NAMED_MAX = 10,                 /* nodes named in an error reply */
};

struct front {
	const struct job *job;
	struct reload reload;
	struct place place;
	struct buf out;
	char id[WIRE_NAME_BYTES_MAX + 1];       /* this process's name on the network */
	uint64_t lines;
	time_t told;                    /* when a bad line was last logged; 0: never */
	uint64_t untold;                /* bad lines since then */
};

/* --- Requests that cannot be forwarded --- */

static void tell_rest(struct front *f)
{
	if (f->untold)
		warn("%" PRIu64 " more line%s could not be routed", f->untold, f->untold == 1 ? "" : "s");
	f->untold = 0;
}

/* Logs a bad line, with a rate limit, because a client can send any number of them. */
static void tell(struct front *f, const char *why)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	if (f->told && now.tv_sec - f->told < TELL_SECONDS) {
		f->untold++;
		return;
	}
	tell_rest(f);
	warn("stdin:%" PRIu64 ": %s", f->lines, why);
	f->told = now.tv_sec ? now.tv_sec : 1;
}

/* Sends an error to the client if its request has a msg_id. */
static void answer(struct front *f, struct wire_text src, struct wire_text msg_id, enum wire_code code, const char *why)
{
	if (src.p && msg_id.p)
		wire_error(&f->out, f->id, src, msg_id, code, why);
}

/* Refuses an invalid line (`why` is NULL) or the start of an overlong one.  Either may still name its sender. */
static void refuse_line(struct front *f, const char *text, size_t len, const char *why)
{
	struct wire_line line;
	int bad = wire_parse(&line, text, len);

	if (!why)
		why = bad ? line.error : "out of memory";       /* place_read failed on a valid line */
	tell(f, why);
	if (line.in_reply_to.kind == WIRE_ABSENT)
		answer(f, line.src, line.msg_id.json, WIRE_MALFORMED, why);
}

static void refuse_request(struct front *f, const struct request *r, enum wire_code code, const char *why)
{
	char src[WIRE_NAME_BYTES_MAX + 1];

	if (r->part[REQUEST_MSG_ID].value.kind == WIRE_ABSENT || !wire_string(&r->part[REQUEST_SRC].value, src, WIRE_NAME_BYTES_MAX))
		tell(f, why);
	else
		answer(f, (struct wire_text){ src, strlen(src) }, r->part[REQUEST_MSG_ID].value.json, code, why);
}

/* Refuses a request type without a key, and names the nodes that could handle it. */
static void refuse_type(struct front *f, const struct request *r)
{
	const struct nodes *nodes = &f->reload.fleet->state.nodes;
	struct buf why = { 0 };
	char type[WIRE_NAME_BYTES_MAX + 1];

	if (!wire_string(&r->part[REQUEST_TYPE].value, type, WIRE_NAME_BYTES_MAX))
		strcpy(type, "this");
	buf_printf(&why, "'%s' has no key, so it cannot be routed; select a node with --to:", type);
	for (uint32_t i = 0; i < nodes->n && i < NAMED_MAX; i++)
		buf_printf(&why, "%s%.*s", i ? ", " : " ", (int)nodes->at[i].name_len, nodes->at[i].name);
	buf_puts(&why, nodes->n > NAMED_MAX ? ", ..." : "");
	buf_putc(&why, '\0');
	refuse_request(f, r, WIRE_NOT_SUPPORTED, why.at);
	buf_release(&why);
}

/* --- Lines --- */

/* Handles a message from the network.  `init` names this process; a router ignores the others. */
static void take_network(struct front *f, const struct request *r)
{
	struct wire_text msg_id = r->part[REQUEST_MSG_ID].value.json;

	if (!wire_is(&r->part[REQUEST_TYPE].value, "init") || !msg_id.p)
		return;
	if (!wire_string(&r->part[REQUEST_DEST].value, f->id, WIRE_NAME_BYTES_MAX))
		return;
	wire_begin(&f->out, f->id, strlen(f->id), "net", 3);
	buf_puts(&f->out, "\"type\":\"init_ok\",\"in_reply_to\":");
	buf_add(&f->out, msg_id.p, msg_id.len);
	wire_end(&f->out);
}

static void take_line(struct front *f, const char *line, size_t len)
{
	const char *other = f->job->other;
	struct request r;
	enum wire_code code;

	if (!place_read(&r, &f->place, line, len)) {
		refuse_line(f, line, len, NULL);
		return;
	}
	if (wire_is(&r.part[REQUEST_SRC].value, "net")) {
		take_network(f, &r);
		return;
	}
	code = place_find(&r, &f->place);
	if (code) {
		refuse_request(f, &r, code, f->place.why.at);
	} else if (f->place.owner != RING_NONE) {
		const struct ring_node *node = &f->reload.fleet->state.nodes.at[f->place.owner];

		place_send(&r, &f->place, (struct wire_text){ node->name, node->name_len }, &f->out);
	} else if (other) {
		place_send(&r, &f->place, (struct wire_text){ other, strlen(other) }, &f->out);
	} else {
		refuse_type(f, &r);
	}
}

static void take_lines(struct front *f, struct line_reader *in)
{
	enum line_status status;
	char why[64], *line;
	size_t len;

	snprintf(why, sizeof why, "longer than %zu bytes (see --line-max)", in->line_max);
	while ((status = line_next(in, &line, &len)) != LINE_NONE) {
		f->lines++;
		if (status == LINE_WHOLE)
			take_line(f, line, len);
		else
			refuse_line(f, line, len, why);
	}
	stop_hold();
	flow_print(f->out.at, f->out.len);
	stop_release();
	buf_clear(&f->out, KEEP_BYTES);
}

enum exit_status requests_run(const struct job *j)
{
	struct front f = { .job = j, .id = "hashring", .place = { .needs = j->needs, .hash_tag = j->hash_tag } };
	struct line_reader in;
	char block[READ_BYTES];
	ssize_t n;

	if (isatty(STDIN_FILENO))
		warn("reading requests from the terminal; press Ctrl-D to finish");
	reload_begin(&f.reload, j);
	if (j->needs)
		job_need_slots("--needs", f.reload.fleet);
	place_init(&f.place);
	line_init(&in, j->line_bytes_max);
	do {
		n = flow_read(STDIN_FILENO, block, sizeof block);
		if (n < 0)
			die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
		line_feed(&in, block, (size_t)n);
		in.ended = !n;
		reload_look(&f.reload);
		f.place.fleet = f.reload.fleet;
		take_lines(&f, &in);
	} while (n);
	tell_rest(&f);
	line_release(&in);
	place_release(&f.place);
	buf_release(&f.out);
	reload_end(&f.reload);
	return EXIT_DONE;
}
