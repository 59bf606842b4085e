/* requests: see requests.h. place.h routes a single request. */
#include "cmd/hashring/requests.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/line.h"
#include "lib/base/os/stop.h"
#include "cmd/hashring/fallback.h"
#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/layout/place.h"
#include "cmd/hashring/reload.h"
#include "cmd/hashring/shards.h"

enum {
	READ_BYTES = 1 << 16,           /* the capacity of a pipe */
	KEEP_BYTES = 1 << 20,
	LOG_INTERVAL_S = 60,            /* between two warnings about bad input */
	NAMED_MAX = 10,                 /* nodes named in an error reply */
};

struct proxy {
	const struct job *job;
	struct reload reload;
	struct place place;
	struct shard_map shards;
	struct buf out;
	char id[WIRE_NAME_BYTES_MAX + 1];       /* this process's name on the network */
	uint64_t lines;
	time_t logged_s;                /* when a bad line was last logged; 0: never */
	uint64_t suppressed;            /* bad lines since then */
};

/* --- Requests that cannot be forwarded --- */

static void log_suppressed(struct proxy *p)
{
	if (p->suppressed)
		warn("%" PRIu64 " more line%s could not be routed", p->suppressed, p->suppressed == 1 ? "" : "s");
	p->suppressed = 0;
}

/* Logs a bad line, with a rate limit, because a client can send any number of them. */
static void log_bad_line(struct proxy *p, const char *why)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	if (p->logged_s && now.tv_sec - p->logged_s < LOG_INTERVAL_S) {
		p->suppressed++;
		return;
	}
	log_suppressed(p);
	warn("stdin:%" PRIu64 ": %s", p->lines, why);
	p->logged_s = now.tv_sec ? now.tv_sec : 1;
}

/* Sends an error to the client if its request has a msg_id. */
static void reply_error(struct proxy *p, struct wire_text src, struct wire_text msg_id, struct wire_failure failure)
{
	if (src.p && msg_id.p)
		wire_refuse(&p->out, p->id, src, msg_id, failure);
}

/* Refuses an invalid line (`why` is nullptr) or the start of an overlong one.  Either may still name its sender. */
static void refuse_line(struct proxy *p, const char *text, size_t len, const char *why)
{
	struct wire_line line;
	int bad = wire_parse(&line, text, len);

	if (!why)
		why = bad ? line.error : "out of memory";       /* place_read failed on a valid line */
	log_bad_line(p, why);
	if (line.in_reply_to.kind == WIRE_ABSENT)
		reply_error(p, line.src, line.msg_id.json, (struct wire_failure){ WIRE_MALFORMED, REASON_NONE, why });
}

static void refuse_request(struct proxy *p, const struct request *r, struct wire_failure failure)
{
	char src[WIRE_NAME_BYTES_MAX + 1];

	if (r->part[REQUEST_MSG_ID].value.kind == WIRE_ABSENT || !wire_string(&r->part[REQUEST_SRC].value, src, WIRE_NAME_BYTES_MAX))
		log_bad_line(p, failure.text);
	else
		reply_error(p, (struct wire_text){ src, strlen(src) }, r->part[REQUEST_MSG_ID].value.json, failure);
}

/* Refuses a request type without a key, and names the nodes that could handle it. */
static void refuse_type(struct proxy *p, const struct request *r)
{
	const struct nodes *nodes = &p->reload.fleet->state.nodes;
	struct buf why = {};
	char type[WIRE_NAME_BYTES_MAX + 1];

	if (!wire_string(&r->part[REQUEST_TYPE].value, type, WIRE_NAME_BYTES_MAX))
		strcpy(type, "this");
	buf_printf(&why, "'%s' has no key, so it cannot be routed; select a node with --to:", type);
	for (uint32_t i = 0; i < nodes->n && i < NAMED_MAX; i++)
		buf_printf(&why, "%s%.*s", i ? ", " : " ", (int)nodes->at[i].name_len, nodes->at[i].name);
	buf_puts(&why, nodes->n > NAMED_MAX ? ", ..." : "");
	buf_putc(&why, '\0');
	refuse_request(p, r, (struct wire_failure){ WIRE_NOT_SUPPORTED, REASON_UNROUTABLE, why.at });
	buf_release(&why);
}

/* --- Lines --- */

