/* client: see client.h */
#include "lib/client/client.h"
#include "lib/base/cli/value.h"
#include "lib/base/json/text.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

static const uint64_t PATIENCE_NS = 500 * MS_NS, GREETING_NS = 250 * MS_NS, NS_PER_BYTE = 5000;
static const uint64_t EXTENSION_NS = 5 * SECOND_NS;

enum { LONG_REQUEST_BYTES = 1 << 16, EXTENDING_TRIES = 2 };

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
	c->seq = 0;
}

void client_release(struct client *c)
{
	link_release(&c->link);
	buf_release(&c->line);
}

bool client_is_early_refusal(const struct client *c, const struct wire_line *line)
{
	/* Another address may have other access rules, or another --line-max. */
	if (c->link.addresses > 1 &&
	    (client_is_error(line, WIRE_NOT_SUPPORTED) || client_is_error(line, WIRE_MALFORMED)))
		return true;
	return client_is_error(line, WIRE_NO_NODE) || client_is_error(line, WIRE_FORBIDDEN) ||
	       (client_is(line, "error") && wire_text_is(line->src, c->ring));
}

/* --- Hearing --- */

/* A reply to a greeting sets our stamps ahead of the node's, or shows that the link leads to a ring. */
static void take_greeting(struct client *c, const struct wire_line *reply)
{
	uint64_t stamp, now = realtime_us();

	if (client_number(reply, "stamp", &stamp) && stamp >= now + c->ahead_us)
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
		if (wire_parse(message, line, len) || !wire_text_is(message->dest, c->name)) {
			c->link.received_ns = 0;        /* another client's line is not progress */
			continue;
		}
		unicast_observe(&c->unicast, message);
		if (c->observe)
			c->observe(c->observer, message);
		if (client_is_reply(message, 0))
			take_greeting(c, message);
		if (client_is_pending(message) || wire_reason_of(message) == REASON_STARTING)
			c->pending_ns = monotonic_ns();
		if (client_is_reply(message, 0) == greeting || ((c->awaits_probe || c->unicast.unprobed) && !greeting))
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

/* --- Progress --- */

/* The time after the last progress, or 0. */
static uint64_t after_progress(const struct client *c, bool count_sending, uint64_t ns)
{
	uint64_t progress_ns = later(later(c->link.received_ns, c->pending_ns), count_sending ? c->link.sent_ns : 0);

	return progress_ns ? progress_ns + ns : 0;
}

uint64_t client_deadline(const struct client *c, uint64_t deadline_ns)
{
	if (!c->extends)
		return deadline_ns;
	if (c->sent_long)
		deadline_ns = later(deadline_ns, c->transit_ns + EXTENSION_NS);
	return later(deadline_ns, after_progress(c, !c->repeats, EXTENSION_NS));
}

/* When to stop waiting, unless there is further progress. */
static uint64_t end_of_wait(const struct client *c, uint64_t until_ns, uint64_t deadline_ns)
{
	return earlier(later(until_ns, after_progress(c, true, LINK_STALL_NS)), client_deadline(c, deadline_ns));
}

bool client_is_pending(const struct wire_line *message)
{
	uint64_t pending;

	return client_is_reply(message, 0) && client_number(message, "pending", &pending) && pending;
}

void client_probe(struct client *c, uint64_t deadline_ns)
{
	if (c->link.out < 0)
		return;
	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), c->dest, strlen(c->dest));
	buf_puts(&c->line, "\"type\":\"status\",\"msg_id\":0,\"pending\":true");
	wire_end(&c->line);
	if (link_send(&c->link, c->line.at, c->line.len, deadline_ns))
		c->why = c->link.why;
}

