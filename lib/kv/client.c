/* client: see client.h */
#include "lib/kv/client.h"
#include "lib/base/value.h"
#include "lib/base/json/text.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define MS_NS UINT64_C(1000000)

/* Between tries: twice as long each time. */
static const uint64_t PATIENCE_NS = 500 * MS_NS, PAUSE_NS = 10 * MS_NS, PAUSE_MAX_NS = 500 * MS_NS, NS_PER_BYTE = 4000;
static const uint64_t GREETING_NS = 250 * MS_NS;

bool client_names_node(const char *name)
{
	return *name && strlen(name) <= WIRE_NAME_BYTES_MAX && json_utf8(name, strlen(name));
}

void client_init(struct client *c, const char *to)
{
	*c = (struct client){ .to = to, .patience_ns = PATIENCE_NS };
	snprintf(c->name, sizeof(c->name), "kv-%08x%08x", randombytes_random(), randombytes_random());
	client_new_session(c);
}

void client_new_session(struct client *c)
{
	snprintf(c->session, sizeof(c->session), "%08x%08x", randombytes_random(), randombytes_random());
	c->seq = c->stamp = 0;
}

void client_release(struct client *c)
{
	link_release(&c->link);
	buf_release(&c->line);
}

bool client_is(const struct wire_line *line, const char *type)
{
	return wire_text_is(line->type, type);
}

struct wire_value client_field(const struct wire_line *line, const char *name)
{
	struct wire_value value;

	wire_fields((const char *const[]){ name, NULL }, line->body, &value);
	return value;
}

bool client_error(const struct wire_line *line, uint64_t *code, char *text, size_t bytes)
{
	static const char *const names[] = { "code", "text", NULL };
	struct wire_value field[2];

	if (!client_is(line, "error"))
		return false;
	wire_fields(names, line->body, field);
	if (!wire_u64(&field[0], code))
		return false;
	if (text && !wire_string(&field[1], text, bytes - 1))
		snprintf(text, bytes, "%s", wire_code_text((enum wire_code)*code));
	return true;
}

bool client_is_error(const struct wire_line *line, enum wire_code code)
{
	uint64_t found;

	return client_error(line, &found, NULL, 0) && found == code;
}

bool client_is_forgotten(const struct wire_line *line)
{
	return client_is_error(line, WIRE_CRASH) && client_field(line, "stamp").kind;
}

bool client_is_ring_error(const struct client *c, const struct wire_line *line)
{
	return client_is_error(line, WIRE_NO_NODE) || (client_is(line, "error") && wire_text_is(line->src, c->ring));
}

/* --- Hearing --- */

bool client_is_reply(const struct wire_line *message, uint64_t msg_id)
{
	uint64_t id;

	return wire_u64(&message->in_reply_to, &id) && id == msg_id;
}

/* A reply to a greeting sets our stamps ahead of the node's, or shows that the link leads to a ring. */
static void take_greeting(struct client *c, const struct wire_line *reply)
{
	struct wire_value value = client_field(reply, "stamp");
	uint64_t stamp, now = realtime_us();

	if (wire_u64(&value, &stamp) && stamp >= now + c->ahead_us)
		c->ahead_us = stamp + 1 - now;
	if (client_is_error(reply, WIRE_NOT_SUPPORTED) || client_is_error(reply, WIRE_ABORT))
		snprintf(c->ring, sizeof(c->ring), "%.*s", (int)reply->src.len, reply->src.p);
}

/* The next reply to a greeting, or the next other message. */
static int hear(struct client *c, struct wire_line *message, bool greeting, uint64_t deadline_ns)
{
	char *line;
	size_t len;
	int rc;

	while ((rc = link_line(&c->link, &line, &len, deadline_ns)) == 1) {
		if (wire_parse(message, line, len) || !wire_text_is(message->dest, c->name))
			continue;
		if (client_is_reply(message, 0))
			take_greeting(c, message);
		if (client_is_reply(message, 0) == greeting)
			return 1;
	}
	if (rc < 0)
		c->why = c->link.why;
	return rc;
}

int client_hear(struct client *c, struct wire_line *message, uint64_t deadline_ns)
{
	return hear(c, message, false, deadline_ns);
}

