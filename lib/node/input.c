/*
 * input: lines, and what kind each is.
 *
 * A bad line is named on stderr, counted, and answered where it can be told whose request it was; the
 * stream goes on.  Until its init a node takes nothing else.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <inttypes.h>

enum { EXCERPT_BYTES = 60, MSG_ID_BYTES_MAX = 1024, LONG_LINES_DELAY_NS = 500000000 };
#define LONG_LINE_NS_PER_BYTE KNOB(LONG_LINE_NS_PER_BYTE, 100)

void input_open(struct node *n)
{
	size_t most = n->options->line_max;

	line_init(&n->in, (most > KV_VALUE_BYTES_MAX ? most : KV_VALUE_BYTES_MAX) + NODE_LINE_SLACK_BYTES);
}

void input_close(struct node *n)
{
	line_release(&n->in);
}

/* --- Bad lines --- */

static bool is_mine(const struct node *n, struct wire_text dest)
{
	return wire_text_is(dest, n->id) || wire_text_is(dest, "*");
}

static void answer_bad(struct node *n, const struct wire_line *line, const char *why)
{
	struct origin o = { .src = line->src, .msg_id = line->msg_id.json };

	if (line->src.p && (!line->dest.p || is_mine(n, line->dest)) && line->msg_id.kind != WIRE_ABSENT && line->in_reply_to.kind == WIRE_ABSENT)
		answer_error(n, &o, WIRE_MALFORMED, why);
}

static void bad_line(struct node *n, const char *text, size_t len, const char *why, size_t at)
{
	n->count.bad_lines++;
	warn("<stdin>:%" PRIu64 ":%zu: %s: '%.*s%s'", n->count.lines, at + 1, why,
	     (int)(len < EXCERPT_BYTES ? len : EXCERPT_BYTES), text, len > EXCERPT_BYTES ? "..." : "");
}

static void too_long(struct node *n, const char *text, size_t len, const struct wire_line *line)
{
	char why[64];

	snprintf(why, sizeof(why), "a line of more than %zu bytes", n->options->line_max);
	bad_line(n, text, len, why, n->options->line_max);
	if (n->open && line->src.p)
		answer_bad(n, line, why);
}

static void input_too_long(struct node *n, const char *text, size_t len)
{
	struct wire_line line;

	n->count.lines++;
	/* Its beginning may say who asked. */
	if (!wire_parse(&line, text, len))
		line.src.p = NULL;
	too_long(n, text, len, &line);
}

/* --- init --- */

/* NULL, or why it is none. */
static const char *init_from(struct node *n, const struct wire_line *line)
{
	struct origin o = { .src = line->src, .msg_id = line->msg_id.json };
	struct wire_value field[3], item;
	struct wire_walk walk;
	char id[WIRE_NAME_BYTES_MAX + 1], name[NODE_MEMBERS_MAX][WIRE_NAME_BYTES_MAX + 1];
	const char *names[NODE_MEMBERS_MAX], *why;
	size_t count = 0;
	/* A network that begins with what is not so was set up wrong.  Later, or from a client, it is a mistake like any other. */
	bool begins = !n->open || (n->count.lines == 1 && wire_text_is(line->src, "net"));

	wire_body(WIRE_NAMES("node_id", "node_ids", "restarted"), line->body, field);
	if (!wire_string(&field[0], id, WIRE_NAME_BYTES_MAX) || !*id)
		return "node_id has to be a name of at most 64 bytes";
	if (field[1].kind != WIRE_OTHER || !wire_walk_init(&walk, field[1].json))
		return "node_ids has to be a list of names";
	while (wire_walk_next(&walk, &item)) {
		if (count == NODE_MEMBERS_MAX || !wire_string(&item, name[count], WIRE_NAME_BYTES_MAX) || !*name[count])
			return "node_ids has to be a list of at most 64 names of at most 64 bytes";
		names[count] = name[count];
		count++;
	}
	if (!count)
		return "node_ids is empty";
	n->restarted = wire_true(&field[2]);
	why = node_init(n, id, names, count);
	if (why && begins)
		die(EXIT_USAGE, "init: %s", why);
	if (!why && n->loading)
		queue_push(&n->inits, 0, &o, (struct wire_text){ 0 });
	else if (!why)
		answer(n, &o, TEXT("\"type\":\"init_ok\""));
	return why;
}

static void take_init(struct node *n, const struct wire_line *line, const char *text, size_t len)
{
	const char *why = init_from(n, line);
	char id[WIRE_NAME_BYTES_MAX + 1];

	if (!why)
		return;
	bad_line(n, text, len, why, 0);
	if (n->open) {
		answer_bad(n, line, why);
	} else if (line->msg_id.json.p) {
		/* Whoever it is for, it is the one who answers. */
		snprintf(id, sizeof(id), "%.*s", (int)line->dest.len, line->dest.p);
		wire_error(&n->out, id, line->src, line->msg_id.json, WIRE_MALFORMED, why);
	}
}

/* --- Messages --- */

static void take_peer_down(struct node *n, const struct wire_line *line)
{
	struct wire_value field;
	char name[WIRE_NAME_BYTES_MAX + 1];

	wire_body(WIRE_NAMES("node"), line->body, &field);
	if (wire_string(&field, name, WIRE_NAME_BYTES_MAX))
		driver_event(n, &(struct event){ .kind = EVENT_PEER_DOWN, .name = name });
}