int client_await(struct client *c, struct wire_line *message, uint64_t until_ns, uint64_t deadline_ns)
{
	bool watches = c->sent_long || c->probes || c->unicast.unprobed;

	for (;;) {
		uint64_t check_ns = watches ? monotonic_ns() + LINK_CHECK_NS : UINT64_MAX;
		int rc = client_hear(c, message, earlier(check_ns, end_of_wait(c, until_ns, deadline_ns)));
		bool sending;

		if (rc)
			return rc;
		sending = watches && link_is_sending(&c->link);
		if (monotonic_ns() >= end_of_wait(c, until_ns, deadline_ns))
			return 0;
		if (watches && !sending)
			client_probe(c, client_deadline(c, deadline_ns));
		if (c->link.in < 0)
			return -1;
	}
}

/* --- Sending --- */

/* A node answers this at once, whatever state it is in.  With a key, a ring passes it on to the group of that key. */
static void write_greeting(struct client *c, struct wire_text key)
{
	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), c->to, strlen(c->to));
	if (key.len) {
		buf_puts(&c->line, "\"type\":\"read\",\"msg_id\":0,\"stale\":true,\"stamp\":true,\"probe\":true,\"key\":");
		c->line.len += json_line(key.p, key.len, buf_room(&c->line, key.len));
	} else {
		buf_puts(&c->line, "\"type\":\"status\",\"msg_id\":0");
	}
	wire_end(&c->line);
}

int client_open(struct client *c, uint64_t deadline_ns)
{
	write_greeting(c, (struct wire_text){ 0 });
	if (link_open(&c->link, c->line.at, c->line.len, deadline_ns)) {
		c->why = c->connect_error = c->link.why;
		return -1;
	}
	/* A server that started late is not the cause of a later silence. */
	if (c->why == c->connect_error)
		c->why = NULL;
	c->connect_error = NULL;
	return 0;
}

/* The key of the request, or that of its first operation; or empty.  It points into `body`. */
static struct wire_text first_key(const struct request *r, struct buf *body)
{
	struct wire_value operation, word[2];
	struct wire_line line = { 0 };

	buf_printf(body, "{%.*s}", (int)r->members.len, r->members.at ? r->members.at : "");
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

/* Returns the dest of the next try, or NULL if no node is found.  The link may be closed afterwards. */
static const char *choose_dest(struct client *c, const struct request *r, uint64_t deadline_ns)
{
	const char *to = r->to ? r->to : c->to;

	if (r->first_to && !r->first_id)
		return r->first_to;
	if (strcmp(to, "*") != 0)
		return to;
	if (r->unicast)
		return unicast_find(c, r, deadline_ns);
	return r->once ? unicast_writer(&c->unicast, r) : to;
}

static void write_request(struct client *c, const struct request *r, const char *to)
{
	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), to, strlen(to));
	buf_printf(&c->line, "\"type\":\"%s\",\"msg_id\":%ju", r->type, (uintmax_t)r->last_id);
	if (r->once)
		buf_printf(&c->line, ",\"session\":\"%s\",\"seq\":%ju", c->session, (uintmax_t)r->seq);
	/* If a faulty client has used up the stamps, the store remains usable without them. */
	if (r->once && r->stamp <= WIRE_NUMBER_MAX)
		buf_printf(&c->line, ",\"stamp\":%ju", (uintmax_t)r->stamp);
	if (r->marks_retries && r->last_id != r->first_id)
		buf_puts(&c->line, ",\"retry\":true");
	if (c->unicast.unprobed)
		buf_puts(&c->line, ",\"unprobed\":true");
	if (r->members.len) {
		buf_putc(&c->line, ',');
		if (r->is_one_line)
			buf_add(&c->line, r->members.at, r->members.len);
		else
			c->line.len += json_line(r->members.at, r->members.len, buf_room(&c->line, r->members.len));
	}
	wire_end(&c->line);
}

