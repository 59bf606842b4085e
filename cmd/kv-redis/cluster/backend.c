/* backend: see backend.h */
#include "cmd/kv-redis/cluster/backend.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

/* After this idle time, the nodes may have forgotten the session. */
static const uint64_t SESSION_IDLE_NS = 10 * SECOND_NS;
static const uint64_t CONNECT_NS = SECOND_NS;

enum { KEPT_BYTES = 2 << 20 };
enum { ENVELOPE_BYTES = 1024 };         /* more than a txn request needs besides its operations */

void backend_init(struct backend *b, const char *servers, uint64_t timeout_ns)
{
	snprintf(b->client.name, sizeof(b->client.name), WIRE_REDIS_SENDER "%.16s", b->client.session);
	client_new_session(&b->client);
	b->servers = servers;
	b->timeout_ns = timeout_ns;
	b->fence = (struct request){ .type = "read" };
	buf_puts(&b->fence.members, "\"key\":" BACKEND_FENCE_KEY);
	leader_init(&b->leader, &b->client);
}

/* --- Outcomes --- */

enum backend_outcome backend_fail(struct backend *b, enum backend_outcome outcome, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(b->why, sizeof(b->why), format, args);
	va_end(args);
	b->reason = REASON_NONE;
	return outcome;
}

enum backend_outcome backend_exceeds_allowance(struct backend *b)
{
	backend_fail(b, BACKEND_REJECTED, WIRE_MEMORY_FULL ALLOWANCE_TEXT);
	b->reason = REASON_MEMORY_FULL;
	return BACKEND_REJECTED;
}

enum backend_outcome backend_malformed(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "unexpected reply '%.*s' from %.*s", (int)b->reply->type.len,
			    b->reply->type.p, (int)b->reply->src.len, b->reply->src.p);
}

void backend_describe(struct backend *b, enum backend_outcome outcome, char error[static BACKEND_ERROR_BYTES])
{
	const char *prefix = "ERR";

	if (outcome == BACKEND_UNAVAILABLE)
		prefix = "TRYAGAIN the command was not executed:";
	else if (outcome == BACKEND_UNKNOWN)
		prefix = "UNKNOWN the command may or may not have been executed:";
	else if ((outcome == BACKEND_FULL || outcome == BACKEND_REJECTED) && b->reason == REASON_MEMORY_FULL)
		prefix = "OOM the command was not executed:";
	else if (outcome == BACKEND_FULL)
		prefix = "MISCONF the command was not executed:";
	else if (outcome == BACKEND_FORBIDDEN)
		prefix = "NOPERM";
	b->has_failed |= backend_is_transient(outcome);
	snprintf(error, BACKEND_ERROR_BYTES, "%s %s", prefix, b->why);
}

/* True for an error 11 that lasts until an operator acts. */
static bool is_lasting_refusal(const struct wire_line *reply)
{
	enum wire_reason reason = wire_reason_of(reply);
	bool lacks_version = reason == REASON_NODE_OUTDATED || reason == REASON_VERSION_UNKNOWN;

	return client_is_error(reply, WIRE_UNAVAILABLE) && (wire_reason_is_full(reason) || lacks_version);
}

/* A session's reply is lost.  Retries would get the same error. */
static bool is_reply_lost(const struct wire_line *reply)
{
	return client_is_error(reply, WIRE_CRASH);
}

static bool is_refused_or_reply_lost(const struct wire_line *reply)
{
	return is_lasting_refusal(reply) || is_reply_lost(reply);
}

uint64_t backend_rights_of(const struct wire_line *line)
{
	return wire_line_number(WIRE_NAMES("restricted"), line);
}

static enum backend_outcome classify(struct backend *b)
{
	struct wire_value done;
	uint64_t code;

	b->is_restricted = backend_rights_of(b->reply) || client_is_error(b->reply, WIRE_FORBIDDEN);
	if (client_is_ok(b->reply, b->request.type))
		return BACKEND_OK;
	if (!client_error(b->reply, &code, b->why)) {
		backend_malformed(b);
		return b->request.once ? BACKEND_UNKNOWN : BACKEND_REJECTED;
	}
	b->reason = wire_reason_of(b->reply);
	switch (code) {
	case WIRE_NO_KEY:
		return BACKEND_MISSING;
	case WIRE_PRECONDITION:
		return BACKEND_CONFLICT;
	case WIRE_UNAVAILABLE:
		return wire_reason_is_full(b->reason) ? BACKEND_FULL : BACKEND_OUTDATED;
	case WIRE_FORBIDDEN:
		return BACKEND_FORBIDDEN;
	case WIRE_NO_NODE:
		return BACKEND_UNAVAILABLE;
	case WIRE_CRASH:
		done = client_field(b->reply, "done");
		return wire_true(&done) ? BACKEND_OK : BACKEND_UNKNOWN;
	default:
		return BACKEND_REJECTED;
	}
}

/* --- One exchange --- */

static bool is_down(const struct backend *b)
{
	return b->timed_out_ns > b->replied_ns;
}