/* Handles a message from the network.  `init` names this process; a router ignores the others. */
static void handle_network(struct proxy *p, const struct request *r)
{
	struct wire_text msg_id = r->part[REQUEST_MSG_ID].value.json;

	if (!wire_is(&r->part[REQUEST_TYPE].value, "init") || !msg_id.p)
		return;
	if (!wire_string(&r->part[REQUEST_DEST].value, p->id, WIRE_NAME_BYTES_MAX))
		return;
	wire_begin(&p->out, p->id, strlen(p->id), "net", 3);
	buf_puts(&p->out, "\"type\":\"init_ok\",\"in_reply_to\":");
	buf_add(&p->out, msg_id.p, msg_id.len);
	wire_end(&p->out);
}

static void handle_shards(struct proxy *p, const struct request *r)
{
	struct buf fields = {};
	struct wire_line line;
	const char *why;

	if (wire_parse(&line, r->line.p, r->line.len))
		why = line.error;
	else
		why = shard_map_reply(&p->shards, &p->place, &line, &fields);
	if (why)
		refuse_request(p, r, (struct wire_failure){ WIRE_MALFORMED, REASON_NONE, why });
	else if (line.msg_id.kind)
		wire_reply(&p->out, wire_text_of(p->id), line.src, (struct wire_text){ fields.at, fields.len }, line.msg_id.json);
	buf_release(&fields);
}

static void handle_line(struct proxy *p, const char *line, size_t len)
{
	const char *other = p->job->other;
	struct request r;
	enum wire_code code;

	if (!place_read(&r, &p->place, line, len)) {
		refuse_line(p, line, len, nullptr);
		return;
	}
	if (wire_is(&r.part[REQUEST_SRC].value, "net")) {
		handle_network(p, &r);
		return;
	}
	if (wire_is(&r.part[REQUEST_TYPE].value, "shards")) {
		handle_shards(p, &r);
		return;
	}
	code = place_find(&r, &p->place);
	if (code) {
		refuse_request(p, &r, (struct wire_failure){ code, p->place.reason, p->place.why.at });
	} else if (p->place.owner != RING_NONE) {
		const struct ring_node *node = &p->reload.fleet->state.nodes.at[p->place.owner];

		place_send(&r, &p->place, (struct wire_text){ node->name, node->name_len }, &p->out);
	} else if (other && fallback_can_serve(other, &r, &p->place)) {
		place_send(&r, &p->place, (struct wire_text){ other, strlen(other) }, &p->out);
	} else {
		refuse_type(p, &r);
	}
}

static void handle_lines(struct proxy *p, struct line_reader *in)
{
	enum line_status status;
	char why[64], *line;
	size_t len;

	snprintf(why, sizeof why, "longer than %zu bytes (see --line-max)", in->line_max);
	while ((status = line_next(in, &line, &len)) != LINE_NONE) {
		p->lines++;
		if (status == LINE_WHOLE)
			handle_line(p, line, len);
		else
			refuse_line(p, line, len, why);
	}
	stop_hold();
	flow_print(p->out.at, p->out.len);
	stop_release();
	buf_clear(&p->out, KEEP_BYTES);
}

enum exit_status requests_run(const struct job *j)
{
	struct proxy p = { .job = j, .id = "hashring", .place = { .needs = j->needs, .hash_tag = j->hash_tag } };
	struct line_reader in;
	char block[READ_BYTES];
	ssize_t n;

	if (isatty(STDIN_FILENO))
		warn("reading requests from the terminal; press Ctrl-D to finish");
	reload_init(&p.reload, j);
	if (j->needs)
		job_need_slots("--needs", p.reload.fleet);
	place_init(&p.place);
	line_init(&in, j->line_bytes_max);
	do {
		n = flow_read(STDIN_FILENO, block, sizeof block);
		if (n < 0)
			die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
		line_feed(&in, block, (size_t)n);
		in.ended = !n;
		if (reload_poll(&p.reload))
			shard_map_release(&p.shards);
		p.place.fleet = p.reload.fleet;
		handle_lines(&p, &in);
	} while (n);
	log_suppressed(&p);
	line_release(&in);
	shard_map_release(&p.shards);
	place_release(&p.place);
	buf_release(&p.out);
	reload_release(&p.reload);
	return EXIT_DONE;
}