/* Gives the next try its msg_id, and the first try of a change its seq and stamp. */
static void number_try(struct client *c, struct request *r, uint64_t msg_id)
{
	r->last_id = msg_id ? msg_id : c->msg_id + 1;
	if (r->last_id > c->msg_id)
		c->msg_id = r->last_id;
	if (!r->first_id)
		r->first_id = r->last_id;
	if (r->once && !r->seq) {
		r->seq = ++c->seq;
		r->stamp = realtime_us() + c->ahead_us;
	}
}

/* Sends c->line.  Returns 0, or -1 if the link is closed. */
static int send_line(struct client *c, uint64_t until_ns, uint64_t deadline_ns)
{
	const char *text = c->line.at;
	size_t len = c->line.len;

	for (;;) {
		uint64_t check_ns = monotonic_ns() + LINK_CHECK_NS;

		if (link_send_some(&c->link, &text, &len, earlier(check_ns, end_of_wait(c, until_ns, deadline_ns))))
			return -1;
		if (!len)
			return 0;
		link_is_sending(&c->link);
		if (monotonic_ns() >= end_of_wait(c, until_ns, deadline_ns))
			return link_abandon(&c->link);
	}
}

/* As client_send until `until_ns`, or up to client_deadline while the request is leaving. */
static uint64_t send_try(struct client *c, struct request *r, uint64_t msg_id, uint64_t until_ns, uint64_t deadline_ns)
{
	uint64_t ready_ns = earlier(until_ns, deadline_ns);
	const char *to;

	c->unicast.unprobed = false;
	if (client_open(c, ready_ns))
		return 0;
	to = choose_dest(c, r, ready_ns);
	if (!to)
		return 0;
	/* On standard output the request is the first line, as scripts expect. */
	if (r->once && !c->seq && c->link.addresses)
		ask_stamp(c, r, ready_ns);
	/* A ring may refuse the retry of a txn whose keys have moved apart.  Any ring refuses this key before that. */
	if (r->seq && c->link.addresses && !*c->ring && !strcmp(r->type, "txn")) {
		write_greeting(c, (struct wire_text){ "null", 4 });
		(void)!link_send(&c->link, c->line.at, c->line.len, ready_ns);
	}
	if (c->link.out >= 0) {
		number_try(c, r, msg_id);
		write_request(c, r, to);
		snprintf(c->dest, sizeof(c->dest), "%s", to);
		c->sent_long |= c->line.len > LONG_REQUEST_BYTES;
		c->repeats = r->last_id - r->first_id >= EXTENDING_TRIES;
		if (c->sent_long && r->last_id == r->first_id)
			c->transit_ns = monotonic_ns() + client_transit_ns(request_traffic(r));
		if (!send_line(c, until_ns, deadline_ns))
			return r->last_id;
	}
	c->why = c->link.why;
	return 0;
}

uint64_t client_send(struct client *c, struct request *r, uint64_t msg_id, uint64_t deadline_ns)
{
	return send_try(c, r, msg_id, deadline_ns, deadline_ns);
}

/* --- Asking --- */

struct retry client_retry(const struct client *c)
{
	return (struct retry){ .clock = monotonic_ns, .patience_ns = c->patience_ns, .patience_max_ns = UINT64_MAX,
			       .pause_ns = 10 * MS_NS, .pause_max_ns = 500 * MS_NS };
}

uint64_t client_transit_ns(size_t bytes)
{
	return bytes * NS_PER_BYTE;
}

bool client_may_ask_again(uint64_t code)
{
	return code == WIRE_TIMEOUT || code == WIRE_UNAVAILABLE || code == WIRE_CRASH;
}

bool client_must_retry(struct client *c, const struct wire_line *reply)
{
	uint64_t code;

	if (client_is_forgotten(reply) || !client_error(reply, &code, c->answered))
		return false;
	c->answered_reason = wire_reason_of(reply);
	if (!client_may_ask_again(code))
		return false;
	c->why = c->answered;
	c->refused = code == WIRE_UNAVAILABLE;
	return true;
}