static void take_long_line(struct node *n, const struct wire_line *line)
{
	struct wire_value field;
	uint64_t bytes;

	/* Long lines can follow each other for ever, but elections and catching up need their timers. */
	if ((!n->log.last && !driver_member(n, n->id)) ||
	    (n->now_ns > n->deadline_ns && n->now_ns - n->deadline_ns > LONG_LINES_DELAY_NS))
		return;
	wire_body(WIRE_NAMES("bytes"), line->body, &field);
	if (wire_u64(&field, &bytes) && bytes <= WIRE_LINE_BYTES_MAX && node_knows(n, line, false, false))
		n->patient_until_ns = n->now_ns + bytes * LONG_LINE_NS_PER_BYTE;
}

/* Reads what any message of a peer can carry, if the sender belongs to this cluster. */
static void read_reports(struct node *n, const struct wire_line *line)
{
	enum { CHECKSUM, STATE_ROOM, LOG_ROOM, FIELDS };
	struct wire_value field[FIELDS];

	wire_line_body(WIRE_NAMES("checksum", "state_room", "log_room"), line, field);
	if ((!field[CHECKSUM].kind && !field[STATE_ROOM].kind && !n->space.peers) || node_sender(line) != n->identity.id ||
	    wire_line_number(WIRE_NAMES("cluster"), line) != n->cluster)
		return;
	if (!driver_founding(n))
		checksum_read(n, line, &field[CHECKSUM]);
	space_read_room(n, line, &field[STATE_ROOM]);
}

static void take_message(struct node *n, const struct wire_line *line, const char *text, size_t len)
{
	uint64_t votes = n->slow.vote_records;
	const struct outcome *o;

	read_reports(n, line);
	/* Any other message could append a record. */
	if (slow_disk_overrun(n) || space_drops(n, line)) {
		if (!forward_message(n, line))
			n->count.dropped_lines++;
		return;
	}
	o = driver_event(n, &(struct event){ .kind = EVENT_MESSAGE, .line = line });
	if (n->slow.vote_records != votes)
		snprintf(n->slow.candidate, sizeof(n->slow.candidate), "%.*s", (int)line->src.len, line->src.p);
	if (o->why)
		bad_line(n, text, len, o->why, 0);
	if (!o->unknown || wire_text_is(line->type, "tick") || forward_message(n, line) || joiner_heard(n, line))
		return;
	if (wire_text_is(line->type, "identity")) {
		identity_message(n, line);
	} else if (wire_text_is(line->type, "long_line")) {
		take_long_line(n, line);
	} else if (wire_text_is(line->type, "flushing")) {
		if (node_knows(n, line, false, false))
			slow_disk_wait(n);
	} else if (wire_text_is(line->type, "peer_down")) {
		take_peer_down(n, line);
	} else if (line->deep || len > n->options->line_max) {
		bad_line(n, text, len, "a request too long or too deep", 0);
	} else {
		/* A request that wants no answer. */
		struct origin from = { .src = line->src, .deadline_ns = n->now_ns + n->options->request_timeout_ns };

		request_take(n, &from, line->type, line->body, line);
	}
}

/* What nodes say to each other is lost, as on the way to one that is down. */
static void say_loading(struct node *n, const struct wire_line *line)
{
	struct origin o = { .src = line->src, .msg_id = line->msg_id.json };
	char text[LOAD_TEXT_BYTES];

	if (line->msg_id.kind == WIRE_ABSENT || line->in_reply_to.kind != WIRE_ABSENT || !is_mine(n, line->dest))
		return;
	load_text(n, text);
	answer_error(n, &o, WIRE_UNAVAILABLE, text);
}

static void input_line(struct node *n, const char *text, size_t len)
{
	struct wire_line line;
	struct origin o;
	uint64_t at;
	int bad;

	n->count.lines++;
	n->count.bytes_in += len + 1;
	bad = wire_parse(&line, text, len);
	if (n->options->lockstep && wire_u64(&line.at, &at) && at > n->now_ns)
		n->now_ns = at;
	if (bad) {
		bad_line(n, text, len, line.error, line.error_at);
		if (n->open)
			answer_bad(n, &line, line.error);
		return;
	}
	if (!n->open) {
		if (wire_text_is(line.type, "init"))
			take_init(n, &line, text, len);
		else if (n->loading)
			say_loading(n, &line);
		else
			bad_line(n, text, len, "a message before init", 0);
		return;
	}
	if (!is_mine(n, line.dest)) {
		n->count.not_mine++;
		return;
	}
	if (line.msg_id.kind == WIRE_ABSENT || line.in_reply_to.kind != WIRE_ABSENT) {
		take_message(n, &line, text, len);
		return;
	}
	/* Nodes ask it with a msg_id, so that those of versions that do not know it say so. */
	if (wire_text_is(line.type, "hello") &&
	    !driver_event(n, &(struct event){ .kind = EVENT_MESSAGE, .line = &line })->unknown)
		return;
	n->count.requests++;
	o = (struct origin){
		.src = line.src, .msg_id = line.msg_id.json, .deadline_ns = n->now_ns + n->options->request_timeout_ns,
	};
	if (line.msg_id.json.len > MSG_ID_BYTES_MAX)
		bad_line(n, text, len, "msg_id is longer than 1024 bytes", 0);
	else if (len > n->options->line_max)
		too_long(n, text, len, &line);
	else if (wire_text_is(line.type, "init"))
		take_init(n, &line, text, len);
	else
		request_take(n, &o, line.type, line.body, &line);
}

bool input_next(struct node *n)
{
	char *line;
	size_t len;

	switch (line_next(&n->in, &line, &len)) {
	case LINE_NONE:
		return false;
	case LINE_WHOLE:
		input_line(n, line, len);
		return true;
	case LINE_TOO_LONG:
		input_too_long(n, line, len);
		return true;
	}
	return false;
}