/*
 * True if the oldest command has spent half its timeout behind requests that timed out.  It then fails without a try.
 * Otherwise many waiting commands would each get a try too short for a round trip, and the outage would never end.
 */
static bool is_overdue(const struct backend *b)
{
	return is_down(b) && b->timed_out_ns > b->waiting_since_ns + b->timeout_ns / 2;
}

/*
 * A command waits for one timeout of silence, including its time in the queue.  A command that has waited that long
 * for another reason, such as a suspended process, still gets a try.
 */
static uint64_t deadline_of(const struct backend *b, const struct request *r)
{
	uint64_t deadline_ns = later(b->waiting_since_ns, b->replied_ns) + b->timeout_ns;

	deadline_ns = later(deadline_ns, monotonic_ns() + b->timeout_ns / 2);
	if (b->client.extends)
		deadline_ns += client_transit_ns(r->members.len) / 2;
	return deadline_ns;
}

/* Standard input cannot be connected again. */
static void require_link(const struct backend *b)
{
	if (link_is_gone(&b->client.link))
		die(EXIT_SYSTEM, "cannot reach the cluster on 'stdin': %s", b->client.link.why);
}

static void note_timeout(struct backend *b)
{
	const char *why = b->client.why;
	char timeout[DURATION_BYTES];

	require_link(b);
	duration_write(timeout, b->timeout_ns);
	backend_fail(b, BACKEND_UNAVAILABLE, "no reply from the cluster within %s%s%s", timeout, why ? ": " : "",
		     why ? why : "");
	if (!is_down(b))
		warn("%s: %s", b->servers, b->why);
	b->timed_out_ns = monotonic_ns();
}

/* Sets `reply` to the final reply, or returns false at the deadline. */
static bool exchange(struct backend *b, struct request *r)
{
	uint64_t deadline_ns = deadline_of(b, r), start_ns = monotonic_ns();
	bool was_connected = b->client.link.in >= 0;

	leader_probe(&b->leader, deadline_ns);
	r->first_to = leader_name(&b->leader);
	b->reply = client_ask_in_session(&b->client, r, deadline_ns);
	if (b->reply && r->first_to && client_is_error(b->reply, WIRE_NO_NODE)) {
		r->first_to = nullptr;
		leader_forget(&b->leader);
		b->reply = client_ask_in_session(&b->client, r, deadline_ns);
	}
	/* The cluster may have a new leader, or may have been replaced. */
	if (!b->reply || r->last_id != r->first_id || !was_connected) {
		leader_forget(&b->leader);
		b->session_expiry_ns = 0;
	}
	if (!b->reply) {
		note_timeout(b);
		return false;
	}
	if (is_down(b))
		warn("%s: the cluster replies again", b->servers);
	b->replied_ns = monotonic_ns();
	if (r->last_id == r->first_id)
		b->round_trip_ns = b->replied_ns - start_ns;
	return true;
}

/* --- Recovery --- */

/*
 * Sends the fence of the unresolved commit, and sets `reply` to the reply of whichever ran.  Without such a commit it
 * is a plain read, which shows that a majority is back.
 */
static bool send_fence(struct backend *b)
{
	b->fence.once = b->fence.seq;
	b->fence.is_final = is_reply_lost;
	if (!exchange(b, &b->fence))
		return false;
	request_restart(&b->fence);
	client_new_session(&b->client);
	return true;
}

void backend_drain(struct backend *b)
{
	struct wire_line line;

	while (b->client.link.in >= 0 && client_hear(&b->client, &line, 0) == 1)
		;
	require_link(b);
}

/* A round needs one transaction over any keys, which a ring of groups cannot run. */
[[noreturn]]
static void refuse_ring(const struct backend *b)
{
	die(EXIT_USAGE, "cannot use %s: it is a ring, and transactions need all keys in one cluster; connect to the nodes "
	    "of one group", b->servers);
}

/* Unlike client_is_direct, this waits as long as a command does.  Returns false without a reply. */
static bool check_for_ring(struct backend *b)
{
	struct request probe = { .type = "read" };

	buf_puts(&probe.members, CLIENT_RING_PROBE);
	b->checked_for_ring = exchange(b, &probe);
	buf_release(&probe.members);
	if (b->checked_for_ring && client_is_error(b->reply, WIRE_ABORT))
		refuse_ring(b);
	return b->checked_for_ring;
}

void backend_connect(struct backend *b)
{
	if (client_open(&b->client, monotonic_ns() + earlier(CONNECT_NS, b->timeout_ns)))
		warn("cannot connect to %s yet: %s", b->servers, b->client.why);
	else
		b->checked_for_ring = client_is_direct(&b->client);
	if (*b->client.ring)
		refuse_ring(b);
	require_link(b);
}

/* Returns false if no new request may be sent.  While the cluster is down, that keeps commits from becoming unknown. */
static bool prepare(struct backend *b)
{
	bool needs_fence = is_down(b) || b->fence.seq;

	if (is_overdue(b)) {
		note_timeout(b);
		return false;
	}
	if (!b->checked_for_ring && !check_for_ring(b))
		return false;
	return !needs_fence || send_fence(b);
}