/* Sends one try and waits.  Returns 1 with a final reply in c->reply, 0 after silence, or -1 after a failure. */
static int try(struct client *c, struct request *r, uint64_t until_ns, uint64_t deadline_ns)
{
	int rc;

	c->refused = false;
	if (!send_try(c, r, 0, until_ns, deadline_ns))
		return -1;
	while ((rc = client_await(c, &c->reply, until_ns, deadline_ns)) == 1) {
		if (unicast_is_refused(&c->unicast, &c->reply)) {
			c->why = NULL;
			c->refused = true;
			return -1;
		}
		if (!request_replied(r, &c->reply))
			continue;
		if (r->is_final && r->is_final(&c->reply))
			return 1;
		return client_must_retry(c, &c->reply) ? -1 : 1;
	}
	return rc;
}

const struct wire_line *client_try(struct client *c, struct request *r, uint64_t deadline_ns)
{
	assert(!r->once);
	request_restart(r);
	c->why = NULL;
	return try(c, r, deadline_ns, deadline_ns) == 1 ? &c->reply : NULL;
}

/* A ring refuses this key itself, even if it passes requests without a key on to a group. */
bool client_is_direct(struct client *c)
{
	struct request probe = { .type = "read" };
	const struct wire_line *reply;

	buf_puts(&probe.members, CLIENT_RING_PROBE);
	reply = *c->ring ? NULL : client_try(c, &probe, monotonic_ns() + PATIENCE_NS);
	buf_release(&probe.members);
	if (reply && client_is_error(reply, WIRE_ABORT))
		snprintf(c->ring, sizeof(c->ring), "%.*s", (int)reply->src.len, reply->src.p);
	if (!reply || (!client_is(reply, "read_ok") && !client_is_error(reply, WIRE_NO_KEY)))
		return false;
	unicast_expect(&c->unicast, reply);
	return true;
}

const struct wire_line *client_ask(struct client *c, struct request *r, uint64_t deadline_ns)
{
	request_restart(r);
	if (r->once)
		client_new_session(c);
	return client_ask_in_session(c, r, deadline_ns);
}

const struct wire_line *client_ask_in_session(struct client *c, struct request *r, uint64_t deadline_ns)
{
	struct retry retry = client_retry(c);
	bool maybe_applied = r->seq, all_refused = true;

	retry.patience_ns += client_transit_ns(request_traffic(r));
	r->first_id = r->last_id = 0;
	c->why = NULL;
	*c->answered = '\0';
	c->answered_reason = REASON_NONE;
	c->sent_long = false;
	while (monotonic_ns() < deadline_ns) {
		uint64_t started_ns = monotonic_ns();
		int rc;

		c->is_full = false;
		retry_start(&retry);
		rc = try(c, r, retry.due_ns, deadline_ns);
		deadline_ns = client_deadline(c, deadline_ns);
		if (rc == 1 && maybe_applied && client_is_early_refusal(c, &c->reply)) {
			c->why = "a retry was rejected, but an earlier attempt may have run: the outcome is unknown";
			return NULL;
		}
		if (rc == 1)
			return &c->reply;
		if (link_is_gone(&c->link))
			break;
		maybe_applied |= r->seq && !c->refused;
		all_refused &= c->refused;
		c->is_full = all_refused && wire_reason_is_full(c->answered_reason);
		if (rc < 0)
			retry_fail(&retry, !c->refused);
		retry_end(&retry, &c->link);
		/* Another attempt could end without a reply, and leave the outcome unknown. */
		if (c->is_full && retry.due_ns + PATIENCE_NS / 5 + (monotonic_ns() - started_ns) >= deadline_ns)
			return NULL;
		link_pause_until(&c->link, earlier(retry.due_ns, deadline_ns));
	}
	/* The refusal explains the failure better than a last attempt that the deadline has cut short. */
	if (wire_reason_is_full(c->answered_reason))
		c->why = c->answered;
	return NULL;
}