int client_await(struct client *c, struct wire_line *message, uint64_t until_ns, uint64_t deadline_ns)
{
	for (size_t had = 0;; until_ns = monotonic_ns() + c->patience_ns) {
		int rc = client_hear(c, message, earlier(until_ns, deadline_ns));
		size_t part = c->link.lines.end - c->link.lines.start;

		if (rc || part == had || monotonic_ns() >= deadline_ns)
			return rc;
		had = part;
	}
}

/* --- Sending --- */

/* A node answers this at once, whatever state it is in.  With a key, a ring passes it on to the group of that key. */
static void write_greeting(struct client *c, struct wire_text key)
{
	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), c->to, strlen(c->to));
	if (key.len) {
		buf_puts(&c->line, "\"type\":\"read\",\"msg_id\":0,\"stale\":true,\"stamp\":true,\"key\":");
		c->line.len += json_line(key.p, key.len, buf_room(&c->line, key.len));
	} else {
		buf_puts(&c->line, "\"type\":\"status\",\"msg_id\":0");
	}
	wire_end(&c->line);
}

int client_open(struct client *c, uint64_t deadline_ns)
{
	write_greeting(c, (struct wire_text){ 0 });
	if (!link_open(&c->link, c->line.at, c->line.len, deadline_ns))
		return 0;
	c->why = c->link.why;
	return -1;
}

/* The key of the request, or that of its first operation; or empty.  It points into `body`. */
static struct wire_text first_key(const struct request *r, struct buf *body)
{
	struct wire_value operation, word[2];
	struct wire_line line = { 0 };

	buf_printf(body, "{%.*s}", (int)r->members.len, r->members.p);
	line.body = (struct wire_text){ body->at, body->len };
	if (value_elements(client_field(&line, "txn"), &operation, 1) && value_elements(operation, word, 2) == 2)
		return word[1].json;
	word[0] = client_field(&line, "key");
	return word[0].kind ? word[0].json : (struct wire_text){ 0 };
}

static void greet(struct client *c, struct wire_text key, uint64_t deadline_ns)
{
	struct wire_line reply;

	write_greeting(c, key);
	if (link_send(&c->link, c->line.at, c->line.len, deadline_ns))
		return;
	/* The ring's reply to the greeting of client_open can come before that of the key's group. */
	while (hear(c, &reply, true, deadline_ns) == 1 && key.len && client_is_error(&reply, WIRE_NOT_SUPPORTED))
		;
}

/* Asks a node for its greatest stamp.  Without a reply our clock has to do, which is as safe. */
static void ask_stamp(struct client *c, const struct request *r, uint64_t deadline_ns)
{
	uint64_t now = monotonic_ns();
	uint64_t until = now + earlier(GREETING_NS, deadline_ns > now ? (deadline_ns - now) / 2 : 0);
	struct wire_text key = { 0 };
	struct buf body = { 0 };

	greet(c, key, until);
	if (*c->ring)
		key = first_key(r, &body);
	if (key.len)
		greet(c, key, until);
	buf_release(&body);
}

static void write_request(struct client *c, const char *to, const struct request *r)
{
	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), to, strlen(to));
	buf_printf(&c->line, "\"type\":\"%s\",\"msg_id\":%ju", r->type, (uintmax_t)++c->msg_id);
	if (r->once && !c->stamp)
		c->stamp = realtime_us() + c->ahead_us;
	if (r->once)
		buf_printf(&c->line, ",\"session\":\"%s\",\"seq\":%ju", c->session, (uintmax_t)c->seq);
	/* If a faulty client has used up the stamps, the store remains usable without them. */
	if (r->once && c->stamp <= WIRE_NUMBER_MAX)
		buf_printf(&c->line, ",\"stamp\":%ju", (uintmax_t)c->stamp);
	if (r->members.len) {
		buf_putc(&c->line, ',');
		c->line.len += json_line(r->members.p, r->members.len, buf_room(&c->line, r->members.len));
	}
	wire_end(&c->line);
}