/* --- Requests --- */

struct request *backend_begin(struct backend *b, const char *type)
{
	buf_clear(&b->request.members, KEPT_BYTES);
	b->request = (struct request){ .type = type, .members = b->request.members, .is_one_line = true };
	return &b->request;
}

void backend_trim(struct backend *b)
{
	if (!headroom_is_limited())
		return;
	buf_clear(&b->request.members, KEPT_BYTES);
	buf_clear(&b->client.line, KEPT_BYTES);
	line_trim(&b->client.link.lines);
}

enum backend_outcome backend_query(struct backend *b)
{
	b->request.is_final = is_lasting_refusal;
	if (!prepare(b) || !exchange(b, &b->request))
		return BACKEND_UNAVAILABLE;
	return classify(b);
}

/* One try was refused, but another may have run.  The fence needs no space, and decides. */
static enum backend_outcome resolve_refusal(struct backend *b, enum backend_outcome outcome)
{
	enum wire_reason reason = b->reason;
	char refusal[sizeof(b->why)];

	memcpy(refusal, b->why, sizeof(refusal));
	if (!send_fence(b))
		return BACKEND_UNKNOWN;
	if (!client_is(b->reply, "read_ok") && !client_is_error(b->reply, WIRE_NO_KEY))
		return classify(b);
	memcpy(b->why, refusal, sizeof(refusal));
	b->reason = reason;
	return outcome;
}

enum backend_outcome backend_commit(struct backend *b)
{
	struct request *r = &b->request;
	enum backend_outcome outcome;
	bool is_refused;

	assert(!strcmp(r->type, "txn"));
	r->once = true;
	r->is_final = is_refused_or_reply_lost;
	if (!prepare(b))
		return BACKEND_UNAVAILABLE;
	if (b->client.link.in < 0 || monotonic_ns() >= b->session_expiry_ns)
		client_new_session(&b->client);
	if (exchange(b, r))
		outcome = classify(b);
	else
		outcome = r->seq ? BACKEND_UNKNOWN : BACKEND_UNAVAILABLE;
	b->session_expiry_ns = monotonic_ns() + SESSION_IDLE_NS;
	is_refused = outcome == BACKEND_FULL || outcome == BACKEND_OUTDATED;
	if (!b->reply || is_refused) {
		b->fence.seq = r->seq;
		b->fence.stamp = r->stamp;
	} else if (client_is(b->reply, "error") && outcome != BACKEND_CONFLICT) {
		/* The request may not have used up its seq. */
		client_new_session(&b->client);
	}
	return is_refused ? resolve_refusal(b, outcome) : outcome;
}

uint64_t backend_send(struct backend *b)
{
	if (b->client.link.out < 0 || is_down(b))
		return 0;
	b->request.first_to = leader_name(&b->leader);
	return client_send(&b->client, &b->request, 0, monotonic_ns() + b->timeout_ns);
}

void backend_disconnect(struct backend *b)
{
	link_close(&b->client.link);
	leader_forget(&b->leader);
	b->session_expiry_ns = 0;
}

void backend_post(struct backend *b, uint64_t msg_id)
{
	bool is_connected = b->client.link.out >= 0;

	if (!is_connected)
		backend_disconnect(b);
	(void)!client_send(&b->client, &b->request, msg_id, monotonic_ns() + (is_connected ? b->timeout_ns : CONNECT_NS));
}

enum backend_outcome backend_send_txn(struct backend *b, enum txn_kind kind)
{
	buf_putc(&b->request.members, ']');
	if (b->request.members.len > REDIS_COMMIT_BYTES_MAX - ENVELOPE_BYTES)
		return backend_fail(b, BACKEND_REJECTED, "the command is too large: a transaction has at most %d MiB as JSON",
				    REDIS_COMMIT_BYTES_MAX >> 20);
	request_flag(&b->request, "brief", true);
	request_flag(&b->request, "stale", kind == TXN_STALE_QUERY);
	return kind == TXN_COMMIT ? backend_commit(b) : backend_query(b);
}

bool backend_walk_reply(const struct backend *b, const struct wire_names *name, struct wire_walk *walk)
{
	struct wire_value array;

	wire_line_body(name, b->reply, &array);
	return wire_walk_init(walk, array.json);
}

enum backend_outcome backend_read(struct backend *b, struct wire_text key, struct stored_key *stored)
{
	struct request *r = backend_begin(b, "read");
	enum backend_outcome outcome;

	request_json(r, "key", key);
	request_flag(r, "index", true);
	outcome = backend_query(b);
	*stored = (struct stored_key){};
	if (outcome == BACKEND_MISSING)
		return BACKEND_OK;
	if (outcome != BACKEND_OK)
		return outcome;
	stored->value = client_field(b->reply, "value");
	if (!client_number(b->reply, "ttl", &stored->ttl_ms))
		stored->ttl_ms = 0;
	if (!stored->value.kind || !client_number(b->reply, "index", &stored->index))
		return backend_malformed(b);
	return BACKEND_OK;
}