uint64_t client_post(struct client *c, const char *to, const struct request *r, uint64_t deadline_ns)
{
	if (client_open(c, deadline_ns))
		return 0;
	/* On standard output the request is the first line, as scripts expect. */
	if (r->once && c->seq == 1 && !c->stamp && c->link.addresses)
		ask_stamp(c, r, deadline_ns);
	/* A ring may refuse the retry of a txn whose keys have moved apart.  Any ring refuses this key before that. */
	if (r->once && c->stamp && c->link.addresses && !*c->ring && !strcmp(r->type, "txn")) {
		write_greeting(c, (struct wire_text){ "null", 4 });
		(void)!link_send(&c->link, c->line.at, c->line.len, deadline_ns);
	}
	if (c->link.out >= 0)
		write_request(c, to, r);
	if (c->link.out >= 0 && !link_send(&c->link, c->line.at, c->line.len, deadline_ns))
		return c->msg_id;
	c->why = c->link.why;
	return 0;
}

/* --- Asking --- */

bool client_may_ask_again(uint64_t code)
{
	return code == WIRE_TIMEOUT || code == WIRE_UNAVAILABLE || code == WIRE_CRASH;
}

static bool is_open(struct client *c, const struct wire_line *answer)
{
	uint64_t code;

	if (client_is_forgotten(answer) || !client_error(answer, &code, c->answered, sizeof(c->answered)) ||
	    !client_may_ask_again(code))
		return false;
	c->why = c->answered;
	c->refused = code == WIRE_UNAVAILABLE;
	return true;
}

enum outcome { ANSWERED, OPEN, SILENT, LOST };

/* The answer to any of the tries is the answer. */
static enum outcome try(struct client *c, const struct request *r, uint64_t first_id, uint64_t until_ns,
			uint64_t deadline_ns, struct wire_line *answer)
{
	uint64_t id;
	int rc;

	if (!client_post(c, c->to, r, until_ns))
		return LOST;
	while ((rc = client_await(c, answer, until_ns, deadline_ns)) == 1) {
		if (!wire_u64(&answer->in_reply_to, &id) || id < first_id || id > c->msg_id)
			continue;
		return is_open(c, answer) ? OPEN : ANSWERED;
	}
	return rc < 0 ? LOST : SILENT;
}

bool client_try(struct client *c, const struct request *r, uint64_t deadline_ns, struct wire_line *answer)
{
	assert(!r->once);
	c->why = NULL;
	c->refused = false;
	return try(c, r, c->msg_id + 1, deadline_ns, deadline_ns, answer) == ANSWERED;
}

/* A ring refuses this key itself, even if it passes requests without a key on to a group. */
bool client_is_direct(struct client *c)
{
	static const char members[] = "\"key\":null,\"stale\":true";
	const struct request probe = { .type = "read", .members = { members, sizeof(members) - 1 } };
	struct wire_line answer;

	if (*c->ring || !client_try(c, &probe, monotonic_ns() + PATIENCE_NS, &answer))
		return false;
	if (client_is_error(&answer, WIRE_ABORT))
		snprintf(c->ring, sizeof(c->ring), "%.*s", (int)answer.src.len, answer.src.p);
	return client_is(&answer, "read_ok") || client_is_error(&answer, WIRE_NO_KEY);
}

bool client_ask(struct client *c, const struct request *r, uint64_t deadline_ns, struct wire_line *answer)
{
	/* A long request is on its way for longer: sent again too soon, the answer to the first would meet nobody. */
	uint64_t first_id = c->msg_id + 1, patience = c->patience_ns + r->members.len * NS_PER_BYTE, pause = PAUSE_NS, now;
	bool open = false;              /* a try may have been applied */

	if (r->once)
		client_new_session(c);
	c->seq += r->once;
	c->why = NULL;
	while ((now = monotonic_ns()) < deadline_ns) {
		enum outcome outcome = try(c, r, first_id, earlier(deadline_ns, now + patience), deadline_ns, answer);

		if (outcome == ANSWERED && open && client_is_ring_error(c, answer)) {
			c->why = "the retry was refused before it reached a node: the outcome is unknown";
			return false;
		}
		if (outcome == ANSWERED)
			return true;
		open |= r->once && c->msg_id >= first_id && (outcome != OPEN || !c->refused);
		if (outcome == LOST && !c->link.addresses)
			return false;
		/* Perhaps another address, or another connection, leads to one that is better off. */
		if (outcome == SILENT || c->link.addresses > 1 || (outcome == OPEN && !c->refused))
			link_close(&c->link);
		if (outcome == SILENT) {
			patience *= 2;
			continue;
		}
		link_sleep_until(earlier(deadline_ns, monotonic_ns() + pause));
		pause = earlier(2 * pause, PAUSE_MAX_NS);
	}
	return false;
}
